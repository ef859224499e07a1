import { setTimeout as sleep } from "node:timers/promises";

import { addressFor } from "@meridian/serving";
import { openChannel } from "@meridian/transport";
import type { IStatusResponse } from "@meridian/wire";

import type { NodeConfig } from "../config/node-config.ts";
import { clusterOf } from "../config/role.ts";
import { certificatesOf } from "../listeners/certificates.ts";
import type { Log } from "../observability/log.ts";

/** Timeout for another member's response. */
const askMs = 2_000;

/** Returns the configured addresses of the other members of a node's cluster. */
export function addressesOfOthers({ cluster, node, region }: NodeConfig): readonly string[] {
  return cluster.filter((peer) => peer.node !== node).map((peer) => addressFor(peer, region));
}

/** The incarnation in which the other members have a leader; undefined if none reports one. */
export async function incarnationOfOthers(
  config: NodeConfig,
  log: Log,
): Promise<number | undefined> {
  const others = await statusOfOthers(config, log);
  const led = others.filter(
    ({ leader, cluster }) => leader !== "" && cluster === clusterOf(config),
  );
  return led.length === 0 ? undefined : Math.max(...led.map(({ incarnation }) => incarnation));
}

/** The other member that says that it leads this incarnation and holds its tree, if any. */
export async function leaderOfOthers(
  config: NodeConfig,
  own: number,
  log: Log,
): Promise<string | undefined> {
  const others = await statusOfOthers(config, log);
  return others.find(({ state, role, cluster, incarnation }) => {
    const isOwn = cluster === clusterOf(config) && incarnation === own;
    return isOwn && state === "leader" && role !== "witness";
  })?.node;
}

/**
 * Polls the other members while a node is not admitted, and returns their incarnation if it is
 * later than `own`. A node that could not reach them at its first start assumes the first
 * incarnation, and a restored cluster would never admit it.
 */
export async function laterIncarnation(
  config: NodeConfig,
  own: number,
  isBlank: () => boolean,
  log: Log,
): Promise<number | undefined> {
  await sleep(askMs, undefined, { ref: false });
  while (isBlank()) {
    // oxlint-disable-next-line no-await-in-loop -- polls run sequentially
    const [theirs = own] = await Promise.all([
      incarnationOfOthers(config, log),
      sleep(askMs, undefined, { ref: false }),
    ]);
    if (theirs > own && isBlank()) return theirs;
  }
  return undefined;
}

/** Returns the status of every other member of a node's cluster that responds. */
export async function statusOfOthers(
  config: NodeConfig,
  log: Log,
): Promise<readonly IStatusResponse[]> {
  const tls = await certificatesOf(config, log);
  const answers = addressesOfOthers(config).map(async (address) => {
    const channel = openChannel(address, { tls, connectMs: askMs });
    try {
      return [await channel.status({ deadlineMs: askMs })];
    } catch {
      return [];
    } finally {
      channel.close();
    }
  });
  const found = await Promise.all(answers);
  tls?.close();
  return found.flat();
}
