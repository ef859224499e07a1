import { type PathBounds, validatePathIn, zonesPath } from "@meridian/zones";
import { boundsOf } from "../bounds.ts";
import type { Change, Transaction } from "../change.ts";
import type { Command, Operation } from "../command.ts";
import { faultOfPart, type TakenPart, takePart } from "./copy-part.ts";
import { shareOf, takeSeed, takeTransaction } from "./mirror.ts";
import { takeRangePart } from "../ranges/range-copy.ts";
import type { Applied } from "../result.ts";
import { refused, type State, unchanged } from "../state.ts";

type ApplyRemote = Extract<Operation, { kind: "apply-remote" }>;
type Forget = Extract<Operation, { kind: "forget" }>;
type SeedRemote = Extract<Operation, { kind: "seed-remote" }>;

/**
 * Applies changes from another cluster exactly once. Has no effect unless they start at that
 * cluster's cursor.
 */
export function applyRemote(
  state: State,
  index: number,
  command: Command,
  operation: ApplyRemote,
): Applied {
  const { timeMs } = command;
  const fault =
    faultOfCursor(state, operation) ??
    faultOfTransactions(state, operation, boundsOf(command).path) ??
    (operation.range && faultOfPaths(state, operation.range.nodes, boundsOf(command).path));
  if (fault !== undefined) return refused(index, fault);
  const { origin, incarnation, from, to } = operation;
  // An unnumbered copy may be given up for a producer that still has the history.
  if (state.copies.hasTorn) state.copies.end(origin, index);
  // Entries of earlier releases were applied without `completeAfter`.
  if (command.hasEarlierMerges === true) state.completeAfter.delete(origin);
  else if (!state.completeAfter.has(origin)) state.completeAfter.set(origin, from);
  const taken: Transaction[] = [];
  const { isSelective } = state.holding;
  if (operation.transactions.length > 0) state.formerHomes.heardMs.set(origin, timeMs);
  for (const transaction of operation.transactions) {
    const draft = state.draft(index, timeMs);
    takeTransaction(state, draft, transaction);
    taken.push(...state.finish(draft, transaction, index).transactions);
    // A table may require a new copy of the cluster that has sent it. The changes after that table
    // build on data that only the copy brings.
    if ((isSelective || state.holding.isSelective) && state.cursors.get(origin)?.index === 0) {
      return { ...unchanged(index), transactions: taken };
    }
  }
  const position = { cluster: origin, incarnation, index: to };
  state.cursors.set(origin, position);
  if (operation.range) taken.push(...takeRangePart(state, timeMs, position, operation.range));
  return { ...unchanged(index), transactions: taken };
}

/**
 * Takes one range of another cluster's snapshot. The differences replace an unknown number of
 * transactions, so they have no position in the origin's history.
 */
export function seedRemote(
  state: State,
  index: number,
  command: Command,
  operation: SeedRemote,
): Applied {
  const { timeMs } = command;
  const fault =
    faultOfSeed(state, operation) ?? faultOfPaths(state, operation.nodes, boundsOf(command).path);
  if (fault !== undefined) return refused(index, fault);
  const { origin, incarnation, replaces = false, part = 0 } = operation;
  const position = { cluster: origin, incarnation, index: operation.index };
  state.completeAfter.delete(origin);
  state.formerHomes.heardMs.set(origin, timeMs);
  const { transactions, isLast } = (part === 0 ? takeInPlace : takePart)(state, timeMs, operation);
  if (transactions.some((each) => each.index === 0)) state.history.interrupt(origin);
  if (!isLast) return { ...unchanged(index), transactions };
  // Followers that received differences must learn that the snapshot is complete.
  const isKept = part > 0 && state.history.isInterrupted(origin);
  const source = { origin, incarnation, timeMs, index: position.index, isKept };
  const end = state.finish(state.draft(index, timeMs), source, index);
  state.copies.end(origin, index);
  state.lacks.end(
    state.lacks.all.filter((lack) => lack.origin === origin),
    position,
    timeMs,
  );
  state.history.resume(position);
  state.cursors.set(origin, position);
  if (command.hasEarlierMerges !== true) state.completeAfter.set(origin, position.index);
  if (replaces) copyOthersAnew(state, origin);
  return { ...unchanged(index), transactions: [...transactions, ...end.transactions] };
}

/**
 * Applies a range as releases that did not number its parts did: at once, so that the mirror
 * mixes two states until the last range. Readers are refused what it changes in a known mirror.
 */
function takeInPlace(state: State, timeMs: number, seed: SeedRemote): TakenPart {
  const { origin, incarnation, index, last, afterPath } = seed;
  const known = state.cursors.get(origin);
  state.copies.abandon(origin);
  const draft = state.draft(state.appliedIndex, timeMs);
  takeSeed(state, draft, seed);
  if (!last && known !== undefined) {
    state.copies.hide(origin, [...new Set(draft.changes.map(({ path }) => shareOf(state, path)))]);
  }
  const isKept = last && state.history.isInterrupted(origin);
  const source = { origin, incarnation, timeMs, index: last ? index : 0, isKept };
  const { transactions } = state.finish(draft, source, state.appliedIndex);
  // A cursor at 0 means that the zone table requires a new snapshot. This range starts one under
  // the current table, which satisfies that.
  if (!last && afterPath === "" && known?.index === 0) state.cursors.delete(origin);
  return { transactions, isLast: last };
}

