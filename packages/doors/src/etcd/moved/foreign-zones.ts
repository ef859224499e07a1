import { foreignOwnerOf, hasMovedWithin, rootsWithin } from "@meridian/routing";
import { keyAt, type KeyRange, revisionsOf, type Zone } from "@meridian/tree";
import { EtcdError, StatusCode } from "../protocol/status.ts";
import { type KeyPlace, readNow } from "../store/present-keys.ts";

/** A set of the door's keys whose home is another cluster. */
export interface ForeignKeys {
  readonly cluster: string;
  /** Root of the subtree that holds the keys. */
  readonly path: string;
  /** A range that covers all of the keys, and possibly a few others. */
  readonly range: KeyRange;
}

/** The zones below a door's root whose home is another cluster. */
export class ForeignZones {
  readonly #place: KeyPlace;
  #zones: readonly Zone[] = [];
  #foreign: readonly ForeignKeys[] = [];

  constructor(place: KeyPlace) {
    this.#place = place;
  }

  /** Whether no key has moved. This is the common case and must stay cheap. */
  get isEmpty(): boolean {
    return this.#all().length === 0;
  }

  /** Whether znodes below the root may have zxids from another cluster, including a former home. */
  get hasForeignIndexes(): boolean {
    return !this.isEmpty || hasMovedBelow(this.#place, false);
  }

  /** The other cluster that owns a path; undefined if the path is local or has no single owner. */
  clusterOf(path: string): string | undefined {
    if (this.isEmpty) return undefined;
    const { tree } = this.#place;
    return foreignOwnerOf(tree.holding.zones, path, tree.cluster);
  }

  /** The keys within a range that are owned by other clusters. */
  meeting(asked: KeyRange): readonly ForeignKeys[] {
    return this.#all().filter(({ range }) => overlap(range, asked));
  }

  /**
   * Rejects ordering by revision if keys in the range have moved. Keys that are recopied from their
   * home share a revision, so a lock that relies on the order could have two holders.
   * @throws {EtcdError} if any key of the range has moved.
   */
  refuseOrder(range: KeyRange): void {
    const [first] = this.meeting(range);
    if (first === undefined) return;
    const message =
      `meridian: some of these keys have moved to ${first.cluster}; their revisions are ` +
      "not ordered, so etcd locks and elections are not supported on them";
    throw new EtcdError(StatusCode.FAILED_PRECONDITION, message);
  }

  /**
   * Rejects ordering by create revision, but only if moved keys share one. This lets clients that
   * queued for a lock before a move still acquire it. Ties outlast the return of their zone; there,
   * only those between different leases count, since one transaction may create several keys.
   * @throws {EtcdError} if two keys in the range have the same create revision.
   */
  refuseTies(range: KeyRange): void {
    if (this.meeting(range).length === 0) return this.#refuseTiedLeases(range);
    const created = readNow(this.#place, range).map(({ value }) => revisionsOf(value.stat).created);
    if (new Set(created).size < created.length) this.refuseOrder(range);
  }

  #refuseTiedLeases(range: KeyRange): void {
    if (!this.hasForeignIndexes) return;
    const owners = new Map<number, number>();
    for (const { value } of readNow(this.#place, range)) {
      const { created } = revisionsOf(value.stat);
      const { ephemeralOwner } = value.stat;
      if (ephemeralOwner === 0) continue;
      if ((owners.get(created) ?? ephemeralOwner) !== ephemeralOwner) {
        const message =
          "meridian: keys of different leases share a create revision since their zone moved, " +
          "so they have no order: delete your key and create it again";
        throw new EtcdError(StatusCode.FAILED_PRECONDITION, message);
      }
      owners.set(created, ephemeralOwner);
    }
  }

  #all(): readonly ForeignKeys[] {
    const { tree, root } = this.#place;
    const zones = tree.zonesInForce;
    if (zones === this.#zones) return this.#foreign;
    this.#zones = zones;
    // A store that has moved whole is served by its new home alone.
    const roots = tree.stores.passageOf(root) === "settled" ? zoneRoots(this.#place) : [];
    this.#foreign = roots.flatMap((path) => {
      const cluster = foreignOwnerOf(tree.holding.zones, path, tree.cluster);
      const range = rangeBelow(root, path);
      return cluster !== undefined && range !== undefined ? [{ cluster, path, range }] : [];
    });
    return this.#foreign;
  }
}

/** Whether a zone at or below a door's root has ever moved; with `orWhole`, also as a store. */
export function hasMovedBelow({ tree, root }: KeyPlace, orWhole: boolean = true): boolean {
  return hasMovedWithin(tree.holding.zones, root, orWhole);
}

/** A door's root path, and the root paths of the zones below it. */
export function zoneRoots({ tree, root }: KeyPlace): readonly string[] {
  return rootsWithin(tree.holding.zones, root, tree.regions);
}

/** Those of `zoneRoots` that may have keys in some of the ranges. */
export function zoneRootsIn(place: KeyPlace, ranges: readonly KeyRange[]): readonly string[] {
  return zoneRoots(place).filter((path) => {
    const below = rangeBelow(place.root, path);
    return below !== undefined && ranges.some((range) => overlap(range, below));
  });
}

function overlap(a: KeyRange, b: KeyRange): boolean {
  return (a.to === undefined || b.from < a.to) && (b.to === undefined || a.from < b.to);
}

/** A range covering the keys at and below a path; undefined if no key can map there. */
function rangeBelow(root: string, path: string): KeyRange | undefined {
  if (path === root) return { from: "", to: undefined };
  const key = keyAt(root, path);
  // "0" is the character after the slash.
  return key === undefined ? undefined : { from: key, to: `${key}0` };
}
