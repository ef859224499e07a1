import { wrapAnsi } from "fast-wrap-ansi";
import { serviceNames, type SystemName, systemTitles } from "../system.ts";
import { caveatsOf } from "./caveats.ts";
import { cellsOf, columnsOf, figure } from "./figure.ts";
import type { Report, ReportRow } from "./report.ts";
import { sectionsOf } from "./sections.ts";
import { summaryOf } from "./summary.ts";

/** Marks the start of the full table in a Markdown file. */
export const beginMarker = "<!-- bench compare: begin -->";
/** Marks the end of the full table. */
export const endMarker = "<!-- bench compare: end -->";
/** Marks the start of the summary table in a Markdown file. */
export const summaryBeginMarker = "<!-- bench summary: begin -->";
/** Marks the end of the summary table. */
export const summaryEndMarker = "<!-- bench summary: end -->";

const places = [
  { begin: beginMarker, end: endMarker, render: markdownOf },
  { begin: summaryBeginMarker, end: summaryEndMarker, render: summaryMarkdownOf },
];

const legend = [
  "A ratio above 1 means that Meridian is better. In parentheses are the processor time of one",
  "operation, summed over the servers, and the lowest and highest ratio of a round.",
];

const columnsMax = 120;
const titles: Readonly<Record<string, string>> = { ...systemTitles, node: "Node" };

/** Renders a report as Markdown: the tables, their legend, and the machine, versions and date. */
export function markdownOf(report: Report): string {
  const columns = columnsOf(report.rows);
  const tables = tablesOf(report.rows, headOf(columns), (row) => cellsOf(row, columns));
  const notes = withCaveats(wrapped(legend), report);
  return `${tables}\n\n${notes}\n\n${originOf(report)}\n`;
}

/** Returns the column headings. The first column holds the row titles. */
export function headOf(columns: readonly SystemName[]): readonly string[] {
  return ["", ...columns.map((name) => systemTitles[name]), "× ZooKeeper", "× etcd"];
}

/** Whether a Markdown text contains table markers. */
export function hasMarkers(text: string): boolean {
  return places.some((place) => isMarked(text, place));
}

/** Replaces the tables between the markers in a Markdown text. Returns undefined if it has none. */
export function embed(text: string, report: Report): string | undefined {
  if (!hasMarkers(text)) return undefined;
  return places
    .filter((place) => isMarked(text, place))
    .reduce((page, place) => replaceMarked(page, place, place.render(report)), text);
}

/** The lines between which a Markdown file holds a generated table. */
export interface Markers {
  readonly begin: string;
  readonly end: string;
}

/** Whether a Markdown text has both markers, in order. */
export function isMarked(text: string, { begin, end }: Markers): boolean {
  return text.includes(begin) && text.indexOf(begin) < text.indexOf(end);
}

/** Replaces what lies between two markers, which the text must have. Keeps its line endings. */
export function replaceMarked(text: string, { begin, end }: Markers, markdown: string): string {
  const newline = text.includes("\r\n") ? "\r\n" : "\n";
  const before = text.slice(0, text.indexOf(begin) + begin.length);
  const table = `\n\n${markdown}\n`.replaceAll("\n", newline);
  return `${before}${table}${text.slice(text.indexOf(end))}`;
}

/** Renders the summary table, which has only the figures of the three services. */
function summaryMarkdownOf(report: Report): string {
  const head = ["", ...serviceNames.map((name) => systemTitles[name])];
  const figuresOf = (row: ReportRow) => serviceNames.map((name) => figure(row[name] ?? null));
  return `${withCaveats(tablesOf(summaryOf(report.rows), head, figuresOf), report)}\n`;
}

/** Renders a table for each section, below its caption. */
function tablesOf(
  all: readonly ReportRow[],
  head: readonly string[],
  figuresOf: (row: ReportRow) => readonly string[],
): string {
  const paragraphs = sectionsOf(all).flatMap(({ caption, rows }) => [
    ...(caption === undefined ? [] : [caption]),
    tableOf([head, ...rows.map((row) => [labelOf(row), ...figuresOf(row)])]),
  ]);
  return paragraphs.join("\n\n");
}

/** Follows a text with a list of what the report lacks. */
function withCaveats(text: string, report: Report): string {
  const caveats = caveatsOf(report).map((line) => `- ${line}`);
  return [text, ...(caveats.length > 0 ? ["", ...caveats] : [])].join("\n");
}

function labelOf({ title, unit }: ReportRow): string {
  return `${title} (${unit})`;
}

/** Describes in one paragraph how and where the figures were measured. */
export function originOf({
  machine,
  date,
  rounds,
  seconds,
  versions,
}: Pick<Report, "machine" | "date" | "rounds" | "seconds" | "versions">): string {
  const { processor, cores, memoryBytes, system } = machine;
  const systems = Object.entries(versions)
    .filter(([name]) => name !== "floor")
    .map(([name, version]) => `${titles[name] ?? name} ${version}`)
    .join(", ");
  const memory = `${Math.round(memoryBytes / 2 ** 30)} GiB`;
  const medians = rounds === 1 ? "One round" : `Medians of up to ${rounds} rounds`;
  return wrapped([
    `${medians} of ${seconds} s, ${date.slice(0, 10)}, on ${cores} ×`,
    `${processor}, ${memory}, ${system}. ${systems}.`,
  ]);
}

/** Wraps text at spaces to at most `columnsMax` columns. */
export function wrapped(parts: readonly string[]): string {
  return wrapAnsi(parts.join(" "), columnsMax);
}

/** Renders a table, padding each column to its widest cell as formatters do. */
export function tableOf(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, column) =>
    Math.max(3, ...rows.map((cells) => cells[column]?.length ?? 0)),
  );
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(" | ")} |`;
  const rule = `| ${widths.map((width) => "-".repeat(width)).join(" | ")} |`;
  const [first = [], ...others] = rows;
  return [line(first), rule, ...others.map(line)].join("\n");
}
