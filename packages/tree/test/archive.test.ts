import { expect, test } from "vitest";
import type { PageArchive, Position, Transaction } from "../src/index.ts";
import { History } from "../src/history/history.ts";
import { Cluster, set } from "./support/cluster.ts";
import { someChanges } from "./support/changes.ts";
import { MemoryArchive } from "./support/memory-archive.ts";
import { MemoryValues } from "./support/memory-values.ts";
import { seeded } from "./support/random.ts";
import { readAfter, readSince } from "./support/reading.ts";

const at = (cluster: string, index: number, incarnation = 1): Map<string, Position> =>
  new Map([[cluster, { cluster, incarnation, index }]]);

const transaction = (origin: string, index: number, incarnation = 1): Transaction => {
  return { index, origin, incarnation, timeMs: 0, changes: [] };
};

function historyWith(archive: MemoryArchive, historyTransactionsMax: number): History {
  return new History({ historyTransactionsMax, historyBytesMax: 1e9 }, archive);
}

function indexesSince(history: History, index: number): number[] | string {
  const read = readSince((from) => history.since(from), index);
  return typeof read === "string" ? read : read.map((entry) => entry.transaction.index);
}

test("a reader that resumes continues from the archive into memory without a gap", () => {
  const archive = new MemoryArchive();
  const tree = new Cluster("global", { limits: { historyTransactionsMax: 8 }, archive });
  tree.create("/global/a");
  for (let round = 0; round < 200; round += 1) tree.set("/global/a", String(round));
  expect(archive.size).toBeGreaterThan(10);
  for (const from of [1, 2, 77, 190, 199, 201, 202]) {
    const read = readSince((index) => tree.tree.changesSince(index), from);
    if (typeof read === "string") throw new Error(read);
    const wanted = Array.from({ length: tree.index - from }, (_, place) => from + 1 + place);
    expect(read.map(({ index }) => index)).toEqual(wanted);
    const values = read.flatMap((entry) => entry.transaction.changes.map(({ data }) => data));
    const last = from === tree.index ? "199" : Buffer.from(values.at(-1) ?? []).toString();
    expect(last).toBe("199");
  }
});

test("transactions that do not fit into the archive are dropped page by page", () => {
  const archive = new MemoryArchive(3);
  const kept = historyWith(archive, 4);
  for (let index = 1; index <= 100; index += 1) kept.add(index, transaction("x", index));
  const floor = Array.from({ length: 101 }, (_, index) => index).findIndex((index) =>
    kept.reaches(index),
  );
  expect(floor).toBeGreaterThan(80);
  expect(floor).toBeLessThan(96);
  expect(indexesSince(kept, floor - 1)).toBe("compacted");
  expect(kept.outcomeAt(at("x", floor - 1))).toBe("compacted");
  expect(kept.outcomeAt(at("x", floor))).toBe("continue");
  expect(indexesSince(kept, floor)).toHaveLength(100 - floor);
});

test("a reader that resumes anywhere in a large archived page gets on", () => {
  const kept = historyWith(new MemoryArchive(), 3_000);
  for (let index = 1; index <= 9_000; index += 1) kept.add(index, transaction("x", index));
  for (const from of [1, 255, 256, 257, 600, 2_000, 5_555, 8_999, 9_000]) {
    const read = kept.since(from);
    if (read.outcome !== "continue") throw new Error(read.outcome);
    expect(read.transactions[0]?.index).toBe(from < 9_000 ? from + 1 : undefined);
    expect(indexesSince(kept, from)).toHaveLength(9_000 - from);
  }
});

test("the history begins behind a page that cannot be read", () => {
  const archive = new MemoryArchive();
  const kept = historyWith(archive, 4);
  for (let index = 1; index <= 100; index += 1) kept.add(index, transaction("x", index));
  archive.damage(5);
  expect(kept.reaches(1)).toBe(true);
  // Everything before the damaged page is correct, and then the history ends.
  expect(indexesSince(kept, 1)).toBe("compacted");
  expect(kept.reaches(1)).toBe(false);
  expect(kept.outcomeAt(at("x", 1))).toBe("compacted");
  const floor = Array.from({ length: 101 }, (_, index) => index).findIndex((index) =>
    kept.reaches(index),
  );
  expect(floor).toBeLessThan(40);
  expect(indexesSince(kept, floor)).toHaveLength(100 - floor);
});

test("a history that begins again forgets the archived pages", () => {
  const archive = new MemoryArchive();
  const kept = historyWith(archive, 4);
  for (let index = 1; index <= 50; index += 1) kept.add(index, transaction("x", index));
  kept.reset(50, [{ cluster: "x", incarnation: 1, index: 50 }]);
  expect(archive.size).toBe(0);
  expect(indexesSince(kept, 49)).toBe("compacted");
  for (let index = 51; index <= 80; index += 1) kept.add(index, transaction("x", index));
  expect(indexesSince(kept, 50)).toHaveLength(30);
});

