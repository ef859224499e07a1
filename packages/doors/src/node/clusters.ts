import { createHash } from "node:crypto";
import { hasMovedWhole, regionsFor } from "@meridian/routing";
import type { Attempt, ClusterMember, OtherClusters } from "@meridian/serving";
import { type Channel, crash } from "@meridian/transport";
import { guestMarks, type Numbering, ZoneTable } from "@meridian/tree";
import { type IWelcome, MeridianError } from "@meridian/wire";
import type { NodeAccess } from "./access.ts";

/** The platform as a door's node sees it. */
export interface PlatformView {
  /** The node's cluster. */
  readonly cluster: string;
  /** The node's region. For residency, the door's clients are considered to be in this region. */
  readonly region: string;
  /** Names of all clusters. */
  readonly clusters: readonly string[];
  /** The cluster that accepts writes to a path; undefined if every region accepts them. */
  ownerOf(path: string): string | undefined;
  /** Whether a cluster is a group, and not a region. */
  isGroup(cluster: string): boolean;
  /** The node's zone table. */
  table(): ZoneTable;
  /** A version that changes whenever the zones change. */
  zones(): unknown;
  /** Whether the node's own tree contains a path. */
  has(path: string): boolean;
  /** The data of a znode in the node's own tree. */
  dataOf?(path: string): Uint8Array | undefined;
  /** Whether a quota is set on exactly this path. */
  hasQuota?(path: string): boolean;
  /** The log index at which a path moved to its current home; 0 if its zone has never moved. */
  arrivalOf(path: string): number;
  /** Whether the platform has more than one store. */
  hasNeighbours?(): boolean;
  /** See `mirrorTest`. */
  isMirrored(home: string, ageMaxMs?: number): boolean;
  /** See `Numberings`. */
  numberingOf(cluster: string, incarnation: number): Numbering | undefined;
  readonly others: Pick<OtherClusters, "call" | "membersOf">;
  /** Watches a stream to the door's own node. */
  readonly attend?: ClusterMember["attend"];
  /** Takes room for a stream on a connection. With `isAlone`, it shares that with no other. */
  connectionTo(
    address: string,
    lane: string,
    isAlone?: boolean,
  ): { readonly channel: Pick<Channel, "session">; release(): void };
}

/** A node that hosts sessions. */
export interface SessionNode extends NodeAccess {
  /** Watches a stream to the node. */
  readonly attend?: ClusterMember["attend"] | undefined;
  /** Whether writes under `leader` would take a shorter way if the session were opened now. */
  readonly isRoundabout?: (leader: string) => boolean;
  /** Whether some member of the node's cluster answers its probes. */
  readonly isClusterReachable?: () => boolean;
}

/**
 * Offers the members of a cluster to `open`, best first, until it resolves. `open` rejects with
 * NOT_LEADER to get the next one; `signal` aborts if its member has turned silent. With `isAlone`,
 * the stream gets a connection of its own, so that no other session waits behind its values.
 */
export type Dialer = (
  open: (node: SessionNode, signal?: AbortSignal) => Promise<void>,
  isAlone: boolean,
) => Promise<void>;

const noZones = new ZoneTable([]);

const alone: PlatformView = {
  cluster: "",
  region: "",
  clusters: [],
  ownerOf: () => undefined,
  isGroup: () => false,
  table: () => noZones,
  zones: () => undefined,
  has: () => true,
  arrivalOf: () => 0,
  isMirrored: () => false,
  numberingOf: () => undefined,
  connectionTo: () => crash("a lone node knows no address"),
  others: {
    call: () => Promise.reject(new MeridianError("NOT_LEADER", "no other cluster is known")),
    membersOf: () => [],
  },
};

/**
 * The clusters that a door's sessions use. A session's home is the cluster that owned the door's
 * root when the session began. The session's secret identifies that cluster, so that every door can
 * find it after the root has moved.
 */
export class Clusters {
  readonly root: string;
  /** Whether a session has created or found the root, which the door's node may not mirror. */
  isRootMade = false;
  readonly #seen = new Map<string, { seen: number }>();
  readonly #own: SessionNode;
  readonly #platform: PlatformView;

  /** Without `platform`, all requests go to the door's own node. */
  constructor(own: SessionNode, root: string, platform: PlatformView = alone) {
    this.root = root;
    this.#own = { session: (...opening) => own.session(...opening), attend: platform.attend };
    this.#platform = platform;
  }

  /** Whether the root might not exist yet. */
  get lacksRoot(): boolean {
    return !this.isRootMade && !this.#platform.has(this.root);
  }

  /** The cluster of the door's node. */
  get own(): string {
    return this.#platform.cluster;
  }

