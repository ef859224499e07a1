import { parentOf } from "@meridian/tree";
import type { HistoryEvent } from "../../linearizability/history.ts";
import { judge } from "../../linearizability/judge.ts";
import { must } from "../platform/failure.ts";

/** The state of a key in an answer or an event. */
export interface Seen {
  readonly key: string;
  readonly value: string;
  readonly version: number;
}

/** A write of one value, which no other write has, to several keys at once. */
interface Write {
  readonly keys: readonly string[];
  readonly value: string;
  readonly began: number;
  /** When the write was first revealed, by key. */
  readonly revealed: Map<string, number>;
  answered: number;
  hasFailed: boolean;
}

/** `began` is set for a strict read. */
type Sighting = Seen & { readonly by: string; readonly began?: number; readonly ended: number };

/** The value of every key before its first write. */
export const initial = "0";

/**
 * What the clients have written and seen. A write ends, on all its keys, as soon as anything
 * reveals it. So keys that are linearizable one by one also show each multi whole.
 */
export class History {
  readonly #writes = new Map<string, Write>();
  readonly #sightings: Sighting[] = [];
  #moments = 0;

  /** Returns a moment after all earlier ones. */
  now(): number {
    return (this.#moments += 1);
  }

  /** Records the start of a write, and returns the function that records its outcome. */
  write(keys: readonly string[], value: string): (outcome: "ok" | "failed" | "unknown") => void {
    const open = { revealed: new Map<string, number>(), answered: Infinity, hasFailed: false };
    const write = { keys, value, began: this.now(), ...open };
    this.#writes.set(value, write);
    return (outcome) => {
      write.hasFailed = outcome === "failed";
      if (outcome === "ok") write.answered = this.now();
    };
  }

  /**
   * Records a sighting, and returns the keys on which it ends a write. A weak read or an event
   * speaks only for its own zone, because its mirror may not store the others.
   */
  see(seen: Seen, by: string, began?: number): readonly string[] {
    const ended = this.now();
    this.#sightings.push({ ...seen, by, ended, ...(began !== undefined && { began }) });
    const write = this.#writes.get(seen.value);
    if (write === undefined) return [];
    const isWhole = began !== undefined || write.answered < Infinity;
    const keys = write.keys.filter((key) => {
      return !write.revealed.has(key) && (isWhole || parentOf(key) === parentOf(seen.key));
    });
    for (const key of keys) write.revealed.set(key, ended);
    return keys;
  }

  /** Judges a key up to a moment. */
  check(key: string, until: number = Infinity): void {
    const sightings = this.#sightings.filter((it) => it.key === key && it.ended < until);
    checkOrder(key, this.#writesOf(key), sightings);
    checkVersions(sightings, sightings);
  }

  /**
   * Judges a key after a forced promotion, which may give up any earlier write. Once a later write
   * is revealed, no region may show the old history. Returns the number of reads judged.
   */
  checkAfter(key: string, promoted: number): number {
    const writes = this.#writesOf(key)
      .filter(({ answered }) => answered > promoted)
      .map((it) => (it.began < promoted ? { ...it, revealed: new Map<string, number>() } : it));
    const from = Math.min(...writes.map(({ revealed }) => revealed.get(key) ?? Infinity));
    const sightings = this.#sightings.filter((it) => it.key === key);
    const reads = sightings.filter(({ began = 0 }) => began > from);
    const isNew = ({ value }: Seen): boolean => (this.#writes.get(value)?.began ?? 0) > promoted;
    checkOrder(key, writes, reads);
    checkVersions(sightings.filter(isNew), reads);
    return reads.length;
  }

  #writesOf(key: string): readonly Write[] {
    return [...this.#writes.values()].filter((it) => it.keys.includes(key) && !it.hasFailed);
  }
}

function checkOrder(key: string, writes: readonly Write[], sightings: readonly Sighting[]): void {
  const events: (HistoryEvent & { readonly line: number })[] = [];
  const add = (process: string, f: string, value: string, began: number, ended: number): void => {
    events.push({ process, key, f, value, type: "invoke", line: began });
    if (ended < Infinity) events.push({ process, key, f, value, type: "ok", line: ended });
  };
  for (const { value, began, revealed } of writes)
    add(value, "write", value, began, revealed.get(key) ?? Infinity);
  for (const { by, value, began, ended } of sightings) {
    if (began !== undefined) add(`${by} #${began}`, "read", value, began, ended);
  }
  events.sort((a, b) => a.line - b.line);
  const { verdict, explanation } = judge(events, "register", { initial, steps: 1_000_000 });
  must(verdict === "linearizable", () => explanation ?? `the verdict on ${key} is ${verdict}`);
}

/** A failed condition reveals a version and no value, so versions are judged too. */
function checkVersions(sightings: readonly Sighting[], reads: readonly Sighting[]): void {
  for (const { key, by, version, began = 0 } of reads) {
    const ahead = sightings.find((it) => it.ended < began && it.version > version);
    must(ahead === undefined, () => {
      return `${by} gave version ${version} of ${key}, after ${ahead?.by} gave ${ahead?.version}`;
    });
  }
}
