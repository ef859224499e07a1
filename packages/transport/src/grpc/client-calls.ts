import {
  constants,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from "node:http2";
import { CoordinationService, PeerService } from "@meridian/wire";
import { ruleOfMethod } from "../calls/method-rules.ts";
import { machineClock } from "../clock.ts";
import { type AdmissionControl, admitAll, type AnswerMemory, requestCost } from "../flow.ts";
import { provedBy } from "../identity/proved-identities.ts";
import type { ServerLimits } from "../limits.ts";
import type { Caller } from "../streams/stream.ts";
import { proofOf } from "./admission/proof.ts";
import { refuseStream } from "./admission/refuse-stream.ts";
import { CallCharge, overloadOf } from "./charges/call-charge.ts";
import { ConnectionCharge } from "./charges/connection-charge.ts";
import { isCallOfNode } from "./connection-gate.ts";
import type { ConnectionInput } from "./input/connection-input.ts";
import { resetCall, readerOf, serverInternals, takeListeners } from "./internals.ts";
import { LargeAnswers } from "./large-answers.ts";
import { dropEndlessTimeout, renewWornOut } from "./long-lives.ts";
import { ReadGate } from "../ports/read-gate.ts";
import { OpenStreams, type StreamBounds } from "./open-streams.ts";

/**
 * The refused calls that may be open on a port. A refusal waits for its caller's turn, which slows
 * a client that retries at once. Beyond this number, the client's connection is closed.
 */
const refusedMax = 4_096;

const closedFlow = admitAll.flow({ address: "", identities: [] });

type StreamEvent = [
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  flags: number,
  rawHeaders: string[],
];

/**
 * Admits and charges the calls of a port, and the large responses to them. A call waits before
 * grpc-js sees it, because grpc-js accounts for most of its cost. The streams of nodes never wait.
 */
export class ClientCalls {
  readonly #answers = new WeakMap<object, LargeAnswers>();
  readonly #admission: AdmissionControl;
  readonly #unsentBytesMax: number;
  /** Paces the reading of the clients' connections. */
  readonly gate: ReadGate = new ReadGate({ nowMs: () => performance.now(), defer: setImmediate });
  readonly #unpaid = new Set<ConnectionCharge>();
  #refused = 0;

  constructor(admission: AdmissionControl, { connectionMemoryMiB }: ServerLimits) {
    this.#unsentBytesMax = (connectionMemoryMiB * 1024 * 1024) / 2;
    this.#admission = admission;
  }

  /** Charges a new connection. */
  open(session: ServerHttp2Session): ConnectionCharge {
    const { from, identity } = proofOf(session);
    const address = `${from}:${session.socket.remotePort ?? 0}`;
    const flow = this.#admission.flow({ address, identities: provedBy(identity) });
    this.#answers.set(session, new LargeAnswers(flow, this.#unsentBytesMax));
    return new ConnectionCharge(session, flow, this.#unpaid);
  }

  /**
   * Takes over the streams of a new connection. Call this after all other listeners are attached.
   */
  watch(
    session: ServerHttp2Session,
    connection: ConnectionCharge,
    input: ConnectionInput,
    bounds: StreamBounds,
  ): void {
    const streams = new OpenStreams(session, bounds, () => machineClock.nowMs());
    const pass = takeListeners(session, "stream");
    const reader = readerOf(session);
    this.gate.add(reader);
    session.once("close", () => this.gate.delete(reader));
    const identify = (headers: IncomingHttpHeaders): void => {
      if (!isCallOfNode(session, headers)) return this.gate.note(requestCost);
      connection.asNode();
      this.gate.delete(reader);
    };
    session.on("stream", (...event: StreamEvent) => {
      const [stream, headers, , rawHeaders] = event;
      const { ":path": path = "" } = headers;
      renewWornOut(session, stream);
      dropEndlessTimeout(headers);
      const rule = ruleOfMethod(path);
      const kind = rule.charge;
      if (!connection.isOfNode) identify(headers);
      const charge = connection.isOfNode
        ? undefined
        : new CallCharge(stream, rule, connection.flow);
      if (charge !== undefined && !connection.admit(charge, kind, metadataBytesOf(rawHeaders))) {
        return this.#refuse(stream, charge, connection);
      }
      if (!kind.isLasting) streams.count(stream, false);
      if (path === PeerService.forward.path && connection.isOfNode) streams.grantAll();
      const begin = (): void => {
        if (charge?.isOver ?? (stream.destroyed || stream.closed)) {
          if (stream.closed) stream.destroy();
        } else {
          if (path === CoordinationService.watch.path) streams.countGradually(stream);
          else if (kind.isLasting) streams.count(stream, true);
          pass(event);
        }
        charge?.leave();
      };
      if (charge === undefined && kind.isLasting) return begin();
      const hasBegun = charge?.enter(kind.cost, begin) ?? connection.flow.run(requestCost, begin);
      if (!hasBegun) input.window.watchUnread(stream.on("error", ignore));
    });
  }

  #refuse(stream: ServerHttp2Stream, charge: CallCharge, connection: ConnectionCharge): void {
    stream.on("error", ignore).resume();
    if (this.#refused >= refusedMax) return connection.cut();
    this.#refused += 1;
    charge.onEnd = () => void (this.#refused -= 1);
    charge.enter(requestCost, () => {
      refuseStream(stream, overloadOf(charge.holding));
      charge.leave();
    });
  }

  /** See `Caller.memory`. */
  memoryOf(call: object, path: string): Caller["memory"] {
    if (ruleOfMethod(path).isListing !== true) return undefined;
    let memory: AnswerMemory | undefined;
    return (given) => {
      if (memory !== undefined) return memory;
      const { stream } = serverInternals(call);
      const own = stream.session && this.#answers.get(stream.session)?.flow;
      const flow = own === undefined ? closedFlow : (given ?? own);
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

/** The memory of a call's metadata, of which Node.js and grpc-js each keep a copy. */
function metadataBytesOf(rawHeaders: readonly string[]): number {
  let bytes = 0;
  for (const text of rawHeaders) bytes += 2 * text.length + 32;
  return bytes;
}

/**
 * Ignores errors on a stream that is awaiting admission. The stream is dropped once it is admitted.
 */
function ignore(): void {}
