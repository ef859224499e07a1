import type { IncomingHttpHeaders, ServerHttp2Stream } from "node:http2";
import type { Http2Session } from "node:http2";
import type { MeridianError } from "@meridian/wire";
import type { BulkWork } from "../../pace/bulk-work.ts";
import type { InputAccount, InputBudget, UnfinishedMessage } from "../../input-budget.ts";
import { isInputHeld, tellDelayed } from "./held-input.ts";
import { keepListener, readingOf } from "../internals.ts";
import { ReadTurns } from "./read-turns.ts";
import { CallUploads } from "./call-uploads.ts";
import { narrowWindowBytes, StreamWindow } from "./stream-window.ts";
import { refuseStream } from "../admission/refuse-stream.ts";

/**
 * Length of the prefix of a gRPC message: a flag for compression, and the length of the message.
 */
const prefixBytes = 5;
/** Memory of a part besides its bytes, so that many small parts count with their real size. */
const pieceBytes = 200;
/** Requests of unary calls up to this size are not counted. */
const smallBytesMax = 1_024;
/** Smaller requests of unary calls need no turn: the window lets half of them in anyway. */
const uploadBytesMin = 2 * narrowWindowBytes;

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
  readonly #senders = new Set<StreamWindow>();

  constructor(budget: InputBudget, kinds: StreamKinds, bulk: BulkWork | undefined) {
    this.#bulk = bulk;
    this.#budget = budget;
    this.#kinds = kinds;
  }

  /** Counts the bytes on a new connection. `arrived` receives the length of every part. */
  watch(session: Http2Session, arrived: (bytes: number) => void): Pick<InputAccount, "bytes"> {
    const account = this.#budget.account();
    const input = new ConnectionInput(session, account, this.#bulk, this.#senders);
    session.on("stream", (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      const path = headers[":path"] ?? "";
      const count = keepListener((piece) => arrived(piece.byteLength));
      stream.on("data", count);
      if (this.#kinds.isPeers(path)) input.window.widenForGood();
      else if (this.#kinds.isStreaming(path)) input.addStream(stream);
      else input.addCall(stream);
    });
    return account;
  }
}

/** Counts and paces the input of one connection. */
class ConnectionInput {
  readonly window: StreamWindow;
  readonly #account: InputAccount;
  readonly #turns: ReadTurns | undefined;
  readonly #uploads: CallUploads | undefined;
  /** Streams of many messages, and the bytes of their unfinished ones. */
  readonly #streams = new Set<ServerHttp2Stream>();
  #streamedBytes = 0;
  /** Calls whose one request is not whole. */
  #calls = 0;

  constructor(
    session: Http2Session,
    account: InputAccount,
    bulk: BulkWork | undefined,
    senders: Set<StreamWindow>,
  ) {
    this.#account = account;
    this.window = new StreamWindow(session, senders);
    session.once("close", () => this.window.close());
    const reassure = (): void => this.#streams.forEach(tellDelayed);
    this.#turns = bulk && new ReadTurns(readingOf(session), bulk, reassure);
    this.#turns?.begin();
    this.#uploads = bulk && new CallUploads(bulk);
  }

  /** A stream of many messages. Large ones stop the reading of the whole connection. */
  addStream(stream: ServerHttp2Stream): void {
    const intake = new Intake(stream);
    let counted = 0;
    const count = (arrivedBytes: number, bytes: number): void => {
      this.#account.set(intake, bytes);
      this.#streamedBytes += intake.bytes - counted;
      counted = intake.bytes;
      this.#turns?.arrived(arrivedBytes, this.#streamedBytes);
    };
    const take = keepListener((piece: Buffer) => {
      this.window.arrived(piece.byteLength);
      count(piece.byteLength, intake.bytes + intake.take(piece));
    });
    const end = (): void => {
      this.#streams.delete(stream);
      count(0, 0);
    };
    this.#streams.add(stream);
    stream.on("data", take).once("end", end).once("close", end);
  }

  /** A call with one request. gRPC keeps that until the client has signalled its end. */
  addCall(stream: ServerHttp2Stream): void {
    const intake = new Intake(stream);
    let isOpen = true;
    let receivedBytes = 0;
    const take = (piece: Buffer): void => {
      if (intake.isRefused) return;
      const isFirst = receivedBytes === 0 && piece.byteLength >= prefixBytes;
      const announcedBytes = isFirst ? piece.readUInt32BE(1) : 0;
      receivedBytes += piece.byteLength + pieceBytes;
      // Most requests are small and whole at once, and take far less memory than their stream.
      if (receivedBytes <= smallBytesMax && announcedBytes + prefixBytes === piece.byteLength)
        return;
      // Parallel requests could each fill a wide window while they wait.
      if (this.#calls === 1) this.window.arrived(piece.byteLength);
      const waits = announcedBytes > uploadBytesMin && this.window.isNarrow;
      if (waits) this.#uploads?.add(stream, announcedBytes);
      this.#account.set(intake, Math.max(receivedBytes, waits ? narrowWindowBytes : 0));
    };
    const end = (): void => {
      if (isOpen) this.#calls -= 1;
      isOpen = false;
      this.#account.set(intake, 0);
    };
    this.#calls += 1;
    stream.on("data", take).once("end", end).once("close", end);
  }
}

/** The received part of a stream's current message. */
class Intake implements UnfinishedMessage {
  bytes = 0;
  atMs = 0;
  isRefused = false;
  readonly #stream: ServerHttp2Stream;
  readonly #prefix = Buffer.alloc(prefixBytes);
  #prefixed = 0;
  /** Bytes of the message that have not arrived yet. */
  #missing = 0;

  constructor(stream: ServerHttp2Stream) {
    this.#stream = stream;
  }

  get isHeld(): boolean {
    return isInputHeld(this.#stream);
  }

  /** Processes a part of a stream of many messages, and returns the change of the count. */
  take(piece: Buffer): number {
    if (this.isRefused) return 0;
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
    this.isRefused = true;
    refuseStream(this.#stream, error);
  }
}
