import { createInterface } from "node:readline/promises";
import { setTimeout as sleep } from "node:timers/promises";

import type { FleetStatus } from "@meridian/admin";
import { durationText } from "@meridian/input";
import type { PlatformCalls } from "@meridian/transport";

import { onPlatform } from "../chaos/chaos.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { runCommand } from "../deployment/node-command.ts";
import { CommandError, hasCode } from "../failure/command-error.ts";
import { exitCodes } from "../failure/exit-code.ts";
import { lookAtFleet } from "../fleet/fleet.ts";
import { note } from "../output/print.ts";
import type { Names } from "./names.ts";
import type { Stage } from "./play.ts";
import type { Step } from "./scenario.ts";

/** Interval at which a condition is polled. */
const lookMs = 500;
/** Timeout for the platform to become healthy after the run. */
const healMsMax = 300_000;

/** Executes the steps of a game day on a running platform. */
export class PlatformStage implements Stage {
  readonly #choice: PlatformChoice;
  readonly #isLocal: boolean;
  readonly #environment: NodeJS.ProcessEnv;

  /** `names` become environment variables of the steps' shell commands. */
  constructor(choice: PlatformChoice, isLocal: boolean, names: Names) {
    this.#choice = choice;
    this.#isLocal = isLocal;
    const { topology } = choice;
    const place = topology === undefined ? {} : { MERIDIAN_TOPOLOGY: topology };
    this.#environment = { ...process.env, ...place, ...names };
  }

  nowMs(): number {
    return performance.now();
  }

  onStep(text: string): void {
    note(text);
  }

  async perform(step: Step, signal: AbortSignal): Promise<void> {
    const { wait, person, within } = step;
    if (wait !== undefined) return await sleep(wait, undefined, { signal }).catch(rethrow(signal));
    if (person !== undefined) return await confirmed(signal);
    const late = AbortSignal.timeout(within);
    const limit = AbortSignal.any([signal, late]);
    try {
      await this.#act(step, limit);
    } catch (error) {
      signal.throwIfAborted();
      if (!late.aborted) throw error;
      const message = `not done within ${durationText(within)}`;
      throw new CommandError(exitCodes.unavailable, "DEADLINE", message, { cause: error });
    }
  }

  async heal(): Promise<void> {
    if (this.#isLocal) {
      const options = { deadlineMs: healMsMax };
      await onPlatform(this.#choice, async (platform) => {
        const { processes } = await platform.heal({ region: "" }, options);
        const down = processes.filter(({ pid }) => pid === 0);
        await Promise.all(down.map(({ name }) => platform.restart({ target: name }, options)));
      });
    }
    await this.#until(isWhole, AbortSignal.timeout(healMsMax));
  }

  async #act(step: Step, signal: AbortSignal): Promise<void> {
    const { kill, restart, partition, delay, heal, until, run, succeeds, within } = step;
    const options = { deadlineMs: within };
    const fault = async (work: (platform: PlatformCalls) => Promise<unknown>): Promise<void> => {
      await onPlatform(this.#choice, work);
    };
    if (kill !== undefined) await fault((it) => it.kill({ target: kill }, options));
    if (restart !== undefined) await fault((it) => it.restart({ target: restart }, options));
    if (partition !== undefined) {
      const { region, from = "", oneWay = false } = partition;
      await fault((it) => it.partition({ region, from, oneWay }, options));
    }
    if (delay !== undefined) {
      const { region, to = "", by: delayMs } = delay;
      await fault((it) => it.delay({ region, to, delayMs }, options));
    }
    if (heal !== undefined) {
      await fault((it) => it.heal({ region: heal === "all" ? "" : heal }, options));
    }
    if (until !== undefined) await this.#until(until === "led" ? isLed : isWhole, signal);
    if (run !== undefined) {
      const code = await this.#shell(run, signal);
      if (code !== 0) throw new CommandError(exitCodes.failure, "FAILED", `exit code ${code}`);
    }
    if (succeeds === undefined) return;
    while ((await this.#shell(succeeds, signal)) !== 0) await sleep(lookMs, undefined, { signal });
  }

  async #until(
    test: (fleet: FleetStatus) => Promise<boolean> | boolean,
    signal: AbortSignal,
  ): Promise<void> {
    for (;;) {
      signal.throwIfAborted();
      // During a game day, all nodes may be unreachable for a while.
      const fleet = await lookAtFleet(this.#choice).catch((error: unknown) => {
        if (!hasCode(error, "REGION_UNAVAILABLE")) throw error;
        return undefined;
      });
      if (fleet !== undefined && (await test(fleet))) return;
      await sleep(lookMs, undefined, { signal });
    }
  }

  /** Runs a shell command with its output on stderr, keeping stdout for the results. */
  async #shell(command: string, signal: AbortSignal): Promise<number> {
    return (await runCommand(command, { env: this.#environment, signal })).code;
  }
}

/** Whether the first cluster (the global tier, if there is one) has a reachable leader. */
function isLed({ clusters, nodes }: FleetStatus): boolean {
  const [cluster] = Object.values(clusters);
  return nodes.some(({ node, status }) => node === cluster?.leader && status?.state === "leader");
}

async function isWhole(fleet: FleetStatus): Promise<boolean> {
  const { fleetProblems } = await import("@meridian/admin");
  return fleetProblems(fleet).length === 0;
}

/** Waits for the operator to press Enter. Returns at once without a terminal. */
async function confirmed(signal: AbortSignal): Promise<void> {
  if (process.stdin.isTTY !== true) return;
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  try {
    await terminal.question("Press Enter to go on. ", { signal });
  } catch (error) {
    rethrow(signal)(error);
  } finally {
    terminal.close();
  }
}

/** Returns a handler that throws the signal's reason in place of a generic abort error. */
function rethrow(signal: AbortSignal): (error: unknown) => never {
  return (error) => {
    signal.throwIfAborted();
    throw error;
  };
}
