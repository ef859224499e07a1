import type { ConflictPolicy } from "@meridian/merge";
import { randomOf } from "@meridian/replica/harness";
import { isWrite } from "@meridian/transport";
import { behaviourOf, isWithin, kindOf } from "@meridian/zones";
import type { ClientProcess } from "../platform/client-process.ts";
import { BrokenPromise } from "../platform/failure.ts";
import { between, type Chance, oneOf } from "../platform/shape.ts";
import type { Counts, Scenario, Trace } from "../scenario.ts";
import { Caller } from "./caller.ts";
import { allCells } from "./cells.ts";
import { Faults } from "./faults.ts";
import { lapSeeds, planOf, workloads } from "./plan.ts";
import { readWorkloads } from "./read-work.ts";
import type { Trial } from "./trial.ts";
import type { Work, Workload } from "./work.ts";
import { sessionMsMax, World, worldRegions } from "./world.ts";

/** The longest virtual time for a phase of a run. */
const phaseMs = 120_000;
const faults = [
  "lost requests",
  "lost answers",
  "lost both",
  "stopped client",
  "move",
  "cut-off edge",
];

/** Applications use every operation and recipe in every kind of zone, while a region is cut off. */
export const degraded: Scenario = {
  name: "degraded",
  description: "every operation and recipe of the SDK in every kind of zone, in a partition",
  run: async (seed, trace) => await new Run(seed, trace).run(),
  required: {
    ...Object.fromEntries(allCells.map((cell) => [cell, 0.001])),
    ...Object.fromEntries(workloads.map(({ name }) => [`audited: ${name}`, 0.01])),
    ...Object.fromEntries(faults.map((fault) => [`fault: ${fault}`, 0.05])),
    "expired sessions": 0.5,
    "reads at edges": 0.02,
    "reads beside a cut-off edge": 0.01,
    "unmet token: STALE": 0.01,
    "settled: COMMITTED": 0.02,
  },
};

/** A trial under way. */
interface Running {
  readonly trial: Trial;
  readonly workload: Workload;
  readonly work: Work;
  readonly callers: Caller[];
}

class Run {
  readonly #chance: Chance;
  readonly #world: World;
  readonly #faults: Faults;
  readonly #running: readonly Running[];
  readonly #isPlain: boolean;
  #isOver = false;

