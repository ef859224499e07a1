import { setTimeout as pause } from "node:timers/promises";

import type { GroupOperator } from "@meridian/admin";
import { nearest } from "@meridian/input";
import type { IMembership, MeridianError } from "@meridian/wire";

import { channelOpener } from "../connection/certificates.ts";
import { findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import { passes } from "../data/interruption.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes } from "../failure/exit-code.ts";
import { note } from "../output/print.ts";
import { variable } from "../text/empty-values.ts";
import { askTopology, knownNodes } from "./fleet.ts";

/** Options that select a Raft group and set the timeout for changing it. */
export interface GroupChoice extends PlatformChoice {
  /** The target cluster: a group or a region. Defaults to the region that the caller specified. */
  readonly cluster?: string | undefined;
}

/** A Raft group and the operator client that changes it. */
export interface Group {
  readonly cluster: string;
  /** Whether the cluster is a region, which has no voter groups. */
  readonly isRegion: boolean;
  readonly operator: GroupOperator;
}

/** Default timeout for a change. */
const timeoutMs = 60_000;
/** Interval between progress checks while a change is pending. */
const progressIntervalMs = 1_000;
/** Maximum number of polls for the leader after a change, `afterwardsMs` apart. */
const afterwardsMax = 10;
const afterwardsMs = 300;

/**
 * Finds the group that a command targets. `waitsFor` selects the errors to retry.
 * @throws {CommandError} a usage error if no group is specified or the group does not exist.
 */
export async function findGroup(
  choice: GroupChoice,
  waitsFor: (refusal: MeridianError) => boolean = () => false,
): Promise<Group> {
  const { asked: region } = findPlatform(choice);
  const known = await knownNodes(choice);
  // A topology file lacks the clusters that were added after it was written.
  const isListed = !choice.cluster || known.nodes?.some((it) => it.cluster === choice.cluster);
  const { nodes = [] } = isListed ? known : await askTopology(choice).catch(() => known);
  const members = nodes.filter(({ role }) => role !== "edge");
  const clusters = [...new Set(members.map(({ cluster = "" }) => cluster))];
  const cluster = chosen(choice, clusters);
  const isRegion = members.some((it) => it.cluster === cluster && it.role === "regional-voter");
  const seeds = members
    .filter((node) => node.cluster === cluster)
    .map(({ address = "", addressFrom }) => addressFrom?.[region ?? ""] ?? address);
  const [{ GroupOperator: Operator }, openChannel] = await Promise.all([
    import("@meridian/admin"),
    channelOpener(choice.credentials),
  ]);
  const operator = new Operator({
    cluster,
    isGroup: !isRegion,
    seeds,
    openChannel,
    region: region ?? "",
    deadlineMs: choice.timeout ?? timeoutMs,
    waitsFor,
    nowMs: () => performance.now(),
    pause: (forMs) => pause(forMs),
  });
  return { cluster, isRegion, operator };
}

/** Awaits a change, and reports progress on stderr if it is slow. */
export async function withProgress<T>({ operator }: Group, change: Promise<T>): Promise<T> {
  const over = new AbortController();
  const done = change.finally(() => over.abort());
  // The caller receives any failure of the change, so it must not also fail the progress reporter.
  const told = tell(operator, over.signal);
  try {
    return await done;
  } finally {
    await told;
  }
}

/**
 * Polls until the current leader reports the membership, since the change may have removed the
 * previous leader.
 */
export async function membershipAfter(
  { operator }: Group,
  told: IMembership,
): Promise<IMembership> {
  let found = told;
  for (let attempt = 0; attempt < afterwardsMax && !isToldByLeader(found); attempt += 1) {
    if (attempt > 0) await pause(afterwardsMs);
    found = await operator.membership().catch(() => told);
  }
  return found;
}

function isToldByLeader({ members, leader, toldBy }: IMembership): boolean {
  return leader === toldBy && members.some(({ node }) => node === leader);
}

async function tell(operator: GroupOperator, signal: AbortSignal): Promise<void> {
  while (await passes(progressIntervalMs, signal)) {
    const line = await operator.membership().then(waitedFor, (error: unknown) => String(error));
    if (!signal.aborted) note(`waiting: ${line}`);
  }
}

function waitedFor({ leader, changing, members }: IMembership): string {
  if (leader === "") return "no leader has been elected yet";
  const behind = members
    .filter(({ behind: entries, standing }) => entries > 0 || standing === "learner")
    .map(({ node, behind: entries, state, active }) =>
      active
        ? `${node} is ${entries === 1 ? "1 entry" : `${entries} entries`} behind (${state})`
        : `${node} is not responding`,
    );
  const what = changing
    ? "a membership change is in progress"
    : "no membership change is in progress";
  return [`${leader} is the leader`, what, ...behind].join("; ");
}

function chosen(choice: GroupChoice, clusters: readonly string[]): string {
  const named = choice.cluster ?? choice.region ?? variable("MERIDIAN_REGION") ?? "";
  const [only, ...others] = clusters;
  if (only === undefined) {
    const message = "no node reports a cluster; check that the clusters are bootstrapped";
    throw new CommandError(exitCodes.unavailable, "REGION_UNAVAILABLE", message);
  }
  if (named === "") {
    if (others.length === 0) return only;
    const names = clusters.join(", ");
    throw usageError(`specify --cluster CLUSTER or --region REGION; available clusters: ${names}`);
  }
  if (clusters.includes(named)) return named;
  const guess = nearest(named, clusters);
  const tail =
    guess === undefined ? `available clusters: ${clusters.join(", ")}` : `did you mean ${guess}?`;
  throw usageError(`unknown cluster ${named}; ${tail}`);
}
