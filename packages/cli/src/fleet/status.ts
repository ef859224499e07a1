import type {
  ClusterHealth,
  ClusterStatus,
  FleetHealth,
  FleetStatus,
  NodeView,
} from "@meridian/admin";
import { counted } from "@meridian/input";

import type { Output } from "../command/options.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { fittingTable, terminalWidth, type Column } from "../output/fitting-table.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { wrapped } from "../plan/paragraphs.ts";
import { backendTable } from "./backend-table.ts";
import { backupTable } from "./backup-table.ts";
import { lookAtFleet } from "./fleet.ts";
import { plainStoresLine, storesTable } from "./store-health.ts";

/** Options for `status`. */
export interface StatusChoice extends PlatformChoice {
  /** Lists every node, regardless of the size of the fleet. */
  readonly nodes?: boolean | undefined;
  /** Lists the backup of every zone and store, regardless of their number. */
  readonly backups?: boolean | undefined;
  /** Lists every store, regardless of their number. */
  readonly stores?: boolean | undefined;
}

/** Maximum number of nodes listed without `--nodes`, so that the output fits on a screen. */
const listedMax = 8;
/** Maximum number of problems described. The rest are only counted. */
const problemsMax = 8;

type ClusterRow = ClusterStatus & { readonly health: ClusterHealth };

const verdictWords = { good: "yes", bad: "no", unknown: "not known" } as const;

const clusterColumns: readonly Column<ClusterRow>[] = [
  { head: "CLUSTER", cell: ({ name }) => name },
  { head: "LEADER", cell: leaderOf },
  { head: "IN REGION", cell: (row) => (row.health.leader ? row.leaderRegion : ""), expendable: 1 },
  { head: "TERM", cell: reported("term"), expendable: 4 },
  { head: "COMMITTED", cell: reported("commitIndex"), expendable: 3 },
  { head: "UP", cell: upOf },
  { head: "SESSIONS", cell: reported("sessions"), expendable: 2 },
  { head: "WRITABLE", cell: ({ health }) => verdictWords[health.verdict] },
];

const nodeColumns: readonly Column<NodeView>[] = [
  { head: "NODE", cell: ({ node }) => node },
  { head: "REGION", cell: ({ region }) => region, expendable: 5 },
  { head: "ROLE", cell: ({ role }) => role, expendable: 1 },
  { head: "STATE", cell: stateOf },
  { head: "TERM", cell: ({ status: said }) => said?.term ?? "", expendable: 8 },
  { head: "LEADER", cell: ({ status: said }) => said?.leader ?? "", expendable: 7 },
  { head: "APPLIED", cell: ({ status: said }) => said?.appliedIndex ?? "", expendable: 4 },
  { head: "MIRRORS", cell: ({ status: said }) => mirrorsOf(said?.mirrors ?? []), expendable: 3 },
  { head: "MEMORY", cell: memoryOf, expendable: 6 },
  { head: "VERSION", cell: ({ status: said }) => said?.version ?? "", expendable: 1.5 },
  { head: "ADDRESS", cell: ({ address }) => address, expendable: 2 },
];

/**
 * `meridian status`: prints the findings of the health model on stderr, then the clusters, their
 * backends, the nodes if there are few or `--nodes` is set, the stores and the backups.
 * Exits with code 3 (unavailable) if all nodes respond but a cluster refuses writes, and with code
 * 8 (partial) if anything else is wrong or not known.
 */
export async function status(choice: StatusChoice, output: Output): Promise<ExitCode> {
  const fleet = await lookAtFleet(choice, { isPatient: true, withStores: true });
  const { nodes, clusters, failoverReady, unreachable } = fleet;
  const { backendRoots, fleetHealth } = await import("@meridian/admin");
  const { backups, stores, ...health } = fleetHealth(fleet);
  const problems = health.findings.map(({ text }) => text);
  const backends = backendRoots(fleet);
  const exitCode = exitCodeOf(health, fleet);
  if (output === "json") {
    const summary = { clusters, failoverReady, unreachable, problems, backends, health };
    await printJson({
      nodes: nodes.map(jsonOf),
      ...summary,
      backups: backups ?? null,
      stores: stores ?? null,
    });
    return exitCode;
  }
  for (const problem of problems.slice(0, problemsMax)) note(problem);
  if (problems.length > problemsMax)
    note(`and ${counted(problems.length - problemsMax, "problem")} more; -o json lists all`);
  const width = terminalWidth();
  const rows = health.clusters.flatMap((judged) => {
    const cluster = clusters[judged.name];
    return cluster === undefined ? [] : [{ ...cluster, health: judged }];
  });
  await print(fittingTable(clusterColumns, rows, width));
  if (backends.length > 0) await print(`\n${backendTable(backends, width)}`);
  if (choice.nodes === true || nodes.length <= listedMax) {
    await print(`\n${fittingTable(nodeColumnsOf(fleet), nodes, width)}`);
  } else {
    const up = nodes.length - unreachable.length;
    await print(`\n${up} of ${nodes.length} nodes are responding; use --nodes to list them\n`);
  }
  if (stores?.length)
    await print(
      `\n${storesTable(stores, choice.stores === true, width)}${plainStoresLine(stores)}`,
    );
  await print(`\n${backupTable(backups, choice.backups === true, width)}`);
  if (health.failover !== undefined && backups !== undefined) await print("\n");
  await printFailovers(health, width);
  return exitCode;
}

