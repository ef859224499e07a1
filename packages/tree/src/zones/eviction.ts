import {
  expandPrefix,
  isWithin,
  mayHold,
  nameOf,
  type Ownership,
  regionTemplate,
  type ZoneTable,
} from "@meridian/zones";
import { visitBelow } from "../nodes/subtree-walk.ts";
import type { Founding } from "../command.ts";
import type { Change } from "../change.ts";
import type { Holding } from "../groups/holding.ts";
import type { HistoryEntry } from "../history/transaction-page.ts";
import type { History } from "../history/history.ts";
import type { NodeStore } from "../nodes/node-store.ts";
import { Znode } from "../nodes/znode.ts";
import type { ProvisionalWrites } from "../provisional/provisional-writes.ts";
import type { RequestTable } from "../requests/request-table.ts";
import type { Result } from "../result.ts";
import type { SessionTable } from "../sessions/session-table.ts";
import type { EventualZones } from "./eventual-zones.ts";
import type { Journal } from "./journal.ts";

/** The part of a cluster's state that may hold data of a restricted zone. */
export interface ResidentState {
  readonly region: string;
  readonly isAtEdge: boolean;
  readonly founding: Founding | undefined;
  readonly regions: readonly string[];
  readonly zones: ZoneTable;
  readonly holding: Holding;
  readonly appliedIndex: number;
  readonly nodes: NodeStore;
  readonly fixed: ReadonlySet<string>;
  readonly eventual: EventualZones;
  readonly journal: Journal;
  readonly provisional: ProvisionalWrites;
  readonly sessions: SessionTable;
  readonly requests: RequestTable;
  readonly history: History;
  readonly versions: { evict(paths: readonly string[]): void };
  residueIndex: number;
  evictedIndex: number;
  /** Whether a path's zone allows its data in this region. */
  mayKeep(path: string): boolean;
}

/**
 * Removes what the current zone table no longer permits in this region. Returns true if the history
 * has such data and must restart; see `purgeHistory`.
 *
 * The log entries remain. `State.residueIndex` signals the replica to drop them, by taking a
 * snapshot without this data and deleting the log before it.
 */
export function evict(state: ResidentState, before: ZoneTable): boolean {
  if (state.region === "") return evictFromGroup(state, before);
  const roots = narrowed(state, before);
  if (roots.length === 0) return false;
  state.residueIndex = state.appliedIndex;
  state.versions.evict(roots);
  const isAway = (path: string): boolean => !state.mayKeep(path);
  state.eventual.evict(isAway);
  state.journal.evict(isAway);
  state.provisional.hide(isAway);
  forgetResults(state, isAway, state.region);
  // Watchers of these paths must move from the edge to its region, even if there was no data yet.
  let isFound = state.isAtEdge;
  for (const root of roots) isFound = removeBelow(state, root, isAway) || isFound;
  return (
    (isFound || roots.some((root) => isInHistory(state, root))) && !purgeHistory(state, isAway)
  );
}

/**
 * Removes evicted paths from the history, so that readers of other zones can resume. Returns false
 * on an edge, and under the tables of earlier releases, whose mirrors rely on a restart.
 */
function purgeHistory(state: ResidentState, isAway: (path: string) => boolean): boolean {
  if (state.founding === undefined || state.zones.placements.epoch === 0) return false;
  state.history.purge(isAway);
  state.evictedIndex = state.appliedIndex;
  return true;
}

/**
 * Removes the traces of zones that a group may have stored, when their residency narrows. The tree
 * does not know the group's sites. `switchHolding` removes the nodes.
 */
function evictFromGroup(state: ResidentState, before: ZoneTable): boolean {
  const { zones, holding } = state;
  if (!zones.isRestricted || state.founding === undefined) return false;
  const isAway = (path: string): boolean => holding.bars(path);
  const roots = allRoots(state, before).filter((root) => {
    const old = before.ownership(root).residency;
    const now = zones.ownership(root);
    return isAway(root) && (old?.some((region) => !mayHold(now, region)) ?? true);
  });
  if (roots.length === 0) return false;
  state.residueIndex = state.appliedIndex;
  state.versions.evict(roots);
  // Releases without groups keep the results, and the members of a cluster must not differ.
  const hasLeft = roots.some((root) => zones.ownership(root).zone.moved?.from === holding.cluster);
  if (holding.isSelective || hasLeft) forgetResults(state, isAway, holding.cluster);
  // Every cluster has the blank root of every zone.
  const isData = ({ path, stat }: Change): boolean => stat.mzxid !== 0 && isAway(path);
  return roots.some((root) => isInHistory(state, root, isData)) && !purgeHistory(state, isAway);
}

