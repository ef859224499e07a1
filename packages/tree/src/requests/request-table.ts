import {
  addHash,
  finishHash,
  type Hash,
  hashNumber,
  hashText,
  newHash,
  subtractHash,
} from "../nodes/hash.ts";
import type { Result } from "../result.ts";
import { sizeOfResult } from "../sessions/session-table.ts";

/** How long after its first attempt a write with a request id may be repeated. */
export const requestWindowMs = 60_000;
/** How long a member may keep trying to get such a write into the log. */
export const requestWaitMs = 25_000;
/** How long a result is kept. The rest beyond window and wait allows for clocks that differ. */
export const requestKeptMs = 90_000;

/** The result of a write that carried a request id. */
export interface RememberedRequest {
  /** See `RequestId`. */
  readonly key: string;
  readonly fingerprint: string;
  /** Log index and time of the write. */
  readonly index: number;
  readonly timeMs: number;
  /** The first path that the write named; "" once its result is withheld. */
  readonly path: string;
  readonly result: Result;
}

/** Limits for a request table. */
export interface RequestLimits {
  /** Approximate memory for results. While it is used up, new request ids are refused. */
  readonly requestBytesMax: number;
}

/** A result from this far in the future was stamped by a wrong clock, and must not stay forever. */
const aheadMaxMs = 3_600_000;
/** Maximum number of results that one command forgets. */
const forgottenMax = 2_000;

/** The results of recent writes with request ids. None is forgotten before its time. */
export class RequestTable {
  readonly #bytesMax: number;
  readonly #requests = new Map<string, RememberedRequest>();
  /** The keys in log order, starting at `#first`. A map's iterator would rescan deleted entries. */
  #keys: string[] = [];
  #first = 0;
  #bytes = 0;
  readonly #sum: Hash = { low: 0, high: 0 };

  constructor({ requestBytesMax }: RequestLimits) {
    this.#bytesMax = requestBytesMax;
  }

  /** Approximate memory usage. */
  get bytes(): number {
    return this.#bytes;
  }

  get(key: string): RememberedRequest | undefined {
    return this.#requests.get(key);
  }

  /** The results in log order. */
  values(): IterableIterator<RememberedRequest> {
    return this.#requests.values();
  }

  hash(): Hash {
    return this.#sum;
  }

  /** Whether the oldest result may be forgotten at a time. */
  isDue(timeMs: number): boolean {
    const oldest = this.#requests.get(this.#keys[this.#first] ?? "");
    if (oldest === undefined) return false;
    return timeMs - oldest.timeMs > requestKeptMs || oldest.timeMs - timeMs > aheadMaxMs;
  }

  /** Whether there is no room for another result at a time. */
  isFull(timeMs: number): boolean {
    return this.#bytes >= this.#bytesMax && !this.isDue(timeMs);
  }

  /** Adds a result, or replaces the one with the same key. */
  set(request: RememberedRequest): void {
    const known = this.#requests.get(request.key);
    if (known === undefined) this.#keys.push(request.key);
    else this.#uncount(known);
    this.#requests.set(request.key, request);
    this.#bytes += sizeOf(request);
    addHash(this.#sum, hashOf(request));
  }

  /** Forgets a bounded number of results whose time has passed. */
  forget(timeMs: number): void {
    for (let count = 0; count < forgottenMax && this.isDue(timeMs); count += 1) {
      const key = this.#keys[this.#first] ?? "";
      const oldest = this.#requests.get(key);
      if (oldest !== undefined) this.#uncount(oldest);
      this.#requests.delete(key);
      this.#first += 1;
    }
    if (this.#first === 0 || this.#first * 2 < this.#keys.length) return;
    this.#keys = this.#keys.slice(this.#first);
    this.#first = 0;
  }

  /** Replaces the results that name a matching path with UNKNOWN. Their ids stay used. */
  withhold(matches: (path: string, index: number) => boolean, message: string): void {
    for (const request of this.#requests.values()) {
      if (!pathsOf(request).some((path) => matches(path, request.index))) continue;
      this.set(withheld(request, message));
    }
  }

  #uncount(request: RememberedRequest): void {
    this.#bytes -= sizeOf(request);
    subtractHash(this.#sum, hashOf(request));
  }
}

/** A remembered write whose id stays used, but whose result is UNKNOWN. */
export function withheld(request: RememberedRequest, message: string): RememberedRequest {
  const result: Result = { kind: "failed", code: "UNKNOWN", message, hint: "", parts: [] };
  return { ...request, path: "", result };
}

/** The paths that a remembered write named. */
export function pathsOf({ path, result }: RememberedRequest): readonly string[] {
  if ("parts" in result && result.parts.length > 0) return result.parts.map((part) => part.path);
  return path === "" ? [] : [path];
}

function sizeOf({ path, result }: RememberedRequest): number {
  return 192 + path.length + sizeOfResult(result);
}

function hashOf({ key, index, result }: RememberedRequest): Hash {
  const hash = newHash();
  hashText(hash, key);
  hashNumber(hash, index);
  hashText(hash, result.kind === "failed" ? result.code : result.kind);
  finishHash(hash);
  return hash;
}