  constructor(seed: number, trace: Trace) {
    const chance = randomOf(seed ^ 0xde9);
    this.#chance = chance;
    this.#isPlain = Math.floor(seed / lapSeeds) % 2 === 0;
    const plan = planOf(seed, chance);
    const readsAtEdges = plan.some(({ workload }) => readWorkloads.includes(workload));
    const world = new World(seed, chance, chance() < (readsAtEdges ? 0.6 : 0.1), trace);
    this.#world = world;
    this.#faults = new Faults(world, chance);
    this.#running = plan.map(({ workload, rules }, place) => {
      const home = rules.consistency === "regional" ? oneOf(chance, worldRegions) : undefined;
      const trial = { world, rules, root: `/${workload.name}-${place}`, home };
      trace.setup(`${trial.root} is ${kindOf(rules)}, ${home ?? rules.conflict}`);
      return { trial, workload, work: workload.begin(trial), callers: [] };
    });
  }

  async run(): Promise<Counts> {
    const world = this.#world;
    const { scene } = world.tiers;
    await world.tiers.start();
    const operator = await this.#during("the zones are made", this.#makeZones());
    await this.#during("the applications start", this.#connect());
    const steps = this.#running.flatMap((running) => {
      return running.callers.map((caller) => this.#repeat(running, caller));
    });
    const trials = this.#running.map(({ trial }) => trial);
    for (const deed of this.#faults.draw(trials, operator, this.#isPlain)) {
      await scene.run(deed.atMs - world.nowMs);
      world.tell(`fault: ${deed.text}`);
      await deed.run();
    }
    await scene.run(1_500);
    this.#isOver = true;
    await this.#during("all calls end", Promise.all(steps));
    const audits = this.#running.map((running) => this.#audit(running));
    await this.#during("the audits end", Promise.all(audits));
    const closings = world.processes.map((process) => this.#close(process));
    await this.#during("the clients close", Promise.all([...closings, operator.client.close()]));
    world.verdict.pronounce();
    return world.counter.all;
  }

  /** Returns the operator. */
  async #makeZones(): Promise<ClientProcess> {
    const operator = await this.#world.connect("operator", worldRegions[0] ?? "", 60_000);
    for (const { root, rules, home } of this.#running.map(({ trial }) => trial)) {
      const { consistency, conflict, isProvisional } = rules;
      await operator.client.zones.put(root, {
        consistency,
        conflict: conflict as ConflictPolicy,
        ...(home !== undefined && { home }),
        ...(isProvisional && { degraded: "provisional" }),
        ...(conflict === "region-priority" && { priority: worldRegions }),
      });
    }
    await operator.runtime.pause(300);
    return operator;
  }

  async #connect(): Promise<void> {
    const world = this.#world;
    for (const region of worldRegions) {
      const sessionMs = between(this.#chance, 3_000, sessionMsMax);
      const process = await world.connect(`app-${region}`, region, sessionMs);
      world.processes.push(process);
      const own = this.#running.map(({ trial, callers }) => {
        const caller = new Caller(process, trial, this.#faults);
        callers.push(caller);
        return caller;
      });
      process.onRequest = (request) => {
        if (!isWrite(request)) return;
        const parts = request.multi?.operations ?? [request];
        const paths = parts.map((part) => (part.create ?? part.set ?? part.delete)?.path ?? "");
        for (const caller of own) {
          if (paths.some((path) => isWithin(path, caller.trial.root))) caller.sentWrites += 1;
        }
      };
    }
    const preparing = this.#running.filter(isSupported).map((running) => {
      const [first] = running.callers;
      return this.#judged(running, async () => await (first && running.work.prepare?.(first)));
    });
    await Promise.all(preparing);
    await world.processes[0]?.runtime.pause(300);
  }

  async #repeat(running: Running, caller: Caller): Promise<void> {
    const { runtime } = caller.process;
    await runtime.pause(between(caller.chance, 0, 300));
    while (!this.#isOver) {
      await this.#judged(running, () => running.work.step(caller));
      await runtime.pause(between(caller.chance, 50, 900));
    }
  }

  async #audit(running: Running): Promise<void> {
    if (!isSupported(running)) return;
    await this.#judged(running, () => running.work.audit(running.callers));
    this.#world.counter.count(`audited: ${running.workload.name}`);
  }

  /** Closes a client twice, with whatever its recipes still hold. */
  async #close({ client, runtime, name, sessions }: ClientProcess): Promise<void> {
    const expired = sessions.filter(({ state }) => state === "expired");
    this.#world.counter.count("expired sessions", expired.length);
    const ends = [client.close(), client.close()].map((closing) => {
      return closing.then(() => this.#world.nowMs);
    });
    const [firstMs, secondMs] = await Promise.all(ends);
    if (firstMs !== secondMs) {
      this.#world.report("second close returns early", `${name}: at ${secondMs}, not ${firstMs}`);
    }
    // A deferred callback runs before the process could exit.
    const timersMs = runtime.timersMs.filter((delayMs) => delayMs > 0);
    if (timersMs.length > 0) {
      this.#world.report("timer after close", `${name} has timers of ${timersMs.join(", ")} ms`);
    }
  }

  /** Runs a part of a workload, and reports what its model throws. */
  async #judged({ workload, trial }: Running, part: () => Promise<void>): Promise<void> {
    try {
      await part();
    } catch (error) {
      const breach = error instanceof BrokenPromise ? "model is broken" : "unexpected error";
      this.#world.report(`${breach} (${workload.name})`, `${trial.root}: ${String(error)}`);
    }
  }

  /** Lets time pass until a phase ends. */
  async #during<T>(what: string, phase: Promise<T>): Promise<T> {
    let isDone = false;
    const ended = phase.finally(() => (isDone = true));
    ended.catch(() => undefined); // The caller gets the error below.
    await this.#world.tiers.scene.until(what, () => isDone, phaseMs);
    return await ended;
  }
}

function isSupported({ workload, trial }: Running): boolean {
  const [use] = workload.uses;
  return use === undefined || behaviourOf(use, trial.rules, false).kind !== "refused";
}
