import { MeridianError, type QueueItem } from "@meridian/client";
import type { ClientProcess } from "../platform/client-process.ts";
import { must } from "../platform/failure.ts";
import type { Committed } from "../recipes/commits.ts";
import { places } from "../recipes/coordination.ts";
import type { Surroundings } from "../recipes/workload.ts";
import { dwell, placeOf, tried, withReused } from "./calls.ts";
import { Once } from "./once.ts";
import type { Owners } from "./owners.ts";

/** The quotas of the queues. Producers are faster than consumers, and so reach them. */
export const quotas = places.map((place) => ({ path: `${place}/team`, nodesMax: 16 }));

/** Producers and consumers share a queue below a quota. */
export class Jobs {
  readonly #world: Surroundings;
  readonly #owners: Owners;
  readonly #once = new Once();
  /** The items whose consumers have begun to acknowledge them, and those that are gone. */
  readonly #acknowledged = new Set<string>();
  readonly #gone = new Set<string>();
  /** Each may leave a record behind, until that expires. */
  #doubts = 0;

  constructor(world: Surroundings, owners: Owners) {
    this.#world = world;
    this.#owners = owners;
    world.commits.judgeBy((committed) => this.#judge(committed));
  }

  async offer(process: ClientProcess): Promise<void> {
    const queue = process.client.queue(`${placeOf(process)}/team/jobs`);
    const value = process.nextValue();
    const offering = withReused(value, (data) => queue.offer(data));
    const outcome = await tried(offering, "QUOTA_EXCEEDED");
    this.#once.ended(value, outcome);
    const { code } = outcome ?? {};
    if (code === "UNKNOWN") this.#doubts += 1;
    if (code === "QUOTA_EXCEEDED") this.#world.counter.count("fullQuotas");
  }

  async take(process: ClientProcess): Promise<void> {
    const queue = process.client.queue(`${placeOf(process)}/team/jobs`);
    const item = await tried(queue.take({ deadlineMs: 4_000 }));
    if (item instanceof MeridianError) return;
    const claim = { path: `${item.path}/claim`, fencingToken: item.fencingToken, lost: item.lost };
    await this.#owners.keep(process, claim, () => dwell(process));
    if (process.chance() < 0.8) await this.#ack(item);
    await item.release();
  }

  /** Empties the queue of a place. */
  async drain({ client, runtime }: ClientProcess, place: string): Promise<void> {
    const queue = client.queue(`${place}/team/jobs`);
    while (this.#world.commits.below(`${queue.path}/items`).length > 0) {
      const item = await queue.tryTake();
      await (item === undefined ? runtime.pause(200) : this.#ack(item));
    }
  }

  /** Checks that closed clients have left no records. */
  check(): void {
    const records = places.flatMap((it) => this.#world.commits.below(`${it}/team/jobs/writers`));
    must(records.length <= this.#doubts, () => `closed clients have left ${records[0]?.path}`);
  }

  async #ack(item: QueueItem): Promise<void> {
    const { text } = item;
    this.#acknowledged.add(text);
    if ((await tried(item.ack(), "SESSION_EXPIRED")) instanceof MeridianError) return;
    must(this.#gone.has(text), () => `${text} was acknowledged, and is still queued`);
    must(!item.lost.aborted, () => `${text} was lost by its own acknowledgement`);
    this.#world.counter.count("acks");
  }

  #judge({ change: { path, kind }, text, before = "", isExcused }: Committed): void {
    if (!/\/items\/item-\d+$/.test(path)) return;
    if (kind === "created") return this.#once.stored(text);
    must(isExcused || this.#acknowledged.has(before), () => `${before} was never worked on`);
    this.#gone.add(before);
  }
}
