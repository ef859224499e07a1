import type { FlowOwner } from "@meridian/transport";
import {
  type Command,
  identityLengthMax,
  type Operation,
  type WriteIdentity,
} from "@meridian/tree";
import {
  type Encodable,
  ErrorCode,
  type IPosition,
  type IRequest,
  type IResponse,
  isOutline,
  orderHint,
} from "@meridian/wire";
import type { MeridianCall } from "../pipeline/meridian-protocol.ts";
import { encodeResult } from "../codec/answer-codec.ts";
import { encodeCommand, operationOf } from "../codec/command-codec.ts";
import type { ServingNode } from "../serving-node.ts";
import type { Reads } from "../reads/reads.ts";
import { encodeRefusal, type Refusal } from "../refusal.ts";
import type { WriteCharge, WriteOutcome } from "../writes/offered-write.ts";
import { withoutDenial } from "../writes/provisional-denial.ts";
import type { WriteGate } from "../writes/write-gate.ts";
import { encodeWriteRefusal, type WriteRefusal } from "../writes/write-check.ts";
import { defaultDeadlineMs, queueFull, refuseSize, type Writes } from "../writes/writes.ts";
import { wholeWrite } from "../writes/whole-write.ts";
import { meetsRecords } from "./move-records.ts";
import { MovedWrites } from "./moved-writes.ts";
import type { SessionOrder } from "./session-order.ts";
import { layouts } from "../codec/layout-codec.ts";

/** The refusals of a well-formed write that may have arisen since it was applied. */
const laterRefusals: ReadonlySet<string> = new Set(["CORRUPT", "RESIDENCY_DENIED", "STALE"]);

/** The dependencies of `SessionWrites`. */
export interface WritingNode {
  readonly member: ServingNode;
  readonly reads: Reads;
  readonly writes: Writes;
}

/** The stream on which a session's writes arrive. */
export interface WritingStream {
  readonly session: number;
  readonly attachment: number;
  readonly isDoor: boolean;
  /** Who is charged for the writes. */
  readonly client: FlowOwner;
}

/** No cluster has a longer name. */
const nameLengthMax = 255;

const unknownWrite: Refusal = {
  code: "BAD_ARGUMENTS",
  message: "expected a write of a supported kind with a sequence number",
};

/** It goes through the log, since a node with more memory may have applied an earlier try. */
const tooManyParts: Operation = {
  kind: "refuse",
  code: "TOO_LARGE",
  message: "the write has more parts than the node's heap allows: send it in several",
};

const malformedIdentity: Refusal = {
  code: "BAD_ARGUMENTS",
  message: `a write's identity needs an id of 1 to ${identityLengthMax} characters, and a position`,
};

function isWellFormed({ id, region, after }: WriteIdentity): boolean {
  const names = [region, after?.cluster ?? ""];
  const isNamed = names.every((name) => name.length > 0 && name.length <= nameLengthMax);
  return isNamed && id.length > 0 && id.length <= identityLengthMax;
}

/**
 * Submits the writes of one session stream in the order of their sequence numbers. When a write is
 * refused temporarily, all later ones are refused too until the client has retried it, so that none
 * overtakes another.
 */
export class SessionWrites {
  readonly #node: WritingNode;
  readonly #stream: WritingStream;
  readonly #order: SessionOrder;
  readonly #settle: (call: MeridianCall, response: Encodable<IResponse>) => void;
  readonly #gate: WriteGate;
  /** Created with the first MOVED. */
  #moved: MovedWrites | undefined;
  #charge: WriteCharge | undefined;
  #acknowledged = 0;
  /** Sequence number of the first temporarily refused write; Infinity if there is none. */
  #refusedFrom = Infinity;
  /** Writes with this sequence number or higher have never been sent to any node before. */
  #newFrom = Infinity;
  /** Number of submitted writes that have no outcome yet. */
  #submitted = 0;
  #closed = false;
  /** Sequence numbers of the submitted writes whose callers have left. */
  #abandoned: Set<number> | undefined;
  readonly #isDropped = (sequence: number): boolean =>
    this.#closed || this.#abandoned?.has(sequence) === true;

