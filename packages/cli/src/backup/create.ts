import { setMaxListeners } from "node:events";

import { backUpOnce, type FinishedBackup, type PartResult, runAgent } from "@meridian/backup";

import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { failureOf } from "../failure/report.ts";
import { lookAtFleet } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";
import { jsonOf } from "./backup.ts";
import { checkChoice, type CreateChoice, named } from "./create-choice.ts";
import { regionMark } from "./source.ts";
import { worldOf } from "./world.ts";

/**
 * `meridian backup create`: takes a snapshot and, with `--follow`, records every later change.
 * Exits with code 8 if the backup is incomplete, or may lack acknowledged writes.
 */
export async function create(choice: CreateChoice): Promise<ExitCode> {
  checkChoice(choice);
  const { to, key, path, onlyRegion, reportEvery: reportMs } = choice;
  const controller = new AbortController();
  const { signal } = controller;
  setMaxListeners(0, signal); // Every cluster adds a listener.
  for (const name of ["SIGINT", "SIGTERM"] as const) process.once(name, () => controller.abort());
  const world = await worldOf(choice);
  const isOfAll = to.includes(regionMark);
  const encryption = { isEncrypted: key !== undefined, allowsPlainText: choice.unencrypted };
  const options = { path, isOfAll, onlyRegion, reportMs, ...encryption, signal };
  const results = choice.follow
    ? await runAgent(world, { ...options, renewMs: choice.renew, keepMs: choice.keep })
    : await backUpOnce(
        world,
        { ...options, silenceMsMax: choice.timeout },
        await lookAtFleet(choice),
      );
  await (isOfAll ? printAll(choice, results) : printOne(choice, results[0]));
  return results.every(isSound) ? exitCodes.ok : exitCodes.partial;
}

async function printOne({ output }: CreateChoice, result: PartResult | undefined): Promise<void> {
  const { made, error } = result ?? {};
  if (error !== undefined) throw error as Error;
  if (made === undefined) return;
  await (output === "json" ? printJson(madeJson(made)) : print(`${made.manifest.id}\n`));
}

async function printAll(choice: CreateChoice, results: readonly PartResult[]): Promise<void> {
  const backups: object[] = [];
  for (const { cluster, made, error } of results) {
    const to = named(choice.to, cluster);
    if (error !== undefined) {
      const { message } = failureOf(error);
      note(`the backup lacks ${cluster}: ${message}`);
      backups.push({ cluster, to, error: message });
    } else if (made !== undefined) {
      if (choice.output !== "json") await print(`${to} ${made.manifest.id}\n`);
      backups.push({ cluster, to, ...madeJson(made) });
    }
  }
  if (choice.output === "json") await printJson({ backups });
}

function isSound({ made, error }: PartResult): boolean {
  if (made === undefined) return error === undefined;
  return made.manifest.isWhole && made.lacks.length === 0 && !made.lagging?.length;
}

function madeJson({ manifest, lacks, lagging = [] }: FinishedBackup): object {
  return { ...jsonOf(manifest), lacks, lagging, leftOut: lacks.map(({ path }) => path) };
}
