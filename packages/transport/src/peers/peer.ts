import type { Message, NodeId, SnapshotMark } from "@meridian/consensus";
import type {
  Encodable,
  IBackendAge,
  IMeetResponse,
  IRefoundRequest,
  IRefoundResponse,
  IDigestRound,
  IMemoryBounds,
  IRoundDigest,
  ISettleMark,
} from "@meridian/wire";

/**
 * Everything that one member sends to another in one turn of its loop. See
 * protos/meridian/v1/peer.proto for each part.
 */
export interface PeerFrame {
  readonly messages: readonly PeerMessage[];
  readonly forwards: readonly Forward[];
  readonly forwardAnswers: readonly ForwardAnswer[];
  readonly liveness: LivenessReport | undefined;
  readonly livenessAnswer: LivenessAnswer | undefined;
  /** In-flight entries that belong to recorded traces. By default, there are none. */
  readonly traces?: readonly TracedEntry[];
  /** The time within which the leader will send its next frame. 0 promises nothing. */
  readonly paceMs?: number | undefined;
  /**
   * Whether the receiver is in another region. If so, entries are compressed when that is
   * worthwhile.
   */
  readonly isFar?: boolean;
}

/** A consensus message, for one member or for several members of a region. */
export type PeerMessage = Message & {
  /**
   * For appends to another region, the neighbours to which the receiver relays the message. If `to`
   * is one of them, the message is not for the receiver itself.
   */
  readonly handTo?: readonly NodeId[] | undefined;
};

/** An entry that belongs to a recorded trace. */
export interface TracedEntry {
  readonly index: number;
  /** The trace context, as a W3C `traceparent` header. */
  readonly traceparent: string;
  /** Whether the entry replicates a change from another cluster. */
  readonly arrived: boolean;
}

/** Commands that a follower forwards from its clients, in order of arrival. */
export interface Forward {
  readonly epoch: number;
  readonly number: number;
  readonly commands: readonly Uint8Array[];
  /**
   * Trace contexts of the commands, with "" for those that are not recorded. Empty if none is
   * recorded.
   */
  readonly traceparents?: readonly string[];
}

/**
 * The leader's response to forwarded commands. A refusal means that the leader accepts no further
 * commands from this epoch.
 */
export interface ForwardAnswer {
  readonly epoch: number;
  readonly number: number;
  readonly accepted: boolean;
  readonly overloaded: boolean;
}

/** A follower's report to the leader of which sessions are alive. */
export interface LivenessReport {
  readonly sessions: readonly number[];
  readonly sentAtMs: number;
  readonly applied: number;
  /** The follower's own wall time; 0 or absent if not reported. */
  readonly wallMs?: number;
  /** The last `answeredAtMs` plus the time since it arrived; 0 or absent if there is none. */
  readonly echoMs?: number;
  /** Log formats that the follower can read but the cluster does not use yet. */
  readonly abilities?: readonly string[];
  /** Sessions whose idle time the follower is querying. */
  readonly asked?: readonly number[];
  /** The kinds of the follower's active alarms. */
  readonly alarms?: readonly string[];
  /** What the follower can hold; absent if it has no bounds. */
  readonly memory?: IMemoryBounds | undefined;
  /** The follower's digest in a round of comparison, until the leader has judged it. */
  readonly digest?: IRoundDigest | undefined;
}

/** The leader's response to a follower, with the ages of the mirrors. */
export interface LivenessAnswer {
  readonly sentAtMs: number;
  readonly ages: readonly OriginAge[];
  readonly partitionState: number;
  /** The index up to which witnesses may discard entries. */
  readonly safeIndex: number;
  /** The index up to which witnesses must purge the log; 0 or absent if they need not. */
  readonly residueIndex?: number;
  /** The wall time that the leader uses; 0 or absent if not reported. */
  readonly wallMs?: number;
  /** The leader's monotonic time, to be echoed; 0 or absent unless the clocks seem apart. */
  readonly answeredAtMs?: number;
  /** How far other regions have persisted this cluster's log; absent if no zone requires it. */
  readonly taken?: readonly TakenPosition[];
  /** Marks that the sender has from another cluster. Any member may send these, unasked. */
  readonly marks?: readonly ISettleMark[];
  /** The idle time of each session that the follower queried. */
  readonly silences?: readonly { readonly session: number; readonly ms: number }[];
  /** Why the cluster rejects writes that add data; empty or absent if it accepts them. */
  readonly growthRefusal?: string;
  /** Whether locks and elections may add data despite that. */
  readonly hasReserve?: boolean;
  /** The lowest of each bound among the members; absent if there are none. */
  readonly memory?: IMemoryBounds | undefined;
  /** For how long a quorum's confirmation of the leader is overdue; 0 or absent if it is not. */
  readonly overdueMs?: number;
  /** The leader's term, if writes forwarded for it take effect only as its entries; otherwise 0. */
  readonly boundTerm?: number;
  /** Begins a round of comparison. The leader sends it unasked. */
  readonly digestRound?: IDigestRound | undefined;
  /** The report's digest with its verdict, once there is one. */
  readonly digest?: IRoundDigest | undefined;
}

