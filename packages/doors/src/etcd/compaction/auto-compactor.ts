import { inStep, inTurn, type Log, type UnnumberedOutcome } from "@meridian/serving";
import type { AutoCompaction, StoreRecord, ValueOperation, WriteSearch } from "@meridian/tree";
import { eraOf } from "@meridian/wire";
import type { EtcdNode } from "../service.ts";
import type { KeyPlace } from "../store/present-keys.ts";
import { Revisions } from "../store/revisions.ts";
import { ownIdentities } from "../store/write.ts";
import { ageNoteWrite, readAgeNote } from "./age-note.ts";
import { IndexAges } from "./index-ages.ts";

/** The dependencies of `AutoCompactor`. */
export interface CompactorOptions extends Pick<EtcdNode, "node" | "pipeline" | "clock"> {
  readonly log: Log;
}

/** When a member next attends to a store, if it leads then. */
interface Schedule {
  readonly record: StoreRecord;
  readonly retention: AutoCompaction;
  lookAtMs: number;
  /** When this member last compacted the store. */
  compactedAtMs: number;
}

const sampleMs = 500;
const deadlineMs = 5_000;
/** etcd's pace: its longest interval by age, its looks in each interval, its interval by count. */
const intervalMsMax = 3_600_000;
const looksPerInterval = 10;
const countingIntervalMs = 300_000;

/**
 * Compacts the stores of a cluster by their settings. Every member samples the log, so that a new
 * leader knows the ages at once. Only the leader writes, and it writes what a client's `Compact`
 * does. It always compacts at one of the store's own writes, so an idle store gets no entry, and a
 * neighbour's writes neither count nor end its present revision.
 */
export class AutoCompactor {
  readonly #options: CompactorOptions;
  readonly #stopSamples: () => void;
  #ages = new IndexAges();
  #era = 0;
  #records: readonly StoreRecord[] = [];
  #schedules: readonly Schedule[] = [];
  #isBusy = false;
  #isStopped = false;

  constructor(options: CompactorOptions) {
    this.#options = options;
    this.#stopSamples = inStep(options.clock, sampleMs, () => this.#tick());
  }

  stop(): void {
    this.#isStopped = true;
    this.#stopSamples();
  }