function forgetResults(state: ResidentState, isAway: (path: string) => boolean, place: string) {
  state.sessions.forgetAnswers(({ result }) => tells(result, isAway));
  state.requests.withhold(isAway, `the result of the write may not be kept in ${place}`);
}

/** Whether a tree in a region, or on one of its edges, may hold paths with this ownership. */
export function mayBeHere(
  ownership: Ownership,
  { region, isAtEdge }: Pick<ResidentState, "region" | "isAtEdge">,
): boolean {
  return mayHold(ownership, region) && !(isAtEdge && ownership.zone.edge === "none");
}

/** Roots of zones that were previously allowed in this region and no longer are. */
function narrowed(state: ResidentState, before: ZoneTable): readonly string[] {
  const { zones: now, isAtEdge } = state;
  if (!(now.isRestricted || (isAtEdge && now.sparesEdges))) return [];
  return allRoots(state, before).filter((root) => {
    return !mayBeHere(now.ownership(root), state) && mayBeHere(before.ownership(root), state);
  });
}

function allRoots(state: ResidentState, before: ZoneTable): readonly string[] {
  const prefixes = [...state.zones.zones, ...before.zones].map(({ prefix }) => prefix);
  return [...new Set(prefixes.flatMap((prefix) => rootsOf(state, prefix)))];
}

/**
 * Expands a prefix to the paths that it matches. An edge knows only the regions that appear in its
 * nodes.
 */
function rootsOf({ region, founding, nodes }: ResidentState, prefix: string): readonly string[] {
  const [above = ""] = prefix.split(`/${regionTemplate}`, 1);
  const found: string[] = [];
  if (founding === undefined && above !== prefix) {
    nodes.get(above === "" ? "/" : above)?.children?.visit(undefined, ({ path }) => {
      found.push(nameOf(path));
      return true;
    });
  }
  return expandPrefix(
    prefix,
    [...new Set([...(founding?.regions ?? found), region])].filter(Boolean),
  );
}

/**
 * Removes the nodes at or below a root, descendants first. A node is kept as a blank node if it has
 * children that are allowed here, or if the zone table requires it. Returns true if a client had
 * written any of them.
 */
export function removeBelow(
  { nodes, fixed }: Pick<ResidentState, "nodes" | "fixed">,
  root: string,
  isAway: (path: string) => boolean,
): boolean {
  const top = nodes.get(root);
  if (top === undefined) return false;
  const found: Znode[] = [];
  const collect = (node: Znode): boolean => {
    if (isAway(node.path)) found.push(node);
    return true;
  };
  collect(top);
  visitBelow(top, collect);
  let isWritten = false;
  for (const node of found.reverse()) {
    isWritten ||= node.mzxid !== 0 || node.dataLength > 0;
    if (node.numChildren === 0 && !fixed.has(node.path)) nodes.remove(node);
    else makeBlank(nodes, node);
  }
  return isWritten;
}

/** Erases a node that must stay. No transaction reports that. */
export function makeBlank(nodes: NodeStore, node: Znode): void {
  nodes.touch(node);
  nodes.take(node, Znode.blank(node.path).change("changed"));
  node.nextSequence = 0;
}

/** Whether the retained history contains a change at or below a path. */
function isInHistory(
  { history }: ResidentState,
  root: string,
  counts: (change: Change) => boolean = () => true,
): boolean {
  const isThere = ({ transaction }: HistoryEntry): boolean => {
    return transaction.changes.some((change) => isWithin(change.path, root) && counts(change));
  };
  let from: number | undefined = 0;
  while (from !== undefined) {
    const read = history.after(new Map(), from, root);
    if (read.outcome !== "continue") return true;
    if (read.transactions.some(isThere)) return true;
    from = read.next;
  }
  return false;
}

/** Whether a cached response contains a matching path. */
function tells(result: Result, isAway: (path: string) => boolean): boolean {
  if (result.kind === "done") return false;
  if (result.kind === "node") return isAway(result.path);
  if (result.parts.some(({ path }) => isAway(path))) return true;
  return result.kind === "failed" && (result.message.match(/\/[^\s",]+/g) ?? []).some(isAway);
}
