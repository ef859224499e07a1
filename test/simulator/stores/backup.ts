import { contentOfBackup, createBackup } from "@meridian/backup";
import type { Meridian } from "@meridian/client";
import { OperatorError } from "@meridian/input";
import { must } from "../platform/failure.ts";
import { memoryStore } from "../zones/backups.ts";
import type { Saved } from "./command.ts";
import { identified } from "./content.ts";
import { Operator } from "./operator.ts";
import { textOf } from "./state.ts";
import type { World } from "./world.ts";

/** A continuous backup of one region, which is the home of some stores and mirrors the others. */
export class Backup {
  readonly #world: World;
  readonly #location = memoryStore();
  readonly #stop = new AbortController();
  readonly #ended: Promise<unknown>;
  readonly #moments: (Saved & { readonly name: string; readonly atMs: number })[] = [];

  private constructor(world: World, client: Meridian) {
    this.#world = world;
    const place = { path: "/", region: "east", cluster: "east", isPart: true };
    const options = { ...place, follow: true, signal: this.#stop.signal, nowMs: this.#nowMs };
    this.#ended = createBackup(client, this.#location, options).catch(world.fail);
  }

  static async start(world: World): Promise<Backup> {
    const backup = new Backup(world, await new Operator(world).client());
    await world.pause(100);
    return backup;
  }

  /** Notes the state of a store that is at rest. */
  async note(name: string, saved: Saved): Promise<void> {
    await this.#world.pause(2);
    this.#moments.push({ ...saved, name, atMs: this.#nowMs() - 1 });
  }

  /** Ends the backup, and reads the noted moments. Each is exact, or is refused as incomplete. */
  async finish(): Promise<readonly Saved[]> {
    this.#stop.abort();
    await this.#ended;
    const all: Saved[] = [];
    for (const { name, atMs, server, state } of this.#moments) {
      this.#world.tell(`the backup is asked for ${textOf(state.keys)} of ${server.name}`);
      try {
        const found = identified(server, await contentOfBackup(this.#location, name, atMs));
        must(found.state === state, () => `the backup has ${textOf(found.state.keys)} instead`);
        all.push(found);
      } catch (error) {
        if (!(error instanceof OperatorError) || error.code !== "INCOMPLETE") throw error;
        this.#world.tell(error.message);
      }
    }
    this.#world.counter.count("moments of a backup", all.length);
    return all;
  }

  readonly #nowMs = (): number => Math.floor(this.#world.nodes[0]!.member.clock.wallMs());
}
