import { createHash } from "node:crypto";
import { existsSync, readFileSync, truncateSync } from "node:fs";
import { appendFile, mkdir, readFile, rename, rm } from "node:fs/promises";
import { basename, dirname } from "node:path";
import type { AuditedAct, RecordAct } from "@meridian/serving";
import {
  type Encodable,
  type IAuditRequest,
  type IAuditResponse,
  MeridianError,
} from "@meridian/wire";

/** Options for `AuditTrail`. */
export interface AuditTrailOptions {
  readonly node: string;
  /** Path of the audit file, or undefined to keep records only in memory. */
  readonly file: string | undefined;
  /** Milliseconds since 1970. */
  readonly wallMs: () => number;
  /** Called once when the file cannot be written. */
  readonly onFailure: (error: Error) => void;
}

/** Size at which the file is rotated. Only one older file is kept. */
const fileBytesMax = 4 * 1024 * 1024;
/** Maximum records retained in memory when there is no file. */
const heldMax = 2_000;
/**
 * Maximum refusals recorded per caller per second. The next record reports how many were dropped.
 */
const refusalsPerSecond = 50;
/** Maximum records per response. `pageLengthMax` roughly limits their total length. */
const pageMax = 5_000;
const pageLengthMax = 1024 * 1024;
/** The waiting characters from which recorded writes are refused, and refusals only counted. */
const backlogLengthMax = 4 * 1024 * 1024;
/**
 * The waiting characters from which all actions are only counted. Only admins' calls, which are
 * never refused, can add so many while the disk hangs.
 */
const waitingLengthMax = 64 * 1024 * 1024;

/** The `before` hash of a node's first record. */
const nothingBefore = "";

/**
 * An audit log with one JSON line per record. Each record holds the SHA-256 of the previous one, so
 * editing or removing a record breaks the chain. The newest records are kept in two files of
 * bounded size.
 */
export class AuditTrail {
  readonly #options: AuditTrailOptions;
  #last = 0;
  #hash = nothingBefore;
  #fileBytes = 0;
  #held: string[] = [];
  /** Lines not yet written to the file. */
  #waiting: string[] = [];
  #waitingLength = 0;
  readonly #backlog = { isFull: false };
  #writing: Promise<void> | undefined;
  /** The newest record that the file has taken. */
  #written = { sequence: 0, hash: nothingBefore };
  /** The newest line, if the file has not taken it. With it, a reader sees the broken chain. */
  #unwritten: string | undefined;
  /** The cluster that the latest action has named. */
  #cluster = "";
  /** The latest read or rotation of the files. */
  #turn: Promise<unknown> = Promise.resolve();
  #hasFailed = false;
  #hasBegun = false;
  /** Number of actions dropped since the last record. */
  #skipped = 0;
  #second = 0;
  readonly #refusals = new Map<string, number>();

  constructor(options: AuditTrailOptions) {
    this.#options = options;
    this.#load();
  }

