import { setTimeout as sleep } from "node:timers/promises";

import type { FleetStatus } from "@meridian/admin";
import { isInGroup, ownerOf } from "@meridian/client/rules";
import { shell } from "@meridian/zones";

import type { Output } from "../command/options.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { print, printJson } from "../output/print.ts";
import { checkGroup, directoryOf, groupInWords, lookAtFleet, withChannel } from "./fleet.ts";

/** The region to promote, and whether the operator accepts data loss. */
export interface Promotion {
  /** The group. Defaults to the global tier. */
  readonly cluster?: string | undefined;
  readonly region: string;
  readonly acceptLoss: boolean;
  /** The zones that may be lost entirely. */
  readonly without?: readonly string[] | undefined;
}

/** Deadline for the region's voters to accept the promotion. */
const deadlineMs = 15_000;
/** Timeout for the promoted voters to elect a leader. */
const electionMsMax = 30_000;
const pollMs = 250;

/**
 * `meridian global force-promote`: starts a new incarnation of a group that consists only
 * of one region's voters. Waits until one of them becomes the leader.
 */
export async function forcePromote(
  choice: PlatformChoice,
  { cluster = "global", region, acceptLoss, without = [] }: Promotion,
  output: Output,
): Promise<ExitCode> {
  if (!acceptLoss) {
    throw usageError(
      "acknowledged writes that exist only in other regions will be lost; " +
        "confirm with --accept-loss",
    );
  }
  const fleet = await lookAtFleet(choice);
  checkGroup(fleet, cluster);
  const voters = fleet.nodes.filter((it) => it.cluster === cluster && it.role === "global-voter");
  const site = voters.filter((it) => it.region === region && it.status !== undefined);
  const [asked] = site;
  if (asked === undefined) {
    const group = groupInWords(cluster);
    const message = `no voter of ${group} in ${region} is reachable from this machine`;
    throw new CommandError(exitCodes.unavailable, "GLOBAL_UNAVAILABLE", message);
  }
  const missed = await missedZones(fleet, cluster, site);
  if (missed.some((prefix) => !without.includes(prefix))) {
    const message =
      `all data of ${missed.join(", ")} may be lost, in the mirrors too: ` +
      `the voters in ${region} have not applied a change of home. Bring another site back, or ` +
      `save what can still be read and add ${missed.map((it) => shell`--without ${it}`).join(" ")}`;
    throw new CommandError(exitCodes.partial, "INCOMPLETE", message);
  }
  const { incarnation, members } = await withChannel(asked.address, (channel) =>
    channel.forcePromote({ region, acceptLoss }, { deadlineMs }),
  );
  const leader = await leaderOf(choice, cluster, incarnation);
  if (output === "json") await printJson({ incarnation, members, leader: leader ?? "" });
  else {
    await print(`incarnation ${incarnation} of ${groupInWords(cluster)}: ${members.join(", ")}\n`);
    await print(
      leader === undefined ? "no leader has been elected yet\n" : `${leader} is the leader\n`,
    );
  }
  return leader === undefined ? exitCodes.unavailable : exitCodes.ok;
}

/**
 * The zones that came to a group without a site's knowledge. The global tier would also bring back
 * its old zone table, and so send any zone back to a home that has dropped it.
 */
async function missedZones(
  { zones = [] }: FleetStatus,
  cluster: string,
  site: FleetStatus["nodes"],
): Promise<readonly string[]> {
  const tables = await Promise.all(
    site.map(({ address }) => withChannel(address, (channel) => channel.topology({ deadlineMs }))),
  );
  const known = tables.reduce((a, b) => (b.zonesVersion > a.zonesVersion ? b : a));
  const [then, now] = await Promise.all([directoryOf(known), directoryOf({ ...known, zones })]);
  return zones.flatMap(({ prefix, moved }) => {
    const old = then.zones.policyOf(prefix);
    const own = now.zones.policyOf(prefix);
    const matters = cluster === "global" ? [old, own].some(isInGroup) : own.home === cluster;
    const { since } = known.zones.find((it) => it.prefix === old.prefix)?.moved ?? {};
    const hasMoved = moved !== undefined && moved.since !== since;
    return matters && (hasMoved || ownerOf(old, then) !== ownerOf(own, now)) ? [prefix] : [];
  });
}

async function leaderOf(
  choice: PlatformChoice,
  cluster: string,
  incarnation: number,
): Promise<string | undefined> {
  const startedMs = performance.now();
  for (;;) {
    const isLast = performance.now() - startedMs > electionMsMax;
    const { nodes } = await lookAtFleet(choice).catch((error: unknown) => {
      // The promoted voters restart, and may be the only nodes that are left.
      const isSilent = error instanceof CommandError && error.exitCode === exitCodes.unavailable;
      if (isLast || !isSilent) throw error;
      return { nodes: [] };
    });
    const leader = nodes.find(({ status }) => {
      return (
        status?.cluster === cluster &&
        status.incarnation === incarnation &&
        status.state === "leader"
      );
    });
    if (leader !== undefined) return leader.node;
    if (isLast) return undefined;
    await sleep(pollMs);
  }
}
