import type { Replica } from "@meridian/replica";
import { type Clock, type RemoteTree, isFinal, type Log, sleep } from "@meridian/serving";
import { invariant } from "@meridian/transport";
import {
  globalCluster,
  groupOf,
  isWithin,
  type Operation,
  parseRegions,
  partsOf,
  type ProvisionalWrite,
  regionsPath,
  type Settlement,
  stateIn,
} from "@meridian/tree";
import { Consistency, MeridianError, type MeridianErrorCode } from "@meridian/wire";
import { Claims } from "./claims.ts";
import { type Marker, markerAfter, markerOf, markerPath, outcomeIn } from "./marker.ts";
import { type OwnedNode, pathsOf, Replay } from "./replay.ts";

/** Options for `Settler`. */
export interface SettlerOptions {
  readonly region: string;
  readonly replica: Replica;
  readonly treeOf: (group: string) => RemoteTree;
  readonly clock: Clock;
  readonly log: Log;
  readonly isReachable: (group: string) => boolean;
}

/**
 * Limits for one transaction. The number of parts is reduced after a refusal. Each path requires a
 * read.
 */
const partsMax = 500;
const pathsMax = 250;
const bytesMax = 512 * 1024;
/** Errors caused by concurrent writes. */
const outdated = new Set<MeridianErrorCode>(["BAD_VERSION", "NODE_EXISTS", "NO_NODE", "NOT_EMPTY"]);
/** Pause between batches, so that a backlog does not starve the owner's other clients. */
const pauseMs = 10;
const retryMs = 500;
/** Maximum number of attempts to merge a write under contention. */
const attemptsMax = 8;

/**
 * Replays a region's provisional writes to their groups in order, once they are reachable, and
 * records each outcome. Runs only on the region's leader.
 *
 * Each transaction at the owner also updates a marker with the outcomes of its writes. A leader
 * reads the marker to resolve an unknown outcome, so no write is applied twice, even if either side
 * crashes. A write that its client had also sent to the owner is first claimed there.
 */
export class Settler {
  readonly #options: SettlerOptions;
  /** Earlier leaders may have sent the writes up to this index to any group. */
  readonly #inheritedIndex: number;
  /** The index of the last write that this leader has sent to each group. */
  readonly #sent = new Map<string, number>();
  readonly #claims: Claims;
  #isBusy = false;
  #isStopped = false;
  #partsMax = partsMax;
  /** Number of times that the oldest write has been refused. */
  #attempts = 0;
  /** The versions of the nodes that the last transaction wrote. */
  #written: ReadonlyMap<string, number> = new Map();
  /** The pending wait for an index to be applied on this member. */
  #waiting: { readonly index: number; readonly done: () => void } | undefined;

  /** The replica must be the leader and must have applied all entries from earlier terms. */
  constructor(options: SettlerOptions) {
    this.#options = options;
    this.#claims = new Claims(options);
    this.#inheritedIndex = options.replica.tree.appliedIndex;
  }

  /** Resumes work after the replica has applied entries. */
  onTurnEnd(): void {
    const { tree } = this.#options.replica;
    if (this.#waiting !== undefined && tree.appliedIndex >= this.#waiting.index) {
      const { done } = this.#waiting;
      this.#waiting = undefined;
      done();
    }
    this.wake();
  }

