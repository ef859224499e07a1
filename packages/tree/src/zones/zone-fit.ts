import {
  concurrentValues,
  keepsSiblings,
  typedPolicies,
  unfitData,
  utf8Text,
} from "@meridian/merge";
import {
  type ChangedRange,
  concernsData,
  expandPrefix,
  globalCluster,
  isNamedAsPart,
  isWithin,
  layoutOf,
  markingOf,
  misreadings,
  numbersOf,
  type Ownership,
  parentOf,
  partedTemplates,
  planChange,
  regionTemplate,
  rootNumbers,
  type RootState,
  tablesPath,
  type ZoneTable,
} from "@meridian/zones";
import { pageOfNames } from "../nodes/child-names.ts";
import type { Znode } from "../nodes/znode.ts";
import type { State } from "../state.ts";
import { hasNoValue } from "./layout-check.ts";

/** A node that conflicts with a proposed zone table. */
export interface ZoneViolation {
  readonly path: string;
  readonly reason: string;
}

/** The data in one range of a plan. */
interface RangeSize {
  readonly path: string;
  readonly nodes: number;
  readonly bytes: number;
  /** The nodes that are no data, but have been used. */
  readonly roots: readonly UsedRoot[];
  /** If the range is empty: none of its nodes was created at a later index. */
  readonly usedIndex: number;
}

interface UsedRoot {
  readonly path: string;
  readonly stat?: Omit<RootState, "path" | "nextSequence"> | undefined;
  readonly nextSequence: number;
  readonly isGuarded: boolean;
}

/** How data fits a proposed zone table. */
export interface ZoneFit {
  /** Empty if all data fits. A cluster names at most ten nodes. */
  readonly misfits: readonly ZoneViolation[];
  readonly sizes: readonly RangeSize[];
}

const violationsMax = 10;

/** The reason for a node whose owner would change without a move. */
export const unmoved =
  "existing data would not move: move the zone instead, or create it before writing data";

/**
 * Judges the planner's conditions on the data that this cluster writes. It visits every node of the
 * ranges that have a condition or are stored elsewhere afterwards, and no other.
 */
export function zoneFit(state: State, table: ZoneTable): ZoneFit {
  const implied = new Set([...state.fixed, ...table.roots(state.regions)]);
  const ranges = planChange(state.zones, table, state.regions);
  const roots = new Set(ranges.map(({ path }) => path));
  const misfits: ZoneViolation[] = [];
  const sizes = ranges.flatMap((range) => {
    if (!concernsData(range) || !range.writers.includes(state.cluster)) return [];
    const { path, before, after } = range;
    const size = { path, nodes: 0, bytes: 0, roots: [] as UsedRoot[] };
    const open = nodesAt(state, path).filter((it) => it.path === path || !roots.has(it.path));
    for (const node of open) {
      const isInside =
        state.zones.ownership(node.path).zone === before.zone &&
        table.ownership(node.path).zone === after.zone;
      if (!isInside) continue;
      node.children?.visit(undefined, (child) => open.push(child) > 0);
      if (isImplied(node, implied) && node.mode !== "value") {
        size.roots.push(...usedRoot(node));
        continue;
      }
      size.nodes += 1;
      size.bytes += node.dataLength;
      const reason = misfits.length < violationsMax ? reasonOf(state, range, node) : undefined;
      if (reason !== undefined) misfits.push({ path: node.path, reason });
    }
    const used = [path, ...size.roots.map((it) => it.path)].map((it) => usedIndexAt(state, it));
    return { ...size, usedIndex: Math.max(...used) };
  });
  const unfit =
    misfits.length > 0
      ? misfits
      : [...unfitRoots(state, implied), ...partedChildren(state, table, implied)];
  return { misfits: unfit.slice(0, violationsMax).map((it) => withoutKey(state, it)), sizes };
}

/**
 * A caller that may change zones need not be one that may read a closed root, and its verdict
 * passes through other clusters. So it names only the root. A reason may quote a key or its value.
 */
function withoutKey({ stores }: State, misfit: ZoneViolation): ZoneViolation {
  const root = stores.guard?.closedAround(misfit.path);
  if (root === undefined) return misfit;
  const hidden = "its keys do not fit the new zone, and etcd's authentication hides which";
  return { path: root, reason: misfit.reason === unmoved ? unmoved : hidden };
}

/** The nodes in a template's place that would vanish from the list of their parent's children. */
function partedChildren(
  state: State,
  table: ZoneTable,
  implied: ReadonlySet<string>,
): readonly ZoneViolation[] {
  return partedTemplates(state.zones, table).flatMap((prefix) => {
    const reason =
      `it is in ${prefix}, and would have another home than its parent: ` +
      "give it a zone of its own first, or delete it";
    const unlisted = nodesAt(state, prefix).filter(({ path }) => !implied.has(path));
    return unlisted.map(({ path }) => ({ path, reason }));
  });
}

