import { setTimeout as sleep } from "node:timers/promises";

import { addressFor } from "@meridian/serving";
import { openChannel, PATIENT_CONNECT_MS } from "@meridian/transport";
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
  return incarnationAmong(await statusOfOthers(config, log), config);
}

function incarnationAmong(
  others: readonly IStatusResponse[],
  config: NodeConfig,
): number | undefined {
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
  if (!isBlank()) return undefined;
  return withOthers(config, log, async (ask) => {
    while (isBlank()) {
      // oxlint-disable-next-line no-await-in-loop -- polls run sequentially
      const [others] = await Promise.all([ask(), sleep(askMs, undefined, { ref: false })]);
      const theirs = incarnationAmong(others, config) ?? own;
      if (theirs > own && isBlank()) return theirs;
    }
    return undefined;
  });
}

/** Returns the status of every other member of a node's cluster that responds. */
export function statusOfOthers(config: NodeConfig, log: Log): Promise<readonly IStatusResponse[]> {
  return withOthers(config, log, (ask) => ask());
}

/**
 * Lets `work` ask the other members for their status, over connections that last until it ends. New
 * handshakes for each poll could keep the members of a starting cluster too busy to meet.
 */
async function withOthers<T>(
  config: NodeConfig,
  log: Log,
  work: (ask: () => Promise<readonly IStatusResponse[]>) => Promise<T>,
): Promise<T> {
  const tls = await certificatesOf(config, log);
  const channels = addressesOfOthers(config).map((address) => {
    return openChannel(address, { tls, connectMs: PATIENT_CONNECT_MS });
  });
  try {
    return await work(async () => {
      const answers = channels.map((channel) => channel.status({ deadlineMs: askMs }));
      const outcomes = await Promise.allSettled(answers);
      return outcomes.flatMap((each) => (each.status === "fulfilled" ? [each.value] : []));
    });
  } finally {
    for (const channel of channels) channel.close();
    tls?.close();
  }
}
