import { SealedZone } from "@meridian/client";
import type { ZoneRules } from "@meridian/zones";
import { must } from "../platform/failure.ts";
import { oneOf } from "../platform/shape.ts";
import type { Caller } from "./caller.ts";
import type { Trial } from "./trial.ts";
import type { Work, Workload } from "./work.ts";
import { worldRegions } from "./world.ts";
import { fateOf, isApplied } from "./write-work.ts";

/** Recipes that store an application's values in their own way. Neither has a row in the table. */
export const entityWorkloads: readonly Workload[] = [
  {
    name: "homes",
    uses: [],
    suits: (rules) => rules.consistency === "strict" && takesAnyValue(rules),
    begin: (trial) => new Entities(trial),
  },
  {
    name: "sealed-zone",
    uses: [],
    suits: (rules) => rules.consistency !== "eventual" && takesAnyValue(rules),
    begin: (trial) => new Secrets(trial),
  },
];

function takesAnyValue({ conflict }: ZoneRules): boolean {
  return !["counter", "set", "map"].includes(conflict);
}

/** Each application writes an entity of its own, which keeps its value while all move it. */
class Entities implements Work {
  readonly #path: string;
  /** The values that each entity may have. */
  readonly #possible = new Map<string, readonly string[]>();

  constructor({ root }: Trial) {
    this.#path = `${root}/users`;
  }

  async prepare({ client }: Caller): Promise<void> {
    const homes = client.homes(this.#path);
    await Promise.all(worldRegions.map((region) => homes.create(region, { region })));
  }

  async step(caller: Caller): Promise<void> {
    const { client, chance, process } = caller;
    const homes = client.homes(this.#path);
    if (chance() < 0.35) {
      const [id, to] = [oneOf(chance, worldRegions), oneOf(chance, worldRegions)];
      await caller.call(undefined, `move ${id} to ${to}`, (o) => homes.move(id, to, o));
      return;
    }
    const [id, value] = [process.region, process.nextValue()];
    const read = await caller.call(undefined, "get", (options) => {
      return homes.at(id).get("", { ...options, consistency: "strict" });
    });
    const possible = this.#possible.get(id) ?? [""];
    if (read.kind === "ok") {
      const { text } = read.value;
      must(possible.includes(text), () => `${id} has "${text}", not ${possible.join(" or ")}`);
    }
    const { kind } = await caller.call(undefined, `set ${value}`, (options) => {
      return homes.at(id).set("", value, options);
    });
    if (kind !== "failed") this.#possible.set(id, kind === "ok" ? [value] : [...possible, value]);
  }

  async audit(callers: readonly Caller[]): Promise<void> {
    for (const caller of callers) {
      await caller.eventually(async (options) => {
        for (const [id, values] of this.#possible) {
          const entity = caller.client.homes(this.#path).at(id);
          const { text } = await entity.get("", { ...options, consistency: "strict" });
          if (!values.includes(text)) return `${id} has "${text}", not ${values.join(" or ")}`;
        }
        return undefined;
      });
    }
  }
}

const keys = "5e".repeat(32);

/**
 * The applications open new sealed zones, also on both sides of a partition. In the end each can
 * read what all have stored, and no server has seen it.
 */
class Secrets implements Work {
  readonly #trial: Trial;
  readonly #stored: { zone: string; value: string; isKept: () => Promise<boolean> }[] = [];

  constructor(trial: Trial) {
    this.#trial = trial;
  }

  async step(caller: Caller): Promise<void> {
    const { client, process } = caller;
    const zone = `${this.#trial.root}/${Math.floor(process.nowMs() / 1_000)}`;
    const opened = await caller.call(
      undefined,
      `open ${zone}`,
      ({ deadlineMs }) => caller.within(deadlineMs, SealedZone.open(client, zone, { keys })),
      ["UNSUPPORTED"],
    );
    if (opened.kind !== "ok") return;
    const value = process.nextValue();
    const ended = await caller.call(
      "write",
      `create ${value}`,
      (options) => opened.value.create(`${zone}/${value}`, value, options),
      // A cut-off region's mirror may lack the parent.
      ["NO_NODE"],
    );
    this.#stored.push({ zone, value, isKept: async () => isApplied(await fateOf(caller, ended)) });
  }

  async audit(callers: readonly Caller[]): Promise<void> {
    for (const [place, { zone, value, isKept }] of this.#stored.entries()) {
      const path = `${zone}/${value}`;
      const isPlain = this.#trial.world.historyOf(path).some(({ text }) => text.includes(value));
      must(!isPlain, () => `the servers have seen ${value}`);
      const caller = callers[place % callers.length];
      if (caller === undefined || !(await isKept())) continue;
      await caller.eventually(async (options) => {
        if (!(await caller.client.exists(path, options)).exists) return `${path} is lost`;
        const sealed = await SealedZone.open(caller.client, zone, { keys });
        const { text } = await sealed.get(path, options);
        return text === value ? undefined : `${path} has ${text}`;
      });
    }
  }
}
