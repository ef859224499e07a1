import type { AnswerMemory, Flow } from "../flow.ts";
import type { Identity } from "../identity/identity.ts";

/**
 * The local side of an open stream of frames. Sending never blocks and never throws, and a closed
 * stream ignores frames.
 */
export interface FrameStream<Out> {
  /**
   * Sends a frame. Frames arrive in order, or the stream closes. The caller must not mutate the
   * frame afterwards.
   */
  send(frame: Out): void;
  /**
   * Bytes sent that the operating system has not accepted yet. The owner must bound this by closing
   * the streams of slow readers.
   */
  readonly bufferedBytes: number;
  /** Ends the stream after flushing all sent frames. With an error, ends it immediately. */
  close(error?: Error): void;
}

/** The local side of a stream that the other side opened. */
export interface AcceptedStream<Out> extends FrameStream<Out> {
  /** Sends an encoded frame. The caller must not mutate the bytes afterwards. */
  sendEncoded(frame: Buffer): void;
  /**
   * Sends a frame without copying its large values, so that slow readers of the same value share
   * its memory. A stream that does not encode frames counts `aboutBytes` as buffered.
   */
  send(frame: Out, aboutBytes?: number): void;
  /**
   * Pauses delivery until called again with false, so that the client has to wait. Frames that have
   * already arrived may still be delivered. In-process streams do not implement this.
   */
  hold?(isHeld: boolean): void;
}

/** Receives the events of a stream. `onClose` fires exactly once, and no event follows it. */
export interface FrameHandler<In> {
  /** Receives a frame. `byteLength` is its length on the wire. */
  onFrame(frame: In, byteLength?: number): void;
  /**
   * Called when another part of a frame arrives. `frameBytes` is the full length of the frame. On a
   * slow link, a frame can take many seconds.
   */
  onPart?(frameBytes: number): void;
  /**
   * Decides when a large frame is decoded, and whatever arrives behind it. It must call each
   * `deliver` in order, or close the stream with an error.
   */
  readonly admit?: ((byteLength: number, deliver: () => void) => void) | undefined;
  /** Called when the operating system has accepted all sent data, so `bufferedBytes` is 0 again. */
  onDrain?(): void;
  /**
   * Called when the other side ends the stream (undefined), or when the stream breaks. Also called
   * after the owner's own `close`, with its argument. When a client cancels a stream, the server
   * may see a normal end. When a client crashes or is cut off, the server sees an error.
   */
  onClose(error: Error | undefined): void;
}

/**
 * Accepts a stream. It is given the sending half, and returns the handler for the receiving half.
 */
export type Acceptor<In, Out> = (stream: AcceptedStream<Out>, caller: Caller) => FrameHandler<In>;

/** The client or peer that opened a stream or made a call. */
export interface Caller {
  /** Set for the steps of a recipe, whose strict reads must follow its writes at the owner. */
  readonly needsOwner?: boolean;
  /** Address of the caller as host:port. */
  readonly address: string;
  /** The identity in the caller's certificate. Undefined without certificates. */
  readonly identity?: Identity | undefined;
  /**
   * Returns the memory for the answer, which the port releases. Absent if it does not count. A
   * forwarded call passes the flow of its real caller.
   */
  readonly memory?: ((flow?: Flow) => AnswerMemory) | undefined;
  /** The flow of a client's connection to a gRPC port. Absent for nodes. */
  readonly flow?: Flow | undefined;
  /** The memory of the call's single request, once it is decoded. Absent if it is small. */
  readonly requestBytes?: number | undefined;
  /**
   * Sets `requestBytes`, and charges them.
   * @throws {MeridianError} OVERLOADED if they do not fit.
   */
  keep?(requestBytes: number): void;
  /** Set by a door, which admits its clients' work itself. Absent for callers on a gRPC port. */
  readonly door?: "zookeeper";
  /**
   * The region of a caller inside the node itself. Other callers declare their region in requests.
   */
  readonly region?: string;
  /**
   * The caller's authenticated identities, as `scheme:id`, which access rules and ACLs refer to.
   * The list may grow while a stream is open. By default, it is empty.
   */
  readonly identities?: readonly string[];
  /**
   * Whether the connection is encrypted, in which case platform nodes authenticate by certificate.
   * Defaults to false.
   */
  readonly isEncrypted?: boolean;
  /** Whether another node has received the call, and passed it on. */
  readonly isPassedOn?: boolean;
  /** The caller's `traceparent` header; "" or undefined if it sent none. */
  readonly traceparent?: string;
  /** Aborted when the caller disconnects or its deadline passes. */
  readonly signal: AbortSignal;
  /**
   * Whether the caller has left, so that nothing is sent for it again. By default, `signal` tells.
   * The signal of a step that must learn its outcome never aborts.
   */
  readonly isGone?: boolean;
  /** Milliseconds until the caller's deadline, or undefined if it set none. */
  readonly deadlineMs: number | undefined;
}