/** A platform of one cluster has no mirrors, and so needs no column for them. */
function nodeColumnsOf({ clusters, nodes }: FleetStatus): readonly Column<NodeView>[] {
  const isAlone =
    Object.keys(clusters).length === 1 && nodes.every((it) => !it.status?.mirrors.length);
  return isAlone ? nodeColumns.filter(({ head }) => head !== "MIRRORS") : nodeColumns;
}

async function printFailovers(health: FleetHealth, width: number | undefined): Promise<void> {
  const failovers = {
    ...(health.failover && { global: health.failover }),
    ...health.groupFailovers,
  };
  for (const [name, { verdict, reason, stops }] of Object.entries(failovers)) {
    const remark = stops === undefined ? reason : `but ${stops.join(", ")} would stop`;
    const isKnown = remark === "" || health.findings.some(({ text }) => text === remark);
    const why = isKnown ? "" : ` (${remark})`;
    const answer = `ready to lose the ${name} leader's region: ${verdictWords[verdict]}${why}`;
    await print(wrapped(answer, width, "  "));
  }
}

function exitCodeOf({ clusters, findings }: FleetHealth, { unreachable }: FleetStatus): ExitCode {
  const isRefusing = clusters.some(({ verdict }) => verdict === "bad");
  if (isRefusing && unreachable.length === 0) return exitCodes.unavailable;
  return findings.every(({ isNotice }) => isNotice) ? exitCodes.ok : exitCodes.partial;
}

/**
 * `meridian lag`: shows the age of each node's mirrors, and how far members trail their leaders.
 */
export async function lag(choice: PlatformChoice, output: Output): Promise<ExitCode> {
  const { nodes, unreachable } = await lookAtFleet(choice);
  const mirrors = nodes.flatMap(({ node, status: state }) =>
    (state?.mirrors ?? []).map((mirror) => ({ node, ...mirror })),
  );
  const members = (await import("@meridian/admin")).memberLags(nodes);
  if (output === "json") await printJson({ mirrors, members, unreachable });
  else {
    const mirrorRows = mirrors.map(({ node, origin, index, stalenessMs, connected }) => {
      return [node, origin, index, ageText(stalenessMs), connected ? "up" : "down"];
    });
    await print(table(["MIRROR AT", "OF", "INDEX", "MAX AGE", "STREAM"], mirrorRows));
    const memberRows = members.map(({ cluster, node, matchIndex, behind, state, active }) => {
      return [cluster, node, matchIndex, behind, state, active ? "yes" : "no"];
    });
    await print("\n");
    await print(table(["CLUSTER", "MEMBER", "DURABLE", "BEHIND", "MODE", "ACTIVE"], memberRows));
  }
  return unreachable.length === 0 ? exitCodes.ok : exitCodes.partial;
}

function jsonOf({ status: state, error, ...node }: NodeView): object {
  const failure = error === undefined ? {} : { error: error.description };
  // All members of a cluster repeat its backups, and all nodes the stores.
  const repeated = { backups: undefined, stores: undefined };
  return { ...node, reachable: state !== undefined, ...state, ...repeated, ...failure };
}

function leaderOf({ health }: ClusterRow): string {
  return health.leader || (health.verdict === "unknown" ? verdictWords.unknown : "none");
}

/** Returns a cell for a figure that exists only if a member responded. */
function reported(key: "term" | "commitIndex" | "sessions"): Column<ClusterRow>["cell"] {
  return (row) => (row.members.some(({ isReachable }) => isReachable) ? row[key] : "-");
}

function upOf({ members }: ClusterStatus): string {
  return `${members.filter(({ isReachable }) => isReachable).length} of ${members.length}`;
}

function stateOf({ status: said }: NodeView): string {
  if (said === undefined) return "no response";
  const { state, partitionState, admission } = said;
  const partition = ["", "CONNECTED"].includes(partitionState) ? "" : ` ${partitionState}`;
  return `${state}${partition}${admission === "" ? "" : ` (${admission})`}`;
}

function memoryOf({ status: said }: NodeView): string {
  return said === undefined ? "" : `${Math.round(said.memoryBytes / 1e6)} MB`;
}

function mirrorsOf(
  mirrors: readonly { readonly stalenessMs: number; readonly connected: boolean }[],
): string {
  if (mirrors.length === 0) return "";
  const oldestMs = Math.max(...mirrors.map(({ stalenessMs }) => stalenessMs));
  const down = mirrors.filter(({ connected }) => !connected).length;
  return `${ageText(oldestMs)}${down === 0 ? "" : `, ${down} down`}`;
}

/**
 * Formats a mirror's age. An age of over a day is shown as "unknown", because it means that the
 * node has never heard from the origin.
 */
function ageText(ms: number): string {
  return ms > 86_400_000 ? "unknown" : `${ms} ms`;
}