/** A node that a table implies lasts as long as its zone. A container merely stays empty then. */
function unfitRoots(state: State, implied: ReadonlySet<string>): readonly ZoneViolation[] {
  return [...implied].flatMap((path) => {
    const node = state.fixed.has(path) ? undefined : state.nodes.get(path);
    if (node === undefined || state.zones.ownership(path).cluster !== state.cluster) return [];
    const isExpiring = node.owner !== undefined || node.ttlMs > 0;
    if (!isExpiring && (node.mode !== "value" || node.dataLength > 0)) return [];
    const harm = isExpiring ? "it would outlast its session or TTL" : "the empty key would vanish";
    return { path, reason: `${harm} as the root of a zone: delete it first` };
  });
}

function usedRoot(node: Znode): readonly UsedRoot[] {
  if (rootNumbers.every((key) => node[key] === 0)) return [];
  const { nextSequence, ...stat } = numbersOf(node);
  return [{ path: node.path, stat, nextSequence, isGuarded: node.acl !== undefined }];
}

/** The last index at which a path, or a child of it, can have come or gone. */
function usedIndexAt({ nodes }: State, start: string): number {
  let index = 0;
  for (let path = start; ; path = parentOf(path)) {
    const { czxid = 0, pzxid = 0 } = nodes.get(path) ?? {};
    index = Math.max(index, czxid, pzxid);
    if (czxid > 0 || path === "/") return index;
  }
}

/** The nodes at a prefix. A template stands for the regions, and for `limit` other names. */
export function nodesAt(
  { nodes, regions }: State,
  prefix: string,
  limit: number = Infinity,
): Znode[] {
  const place = `${prefix}/`.indexOf(`/${regionTemplate}/`);
  const parent = place === -1 ? undefined : nodes.get(prefix.slice(0, place) || "/");
  const names = parent ? pageOfNames(parent, { limit }, nodes.leaves).names : [];
  const paths = expandPrefix(prefix, [...new Set([...regions, ...names])]);
  return paths.flatMap((path) => nodes.get(path) ?? []);
}

/** Whether a node is no data: a table requires it, and it has neither a value nor a session. */
export function isImplied(
  { path, dataLength, owner }: Znode,
  implied: ReadonlySet<string>,
): boolean {
  return dataLength === 0 && owner === undefined && implied.has(path);
}

/** Whether a node is among the tables that a region copies to a new global tier. */
export function isHandedOver({ path }: Znode, to: string | undefined): boolean {
  return to === globalCluster && isWithin(path, tablesPath);
}

function reasonOf(
  state: State,
  { path, condition, before, after, writers }: ChangedRange,
  node: Znode,
): string | undefined {
  switch (condition) {
    case undefined:
      return undefined;
    case "unmoved":
      return isHandedOver(node, after.cluster) ? undefined : unmoved;
    case "purged":
      return (
        `the data is only in ${writers.join(", ")}, and would be purged: ` +
        "first add the new regions to the residency, then remove the old ones"
      );
    case "reread":
      return (
        unfitData(after.zone.conflict, node.data) ??
        misreadingOf(before, node) ??
        (layoutOf(before.zone) === "spread" && node.path !== path
          ? hiddenPart(state, after, node)
          : undefined)
      );
  }
}

/** What a node of an eventual zone would lose under a conflict policy of another kind. */
function misreadingOf({ cluster, zone }: Ownership, node: Znode): string | undefined {
  if (cluster !== undefined) return undefined;
  if (keepsSiblings(zone.conflict) && node.merged && concurrentValues(zone, node.merged).length > 1)
    return "all but one of its siblings would be lost: resolve them first";
  const misread = node.dataLength === 0 ? undefined : misreadings[zone.conflict];
  return misread && `${misread} under another conflict policy: delete it, or keep this one`;
}

/**
 * Why a child of a spread counter, set or map must not stay: the new policy's readers look only at
 * its parent.
 */
function hiddenPart({ regions }: State, { zone }: Ownership, node: Znode): string | undefined {
  const { conflict } = zone;
  if (node.dataLength === 0 || !typedPolicies.has(conflict)) return undefined;
  if (conflict === "map") return hiddenField(node);
  const part = { path: node.path, text: utf8Text(node.data) };
  if (!isNamedAsPart(conflict, part, regions)) return undefined;
  const whole = `the ${conflict} at ${parentOf(node.path)}`;
  return `${whole} would lose it under the policy ${conflict}: delete it, or keep this policy`;
}

/** A field looks like any JSON document, so only a value in its parent shows that it is none. */
function hiddenField(node: Znode): string | undefined {
  const { parent } = node;
  // The parent of documents is none itself, or each of its ancestors would need a value too.
  const isBareParent = node.numChildren > 0 && utf8Text(node.data) === "{}";
  if (parent === undefined || isBareParent || !hasNoValue(parent)) return undefined;
  return (
    `a replicated map at ${parent.path} would lose it under the policy map: delete it, or keep ` +
    `this policy. If it is a document of its own, run ${markingOf("map", parent.path)}`
  );
}
