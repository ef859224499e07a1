import type { ReadOptions, WaitOptions } from "@meridian/client";
import { behaviourOf, type Use } from "@meridian/zones";
import { must } from "../platform/failure.ts";
import type { Caller } from "./caller.ts";
import { numberIn, valueOf } from "./trial.ts";
import type { Work, Workload } from "./work.ts";

/** An entry that its client keeps in a list, across sessions. */
interface Entry {
  update(number: string, options: WaitOptions): Promise<void>;
  leave(): Promise<void>;
}

/** A recipe that lists its clients' entries. An entry's first number is its name. */
interface Roster {
  enter(caller: Caller, name: string, options: { readonly deadlineMs: number }): Promise<Entry>;
  /** Each entry's name and number. */
  list(caller: Caller, options: ReadOptions): Promise<readonly (readonly [string, string])[]>;
}

const pathOf = ({ trial }: Caller): string => `${trial.root}/list`;
const dataOf = ({ trial }: Caller, number: string): string => valueOf(trial.rules, Number(number));

const membership: Roster = {
  async enter(caller, name, options) {
    const group = caller.client.membership(pathOf(caller));
    const own = await group.join({ ...options, name, data: dataOf(caller, name) });
    return {
      update: (text, how) => own.setData(dataOf(caller, text), how),
      leave: () => own.leave(),
    };
  },
  async list(caller, options) {
    const members = await caller.client.membership(pathOf(caller)).members(options);
    return members.map(({ name, text }) => [name, String(numberIn(text))]);
  },
};

const discovery: Roster = {
  async enter(caller, id, options) {
    const instance = { service: "web", id, address: "host", port: 80, metadata: { text: id } };
    // The TTL does not end within a run, but its timer must end with the client.
    const how = { ...options, ...instance, healthTtlMs: 600_000 };
    const own = await caller.client.discovery(pathOf(caller)).register(how);
    return {
      update: (text, limits) => own.update({ metadata: { text } }, limits),
      leave: () => own.deregister(),
    };
  },
  async list(caller, options) {
    const instances = await caller.client.discovery(pathOf(caller)).find("web", options);
    return instances.map(({ id, metadata }) => [id, metadata["text"] ?? ""]);
  },
};

const persistentNodes: Roster = {
  async enter(caller, name, { deadlineMs }) {
    const node = caller.client.persistentNode(`${pathOf(caller)}/${name}`, dataOf(caller, name));
    await caller.within(deadlineMs, node.ready).catch((error: unknown) => {
      void node.close();
      throw error;
    });
    return {
      update: (text, how) => node.setData(dataOf(caller, text), how),
      leave: () => node.close(),
    };
  },
  async list(caller, options) {
    if (!(await caller.client.exists(pathOf(caller), options)).exists) return [];
    const list = await caller.client.children(pathOf(caller), { ...options, withData: true });
    return list.children.map(({ name, data }) => [
      name,
      String(numberIn(Buffer.from(data ?? "").toString())),
    ]);
  },
};

/** In the end a list has exactly the entries that were made and not left, with their last data. */
export const presenceWorkloads: readonly Workload[] = [
  listed("membership", membership),
  listed("discovery", discovery),
  listed("persistent-node", persistentNodes),
  {
    name: "health-ttl",
    uses: [],
    suits: (rules) =>
      behaviourOf("discovery", rules, false).kind === "exact" && !rules.isProvisional,
    begin: () => new HungInstance(),
  },
];

function listed(use: Use, roster: Roster): Workload {
  return { name: use, uses: [use], begin: () => new Presence(use, roster) };
}

class Presence implements Work {
  readonly #use: Use;
  readonly #roster: Roster;
  readonly #entries = new Map<string, { caller: Caller; entry: Entry; text: string }>();
  #steps = 0;

  constructor(use: Use, roster: Roster) {
    this.#use = use;
    this.#roster = roster;
  }

  async step(caller: Caller): Promise<void> {
    this.#steps += 1;
    const text = String(this.#steps);
    const [name, own] = [...this.#entries].findLast(([, it]) => it.caller === caller) ?? [];
    const draw = caller.chance();
    if (name === undefined || own === undefined || draw < 0.4) {
      const ended = await caller.call(this.#use, `enter ${text}`, (options) => {
        return this.#roster.enter(caller, text, options);
      });
      if (ended.kind === "ok") this.#entries.set(text, { caller, entry: ended.value, text });
    } else if (draw < 0.7) {
      // The data is stored in the end, even if the wait for that times out.
      own.text = text;
      await caller.call(this.#use, `update ${name}`, (options) => own.entry.update(text, options));
    } else {
      this.#entries.delete(name);
      // In a partition this lasts as long as the session, which would leave no time for calls.
      await caller.call(undefined, `leave ${name}`, () => caller.within(300, own.entry.leave()));
    }
  }

  async audit(callers: readonly Caller[]): Promise<void> {
    const due = textOf([...this.#entries].map(([name, { text }]) => [name, text]));
    for (const caller of callers) {
      await caller.eventually(async (options) => {
        const list = await this.#roster.list(caller, { ...options, consistency: "strict" });
        return textOf(list) === due ? undefined : `the list has ${textOf(list)} instead of ${due}`;
      });
    }
  }
}

/** The servers end the health TTL of an instance whose process hangs, long before its session. */
class HungInstance implements Work {
  #firstHome: string | undefined;

  async prepare(caller: Caller): Promise<void> {
    const { world, root } = caller.trial;
    this.#firstHome = caller.trial.home;
    const name = `hung-${root.slice(1)}`;
    const { client, runtime } = await world.connect(name, caller.client.region, 600_000);
    const instance = { service: "web", address: "host", port: 80, healthTtlMs: 2_000 };
    await client.discovery(pathOf(caller)).register(instance);
    runtime.stop(600_000);
  }

  step(): Promise<void> {
    return Promise.resolve();
  }

  async audit([caller]: readonly Caller[]): Promise<void> {
    // A move keeps the zone's sessions alive for 3 s, so that their clients can follow it.
    const graceMs = caller?.trial.home === this.#firstHome ? 0 : 3_000;
    await caller?.process.runtime.pause(2_000 + graceMs);
    const found = await caller?.surely((options) => discovery.list(caller, options));
    must(found?.length === 0, () => "an instance that hangs is still found");
  }
}

function textOf(entries: readonly (readonly [string, string])[]): string {
  const texts = entries.map(([name, text]) => `${name}=${text}`);
  return `[${texts.sort().join(", ")}]`;
}
