import { comparePaths, globalCluster, mayHold, zonesPath } from "@meridian/tree";
import { archivedManifest, type Lack, type Layout, type Manifest } from "../archive/format.ts";
import { replay, stateAt } from "../archive/reader.ts";
import { tableOf } from "../lacks.ts";
import { reachOf } from "../moments/spans.ts";
import { Survey } from "../moments/survey.ts";
import { ArchivedError } from "../store/archived-error.ts";
import type { BackupStore } from "../store/store.ts";

/**
 * Adds to a manifest what only the backup's files tell, if an earlier release wrote it or it was
 * rebuilt. The result is never stored: a backup stays as it was written.
 */
export async function completed(store: BackupStore, manifest: Manifest): Promise<Manifest> {
  if (manifest.layout !== undefined && manifest.lacks !== undefined) return manifest;
  try {
    const lacks = manifest.lacks ?? (await lacksOf(store, manifest));
    const layout = manifest.layout ?? (await layoutOf(store, manifest));
    return { ...manifest, layout, ...(lacks.length > 0 && { lacks }) };
  } catch (error) {
    if (!(error instanceof ArchivedError)) throw error;
    return archivedManifest(manifest.id, reachOf(manifest));
  }
}

/**
 * Infers the zones that a backup of "/" lacks: a restricted zone appears in the zone table, but its
 * root node is absent.
 */
async function lacksOf(store: BackupStore, manifest: Manifest): Promise<readonly Lack[]> {
  const { path, region = "", incarnations = {}, isWhole } = manifest;
  if (path !== "/" || !isWhole) return [];
  const first = await stateAt(store, manifest, Infinity, (it) => it === zonesPath);
  const table = tableOf(first.nodes.get(zonesPath));
  if (typeof table === "string" || first.damages.length > 0 || !table.isRestricted) return [];
  const regions = Object.keys(incarnations).filter((name) => name !== globalCluster);
  const roots = new Set(table.roots(regions));
  const { nodes } = await stateAt(store, manifest, Infinity, (it) => roots.has(it));
  return [...roots].flatMap((root) => {
    const ownership = table.ownership(root);
    const { cluster: home = "", residency } = ownership;
    if (residency === undefined || nodes.has(root)) return [];
    const cause = mayHold(ownership, region) ? "caller" : "residency";
    return [{ path: root, cause, home, residency }];
  });
}

/**
 * Reads the layout of a backup whose manifest has none. A damaged file adds what is readable of
 * it; a restore and `verifyBackup` report the damage.
 */
async function layoutOf(store: BackupStore, manifest: Manifest): Promise<Layout> {
  const survey = new Survey();
  // A snapshot is in tree order, and the zone table is the last of the tables.
  let isPastTables = manifest.path !== "/";
  for (const segment of manifest.segments) {
    if (isPastTables && segment.kind === "snapshot") continue;
    const part = { ...manifest, segments: [segment] };
    for await (const { transactions } of replay(store, part, Infinity)) {
      for (const transaction of transactions) survey.add(transaction);
      const last = transactions.at(-1)?.nodes.at(-1)?.path ?? "/";
      isPastTables ||= comparePaths(last, zonesPath) > 0;
    }
  }
  return survey.layout;
}
