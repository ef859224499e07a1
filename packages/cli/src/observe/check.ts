import { setTimeout as sleep } from "node:timers/promises";

import type { ConsistencyScore, Coverage, Violation } from "@meridian/admin";
import { startChecks } from "@meridian/fleet";
import { globalCluster, groupsPath } from "@meridian/tree";
import { shell } from "@meridian/zones";

import type { Output } from "../command/options.ts";
import { accessTo } from "../connection/fleet-access.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { interruption } from "../data/interruption.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { checkGroup, directoryOf, lookAtFleet } from "../fleet/fleet.ts";
import { terminalWidth } from "../output/fitting-table.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { section, wrapped } from "../plan/paragraphs.ts";

/** Options for `meridian check`. */
export interface CheckChoice extends PlatformChoice {
  readonly for: number;
  /** The only group that receives writes. */
  readonly cluster?: string;
}

const fleetPeriodMs = 2_000;
const violationsMax = 100;

/** `meridian check`: checks the consistency guarantees. Exits with code 1 if any was violated. */
export async function check(choice: CheckChoice, output: Output): Promise<ExitCode> {
  const violations: Violation[] = [];
  const { cluster } = choice;
  const fleet = await lookAtFleet(choice);
  if (cluster !== undefined && cluster !== globalCluster) {
    checkGroup(fleet, cluster);
    const { zones } = await directoryOf({ zones: fleet.zones });
    if (zones.policyOf(`${groupsPath}/${cluster}`).home !== cluster) {
      throw usageError(
        `${cluster} accepts no writes while no zone is in a group: ` +
          shell`run \`meridian zone put PREFIX --home ${cluster}\` first`,
      );
    }
  }
  const onViolation = (violation: Violation): void => {
    if (violations.length < violationsMax) violations.push(violation);
    if (output === "text") note(`${violation.text}: ${JSON.stringify(violation.evidence)}`);
  };
  // Without a global tier, "global" stands for the owner of the system tables.
  const only = fleet.clusters[cluster ?? ""]?.name;
  const checks = await startChecks(accessTo(choice), onViolation, only);
  checks.noteFleet(fleet);
  const seconds = Math.round(choice.for / 1_000);
  if (output === "text") note(`checking for ${seconds} s; press Ctrl-C to see the results so far`);
  const stopped = interruption();
  const endsAtMs = performance.now() + choice.for;
  while (performance.now() < endsAtMs) {
    const restMs = Math.max(0, Math.min(fleetPeriodMs, endsAtMs - performance.now()));
    if ((await Promise.race([stopped, sleep(restMs)])) !== undefined) break;
    checks.noteFleet(await lookAtFleet(choice));
  }
  const { score, coverage, missing } = checks;
  await checks.close();
  if (output === "json") await printJson({ ...score, ...coverage, violations, missing });
  else await print(textOf(score, coverage, terminalWidth()));
  for (const region of output === "json" ? [] : missing) note(`${region} could not be checked`);
  if (violations.length > 0) return exitCodes.failure;
  return missing.length === 0 && hasSucceeded(coverage) ? exitCodes.ok : exitCodes.partial;
}

/** Whether every cluster that the checks write to was checked, and there is at least one. */
function hasSucceeded({ clusters }: Coverage): boolean {
  const states = new Set(clusters.map(({ state }) => state));
  return states.has("checked") && !states.has("failing");
}

function textOf(
  { score, promises }: ConsistencyScore,
  { clusters, gaps }: Coverage,
  width: number | undefined,
): string {
  const rows = promises.map(({ promise, checked, violated }) => [promise, checked, violated]);
  const names = clusters.flatMap(({ cluster, state }) => (state === "checked" ? cluster : []));
  const scope = `with writes to ${names.join(", ") || "no cluster"}`;
  const all = score === undefined ? "nothing was checked" : `score ${percent(score)} ${scope}`;
  const left = gaps.map(({ what, reason }) => `${what} (${reason})`);
  return [
    table(["PROMISE", "CHECKED", "BROKEN"], rows),
    section("Not checked", left, width),
    wrapped(all, width),
  ]
    .filter(Boolean)
    .join("\n");
}

/** Formats a percentage, rounding down so that only a perfect score shows as 100. */
function percent(share: number): string {
  return `${Math.floor(share * 100_000) / 1_000} %`;
}
