import type { Random } from "@meridian/consensus";
import { acquaintancesFile } from "../member/acquaintances.ts";
import { acquaintancesKey, identityKey, snapshotKey, stateKey } from "../keys.ts";
import { memberCopyFile, memberFile } from "../member/member.ts";
import { snapshotFilePrefix } from "../snapshot/snapshot-file.ts";
import { largeFilePrefix } from "../log/large-data.ts";
import { watermarkFile } from "../log/watermark.ts";
import { valueFileNumber } from "../values/filed-value.ts";

/** Parameters of a simulated crash. */
export interface Crash {
  /** Probability that an unsynced write survives. Use 1 to simulate a process crash. */
  readonly keepUnsynced: number;
  readonly random: Random;
}

/** Effects of a crash, for measuring test coverage. */
export interface CrashOutcome {
  /** Number of unacknowledged table batches that were lost. */
  readonly batchesLost: number;
  /** Whether the first lost batch was partly written, leaving a torn tail. */
  readonly torn: boolean;
  /** Files that lost unsynced data. */
  readonly filesLost: readonly string[];
  /** The subset of `filesLost` with a partly written change. */
  readonly filesTorn: readonly string[];
}

/** The kinds of data on a disk that can be damaged independently. */
export type DiskPart =
  /** A log record, or a large-entry file. */
  | "log"
  /** The state record. */
  | "state"
  /** The identity of the table's member. */
  | "identity"
  /** The description of the current snapshot. */
  | "description"
  /** A snapshot file, or the table of its values. */
  | "snapshot"
  /** A file of large values. */
  | "values"
  /** The member file, or its copy. */
  | "member"
  | "watermark"
  /** The births of other members, in the table and in their file. */
  | "births"
  | "acquaintances";

/** Returns the part that a table record belongs to, by its key in Latin-1. */
export function partOfRecord(key: string): DiskPart {
  return recordParts.get(key) ?? "log";
}

/** Returns the part that a file belongs to, by its name. */
export function partOfFile(name: string): DiskPart {
  if (valueFileNumber(name) !== undefined) return name.endsWith("-table") ? "snapshot" : "values";
  if (name.startsWith(snapshotFilePrefix)) return "snapshot";
  if (name.startsWith(largeFilePrefix)) return "log";
  return fileParts.get(name) ?? "member";
}

const recordParts: ReadonlyMap<string, DiskPart> = new Map([
  [identityKey.toString("latin1"), "identity"],
  [stateKey.toString("latin1"), "state"],
  [snapshotKey.toString("latin1"), "description"],
  [acquaintancesKey.toString("latin1"), "births"],
]);
const fileParts: ReadonlyMap<string, DiskPart> = new Map([
  [memberFile, "member"],
  [memberCopyFile, "member"],
  [watermarkFile, "watermark"],
  [acquaintancesFile, "acquaintances"],
]);
