import { DetourFrame, type IDetourOpening, MeridianError, WireError } from "@meridian/wire";
import { fromDetour } from "../calls/unsent-calls.ts";
import type { ByteStream, ByteStreamEvents } from "../streams/byte-stream.ts";

/** What one end of a detour's stream needs. */
interface DetourEnd {
  /** On a server: receives the first frame, and must call `listen` or `abort`. */
  readonly onOpening?: (opening: IDetourOpening | undefined) => void;
  /** On a client: whether the node at the other end serves the stream itself. */
  readonly isLastHop?: boolean;
}

/** The stream of a carried method, inside the stream of a detour. */
export class DetourBytes implements ByteStream {
  readonly #outer: ByteStream;
  #events: ByteStreamEvents | undefined;

  constructor(outer: ByteStream, { onOpening, isLastHop = false }: DetourEnd) {
    this.#outer = outer;
    let open = onOpening;
    outer.listen({
      received: (bytes) => {
        const frame = this.#decode(bytes);
        if (frame === undefined) return;
        if (open === undefined) return this.#events?.received(bufferOf(frame.message));
        const first = open;
        open = undefined;
        first(frame.opening);
      },
      moved: (messageBytes) => this.#events?.moved?.(messageBytes),
      drained: () => this.#events?.drained?.(),
      ended: (error) => {
        if (this.#events === undefined) outer.end();
        else this.#events.ended(error && fromDetour(error, isLastHop));
      },
    });
  }

  get bufferedBytes(): number {
    return this.#outer.bufferedBytes;
  }

  listen(events: ByteStreamEvents): void {
    this.#events = events;
  }

  write(message: Buffer): void {
    this.#outer.write(DetourFrame.encode({ message }));
  }

  end(): void {
    this.#outer.end();
  }

  abort(error: MeridianError): void {
    this.#outer.abort(error);
  }

  hold(isHeld: boolean): void {
    this.#outer.hold?.(isHeld);
  }

  defer(task: () => void): void {
    this.#outer.defer(task);
  }

  #decode(bytes: Buffer): ReturnType<typeof DetourFrame.decode> | undefined {
    try {
      return DetourFrame.decode(bytes);
    } catch (cause) {
      if (!(cause instanceof WireError)) throw cause;
      const events = this.#events;
      const error = new MeridianError("BAD_ARGUMENTS", cause.message);
      this.#events = undefined;
      this.#outer.abort(error);
      events?.ended(error);
      return undefined;
    }
  }
}

/** A view of bytes as a buffer. */
export function bufferOf({ buffer, byteOffset, byteLength }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, byteLength);
}
