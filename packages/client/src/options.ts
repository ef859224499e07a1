import type { Creation } from "./operations/creation.ts";
import type { ReadConsistency, TopologySnapshot } from "@meridian/routing";
import type { OpenChannel } from "./connection/channel.ts";
import type { ConnectionLimits, SessionState } from "./connection/pipeline-context.ts";
import type { OperationOptions } from "./routing/router-context.ts";
import type { Runtime } from "./runtime.ts";
import type { Tracer } from "./tracing.ts";

/** A state change in the client's session with a cluster. */
export interface SessionEvent {
  /** The session's cluster: a group or a region. */
  readonly cluster: string;
  /**
   * The session's new state. `opened`: the cluster has created the session. `detached`, `attached`:
   * its connection was lost, or was restored to the same or another node. `expired`: the session
   * has ended, and its ephemeral znodes and locks are gone. `renewed`: a new session replaces it,
   * and `opened` follows. `closed`: the client was closed.
   */
  readonly state: SessionState;
  readonly sessionId: number;
}

/** A client's certificates, as the contents of PEM files rather than their paths. */
export interface ClientCertificates {
  /** Certificate authorities that signed the servers' certificates. */
  readonly authority: string | Uint8Array;
  /**
   * The client certificate. Callers that have only a `bearerToken` omit both this field and `key`.
   */
  readonly certificate?: string | Uint8Array | undefined;
  /** The private key of `certificate`. */
  readonly key?: string | Uint8Array | undefined;
}

/** Options for `connect`. Either `endpoints` or `topology` is required. */
export interface ConnectOptions {
  /**
   * Addresses of one or more nodes, as host:port or http://host:port, in a list or separated by
   * commas. The client discovers the other nodes from them.
   */
  readonly endpoints?: string | readonly string[] | undefined;
  /** The topology, if it is already known. The client still refreshes it. */
  readonly topology?: TopologySnapshot | undefined;
  /**
   * The caller's region, which serves its reads and eventual writes. While it is lost, another
   * region does. Defaults to the region of the first node that responds.
   */
  readonly region?: string | undefined;
  /**
   * A causal token from another client. This client then sees at least the state that the other
   * client has seen.
   */
  readonly token?: string | undefined;
  /** Cancels the initial connection attempt when aborted. */
  readonly signal?: AbortSignal | undefined;
  /** Deadline for reaching the first node. Defaults to 10 s. */
  readonly connectDeadlineMs?: number | undefined;
  /**
   * Default deadline for operations. If unset, it is 10 s, extended by up to a minute for writes
   * while large writes are being transferred over a slow link.
   */
  readonly deadlineMs?: number | undefined;
  /**
   * Default deadline for operations in strict zones, where another region may have to take over. If
   * unset, it is 15 s.
   */
  readonly strictDeadlineMs?: number | undefined;
  /**
   * Default value of `ReadOptions.consistency`. A read that cannot get this level fails, as a
   * strict read of an eventual zone does. Watches, cached subtrees and the reads by which recipes
   * decide keep their own levels. If unset, each read has the level that its zone is named after.
   */
  readonly consistency?: ReadConsistency | undefined;
  /** Default value of `ReadOptions.hedgeMs`. If unset, reads are not hedged. */
  readonly hedgeMs?: number | "auto" | undefined;
  /**
   * Session timeout: the servers end a session if they do not hear from its client for this long.
   * Defaults to 20 s; the servers may grant a different timeout.
   */
  readonly sessionTimeoutMs?: number | undefined;
  /** Overrides for the client's limits. */
  readonly limits?: Partial<ConnectionLimits> | undefined;
  /** Called on every session change. An error that it throws becomes an uncaught exception. */
  readonly onSession?: ((event: SessionEvent) => void) | undefined;
  /**
   * The caller's certificates, as PEM. The servers must present certificates too. If a function is
   * given, it is called for each connection, so it can return renewed certificates. Defaults to
   * plaintext.
   */
  readonly tls?: ClientCertificates | (() => ClientCertificates) | undefined;
  /**
   * Bearer token that identifies the caller, signed by a trusted issuer or created by `meridian
   * token create`. If a function is given, it is called for each request, so it can return a
   * renewed token. Without `tls`, the token is sent only to the local machine.
   */
  readonly bearerToken?: string | (() => string) | undefined;
  /**
   * Whether the caller counts as an admin on a platform that cannot tell who calls, such as one
   * without TLS. It may then use a root that etcd's authentication closes. A certificate with a
   * role or a bearer token overrides it. Defaults to false.
   */
  readonly claimsAdmin?: boolean | undefined;
  /**
   * An OpenTelemetry tracer, such as `trace.getTracer("orders")`, that records operations. Servers
   * with tracing enabled add their own spans. Defaults to no tracing.
   */
  readonly tracer?: Tracer | undefined;
  /** Opens a channel to a node. Defaults to gRPC with the certificates in `tls`. */
  readonly openChannel?: OpenChannel | undefined;
  /** The source of time, scheduling and randomness. Defaults to `systemRuntime`. */
  readonly runtime?: Runtime | undefined;
}

/**
 * Options for a sibling client, which shares the connections of an existing client. All other
 * settings are inherited from the existing client, as is the causal token by default.
 */
export type SiblingOptions = Pick<
  ConnectOptions,
  | "token"
  | "deadlineMs"
  | "strictDeadlineMs"
  | "consistency"
  | "hedgeMs"
  | "sessionTimeoutMs"
  | "limits"
  | "onSession"
>;

