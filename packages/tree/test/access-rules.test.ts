import { expect, test } from "vitest";
import {
  type AccessRule,
  AccessRules,
  type AccessTable,
  isLockout,
  parseAccess,
  type Verb,
  verbs,
} from "../src/index.ts";
import { Cluster, codeOf, create, Edge, set } from "./support/cluster.ts";
import { pick as pickWith, seeded } from "./support/random.ts";

const root = "meridian://shop/any/admin/root";
const web = "meridian://shop/eu/client/web";
const everything: AccessRule = { prefix: "/", verbs };

/** Builds a table that grants `root` full access, and grants `rules` to the identities in `to`. */
function tableOf(rules: readonly AccessRule[], to: readonly string[] = [web]): AccessTable {
  return {
    version: 1,
    roles: { root: [everything], other: rules },
    bindings: [
      { role: "root", to: [root] },
      { role: "other", to },
    ],
  };
}

/** Creates or replaces the rules of a platform. */
function write(cluster: Cluster, table: unknown, identities = [root]) {
  const data = JSON.stringify(table);
  const path = "/meridian/access";
  const isThere = cluster.tree.stat(path) !== undefined;
  return cluster.apply(isThere ? set(path, data) : create(path, data), { identities });
}

test("without rules every caller may do everything, and with them only what one permits", () => {
  const cluster = new Cluster("global");
  expect(codeOf(cluster.create("/global/a"))).toBe("");
  expect(codeOf(write(cluster, tableOf([{ prefix: "/global/a", verbs: ["write"] }])))).toBe("");
  const as = (...identities: string[]) => ({ identities });
  expect(codeOf(cluster.set("/global/a", "1", -1, as(web)))).toBe("");
  expect(codeOf(cluster.set("/global/a", "1"))).toBe("PERMISSION_DENIED");
  expect(codeOf(cluster.create("/global/a/b", "", as(web)))).toBe("PERMISSION_DENIED");
  expect(codeOf(cluster.create("/global/b", "", as(web, "super:node")))).toBe("");
  expect(codeOf(cluster.create("/global/c", "", as(root)))).toBe("");
  expect(codeOf(cluster.delete("/meridian/access", -1, as(web)))).toBe("PERMISSION_DENIED");
  expect(codeOf(cluster.delete("/meridian/access", -1, as(root)))).toBe("");
  expect(codeOf(cluster.create("/global/a/b"))).toBe("");
});

test("a refused write does not tell whether its node exists", () => {
  const cluster = new Cluster("global");
  write(cluster, tableOf([]));
  const { result } = cluster.delete("/global/none", -1, { identities: [web] });
  expect(result).toMatchObject({
    code: "PERMISSION_DENIED",
    message: `no access rule permits ${web} to delete "/global/none"`,
  });
});

test("each part of a multi needs a rule, and so does each missing ancestor", () => {
  const cluster = new Cluster("global");
  write(
    cluster,
    tableOf([
      { prefix: "/global/a", verbs: ["create", "write"] },
      { prefix: "/global/b/c/d", verbs: ["create"] },
    ]),
  );
  const identities = [web];
  const parts = [create("/global/a"), set("/global/a", "1"), create("/global/b")];
  const { result } = cluster.multi(parts, { identities });
  expect(result).toMatchObject({
    code: "PERMISSION_DENIED",
    parts: [{}, {}, { outcome: "failed" }],
  });
  expect(cluster.tree.stat("/global/a")).toBeUndefined();
  expect(codeOf(cluster.multi(parts.slice(0, 2), { identities }))).toBe("");
  const deep = { parents: true, identities };
  expect(codeOf(cluster.create("/global/b/c/d", "", deep))).toBe("PERMISSION_DENIED");
  expect(cluster.tree.stat("/global/b")).toBeUndefined();
  expect(codeOf(cluster.create("/global/a/x/y", "", deep))).toBe("");
});

test("the verb lock covers ephemeral nodes of the own session, and nothing else", () => {
  const cluster = new Cluster("global");
  cluster.create("/global/lock");
  for (const session of [7, 8]) cluster.open(session);
  write(cluster, tableOf([{ prefix: "/global/lock", verbs: ["lock"] }]));
  const mine = { session: 7, identities: [web] };
  const path = "/global/lock/a";
  expect(codeOf(cluster.create(path, "", mine))).toBe("PERMISSION_DENIED");
  expect(codeOf(cluster.create(path, "", { ...mine, mode: "ephemeral" }))).toBe("");
  expect(codeOf(cluster.set(path, "1", -1, mine))).toBe("");
  expect(codeOf(cluster.delete(path, -1, { ...mine, session: 8 }))).toBe("PERMISSION_DENIED");
  expect(codeOf(cluster.delete(path, -1, mine))).toBe("");
});