  /**
   * `order` holds back the stream's reads until earlier writes have completed; `settle` sends the
   * response to a request and completes it.
   */
  constructor(
    node: WritingNode,
    stream: WritingStream,
    order: SessionOrder,
    settle: (call: MeridianCall, response: Encodable<IResponse>) => void,
  ) {
    this.#node = node;
    this.#stream = stream;
    this.#order = order;
    this.#settle = settle;
    this.#gate = node.writes.gate();
  }

  /** Records that the session was opened for this stream, so that all its writes are new. */
  onOpened(): void {
    this.#newFrom = 1;
  }

  /**
   * Records that the client has received the responses to all writes up to this sequence number.
   */
  acknowledge(sequence: number): void {
    this.#acknowledged = Math.max(this.#acknowledged, sequence);
  }

  /** Records that the caller of a write has left, so that the write is not sent again. */
  abandon(sequence: number): void {
    const abandoned = (this.#abandoned ??= new Set());
    // Notices that have crossed their writes' responses are the oldest, and make room.
    for (const oldest of abandoned) {
      if (abandoned.size < this.#submitted) break;
      abandoned.delete(oldest);
    }
    if (this.#submitted > 0) abandoned.add(sequence);
  }

  /** Stops submitting writes once the stream has ended. */
  close(): void {
    this.#closed = true;
    this.#gate.clear();
  }

  /** The response to a write that is refused before any of its own checks. */
  turnAway(request: IRequest, refusal: Refusal): Encodable<IResponse> {
    // A denied write is not retried, so later writes need not wait for it.
    const isDenied = refusal.code === "PERMISSION_DENIED";
    if (isDenied) this.#letOthersPass(request);
    else this.#noteRefused(request);
    if (!isDenied || !this.#isAnswered(request.sequence)) return { error: encodeRefusal(refusal) };
    const message = `the write may be applied, but its result is withheld: ${refusal.message}`;
    // The index indicates to the client that the outcome is final.
    const index = this.#node.member.tree.appliedIndex;
    return { index, error: encodeRefusal({ code: "UNKNOWN", message }) };
  }

  /** Records a temporarily refused write, so that no later one overtakes it. */
  #noteRefused({ sequence }: IRequest): void {
    if (sequence > 0) this.#refusedFrom = Math.min(this.#refusedFrom, sequence);
  }

  /** Checks a write and submits it. */
  write(call: MeridianCall): void {
    const { request, caller } = call;
    const operation = this.#operationOf(request);
    const refusal = this.#refuse(call, operation);
    const { sequence } = request;
    // A retried write may have reached the log via another node, so only the log has its outcome.
    const isNew = sequence >= this.#newFrom;
    const isRefused = refusal !== undefined && (isNew || !this.#isForLog(refusal, sequence));
    if (isRefused || operation === undefined) {
      this.#letOthersPass(request);
      return this.#settle(call, encodeWriteRefusal(refusal ?? unknownWrite, operation));
    }
    if (isNew) this.#newFrom = sequence + 1;
    const full = this.#node.writes.refuseGrowth(operation);
    if (full !== undefined && isNew) {
      this.#letOthersPass(request);
      return this.#settle(call, { error: encodeRefusal(full) });
    }
    const crowded = this.#refuseCrowding(request, operation);
    if (crowded !== undefined) return this.#settle(call, { error: encodeRefusal(crowded) });
    const { session, attachment } = this.#stream;
    // List the fields explicitly, because an object spread costs as much as all the write's checks.
    const command: Command = {
      session,
      sequence,
      acknowledged: this.#acknowledged,
      timeMs: this.#node.writes.wallMs(),
      attachment,
      identities: caller.identities,
      identity: request.identity,
      layout: layouts[request.layout],
      hidesRecords: operation.kind !== "set" && this.#hidesRecords(operation),
      lacksRecipeRules: this.#node.writes.lacksRecipeRules,
      operation: (refusal ?? full) ? this.#logged(operation, refusal, full) : operation,
    };
    const ordinal = this.#order.begin();
    if (this.#gate.concerns(command)) this.#offer(call, command, ordinal, isNew);
    else this.#submit(call, command, ordinal);
  }

  #operationOf(request: IRequest): Operation | undefined {
    if (isOutline(request)) return tooManyParts;
    // A write that must wait for an earlier one is refused anyway, and so costs no copy.
    if (request.part === undefined || request.sequence > this.#refusedFrom)
      return operationOf(request);
    return operationOf(wholeWrite(this.#node.member.tree, request));
  }

  #hidesRecords(operation: Operation): boolean {
    const { tree, lacking } = this.#node.member;
    return meetsRecords(tree, operation, this.#stream.isDoor) && !lacking?.has("safe-defaults");
  }

  /**
   * Refuses a recorded write while the audit log is behind, and a write behind unacknowledged ones
   * if their remembered results fill the tree.
   */
  #refuseCrowding(request: IRequest, operation: Operation): Refusal | undefined {
    const { writes } = this.#node;
    let refusal = writes.audit?.backlog.isFull ? writes.audit.refuseWrite(operation) : undefined;
    if (request.sequence > this.#acknowledged + 1)
      refusal ??= writes.refuseRemembering(this.#stream.client.store ?? "", "sessions");
    if (refusal !== undefined) this.#noteRefused(request);
    return refusal;
  }

  /** Records in the log that the session has a branch in another cluster. */
  addBranch(call: MeridianCall, { cluster: branch }: { readonly cluster: string }): void {
    const { member, writes } = this.#node;
    if (!member.tree.isGroup(branch) && !member.tree.regions.includes(branch)) {
      const error = encodeRefusal({ code: "BAD_ARGUMENTS", message: "there is no such cluster" });
      return this.#settle(call, { error });
    }
    const { session, attachment } = this.#stream;
    writes.submit({ kind: "attach-session", session, attachment, ticket: 0, branch }, (outcome) => {
      this.#settle(call, writes.responseOf(outcome, call.request.id));
    });
  }

  /**
   * The operation to log. A refusal stands in for a write that must not be applied now, and gets
   * the cached response if the write was applied before. A seal may be lifted before the log
   * reaches the write, so the refusal cannot be left to the tree.
   */
  #logged(operation: Operation, moved: Refusal | undefined, full: Refusal | undefined): Operation {
    if (full !== undefined) return { kind: "refuse", message: full.message };
    // Nor does the tree know whether its region is cut off, and may take provisional writes.
    const isForTree = moved?.retryAfterMs === undefined && operation.kind !== "provisional";
    if (moved === undefined || isForTree) return operation;
    // A residency may keep even the name of the node out of this log.
    const message =
      operation.kind === "provisional" ? "this cluster does not take the write now" : moved.message;
    return { kind: "refuse", message, code: "MOVED" };
  }

  /** Submits a write once the gate admits it. */
  #offer(call: MeridianCall, command: Command, ordinal: number, isNew: boolean): void {
    this.#gate.offer({
      command,
      mayRefuse: () => isNew && this.#submitted === 0,
      pass: (passed, onEnd) => {
        if (!this.#submit(call, passed, ordinal, onEnd)) onEnd?.();
      },
      postpone: () => {
        this.#noteRefused(call.request);
        this.#end(call, ordinal, this.#node.writes.responseOf({ kind: "unavailable" }, 0));
      },
      refuse: (refused) => {
        this.#letOthersPass(call.request);
        this.#end(call, ordinal, encodeResult(refused));
      },
    });
  }

  #refuse(
    { request, caller }: MeridianCall,
    operation: Operation | undefined,
  ): WriteRefusal | undefined {
    if (this.#stream.session === 0) {
      const message =
        "writes require a session: send hello with a session id, or use unary methods";
      return { code: "BAD_ARGUMENTS", message };
    }
    const overtaking = this.#refuseOvertaking(request);
    if (overtaking !== undefined) return overtaking;
    if (operation === undefined || request.sequence === 0) return unknownWrite;
    if (request.identity !== undefined && !isWellFormed(request.identity)) return malformedIdentity;
    const refusal = this.#node.writes.check(operation, caller);
    if (refusal?.code === "MOVED") this.#noteMoved(operation, request.sequence);
    const { tree, hasSoleValues } = this.#node.member;
    return (
      refusal ??
      this.#moved?.refuse(operation, request.sequence, this.#acknowledged) ??
      tree.refuseMisplaced(operation, layouts[request.layout]) ??
      // The write may need a damaged value, of which no other member has a copy.
      (hasSoleValues ? tree.refuseUnreadable(operation) : undefined)
    );
  }

  /** Whether a retry goes to the log although it is refused now, since it may have a result. */
  #isForLog({ code }: Refusal, sequence: number): boolean {
    return code === "MOVED" || (laterRefusals.has(code) && this.#isAnswered(sequence));
  }

  #isAnswered(sequence: number): boolean {
    return this.#node.member.tree.hasAnswered({ session: this.#stream.session, sequence });
  }

  /**
   * Unblocks later writes once the temporarily refused write has been retried and has an outcome. A
   * refusal also counts as an outcome, since the write's zone may have moved.
   */
  #letOthersPass({ sequence }: IRequest): void {
    if (sequence === this.#refusedFrom) this.#refusedFrom = Infinity;
  }

  #noteMoved(operation: Operation, sequence: number): void {
    const { member, writes } = this.#node;
    this.#moved ??= new MovedWrites(
      () => member.tree,
      () => writes.wallMs(),
    );
    this.#moved.add(operation, sequence);
  }

  #refuseOvertaking({ sequence }: IRequest): Refusal | undefined {
    if (sequence <= this.#refusedFrom) return undefined;
    const message =
      `write ${this.#refusedFrom} was rejected ` + `and must be retried before write ${sequence}`;
    return { code: "OVERLOADED", message, retryAfterMs: 50, hint: orderHint };
  }

  /** Returns whether the write was taken. If so, `onEnd` is called after its outcome. */
  #submit(call: MeridianCall, command: Command, ordinal: number, onEnd?: () => void): boolean {
    if (this.#closed) return false;
    const { request, traceparent } = call;
    const { member, reads } = this.#node;
    const { sequence, session, attachment = 0 } = command;
    const bytes = encodeCommand(member.tree.standInFor(command) ?? command);
    const refused = this.#refuseOvertaking(request) ?? refuseSize(bytes);
    if (refused !== undefined) {
      this.#end(call, ordinal, { error: encodeRefusal(refused) });
      return false;
    }
    const missing = request.provisional ? reads.positions.missing(request.after) : undefined;
    const isTaken = member.submit({
      session,
      sequence,
      attachment,
      repeatable: true,
      isDropped: this.#isDropped,
      bytes,
      traceparent,
      charge: (this.#charge ??= this.#node.writes.chargeOf(this.#stream.client)),
      deadlineAtMs: reads.deadlineAtMs(request, defaultDeadlineMs),
      done: (outcome) => {
        this.#onOutcome(call, command, ordinal, outcome, missing);
        onEnd?.();
      },
    });
    if (isTaken) {
      this.#submitted += 1;
      this.#letOthersPass(request);
      return true;
    }
    this.#noteRefused(request);
    this.#end(call, ordinal, { error: encodeRefusal(queueFull(member)) });
    return false;
  }

  /** Handles a write's outcome. The write is audited even if its stream has already ended. */
  #onOutcome(
    call: MeridianCall,
    command: Command,
    ordinal: number,
    outcome: WriteOutcome,
    missing: IPosition | undefined,
  ): void {
    const { request } = call;
    this.#submitted -= 1;
    this.#abandoned?.delete(request.sequence);
    // The client will retry with the same sequence number; until then, no later write may overtake
    // it.
    const isDone = outcome.kind === "applied" || outcome.kind === "short";
    if (!isDone) this.#noteRefused(request);
    else if (outcome.applied.isRepeat) call.isRecall = true;
    const logged = this.#node.writes.responseOf(outcome, request.id);
    const response = missing === undefined ? logged : withoutDenial(logged, missing);
    if (response.error?.code !== ErrorCode.MOVED) return this.#end(call, ordinal, response);
    this.#noteMoved(command.operation, request.sequence);
    // A logged refusal names no owner, and the client's own table may be out of date.
    const hint = response.error.hint || this.#ownerOf(call, command.operation);
    this.#end(call, ordinal, { ...response, error: { ...response.error, hint } });
  }

  /** The cluster to which this node would now redirect a write, or "" if there is none. */
  #ownerOf({ caller }: MeridianCall, operation: Operation): string {
    const refusal = this.#node.writes.check(operation, caller);
    return refusal?.code === "MOVED" ? (refusal.hint ?? "") : "";
  }

  #end(call: MeridianCall, ordinal: number, response: Encodable<IResponse>): void {
    this.#settle(call, response);
    this.#order.end(ordinal);
  }
}
