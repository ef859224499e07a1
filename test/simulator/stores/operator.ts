import type { Meridian } from "@meridian/client";
import type { Channel } from "@meridian/transport";
import { MeridianError } from "@meridian/wire";
import { ClientProcess } from "../platform/client-process.ts";
import type { World } from "./world.ts";

/** The deadline of an operator's calls. */
export const bounds = { deadlineMs: 20_000 };

/** The process that runs one command. It may die at any time. */
export class Operator {
  readonly name: string;
  /** Rejects when the process ends. */
  readonly death: Promise<never>;
  readonly #world: World;
  readonly #process: ClientProcess;
  readonly #channels: Channel[] = [];
  #die: ((error: Error) => void) | undefined;
  #client: Meridian | undefined;

  constructor(world: World) {
    world.counter.count("operators");
    this.name = `operator-${world.counter.of("operators")}`;
    this.#world = world;
    world.scene.join(this.name);
    const region = world.nodesOf("east").length > 0 ? "east" : world.clusters.at(-1)!;
    this.#process = new ClientProcess(world.scene, this.name, region, { ended: () => undefined });
    this.death = new Promise((_, reject) => (this.#die = reject));
  }

  /** Calls the Admin service of any node. */
  async admin<Answer>(method: Parameters<Channel["admin"]>[0], request: object): Promise<Answer> {
    if (this.#die === undefined) return await new Promise(() => undefined);
    const { scene, draw, nodes } = this.#world;
    const channel = scene.network.openChannel(this.name, draw(nodes).member.place.node);
    this.#channels.push(channel);
    return (await channel.admin(method, request, bounds)) as Answer;
  }

  /** Connects the SDK. */
  async client(): Promise<Meridian> {
    const endpoints = this.#world.nodes.map(({ member }) => member.place.node);
    if (this.#client === undefined) await this.#process.connect(endpoints, 6_000);
    return (this.#client = this.#process.client);
  }

  kill(): void {
    if (this.#die === undefined) return;
    this.#world.counter.count("callers that die");
    this.#die(new MeridianError("UNKNOWN", "the caller dies"));
    this.#process.runtime.stop(1e9);
    this.#client = undefined;
    this.exit();
  }

  exit(): void {
    this.#die = undefined;
    void this.#client?.close();
    for (const channel of this.#channels.splice(0)) channel.close();
  }
}
