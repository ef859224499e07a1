import { setTimeout as sleep } from "node:timers/promises";

import { fleetHealth, type FleetStatus } from "@meridian/admin";
import { hasCode, InputError } from "@meridian/input";

import type { FleetAccess } from "../access.ts";
import { FleetError } from "../fleet-error.ts";
import { noteEvent } from "../checks.ts";
import { GamedayLoad, type LoadOptions, type LoadResult } from "./load.ts";
import { namesOf, withNames } from "./names.ts";
import { PlatformStage, type StageOptions } from "./platform-stage.ts";
import { type DoneStep, play } from "./play.ts";
import type { Scenario } from "./scenario.ts";
import { abortReason, brokenPromises } from "./verdict.ts";

/** Options for `runGameday`. */
export interface GamedayOptions extends StageOptions, LoadOptions {
  /** Called before the first step. `abort` skips the remaining steps and heals the platform. */
  onStart(abort: (reason: string) => void): void;
}

/** The outcome of a game day. */
export interface GamedayResult extends LoadResult {
  readonly title: string;
  readonly steps: readonly DoneStep[];
  /** Failed steps, and violated guarantees and goals; empty if all went well. */
  readonly broken: readonly string[];
}

/** Interval at which the abort conditions are checked. */
const watchMs = 500;
/** Timeout for the platform to become healthy before the run. */
const wholeMsMax = 30_000;
/** Interval at which the fleet's status is polled. */
const fleetMs = 2_000;

/**
 * Runs a scenario on a platform under load, heals the platform, and checks what clients observed.
 * `name` identifies the scenario in messages.
 * @throws {InputError} if the scenario does not suit the platform.
 * @throws {FleetError} NOT_WHOLE if the platform is unhealthy; IN_USE if another game day is
 *   running.
 */
export async function runGameday(
  access: FleetAccess,
  name: string,
  read: Scenario,
  options: GamedayOptions,
): Promise<GamedayResult> {
  if (options.control === undefined) checkGuard(name, read);
  const fleet = await wholeFleet(access);
  const names = namesOf(fleet);
  const scenario = withNames(read, names);
  const load = await GamedayLoad.start(access, scenario, options);
  const abort = new AbortController();
  const end = (reason: string): void => {
    abort.abort(new FleetError("ABORTED", `aborted: ${reason}`));
  };
  options.onStart(end);
  const startedAtMs = Date.now();
  const stopWatching = watch(access, scenario, load, end);
  const stage = new PlatformStage(access, options, names);
  const { steps, failures } = await play(scenario, stage, abort.signal);
  stopWatching();
  const found = await load.finish();
  const broken = [...failures, ...brokenPromises(scenario.goals, found.writes, found.score)];
  const result = { title: scenario.title, steps, ...found, broken };
  // Best effort: the result is valid even if no node records the event.
  await tellPlatform(access, result, startedAtMs).catch(() => {});
  return result;
}

/** Faults that only a local platform can inject. */
const localActions = ["kill", "restart", "partition", "delay", "heal"] as const;

function checkGuard(name: string, { guard, steps, end }: Scenario): void {
  if (guard === undefined) {
    throw new InputError(
      `${name} runs only on a local platform started by \`meridian dev\`; ` +
        "on other platforms it requires a `guard` that lists the `regions` it may disrupt",
    );
  }
  const action = localActions.find((each) => {
    return [...steps, ...end].some((step) => step[each] !== undefined);
  });
  if (action === undefined) return;
  throw new InputError(
    `${name}: \`${action}\` requires a local platform; use \`run\` with a command`,
  );
}

/** Waits for a healthy fleet. It may still be starting, or recovering from an earlier run. */
async function wholeFleet(access: FleetAccess): Promise<FleetStatus> {
  const endMs = performance.now() + wholeMsMax;
  for (;;) {
    const isLast = performance.now() > endMs;
    const fleet = await access.look().catch((error: unknown) => {
      if (isLast || !hasCode(error, "REGION_UNAVAILABLE")) throw error;
      return undefined;
    });
    const problem =
      fleet === undefined
        ? "no node is responding"
        : fleetHealth(fleet).findings.find(({ kind }) => kind !== "backup")?.text;
    if (problem === undefined && fleet !== undefined) return fleet;
    if (isLast) {
      const message = `a game day requires a healthy platform, but ${problem}`;
      throw new FleetError("NOT_WHOLE", message);
    }
    await sleep(watchMs);
  }
}

/**
 * Monitors the abort conditions and the guard, and calls `end` on a breach. Returns a stop
 * function.
 */
function watch(
  access: FleetAccess,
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
    const fleet = await access.look().catch(() => undefined);
    isLooking = false;
    if (fleet === undefined) return;
    load.noteFleet(fleet);
    const harmed = fleet.nodes.find(({ status, region }) => {
      return status === undefined && guard !== undefined && !guard.regions.includes(region);
    });
    if (harmed !== undefined) end(`${harmed.node} in ${harmed.region} is not responding`);
  };
  const fleetTimer = setInterval(() => void look(), fleetMs);
  return () => {
    clearInterval(timer);
    clearInterval(fleetTimer);
  };
}

/** Records the game day as a platform event, which marks its faults as deliberate. */
async function tellPlatform(
  access: FleetAccess,
  { title, broken }: { readonly title: string; readonly broken: readonly string[] },
  fromMs: number,
): Promise<void> {
  const topology = await access.knownNodes();
  const isGood = broken.length === 0;
  await noteEvent(access, topology, {
    kind: "note",
    level: isGood ? "info" : "warning",
    text: `game day: ${title}`,
    cause: isGood ? "all guarantees held" : (broken[0] ?? ""),
    fromMs,
    toMs: Date.now(),
  });
}
