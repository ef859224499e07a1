import type { FleetStatus } from "@meridian/admin";
import { parseAddress, wrongAddress } from "@meridian/input";
import type { MetricsServer } from "@meridian/metrics";

import type { Output } from "../command/options.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { FleetObserver } from "../dashboard/fleet-observer.ts";
import { interruption, passes } from "../data/interruption.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { commandActions, type ScaleCommands } from "./command-actions.ts";
import type { ScalePolicy } from "./policy.ts";
import { regionLoads, type Usages } from "./region-loads.ts";
import { type RegionScale, Scaler } from "./scaler.ts";

/** Options of `meridian scale`. */
export interface ScaleChoice extends PlatformChoice, ScalePolicy, ScaleCommands {
  /** Poll interval in milliseconds. */
  readonly every: number;
  readonly once?: true;
  /** host:port for metrics. */
  readonly listen?: string | undefined;
}

const answerMsMax = 2_000;

/** `meridian scale`: autoscales each region's observers to its read load, until interrupted. */
export async function scale(choice: ScaleChoice, output: Output): Promise<ExitCode> {
  const over = new AbortController();
  void interruption().then(() => over.abort());
  const observer = new FleetObserver(choice);
  const { reads, delayMs, max, every } = choice;
  const scaler = new Scaler({
    policy: { reads, delayMs, max },
    actions: choice.once === true ? undefined : commandActions(choice, over.signal),
    nowMs: () => performance.now(),
    onChange: note,
  });
  let latest: readonly RegionScale[] = [];
  let told = "";
  const server = choice.listen === undefined ? undefined : await serve(choice.listen, () => latest);
  if (server !== undefined) note(`metrics are served at http://${server.address}/metrics`);
  try {
    let before = await usagesOf(observer, await observer.look());
    while (await passes(every, over.signal)) {
      const fleet = await observer.look();
      const after = await usagesOf(observer, fleet);
      latest = await scaler.look(regionLoads(fleet, before, after));
      before = after;
      if (output === "json") await printJson({ regions: latest });
      else {
        const numbers = latest.map(({ region, extra, wanted }) => [region, extra, wanted]).join();
        if (numbers !== told) await print(tableOf(latest));
        told = numbers;
      }
      if (choice.once === true) break;
    }
    return exitCodes.ok;
  } finally {
    observer.close();
    await server?.close();
  }
}

/** Fetches the usage of every regional node, omitting those that do not respond. */
async function usagesOf(observer: FleetObserver, { nodes }: FleetStatus): Promise<Usages> {
  const members = nodes.filter(({ role, status }) => {
    return status !== undefined && role.startsWith("regional-");
  });
  const answers = await Promise.all(
    members.map(async ({ node }) => {
      try {
        const channel = await observer.channelTo(node);
        return [[node, await channel.usage({ deadlineMs: answerMsMax })] as const];
      } catch {
        return [];
      }
    }),
  );
  return new Map(answers.flat());
}

function tableOf(regions: readonly RegionScale[]): string {
  const rows = regions.map(({ region, readsPerSecond, delayMs, fixed, extra, wanted }) => {
    return [region, Math.round(readsPerSecond), Math.round(delayMs), fixed, extra.length, wanted];
  });
  return table(["REGION", "READS/S", "DELAY MS", "FIXED", "EXTRA", "WANTED"], rows);
}

async function serve(listen: string, latest: () => readonly RegionScale[]): Promise<MetricsServer> {
  const address = parseAddress(listen);
  if (address === undefined) throw usageError(`--listen is ${wrongAddress(listen)}`);
  const { serveMetrics } = await import("@meridian/metrics");
  const gauge = (name: string, help: string, valueOf: (scale: RegionScale) => number) => ({
    name,
    help,
    type: "gauge" as const,
    samples: latest().map((scale) => ({ labels: { region: scale.region }, value: valueOf(scale) })),
  });
  return await serveMetrics(address, {
    ready: true,
    families: () => [
      gauge("meridian_extra_observers", "Observers that were added for the load", ({ extra }) => {
        return extra.length;
      }),
      gauge("meridian_wanted_observers", "Observers that the load needs", ({ wanted }) => wanted),
    ],
  });
}
