import type { Http2Session, IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { type Flow, requestCost } from "../../flow.ts";
import type { ReadGate } from "../../ports/read-gate.ts";
import { InputAccount } from "../../input-account.ts";
import { FAR_WINDOW_BYTES } from "../client-options.ts";
import { keepListener } from "../internals.ts";
import type { SignsOfLife } from "../signs-of-life.ts";
import { ConnectionInput } from "./connection-input.ts";
import type { StreamWindow } from "./stream-window.ts";

/** Classifies streams by the path of their method. */
export interface StreamKinds {
  /** Whether the client sends many messages, each of which is delivered when it is complete. */
  isStreaming(path: string): boolean;
  /** Whether only members of a group call the method. Members enforce their own message limits. */
  isPeers(path: string): boolean;
}

/** Counts the incomplete messages of gRPC clients. */
export class UnfinishedInput {
  readonly #unfinishedMs: number;
  readonly #kinds: StreamKinds;
  readonly #senders = new Set<StreamWindow>();

  constructor(unfinishedMs: number, kinds: StreamKinds) {
    this.#unfinishedMs = unfinishedMs;
    this.#kinds = kinds;
  }

  /** Starts counting the bytes on a new connection. `signs` and `gate` hear of each part. */
  watch(session: Http2Session, flow: Flow, signs: SignsOfLife, gate: ReadGate): ConnectionInput {
    const account = new InputAccount(flow, this.#unfinishedMs);
    const input = new ConnectionInput(session, account, flow, this.#senders);
    session.on("stream", (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      const path = headers[":path"] ?? "";
      const isPeers = this.#kinds.isPeers(path);
      const count = keepListener(({ byteLength }) => {
        signs.arrived(byteLength);
        if (!isPeers && byteLength > requestCost) gate.note(byteLength);
      });
      stream.on("data", count);
      if (isPeers) {
        input.window.widenForGood();
        signs.widen(FAR_WINDOW_BYTES);
      } else if (this.#kinds.isStreaming(path)) input.addStream(stream);
      else input.addCall(stream);
    });
    return input;
  }
}
