import { EdgeObserver } from "@meridian/edge";
import { GlobalMember, type IncarnationChange } from "@meridian/global";
import { defaultRetention, RegionalMember } from "@meridian/region";
import {
  AdmissionError,
  DivergedError,
  type GroupMember,
  type GroupMemberOptions,
  type MemberData,
} from "@meridian/replica";
import {
  type OperationMeter,
  type Pipeline,
  systemClock,
  type SessionService,
  type TopologyNode,
} from "@meridian/serving";
import { StorageError } from "@meridian/storage";
import {
  createPeerTransport,
  type PeerHandler,
  type PeerIdentity,
  type PeerTransport,
  type RenewedTls,
  type Services,
} from "@meridian/transport";
import type { Tree } from "@meridian/tree";

import type { NodeConfig } from "../config/node-config.ts";
import { timingOf } from "../config/timing.ts";
import { clusterOf, tierOf } from "../config/role.ts";
import { loopDelay } from "../observability/loop-delay.ts";
import type { PeerTraffic } from "../observability/usage.ts";
import { version } from "../version.ts";
import { type Channels, neighbours } from "./channels.ts";
import type { Dependencies } from "./dependencies.ts";
import { EarlierHistory } from "./earlier-history.ts";
import { FoundingZones } from "./founding.ts";
import { memoryBudgetOf } from "./memory-budget.ts";
import { PeerAddresses } from "./peer-addresses.ts";
import {
  configurationOf,
  isFurtherGroup,
  limitsOf,
  regionsOf,
  topologyOf,
} from "./tier-options.ts";

/** The interface through which a server uses a global member, a regional member or an edge. */
export interface Tier {
  /** Whether the tier can serve clients. */
  readonly ready: boolean;
  services(): Services;
  /** The request pipeline, which the doors share with the services. */
  readonly pipeline: Pipeline;
  /** The client service of an edge. A member's is `member.sessions`. */
  readonly sessions?: SessionService;
  /** An edge's way to the clusters. A member's is `member.others`. */
  readonly others?: EdgeObserver["others"];
  /** The tree of an edge. A member's tree is `member.tree`. */
  readonly tree?: Tree;
  /** The nodes that an edge knows. Those of a member are `member.topology`. */
  readonly topology?: readonly TopologyNode[];
  /** The local Raft member, or undefined for an edge. */
  readonly member?: GroupMember;
  /** Called once the listeners are open. */
  greet?(): void;
  stop(): void;
}

/** The dependencies that a server provides to its tier. */
export interface TierContext extends Dependencies {
  readonly meter: OperationMeter;
  readonly channels: Channels;
  /** Called when the node must stop. */
  readonly fail: (error: Error) => void;
  /** Called when the cluster enters a new incarnation. */
  readonly onIncarnation: (change: IncarnationChange) => void;
  /** Called when the member has stopped, because its data differs from the majority's. */
  readonly onDiverged: (incarnation: number) => void;
  /** Called whenever a peer of a later incarnation refuses to admit the member. */
  readonly onSuperseded: () => void;
}

const memoryBytes = (): number => process.memoryUsage.rss();

/** Starts the tier of a node that has no Raft group. */
export function startEdge(config: NodeConfig, context: TierContext): Tier {
  const { log, meter, audit, traces, channels } = context;
  const { node, region, regions } = config;
  return new EdgeObserver({
    node,
    region,
    log,
    memoryBytes,
    loopDelay,
    meter,
    traces,
    record: audit.record,
    version: version(),
    upstreams: Object.keys(regions),
    topology: topologyOf(config),
    operate: channels.to,
    hasDetours: true,
    follow: channels.follow,
    clock: systemClock,
    random: Math.random,
    limits: limitsOf(config),
    mirrorBytesMax: config.limits.mirrorBytes,
    memoryBudget: memoryBudgetOf(config),
    onCopy: (tree) => context.revoked?.takeFrom(tree),
  });
}

