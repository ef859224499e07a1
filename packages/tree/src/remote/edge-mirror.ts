import type { Change, Position, Transaction } from "../change.ts";
import type { Draft } from "../nodes/draft.ts";
import type { Lack } from "../ranges/lacks.ts";
import type { Applied } from "../result.ts";
import { type State, unchanged } from "../state.ts";
import { switchRegions } from "../zones/region-switch.ts";
import { switchZones } from "../zones/zone-switch.ts";
import { mirrorChange, placeChange } from "./mirror.ts";
import { flaggingSkips } from "./skipped-writes.ts";

/** Applies a transaction to a tree without a log. See `Tree.mirror`. */
export function mirrorTransaction(state: State, transaction: Transaction): Applied {
  const { origin, incarnation, index, timeMs, changes } = transaction;
  const known = knownOf(state, origin);
  const reached = known?.incarnation === incarnation ? known.index : 0;
  if (index !== 0 && index <= reached) return unchanged(index);
  const draft = state.draft(index, timeMs);
  if (index !== 0) mirrorChanges(state, draft, changes);
  else flaggingSkips(state, draft, changes, () => mirrorChanges(state, draft, changes));
  if (state.lacks.all.length > 0 && draft.zonesChanged) {
    // With the table, the region has emptied ranges whose last changes it had missed.
    const lacking = changes.filter(({ path }) => state.lacks.at(path, false));
    draft.flagSkips(new Set(lacking.map(({ path }) => path)));
  }
  // Transactions before the next `mirrorProgress` belong after the current index.
  const source = { origin, incarnation, index, timeMs, isKept: changes.length === 0 };
  const applied = state.finish(draft, source, state.appliedIndex + 1);
  const position = { cluster: origin, incarnation, index };
  if (index === 0) {
    // A part of a range leaves a gap in that range alone.
    if (incarnation > 0) state.history.interrupt(origin);
  } else {
    if (state.history.isInterrupted(origin)) state.history.resume(position);
    else state.history.begin({ ...position, index: index - 1 });
    if (origin !== state.cluster) state.advance(position);
  }
  state.nodes.settle();
  return applied;
}

function mirrorChanges(state: State, draft: Draft, changes: readonly Change[]): void {
  for (const change of changes) {
    if (state.mayKeep(change.path)) mirrorChange(state, draft, change);
  }
}

/** Adds nodes from a snapshot to a tree without a log. */
export function mirrorNodes(state: State, nodes: readonly Change[]): void {
  const draft = state.draft(0, 0);
  for (const change of nodes) {
    if (change.kind === "deleted" || !state.mayKeep(change.path)) continue;
    placeChange(state, draft, change);
  }
  if (draft.regionsChanged) switchRegions(state, draft);
  if (draft.zonesChanged) switchZones(state, draft);
  if (draft.accessChanged) state.readAccess();
  if (draft.regionsChanged) state.refillTemplates();
  if (draft.accessChanged || draft.storesChanged) state.stores.review();
  if (draft.accountsChanged) state.stores.reviewAccounts(0);
  state.nodes.settle();
}

/** Advances a tree without a log. See `Tree.mirrorProgress`. */
export function mirrorProgress(state: State, index: number, cursors: Iterable<Position>): void {
  const isFirst = state.appliedIndex === 0;
  state.appliedIndex = Math.max(state.appliedIndex, index);
  for (const position of cursors) {
    state.advance(position);
    state.history.begin(position);
  }
  if (isFirst) state.resetHistory();
}

/** Takes over the lacks of the upstream region. See `TreeRanges.mirrorLacks`. */
export function mirrorLacks(
  { lacks, cursors, appliedIndex }: State,
  told: readonly Lack[],
  isAll: boolean,
): void {
  if (lacks.all.length + told.length === 0) return;
  const isTold = (it: Lack) =>
    told.some(({ prefix, origin }) => it.prefix === prefix && it.origin === origin);
  const others = lacks.all.filter((lack) => !isTold(lack));
  lacks.set(isAll ? told : [...others, ...told]);
  for (const { prefix, origin: cluster } of isAll ? others : []) {
    const until = cursors.get(cluster) ?? { cluster, incarnation: 0, index: 0 };
    lacks.noteGap({ prefix, until, index: appliedIndex, timeMs: 0 });
  }
}

/** The position up to which the mirror has a cluster's history. */
function knownOf(state: State, origin: string): Omit<Position, "cluster"> | undefined {
  const { cluster, incarnation, appliedIndex: index, cursors } = state;
  return origin === cluster ? { incarnation, index } : cursors.get(origin);
}
