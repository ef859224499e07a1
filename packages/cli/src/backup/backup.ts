import { X509Certificate } from "node:crypto";
import { writeFileSync } from "node:fs";
import { dirname } from "node:path";

import type { Damage, Manifest } from "@meridian/backup";
import type { Meridian, ZoneSettings } from "@meridian/client";
import { counted, makeDirectory, syncDirectory } from "@meridian/input";
import { restoreGuarded } from "@meridian/migrate/restore";

import type { Output } from "../command/options.ts";
import { commandCertificates } from "../connection/certificates.ts";
import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { lookAtFleet } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { backupsIn, findBackup, momentOf, openLocation } from "./source.ts";

/** Options that select a backup store. */
export interface StoreChoice {
  /** A directory, or `s3://BUCKET/FOLDER`. */
  readonly to: string;
  /** File with the backup encryption key. */
  readonly key?: string;
  readonly output: Output;
}

/** Options of `backup create`. */
export interface CreateChoice extends DataOptions {
  readonly to: string;
  /** File with the backup encryption key. */
  readonly key?: string;
  readonly path: string;
  readonly follow?: true;
  /** With `follow`, the interval between snapshots in milliseconds. */
  readonly renew?: number;
}

/** Options of `backup restore`. */
export interface RestoreChoice extends DataOptions {
  readonly to: string;
  /** File with the backup encryption key. */
  readonly key?: string;
  readonly at?: string;
  readonly path?: string;
  readonly partial?: true;
}

/** Default interval between the snapshots of a continuous backup. */
const renewMsDefault = 86_400_000;

/** `meridian backup create`: a snapshot, and with `--follow` every change after it. */
export async function create(choice: CreateChoice): Promise<ExitCode> {
  const { follow = false, renew: renewMs = renewMsDefault } = choice;
  if (choice.renew !== undefined && !follow) throw usageError("--renew goes with --follow");
  const [{ createBackup }, store] = await Promise.all([
    import("@meridian/backup"),
    openLocation(choice.to, choice.key),
  ]);
  const controller = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.once(signal, () => controller.abort());
  }
  const { clusters } = await lookAtFleet(choice);
  const incarnations = Object.fromEntries(
    Object.values(clusters).map(({ name, incarnation }) => [name, incarnation]),
  );
  const told = new Set<string>();
  let leftOut: readonly string[] = [];
  const manifest = await withMeridian(choice, async (meridian) => {
    const settings = await meridian.zones.list();
    leftOut = withheldFrom(meridian.region, settings, choice.path);
    await checkCertificate(meridian.region, settings, choice.path);
    const zones = leftOut.join(", ");
    if (zones !== "") note(`left out, as they may not be in ${meridian.region}: ${zones}`);
    else await checkThere(meridian, choice);
    if (!choice.to.startsWith("s3://")) makeDirectory(choice.to);
    return await createBackup(meridian, store, {
      path: choice.path,
      region: meridian.region,
      incarnations,
      follow,
      renewMs,
      signal: controller.signal,
      nowMs: () => Date.now(),
      onProgress: ({ isWhole, id }) => {
        if (!isWhole || told.has(id) || !follow) return;
        told.add(id);
        note(`${id} is whole; every change is added until this command is interrupted`);
      },
      onRenewalFailed: ({ message }) => note(`no new snapshot, the old one goes on: ${message}`),
    });
  });
  if (choice.output === "json") await printJson({ ...jsonOf(manifest), leftOut });
  else await print(`${manifest.id}\n`);
  if (manifest.isWhole) return exitCodes.ok;
  note("interrupted before the snapshot was whole: this backup holds a part only");
  return exitCodes.partial;
}

/**
 * Checks that the path exists, since a typo would produce an empty backup. With `--follow` it only
 * warns, because the node may be created later.
 * @throws {CommandError} NO_NODE.
 */
async function checkThere(
  meridian: Pick<Meridian, "exists">,
  { path, follow }: CreateChoice,
): Promise<void> {
  if (path === "/" || (await meridian.exists(path)).exists) return;
  const message = `there is no node ${path}`;
  if (follow !== true) throw new CommandError(exitCodes.noNode, "NO_NODE", message);
  note(`${message} yet`);
}

/**
 * Nodes go by the region of the caller's certificate, and may withhold more zones than the named
 * region lacks.
 * @throws {CommandError} RESIDENCY_DENIED.
 */
async function checkCertificate(
  region: string,
  zones: readonly ZoneSettings[],
  path: string,
): Promise<void> {
  const { certificate } = commandCertificates() ?? {};
  if (certificate === undefined) return;
  const { identityOfNames } = await import("@meridian/transport");
  const own = identityOfNames(new X509Certificate(certificate).subjectAltName)?.region ?? region;
  const leftOut = withheldFrom(region, zones, path);
  const more = withheldFrom(own, zones, path).filter((prefix) => !leftOut.includes(prefix));
  if (more.length === 0) return;
  const message =
    `the backup would lack ${more.join(", ")}, which may not be in ${own}, the region of your ` +
    `certificate; use one from \`meridian certs issue NAME --role admin --region ${region}\``;
  throw new CommandError(exitCodes.denied, "RESIDENCY_DENIED", message);
}

