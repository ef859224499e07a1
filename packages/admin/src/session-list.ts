import type { ChannelCallOptions } from "@meridian/client";
import {
  type Encodable,
  type ISessionsRequest,
  type ISessionsResponse,
  type ISessionStatus,
  MeridianError,
} from "@meridian/wire";
import type { NodeView } from "./node-view.ts";

/** A connection for listing one node's sessions. */
export interface SessionsChannel {
  sessions(
    request: Encodable<ISessionsRequest>,
    options?: ChannelCallOptions,
  ): Promise<ISessionsResponse>;
  close(): unknown;
}

/** Options for `listSessions`. */
export interface SessionListOptions {
  /** Opens a channel to `host:port`. It is closed after the query, even on failure. */
  openChannel(address: string): SessionsChannel;
  /** Deadline per page. Nodes are queried in parallel. Defaults to 2 s. */
  readonly deadlineMs?: number | undefined;
}

/** A session, aggregated from the responses of its cluster's members. */
export interface SessionView {
  readonly cluster: string;
  readonly session: number;
  readonly timeoutMs: number;
  /** Time since the leader last heard from the session, or undefined if no leader responded. */
  readonly silentMs: number | undefined;
  /** Number of ephemeral nodes that the session owns. */
  readonly ephemerals: number;
  /** Sequence number of the last applied write. A door skips numbers when its client reconnects. */
  readonly writes: number;
  /** The client's connection, or undefined if no reachable member reports one. */
  readonly connection: SessionConnection | undefined;
}

/** The connection of a session's client. */
interface SessionConnection {
  /** Node that serves the connection. */
  readonly node: string;
  /** Region that the client reports, or "" if it reports none. */
  readonly region: string;
  /** The client's address, as host:port. */
  readonly address: string;
  /** Number of watches on this connection. The client may have others outside the session. */
  readonly watches: number;
}

/** The result of `listSessions`. */
export interface SessionList {
  /** The sessions, sorted by cluster and then by id. */
  readonly sessions: readonly SessionView[];
  /** Members that did not respond. Their connections are missing from the list. */
  readonly unreachable: readonly string[];
  /** The permission error, if any member denied the caller access to its sessions. */
  readonly refusal?: Error | undefined;
}

const deadlineMs = 2_000;
const pageMax = 1_000;
/** Maximum number of pages fetched from one node, so that the listing always terminates. */
const pagesMax = 200;

/**
 * Lists the sessions in the clusters of the given nodes. Queries every member that stores a tree,
 * because each member knows only its own connections and only the leader tracks liveness.
 */
export async function listSessions(
  nodes: readonly NodeView[],
  options: SessionListOptions,
): Promise<SessionList> {
  const members = nodes.filter(({ role }) => role !== "edge" && role !== "witness");
  const told = await Promise.all(members.map((member) => ask(member, options)));
  const clusters = [...new Set(members.map(({ cluster }) => cluster))];
  return {
    sessions: clusters.flatMap((cluster) => {
      return joined(
        cluster,
        told.filter((tale) => tale.member.cluster === cluster),
      );
    }),
    unreachable: told.flatMap(({ member, pages }) => (pages === undefined ? [member.node] : [])),
    refusal: told.find(({ refusal }) => refusal !== undefined)?.refusal,
  };
}

interface Tale {
  readonly member: NodeView;
  /** The pages of sessions, or undefined if the node did not respond. */
  readonly pages: readonly ISessionsResponse[] | undefined;
  readonly refusal?: Error | undefined;
}

async function ask(member: NodeView, options: SessionListOptions): Promise<Tale> {
  if (member.status === undefined) return { member, pages: undefined };
  const channel = options.openChannel(member.address);
  const pages: ISessionsResponse[] = [];
  try {
    for (let after = 0; pages.length < pagesMax;) {
      const limit = { deadlineMs: options.deadlineMs ?? deadlineMs };
      const page = await channel.sessions({ after, limit: pageMax }, limit);
      pages.push(page);
      const last = page.sessions.at(-1);
      if (!page.more || last === undefined) break;
      after = last.sessionId;
    }
    return { member, pages };
  } catch (error) {
    return { member, pages: undefined, refusal: refusalIn(error) };
  } finally {
    await channel.close();
  }
}

/** Returns `error` if it is PERMISSION_DENIED, otherwise undefined. */
export function refusalIn(error: unknown): Error | undefined {
  const isRefusal = error instanceof MeridianError && error.code === "PERMISSION_DENIED";
  return isRefusal ? error : undefined;
}

/** Takes the sessions from the most up-to-date member, and their connections from all members. */
function joined(cluster: string, tales: readonly Tale[]): readonly SessionView[] {
  const answered = tales.flatMap(({ member, pages = [] }) => {
    const [first] = pages;
    if (first === undefined) return [];
    const { leads, appliedIndex } = first;
    const sessions = pages.flatMap((page) => page.sessions);
    return [{ node: member.node, leads, appliedIndex, sessions }];
  });
  const leads = answered.find((answer) => answer.leads);
  const newest = leads ?? answered.toSorted((a, b) => b.appliedIndex - a.appliedIndex)[0];
  const connections = new Map<number, SessionConnection>();
  for (const { node, sessions } of answered) {
    for (const { sessionId, connection } of sessions) {
      if (connection !== undefined) connections.set(sessionId, { node, ...connection });
    }
  }
  const view = (status: ISessionStatus): SessionView => ({
    cluster,
    session: status.sessionId,
    timeoutMs: status.timeoutMs,
    silentMs: leads === undefined ? undefined : status.silentMs,
    ephemerals: status.ephemerals,
    writes: status.appliedSequence,
    connection: connections.get(status.sessionId),
  });
  return (newest?.sessions ?? []).map(view);
}
