import { visible } from "@meridian/input";
import stringWidth from "fast-string-width";

/**
 * Renders a borderless table with two spaces between columns, suitable for `awk`. Control
 * characters are escaped, so a cell cannot break the layout. Runs in linear time.
 */
export function table(head: readonly string[], rows: readonly (readonly unknown[])[]): string {
  const lines = [head, ...rows].map((cells) => cells.map((cell) => visible(String(cell))));
  const widths = head.map(() => 0);
  for (const cells of lines) {
    for (const [column, cell] of cells.entries()) {
      widths[column] = Math.max(widths[column] ?? 0, stringWidth(cell));
    }
  }
  return lines.map((cells) => `${padded(cells, widths)}\n`).join("");
}

/** Renders one row, with its cells padded to the widths of their columns on a terminal. */
export function padded(cells: readonly string[], widths: readonly number[]): string {
  return cells
    .map(
      (cell, column) => cell + " ".repeat(Math.max(0, (widths[column] ?? 0) - stringWidth(cell))),
    )
    .join("  ")
    .trimEnd();
}
