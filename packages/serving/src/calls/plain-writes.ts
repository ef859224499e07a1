import type { Executed } from "@meridian/transport";
import {
  type FormerHome,
  isSuper,
  type Operation,
  pathsOf,
  type RequestId,
  requestWaitMs,
  type Tree,
  writtenPaths,
} from "@meridian/tree";
import {
  type Encodable,
  ErrorCode,
  type IAddition,
  type IRecall,
  type IRequest,
  type IResponse,
  type IWriteTicket,
  MeridianError,
} from "@meridian/wire";
import type { Clock } from "../clock.ts";
import type { ClusterMember } from "../clusters/other-clusters.ts";
import { noLeader } from "../redirect.ts";
import { encodeRefusal, type Refusal } from "../refusal.ts";
import type { ServingNode } from "../serving-node.ts";
import type { UnnumberedOutcome, Writes } from "../writes/writes.ts";
import { requestDigests } from "./call-digests.ts";
import type { PlainSessions, SessionUse } from "./plain-sessions.ts";
import { type Layout, layoutOf } from "@meridian/zones";

/** A write of a plain call. Without a session or a request id, that field is empty. */
export interface PlainWrite extends SessionUse {
  readonly request: IRequest;
  readonly operation: Operation;
  readonly requestId: string;
  readonly traceparent: string;
  readonly ticket?: IWriteTicket | undefined;
}

/** The answer to a write. `servedBy` is set if a former home of the zone has given it. */
export interface WriteAnswer
  extends Pick<Executed, "response">, Partial<Pick<Executed, "servedBy">> {
  /** Whether an earlier attempt was applied, and audited, in place of this one. */
  readonly isRepeat: boolean;
}

const requestIdBytesMax = 128;
/** Early refusals that the first attempt of a write may itself have caused, or outlived. */
const outlived: ReadonlySet<string> = new Set(["QUOTA_EXCEEDED", "SESSION_EXPIRED"]);

/** The answer while a restored cluster may have a write, but not its request id. */
const restored: Encodable<IResponse> = {
  error: encodeRefusal({
    code: "UNKNOWN",
    message:
      "this attempt was not applied, but the backup from which the cluster was restored may have " +
      "an earlier one: request ids work again 90 seconds after the end of that backup",
  }),
};

/** Carries out the writes that have a request id or a session, and additions to counters. */
export class PlainWrites {
  readonly #member: ServingNode;
  readonly #writes: Writes;
  readonly #sessions: PlainSessions;
  readonly #clock: Clock;

  constructor(member: ServingNode, writes: Writes, sessions: PlainSessions, clock: Clock) {
    this.#member = member;
    this.#writes = writes;
    this.#sessions = sessions;
    this.#clock = clock;
  }

