import type { ByteStream } from "./streams/byte-stream.ts";

/** Options for one call. */
export interface UnaryOptions {
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
  /**
   * Whether the call must run at most once, so that a connector never repeats it. A `Channel`
   * reports UNKNOWN for such a call if the connection breaks after the request may have arrived.
   */
  readonly once: boolean;
}

/** A connector to one server, over a network or within a process. */
export interface ChannelConnector {
  /** Opens a bidirectional stream of frames. */
  open(path: string): ByteStream;
  /** Makes a unary call. Rejects only with a MeridianError. */
  call(path: string, request: Buffer, options: UnaryOptions): Promise<Buffer>;
  close(): void;
}
