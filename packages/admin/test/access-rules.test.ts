import { expect, test } from "vitest";
import {
  accessTable,
  type Grant,
  grantAccess,
  ownRole,
  revokeAccess,
  testAccess,
  whoMay,
} from "../src/index.ts";
import { TableClient } from "./table-client.ts";

const web = "meridian://shop/*/client/web";
const rule = (prefix: string, ...verbs: ("read" | "write" | "list")[]): Grant["rule"] => ({
  prefix,
  verbs,
});

test("rules are granted into a role of the identity's own, and taken back one by one", async () => {
  const client = new TableClient();
  expect(await accessTable(client)).toBeUndefined();
  await grantAccess(client, { identity: web, rule: rule("/a", "read") });
  await grantAccess(client, { identity: web, rule: rule("/a", "write", "read") });
  const table = await grantAccess(client, { identity: web, rule: rule("/b", "list") });
  const role = "meridian.shop.any.client.web";
  expect(ownRole(web)).toBe(role);
  expect(table).toEqual({
    version: 1,
    roles: {
      [role]: [
        { prefix: "/a", verbs: ["read", "write"] },
        { prefix: "/b", verbs: ["list"] },
      ],
    },
    bindings: [{ role, to: [web] }],
  });
  const less = await revokeAccess(client, { identity: web, rule: rule("/a", "read") });
  expect(less.roles[role]?.[0]).toEqual({ prefix: "/a", verbs: ["write"] });
  const again = revokeAccess(client, { identity: web, rule: rule("/a", "read") });
  await expect(again).rejects.toMatchObject({ code: "NO_NODE" });
  const none = await revokeAccess(client, { identity: web });
  expect(none).toEqual({ version: 1, roles: {}, bindings: [] });
});

test("a shared role is granted and taken back as a whole, and outlives its holders", async () => {
  const client = new TableClient();
  const unknown = grantAccess(client, { identity: "user:ann", role: "reader" });
  await expect(unknown).rejects.toMatchObject({ code: "NO_NODE" });
  await grantAccess(client, { identity: "user:ann", role: "reader", rule: rule("/", "read") });
  await grantAccess(client, { identity: "user:bert", role: "reader" });
  const table = await revokeAccess(client, { identity: "user:ann", role: "reader" });
  expect(table.bindings).toEqual([{ role: "reader", to: ["user:bert"] }]);
  expect((await revokeAccess(client, { identity: "user:bert" })).roles).toHaveProperty("reader");
});

test("an edit keeps what another client wrote meanwhile, and drops an old force", async () => {
  const client = new TableClient();
  const forced = await grantAccess(
    client,
    { identity: "user:ann", rule: rule("/a", "read") },
    { force: true },
  );
  expect(forced.forced).toBe(true);
  const theirs = { ...forced, groups: { ops: ["user:eve"] } };
  client.meanwhile = () => {
    client.meanwhile = () => undefined;
    client.version += 1;
    client.text = JSON.stringify(theirs);
  };
  const table = await grantAccess(client, { identity: "group:ops", rule: rule("/b", "read") });
  expect(table).toMatchObject({ groups: { ops: ["user:eve"] } });
  expect(table.forced).toBeUndefined();
  expect(testAccess(table, ["user:eve"], "read", "/b/c")).toMatchObject({
    permitted: true,
    by: { to: "group:ops", role: "group.ops" },
  });
  expect(testAccess(table, ["user:eve"], "write", "/b/c")).toEqual({ permitted: false });
  expect(testAccess(undefined, [], "write", "/b/c")).toEqual({ permitted: true });
  expect(whoMay(table, "/b").map(({ to }) => to)).toEqual(["group:ops"]);
});

test("a revocation takes no rule from an identity or a region that it does not name", async () => {
  const client = new TableClient();
  const read = { prefix: "/a", verbs: ["read"] } as const;
  await grantAccess(client, { identity: "user:ann@x.org", rule: read });
  await grantAccess(client, { identity: "user:bob", role: "shared", rule: read });
  for (const stranger of [{ identity: "user:ann.x.org" }, { identity: web, role: "shared" }]) {
    const revoked = revokeAccess(client, { ...stranger, rule: read });
    await expect(revoked).rejects.toMatchObject({ code: "NO_NODE" });
  }
  const inRegion = (region: string) => ({ identity: web, rule: { ...read, regions: [region] } });
  for (const region of ["eu", "us"]) await grantAccess(client, inRegion(region));
  const { roles } = await revokeAccess(client, inRegion("eu"));
  expect(roles[ownRole(web)]).toEqual([inRegion("us").rule]);
});

test("a role may have the name of an object's property", async () => {
  const client = new TableClient();
  const grant = { identity: web, role: "constructor" };
  await expect(grantAccess(client, grant)).rejects.toMatchObject({ code: "NO_NODE" });
  const named = { ...grant, rule: rule("/a", "read") };
  await expect(revokeAccess(client, named)).rejects.toMatchObject({ code: "NO_NODE" });
  expect(whoMay(await grantAccess(client, named), "/a")).toHaveLength(1);
});
