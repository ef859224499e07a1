import { join } from "node:path";

import type { Configuration } from "@meridian/consensus";
import { configurationCodec, type MemberData, openMemberData } from "@meridian/replica";
import { type IncarnationChange, moveToIncarnation } from "@meridian/global";
import { systemClock } from "@meridian/serving";
import {
  type Identity,
  levelIdentity,
  type LevelStorageOptions,
  openLevelStorage,
  rebuildLevelStorage,
  refoundLevelStorage,
  retireLevelStorage,
  type Storage,
  type StorageNotice,
} from "@meridian/storage";

import type { NodeConfig } from "../config/node-config.ts";
import { cipherOf } from "./data-keys.ts";
import { sealDivergence, writeLines } from "./divergence-file.ts";
import { leaderOfOthers } from "../node/other-members.ts";
import type { Log } from "../observability/log.ts";

/** Incarnation of a newly bootstrapped cluster. */
const firstIncarnation = 1;
/** How long a member with damaged data waits for a leader before it refuses to start. */
const patienceMs = 30_000;

/** A node's position in its cluster, according to its configuration. */
export interface MemberPlace {
  readonly cluster: string;
  /** Regions whose znode exists in the initial tree. */
  readonly regions: readonly string[];
  readonly configuration: Configuration;
}

/**
 * Returns the incarnation that a node's data belongs to. For a node without data, this is the
 * incarnation that it joins, which defaults to the first.
 * @throws {StorageError}
 */
export async function storedIncarnation(
  { data = "" }: NodeConfig,
  joined: () => Promise<number | undefined>,
): Promise<number> {
  const identity = await levelIdentity(data, configurationCodec);
  return identity?.incarnation ?? (await joined()) ?? firstIncarnation;
}

/**
 * Opens a member's persistent state in its data directory.
 * @throws {StorageError} in the same cases as `openMemberData`.
 */
export async function openData(
  config: NodeConfig,
  identity: Identity,
  log: Log,
): Promise<MemberData> {
  const { node, role, cluster } = config;
  const { historyBytes } = config.limits;
  const options = await storageOptions(config, identity, log);
  const others = cluster.filter((peer) => peer.role !== "regional-observer" && peer.node !== node);
  const opened = await openMemberData({
    open: () => openLevelStorage(options),
    rebuild: () => rebuildLevelStorage(options),
    witness: role === "witness",
    ...(historyBytes !== undefined && {
      limits: { versionBytesMax: Math.max(historyBytes, versionBytesMin) },
    }),
    otherVoters: others.length,
    findLeader: () => leaderOfOthers(config, identity.incarnation, log),
    patienceMs,
    clock: systemClock,
    log,
  });
  await sealDivergence(options.directory, options.cipher).catch((error: unknown) => {
    log.error({ error: String(error) }, "cannot seal divergence/: free up space, or delete it");
  });
  return opened;
}

/** Prepares a stopped member's data for another incarnation. See `moveToIncarnation`. */
export function moveData(
  config: NodeConfig,
  storage: Storage,
  change: IncarnationChange,
  log: Log,
): Promise<void> {
  const { data = "" } = config;
  const of = (identity: Identity): Promise<LevelStorageOptions> =>
    storageOptions(config, identity, log);
  const disk = {
    make: async (identity: Identity, birth: string) =>
      await openLevelStorage({ ...(await of(identity)), birth: () => birth }),
    refound: async (
      from: Identity,
      identity: Identity,
      configuration: IncarnationChange["configuration"],
    ) => await refoundLevelStorage({ ...(await of(identity)), from, configuration }),
    retire: async (identity: Identity) => await retireLevelStorage(await of(identity)),
    keep: async (name: string, lines: Iterable<string>) =>
      await writeLines(join(data, name), lines, await cipherOf(config)),
  };
  return moveToIncarnation(storage, change, disk, log);
}

/** Moves a stopped member's data aside, so that it starts as a new member next time. */
export async function retireData(config: NodeConfig, storage: Storage, log: Log): Promise<void> {
  await storage.close();
  await retireLevelStorage(await storageOptions(config, storage.identity, log));
}

/** A store keeps this much of its old revisions even without a history on disk. */
const versionBytesMin = 12 * 1024 * 1024;

const noticeTexts: Readonly<Record<StorageNotice["kind"], string>> = {
  "snapshot-leftover": "deleted the remains of an unfinished snapshot",
  "log-leftover": "deleted log entries that a crash left behind",
  "journal-dropped": "dropped an incomplete or damaged record from the storage's journal",
  "member-restored": "restored a damaged member file from its copy",
  "acquaintances-restored": "restored the damaged record of other members from its copy",
  "reserve-freed":
    "the disk is nearly full and writes are being rejected: free up space or enlarge the disk",
  "key-idle": "no data is encrypted with this old key any more",
  "pages-lost": "dropped old history, because the disk is full, slow or damaged",
};

/** Builds the storage options for a node's data directory. */
export async function storageOptions(
  config: NodeConfig,
  identity: Identity,
  log: Log,
): Promise<LevelStorageOptions> {
  const { role, data = "", limits } = config;
  return {
    directory: data,
    ...(limits.reserveBytes === undefined ? {} : { reserveBytes: limits.reserveBytes }),
    ...(limits.historyBytes === undefined ? {} : { pageBytesMax: limits.historyBytes }),
    identity,
    codec: configurationCodec,
    create: true,
    witness: role === "witness",
    cipher: await cipherOf(config),
    onNotice: (notice) => log.warn(notice, noticeTexts[notice.kind]),
  };
}
