import { baseName } from "@meridian/server/topology";
import type { ITopologyResponse } from "@meridian/wire";

import type { FleetNode } from "./fleet.ts";

/** A node on which the fleet file and the running platform disagree. */
export interface Difference {
  readonly node: string;
  readonly difference: "missing" | "unknown" | "address" | "role" | "platform";
  readonly file?: string;
  readonly running?: string;
}

/** Compares the nodes of a fleet file with those that a platform reports. */
export function differences(
  nodes: readonly FleetNode[],
  running: ITopologyResponse["nodes"],
): readonly Difference[] {
  const found: Difference[] = [];
  for (const { name: node, address, role } of nodes) {
    const there = running.find((each) => baseName(each.node) === node);
    if (there === undefined) found.push({ node, difference: "missing", file: address });
    else if (there.address !== address) {
      found.push({ node, difference: "address", file: address, running: there.address });
    }
    if (there !== undefined && there.role !== role) {
      found.push({ node, difference: "role", file: role, running: there.role });
    }
  }
  for (const { node, address } of running) {
    if (nodes.some(({ name }) => name === baseName(node))) continue;
    found.push({ node, difference: "unknown", running: address });
  }
  return found;
}
