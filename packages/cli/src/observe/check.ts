import { setTimeout as sleep } from "node:timers/promises";

import type { ConsistencyScore, Violation } from "@meridian/admin";
import { startChecks } from "@meridian/fleet";
import { globalCluster, groupsPath } from "@meridian/tree";

import type { Output } from "../command/options.ts";
import { accessTo } from "../connection/fleet-access.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { interruption } from "../data/interruption.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { checkGroup, directoryOf, lookAtFleet } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";

/** Options for `meridian check`. */
export interface CheckChoice extends PlatformChoice {
  readonly for: number;
  /** The group that receives the writes. Defaults to the global tier. */
  readonly cluster?: string;
}

const fleetPeriodMs = 2_000;
const violationsMax = 100;

/** `meridian check`: checks the consistency guarantees. Exits with code 1 if any was violated. */
export async function check(choice: CheckChoice, output: Output): Promise<ExitCode> {
  const violations: Violation[] = [];
  const { cluster = globalCluster } = choice;
  const records = cluster === globalCluster ? undefined : `${groupsPath}/${cluster}`;
  if (records !== undefined) {
    const fleet = await lookAtFleet(choice);
    checkGroup(fleet, cluster);
    const { zones } = await directoryOf({ zones: fleet.zones });
    if (zones.policyOf(records).home !== cluster) {
      throw usageError(
        `${cluster} accepts no writes while no zone is in a group: ` +
          `run \`meridian zone put PREFIX --home ${cluster}\` first`,
      );
    }
  }
  const onViolation = (violation: Violation): void => {
    if (violations.length < violationsMax) violations.push(violation);
    if (output === "text") note(`${violation.text}: ${JSON.stringify(violation.evidence)}`);
  };
  const checks = await startChecks(accessTo(choice), onViolation, records);
  const seconds = Math.round(choice.for / 1_000);
  if (output === "text")
    note(`checking for ${seconds} s; press Ctrl-C to stop early and see the results so far`);
  const stopped = interruption();
  const endsAtMs = performance.now() + choice.for;
  while (performance.now() < endsAtMs) {
    checks.noteFleet(await lookAtFleet(choice));
    const restMs = Math.max(0, Math.min(fleetPeriodMs, endsAtMs - performance.now()));
    if ((await Promise.race([stopped, sleep(restMs)])) !== undefined) break;
  }
  const { score, missing } = checks;
  await checks.close();
  if (output === "json") await printJson({ ...score, violations, missing });
  else await print(textOf(score));
  for (const region of output === "json" ? [] : missing) note(`${region} could not be checked`);
  if (violations.length > 0) return exitCodes.failure;
  return missing.length === 0 && score.score !== undefined ? exitCodes.ok : exitCodes.partial;
}

function textOf({ score, promises }: ConsistencyScore): string {
  const rows = promises.map(({ promise, checked, violated }) => [promise, checked, violated]);
  const all = score === undefined ? "nothing was checked" : `score ${percent(score)}`;
  return `${table(["PROMISE", "CHECKED", "BROKEN"], rows)}\n${all}\n`;
}

/** Formats a percentage, rounding down so that only a perfect score shows as 100. */
function percent(share: number): string {
  return `${Math.floor(share * 100_000) / 1_000} %`;
}
