import { setTimeout as sleep } from "node:timers/promises";

import type { FleetStatus } from "@meridian/admin";

import type { Output } from "../command/options.ts";
import { findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import { interruption } from "../data/interruption.ts";
import { CommandError, hasCode, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { knownNodes, lookAtFleet } from "../fleet/fleet.ts";
import { noteEvent } from "../observe/checks.ts";
import { note, print, printJson } from "../output/print.ts";
import { GamedayLoad } from "./load.ts";
import { namesOf, withNames } from "./names.ts";
import { PlatformStage } from "./platform-stage.ts";
import { play } from "./play.ts";
import { resultText } from "./result-text.ts";
import { parseScenario, type Scenario } from "./scenario.ts";
import { scenarioText } from "./shipped.ts";
import { abortReason, brokenPromises } from "./verdict.ts";

/** Interval at which the abort conditions are checked. */
const watchMs = 500;
/** Timeout for the platform to become healthy before the run. */
const wholeMsMax = 30_000;
/** Interval at which the fleet's status is polled. */
const fleetMs = 2_000;

/** `meridian gameday run`. Exits with 1 if a guarantee or goal is violated, or a step fails. */
export async function run(
  name: string,
  { output, ...choice }: PlatformChoice & { readonly output: Output },
): Promise<ExitCode> {
  const read = parseScenario(name, scenarioText(name));
  const isLocal = findPlatform(choice).topology?.control !== undefined;
  if (!isLocal) checkGuard(name, read);
  const fleet = await wholeFleet(choice);
  const names = namesOf(fleet);
  const scenario = withNames(read, names);
  const load = await GamedayLoad.start(choice, scenario);
  const abort = new AbortController();
  const end = (reason: string): void => {
    abort.abort(new CommandError(exitCodes.failure, "ABORTED", `aborted: ${reason}`));
  };
  void interruption().then((signal) => end(signal));
  const startedAtMs = Date.now();
  const stopWatching = watch(choice, scenario, load, end);
  const stage = new PlatformStage(choice, isLocal, names);
  const { steps, failures } = await play(scenario, stage, abort.signal);
  stopWatching();
  const found = await load.finish();
  const broken = [...failures, ...brokenPromises(scenario.goals, found.writes, found.score)];
  const result = { title: scenario.title, steps, ...found, broken };
  // Best effort: the result is valid even if no node records the event.
  await tellPlatform(choice, result, startedAtMs).catch(() => {});
  if (output === "json") {
    const { score, ...rest } = result;
    await printJson({ ...rest, promises: score.promises, load: found.load ?? null });
  } else await print(resultText(result));
  if (output === "text") for (const sentence of broken) note(sentence);
  return broken.length === 0 ? exitCodes.ok : exitCodes.failure;
}

/** Faults that only a local platform can inject. */
const localActions = ["kill", "restart", "partition", "delay", "heal"] as const;

function checkGuard(name: string, { guard, steps, end }: Scenario): void {
  if (guard === undefined) {
    throw usageError(
      `${name} runs on a local platform only (one that \`meridian dev\` started); for others it ` +
        "needs a `guard` with the `regions` that it may harm",
    );
  }
  const action = localActions.find((each) => {
    return [...steps, ...end].some((step) => step[each] !== undefined);
  });
  if (action === undefined) return;
  throw usageError(`${name}: only a local platform has \`${action}\`; use \`run\` with a command`);
}

/** Waits for a healthy fleet. It may still be starting, or recovering from an earlier run. */
async function wholeFleet(choice: PlatformChoice): Promise<FleetStatus> {
  const { fleetProblems } = await import("@meridian/admin");
  const endMs = performance.now() + wholeMsMax;
  for (;;) {
    const isLast = performance.now() > endMs;
    const fleet = await lookAtFleet(choice).catch((error: unknown) => {
      if (isLast || !hasCode(error, "REGION_UNAVAILABLE")) throw error;
      return undefined;
    });
    const [problem] = fleet === undefined ? ["no node answers"] : fleetProblems(fleet);
    if (problem === undefined && fleet !== undefined) return fleet;
    if (isLast) {
      const message = `a game day begins when nothing is wrong, but ${problem}`;
      throw new CommandError(exitCodes.unavailable, "NOT_WHOLE", message);
    }
    await sleep(watchMs);
  }
}

/**
 * Monitors the abort conditions and the guard, calling `end` on a breach. Returns a stop function.
 */
function watch(
  choice: PlatformChoice,
  { abort, guard }: Scenario,
  load: GamedayLoad,
  end: (reason: string) => void,
): () => void {
  const startMs = performance.now();
  const timer = setInterval(() => {
    const reason = abortReason(abort, load.ledgers, { startMs, nowMs: performance.now() });
    if (reason !== undefined) end(reason);
  }, watchMs);
  let isLooking = false;
  const look = async (): Promise<void> => {
    if (isLooking) return;
    isLooking = true;
    const fleet = await lookAtFleet(choice).catch(() => undefined);
    isLooking = false;
    if (fleet === undefined) return;
    load.noteFleet(fleet);
    const harmed = fleet.nodes.find(({ status, region }) => {
      return status === undefined && guard !== undefined && !guard.regions.includes(region);
    });
    if (harmed !== undefined) end(`${harmed.node} in ${harmed.region} does not answer`);
  };
  const fleetTimer = setInterval(() => void look(), fleetMs);
  return () => {
    clearInterval(timer);
    clearInterval(fleetTimer);
  };
}

/** Records the game day as a platform event, so that its faults are known to be deliberate. */
async function tellPlatform(
  choice: PlatformChoice,
  { title, broken }: { readonly title: string; readonly broken: readonly string[] },
  fromMs: number,
): Promise<void> {
  const topology = await knownNodes(choice);
  const isGood = broken.length === 0;
  await noteEvent(topology, {
    kind: "note",
    level: isGood ? "info" : "warning",
    text: `game day: ${title}`,
    cause: isGood ? "all promises kept" : (broken[0] ?? ""),
    fromMs,
    toMs: Date.now(),
  });
}
