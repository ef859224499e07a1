import { comparePaths, expandPrefix, globalCluster, isWithin } from "@meridian/tree";
import type { Manifest } from "../archive/format.ts";
import { beginsMs } from "../archive/reader.ts";
import { incarnationOf, isOnePlatform } from "./lineage.ts";
import { isAlive, periodsOf } from "./periods.ts";
import { type Described, reachOf } from "./spans.ts";

/** A part of the tree that is restored from one backup. */
export interface SavedZone {
  readonly path: string;
  /** "" for an eventual zone. Undefined if no backup has a zone table. */
  readonly home: string | undefined;
  /** The name and the id of the store whose root it is. */
  readonly store?: string | undefined;
  readonly storeId?: string | undefined;
}

/**
 * The zones and stores of the newest table that the backups have at a time, in tree order. The
 * root of a subtree that has backups of its own counts as a zone.
 */
export function zonesOf(
  backups: readonly Described[],
  atMs: number = Infinity,
): readonly SavedZone[] {
  const begun = backups.map((it) => it.manifest).filter((it) => beginsMs(it) <= atMs);
  const manifests = begun.filter((it) => it.isWhole || it.lost !== undefined);
  const newest = newestTable(manifests, atMs);
  const paths = new Set(newest === undefined ? [] : rootsIn(newest, manifests, atMs));
  const stores = new Map<string, { readonly name: string; readonly id: string }>();
  for (const { path, stores: named = [], lacks = [] } of manifests) {
    paths.add(path);
    if (newest !== undefined) continue;
    for (const store of named) stores.set(store.root, store);
    for (const lack of lacks) if (isWithin(lack.path, path)) paths.add(lack.path);
  }
  for (const store of newest?.layout?.stores ?? [])
    if (isAlive(store, atMs)) stores.set(store.path, store);
  return [...new Set([...paths, ...stores.keys()])].sort(comparePaths).map((path) => {
    const period = newest && periodsOf(newest, path).findLast(({ fromMs }) => fromMs <= atMs);
    const store = stores.get(path);
    return { path, home: period?.home, store: store?.name, storeId: store?.id };
  });
}

/** The stores that some backup has, but that the newest table no longer names. */
export function formerStores(backups: readonly Described[]): readonly SavedZone[] {
  const present = new Set(zonesOf(backups).map(({ store }) => store));
  const all = backups.flatMap(
    ({ manifest }) => (manifest.isWhole && manifest.layout?.stores) || [],
  );
  const last = new Map(all.filter(({ name }) => !present.has(name)).map((it) => [it.name, it]));
  return Array.from(last.values(), ({ path, name, id }) => {
    return { path, home: undefined, store: name, storeId: id };
  });
}

/** A cluster that is cut off goes on with an old table, so the last backup need not be the one. */
function newestTable(manifests: readonly Manifest[], atMs: number): Manifest | undefined {
  const endMs = (it: Manifest): number => Math.min(reachOf(it), atMs);
  const tableMs = (it: Manifest): number => Math.min(it.layout?.lastTableMs ?? 0, endMs(it));
  const all = manifests
    .filter(({ layout }) => layout?.firstTableMs !== undefined)
    .sort((a, b) => endMs(b) - endMs(a));
  return all
    .filter((it) => isOnePlatform(it, all[0] ?? it))
    .sort(
      (a, b) =>
        incarnationOf(b, globalCluster) - incarnationOf(a, globalCluster) ||
        tableMs(b) - tableMs(a),
    )[0];
}

function rootsIn(newest: Manifest, all: readonly Manifest[], atMs: number): readonly string[] {
  const { zones = [], nonRegions = [] } = newest.layout ?? {};
  const related = all.filter((it) => isOnePlatform(it, newest));
  const clusters = related.flatMap(({ indexes, incarnations = {}, lacks = [] }) => [
    ...Object.keys(indexes ?? incarnations),
    ...lacks.map(({ home }) => home),
  ]);
  const others = new Set(["", globalCluster, ...nonRegions]);
  const regions = [...new Set(clusters)].filter((name) => !others.has(name));
  return zones.filter((it) => isAlive(it, atMs)).flatMap((it) => expandPrefix(it.path, regions));
}
