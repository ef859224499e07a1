import { constants } from "node:buffer";
import { createHash } from "node:crypto";
import { gunzipSync } from "node:zlib";

import type { AccessEntry, Inventory } from "@meridian/client";
import { type Authentication, parseJson, type Zone } from "@meridian/tree";
import type { KnownStore } from "../content/known-stores.ts";

/** The state of one node after a change. */
export interface NodeRecord {
  readonly path: string;
  /** The node's data in base64, or undefined if the node was deleted. */
  readonly data?: string;
  /** Set if the data is null, which ZooKeeper clients distinguish from empty data. */
  readonly null?: true;
  readonly container?: true;
  readonly ttlMs?: number;
  /** The node's ACL. Absent if it is unrestricted or the backup predates this field. */
  readonly access?: readonly AccessEntry[];
  /** Set for ephemeral nodes, which are not restored. */
  readonly ephemeral?: true;
  /** The change in the platform's own encoding, excluding the path and data, as base64. */
  readonly exact?: string;
}

/** An atomic set of changes, stored as one line of a segment. */
export interface Transaction {
  /** Time of the transaction or snapshot part, in milliseconds since 1970. */
  readonly timeMs: number;
  /** Position as `CLUSTER@INDEX`, or "" for snapshot parts and conflict journal entries. */
  readonly position: string;
  /** Incarnation of the cluster named in `position`. */
  readonly incarnation?: number;
  readonly nodes: readonly NodeRecord[];
  /** Conflict journal entries in the platform's own encoding, as base64. */
  readonly losses?: readonly string[];
}

/** A zone that is missing from a backup, as reported by the serving node. */
export type Lack = Inventory["withheld"][number] & {
  /** For a zone that the backup had at first: the time up to which it has its changes. */
  readonly sinceMs?: number;
  /** The backup's coverage at that time. Later bookmarks say nothing of the zone. */
  readonly coveredMs?: Manifest["coveredMs"] | undefined;
};

/** One data file of a backup. */
export interface Segment {
  readonly name: string;
  readonly sha256: string;
  /**
   * Length of the valid content, in bytes. The file may be longer if an append was never recorded
   * in the manifest.
   */
  readonly bytes?: number;
  readonly kind: "snapshot" | "changes";
  readonly transactions: number;
  readonly fromMs: number;
  readonly toMs: number;
}

/** The time `[fromMs, untilMs)` in which an entry of a layout holds. */
export interface Lifetime {
  /** Absent if the snapshot has the entry. */
  readonly fromMs?: number;
  /** Absent if the entry still holds. */
  readonly untilMs?: number;
}

/** What a backup's transactions say about zones and stores, so that a choice need not read them. */
export interface Layout {
  /** The zones by prefix, each once for every home. That of an eventual zone is "". */
  readonly zones: readonly (Lifetime & { readonly path: string; readonly home: string })[];
  /** The stores by root, while they have their content. */
  readonly stores: readonly (Lifetime & Readonly<Record<"path" | "name" | "id", string>>)[];
  /** The roots of stores, while a restore replaces their content. */
  readonly switches: readonly (Lifetime & { readonly path: string })[];
  /** The zones by prefix, while they are closed for a move or a change. Absent if none was. */
  readonly seals?: readonly (Lifetime & { readonly path: string })[];
  /** The times in which the mirror of a cluster skipped that cluster's changes. */
  readonly resyncs: readonly (Required<Lifetime> & { readonly cluster: string })[];
  /** The groups and removed regions, for which a template has no zone. */
  readonly nonRegions: readonly string[];
  /** The text of the platform's identity. */
  readonly platform?: string;
  /** When the snapshot's tables of zones and stores were last written. Absent without tables. */
  readonly firstTableMs?: number;
  /** The same for the tables at the end of the backup. */
  readonly lastTableMs?: number;
}

