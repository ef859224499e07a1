import { createHash } from "node:crypto";

import {
  type BackupStore,
  isHomeOf,
  type Lack,
  lackInWords,
  lacksAt,
  listBackups,
  type Manifest,
  type Moment,
  type NodeRecord,
  replay,
  Restores,
} from "@meridian/backup";
import { InputError, OperatorError } from "@meridian/input";
import { configurationCodec, writeFirstSnapshot } from "@meridian/replica";
import { decodeChange, decodeLoss, systemClock } from "@meridian/serving";
import { levelIdentity, openLevelStorage, retireLevelStorage } from "@meridian/storage";
import {
  type Change,
  type Founding,
  isWithin,
  type Loss,
  lostHistory,
  nextIncarnation,
  quotasPath,
  sequenceGap,
  shell,
  type SnapshotRecord,
  Tree,
  unconfirmedPath,
  zonesPath,
  type ZoneTable,
} from "@meridian/tree";
import { Change as ChangeMessage, Loss as LossMessage } from "@meridian/wire";

import type { NodeConfig } from "../config/node-config.ts";
import { clusterOf } from "../config/role.ts";
import { isFurtherGroup } from "../node/tier-options.ts";
import type { Log } from "../observability/log.ts";
import { catchUpOnTables, type LaterHistory } from "./later-history.ts";
import { type MemberPlace, storageOptions } from "./member-data.ts";
import { checkMirrors, savedIndexOf, spentRestore } from "./restore-checks.ts";
import { markUnconfirmed } from "./restored-access.ts";
import { awaitTable, keeperOf } from "./table-keeper.ts";
import { UnmergedRanges } from "./unmerged-ranges.ts";

/** The backup and point in time from which an empty node is restored. */
export interface RestoreSource {
  readonly store: BackupStore;
  /** As `readBackups` returns it, with what an earlier release has not recorded. */
  readonly manifest: Manifest;
  readonly moment: Moment;
  /** The moment that the operator has named, or Infinity. */
  readonly asked: Moment;
  /** The new incarnation. Only a cluster's first restore from a store may leave it open. */
  readonly incarnation: number | undefined;
  /**
   * Roots of the zones that may start empty if the backup lacks them, or cannot merge them. Also
   * the clusters whose zone table is not awaited, and whose later state may be lost.
   */
  readonly without: readonly string[];
  /** Ends the wait for another cluster. */
  readonly signal: AbortSignal;
  /** Names an intact backup, as a sentence to append to the refusal of a damaged one. */
  readonly alternative?: () => Promise<string>;
}

/** The state with which a cluster restarts. All members compute the same state. */
export interface Restoration {
  readonly copy: Copy;
  readonly incarnation: number;
  /** An index higher than any in the lost histories. */
  readonly index: number;
  /** How many sequence numbers each znode skips. */
  readonly sequenceGap: number;
  /** The jumps of the doors' revisions, so that keys keep theirs. */
  readonly jumps: Tree["jumps"];
  readonly emptied: Emptied | undefined;
}

/** The ranges that start empty although the backup has their data. */
interface Emptied {
  readonly ranges: UnmergedRanges;
  readonly roots: ReadonlySet<string>;
}

/**
 * Number of indexes skipped for each lost history. The cluster may have advanced after the backup
 * ended, and its indexes must never be reused.
 */
export const indexGap: number = 2 ** 30;
/** Upper bound on the log size of a node that is still waiting for its cluster to bootstrap. */
const waitingBytesMax = 1024 * 1024;

/**
 * Reads a backup, and chooses numbers higher than those used by any backup or restore in its store,
 * or by any mirror in another region.
 * @throws {OperatorError} if the flags have started the cluster before, or the backup is corrupt,
 * is older than a mirror, lacks one of the cluster's zones, or has data that would never merge.
 */
