import type { Clock } from "@meridian/serving";
import type { FrameStream } from "@meridian/transport";
import type { Encodable, IRelayedResponse, IRelayFrame } from "@meridian/wire";
import { encodeParts } from "../protocol/encode.ts";
import { numberOf } from "../protocol/integers.ts";
import type { WatchResponse } from "../protocol/messages.ts";
import type { Method } from "../protocol/protocol.ts";
import { type Backlog, unsentBytesOf } from "../server/backlog.ts";
import { lengthOf } from "../server/call.ts";
import { runsOfIds } from "./id-runs.ts";

/** A message or the end of a call, on its way to the door. */
interface Item {
  /** The fields of its last response. */
  readonly last: Encodable<IRelayedResponse>;
  /** The parts that have yet to be sent, in reverse order. */
  readonly parts: Buffer[];
  /** The watches that get the message, if it is shared. */
  readonly watches?: number[];
  readonly onSent?: () => void;
}

/** A shared response that further watches may join. */
interface Joinable {
  readonly response: WatchResponse;
  readonly watches: number[];
  readonly order: number;
  readonly bytes: number;
}

const frameBytesMax = 128 * 1024;
/** Bytes in the network's queue beyond which the next frame waits, so that later ones can pass. */
const aheadBytesMax = 512 * 1024;
/** Bytes in this queue beyond which streams are told to pause. */
const queuedBytesMax = 4 * 1024 * 1024;
const watchesPerResponseMax = 100_000;

/** The responses of a tunnel. Long answers yield to all others, and watches share equal events. */
export class TunnelOutbox {
  readonly #clock: Clock;
  readonly #frames: FrameStream<Encodable<IRelayFrame>>;
  readonly #state: Pick<IRelayFrame, "revision" | "term">;
  readonly #onRoom: () => void;
  readonly #queues = { inOrder: new Set<Item>(), long: new Set<Item>() };
  /** The shared responses of this turn, by the value of their first event. */
  readonly #joinable = new Map<object, Joinable[]>();
  /** For each stream, the order of its last message in this turn. */
  readonly #lastOrder = new Map<number, number>();
  #count = 0;
  #bytes = 0;
  #isScheduled = false;

  /** `onRoom` is called whenever a flush leaves the outbox with room. */
  constructor(
    frames: FrameStream<Encodable<IRelayFrame>>,
    state: Pick<IRelayFrame, "revision" | "term">,
    clock: Clock,
    onRoom: () => void,
  ) {
    this.#frames = frames;
    this.#state = state;
    this.#clock = clock;
    this.#onRoom = onRoom;
  }

  get isFull(): boolean {
    return this.#bytes > queuedBytesMax;
  }

