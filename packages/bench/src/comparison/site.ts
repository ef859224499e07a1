import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";

import { soloCores } from "../cores.ts";
import type { Place, System } from "../system.ts";
import type { Entrant } from "./entrant.ts";
import type { PortBlocks } from "./ports.ts";

/** Options for `Site`. */
export interface SiteOptions {
  /** Parent of the site's directories. */
  readonly directory: string;
  readonly ports: PortBlocks;
  readonly signal: AbortSignal;
}

/**
 * The directories and clusters of one entrant. Disposal stops the clusters and removes their data.
 */
export class Site implements AsyncDisposable {
  readonly #entrant: Entrant;
  readonly #options: SiteOptions;
  readonly #systems: System[] = [];
  readonly #directories: string[] = [];
  readonly #removeData = (): void => {
    for (const directory of this.#directories) rmSync(directory, { recursive: true, force: true });
  };

  constructor(entrant: Entrant, options: SiteOptions) {
    this.#entrant = entrant;
    this.#options = options;
    process.once("exit", this.#removeData);
  }

  /** Allocates an empty directory and free ports. */
  async place(): Promise<Place> {
    const { directory: parent, ports, signal } = this.#options;
    const directory = mkdtempSync(join(parent, `${this.#entrant.starter.name}-`));
    this.#directories.push(directory);
    return { directory, basePort: await ports.take(), signal };
  }

  /** Starts a cluster with its own directory and ports. */
  async start(): Promise<System> {
    const { starter, door, isSolo } = this.#entrant;
    const solo = isSolo ? soloCores() : undefined;
    const system = await starter.start({ ...(await this.place()), solo }, door);
    this.#systems.push(system);
    return system;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#systems.map((system) => system[Symbol.asyncDispose]()));
    this.#removeData();
    process.off("exit", this.#removeData);
  }
}
