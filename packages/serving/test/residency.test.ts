import { type Operation, Tree } from "@meridian/tree";
import { Consistency, OpenChanges } from "@meridian/wire";
import { expect, test } from "vitest";
import { StreamAccess } from "../src/changes/stream-access.ts";
import { listLosses } from "../src/reads/concurrent-values.ts";
import { planRead } from "../src/reads/read-plan.ts";
import { refuseElsewhere, refuseOutside, regionOf } from "../src/residency.ts";
import type { Place } from "../src/serving-node.ts";
import { checkWrite } from "../src/writes/write-check.ts";

const zones = [
  { prefix: "/meridian", consistency: "strict" },
  { prefix: "/open", consistency: "eventual" },
  { prefix: "/many", consistency: "eventual", residency: ["eu"], outside: "refused" },
  { prefix: "/vault", consistency: "strict", residency: ["eu"], degraded: "provisional" },
];

function treeOf(cluster: string): Tree {
  const tree = new Tree();
  const table = Buffer.from(JSON.stringify(zones));
  const operation: Operation = { kind: "bootstrap", cluster, regions: ["ap", "eu"], zones: table };
  tree.apply(1, 1, { session: 0, sequence: 0, acknowledged: 0, timeMs: 1, operation });
  return tree;
}

const [ap, eu] = [treeOf("ap"), treeOf("eu")];
const at = (region: string, tier: Place["tier"] = "regional"): Place => {
  return { node: `${region}-1`, region, tier, cluster: region };
};

/** Returns the error for a write at an isolated node, or undefined if its log accepts the write. */
function refusal(region: string, path: string, isProvisional: boolean) {
  const set = { kind: "set", path, data: new Uint8Array(0), version: -1 } as const;
  const operation: Operation = isProvisional ? { kind: "provisional", operation: set } : set;
  const member = { place: at(region), tree: region === "ap" ? ap : eu, isCutOff: () => true };
  const found = checkWrite(member, operation, () => ({ code: "NOT_LEADER", message: "" }));
  return found?.code;
}

test("the log of a region takes no write whose data may not be there", () => {
  expect(refusal("ap", "/many/a", false)).toBe("MOVED");
  expect(refusal("ap", "/vault/a", true)).toBe("MOVED");
  expect(refusal("eu", "/many/a", false)).toBeUndefined();
  expect(refusal("eu", "/vault/a", true)).toBeUndefined();
  expect(refusal("ap", "/open/a", false)).toBeUndefined();
});

test("a node that may not hold a path sends readers and watchers elsewhere", () => {
  const kindOf = (place: Place, path: string): string => {
    return planRead(place, ap.ownership(path), Consistency.EVENTUAL).kind;
  };
  expect(kindOf(at("ap"), "/vault/a")).toBe("refuse");
  expect(kindOf(at("ap"), "/many/a")).toBe("refuse");
  expect(kindOf(at("eu"), "/many/a")).toBe("serve");
  // An edge holds only the data of the region that it follows.
  expect(kindOf({ ...at("eu", "edge"), cluster: "ap" }, "/vault/a")).toBe("refuse");
  expect(refuseElsewhere({ place: at("ap"), tree: ap }, "/many/a")?.code).toBe("MOVED");
  expect(refuseElsewhere({ place: at("ap"), tree: ap }, "/open/a")).toBeUndefined();
});

test("a closed zone refuses callers elsewhere, by their certificate if they have one", () => {
  const codeFor = (region: string, path: string): string | undefined => {
    return refuseOutside(eu, region, () => [path])?.code;
  };
  expect(codeFor("ap", "/many/a")).toBe("RESIDENCY_DENIED");
  expect(codeFor("", "/many/a")).toBe("RESIDENCY_DENIED");
  expect(codeFor("eu", "/many/a")).toBeUndefined();
  expect(codeFor("ap", "/vault/a")).toBeUndefined();
  const identity = { platform: "p", region: "ap", role: "client", name: "c" } as const;
  expect([regionOf({ identity }, "eu"), regionOf({}, "eu")]).toEqual(["ap", "eu"]);
});

test("changes and lost values leave without what may not be elsewhere", () => {
  const tree = treeOf("eu");
  let index = 1;
  const create = (path: string) => {
    index += 1;
    const node = { path, data: Buffer.from("x"), mode: "persistent", ttlMs: 0 } as const;
    const operation = { kind: "create", parents: false, ...node } as const;
    return tree.apply(index, 1, { session: 0, sequence: 0, acknowledged: 0, timeMs: 1, operation });
  };
  const [secret] = create("/many/a").transactions;
  const [open] = create("/open/a").transactions;
  if (secret === undefined || open === undefined) throw new Error("nothing was created");
  const sentTo = (region: string, changes: typeof open.changes) => {
    const mirror = OpenChanges.decode(OpenChanges.encode({ region, unpacks: true }));
    return new StreamAccess({}, mirror).select(tree, changes);
  };
  expect(sentTo("ap", secret.changes)).toEqual([]);
  expect(sentTo("eu", secret.changes)).toBe(secret.changes);
  expect(sentTo("ap", open.changes)).toBe(open.changes);
  expect(sentTo("ap", [...secret.changes, ...open.changes])).toEqual(open.changes);
  const all = { path: "", id: "", limit: 0, after: "" };
  expect(listLosses(tree, all, { identities: [], region: "ap" }).losses?.losses).toEqual([]);
});

test("a refusal explains the region of a certificate that was issued without one", () => {
  expect(refuseOutside(eu, "any", () => ["/many/a"])?.message).toContain("names no region");
});