  #tick(): void {
    const { node, clock } = this.#options;
    const nowMs = clock.nowMs();
    if (node.tree.stores.records !== this.#records) this.#follow(nowMs);
    if (this.#schedules.length === 0) return;
    // In a new era, an index may name another entry.
    if (this.#era !== eraOf(node.term)) this.#ages = new IndexAges();
    this.#era = eraOf(node.term);
    this.#ages.sample(nowMs, node.tree.appliedIndex);
    if (this.#isBusy || node.leader !== node.place.node) return;
    const due = this.#schedules.filter(({ lookAtMs }) => lookAtMs <= nowMs);
    if (due.length === 0) return;
    this.#isBusy = true;
    void this.#lookAtAll(due).finally(() => (this.#isBusy = false));
  }

  /** Follows a new table. A store keeps its schedule unless its retention has changed. */
  #follow(nowMs: number): void {
    const keyOf = ({ id, autoCompaction }: StoreRecord) => JSON.stringify([id, autoCompaction]);
    const known = new Map(this.#schedules.map((it) => [keyOf(it.record), it]));
    this.#records = this.#options.node.tree.stores.records;
    this.#schedules = this.#records.flatMap((record) => {
      const { autoCompaction: retention } = record;
      if (retention === undefined) return [];
      const lookAtMs = nowMs + (retention.retentionMs === undefined ? 0 : pauseOf(retention));
      const first = { record, retention, lookAtMs, compactedAtMs: -Infinity };
      return known.get(keyOf(record)) ?? first;
    });
  }

  async #lookAtAll(due: readonly Schedule[]): Promise<void> {
    const { node, clock, log } = this.#options;
    for (const schedule of due) {
      const { record, retention } = schedule;
      const place = { tree: node.tree, root: record.root };
      if (!this.#mayCompact(schedule, place)) continue;
      schedule.lookAtMs = clock.nowMs() + pauseOf(retention);
      try {
        // oxlint-disable-next-line no-await-in-loop -- a member has one such write under way
        await this.#look(schedule, place);
      } catch (error) {
        const facts = { store: record.name, error: String(error) };
        log.warn(facts, "automatic compaction failed, and will be tried again");
      }
    }
  }

  async #look(schedule: Schedule, place: KeyPlace): Promise<void> {
    const { retentionMs, retentionRevisions: skipped = 0 } = schedule.retention;
    if (retentionMs === undefined)
      return await this.#compact(schedule, place, { upTo: place.tree.appliedIndex, skipped });
    const nowMs = this.#options.clock.nowMs();
    const seen = this.#ages.indexOfAge(retentionMs, nowMs);
    const note = readAgeNote(place, this.#ages, nowMs);
    const upTo = Math.max(seen ?? 0, note && note.ageMs >= retentionMs ? note.index : 0);
    if (nowMs - schedule.compactedAtMs >= Math.min(retentionMs, intervalMsMax))
      await this.#compact(schedule, place, { upTo, skipped });
    // A member that has run for a whole retention needs no note.
    if (seen === undefined) await this.#noteAge(schedule, place);
  }

  async #compact(
    schedule: Schedule,
    place: KeyPlace,
    search: Omit<WriteSearch, "after">,
  ): Promise<void> {
    const { clock, log } = this.#options;
    const revisions = new Revisions(place);
    const index = await this.#findWrite(schedule, place, search);
    if (index === undefined || revisions.isCompacted(index)) return;
    if (!(await this.#write(schedule, revisions.compaction(index)))) return;
    schedule.compactedAtMs = clock.nowMs();
    const facts = { store: schedule.record.name, revision: revisions.shown(index) };
    log.info(facts, "compacted a store automatically");
  }

  /** Notes the age of a write that awaits its compaction: the one noted before, or the last. */
  async #noteAge(schedule: Schedule, place: KeyPlace): Promise<void> {
    const last = await this.#findWrite(schedule, place, {
      upTo: place.tree.appliedIndex,
      skipped: 0,
    });
    if (last === undefined) return;
    const nowMs = this.#options.clock.nowMs();
    const known = readAgeNote(place, this.#ages, nowMs);
    const isPending = known !== undefined && known.index > new Revisions(place).first;
    const note = isPending ? known : { index: last, ageMs: this.#ages.ageOf(last, nowMs) };
    await this.#write(schedule, [ageNoteWrite(place.root, note)]);
  }

  /** Searches the writes since the last compaction. It gives up once `#mayCompact` ends. */
  async #findWrite(
    schedule: Schedule,
    place: KeyPlace,
    search: Omit<WriteSearch, "after">,
  ): Promise<number | undefined> {
    const after = new Revisions(place).compacted;
    const steps = place.tree.versions.findWrite(place.root, { ...search, after });
    while (this.#mayCompact(schedule, place)) {
      const step = steps.next();
      if (step.done === true) return step.value;
      // oxlint-disable-next-line no-await-in-loop -- clients are served between two pages
      await new Promise<void>((resolve) => inTurn(this.#options.clock, resolve));
    }
    return undefined;
  }

  /** Whether this member leads the store's home, where it rests with the same setting. */
  #mayCompact({ record: { id }, retention }: Schedule, { tree, root }: KeyPlace): boolean {
    const { node } = this.#options;
    const { cluster, node: own } = node.place;
    if (this.#isStopped || tree !== node.tree || node.leader !== own || !node.serving) return false;
    if (tree.ownership(root).cluster !== cluster || tree.holding.storeOf(root) !== cluster)
      return false;
    const { state, autoCompaction } = tree.stores.served.get(id) ?? {};
    if (state !== "serving" || JSON.stringify(autoCompaction) !== JSON.stringify(retention))
      return false;
    return tree.stores.passageOf(root) === "settled" && !tree.stores.switchingAt(root);
  }

  /** Returns false if another compaction came first. Rejects if the write fails otherwise. */
  async #write({ record }: Schedule, operations: readonly ValueOperation[]): Promise<boolean> {
    const { node, pipeline, clock } = this.#options;
    const operation = { kind: "values", operations, storeId: record.id } as const;
    const write = { operation, identities: ownIdentities, region: node.place.region };
    const outcome = await new Promise<UnnumberedOutcome>((resolve) => {
      pipeline.writes.propose(write, clock.nowMs() + deadlineMs, resolve);
    });
    const failure = failureOf(outcome);
    if (failure === undefined || failure.code === "BAD_VERSION") return failure === undefined;
    throw new Error(failure.message);
  }
}

/** The time between two looks at a store. */
function pauseOf({ retentionMs }: AutoCompaction): number {
  if (retentionMs === undefined) return countingIntervalMs;
  return Math.min(retentionMs, intervalMsMax) / looksPerInterval;
}

function failureOf(outcome: UnnumberedOutcome): { code: string; message: string } | undefined {
  switch (outcome.kind) {
    case "applied":
    case "short":
      return outcome.applied.result.kind === "failed" ? outcome.applied.result : undefined;
    case "refused":
      return outcome.refusal;
    case "failed":
      return outcome;
    case "unavailable":
    case "unknown":
      return { code: "UNKNOWN", message: "the cluster did not confirm the write in time" };
  }
}
