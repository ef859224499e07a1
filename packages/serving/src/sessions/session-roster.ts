import type { Caller } from "@meridian/transport";
import type { Session, Tree } from "@meridian/tree";
import {
  type Encodable,
  type IEndSessionRequest,
  type IEndSessionResponse,
  type ISessionsRequest,
  type ISessionsResponse,
  type ISessionStatus,
  MeridianError,
} from "@meridian/wire";
import type { Clock } from "../clock.ts";
import type { Log } from "../log.ts";
import { awaitAcknowledged } from "../reads/leader-view.ts";
import type { ServingNode } from "../serving-node.ts";
import type { SessionService } from "./session-service.ts";

/** The dependencies of `SessionRoster`. */
export interface RosterMember extends Pick<ServingNode, "isOvertaken" | "barrier" | "place"> {
  readonly tree: Tree;
  readonly sessions: SessionService;
  readonly leader: string | undefined;
  /** Milliseconds since the leader last saw activity on a session. */
  silenceMs(session: number): number;
}

/** Maximum number of sessions in one response. */
const pageMax = 1_000;

/**
 * Lets operators list and end a cluster's sessions. The tree has every session, but only the member
 * that a client is connected to has the connection details, and only the leader knows how long the
 * session has been idle.
 */
export class SessionRoster {
  readonly #member: RosterMember;
  readonly #log: Log;
  readonly #clock: Clock;

  constructor(member: RosterMember, log: Log, clock: Clock) {
    this.#clock = clock;
    this.#member = member;
    this.#log = log;
  }

  /** A page of sessions, in ascending order of id. */
  async list({ after, limit }: ISessionsRequest): Promise<Encodable<ISessionsResponse>> {
    await awaitAcknowledged(this.#member, this.#clock);
    const { tree } = this.#member;
    const ids: number[] = [];
    for (const { id } of tree.sessions()) if (id > after) ids.push(id);
    ids.sort((a, b) => a - b);
    const count = limit === 0 ? pageMax : Math.min(limit, pageMax);
    const page = ids.slice(0, count).flatMap((id) => tree.session(id) ?? []);
    return {
      sessions: page.map((session) => this.#statusOf(session)),
      more: ids.length > count,
      appliedIndex: tree.appliedIndex,
      leads: this.#leads,
    };
  }

  /**
   * Ends a session through the log; any member can serve this.
   * @throws {MeridianError} UNKNOWN if the outcome does not arrive in time, or NOT_LEADER.
   */
  async end(
    { sessionId }: IEndSessionRequest,
    caller: Caller,
  ): Promise<Encodable<IEndSessionResponse>> {
    const { place, sessions } = this.#member;
    const outcome = await sessions.end(sessionId);
    const { address: by } = caller;
    const ended = outcome.kind === "applied" && outcome.applied.endedSessions.includes(sessionId);
    const fields = { audit: "end-session", by, session: sessionId, cluster: place.cluster };
    this.#log.info(
      { ...fields, outcome: outcome.kind, ended },
      "an operator requested the end of a session",
    );
    if (outcome.kind === "applied") return { ended };
    if (outcome.kind === "unavailable") {
      const message = `cluster ${place.cluster} has no leader that ${place.node} can reach`;
      throw new MeridianError("NOT_LEADER", `${message}: nothing was done`);
    }
    const message = `the request to end session ${sessionId} timed out; its outcome is unknown`;
    throw new MeridianError("UNKNOWN", `${message}: list the sessions, then retry if needed`);
  }

  get #leads(): boolean {
    return this.#member.leader === this.#member.place.node;
  }

  #statusOf({ id, timeoutMs, appliedSequence, ephemerals }: Session): Encodable<ISessionStatus> {
    const { sessions } = this.#member;
    return {
      sessionId: id,
      timeoutMs,
      appliedSequence,
      ephemerals: ephemerals.size,
      silentMs: this.#leads ? Math.floor(this.#member.silenceMs(id)) : 0,
      connection: sessions.connectionOf(id),
    };
  }
}
