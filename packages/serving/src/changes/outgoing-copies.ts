import { type Tree, ViewLostError } from "@meridian/tree";
import type { Encodable, IOpenChanges, ISeedRemote } from "@meridian/wire";
import type { Clock } from "../clock.ts";
import type { Refusal } from "../refusal.ts";
import type { ServingNode } from "../serving-node.ts";
import type { FrameContent } from "./change-packer.ts";
import { frameBytesMax } from "./frame-sizes.ts";
import { seedFrames } from "./seed-frames.ts";
import type { StreamAccess } from "./stream-access.ts";
import { keyOf as filterKey } from "./oversized-changes.ts";

/** Maximum number of kept copies per node. Further copies are sent, but cannot be resumed. */
const keptMax = 8;
/** How long a copy is kept without a stream. */
const keptMs = 300_000;
/** How much of a kept copy can be sent again. It exceeds the credit that servers grant. */
const resentBytesMax = 12 * 1024 * 1024;

/** One frame of a snapshot. */
export type CopyPart = FrameContent & { readonly costBytes: number };

/** The stream that sends a copy. */
export interface CopySender {
  cut(): void;
}

/** A snapshot for one consumer, read from the tree part by part. */
export class OutgoingCopy {
  /** The name under which the copy is kept; empty if it is not. */
  id = "";
  /** The index that the snapshot shows: the tree's, at the time of the first part. */
  index: number;
  readonly #tree: Tree;
  readonly #zones: Tree["zonesInForce"];
  readonly #seeds: ReturnType<typeof seedFrames>;
  /** The latest parts, which may not have arrived. */
  #sent: CopyPart[] = [];
  #sentBytes = 0;
  /** Number of parts read from the tree, and number of those that the consumer was sent. */
  #read = 0;
  #next = 0;
  #isLost = false;

  constructor(member: ServingNode, open: IOpenChanges, access: StreamAccess) {
    this.#tree = member.tree;
    this.#zones = member.tree.zonesInForce;
    this.index = member.tree.appliedIndex;
    this.#seeds = seedFrames(member, open, access, frameBytesMax);
  }

  /**
   * Returns the next part, or the refusal that aborts the snapshot. Returns "lost" if the tree
   * released the snapshot because it was read too slowly.
   */
  next(pack: (content: FrameContent) => FrameContent): CopyPart | Refusal | "end" | "lost" {
    const again = this.#next < this.#read ? this.#sent.at(this.#next - this.#read) : undefined;
    if (again !== undefined) {
      this.#next += 1;
      return again;
    }
    if (this.#read === 0) this.index = this.#tree.appliedIndex;
    try {
      const { done, value } = this.#seeds.next();
      if (done === true) return value ?? "end";
      const costBytes = this.id === "" ? frameBytesMax : Math.max(frameBytesMax, bytesOf(value));
      return this.#remember({ ...pack({ seed: { ...value, copy: this.id } }), costBytes });
    } catch (error) {
      if (!(error instanceof ViewLostError)) throw error;
      this.#isLost = true;
      return "lost";
    }
  }

  /**
   * Goes back to the part after the first `parts`. Returns false if that is no longer possible, or
   * if the zones have changed, which may forbid sending the parts again.
   */
  rewind(parts: number): boolean {
    const isThere = parts > 0 && parts <= this.#read && parts >= this.#read - this.#sent.length;
    if (!isThere || this.#isLost || this.#zones !== this.#tree.zonesInForce) return false;
    this.#next = parts;
    return true;
  }

  /** Frees the parts, and the old states that the tree keeps for the snapshot. */
  release(): void {
    this.#seeds.return(undefined);
    this.#sent = [];
    this.#next = this.#read;
  }

  #remember(part: CopyPart): CopyPart {
    this.#next = this.#read += 1;
    if (this.id === "") return part;
    this.#sent.push(part);
    this.#sentBytes += part.costBytes;
    while (this.#sentBytes > resentBytesMax) this.#sentBytes -= this.#sent.shift()?.costBytes ?? 0;
    return part;
  }
}

interface Kept {
  readonly copy: OutgoingCopy;
  /** Undefined between two streams. */
  sender: CopySender | undefined;
  leftAtMs: number;
}

/**
 * Keeps the snapshots of regions and edges across lost streams. While any is kept, the tree's
 * history is extended, so that the changes after the snapshot are still there when it ends.
 */
export class OutgoingCopies {
  readonly #member: ServingNode;
  readonly #clock: Clock;
  /** The copies by consumer and filter. */
  readonly #kept = new Map<string, Kept>();
  #count = 0;

  constructor(member: ServingNode, clock: Clock) {
    this.#member = member;
    this.#clock = clock;
  }

  /**
   * Hands the copy that a consumer names to its new stream. Any other copy for that consumer is
   * released.
   */
  find(sender: CopySender, open: IOpenChanges, access: StreamAccess): OutgoingCopy | undefined {
    const key = keyOf(open, access);
    const kept = this.#kept.get(key);
    if (kept === undefined || !open.resumesCopies) return undefined;
    if (kept.copy.id !== open.copy) {
      this.#drop(key);
      return undefined;
    }
    // The consumer has given up the earlier stream, though this node may not have noticed yet.
    kept.sender?.cut();
    kept.sender = sender;
    return kept.copy;
  }

  /** Starts a copy, and keeps it if the consumer asks for that and there is room. */
  begin(sender: CopySender, open: IOpenChanges, access: StreamAccess): OutgoingCopy {
    const copy = new OutgoingCopy(this.#member, open, access);
    // The parts of other callers depend on permissions, which may change before they are resent.
    if (!open.resumesCopies || !access.isExempt) return copy;
    const key = keyOf(open, access);
    this.#drop(key);
    const [idle] = [...this.#kept].filter(([, kept]) => kept.sender === undefined);
    if (this.#kept.size >= keptMax && idle !== undefined) this.#drop(idle[0]);
    if (this.#kept.size >= keptMax) return copy;
    this.#count += 1;
    copy.id = `${this.#member.place.node} ${Math.floor(this.#clock.wallMs())} ${this.#count}`;
    this.#kept.set(key, { copy, sender, leftAtMs: 0 });
    this.#member.tree.extendHistory(true);
    return copy;
  }

  /** Records that a copy's stream has ended or, with `isDone`, that the consumer has caught up. */
  leave(copy: OutgoingCopy, isDone: boolean): void {
    const [key, kept] = [...this.#kept].find(([, each]) => each.copy === copy) ?? [];
    if (key === undefined || kept === undefined) return copy.release();
    kept.sender = undefined;
    kept.leftAtMs = this.#clock.nowMs();
    if (isDone) this.#drop(key);
  }

  /** Releases the copies whose consumers have not returned in time or, with `all`, every copy. */
  sweep(all: boolean): void {
    for (const [key, { sender, leftAtMs }] of this.#kept) {
      const isLate = sender === undefined && this.#clock.nowMs() - leftAtMs > keptMs;
      if (all || isLate) this.#drop(key);
    }
  }

  #drop(key: string): void {
    const kept = this.#kept.get(key);
    if (kept === undefined) return;
    this.#kept.delete(key);
    kept.sender?.cut();
    kept.copy.release();
    this.#member.tree.extendHistory(this.#kept.size > 0);
  }
}

function keyOf(open: IOpenChanges, { identities }: StreamAccess): string {
  return `${filterKey({ open, identities })} ${open.consumer}`;
}

function bytesOf({ nodes = [] }: Encodable<ISeedRemote>): number {
  return nodes.reduce((sum, { path = "", data }) => sum + path.length + (data?.byteLength ?? 0), 0);
}
