import { constants, type ServerHttp2Stream } from "node:http2";
import { largeMessageBytes } from "../../flow.ts";
import type { InputAccount } from "../../input-account.ts";
import { unreadPiecesOf } from "../internals.ts";
import { Intake, pieceBytes } from "./intake.ts";
import type { StreamWindow } from "./stream-window.ts";

/**
 * Charges the input that arrives while the node does not read a stream, and resets the stream if
 * the ledger refuses it. A client can fill the window of every such stream, and keeps a wide window
 * for as long as it does not acknowledge a narrow one.
 */
export function chargeWaitingInput(
  stream: ServerHttp2Stream,
  window: StreamWindow,
  account: InputAccount,
): void {
  const refuse = (): void => {
    stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM);
    stream.destroy();
  };
  const waiting = { bytes: 0, isHeld: true, refuse };
  let intake: Intake | undefined;
  window.watchUnread(stream, (isWaiting) => {
    const overheadBytes = unreadPiecesOf(stream) * pieceBytes;
    if (!isWaiting || stream.readableLength + overheadBytes < largeMessageBytes)
      return account.set(waiting, 0);
    intake ??= new Intake(stream);
    account.set(waiting, intake.countHeld(window.bytes) + overheadBytes);
  });
}
