import { type AnswerMemory, type Flow, largeAnswerBytes, requestCost } from "@meridian/transport";
import type { IWriteTicket } from "@meridian/wire";
import type { Client } from "./client.ts";

/** The metadata that a client sends with its request. */
export interface Caller extends Client {
  readonly way: "etcd-grpc" | "etcd-json";
  /** The admission flow for the call's work. */
  readonly flow: Flow;
  /** The token that `Authenticate` returned to the client, or "" if there is none. */
  readonly token: string;
  /** Whether a member without a leader should return an error to the client instead of waiting. */
  readonly requiresLeader: boolean;
  /** The ticket of the call's write, if a door outside this cluster has drawn one. */
  readonly ticket?: IWriteTicket | undefined;
  /** Whether another node holds the client's connection. Only that node may repeat the call. */
  readonly isForwarded?: boolean;
  /** The client's deadline on the node's monotonic clock, or Infinity if it has none. */
  readonly deadlineAtMs: number;
  /** The `traceparent` header, or "" if there is none. */
  readonly traceparent: string;
  /** Aborted when the client disconnects or stops waiting. */
  readonly signal: AbortSignal;
  /** Whether `signal` is aborted, or the deadline has passed. It is cheaper than the signal. */
  isGone(): boolean;
  /** Ends the call and drops its unsent answers. See `Flow.answer`. */
  readonly cut: () => void;
}

const memories = new WeakMap<Caller, AnswerMemory>();

/** The memory for a call's large answers. It is opened on first use, and ends with the call. */
export function memoryOf(caller: Caller): AnswerMemory {
  const known = memories.get(caller);
  if (known !== undefined) return known;
  const memory = caller.flow.answer(() => caller.cut());
  memories.set(caller, memory);
  if (caller.signal.aborted) memory.release();
  else caller.signal.addEventListener("abort", () => memory.release());
  return memory;
}

/** Returns a call's memory, except for the encoded parts that its client has yet to read. */
export function keepOnly(caller: Caller, parts: readonly Buffer[]): void {
  const memory = memories.get(caller);
  memory?.hold(Math.min(memory.bytes(), lengthOf(parts)));
}

/** The part of an answer of this size that the call's memory does not count. */
export function uncounted(caller: Caller, bytes: number): number {
  return bytes < largeAnswerBytes ? bytes : bytes - (memories.get(caller)?.bytes() ?? 0);
}

/** The size of a message in parts. */
export function lengthOf(parts: readonly Buffer[]): number {
  return parts.reduce((sum, { byteLength }) => sum + byteLength, 0);
}

/**
 * A large message may have a function under this key, which is called once its bytes can be reused.
 * A stream that cannot tell never calls it.
 */
export const onSent: unique symbol = Symbol("onSent");

/** A call with a stream of responses, and possibly a stream of requests. */
export interface StreamCall<Request, Response> {
  readonly caller: Caller;
  /**
   * Sends a message. Returns false if the buffer is full; the caller should then wait for
   * `onDrain`.
   */
  send(message: Response): boolean;
  /** Ends the stream, with or without an error. */
  end(error?: Error): void;
  /** Sets the request listener. Requests that have already arrived are delivered immediately. */
  listen(listener: StreamListener<Request>): void;
}

/** Callbacks for a stream's events. */
export interface StreamListener<Request> {
  onMessage(message: Request): void;
  /** Called when the client has finished sending requests. */
  onEnd(): void;
  /** Called when the client is ready for more messages. */
  onDrain?(): void;
  /** Called when either side has ended the stream. */
  onClose(): void;
}

/** A response that another node has encoded. */
export class Encoded {
  readonly parts: readonly Buffer[];

  constructor(parts: readonly Buffer[]) {
    this.parts = parts;
  }
}

/** Handles a unary request. */
export type UnaryHandler = (request: never, caller: Caller) => unknown;
/** Serves a stream. */
export type StreamHandler = (call: StreamCall<never, unknown>) => void;

/** Method handlers, indexed by gRPC path. */
export interface Handlers {
  readonly unary: ReadonlyMap<string, UnaryHandler>;
  readonly streams: ReadonlyMap<string, StreamHandler>;
}

/** Runs a call's work once it is admitted. `bytes` is the size of its input. */
export function admitted<T>({ flow }: Caller, bytes: number, work: () => T): Promise<Awaited<T>> {
  return new Promise((resolve, reject) => {
    flow.run(requestCost + bytes, () => {
      try {
        resolve(work() as Awaited<T>);
      } catch (error) {
        reject(error as Error);
      }
    });
  });
}
