import type { Meridian, ZoneChange } from "@meridian/client";
import { MeridianError } from "@meridian/wire";
import { Plot } from "./plot.ts";
import type { World } from "./world.ts";

const bounds = { deadlineMs: 20_000 };

/** Changes the platform: it creates and moves the plots, and adds a region. */
export class Operator {
  readonly plots: Plot[] = [];
  readonly #world: World;
  readonly #client: Meridian;
  readonly #name: string;

  private constructor(world: World, name: string, client: Meridian) {
    this.#world = world;
    this.#name = name;
    this.#client = client;
  }

  /** Connects, and creates a zone, a store and sometimes a zone with a residency. */
  static async start(world: World): Promise<Operator> {
    const process = world.process("operator", "west");
    const operator = new Operator(world, process.name, await world.connect(process));
    await operator.#createZone("/trips", homeIn(world.draw(world.clusters)));
    await operator.createStore("shop");
    if (world.draw([false, true]))
      await operator.#createZone("/patients", { ...homeIn("west"), residency: ["west"] });
    return operator;
  }

  /** `store create`. */
  async createStore(name: string): Promise<void> {
    const world = this.#world;
    const store = { name, protocol: "zookeeper", home: world.draw(world.clusters) };
    const channel = world.scene.network.openChannel(this.#name, world.addressOf("global"));
    await channel.admin("createStore", { store }, bounds).finally(() => channel.close());
    this.#plant(new Plot(world, `/stores/${name}`, name));
  }

  /** `region add`, repeated until it succeeds. */
  async addRegion(member: { region: string; node: string; address: string }): Promise<void> {
    const { region, node, address } = member;
    const add = () => this.#client.regions.add(region, [{ node, address }], bounds);
    while (!(await this.attempt(add))) await this.#world.pause(1_000);
  }

  /** `zone move` or `store move`, most often to the newest cluster. */
  async move(): Promise<void> {
    const { draw, clusters } = this.#world;
    const plot = draw(this.plots.filter((it) => it.root !== "/patients"));
    const { root } = plot;
    plot.home = undefined;
    const homes = clusters.filter((it) => it !== this.#world.homeOf(root));
    const home = draw([...homes, homes.at(-1)!]);
    this.#world.tell(`${root} moves to ${home}`, true);
    if (await this.attempt(() => this.#client.zones.move(root, home, bounds)))
      this.#world.counter.count(home === "north" ? "moves to a new region" : "moves");
  }

  /** Ends a session with so many znodes that no change stream carries their deletion. */
  async writeLargeTransaction(): Promise<void> {
    const world = this.#world;
    const client = await world.connect(world.process("bulk", "west"));
    const stem = `${world.draw(this.plots).root}/${"n".repeat(30_000)}`;
    for (let part = 0; part < 5; part += 1) {
      const paths = Array.from({ length: 30 }, (_, at) => `${stem}${part}-${at}`);
      await client.multi(paths.map((path) => ({ kind: "create", path, ephemeral: true })));
    }
    await client.close();
    world.counter.count("large transactions");
  }

  /** Runs a command that faults may fail. Returns whether it has succeeded. */
  async attempt(command: () => Promise<unknown>): Promise<boolean> {
    try {
      await command();
      return true;
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      this.#world.tell(`${this.#name}: ${error.message.slice(0, 200)}`, true);
      return false;
    }
  }

  async #createZone(root: string, settings: ZoneChange): Promise<void> {
    await this.#client.zones.put(root, settings, bounds);
    this.#plant(new Plot(this.#world, root));
  }

  #plant(plot: Plot): void {
    this.#world.tell(`${plot.root} is created in ${plot.home}`, true);
    this.plots.push(plot);
    plot.write(this.#client).catch(this.#world.fail);
  }
}

function homeIn(home: string): ZoneChange {
  return { consistency: home === "global" ? "strict" : "regional", home };
}