test("the platform's own tables need the verb admin, whatever else is permitted", () => {
  const cluster = new Cluster("global");
  const all = verbs.filter((verb) => verb !== "admin");
  write(cluster, tableOf([{ prefix: "/", verbs: all }]));
  const identities = [web];
  expect(codeOf(cluster.create("/meridian/quotas", "[]", { identities }))).toBe(
    "PERMISSION_DENIED",
  );
  expect(codeOf(write(cluster, tableOf([everything]), identities))).toBe("PERMISSION_DENIED");
  expect(codeOf(cluster.create("/meridian/quotas", "[]", { identities: [root] }))).toBe("");
});

test("rules that would lock their writer out are refused, unless they say that it is meant", () => {
  const cluster = new Cluster("global");
  const table = { version: 1, roles: {}, bindings: [] };
  const { result } = write(cluster, table);
  expect(result).toMatchObject({ code: "BAD_ARGUMENTS" });
  expect(JSON.stringify(result)).toContain(`would lock out ${root}`);
  const { hint = "" } = result.kind === "failed" ? result : {};
  expect([isLockout({ hint }), isLockout({})]).toEqual([true, false]);
  expect(codeOf(write(cluster, table, []))).toBe("BAD_ARGUMENTS");
  expect(codeOf(write(cluster, { ...table, forced: true }))).toBe("");
  expect(codeOf(write(cluster, tableOf([])))).toBe("PERMISSION_DENIED");
  expect(codeOf(write(cluster, tableOf([]), ["super:node"]))).toBe("");
});

test("a region decides by the rules that its own log has taken over", () => {
  const [global, region] = [new Cluster("global"), new Cluster("eu")];
  const identities = [web];
  region.seed(global);
  write(global, tableOf([{ prefix: "/shared/a", verbs: ["create", "read"] }]));
  expect(codeOf(region.create("/shared/b", "", { identities }))).toBe("");
  region.pull(global);
  expect(codeOf(region.create("/shared/c", "", { identities }))).toBe("PERMISSION_DENIED");
  expect(codeOf(region.create("/shared/a", "", { identities }))).toBe("");
  const edge = new Edge(region);
  expect(edge.tree.rules?.permits(identities, "read", "/shared/a")).toBe(true);
  region.restart();
  expect(codeOf(region.create("/shared/c", "", { identities }))).toBe("PERMISSION_DENIED");
  global.delete("/meridian/access", -1, { identities: [root] });
  region.pull(global);
  edge.follow();
  expect(codeOf(region.create("/shared/c", "", { identities }))).toBe("");
  expect(edge.tree.rules).toBeUndefined();
});

test.each([
  ["", "must be JSON"],
  [[], "must be an object"],
  [{ roles: {}, bindings: [] }, "version must be 1"],
  [{ version: 1, roles: {}, bindings: [], extra: 1 }, 'unknown key "extra"'],
  [{ version: 1, roles: { a: [{ prefix: "a", verbs }] }, bindings: [] }, "role a, item 0"],
  [{ version: 1, roles: { a: [{ prefix: "/", verbs: ["reed"] }] }, bindings: [] }, "verbs must be"],
  [{ version: 1, roles: { __proto: [] }, bindings: [] }, "is not a valid role name"],
  [
    { version: 1, roles: {}, bindings: [{ role: "a", to: [] }] },
    'the role "a", which does not exist',
  ],
  [
    { version: 1, roles: { a: [] }, bindings: [{ role: "a", to: ["ann"] }] },
    "is not a valid identity",
  ],
  [{ version: 1, roles: {}, groups: { a: ["group:b"] }, bindings: [] }, "groups cannot be nested"],
  [{ version: 1, roles: {}, bindings: [], graceMs: 5 }, "graceMs must be"],
  [{ version: 1, roles: {}, bindings: [], forced: false }, "forced must be true"],
])("refuses the table %j", (table, why) => {
  expect(parseAccess(table === "" ? "" : JSON.stringify(table))).toContain(why);
});

