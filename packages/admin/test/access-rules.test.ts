import type { Verb } from "@meridian/tree";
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
const rule = (prefix: string, ...verbs: Verb[]): Grant["rule"] => ({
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

const regions = ["eu", "us"];

/** Changes the rules of one identity on a platform with two regions. */
function rulesOf(identity: string, client = new TableClient()) {
  const change = (method: typeof grantAccess) => (given: Grant["rule"], force?: true) =>
    method(client, { identity, rule: given }, { regions, force });
  return { client, grant: change(grantAccess), revoke: change(revokeAccess) };
}

test.for([
  ["user:ann", "a bearer token names no region"],
  ["meridian://shop/any/client/zed", "its certificate names the region any"],
])("a rule for callers from a region is not granted to %s", async ([identity = "", cause]) => {
  const { client, grant } = rulesOf(identity);
  const fromEu = { prefix: "/a", verbs: ["read"], regions: ["eu"] } as const;
  await expect(grant(fromEu)).rejects.toThrow(cause);
  await grantAccess(client, { identity: web, role: "near", rule: fromEu });
  await expect(grantAccess(client, { identity, role: "near" })).rejects.toThrow(cause);
  expect((await grant(fromEu, true)).bindings).toHaveLength(2);
});

test("the verb watch is granted, and said to work, only with read", async () => {
  const { grant } = rulesOf("user:ann");
  await expect(grant(rule("/a", "watch"))).rejects.toThrow("watch permits nothing without read");
  await grant(rule("/a/b", "read"));
  const table = await grant(rule("/a", "watch"));
  expect(testAccess(table, ["user:ann"], "watch", "/a/b").permitted).toBe(true);
  expect(testAccess(table, ["user:ann"], "watch", "/a")).toEqual({
    permitted: false,
    denial: "no rule permits read at /a, which watch needs",
  });
});

test("a write of a system table is said to need admin", async () => {
  const table = await rulesOf("user:ann").grant(rule("/", "write"));
  expect(testAccess(table, ["user:ann"], "write", "/meridian/quotas").permitted).toBe(false);
});

test("identities whose roles would have one name each get their own", async () => {
  const star = rulesOf(web);
  const any = rulesOf(web.replace("*", "any"), star.client);
  await any.grant(rule("/a", "read"));
  await star.grant(rule("/b", "read"));
  const table = await star.grant(rule("/c", "read"));
  expect(table.bindings.map(({ role }) => role)).toEqual([ownRole(web), `${ownRole(web)}.2`]);
  await expect(star.revoke(rule("/a", "read"))).rejects.toThrow("its rules are at /b, /c");
  await any.revoke(undefined);
  expect(Object.values((await star.revoke(rule("/b", "read"))).roles)).toEqual([
    [rule("/c", "read")],
  ]);
  expect((await star.revoke(undefined)).roles).toEqual({});
});

test.for([
  ["/d", "/d/sub"],
  ["/regions/{region}/web", "/regions/eu/web"],
  ["/regions/{region}", "/regions/{region}/web"],
])("with a rule at %s, revoking %s is refused", async ([wide = "", narrow = ""]) => {
  const { grant, revoke } = rulesOf(web);
  await grant(rule(wide, "read"));
  await grant(rule(narrow, "read", "write"));
  await expect(revoke(rule(narrow, "read"))).rejects.toThrow(`through its rule at ${wide}`);
  await revoke(rule(narrow, "write"));
  await revoke(rule(narrow, "read"), true);
  await grant(rule(narrow, "read"));
  // This narrows the access.
  expect(Object.values((await revoke(rule(wide, "read"))).roles).flat()).toMatchObject([
    { prefix: narrow },
  ]);
});

test("a question about a template is about each region, and one with * is refused", async () => {
  const { grant } = rulesOf(web);
  const path = "/regions/{region}/web";
  await grant(rule(path, "read"));
  const table = await grant(rule("/regions/eu", "write"));
  expect(whoMay(table, path, regions)).toHaveLength(2);
  expect(testAccess(table, [web], "read", path, regions).by?.rule.prefix).toBe(path);
  expect(testAccess(table, [web], "write", path, regions)).toEqual({
    permitted: false,
    denial: "no rule permits write at /regions/us/web",
  });
  expect(() => whoMay(table, "/regions/*/web", regions)).toThrow("no wildcard");
  expect(() => testAccess(table, [web], "read", "/regions/*/web", regions)).toThrow("no wildcard");
});
