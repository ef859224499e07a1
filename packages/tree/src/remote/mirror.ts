import {
  comparePaths,
  globalCluster,
  isUncovered,
  mayHold,
  type Ownership,
  zonesPath,
} from "@meridian/zones";
import type { Change, Transaction } from "../change.ts";
import type { Operation } from "../command.ts";
import { isSameAccess } from "../nodes/access-list.ts";
import type { Draft } from "../nodes/draft.ts";
import { differenceBytes, type Difference, type Share } from "./copies.ts";
import { skipsStay } from "../earlier/unseen-stays.ts";
import { flaggingSkips } from "./skipped-writes.ts";
import type { State } from "../state.ts";
import { arrivedAt } from "../values/revisions.ts";
import { sequenceIn } from "../nodes/sequence-numbers.ts";
import { Znode } from "../nodes/znode.ts";
import { isCreatedSince } from "../zones/last-sync.ts";

type SeedRemote = Extract<Operation, { kind: "seed-remote" }>;

/**
 * Applies one transaction from another cluster. Changes in mirrored zones are copied, and changes
 * in eventual zones are merged. Changes that the origin has no authority over are ignored.
 */
export function takeTransaction(state: State, draft: Draft, transaction: Transaction): void {
  const { origin, index } = transaction;
  const isPlaced = state.zones.placements.epoch > 0;
  for (const change of transaction.changes) {
    if (draft.zonesChanged && followsFromMove(state, origin, change)) continue;
    const rule = ruleFor(state, origin, change);
    if (isPlaced && isVoid(state, transaction, change, rule)) continue;
    // The table's cluster sends what the table has made it do, which each cluster does on its own.
    if (isPlaced && rule === undefined && draft.zonesChanged) continue;
    if (rule === "merge") mergeChange(state, draft, change);
    else if (rule === "mirror" && !isSuperseded(state, transaction, change))
      mirrorChange(state, draft, change);
    else if (state.completeAfter.has(origin)) state.completeAfter.set(origin, index);
  }
}

/** Whether the state that a handover or a copy brings includes a change. */
function isVoid(
  { zones, lacks }: State,
  made: Transaction,
  { path, stat }: Change,
  rule: ReturnType<typeof ruleFor>,
): boolean {
  // Each cluster makes the roots of a table on its own.
  if (rule === undefined && stat.mzxid === 0) return true;
  if (zones.isReleased(path, made.origin, made)) return true;
  return rule === "mirror" && lacks.all.length > 0 && path !== zonesPath && lacks.awaits(path);
}

/**
 * Whether a home made a change before its zone left and came back.
 *
 * Suppose a zone moves from A to B and back while this region hears nothing of A. It copies the
 * zone from B, and so has its latest state. A's backlog would then undo B's writes.
 */
function isSuperseded({ zones }: State, made: Transaction, { path }: Change): boolean {
  const moved = zones.hasMoved ? zones.ownership(path).zone.moved : undefined;
  // Only a move with a digest lets a mirror go on without a new copy.
  if (moved?.digest === undefined) return false;
  return made.incarnation === (moved.sinceIncarnation ?? 1) && made.index <= moved.since;
}

/**
 * Whether a change that arrives with a new zone table is one that each cluster makes independently
 * at the end of a move; see `keepTokens`. A region that stores the table sends its own changes of
 * this kind along with the table.
 */
function followsFromMove(state: State, origin: string, { path, kind, stat }: Change): boolean {
  const isToken = kind === "changed" && stat.fencingToken !== undefined;
  const isMoving = state.zones.ownership(path).zone.moving !== undefined;
  return isToken && isMoving && state.completeAfter.has(origin);
}

/** Applies the nodes of a snapshot, and removes the `missing` ones, which are in tree order. */
export function takeSeed(
  state: State,
  draft: Draft,
  seed: SeedRemote,
  missing: readonly Znode[] = missingFrom(state, seed),
): void {
  const differences = [...missing.map((node) => node.deletion(seed.index)), ...seed.nodes];
  flaggingSkips(state, draft, differences, () => placeSeed(state, draft, seed, missing));
}

