import { figure } from "../report/figure.ts";
import {
  isMarked,
  type Markers,
  originOf,
  replaceMarked,
  tableOf,
  wrapped,
} from "../report/markdown.ts";
import type { Report } from "../report/report.ts";
import type { Column } from "./deployment.ts";
import type { RegionRow } from "./rows.ts";

/** A figure with the number of operations behind it, or the reason why there is none. */
export type Cell =
  | { readonly value: number; readonly samples: number }
  | { readonly failure: string };

/** The JSON form of a row. A system that was not measured has no cell. */
export interface RegionReportRow extends Pick<RegionRow, "name" | "title" | "from" | "distanceMs"> {
  readonly unit: string;
  readonly cells: Readonly<Partial<Record<Column, Cell>>>;
}

/** The JSON form of a comparison across regions. */
export interface RegionReport extends Pick<
  Report,
  "machine" | "date" | "rounds" | "seconds" | "versions" | "interrupted"
> {
  readonly columns: readonly Column[];
  readonly rows: readonly RegionReportRow[];
}

/** The lines between which a Markdown file holds the table. */
export const regionMarkers: Markers = {
  begin: "<!-- bench regions: begin -->",
  end: "<!-- bench regions: end -->",
};

const farMarkers: Markers = { begin: "<!-- bench far: begin -->", end: "<!-- bench far: end -->" };

/**
 * Writes a report into a page, which may have a table of its own for the distant client. A table
 * for which the report has no row stays as it is.
 */
export function embedRegions(page: string, report: RegionReport): string {
  const placeOf = ({ name }: RegionReportRow): Markers =>
    name.startsWith("far-") && isMarked(page, farMarkers) ? farMarkers : regionMarkers;
  return [...new Set(report.rows.map(placeOf))].reduce((text, place) => {
    const rows = report.rows.filter((row) => placeOf(row) === place);
    return replaceMarked(text, place, regionMarkdownOf({ ...report, rows }));
  }, page);
}

/** The lines between which a Markdown file holds the table of failovers. */
export const failoverMarkers: Markers = {
  begin: "<!-- bench failover: begin -->",
  end: "<!-- bench failover: end -->",
};

const titles: Readonly<Record<Column, string>> = {
  "zookeeper-door": "ZooKeeper door",
  zookeeper: "ZooKeeper",
  "etcd-door": "etcd door",
  etcd: "etcd",
  "etcd-short": "etcd, 400 ms",
  sdk: "SDK",
  plain: "plain gRPC",
};

/** Formats a cell: its figure, "failed", or a dash if it was not measured. */
export function cellText(cell: Cell | undefined): string {
  return cell !== undefined && "failure" in cell ? "failed" : figure(cell?.value ?? null);
}

/** Returns the cells of a row: one for each column, then the distance alone. */
export function regionCellsOf(
  { cells, distanceMs }: RegionReportRow,
  columns: readonly Column[],
): readonly string[] {
  return [...columns.map((column) => cellText(cells[column])), figure(distanceMs)];
}

/** Returns a line for an interruption, and one for each cause of failure with the rows it hit. */
export function regionCaveatsOf({ rows, columns, interrupted }: RegionReport): readonly string[] {
  const failures = columns.flatMap((column) => {
    const namesByCause = new Map<string, string[]>();
    for (const { name, cells } of rows) {
      const cell = cells[column];
      if (cell === undefined || !("failure" in cell)) continue;
      namesByCause.getOrInsert(cell.failure, []).push(name);
    }
    return [...namesByCause].map(
      ([cause, names]) => `${titles[column]} failed in ${names.join(", ")}: ${cause}`,
    );
  });
  return [...(interrupted === true ? ["The run was interrupted."] : []), ...failures];
}

/** Renders a report as Markdown: the table, its failures, and the machine, versions and date. */
export function regionMarkdownOf(report: RegionReport): string {
  const { columns, rows } = report;
  const head = ["", "from", ...columns.map((column) => titles[column]), "distance alone"];
  const lines = rows.map((row) => [
    `${row.title} (${row.unit})`,
    row.from,
    ...regionCellsOf(row, columns),
  ]);
  return markdownOf(report, [head, ...lines]);
}

/** Like `regionMarkdownOf`, for failovers, which have one site of callers and no distance. */
export function failoverMarkdownOf(report: RegionReport): string {
  const { columns, rows } = report;
  const lines = rows.map(({ title, unit, cells }) => [
    `${title} (${unit})`,
    ...columns.map((column) => cellText(cells[column])),
  ]);
  return markdownOf(report, [["", ...columns.map((column) => titles[column])], ...lines]);
}

function markdownOf(report: RegionReport, table: readonly (readonly string[])[]): string {
  const caveats = regionCaveatsOf(report).map((line) => wrapped([line]));
  return `${[tableOf(table), ...caveats, originOf(report)].join("\n\n")}\n`;
}
