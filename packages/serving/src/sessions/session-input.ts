import {
  type Flow,
  freeHolding,
  type Holding,
  invariant,
  largeMessageBytes,
  requestCost,
  type Reservation,
} from "@meridian/transport";
import type { IClientFrame, IRequest } from "@meridian/wire";
import type { Clock } from "../clock.ts";
import type { RequestBatch } from "../pipeline/call.ts";
import { overloaded, type Refusal } from "../refusal.ts";
import { unchargedBytes } from "../streams/running-charge.ts";

/** The stream that owns a `SessionInput`. */
export interface InputOwner {
  /** Pauses or resumes reading from the client. */
  holdInput(isHeld: boolean): void;
  /** Starts some of a frame's requests. `isEnd` is true for the last batch. */
  start(
    frame: IClientFrame,
    requests: readonly IRequest[],
    isEnd: boolean,
    batch?: RequestBatch,
  ): void;
  /** Ends the stream. */
  farewell(refusal: Refusal): void;
  /** Calls `run` once all started writes have completed. */
  afterWrites(run: () => void): void;
}

/** A frame with requests that have not started yet. */
interface WaitingFrame {
  readonly frame: IClientFrame;
  readonly bytes: number;
  readonly reservation: Reservation | undefined;
  readonly batch: RequestBatch;
  started: number;
}

/** The heap of a decoded request, of an operation of a multi, or of a position. */
const partBytes = 192;
/** Maximum number of requests started per step. */
const stepRequests = 16;
/** The node stops reading from the client while this many requests or bytes are queued. */
const waitingMax = 1_024;
const waitingBytesMax = 1024 * 1024;
/**
 * Maximum bytes queued without a reservation. HTTP/2 flow control allows this much anyway, and
 * heartbeats may be queued behind these bytes.
 */
const ungrantedBytesMax = 64 * 1024;

/**
 * Passes the frames of one session stream to the admission controller, in order. Only a heartbeat
 * may overtake earlier frames.
 */
export class SessionInput {
  readonly #flow: Flow;
  readonly #owner: InputOwner;
  #frames: WaitingFrame[] = [];
  /** Number of frames and requests that have not started. */
  #size = 0;
  #bytes = 0;
  /** The memory of the queued frames, as they are decoded. */
  #heldBytes = 0;
  #holding: Holding | undefined;
  /** The reservation of the frame being received, and the most recent one of any frame. */
  #upload: Reservation | undefined;
  #latest: Reservation | undefined;
  #uploadBytes = 0;
  #isOpen = false;
  #isQueued = false;
  #isLookingAhead = false;

  constructor(flow: Flow, owner: InputOwner) {
    this.#flow = flow;
    this.#owner = owner;
  }

  /** Whether requests may start. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Starts processing the queued frames, and all later ones. */
  open(): void {
    this.#isOpen = true;
    this.#advance();
  }

  /**
   * Starts no frame until the input that has already arrived is read. A node that was frozen or cut
   * off finds a write, and right behind it the end of the stream: the client has gone on in another
   * region, and the write would replace its later ones.
   */
  lookAhead(clock: Pick<Clock, "defer">): void {
    this.#isLookingAhead = true;
    clock.defer(() =>
      clock.defer(() => {
        this.#isLookingAhead = false;
        if (this.#isOpen) this.#advance();
      }),
    );
  }

  /** Drops all frames. */
  close(): void {
    this.#isOpen = false;
    this.#frames = [];
    this.#holding?.release();
    this.#holding = freeHolding;
    this.#flow.close();
  }

  /** Handles a partial frame. The rest of a large frame is read once memory is available. */
  onPart(frameBytes: number): void {
    if (this.#upload !== undefined) return this.#upload.moved();
    this.#upload = this.#reserve(frameBytes);
    this.#uploadBytes = frameBytes;
    this.#advance();
  }

  /** Accepts a complete frame. */
  add(frame: IClientFrame, bytes: number): void {
    const reservation = this.#upload ?? this.#reserve(bytes);
    this.#upload = undefined;
    this.#uploadBytes = 0;
    reservation?.arrived();
    let parts = frame.requests.length;
    if (bytes > partBytes) parts += partsOf(frame);
    const heldBytes = bytes + parts * partBytes;
    this.#heldBytes += heldBytes;
    if (this.#isOpen && reservation === undefined && isHeartbeat(frame)) {
      this.#addHeartbeat(frame, heldBytes);
    } else {
      this.#frames.push({
        frame,
        bytes,
        reservation,
        batch: { bytes: heldBytes, open: 0 },
        started: 0,
      });
      this.#size += 1 + frame.requests.length;
      this.#bytes += bytes;
    }
    this.#advance();
  }

