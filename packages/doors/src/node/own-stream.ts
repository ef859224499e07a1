import type { AcceptedStream, FrameHandler } from "@meridian/transport";
import {
  type Encodable,
  fillClientFrame,
  fillServerFrame,
  type IClientFrame,
  type IServerFrame,
  ServerFrame,
} from "@meridian/wire";
import type { NodeStream, Visitor } from "./access.ts";

/**
 * Both ends of an in-process session stream. The door receives the node's frames in order, and
 * never synchronously from within a call by the door or the node.
 */
export class OwnStream implements NodeStream {
  /** The half of the stream on which the node sends. */
  readonly nodeSide: AcceptedStream<Encodable<IServerFrame>>;
  readonly #handler: FrameHandler<IServerFrame>;
  readonly #visitor: Visitor;
  readonly #gone = new AbortController();
  #node: FrameHandler<IClientFrame> | undefined;
  /** Frames that have not been delivered to the door yet. */
  #untold: IServerFrame[] = [];
  #untoldBytes = 0;
  #isScheduled = false;
  /** Set once the stream has ended. The door is notified after the last frame. */
  #end: { readonly error: Error | undefined } | undefined;
  #isOver = false;

  constructor(handler: FrameHandler<IServerFrame>, visitor: Visitor) {
    this.#handler = handler;
    this.#visitor = visitor;
    this.nodeSide = new NodeSide({
      buffered: () => this.bufferedBytes,
      say: (frame, bytes) => this.#say(frame, bytes),
      end: (error) => this.#finish(error),
    });
  }

  /** Aborted when the stream has ended. */
  get over(): AbortSignal {
    return this.#gone.signal;
  }

  get bufferedBytes(): number {
    return this.#untoldBytes + (this.#visitor.bufferedBytes ?? 0);
  }

  /** Sets the node's half of the stream, which receives the door's frames. */
  attach(node: FrameHandler<IClientFrame>): void {
    this.#node = node;
  }

  send(frame: Encodable<IClientFrame>): void {
    if (this.#end !== undefined) return;
    // The node already has a reference to the visitor's list of identities.
    const { hello, requests, acknowledged, goodbye } = frame;
    this.#node?.onFrame(fillClientFrame({ hello, requests, acknowledged, goodbye }));
  }

  close(error?: Error): void {
    if (this.#end !== undefined) return;
    this.#finish(error);
    queueMicrotask(() => this.#node?.onClose(error));
  }

  drained(): void {
    if (this.#end === undefined) this.#node?.onDrain?.();
  }

  #say(frame: IServerFrame, bytes: number): void {
    if (this.#end !== undefined) return;
    this.#untold.push(frame);
    this.#untoldBytes += bytes;
    this.#schedule();
  }

  #finish(error: Error | undefined): void {
    if (this.#end !== undefined) return;
    this.#end = { error };
    this.#gone.abort();
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => this.#tell());
  }

  #tell(): void {
    this.#isScheduled = false;
    const frames = this.#untold;
    this.#untold = [];
    this.#untoldBytes = 0;
    for (const frame of frames) this.#handler.onFrame(frame);
    if (this.#end === undefined) return this.drained();
    if (this.#isOver || this.#untold.length > 0) return;
    this.#isOver = true;
    this.#handler.onClose(this.#end.error);
  }
}

/** The stream operations that the node's half uses. */
interface NodeSideActions {
  readonly buffered: () => number;
  readonly say: (frame: IServerFrame, bytes: number) => void;
  readonly end: (error: Error | undefined) => void;
}

/** The node's half of the stream. */
class NodeSide implements AcceptedStream<Encodable<IServerFrame>> {
  readonly #actions: NodeSideActions;

  constructor(actions: NodeSideActions) {
    this.#actions = actions;
  }

  get bufferedBytes(): number {
    return this.#actions.buffered();
  }

  send(frame: Encodable<IServerFrame>, aboutBytes: number = 0): void {
    this.#actions.say(fillServerFrame(frame), aboutBytes);
  }

  sendEncoded(frame: Buffer): void {
    this.#actions.say(ServerFrame.decode(frame), frame.byteLength);
  }

  close(error?: Error): void {
    this.#actions.end(error);
  }
}