export async function readRestoration(
  config: NodeConfig,
  source: RestoreSource,
  log: Log,
): Promise<Restoration> {
  const { store, manifest } = source;
  const cluster = clusterOf(config);
  const restores = new Restores(await store.list());
  const backups = await listBackups(store);
  const histories = backups.map(({ incarnations, indexes }) => {
    return { incarnation: incarnations?.[cluster] || 1, index: indexes?.[cluster] ?? 0 };
  });
  const begun = restores.incarnations.get(cluster);
  // A zone may have moved to any other cluster after the backup, and got tokens of its incarnation.
  const ofAll = backups.flatMap(({ incarnations = {} }) => Object.values(incarnations));
  const choose = (): number => {
    const used = Math.max(begun ?? 1, ...histories.map((each) => each.incarnation));
    const next = Math.max(used, ...ofAll) + 1;
    const { incarnation = next } = source;
    if (source.incarnation === undefined && begun !== undefined)
      throw spentRestore(cluster, `${cluster} was restored from ${store.location} before`, next);
    if (incarnation > used) return incarnation;
    throw spentRestore(cluster, `${cluster} has had incarnation ${used} already`, next);
  };
  // The refusal must not wait for the backup to be read, or for another cluster.
  choose();
  const { copy, emptied, mirror } = await checkedCopy(config, source, log);
  if (mirror !== undefined) histories.push({ ...mirror, incarnation: mirror.incarnation || 1 });
  const incarnation = choose();
  for (const doubt of doubtsOf(config, source, mirror !== undefined))
    log.warn({ incarnation }, doubt);
  // Each intermediate incarnation may have been restored from any of the backups.
  const gapsAfter = (earlier: number): number => Math.max(1, incarnation - earlier);
  const ends = [...histories, { incarnation: copy.incarnation, index: copy.indexMax }];
  const index = Math.max(...ends.map((end) => end.index + indexGap * gapsAfter(end.incarnation)));
  const gaps = gapsAfter(copy.incarnation) + restores.writtenSince(manifest);
  const jumps = manifest.jumps?.[cluster] ?? [];
  return { copy, incarnation, index, sequenceGap: gaps * sequenceGap, jumps, emptied };
}

/** Reads a backup, and compares it with what the other clusters know. */
async function checkedCopy(
  config: NodeConfig,
  source: RestoreSource,
  log: Log,
): Promise<Pick<Restoration, "copy" | "emptied"> & Pick<LaterHistory, "mirror">> {
  const cluster = clusterOf(config);
  const read = await copyOf(cluster, source);
  const { tree, indexMax, atMs } = read;
  const { zones: before } = tree.holding;
  const keeper = keeperOf(config, tree);
  const isAsked = keeper !== undefined && !source.without.includes(keeper.cluster);
  const table = isAsked ? await awaitTable(config, keeper, { ...source, tree, log }) : undefined;
  const { mirror, mirrors, tables } = await catchUpOnTables(config, tree, log);
  checkMirrors(config, tree, mirrors, source);
  for (const { path } of tables)
    log.warn(
      { path, from: mirror?.region },
      "using a system table that is newer than the one in the backup",
    );
  // A group has taken the keeper's table already.
  const tier = isFurtherGroup(config) ? undefined : table;
  const emptied = tier && emptiedRanges(tree, tier, { ...source, cluster }, log);
  checkZones(config, { ...read, before, tier }, source, log);
  // A region that has outlived the keeper knows what was revoked after the backup.
  const isOutlived = (mirror?.index ?? 0) >= Math.max(1, savedIndexOf(source.manifest, cluster));
  const isDoubtful = keeper === undefined ? !isOutlived : isAsked;
  const isMarked = isDoubtful && (await markUnconfirmed(config, tree, { index: indexMax, atMs }));
  // Members that adopted other tables, or emptied other ranges, must not treat their snapshots as
  // identical.
  const own = (emptied?.roots.size ?? 0) + Number(isMarked);
  const changes = tables.reduce((sum, { index }) => sum + index, own);
  return { copy: { ...read, term: read.term + (changes % 2 ** 30) }, emptied, mirror };
}

/**
 * Compares a region's backup with the platform's zone table, and returns what must start empty.
 * @throws {OperatorError} INCOMPLETE unless `without` names each of those ranges.
 */
function emptiedRanges(
  tree: Tree,
  tier: ZoneTable,
  { cluster, manifest, store, without }: RestoreSource & { readonly cluster: string },
  log: Log,
): Emptied {
  const ranges = new UnmergedRanges(cluster, [tree.holding.zones, tier], tree.regions);
  const roots = ranges.rootsIn(recordsOfTree(tree));
  const refused = [...roots].filter((path) => !without.includes(path));
  const catchUp = shell`\`meridian backup restore --to ${store.location} --path ZONE\``;
  if (refused.length > 0) {
    const what =
      `${manifest.id} has data that a home wrote in ${refused.join(", ")}, where the platform ` +
      "has an eventual zone now, so the regions would never agree on it";
    const flags = refused.map((path) => shell`--without ${path}`).join(" ");
    const advice = `Add ${flags} to start without that data, and bring it back with ${catchUp}`;
    throw new OperatorError("INCOMPLETE", `${what}. ${advice}`);
  }
  for (const zone of roots)
    log.warn({ zone }, `leaving out a zone that is eventual now; for its data, run ${catchUp}`);
  return { ranges, roots };
}

