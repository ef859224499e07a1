import { setTimeout as sleep } from "node:timers/promises";

import type { PatroniMember } from "./patroni-member.ts";

/** Writes to the primary without retries, and checks after each write that it is the only one. */
export class PatroniClient implements AsyncDisposable {
  acknowledged = 0;
  readonly faults: string[] = [];
  readonly #running: Promise<void>;
  #isOver = false;

  constructor(primary: PatroniMember, replicas: readonly PatroniMember[]) {
    this.#running = this.#run(primary, replicas);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    await this.#running;
  }

  async #run(primary: PatroniMember, replicas: readonly PatroniMember[]): Promise<void> {
    for (let number = 0; !this.#isOver; number += 1) {
      try {
        await primary.sql(`insert into numbers values (${number})`);
        this.acknowledged += 1;
        for (const replica of replicas) {
          const isReplica = (await replica.sql("select pg_is_in_recovery()")) === "t";
          if (!isReplica) this.faults.push(`${replica.name} is a second primary`);
        }
      } catch (error) {
        this.faults.push(String(error));
      }
      // Pause to leave CPU time for the servers.
      await sleep(200);
    }
  }
}
