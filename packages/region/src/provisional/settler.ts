import { mergeLate } from "@meridian/merge";
import type { Replica } from "@meridian/replica";
import { type Clock, invariant, type Log } from "@meridian/serving";
import {
  globalCluster,
  type Loss,
  lossId,
  type ProvisionalWrite,
  type Settlement,
  type Stamp,
} from "@meridian/tree";
import {
  Command,
  CreateMode,
  type Encodable,
  type IMultiOperation,
  type INode,
  MeridianError,
  type MeridianErrorCode,
} from "@meridian/wire";
import { isFinal, type OwnerCalls } from "./owner-calls.ts";

/** Options for `Settler`. */
export interface SettlerOptions {
  readonly region: string;
  readonly replica: Replica;
  readonly owner: OwnerCalls;
  readonly clock: Clock;
  readonly log: Log;
  /** Whether the global tier is reachable. */
  readonly isReachable: () => boolean;
}

/** The owner's record of the last write that it accepted from this region. */
interface Marker {
  readonly index: number;
  readonly isMerged: boolean;
  /** Version of its node; undefined if there is none yet. */
  readonly version: number | undefined;
}

/** The operation that replaces a conflicting provisional write. */
interface Replacement {
  readonly operation: Encodable<IMultiOperation>;
  /** The values that the merge discards. */
  readonly losses: readonly Loss[];
}

/** Maximum operations per batch. The batch size shrinks after a conflict. */
const batchMax = 32;
const batchBytesMax = 512 * 1024;
/** Errors caused by concurrent writes. */
const outdated = new Set<MeridianErrorCode>(["BAD_VERSION", "NODE_EXISTS", "NO_NODE", "NOT_EMPTY"]);
/** Pause between batches, so that a backlog does not starve the owner's other clients. */
const pauseMs = 10;
const retryMs = 500;
/** Maximum attempts to merge a write under contention. */
const attemptsMax = 8;

/**
 * Replays a region's provisional writes to the global tier in order, once it is reachable, and
 * records each outcome. Runs only on the region's leader.
 *
 * Each transaction at the owner also updates a marker with the last accepted write. A leader reads
 * the marker to resolve an unknown outcome, so no write is applied twice, even if either side
 * crashes.
 */
export class Settler {
  readonly #options: SettlerOptions;
  #isBusy = false;
  #isStopped = false;
  #batch = batchMax;
  #marker: Marker | undefined;
  /** Resolves when this index has been applied here. */
  #waiting: { readonly index: number; readonly done: () => void } | undefined;

  /** The replica must lead and be settled. */
  constructor(options: SettlerOptions) {
    this.#options = options;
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

  /** Starts settling if writes are pending and the global tier is reachable. */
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
    return !this.#isStopped && replica.tree.provisional.pendingCount > 0 && isReachable();
  }

