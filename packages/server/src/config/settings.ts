import type { ConflictPolicy } from "@meridian/merge";
import type { MappedTlsFiles } from "@meridian/security";
import type { CallerLimitsTable, GivenAdmissionLimits } from "@meridian/serving";
import type { logLevels } from "@meridian/wire/log-levels";

import type { Role } from "./role.ts";

/** A node's entry in a member list. */
export interface Member {
  readonly node: string;
  readonly region: string;
  readonly role: Role;
  /** Voter group of a global voter or witness. */
  readonly group?: string | undefined;
  /** Default host:port, for callers whose region is not in `addressFrom`. */
  readonly address: string;
  /** The host:port to use instead of `address`, by the caller's region. */
  readonly addressFrom: Readonly<Record<string, string>>;
}

/** Policy of a path prefix, as written to the zone table when a cluster is bootstrapped. */
export interface ZoneConfig {
  readonly prefix: string;
  readonly consistency: "strict" | "regional" | "eventual";
  readonly home: string;
  readonly conflict: ConflictPolicy;
  /** For `region-priority`: the regions, highest priority first. */
  readonly priority?: readonly string[] | undefined;
  /** How a region handles writes while it is cut off from the owner. Defaults to `refuse`. */
  readonly degraded?: "refuse" | "provisional" | undefined;
  readonly replicate: "all" | "none" | readonly string[];
  /** Regions that may hold the data. Defaults to all regions. */
  readonly residency?: readonly string[] | undefined;
  /** How requests from other regions are handled. Defaults to `routed`. */
  readonly outside?: "routed" | "refused" | undefined;
  /** How many other regions must persist a write before it is acknowledged. */
  readonly acks?: "async" | "all" | number | undefined;
  readonly acksShort?: "fail" | "wait" | undefined;
  /** How edges replicate the zone. By default, they mirror the whole zone. */
  readonly edge?: "on-demand" | "none" | undefined;
  /** Whether the regions in `replicate` serve strict reads. By default, only the owner does. */
  readonly strictReads?: "local" | undefined;
}

/** Settings for a node's metrics port. */
export interface MetricsConfig {
  readonly listen: string;
  /** Whether all paths need a client certificate, or none. For the default: `hasSecureMetrics`. */
  readonly certificates?: "required" | "off" | undefined;
}

/** A node's TLS settings. */
export interface NodeTls extends MappedTlsFiles {
  /** Also accepts plaintext connections, for use while a platform migrates to TLS. */
  readonly plain?: "accept" | undefined;
  /** Admits certificates without an identity. If the node's own has none, all have every role. */
  readonly allowAll?: true | undefined;
  /** Accepts revoked certificates, to recover from a revocation that caused a loss of quorum. */
  readonly revocations?: "ignore" | undefined;
}

/** Overrides of the tier's default timeouts, in milliseconds. */
export interface Timeouts {
  readonly tickMs?: number | undefined;
  readonly heartbeatMs?: number | undefined;
  readonly electionMs?: number | undefined;
  /** Bounds on the session timeout that clients may request. */
  readonly sessionMinMs?: number | undefined;
  readonly sessionMaxMs?: number | undefined;
  /** How long the node may be without a leader before it redirects its clients. */
  readonly leaderlessMs?: number | undefined;
  /**
   * How long a regional node waits for an unresponsive region before giving up. Defaults to one
   * day.
   */
  readonly awayMs?: number | undefined;
}

/** Overrides of the tier's default limits. */
export interface Limits {
  /** Maximum number of client streams on this node. */
  readonly streamsMax?: number | undefined;
  /** Maximum writes queued on this node for the leader. `writeBytesMax` limits their total size. */
  readonly writesMax?: number | undefined;
  readonly writeBytesMax?: number | undefined;
  /** Number of log entries between snapshots. */
  readonly snapshotEntries?: number | undefined;
  /** Entries retained after a snapshot, so that slow followers can catch up from the log. */
  readonly keptEntries?: number | undefined;
  /**
   * Tombstone count above which a regional node gives up on unresponsive regions after one minute.
   */
  readonly deletionsMax?: number | undefined;
  /** Disk space held in reserve in case the disk fills up; 0 disables it. Defaults to 48 MiB. */
  readonly reserveBytes?: number | undefined;
  /**
   * In-memory tree size at which writes that add data are rejected. By default, it is derived from
   * the heap and container limits.
   */
  readonly treeBytes?: number | undefined;
  /**
   * Disk space for history that does not fit in memory, from which watches and streams resume. 0
   * disables it. Defaults to 512 MiB.
   */
  readonly historyBytes?: number | undefined;
  /**
   * Memory limit for an edge's mirror. If set, the mirror keeps only the most frequently read parts
   * of the tree. By default, the edge mirrors everything.
   */
  readonly mirrorBytes?: number | undefined;
  /** Per-caller limits by identity. The `default` entry applies to all other callers. */
  readonly callers?: CallerLimitsTable | undefined;
  /** Settings of the admission controller. */
  readonly admission?: GivenAdmissionLimits | undefined;
}

