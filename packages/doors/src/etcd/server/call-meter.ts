import type { ServerHttp2Stream } from "node:http2";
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
  readonly byCode: Map<number, number>;
  readonly timings: Timings;
}

/** Counts a door's gRPC calls under etcd's names, from the first time that they are read. */
export class CallMeter {
  isRead = false;
  readonly #methods = new Map<Method, Handled>();
  readonly #clock: Clock;

  /** The methods of `KV` are reported before their first call, so that alerts have an input. */
  constructor(methods: Iterable<Method>, clock: Clock) {
    this.#clock = clock;
    for (const method of methods) if (method.path.includes(".KV/")) this.#of(method);
  }

  /** Records a call when its stream closes. */
  watch(stream: ServerHttp2Stream, method: Method): void {
    const sinceMs = this.#clock.nowMs();
    stream.once("close", () => {
      const sent = stream.sentTrailers ?? stream.sentHeaders;
      const code = Number(sent?.["grpc-status"] ?? cancelled);
      const { byCode, timings } = this.#of(method);
      byCode.set(code, (byCode.get(code) ?? 0) + 1);
      timings.add(this.#clock.nowMs() - sinceMs);
    });
  }

  /** The series in Prometheus's text format. */
  lines(): string {
    this.isRead = true;
    const [handled, seconds] = ["grpc_server_handled_total", "grpc_server_handling_seconds"];
    const all = [...this.#methods].map(([method, it]) => ({ labels: labelsOf(method), ...it }));
    const counts = all.flatMap(({ labels, byCode }) => {
      return [...byCode].map(([code, count]) => {
        return `${handled}{${labels}grpc_code="${codeNames[code]}"} ${count}\n`;
      });
    });
    const times = all.map(({ labels, timings }) => timings.lines(seconds, labels));
    return [
      `# TYPE ${handled} counter\n`,
      ...counts,
      `# TYPE ${seconds} histogram\n`,
      ...times,
    ].join("");
  }

  #of(method: Method): Handled {
    const known = this.#methods.get(method) ?? {
      byCode: new Map([[0, 0]]),
      timings: new Timings(),
    };
    known.timings.isRead = true;
    this.#methods.set(method, known);
    return known;
  }
}

function labelsOf({ path, isResponseStream }: Method): string {
  const [, service, name = ""] = path.split("/");
  const stream = ["Watch", "LeaseKeepAlive"].includes(name) ? "bidi_stream" : "server_stream";
  const type = isResponseStream ? stream : "unary";
  return `grpc_type="${type}",grpc_service="${service}",grpc_method="${name}",`;
}
