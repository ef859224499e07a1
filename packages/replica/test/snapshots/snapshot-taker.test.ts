import { silentLog } from "@meridian/serving";
import { type Tree, ViewLostError } from "@meridian/tree";
import { expect, test, vi } from "vitest";
import { hasValueFiles, withAbilities } from "../../src/membership/abilities-note.ts";
import { type AppliedLog, SnapshotTaker } from "../../src/snapshots/snapshot-taker.ts";

test("a snapshot that is read too slowly is given up, and the member continues", async () => {
  const failures: unknown[] = [];
  const taker = new SnapshotTaker(
    options(),
    () => lostTree(),
    (error) => failures.push(error),
  );
  taker.consider(appliedLog(1), 0);
  await Promise.resolve();
  expect(attempts).toBe(1);
  await new Promise((resolve) => setImmediate(resolve));
  expect(failures).toEqual([]);
  taker.consider(appliedLog(1), 0);
  expect(attempts).toBe(2);
});

test("no snapshot ends with an entry in whose place another is still stored", () => {
  attempts = 0;
  const taker = new SnapshotTaker(
    options(),
    () => lostTree(),
    () => expect.unreachable(),
  );
  taker.consider(appliedLog(2), 0);
  expect(attempts).toBe(0);
  taker.consider(appliedLog(1), 0);
  expect(attempts).toBe(1);
});

test("a snapshot from before the cluster was finalized says that it has today's form", () => {
  const parts = options();
  const save = vi.spyOn(parts.storage, "saveSnapshot");
  const taker = new SnapshotTaker(
    parts,
    () => lostTree(),
    () => expect.unreachable(),
  );
  taker.consider(appliedLog(1), 0);
  const marked = save.mock.calls.map(([mark]) => hasValueFiles(mark.configuration));
  expect([hasValueFiles(configuration), marked]).toEqual([false, [true]]);
});

test("large entries are enough for a snapshot before they are many", () => {
  attempts = 0;
  const few = { ...options(), snapshotEntries: 1_000 };
  const taker = new SnapshotTaker(
    few,
    () => lostTree(2),
    () => expect.unreachable(),
  );
  taker.consider(appliedLog(1), 0, 7 * 1024 * 1024);
  expect(attempts).toBe(0);
  taker.consider(appliedLog(1), 0, 1024 * 1024);
  expect(attempts).toBe(1);
});

test("large entries in files of their own cause a snapshot later", () => {
  attempts = 0;
  const MiB = 1024 * 1024;
  const known = { ...options(), snapshotEntries: 1_000 };
  Object.assign(known.storage, { largeBytes: 60 * MiB });
  const taker = new SnapshotTaker(
    known,
    () => lostTree(2),
    () => expect.unreachable(),
  );
  taker.consider(appliedLog(1), 0, 63 * MiB);
  expect(attempts).toBe(0);
  taker.consider(appliedLog(1), 0, MiB);
  expect(attempts).toBe(1);
});

test("a write to a tree with much data pays for a part of its snapshot", () => {
  attempts = 0;
  const MiB = 1024 * 1024;
  const taker = new SnapshotTaker(
    { ...options(), snapshotEntries: 1_000 },
    () => Object.assign(lostTree(2), { dataBytes: 5 * MiB }),
    () => expect.unreachable(),
  );
  taker.consider(appliedLog(1), 0, 19 * MiB);
  expect(attempts).toBe(0);
  taker.consider(appliedLog(1), 0, MiB);
  expect(attempts).toBe(1);
});

test.each([
  ["small writes", 50_000, 5, 0, 0],
  ["very many small writes", 800_000, 80, 0, 1],
  ["writes that have made the data", 150_000, 1_000, 1_000, 0],
  ["writes that have replaced the data", 150_000, 1_000, 0, 1],
])("beside 1,000 MiB of data, %s pay by their size", (_, entries, written, added, expected) => {
  attempts = 0;
  const MiB = 1024 * 1024;
  const footprint = { snapshotBytes: (1_000 - added) * MiB };
  const tree = Object.assign(lostTree(2, entries), { dataBytes: 1_000 * MiB, footprint });
  const usual = { ...options(), snapshotEntries: 50_000 };
  const taker = new SnapshotTaker(
    usual,
    () => tree,
    () => expect.unreachable(),
  );
  footprint.snapshotBytes += added * MiB;
  taker.consider(appliedLog(1), 0, written * MiB);
  expect(attempts).toBe(expected);
});

test("a snapshot of a large tree waits until enough was written to pay for it", () => {
  attempts = 0;
  const take = (nodeCount: number): void => {
    const tree = (): Tree => lostTree(nodeCount);
    new SnapshotTaker(options(), tree, () => expect.unreachable()).consider(appliedLog(1), 0);
  };
  take(30);
  expect(attempts).toBe(0);
  take(20);
  expect(attempts).toBe(1);
});

