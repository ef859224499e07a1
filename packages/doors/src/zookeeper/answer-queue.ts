import type { Clock } from "@meridian/serving";
import { invariant, type Reservation } from "@meridian/transport";
import type { Packet } from "./jute/writer.ts";
import type { Traffic } from "./traffic.ts";

/** The memory of a buffer apart from its content. */
const bufferBytes = 384;

/** A slot for one response in a connection's response order. */
export interface Place {
  /** The response packets; undefined until the response is ready. */
  answer: readonly Packet[] | undefined;
  /** Events that must not overtake the response. */
  after: Buffer[] | undefined;
  /** The memory of `answer` and `after`, if they wait for an earlier response. */
  waitingBytes: number;
  /** The request's position in its connection's request order. */
  readonly order: number;
  readonly openedMs: number;
  /** Size of the request in bytes. */
  readonly bytes: number;
  /** The memory reserved for a large request. */
  readonly reservation: Reservation | undefined;
}

/**
 * Keeps the responses of a connection in request order, as ZooKeeper clients expect, regardless of
 * the order in which the node returns them. An event follows every earlier response that set a
 * watch, so that a client has registered its watch before it receives the event.
 */
export class AnswerQueue {
  /** The memory of the responses and events that wait for an earlier response. */
  waitingBytes = 0;
  readonly #write: (packet: Packet) => void;
  readonly #traffic: Traffic;
  readonly #clock: Clock;
  #places: (Place | undefined)[] = [];
  /** Index of the first slot that has not been sent. */
  #first = 0;
  /** The latest slot holding an unsent response that sets a watch. */
  #latest: Place | undefined;
  #bytes = 0;
  #count = 0;

  /** `traffic` records the latency of each response. */
  constructor(write: (packet: Packet) => void, traffic: Traffic, clock: Clock) {
    this.#clock = clock;
    this.#write = write;
    this.#traffic = traffic;
  }

  /** Number of requests whose responses have not been sent. */
  get size(): number {
    return this.#places.length - this.#first;
  }

  /** Total size of the requests whose responses have not been sent. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Reserves the next slot for a request of the given size. */
  open(bytes = 0, reservation?: Reservation): Place {
    this.#bytes += bytes;
    const place: Place = {
      answer: undefined,
      after: undefined,
      waitingBytes: 0,
      order: (this.#count += 1),
      openedMs: this.#clock.nowMs(),
      bytes,
      reservation,
    };
    this.#places.push(place);
    return place;
  }

  /**
   * Fills a slot with its packets, in order. `isWatch` means that the response registers a watch in
   * the client.
   */
  settle(place: Place, answer: readonly Packet[], isWatch: boolean): void {
    place.answer = answer;
    place.reservation?.release();
    this.#traffic.note(this.#clock.nowMs() - place.openedMs);
    if (isWatch && place.order > (this.#latest?.order ?? 0)) this.#latest = place;
    if (place === this.#places[this.#first]) return this.#send();
    for (const part of answer.flat()) this.#note(place, part);
  }

  /** Sends an event. */
  tell(event: Buffer): void {
    if (this.#latest === undefined) return this.#write(event);
    invariant(this.#latest.answer !== undefined, "an event waits only behind a ready response");
    this.#latest.after ??= [];
    this.#latest.after.push(event);
    this.#note(this.#latest, event);
  }

  #note(place: Place, { byteLength }: Uint8Array): void {
    place.waitingBytes += bufferBytes + byteLength;
    this.waitingBytes += bufferBytes + byteLength;
  }

  #send(): void {
    for (let place = this.#places[this.#first]; place?.answer; place = this.#places[this.#first]) {
      this.#places[this.#first] = undefined;
      this.#first += 1;
      this.#bytes -= place.bytes;
      this.waitingBytes -= place.waitingBytes;
      for (const packet of place.answer) this.#write(packet);
      for (const event of place.after ?? []) this.#write(event);
      if (place === this.#latest) this.#latest = undefined;
    }
    if (this.#first < 1_024 && this.#first < this.#places.length) return;
    this.#places = this.#places.slice(this.#first);
    this.#first = 0;
  }
}
