import {
  BackupMoment,
  type BackupStore,
  type KnownStore,
  lackInWords,
  lacksOf,
  type Moment,
  stateAt,
  subtreeOf,
} from "@meridian/backup";
import {
  restoreBackup,
  type RestoredStore,
  StoreRestores,
  visibleStores,
} from "@meridian/migrate/restore";
import { isWithin, joinPath, storesPath, switchMark, zonesPath } from "@meridian/tree";

import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { differenceInWords, readingOptions, send } from "../fleet/store-sending.ts";
import { tellFaults } from "../fleet/stores.ts";
import { note, print, printJson } from "../output/print.ts";
import { countRestore, noteLeaderless } from "./backup.ts";
import { findBackup, momentOf, openLocation } from "./source.ts";

/** Options for `backup restore`. */
export interface RestoreChoice extends DataOptions {
  readonly to: string;
  /** File with the backup encryption key. */
  readonly key?: string;
  readonly at?: string;
  readonly path?: string;
  readonly partial?: true;
}

/** `meridian backup restore`: writes a backup to a running platform, and each store as a whole. */
export async function restore(id: string | undefined, choice: RestoreChoice): Promise<ExitCode> {
  const { path = "/" } = choice;
  if (path === storesPath)
    throw usageError(
      `only the servers write ${path}: give the root of a store as --path, ` +
        `or use \`meridian store set\``,
    );
  const location = await openLocation(choice.to, choice.key, { silenceMs: choice.timeout });
  const moment = momentOf(choice.at);
  const manifest = await findBackup(location, id, moment);
  const backup = await BackupMoment.read(location, manifest, moment);
  if (backup.fault !== undefined && choice.partial !== true) {
    const message =
      `${manifest.id} is incomplete: ${backup.fault}; ` +
      `use --partial to restore what is readable`;
    throw new CommandError(exitCodes.partial, "CORRUPT", message);
  }
  return await withMeridian(choice, async (meridian) => {
    const present = (await visibleStores(meridian)) ?? [];
    const { stores, chosen, lacks, table, atMs } = await load(backup, {
      location,
      moment,
      path,
      present,
    });
    const margins = await countRestore(location, manifest);
    const onProgress = (done: number): void => note(`${done} of ${chosen.length} znodes`);
    const plain = await restoreBackup(
      meridian,
      { nodes: chosen, table, path },
      onProgress,
      margins,
    );
    plain.kept.forEach(noteKept);
    const whole = await stores.run(meridian, {
      ...readingOptions(choice),
      margins,
      send: async (name, content, create) => {
        note(
          `${create ? "creating" : "replacing all of"} store ${name}, ` +
            `as \`meridian store ${create ? "create --from" : "restore"}\` does`,
        );
        tellFaults([await send(name, content, create, choice)]);
      },
    });
    const refused = [...plain.refused, ...whole.refused];
    const unrestored = [...plain.unrestored, ...whole.unrestored];
    await tell(
      { id: manifest.id, at: new Date(atMs).toISOString(), ...plain, refused, unrestored, lacks },
      whole.stores,
      choice,
    );
    const isAll = backup.fault === undefined && refused.length === 0 && lacks.length === 0;
    return isAll ? exitCodes.ok : exitCodes.partial;
  });
}

interface Selection {
  readonly location: BackupStore;
  readonly moment: Moment;
  readonly path: string;
  readonly present: readonly KnownStore[];
}

/** Loads the nodes at and below a path, apart from those of whole stores. */
async function load(backup: BackupMoment, { location, moment, path, present }: Selection) {
  const { manifest, stores: saved = present } = backup;
  const stores = new StoreRestores(backup, present, path);
  const around = saved.find(({ root }) => root !== path && isWithin(path, root));
  const mark = around && joinPath(around.root, switchMark);
  const isWanted = (it: string): boolean =>
    it === zonesPath || it === mark || (isWithin(it, path) && !stores.claims(it));
  const { nodes, atMs } = await stateAt(location, manifest, moment, isWanted);
  if (around && nodes.has(mark ?? ""))
    throw usageError(
      `${manifest.id} has store ${around.name} in the middle of a restore: choose an earlier --at`,
    );
  const { chosen, lacks } = subtreeOf(nodes, await lacksOf(location, manifest), path, atMs);
  for (const lack of lacks) note(`${manifest.id} lacks ${lackInWords(lack, manifest.region)}`);
  noteLeaderless(manifest);
  if (chosen.length === 0 && stores.isEmpty)
    throw usageError(`${manifest.id} contains no znodes at or below ${path}`);
  return { stores, chosen, lacks, table: nodes.get(zonesPath), atMs };
}

/** The totals include the stores. */
async function tell(
  result: Awaited<ReturnType<typeof restoreBackup>> &
    Record<"id" | "at", string> & { lacks: unknown },
  restored: readonly RestoredStore[],
  { output }: RestoreChoice,
): Promise<void> {
  for (const { path, reason } of result.unrestored) note(`${path}: ${reason}`);
  for (const { name, warnings } of restored)
    for (const it of warnings) note(`store ${name}: ${it}`);
  const stores = restored.map(({ difference, ...store }) => {
    const { created, changed, deleted } = difference;
    return {
      ...store,
      ...difference,
      created: created.length,
      changed: changed.length,
      deleted: deleted.length,
    };
  });
  const [created, changed, unchanged, skipped] = (
    ["created", "changed", "unchanged", "skipped"] as const
  ).map((kind) => stores.reduce((sum, store) => sum + store[kind], result[kind]));
  if (output === "json")
    return await printJson({ ...result, created, changed, unchanged, skipped, stores });
  const lines = restored.map(
    (it) => `store ${it.name} is ${it.outcome}: ${differenceInWords(it.difference)}\n`,
  );
  await print(
    `${lines.join("")}as of ${result.at}: ${created} created, ${changed} changed, ` +
      `${unchanged} unchanged, ${skipped} ephemeral skipped\n`,
  );
  for (const { path, reason } of result.refused) note(`${path}: ${reason}`);
}

function noteKept(kept: string): void {
  if (kept === storesPath) return note("kept the present stores, with their settings and quotas");
  const [what, it] = kept.endsWith("/token") ? ["fencing token", "it"] : ["access rules", "them"];
  note(`kept the present ${what} in ${kept}: to replace ${it}, restore with that --path`);
}
