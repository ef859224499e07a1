import type { Http2Session, IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { CoordinationService, type Method } from "@meridian/wire";
import { machineClock } from "../clock.ts";
import type { BulkWork } from "../pace/bulk-work.ts";
import { CallPace } from "../pace/call-pace.ts";
import { serverInternals } from "./internals.ts";
import { OpenStreams, type StreamBounds } from "./open-streams.ts";

/** Operations without a session, each on a stream of its own. */
const briefPaths: ReadonlySet<string> = new Set(
  Object.values<Method<unknown, unknown>>(CoordinationService)
    .filter(({ responseStream }) => !responseStream)
    .map(({ path }) => path),
);
/** Watches that follow each other within this time count as one burst. */
const burstMs = 250;

type StreamEvent = [stream: ServerHttp2Stream, headers: IncomingHttpHeaders, ...rest: unknown[]];

/**
 * Lets bursts of calls without a session, and their large answers, take turns as bulk work. A call
 * waits before grpc-js sees it, because grpc-js causes most of its cost. Streams of sessions never
 * wait here: after a failover, their timeouts are running.
 */
export class ClientCalls {
  readonly #paces = new WeakMap<Http2Session, CallPace>();
  readonly #bulk: BulkWork | undefined;

  /** Without `bulk`, everything runs at once. */
  constructor(bulk: BulkWork | undefined) {
    this.#bulk = bulk;
  }

  /** Takes over the streams of a new connection. Call it after all others have begun to listen. */
  watch(session: Http2Session, bounds: StreamBounds): void {
    const streams = new OpenStreams(session, bounds, () => machineClock.nowMs());
    const pace = this.#bulk && new CallPace(this.#bulk);
    if (pace !== undefined) this.#paces.set(session, pace);
    session.once("close", () => pace?.clear());
    const listeners = session.rawListeners("stream");
    const burst = { atMs: -Infinity, watches: 0 };
    session.removeAllListeners("stream").on("stream", (...event: StreamEvent) => {
      const [stream, { ":path": path = "" }] = event;
      const isBrief = briefPaths.has(path);
      const isWatch = path === CoordinationService.watch.path;
      if (!isWatch) streams.count(stream, !isBrief);
      const begin = (): void => {
        if (stream.destroyed || stream.closed) return void stream.destroy();
        if (isWatch) streams.countGradually(stream);
        for (const listener of listeners) listener.apply(session, event);
      };
      if (pace === undefined || !(isBrief || isWatch)) return begin();
      if (isWatch) {
        const nowMs = machineClock.nowMs();
        burst.watches = nowMs - burst.atMs < burstMs ? burst.watches + 1 : 1;
        burst.atMs = nowMs;
      }
      stream.on("error", ignore);
      pace.start(isBrief ? streams.brief : burst.watches, begin);
    });
  }

  /** Sends a large answer of a call in its turn. */
  later(call: object, send: () => void, bytes: number): void {
    const { session } = serverInternals(call).stream;
    const pace = session && this.#paces.get(session);
    if (pace === undefined) send();
    else pace.later(send, bytes);
  }
}

/** A stream may fail while it waits. It is dropped in its turn. */
function ignore(): void {}