/** How far another region has persisted this cluster's log. */
export interface TakenPosition {
  /** The other region. */
  readonly cluster: string;
  /** The incarnation of this cluster that `index` refers to. */
  readonly incarnation: number;
  /** The persisted log index; 0 while the region is unreachable. */
  readonly index: number;
  /** 1 + the version of the zone table under which the region reported it; 0 if unknown. */
  readonly zonesSeen?: number;
  /** The leader's own `zonesSeen`, if it is another one and `differences` are known. */
  readonly zonesCompared?: number;
  /** The prefixes outside of which the two tables agree. */
  readonly differences?: readonly string[];
}

/** An upper bound on a mirror's age. */
export interface OriginAge {
  readonly origin: string;
  readonly incarnation: number;
  readonly index: number;
  readonly ageMs: number;
  /** The origin's index up to which the mirror has all changes, as of log index `index`. */
  readonly covers: number;
  /** The subtrees whose authority is a backend, if there are any. */
  readonly backends?: readonly IBackendAge[];
}

/**
 * Sends frames to the other members of one group. Frames may be lost, but within one connection
 * they are never reordered or duplicated.
 */
export interface PeerTransport {
  /**
   * Sends a frame. If there is no connection or the buffer is full, the frame is dropped and
   * `onPeerDown` reports the loss.
   */
  send(to: NodeId, frame: PeerFrame): void;
  /**
   * Skips the backoff between connection attempts to a peer. Call this on an incoming call from the
   * peer, which shows that it is up. Do so only for infrequent calls, and never for calls triggered
   * by a connection from this side.
   */
  retry(to: NodeId): void;
  /** Sends a snapshot. Resolves to true when the peer has stored it durably. Never rejects. */
  sendSnapshot(to: NodeId, snapshot: OutgoingSnapshot): Promise<boolean>;
  /**
   * Introduces this member to a peer with the birth id of its data. Rejects with a MeridianError if
   * the peer is unreachable or treats this member as a foreign peer.
   */
  meet(to: NodeId, birth: string): Promise<IMeetResponse>;
  /**
   * Asks a voter whether it is willing to advance from `incarnation` to the next one, or instructs
   * it to do so. Rejects with the same errors as `meet`.
   */
  refound(
    to: NodeId,
    incarnation: number,
    request: Encodable<Omit<IRefoundRequest, "hello">>,
  ): Promise<IRefoundResponse>;
  close(): void;
}

/** A snapshot to be sent. */
export interface OutgoingSnapshot {
  readonly mark: SnapshotMark;
  readonly leaderTerm: number;
  /** A sender may reuse a batch's bytes for the next one. */
  readonly records: AsyncIterable<readonly Uint8Array[]>;
  /**
   * Whether another attempt with this mark would send the same records, so that an interrupted
   * transfer can resume. Defaults to false.
   */
  readonly isRepeatable?: boolean;
  /** Tells the sender why the transfer has failed. */
  readonly onFailure?: (reason: Error) => void;
}

/** A member's traffic with one peer. */
export interface PeerCounts {
  sentBytes: number;
  receivedBytes: number;
  /** How often frames to the peer were or may have been lost. */
  failures: number;
}

/** Handles a member's incoming peer traffic. */
export interface PeerHandler {
  /** The peers whose traffic is counted. It is empty until a monitor asks. */
  readonly counted?: ReadonlyMap<NodeId, PeerCounts>;
  onFrame(from: NodeId, frame: PeerFrame): void;
  /**
   * Called when frames to this peer were or may have been lost since the last call. `isGone` means
   * that its process has exited, as far as this node can tell.
   */
  onPeerDown(peer: NodeId, isGone: boolean): void;
  /**
   * The birth id of this member or of a known peer. A hello has both, so the receiver can detect if
   * the data of either was wiped.
   */
  birthOf?(peer: NodeId): string | undefined;
  /** The member's platform id; "" while it is unknown. */
  platform?(): string;
  /** Called when a peer reports that the cluster has a later incarnation than this member's. */
  onSuperseded?(peer: NodeId): void;
  /** Called when a peer reports that this member was removed from the group. */
  onDismissed?(peer: NodeId): void;
  /**
   * Receives a snapshot. The transport checks the digest, and ends `records` with an error if it
   * does not match. Resolves once the snapshot is stored durably, or with the reason why it was
   * not.
   */
  onSnapshot(
    from: NodeId,
    snapshot: OutgoingSnapshot,
  ): Promise<{ installed: boolean; reason: string }>;
}