  async execute(write: PlainWrite): Promise<WriteAnswer> {
    const { request, operation, requestId, principal } = write;
    const refusal = this.#refuse(write);
    if (refusal !== undefined) return this.#answer({ kind: "refused", refusal }, operation);
    if (requestId === "") return this.#answer(await this.#propose(write, undefined), operation);
    const digests = requestDigests(request, write, principal.identities);
    const deadlineAtMs = Math.min(write.deadlineAtMs, this.#clock.nowMs() + requestWaitMs);
    let doubt: WriteAnswer | undefined;
    do {
      // oxlint-disable-next-line no-await-in-loop -- an attempt follows the loss of a leader
      const outcome = await this.#attempt({ ...write, deadlineAtMs }, digests);
      if ("response" in outcome) return outcome;
      const answer = this.#answer(outcome, operation);
      if (outcome.kind === "applied" || outcome.kind === "short") return answer;
      if (outcome.kind !== "unknown") return doubt ?? answer;
      doubt = answer;
    } while (mayResend(write) && this.#clock.nowMs() < deadlineAtMs);
    return doubt;
  }

  /** Answers the new home of a zone, which asks whether a write was applied here. */
  async recall(
    digests: IRecall,
    { principal, deadlineAtMs }: Omit<SessionUse, "session">,
  ): Promise<Encodable<IResponse>> {
    if (!isSuper(principal.identities)) {
      const message = "only nodes of the platform may ask for the results of other callers";
      return { error: encodeRefusal({ code: "PERMISSION_DENIED", message }) };
    }
    if (!(await this.#catchUp(deadlineAtMs)))
      return { error: encodeRefusal(noLeader(this.#member)) };
    const outcome = await this.#repeat(digests, deadlineAtMs);
    if (outcome !== undefined) return this.#writes.responseTo(outcome, undefined);
    const homes = this.#member.tree.formerHomes.at(["/"], this.#writes.wallMs());
    return homes.some(({ cluster }) => cluster === "") ? restored : { count: {} };
  }

  #refuse({ requestId, session, operation }: PlainWrite): Refusal | undefined {
    if (Buffer.byteLength(requestId) > requestIdBytesMax) {
      const message = `a request id must not exceed ${requestIdBytesMax} bytes`;
      return { code: "BAD_ARGUMENTS", message };
    }
    if (operation.kind === "provisional") {
      const what = session === "" ? "a request id" : "a session";
      return { code: "BAD_ARGUMENTS", message: `a write with ${what} cannot be provisional` };
    }
    return undefined;
  }

  async #attempt(write: PlainWrite, digests: IRecall): Promise<UnnumberedOutcome | WriteAnswer> {
    const { operation, principal, deadlineAtMs } = write;
    const { tree, place } = this.#member;
    const refusal = this.#writes.check(operation, principal);
    if (refusal !== undefined && refusal.code !== "MOVED") return { kind: "refused", refusal };
    const repeat = this.#repeat(digests, deadlineAtMs);
    if (repeat !== undefined) return await repeat;
    if (refusal !== undefined) return { kind: "refused", refusal };
    const request = { ...digests, zonesVersion: tree.zones().version, isRecall: false };
    // Checks change nothing, so they may be repeated. Unlock relies on that.
    const isCheck =
      operation.kind === "multi" && operation.operations.every(({ kind }) => kind === "check");
    const homes = tree.formerHomes
      .at(writtenPaths(operation), this.#writes.wallMs())
      .filter(({ cluster, isLost }) => cluster !== place.cluster && !(isLost && isCheck));
    const answers = await Promise.all(homes.map((home) => this.#ask(home, digests, deadlineAtMs)));
    const recalled = answers.find((it) => it?.servedBy !== undefined) ?? answers.find(Boolean);
    if (recalled !== undefined) return recalled;
    const outcome = await this.#propose(write, request);
    const early = outcome.kind === "refused" ? outcome.refusal : outcome;
    if (!("code" in early) || !outlived.has(early.code)) return outcome;
    if (!(await this.#catchUp(deadlineAtMs))) return { kind: "unavailable" };
    return (await this.#repeat(digests, deadlineAtMs)) ?? outcome;
  }

  async #propose(write: PlainWrite, request: RequestId | undefined): Promise<UnnumberedOutcome> {
    const { operation, principal, traceparent, session, deadlineAtMs, ticket } = write;
    const { identities, region } = principal;
    const owner =
      session === ""
        ? undefined
        : (this.#writes.check(operation, principal) ??
          (await this.#sessions.ownerFor(writtenPaths(operation), write)));
    if (typeof owner === "object") return { kind: "refused", refusal: owner };
    const layout = assumedLayout(write);
    const proposed = { operation, identities, region, traceparent, owner, request, ticket, layout };
    const source = { client: principal, isDropped: write.isGone, isForwarded: write.isForwarded };
    return await new Promise((done) => {
      this.#writes.propose({ ...proposed, ...source }, deadlineAtMs, done);
    });
  }

  /**
   * Returns the remembered result, if this member has it. The question goes through the log as a
   * write to the same paths, so that it waits for the acknowledgements that their zones require.
   */
  #repeat(digests: IRecall, deadlineAtMs: number): Promise<UnnumberedOutcome> | undefined {
    const known = this.#member.tree.requests.get(digests.key);
    if (known === undefined) return undefined;
    const operations = pathsOf(known).map(
      (path) => ({ kind: "check", path, version: -1 }) as const,
    );
    const request = { ...digests, zonesVersion: 0, isRecall: true };
    return new Promise((done) => {
      this.#writes.enter({ operation: { kind: "multi", operations }, request }, deadlineAtMs, done);
    });
  }

  /** Returns a former home's answer to a write, or undefined if it has not seen the request id. */
  async #ask(
    { cluster, prefix, isLost }: FormerHome,
    recall: IRecall,
    deadlineAtMs: number,
  ): Promise<WriteAnswer | undefined> {
    const unknown = (why: string): WriteAnswer => {
      const message =
        `this attempt was not applied, but ${cluster} may have applied an earlier one before ` +
        `${prefix} left it, and ${why}: request ids work again within 90 seconds of the move`;
      return { response: { error: encodeRefusal({ code: "UNKNOWN", message }) }, isRepeat: true };
    };
    if (cluster === "") return { response: restored, isRepeat: true };
    const { others } = this.#member;
    if (isLost || others === undefined) return unknown("is lost");
    const attempt = async ({ channel }: ClusterMember, limits: { readonly deadlineMs: number }) => {
      const call = { request: { recall }, identities: ["super:node"] };
      const { response = {}, servedBy = {} } = await channel.forward(call, limits);
      const { error, count }: Encodable<IResponse> = response;
      if (error?.code === ErrorCode.NOT_LEADER) throw MeridianError.fromWire(error);
      return count === undefined ? { response, servedBy, isRepeat: true } : undefined;
    };
    try {
      return await others.call(cluster, attempt, {
        deadlineAtMs,
        isRepeatable: true,
        isRead: true,
      });
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      return unknown(`cannot be asked (${error.description})`);
    }
  }

  #catchUp(deadlineAtMs: number): Promise<boolean> {
    if (!this.#member.serving) return Promise.resolve(false);
    return new Promise((resolve) => this.#member.barrier(deadlineAtMs, resolve));
  }

  #answer(outcome: UnnumberedOutcome, operation: Operation): WriteAnswer {
    const isRepeat = "applied" in outcome && outcome.applied.isRepeat === true;
    return { response: this.#writes.responseTo(outcome, operation), isRepeat };
  }
}

/** Only the node that holds the client's connection resends, and only while the caller waits. */
function mayResend({ isForwarded, isGone }: PlainWrite): boolean {
  return isForwarded !== true && isGone?.() !== true;
}

/**
 * The write that adds to a counter. Where an eventual zone would drop one of two concurrent values,
 * each region counts in a child of its own, as in the SDK.
 */
export function additionOf({ path, amount }: IAddition, tree: Tree): Operation {
  const isShared = layoutOf(tree.ownership(path).zone) === "spread";
  return {
    kind: "create",
    path: isShared ? `${path}/${tree.cluster}` : path,
    data: Buffer.from(String(amount)),
    mode: "persistent",
    ttlMs: 0,
    parents: true,
    isAddition: true,
  };
}

/** The layout for which `additionOf` has made a write. The log may hold a newer zone table. */
function assumedLayout({ request: { addition }, operation }: PlainWrite): Layout | undefined {
  if (addition === undefined) return undefined;
  return writtenPaths(operation)[0] === addition.path ? "whole" : "spread";
}
