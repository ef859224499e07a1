import type { MeridianError } from "@meridian/wire";

/** Callbacks for one side of a stream. They never fire synchronously from that side's own calls. */
export interface ByteStreamEvents {
  received(bytes: Buffer): void;
  /**
   * Called when part of a message has arrived. `messageBytes` is the full length of the message.
   */
  moved?(messageBytes: number): void;
  /** Called when `bufferedBytes` returns to 0. */
  drained?(): void;
  /**
   * Called when the other side ends the stream (undefined) or refuses it, or when the stream
   * breaks. This is the last event, and fires at most once.
   */
  ended(error: MeridianError | undefined): void;
}

/** One side of a stream of encoded messages, over gRPC or within a process. */
export interface ByteStream {
  /** Bytes written that the network has not accepted yet. */
  readonly bufferedBytes: number;
  /** Sets the receiver of events. Must be called once, before anything can arrive. */
  listen(events: ByteStreamEvents): void;
  write(bytes: Buffer): void;
  /** Writes the parts of a message that has its gRPC prefix, without copying them. */
  writeFramed?(parts: readonly Buffer[]): void;
  /**
   * Ends the sending half. On a client, the server's frames still arrive; on a server, the whole
   * stream ends.
   */
  end(): void;
  /**
   * Ends the stream immediately. The client receives a server's error, unless earlier messages are
   * still buffered.
   */
  abort(error: MeridianError): void;
  /**
   * Pauses delivery until called again with false. Meanwhile, the network accepts only a few more
   * messages from the sender. Clients never pause a stream.
   */
  hold?(isHeld: boolean): void;
  /** Runs `task` asynchronously, soon after the caller returns. */
  defer(task: () => void): void;
}
