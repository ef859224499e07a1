import { isDeepStrictEqual } from "node:util";

import type { Inventory, Position } from "@meridian/client";
import { Survey } from "../moments/survey.ts";
import type { BackupStore } from "../store/store.ts";
import { isFull } from "./deletion.ts";
import {
  copyName,
  digestOf,
  earliestOf,
  type Lack,
  type Manifest,
  type Segment,
  type Surroundings,
  type Transaction,
} from "./format.ts";
import { LastChanges } from "./last-changes.ts";
import { SegmentPacker } from "./segment-packer.ts";

/** Approximate uncompressed size at which pending transactions are flushed. */
const segmentBytesMax = 8 * 1024 * 1024;
/** Size limit for appending to a change segment. Appending keeps the number of files low. */
const changesBytesMax = 1024 * 1024;
/** The same before compression, since a reader holds a whole segment's text. */
const changesTextBytesMax = 4 * segmentBytesMax;
/** About what one segment adds to each later write of the manifest. */
const entryBytes = 200;
/** Flush interval, which bounds how much data a continuous backup can lose. */
export const flushPeriodMs = 2_000;
/** How long one write of a snapshot is repeated. The node holds the snapshot for that time. */
const snapshotRetryMsMax = 60_000;
/** A backup is considered abandoned after this long without a manifest update. */
const openMs = 300_000;
/** Default interval between updates of the manifest while nothing changes. */
export const idleMsDefault = 10_000;

/** Options for `BackupWriter`. */
export interface WriterOptions extends Pick<
  Manifest,
  "path" | "region" | "isPart" | "isLeaderless" | "platform" | "homes" | "running"
> {
  /** Incarnation of each cluster. A restored platform starts with higher incarnations. */
  readonly incarnations?: Manifest["incarnations"] | undefined;
  /** This machine's time. It dates the backup only if the node does not. */
  readonly nowMs: () => number;
  /** Draws the end of the id, so that backups that begin in the same millisecond differ. */
  readonly random?: (() => number) | undefined;
  /** Interval at which the manifest's coverage advances while nothing changes. */
  readonly idleMs?: number | undefined;
  /** For a continuous backup, the interval after which a new one replaces it. By default, never. */
  readonly renewMs?: number | undefined;
  /**
   * Called when a write fails. The write is repeated once the result resolves. Meanwhile the
   * changes wait on the servers. By default the backup fails, as does a snapshot that has waited
   * too long or does not fit.
   */
  readonly beforeRetry?: ((error: unknown) => Promise<void>) | undefined;
}

/** A segment that the next flush writes again, with more changes. */
interface OpenSegment {
  readonly segment: Segment;
  readonly content: Buffer;
  /** The size of all its writes so far. */
  readonly writtenBytes: number;
  /** Its approximate uncompressed size. */
  readonly textBytes: number;
}

/**
 * Writes a backup, segment by segment. Flushed transactions survive a later failure.
 *
 * A write that the store has abandoned may still arrive, so nothing newer may depend on its name.
 * After such a write, the changes go on in a new segment, and the manifest in a new copy.
 */
export class BackupWriter {
  readonly #store: BackupStore;
  readonly #options: WriterOptions;
  readonly #suffix: string;
  /** How far the platform's clock is ahead of this machine's. */
  #aheadMs = 0;
  /** When the manifest is next written if nothing changes, on the platform's clock. */
  #dueMs = Infinity;
  readonly #survey = new Survey();
  readonly #packer = new SegmentPacker();
  /** Set once the snapshot of a subtree is complete. */
  #lastChanges: LastChanges | undefined;
  #manifest: Manifest;
  #waiting: Transaction[] = [];
  #waitingBytes = 0;
  /** What the backup covers once the pending transactions are written. */
  #coverage: Pick<Manifest, "coveredMs" | "savedIndexes"> = {};
  /** The last segment, if it can still be appended to. */
  #open: OpenSegment | undefined;
  /** The number of the last segment that was begun. */
  #segmentNumber = 0;
  /** The number of the copy that is written with the manifest, or 0 if it needs none. */
  #copyNumber = 0;

  constructor(store: BackupStore, options: WriterOptions) {
    const { path, region, isPart, isLeaderless, platform, incarnations = {}, random } = options;
    this.#store = store;
    this.#options = options;
    this.#suffix = random === undefined ? "" : `-${randomName(random)}`;
    const source = {
      path,
      region,
      isPart,
      isLeaderless,
      platform,
      homes: options.homes,
      running: options.running,
      incarnations,
    };
    const start = this.#startAt(options.nowMs());
    this.#manifest = { format: 1, ...start, ...source, isWhole: false, segments: [] };
  }

  get manifest(): Manifest {
    return this.#manifest;
  }

  /** Like `Manifest.coveredMs`, but including the transactions that are not yet written. */
  get coveredMs(): Manifest["coveredMs"] {
    return this.#coverage.coveredMs;
  }

