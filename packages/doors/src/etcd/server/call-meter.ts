import type { EventEmitter } from "node:events";
import { type Family, histogramOf } from "@meridian/metrics/family";
import { type Clock, Timings } from "@meridian/serving";
import type { Method } from "../protocol/protocol.ts";

/** gRPC's names for its status codes, as Go prints them. */
const codeNames = (
  "OK Canceled Unknown InvalidArgument DeadlineExceeded NotFound AlreadyExists PermissionDenied " +
  "ResourceExhausted FailedPrecondition Aborted OutOfRange Unimplemented Internal Unavailable " +
  "DataLoss Unauthenticated"
).split(" ");
const cancelled = 1;

/** What one method's calls have done. */
interface Handled {
  started: number;
  readonly byCode: Map<number, number>;
  readonly timings: Timings;
}

/**
 * Counts a door's calls under etcd's names. Unary calls count once `isRead`. Streams always count,
 * because dashboards derive the open ones from these counters.
 */
export class CallMeter {
  isRead = false;
  readonly #methods = new Map<Method, Handled>();
  readonly #clock: Clock;

  /** The methods of `KV` are reported before their first call, so that alerts have an input. */
  constructor(methods: Iterable<Method>, clock: Clock) {
    this.#clock = clock;
    for (const method of methods) if (method.path.includes(".KV/")) this.#of(method);
  }

  /** Records a call. When it closes, `codeOf` returns the status that was sent, if any. */
  watch<T extends EventEmitter>(call: T, method: Method, codeOf: (call: T) => unknown): void {
    const sinceMs = this.#clock.nowMs();
    this.#of(method).started += 1;
    call.once("close", () => {
      const code = Number(codeOf(call) ?? cancelled);
      const { byCode, timings } = this.#of(method);
      byCode.set(code, (byCode.get(code) ?? 0) + 1);
      timings.add(this.#clock.nowMs() - sinceMs);
    });
  }

  /** The metrics of the calls so far. */
  families(): readonly Family[] {
    this.isRead = true;
    const all = [...this.#methods].map(([method, it]) => ({ labels: labelsOf(method), ...it }));
    const starts = all.map(({ labels, started }) => ({ labels, value: started }));
    const ends = all.flatMap(({ labels, byCode }) => {
      return [...byCode].map(([code, value]) => ({
        labels: { ...labels, grpc_code: String(codeNames[code]) },
        value,
      }));
    });
    const times = all.flatMap(({ labels, timings }) => histogramOf(timings, labels));
    return [
      { name: "grpc_server_started_total", help: "Calls begun.", type: "counter", samples: starts },
      { name: "grpc_server_handled_total", help: "Calls ended.", type: "counter", samples: ends },
      {
        name: "grpc_server_handling_seconds",
        help: "Call time.",
        type: "histogram",
        samples: times,
      },
    ];
  }

  #of(method: Method): Handled {
    const known = this.#methods.get(method) ?? {
      started: 0,
      byCode: new Map([[0, 0]]),
      timings: new Timings(),
    };
    known.timings.isRead = true;
    this.#methods.set(method, known);
    return known;
  }
}

function labelsOf({ path, isResponseStream }: Method): Readonly<Record<string, string>> {
  const [, service = "", name = ""] = path.split("/");
  const stream = ["Watch", "LeaseKeepAlive"].includes(name) ? "bidi_stream" : "server_stream";
  const type = isResponseStream ? stream : "unary";
  return { grpc_type: type, grpc_service: service, grpc_method: name };
}