test("an archived transaction of an abandoned incarnation stays forked", () => {
  const archive = new MemoryArchive(2);
  const kept = historyWith(archive, 2);
  kept.add(1, transaction("x", 5, 1));
  kept.raise({ cluster: "x", incarnation: 2, index: 1 });
  for (let index = 2; index < 20; index += 1) kept.add(index, transaction("x", index, 2));
  expect(kept.outcomeAt(at("x", 7, 1))).toBe("forked");
  expect(kept.outcomeAt(at("x", 1, 2))).toBe("compacted");
});

test("a reader that waits for a quiet cluster reads few pages of a busy history", () => {
  const archive = new MemoryArchive();
  const kept = historyWith(archive, 100);
  kept.raise({ cluster: "busy", incarnation: 1, index: 0 });
  kept.raise({ cluster: "quiet", incarnation: 1, index: 0 });
  let [busy, quiet] = [0, 0];
  for (let local = 1; local <= 40_000; local += 1) {
    const isQuiet = local % 10_000 === 1;
    if (isQuiet) quiet += 1;
    else busy += 1;
    kept.add(local, isQuiet ? transaction("quiet", quiet) : transaction("busy", busy));
  }
  // The reader has seen all but the last transaction of the quiet cluster.
  const seen = new Map([...at("busy", busy), ...at("quiet", quiet - 1)]);
  const first = kept.after(seen);
  expect(first.outcome === "continue" ? first.transactions : []).toHaveLength(1);
  expect(archive.reads).toBe(1);
});

test("a reader that resumes on a quiet path skips archived pages about others", () => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const random = seeded(seed);
    const archive = new MemoryArchive();
    const kept = historyWith(archive, 50);
    kept.raise({ cluster: "x", incarnation: 1, index: 0 });
    const due: number[] = [];
    for (let index = 1; index <= 5_000; index += 1) {
      const isDue = random() < 0.001;
      const path = isDue ? "/quiet/node/below" : `/busy/${Math.floor(random() * 1_000)}`;
      const [change] = someChanges(random);
      if (change === undefined) continue;
      kept.add(index, { ...transaction("x", index), changes: [{ ...change, path }] });
      if (isDue) due.push(index);
    }
    const reached = at("x", 0);
    const seen: number[] = [];
    for (let next: number | undefined = 0; next !== undefined;) {
      const read = kept.after(reached, next, "/quiet/node");
      if (read.outcome !== "continue") throw new Error(read.outcome);
      for (const position of read.passed) {
        expect(position.index).toBeGreaterThan(reached.get("x")?.index ?? 0);
        reached.set(position.cluster, position);
      }
      for (const { transaction: one } of read.transactions) {
        reached.set("x", { cluster: "x", incarnation: 1, index: one.index });
        if (one.changes[0]?.path.startsWith("/quiet") === true) seen.push(one.index);
      }
      next = read.next;
    }
    expect(seen, `seed ${seed}`).toEqual(due);
    expect(reached.get("x")?.index).toBe(5_000);
    expect(archive.reads).toBeLessThan(due.length + 15);
  }
});

test("very many paths of eventual zones shorten the history and not the memory", () => {
  const archive = new MemoryArchive();
  const kept = historyWith(archive, 500);
  const [some] = someChanges(seeded(1));
  if (some === undefined) throw new Error("no change");
  const stamp = { ms: 1, counter: 0, region: "x" };
  const write = (index: number, path: string): void => {
    kept.add(index, { ...transaction("x", index), changes: [{ ...some, path, stamp }] });
  };
  for (let index = 1; index <= 50_000; index += 1) write(index, `/shared/${index % 100}`);
  expect(kept.reaches(0)).toBe(true);
  for (let index = 50_001; index <= 100_000; index += 1) write(index, `/shared/${index}`);
  expect(kept.reaches(60_000)).toBe(false);
  expect(kept.reaches(70_000)).toBe(true);
  expect(kept.lastMerged("/shared/60000")).toBeUndefined();
  expect(kept.lastMerged("/shared/99999")).toMatchObject({ index: 99_999, isWritten: true });
});

