import { OperatorError } from "@meridian/input";
import { addressFor, decodeChange } from "@meridian/serving";
import {
  accessPath,
  globalCluster,
  parseRegions,
  parseZones,
  platformOf,
  quotasPath,
  regionsPath,
  revocationsPath,
  tokensPath,
  storesPath,
  type Tree,
  unconfirmedPath,
  zonesPath,
} from "@meridian/tree";
import type { IChange } from "@meridian/wire";
import { baseName } from "@meridian/wire/member-name";

import type { NodeConfig } from "../config/node-config.ts";
import { clusterOf } from "../config/role.ts";
import { certificatesOf } from "../listeners/certificates.ts";
import { Channels } from "../node/channels.ts";
import { type MirrorPosition, mirrorsIn, statusOfOtherClusters } from "../node/other-clusters.ts";
import { isFurtherGroup } from "../node/tier-options.ts";
import type { Log } from "../observability/log.ts";
import { readTable } from "./table-read.ts";

/** What other regions know about a cluster that is restarting from an older state. */
export interface LaterHistory {
  /** The most advanced mirror of the cluster, or undefined if no responding region has one. */
  readonly mirror: MirrorPosition | undefined;
  /** The mirror at each responding member of those regions. */
  readonly mirrors: readonly MirrorPosition[];
  /** Paths of the tables that were adopted, each with the index of its last write. */
  readonly tables: readonly { readonly path: string; readonly index: number }[];
  /** Regions that did not respond. */
  readonly silent: readonly string[];
}

/**
 * Asks the other regions how far they have mirrored this node's cluster. If the cluster owns the
 * tables and a region has newer ones, the newer tables are written to `tree`, because other regions
 * have already acted on them. Reverting the zones would drop data and lift residency restrictions,
 * and reverting the rules would restore revoked permissions. A group takes the newer tables too, or
 * it would accept strict writes to a zone that has moved away.
 */
export async function catchUpOnTables(
  config: NodeConfig,
  tree: Tree,
  log: Log,
): Promise<LaterHistory> {
  const tls = await certificatesOf(config, log);
  const channels = new Channels(tls);
  channels.platformId = () => platformOf(tree);
  try {
    const isGroup = isFurtherGroup(config);
    const global = isGroup ? config.global : [];
    const others = await statusOfOtherClusters({ ...config, global }, channels.to);
    const silent = [...others].flatMap(([region, answers]) => (answers.length > 0 ? [] : [region]));
    const mirrors = mirrorsIn(others, config);
    const [mirror] = mirrors;
    if (!isGroup && tree.ownership(zonesPath).cluster !== clusterOf(config))
      return { mirror, mirrors, tables: [], silent };
    const handed = isGroup ? undefined : await handedOver(config, channels);
    const led = others.get(globalCluster)?.filter((it) => it.leader !== "" && it.znodes > 1);
    const keeper = led?.find((it) => it.state === "leader") ?? led?.[0];
    const holder = (keeper ?? mirror)?.node;
    const newer = handed ? [handed] : await newerTables(config, channels, tree, holder);
    for (const change of newer) tree.mirrorSeed([decodeChange(change)]);
    const tables = newer.map(({ path, stat }) => ({ path, index: stat?.mzxid ?? 0 }));
    return { mirror, mirrors, tables, silent };
  } finally {
    channels.close();
    tls?.close();
  }
}

/** Returns the newest zone table among those of the members that respond. */
export async function newestTable(
  config: NodeConfig,
  channels: Channels,
  members: NodeConfig["global"],
): Promise<IChange | undefined> {
  const asked = members.map((member) =>
    readTable(channels.to(addressFor(member, config.region)), zonesPath),
  );
  const answers = await Promise.allSettled(asked);
  const found = answers.flatMap((answer) => ("value" in answer ? (answer.value ?? []) : []));
  return found.toSorted((a, b) => (b.stat?.mzxid ?? 0) - (a.stat?.mzxid ?? 0))[0];
}

/** Returns the tables that are newer at another node than in the tree. */
async function newerTables(
  config: NodeConfig,
  channels: Channels,
  tree: Tree,
  name: string | undefined,
): Promise<readonly IChange[]> {
  if (name === undefined) return [];
  const members = [...config.global, ...Object.values(config.regions).flat()];
  const holder = members.find(({ node }) => [name, baseName(name)].includes(node));
  if (holder === undefined) return [];
  const address = addressFor(holder, config.region);
  const paths = [
    regionsPath,
    zonesPath,
    accessPath,
    quotasPath,
    revocationsPath,
    storesPath,
    tokensPath,
    unconfirmedPath,
  ];
  const asked = paths.map((path) => readTable(channels.to(address), path));
  const found = (await Promise.all(asked)).filter((change) => change !== undefined);
  return found.filter(({ path, stat, data }) => {
    // The newer zones may live in groups that only the newer region list names.
    const isNeeded =
      path !== regionsPath || parseRegions(data).some(({ voters }) => voters !== undefined);
    return isNeeded && (stat?.mzxid ?? 0) > (tree.stat(path)?.mzxid ?? 0);
  });
}

/**
 * Returns the global tier's zone table, if this region has handed its table over to that tier. The
 * region's older state predates the handover, so it would otherwise accept writes to strict zones
 * itself.
 * @throws {OperatorError} if the global tier is unreachable.
 */
async function handedOver(config: NodeConfig, channels: Channels): Promise<IChange | undefined> {
  const voters = config.global.filter(({ role }) => role === "global-voter");
  if (voters.length === 0 || clusterOf(config) === globalCluster) return undefined;
  const newest = await newestTable(config, channels, voters);
  if (newest === undefined) {
    const why =
      `this node's data for ${config.region} predates the transfer ` +
      "of the zone table to the global tier";
    throw new OperatorError("GLOBAL_UNAVAILABLE", `${why}: start the global tier first`);
  }
  const table = parseZones(Buffer.from(newest.data).toString());
  const isHanded = typeof table !== "string" && table.ownership("/").cluster === config.region;
  return isHanded && table.ownership(zonesPath).cluster === globalCluster ? newest : undefined;
}
