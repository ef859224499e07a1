import { ownHealth } from "@meridian/admin";
import { readCertificates } from "@meridian/security";
import type { NodeConfig } from "@meridian/server/config";
import { baseName } from "@meridian/server/topology";
import { openChannel, type RenewedTls } from "@meridian/transport";
import type { IStatusResponse } from "@meridian/wire";

import { type Fleet, type FleetNode, nodeConfig } from "./fleet.ts";

/** Maximum lag of a healthy member, in entries. */
const lagMax = 1_000;
const statusMsMax = 5_000;

/**
 * Whether a member is in contact with its leader and within `lagMax` entries of the commit index.
 */
export function hasCaughtUp(
  node: string,
  { members, commitIndex }: Pick<IStatusResponse, "members" | "commitIndex">,
): boolean {
  const known = members.find((one) => one.node === node);
  return known?.active === true && known.matchIndex + lagMax >= commitIndex;
}

/**
 * Returns the step that a node must complete before the next one may be replaced, such as "to catch
 * up", or undefined if none. Rejects if the node or its leader does not respond.
 */
export async function pendingStep(
  { nodes }: Fleet,
  name: string,
  statusOf: (node: FleetNode) => Promise<IStatusResponse>,
): Promise<string | undefined> {
  const find = (member: string) => nodes.find((each) => each.name === baseName(member));
  const node = find(name);
  if (node === undefined) return "to be added to the fleet file";
  const own = await statusOf(node);
  if (own.role === "edge") return stepToServe(own);
  if (own.admission !== "" || own.recovering) return "to join its cluster";
  if (own.leader === "") return "to find a leader";
  if (own.leader === own.node) return stepToServe(own);
  const leader = find(own.leader);
  if (leader === undefined)
    return `to follow a leader that is in the fleet file (it follows ${own.leader})`;
  if (!hasCaughtUp(own.node, await statusOf(leader))) return "to catch up";
  // The replacement for a member that lost its disk starts as a learner.
  return own.state === "learner" && node.role !== "regional-observer"
    ? "to become a voter"
    : stepToServe(own);
}

/** Returns why `/readyz` would refuse a node with this status, as a step. */
function stepToServe(status: IStatusResponse): string | undefined {
  const { isReady, standing } = ownHealth(status);
  if (isReady) return undefined;
  const alarms = status.alarms.map(({ text }) => text).join("; ");
  return `to serve: ${standing.verdict === "good" ? alarms : standing.reason}`;
}

/**
 * Returns a function that queries node status, using the identity and region of the node `name`.
 */
export function statusAs(
  fleet: Fleet,
  name: string,
): (node: FleetNode) => Promise<IStatusResponse> {
  const { tls: files, region } = nodeConfig(fleet, name);
  const tls = tlsOf(files);
  return async ({ address, addressFrom = {} }) => {
    const near = Object.hasOwn(addressFrom, region) ? addressFrom[region] : undefined;
    const channel = openChannel(near ?? address, { tls });
    try {
      return await channel.status({ deadlineMs: statusMsMax });
    } finally {
      channel.close();
    }
  };
}

/**
 * Returns the TLS settings. While a rollout adds certificates, the leader may still use plain text.
 */
function tlsOf(files: NodeConfig["tls"]): RenewedTls | undefined {
  if (typeof files !== "object") return undefined;
  const onPlain = files.plain === "accept" ? () => {} : undefined;
  return { current: readCertificates(files), onPlain, onRenewal: () => () => {} };
}