  #reserve(bytes: number): Reservation | undefined {
    if (bytes < largeMessageBytes) return undefined;
    this.#latest = this.#flow.reserve(bytes, () => this.#advance());
    return this.#latest;
  }

  #addHeartbeat(frame: IClientFrame, heldBytes: number): void {
    const start = (): void => {
      this.#size -= 1;
      this.#heldBytes -= heldBytes;
      if (this.#isOpen) this.#owner.start(frame, frame.requests, true);
      this.#advance();
    };
    this.#size += 1;
    this.#flow.run(requestCost, start, "heartbeat");
  }

  #advance(): void {
    const first = this.#frames[0];
    const mayStart = this.#isOpen && !this.#isQueued && !this.#isLookingAhead;
    if (mayStart && first && first.reservation?.isGranted !== false) {
      const { frame, bytes, started } = first;
      const count = Math.min(stepRequests, frame.requests.length - started);
      this.#isQueued = true;
      this.#flow.run((count || 1) * requestCost + (started === 0 ? bytes : 0), this.#step);
    }
    const isUngranted =
      this.#latest?.isGranted === false && this.#bytes + this.#uploadBytes > ungrantedBytesMax;
    const isFull = this.#size >= waitingMax || this.#bytes > waitingBytesMax;
    this.#owner.holdInput(isFull || isUngranted);
    if (this.#heldBytes > unchargedBytes || this.#holding !== undefined) this.#charge();
  }

  #charge(): void {
    const onRevoked = (): void => this.#owner.farewell(overloaded(holding));
    const holding: Holding = (this.#holding ??= this.#flow.hold("requests", onRevoked));
    holding.set(this.#heldBytes > unchargedBytes ? this.#heldBytes : 0);
  }

  readonly #step = (): void => {
    const first = this.#frames[0];
    if (first === undefined) return;
    const { frame, reservation, batch, started } = first;
    const requests = frame.requests.slice(started, started + stepRequests);
    first.started += requests.length;
    this.#size -= requests.length;
    const isEnd = first.started === frame.requests.length;
    if (isEnd) {
      this.#frames.shift();
      this.#size -= 1;
      this.#bytes -= first.bytes;
      this.#heldBytes -= batch.bytes;
    }
    invariant(this.#size >= 0 && this.#bytes >= 0, "a request starts once");
    this.#owner.start(frame, requests, isEnd, batch);
    if (isEnd && reservation !== undefined) this.#owner.afterWrites(() => reservation.release());
    this.#isQueued = false;
    this.#advance();
  };
}

/** The number of items in the lists of a frame's requests. */
function partsOf({ requests }: IClientFrame): number {
  let parts = 0;
  for (const { multi, multiRead, watch, after } of requests) {
    parts += ((multi?.operations ?? multiRead?.parts ?? watch?.from)?.length ?? 0) + after.length;
  }
  return parts;
}

/** Whether a frame holds a ping and no other request. */
export function isHeartbeat({ requests, goodbye }: IClientFrame): boolean {
  return requests.length === 1 && requests[0]?.ping !== undefined && !goodbye;
}
