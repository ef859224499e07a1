import { expect, test } from "vitest";
import { jumpsAbove } from "../src/authority/jumps.ts";
import { indexUpTo, type Jumps, revisionMax, shownAt } from "../src/index.ts";
import { Cluster } from "./support/cluster.ts";
import { pick, seeded } from "./support/random.ts";

test.each([1, 2, 3, 4, 5])("shown numbers rise, stay and lead back, seed %i", (seed) => {
  const random = seeded(seed);
  const told = [0];
  let [jumps, revision]: [Jumps, number] = [[], 0];
  for (let index = 1; index <= 400; index += 1) {
    const step = random() < 0.95 ? 3 : pick(random, [100, 2 ** 21, 2 ** 32, revision * 3]);
    revision = Math.min(revision + Math.floor(random() * step), revisionMax);
    jumps = jumpsAbove(jumps, index, revision);
    told.push(shownAt(jumps, index));
    expect(told[index]).toBeGreaterThan(Math.max(revision, told[index - 1]!));
  }
  expect(jumps.length).toBeGreaterThan(1);
  expect(told.map((_, index) => shownAt(jumps, index))).toEqual(told);
  for (const [index, shown] of told.entries()) {
    const next = told[index + 1] ?? shown + 1;
    const between = shown + Math.floor(random() * (next - shown));
    for (const each of [shown, between, next - 1]) expect(indexUpTo(jumps, each)).toBe(index);
  }
});

test("the list stays short and its numbers safe, however a backend counts", () => {
  let jumps: Jumps = [];
  for (let index = 1; index < 1_000; index += 1) {
    jumps = jumpsAbove(jumps, index, shownAt(jumps, index));
  }
  expect(jumps.length).toBeLessThanOrEqual(60);
  expect(Number.isSafeInteger(shownAt(jumps, 2 ** 50))).toBe(true);
});

test("only a revision that reaches the doors' numbers makes a jump", () => {
  const { tree } = new Cluster("us");
  const decide = (revision: number): Jumps => {
    const decided = { root: "/regions/us", number: 1, revision, sequences: [] };
    const operation = { kind: "multi", operations: [] } as const;
    const issued = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1 };
    tree.apply(tree.appliedIndex + 1, 1, { ...issued, decided, operation });
    return tree.jumps;
  };
  expect(decide(1)).toEqual([]);
  const jumps = decide(3);
  expect(jumps).toMatchObject([{ index: 3 }]);
  expect(decide(500_000)).toBe(jumps);
});

test("jumps are part of snapshots and of the digest", () => {
  const [raised, other] = [new Cluster("us"), new Cluster("us")];
  raised.apply({ kind: "raise-revisions", above: 3 * 2 ** 32 });
  other.apply({ kind: "raise-revisions", above: 1 });
  const { jumps } = raised.tree;
  const digest = raised.tree.digest();
  expect(digest).not.toBe(other.tree.digest());
  raised.restart();
  expect([raised.tree.jumps, raised.tree.digest()]).toEqual([jumps, digest]);
});

test("a mirror's numbering only grows, and is part of snapshots and of the digest", () => {
  const [told, other] = [new Cluster("us"), new Cluster("us")];
  const none = { origin: "global", incarnation: 1, jumps: [], hasHashedLeases: false };
  const jumps = [{ index: 5, offset: 2 ** 32 }];
  for (const more of [{ jumps }, { hasHashedLeases: true }]) {
    told.apply({ kind: "numbering", numbering: { ...none, ...more } });
    other.apply({ kind: "numbering", numbering: none });
  }
  const digest = told.tree.digest();
  expect(digest).not.toBe(other.tree.digest());
  told.restart();
  const { numberings } = told.tree.authorities;
  expect(numberings.of("global", 1)).toEqual({ ...none, jumps, hasHashedLeases: true });
  expect([numberings.of("global", 2), told.tree.digest()]).toEqual([undefined, digest]);
});

test("a backend's versions never lower a node's", () => {
  const { tree } = new Cluster("us");
  const path = "/regions/us/a";
  const put = (version: number): number | undefined => {
    const versions = [{ path, version }];
    const decided = { root: "/regions/us", number: 1, revision: 0, sequences: [], versions };
    const operations = [{ kind: "put", path, data: new Uint8Array(1), owner: 0 }] as const;
    const issued = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1, decided };
    const command = { ...issued, operation: { kind: "values", operations } } as const;
    return tree.apply(tree.appliedIndex + 1, 1, command).transactions[0]?.changes.at(-1)?.stat
      .version;
  };
  expect([put(7), put(20), put(3)]).toEqual([7, 20, 21]);
});
