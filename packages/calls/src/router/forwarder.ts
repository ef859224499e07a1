import type { PositionMap } from "@meridian/client/rules";
import {
  type Attempt,
  type Clock,
  type ClusterMember,
  type OtherClusters,
  type Principal,
  type Refusal,
  type Routed,
  type SessionService,
  silentMs,
  type TopologyNode,
  type UnaryOperation,
} from "@meridian/serving";
import { type Channel, ruleOfRequest } from "@meridian/transport";
import {
  Consistency,
  type Encodable,
  errorCodeName,
  type IForwardedCall,
  type IRequest,
  type IWriteTicket,
  MeridianError,
  type MeridianErrorCode,
} from "@meridian/wire";
import type { NodeView } from "./node-view.ts";

/** A connection with room for one more stream, until it is released. */
interface Connection {
  readonly channel: Pick<Channel, "forward" | "forwardWatch" | "passOn">;
  readonly release: () => void;
}

/** The means by which a node's router reaches other clusters. */
export interface RouterLinks {
  readonly others: Pick<OtherClusters, "call" | "view">;
  readonly topology: () => readonly TopologyNode[];
  /**
   * Clients' calls get connections of their own, so that they cannot crowd out the node's. Calls of
   * different lanes never wait for each other.
   */
  readonly connectionTo: (address: string, lane?: "renewals") => Connection;
  readonly clock: Clock;
}

/** How an operation may be sent. */
export interface Sending {
  readonly isRead: boolean;
  /** Whether the operation may be sent again although it may have been applied. */
  readonly isRepeatable: boolean;
  /** Returns the signal that aborts when the caller is gone. */
  readonly signal: () => AbortSignal;
}

/** A cluster's answer. */
export interface Reply extends Routed {
  /** Whether the refusal stands whatever the router tries next. */
  readonly isFinal?: boolean;
  /** Whether another member was sent the operation before. */
  readonly isResent?: boolean;
}

/** The hint of a refusal for a cluster that has been away for too long to wait for it. */
export const silentHint = "silent";

/** Has one cluster carry an operation out: this node's own, or another in a single hop. */
export class Forwarder {
  /** Number of calls that wait for a member of another cluster. */
  openCount = 0;
  readonly #calls: SessionService["calls"];
  readonly #view: NodeView;
  readonly #links: RouterLinks;
  readonly #startedAtMs: number;

  constructor(calls: SessionService["calls"], view: NodeView, links: RouterLinks) {
    this.#calls = calls;
    this.#view = view;
    this.#links = links;
    this.#startedAtMs = links.clock.nowMs();
  }

  /** Asks a cluster or, without one, this node. Every failure is an error in the response. */
  ask(cluster: string | undefined, operation: UnaryOperation, sending: Sending): Promise<Reply> {
    const isHere = cluster === undefined || this.#view.isMemberOf(cluster);
    return isHere ? this.#calls.carryOut(operation) : this.forward(cluster, operation, sending);
  }

  /** This node's own refusal. */
  refused(reason: Refusal | MeridianError): Reply {
    if (!(reason instanceof MeridianError)) return this.#calls.refused(reason);
    const { code, description: message, hint, retryAfterMs } = reason;
    return this.#calls.refused({ code, message, hint, retryAfterMs });
  }

  /** Asks another member of a cluster, even if this node is one. */
  async forward(cluster: string, operation: UnaryOperation, sending: Sending): Promise<Reply> {
    const { request, principal, options, traceparent, deadlineAtMs } = operation;
    const call = { ...forwardedCall(principal, { ...request, traceparent }), options };
    const { isRead } = sending;
    const isSilent = (): boolean => this.#isSilent(cluster);
    const kind = kindOf(request, sending);
    const bounds = { deadlineAtMs, signal: sending.signal(), ...kind, isSilent };
    const lane = request.sessionCall && "renewals";
    let sent = 0;
    const attempt: Attempt<Reply> = async (member, { ticket, ...limits }) => {
      if (!isRead && isUnwanted(operation, ticket)) return { ...this.refused(left), isFinal: true };
      const { channel, release } = this.#links.connectionTo(member.address, lane);
      this.openCount += 1;
      sent += 1;
      try {
        const { response, servedBy = {} } = await channel.forward({ ...call, ticket }, limits);
        const reply = {
          response: response ?? {},
          servedBy,
          isAudited: !isRead,
          isResent: sent > 1,
        };
        if (ticket !== undefined) requireFate(reply, ticket);
        return this.#checked(reply, member, cluster, isRead);
      } finally {
        this.openCount -= 1;
        release();
      }
    };
    try {
      return await this.#links.others.call(cluster, attempt, bounds);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      const refused = this.refused(isRead ? error : inDoubt(error));
      if (!isUnavailable(codeOf(refused))) return refused;
      return isSilent() ? this.#givenUp(cluster, error) : refused;
    }
  }