/** What protects a subtree, apart from the ACLs of its own znodes. */
export interface Surroundings {
  /** The root of the subtree. */
  readonly path: string;
  /** The zones that cover it. Empty if none has a residency, or is kept from edges. */
  readonly zones: readonly Zone[];
  /** Whether the platform had access rules. */
  readonly hasRules: boolean;
  /** The store that it is a part of. */
  readonly store?: KnownStore | undefined;
  /** The roots with etcd's authentication, and what it guards. */
  readonly authentication: Readonly<Record<string, Authentication>>;
  /** Its ancestors that have an ACL, or may have one. */
  readonly ancestors: readonly Ancestor[];
  /** Set by a reader if the backup has not recorded what was above its subtree. */
  readonly isUnknown?: boolean;
  /** When a continuous backup found them changed. Absent if it has not. */
  readonly untilMs?: number;
}

/** A znode above a subtree. */
export interface Ancestor {
  readonly path: string;
  /** Its ACL. Absent if the backup could not read it. */
  readonly access?: readonly AccessEntry[];
}

/** The history in which a cluster runs, and its commit index. */
interface RunningCluster {
  readonly incarnation: number;
  /** See `eraOf`. */
  readonly era: number;
  readonly index: number;
}

/**
 * The metadata of a backup. It is rewritten after every segment write, so that flushed data can be
 * restored.
 */
export interface Manifest {
  readonly format: 1;
  readonly id: string;
  /** Root of the subtree that was backed up. */
  readonly path: string;
  /** Region that was backed up; other regions may hold different data. Absent in old backups. */
  readonly region?: string | undefined;
  readonly startedMs: number;
  /** Incarnation of each cluster, where known. */
  readonly incarnations?: Readonly<Record<string, number>>;
  /** The clusters that had a leader when the command began. Absent in old backups. */
  readonly running?: Readonly<Record<string, RunningCluster>> | undefined;
  /**
   * The last incarnation of the backup's cluster, up to its own, that a restore from its location
   * has begun. `storedBackups` adds it to a backup of all that has `running`.
   */
  readonly recordedIncarnation?: number | undefined;
  /** Highest known index of each cluster. Absent in old backups. */
  readonly indexes?: Readonly<Record<string, number>>;
  /**
   * By cluster, an index up to which the files have all changes. `indexes` can be higher: it also
   * counts changes that were announced, but not yet saved. Absent in old backups.
   */
  readonly savedIndexes?: Readonly<Record<string, number>>;
  /** The jumps of the doors' revisions, by cluster. Absent in old backups. */
  readonly jumps?: Readonly<Record<string, Inventory["numberings"][number]["jumps"]>>;
  /**
   * Zones that were omitted at any point during the backup. Absent in old backups; see
   * `completed`.
   */
  readonly lacks?: readonly Lack[];
  /** Set if the backup is one part of a backup of all clusters. `region` then names its cluster. */
  readonly isPart?: true | undefined;
  /**
   * Set if the cluster had no leader, in which case the last acknowledged writes may be missing.
   */
  readonly isLeaderless?: true | undefined;
  /** Whether the snapshot is complete. If not, a restore is partial. */
  readonly isWhole: boolean;
  /** Latest time that the backup covers. */
  readonly untilMs: number;
  /**
   * By cluster, a time before which the backup has all changes. A single backup has it only if its
   * node dated the snapshot. For a mirror that lags, it is earlier than the snapshot.
   */
  readonly coveredMs?: Readonly<Record<string, number>>;
  /** Why a continuous backup ended, unless a renewal replaced it or its agent died. */
  readonly endedBy?: string;
  /** Identity of the platform, where known. */
  readonly platform?: string | undefined;
  /** Incarnation of each cluster whose data the backup has. A mirror's may be an abandoned one. */
  readonly followed?: Readonly<Record<string, number>>;
  /** For the backup of a subtree, which has no tables: the stores in it when it began. */
  readonly stores?: readonly KnownStore[];
  /** For the backup of a subtree: what protected it, oldest first. Absent in old backups. */
  readonly surroundings?: readonly Surroundings[];
  /** For the backup of a subtree: the homes of the zones, by prefix, when the command began. */
  readonly homes?: Layout["zones"] | undefined;
  /** For the backup of a subtree: by root, when each of those zones and stores last changed. */
  readonly changedMs?: Readonly<Record<string, number>> | undefined;
  /** Absent in old backups; see `completed`. */
  readonly layout?: Layout;
  readonly segments: readonly Segment[];
  /**
   * The backup is considered in progress until this time, according to the writer's clock. For a
   * finished backup, this is the time at which it finished.
   */
  readonly openUntilMs?: number;
  /** Set once deletion has begun. The backup can no longer be restored. */
  readonly isDeleted?: true;
  /** Set if a file that describes the backup is archived. Only its id and its times are known. */
  readonly isArchived?: true;
  /** Set if the stored manifest was lost and this one was rebuilt from the segments. */
  readonly lost?: "missing" | "damaged";
}

