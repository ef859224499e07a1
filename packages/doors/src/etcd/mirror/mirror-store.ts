import {
  type HistoryEntry,
  type Key,
  type Numbering,
  shownAt,
  type Value,
  withSecret,
} from "@meridian/tree";
import type { KeyValue } from "../protocol/messages.ts";
import { refusal } from "../protocol/status.ts";
import { Revisions } from "../store/revisions.ts";
import { Store, type StoreOptions } from "../store/store.ts";

/** The group whose store a region mirrors. */
export interface Owner {
  readonly cluster: string;
  /** The latest Raft term that the door has heard of from that group. */
  readonly term: () => number;
}

/** A local index, and the owner's revision of the last change up to it. */
interface Arrival {
  readonly index: number;
  readonly revision: number;
  /** The highest revision that was shown for this state. */
  shown: number;
}

/** Number of arrivals after which older ones are forgotten. Watches from those go to the owner. */
const arrivalsMax = 10_000;
/** How long a linearizable read waits for the region's leader before it goes to the owner. */
const confirmMs = 1_000;

/**
 * A region's mirror of a group's store, with the group's numbers. History is read by local index,
 * and one local entry may hold many revisions of the owner.
 */
export class MirrorStore extends Store {
  override readonly revisions: MirrorRevisions;
  readonly #owner: Owner;

  constructor(options: StoreOptions, owner: Owner) {
    super(options, owner.cluster);
    this.#owner = owner;
    this.revisions = new MirrorRevisions(this, owner.cluster);
  }

  /** The door replaces the mirror of a store that has moved, so no call waits here. */
  override get hasLeft(): boolean {
    return false;
  }

  /** Whether the mirror may serve linearizable reads, with the owner's revision. */
  get isLeased(): boolean {
    const { leases } = this.node;
    return leases?.covers(this.root) === true && leases.lastWriteAt(this.root) !== undefined;
  }

  /** Waits for the region's read index. @throws {EtcdError} if the owner must serve the read. */
  override catchUpWith(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.node.barrier(this.clock.nowMs() + confirmMs, (passed) => {
        if (passed && this.isLeased) resolve();
        else reject(refusal("leaderChanged"));
      });
    });
  }

  /** Only the owner has the present state of anything but keys. */
  override catchUp(): Promise<void> {
    return Promise.reject(refusal("leaderChanged"));
  }

  protected override get term(): number {
    return this.#owner.term();
  }

  /** @throws {EtcdError} also if only the owner knows the id of the key's lease. */
  override keyValue(key: Key, value: Value, isKeyOnly?: boolean): KeyValue {
    const isUnknown = value.stat.ephemeralOwner !== 0 && this.revisions.numbering?.hasHashedLeases;
    if (isUnknown === true) throw refusal("leaderChanged");
    return super.keyValue(key, withSecret(value, undefined), isKeyOnly);
  }

  protected override shownOf(_index: number, zxid: number): number {
    return shownAt(this.revisions.numbering?.jumps ?? [], zxid);
  }

  /** The differences that a copy brings have no revisions. */
  override revisionOf({ transaction: { origin, index } }: HistoryEntry): number | undefined {
    if (origin !== this.#owner.cluster || index === 0) return undefined;
    return this.shownOf(0, index);
  }
}

/** Converts between the region's log indexes and the owner's revisions. */
class MirrorRevisions extends Revisions {
  readonly #store: Store;
  readonly #owner: string;
  #arrivals: Arrival[] = [];

  constructor(store: Store, owner: string) {
    super(store);
    this.#store = store;
    this.#owner = owner;
  }

  get numbering(): Numbering | undefined {
    return this.#store.tree.authorities.numberings.of(this.#owner, this.#cursor.incarnation);
  }

  override get current(): number {
    return this.#store.tree.appliedIndex;
  }

  override get position(): number {
    const index = Math.min(this.#store.node.reach(this.#cursor), this.#lastWrite);
    return shownAt(this.numbering?.jumps ?? [], index);
  }

  override inHeader(index: number): number {
    const last = this.#lastWrite;
    return Math.min(this.shown(index), last === Infinity ? last : this.#ownersAt(last));
  }

  /** Only a watch for which `upTo` has found no index begins before this. */
  override get compacted(): number {
    return 1;
  }

  /** @throws {EtcdError} for an earlier index whose arrival is forgotten. */
  override shown(index: number): number {
    const found = this.#arrivals.findLast((it) => it.index <= index);
    if (found === undefined && index < this.current) throw refusal("leaderChanged");
    if (found !== undefined && found !== this.#arrivals.at(-1)) return found.shown;
    const present = this.#ownersAt(this.#store.node.reach(this.#cursor));
    if (found !== undefined) found.shown = present;
    return present + Math.max(0, index - this.current);
  }

  /** Returns -1 if the owner has compacted what follows, or its arrival is not known. */
  override upTo(shown: number): number {
    if (shown + 1 < shownAt(this.numbering?.jumps ?? [], super.compacted)) return -1;
    const found = this.#arrivals.findLast(({ revision }) => revision <= shown);
    return found && found === this.#arrivals.at(-1) ? this.current : (found?.index ?? -1);
  }

  /** Notes how far the mirror has come. Call this at the end of each turn. */
  note(): void {
    const revision = this.#ownersAt(Math.min(this.#cursor.index, this.#lastWrite));
    if (revision === this.#arrivals.at(-1)?.revision) return;
    const count = this.#arrivals.push({ index: this.current, revision, shown: revision });
    if (count > 2 * arrivalsMax) this.#arrivals = this.#arrivals.slice(-arrivalsMax);
  }

  /** Forgets the arrivals, because the mirror may be copied anew. */
  forget(): void {
    this.#arrivals.length = 0;
  }

  /** The owner shows no later index, and would wait in vain for one that the door reports. */
  get #lastWrite(): number {
    return this.#store.node.leases?.lastWriteAt(this.#store.root) ?? Infinity;
  }

  get #cursor() {
    const none = { cluster: this.#owner, incarnation: 0, index: 0 };
    return this.#store.tree.cursors().get(this.#owner) ?? none;
  }

  /** The revision that the owner shows when it has applied an index. */
  #ownersAt(index: number): number {
    return shownAt(this.numbering?.jumps ?? [], this.afterCompaction(index, true));
  }
}
