import { peerNames, serviceNames, type SystemName, systemNames } from "../system.ts";
import type { ReportRow } from "./report.ts";

/** Formats a figure with three significant digits and thousands separators. */
export function figure(value: number | null): string {
  if (value === null) return "–";
  const rounded = Number(value.toPrecision(3));
  return rounded.toLocaleString("en-US", { maximumFractionDigits: 6 });
}

/** Returns the systems that have a column. The floor has one only if a row has a figure for it. */
export function columnsOf(rows: readonly ReportRow[]): readonly SystemName[] {
  return rows.some(({ floor }) => typeof floor === "number") ? systemNames : serviceNames;
}

/** Formats figures with CPU time, as in "1,200 (410 µs)", and ratios, as in "1.4 × (1.1–1.8)". */
export function cellsOf(
  row: ReportRow,
  columns: readonly SystemName[] = serviceNames,
): readonly string[] {
  const figures = columns.map((system) => {
    const us = row.processorUs?.[system] ?? null;
    return figure(row[system] ?? null) + (us === null ? "" : ` (${figure(us)} µs)`);
  });
  const ratios = peerNames.map((peer) => {
    const { min = 0, max = 0, pairs = 0 } = row.spreads?.[peer] ?? {};
    return times(row.ratios[peer]) + (pairs < 2 ? "" : ` (${twoDigits(min)}–${twoDigits(max)})`);
  });
  return [...figures, ...ratios];
}

/** Formats a ratio as "3.2 ×", or as a dash if it is missing. */
export function times(value: number | null): string {
  return value === null ? "–" : `${twoDigits(value)} ×`;
}

function twoDigits(value: number): number {
  return Number(value.toPrecision(2));
}
