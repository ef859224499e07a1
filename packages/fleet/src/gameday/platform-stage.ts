import { setTimeout as sleep } from "node:timers/promises";

import { fleetHealth, type FleetStatus } from "@meridian/admin";
import { durationText, hasCode } from "@meridian/input";
import type { PlatformCalls } from "@meridian/transport";

import type { FleetAccess } from "../access.ts";
import { FleetError } from "../fleet-error.ts";
import { runCommand } from "../node-command.ts";
import { type Names, spreadGroups } from "./names.ts";
import type { Stage } from "./play.ts";
import type { Step } from "./scenario.ts";

/** Options for `PlatformStage`. */
export interface StageOptions {
  /** Calls the control service of a local platform; undefined for any other platform. */
  readonly control:
    | ((work: (platform: PlatformCalls) => Promise<unknown>) => Promise<unknown>)
    | undefined;
  /** Environment of the steps' shell commands. */
  readonly environment: NodeJS.ProcessEnv;
  /** Resolves when the operator has completed a manual step. */
  confirm(signal: AbortSignal): Promise<void>;
  /** Called before each step, with its description. */
  onStep(text: string): void;
}

/** Interval at which a condition is polled. */
const lookMs = 500;
/** Timeout for the platform to become healthy after the run. */
const healMsMax = 300_000;

/** Executes the steps of a game day on a running platform. */
export class PlatformStage implements Stage {
  readonly #access: FleetAccess;
  readonly #options: StageOptions;
  readonly #environment: NodeJS.ProcessEnv;

  /** `names` become environment variables of the steps' shell commands. */
  constructor(access: FleetAccess, options: StageOptions, names: Names) {
    this.#access = access;
    this.#options = options;
    this.#environment = { ...options.environment, ...names };
  }

  nowMs(): number {
    return performance.now();
  }

  onStep(text: string): void {
    this.#options.onStep(text);
  }

  async perform(step: Step, signal: AbortSignal): Promise<void> {
    const { wait, person, within } = step;
    if (wait !== undefined) return await sleep(wait, undefined, { signal }).catch(rethrow(signal));
    if (person !== undefined) return await this.#options.confirm(signal).catch(rethrow(signal));
    const late = AbortSignal.timeout(within);
    const limit = AbortSignal.any([signal, late]);
    try {
      await this.#act(step, limit);
    } catch (error) {
      signal.throwIfAborted();
      if (!late.aborted) throw error;
      const message = `timed out after ${durationText(within)}`;
      throw new FleetError("DEADLINE", message, { cause: error });
    }
  }

  async heal(): Promise<void> {
    const options = { deadlineMs: healMsMax };
    await this.#options.control?.(async (platform) => {
      const { processes } = await platform.heal({ region: "" }, options);
      const down = processes.filter(({ pid }) => pid === 0);
      await Promise.all(down.map(({ name }) => platform.restart({ target: name }, options)));
    });
    await this.#until(isWhole, AbortSignal.timeout(healMsMax));
  }

  async #act(step: Step, signal: AbortSignal): Promise<void> {
    const { kill, restart, partition, delay, heal, until, run, succeeds, within } = step;
    const options = { deadlineMs: within };
    const fault = async (work: (platform: PlatformCalls) => Promise<unknown>): Promise<void> => {
      await this.#options.control?.(work);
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
      if (code !== 0) throw new FleetError("FAILED", `exit code ${code}`);
    }
    if (succeeds === undefined) return;
    while ((await this.#shell(succeeds, signal)) !== 0) await sleep(lookMs, undefined, { signal });
  }

  async #until(test: (fleet: FleetStatus) => boolean, signal: AbortSignal): Promise<void> {
    for (;;) {
      signal.throwIfAborted();
      // During a game day, all nodes may be unreachable for a while.
      const fleet = await this.#access.look().catch((error: unknown) => {
        if (!hasCode(error, "REGION_UNAVAILABLE")) throw error;
        return undefined;
      });
      if (fleet !== undefined && test(fleet)) return;
      await sleep(lookMs, undefined, { signal });
    }
  }

  /** Runs a shell command with its output on stderr, keeping stdout for the results. */
  async #shell(command: string, signal: AbortSignal): Promise<number> {
    return (await runCommand(command, { env: this.#environment, signal })).code;
  }
}

/** Whether the global tier (or the first region) and each group that fails over have a leader. */
export function isLed(fleet: FleetStatus): boolean {
  const { clusters, nodes } = fleet;
  const first = clusters["global"] ?? Object.values(clusters)[0];
  return [first, ...spreadGroups(fleet).map((name) => clusters[name])].every((cluster) =>
    nodes.some(({ node, status }) => node === cluster?.leader && status?.state === "leader"),
  );
}

function isWhole(fleet: FleetStatus): boolean {
  return fleetHealth(fleet).findings.every(({ kind }) => kind === "backup");
}

/** Returns a handler that throws the abort reason in place of a generic abort error. */
function rethrow(signal: AbortSignal): (error: unknown) => never {
  return (error) => {
    signal.throwIfAborted();
    throw error;
  };
}
