import type { Counts, Trace } from "../scenario.ts";
import { Commands } from "./commands.ts";
import { Judge } from "./judge.ts";
import { Locations } from "./location.ts";
import type { Machine } from "./machine.ts";
import { Operator } from "./operator.ts";
import { World } from "./world.ts";

const steps = 12;
/** How long the agents may take to cover everything again: a takeover, and their longest pause. */
const recoveryMsMax = 100_000;

/** Something that happens in a step, with its weight. */
type Events = Readonly<Record<string, readonly [number, () => unknown]>>;

/** One seed: steps of commands and faults under writes. The judge looks after each of them. */
export class Run {
  readonly #world: World;
  readonly #locations = new Locations();
  readonly #commands: Commands;
  /** What has happened that can happen only once. */
  readonly #spent = new Set<string>();

  constructor(seed: number, trace: Trace) {
    this.#world = new World(seed, trace);
    this.#commands = new Commands(this.#world, this.#locations);
  }

  async run(): Promise<Counts> {
    const world = this.#world;
    await world.start();
    const operator = await world.done(Operator.start(world));
    const judge = new Judge(world, operator.plots, this.#locations);
    try {
      await this.#play(operator, judge);
    } catch (error) {
      await judge.tellBackups();
      throw error;
    }
    return world.counter.all;
  }

  async #play(operator: Operator, judge: Judge): Promise<void> {
    const [world, { draw }, commands] = [this.#world, this.#world, this.#commands];
    judge.watchReports().catch(world.fail);
    commands.startAgent();
    const events = { ...this.#changes(operator), ...this.#backups(), ...this.#faults() };
    for (let step = 0; step < steps; step += 1) {
      await world.done(world.pause(draw([100, 1_000, 2_500, 2_500, 6_000])));
      await judge.audit(commands.keptFromMs);
      if (draw([true, false, false])) await this.#mend();
      const kinds = Object.entries(events).filter(([kind]) => !this.#spent.has(kind));
      const kind = draw(kinds.flatMap(([key, [length]]) => Array.from({ length }, () => key)));
      world.counter.count(kind);
      world.tell(kind, true);
      await events[kind]![1]();
    }
    await this.#mend();
    const mendedMs = world.nowMs();
    await world.done(world.eventually(recoveryMsMax, () => judge.requireCovered(mendedMs)));
    await judge.audit(commands.keptFromMs);
  }

  #changes(operator: Operator): Events {
    const [world, { draw }] = [this.#world, this.#world];
    const start = (work: Promise<unknown>): void => void work.catch(world.fail);
    const once = (kind: string, weight: number, happen: () => unknown): Events => ({
      [kind]: [weight, () => (this.#spent.add(kind), happen())],
    });
    return {
      ...once("a region is added", 12, async () => {
        start(operator.addRegion(await world.startRegion()));
      }),
      ...once("a store is created", 3, () => {
        start(operator.attempt(() => operator.createStore("mail")));
      }),
      // It costs as much processor time as the rest of a run.
      ...once("a large transaction", draw([0, 0, 0, 0, 0, 0, 0, 8]), () => {
        start(operator.attempt(() => operator.writeLargeTransaction()));
      }),
      "a move": [10, () => start(operator.move())],
      "a writer changes its pace": [
        3,
        () => (draw(operator.plots).periodMs = draw([150, Infinity])),
      ],
    };
  }

  #backups(): Events {
    const [{ draw }, commands] = [this.#world, this.#commands];
    return {
      "a single backup": [10, () => this.#mayDie(commands.takeSingle(), [5, 60, 400])],
      "a narrow agent": [2, () => this.#mayDie(commands.startNarrowAgent(), [3_000, 9_000])],
      "a prune": [8, () => this.#mayDie(commands.prune(), [10, 200, 2_000])],
      "a prune after a foreign backup": [3, () => this.#world.done(this.#pruneAfterForeign())],
      "a second agent": [2, () => commands.agents.length < 2 && commands.startAgent()],
      "an agent dies": [2, () => commands.agents.shift()?.freeze()],
      "an agent is stopped": [4, () => commands.agents.shift()?.stop.abort()],
      "an agent is paused": [1, () => commands.agents[0]?.freeze(draw([5_000, 25_000]))],
      "an agent is cut off": [2, () => commands.agents[0]?.isolate()],
    };
  }

  /** Prunes a location whose newest backup is another region's, which may lack its zones. */
  async #pruneAfterForeign(): Promise<void> {
    const [{ draw, pause }, commands] = [this.#world, this.#commands];
    for (const agent of commands.agents.splice(0)) agent.stop.abort();
    await pause(1_000);
    const into = draw(["global", "west"]);
    commands.takeSingle({ path: "/", region: "east", into });
    await pause(2_000);
    commands.prune(into);
  }

  #faults(): Events {
    const world = this.#world;
    const cluster = (): string => {
      const drawn = world.draw(world.clusters);
      world.tell(`  it is ${drawn}`, true);
      return drawn;
    };
    const location = () => this.#locations.of(cluster());
    return {
      "a location is full": [3, () => (location().trouble = "full")],
      "a location is absent": [3, () => (location().trouble = "absent")],
      "a location is wiped": [1, () => location().wipe(world.nowMs())],
      "a partition": [6, () => world.partition(cluster())],
      "a crash": [2, () => world.crash(cluster())],
    };
  }

  #mayDie(machine: Machine, afterMs: readonly number[]): void {
    const world = this.#world;
    if (!world.draw([true, false, false])) return;
    world.scene.clock.after(world.draw(afterMs), () => {
      world.tell(`${machine.name} dies`, true);
      machine.freeze();
    });
  }

  /** Ends all faults, and starts an agent if there is none. */
  async #mend(): Promise<void> {
    this.#world.tell("faults end", true);
    for (const location of this.#locations.all) location.trouble = undefined;
    await this.#world.mend();
    if (this.#commands.agents.length === 0) this.#commands.startAgent();
  }
}