test("an identity matches a binding whose stars stand for texts without a slash", () => {
  const rulesFor = (...to: string[]): AccessRules => new AccessRules(tableOf([everything], to));
  const may = (rules: AccessRules, ...identities: string[]): boolean =>
    rules.permits(identities, "read", "/a");
  expect(may(rulesFor("meridian://shop/*/client/w*"), web)).toBe(true);
  expect(may(rulesFor("meridian://shop/*/client/v*"), web)).toBe(false);
  expect(may(rulesFor("meridian://*/client/web"), web)).toBe(false);
  expect(may(rulesFor("user:ann"), web, "user:ann")).toBe(true);
  expect(may(rulesFor("user:ann"), "user:anna")).toBe(false);
  expect(may(rulesFor("group:team"), "group:team")).toBe(true);
  expect(may(rulesFor("anyone"))).toBe(true);
  const grouped = { ...tableOf([everything], ["group:team"]), groups: { team: ["user:*"] } };
  expect(may(new AccessRules(grouped), "user:ann")).toBe(true);
  expect(may(new AccessRules(grouped), "token:ann")).toBe(false);
});

/** A naive reference implementation that interprets the table literally. */
function naively(table: AccessTable, identities: readonly string[], verb: Verb, path: string) {
  const { roles, groups = {}, bindings } = table;
  const isHis = (wanted: string): boolean => {
    if (wanted === "anyone" || identities.includes(wanted)) return true;
    if (wanted.startsWith("group:")) return (groups[wanted.slice(6)] ?? []).some(isHis);
    const pattern = wanted.replaceAll(/[/.]/g, "\\$&").replaceAll("*", "[^/]*");
    return identities.some((identity) => new RegExp(`^${pattern}$`).test(identity));
  };
  return bindings.some(({ role, to }) => {
    if (!to.some(isHis)) return false;
    return roles[role]?.some(({ prefix, verbs: permitted, regions }) => {
      const isBelow = `${path}/`.startsWith(prefix === "/" ? "/" : `${prefix}/`);
      const isNear = regions?.some((region) => identities.some((id) => id.includes(`/${region}/`)));
      return isBelow && permitted.includes(verb) && isNear !== false;
    });
  });
}

/** Round-trips a table through JSON and the parser, as if it were read from its node. */
function parsed(table: AccessTable): AccessTable {
  const found = parseAccess(JSON.stringify(table));
  if (typeof found === "string") throw new Error(found);
  return found;
}

test("ten thousand random tables decide as a naive reader does", () => {
  const random = seeded(17);
  const pick = <T>(items: readonly T[]): T => pickWith(random, items);
  const some = <T>(most: number, make: () => T): T[] =>
    Array.from({ length: Math.floor(random() * (most + 1)) }, make);
  const path = (): string => `/${some(3, () => pick(["a", "b", "ab"])).join("/")}`;
  const names = ["r1", "r2", "r3"];
  const regions = ["eu", "us"];
  const callers = [
    ...regions.flatMap((region) =>
      ["x", "xy"].map((name) => `meridian://p/${region}/client/${name}`),
    ),
    "user:ann",
    "group:g",
  ];
  const wanted = [
    ...callers,
    "meridian://p/*/client/x",
    "meridian://p/eu/*/x*",
    "user:*",
    "anyone",
  ];
  const rule = (): AccessRule => {
    const permitted = [pick(verbs), pick(verbs)];
    const prefix = path();
    return random() < 0.3
      ? { prefix, verbs: permitted, regions: [pick(regions)] }
      : { prefix, verbs: permitted };
  };
  const counts = { yes: 0, no: 0 };
  for (let run = 0; run < 10_000; run += 1) {
    const table: AccessTable = {
      version: 1,
      roles: Object.fromEntries(names.map((name) => [name, some(3, rule)])),
      groups: { g: some(2, () => pick(callers.slice(0, 5))) },
      bindings: some(4, () => ({ role: pick(names), to: some(2, () => pick(wanted)) })),
    };
    const rules = new AccessRules(run % 10 === 0 ? parsed(table) : table);
    for (let question = 0; question < 3; question += 1) {
      const [identities, verb, place] = [some(2, () => pick(callers)), pick(verbs), path()];
      const expected = naively(table, identities, verb, place);
      const found = [
        rules.permits(identities, verb, place),
        rules.explain(identities, verb, place) !== undefined,
      ];
      if (found.some((one) => one !== expected)) {
        const asked = `${identities.join()} ${verb} ${place}`;
        throw new Error(`run ${run}: ${asked}: ${found.join()} by ${JSON.stringify(table)}`);
      }
      counts[expected ? "yes" : "no"] += 1;
    }
  }
  expect(counts.yes).toBeGreaterThan(1_000);
  expect(counts.no).toBeGreaterThan(1_000);
});
