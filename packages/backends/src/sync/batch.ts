import type { Command } from "@meridian/tree";
import type { Backend, BackendTransaction } from "../backend.ts";
import type { Offer } from "../gate/offer.ts";
import { queueOf, sizeOf } from "../own-nodes.ts";

/** The backend operations that one offer requires. */
export interface Proposed extends Required<Omit<BackendTransaction, "copiesAccess">> {
  readonly offer: Offer;
  /** See `Rehearsed`. */
  readonly paths: readonly string[];
  /** Whether the offer reads or writes nodes outside the backend's scope. */
  readonly isWider: boolean;
}

/** Collects the offers of one transaction. */
export class Batch {
  readonly proposals: Proposed[] = [];
  readonly #backend: Backend;
  readonly #offersMax: number;
  readonly #written = new Set<string>();
  /**
   * The last command of each session in the batch; undefined if the session's later commands must
   * wait.
   */
  readonly #last = new Map<number, Command | undefined>();
  /** The keys of the request ids in the batch. */
  readonly #requests = new Set<string>();
  #nodes = 0;
  #bytes = 0;

  constructor(backend: Backend, offersMax: number) {
    this.#backend = backend;
    this.#offersMax = offersMax;
  }

  /**
   * Whether an offer may be added next. If the caller then skips it, later offers from the same
   * session are excluded too.
   */
  isNext({ session, command }: Offer): boolean {
    const isFirst = !this.#last.has(session);
    const earlier = this.#last.get(session);
    // The tree would answer the second copy of a write with the result of the first.
    if (command.request !== undefined && this.#requests.has(command.request.key)) return false;
    if (session === 0) return true;
    this.#last.set(session, undefined);
    if (earlier === undefined) return isFirst;
    // The tree would not apply a duplicate write, or a write from an earlier stream.
    return command.attachment === earlier.attachment && command.sequence > earlier.sequence;
  }

  /** Whether an offer touches a node that an earlier offer writes. */
  overlaps({ writes, unchanged }: Proposed): boolean {
    return [...this.#placesOf(writes), ...unchanged].some((it) => this.#written.has(it));
  }

  /**
   * Adds an offer if there is room; the first offer is always added. Returns false if the batch is
   * full.
   */
  add(proposed: Proposed): boolean {
    const { offer, writes, unchanged, existing, below } = proposed;
    this.#nodes += writes.length + unchanged.length + existing.length + below.length;
    for (const write of writes) this.#bytes += sizeOf(write);
    // Count each node twice, since each write may need an accompanying condition.
    const isOver = 2 * this.#nodes > this.#backend.nodesMax || this.#bytes > this.#backend.bytesMax;
    if (isOver && this.proposals.length > 0) return false;
    for (const place of this.#placesOf(writes)) this.#written.add(place);
    this.#last.set(offer.session, offer.command);
    if (offer.command.request !== undefined) this.#requests.add(offer.command.request.key);
    // A session's end is not visible in the tree until it is applied.
    const isEnd = offer.command.operation.kind === "close-session";
    return this.proposals.push(proposed) < this.#offersMax && !isEnd;
  }

  /** The paths and sessions that no later offer may touch. */
  #placesOf(writes: Proposed["writes"]): readonly string[] {
    return writes.flatMap((write) => [write.path, ...queueOf(this.#backend, write)]);
  }
}
