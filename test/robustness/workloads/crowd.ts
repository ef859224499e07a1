import { setTimeout as sleep } from "node:timers/promises";

import { base64Of, type Gateway } from "../clients/gateway.ts";
import type { Task } from "../crew.ts";
import type { Findings } from "../findings.ts";
import { fixed } from "./scene.ts";

const waiters = 200;
const name = base64Of(`${fixed}/locks/crowd`);
/** No lease expires during a run, so a holder keeps the lock until it revokes its lease. */
export const lastingSeconds = 24 * 3_600;

/**
 * Hundreds of clients that wait in etcd's `Lock` service at all times. After an error, each repeats
 * its call at another door. A step is one handover: the holder leaves, and a new client queues.
 */
export class Crowd implements Task {
  readonly name = "the crowd in etcd's Lock service";
  readonly check = "lock";
  readonly restMsMax = 100;
  readonly #gateway: Gateway;
  readonly #findings: Findings;
  /** The leases that got the lock and have not begun to release it. */
  readonly #holders: number[] = [];

  constructor(gateway: Gateway, findings: Findings) {
    this.#gateway = gateway;
    this.#findings = findings;
    for (let count = 0; count < waiters; count += 1) void this.#queue();
  }

  async step(): Promise<void> {
    while (this.#holders.length === 0 && !this.#gateway.isOver) await sleep(10);
    const holder = this.#holders.shift();
    if (holder === undefined) return;
    await this.#gateway.revoke(holder);
    void this.#queue();
  }

  async #queue(): Promise<void> {
    const lease = await this.#gateway.grant(lastingSeconds);
    await this.#gateway.insist("lock/lock", { name, lease });
    if (this.#gateway.isOver) return;
    const [other] = this.#holders;
    this.#holders.push(lease);
    const wrong = other === undefined ? undefined : `leases ${other} and ${lease} hold one lock`;
    this.#findings.note("lock", wrong);
  }
}
