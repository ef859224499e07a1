import { parentOf } from "@meridian/zones";
import {
  addHash,
  finishHash,
  type Hash,
  hashBytes,
  hashNumber,
  hashText,
  newHash,
  subtractHash,
} from "../nodes/hash.ts";
import type { Stat } from "../nodes/stat.ts";
import type { Loss } from "../zones/journal.ts";
import type { WriteIdentity } from "./write-identities.ts";

/** The outcome of a write that a region accepted while it was partitioned from the path's owner. */
export type ProvisionalState =
  /** The write is waiting to be sent to the owner. */
  | "PENDING"
  /** The owner applied the write as requested. */
  | "COMMITTED"
  /** There were concurrent writes, and all of them were merged. */
  | "MERGED"
  /** The write lost to a concurrent write. */
  | "SUPERSEDED"
  /** The owner refused the write. */
  | "REJECTED"
  /** The write had also been sent to the owner, which has forgotten whether it applied it. */
  | "UNKNOWN";

/** The outcome of one provisional write. */
export interface Settlement {
  readonly index: number;
  readonly state: Exclude<ProvisionalState, "PENDING">;
  readonly detail: string;
  /** The time of the write that superseded this one, or 0 if there was none. */
  readonly lostToMs: number;
}

/** A write that a region accepted while it was partitioned from the path's owner. */
export interface ProvisionalWrite {
  /** Index of the write in the region's log. */
  readonly index: number;
  readonly path: string;
  /** The kind of write. `check` occurs only in a multi. */
  readonly kind: "create" | "set" | "delete" | "check";
  /** Data of the write; empty for deletions. */
  readonly data: Uint8Array;
  /** Whether missing ancestors are created too. */
  readonly parents: boolean;
  /** Number of ancestors that the region lacked, so that the write creates them. Defaults to 0. */
  readonly parentsMade?: number;
  /** Version of the node that the write was based on, or -1 if there was no node. */
  readonly baseVersion: number;
  readonly base: Uint8Array;
  /** Whether the client specified an expected version. Defaults to false. */
  readonly isConditional?: boolean;
  /** The ACL of the node at the time of the write. */
  readonly access?: Loss["access"];
  readonly timeMs: number;
  readonly state: ProvisionalState;
  /** The reason the outcome differs from the request, or "" if it does not. */
  readonly detail: string;
  /** Set if the client has also sent the write to the owner. */
  readonly identity?: WriteIdentity | undefined;
  /** The other parts of a multi. They are applied together with this part, or not at all. */
  readonly others?: readonly ProvisionalWrite[];
}

/** Returns all parts of a write. There is only one, unless the write is a multi. */
export function partsOf(write: ProvisionalWrite): readonly ProvisionalWrite[] {
  const { others = [] } = write;
  return others.length === 0 ? [write] : [write, ...others];
}

/** The ancestors that a write creates, from its parent upwards. */
export function parentsMadeBy({ path, parentsMade = 0 }: ProvisionalWrite): readonly string[] {
  let ancestor = path;
  return Array.from({ length: parentsMade }, () => (ancestor = parentOf(ancestor)));
}

/** A node with a provisional write applied. */
export interface ProvisionalNode {
  readonly data: Uint8Array;
  readonly stat: Stat;
}

const nothing = new Uint8Array(0);
/** Maximum number of pending writes, and maximum total size of their data. */
const pendingMax = 100_000;
const pendingBytesMax = 64 * 1024 * 1024;
/** Maximum number of settled writes whose outcome a client can still query. */
export const settledMax = 10_000;

/** A region's provisional writes, in order, and the node states that result from them. */
export class ProvisionalWrites {
  readonly #pending = new Map<number, ProvisionalWrite>();
  readonly #settled = new Map<number, ProvisionalWrite>();
  /** Index of the last pending write to each path. */
  readonly #latest = new Map<string, number>();
  /** By path, the children that pending writes may change, each with the number of such writes. */
  readonly #parents = new Map<string, Map<string, number>>();
  readonly #sum: Hash = { low: 0, high: 0 };
  #bytes = 0;

  /** The pending writes, oldest first. */
  pending(): IterableIterator<ProvisionalWrite> {
    return this.#pending.values();
  }

  get pendingCount(): number {
    return this.#pending.size;
  }

  /** Number of settled writes whose outcome is still known. */
  get settledCount(): number {
    return this.#settled.size;
  }

  /** Whether there is room for another write. */
  get hasRoom(): boolean {
    return this.#pending.size < pendingMax && this.#bytes < pendingBytesMax;
  }

  /** All retained writes: the settled ones first, then the pending ones, each oldest first. */
  *entries(): IterableIterator<ProvisionalWrite> {
    yield* this.#settled.values();
    yield* this.#pending.values();
  }

