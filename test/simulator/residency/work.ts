import { type Meridian, MeridianError } from "@meridian/client";
import type { Counter } from "../platform/counter.ts";
import { must } from "../platform/failure.ts";
import type { Stage } from "../writers/stage.ts";
import { nearSites } from "./groups.ts";

const deadlineMs = 4_000;

/** The regions allowed to hold each zone. All zones but `later` are restricted from the start. */
export const homes: Readonly<Record<string, readonly string[]>> = {
  secret: ["eu-west"],
  pair: ["eu-west", "us-west"],
  vault: ["us-east", "eu-west"],
  club: nearSites,
  later: ["eu-west"],
  plain: ["apac", "eu-west", "us-west"],
};

/**
 * A workload in which clients in all regions write to restricted zones. Node names and data carry
 * the zone's mark, so that leaks can be found.
 */
export class MarkedWork {
  readonly #stage: Stage;
  readonly #counter: Counter;
  readonly #chance: () => number;
  readonly #open = new Set<Promise<unknown>>();
  /** Nodes whose creation was acknowledged, with their data. */
  readonly #made = new Map<string, string>();
  #number = 0;
  /** Whether every member that sends changes knows that `later` is restricted. */
  isLaterRestricted = false;

  constructor(stage: Stage, counter: Counter, chance: () => number) {
    this.#stage = stage;
    this.#counter = counter;
    this.#chance = chance;
  }

  get isIdle(): boolean {
    return this.#open.size === 0;
  }

  /** Each client writes to one zone, and occasionally deletes or overwrites an older node. */
  round(): void {
    const zones = Object.keys(homes);
    for (const { client } of this.#stage.clients) {
      const zone = zones[Math.floor(this.#chance() * zones.length)] ?? "secret";
      this.#begin(this.#write(client, zone));
      if (this.#chance() < 0.3) this.#begin(this.#change(client));
    }
  }

  /** Checks that a client in a region that may not hold the data is served by one that may. */
  async check(): Promise<void> {
    const { client } = this.#stage.client("apac");
    for (const [path, text] of [...this.#made].slice(-12)) {
      const zone = path.split("/")[1] ?? "";
      const found = await this.#stage.done(client.get(path, { consistency: "eventual" }));
      const { region } = found.receipt.servedBy;
      must(found.text === text, () => `${path} is ${found.text}, not ${text}`);
      must(homes[zone]?.includes(region) === true, () => `${region} served ${path}`);
      this.#counter.count("routed");
    }
    await this.#checkStream(client);
  }

  /** A change stream is a copy, so it must be rejected where the data is not allowed. */
  async #checkStream(client: Meridian): Promise<void> {
    await using stream = client.changes({ prefix: "/secret" });
    const opened = stream.ready.then(
      () => "opened",
      (error: unknown) => (error instanceof MeridianError ? error.code : String(error)),
    );
    const outcome = await this.#stage.done(opened);
    must(outcome === "RESIDENCY_DENIED", () => `a stream of /secret in apac: ${outcome}`);
  }

  #begin(work: Promise<unknown>): void {
    this.#open.add(work);
    void work.finally(() => this.#open.delete(work));
  }

  async #write(client: Meridian, zone: string): Promise<void> {
    this.#number += 1;
    const mark = zone === "later" && this.isLaterRestricted ? "mark-after" : `mark-${zone}`;
    const path = `/${zone}/${mark}-${this.#number}`;
    if (!(await this.#isDone(client.create(path, `${mark} one`, { deadlineMs })))) return;
    this.#made.set(path, `${mark} one`);
    this.#counter.count(`written:${zone}`);
  }

  async #change(client: Meridian): Promise<void> {
    const [path] = this.#made.keys();
    if (path === undefined) return;
    // Whatever the outcome, the node's value is no longer certain.
    this.#made.delete(path);
    const isDeleted = this.#chance() < 0.5;
    const data = `${path.slice(path.lastIndexOf("/") + 1)} two`;
    await this.#isDone(
      isDeleted ? client.delete(path, { deadlineMs }) : client.set(path, data, { deadlineMs }),
    );
  }

  async #isDone(work: Promise<unknown>): Promise<boolean> {
    try {
      await work;
      return true;
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      this.#counter.count(error.code);
      return false;
    }
  }
}