/** Starts a member of a group or of a region. */
export function startMember(config: NodeConfig, data: MemberData, context: TierContext): Tier {
  const { log, fail, onIncarnation, tls, meter, audit, traces, backends, channels } = context;
  const { storage, tree } = data;
  const { follow, to: operate, traffic } = channels;
  const { node, region, role, group = "", cluster } = config;
  const tier = tierOf(role) === "global" ? "global" : "regional";
  const name = clusterOf(config);
  const founding = new FoundingZones({ config, connect: channels.to, log });
  const earlier = new EarlierHistory({
    config,
    connect: channels.to,
    onLost: fail,
    appliedIndex: () => tree.appliedIndex,
  });
  const options: GroupMemberOptions = {
    operate,
    hasDetours: true,
    onSuperseded: context.onSuperseded,
    rejoins: config.dataLoss === "rejoin",
    place: { node, region, tier, cluster: name },
    incarnation: storage.identity.incarnation,
    role,
    group,
    storage,
    log,
    memoryBudget: memoryBudgetOf(config),
    memoryBytes,
    loopDelay,
    meter,
    traces,
    record: audit.record,
    version: version(),
    configuration: configurationOf(cluster),
    timing: timingOf(config),
    tree,
    connect: (handler, noted, reported) => {
      const addresses = new PeerAddresses(config, noted, reported);
      return connect(config, storage.identity, { handler, addresses, tls, traffic });
    },
    topology: topologyOf(config),
    clock: systemClock,
    random: Math.random,
    fatal: (error) => onFatal(error, storage.identity.incarnation, context),
    limits: limitsOf(config),
    bootstrap() {
      const zones = founding.table;
      if (zones === undefined || !earlier.isNone) return undefined;
      const isGroup = isFurtherGroup(config);
      return { kind: "bootstrap", cluster: name, isGroup, regions: regionsOf(config), zones };
    },
  };
  const failbackMs = config.failback?.dwellMs;
  if (tier === "global") return new GlobalMember({ ...options, onIncarnation, follow, failbackMs });
  const { awayMs = defaultRetention.awayMs } = config.timeouts;
  const { deletionsMax = defaultRetention.deletionsMax } = config.limits;
  const retention = { awayMs, deletionsMax };
  const { backendPolicy: failover } = config;
  return new RegionalMember({ ...options, follow, retention, backends, failover });
}

/** Handles the error that has ended a member. */
function onFatal(error: Error, incarnation: number, { log, fail, onDiverged }: TierContext): void {
  if (error instanceof DivergedError) return onDiverged(incarnation);
  const isLater = error instanceof StorageError && error.code === "LATER_FORMAT";
  if (error instanceof AdmissionError || isLater) return fail(error);
  // Durability can no longer be guaranteed, so exit before any client gets an acknowledgement.
  log.error({ error: error.message }, "stopping: the storage failed");
  process.exit(1);
}

/** The dependencies of a member's connections to its peers. */
interface PeerAccess {
  readonly handler: PeerHandler;
  readonly addresses: PeerAddresses;
  readonly tls: RenewedTls | undefined;
  readonly traffic: PeerTraffic;
}

function connect(
  config: NodeConfig,
  identity: PeerIdentity,
  { handler, addresses, tls, traffic }: PeerAccess,
): PeerTransport {
  return createPeerTransport({
    identity: { ...identity, address: config.advertise },
    tls,
    neighbours,
    resolve: (node) => addresses.of(node),
    birthOf: (peer) => handler.birthOf?.(peer),
    platform: () => handler.platform?.(),
    onSent(peer, bytes) {
      traffic.add(peer, bytes);
      const counts = handler.counted?.get(peer);
      if (counts !== undefined) counts.sentBytes += bytes;
    },
    onPeerDown(peer, isGone) {
      const counts = handler.counted?.get(peer);
      if (counts !== undefined) counts.failures += 1;
      addresses.onDown(peer);
      handler.onPeerDown(peer, isGone);
    },
    onDismissed: (peer) => handler.onDismissed?.(peer),
    onSuperseded: (peer) => handler.onSuperseded?.(peer),
  });
}
