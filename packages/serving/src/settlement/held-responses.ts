import type { Encodable, IRequest, IResponse } from "@meridian/wire";
import { type AcceptedStream, largeAnswerBytes } from "@meridian/transport";
import { responseBytes } from "../streams/frame-packer.ts";
import { HeldOutput } from "./held-output.ts";

/**
 * The delayed output of a session stream. A response waits by itself where it can, so that the
 * session's other operations go on. Events keep their order with all that follows them.
 */
export class HeldResponses extends HeldOutput {
  readonly #alone = new Map<() => void, Promise<unknown>>();

  /** `respond` queues a response on the stream. A door's responses must keep their order. */
  delay(
    wait: Promise<unknown>,
    {
      request,
      response,
      isOrdered,
    }: { request: IRequest; response: Encodable<IResponse>; isOrdered: boolean },
    respond: () => void,
  ): void {
    const opensWatch = (request.watch ?? request.thenWatch) !== undefined;
    const isList = (response.children ?? response.reads) !== undefined;
    if (isOrdered || opensWatch || (isList && responseBytes(response) >= largeAnswerBytes)) {
      this.until(wait);
      return respond();
    }
    this.#alone.set(respond, wait);
    void wait.then(() => this.#alone.delete(respond) && respond());
  }

  /** Queues a frame, which may be encoded already. */
  addFrame<Frame>(stream: AcceptedStream<Frame>, frame: Frame | Buffer, bytes: number): void {
    this.add(bytes, () =>
      Buffer.isBuffer(frame) ? stream.sendEncoded(frame) : stream.send(frame, bytes),
    );
  }

  /** Puts the responses that wait by themselves in line, because the stream is about to end. */
  gather(): void {
    for (const [respond, wait] of this.#alone) {
      this.until(wait);
      respond();
    }
    this.#alone.clear();
  }
}