/** What a restore cannot rule out. `isMirrored` means that a region has outlived the cluster. */
function doubtsOf(
  config: NodeConfig,
  source: RestoreSource,
  isMirrored: boolean,
): readonly string[] {
  const { global, regions, region, doors } = config;
  const hasOthers = global.length > 0 || Object.keys(regions).some((name) => name !== region);
  const hasEtcd = (doors.etcd ?? doors.ports) !== undefined;
  const doubts: string[] = [];
  if (hasOthers && !isMirrored && source.incarnation === undefined) {
    doubts.push(
      "fencing tokens may fall in a zone that changed its home after the backup: if one did, " +
        "restore again with an --incarnation above any that a cluster has had, plus one for " +
        "each takeover",
    );
  }
  if (source.manifest.jumps === undefined && (hasEtcd || doors.zookeeper !== undefined)) {
    doubts.push(
      "the backup is of an earlier release and has no offset for the doors: if a cutover or a " +
        "backend had raised their revisions, these are lower now, so restart the doors' clients",
    );
  }
  if (hasOthers && hasEtcd) {
    doubts.push("etcd keys that another home wrote may have other revisions: read them again");
  }
  return doubts;
}

/**
 * Populates a node's empty data directory, so that its cluster continues in the next incarnation.
 */
export async function restoreData(
  config: NodeConfig,
  { cluster, regions, configuration }: MemberPlace,
  { copy, emptied, ...numbers }: Restoration,
  log: Log,
): Promise<void> {
  const { incarnation, index } = numbers;
  const zones = copy.tree.get(zonesPath)?.data ?? new Uint8Array(0);
  const clock = { ms: copy.atMs, counter: 0 };
  const founding = foundingOf(config, regions, zones);
  const quotas = copy.tree.get(quotasPath)?.data ?? new Uint8Array(0);
  const next = { founding, quotas, clock, formerHomes: [lostHistory(copy.atMs)], ...numbers };
  const isWitness = config.role === "witness";
  const identity = { cluster, node: config.node, incarnation };
  const storage = await openLevelStorage(await storageOptions(config, identity, log));
  try {
    const kept = emptied?.ranges.without(emptied.roots, recordsOf(copy)) ?? recordsOf(copy);
    const records = isWitness ? undefined : nextIncarnation(kept, next);
    const first = { configuration, index, term: copy.term, wallMs: systemClock.wallMs() };
    await writeFirstSnapshot(storage, first, records);
  } finally {
    await storage.close();
  }
}

/** The bootstrap command with which a node's cluster restarts. */
export function foundingOf(
  config: NodeConfig,
  regions: readonly string[],
  zones: Uint8Array,
): Founding {
  const kind = isFurtherGroup(config) && { isGroup: true };
  return { kind: "bootstrap", cluster: clusterOf(config), regions, zones, ...kind };
}

/**
 * Adds the zones that have moved since the backup, and were then all or part of a zone that it
 * lacks. `before` is the backup's zone table.
 */
function withMoved(lacks: readonly Lack[], before: ZoneTable, now: ZoneTable): readonly Lack[] {
  const prefixOf = (path: string): string => before.ownership(path).zone.prefix;
  const moved = now.zones.filter((zone) => zone.moved !== undefined);
  const parts = moved.flatMap(({ prefix: path, home }) => {
    const whole = lacks.find(
      (it) => isWithin(path, it.path) && prefixOf(it.path) === prefixOf(path),
    );
    return whole === undefined || whole.home === home
      ? []
      : { ...whole, path, home, cause: "moved" };
  });
  return [...new Map([...lacks, ...parts].map((lack) => [lack.path, lack])).values()];
}

/** Rejects a backup that lacks a zone owned by this cluster, because the zone would start empty. */
function checkZones(
  config: NodeConfig,
  { tree, atMs, before, tier }: Copy & { before: ZoneTable; tier: ZoneTable | undefined },
  { manifest, without }: RestoreSource,
  log: Log,
): void {
  const cluster = clusterOf(config);
  const lacking = lacksAt(manifest.lacks ?? [], atMs);
  const own = withMoved(lacking, before, tier ?? tree.holding.zones).filter(({ path }) => {
    if (tier?.ownership(path).cluster === cluster) return true;
    // The zone may have moved since the backup began.
    const { cluster: home = "", residency = [] } = tree.ownership(path);
    return isFurtherGroup(config) ? home === cluster : isHomeOf(cluster, { path, home, residency });
  });
  const refused = own.filter(({ path }) => !without.includes(path));
  if (refused.length > 0) {
    const lacks = refused.map((lack) => lackInWords(lack, manifest.region)).join("; and ");
    const flags = refused.map(({ path }) => shell`--without ${path}`).join(" ");
    const advice = `Restore ${cluster} from a backup that has all its zones, or add ${flags}`;
    throw new OperatorError("INCOMPLETE", `${manifest.id} lacks ${lacks}. ${advice}`);
  }
  for (const { path } of own) log.warn({ zone: path }, "the backup lacks a zone of this cluster");
}

/**
 * Whether the node has participated in a cluster. A node that was only waiting for bootstrap has no
 * entries with commands, and its data is moved aside.
 */
