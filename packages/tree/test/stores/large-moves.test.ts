import { afterEach, describe, expect, test, vi } from "vitest";
import { type Operation, type SnapshotRecord, zonesPath } from "../../src/index.ts";
import { Znode } from "../../src/nodes/znode.ts";
import { bytes } from "../support/bytes.ts";
import {
  Cluster,
  create,
  recordsOf,
  restored,
  sliceOf,
  type ZoneDraft,
  zones,
} from "../support/cluster.ts";

const keys = 3_500;
/** The most nodes that one command may visit, with the store's root. */
const stepMax = 1_001;
const pathOf = (at: number): string => `/s/${at % 7}/${at}`;
const store = { prefix: "/s", consistency: "strict" } as const;

/** The store's zone after a move from one cluster to another. */
function moved(from: string, home: string, copiedBy: readonly string[] = [from]): ZoneDraft {
  const record = { from, incarnation: 1, index: 0, since: 0, fence: 0, revision: 9_000_000 };
  const copies = copiedBy.length > 0 && { copiedBy };
  return { ...store, home, moved: { ...record, id: `${from} ${home}` }, ...copies };
}

function tableWith(...more: readonly ZoneDraft[]): Operation {
  const data = bytes(JSON.stringify([...zones, ...more]));
  return { kind: "set", path: zonesPath, data, version: -1 };
}

/** The global tier as the home of a large store, whose revisions have leapt halfway. */
function filled(): Cluster {
  const home = new Cluster("global", { zones: [...zones, store] });
  for (let from = 0; from < keys; from += 50) {
    if (from === 2_000) home.apply({ kind: "raise-revisions", above: 5_000 });
    const paths = Array.from({ length: 50 }, (_, at) => pathOf(from + at));
    home.multi(paths.map((path) => create(path, "1", { parents: true })));
  }
  return home;
}

const nodesIn = (records: readonly SnapshotRecord[]): string =>
  JSON.stringify(records.filter((it) => it.kind === "node" && it.change.path.startsWith("/s")));

afterEach(() => vi.restoreAllMocks());

describe("the renumbering of a moved store", () => {
  test("visits a bounded number of nodes in the command, and in each later step", () => {
    const home = filled();
    const renumbered = vi.spyOn(Znode.prototype, "former", "set");
    home.apply(tableWith(moved("global", "g")));
    const counts = [renumbered.mock.calls.length];
    while (home.tree.stores.isRenumbering) {
      renumbered.mockClear();
      home.tree.stores.renumber(500);
      counts.push(renumbered.mock.calls.length);
    }
    expect(counts).toEqual([stepMax, 500, 500, 500, 500, 500, 7]);
  });

  test("shows at once on every node, and on no neighbour", () => {
    const home = filled();
    home.create("/global/other");
    const offset = home.tree.jumps[0]?.offset ?? NaN;
    home.apply(tableWith(moved("global", "g")));
    const wrong = Array.from({ length: keys }, (_, at) => at).filter((at) => {
      const { former, mzxid } = home.stat(pathOf(at));
      return former?.mzxid !== mzxid + (at < 2_000 ? 0 : offset);
    });
    expect([wrong, home.stat("/global/other").former]).toEqual([[], undefined]);
  });
});