function placeSeed(state: State, draft: Draft, seed: SeedRemote, missing: readonly Znode[]): void {
  const childrenFirst = missing.toReversed();
  // Parents in a snapshot already count their children. Followers of this tree see only changes and
  // would count the children again, so they receive the parents' final state at the end.
  const parents = new Set<Znode>();
  for (const node of childrenFirst) {
    // An origin should never send a child without its parent, but tolerate it if one does.
    if (node.numChildren > 0 || shareOf(state, node.path) === "merged") continue;
    if (node.parent !== undefined) parents.add(node.parent);
    draft.takeOut(node, node.deletion(seed.index));
  }
  if (seed.replaces === true) dropMissing(state, draft, seed, childrenFirst);
  for (const change of seed.nodes) {
    const rule = ruleFor(state, seed.origin, change);
    if (rule === "merge") {
      if (seed.replaces === true && !isUnseen(state, seed, change.path))
        state.eventual.replace(change, draft, takenOf(state));
      mergeChange(state, draft, change);
    }
    if (rule !== "mirror" || change.kind === "deleted") continue;
    const parent = placeChange(state, draft, change);
    if (parent !== undefined) parents.add(parent);
  }
  for (const parent of parents) {
    if (state.nodes.get(parent.path) === parent) draft.tell(parent);
  }
}

/**
 * If a range of a snapshot lacks more nodes than one command may delete, the last of them that fit.
 * Otherwise none. Those include their descendants, so deleting them leaves a smaller tree, on which
 * the same range is tried again.
 */
export function excessOf(
  state: State,
  seed: SeedRemote,
  missing: readonly Znode[],
): readonly Znode[] {
  let leftBytes = seed.deletedBytesMax || Infinity;
  const going: Znode[] = [];
  const goingChildren = new Map<Znode | undefined, number>();
  for (const node of leftBytes === Infinity ? [] : missing.toReversed()) {
    // A node that would stay must not count, or a step could delete nothing.
    const isMerged = shareOf(state, node.path) === "merged";
    const isLeaf = node.numChildren === (goingChildren.get(node) ?? 0);
    if (isMerged ? !isDropped(state, seed, node) : !isLeaf) continue;
    if (leftBytes <= 0) return going.reverse();
    leftBytes -= differenceBytes + node.path.length;
    going.push(node);
    if (!isMerged) goingChildren.set(node.parent, (goingChildren.get(node.parent) ?? 0) + 1);
  }
  return [];
}

/** Yields what one range of a snapshot would change. The nodes stay as they are. */
export function* differencesOf(
  state: State,
  seed: SeedRemote,
  missing: readonly Znode[],
): Generator<[Share, Difference]> {
  for (const { path } of missing) yield [shareOf(state, path), path];
  for (const change of seed.nodes) {
    const rule = ruleFor(state, seed.origin, change);
    const node = state.nodes.get(change.path);
    if (rule === "merge") {
      const { czxid, ctimeMs } = change.stat;
      const isAnother = node !== undefined && (node.czxid !== czxid || node.ctimeMs !== ctimeMs);
      const isKnown = state.eventual.hasMerged(change, state.zones.ownership(change.path).zone);
      if (!isKnown || (seed.replaces === true && isAnother)) yield ["merged", change];
    } else if (rule === "mirror" && change.kind !== "deleted") {
      if (node === undefined || !isAlready(state, node, lasting(state, change)))
        yield ["mirrored", change];
    }
  }
}

/** Applies a change from the origin to the mirrored node. */
export function mirrorChange(state: State, draft: Draft, change: Change): void {
  const node = state.nodes.get(change.path);
  if (change.kind === "deleted") {
    if (node === undefined) {
      if (change.stamp !== undefined) draft.tellDeletion(change);
      return;
    }
    if (state.fixed.has(node.path)) draft.renew(node, change);
    else if (node.numChildren === 0) draft.delete(node, change);
    return;
  }
  if (node !== undefined) {
    // A blank root that the origin has just created must not overwrite a node that is already in
    // use here.
    const isBlank = change.kind === "created" && change.stat.czxid === 0;
    if (isBlank) return;
    const { hasMoved, usesGroups, placements } = state.zones;
    const skips =
      (hasMoved || usesGroups) && placements.epoch === 0 && skipsStay(state, node, change);
    draft.take(node, arrived(state, draft, lasting(state, change), node), skips);
    return;
  }
  implyParents(state, draft, change.path);
  draft.create(nodeOf(state, arrived(state, draft, change)));
}