/** What is known of a backup whose description is archived, and was last written at `untilMs`. */
export function archivedManifest(id: string, untilMs: number): Manifest {
  const time = id.replace(/(T\d\d)-(\d\d)-(\d\d)-(\d{3}Z).*/, "$1:$2:$3.$4");
  const startedMs = (time === id ? 0 : Date.parse(time)) || 0;
  const times = { startedMs, untilMs: Math.max(startedMs, untilMs) };
  return { format: 1, id, path: "/", ...times, isWhole: false, segments: [], isArchived: true };
}

/**
 * The name of a manifest's copy. Copies are numbered from 1, and the highest counts. A backup has
 * one only if an abandoned write may still replace `manifest.json` with an earlier state.
 */
export function copyName(number: number): string {
  return `manifest.${number}.json`;
}

/** The number of the manifest's copy that has this name, or 0 for any other file. */
export function copyNumber(name: string): number {
  return Number(/^manifest\.(\d+)\.json$/.exec(name)?.[1] ?? 0);
}

/** The most text that a segment may unpack to. A file of changes, 1 MiB of gzip, can hold half. */
export const segmentTextBytesMax: number = 2 ** 31;

/** Decodes a segment, or returns undefined if it is damaged. */
export function unpacked(
  content: Buffer,
  { sha256, bytes }: Pick<Segment, "sha256" | "bytes">,
): readonly Transaction[] | undefined {
  const described = content.subarray(0, bytes);
  return digestOf(described) === sha256 ? transactionsIn(described) : undefined;
}

/** Decodes gzip members, or returns undefined if any is damaged. */
export function transactionsIn(packed: Buffer): readonly Transaction[] | undefined {
  let text: Buffer;
  try {
    text = gunzipSync(packed, { maxOutputLength: segmentTextBytesMax });
  } catch {
    return undefined;
  }
  return linesOf(text);
}

/** Parses a segment's text, which may exceed a string. Undefined if a line is no transaction. */
export function linesOf(text: Buffer): readonly Transaction[] | undefined {
  const transactions: Transaction[] = [];
  for (let from = 0; from < text.length;) {
    const found = text.indexOf(0x0a, from);
    const end = found === -1 ? text.length : found;
    if (end - from > constants.MAX_STRING_LENGTH) return undefined;
    if (end > from) {
      const line = parseJson(text.toString("utf8", from, end));
      if (!isTransaction(line)) return undefined;
      transactions.push(line);
    }
    from = end + 1;
  }
  return transactions;
}

type Unchecked<T> = Partial<Record<keyof T, unknown>> | null | undefined;

function isTransaction(line: unknown): line is Transaction {
  const { timeMs, position, nodes, losses = [] } = (line as Unchecked<Transaction>) ?? {};
  if (typeof timeMs !== "number" || Number.isNaN(new Date(timeMs).getTime())) return false;
  if (!Array.isArray(losses) || !losses.every((it) => typeof it === "string")) return false;
  return typeof position === "string" && Array.isArray(nodes) && nodes.every(isNodeRecord);
}

function isNodeRecord(node: Unchecked<NodeRecord>): boolean {
  const { path, data = "", exact = "" } = node ?? {};
  const hasTexts = typeof data === "string" && typeof exact === "string";
  return hasTexts && typeof path === "string" && path.startsWith("/");
}

/** The earliest of a time and those of some transactions, which mirrors receive in any order. */
export function earliestOf(transactions: readonly Transaction[], timeMs: number): number {
  return transactions.reduce((firstMs, it) => Math.min(firstMs, it.timeMs), timeMs);
}

/** Digest of a segment as it is stored. */
export function digestOf(content: Buffer): string {
  return createHash("sha256").update(content).digest("hex");
}
