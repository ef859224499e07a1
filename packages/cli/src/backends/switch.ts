import { setTimeout as sleep } from "node:timers/promises";

import type { FleetStatus } from "@meridian/admin";
import { diagnose, hasCode } from "@meridian/input";
import { type Omission, omissionsAt } from "@meridian/migrate/omissions";
import type { Encodable, IBackendStatus, IChangeAuthorityRequest } from "@meridian/wire";

import type { Output } from "../command/options.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { lookAtFleet, withChannel } from "../fleet/fleet.ts";
import { StatusLine } from "../migrate/status-line.ts";
import { note, print, printJson } from "../output/print.ts";

/** Options for the commands that change a root's authority. */
export interface AuthorityOptions extends PlatformChoice {
  /** The root to act on. Required if the region has several. */
  readonly root?: string | undefined;
  readonly output: Output;
}

/** A backend and the region's leader, which reports on it. */
export interface RegionBackend extends IBackendStatus {
  readonly region: string;
  readonly address: string;
}

/** A finished change of authority. */
interface HandedOver extends Readonly<Record<"region" | "root" | "from" | "to", string>> {
  readonly epoch: number;
  /** What only the former authority has. */
  readonly omissions: readonly Omission[];
}

const pollMs = 200;
/** Timeout for a region to elect a leader, or to finish another change. */
const askMsMax = 20_000;
/** Obstacles to a switch that clear without operator action. */
const passing = /^$|being compared with the tree$|is missing \d+ nodes$|has not responded/;

/** Returns the backends of all regions, or only those of the region that `choice` names. */
export async function backendsIn(choice: PlatformChoice): Promise<readonly RegionBackend[]> {
  return backendsOf(await lookAtFleet(choice));
}

/** Returns the backends that the leaders report in a poll. */
export function backendsOf({ nodes }: FleetStatus): readonly RegionBackend[] {
  return nodes.flatMap(({ region, address, status }) => {
    return status?.backends.map((backend) => ({ region, address, ...backend })) ?? [];
  });
}

/** `meridian backends switch`: makes another store the authority for a root. */
export async function switchAuthority(to: string, options: AuthorityOptions): Promise<ExitCode> {
  const done = await handOver(to, options);
  if (options.output === "json") await printJson(done);
  else {
    await print(`${to} is the primary backend for ${done.root}, in epoch ${done.epoch}\n`);
    for (const { message } of done.omissions) note(message);
  }
  return exitCodes.ok;
}

/** `meridian backends hold` and `release`: suspends failover, or resumes it. */
export async function holdAuthority(
  hold: "hold" | "release",
  options: AuthorityOptions,
): Promise<ExitCode> {
  const { root, first } = await ask({ hold }, options);
  const { region, authority } = first;
  if (options.output === "json")
    await printJson({ region, root, authority, held: hold === "hold" });
  else if (hold === "release") await print(`automatic failover of ${root} is enabled again\n`);
  else
    await print(
      `${authority} remains the primary backend for ${root} until \`meridian backends release\`\n`,
    );
  return exitCodes.ok;
}

/**
 * Requests a change of authority and waits for it. The change continues if this command exits
 * first.
 * @throws {CommandError} CONFLICT if the change needs operator action. The request is then
 * withdrawn.
 */
export async function handOver(to: string, options: AuthorityOptions): Promise<HandedOver> {
  using line = new StatusLine(options.output === "text" && process.stderr.isTTY);
  const { root, backends, first } = await ask({ to }, options);
  const { region, authority: from } = first;
  for (let blockedSinceMs = Date.now(); ; await sleep(pollMs)) {
    const all = await backendsIn(options);
    const rows = all.filter((row) => row.region === region && backends.includes(row.name));
    const { authority, epoch = 0, obstacle = "" } = rows[0] ?? {};
    const target = rows.find(({ name }) => name === to);
    const isReady = target === undefined || target.state === "connected";
    const omissions = rows.filter(({ name }) => name === from && name !== to).flatMap(omissionsAt);
    if (authority === to && isReady) return { region, root, from, to, epoch, omissions };
    line.show(obstacle || `waiting for ${to}`);
    if (rows.length > 0 && passing.test(obstacle)) blockedSinceMs = Date.now();
    // Allow a few seconds for a backend to restart or a client to disconnect.
    if (Date.now() - blockedSinceMs < askMsMax / 2) continue;
    await ask({ to: authority ?? from }, { ...options, region, root });
    throw new CommandError(
      exitCodes.conflict,
      "CONFLICT",
      `${from} remains the primary backend for ${root}: ${obstacle}`,
    );
  }
}

/** Sends a request to the leader of its target region. */
async function ask(request: Encodable<IChangeAuthorityRequest>, options: AuthorityOptions) {
  const { root = "" } = options;
  for (const untilMs = Date.now() + askMsMax; ; await sleep(pollMs)) {
    const all = await backendsIn(options);
    const leader = leaderFor(all, request.to ?? "", options);
    const isLast = Date.now() > untilMs;
    if (leader === undefined && !isLast) continue;
    if (leader === undefined) {
      const message = "no region with a backend has a leader; check `backend` in the configuration";
      throw new CommandError(exitCodes.unavailable, "REGION_UNAVAILABLE", message);
    }
    try {
      const answer = await withChannel(leader.address, (channel) => {
        return channel.changeAuthority({ ...request, root }, { deadlineMs: askMsMax });
      });
      const isOfRoot = (row: RegionBackend): boolean => {
        return row.region === leader.region && answer.backends.includes(row.name);
      };
      return { ...answer, first: all.find(isOfRoot) ?? leader };
    } catch (error) {
      if (hasCode(error, "NOT_EMPTY")) {
        throw new CommandError(exitCodes.conflict, "CONFLICT", diagnose(error).message);
      }
      const again = ["NOT_LEADER", "OVERLOADED", "REGION_UNAVAILABLE", "UNKNOWN"];
      if (isLast || !again.some((code) => hasCode(error, code))) throw error;
    }
  }
}

/**
 * Finds the leader that should receive a request.
 * @throws {CommandError} if the options match several regions.
 */
function leaderFor(
  all: readonly RegionBackend[],
  to: string,
  { region, root }: AuthorityOptions,
): RegionBackend | undefined {
  let rows = all.filter((row) => region === undefined || row.region === region);
  for (const fits of [
    (row: RegionBackend) => row.name === to,
    (row: RegionBackend) => row.root === root,
  ]) {
    if (rows.some(fits)) rows = rows.filter(fits);
  }
  const regions = [...new Set(rows.map((row) => row.region))];
  if (regions.length <= 1) return rows[0];
  throw usageError(`${regions.join(", ")} have backends; select one with --region`);
}
