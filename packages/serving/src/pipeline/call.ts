import { errorCodeName } from "@meridian/wire";
import type { AuditedCaller, CallAudit } from "../access/call-audit.ts";
import type { CallerAccount, RequestCost } from "../callers/caller-account.ts";
import type { OperationMeter, OperationName } from "../operation-meter.ts";
import type { Refusal } from "../refusal.ts";
import type { StoreMeter } from "../store-meter.ts";
import type { Traces, TraceSpan } from "../traces/traces.ts";

/**
 * The entry points through which clients reach a node. Each needs a row in
 * `test/system/ways-in.test.ts`.
 */
export const waysIn = ["session", "unary", "zookeeper", "etcd-grpc", "etcd-json"] as const;

/** The entry point through which a client reaches a node. */
export type WayIn = (typeof waysIn)[number];

/** A caller, as identified by the pipeline. */
export interface Principal extends AuditedCaller {
  readonly way: WayIn;
  /** The caller's region; "" if it is unknown. */
  readonly region: string;
  /** The caller's usage against its limits; undefined if it has no limits. */
  readonly account: CallerAccount | undefined;
  /** The meter of the store whose door the caller came through, if any. */
  readonly storeMeter?: StoreMeter | undefined;
}

/** Adapts the requests and responses of one wire protocol to the pipeline. */
export interface Protocol<Request, Response> {
  operationOf(request: Request): OperationName;
  /**
   * The cost of a request; undefined for heartbeats and watch cancellations, which are never
   * refused.
   */
  costOf(request: Request): RequestCost | undefined;
  /** Bytes of data in a response. */
  bytesOf(response: Response): number;
  /** The numeric Meridian error code of a response; undefined if the request succeeded. */
  errorOf(response: Response): number | undefined;
  /** What the node said of a response's `QUOTA_EXCEEDED`, which names the limit. */
  limitOf(response: Response): Pick<Refusal, "message" | "hint"> | undefined;
  /** Reports a request's writes, or its denial, to the audit log. */
  report(audit: CallAudit, caller: Principal, request: Request, response: Response): void;
}

/** The recorders of client calls. Each is optional. */
export interface CallRecorders {
  readonly meter: OperationMeter | undefined;
  readonly traces: Traces | undefined;
  readonly audit: CallAudit | undefined;
  /** Called with each request that ends in an error, and the error's numeric code. */
  readonly onRefusal:
    | ((caller: Principal, operation: OperationName, code: number) => void)
    | undefined;
}

/** The requests of one frame. Any of them may keep all of the frame's bytes alive. */
export interface RequestBatch {
  readonly bytes: number;
  open: number;
}

/** One client request, from admission to response. Created by `Pipeline.begin`. */
export class Call<Request, Response> {
  readonly caller: Principal;
  readonly request: Request;
  /** The call's trace context; "" if the call is not part of a trace. */
  readonly traceparent: string;
  /**
   * Why the request must not be executed. The port responds with this refusal, and still calls
   * `end`.
   */
  refusal: Refusal | undefined;
  /** What the port has charged for the request; undefined if it is free. */
  batch: RequestBatch | undefined;
  /** Whether the call only fetches the result of an earlier attempt; see `CallAudit.recalls`. */
  isRecall = false;
  readonly #recorders: CallRecorders;
  readonly #protocol: Protocol<Request, Response>;
  readonly #timed: (() => void) | undefined;
  readonly #timedForStore: (() => void) | undefined;
  #span: TraceSpan | undefined;

  constructor(
    recorders: CallRecorders,
    protocol: Protocol<Request, Response>,
    caller: Principal,
    request: Request,
    traceparent: string,
  ) {
    const operation = protocol.operationOf(request);
    this.#recorders = recorders;
    this.#protocol = protocol;
    this.caller = caller;
    this.request = request;
    this.#timed = recorders.meter?.begin(operation);
    this.#timedForStore = caller.storeMeter?.begin(operation);
    this.#span = recorders.traces?.request(operation, traceparent, caller.way);
    this.traceparent = this.#span?.traceparent ?? traceparent;
  }

  /** Whether the call has an open span. */
  get isTraced(): boolean {
    return this.#span !== undefined;
  }

  /** Counts, traces and audits the response, even if the client has disconnected. */
  end(response: Response): void {
    const { meter, audit } = this.#recorders;
    const protocol = this.#protocol;
    const code = protocol.errorOf(response);
    this.#timed?.();
    this.#timedForStore?.();
    if (code !== undefined) {
      meter?.refuse(code);
      this.caller.storeMeter?.refuse(code, protocol.limitOf(response));
      this.#recorders.onRefusal?.(this.caller, protocol.operationOf(this.request), code);
    }
    this.#span?.end(code === undefined ? undefined : errorCodeName(code));
    this.#span = undefined;
    this.caller.account?.received(protocol.bytesOf(response));
    if (audit === undefined) return;
    protocol.report(this.isRecall ? audit.recalls : audit, this.caller, this.request, response);
  }

  /** Ends the span of a call whose client has disconnected. */
  abandon(): void {
    this.#span?.end("CONNECTION_LOST");
    this.#span = undefined;
  }
}
