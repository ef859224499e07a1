import type { StoreRecord } from "@meridian/tree";
import { CallAudit, type RecordAct } from "../access/call-audit.ts";
import { refuseOutdated } from "../access/outdated-rules.ts";
import { AdmissionController } from "../admission/admission-controller.ts";
import { admissionLimits, type GivenAdmissionLimits } from "../admission/admission-limits.ts";
import { CallerAccounts, type CallerLimitsTable } from "../callers/caller-accounts.ts";
import type { Clock } from "../clock.ts";
import type { OperationMeter } from "../operation-meter.ts";
import { Reads } from "../reads/reads.ts";
import type { Refusal } from "../refusal.ts";
import type { ServingNode } from "../serving-node.ts";
import { type StoreMeter, StoreMeters } from "../store-meter.ts";
import { soundTraceparent, type Traces } from "../traces/traces.ts";
import { Writes } from "../writes/writes.ts";
import { Call, type CallRecorders, type Principal, type Protocol, type WayIn } from "./call.ts";
import { Settlement } from "../settlement/settlement.ts";

/** Limits on clients' use of a node. */
export interface PipelineLimits {
  /** Per-caller limits, by identity. By default, there are none. */
  readonly callers?: CallerLimitsTable | undefined;
  readonly admission?: GivenAdmissionLimits | undefined;
}

/** The recorders of a node's client calls. */
export interface PipelineRecorders {
  /** Counts operations. */
  readonly meter?: OperationMeter | undefined;
  /** Records traces. */
  readonly traces?: Traces | undefined;
  /** Records refusals and audited writes. */
  readonly record?: RecordAct | undefined;
}

/**
 * The stages that every client request passes through, regardless of the port it arrived on:
 *
 * 1. `identify` determines who the caller is.
 * 2. `admission` schedules the request, and `begin` charges it against the caller's limits.
 * 3. `begin` rejects it if the access rules are outdated. The rules themselves are checked when
 *    it is executed: by `hiddenBy` for a read, and by the tree for a write.
 * 4. `reads` or `writes` executes it.
 * 5. `Call.end` counts, traces and audits it.
 * 6. `settlement` delays an answer that reveals a write which a reading region may lack.
 */
export class Pipeline implements CallRecorders {
  readonly admission: AdmissionController;
  readonly reads: Reads;
  readonly writes: Writes;
  readonly settlement: Settlement;
  readonly meter: OperationMeter | undefined;
  readonly storeMeters: StoreMeters;
  readonly traces: Traces | undefined;
  readonly audit: CallAudit | undefined;
  /** Set only while refused requests are logged. */
  onRefusal: CallRecorders["onRefusal"] = undefined;
  /** Usage by caller; undefined when there are no per-caller limits. */
  readonly accounts: CallerAccounts | undefined;
  readonly #member: ServingNode;
  /** Whether the access rules were older than their grace period at the last check. */
  isOutdated = false;
  /** The record of the store at a root, which has its name and its caps. */
  readonly storeAt = (root: string): StoreRecord | undefined =>
    root === "" ? undefined : this.#member.tree.stores.reviewedAt(root);

  constructor(
    member: ServingNode,
    clock: Clock,
    random: () => number,
    { callers, admission }: PipelineLimits,
    { meter, traces, record }: PipelineRecorders,
  ) {
    this.#member = member;
    const limits = admissionLimits(admission);
    this.admission = new AdmissionController(clock, limits, this.storeAt);
    this.reads = new Reads(member, clock);
    this.audit = record && new CallAudit(member, record);
    const { ledger } = this.admission;
    this.writes = new Writes(member, clock, random, ledger, this.audit);
    this.settlement = new Settlement(member, clock);
    this.meter = meter;
    this.storeMeters = new StoreMeters(member, clock);
    this.traces = traces;
    this.accounts = callers && new CallerAccounts(callers, () => clock.nowMs());
  }

  /**
   * Identifies a caller by its authenticated identities, as `scheme:id`, and by its host:port.
   */
  identify(
    way: WayIn,
    identities: readonly string[],
    address: string,
    region: string,
    storeMeter?: StoreMeter,
  ): Principal {
    const account = this.accounts?.of(identities, address);
    return { way, identities, address, region, account, storeMeter };
  }

  /** Begins a call. The port executes it unless it has a `refusal`, and always ends it. */
  begin<Request, Response>(
    protocol: Protocol<Request, Response>,
    caller: Principal,
    request: Request,
    traceparent: string,
  ): Call<Request, Response> {
    const parent = traceparent === "" ? "" : soundTraceparent(traceparent);
    const call = new Call(this, protocol, caller, request, parent);
    const mayRefuse = this.isOutdated || this.#member.tree.isUnconfirmed;
    const cost = mayRefuse || caller.account ? protocol.costOf(request) : undefined;
    if (cost !== undefined)
      call.refusal = this.refuseOutdated(caller) ?? caller.account?.take(cost);
    return call;
  }

  /** Refuses a caller while the access rules are older than their grace period, or unconfirmed. */
  refuseOutdated({ identities }: Principal): Refusal | undefined {
    const mayRefuse = this.isOutdated || this.#member.tree.isUnconfirmed;
    return mayRefuse ? refuseOutdated(this.#member, identities) : undefined;
  }
}
