import { Tier } from "@meridian/wire";

import type { Output } from "../command/options.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { askShownTopology } from "./old-tables.ts";

/** `meridian topology`: lists the nodes that the platform reports. */
export async function topology(choice: PlatformChoice, output: Output): Promise<ExitCode> {
  const { nodes, regions } = await askShownTopology(choice);
  const rows = nodes.map((node) => ({ ...node, tier: tierName(node.tier) }));
  if (output === "json") await printJson({ nodes: rows, regions });
  else {
    const head = ["NODE", "REGION", "TIER", "ROLE", "GROUP", "CLUSTER", "ADDRESS"];
    const cells = rows.map((row) => {
      return [row.node, row.region, row.tier, row.role, row.group, row.cluster, row.address];
    });
    await print(table(head, cells));
  }
  return exitCodes.ok;
}

/** `meridian zones`: prints the zone table. */
export async function zones(choice: PlatformChoice, output: Output): Promise<ExitCode> {
  const { zones: entries, zonesVersion } = await askShownTopology(choice);
  if (output === "json") await printJson({ zones: entries, version: zonesVersion });
  else {
    // Show the edge column only if some zone is not fully mirrored to edges.
    const isSpared = entries.some(({ edge }) => edge !== "");
    const rows = entries.map(({ prefix, consistency, home, conflict, replicate, edge }) => {
      const cells = [prefix, consistency, home, conflict, replicate.join(",")];
      return isSpared ? [...cells, edge || "mirror"] : cells;
    });
    const head = ["PREFIX", "CONSISTENCY", "HOME", "CONFLICT", "REPLICATE"];
    await print(table(isSpared ? [...head, "EDGE"] : head, rows));
  }
  return exitCodes.ok;
}

function tierName(tier: number): string {
  switch (tier) {
    case Tier.GLOBAL:
      return "global";
    case Tier.REGIONAL:
      return "regional";
    case Tier.EDGE:
      return "edge";
    default:
      return "unknown";
  }
}
