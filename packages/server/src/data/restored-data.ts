import { createHash } from "node:crypto";

import type { BackupStore, Manifest, Moment, NodeRecord } from "@meridian/backup";
import { InputError } from "@meridian/input";
import { configurationCodec, writeFirstSnapshot } from "@meridian/replica";
import { decodeChange } from "@meridian/serving";
import { levelIdentity, openLevelStorage, retireLevelStorage } from "@meridian/storage";
import {
  type Change,
  nextIncarnation,
  quotasPath,
  type SnapshotRecord,
  Tree,
  zonesPath,
} from "@meridian/tree";
import { Change as ChangeMessage } from "@meridian/wire";

import type { NodeConfig } from "../config/node-config.ts";
import type { Log } from "../observability/log.ts";
import { type MemberPlace, storageOptions } from "./member-data.ts";

/** The backup and point in time from which an empty node is restored. */
export interface RestoreSource {
  readonly store: BackupStore;
  readonly manifest: Manifest;
  readonly moment: Moment;
  /** The new incarnation. Default: one more than the highest in the store. */
  readonly incarnation: number | undefined;
}

/**
 * Number of indexes skipped on restore. The lost cluster may have advanced after the backup ended,
 * and its indexes must never be reused.
 */
const indexGap = 2 ** 30;
/** Upper bound on the log size of a node that is still waiting for its cluster to bootstrap. */
const waitingBytesMax = 1024 * 1024;

/**
 * Fills the empty directory of a node from a backup, so that its cluster goes on in the next
 * incarnation. All members read the same backup, so they begin with the same state. Does nothing if
 * the node has data.
 */
export async function restoreData(
  config: NodeConfig,
  place: MemberPlace,
  source: RestoreSource,
  log: Log,
): Promise<void> {
  const { data } = config;
  if (data === undefined) return;
  if (await hasData(config, data, log)) {
    log.info({ data }, "the node has data already: nothing is restored");
    return;
  }
  const startedMs = performance.now();
  const copy = await copyOf(source);
  const { cluster, regions, configuration } = place;
  const zones = copy.tree.get(zonesPath)?.data ?? new Uint8Array(0);
  const incarnation = await incarnationOf(cluster, source);
  const index = copy.indexMax + indexGap;
  const clock = { ms: copy.atMs, counter: 0 };
  const founding = { kind: "bootstrap", cluster, regions, zones } as const;
  const quotas = copy.tree.get(quotasPath)?.data ?? new Uint8Array(0);
  const next = { founding, quotas, incarnation, index, clock };
  const isWitness = config.role === "witness";
  const identity = { cluster, node: config.node, incarnation };
  const storage = await openLevelStorage(await storageOptions(config, identity, log));
  try {
    const records = isWitness ? undefined : nextIncarnation(recordsOf(copy.tree), next);
    await writeFirstSnapshot(storage, { configuration, index, term: copy.term }, records);
  } finally {
    await storage.close();
  }
  const at = new Date(copy.atMs).toISOString();
  const ms = Math.round(performance.now() - startedMs);
  log.warn({ backup: source.manifest.id, at, incarnation, ms }, "restored from a backup");
}

/**
 * Whether the node has taken part in a cluster. A node that waited for its cluster to be founded
 * has only entries without a command; they are set aside.
 */
async function hasData(config: NodeConfig, data: string, log: Log): Promise<boolean> {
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

/** What a backup holds, as an edge would see it. */
interface Copy {
  readonly tree: Tree;
  /** Highest index in the backup, across all clusters. */
  readonly indexMax: number;
  readonly atMs: number;
  /** Derived from a digest of the backup, so different contents give different terms. */
  readonly term: number;
}

async function copyOf({ store, manifest, moment }: RestoreSource): Promise<Copy> {
  const { replay } = await import("@meridian/backup");
  const tree = Tree.mirrorOf("", 1);
  const digest = createHash("sha256").update(manifest.id);
  let indexMax = 0;
  let atMs = manifest.startedMs;
  let progress = 0;
  for await (const { transactions, damage, sha256 } of replay(store, manifest, moment)) {
    if (damage !== undefined) {
      const what = `${damage.file} is ${damage.reason}`;
      const advice = "start empty and use `meridian backup restore --partial`";
      throw new InputError(`${manifest.id} is not whole: ${what}. To get the rest, ${advice}`);
    }
    digest.update(`${sha256} ${transactions.length}`);
    for (const { position, incarnation = 1, timeMs, nodes } of transactions) {
      const changes = nodes.map((node) => changeOf(node));
      for (const { stat } of changes) indexMax = Math.max(indexMax, stat.mzxid, stat.pzxid);
      atMs = Math.max(atMs, timeMs);
      const [origin = "", index = ""] = position.split("@");
      indexMax = Math.max(indexMax, Number(index));
      if (position === "") tree.mirrorSeed(changes);
      else tree.mirror({ origin, incarnation, index: Number(index), timeMs, changes });
    }
    progress += 1;
    tree.mirrorProgress(progress, []);
  }
  return { tree, indexMax, atMs, term: 1 + (digest.digest().readUInt32BE() >>> 2) };
}

function changeOf({ path, data = "", exact }: NodeRecord): Change {
  if (exact === undefined) {
    const advice = "start empty and use `meridian backup restore`";
    throw new InputError(`the backup was made by an earlier release, without versions: ${advice}`);
  }
  const message = ChangeMessage.decode(Buffer.from(exact, "base64"));
  return decodeChange({ ...message, path, data: Buffer.from(data, "base64") });
}

async function incarnationOf(
  cluster: string,
  { store, incarnation }: RestoreSource,
): Promise<number> {
  if (incarnation !== undefined) return incarnation;
  const { listBackups } = await import("@meridian/backup");
  const known = (await listBackups(store)).map(({ incarnations }) => incarnations?.[cluster] ?? 1);
  return Math.max(1, ...known) + 1;
}

function* recordsOf(tree: Tree): Generator<SnapshotRecord, undefined> {
  const snapshot = tree.snapshot();
  let slice: SnapshotRecord[] = [];
  const sink = { add: (record: SnapshotRecord) => slice.push(record), addPlain: () => false };
  while (snapshot.pour(sink)) {
    yield* slice;
    slice = [];
  }
  return undefined;
}
