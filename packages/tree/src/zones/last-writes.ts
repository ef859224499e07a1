import type { ZoneTable } from "@meridian/zones";
import type { Change } from "../change.ts";

/** The last entry that changed a zone. */
export interface LastWrite {
  readonly prefix: string;
  readonly incarnation: number;
  readonly index: number;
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
 * A zone's first record is the present index, so its revisions do not fall.
 */
export function noteLastWrites(state: WrittenState, changes: readonly Change[]): void {
  const { zones, cluster, incarnation, appliedIndex: index, lastWrites } = state;
  const isWritten = ({ path }: Change): boolean =>
    zones.ownership(path).zone.strictReads === "local";
  if (noted.get(lastWrites) === zones && !changes.some(isWritten)) return;
  const known = new Map(lastWrites.map((it) => [it.prefix, it]));
  for (const { path } of changes) known.delete(zones.ownership(path).zone.prefix);
  state.lastWrites = [...zones.local].flatMap(([prefix, { owner, inner }]) => {
    if (owner !== cluster || inner.length > 0) return [];
    const last = known.get(prefix);
    return last?.incarnation === incarnation ? last : { prefix, incarnation, index };
  });
  noted.set(state.lastWrites, zones);
}

/** The table under which each list was made. */
const noted = new WeakMap<readonly LastWrite[], ZoneTable>();
