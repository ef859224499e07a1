import { type Configuration, membersOf } from "@meridian/consensus";
import { InputError, OperatorError } from "@meridian/input";
import {
  configurationCodec,
  readSurvivor,
  soleVoter,
  type Survivor,
  writeFirstSnapshot,
} from "@meridian/replica";
import { systemClock } from "@meridian/serving";
import {
  type Identity,
  levelIdentity,
  openLevelStorage,
  refoundLevelStorage,
} from "@meridian/storage";
import { nextIncarnation, platformOf, quotasPath, sequenceGap, zonesPath } from "@meridian/tree";

import type { NodeConfig } from "../config/node-config.ts";
import { clusterOf } from "../config/role.ts";
import { statusOfOthers } from "../node/other-members.ts";
import { startFailure } from "../node/start-failure.ts";
import { configurationOf } from "../node/tier-options.ts";
import { type Log, openLog } from "../observability/log.ts";
import { catchUpOnTables } from "./later-history.ts";
import { storageOptions } from "./member-data.ts";
import { foundingOf, indexGap, recordsOfTree } from "./restored-data.ts";

/** A summary of the data that a forced recovery keeps and loses. */
export interface Recovery {
  readonly cluster: string;
  readonly node: string;
  /** The cluster's new incarnation. */
  readonly incarnation: number;
  /** The index up to which the surviving member has all entries. */
  readonly lastIndex: number;
  /** Time of the last write in the survivor's log, or 0 if its snapshot covers all writes. */
  readonly lastWriteMs: number;
  readonly znodes: number;
  /** Number of sessions that the recovery ends, along with their ephemeral nodes. */
  readonly sessions: number;
  /** The members that the recovery removes. */
  readonly removed: readonly string[];
  /** The reachable members and regions that are ahead of the survivor, and the index of each. */
  readonly ahead: readonly { readonly holder: string; readonly index: number }[];
  /** Tables that are adopted from another region's mirror, because its copy is newer. */
  readonly tables: readonly string[];
  /** Unreachable regions, which may be ahead of the survivor. */
  readonly silent: readonly string[];
}

/**
 * The size of a recovery's gaps, as a fraction of a restore's gaps. Recoveries are not recorded in
 * any backup store, so a later restore from an earlier backup must skip past a recovery's numbers
 * without knowing about it.
 */
const gapShare = 1 / 16;

/**
 * Makes a stopped member the only voter of its cluster, keeping all its data. As after a restore,
 * the cluster enters its next incarnation, has no sessions, and skips all numbers that the lost
 * members may have issued. An interrupted recovery must be run again.
 * @throws {OperatorError} if the member is running or has no data, or if its cluster has a
 *   leader.
 */
export async function recoverByForce(config: NodeConfig, isDryRun: boolean): Promise<Recovery> {
  const log = openLog("error", { node: config.node });
  try {
    const identity = await identityOf(config);
    const survivor = await read(config, identity, log);
    const recovery = await assess(config, identity, survivor, log);
    if (!isDryRun) await refound(config, identity, { ...survivor, recovery }, log);
    return recovery;
  } catch (error) {
    throw startFailure(config, error);
  }
}

async function identityOf(config: NodeConfig): Promise<Identity> {
  const { node, role, data } = config;
  if (data === undefined || !role.endsWith("-voter")) {
    const advice = role === "regional-observer" ? "set its role to regional-voter" : "use a voter";
    throw new InputError(
      `${node} is not a voter with a copy of the data (role ${role}): ${advice}`,
    );
  }
  const stored = await levelIdentity(data, configurationCodec);
  if (stored === undefined) throw new InputError(`${node} has no data in ${data}`);
  return { ...stored, cluster: clusterOf(config) };
}

async function read(config: NodeConfig, identity: Identity, log: Log): Promise<Survivor> {
  const storage = await openLevelStorage(await storageOptions(config, identity, log));
  try {
    const survivor = await readSurvivor(storage, configurationOf(config.cluster), systemClock);
    if (survivor.tree.cluster !== "") return survivor;
    throw new InputError(
      `${identity.node} has no copy of the data: use another member, or restore a backup`,
    );
  } finally {
    await storage.close();
  }
}

/** Queries the other members and regions to find out how much of the log they have. */
async function assess(
  config: NodeConfig,
  { cluster, node, incarnation }: Identity,
  { tree, configuration, lastWriteMs }: Survivor,
  log: Log,
): Promise<Recovery> {
  const [others, { mirror, tables, silent }] = await Promise.all([
    statusOfOthers(config, log),
    catchUpOnTables(config, tree, log),
  ]);
  const members = others.filter(({ platform }) => [platformOf(tree), ""].includes(platform));
  const leader = members.find(({ state }) => state === "leader");
  if (leader !== undefined) {
    const message =
      `${leader.node} is the leader of ${cluster}, ` + "so a forced recovery is not needed";
    throw new OperatorError("CHANGE_REFUSED", message);
  }
  const holders = members.map(({ node: holder, lastIndex: index }) => ({ holder, index }));
  if (mirror !== undefined) holders.push({ holder: mirror.region, index: mirror.index });
  return {
    cluster,
    node,
    incarnation: Math.max(incarnation, mirror?.incarnation ?? 0) + 1,
    lastIndex: tree.appliedIndex,
    lastWriteMs,
    znodes: tree.nodeCount,
    sessions: tree.sessionCount,
    removed: membersOf(configuration).filter((member) => member !== node),
    ahead: holders.filter(({ index }) => index > tree.appliedIndex),
    tables: tables.map(({ path }) => path),
    silent,
  };
}

async function refound(
  config: NodeConfig,
  from: Identity,
  { tree, configuration: before, lastWriteMs, recovery }: Survivor & { recovery: Recovery },
  log: Log,
): Promise<void> {
  const { cluster, node } = from;
  const { incarnation, lastIndex, ahead } = recovery;
  const configuration: Configuration = soleVoter(before, node);
  const options = await storageOptions(config, { cluster, node, incarnation }, log);
  const storage = await refoundLevelStorage({ ...options, from, configuration });
  try {
    const dataAt = (path: string): Uint8Array => tree.get(path)?.data ?? new Uint8Array(0);
    const index = Math.max(lastIndex, ...ahead.map((each) => each.index)) + indexGap * gapShare;
    const wallMs = systemClock.wallMs();
    const records = nextIncarnation(recordsOfTree(tree), {
      founding: foundingOf(config, tree.regions, dataAt(zonesPath)),
      quotas: dataAt(quotasPath),
      clock: { ms: Math.max(lastWriteMs, wallMs), counter: 0 },
      jumps: tree.jumps,
      formerHomes: tree.formerHomes.all,
      incarnation,
      index,
      sequenceGap: sequenceGap * gapShare,
    });
    const term = storage.hardState().term + 1;
    await writeFirstSnapshot(storage, { configuration, index, term, wallMs }, records);
    await storage.settleForced();
  } finally {
    await storage.close();
  }
}
