import { setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

import type { FleetStatus, FleetStatusOptions } from "@meridian/admin";
import type { TopologySnapshot } from "@meridian/client";
import type { Directory } from "@meridian/client/rules";
import type { Topology } from "@meridian/server/topology";
import type { Channel } from "@meridian/transport";
import type { ITopologyResponse } from "@meridian/wire";

import { channelOpener, type Credentials } from "../connection/certificates.ts";
import { entryPoints, findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes } from "../failure/exit-code.ts";
import { failureOf } from "../failure/report.ts";

/**
 * Deadline for each node's response, chosen so that the whole command finishes within three
 * seconds.
 */
const answerMsMax = 2_000;
/** Overall deadline for finding any node that responds. */
const searchMsMax = 10_000;
/** Delay before the request is hedged to the next node. */
const hedgeMs = 50;
const retryMs = 250;
const noneResponds = "no node of the platform is responding";

/**
 * Fetches every node's status. If none responds in time, the machine may simply be busy, so the
 * request is retried once with the remainder of `searchMs`.
 * @throws {CommandError} with exit code 3 (unavailable) if no node responds, or 6 if refused.
 */
export async function lookAtFleet(
  choice: PlatformChoice,
  options: Pick<FleetStatusOptions, "isPatient" | "withStores"> = {},
): Promise<FleetStatus> {
  // Route through a region only if the caller named it: a guessed region might be down.
  const { asked: region } = findPlatform(choice);
  const [{ fleetStatus }, openChannel] = await Promise.all([
    import("@meridian/admin"),
    channelOpener(choice.credentials),
  ]);
  const known = await knownNodes(choice);
  let reasons: readonly Reason[] = [];
  for (const deadlineMs of [answerMsMax, searchMs(choice) - answerMsMax].filter((ms) => ms > 0)) {
    const fleet = await fleetStatus(known, { ...options, openChannel, region, deadlineMs });
    if (fleet.unreachable.length < fleet.nodes.length) return fleet;
    reasons = fleet.nodes.flatMap(({ error }) =>
      error ? { code: error.code, message: error.description } : [],
    );
  }
  throw unreachable(reasons);
}

/** The time for finding a node that responds. A short `--timeout` leaves time for one answer. */
export function searchMs({ timeout = Infinity }: PlatformChoice): number {
  return Math.max(answerMsMax, Math.min(timeout, searchMsMax));
}

/** Returns the nodes in the topology file, or else those reported by the first node to respond. */
export async function knownNodes(choice: PlatformChoice): Promise<TopologySnapshot> {
  const { topology } = findPlatform(choice);
  return topology === undefined ? await askTopology(choice) : snapshotOf(topology);
}

/** Fetches the nodes and zones from the first node to respond. */
export function askTopology(choice: PlatformChoice): Promise<ITopologyResponse> {
  return askFirst(choice, (channel, deadlineMs) => channel.topology({ deadlineMs }));
}

/** Fetches the topology from a node that is to be added, which may still be starting. */
export async function askNewNode(
  address: string,
  choice: PlatformChoice,
): Promise<ITopologyResponse> {
  const untilMs = performance.now() + (choice.timeout ?? searchMsMax);
  for (;;) {
    try {
      return await askTopology({ ...choice, endpoints: address, region: undefined });
    } catch (error) {
      if (!(error instanceof CommandError) || !error.message.startsWith(noneResponds)) throw error;
      if (performance.now() >= untilMs) {
        const message = error.message.replace(noneResponds, () => `${address} is not responding`);
        throw new CommandError(exitCodes.unavailable, "REGION_UNAVAILABLE", message);
      }
    }
    await sleep(retryMs);
  }
}

/** Interprets a topology as a client does, to look up the zones of paths. */
export async function directoryOf(topology: TopologySnapshot): Promise<Directory> {
  const rules = await import("@meridian/client/rules");
  return new rules.Directory(topology, "", () => 0);
}

/**
 * Sends a hedged request to the platform's endpoints and returns the first successful response.
 * @throws {CommandError} with exit code 3 (unavailable) if no endpoint responds, or 6 if refused.
 */
export async function askFirst<T>(
  choice: PlatformChoice,
  ask: (channel: Channel, deadlineMs: number) => Promise<T>,
): Promise<T> {
  const { asked, endpoints, topology } = findPlatform(choice);
  const isAnywhere = asked === undefined && topology !== undefined;
  const places = isAnywhere ? entryPoints(topology, undefined) : endpoints;
  const over = new AbortController();
  setMaxListeners(0, over.signal); // Every pending hedged request adds a listener.
  const answers = places.map(async (place, order) => {
    await sleep(order * hedgeMs, undefined, { signal: over.signal });
    const deadlineMs = Math.max(answerMsMax, searchMs(choice) - order * hedgeMs);
    return await withChannel(place, (channel) => ask(channel, deadlineMs), choice.credentials);
  });
  try {
    return await Promise.any(answers);
  } catch (error) {
    const errors = (error as AggregateError).errors as readonly unknown[];
    throw unreachable(errors.map((each) => failureOf(each)));
  } finally {
    over.abort();
  }
}

/** Opens a channel to one node, runs `work` and closes the channel. */
export async function withChannel<T>(
  address: string,
  work: (channel: Channel) => Promise<T>,
  credentials?: Credentials,
): Promise<T> {
  const openChannel = await channelOpener(credentials);
  const channel = openChannel(address);
  try {
    return await work(channel);
  } finally {
    channel.close();
  }
}

/** Names a group in a sentence. */
export function groupInWords(cluster: string): string {
  return cluster === "global" ? "the global tier" : `group ${cluster}`;
}

/**
 * Checks the `--cluster` of a `meridian global` command.
 * @throws {CommandError} a usage error if it names no group.
 */
export function checkGroup({ nodes }: FleetStatus, name: string): void {
  const voters = nodes.filter(({ role }) => role === "global-voter");
  const groups = new Set(["global", ...voters.map(({ cluster }) => cluster)]);
  if (groups.has(name)) return;
  throw usageError(`there is no group ${name}; the groups are ${[...groups].join(", ")}`);
}

/** Converts a topology file to its protocol representation. */
function snapshotOf({ nodes }: Topology): TopologySnapshot {
  return {
    nodes: nodes.map(({ name, tier, group = "", ...node }) => ({
      node: name,
      region: node.region,
      role: node.role,
      group,
      address: node.address,
      addressFrom: node.addressFrom,
      cluster: tier === "global" ? (node.memberOf ?? tier) : node.region,
    })),
  };
}

/** Why one node gave no answer. */
interface Reason {
  readonly code: string;
  readonly message: string;
}

/**
 * Builds the error for an unreachable platform. A TLS failure takes precedence, because it shows
 * that a node is running and its message includes the remedy.
 */
function unreachable(failures: readonly Reason[]): CommandError {
  for (const { code, message } of failures) {
    if (code !== "UNAUTHENTICATED" && code !== "PERMISSION_DENIED") continue;
    return new CommandError(exitCodes.denied, code, `cannot connect to the platform: ${message}`);
  }
  const reasons = failures.map(({ message }) => message);
  const ofTls = reasons.find((reason) => /\bTLS\b|\bcertificate\b/.test(reason));
  const message =
    ofTls === undefined
      ? `${noneResponds} (${reasons[0] ?? "no nodes are known"}); is it running?`
      : `cannot connect to the platform: ${ofTls}`;
  return new CommandError(exitCodes.unavailable, "REGION_UNAVAILABLE", message);
}
