import type { ChangesEvent, Inventory, Meridian, NodeChange, Position } from "@meridian/client";
import { OperatorError } from "@meridian/input";
import { nullData } from "@meridian/merge";
import { zonesPath } from "@meridian/tree";
import { Loss, MeridianError } from "@meridian/wire";
import { deleteBackup } from "./archive/deletion.ts";
import type { Lack, Manifest, NodeRecord, Surroundings, Transaction } from "./archive/format.ts";
import { BackupWriter, flushPeriodMs, type WriterOptions } from "./archive/writer.ts";
import { joinedLacks, splitLacks } from "./lacks.ts";
import type { BackupStore } from "./store/store.ts";

/** Options for `Recording`. */
export interface RecordingOptions extends WriterOptions {
  /**
   * The cluster to copy. Defaults to the caller's region, or to the path's home if the region has
   * no copy.
   */
  readonly cluster?: string | undefined;
  /** Finds the stores in a subtree, for `Manifest.stores`. */
  readonly findStores?: (() => Promise<Manifest["stores"]>) | undefined;
  /** Reads what protects a subtree, for `Manifest.surroundings`. */
  readonly findSurroundings?: ((earlier?: Surroundings) => Promise<Surroundings>) | undefined;
  /** Stops the recording. Changes received so far are kept. */
  readonly signal?: AbortSignal;
  /** Fails the recording with DEADLINE once the cluster is silent for this long. */
  readonly silenceMsMax?: number | undefined;
  /** Called every second during a shorter silence, with its length. */
  readonly onSilence?: (silentMs: number) => void;
  /** Called with the ages of the recorded data, by origin, whenever the node reports them. */
  readonly onAges?: (ages: ReadonlyMap<string, number>) => void;
  /** Called with the ages of the snapshot, before the first write. An error ends the recording. */
  readonly onOpened?: (ages: NonNullable<Inventory["opened"]>["ages"]) => void;
  /** Called after each periodic flush and after the final one. */
  readonly onProgress?: (manifest: Manifest) => void;
}

/** The age that a node reports for a cluster of which it has not heard. */
const unknownAgeMs = 2 ** 40;

/**
 * Thrown when the change stream restarts with a snapshot, so that the recording cannot continue.
 */
export class BehindError extends OperatorError {
  override readonly name = "BehindError";

  constructor() {
    super("COMPACTED", "the platform cannot resume the change stream from the end of the backup");
  }
}

/** A backup in progress, fed by its own change stream. */
export class Recording {
  readonly #options: RecordingOptions;
  readonly #store: BackupStore;
  readonly #writer: BackupWriter;
  readonly #stream: ReturnType<Meridian["changes"]>;
  readonly #events: AsyncIterator<ChangesEvent, undefined>;
  #flushedMs: number;
  #wholeMs = Infinity;
  /** Last position received from the followed cluster. */
  #place: Position | undefined;
  #hasBegun = false;
  /** Why the stream was closed from here. */
  #failure: Error | undefined;
  /** Whether `until` is waiting for an event, and so leaves the writer alone. */
  #isWaiting = false;
  /** The flush that a silence has started. It never rejects. */
  #silentFlush: Promise<void> | undefined;
  /** The time of the snapshot on the platform's clock, once the node has told it. */
  #snapshotMs: number | undefined;
  /** When the last bookmark was read. The client queues the next one only after that. */
  #bookmarkedMs: number;
  /** Inventories that the node has reported since the last event. */
  readonly #inventories: Inventory[] = [];
  /** The zones that the node currently omits. */
  #withheld: Inventory["withheld"] = [];
  /** Time of the last transaction or snapshot part. */
  #lastMs: number;
  /** The latest of those times. Transactions of different clusters arrive in any order. */
  #latestMs = 0;
  #table: NodeRecord | undefined;
  #stores: Manifest["stores"];
  /** Whether a transaction has arrived since the surroundings were read. */
  #hasChanged = false;

