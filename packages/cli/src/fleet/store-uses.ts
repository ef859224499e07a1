import type { IResourceUse, IStore } from "@meridian/wire";

import { type Column, fittingTable } from "../output/fitting-table.ts";

const columns: readonly Column<IResourceUse>[] = [
  { head: "RESOURCE", cell: (it) => it.resource },
  { head: "NODE", cell: (it) => it.node },
  { head: "HELD", cell: (it) => it.count },
  { head: "SHARE", cell: ({ share }) => `${(100 * share).toFixed(1)}%` },
  { head: "REFUSED", cell: (it) => it.refused },
  { head: "AT-LIMIT", cell: (it) => (it.isAtLimit ? "yes" : "no") },
  { head: "LARGEST-CALLER", cell: (it) => it.caller || "none", expendable: 1 },
];

/** The table of what a store holds, and an empty line. It is empty if the store holds nothing. */
export function usesTable({ uses }: IStore, width: number | undefined): string {
  return uses.length === 0 ? "" : `${fittingTable(columns, uses, width)}\n`;
}
