import { Directory, type Step } from "@meridian/routing";
import {
  addressFor,
  planRead,
  type Refusal,
  type ServingNode,
  type TopologyNode,
  topologyResponse,
} from "@meridian/serving";
import { mayHold, type Tree, type ZonePolicy } from "@meridian/tree";
import { levelNumbers } from "./operation.ts";

/** A cluster to ask, and the level to ask for. Without a cluster, this node serves the read. */
export interface Hop {
  readonly cluster: string | undefined;
  readonly consistency: Step["consistency"];
  /** See `Step`. */
  readonly acceptsMirror?: boolean;
}

/** The platform as this node sees it, in the terms of `routing`. */
export class NodeView {
  readonly node: ServingNode;
  readonly #topology: () => readonly TopologyNode[];
  #directory: Directory | undefined;
  #madeFrom: readonly unknown[] = [];

  constructor(node: ServingNode, topology: () => readonly TopologyNode[]) {
    this.node = node;
    this.#topology = topology;
  }

  /** Whether the node knows the zones, without which it cannot tell who owns a path. */
  get knowsZones(): boolean {
    return this.node.takesPart && this.node.tree.cluster !== "";
  }

  /** The zones and regions, from the vantage of the regional cluster nearest to this node. */
  get directory(): Directory {
    const { tree, place } = this.node;
    const region = place.tier === "global" ? place.region : place.cluster;
    if (this.#directory === undefined || !this.#isMadeFrom(tree, region)) {
      this.#madeFrom = [tree.zonesInForce, tree.regionList, region];
      this.#directory = new Directory(topologyResponse(this.#topology(), tree), region, () => 0);
    }
    return this.#directory;
  }

  /** Whether this node is a member of a cluster. An edge is a member of none. */
  isMemberOf(cluster: string): boolean {
    return this.node.place.cluster === cluster && this.node.place.tier !== "edge";
  }

  /** Whether this node's copy of a path's zone can provide a level. */
  serves(path: string, consistency: Step["consistency"]): boolean {
    const { place, tree } = this.node;
    return planRead(place, tree.ownership(path), levelNumbers[consistency]).kind === "serve";
  }

  /** The other clusters among a rule's steps, in order. This node stands in for the edges. */
  hopsOf(steps: readonly Step[]): readonly Hop[] {
    const { region, regions } = this.directory;
    return steps.flatMap(({ destination, consistency }) => {
      if (destination.kind === "edges") return [];
      const clusters =
        destination.kind === "cluster"
          ? [destination.cluster]
          : regions.filter((other) => other !== region);
      return clusters.flatMap((cluster) => {
        return this.isMemberOf(cluster) ? [] : [{ cluster, consistency }];
      });
    });
  }

  /** Refuses to pass a zone's data through this node if its residency excludes this region. */
  refusePassage(policy: ZonePolicy, owner: string): Refusal | undefined {
    const { node, region } = this.node.place;
    if (mayHold(policy, region)) return undefined;
    const why = `zone ${policy.prefix} may not pass through ${region}, where ${node} is`;
    return this.redirect(why, owner);
  }

  /** A refusal that names the members of the cluster to call instead. */
  redirect(why: string, cluster: string): Refusal {
    const addresses = this.#topology()
      .filter((it) => it.cluster === cluster && it.role !== "witness" && it.role !== "edge")
      .map((it) => addressFor(it, this.node.place.region));
    const message = `${why}: call a node of ${cluster} (${addresses.join(", ")})`;
    return { code: "MOVED", message, hint: cluster };
  }

  #isMadeFrom({ zonesInForce, regionList }: Tree, region: string): boolean {
    const [zones, regions, from] = this.#madeFrom;
    return zones === zonesInForce && regions === regionList && from === region;
  }
}
