import type { Clock, Log, OtherClusters, ServingNode, TopologyNode } from "@meridian/serving";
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
