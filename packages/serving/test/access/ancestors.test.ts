/** Creates that also make their missing ancestors. */
import { type EntryRules, type NodeOperation, type Operation, Tree } from "@meridian/tree";
import { expect, test } from "vitest";
import { decodeCommand, encodeCommand } from "../../src/index.ts";

const issued = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1 };
const data = new Uint8Array(1);
const create = { kind: "create", data, mode: "persistent", ttlMs: 0, parents: true } as const;
const deep: NodeOperation = { ...create, path: "/a/b/c" };
const [owner, stranger] = [["ip:10.0.0.1"], ["ip:10.0.0.2"]];
const earlier: EntryRules = { hasUnguardedAncestors: true };
const writes: readonly Operation[] = [
  deep,
  { ...deep, path: "/a/b/c/d/e", mode: "persistent-sequential" },
  { ...deep, data: Buffer.from("1"), isAddition: true },
  { kind: "multi", operations: [{ ...create, path: "/other/x" }, deep] },
];

/** A tree in which only the owner may create below `/a`. */
function guarded(rules: EntryRules = {}) {
  const tree = new Tree();
  const outcomeOf = (operation: Operation, identities: readonly string[]): string => {
    const command = decodeCommand(encodeCommand({ ...issued, identities, operation, ...rules }));
    const { result } = tree.apply(tree.appliedIndex + 1, 1, command);
    return result.kind === "failed" ? result.code : "done";
  };
  const zones = Buffer.from(JSON.stringify([{ prefix: "/", consistency: "regional", home: "eu" }]));
  outcomeOf({ kind: "bootstrap", cluster: "eu", regions: ["eu"], zones }, owner);
  const acl = [{ permissions: 31, scheme: "ip", id: "10.0.0.1" }];
  outcomeOf({ ...create, path: "/a", acl }, owner);
  return { tree, outcomeOf };
}

test.each(writes)("a $kind needs the right to create below the nearest ancestor", (write) => {
  const { tree, outcomeOf } = guarded();
  expect(outcomeOf(write, stranger)).toBe("PERMISSION_DENIED");
  expect([tree.stat("/a/b"), tree.stat("/other")]).toEqual([undefined, undefined]);
  expect(outcomeOf(write, owner)).toBe("done");
  expect(outcomeOf({ ...create, path: "/a/b/open/x" }, stranger)).toBe("done");
});

test.each(writes)("such a $kind of an earlier release is applied as it was then", (write) => {
  expect(guarded(earlier).outcomeOf(write, stranger)).toBe("done");
});

test("a multi cannot get past the ACL by deleting the parent first", () => {
  const { outcomeOf } = guarded();
  outcomeOf({ ...create, path: "/a/b" }, owner);
  const operations = [{ kind: "delete", path: "/a/b", version: -1 } as const, deep];
  expect(outcomeOf({ kind: "multi", operations }, stranger)).toBe("PERMISSION_DENIED");
});

test("an entry of an earlier release keeps its meaning when it is encoded again", () => {
  const logged = encodeCommand({ ...issued, operation: deep, ...earlier });
  expect(Buffer.compare(encodeCommand(decodeCommand(logged)), logged)).toBe(0);
});
