import type { PlatformCalls } from "@meridian/transport";
import type { IInspectResponse } from "@meridian/wire";

import type { Output } from "../command/options.ts";
import { findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { withChannel } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";

/**
 * Deadline for a fault to take effect. For a restart, this includes waiting for the process's nodes
 * to start.
 */
const deadlineMs = 30_000;
/** Delay before reporting that a restart is still in progress. */
const noticeDelayMs = 3_000;

/** Implements `meridian chaos kill`. */
export async function kill(
  choice: PlatformChoice,
  target: string,
  output: Output,
): Promise<ExitCode> {
  return act(
    choice,
    output,
    (platform) => platform.kill({ target }, { deadlineMs }),
    (after) => {
      return touched(after, target).map(({ name, region, nodes }) => {
        const what = nodes.length === 0 ? `the backend of ${region}` : `hosts ${nodes.join(", ")}`;
        return `killed ${name} (${what})`;
      });
    },
  );
}

/** Implements `meridian chaos restart`. */
export async function restart(
  choice: PlatformChoice,
  target: string,
  output: Output,
): Promise<ExitCode> {
  return act(
    choice,
    output,
    async (platform) => {
      const goesOn = `${target} is still starting; check its progress with \`meridian status\``;
      const timer = setTimeout(() => note(`waiting for ${target} to start`), noticeDelayMs);
      try {
        return await platform.restart({ target }, { deadlineMs });
      } catch (error) {
        if ((error as { code?: unknown }).code !== "DEADLINE") throw error;
        throw new CommandError(exitCodes.unavailable, "DEADLINE", goesOn, { cause: error });
      } finally {
        clearTimeout(timer);
      }
    },
    (after) => {
      return touched(after, target).map(({ name, pid }) => {
        return pid === 0
          ? `${name} exited again; see its log`
          : `${name} is running (process ${pid})`;
      });
    },
  );
}

/** Implements `meridian chaos partition`. */
export async function partition(
  choice: PlatformChoice,
  region: string,
  options: { readonly from?: string; readonly oneWay?: true },
  output: Output,
): Promise<ExitCode> {
  const request = { region, from: options.from ?? "", oneWay: options.oneWay ?? false };
  return act(choice, output, (platform) => platform.partition(request, { deadlineMs }), cutLines);
}

/** Implements `meridian chaos heal`. */
export async function heal(
  choice: PlatformChoice,
  region: string | undefined,
  output: Output,
): Promise<ExitCode> {
  const request = { region: region ?? "" };
  return act(choice, output, (platform) => platform.heal(request, { deadlineMs }), cutLines);
}

/** Implements `meridian chaos delay`. */
export async function delay(
  choice: PlatformChoice,
  region: string,
  options: { readonly to?: string; readonly ms: number },
  output: Output,
): Promise<ExitCode> {
  const request = { region, to: options.to ?? "", delayMs: options.ms };
  return act(
    choice,
    output,
    (platform) => platform.delay(request, { deadlineMs }),
    (after) =>
      after.links
        .filter(
          ({ from, to }) => from === region && (options.to === undefined || to === options.to),
        )
        .map(({ from, to, delayMs }) => `${from} → ${to}: ${delayMs} ms one way`),
  );
}

/** Implements `meridian chaos show`. */
export async function show(choice: PlatformChoice, output: Output): Promise<ExitCode> {
  const state = await onPlatform(choice, (platform) => platform.inspect({ deadlineMs }));
  if (output === "json") await printJson(state);
  else {
    const processes = state.processes.map(({ name, region, pid, nodes }) => {
      return [name, region, pid === 0 ? "down" : pid, nodes.join(" ")];
    });
    await print(table(["PROCESS", "REGION", "PID", "NODES"], processes));
    const links = state.links.map(({ from, to, delayMs, cut, bytes }) => {
      return [from, to, delayMs, cut ? "cut" : "", bytes];
    });
    await print("\n");
    await print(table(["FROM", "TO", "ONE WAY MS", "", "BYTES"], links));
  }
  return exitCodes.ok;
}

async function act(
  choice: PlatformChoice,
  output: Output,
  work: (platform: PlatformCalls) => Promise<IInspectResponse>,
  tell: (after: IInspectResponse) => readonly string[],
): Promise<ExitCode> {
  const after = await onPlatform(choice, work);
  if (output === "json") await printJson(after);
  else await print(`${tell(after).join("\n")}\n`);
  return exitCodes.ok;
}

/**
 * Calls the control service of a local platform.
 * @throws {CommandError} a usage error if the platform is not local.
 */
export async function onPlatform<T>(
  choice: PlatformChoice,
  work: (platform: PlatformCalls) => Promise<T>,
): Promise<T> {
  const { topology } = findPlatform(choice);
  const control = topology?.control;
  if (control === undefined) {
    throw usageError(
      "fault injection requires a local platform started by `meridian dev`; " +
        "pass the topology.yaml in its data directory with --topology",
    );
  }
  return withChannel(control, async ({ platform }) => {
    try {
      return await work(platform);
    } catch (error) {
      if ((error as { code?: unknown }).code !== "REGION_UNAVAILABLE") throw error;
      const message = `no local platform is responding at ${control}; is \`meridian dev\` running?`;
      throw new CommandError(exitCodes.unavailable, "REGION_UNAVAILABLE", message, {
        cause: error,
      });
    }
  });
}

function touched({ processes }: IInspectResponse, target: string): IInspectResponse["processes"] {
  return processes.filter(
    ({ name, region, nodes }) => name === target || region === target || nodes.includes(target),
  );
}

/** Describes the current partitions between regions. */
export function cutLines({ links }: Pick<IInspectResponse, "links">): readonly string[] {
  if (links.length === 0) return ["cannot partition a platform with only one region"];
  const cuts = links.filter(({ cut }) => cut);
  if (cuts.length === 0) return ["no region is cut off"];
  const alone = [...new Set(links.map(({ from }) => from))].filter((region) => {
    return links.every(({ from, to, cut }) => cut || (from !== region && to !== region));
  });
  const both = (a: string, b: string): boolean =>
    cuts.some(({ from, to }) => from === b && to === a);
  const single = cuts.filter(({ from, to }) => !alone.includes(from) && !alone.includes(to));
  return [
    ...alone.map((region) => `${region} is cut off from all other regions`),
    ...single.flatMap(({ from, to }) => {
      if (!both(from, to)) return [`${from} → ${to} is cut, ${to} → ${from} is not`];
      return from < to ? [`${from} ↔ ${to} is cut`] : [];
    }),
  ];
}