  /** Starts settling if writes are pending and the owner of the oldest is reachable. */
  wake(): void {
    if (this.#isBusy || !this.#hasWork) return;
    this.#isBusy = true;
    void this.#work().finally(() => {
      this.#isBusy = false;
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#waiting?.done();
  }

  get #hasWork(): boolean {
    const { replica, isReachable } = this.#options;
    if (this.#isStopped || replica.tree.provisional.pendingCount === 0) return false;
    const [oldest] = replica.tree.provisional.pending();
    return isReachable(this.#groupOf(oldest));
  }

  #groupOf(write: { readonly path: string } | undefined): string {
    return groupOf(this.#options.replica.tree.ownership(write?.path ?? "/").zone);
  }

  /**
   * Reads this region's markers, that of `group` first. Once zones have moved, the last transaction
   * may have been applied in another group. The rest are not asked, because they may be down.
   */
  #markers(group: string, writes: readonly ProvisionalWrite[]): Promise<readonly Marker[]> {
    const { replica, treeOf, region } = this.#options;
    const { regionList, holding } = replica.tree;
    const oldest = writes[0]?.index ?? 0;
    const mayBeAnywhere =
      oldest <= this.#inheritedIndex &&
      holding.isSelective &&
      holding.zones.zones.some((zone) => {
        return zone.moved !== undefined && writes.some(({ path }) => isWithin(path, zone.prefix));
      });
    const listed = regionList.flatMap((it) => (it.voters && it.state === "added" ? it.region : []));
    const isInDoubt = (it: string): boolean => mayBeAnywhere || (this.#sent.get(it) ?? 0) >= oldest;
    const groups = new Set([group, ...[globalCluster, ...listed].filter(isInDoubt)]);
    return Promise.all(
      [...groups].map(async (it) => markerOf(await treeOf(it).read(markerPath(region, it)))),
    );
  }

  async #work(): Promise<void> {
    while (this.#hasWork) {
      try {
        const settlements = await this.#settleSome();
        if (settlements.length > 0) await this.#note({ settlements });
        await sleep(this.#options.clock, pauseMs);
      } catch (error) {
        // The message may contain a path, and logs may be shipped out of the region.
        const reason = error instanceof MeridianError ? error.code : "UNKNOWN";
        this.#options.log.warn({ reason }, "failed to settle provisional writes; retrying");
        await sleep(this.#options.clock, retryMs);
      }
    }
  }

  /** Commits outcomes and lost values to the region's log, and waits until they are applied. */
  async #note(noted: Omit<Extract<Operation, { kind: "settle" }>, "kind">): Promise<void> {
    const { replica, clock } = this.#options;
    const issued = { session: 0, sequence: 0, acknowledged: 0, timeMs: Math.floor(clock.wallMs()) };
    const operation = { kind: "settle", ...noted } as const;
    const index = this.#isStopped ? undefined : replica.propose({ ...issued, operation });
    if (index === undefined) throw new Error("the region's log is not accepting entries");
    if (replica.tree.appliedIndex >= index) return;
    invariant(this.#waiting === undefined, "a settler awaits one entry at a time");
    await new Promise<void>((done) => {
      this.#waiting = { index, done };
    });
  }

  /**
   * Replays the oldest writes. Returns their outcomes, or an empty list if they must be retried.
   */
  async #settleSome(): Promise<readonly Settlement[]> {
    const { decided, writes } = await this.#claims.divide(this.#nextWrites());
    return decided.length > 0 ? decided : await this.#settleOwn(writes);
  }

  /** Replays writes that their owner has not applied as the client sent them. */
  async #settleOwn(writes: readonly ProvisionalWrite[]): Promise<readonly Settlement[]> {
    const { treeOf, region, replica } = this.#options;
    const group = this.#groupOf(writes[0]);
    const owner = treeOf(group);
    const path = markerPath(region, group);
    const [[marker = markerOf(undefined), ...others], regions, nodes] = await Promise.all([
      this.#markers(group, writes),
      owner.read(regionsPath, group === globalCluster ? Consistency.STRICT : Consistency.EVENTUAL),
      this.#read(group, writes).catch(asRefusal),
    ]);
    const last = others.reduce((one, other) => (other.index > one.index ? other : one), marker);
    const taken: Settlement[] = [];
    for (const { index } of replica.tree.provisional.pending()) {
      if (index > last.index) break;
      taken.push(outcomeIn(last, index));
    }
    if (taken.length > 0) return taken;
    // A region that was removed during a partition may not know it yet.
    if (stateIn(parseRegions(regions?.data), region) === "removed") {
      const detail = `${region} was removed`;
      return writes.map(({ index }) => ({ index, state: "REJECTED", detail, lostToMs: 0 }));
    }
    if (nodes instanceof MeridianError) return this.#refused(writes, nodes);
    const replay = this.#replay(writes, nodes);
    const { operations, settlements, losses } = replay;
    // Record the losses first: after a crash the replaced values would be unknown.
    if (losses.length > 0) await this.#note({ settlements: [], losses });
    this.#sent.set(group, Math.max(this.#sent.get(group) ?? 0, ...writes.map((it) => it.index)));
    try {
      await owner.write([markerAfter(path, marker, settlements), ...operations]);
    } catch (error) {
      if (!isFinal(error)) throw error;
      return this.#refused(writes.slice(0, settlements.length), error);
    }
    this.#written = new Map(
      [...replay.nodes].flatMap(([at, node]) => (node.isOurs ? [[at, node.version]] : [])),
    );
    this.#partsMax = Math.min(partsMax, 2 * this.#partsMax);
    this.#attempts = 0;
    return settlements;
  }