  /** Dates the backup by the platform's clock. It must precede the first transaction. */
  date(platformMs: number): void {
    this.#aheadMs = platformMs - this.#options.nowMs();
    this.#manifest = { ...this.#manifest, ...this.#startAt(platformMs) };
  }

  /** Buffers a transaction, and flushes when the buffer is full. */
  async add(transaction: Transaction): Promise<void> {
    this.#waiting.push(transaction);
    this.#survey.add(transaction, this.coveredMs ?? {});
    this.#lastChanges?.add(transaction);
    const { position, incarnation = 0, losses = [] } = transaction;
    const [cluster = "", index] = position.split("@");
    if (position !== "") this.reach({ cluster, incarnation, index: Number(index) });
    // A cluster's transactions arrive in order. Index 0 is a part of a resync, which does not.
    if (Number(index) > 0) {
      this.cover(cluster, transaction.timeMs);
      this.coverIndex(cluster, Number(index));
    }
    for (const loss of losses) this.#waitingBytes += loss.length;
    for (const { path, data = "" } of transaction.nodes) {
      this.#waitingBytes += path.length + data.length;
    }
    if (this.#waitingBytes >= segmentBytesMax) await this.flush();
  }

  /**
   * Records the highest known position of a cluster. A restored cluster must start after that
   * position.
   */
  reach({ cluster, incarnation, index }: Position): void {
    const { incarnations = {}, followed = {}, indexes = {} } = this.#manifest;
    this.#manifest = {
      ...this.#manifest,
      incarnations: raised(incarnations, cluster, incarnation),
      followed: raised(followed, cluster, incarnation),
      indexes: raised(indexes, cluster, index),
    };
  }

  /** Records a cluster's jumps, with which its doors go on after a restore. */
  number({ origin, jumps }: Inventory["numberings"][number]): void {
    const { jumps: known = {} } = this.#manifest;
    // A member that lags reports fewer.
    if (jumps.length <= (known[origin]?.length ?? -1)) return;
    this.#manifest = { ...this.#manifest, jumps: { ...known, [origin]: jumps } };
  }

