import { createHash } from "node:crypto";
import { gunzipSync, gzipSync } from "node:zlib";

import type { AccessEntry, Inventory } from "@meridian/client";

/** The state of one node after a change. */
export interface NodeRecord {
  readonly path: string;
  /** Base64; undefined: the node was deleted. */
  readonly data?: string;
  /** The data is null, which ZooKeeper's clients tell from empty data. */
  readonly null?: true;
  readonly container?: true;
  readonly ttlMs?: number;
  /** The node's ACL. Absent if it is unrestricted or the backup predates this field. */
  readonly access?: readonly AccessEntry[];
  /** Set for ephemeral nodes, which are not restored. */
  readonly ephemeral?: true;
  /** The whole change as the platform encodes it, without path and data. Base64. */
  readonly exact?: string;
}

/** An atomic set of changes, stored as one line of a segment. */
export interface Transaction {
  /** Time of the transaction or snapshot part, in milliseconds since 1970. */
  readonly timeMs: number;
  /** `CLUSTER@INDEX`; "" for parts of the snapshot and of the journal. */
  readonly position: string;
  /** Incarnation of that cluster. */
  readonly incarnation?: number;
  readonly nodes: readonly NodeRecord[];
  /** Entries of the conflict journal, as the platform encodes them. Base64. */
  readonly losses?: readonly string[];
}

/** A zone that a backup lacks, as the node stated it. */
export type Lack = Inventory["withheld"][number];

/** A file of a backup. */
export interface Segment {
  readonly name: string;
  readonly sha256: string;
  /** Valid length in bytes. The file may be longer if a write never reached the manifest. */
  readonly bytes?: number;
  readonly kind: "snapshot" | "changes";
  readonly transactions: number;
  readonly fromMs: number;
  readonly toMs: number;
}

/** Describes a backup. Rewritten after every segment write, so that flushed data is restorable. */
export interface Manifest {
  readonly format: 1;
  readonly id: string;
  /** Root of the subtree that was backed up. */
  readonly path: string;
  /** Region that was backed up; other regions may hold other data. Absent in old backups. */
  readonly region?: string | undefined;
  readonly startedMs: number;
  /** Incarnation of each cluster, as far as known. */
  readonly incarnations?: Readonly<Record<string, number>>;
  /** Highest known index of each cluster. Absent in old backups. */
  readonly indexes?: Readonly<Record<string, number>>;
  /** Zones that were left out at any time. Absent if no node stated them: see `lacksOf`. */
  readonly lacks?: readonly Lack[];
  /** One of the backups that were made of all clusters together; `region` names its cluster. */
  readonly isPart?: true | undefined;
  /** The cluster had no leader, so the node may have lacked the last acknowledged writes. */
  readonly isLeaderless?: true | undefined;
  /** Whether the snapshot is complete. If not, a restore is partial. */
  readonly isWhole: boolean;
  /** Latest time that the backup covers. */
  readonly untilMs: number;
  readonly segments: readonly Segment[];
  /**
   * The backup is considered in progress until this time, by the writer's clock. For a finished
   * backup, the time at which it finished.
   */
  readonly openUntilMs?: number;
  /** Set once deletion has begun. The backup can no longer be restored. */
  readonly isDeleted?: true;
  /** Set if the stored manifest was lost and this one was rebuilt from the segments. */
  readonly lost?: "missing" | "damaged";
}

/** Encodes transactions as gzipped JSON lines. Results can be concatenated. */
export function packed(transactions: readonly Transaction[]): Buffer {
  const text = transactions.map((each) => `${JSON.stringify(each)}\n`).join("");
  return gzipSync(text, { level: 6 });
}

/** Decodes a segment, or returns undefined if its digest does not match. */
export function unpacked(
  content: Buffer,
  { sha256, bytes }: Pick<Segment, "sha256" | "bytes">,
): readonly Transaction[] | undefined {
  const described = content.subarray(0, bytes);
  if (digestOf(described) !== sha256) return undefined;
  return linesOf(gunzipSync(described));
}

/** The transactions in the text of a segment. */
export function linesOf(text: Buffer): readonly Transaction[] {
  const lines = text.toString().split("\n");
  return lines.filter((line) => line !== "").map((line) => JSON.parse(line) as Transaction);
}

/** Digest of a segment as it is stored. */
export function digestOf(content: Buffer): string {
  return createHash("sha256").update(content).digest("hex");
}