export async function hasData(config: NodeConfig, data: string, log: Log): Promise<boolean> {
  const identity = await levelIdentity(data, configurationCodec);
  if (identity === undefined) return false;
  const options = await storageOptions(config, identity, log);
  const storage = await openLevelStorage(options);
  try {
    const { log: entries } = storage;
    if (entries.snapshot() !== undefined || entries.firstIndex() > 1) return true;
    const end = entries.lastIndex() + 1;
    const first = end === 1 ? [] : entries.entries(1, end, waitingBytesMax);
    if (first.length < end - 1 || first.some(({ kind }) => kind === "command")) return true;
  } finally {
    await storage.close();
  }
  await retireLevelStorage(options);
  return false;
}

/** The contents of a backup, in the form of an edge's mirror. */
interface Copy {
  readonly tree: Tree;
  /** The conflict journal by id, oldest first. */
  readonly losses: ReadonlyMap<string, Loss>;
  /** The cluster's incarnation at the point in time being restored. */
  readonly incarnation: number;
  /** Highest index in the backup, across all clusters. */
  readonly indexMax: number;
  readonly atMs: number;
  /** A term derived from the backup's digest, so that different contents give different terms. */
  readonly term: number;
}

async function copyOf(cluster: string, source: RestoreSource): Promise<Copy> {
  const { store, manifest, moment, alternative } = source;
  const losses = new Map<string, Loss>();
  let own = manifest.incarnations?.[cluster] || 1;
  const tree = Tree.mirrorOf("", 1);
  const digest = createHash("sha256").update(manifest.id);
  let indexMax = 0;
  let atMs = manifest.startedMs;
  let progress = 0;
  for await (const { transactions, damage, sha256 } of replay(store, manifest, moment)) {
    if (damage !== undefined) {
      const what = `${damage.file} is ${damage.reason}`;
      const advice =
        "start with an empty data directory and use `meridian backup restore --partial`";
      const remedies = `To restore the rest, ${advice}${(await alternative?.()) ?? ""}`;
      throw new InputError(`${manifest.id} is incomplete: ${what}. ${remedies}`);
    }
    digest.update(`${sha256} ${transactions.length}`);
    for (const { position, incarnation = 1, timeMs, nodes, losses: lost = [] } of transactions) {
      for (const encoded of lost) {
        const loss = decodeLoss(LossMessage.decode(Buffer.from(encoded, "base64")));
        losses.set(loss.id, loss);
      }
      // Each restore decides anew whether it needs a confirmation.
      const saved = nodes.filter(({ path }) => path !== unconfirmedPath);
      const changes = saved.map((node) => changeOf(node, manifest.region === cluster));
      indexMax = changes.reduce(
        (most, { stat }) => Math.max(most, stat.mzxid, stat.pzxid, stat.revisions?.modified ?? 0),
        indexMax,
      );
      atMs = Math.max(atMs, timeMs);
      const [origin = "", index = ""] = position.split("@");
      indexMax = Math.max(indexMax, Number(index));
      if (origin === cluster) own = incarnation;
      if (position === "") tree.mirrorSeed(changes);
      else tree.mirror({ origin, incarnation, index: Number(index), timeMs, changes });
    }
    progress += 1;
    tree.mirrorProgress(progress, []);
  }
  const term = 1 + (digest.digest().readUInt32BE() >>> 2);
  return { tree, losses, incarnation: own, indexMax, atMs, term };
}

/** `isOwn` means that the backup was read from the cluster that is restored. */
function changeOf({ path, data = "", exact }: NodeRecord, isOwn: boolean): Change {
  // Only builds from before release 0.1.0 wrote none. Invented versions would repeat real ones.
  if (exact === undefined) {
    const advice = "start with an empty data directory and use `meridian backup restore`";
    throw new InputError(
      `the backup has no versions of znodes, which a node needs to start from it: ${advice}`,
    );
  }
  const message = ChangeMessage.decode(Buffer.from(exact, "base64"));
  const change = decodeChange({ ...message, path, data: Buffer.from(data, "base64") });
  const { createdRevision: created, modifiedRevision: modified } = message;
  if (!isOwn || modified === 0) return change;
  return { ...change, stat: { ...change.stat, revisions: { created, modified } } };
}

function* recordsOf({ tree, losses }: Copy): Generator<SnapshotRecord, undefined> {
  for (const loss of losses.values()) yield { kind: "loss", loss };
  return yield* recordsOfTree(tree);
}

/** Yields the records of a tree's snapshot. */
export function* recordsOfTree(tree: Tree): Generator<SnapshotRecord, undefined> {
  const snapshot = tree.snapshot();
  let slice: SnapshotRecord[] = [];
  const sink = { add: (record: SnapshotRecord) => slice.push(record), addPlain: () => false };
  while (snapshot.pour(sink)) {
    yield* slice;
    slice = [];
  }
  return undefined;
}
