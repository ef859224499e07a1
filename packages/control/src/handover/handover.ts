import { utf8Bytes, utf8Text } from "@meridian/merge";
import {
  type Clock,
  type Propose,
  rebased,
  type ServingNode,
  sleep,
  storedEntries,
  type TableWrite,
  withTable,
} from "@meridian/serving";
import { invariant } from "@meridian/transport";
import {
  type Command,
  isOfServer,
  type Position,
  type Tree,
  type ZoneViolation,
} from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import {
  adopting,
  type ChangedRange,
  closing,
  entriesOf,
  isConcerned,
  isUncovered,
  nextPlacements,
  numbersOf,
  parseZones,
  type Placements,
  planChange,
  type Release,
  tableText,
  type ZoneEntry,
  type ZoneTable,
} from "@meridian/zones";
import { silentMs } from "../platform/regions-asked.ts";
import { refuseMisfit } from "./misfit.ts";
import { withPresentMoves } from "./move-records.ts";
import type { Judgement, ZoneCheck } from "./zone-check.ts";

/** What a handover needs of the member that drives it. */
export interface Driver {
  readonly member: Pick<ServingNode, "tree">;
  readonly clock: Clock;
  readonly check: ZoneCheck;
  /** Runs `work` while no other write of the table from this member is on its way. */
  inTurn<T>(work: () => Promise<T>): Promise<T>;
  /** Replaces the placements of the tree's table. Returns false if there is a later one. */
  place(placements: Placements): Promise<boolean>;
}

/** The step from the table in force to the one that a caller wants. */
interface Step {
  readonly tables: readonly [ZoneTable, ZoneTable];
  readonly entries: readonly ZoneEntry[];
  readonly ranges: readonly ChangedRange[];
}

/** How far an attempt has come. It may end in any stage, and is then never resumed. */
type Stage = "new" | "judged" | "closed" | "released" | "unleased" | "decided";

/** The stages that each may follow. An attempt that closes no range has no release. */
const stagesBefore: Readonly<Record<Stage, readonly Stage[]>> = {
  new: [],
  judged: ["new"],
  closed: ["judged"],
  released: ["closed"],
  unleased: ["judged", "released"],
  decided: ["unleased"],
};

const pollMs = 20;
/** How often closed ranges are judged while the table changes elsewhere. */
const judgementsMax = 8;

/**
 * One attempt to turn a caller's table into the next one.
 *
 * 1. Judge: the planner and the writers of the ranges refuse what cannot be done.
 * 2. Intend: a table closes the ranges that have a condition on their data, or lose a writer.
 * 3. Release: each writer applies that table, which ends its writes, and judges its data again.
 *    Regions stop serving the ranges' strict reads.
 * 4. Decide: the caller's write enters the log, with placements that name the releases.
 * 5. Acquire and drop: each cluster applies that table; see `acquireRanges`.
 *
 * Any other change of a closed range reopens it, and this attempt then decides nothing.
 */
export class Handover {
  /** The epoch of the table that closes this attempt's ranges, once it may have been written. */
  closedAt: number | undefined;
  #stage: Stage = "new";
  readonly #driver: Driver;
  readonly #base: readonly ZoneEntry[];
  readonly #first: Step;
  /** If the step gives `/` to a region, which so brings its table to a new tier: its placements. */
  readonly #brought: Placements | undefined;

