import type { Meridian, Stat } from "@meridian/client";
import { hasCode, InputError } from "@meridian/input";
import { migrationRecordPath } from "@meridian/tree";

import { MigrationError } from "./migration-error.ts";

/** Maximum paths changed by other clients. Any more suggests that the target is already in use. */
const othersMax = 1_000;

/**
 * Persistent migration state. Writing it is what marks a transaction as the migration's own. The
 * servers know a record by its first two keys.
 */
export interface MoveRecord {
  readonly format: 1;
  readonly source: string;
  /** Position up to which the target's changes have been processed. */
  readonly token: string;
  /** Path of a large node that the next transaction writes on its own. */
  readonly alone?: string;
  /** Target paths that other clients changed and that differ from the source. */
  readonly others: readonly string[];
  /** Paths in `others` that have also existed in the source, so source deletions apply to them. */
  readonly shared?: readonly string[];
  /** When the copy was last known to be up to date. Milliseconds since 1970. */
  readonly currentMs: number;
  /** The zxid at which the migration began, if the record has taken no number of the target. */
  readonly uncountedAt?: number;
  /** Whether an operator has accepted that the target is open. */
  readonly acceptsOpen?: true;
  /** Time of the cutover, in milliseconds since 1970. */
  readonly cutOverMs?: number;
}

/** A migration record with its znode's metadata. */
export interface StoredRecord {
  readonly record: MoveRecord;
  readonly version: number;
  /** The zxid at which the migration began. */
  readonly czxid: number;
  readonly mzxid: number;
}

/** Pairs a record with its znode's Stat. A znode that its parent does not count has no `czxid`. */
export function storedOf(record: MoveRecord, stat: Stat): StoredRecord {
  const { version, czxid, mzxid } = stat;
  if (czxid > 0) return { record, version, czxid, mzxid };
  const { uncountedAt = mzxid } = record;
  return { record: { ...record, uncountedAt }, version, czxid: uncountedAt, mzxid };
}

/** Whether a path holds the internal state of a migration or door, rather than user data. */
export function isInternal(path: string): boolean {
  return /\/%(?:!|migration$|passed-)/.test(path);
}

/** Why a source's znode at the record's path is not copied. The text follows the path. */
export const recordNameRefusal = "has the name of the migration's record: rename it in the source";

/**
 * Reads a target's migration record, or returns undefined if no migration has started.
 * @throws {MigrationError} CONFLICT if another znode has its name.
 */
export async function readRecord(
  meridian: Pick<Meridian, "get">,
  to: string,
  consistency: "strict" | "regional" = "strict",
): Promise<StoredRecord | undefined> {
  try {
    const { text, stat } = await meridian.get(migrationRecordPath(to), { consistency });
    return storedOf(parseRecord(text, migrationRecordPath(to)), stat);
  } catch (error) {
    if (hasCode(error, "NO_NODE")) return undefined;
    if (hasCode(error, "UNSUPPORTED")) {
      throw new InputError(
        `${to} is in an eventual zone: a migration requires a regional or strict zone`,
      );
    }
    throw error;
  }
}

function parseRecord(text: string, path: string): MoveRecord {
  try {
    const record = JSON.parse(text) as Partial<MoveRecord> | null;
    if (typeof record?.source === "string") return record as MoveRecord;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  const message = `${path} is no record of a migration, which needs that name: move the znode away`;
  throw new MigrationError("CONFLICT", message);
}

/**
 * Serializes a migration record.
 * @throws {MigrationError} if other clients changed more than `othersMax` paths.
 */
export function encodeRecord(record: MoveRecord): string {
  if (record.others.length > othersMax) {
    const [first = ""] = record.others;
    const more = record.others.length - 1;
    const found = `${first} and ${more} other znodes were written by other clients`;
    const message = `${found}: choose another path, or replace them with --overwrite`;
    throw new MigrationError("CONFLICT", message);
  }
  return JSON.stringify(record);
}

/** The record is written at least this often while the source is followed. */
const followedMs = 30_000;

/** The progress of a migration. */
export interface MoveState {
  readonly from: string;
  readonly state: "followed" | "stopped" | "cut over";
  readonly currentMs: number;
  readonly changedByOthers: readonly string[];
}

/** Derives the state of a migration from its record. */
export function stateOf({ source, currentMs, cutOverMs, others }: MoveRecord): MoveState {
  const isFollowed = Date.now() - currentMs < followedMs;
  const state = cutOverMs === undefined ? (isFollowed ? "followed" : "stopped") : "cut over";
  return { from: source, state, currentMs, changedByOthers: others };
}
