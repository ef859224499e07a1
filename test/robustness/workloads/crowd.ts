import { setMaxListeners } from "node:events";
import { request } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

import type { Task } from "../crew.ts";
import type { Findings } from "../findings.ts";
import { fixed } from "./scene.ts";

const waiters = 200;
const name = Buffer.from(`${fixed}/locks/crowd`).toString("base64");
/** No lease expires during a run, so a holder keeps the lock until it revokes its lease. */
const ttlSeconds = 24 * 3_600;
/** gRPC's codes for a lease that is unknown, and for one that already exists. */
const [notFound, failedPrecondition] = [5, 9];
const retryMs = 500;

/**
 * Hundreds of clients that wait in etcd's `Lock` service at all times. After an error, each repeats
 * its call at the next door. A step is one handover: the holder leaves, and a new client queues.
 */
export class Crowd implements Task, Disposable {
  readonly name = "the crowd in etcd's Lock service";
  readonly check = "lock";
  readonly restMsMax = 100;
  readonly #addresses: readonly string[];
  readonly #findings: Findings;
  readonly #over = new AbortController();
  /** The leases that got the lock and have not begun to release it. */
  readonly #holders: number[] = [];
  #lastLease = 1_000_000;

  /** `addresses` lists the etcd doors, with commas. */
  constructor(addresses: string, findings: Findings) {
    this.#addresses = addresses.split(",");
    this.#findings = findings;
    setMaxListeners(0, this.#over.signal);
    for (let count = 0; count < waiters; count += 1) void this.#queue();
  }

  async step(): Promise<void> {
    while (this.#holders.length === 0 && !this.#over.signal.aborted) await sleep(10);
    await this.#insist("lease/revoke", { ID: this.#holders.shift() }, notFound);
    void this.#queue();
  }

  [Symbol.dispose](): void {
    this.#over.abort();
  }

  async #queue(): Promise<void> {
    const lease = (this.#lastLease += 1);
    await this.#insist("lease/grant", { ID: lease, TTL: ttlSeconds }, failedPrecondition);
    await this.#insist("lock/lock", { name, lease });
    if (this.#over.signal.aborted) return;
    const [other] = this.#holders;
    this.#holders.push(lease);
    const wrong = other === undefined ? undefined : `leases ${other} and ${lease} hold one lock`;
    this.#findings.note("lock", wrong);
  }

  /** Repeats a call until it succeeds, or fails with the code that shows an earlier success. */
  async #insist(method: string, body: object, done?: number): Promise<void> {
    for (let door = this.#lastLease; !this.#over.signal.aborted; door += 1) {
      const address = this.#addresses[door % this.#addresses.length];
      const code = await this.#call(`http://${address}/v3/${method}`, body).catch(() => "lost");
      if (code === undefined || code === done) return;
      await sleep(retryMs);
    }
  }

  /** Resolves to the code of a call's error, if it has one. */
  async #call(url: string, body: object): Promise<unknown> {
    const options = { method: "POST", agent: false, signal: this.#over.signal };
    const answer = await new Promise((resolve, reject) => {
      request(url, options, (response) => resolve(json(response)))
        .on("error", reject)
        .end(JSON.stringify(body));
    });
    return (answer as { readonly code?: number }).code;
  }
}
