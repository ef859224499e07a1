import {
  backUpOnce,
  deleteBackup,
  planPrune,
  readBackups,
  runAgent,
  storedBackups,
} from "@meridian/backup";
import { OperatorError } from "@meridian/input";
import { MeridianError } from "@meridian/wire";
import { isLocationFault, type Locations } from "./location.ts";
import { Machine, skewMsMax } from "./machine.ts";
import type { World } from "./world.ts";

/** The period of the agents' reports. */
export const reportMs = 2_000;

/** What a `backup create` takes, and where it puts that. */
interface Scope {
  readonly path: string;
  /** The region whose view is backed up. Undefined stands for `{region}`. */
  readonly region?: string;
  /** The cluster whose location gets that view. */
  readonly into?: string;
}

/** Starts the commands that write to the locations, each on a machine of its own. */
export class Commands {
  /** The agents of the whole platform that have been neither killed nor stopped. */
  agents: Machine[] = [];
  readonly #world: World;
  readonly #locations: Locations;
  /** The agents' retention. */
  readonly #keepMs: number | undefined;
  readonly #renewMs: number;
  /** The latest time up to which a `prune` was allowed to remove moments. */
  #prunedMs = 0;

  constructor(world: World, locations: Locations) {
    this.#world = world;
    this.#locations = locations;
    this.#keepMs = world.draw([undefined, 1_000, 8_000, 20_000]);
    this.#renewMs = world.draw([4_000, 15_000, 86_400_000]);
    world.tell(JSON.stringify({ keepMs: this.#keepMs, renewMs: this.#renewMs }), true);
  }

  /** The time from which no retention allows a moment to be removed. */
  get keptFromMs(): number {
    const byAgents = this.#world.nowMs() - (this.#keepMs ?? Infinity) + skewMsMax;
    return Math.max(this.#prunedMs, byAgents);
  }

  /** `backup create --follow --to {region}`. */
  startAgent(): void {
    this.agents.push(this.#follow({ path: "/" }));
  }

  /** `backup create --follow` of a subtree or a region's view, into a location of the agents. */
  startNarrowAgent(): Machine {
    return this.#follow(this.#drawNarrowScope());
  }

  /** `backup create`, by default of any scope. */
  takeSingle(scope: Scope = this.#drawScope()): Machine {
    const world = this.#world;
    const { machine, surroundings, options } = this.#prepare("single", scope);
    const take = async (): Promise<void> => {
      const fleet = await machine.look();
      const results = await backUpOnce(surroundings, { ...options, silenceMsMax: 5_000 }, fleet);
      for (const { made, error } of results) {
        if (made === undefined) this.#excuse(machine, error);
        else world.counter.count("single backups");
      }
    };
    take().catch((error: unknown) => this.#excuse(machine, error));
    return machine;
  }

  /** `backup prune` of one cluster's location, by count, by age or both. */
  prune(cluster: string = this.#world.draw(this.#world.clusters)): Machine {
    const [world, machine] = [this.#world, new Machine(this.#world, "prune")];
    const location = this.#locations.of(cluster);
    const olderThanMs = world.draw([undefined, 0, 5_000, 15_000]);
    const keep = world.draw(olderThanMs === undefined ? [1, 2] : [undefined, 1, 2]);
    const others = world.draw([[], this.#locations.all.filter((it) => it !== location)]);
    world.tell(`${machine.name}: ${location.name} ${JSON.stringify({ keep, olderThanMs })}`, true);
    const run = async (): Promise<void> => {
      const store = machine.open(location);
      const elsewhere = await readBackups(others.map((it) => machine.open(it)));
      const manifests = await storedBackups(store);
      const nowMs = machine.wallMs();
      const endedBeforeMs = olderThanMs === undefined ? undefined : nowMs - olderThanMs;
      const { going } = await planPrune(store, manifests, {
        keep,
        endedBeforeMs,
        nowMs,
        elsewhere,
      });
      // A count promises no moment but the last one.
      this.#prunedMs = Math.max(this.#prunedMs, endedBeforeMs ?? world.nowMs());
      for (const manifest of going) {
        world.tell(`${machine.name} deletes ${manifest.id}`, true);
        await deleteBackup(store, manifest);
        world.counter.count("backups deleted by prune");
      }
    };
    run().catch((error: unknown) => this.#excuse(machine, error));
    return machine;
  }

  #follow(scope: Scope): Machine {
    const { machine, surroundings, options } = this.#prepare("agent", scope);
    const times = { keepMs: this.#keepMs, renewMs: this.#renewMs, reportMs };
    runAgent(surroundings, { ...options, ...times }).then(() => {
      if (!options.signal.aborted) this.#world.fail(new Error(`${machine.name} has given up`));
    }, this.#world.fail);
    return machine;
  }

  #prepare(role: string, scope: Scope) {
    const { path, region, into = "" } = scope;
    const machine = new Machine(this.#world, role);
    this.#world.tell(`${machine.name} starts: ${JSON.stringify(scope)}`, true);
    const surroundings = machine.surroundings((it) => this.#locations.of(it ?? into), region);
    const options = { path, isOfAll: region === undefined, signal: machine.stop.signal };
    return { machine, surroundings, options };
  }

  #drawScope(): Scope {
    return this.#world.draw([true, false, false]) ? { path: "/" } : this.#drawNarrowScope();
  }

  #drawNarrowScope(): Scope {
    const { draw, clusters } = this.#world;
    const region = draw(["east", "west"]);
    const path = draw(["/", "/", "/trips", "/stores", "/stores/shop"]);
    return { path, region, into: draw([region, draw(clusters)]) };
  }

  /** A single command may fail by a fault of the platform or of a location, but not by a bug. */
  #excuse(machine: Machine, error: unknown): void {
    const isOperating = error instanceof MeridianError || error instanceof OperatorError;
    if (isOperating || isLocationFault(error))
      this.#world.tell(`${machine.name}: ${String(error)}`, true);
    else this.#world.fail(error);
  }
}
