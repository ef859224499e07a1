import { isWithin, keyAt, type KeyRange, type Zone } from "@meridian/tree";
import { EtcdError, StatusCode } from "../protocol/status.ts";
import type { KeyPlace } from "../store/present-keys.ts";

/** Keys of a door whose home is another cluster. */
export interface ForeignKeys {
  readonly cluster: string;
  /** Root of the subtree that holds the keys. */
  readonly path: string;
  /** A range that covers all of the keys, and possibly a few others. */
  readonly range: KeyRange;
}

const template = "{region}";

/** The zones below the root of a door that have their home in another cluster. */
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

  /** Whether nodes below the root may have zxids of another cluster, also of an earlier home. */
  get hasForeignIndexes(): boolean {
    const { tree, root } = this.#place;
    const hasMoved = ({ moved, fence }: Zone): boolean => (moved ?? fence) !== undefined;
    if (!this.isEmpty || hasMoved(tree.ownership(root).zone)) return true;
    return tree.zonesInForce.some((zone) => hasMoved(zone) && isWithin(zone.prefix, root));
  }

  /** The cluster that owns a path, or undefined if it is this one or there is no single owner. */
  clusterOf(path: string): string | undefined {
    if (this.isEmpty) return undefined;
    const { tree } = this.#place;
    const { cluster } = tree.ownership(path);
    return cluster === tree.cluster ? undefined : cluster;
  }

  /** The keys in a range that other clusters own. */
  meeting({ from, to }: KeyRange): readonly ForeignKeys[] {
    return this.#all().filter(({ range }) => {
      return (range.to === undefined || from < range.to) && (to === undefined || range.from < to);
    });
  }

  /**
   * Rejects ordering by revision if keys in the range have moved. Keys that are copied anew from
   * their home share a revision, so a lock that relies on the order could have two holders.
   * @throws {EtcdError} if any key of the range has moved.
   */
  refuseOrder(range: KeyRange): void {
    const [first] = this.meeting(range);
    if (first === undefined) return;
    const message =
      `meridian: some of these keys have moved to ${first.cluster}: their revisions have no ` +
      "order, so that locks and elections of etcd are not possible there";
    throw new EtcdError(StatusCode.FAILED_PRECONDITION, message);
  }

  #all(): readonly ForeignKeys[] {
    const { tree, root } = this.#place;
    const zones = tree.zonesInForce;
    if (zones === this.#zones) return this.#foreign;
    const found = new Map<string, ForeignKeys>();
    for (const { prefix } of zones) {
      const names = prefix.includes(template) ? tree.regions : [""];
      for (const prefixed of names.map((name) => prefix.replace(template, name))) {
        const path = isWithin(root, prefixed) ? root : prefixed;
        const { cluster } = tree.ownership(path);
        const range = isWithin(path, root) ? rangeBelow(root, path) : undefined;
        if (cluster === undefined || cluster === tree.cluster || range === undefined) continue;
        found.set(path, { cluster, path, range });
      }
    }
    this.#zones = zones;
    this.#foreign = [...found.values()];
    return this.#foreign;
  }
}

/** A range with the keys at and below a path; undefined: there can be none. */
function rangeBelow(root: string, path: string): KeyRange | undefined {
  if (path === root) return { from: "", to: undefined };
  const key = keyAt(root, path);
  // "0" follows the slash.
  return key === undefined ? undefined : { from: key, to: `${key}0` };
}
