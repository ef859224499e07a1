import { isWithin, overlap, parentOf } from "@meridian/zones";

/** A client's provisional writes to one zone. */
export interface Unsettled {
  readonly zone: string;
  /** All of them are at or below this path. */
  readonly path: string;
  /** The receipt of the latest, which settles after the others. */
  readonly id: string;
}

/** The provisional writes that a client's token is not known to cover at their owner. */
export class UncoveredWrites {
  readonly #byZone = new Map<string, Unsettled>();

  note({ zone, path, id }: Unsettled): void {
    let common = this.#byZone.get(zone)?.path ?? path;
    while (!isWithin(path, common)) common = parentOf(common);
    this.#byZone.set(zone, { zone, path: common, id });
  }

  /** Finds writes that may be at or below a path. */
  find(root: string): Unsettled | undefined {
    if (this.#byZone.size === 0) return undefined;
    for (const writes of this.#byZone.values()) {
      if (overlap(writes.path, root)) return writes;
    }
    return undefined;
  }

  /** Forgets writes that have settled, unless their zone has had another meanwhile. */
  forget(writes: Unsettled): void {
    if (this.#byZone.get(writes.zone) === writes) this.#byZone.delete(writes.zone);
  }
}
