import { peerNames } from "../system.ts";
import type { ReportRow } from "./report.ts";

const headlines: ReadonlySet<string> = new Set([
  "write-1x1",
  "lock",
  "write-1000x10",
  "strict-read-1000x10",
  "crash-region",
  "sustained-write-1x1",
  "sustained-write-1000x10",
]);

/**
 * Selects the rows of the summary table: the headline rows and, for each peer that beats Meridian
 * in any row, the row with its largest lead.
 */
export function summaryOf(rows: readonly ReportRow[]): readonly ReportRow[] {
  const losses = peerNames.map((peer) => {
    const times = ({ ratios }: ReportRow): number => ratios[peer] ?? 1;
    return rows.filter((row) => times(row) < 1).toSorted((a, b) => times(a) - times(b))[0];
  });
  return rows.filter((row) => headlines.has(row.name) || losses.includes(row));
}
