import type { SourceEvent } from "@meridian/connectors";

import { named } from "./omissions.ts";

/** How long a cutover waits for the leases and sessions of stopped programs to expire. */
export const holdersMsMax: number = 10_000;

/**
 * The source nodes that are owned by leases or sessions. A program that holds a lock may write
 * nothing, so these nodes are the only sign that it is still running.
 */
export class Holders {
  readonly #paths = new Set<string>();

  get size(): number {
    return this.#paths.size;
  }

  /** Lists the first few nodes, using their target paths. */
  get text(): string {
    return `leases or sessions own ${named([...this.#paths])}`;
  }

  take(event: SourceEvent): void {
    if (event.kind === "current") return;
    if (event.kind === "whole") this.#paths.clear();
    else for (const path of event.gone) this.#paths.delete(path);
    for (const { path, ephemeral } of event.nodes) {
      if (ephemeral === true) this.#paths.add(path);
      else this.#paths.delete(path);
    }
  }
}
