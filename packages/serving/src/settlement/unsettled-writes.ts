import { type Change, parentOf, type PartResult } from "@meridian/tree";

/**
 * How many levels below a path an answer depends on. A Stat counts the children, and a list has
 * their Stats.
 */
export const depths = { node: 0, stat: 1, list: 2, subtree: 3 } as const;

/** A path and a depth that an answer depends on. */
export type Sight = readonly [path: string, depth: number];

/** The sight of an answer that tells of a session's end, and so of the end of its nodes. */
export const sessionEnds: Sight = ["", depths.node];

/** A write that some reading region may lack. */
export interface UnsettledWrite {
  readonly incarnation: number;
  /** Its index in the owner's log; Infinity if that is not known. */
  readonly index: number;
  /** When every lease that was granted without it has expired. */
  readonly dueAtMs: number;
  /** Whether it may concern other zones too. */
  readonly isWide: boolean;
  /** What it has changed. Undefined if that may be anything in the zone. */
  readonly changes:
    | readonly (Pick<PartResult, "path" | "stat"> & Partial<Pick<Change, "kind">>)[]
    | undefined;
}

/** A write in the queue. */
export interface QueuedWrite extends Omit<UnsettledWrite, "changes"> {
  readonly number: number;
  readonly isWholeZone: boolean;
  readonly keys: string[];
  settled?: Promise<void>;
  onSettled?: () => void;
  next?: QueuedWrite;
}

const wholeZone = "*";

/** The unsettled writes of one zone. They settle in order, so only the last on each path counts. */
export class UnsettledWrites {
  first: QueuedWrite | undefined;
  #last: QueuedWrite | undefined;
  /** By depth and path: the last write that many levels below the path. */
  readonly #latest = new Map<string, QueuedWrite>();

  /** Whether writes of unknown paths and indexes are unsettled. */
  get hasWholeZone(): boolean {
    return this.#latest.has(wholeZone);
  }

  add({ changes, ...write }: UnsettledWrite): void {
    const number = (this.#last?.number ?? 0) + 1;
    const queued: QueuedWrite = { ...write, number, isWholeZone: changes === undefined, keys: [] };
    if (this.#last !== undefined) this.#last.next = queued;
    this.first ??= queued;
    this.#last = queued;
    if (changes === undefined) this.#file(wholeZone, queued);
    else this.#fileAll(changes, queued);
  }

  #fileAll(changes: NonNullable<UnsettledWrite["changes"]>, queued: QueuedWrite): void {
    for (const { path, kind, stat } of changes) {
      if (kind === "deleted" && stat?.ephemeralOwner) this.#file(keyOf(...sessionEnds), queued);
      this.#file(keyOf(path, depths.node), queued);
      if (path === "/") continue;
      // A new value shows in its parent's list, and not in its Stat.
      let depth: number = kind === "created" || kind === "deleted" ? depths.stat : depths.list;
      let at = parentOf(path);
      while (this.#file(keyOf(at, depth), queued) && at !== "/") {
        at = parentOf(at);
        depth = Math.min(depth + 1, depths.subtree);
      }
    }
  }

  /** Resolves when the writes in sight have settled; undefined if there are none. */
  wait(sights: readonly Sight[], seesZone: (sight: Sight) => boolean): Promise<void> | undefined {
    const whole = this.#latest.get(wholeZone);
    let last = whole && sights.some(seesZone) ? whole : undefined;
    for (const [path, depthMax] of sights) {
      for (let depth = 0; depth <= depthMax; depth += 1) {
        const write = this.#latest.get(keyOf(path, depth));
        if (write !== undefined && write.number > (last?.number ?? 0)) last = write;
      }
    }
    if (last === undefined) return undefined;
    return (last.settled ??= new Promise((resolve) => (last.onSettled = resolve)));
  }

  /** Settles the oldest writes for as long as they pass a test. Returns whether any did. */
  settle(isSettled: (write: QueuedWrite) => boolean): boolean {
    const before = this.first;
    for (; this.first !== undefined && isSettled(this.first); this.first = this.first.next) {
      for (const key of this.first.keys) {
        if (this.#latest.get(key) === this.first) this.#latest.delete(key);
      }
      this.first.onSettled?.();
    }
    if (this.first === undefined) this.#last = undefined;
    return this.first !== before;
  }

  /** Returns false if the write was filed under the key already. */
  #file(key: string, write: QueuedWrite): boolean {
    if (this.#latest.get(key) === write) return false;
    this.#latest.set(key, write);
    write.keys.push(key);
    return true;
  }
}

function keyOf(path: string, depth: number): string {
  return `${depth}${path}`;
}