test("after any mix of changes, archiving and loss, exactly the unseen return", () => {
  let fromArchive = 0;
  for (let seed = 1; seed <= 60; seed += 1) {
    const random = seeded(seed);
    const archive = new MemoryArchive(1 + Math.floor(random() * 40));
    const kept = historyWith(archive, 4 + Math.floor(random() * 200));
    const clusters = ["a", "b", "c"];
    const newest = new Map(clusters.map((cluster) => [cluster, 0]));
    const all: { readonly local: number; readonly transaction: Transaction }[] = [];
    const count = Math.floor(random() * 3_000);
    for (let local = 1; local <= count; local += 1) {
      const cluster = clusters[Math.floor(random() ** 3 * 3)] ?? "a";
      const index = (newest.get(cluster) ?? 0) + 1 + Math.floor(random() * 3);
      newest.set(cluster, index);
      const added = { ...transaction(cluster, index), changes: someChanges(random) };
      // Some transactions share an index.
      const shared = random() < 0.2 ? (all.at(-1)?.local ?? local) : local;
      kept.add(shared, added);
      all.push({ local: shared, transaction: added });
    }
    for (let round = 0; round < 6; round += 1) {
      const seen = new Map(
        clusters.map((cluster) => {
          const index = Math.floor((newest.get(cluster) ?? 0) * (1 - random() ** 3));
          return [cluster, { cluster, incarnation: 1, index }] as const;
        }),
      );
      const read = readAfter((positions, from) => kept.after(positions, from), seen);
      const due = all.filter(({ transaction: { origin, index } }) => {
        return index > (seen.get(origin)?.index ?? 0);
      });
      if (typeof read !== "string") expectSame(read, due, seed);
      const from = Math.floor(count * random());
      const local = readSince((index) => kept.since(index), from);
      const behind = all.filter((one) => one.local > from);
      if (typeof local !== "string") expectSame(local, behind, seed);
      fromArchive += archive.reads;
    }
  }
  expect(fromArchive).toBeGreaterThan(100);
});

function expectSame(
  read: readonly { readonly transaction: Transaction }[],
  wanted: readonly { readonly transaction: Transaction }[],
  seed: number,
): void {
  const names = ({ transaction: one }: { readonly transaction: Transaction }): string =>
    `${one.origin} ${one.index}`;
  expect(read.map(names), `seed ${seed}`).toEqual(wanted.map(names));
  // Comparing the complete transactions takes too long.
  expect(read.at(0)?.transaction, `seed ${seed}`).toEqual(wanted.at(0)?.transaction);
  expect(read.at(-1)?.transaction, `seed ${seed}`).toEqual(wanted.at(-1)?.transaction);
}

test("a page tells its archive where it has copies of stored values", () => {
  const [archive, values] = [new MemoryArchive(), new MemoryValues()];
  const add = archive.add.bind(archive);
  let copiedBytes = 0;
  (archive as PageArchive).add = (parts, text, copies = []) => {
    const page = Buffer.concat(parts);
    for (const [place, { at: from, value }] of copies.entries()) {
      expect(page.subarray(from, from + value.byteLength).equals(value.read())).toBe(true);
      expect(from).toBeGreaterThan(copies[place - 1]?.at ?? 0);
      copiedBytes += value.byteLength;
    }
    return add(parts, text);
  };
  const tree = new Cluster("global", { limits: { historyTransactionsMax: 8 }, archive, values });
  const paths = ["/global/a", "/global/b", "/global/c"];
  for (const path of paths) tree.create(path);
  for (let round = 0; round < 60; round += 1) {
    // The last change replaces the first, whose data so is never stored.
    const sizes = [2_000 + round, 5, round % 20 === 0 ? 400_000 : 3_000, 1_500];
    const data = (place: number) => String((round + place) % 10).repeat(sizes[place] ?? 0);
    tree.multi(sizes.map((_, place) => set(paths[place % 3] ?? "", data(place), -1)));
  }
  for (let round = 0; round < 20; round += 1) tree.set("/global/b", "");
  expect([copiedBytes, values.putBytes > 0]).toEqual([values.putBytes, true]);
});

test("a transaction too large for the archive is applied, and ends the history before it", () => {
  const eu = new Cluster("eu", {
    limits: { historyTransactionsMax: 8 },
    archive: new MemoryArchive(),
  });
  const path = "/regions/eu/a";
  const acl = [{ permissions: 31, scheme: "world", id: "a".repeat(1_000_000) }];
  eu.create(path);
  eu.apply({ kind: "set-acl", path, acl, version: -1 });
  const { index, result } = eu.multi(Array.from({ length: 600 }, () => set(path, "")));
  expect(result.kind).toBe("multi");
  for (let round = 0; round < 20; round += 1) eu.create(`${path}${round}`);
  const since = (from: number) => readSince((after) => eu.tree.changesSince(after), from);
  expect([since(1), since(index - 1)]).toEqual(["compacted", "compacted"]);
  expect(since(index)).toHaveLength(20);
});
