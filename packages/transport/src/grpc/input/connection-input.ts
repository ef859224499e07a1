import type { Http2Session, ServerHttp2Stream } from "node:http2";
import { type Flow, largeMessageBytes } from "../../flow.ts";
import type { InputAccount } from "../../input-account.ts";
import { keepListener } from "../internals.ts";
import { prefixBytes } from "../message-stream.ts";
import { admitBody } from "./held-input.ts";
import { Intake, pieceBytes } from "./intake.ts";
import { narrowWindowBytes, StreamWindow } from "./stream-window.ts";

/** Unary requests up to this size use far less memory than their stream does. */
const smallBytesMax = 1_024;

/**
 * Tracks the incomplete input of one connection. Node.js keeps receiving on a paused stream until
 * its window is exhausted, so those unread bytes are counted too.
 */
export class ConnectionInput {
  readonly window: StreamWindow;
  readonly #account: InputAccount;
  readonly #flow: Flow;

  /** `senders` is passed to `StreamWindow`. */
  constructor(
    session: Http2Session,
    account: InputAccount,
    flow: Flow,
    senders: Set<StreamWindow>,
  ) {
    this.#account = account;
    this.#flow = flow;
    this.window = new StreamWindow(session, senders);
    session.once("close", () => this.window.close());
  }

  /** Total bytes of the connection's incomplete messages. */
  get bytes(): number {
    return this.#account.bytes;
  }

  /** Adds a streaming call. Its handler decides when to pause it. */
  addStream(stream: ServerHttp2Stream): void {
    const intake = new Intake(stream);
    let isOpen = true;
    const count = (): void => {
      if (intake.isRefused || !isOpen) return;
      const { missingBytes, receivedBytes } = intake;
      const heldBytes = missingBytes > 0 && intake.isHeld ? intake.countHeld(this.window.bytes) : 0;
      // Whole messages wait too, and stay after a wide window has gone to another sender.
      const excessBytes = stream.readableLength - narrowWindowBytes;
      const unreadBytes = Math.max(Math.min(missingBytes, heldBytes), excessBytes);
      this.#account.set(intake, receivedBytes + unreadBytes);
    };
    const onPause = (): void => {
      if (intake.isHeld)
        this.window.watchUnread(stream.off("pause", onPause), (isWaiting) => isWaiting && count());
    };
    const take = keepListener((piece: Buffer) => {
      // Concurrent messages would each fill a wide window while they wait.
      if (this.#account.bytes === intake.bytes) this.window.arrived(piece.byteLength);
      intake.take(piece);
      count();
    });
    const end = (): void => {
      isOpen = false;
      this.#account.set(intake, 0);
    };
    stream.on("data", take).on("pause", onPause).once("end", end).once("close", end);
  }

  /** Adds a call with a single request, which gRPC buffers until the client half-closes. */
  addCall(stream: ServerHttp2Stream): void {
    const intake = new Intake(stream);
    let isOpen = true;
    let receivedBytes = 0;
    const count = (): void => {
      if (intake.isRefused || !isOpen) return;
      const heldBytes = intake.isHeld ? intake.countHeld(this.window.bytes) : 0;
      this.#account.set(intake, Math.max(receivedBytes, heldBytes));
    };
    const take = (piece: Buffer): void => {
      if (intake.isRefused) return;
      const announcedBytes = intake.takePrefix(piece);
      receivedBytes += piece.byteLength + pieceBytes;
      const isWhole = announcedBytes + prefixBytes === piece.byteLength;
      if (isWhole && receivedBytes <= smallBytesMax) return;
      this.window.arrived(piece.byteLength);
      if (announcedBytes >= largeMessageBytes) {
        admitBody(this.#flow, stream, announcedBytes, stream);
        if (intake.isHeld) {
          this.window.expect(stream, announcedBytes);
          this.window.watchUnread(stream, (isWaiting) => isWaiting && count());
        }
      }
      count();
    };
    const end = (): void => {
      isOpen = false;
      this.#account.set(intake, 0);
    };
    stream.on("data", take).once("end", end).once("close", end);
  }
}
