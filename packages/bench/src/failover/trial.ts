import { setTimeout as sleep } from "node:timers/promises";

import type { Column, Deployment, Ground } from "../regions/deployment.ts";
import { links, sites, worldVoters } from "../regions/geography.ts";
import { all, type Durations } from "../regions/measurement.ts";
import { Testbed, type TestbedOptions } from "../regions/testbed.ts";
import { machineMs } from "../waiting.ts";
import { PacketNetwork } from "../wan/packet-network.ts";
import { type Outage, outageOf } from "./figures.ts";
import type { Fault } from "./rows.ts";

/** A deployment, the ways into it, and what happens to its leader's site. */
export interface Trial {
  readonly deploy: (ground: Ground) => Deployment;
  readonly columns: readonly Column[];
  readonly fault: Fault;
}

const [leaderSite, callerSite] = worldVoters;
/** Time under load before the fault, beyond the warm-up. */
const leadSeconds = 1;
const sickness = { lossy: { lossPercent: 30, addedMs: 0 }, slow: { lossPercent: 0, addedMs: 700 } };

/** Runs a trial on new servers and a new network, and returns what each column's caller saw. */
export async function runTrial(
  { deploy, columns, fault }: Trial,
  options: TestbedOptions & Durations,
): Promise<readonly PromiseSettledResult<Outage>[]> {
  await using network = await PacketNetwork.start(sites);
  await using testbed = new Testbed(network, deploy, options);
  const write = (seconds: number) =>
    columns.map((column) => testbed.run(column, callerSite, { kind: "steady", seconds }));
  const strike = async (): Promise<void> => {
    if (fault === "killed") return await testbed.kill(leaderSite);
    if (fault === "silent") return await testbed.isolate(leaderSite);
    if (fault === "restarted") return await testbed.restart(leaderSite);
    const { lossPercent, addedMs } = sickness[fault];
    for (const [from, to, roundTripMs] of links.filter((link) => link.includes(leaderSite))) {
      await network.shape(from, to, { lossPercent, delayMs: (roundTripMs + addedMs) / 2 });
    }
  };
  await testbed.start();
  await all(write(options.warmUpSeconds));
  await testbed.untilLed();
  let faultAtMs = Infinity;
  const outages = Promise.allSettled(
    write(leadSeconds + options.seconds).map(async (load) =>
      outageOf((await load).calls ?? [], faultAtMs),
    ),
  );
  await sleep(1_000 * leadSeconds, undefined, { signal: options.signal });
  faultAtMs = machineMs();
  await strike();
  return await outages;
}