  /**
   * Handles a refused transaction. Any of its writes may be at fault, so a write is rejected only
   * if it was the sole write in the transaction.
   */
  #refused(
    writes: readonly ProvisionalWrite[],
    { code, description }: MeridianError,
  ): readonly Settlement[] {
    const [first, ...others] = writes;
    this.#partsMax = Math.ceil(writes.length / 2);
    if (first === undefined || others.length > 0) return [];
    this.#attempts += 1;
    if (outdated.has(code) && this.#attempts < attemptsMax) return [];
    this.#attempts = 0;
    const detail =
      code === "BAD_VERSION"
        ? "the znode keeps changing because of concurrent writes"
        : description;
    return [{ index: first.index, state: "REJECTED", detail, lostToMs: 0 }];
  }

  /** The oldest pending writes that fit in one transaction. */
  #nextWrites(): readonly ProvisionalWrite[] {
    const writes: ProvisionalWrite[] = [];
    const paths = new Set<string>();
    let bytes = 0;
    let parts = 0;
    for (const write of this.#options.replica.tree.provisional.pending()) {
      for (const { path, data, base } of partsOf(write)) {
        bytes += path.length + data.byteLength + base.byteLength;
        parts += 1;
      }
      for (const path of pathsOf(write)) paths.add(path);
      const isFull = parts > this.#partsMax || bytes > bytesMax || paths.size > pathsMax;
      if (writes.length > 0 && (isFull || this.#groupOf(write) !== this.#groupOf(writes[0]))) break;
      writes.push(write);
    }
    return writes;
  }

  /** Reads the nodes that determine the outcomes of the given writes from the owner. */
  async #read(
    group: string,
    writes: readonly ProvisionalWrite[],
  ): Promise<ReadonlyMap<string, OwnedNode>> {
    const { replica, treeOf } = this.#options;
    if (
      writes.flatMap(partsOf).some(({ path }) => replica.tree.ownership(path).cluster !== group)
    ) {
      throw new MeridianError("UNSUPPORTED", "its paths no longer belong to one group");
    }
    const nodes = new Map<string, OwnedNode>();
    const reads = [...new Set(writes.flatMap(pathsOf))].map(async (path) => {
      const { data, stat } = (await treeOf(group).read(path)) ?? {};
      if (data === undefined || stat === undefined) return;
      const isOurs = this.#written.get(path) === stat.version || this.#claims.hasLeft(path, data);
      nodes.set(path, { ...stat, data, isOurs });
    });
    await Promise.all(reads);
    return nodes;
  }

  /** Replays as many writes as possible, provided that their lost values fit in one log entry. */
  #replay(writes: readonly ProvisionalWrite[], nodes: ReadonlyMap<string, OwnedNode>): Replay {
    const { region, replica } = this.#options;
    const replay = new Replay(nodes, {
      region,
      group: this.#groupOf(writes[0]),
      policyOf: (path) => replica.tree.ownership(path).zone.conflict,
    });
    let bytes = 0;
    for (const write of writes) {
      const replaced = nodes.get(write.path)?.data.byteLength ?? 0;
      if (replay.settlements.length > 0 && bytes + replaced > bytesMax) break;
      replay.add(write);
      bytes = replay.losses.reduce((sum, { data }) => sum + data.byteLength, 0);
    }
    return replay;
  }
}

/** Returns the error if a retry would fail the same way; otherwise rethrows it. */
function asRefusal(error: unknown): MeridianError {
  if (!isFinal(error)) throw error;
  return error;
}
