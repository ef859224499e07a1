import {
  globalCluster,
  identityPath,
  parentOf,
  parseRegions,
  parseStores,
  parseZones,
  regionsPath,
  storesPath,
  switchMark,
  zonesPath,
} from "@meridian/tree";
import type { Layout, Lifetime, Manifest, NodeRecord, Transaction } from "../archive/format.ts";
import { hasContent } from "../content/known-stores.ts";
import { exactOf } from "../numbering.ts";

/** Derives a backup's layout from its transactions, in the order of its stream. */
export class Survey {
  #layout: Layout = { zones: [], stores: [], switches: [], resyncs: [], nonRegions: [] };
  /** By cluster, the time of its last transaction. The snapshot's is at "". */
  readonly #lastMs = new Map<string, number>();

  /** The layout so far. A later transaction does not change the returned value. */
  get layout(): Layout {
    return this.#layout;
  }

  /**
   * Takes a transaction or a part of the snapshot, and the backup's coverage before it. A cluster
   * that the coverage omits has an unknown age. Without any coverage, the snapshot counts as fresh.
   */
  add({ position, timeMs, nodes }: Transaction, coveredMs?: Manifest["coveredMs"]): void {
    const [cluster = "", index] = position.split("@");
    if (index === "0") this.#resync(cluster, timeMs, coveredMs && (coveredMs[cluster] ?? 0));
    else if (nodes.length > 0) this.#lastMs.set(cluster, timeMs);
    const atMs = position === "" ? undefined : timeMs;
    for (const node of nodes) {
      const change = this.#changeBy(node, atMs);
      if (change !== undefined) this.#layout = { ...this.#layout, ...change };
    }
  }

  /** A mirror passes on each part of a resync as a transaction with index 0. */
  #resync(cluster: string, timeMs: number, coveredMs = this.#lastMs.get("") ?? 0): void {
    const fromMs = Math.floor(Math.max(coveredMs, this.#lastMs.get(cluster) ?? 0)) + 1;
    const { resyncs } = this.#layout;
    const open = resyncs.findLast((it) => it.cluster === cluster && it.untilMs >= fromMs);
    const untilMs = Math.max(timeMs, fromMs, open?.untilMs ?? 0);
    const resync = { cluster, fromMs: open?.fromMs ?? fromMs, untilMs };
    this.#layout = { ...this.#layout, resyncs: [...resyncs.filter((it) => it !== open), resync] };
  }

  #changeBy(node: NodeRecord, atMs: number | undefined): Partial<Layout> | undefined {
    switch (node.path) {
      case zonesPath:
        return { ...this.#zonesIn(node, atMs), ...this.#timesOf(node, atMs) };
      case storesPath:
        return { ...this.#storesIn(node, atMs), ...this.#timesOf(node, atMs) };
      case identityPath:
        return { platform: dataOf(node).toString() };
      case regionsPath: {
        const others = parseRegions(dataOf(node)).filter(
          (it) => it.voters !== undefined || it.state === "removed",
        );
        return this.#withNonRegions(others.map(({ region }) => region));
      }
      default:
        return node.path.endsWith(switchMark) ? this.#switchesAfter(node, atMs) : undefined;
    }
  }

  #zonesIn(node: NodeRecord, atMs: number | undefined): Partial<Layout> {
    const table = parseZones(dataOf(node).toString());
    // Without its zones, a backup claims only the moments that it has of every cluster.
    if (typeof table === "string") return { zones: continued(this.#layout.zones, [], atMs) };
    const strict = table.zones.filter((it) => it.consistency === "strict" && it.home !== "");
    const closed = table.zones.flatMap(({ prefix, moving }) => (moving ? { path: prefix } : []));
    const seals = continued(this.#layout.seals ?? [], closed, atMs);
    return {
      zones: continued(this.#layout.zones, homesOf(table.zones), atMs),
      ...(seals.length > 0 && { seals }),
      ...this.#withNonRegions(strict.map(({ home }) => home)),
    };
  }

  #storesIn(node: NodeRecord, atMs: number | undefined): Partial<Layout> {
    const records = parseStores(dataOf(node).toString());
    const stores = (typeof records === "string" ? [] : records)
      .filter((it) => it.state !== "deleted" && hasContent(it))
      .map(({ name, id, root }) => ({ path: root, name, id }));
    return { stores: continued(this.#layout.stores, stores, atMs) };
  }

  #timesOf(table: NodeRecord, atMs: number | undefined): Partial<Layout> {
    const { firstTableMs = 0, lastTableMs = 0 } = this.#layout;
    const writtenMs = atMs ?? exactOf(table).stat?.mtimeMs ?? 0;
    return {
      firstTableMs: atMs === undefined ? Math.max(firstTableMs, writtenMs) : firstTableMs,
      lastTableMs: Math.max(lastTableMs, writtenMs),
    };
  }

  #withNonRegions(names: readonly string[]): Partial<Layout> {
    return { nonRegions: [...new Set([...this.#layout.nonRegions, ...names])] };
  }

  #switchesAfter(mark: NodeRecord, atMs: number | undefined): Partial<Layout> {
    const { switches } = this.#layout;
    const path = parentOf(mark.path);
    const others = switches.filter((it) => it.untilMs === undefined && it.path !== path);
    const roots = others.map((it) => ({ path: it.path }));
    // A caller's znode of that name has a czxid.
    if (mark.data !== undefined && exactOf(mark).stat?.czxid === 0) roots.push({ path });
    return { switches: continued(switches, roots, atMs) };
  }
}

/** The home of each zone of a table, and of the paths outside all of them. */
export function homesOf(
  zones: readonly Readonly<Record<"prefix" | "consistency" | "home", string>>[],
): Layout["zones"] {
  const homes = zones.map(({ prefix, consistency, home }) => {
    return { path: prefix, home: consistency === "eventual" ? "" : home || globalCluster };
  });
  return homes.some(({ path }) => path === "/")
    ? homes
    : [...homes, { path: "/", home: globalCluster }];
}

/** Ends the entries that are not among the `present` ones, and begins those that are new. */
function continued<Entry extends { readonly path: string }>(
  known: readonly (Entry & Lifetime)[],
  present: readonly Entry[],
  atMs: number | undefined,
): readonly (Entry & Lifetime)[] {
  if (atMs === undefined) return present;
  const fresh = new Map(present.map((entry) => [JSON.stringify(entry), entry]));
  const old = known.map((entry) => {
    const key = JSON.stringify({ ...entry, fromMs: undefined });
    return entry.untilMs !== undefined || fresh.delete(key) ? entry : { ...entry, untilMs: atMs };
  });
  return [...old, ...Array.from(fresh.values(), (entry) => ({ ...entry, fromMs: atMs }))];
}

function dataOf({ data = "" }: NodeRecord): Buffer {
  return Buffer.from(data, "base64");
}
