import type { Flow } from "@meridian/transport";
import { ttlSecondsMin } from "../lease/lease.ts";
import { encode } from "../protocol/encode.ts";
import { type Int64, numberOf } from "../protocol/integers.ts";
import type { Method } from "../protocol/protocol.ts";
import { refusal } from "../protocol/status.ts";
import { Backlog } from "../server/backlog.ts";
import type { Lane } from "./owner-tunnels.ts";
import type { SharedMessage } from "./shared-message.ts";

/** The two sides of a forwarded stream. */
export interface StreamEnds {
  /** Sends a request to the member that serves the stream now, if there is one. */
  toMember(request: Uint8Array): void;
  toClient(parts: readonly Buffer[]): void;
  /** Reports that the member has sent this many bytes for the stream, alone or `shared`. */
  received(bytes: number, shared?: SharedMessage): void;
  /** Whether a tunnel is the one that serves the stream now. */
  isOn(tunnel: object): boolean;
  end(error: Error): void;
}

/** What a door remembers of a stream, so that another member can go on with it. */
export interface Resumption {
  readonly lane: Lane;
  /** Called once, before anything else. */
  attach(ends: StreamEnds): void;
  /** @throws {EtcdError} if the node has no memory for the request. */
  onRequest(request: never): void;
  onResponse(parts: readonly Buffer[]): void;
  /** The requests that bring another member to this point; undefined if none would. */
  replay(): readonly Uint8Array[] | undefined;
  /** Set if the client needs its answers in time. */
  readonly urgency?: Urgency;
  close?(): void;
}

/** What a member owes on a stream, and how soon. */
export interface Urgency {
  readonly isOwed: boolean;
  /** See `WatchdogOptions.answerWithinMs`. */
  readonly answerWithinMs: number;
}

/** The memory of an unanswered renewal. */
const renewalBytes = 128;

/** A stream of renewals. Each has one response, in order, and may be repeated. */
export class Renewals implements Resumption, Urgency {
  readonly lane: Lane = "renewals";
  readonly urgency: Urgency = this;
  readonly #method: Method;
  /** By their numbers. */
  readonly #unanswered = new Map<number, Uint8Array>();
  readonly #backlog: Backlog;
  #answered = 0;
  /** The shortest TTL that an answer has named. */
  #ttlSeconds: number | undefined;
  #ends: StreamEnds | undefined;

  constructor(method: Method, flow: Flow) {
    this.#backlog = new Backlog(flow, "requests", () =>
      this.#ends?.end(refusal("tooManyRequests")),
    );
    this.#method = method;
  }

  get isOwed(): boolean {
    return this.#unanswered.size > 0;
  }

  /** A client renews in the second third of the TTL, and gives its lease up after the last. */
  get answerWithinMs(): number {
    return ((this.#ttlSeconds ?? ttlSecondsMin) * 1_000) / 3;
  }

  attach(ends: StreamEnds): void {
    this.#ends = ends;
  }

  onRequest(request: object): void {
    const bytes = encode(this.#method.request, request);
    if (!this.#backlog.add(renewalBytes)) throw refusal("tooManyRequests");
    this.#unanswered.set(this.#answered + this.#unanswered.size, bytes);
    this.#ends?.toMember(bytes);
  }

  onResponse(parts: readonly Buffer[]): void {
    if (this.#unanswered.delete(this.#answered)) {
      this.#answered += 1;
      this.#backlog.remove(renewalBytes);
    }
    const { TTL } = this.#method.response.decode(Buffer.concat(parts)) as unknown as { TTL: Int64 };
    const ttlSeconds = numberOf(TTL);
    if (ttlSeconds > 0) this.#ttlSeconds = Math.min(this.#ttlSeconds ?? Infinity, ttlSeconds);
    this.#ends?.toClient(parts);
  }

  replay(): readonly Uint8Array[] {
    return [...this.#unanswered.values()];
  }

  close(): void {
    this.#backlog.release();
  }
}

/** A stream with one request. Another member can take over only before the first response. */
export class Single implements Resumption {
  readonly lane: Lane = "watches";
  readonly #method: Method;
  #request: Uint8Array | undefined;
  #isAnswered = false;
  #ends: StreamEnds | undefined;

  constructor(method: Method) {
    this.#method = method;
  }

  attach(ends: StreamEnds): void {
    this.#ends = ends;
  }

  onRequest(request: object): void {
    if (this.#request !== undefined) return;
    this.#request = encode(this.#method.request, request);
    this.#ends?.toMember(this.#request);
  }

  onResponse(parts: readonly Buffer[]): void {
    this.#isAnswered = true;
    this.#ends?.toClient(parts);
  }

  replay(): readonly Uint8Array[] | undefined {
    if (this.#isAnswered) return undefined;
    return this.#request === undefined ? [] : [this.#request];
  }
}
