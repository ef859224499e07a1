/** The README's figures, which are cells of the benchmarks' tables. */
import { type Markers, tableOf } from "@meridian/bench";

export const summaryMarkers: Markers = {
  begin: "<!-- figures: begin -->",
  end: "<!-- figures: end -->",
};

interface Quote {
  readonly title: string;
  readonly page: string;
  /** The start of the row's label, or of its first two cells with ", from " between them. */
  readonly row: string;
  readonly column: string;
  readonly unit: string;
}

const quotes: readonly Quote[] = [
  {
    title: "pause of writes when a region is lost",
    page: "failover.md",
    row: "three nodes, silent: median pause",
    column: "etcd door",
    unit: "ms",
  },
  {
    title: "write from a follower, regions 80 ms apart",
    page: "regions.md",
    row: "three nodes, 80 ms apart: write (ms), from europe",
    column: "etcd door",
    unit: "ms",
  },
  {
    title: "writes on one machine, one at a time",
    page: "README.md",
    row: "one client, one write at a time, etcd door",
    column: "Meridian",
    unit: "op/s",
  },
  {
    title: "the same, 1,000 at a time",
    page: "README.md",
    row: "writes, 1,000 outstanding, etcd door",
    column: "Meridian",
    unit: "op/s",
  },
  {
    title: "the same with Meridian's SDK",
    page: "README.md",
    row: "writes, 1,000 outstanding, 10 connections",
    column: "Meridian",
    unit: "op/s",
  },
  {
    title: "memory for 1 GiB of data",
    page: "size.md",
    row: "traffic:",
    column: "Meridian",
    unit: "MiB",
  },
  {
    title: "replacing a member with 1 GiB",
    page: "size.md",
    row: "an empty member serves:",
    column: "Meridian",
    unit: "s",
  },
];

/** Renders the README's table. `read` returns a page of the benchmarks by its file's name. */
export function summaryOf(read: (page: string) => string): string {
  const rows = quotes.map((quote) => {
    const { title, page, column, unit } = quote;
    const figures = [column, "etcd"].map((it) => figureOf(read(page), quote, it));
    const [own = NaN, peer = NaN] = figures.map((it) => Number(it.replaceAll(",", "")));
    const better = own > peer === (unit === "op/s") ? "Meridian" : "etcd";
    const cells = figures.map((it) => `${it} ${unit}`);
    return [`[${title}](docs/benchmarks/${page})`, ...cells, own === peer ? "neither" : better];
  });
  return `${tableOf([["", "Meridian", "etcd", "better"], ...rows])}\n`;
}

/** The figure in the first table that has the row. A cell may have several, as its label says. */
function figureOf(page: string, { row, unit }: Quote, column: string): string {
  for (const table of page.split("\n\n").filter((it) => it.startsWith("|"))) {
    const [head = [], ...rows] = table.split("\n").map(cellsOf);
    const cells = rows.find(([label, from]) => `${label}, from ${from}`.startsWith(row));
    if (cells === undefined) continue;
    const units = cells[0]?.split(": ").at(-1)?.split(" / ") ?? [];
    const cell = cells[head.indexOf(column)]?.split(" / ")[Math.max(0, units.indexOf(unit))];
    const [figure] = /^\d[\d,.]*/.exec(cell ?? "") ?? [];
    if (figure !== undefined) return figure;
    break;
  }
  throw new Error(`the benchmarks have no figure of ${column} for "${row}"`);
}

function cellsOf(line: string): readonly string[] {
  return line
    .split("|")
    .slice(1, -1)
    .map((cell) => cell.trim());
}
