import type { FleetStatus, NodeView, SessionList, SessionView } from "@meridian/admin";
import { nearest } from "@meridian/input";

import type { Output } from "../command/options.ts";
import { channelOpener } from "../connection/certificates.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { fittingTable, terminalWidth, type Column } from "../output/fitting-table.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { variable } from "../text/empty-values.ts";
import { lookAtFleet, withChannel } from "./fleet.ts";

/** Options that select the clusters whose sessions are listed. */
export interface SessionsChoice extends PlatformChoice {
  /**
   * The cluster to list: a group or a region. Defaults to the region that the caller specified, or
   * else all clusters.
   */
  readonly cluster?: string | undefined;
}

const columns: readonly Column<SessionView>[] = [
  { head: "SESSION", cell: ({ session }) => session },
  { head: "CLUSTER", cell: ({ cluster }) => cluster, expendable: 3 },
  { head: "TIMEOUT", cell: ({ timeoutMs }) => `${timeoutMs} ms`, expendable: 6 },
  { head: "SILENT", cell: ({ silentMs }) => silentText(silentMs), expendable: 4 },
  { head: "EPHEMERALS", cell: ({ ephemerals }) => ephemerals, expendable: 2 },
  { head: "SEQUENCE", cell: ({ writes }) => writes, expendable: 8 },
  { head: "NODE", cell: ({ connection }) => connection?.node ?? "none" },
  { head: "CLIENT", cell: ({ connection }) => connection?.address ?? "" },
  { head: "CLIENT REGION", cell: ({ connection }) => connection?.region ?? "", expendable: 7 },
  { head: "WATCHES", cell: ({ connection }) => connection?.watches ?? "", expendable: 5 },
];
const nodeHead = ["CLUSTER", "NODE (* leads)", "SESSIONS", "WATCHES", "CONNECTIONS"];

/** Deadline for fetching one page from one node. */
const answerMsMax = 3_000;
/** Deadline for ending a session, which is a replicated write. */
const endMsMax = 15_000;

/**
 * `meridian sessions`: lists sessions and their clients, then per-node counts. Watches without a
 * session appear only in the counts. Exits with code 8 (partial) if some nodes do not respond.
 */
export async function sessions(choice: SessionsChoice, output: Output): Promise<ExitCode> {
  const { list, nodes } = await look(choice);
  if (list.refusal !== undefined) throw list.refusal;
  const served = nodes.flatMap(({ node, status: state }) => {
    if (state === undefined) return [];
    const { cluster, watches, connections, sessions: count } = state;
    return [
      { cluster, node, leads: state.state === "leader", sessions: count, watches, connections },
    ];
  });
  const silent = nodes.filter(({ status }) => status === undefined).map(({ node }) => node);
  const unreachable = [...new Set([...silent, ...list.unreachable])];
  if (output === "json") {
    await printJson({ sessions: list.sessions.map(jsonOf), nodes: served, unreachable });
  } else {
    const rows = served.map(({ cluster, node, leads, sessions: count, watches, connections }) => {
      return [cluster, leads ? `${node} *` : node, count, watches, connections];
    });
    const clients = fittingTable(columns, list.sessions, terminalWidth());
    await print(`${clients}\n${table(nodeHead, rows)}`);
    for (const node of unreachable) {
      note(`${node} is not responding: its clients are not listed`);
    }
  }
  return unreachable.length === 0 ? exitCodes.ok : exitCodes.partial;
}

/**
 * `meridian sessions end`: ends a session, releasing its ephemeral nodes, locks and candidacies.
 */
export async function end(
  session: number,
  choice: SessionsChoice,
  output: Output,
): Promise<ExitCode> {
  const { list, nodes } = await look(choice);
  const found = list.sessions.filter((each) => each.session === session);
  const [only, ...others] = found;
  if (only === undefined) {
    const message =
      `session ${session} not found in any reachable cluster: ` + "it has ended or never existed";
    throw new CommandError(exitCodes.noNode, "SESSION_EXPIRED", message);
  }
  if (others.length > 0) {
    const names = found.map(({ cluster }) => cluster).join(", ");
    throw usageError(`session ${session} exists in ${names}; select one with --cluster`);
  }
  const { cluster, connection } = only;
  const fit = nodes.filter((node) => node.cluster === cluster && node.status !== undefined);
  const members = fit.filter(({ role }) => role !== "edge" && role !== "witness");
  const at = members.find(({ status }) => status?.state === "leader") ?? members[0];
  const { ended } = await withChannel(at?.address ?? "", (channel) =>
    channel.endSession({ sessionId: session }, { deadlineMs: endMsMax }),
  );
  if (output === "json") await printJson({ session, cluster, ended });
  else {
    const whose = connection === undefined ? "" : ` of ${connection.address}`;
    await print(`session ${session}${whose} ${ended ? "ended" : "had already ended"}\n`);
  }
  return exitCodes.ok;
}

/** The timeouts of the open sessions and leases of all clusters that respond, by id. */
export async function sessionTimeouts(
  choice: SessionsChoice,
): Promise<ReadonlyMap<number, number>> {
  const { list } = await look({ ...choice, cluster: "" });
  if (list.refusal !== undefined) throw list.refusal;
  return new Map(list.sessions.map(({ session, timeoutMs }) => [session, timeoutMs]));
}

async function look(
  choice: SessionsChoice,
): Promise<{ readonly list: SessionList; readonly nodes: readonly NodeView[] }> {
  const [{ listSessions }, openChannel] = await Promise.all([
    import("@meridian/admin"),
    channelOpener(),
  ]);
  const nodes = chosen(choice, await lookAtFleet(choice));
  return { list: await listSessions(nodes, { openChannel, deadlineMs: answerMsMax }), nodes };
}

function chosen(choice: SessionsChoice, { nodes }: FleetStatus): readonly NodeView[] {
  const named = choice.cluster ?? choice.region ?? variable("MERIDIAN_REGION") ?? "";
  if (named === "") return nodes;
  const found = nodes.filter(({ cluster }) => cluster === named);
  if (found.length > 0) return found;
  const clusters = [...new Set(nodes.map(({ cluster }) => cluster))];
  const guess = nearest(named, clusters);
  const tail =
    guess === undefined ? `available clusters: ${clusters.join(", ")}` : `did you mean ${guess}?`;
  throw usageError(`unknown cluster ${named}; ${tail}`);
}

function jsonOf({ connection, silentMs, ...session }: SessionView): object {
  return { ...session, silentMs: silentMs ?? null, connection: connection ?? null };
}

function silentText(ms: SessionView["silentMs"]): string {
  return ms === undefined ? "unknown" : `${ms} ms`;
}
