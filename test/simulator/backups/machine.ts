import { fleetStatus, type FleetStatus } from "@meridian/admin";
import { type BackupStore, type BackupWorld, presentStores } from "@meridian/backup";
import { standIn } from "@meridian/replica/harness";
import { isWithin } from "@meridian/tree";
import type { ClientProcess } from "../platform/client-process.ts";
import type { Location } from "./location.ts";
import type { World } from "./world.ts";

/** How far the wall clock of a machine may be from the platform's. */
export const skewMsMax = 2_000;

/** The machine of one backup command: its clocks, its connections and its way to locations. */
export class Machine {
  /** Stops the command, as SIGTERM does. */
  readonly stop = new AbortController();
  readonly #world: World;
  /** The command's own process, and one for each client that it has connected. */
  readonly #processes: [ClientProcess, ...ClientProcess[]];
  /** How long each call of a location takes. */
  readonly #travelMs: number;
  readonly #skewMs: number;

  constructor(world: World, role: string) {
    this.#world = world;
    this.#processes = [world.process(role, "east")];
    this.#travelMs = world.draw([1, 1, 20, 150]);
    this.#skewMs = world.draw([0, 0, -skewMsMax, skewMsMax]);
  }

  get name(): string {
    return this.#processes[0].name;
  }

  readonly wallMs = (): number => this.#world.nowMs() + this.#skewMs;

  /** All that the product's code gets to see, for a caller in `region`. */
  surroundings(locate: (cluster: string | undefined) => Location, region?: string): BackupWorld {
    const world = this.#world;
    return {
      runtime: this.#processes[0].runtime,
      wallMs: this.wallMs,
      endpoints: ["global", "east", "west"].map((it) => world.addressOf(it)),
      region,
      openChannel: (address) => this.#openChannel(address),
      connect: async (to) => {
        await this.#pause(0);
        const process = world.process(this.name, to.region ?? "east");
        this.#processes.push(process);
        await process.connect(to.endpoints, 20_000);
        return process.client;
      },
      locate: (cluster) => Promise.resolve(this.open(locate(cluster))),
      surroundingsOf: (_, path) =>
        Promise.resolve({ path, zones: [], hasRules: false, authentication: {}, ancestors: [] }),
      storesBelow: async (client, path) =>
        (await presentStores(client, "eventual")).filter(({ root }) => isWithin(root, path)),
      note: (text) => world.tell(`${this.name}: ${text}`),
    };
  }

  /** Asks the global tier for the nodes, and those for their status. */
  async look(): Promise<FleetStatus> {
    const openChannel = (address: string) => this.#openChannel(address);
    const channel = openChannel(this.#world.addressOf("global"));
    const topology = await channel.topology({ deadlineMs: 2_000 }).finally(() => channel.close());
    return await fleetStatus(topology, { openChannel });
  }

  open(location: Location): BackupStore {
    return location.open(() => this.#pause(this.#travelMs));
  }

  /** Stops the command for a while, as SIGSTOP does. By default it never resumes, and is dead. */
  freeze(forMs = 1e9): void {
    for (const { runtime } of this.#processes) runtime.stop(forMs);
  }

  /** Cuts the present connections, until the world is mended. */
  isolate(): void {
    this.#world.scene.isolate(...this.#processes.map(({ name }) => name));
  }

  #pause(forMs: number): Promise<void> {
    return this.#processes[0].runtime.pause(forMs);
  }

  /** A frozen command sends no call. */
  #openChannel(address: string) {
    const channel = this.#world.scene.network.openChannel(this.name, address);
    const awake = () => this.#pause(0);
    return standIn(channel, {
      status: (...given) => awake().then(() => channel.status(...given)),
      topology: (...given) => awake().then(() => channel.topology(...given)),
      admin: (...given) => awake().then(() => channel.admin(...given)),
    });
  }
}