/**
 * Sets a node to the state given in a snapshot. The parent's counters are not updated, because the
 * snapshot contains them too. Returns the parent if the node is new.
 */
export function placeChange(state: State, draft: Draft, change: Change): Znode | undefined {
  const node = state.nodes.get(change.path);
  if (node !== undefined) {
    const wanted = lasting(state, change);
    if (!isAlready(state, node, wanted)) draft.take(node, arrived(state, draft, wanted, node));
    return undefined;
  }
  implyParents(state, draft, change.path);
  const made = nodeOf(state, arrived(state, draft, change));
  draft.place(made);
  return made.parent;
}

function mergeChange(state: State, draft: Draft, change: Change): void {
  state.eventual.merge(change, draft, state.zones.ownership(change.path).zone);
}

/** Returns whether to mirror or merge a change from an origin, or undefined to ignore it. */
function ruleFor(state: State, origin: string, change: Change): "mirror" | "merge" | undefined {
  const { path, stamp } = change;
  const ownership = state.zones.ownership(path);
  const { cluster } = ownership;
  if (!state.mayKeep(path) || state.holding.bars(path)) {
    // The origin sent the change before it knew of the restriction. It must be purged from the log
    // as well.
    state.residueIndex = state.appliedIndex;
    return undefined;
  }
  if (state.holding.isSelective && !state.holding.has(path)) return undefined;
  if (cluster === undefined) return "merge";
  if (!isUncovered(ownership) || origin === globalCluster) {
    return cluster === origin ? "mirror" : undefined;
  }
  // No zone covers the path yet, so the origin must have a newer zone table. No other cluster can
  // write there, and an ignored change would be lost permanently.
  if (state.fixed.has(path) || mayBeLostHome(state, origin, path)) return undefined;
  return stamp === undefined ? "mirror" : "merge";
}

/**
 * Whether an origin has had an uncovered path, and so may have an older table instead of a newer
 * one. If the path does return to it, `acquireRanges` asks for a copy. Logs of format 5 take these
 * changes, so the rule begins with a table that they cannot hold.
 */
function mayBeLostHome({ zones, stores }: State, origin: string, path: string): boolean {
  const { released = [] } = zones.placementAt(path) ?? {};
  return stores.hasStates && released.some(({ cluster }) => cluster === origin);
}

/**
 * Returns the nodes in a seed's range that the seed removes, in tree order: the origin's nodes that
 * it lacks and, for a returning region, the values in eventual zones that it lacks. Those were
 * either deleted or never replicated to the origin.
 */
export function missingFrom(state: State, seed: SeedRemote): readonly Znode[] {
  const { origin, afterPath, toPath, nodes, replaces = false, uncopied = [] } = seed;
  const present = new Set(nodes.map(({ path }) => path));
  const missing: Znode[] = [];
  state.nodes.walk(afterPath === "" ? undefined : afterPath, (node) => {
    const { path } = node;
    if (toPath !== "" && comparePaths(path, toPath) > 0) return false;
    if (present.has(path) || state.fixed.has(path)) return true;
    const ownership = state.zones.ownership(path);
    const isCovered =
      ownership.cluster === undefined
        ? replaces &&
          isHeldBy(ownership, origin) &&
          !uncopied.some((it) => state.zones.isInRange(it, path))
        : ownership.cluster === origin && !isUncovered(ownership);
    if (isCovered) missing.push(node);
    return true;
  });
  return missing;
}

/** Whether a region's snapshot covers an eventual zone. */
function isHeldBy(ownership: Ownership, region: string): boolean {
  const { replicate } = ownership.zone;
  return (replicate === "all" || replicate.includes(region)) && mayHold(ownership, region);
}

/** The share of a copy that a path belongs to. */
export function shareOf({ zones }: State, path: string): Share {
  return zones.ownership(path).cluster === undefined ? "merged" : "mirrored";
}