  get(index: number): ProvisionalWrite | undefined {
    return this.#pending.get(index) ?? this.#settled.get(index);
  }

  /** Returns the last pending write to a path, which may be one part of a multi. */
  latest(path: string): ProvisionalWrite | undefined {
    const write = this.#pending.get(this.#latest.get(path) ?? -1);
    return write === undefined ? undefined : lastOf(partsOf(write), path);
  }

  /** Whether a pending write may create, change or delete a child of a path. */
  hasChildOf(path: string): boolean {
    return this.#parents.has(path);
  }

  /** The children of a path that pending writes may create, change or delete. */
  childrenOf(path: string): Iterable<string> {
    return this.#parents.get(path)?.keys() ?? [];
  }

  /** Adds a new write, or restores one from a snapshot. */
  add(write: ProvisionalWrite): void {
    addHash(this.#sum, hashOf(write));
    if (write.state !== "PENDING") return this.#remember(write);
    this.#pending.set(write.index, write);
    this.#countParents(write, 1);
    for (const part of partsOf(write)) {
      for (const path of pathsWrittenBy(part)) this.#latest.set(path, write.index);
      this.#bytes += part.data.byteLength + part.base.byteLength;
    }
  }

  /** Records the outcome of a pending write. Returns undefined if the write is already settled. */
  settle(
    index: number,
    state: Exclude<ProvisionalState, "PENDING">,
    detail: string,
  ): ProvisionalWrite | undefined {
    const write = this.#pending.get(index);
    if (write === undefined) return undefined;
    this.#pending.delete(index);
    this.#countParents(write, -1);
    for (const part of partsOf(write)) {
      for (const path of pathsWrittenBy(part))
        if (this.#latest.get(path) === index) this.#latest.delete(path);
      this.#bytes -= part.data.byteLength + part.base.byteLength;
    }
    subtractHash(this.#sum, hashOf(write));
    // Drop the data. If the value lost a conflict, the journal has a copy.
    const emptied = { state, detail, data: nothing, base: nothing };
    const others = write.others?.map((part) => ({ ...part, ...emptied }));
    const settled = { ...write, ...emptied, ...(others && { others }) };
    addHash(this.#sum, hashOf(settled));
    this.#remember(settled);
    return write;
  }

  /**
   * Removes these paths from settled writes. Their outcomes are kept, and pending writes are still
   * sent to the owner.
   */
  hide(isAway: (path: string) => boolean): void {
    for (const write of this.#settled.values()) {
      if (!partsOf(write).some(({ path }) => path !== "" && isAway(path))) continue;
      const others = write.others?.map((part) => ({ ...part, path: "", detail: "" }));
      const hidden = { ...write, path: "", detail: "", ...(others && { others }) };
      subtractHash(this.#sum, hashOf(write));
      addHash(this.#sum, hashOf(hidden));
      this.#settled.set(write.index, hidden);
    }
  }

  /** Sum of the hashes of all writes, for the digest of a replica. */
  hash(): Hash {
    return this.#sum;
  }

  #countParents(write: ProvisionalWrite, sign: 1 | -1): void {
    for (const { path, kind, parents } of partsOf(write)) {
      if (kind === "check") continue;
      for (let child = path; child !== "/"; child = parents ? parentOf(child) : "/") {
        const parent = parentOf(child);
        const children = this.#parents.get(parent) ?? new Map<string, number>();
        const count = (children.get(child) ?? 0) + sign;
        if (count === 0) children.delete(child);
        else children.set(child, count);
        if (children.size === 0) this.#parents.delete(parent);
        else this.#parents.set(parent, children);
      }
    }
  }

  #remember(write: ProvisionalWrite): void {
    this.#settled.set(write.index, write);
    const [oldest] = this.#settled.values();
    if (this.#settled.size <= settledMax || oldest === undefined) return;
    this.#settled.delete(oldest.index);
    subtractHash(this.#sum, hashOf(oldest));
  }
}

/** The paths that one part of a write creates, changes or deletes. */
export function pathsWrittenBy(part: ProvisionalWrite): readonly string[] {
  return part.kind === "check" ? [] : [part.path, ...parentsMadeBy(part)];
}

/** The last of the given parts that writes a path. A new ancestor appears as an empty create. */
export function lastOf(
  parts: readonly ProvisionalWrite[],
  path: string,
): ProvisionalWrite | undefined {
  const last = parts.findLast((part) => pathsWrittenBy(part).includes(path));
  return last === undefined || last.path === path ? last : { ...last, path, data: nothing };
}

function hashOf(write: ProvisionalWrite): Hash {
  const hash = newHash();
  hashNumber(hash, write.index);
  for (const { path, state, data } of partsOf(write)) {
    hashText(hash, path);
    hashText(hash, state);
    hashBytes(hash, data);
  }
  finishHash(hash);
  return hash;
}
