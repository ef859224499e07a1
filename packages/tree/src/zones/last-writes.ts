import type { ZoneTable } from "@meridian/zones";
import type { Change } from "../change.ts";

/** The last entry that changed a zone. */
export interface LastWrite {
  readonly prefix: string;
  readonly incarnation: number;
  readonly index: number;
  /** If a door has asked for the record: the first epoch of the zone in which it is void. */
  readonly untilEpoch?: number;
}

/** The parts of a tree's state that `noteLastWrites` uses. */
interface WrittenState {
  readonly zones: ZoneTable;
  readonly cluster: string;
  readonly incarnation: number;
  readonly appliedIndex: number;
  lastWrites: readonly LastWrite[];
}

/**
 * Keeps the last write of each own zone that has local strict reads and no zone inside it. That is
 * the revision of its etcd stores: the log's index would also count entries that no mirror gets.
 * A zone with inner zones has a record only after `askForLastWrite`.
 * A zone's first record is the present index, so its revisions do not fall.
 */
export function noteLastWrites(state: WrittenState, changes: readonly Change[]): void {
  const { zones, cluster, incarnation, appliedIndex: index, lastWrites } = state;
  const isWritten = ({ path }: Change): boolean =>
    zones.ownership(path).zone.strictReads === "local";
  if (noted.get(lastWrites) === zones && !changes.some(isWritten)) return;
  const known = new Map(lastWrites.map((it) => [it.prefix, it]));
  const written = new Set(changes.map(({ path }) => zones.ownership(path).zone.prefix));
  state.lastWrites = [...zones.local].flatMap(([prefix, { owner, inner, epoch }]) => {
    if (owner !== cluster) return [];
    const last = known.get(prefix);
    const holds = last?.untilEpoch ? epoch < last.untilEpoch : inner.length === 0;
    if (holds && last?.incarnation === incarnation)
      return written.has(prefix) ? { ...last, index } : last;
    return inner.length > 0 ? [] : { prefix, incarnation, index };
  });
  noted.set(state.lastWrites, zones);
}

/**
 * Begins the record of a zone with inner zones, for a door that has none below its root. Earlier
 * releases keep no such record, so it takes an entry for all members to agree on its beginning.
 */
export function askForLastWrite(state: WrittenState, prefix: string): void {
  const { zones, incarnation, appliedIndex: index } = state;
  const local = zones.local.get(prefix);
  const present = state.lastWrites.filter((it) => it.incarnation === incarnation);
  if (local === undefined || present.some((it) => it.prefix === prefix)) return;
  state.lastWrites = [...present, { prefix, incarnation, index, untilEpoch: local.epoch + 1 }];
}

/** The table under which each list was made. */
const noted = new WeakMap<readonly LastWrite[], ZoneTable>();
