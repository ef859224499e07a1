import type { Clock } from "../clock.ts";
import type { Log } from "../log.ts";
import type { ServingNode } from "../serving-node.ts";
import type { TopologyNode } from "../topology.ts";
import type { RegionsAsked } from "./regions-asked.ts";
import type { Tables } from "./tables.ts";

/** What work on the platform needs of a member of the cluster that keeps the tables. */
export interface PlatformContext {
  readonly member: ServingNode;
  readonly tables: Tables;
  readonly clock: Clock;
  readonly log: Log;
  readonly topology: () => readonly TopologyNode[];
  /** Begins to ask regions, at the nodes of the present topology or of another one. */
  readonly asking: (topology?: readonly TopologyNode[]) => RegionsAsked;
}
