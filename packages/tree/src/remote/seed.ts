import {
  type EdgeConsumer,
  isWithin,
  mayCopy,
  mayHold,
  type Ownership,
  zonesPath,
} from "@meridian/zones";
import type { Change } from "../change.ts";
import type { ZnodeView } from "../nodes/node-view.ts";
import type { State } from "../state.ts";
import { selectedBy, type ZoneSelection } from "../groups/holding.ts";
import { isAccountsPath } from "../values/versioned-roots.ts";

/** The part of the tree that a consumer starts from. */
export interface SeedFilter {
  /** Whether the seed is limited to nodes that this cluster owns, and the eventual zones. */
  readonly ownOnly: boolean;
  /** Limits the seed to paths at or below these prefixes; empty means all. */
  readonly prefixes: readonly string[];
  /** Limits the seed to the zones that a consuming cluster stores. */
  readonly selection?: ZoneSelection | undefined;
  /** Limits the seed to data allowed in this region. Unlimited by default. */
  readonly region?: string;
  /** Limits the seed to data that this edge may copy. Absent unless the consumer is an edge. */
  readonly edge?: EdgeConsumer | undefined;
}

/** The nodes in a range of paths, in tree order. */
export interface SeedRange {
  /** Exclusive start of the range, or "" for no lower bound. */
  readonly afterPath: string;
  /** Inclusive end of the range, or "" for no upper bound. */
  readonly toPath: string;
  readonly nodes: readonly Change[];
  readonly last: boolean;
}

/**
 * Number of nodes examined per range. This takes a few milliseconds, even if few pass the filter.
 */
const scannedMax = 10_000;

type Passes = (path: string) => boolean;

/**
 * Yields the current state in ranges of about `bytesMax`, read while the tree continues to change.
 * The first range contains the zone table, because the consumer needs it to interpret the others.
 * The tombstones of eventual zones follow the nodes, in ranges that cover no paths. Throws a
 * `ViewLostError` if the ranges are read too slowly.
 */
export function seedRanges(
  state: State,
  filter: SeedFilter,
  bytesMax: number,
): Generator<SeedRange, undefined> {
  // Capture these values now, because a generator runs nothing before its first `next`.
  const { zones, cluster, holding, leftovers } = state;
  const isWanted = passing(
    (path) => {
      const owner = zones.ownership(path).cluster;
      return owner === undefined ? !holding.isGroup : owner === cluster;
    },
    permittedBy(state, filter),
    filter,
  );
  // No later change would delete the leftovers at the consumer.
  const passes: Passes =
    leftovers.length === 0
      ? isWanted
      : (path) => isWanted(path) && !leftovers.some((root) => path.startsWith(`${root}/`));
  const table = state.nodes.get(zonesPath);
  const head = table !== undefined && passes(zonesPath) ? [table.change("created")] : [];
  const tombstones = [...state.eventual.tombstones()];
  return ranges(state.nodes.view(), head, tombstones, passes, bytesMax);
}

function* ranges(
  view: ZnodeView,
  head: readonly Change[],
  tombstones: readonly Change[],
  passes: Passes,
  bytesMax: number,
): Generator<SeedRange, undefined> {
  try {
    const root = view.read({ recordsMax: 1, bytesMax, scannedMax: 1 }, passes);
    const nodes = [...root.records.map(({ change }) => change), ...head];
    yield { afterPath: "", toPath: "/", nodes, last: false };
    const bounds = { recordsMax: Infinity, bytesMax, scannedMax };
    let afterPath = "/";
    do {
      const { records, upTo = "" } = view.read(bounds, passes);
      const changes = records.map(({ change }) => change);
      yield { afterPath, toPath: upTo, nodes: changes, last: false };
      afterPath = upTo;
    } while (!view.ended);
    yield* buried(
      tombstones.filter(({ path }) => passes(path)),
      bytesMax,
    );
  } finally {
    view.end();
  }
  return undefined;
}

/**
 * Yields tombstones in ranges that cover no paths. The last range is always yielded, even if it is
 * empty.
 */
function* buried(tombstones: readonly Change[], bytesMax: number): Generator<SeedRange, undefined> {
  const nowhere = { afterPath: "/", toPath: "/" };
  let nodes: Change[] = [];
  let bytes = 0;
  for (const change of tombstones) {
    if (bytes >= bytesMax) {
      yield { ...nowhere, nodes, last: false };
      nodes = [];
      bytes = 0;
    }
    nodes.push(change);
    bytes += 256 + change.path.length;
  }
  yield { ...nowhere, nodes, last: true };
  return undefined;
}

/**
 * Whether the consumer may receive a path under the current zone table. A snapshot may run for
 * minutes, and must not send data that was restricted in the meantime. A consumer that gains access
 * starts over.
 */
function permittedBy(state: State, { region, edge }: SeedFilter): Passes {
  return (path) => {
    const { zones } = state;
    const within = zones.isRestricted ? region : undefined;
    const copying = zones.sparesEdges ? edge : undefined;
    if (within === undefined && copying === undefined) return true;
    const ownership = zones.ownership(path);
    if (within !== undefined && !mayHold(ownership, within)) return false;
    return copying === undefined || mayCopyToEdge(ownership, path, copying);
  };
}

/** Like `mayCopy`. An edge with a few keys of a root needs the accounts that may close it. */
export function mayCopyToEdge(ownership: Ownership, path: string, edge: EdgeConsumer): boolean {
  return mayCopy(ownership, path, isAccountsPath(path) ? {} : edge);
}

/** Whether a path is among those that a consumer has asked for; see `mayCopyToEdge`. */
export function isAsked(
  { prefixes, edge }: Pick<SeedFilter, "prefixes" | "edge">,
  path: string,
): boolean {
  if (prefixes.length === 0 || prefixes.some((prefix) => isWithin(path, prefix))) return true;
  return edge !== undefined && isAccountsPath(path);
}

function passing(isOwn: Passes, mayLeave: Passes, filter: SeedFilter): Passes {
  const { ownOnly, selection } = filter;
  const isSelected = selection && selectedBy(selection);
  return (path) => {
    if (isSelected?.(path) === false || !mayLeave(path)) return false;
    return isAsked(filter, path) && (!ownOnly || isOwn(path));
  };
}