  async #work(): Promise<void> {
    while (this.#hasWork) {
      try {
        await this.#note(await this.#settleSome());
        await this.#pause(pauseMs);
      } catch (error) {
        this.#marker = undefined;
        // The message may name a path, and logs may leave the region.
        const reason = error instanceof MeridianError ? error.code : "UNKNOWN";
        this.#options.log.warn({ reason }, "provisional writes have to wait");
        await this.#pause(retryMs);
      }
    }
  }

  /** Commits outcomes and lost values to the region's log, and waits until they are applied. */
  async #note(settlements: readonly Settlement[], losses: readonly Loss[] = []): Promise<void> {
    const { replica, clock } = this.#options;
    const timeMs = Math.floor(clock.wallMs());
    const index = replica.proposeBytes(Command.encode({ timeMs, settle: { settlements, losses } }));
    if (index === undefined) throw new Error("the region's log takes nothing now");
    if (replica.tree.appliedIndex >= index) return;
    invariant(
      this.#isStopped || this.#waiting === undefined,
      "a settler awaits one entry at a time",
    );
    await new Promise<void>((done) => {
      this.#waiting = { index, done };
    });
  }

  async #settleSome(): Promise<readonly Settlement[]> {
    const marker = this.#marker ?? (await this.#readMarker());
    const writes = this.#nextWrites();
    const taken = writes.filter(({ index }) => index <= marker.index);
    if (taken.length > 0) {
      return taken.map(({ index }) => {
        return settled(index, index === marker.index && marker.isMerged ? "MERGED" : "COMMITTED");
      });
    }
    try {
      await this.#write(marker, writes.at(-1)?.index ?? 0, false, writes.flatMap(operationsOf));
      this.#batch = Math.min(batchMax, 2 * this.#batch);
      return writes.map(({ index }) => settled(index, "COMMITTED"));
    } catch (error) {
      if (!isFinal(error)) throw error;
      // Any write in the batch may have failed. Retry the first one alone.
      const [first, ...others] = writes;
      this.#batch = 1;
      if (others.length > 0) return await this.#settleSome();
      return first === undefined ? [] : [await this.#merge(first, error)];
    }
  }

  /** The oldest pending writes that fit in one batch. */
  #nextWrites(): readonly ProvisionalWrite[] {
    const writes: ProvisionalWrite[] = [];
    let bytes = 0;
    let parts = 0;
    for (const write of this.#options.replica.tree.provisional.pending()) {
      const all = [write, ...(write.others ?? [])];
      bytes += all.reduce((sum, { path, data }) => sum + path.length + data.byteLength, 0);
      parts += all.length;
      if (writes.length > 0 && (parts > this.#batch || bytes > batchBytesMax)) break;
      writes.push(write);
    }
    return writes;
  }

  /** Settles a write that the owner rejected, by merging it if possible. */
  async #merge(write: ProvisionalWrite, refusal: MeridianError): Promise<Settlement> {
    const { index, path, others = [] } = write;
    const { code, description: reason } = refusal;
    // A multi is atomic, so it fails as a whole instead of being merged.
    if (others.length > 0)
      return settled(index, outdated.has(code) ? "SUPERSEDED" : "REJECTED", reason);
    for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
      const marker = await this.#readMarker();
      const node = await this.#options.owner.read(path);
      const late = this.#decide(write, node, reason);
      if ("state" in late) return late;
      // Record the losses first: after a crash the replaced value would be unknown.
      if (late.losses.length > 0) await this.#note([], late.losses);
      try {
        await this.#write(marker, index, true, [late.operation]);
        return settled(index, "MERGED", "others had written meanwhile");
      } catch (error) {
        if (!isFinal(error)) throw error;
        if (error.code !== "BAD_VERSION") return settled(index, "REJECTED", error.description);
      }
    }
    return settled(index, "REJECTED", "others write the node all the time");
  }

  /** Resolves a conflicting write to a replacement operation or a final outcome. */
  #decide(
    write: ProvisionalWrite,
    node: INode | undefined,
    reason: string,
  ): Settlement | Replacement {
    const { index, path, kind, data, base, timeMs } = write;
    if (node?.stat === undefined) {
      if (kind === "delete") return settled(index, "COMMITTED", "it had been deleted already");
      return settled(index, "REJECTED", kind === "set" ? "the node was deleted" : reason);
    }
    const { version, mtimeMs: otherMs, mzxid } = node.stat;
    const own: Stamp = { ms: timeMs, counter: 0, region: this.#options.region };
    const other: Stamp = { ms: otherMs, counter: 0, region: globalCluster };
    const replaced = { path, stamp: other, lostTo: own, id: lossId(path, globalCluster, mzxid) };
    const superseded = { ...settled(index, "SUPERSEDED", "others wrote it"), lostToMs: otherMs };
    if (kind === "delete") {
      if (timeMs <= otherMs) return superseded;
      const losses = [{ ...replaced, data: node.data, reason: "deletion" } as const];
      return { operation: { delete: { path, version } }, losses };
    }
    const { conflict } = this.#options.replica.tree.ownership(path).zone;
    if (conflict !== "counter" && Buffer.compare(node.data, data) === 0) {
      return settled(index, "COMMITTED", "others had written the same");
    }
    const late = { base, own: data, ownMs: timeMs, other: node.data, otherMs };
    const merged = mergeLate(conflict, late);
    if (merged === undefined) return superseded;
    const losses: Loss[] = [];
    if (merged.replaced) {
      losses.push({ ...replaced, data: merged.replaced, reason: "later write" });
    }
    if (merged.lost) {
      const id = lossId(path, own.region, index);
      const lost = { id, path, data: merged.lost, stamp: own, lostTo: other };
      losses.push({ ...lost, reason: "later write" });
    }
    const writtenMs = Math.max(timeMs, otherMs);
    return { operation: { set: { path, data: merged.data, version }, writtenMs }, losses };
  }

  async #readMarker(): Promise<Marker> {
    const node = await this.#options.owner.read(this.#markerPath);
    const [index = "0", kind = ""] = Buffer.from(node?.data ?? "")
      .toString()
      .split(" ");
    const isMerged = kind === "merged";
    this.#marker = { index: Number(index), isMerged, version: node?.stat?.version };
    return this.#marker;
  }

  /** Applies operations at the owner and advances the marker in the same transaction. */
  async #write(
    marker: Marker,
    index: number,
    isMerged: boolean,
    operations: readonly Encodable<IMultiOperation>[],
  ): Promise<void> {
    const path = this.#markerPath;
    const data = Buffer.from(`${index} ${isMerged ? "merged" : "committed"}`);
    const { version } = marker;
    const note =
      version === undefined
        ? { create: { path, data, mode: CreateMode.PERSISTENT, parents: true } }
        : { set: { path, data, version } };
    this.#marker = undefined;
    await this.#options.owner.write([note, ...operations]);
    this.#marker = { index, isMerged, version: version === undefined ? 0 : version + 1 };
  }

  get #markerPath(): string {
    return `/meridian/provisional/${this.#options.region}`;
  }

  #pause(forMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#options.clock.after(forMs, resolve);
    });
  }
}

function settled(index: number, state: Settlement["state"], detail = ""): Settlement {
  return { index, state, detail, lostToMs: 0 };
}

/** The original operations of a write, conditional on the versions that it was based on. */
function operationsOf(write: ProvisionalWrite): readonly Encodable<IMultiOperation>[] {
  return [write, ...(write.others ?? [])].map(operationOf);
}

function operationOf(write: ProvisionalWrite): Encodable<IMultiOperation> {
  const { kind, path, data, parents, baseVersion: version, timeMs: writtenMs } = write;
  if (kind === "check") return { check: { path, version } };
  if (kind === "delete") return { delete: { path, version } };
  if (kind === "set") return { set: { path, data, version }, writtenMs };
  return { create: { path, data, mode: CreateMode.PERSISTENT, parents }, writtenMs };
}
