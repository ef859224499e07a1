import { loadMethods, type Method } from "@meridian/doors/etcd-protocol";
import { callerAt, Encoded, type Handlers, type StreamListener } from "@meridian/doors/simulation";
import type { Flow } from "@meridian/transport";

/** A key in a response. 64-bit integers are decimal strings. */
export interface Pair {
  readonly value: Buffer;
  readonly version: string;
  readonly key: Buffer;
  readonly lease: string;
  readonly create_revision: string;
  readonly mod_revision: string;
}

/** The fields of etcd's responses that the checks read. */
export interface Answer {
  readonly kvs: readonly Pair[];
  readonly prev_kv: Pair | null;
  readonly prev_kvs: readonly Pair[];
  readonly deleted: string;
  readonly succeeded: boolean;
  readonly responses: readonly { readonly response_range: Answer }[];
  readonly events: readonly { readonly kv: Pair }[];
  readonly ID: string;
  readonly TTL: string;
  readonly grantedTTL: string;
  readonly leases: readonly { readonly ID: string }[];
  readonly header: { readonly revision: string };
  readonly created: boolean;
  readonly canceled: boolean;
  readonly compact_revision: string;
  /** The key of a lock's holder. */
  readonly key: Buffer;
  readonly leader: { readonly key: Buffer };
}

/** When a call's caller leaves. */
export interface Bounds {
  /** Aborted when the caller gives up or its deadline passes, as the door's port would report. */
  readonly signal: AbortSignal;
  /** The deadline on the node's clock, or Infinity. */
  readonly deadlineAtMs: number;
}

/** Calls a door's handlers. Every message passes through etcd's encoding. */
export class EtcdClient {
  /** The common name of the client's certificate, or "" if it has none. */
  certified = "";
  /** The identities in that certificate. */
  identities: readonly string[] = [];
  readonly #handlers: Handlers;
  readonly #requiresLeader: boolean;
  readonly #flow: Flow | undefined;
  /** What cancels each open call and stream. */
  readonly #open = new Set<() => void>();

  /** Without `flow`, the node charges nothing for the calls. */
  constructor(handlers: Handlers, requiresLeader: boolean, flow?: Flow) {
    this.#flow = flow;
    this.#handlers = handlers;
    this.#requiresLeader = requiresLeader;
  }

  async call(name: string, request: object, bounds?: Bounds): Promise<Answer> {
    const [method, caller] = [methodOf(name), this.#caller(bounds?.deadlineAtMs)];
    bounds?.signal.addEventListener("abort", caller.cut);
    const handler = this.#handlers.unary.get(method.path)!;
    this.#open.add(caller.cut);
    try {
      return answerOf(method, await handler(requestOf(method, request), caller));
    } finally {
      this.#open.delete(caller.cut);
    }
  }

  /** Cancels all calls and streams, as the end of a connection does. */
  close(): void {
    for (const cancel of this.#open) cancel();
  }

  /** Opens a stream, and returns the function that sends a request on it. */
  stream(name: string, onAnswer: (answer: Answer) => void, onEnd: (error?: Error) => void) {
    const [method, caller] = [methodOf(name), this.#caller()];
    let listener: StreamListener<never> | undefined;
    const cancel = (): void => {
      this.#open.delete(cancel);
      caller.cut();
      queueMicrotask(() => listener?.onClose());
    };
    this.#open.add(cancel);
    this.#handlers.streams.get(method.path)!({
      caller,
      listen: (given) => void (listener = given),
      send: (message) => (caller.signal.aborted || onAnswer(answerOf(method, message)), true),
      end(error) {
        if (caller.signal.aborted) return;
        cancel();
        onEnd(error);
      },
    });
    return (request: object): void => listener?.onMessage(requestOf(method, request));
  }

  #caller(deadlineAtMs = Infinity) {
    const caller = callerAt("client:1");
    return {
      ...caller,
      flow: this.#flow ?? caller.flow,
      requiresLeader: this.#requiresLeader,
      certified: this.certified,
      identities: this.identities,
      deadlineAtMs,
    };
  }
}

function methodOf(name: string): Method {
  return loadMethods().get(name.includes(".") ? `/${name}` : `/etcdserverpb.${name}`)!;
}

function requestOf({ request: type }: Method, request: object): never {
  return type.decode(type.encode(request).finish()) as never;
}

function answerOf({ response: type }: Method, given: unknown): Answer {
  const bytes =
    given instanceof Encoded ? Buffer.concat(given.parts) : type.encode(given as object).finish();
  return type.toObject(type.decode(bytes), { longs: String, defaults: true }) as Answer;
}
