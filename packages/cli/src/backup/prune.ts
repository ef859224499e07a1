import {
  type Backup,
  type Damage,
  deleteBackup,
  forkInWords,
  keptVersionsInWords,
  lastMomentOf,
  type Manifest,
  planPrune,
  type PruneRules,
  replacementInWords,
  storedBackups,
} from "@meridian/backup";
import { counted } from "@meridian/input";

import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { jsonOf, type StoreChoice } from "./backup.ts";
import { readLocations } from "./locations.ts";
import { regionMark } from "./source.ts";

/** Options for `backup prune`. */
export interface PruneChoice extends StoreChoice {
  readonly keep?: number;
  /** A moment, in milliseconds since 1970. */
  readonly olderThan?: number;
  readonly dryRun?: true;
  readonly yes?: true;
}

/**
 * `meridian backup prune`: deletes old backups, oldest first. Exits with code 8 if it finds damage,
 * or two histories of a cluster.
 */
export async function prune(choice: PruneChoice): Promise<ExitCode> {
  const { dryRun = false, yes = false, output } = choice;
  const { going, damages, forks, spared, unread } = await plan(choice, rulesOf(choice));
  const ignored = damages.map(({ file, reason }) => `${file} is ${reason}; ignoring its backup`);
  for (const text of [...forks, ...spared, ...ignored]) note(text);
  if (going.length > 0 && !dryRun && !yes) {
    const what = `${counted(going.length, "backup")} would be deleted`;
    throw usageError(`${what}; list them with --dry-run, or confirm with --yes`);
  }
  const deleted = await deleteAll(going, choice);
  if (output === "json") await printJson({ dryRun, deleted, damages, forks, unread });
  else if (going.length === 0) await print("nothing to delete\n");
  return damages.length + forks.length + unread.length === 0 ? exitCodes.ok : exitCodes.partial;
}

/** Deletes the backups, unless it is a dry run, and returns them for JSON output. */
async function deleteAll(
  going: readonly Backup[],
  { to, dryRun, output }: PruneChoice,
): Promise<readonly object[]> {
  const verb = dryRun ? "would delete" : "deleted";
  const deleted = [];
  for (const { store, manifest } of going) {
    const versionsKept = dryRun ? undefined : await deleteBackup(store, manifest);
    deleted.push({ ...jsonOf(manifest), location: store.location, versionsKept });
    if (output === "text")
      await print(
        `${verb} ${to.includes(regionMark) ? `${manifest.region}/` : ""}${inWords(manifest)}\n`,
      );
  }
  const versioned = deleted.filter((it) => it.versionsKept).map((it) => it.location);
  for (const location of new Set(versioned)) note(keptVersionsInWords(location));
  return deleted;
}

/** Each location keeps what the rules promise, because its cluster starts from it alone. */
async function plan(choice: PruneChoice, rules: PruneRules) {
  const { places, backups, unread } = await readLocations(choice);
  const going: Backup[] = [];
  const damages: Damage[] = [];
  const forks: string[] = [];
  const spared: string[] = [];
  for (const store of places.values()) {
    const deleted = (await storedBackups(store)).filter(({ isDeleted }) => isDeleted);
    const own = backups.filter((it) => it.store === store).map(({ manifest }) => manifest);
    const elsewhere = backups.filter((it) => it.store !== store);
    const found = await planPrune(store, [...deleted, ...own], { ...rules, elsewhere });
    going.push(...found.going.map((manifest) => ({ store, manifest })));
    damages.push(...found.damages);
    forks.push(...found.forks.map((it) => `keeping all of ${store.location}: ${forkInWords(it)}`));
    const [manifest] = found.spared;
    if (manifest === undefined) continue;
    const ids = found.spared.map(({ id }) => id).join(", ");
    const remedy = "Otherwise delete the folders of the kept backups once you no longer need them";
    spared.push(`keeping ${ids}: ${replacementInWords({ store, manifest })}. ${remedy}`);
  }
  if (backups.length + going.length === 0) throw usageError(`no backups found in ${choice.to}`);
  return { going, damages, forks, spared, unread };
}

function rulesOf({ keep, olderThan }: PruneChoice): PruneRules {
  if (keep === undefined && olderThan === undefined) {
    throw usageError("specify which backups to prune: --keep 7, --older-than 30d, or both");
  }
  const nowMs = Date.now();
  return { keep, endedBeforeMs: olderThan, nowMs };
}

function inWords(manifest: Manifest): string {
  return `${manifest.id}: ${manifest.path} until ${new Date(lastMomentOf(manifest)).toISOString()}`;
}
