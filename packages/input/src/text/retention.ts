import { counted } from "./counted.ts";
import { millisecondsOf } from "./duration.ts";
import { integerOf } from "./integer.ts";

/** etcd's modes of automatic compaction: by age, and by count. */
export const compactionModes = ["periodic", "revision"] as const;

/** See `compactionModes`. */
export type CompactionMode = (typeof compactionModes)[number];

/** What automatic compaction keeps. It is off if neither is positive. */
export interface Retention {
  readonly retentionMs?: number | undefined;
  readonly retentionRevisions?: number | undefined;
}

/** The retentions of each mode, for error messages. */
export const retentionForms: Readonly<Record<CompactionMode, string>> = {
  periodic: "a time of at least 1s, such as 30m or 8h, a number of hours, or 0 for off",
  revision: "a number of revisions, such as 10000, or 0 for off",
};

const hourMs = 3_600_000;

/** Parses a retention, or returns undefined. By age, a bare number means hours, as at etcd. */
export function retentionOf(
  given: string,
  mode: CompactionMode = "periodic",
): Retention | undefined {
  const text = given.trim();
  const count = text === "none" ? 0 : integerOf(text);
  if (count === 0) return {};
  if (mode === "revision") return count && count > 0 ? { retentionRevisions: count } : undefined;
  const retentionMs = count === undefined ? (millisecondsOf(text) ?? -1) : count * hourMs;
  if (retentionMs === 0) return {};
  return Number.isSafeInteger(retentionMs) && retentionMs >= 1_000 ? { retentionMs } : undefined;
}

/** Formats a retention exactly: `90m`, `1000 revisions` or `off`. */
export function retentionText({ retentionMs = 0, retentionRevisions = 0 }: Retention = {}): string {
  if (retentionRevisions > 0) return counted(retentionRevisions, "revision");
  const units = Object.entries({ h: hourMs, m: 60_000, s: 1_000 });
  const [unit, size] = units.find(([, each]) => retentionMs % each === 0) ?? ["ms", 1];
  return retentionMs > 0 ? `${retentionMs / size}${unit}` : "off";
}