  /** @throws {MeridianError} BAD_ARGUMENTS if the table is refused whatever the zones hold. */
  constructor(driver: Driver, { command, table, isOwn }: TableWrite) {
    this.#driver = driver;
    this.#base = this.#entries();
    const step = this.#stepTo(entriesOf(utf8Text(table)));
    const { entries, tables } = step;
    this.#first = isOwn ? step : this.#stepTo(withPresentMoves(entries, tables));
    if (!isOwn) refuseMisfit(forgottenMoves(driver.member.tree, this.#first));
    const given = parseZones(utf8Text(table));
    const [wasStrict, isStrict] = step.tables.map(
      (it) => it.ownership("/").zone.consistency === "strict",
    );
    const isGrowth = wasStrict === true && isStrict === false && typeof given === "object";
    this.#brought = isGrowth && isOfServer(command) ? given.placements : undefined;
  }

  /**
   * Proposes the caller's write, or returns false if another change came in between.
   * @throws {MeridianError} BAD_ARGUMENTS if the step is refused.
   */
  async run(command: Command, propose: Propose): Promise<boolean> {
    const driver = this.#driver;
    const first = this.#first;
    await this.#awaitRivals();
    const judgement = await this.#judge(first);
    if (!this.#isCurrent(first)) return false;
    refuseMisfit(judgement.misfits);
    this.#enter("judged");
    const closed = judgement.judged.filter(({ before }) => !isUncovered(before));
    if (closed.length === 0 || this.#brought !== undefined) {
      await this.#endLeases();
      return await driver.inTurn(async () => {
        return this.#isCurrent(first) && (await this.#decide(command, propose, first, new Map()));
      });
    }
    const heirs = await driver.check.heirsOf(judgement);
    refuseMisfit(closed.flatMap((range) => silentReturn(first.tables[0], range, heirs) ?? []));
    if (!(await driver.inTurn(() => this.#close(closed)))) return false;
    const releases = await this.#release(closed, heirs);
    if (releases === undefined) return false;
    this.#enter("released");
    await this.#endLeases();
    return await driver.inTurn(async () => {
      const step = this.#latest(closed);
      return step !== undefined && (await this.#decide(command, propose, step, releases));
    });
  }

  #enter(stage: Stage): void {
    const from = this.#stage;
    invariant(stagesBefore[stage].includes(from), `a ${from} handover does not become ${stage}`);
    this.#stage = stage;
  }

  async #endLeases(): Promise<void> {
    await this.#driver.check.endLeases(this.#first.ranges);
    this.#enter("unleased");
  }

  /** Gives a change that has closed some of the same paths the time to end. */
  async #awaitRivals(): Promise<void> {
    const { clock, member } = this.#driver;
    const untilMs = clock.nowMs() + silentMs;
    const isTaken = (table: ZoneTable): boolean =>
      table.placements.closed.some((it) => isConcerned(table, it, this.#first.ranges));
    while (isTaken(member.tree.holding.zones) && clock.nowMs() < untilMs)
      await sleep(clock, pollMs);
  }

  async #close(ranges: readonly ChangedRange[]): Promise<boolean> {
    if (!this.#isCurrent(this.#first)) return false;
    const placements = closing(this.#first.tables[0], ranges);
    this.closedAt = placements.epoch;
    const isClosed = await this.#driver.place(placements);
    if (isClosed) this.#enter("closed");
    else this.closedAt = undefined;
    return isClosed;
  }

  /** Collects what the writers of the closed ranges report; undefined if those were reopened. */
  async #release(
    closed: readonly ChangedRange[],
    heirs: ReadonlyMap<string, Position>,
  ): Promise<ReadonlyMap<string, Release> | undefined> {
    for (let count = 1; count <= judgementsMax; count += 1) {
      const step = this.#latest(closed);
      if (step === undefined) break;
      const judgement = await this.#judge(step);
      if (judgement.misfits.length === 0) return releasesIn(judgement, heirs);
      // A writer with a later table has also judged the way back from that.
      if (this.#isCurrent(step)) refuseMisfit(judgement.misfits);
    }
    return undefined;
  }

  async #decide(
    command: Command,
    propose: Propose,
    { tables, entries, ranges }: Step,
    releases: ReadonlyMap<string, Release>,
  ): Promise<true> {
    this.#enter("decided");
    const { zones } = this.#driver.member.tree.holding;
    invariant(tables[0] === zones, "a handover decides on the table in force");
    const isClosed = zones.placements.closed.some(({ epoch }) => epoch === this.closedAt);
    invariant(isClosed || releases.size === 0, "a release counts only while its range is closed");
    const next = nextPlacements(tables, ranges, releases);
    const brought = this.#brought;
    const placements = brought === undefined ? next : adopting(next, brought);
    // A region that has never changed its zones brings no placements.
    const text = tableText(
      entries,
      brought !== undefined && placements.epoch === 1 ? brought : placements,
    );
    await propose(withTable(command, utf8Bytes(text), this.#driver.member.tree.zones().version));
    return true;
  }

  /** The step from the present table, unless that has changed for any of the step's ranges. */
  #latest(closed: readonly ChangedRange[]): Step | undefined {
    const step = this.#stepTo(rebased(this.#base, this.#first.entries, this.#entries()));
    const own = step.tables[0].placements.closed.filter(({ epoch }) => epoch === this.closedAt);
    const isSame = JSON.stringify(step.ranges) === JSON.stringify(this.#first.ranges);
    return isSame && own.length === closed.length ? step : undefined;
  }

  #judge({ entries }: Step): Promise<Judgement> {
    const table = utf8Bytes(JSON.stringify(entries));
    return this.#driver.check.judge(table, false, this.#brought !== undefined);
  }

  #isCurrent({ tables: [old] }: Step): boolean {
    return this.#driver.member.tree.holding.zones === old;
  }

  #entries(): readonly ZoneEntry[] {
    return storedEntries(this.#driver.member.tree);
  }

  #stepTo(entries: readonly ZoneEntry[]): Step {
    const { holding, regions } = this.#driver.member.tree;
    const table = parseZones(JSON.stringify(entries));
    if (typeof table === "string") throw new MeridianError("BAD_ARGUMENTS", table);
    const tables = [holding.zones, table] as const;
    return { tables, entries, ranges: planChange(...tables, regions) };
  }
}

/** The stores that a step leaves without the record of where their revisions begin. */
function forgottenMoves({ stores }: Tree, { tables }: Step): readonly ZoneViolation[] {
  return stores.records.flatMap(({ name, root, state }) => {
    if (state === "removed") return [];
    const [before, after] = tables.map((table) => table.ownership(root).zone);
    if (before?.prefix !== root || before.moved?.revision === undefined) return [];
    if (after?.prefix === root && after.moved !== undefined) return [];
    const remedy = "keep its zone and home, or use `meridian store move`";
    return { path: root, reason: `store ${name} needs the record of its last move: ${remedy}` };
  });
}

/** Refuses a former owner that does not respond. If it was lost, it may not know that it is one. */
function silentReturn(
  table: ZoneTable,
  { path, before, after: { cluster } }: ChangedRange,
  heirs: ReadonlyMap<string, Position>,
): ZoneViolation | undefined {
  if (cluster === undefined || cluster === before.cluster || heirs.has(cluster)) return undefined;
  const formers = table.placementAt(path)?.released?.map((it) => it.cluster) ?? [];
  if (![...formers, before.zone.moved?.from].includes(cluster)) return undefined;
  return { path, reason: `${cluster} has had these paths before, and does not respond: try again` };
}

function releasesIn(
  { judged, verdicts }: Judgement,
  heirs: ReadonlyMap<string, Position>,
): ReadonlyMap<string, Release> {
  const releases = new Map<string, Release>();
  for (const { path, writers, before, after } of judged) {
    if (isUncovered(before)) continue;
    const own = verdicts.filter(({ cluster }) => writers.includes(cluster));
    const sizes = own.flatMap((verdict) => verdict.sizes.filter((size) => size.path === path));
    if (before.cluster !== after.cluster && sizes.length < own.length) {
      refuseMisfit([
        { path, reason: "a cluster that writes it has another zone table: try again" },
      ]);
    }
    const roots = sizes
      .flatMap((size) => size.roots)
      .flatMap(({ path: root, stat, nextSequence }) => {
        return stat ? { path: root, ...numbersOf({ ...stat, nextSequence }) } : [];
      })
      .sort((a, b) => a.cversion - b.cversion);
    releases.set(path, {
      positions: own.flatMap(({ last }) => last ?? []),
      roots: [...new Map(roots.map((root) => [root.path, root])).values()],
      usedIndex: Math.max(0, ...sizes.map(({ usedIndex }) => usedIndex)),
      heir: heirs.get(after.cluster ?? ""),
    });
  }
  return releases;
}