/** Removes the values of a returning region that the others have deleted. */
function dropMissing(
  state: State,
  draft: Draft,
  seed: SeedRemote,
  missing: readonly Znode[],
): void {
  for (const node of missing) {
    if (shareOf(state, node.path) === "merged" && isDropped(state, seed, node))
      state.eventual.drop(node, draft, takenOf(state), seed.origin);
  }
}

/** Whether a missing node of an eventual zone has a value that the others have deleted. */
function isDropped(state: State, seed: SeedRemote, { stamp, path }: Znode): boolean {
  return stamp !== undefined && !isUnseen(state, seed, path);
}

/** Whether a returning region has a znode at a path that the copied region has never seen. */
function isUnseen({ nodes, cluster }: State, { lastSync }: SeedRemote, path: string): boolean {
  const node = nodes.get(path);
  return node !== undefined && lastSync !== undefined && isCreatedSince(node, cluster, lastSync);
}

/** Index up to which this region's writes had reached other regions when it was marked as away. */
function takenOf({ absences, cluster }: State): number {
  return absences.get(cluster)?.taken ?? 0;
}

/**
 * Makes a change's node persistent if the zone table requires the node, even if its owner does not
 * know that yet. Under epochs the mirror waits for the owner's own change; see `ensureRoots`.
 */
function lasting(state: State, change: Change): Change {
  if (change.mode === "persistent" || !state.fixed.has(change.path)) return change;
  if (state.zones.placements.epoch > 0) return change;
  return { ...change, mode: "persistent", ttlMs: 0, stat: { ...change.stat, ephemeralOwner: 0 } };
}

/** Assigns local revisions to a key. An edge has no log of its own, and serves no keys. */
function arrived(state: State, draft: Draft, change: Change, node?: Znode): Change {
  const root = state.edgeRegion === undefined && state.nodes.versioned.rootOf(change.path);
  return root ? arrivedAt(draft.index, change, node?.stat()) : change;
}

function nodeOf({ nodes }: State, change: Change): Znode {
  const { path, data, stat } = change;
  const node = new Znode(path, stat.czxid, stat.ctimeMs);
  node.data = data;
  if (stat.ephemeralOwner !== 0) node.owner = stat.ephemeralOwner;
  node.take(change, nodes.isExact);
  return node;
}

/** Creates ancestors that exist at the path's owner but not in this cluster. */
function implyParents(state: State, draft: Draft, path: string): void {
  for (const above of state.nodes.missingAbove(path)) draft.create(Znode.blank(above));
}

/** Whether a node already has the state that a change carries. */
function isAlready(state: State, node: Znode, change: Change): boolean {
  const { data, stat } = change;
  return (
    node.mzxid === stat.mzxid &&
    node.czxid === stat.czxid &&
    node.pzxid === stat.pzxid &&
    node.version === stat.version &&
    node.cversion === stat.cversion &&
    node.ctimeMs === stat.ctimeMs &&
    node.mtimeMs === stat.mtimeMs &&
    hasAlready(node, change) &&
    !lagsInCounter(state, node, change) &&
    node.dataLength === data.byteLength &&
    node.data.every((byte, place) => byte === data[place])
  );
}

/**
 * Whether a node would issue sequence numbers that its origin has issued. A Stat need not show
 * that: a store's root keeps its counter when it is restored to a state without children.
 */
function lagsInCounter({ copiesCounters, nodes }: State, node: Znode, change: Change): boolean {
  return copiesCounters && nodes.isExact && node.nextSequence < sequenceIn(change);
}

function isSameFormer(one: Znode["former"], other: Znode["former"]): boolean {
  return one?.czxid === other?.czxid && one?.mzxid === other?.mzxid && one?.pzxid === other?.pzxid;
}

/** Whether a node already has the rarely used fields that a change carries. */
function hasAlready({ traits, former }: Znode, { stat, mode, ttlMs, acl }: Change): boolean {
  return (
    (traits.owner ?? 0) === stat.ephemeralOwner &&
    traits.mode === mode &&
    traits.ttlMs === ttlMs &&
    traits.aversion === stat.aversion &&
    traits.fencingToken === stat.fencingToken &&
    isSameFormer(former, stat.former) &&
    isSameAccess(traits.acl, acl) &&
    traits.stamp === undefined
  );
}
