import type { OperationName } from "../operation-meter.ts";

/** A span being recorded: a unit of work within one operation, and its position in the trace. */
export interface TraceSpan {
  /** Context for child spans, as a W3C `traceparent` header. */
  readonly traceparent: string;
  /** Ends the span. `code` names the error, if the work failed. */
  end(code?: string): void;
}

/** The steps that servers perform for one write. */
export type TraceStep =
  /** A follower forwards the write to the leader, which appends it to its log. */
  | "forward"
  /** A member writes the entry to its disk. */
  | "append"
  /** The leader waits until a quorum has the entry. */
  | "quorum"
  /** The leader applies the entry to its tree. */
  | "apply"
  /** A region or an edge replicates the change from another cluster. */
  | "arrive";

/**
 * Records a node's traces. Spans contain ids, node names, operation names and error codes. They
 * never contain paths or data, which residency may confine to a region.
 */
export interface Traces {
  /** Begins the span of a request that arrived on a port; undefined if it is not recorded. */
  request(operation: OperationName, traceparent: string, way: string): TraceSpan | undefined;
  /** Begins the span of a step. `index` is the log entry's index. */
  step(step: TraceStep, traceparent: string, index?: number): TraceSpan;
}

/** A change that belongs to a recorded trace. */
export interface TracedChange {
  /** Index in the log of the node's own cluster. */
  readonly index: number;
  readonly traceparent: string;
}

const form = /^[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}(?:-|$)/;
/** W3C Trace Context forbids version `ff`, further fields in version `00`, and ids of zeros. */
const forbidden = /^(?:ff|00.{54}|..-0{32}|.{35}-0{16})/;

/** The trace context that a client sent, in the form of version 00, or "" if it is invalid. */
export function soundTraceparent(text: string): string {
  return form.test(text) && !forbidden.test(text) ? `00${text.slice(2, 55)}` : "";
}

/** Whether a sound trace context asks to be recorded. "" does not. */
export function isSampled(traceparent: string): boolean {
  return traceparent !== "" && (Number.parseInt(traceparent.slice(-2), 16) & 1) === 1;
}
