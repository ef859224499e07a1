import { electionTiming, type GroupRank } from "@meridian/global";
import type { ReplicaTiming } from "@meridian/replica";

import { type Role, tierOf } from "./role.ts";
import type { Member, Timeouts } from "./settings.ts";

/** The keys of a node's configuration that decide its timing. */
interface TimingKeys {
  readonly role: Role;
  readonly group?: string | undefined;
  readonly cluster: readonly Member[];
  readonly failback?: unknown;
  readonly reads?: "quorum" | "lease" | undefined;
  readonly timeouts: Timeouts;
}

/** Members of a region are close together, so they keep only one append in flight at a time. */
const regionalTiming = {
  tickMs: 100,
  electionTicks: 10,
  electionJitterTicks: 6,
  heartbeatTicks: 3,
  leaseTicks: 10,
  appendsMax: 1,
};

/** Election and heartbeat timing of a member, in ticks. */
export function timingOf(config: TimingKeys): ReplicaTiming {
  const usual = tierOf(config.role) === "global" ? electionTiming(rankOf(config)) : regionalTiming;
  const { tickMs = usual.tickMs, heartbeatMs, electionMs } = config.timeouts;
  const ticks = (ms: number | undefined, fallback: number): number =>
    ms === undefined ? fallback : Math.max(1, Math.round(ms / tickMs));
  const electionTicks = ticks(electionMs, usual.electionTicks);
  const heartbeatTicks = ticks(heartbeatMs, usual.heartbeatTicks);
  // A lease has to last from one heartbeat to the next.
  const leaseTicks =
    heartbeatTicks < usual.leaseTicks ? Math.min(usual.leaseTicks, electionTicks) : electionTicks;
  return {
    ...usual,
    tickMs,
    electionTicks,
    heartbeatTicks,
    leaseTicks,
    followsLink: (config.timeouts.tickMs ?? heartbeatMs ?? electionMs) === undefined,
    // Short timeouts make a member suspect its leader sooner, but not give up its own lead sooner.
    stepDownTicks: Math.max(leaseTicks, Math.ceil((usual.leaseTicks * usual.tickMs) / tickMs)),
    ...(config.reads === "lease" ? { reads: config.reads } : {}),
  };
}

/** Refuses timeouts under which a voter would campaign between two heartbeats. */
export function* rulesOfTiming(
  config: TimingKeys,
): Iterable<{ readonly path: readonly string[]; readonly message: string }> {
  const { tickMs, heartbeatTicks, electionTicks } = timingOf(config);
  if (tierOf(config.role) === "edge" || heartbeatTicks < electionTicks) return;
  yield {
    path: ["timeouts", config.timeouts.electionMs === undefined ? "heartbeatMs" : "electionMs"],
    message:
      `the election timeout (${electionTicks * tickMs} ms) must be longer than the heartbeat ` +
      `interval (${heartbeatTicks * tickMs} ms), both rounded to ticks of ${tickMs} ms; ` +
      `raise electionMs to about ${3 * heartbeatTicks * tickMs}, ` +
      `or lower ${heartbeatTicks > 1 ? "heartbeatMs" : "tickMs"}`,
  };
}

function rankOf({ cluster, failback, group: own = "" }: TimingKeys): GroupRank {
  const listed = cluster.map(({ group }) => group);
  // Failback returns the lead to `primary`, wherever that is listed.
  const names = new Set(listed.includes("primary") && failback ? ["primary", ...listed] : listed);
  return Math.min(Math.max(0, [...names].indexOf(own)), 2) as GroupRank;
}
