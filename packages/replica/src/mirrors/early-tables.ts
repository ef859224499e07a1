import type { Clock } from "@meridian/serving";
import { parseZones, type Position, zonesPath, type ZoneTable } from "@meridian/tree";
import type { IChange, ITransaction } from "@meridian/wire";
import type { Replica } from "../replica.ts";

/** The longest wait for a release. Readers would leave a mirror whose tables grew much older. */
const patienceMs = 4_000;
/** The age beyond which no release arrives in that time. An age includes the way there and back. */
const ageMaxMs = 2 * patienceMs;

/**
 * Detects a zone table that has overtaken a release that it names.
 *
 * Suppose a zone has moved from A to B, and the table arrives before A's last writes. The tree
 * would have to copy the zone from B, and its watches would miss those writes. So the table waits
 * for them, unless A is out of reach.
 */
export class EarlyTables {
  readonly #origin: string;
  readonly #replica: Replica;
  readonly #clock: Clock;
  #wait:
    | { readonly change: IChange; readonly sinceMs: number; readonly releases: readonly Position[] }
    | undefined;

  constructor(origin: string, replica: Replica, clock: Clock) {
    this.#origin = origin;
    this.#replica = replica;
    this.#clock = clock;
  }

  /** Whether the stream carries zone tables. */
  get areSent(): boolean {
    return this.#replica.tree.ownership(zonesPath).cluster === this.#origin;
  }

  /** Whether the table in a change must wait. The tree must have all earlier tables. */
  mustWait(change: IChange): boolean {
    const nowMs = this.#clock.nowMs();
    if (this.#wait?.change !== change) {
      const table = parseZones(Buffer.from(change.data).toString());
      const releases = typeof table === "string" ? [] : this.#missing(table);
      this.#wait = { change, sinceMs: nowMs, releases };
    }
    const { sinceMs, releases } = this.#wait;
    if (nowMs - sinceMs < patienceMs && !releases.every((it) => this.#isOver(it))) return true;
    this.#wait = undefined;
    return false;
  }

  #missing(table: ZoneTable): readonly Position[] {
    return this.#replica.tree.ranges.missingReleases(table, (it) => this.#isOver(it));
  }

  /** Whether a release has arrived, or cannot be expected. */
  #isOver({ cluster, incarnation, index }: Position): boolean {
    const { tree, contact } = this.#replica;
    const cursor = tree.cursors().get(cluster);
    if (cluster === this.#origin || cursor?.incarnation !== incarnation) return true;
    if (contact.coverage.reach(cursor) >= index) return true;
    return contact.freshness.ageMs(cluster, cursor.index, this.#clock.nowMs()) > ageMaxMs;
  }
}

/** A transaction's last change of the zone table, if it has one. */
export function tableIn({ changes }: ITransaction): IChange | undefined {
  return changes.findLast(({ path }) => path === zonesPath);
}
