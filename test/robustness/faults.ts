import { setTimeout as sleep } from "node:timers/promises";

import type { Meridian } from "@meridian/client";

import { Random } from "../linearizability/support/random.ts";
import { moveHome } from "../system/support/repeated-calls.ts";
import { abroad, home, type Stage } from "./stage.ts";
import { moving } from "./workloads/scene.ts";

type Fault = "cut" | "kill-leader" | "move-zone" | "restart-node";

/** Every run has at least one round. Two moves take the zone to another region and back. */
const round: readonly Fault[] = [
  "cut",
  "cut",
  "kill-leader",
  "restart-node",
  "move-zone",
  "move-zone",
];

/** Injects rounds of faults into a stage. The seed determines the order within each round. */
export class Faults {
  readonly #stage: Stage;
  readonly #operator: Meridian;
  readonly #random: Random;
  readonly #round: readonly Fault[];
  #left: Fault[] = [];
  #done = 0;
  #zoneHome = home;

  constructor(stage: Stage, operator: Meridian, seed: number, hasMoves: boolean) {
    this.#round = round.map((it) => (it === "move-zone" && !hasMoves ? "restart-node" : it));
    this.#stage = stage;
    this.#operator = operator;
    this.#random = new Random(seed);
  }

  get hasDoneRound(): boolean {
    return this.#done >= round.length;
  }

  /** Injects the next fault, waits for it to end, and returns its description. */
  async next(): Promise<string> {
    if (this.#left.length === 0) this.#left = [...this.#round];
    const [fault = "cut"] = this.#left.splice(this.#random.below(this.#left.length), 1);
    const what = await this.#do(fault);
    await this.#stage.leader();
    this.#done += 1;
    return what;
  }

  async #do(fault: Fault): Promise<string> {
    const random = this.#random;
    switch (fault) {
      case "cut":
        for (let count = 0; count < 4; count += 1) {
          for (const way of this.#stage.ways) if (count === 0 || random.chance(0.5)) way.cut();
          await sleep(random.below(300));
        }
        return "cut the connections of the clients";
      case "kill-leader": {
        const leader = await this.#stage.leader();
        await leader.stop("SIGKILL");
        await sleep(random.below(2_000));
        leader.start();
        return `killed ${leader.name}, the leader`;
      }
      case "restart-node": {
        const server = random.pick(this.#stage.servers);
        const signal = random.pick(["SIGKILL", "SIGTERM"] as const);
        await server.stop(signal);
        server.start();
        return `restarted ${server.name} after ${signal}`;
      }
      case "move-zone":
        this.#zoneHome = this.#zoneHome === home ? abroad : home;
        await moveHome(this.#operator, this.#stage.root + moving, this.#zoneHome);
        return `moved ${moving} to ${this.#zoneHome}`;
    }
  }
}