  /** Records that all changes of a cluster before a time have been added. */
  cover(cluster: string, timeMs: number): void {
    const coveredMs = raised(this.#coverage.coveredMs ?? {}, cluster, timeMs);
    this.#coverage = { ...this.#coverage, coveredMs };
  }

  /** Records that all changes of a cluster up to an index have been added. */
  coverIndex(cluster: string, index: number): void {
    const savedIndexes = raised(this.#coverage.savedIndexes ?? {}, cluster, index);
    this.#coverage = { ...this.#coverage, savedIndexes };
  }

  /** Records what protects a subtree now. What protected it before stays, for earlier moments. */
  surround(present: Surroundings): void {
    const { surroundings: known = [] } = this.#manifest;
    const last = known.at(-1);
    if (isDeepStrictEqual(last, present)) return;
    const ended = last === undefined ? [] : [{ ...last, untilMs: this.#nowMs() }];
    this.#manifest = {
      ...this.#manifest,
      surroundings: [...known.slice(0, -1), ...ended, present],
    };
  }

  /** Records omitted zones. They are written to the manifest before any later change. */
  async lack(zones: readonly Lack[]): Promise<void> {
    const { lacks = [], segments } = this.#manifest;
    const added = zones.filter((zone) => !lacks.some(({ path }) => path === zone.path));
    this.#manifest = { ...this.#manifest, lacks: [...lacks, ...added] };
    if (added.length > 0 && segments.length > 0) await this.#describe({});
  }

  /**
   * Flushes and marks the snapshot as complete. Later transactions are recorded as incremental
   * changes.
   */
  async endSnapshot(stores?: Manifest["stores"]): Promise<void> {
    const change = await this.#writeSegment();
    this.#packer.release();
    await this.#describe({ ...change, isWhole: true, ...(stores && { stores }) });
    if (this.#manifest.path !== "/") this.#lastChanges = new LastChanges(this.#manifest);
  }

  /**
   * Writes pending transactions to a segment and updates the manifest. They stay pending if the
   * segment cannot be written, so that no later manifest claims them.
   */
  async flush(): Promise<void> {
    const change = await this.#writeSegment();
    if (change === undefined) return this.#showLife();
    await this.#describe(change);
    // Only a later bookmark covers the last of these transactions.
    this.#dueMs = 0;
  }

  /** Flushes pending transactions and marks the backup as finished. */
  async finish(endedBy?: string): Promise<void> {
    await this.flush();
    if (this.#manifest.openUntilMs === undefined) return;
    await this.#describe({ openUntilMs: this.#nowMs(), ...(endedBy && { endedBy }) });
  }

  /** Writes the pending transactions, if there are any, and returns the manifest's change. */
  async #writeSegment(): Promise<Partial<Manifest> | undefined> {
    const transactions = this.#waiting;
    const [first] = transactions;
    const last = transactions.at(-1);
    if (first === undefined || last === undefined) return undefined;
    // Segments without a manifest would pass for a backup whose manifest was lost.
    if (this.#manifest.openUntilMs === undefined) await this.#describe({});
    const { segments, isWhole, id } = this.#manifest;
    const before = this.#open;
    this.#open = undefined;
    if (before === undefined) this.#segmentNumber += 1;
    const packed = this.#packer.pack(transactions);
    // After the snapshot, a backup runs for days and mostly writes little.
    if (isWhole) this.#packer.release();
    const content = before === undefined ? packed : Buffer.concat([before.content, packed]);
    const earlier = before ?? {
      segment: { transactions: 0, fromMs: first.timeMs },
      writtenBytes: 0,
      textBytes: 0,
    };
    const segment: Segment = {
      name: `${String(this.#segmentNumber).padStart(6, "0")}.jsonl.gz`,
      sha256: digestOf(content),
      bytes: content.byteLength,
      kind: isWhole ? "changes" : "snapshot",
      transactions: earlier.segment.transactions + transactions.length,
      fromMs: earliestOf(transactions, earlier.segment.fromMs),
      toMs: last.timeMs,
    };
    const writtenBytes = earlier.writtenBytes + content.byteLength;
    const textBytes = earlier.textBytes + this.#waitingBytes;
    const open = { segment, content, writtenBytes, textBytes };
    let isOpen = this.#isWorthAppending(open);
    await this.#write(`${id}/${segment.name}`, content, () => (isOpen = false));
    this.#waiting = [];
    this.#waitingBytes = 0;
    if (isOpen) this.#open = open;
    const others = before === undefined ? segments : segments.slice(0, -1);
    return { segments: [...others, segment], untilMs: last.timeMs };
  }

  /**
   * An append writes the whole segment again, while a new segment lengthens every later manifest.
   * The sum of both is lowest if a segment is closed once it has cost as much as its entry will.
   */
  #isWorthAppending({ segment, content, writtenBytes, textBytes }: OpenSegment): boolean {
    const flushes = (this.#options.renewMs ?? Infinity) / flushPeriodMs;
    const hasRoom = segment.kind === "changes" && content.byteLength < changesBytesMax;
    return hasRoom && textBytes < changesTextBytesMax && writtenBytes < entryBytes * flushes;
  }

  #nowMs(): number {
    return this.#options.nowMs() + this.#aheadMs;
  }

  #startAt(startedMs: number): Pick<Manifest, "id" | "startedMs" | "untilMs"> {
    const id = new Date(startedMs).toISOString().replace(/[:.]/g, "-") + this.#suffix;
    return { id, startedMs, untilMs: startedMs };
  }

  async #showLife(): Promise<void> {
    if (this.#nowMs() >= this.#dueMs) await this.#describe({});
  }

  async #describe(change: Partial<Manifest>): Promise<void> {
    const nowMs = this.#nowMs();
    const { layout } = this.#survey;
    const changes = this.#lastChanges && { changedMs: this.#lastChanges.times };
    const coverage = this.#waiting.length === 0 && { ...this.#coverage, layout, ...changes };
    const manifest = { ...this.#manifest, openUntilMs: nowMs + openMs, ...coverage, ...change };
    const text = `${JSON.stringify(manifest)}\n`;
    // A snapshot is whole only once its manifest says so. Until then a failure discards it.
    this.#manifest = { ...manifest, isWhole: this.#manifest.isWhole };
    await this.#writeManifest(manifest.id, Buffer.from(text));
    this.#manifest = manifest;
    this.#dueMs = nowMs + (this.#options.idleMs ?? idleMsDefault);
  }

  async #writeManifest(id: string, content: Buffer): Promise<void> {
    const number = this.#copyNumber;
    const moveOn = (): void => void (this.#copyNumber = number + 1);
    await this.#write(`${id}/manifest.json`, content, number === 0 ? moveOn : undefined);
    if (number > 0) await this.#write(`${id}/${copyName(number)}`, content, moveOn);
  }

  async #write(name: string, content: Buffer, onAbandoned?: () => void): Promise<void> {
    const { beforeRetry } = this.#options;
    const untilMs = this.#nowMs() + snapshotRetryMsMax;
    for (;;) {
      try {
        return await this.#store.write(name, content, onAbandoned);
      } catch (error) {
        const mayWait = this.#manifest.isWhole || (!isFull(error) && this.#nowMs() < untilMs);
        if (beforeRetry === undefined || !mayWait) throw error;
        await beforeRetry(error);
      }
    }
  }
}

/** Four hexadecimal digits. */
export function randomName(random: () => number): string {
  return Math.floor(random() * 0x1_00_00)
    .toString(16)
    .padStart(4, "0");
}

type Numbers = Readonly<Record<string, number>>;

function raised(numbers: Numbers, name: string, value: number): Numbers {
  return value > (numbers[name] ?? 0) ? { ...numbers, [name]: value } : numbers;
}