  /**
   * Adds a `gap` record if the last run did not close the trail, since the chain cannot show that
   * its end is missing. Call this once no other process can have the directory.
   */
  async begin(cluster: string): Promise<void> {
    const { file } = this.#options;
    if (file === undefined || this.#hasBegun) return;
    this.#hasBegun = true;
    this.#cluster = cluster;
    if (existsSync(openMarkOf(file))) {
      const reason = "records may be missing here: the node crashed, or could not write them all";
      this.#note("gap", reason, cluster);
    } else await flush(openMarkOf(file)).catch(this.#fail);
  }

  /** Makes all records durable. If none is missing, the next run records no gap. */
  async close(): Promise<void> {
    await this.#complete();
    const { file } = this.#options;
    if (file === undefined || !this.#hasBegun || this.#hasFailed || this.#skipped > 0) return;
    await Promise.all([olderOf(file), file].filter((it) => existsSync(it)).map(flush))
      .then(() => rm(openMarkOf(file), { force: true }))
      .catch(this.#fail);
  }

  readonly #fail = (error: unknown): void => {
    if (!this.#hasFailed) this.#options.onFailure(error as Error);
    this.#hasFailed = true;
  };

  /** Adds a record. */
  readonly record: RecordAct = Object.assign((act: AuditedAct) => this.#add(act), {
    backlog: this.#backlog,
  });

  #add(act: AuditedAct): void {
    const ms = Math.floor(this.#options.wallMs());
    const isFlood = act.isRefused && (this.#backlog.isFull || this.#isFlood(act, ms));
    if (isFlood || this.#waitingLength > waitingLengthMax) {
      this.#cluster = act.cluster;
      this.#skipped += 1;
      return;
    }
    const { who, from, action, path, isRefused, reason, cluster, index } = act;
    this.#last += 1;
    const line = JSON.stringify({
      sequence: this.#last,
      time: new Date(ms).toISOString(),
      who,
      from,
      action,
      path,
      decision: isRefused ? "refused" : "done",
      ...(reason !== undefined && { reason }),
      position: { cluster, index },
      ...(this.#skipped > 0 && { skipped: this.#skipped }),
      before: this.#hash,
    });
    this.#skipped = 0;
    this.#hash = hashOf(line);
    this.#keep(line);
  }

  /** Adds a record about the log itself. */
  #note(action: "gap" | "skip" | "break", reason: string, cluster: string): void {
    this.#add({ who: [], from: "", action, path: "", isRefused: false, reason, cluster, index: 0 });
  }

  /** Writes all records, and the count of the skipped actions that no record has yet. */
  async #complete(): Promise<void> {
    await this.settled();
    if (this.#skipped === 0) return;
    this.#note("skip", `${this.#skipped} actions were only counted`, this.#cluster);
    await this.settled();
  }

  /** Returns a page of records for the admin API. */
  async list({ after, limit, newest }: IAuditRequest): Promise<Encodable<IAuditResponse>> {
    await this.#complete();
    const { node, file } = this.#options;
    const lines = file === undefined ? this.#held : await this.#checkedLines(file);
    // The first page starts at the first line, even if it is corrupt.
    // A reader is ahead of a trail in memory if that has restarted.
    const isNew = after === 0 || (file === undefined && after > this.#last);
    const first = isNew ? 0 : lines.findIndex((line) => sequenceOf(line) > after);
    const found = first === -1 ? [] : lines.slice(first);
    const count = limit === 0 ? pageMax : Math.min(limit, pageMax);
    const wanted = newest ? found.slice(-count) : found.slice(0, count);
    const records: string[] = [];
    let length = 0;
    for (const line of newest ? wanted.toReversed() : wanted) {
      if (length > pageLengthMax) break;
      records.push(line);
      length += line.length;
    }
    if (newest) records.reverse();
    return { records, node, more: !newest && records.length < found.length };
  }

  /** Resolves when all records so far have been written to the file. */
  async settled(): Promise<void> {
    while (this.#writing !== undefined) {
      // oxlint-disable-next-line no-await-in-loop -- records may be added during the wait
      await this.#writing;
    }
  }

  /** Whether a caller is refused so often that its records would displace all others. */
  #isFlood({ who, from }: AuditedAct, ms: number): boolean {
    const second = Math.floor(ms / 1_000);
    if (second !== this.#second) this.#refusals.clear();
    this.#second = second;
    const caller = who.length === 0 ? from.replace(/:\d+$/, "") : who.join();
    const count = (this.#refusals.get(caller) ?? 0) + 1;
    this.#refusals.set(caller, count);
    return count > refusalsPerSecond;
  }

  #keep(line: string): void {
    if (this.#options.file === undefined) {
      this.#held.push(line);
      if (this.#held.length > 2 * heldMax) this.#held = this.#held.slice(-heldMax);
      return;
    }
    this.#waiting.push(line);
    this.#waitingLength += line.length;
    this.#backlog.isFull = this.#waitingLength > backlogLengthMax;
    this.#writing ??= this.#write(this.#options.file);
  }

  async #write(file: string): Promise<void> {
    while (this.#waiting.length > 0) {
      const lines = this.#waiting.splice(0);
      const newest = { sequence: this.#last, hash: this.#hash };
      this.#waitingLength = 0;
      this.#backlog.isFull = false;
      try {
        // oxlint-disable-next-line no-await-in-loop -- lines must be written in order
        await this.#append(file, `${lines.join("\n")}\n`);
        this.#unwritten = undefined;
        this.#written = newest;
      } catch (error) {
        this.#unwritten = lines.at(-1);
        this.#fail(error);
      }
    }
    this.#writing = undefined;
  }

  async #append(file: string, text: string): Promise<void> {
    if (this.#fileBytes === 0) await mkdir(dirname(file), { recursive: true });
    if (this.#fileBytes > fileBytesMax) {
      await this.#inTurn(() => rename(file, olderOf(file)));
      this.#fileBytes = 0;
    }
    await appendFile(file, text);
    this.#fileBytes += Buffer.byteLength(text);
  }

  /** Adds a `break` record if either end has changed, since the chain shows that for neither. */
  async #checkedLines(file: string): Promise<readonly string[]> {
    const { sequence, hash } = this.#written;
    const { lines, hasRotated } = await this.#linesIn(file);
    const newest = lines.findLast((line) => sequenceOf(line) === sequence);
    const hasEnd = sequence === 0 || hashOf(newest ?? "") === hash;
    const hasStart = hasRotated || sequenceOf(lines[0] ?? "") <= 1;
    if (this.#hasFailed || (hasEnd && hasStart)) return lines;
    if (hasEnd && lines.some((line) => line.includes('"action":"break"'))) return lines;
    this.#note("break", "records were altered or removed before this one", this.#cluster);
    await this.settled();
    return (await this.#linesIn(file)).lines;
  }

  /** `hasRotated` tells whether the older file is full, so that it may have replaced another. */
  async #linesIn(file: string): Promise<{ lines: readonly string[]; hasRotated: boolean }> {
    const read = (path: string) =>
      readFile(path, "utf8").catch((cause: NodeJS.ErrnoException) => {
        if (cause.code === "ENOENT") return "";
        const message = `${basename(path)} is unreadable: ${cause.message}`;
        throw new MeridianError("CORRUPT", message, { cause });
      });
    const texts = await this.#inTurn(() => Promise.all([olderOf(file), file].map(read)));
    const lines = [...texts.join("").split("\n"), this.#unwritten ?? ""].filter((it) => it !== "");
    return { lines, hasRotated: Buffer.byteLength(texts[0] ?? "") > fileBytesMax };
  }

  /** Serializes reads and rotations: one between the two files' reads would hide a whole file. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#turn.then(work);
    this.#turn = Promise.allSettled([result]).then(() => undefined);
    return result;
  }

  /** Resumes the hash chain from disk, truncating a torn last line. */
  #load(): void {
    const { file } = this.#options;
    if (file === undefined) return;
    const newest = [file, olderOf(file)].find((path) => existsSync(path));
    if (newest === undefined) return;
    const bytes = readFileSync(newest);
    const end = bytes.lastIndexOf("\n") + 1;
    if (end < bytes.byteLength) truncateSync(newest, end);
    const line = bytes.subarray(0, end).toString().trimEnd().split("\n").at(-1) ?? "";
    this.#hash = line === "" ? nothingBefore : hashOf(line);
    this.#last = sequenceOf(line);
    this.#written = { sequence: this.#last, hash: this.#hash };
    if (newest === file) this.#fileBytes = end;
  }
}

function hashOf(line: string): string {
  return createHash("sha256").update(line).digest("hex");
}

function olderOf(file: string): string {
  return `${file}.1`;
}

/** An empty file that exists while records may be missing from the disk. */
function openMarkOf(file: string): string {
  return `${file}.open`;
}

/** Makes a file durable, creating it if necessary. */
function flush(path: string): Promise<void> {
  return appendFile(path, "", { flush: true });
}

/** The sequence number of a record; 0 for a corrupt line. */
function sequenceOf(line: string): number {
  try {
    const { sequence } = JSON.parse(line) as { readonly sequence?: unknown };
    return typeof sequence === "number" ? sequence : 0;
  } catch {
    return 0;
  }
}