/** Options for a read. */
export interface ReadOptions extends OperationOptions {
  /**
   * Consistency level of the read. Defaults to the level given to `connect`, or else to "strict" in
   * a strict zone, "regional" in a regional zone and "eventual" in an eventual zone. Only a strict
   * read is linearizable: the others may miss acknowledged writes of other clients.
   */
  readonly consistency?: ReadConsistency | undefined;
  /**
   * Maximum age of the data. A replica that is too stale forwards the read to a fresher one, or the
   * read fails with STALE.
   */
  readonly maxStalenessMs?: number | undefined;
  /**
   * Delay after which an unanswered eventual read is also sent to the next replica; the first
   * response wins. "auto" uses the 95th percentile of recent read latencies. At most 10% of reads
   * are hedged. Defaults to the value given to `connect`.
   */
  readonly hedgeMs?: number | "auto" | undefined;
  /** A causal token whose state the read must reflect. It is merged into the client's own token. */
  readonly after?: string | undefined;
}

/** Options for listing children. */
export interface ChildrenOptions extends ReadOptions {
  /** Whether to return each child's Stat. Defaults to false. */
  readonly withStats?: boolean | undefined;
  /** Whether to return each child's data and Stat. Defaults to false. */
  readonly withData?: boolean | undefined;
  /**
   * Maximum number of children to return. By default, all children are fetched, using as many
   * requests as necessary.
   */
  readonly limit?: number | undefined;
  /** Lists only names that sort after this one. */
  readonly startAfter?: string | undefined;
}

/** The type of a znode to create. */
export type CreateModeName =
  | "persistent"
  | "ephemeral"
  | "persistent-sequential"
  | "ephemeral-sequential"
  | "container"
  | "ttl"
  | "ttl-sequential";

/** An ACL entry, as in ZooKeeper: the permissions that an identity has on a znode. */
export interface AccessEntry {
  /** The authentication scheme: `world`, `ip`, `digest` or `x509`. */
  readonly scheme: string;
  /**
   * The identity. For the `world` scheme it is `anyone`. For `ip` it is an address or a network,
   * such as 10.0.0.0/8.
   */
  readonly id: string;
  /**
   * Bit mask of permissions: 1 read, 2 write, 4 create children, 8 delete children, 16 change the
   * ACL.
   */
  readonly permissions: number;
}

/** The kind of znode to create, given as a mode or as individual properties. */
export interface CreateTraits {
  /** The znode's type. Cannot be combined with `ephemeral`, `sequential` or `ttlMs`. */
  readonly mode?: CreateModeName | undefined;
  /** Whether the znode is deleted when its session ends. */
  readonly ephemeral?: boolean | undefined;
  /** Appends a ten-digit sequence number from the parent's counter to the znode's name. */
  readonly sequential?: boolean | undefined;
  /** The znode's TTL: it is deleted after being unchanged and childless for this long. */
  readonly ttlMs?: number | undefined;
  /**
   * Sequence number of the znode's first sequential child. It must be below 2^30, and defaults to
   * 0. Containers and eventual zones reject this option with UNSUPPORTED.
   */
  readonly sequenceStart?: number | undefined;
  /**
   * Version of a znode that takes the place of one elsewhere. It defaults to 0. Eventual and
   * provisional writes reject it with UNSUPPORTED.
   */
  readonly versionStart?: number | undefined;
  /** Creates missing ancestors in the same transaction, as empty persistent znodes. */
  readonly parents?: boolean | undefined;
  /** Access control list of the znode. By default, every client has full access. */
  readonly access?: readonly AccessEntry[] | undefined;
}

/** Options for creating a znode. */
export interface CreateOptions extends OperationOptions, CreateTraits {}

/** Options for a write that may be conditional on the znode's version. */
export interface VersionOptions extends OperationOptions {
  /** Required version of the znode's data. The default, -1, matches any version. */
  readonly version?: number | undefined;
}

/** Options for deleting a znode. */
export interface DeleteOptions extends VersionOptions {
  /**
   * Also deletes everything below the znode: in one transaction for up to 127 znodes, otherwise in
   * batches, children before their parents. `deadlineMs` then applies to each batch.
   */
  readonly recursive?: boolean | undefined;
}

/** What a part of a multi expects of an existing znode. */
export interface NodeCondition {
  /** Required version of the znode's data. The default, -1, matches any version. */
  readonly version?: number | undefined;
  /**
   * A Stat of the znode that is meant. If another has taken its path, the multi fails with NO_NODE.
   * Such a multi is never provisional. Not for eventual zones.
   */
  readonly created?: Creation | undefined;
}

/** One part of a multi. */
export type MultiOperation =
  | ({
      readonly kind: "create";
      readonly path: string;
      readonly data?: string | Uint8Array | undefined;
    } & CreateTraits)
  | ({
      readonly kind: "set";
      readonly path: string;
      readonly data: string | Uint8Array;
    } & NodeCondition)
  | ({ readonly kind: "delete"; readonly path: string } & NodeCondition)
  /** Requires the node to exist, and to meet the condition. */
  | ({ readonly kind: "check"; readonly path: string } & NodeCondition);

/** Default limits of a client. */
export const DEFAULT_LIMITS: ConnectionLimits = {
  outstandingMax: 16_000, // Servers accept 16,384 requests per stream and cache as many responses.
  outstandingBytesMax: 64 << 20,
  attachTimeoutMs: 2_000,
  sessionTimeoutMs: 20_000,
  breakerOpenMs: 5_000,
};
