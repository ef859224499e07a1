import type { IssuingKey } from "@meridian/security/issued-tokens";
import type { Clock, OtherClusters, ServingNode, TopologyNode } from "@meridian/serving";
import type { Channel, CoordinationHandlers } from "@meridian/transport";

/** The dependencies of the admin API, on a node of any role. */
export interface AdminContext {
  /** This node's name, region, role and cluster. */
  readonly self: Pick<TopologyNode, "node" | "region" | "role" | "cluster">;
  readonly topology: () => readonly TopologyNode[];
  readonly others: Pick<OtherClusters, "call" | "view">;
  /** Returns the shared connection to an address. */
  readonly channelTo: (address: string) => Channel;
  /** Takes room for one call on a connection that carries only the traffic of clients. */
  readonly connectionTo: (address: string) => { readonly channel: Channel; release(): void };
  readonly clock: Clock;
  readonly randomBytes: (length: number) => Uint8Array;
  /** Undefined unless the node has `tokens.issuingKey`. */
  readonly issuingKey: IssuingKey | undefined;
  /** Returns the serial number of the certificate at an address. Undefined without TLS. */
  readonly serialAt: ((address: string) => Promise<string>) | undefined;
}

/** The dependencies of the methods that need a tree, which a witness lacks. */
export interface TreeContext extends AdminContext {
  readonly node: ServingNode;
  /** The node's routed operations. */
  readonly coordination: Pick<CoordinationHandlers, "execute">;
  /** When the node began to serve, on the clock's monotonic time. */
  readonly startedAtMs: number;
}