/** A listener for another system's clients, and the subtree that they see. */
export interface DoorConfig {
  /** The host:port to listen on; port 0 selects any free port. */
  readonly listen: string;
  /** Path that the door's clients see as the root. With one region, see `regionalRoot`. */
  readonly root?: string | undefined;
}

/** The listener for ZooKeeper clients, and its users. */
interface ZookeeperDoorConfig extends DoorConfig {
  /** File with one `USER:PASSWORD` line per SASL DIGEST-MD5 user. If omitted, SASL is disabled. */
  readonly saslUsers?: string | undefined;
  /** The SASL user with unrestricted access. By default, there is none. */
  readonly superUser?: string | undefined;
  /** The digest identity with unrestricted access, as `USER:HASH`. By default, there is none. */
  readonly superDigest?: string | undefined;
}

/** The listener for etcd clients. */
interface EtcdDoorConfig extends DoorConfig {
  /** The host:port advertised to etcd clients for endpoint discovery. Defaults to `listen`. */
  readonly advertise?: string | undefined;
  /** Progress notification interval for watches that request it. Defaults to ten minutes. */
  readonly progressMs?: number | undefined;
}

/** The doors for unmodified clients of other systems, keyed by system. */
export interface DoorsConfig {
  readonly zookeeper?: ZookeeperDoorConfig | undefined;
  readonly etcd?: EtcdDoorConfig | undefined;
  /** The ports on which the node opens the doors of stores, as `FIRST-LAST`. By default, none. */
  readonly ports?: string | undefined;
  /** The host that those doors listen on. Defaults to that of the node's `listen`. */
  readonly host?: string | undefined;
  /** The host that their clients are given. Defaults to `host`, or else the node's. */
  readonly advertise?: string | undefined;
  /** A folder with the stores' own TLS files and SASL users. */
  readonly certificates?: string | undefined;
}

/** An external system that stores part of the region's tree. */
export interface BackendConfig {
  /** Address of an etcd, ZooKeeper or Consul cluster, or `meridian` for the region's own log. */
  readonly address: string;
  /**
   * Path of the backend's data in the tree. Defaults to the path at which the region's doors would
   * expose it.
   */
  readonly root?: string | undefined;
  /**
   * Credentials file with `USER:PASSWORD` (etcd) or `scheme:proof` (ZooKeeper). If omitted, the
   * node connects anonymously.
   */
  readonly auth?: string | undefined;
  /** TLS files for the connection, or undefined for plaintext. */
  readonly tls?:
    | {
        readonly authority: string;
        readonly certificate?: string | undefined;
        readonly key?: string | undefined;
      }
    | undefined;
  /** Whether the backend joins even if it needs credentials, and its root admits every client. */
  readonly acceptOpen?: boolean | undefined;
  /** Whether the backend joins as a standby even if that overwrites its data. */
  readonly overwrite?: boolean | undefined;
  /** With `async`, writes continue while the backend is down, as if `meridian` were listed last. */
  readonly acks?: "async" | undefined;
}

/** Conditions for automatically failing over from a root's authority to the next store. */
export interface BackendPolicy {
  /** Maximum time that the authority may take to respond to a request. Defaults to 3,000. */
  readonly latencyMs?: number;
  /** Number of connection failures within `dwellMs` that counts as an incident. Defaults to 3. */
  readonly errors?: number;
  /** Minimum time between failovers, and before a failback. Defaults to 30,000. */
  readonly dwellMs?: number;
  /** If true, failovers are logged but not performed. Defaults to false. */
  readonly dryRun?: boolean;
}

/** Minimum severity to log. */
export type LogLevel = (typeof logLevels)[number];
