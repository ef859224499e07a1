import { type FSWatcher, readdirSync, watch } from "node:fs";
import { join } from "node:path";

/**
 * Notices nodes that set their data aside. A voter that cannot open its files copies the leader's
 * data, and then answers correctly, so no observation would show the failure.
 */
export class Rebuilds {
  readonly #nodes = new Set<string>();
  readonly #watchers: readonly FSWatcher[];

  /** Watches each data directory in `data` of a fixture's folder. */
  constructor(folder: string) {
    const data = join(folder, "data");
    this.#watchers = readdirSync(data).map((node) =>
      watch(join(data, node), (_, name) => {
        if (name?.startsWith("damaged") === true) this.#nodes.add(node);
      }),
    );
  }

  /** The nodes that have moved their data into `damaged/`, which they delete once rebuilt. */
  get nodes(): readonly string[] {
    return [...this.#nodes];
  }

  close(): void {
    for (const watcher of this.#watchers) watcher.close();
  }
}