test("a snapshot of a large tree is taken once hardly anything is written", () => {
  attempts = 0;
  const looks: (() => void)[] = [];
  let appliedIndex = 10;
  const tree = (): Tree => lostTree(30, appliedIndex);
  const known = options();
  const clock = {
    ...known.clock,
    after: (_: number, look: () => void): (() => void) => {
      looks.push(look);
      return () => {};
    },
  };
  const taker = new SnapshotTaker({ ...options(), clock }, tree, () => expect.unreachable());
  taker.consider(appliedLog(1), 0);
  taker.consider(appliedLog(1), 0);
  expect(looks.length).toBe(1);
  appliedIndex = 2_000;
  looks.shift()?.();
  expect({ attempts, looks: looks.length }).toEqual({ attempts: 0, looks: 1 });
  appliedIndex = 2_500;
  looks.shift()?.();
  expect({ attempts, looks: looks.length }).toEqual({ attempts: 1, looks: 0 });
});

test.each([
  ["the log is compacted up to the snapshot", 8, { attempts: 0, compacted: [8] }],
  ["a later snapshot is taken", 5, { attempts: 1, compacted: [] }],
])("if restricted data shares a record with later entries, %s", (_, saved, expected) => {
  attempts = 0;
  const compacted: number[] = [];
  const known = { ...options(), snapshotEntries: 1_000 };
  Object.assign(known.storage, {
    storedFrom: 5,
    compact: (to: number) => Promise.resolve(void compacted.push(to)),
  });
  Object.assign(known.storage.log, { firstIndex: () => 6, snapshot: () => ({ index: saved }) });
  const tree = (): Tree => Object.assign(lostTree(), { residueIndex: 5 });
  new SnapshotTaker(known, tree, () => expect.unreachable()).consider(appliedLog(1), 0);
  expect({ attempts, compacted }).toEqual(expected);
});

test("the log does not grow with the values that a snapshot only refers to", async () => {
  const MiB = 1024 * 1024;
  const compacted: number[] = [];
  const known = { ...options(), snapshotEntries: 50_000, keptEntries: 10_000 };
  const tree = Object.assign(lostTree(), {
    residueIndex: 0,
    footprint: { snapshotBytes: 0, storedBytes: 0 },
    versions: { total: { bytes: 0, heapBytes: 0 } },
    snapshot: () => ({ index: tree.appliedIndex, release() {} }),
  });
  const failures: unknown[] = [];
  const compact = (to: number) => Promise.resolve(void compacted.push(to));
  Object.assign(known.storage, { compact, saveSnapshot: () => Promise.resolve() });
  const taker = new SnapshotTaker(
    known,
    () => tree,
    (error) => failures.push(error),
  );
  const finalized = withAbilities(configuration);
  const applied = { ...appliedLog(1), configurationAt: () => finalized };
  // Each step adds 100 MiB of large values in ten entries.
  for (let step = 1; step <= 10; step++) {
    const dataBytes = step * 100 * MiB;
    const footprint = { snapshotBytes: dataBytes + MiB, storedBytes: dataBytes };
    Object.assign(tree, { appliedIndex: 10 * step, dataBytes, footprint });
    Object.assign(known.storage.values, { putBytes: dataBytes });
    taker.consider(applied, 0, 100 * MiB);
    taker.sweep(applied, 0, false);
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect([failures, compacted.at(-1)]).toEqual([[], 70]);
});

let attempts = 0;
const configuration = {
  groups: [{ name: "voters", voters: ["a"], weight: 1 }],
  learners: [],
  witnesses: [],
  outgoingGroups: [],
  autoLeave: false,
};

/** A log whose applied entries have the given term. The stored entries have term 1. */
function appliedLog(term: number): AppliedLog {
  return { configurationAt: () => configuration, termAt: () => term, catchingUp: () => new Map() };
}

/** A tree whose snapshot view is lost before any of it is read. */
function lostTree(nodeCount = 1, appliedIndex = 10): Tree {
  const snapshot = {
    index: 10,
    pour(): never {
      throw new ViewLostError();
    },
    release(): void {},
  };
  const methods = { snapshot: () => snapshot, versions: { total: { bytes: 0 } } };
  return {
    appliedIndex,
    nodeCount,
    dataBytes: 0,
    footprint: { snapshotBytes: 0 },
    ...methods,
  } as unknown as Tree;
}

function options(): ConstructorParameters<typeof SnapshotTaker>[0] {
  const storage = {
    largeBytes: 0,
    values: { putBytes: 0, listed: [], list: () => undefined },
    log: { lastIndex: () => 10, firstIndex: () => 1, snapshot: () => undefined, term: () => 1 },
    async saveSnapshot(_mark: unknown, records: AsyncIterable<unknown>): Promise<void> {
      attempts += 1;
      for await (const record of records) expect(record).toBeDefined();
    },
  };
  const clock = { nowMs: () => 0, wallMs: () => 0, after: () => () => {}, defer: setImmediate };
  const numbers = { snapshotEntries: 1, keptEntries: 1 };
  return {
    storage,
    clock,
    log: silentLog,
    witness: false,
    ...numbers,
  } as unknown as ConstructorParameters<typeof SnapshotTaker>[0];
}
