import type { NodeRecord } from "@meridian/backup";
// A restore loads this package on first use, and virtual time would not wait for that.
import "@meridian/backup";
import type { Meridian } from "@meridian/client";
import { restoreBackup } from "@meridian/migrate/restore";
import { zonesPath } from "../operator.ts";
import { staged } from "../staged.ts";

/** A zone that spreads counters, sets and maps over children. */
export const lww = { consistency: "eventual", conflict: "lww" } as const;
/** A zone that keeps each of them in one znode. */
export const strict = { consistency: "strict" } as const;

/**
 * Fills /z under the settings `then`, backs it up, empties it, and gives it the settings `now`.
 * `restore` does what `backup restore --path /z` does, by default with the backup's zone table.
 */
export async function changedSinceBackup(
  then: object,
  now: object,
  fill: (client: Meridian) => Promise<void>,
) {
  const { stage, client, done, run } = await staged(then);
  const saved = async (path: string): Promise<NodeRecord> => {
    return { path, data: btoa((await done(client.get(path))).text) };
  };
  await done(fill(client));
  await run(1_000);
  const table = await saved(zonesPath);
  const nodes = [await saved("/z")];
  for (const { path } of nodes) {
    const { names } = await done(client.children(path));
    for (const name of names) nodes.push(await saved(`${path}/${name}`));
  }
  for (const name of (await done(client.children("/z"))).names)
    await done(client.delete(`/z/${name}`, { recursive: true }));
  await run(1_000);
  await done(client.zones.put("/z", now));
  await run(2_000);
  const restore = ({ hasTable = true } = {}) => {
    const chosen = { nodes, table: hasTable ? table : undefined, path: "/z" };
    return done(restoreBackup(client, chosen, () => {}, 1));
  };
  return { stage, client, done, run, restore };
}