/** Lists the zones under a backup's path whose residency excludes the caller's region. */
function withheldFrom(
  region: string,
  zones: readonly ZoneSettings[],
  path: string,
): readonly string[] {
  const restricted = zones.filter(({ prefix, residency }) => {
    const isPermitted = residency === undefined || residency.includes(region);
    return !isPermitted && isBelow(prefix, path);
  });
  return restricted.map(({ prefix }) => prefix);
}

/** `meridian backup key`: a new key in a file that only its owner can read. */
export async function key(file: string): Promise<ExitCode> {
  const { newKey } = await import("@meridian/backup");
  try {
    writeFileSync(file, newKey(), { flag: "wx", mode: 0o600, flush: true });
    syncDirectory(dirname(file));
  } catch (error) {
    throw usageError(`no key is written: ${(error as Error).message}`);
  }
  note(`${file} written; without it, what it encrypts cannot be restored: keep a copy elsewhere`);
  return exitCodes.ok;
}

/** `meridian backup ls`. */
export async function list({ to, key, output }: StoreChoice): Promise<ExitCode> {
  const found = await backupsIn(await openLocation(to, key));
  if (output === "json") await printJson({ backups: found.map(jsonOf) });
  else {
    const rows = found.map((manifest) => {
      const { id, path, isWhole, untilMs, segments } = manifest;
      return [id, path, isWhole ? "yes" : "no", new Date(untilMs).toISOString(), segments.length];
    });
    await print(table(["BACKUP", "PATH", "WHOLE", "UNTIL", "FILES"], rows));
  }
  return exitCodes.ok;
}

/** `meridian backup verify`: reads a backup back. Exits with 8 if it is damaged or incomplete. */
export async function verify(id: string | undefined, choice: StoreChoice): Promise<ExitCode> {
  const { verifyBackup } = await import("@meridian/backup");
  const store = await openLocation(choice.to, choice.key);
  const manifest = await findBackup(store, id);
  const damages = await verifyBackup(store, manifest);
  const isSound = damages.length === 0 && manifest.isWhole;
  if (choice.output === "json") {
    await printJson({ id: manifest.id, whole: manifest.isWhole, damages });
  } else if (isSound) {
    await print(`${manifest.id} is sound: ${counted(manifest.segments.length, "file")} read\n`);
  } else {
    for (const damage of damages) await print(`${inWords(damage)}\n`);
    if (!manifest.isWhole) await print(`${manifest.id}: the snapshot was interrupted\n`);
  }
  return isSound ? exitCodes.ok : exitCodes.partial;
}

/** `meridian backup restore`: writes what a backup holds into a running platform. */
export async function restore(id: string | undefined, choice: RestoreChoice): Promise<ExitCode> {
  const { stateAt } = await import("@meridian/backup");
  const store = await openLocation(choice.to, choice.key);
  const moment = momentOf(choice.at);
  const manifest = await findBackup(store, id, moment);
  const { nodes, damages, atMs } = await stateAt(store, manifest, moment);
  const isSound = damages.length === 0 && manifest.isWhole;
  if (!isSound && choice.partial !== true) {
    const why =
      damages.length === 0 ? "its snapshot was interrupted" : damages.map(inWords).join("; ");
    const message = `${manifest.id} is not whole: ${why}. --partial restores what can be read`;
    throw new CommandError(exitCodes.partial, "CORRUPT", message);
  }
  const { path = "/" } = choice;
  const chosen = [...nodes.values()].filter((node) => isBelow(node.path, path));
  if (chosen.length === 0) throw usageError(`${manifest.id} holds nothing at or below ${path}`);
  const result = await withMeridian(choice, (meridian) =>
    restoreGuarded(meridian, chosen, (done) => note(`${done} of ${chosen.length} nodes`)),
  );
  const at = new Date(atMs).toISOString();
  if (choice.output === "json") await printJson({ id: manifest.id, at, ...result });
  else {
    const { created, changed, unchanged, skipped } = result;
    await print(
      `as of ${at}: ${created} created, ${changed} changed, ${unchanged} unchanged, ` +
        `${skipped} of ended sessions left out\n`,
    );
    for (const refusal of result.refused) note(`${refusal.path}: ${refusal.reason}`);
  }
  return isSound && result.refused.length === 0 ? exitCodes.ok : exitCodes.partial;
}

function isBelow(path: string, prefix: string): boolean {
  return prefix === "/" || path === prefix || path.startsWith(`${prefix}/`);
}

function inWords({ file, reason }: Damage): string {
  return `${file} is ${reason}`;
}

/** A backup in JSON output. */
export function jsonOf(manifest: Manifest): object {
  const { id, path, region, isWhole, startedMs, untilMs, segments } = manifest;
  return {
    id,
    path,
    region,
    whole: isWhole,
    started: new Date(startedMs).toISOString(),
    until: new Date(untilMs).toISOString(),
    files: segments.length,
  };
}
