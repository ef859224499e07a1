import { SERVER_LIMITS } from "@meridian/transport";
import type { Position } from "@meridian/tree";
import { type Encodable, type IWatchEvents, WatchEvents } from "@meridian/wire";
import { encodeRefusal, type Refusal } from "../refusal.ts";

/** The content of a report. The watch id is added when it is sent. */
type Content = Omit<Encodable<IWatchEvents>, "watch" | "laterResponses">;

/**
 * The events of a transaction, a progress notification, or the end of a watch. A report is built
 * and encoded once and shared by all its watches, even while it is queued for slow readers.
 */
export class WatchReport {
  readonly content: Content;
  /** Position of the events; undefined if there are none. */
  readonly position: Position | undefined;
  /** Approximate size in bytes. */
  readonly bytes: number;
  /** The refusal that ends a watch if this report is too large for a frame; otherwise undefined. */
  readonly refusal: Refusal | undefined;
  #body: Buffer | undefined;

  private constructor(content: Content, position: Position | undefined) {
    this.content = content;
    this.position = position;
    this.bytes = bytesOf(content);
    // Encoded text takes up to three bytes for each character counted in `bytes`.
    const isLarge = 3 * this.bytes > reportBytesMax && this.body.byteLength > reportBytesMax;
    this.refusal = isLarge ? tooLarge : undefined;
  }

  /**
   * Creates a report of the events of the transaction at `position`. After it, watchers have
   * reached `positions`.
   */
  static ofEvents(
    events: NonNullable<Content["events"]>,
    position: Position,
    positions: readonly Position[],
  ): WatchReport {
    return new WatchReport({ events, positions }, position);
  }

  /** Creates a progress notification: everything up to `positions` has been reported. */
  static ofProgress(positions: readonly Position[]): WatchReport {
    return new WatchReport({ positions }, undefined);
  }

  /** Creates the final report of a watch, after everything up to `positions` has been reported. */
  static ofEnd(refusal: Refusal, positions: readonly Position[]): WatchReport {
    return new WatchReport({ positions, error: encodeRefusal(refusal) }, undefined);
  }

  /** Returns a copy that names the zones which its watch leaves out. */
  omitting(omitted: readonly string[]): WatchReport {
    return new WatchReport({ ...this.content, omitted }, this.position);
  }

  /** Whether the report contains events. */
  get hasEvents(): boolean {
    return this.position !== undefined;
  }

  /** Whether the report ends its watch. */
  get isEnd(): boolean {
    return this.content.error !== undefined;
  }

  /** The encoded content. */
  get body(): Buffer {
    this.#body ??= WatchEvents.encode(this.content);
    return this.#body;
  }
}

/** Maximum size of an encoded report. The rest of a message is reserved for its envelope. */
const reportBytesMax = SERVER_LIMITS.messageBytesMax - 1024;

const tooLarge: Refusal = {
  code: "COMPACTED",
  message: `the events of one transaction exceed ${reportBytesMax} bytes: read the data again`,
};

/** Approximate size of a Stat, including its surrounding tags and lengths. */
const baseBytes = 160;

function bytesOf({ events = [], positions = [], error, omitted }: Content): number {
  let bytes = 32 + positions.length * 32 + (error === undefined ? 0 : baseBytes);
  for (const { path = "", data } of events) {
    bytes += baseBytes + path.length + (data?.byteLength ?? 0);
  }
  return bytes + (omitted?.join().length ?? 0);
}
