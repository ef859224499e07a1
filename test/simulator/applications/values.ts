import { MeridianError } from "@meridian/client";
import type { ClientProcess } from "../platform/client-process.ts";
import { must } from "../platform/failure.ts";
import { oneOf } from "../platform/shape.ts";
import type { Committed } from "../recipes/commits.ts";
import type { Surroundings } from "../recipes/workload.ts";
import { placeOf, tried } from "./calls.ts";
import { Once } from "./once.ts";

/** Many clients write the same few fields of a map, and one counter. */
export class Values {
  readonly #world: Surroundings;
  readonly #once = new Once();

  constructor(world: Surroundings) {
    this.#world = world;
    world.commits.judgeBy((committed) => {
      const { kind, path } = committed.change;
      if (kind !== "deleted" && path.endsWith("/app/map")) this.#judgeMap(committed);
      if (kind !== "deleted" && path.endsWith("/app/count")) judgeCount(committed);
    });
  }

  async setField(process: ClientProcess): Promise<void> {
    const map = process.client.replicatedMap(`${placeOf(process)}/app/map`);
    const value = process.nextValue();
    const field = oneOf(process.chance, ["a", "b"]);
    const outcome = await tried(map.set(field, value), "SESSION_EXPIRED");
    this.#once.ended(value, outcome);
    if (outcome instanceof MeridianError && outcome.code === "UNKNOWN")
      this.#world.counter.count("doubts");
  }

  /** A client has one such task, so each of its writes adds 1. */
  async count(process: ClientProcess): Promise<void> {
    await tried(process.client.counter(`${placeOf(process)}/app/count`).add(1));
  }

  #judgeMap({ text, before = "{}" }: Committed): void {
    const [old = {}, now = {}] = [before, text].map(
      (it) => JSON.parse(it) as Record<string, string>,
    );
    const changed = Object.keys({ ...old, ...now }).filter((field) => old[field] !== now[field]);
    must(changed.length <= 1, () => `one call has made ${text} of ${before}`);
    for (const field of changed) this.#once.stored(now[field] ?? `the removal of ${field}`);
    this.#world.counter.count("fields");
  }
}

function judgeCount({ text, before = "0" }: Committed): void {
  const isNext = Number.parseInt(text) === Number.parseInt(before) + 1;
  must(isNext, () => `adding 1 has made "${text}" of "${before}"`);
}
