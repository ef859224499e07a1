import type { Stamp } from "../change.ts";
import type { AccessList } from "../nodes/access-list.ts";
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

/** The reason a value lost a conflict. */
export type LossReason =
  /** Another region's write was later. */
  | "later write"
  /** Another region's write was earlier, and the first write wins. */
  | "earlier write"
  /** Another region deleted the node. */
  | "deletion"
  /** The region that wrote the other value has a higher priority in the zone. */
  | "region priority"
  /** A client replaced several concurrent values with one. */
  | "resolved"
  /** The value was written while its region was partitioned, and there were concurrent writes. */
  | "provisional"
  /** The region was away for too long, and the others have deleted or replaced the node. */
  | "away for too long"
  /** The value was written while its region was partitioned, and the owner refused it. */
  | "refused by the owner"
  /** The region was declared lost, and another one became the home of the zone. */
  | "home was lost";

/** A value that lost to a concurrent write. */
export interface Loss {
  /** Identifies the loss. It is the same in all regions. */
  readonly id: string;
  readonly path: string;
  readonly data: Uint8Array;
  /** When and where the value was written. */
  readonly stamp: Stamp;
  readonly reason: LossReason;
  /** When and where the winning write was made. */
  readonly lostTo: Stamp;
  /** Whether the losing write is a deletion. */
  readonly isDeletion?: boolean;
  /** The ACL that guarded the value. The digest omits it, since earlier releases do not keep it. */
  readonly access?: { readonly entries: AccessList };
  /** Whether older losses were dropped to make room. Snapshots and backups carry this along. */
  readonly followsDropped?: boolean;
}

/** Limits for a journal. The oldest entries are dropped to make room. */
export interface JournalLimits {
  readonly journalEntriesMax: number;
  /** Maximum total size of the data and paths. */
  readonly journalBytesMax: number;
}

/**
 * The divergence journal. It lists the values that lost a conflict, oldest first, so that no value
 * disappears silently. Each region records the losses that it sees. A loss has the same ID in every
 * region.
 */
export class Journal {
  readonly #limits: JournalLimits;
  readonly #losses = new Map<string, Loss>();
  readonly #sum: Hash = { low: 0, high: 0 };
  #bytes = 0;
  #hasDropped = false;

  constructor(limits: JournalLimits) {
    this.#limits = limits;
  }

  get size(): number {
    return this.#losses.size;
  }

  /** All retained losses, oldest first. */
  entries(): IterableIterator<Loss> {
    return this.#losses.values();
  }

  get(id: string): Loss | undefined {
    return this.#losses.get(id);
  }

  /** Records a loss. Duplicates are ignored. */
  add(loss: Loss): void {
    if (this.#losses.has(loss.id)) return;
    this.#losses.set(loss.id, loss);
    this.#bytes += sizeOf(loss);
    addHash(this.#sum, hashOf(loss));
    const { journalEntriesMax, journalBytesMax } = this.#limits;
    for (const oldest of this.#losses.values()) {
      if (this.#losses.size <= journalEntriesMax && this.#bytes <= journalBytesMax) break;
      this.#drop(oldest);
      this.#hasDropped = true;
    }
    this.#hasDropped ||= loss.followsDropped === true;
    this.#markOldest();
  }

  /** Drops the losses at the matching paths. */
  evict(isAway: (path: string) => boolean): void {
    for (const loss of this.#losses.values()) if (isAway(loss.path)) this.#drop(loss);
    this.#markOldest();
  }

  #markOldest(): void {
    const [oldest] = this.#hasDropped ? this.#losses.values() : [];
    if (oldest !== undefined) this.#losses.set(oldest.id, { ...oldest, followsDropped: true });
  }

  #drop(loss: Loss): void {
    this.#losses.delete(loss.id);
    this.#bytes -= sizeOf(loss);
    subtractHash(this.#sum, hashOf(loss));
  }

  /** Sum of the hashes of all entries, for the digest of a replica. */
  hash(): Hash {
    return this.#sum;
  }
}

/** The field with which a record keeps its node's ACL, since it may outlive the node. */
export function guardedBy(acl: AccessList | undefined): Pick<Loss, "access"> {
  return acl === undefined ? {} : { access: { entries: acl } };
}

/** Identifies a loss by the write that lost and its path. */
export function lossId(path: string, region: string, count: number): string {
  const hash = newHash();
  hashText(hash, path);
  hashNumber(hash, count);
  finishHash(hash);
  const digits = (hash.low >>> 0).toString(16).padStart(8, "0");
  return `${region}-${count}-${digits}`;
}

function sizeOf({ path, data }: Loss): number {
  return 256 + path.length + data.byteLength;
}

function hashOf({ id, data, lostTo }: Loss): Hash {
  const hash = newHash();
  hashText(hash, id);
  hashBytes(hash, data);
  hashNumber(hash, lostTo.ms);
  finishHash(hash);
  return hash;
}
