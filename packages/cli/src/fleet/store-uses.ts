import { visible } from "@meridian/input";
import type { IResourceUse, IStore } from "@meridian/wire";

import { type Column, fittingTable } from "../output/fitting-table.ts";

/** Number of nodes that a note names. */
const nodesMax = 3;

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

/** The resources for which a store is at its limit on some node. */
export function limitedResources({ uses }: IStore): readonly string[] {
  return [...new Set(uses.flatMap(({ isAtLimit, resource }) => (isAtLimit ? resource : [])))];
}

/** A sentence for each of `limitedResources`, with the nodes and the largest caller. */
export function limitNotes(store: IStore): readonly string[] {
  return limitedResources(store).map((resource) => {
    const limited = store.uses.filter((it) => it.isAtLimit && it.resource === resource);
    const nodes = limited.slice(0, nodesMax).map(({ node }) => node);
    const more = limited.length > nodesMax ? ` and ${limited.length - nodesMax} more` : "";
    const caller = limited[0]?.caller ? `; its largest caller is ${limited[0].caller}` : "";
    const place = `${nodes.join(", ")}${more}`;
    return visible(`store ${store.name} is at its limit for ${resource} on ${place}${caller}`);
  });
}
