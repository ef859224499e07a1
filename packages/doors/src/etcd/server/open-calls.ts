import type { Flow, Holding, Resource } from "@meridian/transport";
import type { Method } from "../protocol/protocol.ts";
import { type EtcdError, refusal } from "../protocol/status.ts";

/** What a call is charged to. Streams and waits last, so they must not use up `requests`. */
type CallKind = Extract<Resource, "requests" | "streams" | "waits">;

/** The memory that a call keeps alive, apart from its metadata and its request. */
export const callBytes: Readonly<Record<CallKind, number>> = {
  requests: 6 * 1024,
  streams: 11 * 1024,
  waits: 20 * 1024,
};
/** `callBytes` covers an answer of this size. */
const includedBytes = 1024;

/** What a call is charged to. One without a method is for a page. */
function kindOf(method: Method | undefined): CallKind {
  if (method?.isResponseStream === true) return "streams";
  return method?.rule.isLasting === true ? "waits" : "requests";
}

/** Charges the calls of one client's connection, at its door or at the member that serves them. */
export class OpenCalls {
  readonly #flow: Flow;
  readonly #onRevoked: () => void;
  readonly #holdings: Partial<Record<Resource, Holding>> = {};

  /** `onRevoked` must end all calls. No further call begins then. */
  constructor(flow: Flow, onRevoked: () => void) {
    this.#flow = flow;
    this.#onRevoked = onRevoked;
  }

  /** Charges a call with `bytes` of metadata. Returns undefined if the node refuses it. */
  begin(method: Method | undefined, bytes: number): OpenCall | undefined {
    const kind = kindOf(method);
    const size = callBytes[kind] + bytes;
    const own = this.holdingOf(kind);
    if (own.take(size)) return new OpenCall(this, own, size);
    // A client that has used up one pool renews and unlocks from the other.
    const other = this.holdingOf(kind === "requests" ? "waits" : "requests");
    const isVital = method?.rule.isVital === true;
    return isVital && other.take(size) ? new OpenCall(this, other, size) : undefined;
  }

  holdingOf(resource: Resource): Holding {
    return (this.#holdings[resource] ??= this.#flow.hold(resource, this.#onRevoked));
  }
}

/** The charge for one call. It lasts until the call has closed, and its work has ended too. */
export class OpenCall {
  readonly #calls: OpenCalls;
  readonly #holding: Holding;
  #bytes: number;
  #answerBytes = 0;
  #users = 1;

  constructor(calls: OpenCalls, holding: Holding, bytes: number) {
    this.#calls = calls;
    this.#holding = holding;
    this.#bytes = bytes;
  }

  /**
   * Charges a request and its decoded copy for the rest of the call.
   * @throws {EtcdError} if the node refuses it.
   */
  keep(requestBytes: number): void {
    if (requestBytes <= includedBytes / 4 || this.#users === 0) return;
    if (!this.#holding.take(2 * requestBytes, 0)) throw refusal("tooManyRequests");
    this.#bytes += 2 * requestBytes;
  }

  /** Like `keep`, for work that may outlast the call. The work must `release` it too. */
  beginWork(requestBytes: number): void {
    this.keep(requestBytes);
    if (this.#users > 0) this.#users += 1;
  }

  /**
   * Charges the answer until the client has read it.
   * @throws {EtcdError} if the node refuses it.
   */
  answer(method: Method | undefined, bytes: number): void {
    if (bytes <= includedBytes || this.#users === 0) return;
    if (!this.#calls.holdingOf("output").take(bytes)) throw lostAnswer(method);
    this.#answerBytes = bytes;
  }

  /** Call this once when the call closes, and once when its work ends. */
  release(): void {
    if (this.#users === 0 || (this.#users -= 1) > 0) return;
    this.#holding.give(this.#bytes);
    if (this.#answerBytes > 0) this.#calls.holdingOf("output").give(this.#answerBytes);
  }
}

/** The error for a call that has run. Unless it surely wrote nothing, its outcome is left open. */
function lostAnswer(method: Method | undefined): EtcdError {
  return refusal((method?.rule.effect ?? "none") === "none" ? "tooManyRequests" : "timeout");
}

/** The memory that a request's headers take. */
export function headBytesOf(head: Readonly<Record<string, unknown>>): number {
  let bytes = 0;
  for (const name in head) bytes += 64 + name.length + String(head[name]).length;
  return bytes;
}