  /** Whether the store has moved whole, so that its sessions are at its present home. */
  get hasMovedWhole(): boolean {
    return hasMovedWhole(this.#platform.table(), this.root);
  }

  /** Whether the zone of the root has local strict reads. */
  get isReadLocally(): boolean {
    return this.#platform.table().ownership(this.root).isReadLocally === true;
  }

  /** Whether any zone has local strict reads. */
  get hasLocalReads(): boolean {
    return this.#platform.table().hasLocalReads;
  }

  /** The home cluster for new sessions. */
  get home(): string {
    return this.ownerOf(this.root) ?? this.own;
  }

  /** The regions that can serve a path without an owner, the door's own first. */
  regionsFor(path: string): readonly string[] {
    const platform = this.#platform;
    const regions = platform.clusters.filter((name) => !platform.isGroup(name));
    return regionsFor(platform.table().ownership(path), { region: platform.region, regions });
  }

  /** Whether the door's node knows a cluster. Without a platform, it has no table to wait for. */
  has(cluster: string): boolean {
    const { clusters } = this.#platform;
    return clusters.length === 0 || clusters.includes(cluster);
  }

  /** The secret prefix that identifies sessions with the given home cluster. */
  markOf(home: string): Buffer {
    const hash = createHash("sha256").update(`${home} ${this.root}`).digest();
    return Buffer.concat([Buffer.from(guestMarks.zookeeper), hash.subarray(0, 2)]);
  }

  /** The home cluster of a session. Secrets from earlier releases do not identify one. */
  homeOf(secret: Uint8Array): string {
    if (this.hasMovedWhole) return this.home;
    const isNamed = (cluster: string): boolean => {
      return this.markOf(cluster).every((byte, at) => byte === secret[at]);
    };
    return [this.home, ...this.#platform.clusters].find(isNamed) ?? this.home;
  }

  /** See `PlatformView.ownerOf`. The result may be stale if the door's node is lagging. */
  ownerOf(path: string): string | undefined {
    return this.#platform.ownerOf(path);
  }

  /** See `PlatformView.arrivalOf`. */
  arrivalOf(path: string): number {
    return this.#platform.arrivalOf(path);
  }

  /** The record of the last index that the door's sessions have seen in one history. */
  seenIn({ cluster, incarnation }: Pick<IWelcome, "cluster" | "incarnation">): { seen: number } {
    const key = `${incarnation} ${cluster}`;
    const record = this.#seen.get(key) ?? { seen: 0 };
    this.#seen.set(key, record);
    return record;
  }

  /** See `PlatformView.isMirrored`. */
  isMirrored(home: string, ageMaxMs?: number): boolean {
    return this.#platform.isMirrored(home, ageMaxMs);
  }

  /** See `Numberings`. */
  numberingOf(cluster: string, incarnation: number): Numbering | undefined {
    return this.#platform.numberingOf(cluster, incarnation);
  }

  /** The way to a cluster. For the door's own cluster, it leads straight to the door's node. */
  dialerFor(cluster: string): Dialer {
    if (cluster === this.own) return (open) => open(this.#own);
    return dialerFor(this.#platform, cluster, `sessions ${this.root}`);
  }
}

/**
 * Dials another cluster. Without `connectionTo`, streams share the node's own connections. With it,
 * each store has its `lane`, so that a member which pauses a flood pauses no other store.
 */
export function dialerFor(
  from: Pick<PlatformView, "others" | "region"> & Partial<Pick<PlatformView, "connectionTo">>,
  cluster: string,
  lane: string = "sessions",
): Dialer {
  // A hello can be repeated, and each stream bounds its own wait.
  const options = { deadlineAtMs: Infinity, isRepeatable: true };
  const isClusterReachable = (): boolean =>
    from.others.membersOf(cluster).some(({ isSuspected }) => !isSuspected);
  return (open, isAlone) => {
    const attempt: Attempt<void> = (member, { signal }) => {
      const { address, channel, region } = member;
      const shared = { channel, release: () => undefined };
      const connection = () => from.connectionTo?.(address, lane, isAlone) ?? shared;
      const attend: ClusterMember["attend"] = (watchdog) => member.attend(watchdog);
      const isRoundabout = (leader: string): boolean => {
        const [best] = from.others.membersOf(cluster);
        if (best?.isFit !== true || best.node === member.node) return false;
        return best.node === leader || (best.region === from.region && region !== from.region);
      };
      const node = {
        ...visited(connection, from.region, cluster),
        attend,
        isRoundabout,
        isClusterReachable,
      };
      return open(node, signal);
    };
    return from.others.call(cluster, attempt, options);
  };
}

/**
 * Wraps a remote member so that sessions have the client's permissions, not the node's full access.
 */
function visited(
  connectionTo: () => ReturnType<PlatformView["connectionTo"]>,
  region: string,
  cluster: string,
): SessionNode {
  return {
    session(handler, { identities = [], admit }) {
      const connection = connectionTo();
      const stream = connection.channel.session({
        onFrame: (frame) => handler.onFrame(frame),
        onPart: (bytes) => handler.onPart?.(bytes),
        admit(byteLength, deliver) {
          if (admit === undefined) deliver();
          else if (!admit(byteLength, deliver))
            stream.close(new MeridianError("OVERLOADED", "large answers fill the door's memory"));
        },
        onClose(error) {
          connection.release();
          handler.onClose(error);
        },
      });
      return {
        get bufferedBytes() {
          return stream.bufferedBytes;
        },
        send({ hello, ...frame }) {
          if (hello === undefined) stream.send(frame);
          else
            stream.send({
              ...frame,
              hello: { ...hello, region, cluster, visitor: { identities } },
            });
        },
        close: (error) => stream.close(error),
      };
    },
  };
}
