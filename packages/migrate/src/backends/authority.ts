import { setTimeout as sleep } from "node:timers/promises";

import type { FleetStatus } from "@meridian/admin";
import { diagnose, hasCode, InputError } from "@meridian/input";
import type { Channel } from "@meridian/transport";
import type {
  Encodable,
  IBackendStatus,
  IChangeAuthorityRequest,
  IChangeAuthorityResponse,
} from "@meridian/wire";

import { MigrationError } from "../migration-error.ts";
import { type Omission, omissionsAt } from "../omissions.ts";

/** How an operator reaches the nodes of a platform. */
export interface NodesAccess {
  /** Polls every node. */
  look(): Promise<FleetStatus>;
  withChannel<T>(address: string, work: (channel: Channel) => Promise<T>): Promise<T>;
}

/** Selects a root with backends. Each field is required only if several would match without it. */
export interface RootChoice {
  readonly region?: string | undefined;
  readonly root?: string | undefined;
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

/** Returns the backends that the leaders report in a poll. */
export function backendsOf({ nodes }: FleetStatus): readonly RegionBackend[] {
  return nodes.flatMap(({ region, address, status }) => {
    return status?.backends.map((backend) => ({ region, address, ...backend })) ?? [];
  });
}

/**
 * Requests a change of authority and waits for it. The change continues if the caller exits
 * first.
 * @throws {MigrationError} CONFLICT if the change needs operator action. The request is then
 * withdrawn. DEADLINE if it is still under way after `timeoutMs`.
 */
export async function handOver(
  access: NodesAccess,
  to: string,
  choice: RootChoice,
  onWaiting: (reason: string) => void,
  timeoutMs: number = Infinity,
): Promise<HandedOver> {
  const askMs = Math.min(askMsMax, timeoutMs);
  const { root, backends, first } = await askAuthority(access, { to }, choice, askMs);
  const untilMs = Date.now() + timeoutMs;
  const { region, authority: from } = first;
  for (let blockedSinceMs = Date.now(); ; await sleep(pollMs)) {
    const all = backendsOf(await access.look());
    const rows = all.filter((row) => row.region === region && backends.includes(row.name));
    const { authority, epoch = 0, obstacle = "" } = rows[0] ?? {};
    const target = rows.find(({ name }) => name === to);
    const isReady = target === undefined || target.state === "connected";
    const omissions = rows.filter(({ name }) => name === from && name !== to).flatMap(omissionsAt);
    if (authority === to && isReady) return { region, root, from, to, epoch, omissions };
    onWaiting(obstacle || `waiting for ${to}`);
    if (rows.length > 0 && passing.test(obstacle)) blockedSinceMs = Date.now();
    // Allow a few seconds for a backend to restart or a client to disconnect.
    if (Date.now() < Math.min(blockedSinceMs + askMsMax / 2, untilMs)) continue;
    refuseWithdrawal(root, to, obstacle);
    await askAuthority(access, { to: authority ?? from }, { region, root }, askMs);
    const message = `${from} remains the primary backend for ${root}: ${obstacle}`;
    throw new MigrationError("CONFLICT", message);
  }
}

/** A switch that only needs time may finish at any moment. Withdrawing it would switch back. */
function refuseWithdrawal(root: string, to: string, obstacle: string): void {
  if (!passing.test(obstacle)) return;
  const cause = obstacle === "" ? "" : ` (${obstacle})`;
  const message = `the servers go on switching ${root} to ${to}${cause}`;
  throw new MigrationError("DEADLINE", message);
}

/** Sends a request to the leader of its target region. */
export async function askAuthority(
  access: NodesAccess,
  request: Encodable<IChangeAuthorityRequest>,
  choice: RootChoice,
  timeoutMs: number = askMsMax,
): Promise<IChangeAuthorityResponse & { readonly first: RegionBackend }> {
  const { root = "" } = choice;
  for (const untilMs = Date.now() + timeoutMs; ; await sleep(pollMs)) {
    const all = backendsOf(await access.look());
    const leader = leaderFor(all, request.to ?? "", choice);
    const isLast = Date.now() > untilMs;
    if (leader === undefined && !isLast) continue;
    if (leader === undefined) {
      const message = "no region with a backend has a leader; check `backend` in the configuration";
      throw new MigrationError("REGION_UNAVAILABLE", message);
    }
    try {
      const answer = await access.withChannel(leader.address, (channel) => {
        return channel.changeAuthority({ ...request, root }, { deadlineMs: timeoutMs });
      });
      const isOfRoot = (row: RegionBackend): boolean => {
        return row.region === leader.region && answer.backends.includes(row.name);
      };
      return { ...answer, first: all.find(isOfRoot) ?? leader };
    } catch (error) {
      if (hasCode(error, "NOT_EMPTY")) {
        throw new MigrationError("CONFLICT", diagnose(error).message);
      }
      const again = ["NOT_LEADER", "OVERLOADED", "REGION_UNAVAILABLE", "UNKNOWN"];
      if (isLast || !again.some((code) => hasCode(error, code))) throw error;
    }
  }
}

/**
 * Finds the leader that should receive a request.
 * @throws {InputError} if the options match several regions.
 */
function leaderFor(
  all: readonly RegionBackend[],
  to: string,
  { region, root }: RootChoice,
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
  throw new InputError(`${regions.join(", ")} have backends; select one with --region`);
}
