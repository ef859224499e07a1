import type { Manifest, PruneRules } from "@meridian/backup";
import { counted } from "@meridian/input";

import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { jsonOf, type StoreChoice } from "./backup.ts";
import { backupsIn, openLocation } from "./source.ts";

/** Options for `backup prune`. */
export interface PruneChoice extends StoreChoice {
  readonly keep?: number;
  /** Minimum age of the backups to delete, in milliseconds. */
  readonly olderThan?: number;
  readonly dryRun?: true;
  readonly yes?: true;
}

/**
 * `meridian backup prune`: deletes old backups, oldest first. Exits with code 8 if it finds damage.
 */
export async function prune(choice: PruneChoice): Promise<ExitCode> {
  const { to, key, dryRun = false, yes = false, output } = choice;
  const rules = rulesOf(choice);
  const { deleteBackup, planPrune } = await import("@meridian/backup");
  const store = await openLocation(to, key, { silenceMs: choice.timeout });
  const all = await backupsIn(store, true);
  if (all.length === 0) throw usageError(`no backups found in ${store.location}`);
  const { going, damages } = await planPrune(store, all, rules);
  for (const { file, reason } of damages) note(`${file} is ${reason}; ignoring its backup`);
  if (going.length > 0 && !dryRun && !yes) {
    const what = `${counted(going.length, "backup")} would be deleted`;
    throw usageError(`${what}; list them with --dry-run, or confirm with --yes`);
  }
  const verb = dryRun ? "would delete" : "deleted";
  for (const manifest of going) {
    if (!dryRun) await deleteBackup(store, manifest);
    if (output === "text") await print(`${verb} ${inWords(manifest)}\n`);
  }
  if (output === "json") await printJson({ dryRun, deleted: going.map(jsonOf), damages });
  else if (going.length === 0) await print("nothing to delete\n");
  return damages.length === 0 ? exitCodes.ok : exitCodes.partial;
}

function rulesOf({ keep, olderThan }: PruneChoice): PruneRules {
  if (keep === undefined && olderThan === undefined) {
    throw usageError("specify which backups to prune: --keep 7, --older-than 30d, or both");
  }
  const nowMs = Date.now();
  return { keep, endedBeforeMs: olderThan === undefined ? undefined : nowMs - olderThan, nowMs };
}

function inWords({ id, path, untilMs }: Manifest): string {
  return `${id}: ${path} until ${new Date(untilMs).toISOString()}`;
}
