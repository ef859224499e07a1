/** A name that matches nothing is refused in every table, unless the table has it already. */
import { changeQuota, grantAccess, putQuota, removeQuota, revokeAccess } from "@meridian/admin";
// A restore loads this package on first use, and virtual time would not wait for that.
import "@meridian/backup";
import { restoreBackup } from "@meridian/migrate/restore";
import { accessPath, quotasPath, revocationsPath, verbs, zonesPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { addOldZone, createOldTable } from "../old-table.ts";
import { homeIn } from "../policy.ts";
import { a, b, c, staged } from "../staged.ts";

const everything = { prefix: "/", verbs };
const open = { version: 1, roles: { all: [everything] } };
const toAnyone = { role: "all", to: ["anyone"] };
const reading = (prefix: string) => ({ prefix, verbs: ["read"] as const });

test("a zone is refused with a name that matches nothing", async () => {
  const { client, done } = await staged();
  const byPriority = { consistency: "eventual", conflict: "region-priority" } as const;
  for (const [prefix, settings, advice] of [
    ["/patients/*", { ...homeIn(a), residency: [a] }, "use /patients, which covers"],
    ["/teams/{team}", homeIn(a), "{team} is no template"],
    ["/config", { ...homeIn(a), replicate: ["eu-wset"] }, "there is no region eu-wset"],
    ["/config", { consistency: "strict", replicate: ["{region}"] }, 'no region "{region}"'],
    ["/config", { ...byPriority, priority: ["mars"] }, "there is no region mars"],
  ] as const) {
    await expect(done(client.zones.put(prefix, settings))).rejects.toThrow(advice);
    const table = [...(await done(client.zones.list())), { prefix, ...settings }];
    await expect(done(client.set(zonesPath, JSON.stringify(table)))).rejects.toThrow(advice);
  }
});

test("a setting that would have no effect is refused, and a zone keeps one it has", async () => {
  const { client, done } = await staged();
  for (const [settings, advice] of [
    [{ ...homeIn(a), conflict: "counter" }, "conflict applies only"],
    [{ consistency: "strict", conflict: "map" }, "conflict applies only"],
    [{ ...homeIn(a), acksShort: "fail" }, "acksShort requires acks"],
    [{ ...homeIn(a), acks: "all", residency: [a] }, `no region other than ${a}`],
    [{ ...homeIn(a), acks: "all", replicate: "none" }, "no other region holds"],
  ] as const) {
    await expect(done(client.zones.put("/new", settings))).rejects.toThrow(advice);
  }
  await done(
    client.zones.put("/new", { consistency: "eventual", conflict: "counter", acks: "all" }),
  );
  const { after } = await done(client.zones.put("/new", homeIn(a)));
  await done(client.zones.put("/new", { ...after, edge: "none" }));
  await done(client.zones.put("/new", { acksShort: "fail" }));
  await done(client.zones.put("/new", { consistency: "strict" }));
});

test("old zones with such names block no change, and can be removed", async () => {
  const { stage, client, done } = await staged();
  await addOldZone(stage, { prefix: "/old/*", ...homeIn(a), replicate: ["mars"] });
  await done(client.zones.put("/old/*", { edge: "none" }));
  await done(client.zones.put("/new", homeIn(b)));
  await done(client.zones.remove("/old/*"));
  expect((await done(client.zones.show("/old/*")))?.prefix).not.toBe("/old/*");
});

test("a rule, a quota or a revocation is refused with a name that matches nothing", async () => {
  const { client, done } = await staged();
  const withRule = (rule: object) => {
    return { ...open, roles: { all: [everything, rule] }, bindings: [toAnyone] };
  };
  const withHolder = (to: string) => ({ ...open, bindings: [toAnyone, { role: "all", to: [to] }] });
  for (const [path, table, advice] of [
    [accessPath, withRule(reading("/app/*")), "use /app, which covers"],
    [accessPath, withRule(reading("/regions/eu-wset")), "there is no region eu-wset"],
    [accessPath, withRule(reading("/regions/{region}")), 'needs "template": true'],
    [accessPath, withRule({ ...reading("/app"), regions: ["mars"] }), "there is no region mars"],
    [accessPath, withHolder("users:ann"), "is not a valid identity"],
    [accessPath, withHolder("meridian://shop/mars/client/web"), "there is no region mars"],
    [accessPath, { ...withHolder("anyone"), groups: { ops: ["ip:10.0.0.0/8"] } }, "a network"],
    [accessPath, { ...withHolder("anyone"), audit: ["/app/*"] }, "no wildcard"],
    [quotasPath, [{ path: "/jobs/*", nodesMax: 2 }], "use /jobs, which covers"],
    [quotasPath, [{ path: "/regions/mars", nodesMax: 2 }], "there is no region mars"],
    [revocationsPath, [{ target: "meridian://shop/mars/client/web", atMs: 1 }], "no region mars"],
  ] as const) {
    await expect(done(client.create(path, JSON.stringify(table)))).rejects.toThrow(advice);
  }
});

test("a rule for a region without nodes needs force", async () => {
  const { client, done } = await staged();
  await done(grantAccess(client, { identity: "anyone", rule: everything }));
  const grant = { identity: "meridian://shop/office/client/web", rule: reading("/app") };
  await expect(done(grantAccess(client, grant))).rejects.toThrow("or force the change");
  await done(grantAccess(client, grant, { force: true }));
  await done(grantAccess(client, { identity: "user:ann", rule: reading("/app") }));
});

const oldRules = {
  ...open,
  roles: { all: [everything], web: [reading("/app/*"), reading("/regions/{region}")] },
  bindings: [toAnyone, { role: "web", to: ["users:ann", "user:bob"] }],
};
const oldQuotas = [
  { path: "/jobs/*", nodesMax: 1 },
  { path: "/z", nodesMax: 100 },
];

test("old rules and quotas with such names block no change, and can be removed", async () => {
  const { stage, client, done } = await staged();
  await createOldTable(stage, accessPath, oldRules);
  await createOldTable(stage, quotasPath, oldQuotas);
  await done(grantAccess(client, { identity: "user:cy", rule: reading("/app") }));
  const wider = { identity: "user:bob", role: "web", rule: { prefix: "/app/*", verbs } };
  await expect(done(grantAccess(client, wider))).rejects.toThrow("no wildcard");
  await done(revokeAccess(client, { identity: "users:ann" }));
  const { roles } = await done(revokeAccess(client, wider));
  expect(roles["web"]).toEqual([reading("/regions/{region}")]);
  await done(putQuota(client, { path: "/z", nodesMax: 5 }));
  expect(await done(removeQuota(client, "/jobs/*"))).toEqual([{ path: "/z", nodesMax: 5 }]);
});

test("a backup with such names and a stray template is restored", async () => {
  const { client, done } = await staged({ consistency: "strict" });
  const resident = { ...homeIn(b), residency: [b] };
  const zones = [
    ...(await done(client.zones.list())),
    { prefix: "/old/*", ...homeIn(a) },
    { prefix: "/config", ...homeIn(a), replicate: ["mars", b] },
    { prefix: "/z/{region}", ...resident },
  ];
  const nodeOf = (path: string, value: unknown) => ({ path, data: btoa(JSON.stringify(value)) });
  const table = nodeOf(zonesPath, zones);
  const tables = [nodeOf(accessPath, oldRules), nodeOf(quotasPath, oldQuotas), table];
  const nodes = [...tables, nodeOf("/z/blue", 1), nodeOf("/z/blue/n", 2)];
  const { refused, unrestored } = await done(restoreBackup(client, { nodes, table }, () => {}, 1));
  expect(refused).toEqual([]);
  expect(unrestored.map(({ path }) => path)).toEqual(
    expect.arrayContaining(["/old/*", "/config", "/z/{region}", accessPath, quotasPath]),
  );
  expect(await done(client.zones.show("/z/blue"))).toMatchObject(resident);
  expect((await done(client.get("/z/blue/n", { consistency: "strict" }))).text).toBe("2");
  expect((await done(client.get(accessPath))).text).toContain('"to":["user:bob"]');
  expect(JSON.parse((await done(client.get(quotasPath))).text)).toEqual(oldQuotas.slice(1));
});

test("a template in a rule stands for each region, and for no other name", async () => {
  const { client, done, run } = await staged({ consistency: "strict" });
  for (const name of [a, c, "secrets"]) await done(client.create(`/z/${name}`, name));
  await done(grantAccess(client, { identity: "anyone", rule: { prefix: "/meridian", verbs } }));
  await done(grantAccess(client, { identity: "anyone", rule: reading("/z/{region}") }));
  await run(2_000);
  for (const consistency of ["strict", "regional"] as const) {
    for (const name of [a, c])
      expect((await done(client.get(`/z/${name}`, { consistency }))).text).toBe(name);
    await expect(done(client.get("/z/secrets", { consistency }))).rejects.toThrow("no access rule");
  }
  await done(revokeAccess(client, { identity: "anyone", rule: reading("/z/{region}") }));
  await expect(done(client.get(`/z/${a}`))).rejects.toThrow("no access rule");
});

test("a template in a quota limits each region, and a bound that is not named stays", async () => {
  const { client, done, run } = await staged();
  const change = (path: string, bounds: object) =>
    done(changeQuota(client, { path, ...bounds }, [a, b, c]));
  await change("/regions/{region}", { bytesMax: 1_000 });
  await change("/regions/{region}", { nodesMax: 2 });
  await change(`/regions/${b}`, { nodesMax: Infinity });
  await expect(change(`/regions/${b}`, { bytesMax: Infinity })).rejects.toThrow("no bound left");
  await run(2_000);
  const create = (path: string, data = "") => done(client.create(`/regions/${path}`, data));
  for (const path of [`${a}/1`, `${c}/1`, `${b}/1`, `${b}/2`]) await create(path);
  for (const region of [a, c]) await expect(create(`${region}/2`)).rejects.toThrow("is 2 nodes");
  await expect(create(`${b}/3`, "x".repeat(1_000))).rejects.toThrow("is 1000 bytes");
});