  constructor(meridian: Pick<Meridian, "changes">, store: BackupStore, options: RecordingOptions) {
    const { path, cluster, signal } = options;
    this.#options = options;
    this.#store = store;
    this.#writer = new BackupWriter(store, options);
    this.#flushedMs = this.manifest.startedMs;
    this.#bookmarkedMs = this.manifest.startedMs;
    this.#lastMs = this.manifest.startedMs;
    this.#stream = meridian.changes({
      from: "start",
      complete: true,
      cluster,
      onInventory: (inventory) => this.#inventories.push(inventory),
      onSilence: (silentMs) => this.#onSilence(silentMs),
      ...(path === "/" ? {} : { prefix: path }),
      ...(signal === undefined ? {} : { signal }),
    });
    this.#events = this.#stream[Symbol.asyncIterator]();
  }

  get manifest(): Manifest {
    return this.#writer.manifest;
  }

  /** When the snapshot completed, or Infinity if it has not yet. */
  get wholeMs(): number {
    return this.#wholeMs;
  }

  /** Whether a new snapshot would include a zone that this backup lacks. */
  get isImprovable(): boolean {
    const { lacks = [] } = this.manifest;
    return lacks.some((lack) => !this.#withheld.some(({ path }) => path === lack.path));
  }

  /** Whether this recording has caught up with the stream position of `other`. */
  hasReached(other: Recording): boolean {
    const own = this.#place;
    const others = other.#place;
    if (others === undefined) return true;
    if (own === undefined || own.incarnation < others.incarnation) return false;
    return own.incarnation > others.incarnation || own.index >= others.index;
  }

  /** Records until `isEnough` returns true after an event. Returns false if the stream ends. */
  async until(isEnough: () => boolean): Promise<boolean> {
    const { signal, nowMs } = this.#options;
    try {
      for (;;) {
        const { done, value } = await this.#next();
        if (done === true) return false;
        await this.#takeInventories();
        await this.#take(value);
        this.#latestMs = Math.max(this.#latestMs, this.#lastMs);
        if (isEnough()) return true;
        if (nowMs() - this.#flushedMs >= flushPeriodMs) await this.#flush();
      }
    } catch (error) {
      // An abort is a normal stop: keep the changes received so far.
      if (signal?.aborted !== true) throw error;
      return false;
    }
  }

  /** Flushes pending changes and finishes the backup. See `Manifest.endedBy`. */
  async finish(endedBy?: string): Promise<Manifest> {
    await this.close();
    await this.#takeInventories();
    await this.#flush();
    await this.#writer.finish(endedBy);
    return this.manifest;
  }

  /** Ends the backup and deletes it. */
  async discard(): Promise<void> {
    await this.close();
    await deleteBackup(this.#store, this.manifest);
  }

  /** Closes the stream. */
  async close(): Promise<void> {
    await this.#stream[Symbol.asyncDispose]();
  }

  async #next(): Promise<IteratorResult<ChangesEvent, undefined>> {
    this.#isWaiting = true;
    try {
      const result = await this.#events.next();
      if (result.done === true && this.#failure !== undefined) throw this.#failure;
      return result;
    } finally {
      this.#isWaiting = false;
      if (this.#silentFlush !== undefined) await this.#silentFlush;
    }
  }

  /** Saves the last changes of a cluster that has fallen silent, and may never return. */
  async #flushInSilence(): Promise<void> {
    try {
      await this.#flush();
    } catch (error) {
      this.#failure = error as Error;
      this.#stream.close();
    }
    this.#silentFlush = undefined;
  }

  #onSilence(silentMs: number): void {
    const { silenceMsMax = Infinity, onSilence } = this.#options;
    if (this.#isWaiting && this.manifest.isWhole) this.#silentFlush ??= this.#flushInSilence();
    if (silentMs < silenceMsMax) return onSilence?.(silentMs);
    const message = `${this.#stream.cluster} has not responded for ${silenceMsMax} ms`;
    this.#failure = new MeridianError("DEADLINE", `${message}; see \`meridian status\``);
    this.#stream.close();
  }

  async #flush(): Promise<void> {
    if (this.#hasChanged && !this.#isWaiting) await this.#surroundAgain();
    await this.#writer.flush();
    this.#flushedMs = this.#options.nowMs();
    this.#options.onProgress?.(this.manifest);
  }

  async #surround(): Promise<void> {
    const present = await this.#options.findSurroundings?.(this.manifest.surroundings?.at(-1));
    if (present !== undefined) this.#writer.surround(present);
    this.#hasChanged = false;
  }

  /** The changes are saved even if the platform has just failed. The next flush asks again. */
  async #surroundAgain(): Promise<void> {
    try {
      await this.#surround();
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
    }
  }

  async #takeInventories(): Promise<void> {
    for (const { withheld, reached, losses, numberings, opened } of this.#inventories.splice(0)) {
      // Only the first opening is the snapshot's, and it precedes the first write.
      if (opened !== undefined && this.manifest.openUntilMs === undefined) this.#date(opened);
      this.#withheld = withheld;
      for (const position of reached) this.#writer.reach(position);
      for (const numbering of numberings) this.#writer.number(numbering);
      await this.#writer.lack(
        this.manifest.isWhole ? this.#lacksFromNow() : withheld.map(initially),
      );
      if (losses.length === 0) continue;
      const encoded = losses.map((loss) => base64Of(Loss.encode(loss)));
      await this.#writer.add({ timeMs: this.#lastMs, position: "", nodes: [], losses: encoded });
    }
  }

  /** What the node withholds. If a whole mirror is reseeded, it arrives as ordinary changes. */
  #lacksFromNow(): readonly Lack[] {
    const since = { sinceMs: this.#latestMs, coveredMs: this.#writer.coveredMs };
    const lasting = this.#withheld.filter(({ cause }) => cause !== "uncopied");
    return lasting.map((lack) => ({ ...lack, ...since }));
  }

  /** Dates the snapshot by the node's clock, and by the age of what the node holds. */
  #date({ timeMs, ages }: NonNullable<Inventory["opened"]>): void {
    if (this.#snapshotMs !== undefined) return;
    this.#options.onOpened?.(ages);
    this.#snapshotMs = timeMs;
    this.#lastMs = timeMs;
    this.#latestMs = timeMs;
    this.#writer.date(timeMs);
    for (const { origin, index } of ages) this.#writer.coverIndex(origin, index);
    const oldest = ages.map(({ origin, ageMs, backends }) => {
      return [origin, Math.max(ageMs, ...backends.map((it) => it.ageMs))] as const;
    });
    this.#cover(timeMs, new Map(oldest));
  }

  #cover(timeMs: number, ages: ReadonlyMap<string, number>): void {
    for (const [cluster, ageMs] of ages)
      if (ageMs < unknownAgeMs) this.#writer.cover(cluster, timeMs - ageMs);
  }

  async #add(transaction: Transaction): Promise<void> {
    const table = transaction.nodes.findLast(({ path }) => path === zonesPath);
    if (table !== undefined) {
      const lacks = [
        ...splitLacks(this.manifest, this.#table, table),
        ...joinedLacks(this.manifest, this.#lacksFromNow(), this.#table, table),
      ];
      if (lacks.length > 0) await this.#writer.lack(lacks);
      this.#table = table;
    }
    await this.#writer.add(transaction);
  }

  async #take(event: ChangesEvent): Promise<void> {
    const nowMs = this.#options.nowMs();
    this.#place = event.resumeFrom[0] ?? this.#place;
    switch (event.kind) {
      case "snapshot":
        // A second snapshot would not list the nodes deleted since the first.
        if (this.#hasBegun) throw new BehindError();
        this.#hasBegun = true;
        if (this.#options.findStores) this.#stores = await this.#options.findStores();
        if (this.#options.findSurroundings) await this.#surround();
        return;
      case "snapshot-part":
        this.#lastMs = this.#snapshotMs ?? nowMs;
        return this.#add({ timeMs: this.#lastMs, position: "", nodes: event.nodes.map(recordOf) });
      case "snapshot-end":
        await this.#writer.endSnapshot(this.#stores);
        this.#wholeMs = nowMs;
        return;
      case "transaction": {
        const { cluster, incarnation, index } = event.position;
        const place = { position: `${cluster}@${index}`, incarnation };
        this.#lastMs = event.timeMs;
        this.#hasChanged = this.#options.findSurroundings !== undefined;
        const nodes = event.changes.map(recordOf);
        return this.#add({ timeMs: event.timeMs, ...place, nodes });
      }
      case "bookmark":
        // An undated bookmark may have waited in the queue, such as for a full location.
        this.#cover(event.timeMs ?? this.#bookmarkedMs, event.ages);
        if (this.#place) this.#writer.coverIndex(this.#place.cluster, this.#place.index);
        // A resync does not tell its index.
        for (const [cluster, index] of event.indexes) this.#writer.coverIndex(cluster, index);
        this.#bookmarkedMs = nowMs;
        return this.#options.onAges?.(event.ages);
    }
  }
}

/** A lack of the snapshot. It cannot tell a range that is copied anew from one that is new. */
function initially(lack: Lack): Lack {
  return lack.cause === "resync" ? { ...lack, cause: "uncopied" } : lack;
}

/** A change as a backup keeps it. */
export function recordOf(change: NodeChange): NodeRecord {
  const { kind, path, data, stat, isContainer, ttlMs, access } = change;
  const exact = base64Of(change.encodeRest());
  if (kind === "deleted" || data === undefined) return { path, exact };
  return {
    path,
    exact,
    data: base64Of(data),
    ...(isContainer ? { container: true } : {}),
    ...(ttlMs > 0 ? { ttlMs } : {}),
    ...(data === nullData ? { null: true as const } : {}),
    ...(access === undefined ? {} : { access }),
    ...((stat?.ephemeralOwner ?? 0) > 0 ? { ephemeral: true } : {}),
  };
}

/** Encodes bytes without copying them first. */
function base64Of({ buffer, byteOffset, byteLength }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, byteLength).toString("base64");
}
