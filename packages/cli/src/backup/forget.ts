import { resolve } from "node:path";

import { fleetHealth, forgetBackup } from "@meridian/admin";
import type { IReportedBackup } from "@meridian/wire";

import type { Output } from "../command/options.ts";
import { accessTo } from "../connection/fleet-access.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { failureOf } from "../failure/report.ts";
import { note, print, printJson } from "../output/print.ts";

/** Options for `backup forget`. */
export interface ForgetChoice extends PlatformChoice {
  readonly all?: true;
  readonly output: Output;
}

type Backup = Pick<IReportedBackup, "cluster" | "location">;

/**
 * `meridian backup forget`: deletes the platform's records of continuous backups, and no file.
 * Exits with code 8 if a cluster may still have one.
 */
export async function forget(given: string | undefined, choice: ForgetChoice): Promise<ExitCode> {
  if ((given === undefined) === (choice.all === undefined))
    throw usageError("give either a backup location or --all");
  const access = accessTo(choice);
  const fleet = await access.look();
  const { backups, clusters } = fleetHealth(fleet);
  const known = backups?.reports ?? [];
  const chosen = distinct(known.filter((it) => given === undefined || isAt(it, given)));
  const silent = clusters.filter(({ leader }) => leader === "").map(({ name }) => name);
  if (given !== undefined && chosen.length + silent.length === 0) throw unknown(given, known);
  for (const name of silent) note(`${name} has no known leader: repeat the command once it has`);
  const seen = { ...access, look: () => Promise.resolve(fleet) };
  const asked = chosen.filter(({ cluster }) => !silent.includes(cluster));
  const outcomes = await Promise.allSettled(
    asked.map(({ cluster, location }) => forgetBackup(seen, cluster, location)),
  );
  const forgotten = asked.filter((_, at) => outcomes[at]?.status === "fulfilled");
  for (const [at, outcome] of outcomes.entries()) {
    if (outcome.status === "fulfilled") continue;
    if (forgotten.length === 0) throw outcome.reason;
    note(`${asked[at]?.cluster} may still have its record: ${failureOf(outcome.reason).message}`);
  }
  if (choice.output === "json") await printJson({ forgotten });
  else await print(forgotten.map((it) => `${it.cluster} has forgotten ${it.location}\n`).join(""));
  return silent.length === 0 && forgotten.length === asked.length
    ? exitCodes.ok
    : exitCodes.partial;
}

function isAt({ cluster, location }: Backup, given: string): boolean {
  const named = given.replaceAll("{region}", cluster).replace(/(?<=.)\/+$/, "");
  return [named, `${named}/`, resolve(named)].includes(location);
}

/** A location has one record for each subtree that is backed up to it. */
function distinct(reports: readonly IReportedBackup[]): readonly Backup[] {
  const backups = reports.map(({ cluster, location }) => ({ cluster, location }));
  return [...new Map(backups.map((it) => [JSON.stringify(it), it])).values()];
}

function unknown(given: string, known: readonly Backup[]): CommandError {
  const names = [...new Set(known.flatMap(({ location }) => location || []))].join(", ");
  const others = names === "" ? "" : `; the platform knows ${names}`;
  const message = `no backup to ${given} has reported${others}`;
  return new CommandError(exitCodes.noNode, "NO_NODE", message);
}
