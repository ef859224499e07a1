import {
  isOneKey,
  isWithin,
  keyAt,
  type KeyRange,
  mayHold,
  pathOf,
  type Zone,
} from "@meridian/tree";
import { EtcdError, StatusCode } from "../protocol/status.ts";
import type { KeyPlace } from "../store/present-keys.ts";
import { zoneRoots } from "./foreign-zones.ts";

/**
 * Guards the keys that a residency policy excludes from the door's region, or that its cluster does
 * not mirror. The door serves reads from its local copy, in which they would appear not to exist.
 */
export class WithheldKeys {
  readonly #place: KeyPlace;
  readonly #region: string;
  #zones: readonly Zone[] = [];
  #paths: readonly string[] = [];

  constructor(place: KeyPlace, region: string) {
    this.#place = place;
    this.#region = region;
  }

  /** Whether the cluster may lack some zone. The global tier stores only its own. */
  get isAny(): boolean {
    const { isRestricted, holding } = this.#place.tree;
    return isRestricted || holding.isSelective || holding.isGroup;
  }

  /** A version that changes whenever the set of withheld keys may have changed. */
  get zones(): unknown {
    return this.#place.tree.zonesInForce;
  }

  /**
   * Rejects a range that contains withheld keys.
   * @throws {EtcdError} PERMISSION_DENIED, naming the regions that hold the keys.
   */
  check(range: KeyRange): void {
    const { tree, root } = this.#place;
    const paths = isOneKey(range) ? [pathOf(root, range.from)] : this.#meeting(range);
    for (const path of paths) {
      const ownership = tree.ownership(path);
      if (this.#isStored(path)) continue;
      if (mayHold(ownership, this.#region)) {
        const cause = `${tree.cluster} does not store zone ${ownership.zone.prefix}`;
        const remedy = "use a door with its root in that zone";
        throw new EtcdError(StatusCode.FAILED_PRECONDITION, `meridian: ${cause}: ${remedy}`);
      }
      const message =
        `meridian: zone ${ownership.zone.prefix} is restricted to ` +
        `${ownership.residency?.join(", ")}: this door cannot serve its keys`;
      throw new EtcdError(StatusCode.PERMISSION_DENIED, message);
    }
  }

  #isStored(path: string): boolean {
    const { tree } = this.#place;
    return tree.holding.has(path) && mayHold(tree.ownership(path), this.#region);
  }

  /** The roots of the restricted zones that overlap a range. */
  #meeting({ from, to }: KeyRange): readonly string[] {
    const { tree, root } = this.#place;
    if (tree.zonesInForce !== this.#zones) {
      this.#zones = tree.zonesInForce;
      this.#paths = zoneRoots(this.#place).filter((path) => !this.#isStored(path));
    }
    return this.#paths.filter((path) => {
      if (isWithin(root, path)) return true;
      const key = keyAt(root, path);
      if (key === undefined) return false;
      // "0" is the character after the slash.
      const first = `${key}/`;
      const end = `${key}0`;
      if (from >= key && to !== undefined && to <= end) return from === key || to > first;
      return from < end && (to === undefined || to > (from <= key ? key : first));
    });
  }
}
