import {
  type Backup,
  type Choice,
  chooseBackup,
  contentOfBackup,
  listBackups,
  type NodeRecord,
  planRestore,
  readBackups,
  stateAt,
  subtreeOf,
  verifyBackup,
} from "@meridian/backup";
import { isWithin, zonesPath } from "@meridian/tree";
import type { Location } from "./location.ts";
import type { Plot, Values } from "./plot.ts";

/** What a restore would write. */
export interface Restored {
  readonly values: Values;
  /** The moment that it prints. Undefined if it says that it does not know the backup's age. */
  readonly atMs: number | undefined;
}

/**
 * The backups in some locations. A command may add to a backup whose first files were wiped, or
 * delete one from a full location. No manifest can show either, so those of them that
 * `backup verify` rejects are left out.
 */
export async function readIntact(locations: readonly Location[]): Promise<readonly Backup[]> {
  const views = locations.map(async ({ files, wipedMs, unmarked }) => {
    const lost = new Set<string | undefined>();
    for (const manifest of wipedMs + unmarked.size === 0 ? [] : await listBackups(files)) {
      const isSuspect = manifest.startedMs <= wipedMs || unmarked.has(manifest.id);
      if (isSuspect && (await verifyBackup(files, manifest)).length > 0) lost.add(manifest.id);
    }
    const list = async () => (await files.list()).filter((name) => !lost.has(name.split("/")[0]));
    return { ...files, list };
  });
  return await readBackups(await Promise.all(views));
}

/** Reads a plot as `store restore` or `backup restore` does. @throws their refusals. */
export async function restore(
  backups: readonly Backup[],
  plot: Plot,
  moment: number,
): Promise<Restored> {
  if (plot.store === undefined)
    return await read((await planRestore(backups, plot.root, moment))[0], plot);
  const locations = [...new Set(backups.map(({ store }) => store))];
  const { nodes, atMs } = await contentOfBackup(locations, plot.store, moment);
  const values = nodes.map(({ path, data }) => [path.slice(1), String(Buffer.from(data))] as const);
  const choice = await chooseBackup(backups, plot.target, moment);
  return { values: new Map(values), atMs: choice?.mayBeOlder === true ? undefined : atMs };
}

/** Reads a plot as `server --restore` does for a cluster. @throws its refusals. */
export async function restoreCluster(
  backups: readonly Backup[],
  plot: Plot,
  cluster: string,
): Promise<Restored> {
  return await read(await chooseBackup(backups, { cluster }), plot);
}

/** The values of a plot among some znodes. */
export function valuesIn(nodes: Iterable<NodeRecord>, { root }: Plot): Values {
  const own = [...nodes].filter(({ path }) => isWithin(path, root));
  return new Map(own.map(({ path, data = "" }) => [path.slice(root.length + 1), atob(data)]));
}

async function read(choice: Choice | undefined, plot: Plot): Promise<Restored> {
  if (choice === undefined) throw new Error("no backup is chosen");
  const { store, manifest, moment, atMs, mayBeOlder = false } = choice;
  const isWanted = (path: string): boolean => path === zonesPath || isWithin(path, plot.root);
  const { nodes, damages } = await stateAt(store, manifest, moment, isWanted);
  const { chosen, lacks } = subtreeOf(nodes, manifest.lacks ?? [], plot.root, atMs);
  if (damages.length + lacks.length > 0 || !manifest.isWhole)
    throw new Error(`${manifest.id} is incomplete: ${JSON.stringify([...damages, ...lacks])}`);
  return { values: valuesIn(chosen, plot), atMs: mayBeOlder ? undefined : atMs };
}
