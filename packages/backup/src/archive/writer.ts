import type { Inventory, Position } from "@meridian/client";
import type { BackupStore } from "../store/store.ts";
import {
  digestOf,
  type Lack,
  type Manifest,
  packed,
  type Segment,
  type Transaction,
} from "./format.ts";

/** Approximate uncompressed size at which pending transactions are flushed. */
const segmentBytesMax = 8 * 1024 * 1024;
/** Size limit for appending to a change segment. Appending keeps the number of files low. */
const changesBytesMax = 1024 * 1024;
/** A backup is considered abandoned after this long without a manifest update. */
const openMs = 300_000;
/** Interval between heartbeat updates of the manifest while nothing changes. */
const signMs = 60_000;

/** Options for `BackupWriter`. */
export interface WriterOptions extends Pick<
  Manifest,
  "path" | "region" | "isPart" | "isLeaderless"
> {
  /** Incarnation of each cluster. A restored platform starts with higher incarnations. */
  readonly incarnations?: Manifest["incarnations"] | undefined;
  readonly nowMs: () => number;
}

/** Writes a backup, segment by segment. Flushed transactions survive a later failure. */
export class BackupWriter {
  readonly #store: BackupStore;
  readonly #nowMs: () => number;
  #manifest: Manifest;
  #waiting: Transaction[] = [];
  #waitingBytes = 0;
  /** What the backup covers once the pending transactions are written. */
  #coverage: Pick<Manifest, "coveredMs"> = {};
  /** The last segment, if it can still be appended to. */
  #open: { readonly segment: Segment; readonly content: Buffer } | undefined;

  constructor(store: BackupStore, options: WriterOptions) {
    const { path, region, isPart, isLeaderless, incarnations = {}, nowMs } = options;
    this.#store = store;
    this.#nowMs = nowMs;
    const startedMs = nowMs();
    const id = new Date(startedMs).toISOString().replace(/[:.]/g, "-");
    const state = { isWhole: false, untilMs: startedMs, segments: [] };
    const source = { path, region, isPart, isLeaderless, incarnations };
    this.#manifest = { format: 1, id, startedMs, ...source, ...state };
  }

  get manifest(): Manifest {
    return this.#manifest;
  }

  /** Buffers a transaction, and flushes when the buffer is full. */
  async add(transaction: Transaction): Promise<void> {
    this.#waiting.push(transaction);
    const { position, incarnation = 0, losses = [] } = transaction;
    const [cluster = "", index] = position.split("@");
    if (position !== "") this.reach({ cluster, incarnation, index: Number(index) });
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
    const { incarnations = {}, indexes = {} } = this.#manifest;
    this.#manifest = {
      ...this.#manifest,
      incarnations: raised(incarnations, cluster, incarnation),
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
    this.#coverage = { coveredMs: raised(this.#coverage.coveredMs ?? {}, cluster, timeMs) };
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
    await this.flush();
    await this.#describe({ isWhole: true, ...(stores && { stores }) });
  }

  /** Writes pending transactions to a segment and updates the manifest. */
  async flush(): Promise<void> {
    const transactions = this.#waiting;
    const [first] = transactions;
    const last = transactions.at(-1);
    if (first === undefined || last === undefined) return this.#showLife();
    this.#waiting = [];
    this.#waitingBytes = 0;
    const { segments, isWhole, id } = this.#manifest;
    const before = this.#open;
    const number = segments.length + (before === undefined ? 1 : 0);
    const content = Buffer.concat([before?.content ?? Buffer.alloc(0), packed(transactions)]);
    const segment: Segment = {
      name: `${String(number).padStart(6, "0")}.jsonl.gz`,
      sha256: digestOf(content),
      bytes: content.byteLength,
      kind: isWhole ? "changes" : "snapshot",
      transactions: (before?.segment.transactions ?? 0) + transactions.length,
      fromMs: before?.segment.fromMs ?? first.timeMs,
      toMs: last.timeMs,
    };
    await this.#store.write(`${id}/${segment.name}`, content);
    const others = before === undefined ? segments : segments.slice(0, -1);
    await this.#describe({ segments: [...others, segment], untilMs: last.timeMs });
    this.#open = isWhole && content.byteLength < changesBytesMax ? { segment, content } : undefined;
  }

  /** Flushes pending transactions and marks the backup as finished. */
  async finish(): Promise<void> {
    await this.flush();
    if (this.#manifest.openUntilMs === undefined) return;
    await this.#describe({ openUntilMs: this.#nowMs() });
  }

  async #showLife(): Promise<void> {
    const { openUntilMs = Infinity } = this.#manifest;
    if (this.#nowMs() >= openUntilMs - openMs + signMs) await this.#describe({});
  }

  async #describe(change: Partial<Manifest>): Promise<void> {
    const openUntilMs = this.#nowMs() + openMs;
    const coverage = this.#waiting.length === 0 && this.#coverage;
    this.#manifest = { ...this.#manifest, openUntilMs, ...coverage, ...change };
    const text = `${JSON.stringify(this.#manifest, undefined, 2)}\n`;
    await this.#store.write(`${this.#manifest.id}/manifest.json`, Buffer.from(text));
  }
}

type Numbers = Readonly<Record<string, number>>;

function raised(numbers: Numbers, name: string, value: number): Numbers {
  return value > (numbers[name] ?? 0) ? { ...numbers, [name]: value } : numbers;
}
