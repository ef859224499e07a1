import { setTimeout as pause } from "node:timers/promises";

import { OperatorError } from "@meridian/input";
import {
  globalCluster,
  parseZones,
  platformOf,
  shell,
  type Tree,
  zonesPath,
  type ZoneTable,
} from "@meridian/tree";
import { baseName } from "@meridian/wire/member-name";

import type { NodeConfig } from "../config/node-config.ts";
import { clusterOf } from "../config/role.ts";
import { certificatesOf } from "../listeners/certificates.ts";
import { Channels } from "../node/channels.ts";
import { statusOfOtherClusters } from "../node/other-clusters.ts";
import type { Log } from "../observability/log.ts";
import { newestTable } from "./later-history.ts";

/** The cluster that stores the platform's tables: the global tier or, without one, a region. */
interface Keeper {
  readonly cluster: string;
  readonly members: NodeConfig["global"];
}

/** How long a restored node waits for the keeper, which may have a large backup to read. */
const patienceMs = 600_000;
const pollMs = 500;

/** Returns the keeper of a restored tree's tables, or undefined if this node's cluster is it. */
export function keeperOf(config: NodeConfig, tree: Tree): Keeper | undefined {
  const hasTier = config.global.length > 0;
  const cluster = hasTier ? globalCluster : (tree.ownership(zonesPath).cluster ?? "");
  const members = hasTier ? config.global : (config.regions[cluster] ?? []);
  return cluster === clusterOf(config) || members.length === 0 ? undefined : { cluster, members };
}

/**
 * Waits until the keeper has a leader, and returns its zone table. A cluster that started without
 * that table could accept writes to a zone that has left it, or keep data that never merges.
 * @throws {OperatorError} GLOBAL_UNAVAILABLE after ten minutes, or once `signal` aborts.
 */
export async function awaitTable(
  config: NodeConfig,
  keeper: Keeper,
  { tree, signal, log }: { readonly tree: Tree; readonly signal: AbortSignal; readonly log: Log },
): Promise<ZoneTable> {
  const { cluster } = keeper;
  const need = `the restore of ${clusterOf(config)} needs the zone table of ${cluster}`;
  const remedy =
    shell`start ${cluster}, or add --without ${cluster} to go by the backup's zones and access ` +
    "rules, which may be outdated";
  const tls = await certificatesOf(config, log);
  const channels = new Channels(tls);
  channels.platformId = () => platformOf(tree);
  const deadlineMs = performance.now() + patienceMs;
  try {
    for (let isFirst = true; performance.now() < deadlineMs; isFirst = false) {
      // oxlint-disable-next-line no-await-in-loop -- polls run sequentially
      const table = await tableOf(config, keeper, channels);
      if (table !== undefined) return table;
      if (signal.aborted) break;
      if (isFirst) log.warn({ cluster }, `waiting, because ${need}: ${remedy}`);
      // oxlint-disable-next-line no-await-in-loop -- polls run sequentially
      await pause(pollMs);
    }
    throw new OperatorError("GLOBAL_UNAVAILABLE", `${need}, which has not answered: ${remedy}`);
  } finally {
    channels.close();
    tls?.close();
  }
}

/** The newest table among the members that have a leader, and so are not left over from a loss. */
async function tableOf(
  config: NodeConfig,
  { cluster, members }: Keeper,
  channels: Channels,
): Promise<ZoneTable | undefined> {
  const only = { global: config.global, regions: { [cluster]: members } };
  const statuses = await statusOfOtherClusters({ ...config, ...only }, channels.to);
  const names = (statuses.get(cluster) ?? []).flatMap(({ node, leader, znodes }) =>
    leader !== "" && znodes > 1 ? [node, baseName(node)] : [],
  );
  const led = members.filter(({ node }) => names.includes(node));
  const newest = await newestTable(config, channels, led);
  const table = newest && parseZones(Buffer.from(newest.data).toString());
  return typeof table === "object" ? table : undefined;
}
