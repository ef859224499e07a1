import {
  type Caller,
  type Executed,
  type Flow,
  largeAnswerBytes,
  runForwarded,
} from "@meridian/transport";
import type { Operation } from "@meridian/tree";
import {
  type Encodable,
  ErrorCode,
  type ICallOptions,
  type IForwardedCall,
  type IRequest,
  type IResponse,
  type IWriteTicket,
  MeridianError,
  SessionStep,
} from "@meridian/wire";
import { identitiesOf, mayBringVisitors } from "../access/identities.ts";
import type { Clock } from "../clock.ts";
import { operationOf } from "../codec/command-codec.ts";
import type { Principal, Protocol } from "../pipeline/call.ts";
import { meridianProtocol } from "../pipeline/meridian-protocol.ts";
import type { Pipeline } from "../pipeline/pipeline.ts";
import { noAnswerMemory } from "../reads/answer-size.ts";
import { notAdmitted } from "../redirect.ts";
import { encodeRefusal, type Refusal } from "../refusal.ts";
import { regionOf } from "../residency.ts";
import type { ServingNode } from "../serving-node.ts";
import { identityOf, type SessionOpening } from "../sessions/session-opening.ts";
import { responseBytes } from "../streams/frame-packer.ts";
import { defaultDeadlineMs } from "../writes/writes.ts";
import { PlainSessions } from "./plain-sessions.ts";
import { additionOf, type PlainWrite, PlainWrites, type WriteAnswer } from "./plain-writes.ts";
import { withoutDenial } from "../writes/provisional-denial.ts";
import { WriteOrder } from "./write-order.ts";
import { waitForResponse } from "../settlement/sights.ts";

/** An operation without a session, from a caller that has been identified. */
export interface UnaryOperation {
  readonly request: IRequest;
  readonly options: ICallOptions | undefined;
  /** The original caller, also if another node forwarded the call. */
  readonly principal: Principal;
  readonly traceparent: string;
  readonly deadlineAtMs: number;
  readonly memory?: Caller["memory"];
  /** Whether the caller has left, so that nothing waits for a position, or is sent again. */
  readonly isGone?: (() => boolean) | undefined;
  /** Whether another node holds the client's connection. Only that node may resend a write. */
  readonly isForwarded?: boolean | undefined;
  readonly ticket?: IWriteTicket | undefined;
}

/** The result of a routed operation. */
export interface Routed extends Executed {
  /** Whether the node that carried the operation out has audited it. */
  readonly isAudited: boolean;
}

/** Finds the node that carries an operation out. Never rejects. */
export type Route = (operation: UnaryOperation, caller: Caller) => Promise<Routed>;

/** The node that receives a call counts and traces it. Auditing is left to `UnaryCalls`. */
const unaudited: Protocol<IRequest, Encodable<IResponse>> = {
  ...meridianProtocol,
  report: () => undefined,
};

/**
 * Serves operations without a session stream. A write is audited by the node that carries it out,
 * so that its record does not depend on a forwarding node. A read may ask several nodes, so it is
 * audited by the node that received it.
 */
export class UnaryCalls {
  readonly #member: ServingNode;
  readonly #pipeline: Pipeline;
  readonly #opening: SessionOpening;
  readonly #clock: Clock;
  readonly #sessions: PlainSessions;
  readonly #plain: PlainWrites;
  readonly #order: WriteOrder;

  constructor(member: ServingNode, pipeline: Pipeline, opening: SessionOpening, clock: Clock) {
    this.#member = member;
    this.#pipeline = pipeline;
    this.#opening = opening;
    this.#clock = clock;
    this.#sessions = new PlainSessions(member, pipeline.writes, clock, (ms) => opening.grant(ms));
    this.#plain = new PlainWrites(member, pipeline.writes, this.#sessions, clock);
    this.#order = new WriteOrder(member, pipeline, clock);
  }