  /** Queues the answer to a unary call. Returns a function that drops what is left of it. */
  answer(call: number, parts: readonly Buffer[], onSent: () => void): () => void {
    const queue = lengthOf(parts) > frameBytesMax ? "long" : "inOrder";
    const item = {
      last: { call, hasMessage: true, isEnd: true },
      parts: parts.toReversed(),
      onSent,
    };
    this.#add(item, queue);
    return () => {
      if (this.#queues[queue].delete(item)) this.#bytes -= lengthOf(item.parts);
    };
  }

  /** Queues the end of a call. */
  end(last: Encodable<IRelayedResponse>): void {
    this.#add({ last: { ...last, isEnd: true }, parts: [] }, "inOrder");
  }

  /** Queues a message of a stream, and returns its size. It counts in `unsent` until it leaves. */
  send(call: number, { response: type }: Method, message: object, unsent: Backlog): number {
    const watch = type.name === "WatchResponse" ? numberOf((message as WatchResponse).watch_id) : 0;
    if (watch > 0) return this.#share(call, type, message as WatchResponse, unsent);
    const parts = encodeParts(type, message);
    const onSent = counted(unsent, parts);
    this.#add({ last: { call, hasMessage: true }, parts: parts.toReversed(), onSent }, "inOrder");
    this.#lastOrder.set(call, this.#count);
    return lengthOf(parts);
  }

  /** Sends what the network has room for. */
  flush(): void {
    this.#joinable.clear();
    this.#lastOrder.clear();
    const { inOrder, long } = this.#queues;
    while (inOrder.size + long.size > 0 && this.#frames.bufferedBytes < aheadBytesMax) {
      const responses: Encodable<IRelayedResponse>[] = [];
      // Long answers get a part of every frame, so that a stream of short ones cannot stop them.
      this.#take(inOrder, responses);
      this.#take(long, responses);
      this.#frames.send({ responses, revision: this.#state.revision, term: this.#state.term });
    }
    if (!this.isFull) this.#onRoom();
  }

  /** Drops everything, for a tunnel that has closed. */
  clear(): void {
    for (const queue of Object.values(this.#queues)) {
      for (const { onSent } of queue) onSent?.();
      queue.clear();
    }
  }

  #share(call: number, type: Method["response"], response: WatchResponse, unsent: Backlog): number {
    const key = response.events?.[0]?.kv ?? response;
    const known = this.#joinable.get(key) ?? [];
    const order = this.#lastOrder.get(call) ?? 0;
    let shared = known.findLast((it) => it.order >= order && isSame(it.response, response));
    if (shared === undefined || shared.watches.length === watchesPerResponseMax) {
      const parts = encodeParts(type, { ...response, watch_id: undefined });
      const watches: number[] = [];
      const item = { last: { hasMessage: true }, parts: parts.toReversed(), watches };
      this.#add({ ...item, onSent: counted(unsent, parts) }, "inOrder");
      shared = { response, watches, order: this.#count, bytes: lengthOf(parts) };
      this.#joinable.set(key, [...known.slice(-8), shared]);
    }
    shared.watches.push(numberOf(response.watch_id));
    this.#lastOrder.set(call, shared.order);
    return shared.bytes;
  }

  #add(item: Item, queue: "inOrder" | "long"): void {
    this.#queues[queue].add(item);
    this.#count += 1;
    this.#bytes += lengthOf(item.parts);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#clock.defer(() => {
      this.#isScheduled = false;
      this.flush();
    });
  }

  #take(queue: Set<Item>, responses: Encodable<IRelayedResponse>[]): void {
    let roomBytes = frameBytesMax;
    for (const item of queue) {
      const { last, parts, watches = [] } = item;
      const message = cut(parts, roomBytes);
      this.#bytes -= message.byteLength;
      roomBytes -= message.byteLength + 16 + (last.error?.length ?? 0) + 4 * watches.length;
      if (parts.length > 0) {
        return void responses.push({ call: last.call, message, hasMessage: true, more: true });
      }
      queue.delete(item);
      item.onSent?.();
      responses.push({ ...last, message, watches: runsOfIds(watches) });
      if (roomBytes <= 0) return;
    }
  }
}

/** Charges a message, and returns a function that ends the charge. */
function counted(unsent: Backlog, parts: readonly Buffer[]): () => void {
  const bytes = unsentBytesOf(lengthOf(parts));
  unsent.force(bytes);
  return () => unsent.remove(bytes);
}

/** Removes up to `bytesMax` from parts that are in reverse order. */
function cut(parts: Buffer[], bytesMax: number): Buffer {
  const taken: Buffer[] = [];
  for (let left = bytesMax, part = parts.pop(); part !== undefined; part = parts.pop()) {
    taken.push(part.subarray(0, left));
    if (part.byteLength > left) {
      parts.push(part.subarray(left));
      break;
    }
    left -= part.byteLength;
  }
  return Buffer.concat(taken);
}

/** The hub gives all watches of a change the same objects. */
function isSame(one: WatchResponse, other: WatchResponse): boolean {
  const { events = [] } = one;
  const { events: others = [] } = other;
  if (one.header.revision !== other.header.revision || one.fragment !== other.fragment)
    return false;
  return (
    events.length === others.length &&
    events.every(({ kv, prev_kv }, at) => kv === others[at]?.kv && prev_kv === others[at].prev_kv)
  );
}
