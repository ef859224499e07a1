import { visible } from "@meridian/input";
import stringWidth from "fast-string-width";

import { table } from "./table.ts";

/** A table column, which may be dropped on a narrow terminal. */
export interface Column<Row> {
  readonly head: string;
  readonly cell: (row: Row) => unknown;
  /**
   * Drop priority: the column with the highest value is dropped first. Columns without a priority
   * are always shown.
   */
  readonly expendable?: number;
}

/**
 * Renders a table, dropping the most expendable columns until it fits in `width` characters. An
 * undefined `width` means no limit.
 */
export function fittingTable<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  width: number | undefined,
): string {
  let shown = columns;
  while (width !== undefined && widthOf(shown, rows) > width) {
    const ranks = shown.map(({ expendable = 0 }) => expendable);
    const most = Math.max(...ranks);
    if (most === 0) break;
    const place = ranks.lastIndexOf(most);
    shown = shown.filter((_, at) => at !== place);
  }
  return table(
    shown.map(({ head }) => head),
    rows.map((row) => shown.map(({ cell }) => cell(row))),
  );
}

/**
 * Returns the width of the terminal on stdout. Undefined for files and pipes, which have no limit,
 * and for terminals without a size, as under `script` and in some containers.
 */
export function terminalWidth(
  { isTTY, columns }: Pick<NodeJS.WriteStream, "isTTY" | "columns"> = process.stdout,
): number | undefined {
  return isTTY && columns > 0 ? columns : undefined;
}

function widthOf<Row>(columns: readonly Column<Row>[], rows: readonly Row[]): number {
  const widths = columns.map(({ head, cell }) => {
    return Math.max(head.length, ...rows.map((row) => stringWidth(visible(String(cell(row))))));
  });
  return widths.reduce((sum, each) => sum + each, 2 * (columns.length - 1));
}
