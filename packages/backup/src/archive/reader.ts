import { globalCluster } from "@meridian/tree";
import { Restores } from "../restores.ts";
import { ArchivedError } from "../store/archived-error.ts";
import { SealedError } from "../store/sealed-store.ts";
import { type BackupStore, isOwnFolder } from "../store/store.ts";
import { intactStart } from "./intact-start.ts";
import {
  archivedManifest,
  copyName,
  copyNumber,
  type Manifest,
  type NodeRecord,
  type Segment,
  type Transaction,
  unpacked,
} from "./format.ts";
import { parseManifest } from "./manifest-shape.ts";
import { rebuiltManifest } from "./rebuilt-manifest.ts";

/** A backup file that is missing or corrupt. */
export interface Damage {
  readonly file: string;
  readonly reason: "missing" | "damaged";
}

/** The nodes of a backup at one point in time. */
export interface RestoredState {
  /** The nodes, keyed by path. */
  readonly nodes: ReadonlyMap<string, NodeRecord>;
  readonly damages: readonly Damage[];
  /** Time of the last transaction included. */
  readonly atMs: number;
}

/** A restore point: milliseconds since 1970, or the last transaction as `CLUSTER@INDEX`. */
export type Moment = number | string;

/**
 * Lists the backups in a store, oldest first. Unreadable manifests are rebuilt from the segments.
 * Partially deleted backups are omitted, and an archived one has `isArchived`.
 */
export async function listBackups(store: BackupStore): Promise<readonly Manifest[]> {
  return (await storedBackups(store)).filter(({ isDeleted }) => isDeleted !== true);
}

/** Like `listBackups`, but includes partially deleted backups. */
export async function storedBackups(store: BackupStore): Promise<readonly Manifest[]> {
  const files = new Map<string, string[]>();
  const paths = await store.list();
  for (const path of paths) {
    const [id = "", name = ""] = path.split("/");
    if (!/^(?:manifest(?:\.\d+)?\.json|\d+\.jsonl\.gz)$/.test(name)) continue;
    files.getOrInsert(id, []).push(name);
  }
  const found: Manifest[] = [];
  for (const [id, names] of files) {
    const manifest = await manifestIn(store, id, names).catch((error: unknown) => {
      if (!(error instanceof ArchivedError)) throw error;
      return archivedManifest(id, error.writtenMs);
    });
    if (manifest !== undefined) found.push(manifest);
  }
  const restores = new Restores(paths);
  return found.map((it) => withRecord(it, restores));
}

/** Reads the manifest of a folder with these files. Returns undefined if it holds no backup. */
async function manifestIn(
  store: BackupStore,
  id: string,
  names: readonly string[],
): Promise<Manifest | undefined> {
  const content = await store.read(`${id}/manifest.json`).catch((error: unknown) => {
    // Another program's file of that name is not encrypted with the backups' key.
    if (isOwnFolder(id) || names.length > 1) throw error;
    return undefined;
  });
  const manifest = parseManifest(content);
  if (manifest === undefined) {
    const segments = names.filter((name) => name.endsWith(".gz"));
    return await rebuiltManifest(store, id, segments, content ? "damaged" : "missing");
  }
  const copy = names.reduce((highest, name) => Math.max(highest, copyNumber(name)), 0);
  if (copy === 0 || manifest.isDeleted === true) return manifest;
  return parseManifest(await store.read(`${id}/${copyName(copy)}`)) ?? manifest;
}

/** Adds `recordedIncarnation`. No node starts from a subtree, so its location has no records. */
function withRecord(manifest: Manifest, restores: Restores): Manifest {
  const { running, path, region = "", incarnations = {} } = manifest;
  // A region that is only a site reads the global tier.
  const cluster = Object.hasOwn(incarnations, region) ? region : globalCluster;
  const incarnation = incarnations[cluster] ?? 1;
  if (running === undefined || path !== "/" || incarnation <= 1) return manifest;
  const era = running[cluster]?.incarnation === incarnation ? running[cluster].era : undefined;
  return { ...manifest, recordedIncarnation: restores.lastBegun(cluster, incarnation, era) };
}

/** Time of a backup's snapshot, which is its earliest restore point. */
export function beginsMs({ segments, startedMs }: Manifest): number {
  return segments[0]?.fromMs ?? startedMs;
}

