import type { ReportRow } from "./report.ts";

/** The rows of one table. */
export interface Section {
  /** Says which state of the clusters the table's rates have. Absent if no row has a state. */
  readonly caption?: string;
  readonly rows: readonly ReportRow[];
}

/** Splits rows into the sustained rates and all others. Returns at least one section. */
export function sectionsOf(rows: readonly ReportRow[]): readonly Section[] {
  if (rows.every(({ state }) => state === undefined)) return [{ rows }];
  return [
    { caption: "On fresh clusters:", rows: rows.filter(({ state }) => state !== "sustained") },
    { caption: "After a minute of load:", rows: rows.filter(({ state }) => state === "sustained") },
  ].filter((section) => section.rows.length > 0);
}
