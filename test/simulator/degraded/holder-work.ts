import { FencedNode, MeridianError, type WaitOptions } from "@meridian/client";
import type { Use } from "@meridian/zones";
import type { ClientProcess } from "../platform/client-process.ts";
import { must } from "../platform/failure.ts";
import { between, oneOf } from "../platform/shape.ts";
import { Coordination, type Waiting } from "../recipes/coordination.ts";
import type { Caller } from "./caller.ts";
import { numberIn, type Trial, valueOf } from "./trial.ts";
import type { Work, Workload } from "./work.ts";

type Task = "lock" | "share" | "permit" | "lead" | "meet";

/** Recipes that let some clients pass and hold up others. */
export const holderWorkloads: readonly Workload[] = [
  coordinated("lock", "lock", "lock"),
  coordinated("read-write-lock", "lock", "share"),
  coordinated("semaphore", "semaphore", "permit"),
  coordinated("election", "election", "lead"),
  coordinated("double-barrier", "double-barrier", "meet"),
  { name: "barrier", uses: ["barrier"], begin: (trial) => new Barriers(trial) },
  { name: "fenced-node", uses: ["fenced-node"], begin: (trial) => new Fenced(trial) },
];

function coordinated(name: string, use: Use, task: Task): Workload {
  return { name, uses: [use], begin: (trial) => new Holders(trial, use, task) };
}

/** The workloads and models of the scenario `recipes`, with each wait judged by the table. */
class Holders implements Work {
  readonly #coordination: Coordination;
  readonly #task: Task;
  readonly #callers = new Map<ClientProcess, Caller>();
  readonly #granted = new Set<ClientProcess>();

  constructor({ world, root }: Trial, use: Use, task: Task) {
    const wait: Waiting = async (process, _, run) => {
      const granted = async (options: WaitOptions) => (await run(options)) ?? notGranted();
      // Another client may hold the resource for longer than this one waits.
      const ended = await this.#callers.get(process)?.call(use, task, granted, ["DEADLINE"]);
      if (ended?.kind !== "ok") return undefined;
      this.#granted.add(process);
      return ended.value;
    };
    this.#coordination = new Coordination(world.counter, [root], wait);
    this.#coordination.isHarsh = false;
    this.#task = task;
  }

  async step(caller: Caller): Promise<void> {
    this.#callers.set(caller.process, caller);
    await this.#coordination[this.#task](caller.process);
  }

  /** Nothing is left behind that keeps an application from its turn. */
  async audit(callers: readonly Caller[]): Promise<void> {
    this.#granted.clear();
    const turns = callers.map((caller) => {
      return caller.eventually(async () => {
        if (this.#granted.size < callers.length) await this.step(caller);
        return this.#granted.size === callers.length ? undefined : "not all get their turn";
      });
    });
    await Promise.allSettled(turns);
    await Promise.all(turns);
    this.#coordination.check();
  }
}

/** `tryAcquire` returns undefined where the other calls time out. */
function notGranted(): never {
  throw new MeridianError("DEADLINE", "nothing was granted");
}

/** Each application raises and lifts a barrier of its own, and waits at those of the others. */
class Barriers implements Work {
  readonly #root: string;
  /** For each barrier that is certainly raised, an object that stands for this raising. */
  readonly #raised = new Map<string, object>();
  /** The barriers that a failed call may still lift. */
  readonly #doubted = new Set<string>();

  constructor({ root }: Trial) {
    this.#root = root;
  }

  async step(caller: Caller): Promise<void> {
    const { client, chance, name, trial } = caller;
    const barrier = client.barrier(`${this.#root}/${name}`);
    if (this.#raised.delete(name)) {
      const ended = await caller.call("barrier", "lift", (options) => barrier.lift(options));
      if (ended.kind !== "ok") this.#doubted.add(name);
      return await this.#wait(caller, oneOf(chance, trial.world.processes).name);
    }
    const ended = await caller.call("barrier", "raise", (options) => barrier.raise(options));
    if (ended.kind === "ok") this.#raised.set(name, {});
  }

  async audit(callers: readonly Caller[]): Promise<void> {
    for (const caller of callers) {
      const barrier = caller.client.barrier(`${this.#root}/${caller.name}`);
      const isRaised = await caller.surely((options) => barrier.isRaised(options));
      must(isRaised || !this.#isSure(caller.name), () => `${barrier.path} has been lifted`);
      await caller.surely((options) => barrier.lift(options));
      await caller.surely((options) => barrier.wait(options));
    }
  }

  async #wait(caller: Caller, owner: string): Promise<void> {
    const barrier = caller.client.barrier(`${this.#root}/${owner}`);
    const raising = this.#raised.get(owner);
    const ended = await caller.call("barrier", "wait", (o) => barrier.wait(o), ["DEADLINE"]);
    const wasRaised = this.#isSure(owner) && this.#raised.get(owner) === raising;
    must(ended.kind !== "ok" || !wasRaised, () => `${caller.name} has passed ${barrier.path}`);
  }

  #isSure(owner: string): boolean {
    return this.#raised.has(owner) && !this.#doubted.has(owner);
  }
}

/** Applications write their fencing tokens, some of them old. The znode's tokens never fall. */
class Fenced implements Work {
  readonly #trial: Trial;
  readonly #path: string;
  readonly #acknowledged: number[] = [];
  #issued = 5;

  constructor(trial: Trial) {
    this.#trial = trial;
    this.#path = `${trial.root}/account`;
  }

  async prepare({ client }: Caller): Promise<void> {
    await client.create(this.#path, valueOf(this.#trial.rules, 0), { parents: true });
  }

  async step(caller: Caller): Promise<void> {
    this.#issued += 1;
    const token = this.#issued - (caller.chance() < 0.3 ? between(caller.chance, 1, 5) : 0);
    const node = new FencedNode(caller.client, this.#path);
    const ended = await caller.call(
      "fenced-node",
      `write with ${token}`,
      (options) => node.write(token, valueOf(this.#trial.rules, token), options),
      ["BAD_VERSION"],
    );
    if (ended.kind === "ok") this.#acknowledged.push(token);
  }

  audit(): Promise<void> {
    const tokens = this.#trial.world.historyOf(this.#path).map(({ text }) => numberIn(text));
    const late = tokens.find((token, place) => token < (tokens[place - 1] ?? 0));
    must(late === undefined, () => `the token ${late} has written after a higher one`);
    const lost = this.#acknowledged.find((token) => !tokens.includes(token));
    must(lost === undefined, () => `the write with the token ${lost} is lost`);
    return Promise.resolve();
  }
}
