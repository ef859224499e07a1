import { MeridianError } from "@meridian/wire";
import type { DraftRequest } from "./operations/request.ts";

/**
 * The part of an OpenTelemetry tracer, such as `trace.getTracer("orders")`, that the client uses.
 * The client itself does not depend on OpenTelemetry.
 */
export interface Tracer {
  /** Starts a span. The client calls it once for each traced operation. */
  startSpan(
    name: string,
    options?: {
      readonly kind?: number;
      readonly attributes?: Readonly<Record<string, string>>;
    },
  ): TracerSpan;
}

/** The part of an OpenTelemetry span that the client uses. */
export interface TracerSpan {
  spanContext(): { readonly traceId: string; readonly spanId: string; readonly traceFlags: number };
  setAttribute(name: string, value: string): unknown;
  setStatus(status: { readonly code: number }): unknown;
  end(): void;
}

/** OpenTelemetry's values for `SpanKind.CLIENT` and `SpanStatusCode.ERROR`. */
const clientKind = 2;
const errorStatus = 2;

const operations = ["get", "set", "create", "delete", "multi", "exists", "children", "sync"];

/**
 * Runs an operation in its own span. `run` receives the trace context for its requests, which also
 * tells a node not to record it. It is "" if the tracer is off, and so has ids of zeros.
 */
export async function traced<T>(
  tracer: Tracer,
  request: DraftRequest,
  run: (traceparent: string) => Promise<T>,
): Promise<T> {
  const operation = operations.find((name) => name in request && isSet(request, name)) ?? "other";
  const attributes = { "db.system.name": "meridian", "db.operation.name": operation };
  const span = tracer.startSpan(`meridian ${operation}`, { kind: clientKind, attributes });
  const { traceId, spanId, traceFlags } = span.spanContext();
  const isOff = /^0*$/.test(traceId);
  try {
    return await run(isOff ? "" : `00-${traceId}-${spanId}-0${traceFlags & 1}`);
  } catch (error) {
    span.setAttribute("error.type", error instanceof MeridianError ? error.code : String(error));
    span.setStatus({ code: errorStatus });
    throw error;
  } finally {
    span.end();
  }
}

function isSet(request: DraftRequest, name: string): boolean {
  return request[name as keyof DraftRequest] !== undefined;
}
