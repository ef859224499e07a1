import { setMaxListeners } from "node:events";
import { request } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

/** The fields of the gateway's answers that the workloads read. Bytes are in base64. */
export interface Reply {
  /** The gRPC code of an error. */
  readonly code?: number;
  /** The key of a lock's holder. */
  readonly key?: string;
  readonly leader?: { readonly key: string };
  readonly count?: string;
  /** The first message of a stream. */
  readonly result?: { readonly TTL?: string };
}

/** gRPC's codes for a lease that is unknown, and for one that already exists. */
const codes = { notFound: 5, failedPrecondition: 9 } as const;
const retryMs = 500;

/** Calls etcd's JSON gateway. Each call has its own connection, and takes the next door. */
export class Gateway implements Disposable {
  readonly #addresses: readonly string[];
  readonly #over = new AbortController();
  #calls = 0;
  #lastLease = 1_000_000;

  /** `addresses` lists the etcd doors, with commas. */
  constructor(addresses: string) {
    this.#addresses = addresses.split(",");
    setMaxListeners(0, this.#over.signal);
  }

  /** Whether the gateway is closed. Its calls then return undefined. */
  get isOver(): boolean {
    return this.#over.signal.aborted;
  }

  /** Returns undefined if the connection breaks, or the caller gives up after `patienceMs`. */
  async call(method: string, body: object, patienceMs?: number): Promise<Reply | undefined> {
    const address = this.#addresses[(this.#calls += 1) % this.#addresses.length];
    const options = { method: "POST", agent: false, signal: this.#over.signal };
    const call = request(`http://${address}/v3/${method}`, options);
    const timer =
      patienceMs === undefined ? undefined : setTimeout(() => call.destroy(), patienceMs);
    try {
      return await new Promise<Reply | undefined>((resolve) => {
        const lost = (): void => resolve(undefined);
        call.on(
          "response",
          (response) => void json(response).then((it) => resolve(it as Reply), lost),
        );
        call.on("error", lost).end(JSON.stringify(body));
      });
    } finally {
      clearTimeout(timer);
    }
  }

  /** Repeats a call until it succeeds, or fails with the code that shows an earlier success. */
  async insist(method: string, body: object, done?: number): Promise<Reply | undefined> {
    while (!this.isOver) {
      const reply = await this.call(method, body);
      if (reply !== undefined && (reply.code === undefined || reply.code === done)) return reply;
      await sleep(retryMs);
    }
    return undefined;
  }

  /** Grants a lease, and returns its id. */
  async grant(seconds: number): Promise<number> {
    const ID = (this.#lastLease += 1);
    await this.insist("lease/grant", { ID, TTL: seconds }, codes.failedPrecondition);
    return ID;
  }

  async revoke(ID: number): Promise<void> {
    await this.insist("lease/revoke", { ID }, codes.notFound);
  }

  /** Whether a key exists, by a linearizable read. Undefined once the gateway is closed. */
  async has(key: string): Promise<boolean | undefined> {
    const reply = await this.insist("kv/range", { key, count_only: true });
    return reply && Number(reply.count ?? 0) > 0;
  }

  [Symbol.dispose](): void {
    this.#over.abort();
  }
}

/** Encodes a key or a name for the gateway. */
export function base64Of(text: string): string {
  return Buffer.from(text).toString("base64");
}
