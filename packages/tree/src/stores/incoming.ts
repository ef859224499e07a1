import type { Change } from "../change.ts";
import { addHash, finishHash, type Hash, hashNumber, hashText, newHash } from "../nodes/hash.ts";
import { dataLengthOf, storeData, type ValuePlace, withStored } from "../nodes/stored-value.ts";
import { leaseIdIn } from "../sessions/guests.ts";

/** A lease of a store's next content. */
export interface IncomingLease {
  readonly session: number;
  readonly secret: Uint8Array;
  readonly timeoutMs: number;
}

/** Some of a store's next content. The zxids of its nodes are those that clients are to see. */
export interface ContentPart {
  readonly nodes: readonly Change[];
  readonly leases: readonly IncomingLease[];
}

/** How far a store's next content has come. */
export interface IncomingProgress {
  readonly root: string;
  /** See `contentIdOf`. */
  readonly id: string;
  readonly phase: "filling" | "nodes" | "leases" | "ending" | "done";
  readonly parts: number;
  /** The last path that was received or, after `filling`, put in place. */
  readonly lastPath: string;
  /** The highest zxid of the nodes. */
  readonly revision: number;
}

/** A snapshot's record of a store's next content. */
export interface IncomingRecord extends ContentPart {
  readonly kind: "incoming";
  readonly progress: IncomingProgress;
}

/** The next content of a store. Only its home has it, and no caller, mirror or backup sees it. */
export class Incoming {
  progress: IncomingProgress;
  /** Size of the paths and data that are not in place yet. */
  bytes = 0;
  /** The part of `bytes` that is outside of memory. */
  storedBytes = 0;
  /** The leases that are not open yet, by session. */
  readonly leases: Map<number, IncomingLease> = new Map();
  readonly #sessions = new Map<bigint, number>();
  /** In tree order. A node is released once it is in place. */
  readonly #nodes: (Change | undefined)[] = [];
  #placed = 0;

  constructor(progress: IncomingProgress) {
    this.progress = progress;
  }

  get nodeCount(): number {
    return this.#nodes.length - this.#placed;
  }

  /** The first node that is not in place. */
  get next(): Change | undefined {
    return this.#nodes[this.#placed];
  }

  /** The session that a lease will have. */
  sessionOf(lease: bigint): number | undefined {
    return this.#sessions.get(lease);
  }

  /** Copies the bytes, which are views into a log entry or a snapshot. */
  add({ nodes, leases }: ContentPart, place?: ValuePlace): void {
    for (const node of nodes) {
      const own = node.stored || node.data.byteLength === 0 ? node : copyOf(node, place);
      this.#nodes.push(own);
      this.bytes += own.path.length + dataLengthOf(own);
      this.storedBytes += own.stored?.byteLength ?? 0;
    }
    for (const { session, secret, timeoutMs } of leases) {
      this.leases.set(session, { session, secret: new Uint8Array(secret), timeoutMs });
      this.#sessions.set(leaseIdIn(secret), session);
    }
  }

  /** Releases `next`, which is in place now. */
  pass(node: Change): void {
    const { path, stored } = node;
    this.#nodes[this.#placed] = undefined;
    this.#placed += 1;
    this.bytes -= path.length + dataLengthOf(node);
    this.storedBytes -= stored?.byteLength ?? 0;
    this.progress = { ...this.progress, lastPath: path };
  }

  /** The present state, which later changes leave alone. Each record has one node or lease. */
  records(): Iterable<IncomingRecord> {
    const empty = { kind: "incoming", progress: this.progress, nodes: [], leases: [] } as const;
    const nodes = this.#nodes.slice(this.#placed);
    const leases = [...this.leases.values()];
    return (function* () {
      yield empty;
      for (const lease of leases) yield { ...empty, leases: [lease] };
      for (const node of nodes) if (node !== undefined) yield { ...empty, nodes: [node] };
    })();
  }

  addTo(sum: Hash): void {
    const hash = newHash();
    const { root, id, phase, lastPath, parts, revision } = this.progress;
    for (const text of [root, id, phase, lastPath]) hashText(hash, text);
    for (const count of [parts, revision, this.bytes, this.leases.size]) hashNumber(hash, count);
    finishHash(hash);
    addHash(sum, hash);
  }
}

function copyOf(node: Change, place: ValuePlace | undefined): Change {
  const stored = place && storeData(place, node.path, node.data);
  return stored ? withStored(node, stored) : { ...node, data: new Uint8Array(node.data) };
}
