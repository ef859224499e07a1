import { zonesPath } from "@meridian/zones";
import type { Transaction } from "../change.ts";
import type { Operation } from "../command.ts";
import type { State } from "../state.ts";
import { type Difference, type Share, shares } from "./copies.ts";
import { differencesOf, excessOf, missingFrom, shareOf, takeSeed } from "./mirror.ts";

type SeedRemote = Extract<Operation, { kind: "seed-remote" }>;

/** What a part has made visible, and whether it has ended its copy. */
export interface TakenPart {
  readonly transactions: readonly Transaction[];
  readonly isLast: boolean;
}

/** The fewest tables in which a sealed zone leaves, is sealed again, returns and is removed. */
const tablesPerReturn = 4;

/**
 * Takes a numbered part of another cluster's snapshot, and returns what becomes visible.
 *
 * The part's differences from the tree are held back, and the last part applies them all as one
 * transaction. A share that outgrows `heldBytesMax` would take too much memory, and too long to
 * apply at once. It is applied part by part instead, and marked as torn so that no reader sees it.
 * A part that would delete too much deletes only some of that, and does not count as taken.
 */
export function takePart(state: State, timeMs: number, seed: SeedRemote): TakenPart {
  const { copies } = state;
  const { origin, incarnation, index, part = 0, heldBytesMax = 0 } = seed;
  if (part === 1) copies.abandon(origin);
  // The table cannot wait: it decides which nodes belong to the copy, and it may forbid some here.
  const table = part === 1 ? seed.nodes.filter(({ path }) => path === zonesPath) : [];
  const first = applyTable(state, timeMs, seed, table);
  const missing = missingFrom(state, seed);
  const excess = excessOf(state, seed, missing);
  const isWhole = excess.length === 0;
  const step = isWhole ? seed : { ...seed, nodes: [], last: false };
  for (const [share, difference] of differencesOf(state, step, isWhole ? missing : excess)) {
    copies.hold(origin, share, difference);
  }
  const before = copies.all.get(origin);
  const torn = shares.filter((share) => {
    if (before?.torn.includes(share) === true) return true;
    return !step.last && copies.heldBytes(origin, share) > (isWhole ? heldBytesMax : 0);
  });
  const parts = isWhole ? part : part - 1;
  copies.note({
    position: { cluster: origin, incarnation, index },
    id: parts === 0 ? "" : (seed.copy ?? ""),
    parts,
    nodes: (before?.nodes ?? 0) + step.nodes.length,
    replaces: seed.replaces === true,
    torn,
    guardsWrites: seed.guardsWrites === true,
  });
  const due = (step.last ? shares : torn).flatMap((share) => copies.release(origin, share));
  const applied = apply(state, timeMs, step, due);
  const shown = torn.length === 0 ? applied : applied.map((it) => gapped(state, it, torn));
  return { transactions: [...first, ...shown], isLast: step.last };
}

/** Describes why a numbered part does not continue the copy that has arrived, if it does not. */
export function faultOfPart({ copies }: State, seed: SeedRemote): string | undefined {
  const { origin, incarnation, index, part = 0, copy: id = "", replaces = false } = seed;
  if (part <= 1) return undefined;
  const copy = copies.all.get(origin);
  const isSame = copy?.position.incarnation === incarnation && copy.position.index === index;
  if (isSame && copy.id === id && copy.replaces === replaces && copy.parts === part - 1) {
    return undefined;
  }
  return `part ${part} does not continue the copy of ${origin}`;
}

/**
 * Applies the zone table of a copy, which may skip tables.
 *
 * Suppose a part of a zone has moved to a group, come back and lost its entry meanwhile. Neither
 * table shows that, and its writes in the group are in no stream that this cluster accepts. So on
 * a platform with groups, the other homes are copied anew, unless the tables have epochs.
 */
function applyTable(
  state: State,
  timeMs: number,
  seed: SeedRemote,
  table: readonly Difference[],
): readonly Transaction[] {
  const version = (): number => state.nodes.get(zonesPath)?.version ?? 0;
  const before = version();
  const { epoch } = state.zones.placements;
  const applied = apply(state, timeMs, seed, table);
  const { holding, zones, regionList, fixed } = state;
  if (epoch > 0 || version() - before < tablesPerReturn) return applied;
  if (!holding.isSelective && regionList.every(({ voters }) => !voters)) return applied;
  for (const root of fixed) {
    const { cluster = seed.origin } = zones.ownership(root);
    if (cluster !== seed.origin && holding.has(root)) state.copyAnew(cluster);
  }
  return applied;
}

function apply(
  state: State,
  timeMs: number,
  seed: SeedRemote,
  differences: readonly Difference[],
): readonly Transaction[] {
  if (differences.length === 0) return [];
  const { origin, incarnation } = seed;
  const nodes = differences.filter((each) => typeof each !== "string");
  const paths = differences.filter((each) => typeof each === "string");
  const missing = paths.flatMap((path) => state.nodes.get(path) ?? []);
  const draft = state.draft(state.appliedIndex, timeMs);
  takeSeed(state, draft, { ...seed, nodes }, missing);
  const source = { origin, incarnation, timeMs, index: 0 };
  return state.finish(draft, source, state.appliedIndex).transactions;
}

/** Flags the changes of torn shares, so that persistent watches end instead of reporting a part. */
function gapped(state: State, transaction: Transaction, torn: readonly Share[]): Transaction {
  const changes = transaction.changes.map((change) => {
    const isTorn = torn.includes(shareOf(state, change.path));
    return isTorn ? { ...change, skipsWrites: true as const } : change;
  });
  return { ...transaction, changes };
}
