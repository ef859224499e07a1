import type { Http2Session, ServerHttp2Stream } from "node:http2";
import type { InputAccount } from "../../input-budget.ts";
import type { BulkWork } from "../../pace/bulk-work.ts";
import { keepListener, readingOf } from "../internals.ts";
import { prefixBytes } from "../message-stream.ts";
import { CallUploads } from "./call-uploads.ts";
import { tellDelayed } from "./held-input.ts";
import { Intake, pieceBytes } from "./intake.ts";
import { ReadTurns } from "./read-turns.ts";
import { narrowWindowBytes, StreamWindow } from "./stream-window.ts";

/** Requests of unary calls up to this size take far less memory than their stream. */
const smallBytesMax = 1_024;
/** Smaller requests of unary calls need no turn: the window lets half of them in anyway. */
const uploadBytesMin = 2 * narrowWindowBytes;

/** Counts and paces the input of one connection. */
export class ConnectionInput {
  readonly window: StreamWindow;
  readonly #account: InputAccount;
  readonly #turns: ReadTurns | undefined;
  readonly #uploads: CallUploads | undefined;
  /** Streams of many messages, and the bytes of their unfinished ones. */
  readonly #streams = new Set<ServerHttp2Stream>();
  #streamedBytes = 0;
  /** Calls whose one request is not whole. */
  #calls = 0;

  /** Without `bulk`, nothing is paced. `senders` is for `StreamWindow`. */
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
      const isWhole = announcedBytes + prefixBytes === piece.byteLength;
      if (isWhole && receivedBytes <= smallBytesMax) return;
      // Parallel requests would each fill a wide window while they wait.
      if (this.#calls === 1) this.window.arrived(piece.byteLength);
      const uploads = announcedBytes > uploadBytesMin ? this.#uploads : undefined;
      uploads?.add(stream, announcedBytes);
      const heldBytes = uploads === undefined ? 0 : Math.min(announcedBytes, this.window.bytes);
      this.#account.set(intake, Math.max(receivedBytes, heldBytes));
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
