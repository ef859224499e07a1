import { type Backup, type Manifest, type NodeRecord, replay } from "@meridian/backup";
import { isWithin } from "@meridian/tree";
import type { Plot } from "./plot.ts";
import { valuesIn } from "./restores.ts";

/** Reads with which state of each plot the backups' files end. */
export class LastStates {
  readonly #plots: readonly Plot[];
  readonly #known = new Map<string, ReadonlyMap<Plot, number>>();

  constructor(plots: readonly Plot[]) {
    this.#plots = plots;
  }

  /** The last state of a plot in a backup, or -1. */
  async of(backup: Backup, plot: Plot): Promise<number> {
    const { store, manifest } = backup;
    const files = [store.location, manifest.id, manifest.segments.at(-1)?.sha256];
    const key = JSON.stringify([files, openResyncs(manifest), manifest.lacks, this.#plots.length]);
    const states = this.#known.get(key) ?? (await this.#read(backup));
    this.#known.set(key, states);
    return states.get(plot) ?? -1;
  }

  /** A plot ends with its first change by the cluster of an open resync, or after its lack. */
  async #read({ store, manifest }: Backup): Promise<ReadonlyMap<Plot, number>> {
    const resyncs = openResyncs(manifest);
    const nodes = new Map<string, NodeRecord>();
    const ended = new Set<Plot>();
    for await (const { transactions } of replay(store, manifest, Infinity))
      for (const { position, timeMs, nodes: changed } of transactions) {
        const [origin] = position.split("@");
        const isOpen = resyncs.some((it) => it.cluster === origin && it.fromMs <= timeMs);
        for (const node of changed) {
          const plot = this.#plots.find(({ root }) => isWithin(node.path, root));
          if (plot === undefined || ended.has(plot)) continue;
          if (isOpen || timeMs > lackingFromMs(manifest, plot)) ended.add(plot);
          else if (node.data === undefined) nodes.delete(node.path);
          else nodes.set(node.path, node);
        }
      }
    return new Map(this.#plots.map((it) => [it, it.identify(valuesIn(nodes.values(), it)) ?? -1]));
  }
}

/** Until a bookmark follows a resync, no reader can know that all of it has arrived. */
function openResyncs({ layout, coveredMs = {} }: Manifest) {
  return layout?.resyncs.filter((it) => (coveredMs[it.cluster] ?? 0) <= it.untilMs) ?? [];
}

/** The time after which a manifest says that it lacks a plot. A subtree's knows no later store. */
export function lackingFromMs({ stores, lacks }: Manifest, { root, store }: Plot): number {
  const isUnknown = stores?.every(({ name, state }) => name !== store || state === "creating");
  if (store !== undefined && isUnknown === true) return -Infinity;
  const lack = lacks?.find(({ path }) => path === root);
  return lack === undefined ? Infinity : (lack.sinceMs ?? -Infinity);
}
