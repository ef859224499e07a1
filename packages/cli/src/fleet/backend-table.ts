import type { BackendRoot, RootStore } from "@meridian/admin";

import { type Column, fittingTable } from "../output/fitting-table.ts";
import { wrapped } from "../plan/paragraphs.ts";

type Row = BackendRoot & RootStore;

/** Minimum width to which a store's name is truncated. */
const nameColumnsMin = 16;

/**
 * Renders the stores of each root, followed by the reasons that any pending changes are blocked. To
 * fit `width`, it drops the root paths and then elides the middle of long names. An undefined
 * `width` means no limit.
 */
export function backendTable(roots: readonly BackendRoot[], width: number | undefined): string {
  const rows = roots.flatMap((root) => root.stores.map((store) => ({ ...root, ...store })));
  const whole = fittingTable(columnsOf(Infinity), rows, width);
  const excess = Math.max(...whole.split("\n").map(({ length }) => length)) - (width ?? Infinity);
  const longest = Math.max(...rows.map(({ name }) => name.length));
  const nameColumns = Math.max(nameColumnsMin, longest - excess);
  const text = excess > 0 ? fittingTable(columnsOf(nameColumns), rows, width) : whole;
  const notes = roots.flatMap(notesOf).map((note) => wrapped(note, width, "  "));
  return text + notes.join("");
}

function columnsOf(nameColumns: number): readonly Column<Row>[] {
  return [
    { head: "REGION", cell: ({ region }) => region },
    { head: "STORE", cell: ({ name }) => shortened(name, nameColumns) },
    { head: "ROLE", cell: ({ role }) => role },
    { head: "EPOCH", cell: ({ epoch }) => epoch },
    { head: "STATE", cell: ({ state }) => state },
    { head: "BEHIND", cell: ({ waiting }) => waiting, expendable: 1 },
    { head: "ROOT", cell: ({ root }) => root, expendable: 2 },
  ];
}

function notesOf({ root, successor, obstacle, held }: BackendRoot): readonly string[] {
  const waits = obstacle === "" ? "" : `, blocked: ${obstacle}`;
  return [
    ...(successor === "" ? [] : [`${root} is switching to ${successor}${waits}`]),
    ...(held ? [`failover of ${root} is suspended until \`meridian backends release\``] : []),
  ];
}

function shortened(name: string, columns: number): string {
  if (name.length <= columns) return name;
  const tail = Math.floor(columns / 3);
  return `${name.slice(0, columns - tail - 1)}…${name.slice(-tail)}`;
}
