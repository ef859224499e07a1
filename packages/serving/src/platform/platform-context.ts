import type { Clock } from "../clock.ts";
import type { Log } from "../log.ts";
import type { ServingNode } from "../serving-node.ts";
import type { TopologyNode } from "../topology.ts";
import type { OtherClusters } from "./other-clusters.ts";
import type { RegionsAsked } from "./regions-asked.ts";
import type { Tables } from "./tables.ts";

/** The dependencies of platform operations, on a member of the cluster that stores the tables. */
export interface PlatformContext {
  readonly member: ServingNode;
  readonly tables: Tables;
  readonly clock: Clock;
  readonly log: Log;
  readonly topology: () => readonly TopologyNode[];
  readonly others: OtherClusters;
  /** Creates a client for querying regions, by default through `others`. */
  readonly asking: (way?: OtherClusters) => RegionsAsked;
}
