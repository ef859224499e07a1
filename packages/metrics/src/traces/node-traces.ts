import type { Span, Tracer } from "@opentelemetry/api";
import {
  isSampled,
  type Log,
  type OperationName,
  type Traces,
  type TraceSpan,
  type TraceStep,
} from "@meridian/serving";
import { type Exporter, type Libraries, loadLibraries } from "./libraries.ts";
import type { TracePlan } from "./trace-plan.ts";

/** The resource attributes that identify a node in traces. */
export interface TracedNode {
  readonly node: string;
  readonly region: string;
  readonly cluster: string;
  readonly version: string;
}

/** Dependencies of `NodeTraces`. */
export interface TraceSurroundings {
  readonly nowMs: () => number;
  readonly random: () => number;
  readonly log: Log;
}

/** Maximum spans queued for export. Further spans are dropped. */
const waitingMax = 4_096;
/** Deadline for the final flush at shutdown. */
const farewellMs = 500;
/**
 * Maximum requests traced per second, regardless of client sampling, so that spans fit in the
 * queue.
 */
const requestsPerSecondMax = 250;

/** Expected error codes, which do not mark a span as failed. */
const ordinary: ReadonlySet<string> = new Set([
  "NO_NODE",
  "NODE_EXISTS",
  "BAD_VERSION",
  "NOT_EMPTY",
]);

/**
 * Records spans with OpenTelemetry and exports them in the background. If the collector is
 * unreachable, spans are dropped and requests are unaffected.
 */
export class NodeTraces implements Traces {
  readonly #api: Libraries["api"];
  readonly #tracer: Tracer;
  readonly #provider: { shutdown(): Promise<void> };
  readonly #plan: TracePlan;
  readonly #surroundings: TraceSurroundings;
  #second = 0;
  #begun = 0;

  /** @throws {Error} when OpenTelemetry is not installed. */
  constructor(plan: TracePlan, node: TracedNode, surroundings: TraceSurroundings) {
    const { api, sdk, resources, otlp } = loadLibraries();
    this.#api = api;
    this.#plan = plan;
    this.#surroundings = surroundings;
    const { url, sendMsMax, sendPeriodMs } = plan;
    const exporter = reporting(
      new otlp.OTLPTraceExporter({ url, timeoutMillis: sendMsMax }),
      url,
      surroundings.log,
    );
    const provider = new sdk.TracerProvider({
      resource: resources.resourceFromAttributes({
        "service.name": "meridian",
        "service.version": node.version,
        "service.instance.id": node.node,
        "cloud.region": node.region,
        "meridian.cluster": node.cluster,
        ...plan.attributes,
      }),
      spanProcessors: [
        new sdk.BatchSpanProcessor({
          exporter,
          maxQueueSize: waitingMax,
          scheduledDelayMillis: sendPeriodMs,
        }),
      ],
    });
    this.#provider = provider;
    this.#tracer = provider.getTracer("meridian", node.version);
  }

  request(operation: OperationName, parent: string, way: string): TraceSpan | undefined {
    if (!this.#isRecorded(parent, operation === "other")) return undefined;
    const attributes = {
      "db.system.name": "meridian",
      "db.operation.name": operation,
      "meridian.way_in": way,
    };
    return this.#begin(operation, this.#api.SpanKind.SERVER, parent, attributes);
  }

  step(step: TraceStep, traceparent: string, index?: number): TraceSpan {
    const attributes = index === undefined ? {} : { "meridian.index": index };
    const kind = step === "arrive" ? this.#api.SpanKind.CONSUMER : this.#api.SpanKind.INTERNAL;
    return this.#begin(step, kind, traceparent, attributes);
  }

  /** Flushes pending spans, with a short deadline, and stops recording. */
  async close(): Promise<void> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, farewellMs);
    });
    await Promise.race([this.#provider.shutdown().catch(() => {}), late]);
    clearTimeout(timer);
  }

  /** Makes the sampling decision locally, unless `followsCaller` is set and the client sent one. */
  #isRecorded(parent: string, isUpkeep: boolean): boolean {
    const { sample, followsCaller } = this.#plan;
    const isChosen =
      parent !== "" && followsCaller
        ? isSampled(parent)
        : !isUpkeep && this.#surroundings.random() < sample;
    if (!isChosen) return false;
    const second = Math.floor(this.#surroundings.nowMs() / 1000);
    if (second !== this.#second) this.#begun = 0;
    this.#second = second;
    this.#begun += 1;
    return this.#begun <= requestsPerSecondMax;
  }

  #begin(
    name: string,
    kind: number,
    parent: string,
    attributes: Readonly<Record<string, string | number>>,
  ): TraceSpan {
    const { trace, ROOT_CONTEXT } = this.#api;
    const [, traceId = "", spanId = ""] = parent.split("-");
    const origin = { traceId, spanId, traceFlags: 1, isRemote: true };
    const context = parent === "" ? ROOT_CONTEXT : trace.setSpanContext(ROOT_CONTEXT, origin);
    // The link marks replication as asynchronous: the operation does not wait for it.
    const links = name === "arrive" && parent !== "" ? [{ context: origin }] : [];
    return recording(this.#tracer.startSpan(name, { kind, attributes, links }, context));
  }
}

function recording(span: Span): TraceSpan {
  const { traceId, spanId } = span.spanContext();
  return {
    traceparent: `00-${traceId}-${spanId}-01`,
    end(code) {
      if (code !== undefined) {
        span.setAttribute("error.type", code);
        if (!ordinary.has(code)) span.setStatus({ code: 2 });
      }
      span.end();
    },
  };
}

/** Wraps an exporter to log once when exports start failing and once when they recover. */
function reporting(exporter: Exporter, url: string, log: Log): Exporter {
  let isLost = false;
  return {
    export(spans, done) {
      exporter.export(spans, (result) => {
        const fails = result.code !== 0;
        if (fails && !isLost)
          log.warn({ url }, "failed to export traces to the collector; dropping them");
        if (!fails && isLost) log.info({ url }, "resumed exporting traces to the collector");
        isLost = fails;
        done(result);
      });
    },
    forceFlush: () => exporter.forceFlush?.() ?? Promise.resolve(),
    shutdown: () => exporter.shutdown(),
  };
}
