import {
  backupsForTenants,
  backupStatus,
  type Clock,
  type Pipeline,
  type ServingNode,
} from "@meridian/serving";
import type { BackupHandlers, Caller } from "@meridian/transport";
import { type BackupReport, isAdministrator, isTenant } from "@meridian/tree";
import { BackupReport as ReportMessage, type IBackupStatus, MeridianError } from "@meridian/wire";
import { commitOwn } from "./own-command.ts";

type Member = Pick<ServingNode, "place" | "tree"> & { readonly clock: Clock };

const limits = {
  periodMsMin: 1_000,
  periodMsMax: 86_400_000,
  locationLengthMax: 1_024,
  /** Longer explanations are cut, since a refusal would hide the fault that they name. */
  textLengthMax: 300,
  bytesMax: 256 * 1024,
  /** How far an agent's clock may be ahead of the member's. */
  aheadMsMax: 10_000,
} as const;

/** The methods by which a cluster learns of its continuous backups, and forgets them. */
export function backupHandlers(member: Member, pipeline: Pipeline): BackupHandlers {
  return {
    async report({ cluster, report: given }, caller) {
      checkCall(member, cluster, caller);
      if (given === undefined) throw new MeridianError("BAD_ARGUMENTS", "report is required");
      const report = keptReport(given, Math.floor(member.clock.wallMs()));
      await commitOwn(member, pipeline, { kind: "report-backup", report }, "the backup's report");
      return {};
    },
    async forget({ cluster, location }, caller) {
      checkCall(member, cluster, caller);
      checkLocation(location);
      await commitOwn(member, pipeline, { kind: "forget-backup", location }, "the deletion");
      return {};
    },
  };
}

/** The backups in a member's status, as a caller may see them. */
export function backupsFor({ tree, clock }: Member, caller: Caller): IBackupStatus | undefined {
  const backups = backupStatus(tree, clock.wallMs());
  return backups && isTenant(caller.identities ?? []) ? backupsForTenants(backups) : backups;
}

/** The port checks roles only if certificates have them, but a bearer token always has a role. */
function checkCall({ place }: Member, cluster: string, { identities = [] }: Caller): void {
  if (identities.length > 0 && !isAdministrator(identities)) {
    const message = `records of backups require the admin role, found ${identities.join(", ")}`;
    throw new MeridianError("PERMISSION_DENIED", message);
  }
  if (cluster === place.cluster) return;
  const remedy = `set cluster to "${place.cluster}", or call a member of the other cluster`;
  throw new MeridianError("BAD_ARGUMENTS", `${place.node} is in ${place.cluster}: ${remedy}`);
}

function checkLocation(location: string): void {
  if (location.length <= limits.locationLengthMax && !/\p{Cc}/u.test(location)) return;
  const rule = `at most ${limits.locationLengthMax} characters, and no control characters`;
  throw new MeridianError("BAD_ARGUMENTS", `a backup location must have ${rule}`);
}

/** Returns a report as the log keeps it. @throws {MeridianError} BAD_ARGUMENTS */
function keptReport(given: BackupReport, nowMs: number): BackupReport {
  checkLocation(given.location);
  const zones = given.zones.map((zone) => {
    return { ...zone, untilMs: Math.min(zone.untilMs, nowMs), lack: lineOf(zone.lack) };
  });
  const report = { ...given, fault: lineOf(given.fault), zones };
  const fault = faultOf(report) ?? faultOfClock(given, nowMs);
  if (fault !== undefined) throw new MeridianError("BAD_ARGUMENTS", fault);
  return report;
}

function faultOf(report: BackupReport): string | undefined {
  const { location, path, periodMs, zones, encryption = "" } = report;
  if (location === "") return "a report must name its backup location";
  if (!["on", "off", ""].includes(encryption)) return 'encryption must be "on", "off" or empty';
  if (periodMs < limits.periodMsMin || periodMs > limits.periodMsMax)
    return `the period of a backup's reports must be from 1 s to 24 h; found ${periodMs} ms`;
  if (ReportMessage.encode(report).byteLength > limits.bytesMax)
    return `a report may have at most ${limits.bytesMax} bytes: back up subtrees separately`;
  const paths = [path, ...zones.map(({ prefix }) => prefix)];
  const isValid = paths.every((it) => it.startsWith("/") && !/\p{Cc}/u.test(it));
  return isValid ? undefined : "the path and the prefixes of a report must be absolute paths";
}

/** A moment in the future would keep a dead agent's backup current. */
function faultOfClock({ zones }: BackupReport, nowMs: number): string | undefined {
  const aheadMs = zones.reduce((most, { untilMs }) => Math.max(most, untilMs - nowMs), 0);
  if (aheadMs <= limits.aheadMsMax) return undefined;
  const seconds = Math.round(aheadMs / 1_000);
  return `the report has a moment ${seconds} s in the future: check the clock of the agent`;
}

/** Makes a text fit one line of `status`. A cut by code points splits no surrogate pair. */
function lineOf(text: string): string {
  const start = Array.from(text.slice(0, 2 * limits.textLengthMax)).slice(0, limits.textLengthMax);
  return start.join("").replaceAll(/\p{Cc}+/gu, " ");
}
