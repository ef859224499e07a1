import type { JsonValue, Meridian, ReadOptions, UpdateOptions } from "@meridian/client";
import type { Ended } from "../platform/client-process.ts";
import { oneOf } from "../platform/shape.ts";
import type { Call, Caller } from "./caller.ts";
import type { Trial } from "./trial.ts";
import type { Work, Workload } from "./work.ts";
import { fateOf, isApplied } from "./write-work.ts";

/** A set or a map. A set's element is a key whose value is always 1. */
interface Collection {
  put(key: string, value: number, options: UpdateOptions): Promise<unknown>;
  remove(key: string, options: UpdateOptions): Promise<unknown>;
  read(options: ReadOptions): Promise<ReadonlyMap<JsonValue, JsonValue>>;
}

const collections = {
  set: (client: Meridian, path: string): Collection => {
    const set = client.replicatedSet(path);
    return {
      put: (key, _, options) => set.add(key, options),
      remove: (key, options) => set.delete(key, options),
      read: async (options) => new Map((await set.values(options)).map((key) => [key, 1])),
    };
  },
  map: (client: Meridian, path: string): Collection => {
    const map = client.replicatedMap(path);
    return {
      put: (key, value, options) => map.set(key, value, options),
      remove: (key, options) => map.delete(key, options),
      read: (options) => map.entries(options),
    };
  },
};

/** Each application changes keys of its own, so a set or map ends with each key's last update. */
export const partsWorkloads: readonly Workload[] = (["set", "map"] as const).map((type) => {
  return { name: `replicated-${type}`, uses: [type], begin: (trial) => new PartsWork(trial, type) };
});

interface Update {
  readonly caller: Caller;
  readonly key: string;
  /** Undefined for a removal. */
  readonly value: number | undefined;
  readonly ended: Ended<unknown>;
}

class PartsWork implements Work {
  readonly #trial: Trial;
  readonly #type: "set" | "map";
  readonly #updates: Update[] = [];

  constructor(trial: Trial, type: "set" | "map") {
    this.#trial = trial;
    this.#type = type;
  }

  async step(caller: Caller): Promise<void> {
    const { chance, process } = caller;
    const own = this.#updates.filter((update) => update.caller === caller);
    // An update with an unknown outcome may still be applied, so its key is left alone.
    const open = own.filter(({ ended }) => ended.kind === "unknown").map(({ key }) => key);
    const known = own.map(({ key }) => key).filter((key) => !open.includes(key));
    const isNew = known.length === 0 || chance() < 0.5;
    const key = isNew ? process.nextValue() : oneOf(chance, known);
    const next = this.#type === "set" ? 1 : own.length;
    const value = isNew || chance() < 0.4 ? next : undefined;
    const collection = this.#collectionOf(caller);
    // A region cannot decide about a known key if it lacks writes that the client has seen.
    const { isProvisional, consistency } = this.#trial.rules;
    const answers = (isProvisional || consistency === "eventual") && !isNew ? ["STALE"] : [];
    const update: Call<unknown> = (limits) => {
      const options = { ...limits, withReceipt: true };
      return value === undefined
        ? collection.remove(key, options)
        : collection.put(key, value, options);
    };
    const ended = await caller.call(this.#type, `${key} = ${value}`, update, answers);
    this.#updates.push({ caller, key, value, ended });
  }

  async audit(callers: readonly Caller[]): Promise<void> {
    const possible = new Map<string, readonly unknown[]>();
    for (const { caller, key, value, ended } of this.#updates) {
      const fate = await fateOf(caller, ended);
      const before = possible.get(key) ?? [undefined];
      if (isApplied(fate)) possible.set(key, [value]);
      else possible.set(key, fate === "UNKNOWN" ? [...before, value] : before);
    }
    const consistency = this.#trial.rules.consistency === "eventual" ? "regional" : "strict";
    for (const reader of callers) {
      await reader.eventually(async (options) => {
        const found = await this.#collectionOf(reader).read({ ...options, consistency });
        for (const [key, values] of possible) {
          if (values.includes(found.get(key))) continue;
          const due = values.map(String).join(" or ");
          return `${key} is ${JSON.stringify(found.get(key))}, not ${due}`;
        }
        return undefined;
      });
    }
  }

  #collectionOf({ client }: Caller): Collection {
    return collections[this.#type](client, `${this.#trial.root}/parts`);
  }
}