describe("a renumbering that is under way", () => {
  test("leaves the same state at any pace, amid writes, restarts and further moves", () => {
    const [quick, idle, restarted] = [filled(), filled(), filled()];
    const remove = (at: number) => ({ kind: "delete", path: pathOf(at), version: -1 }) as const;
    const write = (at: number) => ({ ...remove(at), kind: "set", data: bytes("2") }) as const;
    const story: readonly Operation[] = [
      tableWith(moved("global", "g")),
      tableWith(moved("g", "global")),
      write(3_002),
      remove(3_009),
      create(pathOf(3_009)),
      create(`${pathOf(3_016)}/child`),
      { kind: "multi", operations: [write(3_023), remove(3_030), remove(keys)] },
      tableWith(moved("global", "h")),
    ];
    for (const operation of story) {
      const [first, ...others] = [quick, idle, restarted].map((it) => {
        return [it.apply(operation), it.tree.digest()];
      });
      expect(others).toEqual([first, first]);
      quick.tree.stores.renumber(Infinity);
      if (operation === story[1]) restarted.restart();
    }
    expect(idle.tree.stores.isRenumbering).toBe(true);
    expect(idle.stat(pathOf(3_002)).former?.mzxid).toBeGreaterThan(9_000_000);
    const [first, ...others] = [quick, idle, restarted].map((it) => nodesIn(recordsOf(it.tree)));
    expect(others.map((it) => it === first)).toEqual([true, true]);
  });

  test("is in the snapshots that begin after the move, and in no earlier one", () => {
    const [home, quick] = [filled(), filled()];
    const before = nodesIn(recordsOf(home.tree));
    const early = home.tree.snapshot();
    for (const it of [home, quick]) it.apply(tableWith(moved("global", "g")));
    quick.tree.stores.renumber(Infinity);
    const late = home.tree.snapshot();
    home.tree.stores.renumber(700);
    home.stat(pathOf(3_499));
    const [first, second] = [early, late].map((snapshot) => {
      const records: SnapshotRecord[] = [];
      for (let slice = sliceOf(snapshot); slice.length > 0; slice = sliceOf(snapshot))
        records.push(...slice);
      return nodesIn(records);
    });
    expect([first === before, second === nodesIn(recordsOf(quick.tree))]).toEqual([true, true]);
  });
});

describe("the old home of a store", () => {
  const away = moved("global", "g", []);
  const reap = { kind: "reap", paths: [] } as const;

  /** An old home that has just applied the table in which it no longer has a copy. */
  function dropping(dropsInSteps: boolean, ...table: readonly ZoneDraft[]): Cluster {
    const home = filled();
    home.apply(tableWith(moved("global", "g")));
    home.apply(tableWith(...table), { dropsInSteps });
    return home;
  }

  test("drops a bounded number of nodes in each command, and ends as a single step does", () => {
    const [home, once] = [dropping(true, away), dropping(false, away)];
    const counts = [home.tree.countBelow("/s")];
    expect([once.tree.countBelow("/s"), once.tree.isBehind]).toEqual([0, false]);
    while (home.tree.isBehind) {
      expect([home.apply(reap).transactions, once.apply(reap).transactions]).toEqual([[], []]);
      counts.push(home.tree.countBelow("/s"));
    }
    expect(counts).toEqual([2_507, 1_507, 507, 0]);
    expect(home.tree.digest()).toBe(once.tree.digest());
    expect(recordsOf(home.tree)).toEqual(recordsOf(once.tree));
  });

  test("goes on from a snapshot, and through tables that change other zones", () => {
    const [home, twin] = [dropping(true, away), dropping(true, away)];
    for (const it of [home, twin]) it.apply(tableWith(away, { ...store, prefix: "/other" }));
    expect(home.tree.countBelow("/s")).toBe(2_507);
    while (home.tree.isBehind) {
      twin.tree = restored(recordsOf(twin.tree));
      for (const it of [home, twin]) it.apply(reap);
      expect(twin.tree.digest()).toBe(home.tree.digest());
    }
  });

  test("gives no leftovers to an edge or a backup", () => {
    const ranges = [...dropping(true, away).tree.seed({ ownOnly: false, prefixes: [] }, 1e6)];
    const paths = ranges.flatMap(({ nodes }) => nodes.map(({ path }) => path));
    expect(paths.filter((path) => path.startsWith("/s/"))).toEqual([]);
  });

  test.each([
    ["copies the store again", [{ ...away, copiedBy: ["global"] }]],
    ["gives the store a residency", [{ ...away, residency: ["eu"] }]],
    ["has a zone inside the store", [away, { ...store, prefix: "/s/6" }]],
    ["lacks the store", []],
  ])("has no leftovers under a next table that %s", (_, table) => {
    const [home, once] = [dropping(true, away), dropping(false, away)];
    for (const it of [home, once]) it.apply(tableWith(...table));
    expect([home.tree.isBehind, home.tree.digest()]).toEqual([false, once.tree.digest()]);
  });

  test("drops at once what a residency bars", () => {
    const { tree } = dropping(true, { ...away, residency: ["eu"] });
    expect([tree.countBelow("/s"), tree.isBehind]).toEqual([0, false]);
  });
});