/**
 * Drops tombstones in eventual zones, provided that the regions that have not seen them are still
 * away.
 */
export function forgetDeletions(
  { absences, eventual }: State,
  index: number,
  { seen, without = [] }: Forget,
): Applied {
  if (without.every((region) => absences.get(region)?.state === "away")) {
    eventual.forget(new Map(seen.map((at) => [at.cluster, at.index])));
  }
  return unchanged(index);
}

/**
 * Requests new snapshots from all regions except `copied`. This region has just replaced its
 * eventual zones with that region's copy, which may lack later writes by the others.
 */
function copyOthersAnew(state: State, copied: string): void {
  for (const name of state.cursors.keys()) {
    if (!state.isGroup(name) && name !== copied) state.copyAnew(name);
  }
}

function faultOfCursor(state: State, { origin, incarnation, from, to }: ApplyRemote) {
  if (origin === state.cluster) return "a cluster cannot replicate from itself";
  if (state.isRemoved(origin)) return `${origin} was removed`;
  if (state.absences.excludes(origin, from)) return excluded(origin);
  if (state.copies.all.has(origin)) return `a copy of ${origin} has begun, and must end first`;
  const cursor = state.cursors.get(origin);
  const isAtCursor = cursor?.incarnation === incarnation && cursor.index === from && from > 0;
  if (!isAtCursor) return `the cursor of ${origin} is not at ${incarnation}/${from}`;
  return to < from ? `the range from ${from} to ${to} ends before it starts` : undefined;
}

/**
 * Describes why transactions cannot be the origin's history in that range, or returns undefined.
 */
function faultOfTransactions(
  state: State,
  { origin, incarnation, from, to, transactions }: ApplyRemote,
  bounds: PathBounds,
): string | undefined {
  let before = from;
  for (const transaction of transactions) {
    const { index, changes } = transaction;
    if (transaction.origin !== origin || transaction.incarnation !== incarnation) {
      return `transaction ${index} was made by ${transaction.origin}, not by ${origin}`;
    }
    if (index <= before || index > to) return `transaction ${index} is out of order`;
    const fault = faultOfPaths(state, changes, bounds);
    if (fault !== undefined) return fault;
    before = index;
  }
  return undefined;
}

function faultOfSeed(state: State, seed: SeedRemote): string | undefined {
  const { origin, incarnation, index, zonesSeen = 0 } = seed;
  if (origin === state.cluster) return "a cluster cannot replicate from itself";
  if (state.isRemoved(origin)) return `${origin} was removed`;
  if (zonesSeen > 0 && !isUnderOurZones(state, origin, zonesSeen)) {
    return `the snapshot of ${origin} was taken with a different zone table: start again`;
  }
  const absence = faultOfAbsence(state, seed);
  if (absence !== undefined) return absence;
  const cursor = state.cursors.get(origin);
  const isOlder =
    cursor !== undefined &&
    (cursor.incarnation > incarnation ||
      (cursor.incarnation === incarnation && cursor.index > index));
  if (isOlder) return `the copy of ${origin} is already past ${incarnation}/${index}`;
  return faultOfOrder(state, seed);
}

/** Describes why a range does not belong to a snapshot that may still end, or returns undefined. */
function faultOfOrder(state: State, seed: SeedRemote): string | undefined {
  const { origin, last, afterPath, part = 0 } = seed;
  if (part > 0) return faultOfPart(state, seed);
  if (last && afterPath !== "" && state.cursors.get(origin)?.index === 0) {
    return `the zone table has changed since this snapshot of ${origin} began: start again`;
  }
  return undefined;
}

/**
 * Whether an origin took a snapshot under the zone table that is in effect here.
 *
 * Suppose a zone moves from cluster A to cluster B. A snapshot that A takes afterwards lacks the
 * zone. If the new table were still in flight to B, B would delete the data that it is about to
 * own. The cluster that stores the table is the exception: its snapshot includes the table.
 */
function isUnderOurZones({ zones, nodes }: State, origin: string, zonesSeen: number): boolean {
  if (zones.ownership(zonesPath).cluster === origin) return true;
  return zonesSeen === 1 + (nodes.get(zonesPath)?.version ?? 0);
}

/**
 * Describes what is wrong with a path, or returns undefined. Paths of existing nodes are assumed to
 * be valid.
 */
function faultOfPaths(
  state: State,
  changes: readonly Change[],
  bounds: PathBounds,
): string | undefined {
  for (const { path } of changes) {
    const fault = state.nodes.get(path) === undefined ? validatePathIn(path, bounds) : undefined;
    if (fault !== undefined) return fault;
  }
  return undefined;
}

function faultOfAbsence(
  { absences, cluster }: State,
  { origin, index, replaces }: SeedRemote,
): string | undefined {
  if (absences.excludes(origin, index)) return excluded(origin);
  const isKept = replaces === true && absences.get(cluster)?.state !== "returning";
  return isKept ? `${cluster} is not resyncing, so its own values are kept` : undefined;
}

function excluded(origin: string): string {
  return `${origin} was disconnected for too long and must resync from another region first`;
}
