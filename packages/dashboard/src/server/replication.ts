import type { ClusterStatus, FleetStatus } from "@meridian/admin";

/** The copy of a cluster in a region: age in ms, entries behind, round trip in ms, connected. */
export type CopyCell = readonly [
  ageMs: number,
  behind: number,
  roundTripMs: number,
  isConnected: 0 | 1,
];

/** How old each region's copies are; rows and columns in the order of their names. */
export interface CopyMatrix {
  /** The clusters that are copied. */
  readonly origins: readonly string[];
  readonly rows: readonly {
    readonly region: string;
    /** Null where nothing is known. */
    readonly cells: readonly (CopyCell | null)[];
  }[];
}

/** The data that a cluster would lose if its region failed permanently now. */
export interface ExpectedLoss {
  readonly cluster: string;
  /** Upper bound on the log entries lost, or undefined if no copy is known. */
  readonly entries: number | undefined;
  /** Upper bound on the window of lost writes, in milliseconds. */
  readonly ageMs: number | undefined;
}

/** Copies by region and origin, as the leaders of the regions know them. */
export function copyMatrix({ nodes, clusters }: FleetStatus): CopyMatrix {
  const best = new Map<string, CopyCell>();
  for (const { region, cluster, status } of nodes) {
    // An edge and a member of the global tier are in a region, but do not hold its copies.
    if (cluster !== region) continue;
    for (const mirror of status?.mirrors ?? []) {
      const { origin, index, stalenessMs, connected, roundTripMs } = mirror;
      const behind = Math.max(0, (clusters[origin]?.commitIndex ?? 0) - index);
      const key = `${region} ${origin}`;
      // The leader measures round trips; the others only have its copy.
      if (best.has(key) && status?.state !== "leader") continue;
      best.set(key, [stalenessMs, behind, roundTripMs ?? 0, connected ? 1 : 0]);
    }
  }
  const regions = [
    ...new Set(nodes.flatMap((node) => (node.cluster === node.region ? node.region : []))),
  ];
  const origins = Object.keys(clusters);
  return {
    origins,
    rows: regions.map((region) => {
      return { region, cells: origins.map((origin) => best.get(`${region} ${origin}`) ?? null) };
    }),
  };
}

/** The expected loss of each cluster. */
export function expectedLosses(
  { clusters }: FleetStatus,
  { origins, rows }: CopyMatrix,
): readonly ExpectedLoss[] {
  return Object.values(clusters).map((cluster): ExpectedLoss => {
    const { name } = cluster;
    if (isSpread(cluster)) return { cluster: name, entries: 0, ageMs: 0 };
    const column = origins.indexOf(name);
    const copies = rows.flatMap(({ cells }): readonly CopyCell[] => {
      const cell = cells[column];
      return cell === null || cell === undefined ? [] : [cell];
    });
    const newest = copies.toSorted(([a], [b]) => a - b)[0];
    return { cluster: name, entries: newest?.[1], ageMs: newest?.[0] };
  });
}

/**
 * Whether every quorum spans regions, so that two hold each acknowledged write. A quorum is a
 * majority of the voters in each of a majority of the voter groups.
 */
function isSpread({ members }: ClusterStatus): boolean {
  const voters = members.filter(
    ({ role, state }) => role !== "regional-observer" && state !== "learner",
  );
  const names = [...new Set(voters.map(({ group }) => group))];
  const groups = names.map((name) => voters.filter(({ group }) => group === name));
  const isQuorum = (region: string): boolean => {
    return isMajority(groups, (group) => isMajority(group, (voter) => voter.region === region));
  };
  return voters.length > 0 && !voters.some(({ region }) => isQuorum(region));
}

function isMajority<T>(items: readonly T[], test: (item: T) => boolean): boolean {
  return items.filter((item) => test(item)).length * 2 > items.length;
}