  /** Whether this node follows a cluster's log, and has had no news of it for long. */
  #isSilent(cluster: string): boolean {
    const { node } = this.#view;
    const uptimeMs = this.#links.clock.nowMs() - this.#startedAtMs;
    return node.place.tier !== "global" && Math.min(node.ageMs(cluster), uptimeMs) >= silentMs;
  }

  #givenUp(cluster: string, { code, description, retryAfterMs }: MeridianError): Reply {
    const silence = `has had no news of ${cluster} for over ${silentMs / 1_000} s`;
    const message = `${description}; ${this.#view.node.place.node} ${silence}`;
    return { ...this.refused({ code, message, hint: silentHint, retryAfterMs }), isFinal: true };
  }

  /** Throws a refusal that another member of the cluster might not give. */
  #checked(reply: Reply, member: ClusterMember, cluster: string, isRead: boolean): Reply {
    const code = codeOf(reply);
    const { cluster: found = "", node } = reply.servedBy;
    if (code === "MOVED" && found !== cluster) {
      const message =
        `${member.address} is configured as a member of ${cluster}, but ${node} of ${found} ` +
        "answers there: correct the topology";
      return { ...this.refused({ code: "REGION_UNAVAILABLE", message }), isFinal: true };
    }
    const isPassing = code === "REGION_UNAVAILABLE" ? isRead : isUnavailable(code);
    if (isPassing) throw MeridianError.fromWire(reply.response.error ?? {});
    return reply;
  }
}

const left = {
  code: "UNKNOWN",
  message: "the caller has left, so the write is not sent again",
} as const;

/** Whether a write's caller has left. An attempt with an applied ticket only fetches an outcome. */
function isUnwanted({ isGone }: UnaryOperation, ticket: IWriteTicket | undefined): boolean {
  return ticket?.isApplied !== true && isGone?.() === true;
}

/**
 * A member that stops or loses its leader does not know a write's fate, but another may.
 * @throws {MeridianError} if a reply does not tell what became of the write with this ticket.
 */
function requireFate(reply: Reply, { isApplied }: IWriteTicket): void {
  const { error } = reply.response;
  if (error && (isApplied || codeOf(reply) === "UNKNOWN")) throw MeridianError.fromWire(error);
}

function kindOf(request: IRequest, { isRead, isRepeatable }: Sending) {
  const { consistency } = request;
  const isWeak = consistency === Consistency.REGIONAL || consistency === Consistency.EVENTUAL;
  const takesTicket = !isRepeatable && ruleOfRequest(request)?.resend === "once-proved";
  return { isRead, isRepeatable, isLocal: isRead && isWeak, takesTicket };
}

/** A client's request as another node receives it. It has the client's rights, never the node's. */
export function forwardedCall(
  { identities, address, region }: Principal,
  request: Encodable<IRequest>,
): Encodable<IForwardedCall> {
  return { identities, address, request: { ...request, region, ownWork: false } };
}

/** The code of a reply's error; undefined if the operation succeeded. */
export function codeOf({ response: { error } }: Reply): MeridianErrorCode | undefined {
  return error && errorCodeName(error.code ?? 0);
}

/** Advances positions to the state that a reply reflects. */
export function cover(seen: PositionMap, { response, servedBy }: Reply): void {
  const { index = 0, positions = [] } = response;
  if (index > 0) seen.add(servedBy.cluster ?? "", servedBy.incarnation ?? 0, index);
  for (const it of positions) seen.add(it.cluster ?? "", it.incarnation ?? 0, it.index ?? 0);
}

/** Whether a cluster did not take an operation, because it has no leader or was not reached. */
export function isUnavailable(code: MeridianErrorCode | undefined): boolean {
  return code === "NOT_LEADER" || code === "GLOBAL_UNAVAILABLE" || code === "REGION_UNAVAILABLE";
}

/** A write that was sent and got no answer in time may have been applied. */
function inDoubt(error: MeridianError): MeridianError {
  if (error.code !== "DEADLINE") return error;
  return new MeridianError("UNKNOWN", `${error.description}; the write may still be applied`);
}
