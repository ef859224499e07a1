import {
  constants,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from "node:http2";
import {
  CoordinationService,
  MeridianError,
  type Method,
  PeerService,
  RecipesService,
} from "@meridian/wire";
import { machineClock } from "../clock.ts";
import {
  type AdmissionControl,
  admitAll,
  type AnswerMemory,
  type Flow,
  requestCost,
} from "../flow.ts";
import { provedBy } from "../identity/proved-identities.ts";
import type { ServerLimits } from "../limits.ts";
import { proofOf } from "./admission/proof.ts";
import { refuseStream } from "./admission/refuse-stream.ts";
import type { ConnectionInput } from "./input/connection-input.ts";
import { resetCall, serverInternals, takeListeners } from "./internals.ts";
import { LargeAnswers } from "./large-answers.ts";
import { dropEndlessTimeout, renewWornOut } from "./long-lives.ts";
import { OpenStreams, type StreamBounds } from "./open-streams.ts";

/** Lock, Campaign and Leader may wait for another client, and are therefore not brief. */
const waiting: readonly unknown[] = [
  RecipesService.lock,
  RecipesService.campaign,
  RecipesService.leader,
];

/** The paths of operations without a session, each of which uses its own stream. */
const briefPaths: ReadonlySet<string> = new Set(
  [
    ...Object.values<Method<unknown, unknown>>({ ...CoordinationService, ...RecipesService }),
    PeerService.forward,
  ]
    .filter((method) => !method.responseStream && !waiting.includes(method))
    .map(({ path }) => path),
);

/** The calls that may return a list. A recipe's reads never wait for memory. */
const listingPaths: ReadonlySet<string> = new Set(
  [CoordinationService.execute, CoordinationService.children, PeerService.forward].map(
    ({ path }) => path,
  ),
);
const closedFlow = admitAll.flow({ address: "", identities: [] });

type StreamEvent = [stream: ServerHttp2Stream, headers: IncomingHttpHeaders, ...rest: unknown[]];

/**
 * Admits calls without a session, and the large responses to them. A call waits before grpc-js sees
 * it, because grpc-js accounts for most of its cost. Peer streams never wait, and a session stream
 * has its own flow.
 */
export class ClientCalls {
  readonly #answers = new WeakMap<object, LargeAnswers>();
  readonly #admission: AdmissionControl;
  readonly #unsentBytesMax: number;

  constructor(admission: AdmissionControl, { connectionMemoryMiB }: ServerLimits) {
    this.#unsentBytesMax = (connectionMemoryMiB * 1024 * 1024) / 2;
    this.#admission = admission;
  }

  /** Opens the flow of a new connection. */
  flowOf(session: ServerHttp2Session): Flow {
    const { from, identity } = proofOf(session);
    const address = `${from}:${session.socket.remotePort ?? 0}`;
    const flow = this.#admission.flow({ address, identities: provedBy(identity) });
    this.#answers.set(session, new LargeAnswers(flow, this.#unsentBytesMax));
    session.once("close", () => flow.close());
    return flow;
  }

  /**
   * Takes over the streams of a new connection. Call this after all other listeners are attached.
   */
  watch(
    session: ServerHttp2Session,
    flow: Flow,
    input: ConnectionInput,
    bounds: StreamBounds,
  ): void {
    const streams = new OpenStreams(session, bounds, () => machineClock.nowMs());
    const pass = takeListeners(session, "stream");
    session.on("stream", (...event: StreamEvent) => {
      const [stream, headers] = event;
      const { ":path": path = "" } = headers;
      renewWornOut(session, stream);
      dropEndlessTimeout(headers);
      const isBrief = briefPaths.has(path);
      const isWatch = path === CoordinationService.watch.path;
      if (isBrief) streams.count(stream, false);
      if (path === PeerService.forward.path && mayForward(session)) streams.grantAll();
      const begin = (): void => {
        if (stream.destroyed || stream.closed) return void stream.destroy();
        if (!isBrief && streams.isFull) return refuseLasting(stream, bounds);
        if (isWatch) streams.countGradually(stream);
        else if (!isBrief) streams.count(stream, true);
        pass(event);
      };
      if (!isBrief && !isWatch) begin();
      else if (!flow.run(requestCost, begin)) input.watchUnread(stream.on("error", ignore));
    });
  }

  /** See `Caller.memory`. */
  memoryOf(call: object, path: string): (() => AnswerMemory) | undefined {
    if (!listingPaths.has(path)) return undefined;
    let memory: AnswerMemory | undefined;
    return () => {
      if (memory !== undefined) return memory;
      const { stream } = serverInternals(call);
      const flow = (stream.session && this.#answers.get(stream.session)?.flow) ?? closedFlow;
      stream.once("close", () => memory?.release());
      return (memory = flow.answer(() => resetCall(call, constants.NGHTTP2_ENHANCE_YOUR_CALM)));
    };
  }

  /**
   * Sends a call's large response once it is admitted. Does nothing if the connection has closed.
   */
  later(call: object, send: () => void, bytes: number): void {
    const { stream } = serverInternals(call);
    if (stream.session) this.#answers.get(stream.session)?.add(stream, bytes, send);
  }
}

/** Whether a connection is a node's. Without certificates, any caller may be one. */
function mayForward(session: ServerHttp2Session): boolean {
  return (proofOf(session).identity?.role ?? "node") === "node";
}

function refuseLasting(stream: ServerHttp2Stream, { lastingMax }: StreamBounds): void {
  const message =
    `a connection may have ${lastingMax} watches, sessions and waiting calls: ` +
    "end some, or open another connection";
  refuseStream(stream.on("error", ignore), new MeridianError("OVERLOADED", message));
}

/**
 * Ignores errors on a stream that is awaiting admission. The stream is dropped once it is admitted.
 */
function ignore(): void {}