/** Reads a whole backup and returns its missing or corrupt files. */
export async function verifyBackup(
  store: BackupStore,
  manifest: Manifest,
): Promise<readonly Damage[]> {
  const damages = lostManifest(manifest);
  for await (const { damage } of replay(store, manifest, Infinity)) {
    if (damage !== undefined) damages.push(damage);
  }
  return damages;
}

/** The transactions of one segment, up to the restore point. */
export interface Replayed {
  readonly transactions: readonly Transaction[];
  /** Set if the file is missing or corrupt. */
  readonly damage?: Damage;
  /** Digest of the file. */
  readonly sha256: string;
}

/**
 * Yields a backup's transactions up to `moment`, one segment at a time. A corrupt segment is
 * reported, and its intact prefix is used.
 * @throws {Error} if `moment` is a transaction that the backup does not contain.
 * @throws {ArchivedError} if a file is archived.
 */
export async function* replay(
  store: BackupStore,
  manifest: Manifest,
  moment: Moment,
): AsyncGenerator<Replayed, undefined> {
  if (manifest.isArchived)
    throw new ArchivedError(`${store.location}/${manifest.id}`, manifest.untilMs);
  for (const segment of manifest.segments) {
    const { sha256 } = segment;
    const isLater = typeof moment === "number" && segment.fromMs > moment;
    // A mirror that catches up may add earlier transactions to the segments after this one.
    if (isLater && segment.kind === "changes") continue;
    const { transactions, ...fault } = await read(store, manifest.id, segment);
    const last = transactions.findIndex(({ position }) => position === moment);
    if (last >= 0) {
      yield { transactions: transactions.slice(0, last + 1), ...fault, sha256 };
      return undefined;
    }
    const isIncluded = ({ position, timeMs }: Transaction): boolean =>
      typeof moment === "string" || position === "" || timeMs <= moment;
    yield { transactions: transactions.filter(isIncluded), ...fault, sha256 };
  }
  if (typeof moment === "string") throw new Error(`the backup has no transaction ${moment}`);
  return undefined;
}

/** The time of the transaction at a position, or undefined if the backup does not have it. */
export async function timeOfTransaction(
  store: BackupStore,
  { id, segments }: Manifest,
  position: string,
): Promise<number | undefined> {
  for (const segment of segments) {
    if (segment.kind === "snapshot") continue;
    const { transactions } = await read(store, id, segment);
    const found = transactions.find((each) => each.position === position);
    if (found !== undefined) return found.timeMs;
  }
  return undefined;
}

/** Rebuilds the wanted nodes of a backup as of `moment`, and reports damaged files. */
export async function stateAt(
  store: BackupStore,
  manifest: Manifest,
  moment: Moment,
  isWanted: (path: string) => boolean = () => true,
): Promise<RestoredState> {
  const nodes = new Map<string, NodeRecord>();
  const damages = lostManifest(manifest);
  let atMs = manifest.startedMs;
  for await (const { transactions, damage } of replay(store, manifest, moment)) {
    if (damage !== undefined) damages.push(damage);
    for (const { timeMs, nodes: changed } of transactions) {
      for (const node of changed) {
        if (node.data === undefined) nodes.delete(node.path);
        else if (isWanted(node.path)) nodes.set(node.path, node);
      }
      atMs = Math.max(atMs, timeMs);
    }
  }
  return { nodes, damages, atMs };
}

/** The damage of a backup whose manifest had to be rebuilt. */
export function lostManifest({ id, lost }: Manifest): Damage[] {
  return lost ? [{ file: `${id}/manifest.json`, reason: lost }] : [];
}

async function read(
  store: BackupStore,
  id: string,
  segment: Segment,
): Promise<Pick<Replayed, "transactions" | "damage">> {
  const file = `${id}/${segment.name}`;
  const content = await store.read(file).catch((error: unknown) => {
    // The key has opened the manifest, so this file's header is damaged.
    if (!(error instanceof SealedError)) throw error;
    return Buffer.alloc(0);
  });
  if (content === undefined) return { transactions: [], damage: { file, reason: "missing" } };
  const transactions = unpacked(content, segment);
  if (transactions !== undefined) return { transactions };
  const rest = intactStart(content.subarray(0, segment.bytes));
  return { transactions: rest, damage: { file, reason: "damaged" } };
}
