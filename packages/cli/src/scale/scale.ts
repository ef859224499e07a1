import { FleetObserver } from "@meridian/fleet";
import {
  commandActions,
  regionLoads,
  type RegionScale,
  type ScaleCommands,
  type ScalePolicy,
  Scaler,
  usagesOf,
} from "@meridian/fleet/scale";
import { parseAddress, wrongAddress } from "@meridian/input";
import type { MetricsServer } from "@meridian/metrics";

import type { Output } from "../command/options.ts";
import { accessTo } from "../connection/fleet-access.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { interruption, passes } from "../data/interruption.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";

/** Options for `meridian scale`. */
export interface ScaleChoice extends PlatformChoice, ScalePolicy, ScaleCommands {
  /** Poll interval in milliseconds. */
  readonly every: number;
  readonly once?: true;
  /** Address (host:port) on which to serve metrics. */
  readonly listen?: string | undefined;
}

/**
 * `meridian scale`: scales the number of observers in each region to match the read load, until
 * interrupted.
 */
export async function scale(choice: ScaleChoice, output: Output): Promise<ExitCode> {
  const over = new AbortController();
  void interruption().then(() => over.abort());
  const access = accessTo(choice);
  const observer = new FleetObserver(access);
  const onCommand = (node: string, command: string): void => note(`${node}: ${command}`);
  const { reads, delayMs, max, every } = choice;
  const scaler = new Scaler({
    policy: { reads, delayMs, max },
    actions:
      choice.once === true ? undefined : commandActions(access, choice, over.signal, onCommand),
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

function tableOf(regions: readonly RegionScale[]): string {
  const rows = regions.map(({ region, readsPerSecond, delayMs, fixed, extra, wanted }) => {
    return [region, Math.round(readsPerSecond), Math.round(delayMs), fixed, extra.length, wanted];
  });
  return table(["REGION", "READS/S", "DELAY MS", "FIXED", "EXTRA", "WANTED"], rows);
}

async function serve(listen: string, latest: () => readonly RegionScale[]): Promise<MetricsServer> {
  const address = parseAddress(listen);
  if (address === undefined) throw usageError(`--listen must be ${wrongAddress(listen)}`);
  const { serveMetrics } = await import("@meridian/metrics");
  const { guardPort, httpPortRules } = await import("@meridian/transport");
  const gauge = (name: string, help: string, valueOf: (scale: RegionScale) => number) => ({
    name,
    help,
    type: "gauge" as const,
    samples: latest().map((scale) => ({ labels: { region: scale.region }, value: valueOf(scale) })),
  });
  return await serveMetrics(address, {
    readiness: () => ({ isReady: true, problems: [] }),
    guard: (server) => guardPort(server, httpPortRules),
    families: () => [
      gauge(
        "meridian_extra_observers",
        "Number of observers added by the autoscaler.",
        ({ extra }) => {
          return extra.length;
        },
      ),
      gauge(
        "meridian_wanted_observers",
        "Number of additional observers that the current load requires.",
        ({ wanted }) => wanted,
      ),
    ],
  });
}
