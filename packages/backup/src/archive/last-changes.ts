import { isWithin, parentOf } from "@meridian/tree";
import type { Manifest, Transaction } from "./format.ts";

/** Keeps `Manifest.changedMs` for the backup of a subtree. */
export class LastChanges {
  readonly #times: Record<string, number>;

  constructor({ path, homes = [], stores = [] }: Pick<Manifest, "path" | "homes" | "stores">) {
    const roots = [path, ...homes.map((it) => it.path), ...stores.map(({ root }) => root)];
    const inner = roots.filter((root) => isWithin(root, path));
    this.#times = Object.fromEntries(inner.map((root) => [root, 0]));
  }

  /** The times so far. A later transaction does not change the returned value. */
  get times(): Readonly<Record<string, number>> {
    return { ...this.#times };
  }

  /** Takes a transaction that follows the snapshot. */
  add({ timeMs, nodes }: Transaction): void {
    for (const { path } of nodes) {
      const root = rootAmong(this.#times, path);
      this.#times[root] = Math.max(this.#times[root] ?? 0, timeMs);
    }
  }
}

/** The time of the last change in a path's zone or, if the manifest does not tell, in any zone. */
export function lastChangeMs({ changedMs, untilMs }: Manifest, path: string): number {
  return changedMs?.[rootAmong(changedMs, path)] ?? untilMs;
}

function rootAmong(times: Readonly<Record<string, number>>, path: string): string {
  return path === "/" || Object.hasOwn(times, path) ? path : rootAmong(times, parentOf(path));
}