  /** Answers a call that this node received. Without `route`, no other node is asked. */
  async answer(
    request: IRequest,
    caller: Caller,
    options?: ICallOptions,
    route?: Route,
  ): Promise<Executed> {
    const deadlineAtMs = this.#deadlineOf(caller);
    const identities = identitiesOf(caller, request.ownWork);
    const region = regionOf(caller, request.region);
    const way = caller.door ?? "unary";
    const principal = this.#pipeline.identify(way, identities, caller.address, region);
    const parent = request.traceparent || caller.traceparent || "";
    const call = this.#pipeline.begin(unaudited, principal, request, parent);
    const operation = {
      request,
      options,
      principal,
      traceparent: call.traceparent,
      deadlineAtMs,
      memory: caller.memory,
      isGone: () => caller.isGone ?? caller.signal.aborted,
      isForwarded: caller.isPassedOn,
    };
    let routed: Routed;
    if (call.refusal !== undefined) routed = this.refused(call.refusal);
    else if (request.keepSessions !== undefined) routed = await this.#keep(request, caller);
    else routed = await (route === undefined ? this.carryOut(operation) : route(operation, caller));
    if (!hasMemory(routed, caller, this.#member.place.node)) routed = this.refused(noAnswerMemory);
    const { isAudited, ...executed } = routed;
    call.end(executed.response);
    if (!isAudited) this.#audit(operation, executed.response);
    return executed;
  }

  /** Carries out a call that another node received, with the rights of that node's client. */
  async answerForwarded(call: IForwardedCall, sender: Caller): Promise<Executed> {
    const { request, options, ticket } = call;
    const principal = this.principalOf(call, sender);
    if (request === undefined && ticket !== undefined) return await this.#fateOf(ticket);
    if (request === undefined) throw new MeridianError("BAD_ARGUMENTS", "no operation was given");
    const { traceparent } = request;
    const { memory } = sender;
    const flow = this.#pipeline.admission.flow(principal);
    const deadlineAtMs = this.#deadlineOf(sender);
    const operation = {
      request,
      options,
      principal,
      traceparent,
      deadlineAtMs,
      memory: memory && (() => memory(flow)),
      isGone: () => sender.isGone ?? sender.signal.aborted,
      isForwarded: true,
      ticket,
    };
    const outdated = this.#pipeline.refuseOutdated(principal);
    const { response, servedBy } =
      outdated === undefined
        ? await this.#carryOutIn(flow, operation, sender)
        : this.refused(outdated);
    return { response, servedBy };
  }

  /** Carries out a forwarded operation in its real caller's turn, and at that caller's cost. */
  async #carryOutIn(flow: Flow, operation: UnaryOperation, sender: Caller): Promise<Routed> {
    const step = operation.request.sessionCall?.step;
    const isVital = step === SessionStep.RENEW || step === SessionStep.CLOSE;
    try {
      return await runForwarded(flow, sender, isVital, () => this.carryOut(operation));
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      const { code, description: message, retryAfterMs } = error;
      return this.refused({ code, message, retryAfterMs });
    }
  }

  /**
   * The client of a forwarded call. The node that received the call has applied its limits.
   * @throws {MeridianError} PERMISSION_DENIED if the sender is not a node.
   */
  principalOf({ identities, address, request }: IForwardedCall, sender: Caller): Principal {
    if (!mayBringVisitors(sender)) {
      throw new MeridianError("PERMISSION_DENIED", "only nodes of the platform may forward calls");
    }
    return { way: "unary", identities, address, region: request?.region ?? "", account: undefined };
  }

  /** Carries an operation out in this node's cluster, or refuses it. Never rejects. */
  async carryOut(given: UnaryOperation): Promise<Routed> {
    if (!this.#member.takesPart) return this.refused(notAdmitted(this.#member));
    const { request, principal, traceparent, deadlineAtMs, ticket, isGone, isForwarded } = given;
    const { reads, writes, settlement } = this.#pipeline;
    const { addition } = request;
    const operation = addition ? additionOf(addition, this.#member.tree) : operationOf(request);
    if (operation !== undefined && request.after.length > 0) {
      const refusal = await this.#order.admit({ ...useOf(given), operation });
      if (refusal !== undefined) return this.refused(refusal);
    }
    if (isPlain(given, operation)) return await this.#carryOutPlain(given, operation);
    const missing = request.provisional ? reads.positions.missing(request.after) : undefined;
    const outcome = await new Promise<Encodable<IResponse>>((resolve) => {
      if (operation === undefined)
        return reads.execute(request, principal, deadlineAtMs, resolve, given);
      const { identities, region } = principal;
      const write = {
        operation,
        identities,
        region,
        traceparent,
        ticket,
        client: principal,
        isDropped: isGone,
        isForwarded,
      };
      writes.execute(write, deadlineAtMs, resolve);
    });
    const response = missing === undefined ? outcome : withoutDenial(outcome, missing);
    const isAudited = operation !== undefined;
    if (isAudited) this.#audit(given, response);
    if (settlement.isInUse) await waitForResponse(settlement, request, response);
    return { response, servedBy: this.#source, isAudited };
  }

  /** This node, and the zone table under which it answers. */
  get #source(): Routed["servedBy"] {
    return { ...identityOf(this.#member), zonesVersion: this.#member.tree.zones().version };
  }

  /** This node's own refusal of an operation. */
  refused(refusal: Refusal): Routed {
    const response = { error: encodeRefusal(refusal) };
    return { response, servedBy: identityOf(this.#member), isAudited: false };
  }

  async #carryOutPlain(given: UnaryOperation, operation: Operation | undefined): Promise<Routed> {
    const { sessionCall, recall } = given.request;
    const use = useOf(given);
    let answer: Partial<WriteAnswer> = {};
    if (operation !== undefined) answer = await this.#plain.execute({ ...use, operation });
    else if (recall !== undefined) answer = { response: await this.#plain.recall(recall, use) };
    else if (sessionCall) answer = { response: await this.#sessions.answer(sessionCall, use) };
    const { response = {}, servedBy = this.#source, isRepeat = false } = answer;
    if (!isRepeat) this.#audit(given, response);
    const { settlement } = this.#pipeline;
    if (settlement.isPending) await waitForResponse(settlement, given.request, response);
    // The end of a session is state too, although no entry of the log has refused the call.
    const isEnd = response.error?.code === ErrorCode.SESSION_EXPIRED && !response.index;
    const placed = isEnd ? { ...response, index: this.#member.tree.appliedIndex } : response;
    return { response: placed, servedBy, isAudited: true };
  }

  async #fateOf(ticket: IWriteTicket): Promise<Executed> {
    const fate = (await this.#member.tickets?.fateOf(ticket)) ?? "unknown";
    const response = fate === "unknown" ? {} : { count: { count: Number(fate === "applied") } };
    return { response, servedBy: identityOf(this.#member) };
  }

  async #keep({ keepSessions }: IRequest, caller: Caller): Promise<Routed> {
    const refusal = this.#member.takesPart
      ? keepSessions && (await this.#opening.keep(keepSessions, caller))
      : notAdmitted(this.#member);
    if (refusal !== undefined) return this.refused(refusal);
    return { response: {}, servedBy: identityOf(this.#member), isAudited: false };
  }

  #audit({ request, principal, ticket }: UnaryOperation, response: Encodable<IResponse>): void {
    const audit = ticket?.isApplied === true ? this.#pipeline.audit?.recalls : this.#pipeline.audit;
    if (audit !== undefined) meridianProtocol.report(audit, principal, request, response);
  }

  #deadlineOf({ deadlineMs = defaultDeadlineMs }: Caller): number {
    return this.#clock.nowMs() + deadlineMs;
  }
}

/** Whether a node can keep a list, or another node's value, until its client reads it. */
function hasMemory({ response, servedBy }: Routed, { memory }: Caller, node: string): boolean {
  const copied = response.children ?? (servedBy.node === node ? undefined : response.node?.data);
  const bytes = copied === undefined ? 0 : responseBytes(response);
  return bytes < largeAnswerBytes || memory === undefined || memory().ask(bytes);
}

/** Whether an operation needs what only plain calls have: a request id, a session or a counter. */
function isPlain({ request, options }: UnaryOperation, write: Operation | undefined): boolean {
  if ((request.addition ?? request.sessionCall ?? request.recall) !== undefined) return true;
  return write !== undefined && (Boolean(options?.requestId) || Boolean(options?.session));
}

function useOf(given: UnaryOperation): Omit<PlainWrite, "operation"> {
  const { session = "", requestId = "" } = given.options ?? {};
  return { ...given, session, requestId };
}
