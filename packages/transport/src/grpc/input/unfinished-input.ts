import type { IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import type { Http2Session } from "node:http2";
import type { MeridianError } from "@meridian/wire";
import type { BulkWork } from "../../bulk-work.ts";
import type { InputBudget, UnfinishedMessage } from "../../input-budget.ts";
import { isInputHeld } from "./held-input.ts";
import { keepListener, readingOf } from "../internals.ts";
import { ReadTurns } from "./read-turns.ts";
import { refuseStream } from "../admission/refuse-stream.ts";

/**
 * Length of the prefix of a gRPC message: a flag for compression, and the length of the message.
 */
const prefixBytes = 5;
/** Memory of a part besides its bytes, so that many small parts count with their real size. */
const pieceBytes = 200;

/** Classifies streams by the path of their method. */
export interface StreamKinds {
  /** Whether the client sends many messages, each of which is delivered when it is complete. */
  isStreaming(path: string): boolean;
  /** Whether only members of a group call the method. They limit their own messages. */
  isPeers(path: string): boolean;
}

/** Counts the incomplete messages of gRPC clients in a budget. */
export class UnfinishedInput {
  readonly #budget: InputBudget;
  readonly #kinds: StreamKinds;
  readonly #bulk: BulkWork | undefined;

  constructor(budget: InputBudget, kinds: StreamKinds, bulk: BulkWork | undefined) {
    this.#bulk = bulk;
    this.#budget = budget;
    this.#kinds = kinds;
  }

  /** Counts the bytes on a new connection. `arrived` receives the length of every part. */
  watch(session: Http2Session, arrived: (bytes: number) => void): void {
    const account = this.#budget.account();
    const turns = this.#bulk && new ReadTurns(readingOf(session), this.#bulk, this.#budget.uploads);
    turns?.begin();
    session.on("stream", (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      const path = headers[":path"] ?? "";
      const intake = new Intake(stream, this.#kinds.isStreaming(path));
      const count = keepListener((piece: Buffer) => {
        arrived(piece.byteLength);
        if (this.#kinds.isPeers(path)) return;
        account.set(intake, intake.bytes + intake.take(piece));
        turns?.arrived(piece.byteLength, account.bytes);
      });
      stream.on("data", count);
      const end = (): void => {
        account.set(intake, 0);
        turns?.arrived(0, account.bytes);
      };
      stream.once("end", end);
      stream.once("close", end);
    });
  }
}

/** The received part of a stream's current message. */
class Intake implements UnfinishedMessage {
  bytes = 0;
  atMs = 0;
  readonly #stream: ServerHttp2Stream;
  readonly #isStreaming: boolean;
  readonly #prefix = Buffer.alloc(prefixBytes);
  #prefixed = 0;
  /** Bytes of the message that have not arrived yet. */
  #missing = 0;
  #isRefused = false;

  constructor(stream: ServerHttp2Stream, isStreaming: boolean) {
    this.#stream = stream;
    this.#isStreaming = isStreaming;
  }

  get isHeld(): boolean {
    return isInputHeld(this.#stream);
  }

  /** Processes a part and returns the change of the count. */
  take(piece: Buffer): number {
    if (this.#isRefused) return 0;
    // gRPC keeps the message of a unary call until the client has signalled its end.
    if (!this.#isStreaming) return piece.byteLength + pieceBytes;
    let at = 0;
    let begunAt = this.#prefixed > 0 ? -1 : 0;
    while (at < piece.byteLength) {
      if (this.#prefixed < prefixBytes) {
        const end = Math.min(piece.byteLength, at + prefixBytes - this.#prefixed);
        this.#prefixed += piece.copy(this.#prefix, this.#prefixed, at, end);
        at = end;
        if (this.#prefixed === prefixBytes) this.#missing = this.#prefix.readUInt32BE(1);
      }
      const taken = Math.min(this.#missing, piece.byteLength - at);
      at += taken;
      this.#missing -= taken;
      if (this.#prefixed < prefixBytes || this.#missing > 0) break;
      this.#prefixed = 0;
      begunAt = at;
    }
    if (begunAt === -1) return piece.byteLength + pieceBytes;
    const begun = piece.byteLength - begunAt;
    return (begun === 0 ? 0 : begun + pieceBytes) - this.bytes;
  }

  /** Ends the stream, with a status if the answer has not begun. */
  refuse(error: MeridianError): void {
    this.#isRefused = true;
    refuseStream(this.#stream, error);
  }
}
