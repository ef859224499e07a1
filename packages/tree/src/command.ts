import type { LastSync } from "./zones/last-sync.ts";
import type { Layout } from "@meridian/zones";
import type { BackupReport } from "./backups/backup-records.ts";
import type { Decided } from "./authority/decided.ts";
import type { Change, Position, RangePart, Transaction } from "./change.ts";
import type { EntryRules } from "./earlier/entry-rules.ts";
import type { Settlement } from "./provisional/provisional-writes.ts";
import type { WriteIdentity } from "./provisional/write-identities.ts";
import type { AccessList } from "./nodes/access-list.ts";
import type { CreateMode, Stat } from "./nodes/stat.ts";
import type { TreeErrorCode } from "./result.ts";
import type { ContentPart } from "./stores/incoming.ts";
import type { Loss } from "./zones/journal.ts";
import type { ValueOperation } from "./values/operation.ts";
import type { Numbering } from "./authority/numbering.ts";

/**
 * One committed command. Its outcome depends only on the command and the tree, never on a clock or
 * on randomness. The tree keeps the command's data, so the caller must not modify it afterwards.
 */
export interface Command extends EntryRules {
  /** Session that issued the command, or 0 for none. */
  readonly session: number;
  /**
   * Sequence number of the write in its session, starting at 1. A value of 0 disables retry
   * detection.
   */
  readonly sequence: number;
  /**
   * The sequence number up to which the client has received all responses. The tree drops their
   * records.
   */
  readonly acknowledged: number;
  /**
   * The session attachment (stream number) that delivered the command. The command is ignored if
   * the session has since moved to a higher attachment. The default, 0, means that the client does
   * not number its attachments.
   */
  readonly attachment?: number;
  /**
   * Identities of the client, as `scheme:id`, checked against access control lists. Defaults to
   * none.
   */
  readonly identities?: readonly string[];
  /**
   * Wall-clock time on the server that accepted the command. It determines ctime, mtime and the
   * hybrid logical clock.
   */
  readonly timeMs: number;
  /** Set if a backend has already committed the command's changes. */
  readonly decided?: Decided | undefined;
  /**
   * For a write that has no `session` to number it: the session that owns the ephemeral nodes that
   * it creates. The write fails if that session has ended.
   */
  readonly owner?: number | undefined;
  /** Set if the write may be repeated by its request id. */
  readonly request?: RequestId | undefined;
  /** Set for a write that its client may also offer to its region, and for that copy. */
  readonly identity?: WriteIdentity | undefined;
  /** Set for an update of a counter, a set or a map, which fails in a zone of another layout. */
  readonly layout?: Layout | undefined;
  readonly operation: Operation;
}

/** Identifies a write across its attempts, at whichever members they arrive. */
export interface RequestId {
  /** A digest of the caller's identities and of the id that the caller chose. */
  readonly key: string;
  /** A digest of the operation. */
  readonly fingerprint: string;
  /** The version of the zone table under which the member found no former home to know the id. */
  readonly zonesVersion: number;
  /** Whether the command only asks for the remembered result, and is never applied. */
  readonly isRecall: boolean;
}

/** A write to one node, alone or in a multi. A `version` of -1 matches any version. */
export type NodeOperation =
  | {
      readonly kind: "create";
      readonly path: string;
      readonly data: Uint8Array;
      readonly mode: CreateMode;
      readonly ttlMs: number;
      /**
       * Whether to create missing ancestors, as empty persistent nodes, in the same transaction.
       */
      readonly parents: boolean;
      /** Access control list of the new node. If absent, access is unrestricted. */
      readonly acl?: AccessList;
      /** Sequence number of the node's first sequential child. Defaults to 0. */
      readonly sequenceStart?: number;
      /** Version of the new node. Defaults to 0. */
      readonly versionStart?: number;
      /** Whether `data` is a number that is added to the node, if it exists. Not in a multi. */
      readonly isAddition?: boolean;
      readonly writtenMs?: number;
    }
  | (Condition & {
      readonly kind: "set";
      readonly data: Uint8Array;
      /** The time of the client's original write, for settled provisional writes. */
      readonly writtenMs?: number;
      /**
       * For a counter or a set, the value that the write is based on. Only its difference from
       * `data` is applied.
       */
      readonly base?: Uint8Array;
    })
  | (Condition & { readonly kind: "delete" })
  | (Condition & { readonly kind: "check" });

/** What a write expects of an existing node. */
interface Condition {
  readonly path: string;
  readonly version: number;
  /** Tells the node from the others that have had its path. If absent, any of them will do. */
  readonly created?: Pick<Stat, "czxid" | "ctimeMs"> | undefined;
}

/** A single-node write that may be accepted provisionally. */
export type ProvisionalOperation =
  | Exclude<NodeOperation, { kind: "check" }>
  | Extract<Operation, { kind: "multi" }>;

/**
 * Replaces an access control list. `version` is the version of the list; -1 matches any version.
 */
export interface AccessOperation {
  readonly kind: "set-acl";
  readonly path: string;
  /** The new list. If undefined, access is unrestricted. */
  readonly acl: AccessList | undefined;
  readonly version: number;
}

/** The operation that a command performs. */
export type Operation =
  | AccessOperation
  | Exclude<NodeOperation, { kind: "check" }>
  | {
      readonly kind: "multi";
      readonly operations: readonly NodeOperation[];
      /**
       * Whether quotas check the sum of all parts. If absent, as in logs written by earlier
       * releases, they check each part separately.
       */
      readonly isWhole?: boolean;
    }
  /** An atomic key-value write. */
  | {
      readonly kind: "values";
      readonly operations: readonly ValueOperation[];
      /**
       * Whether access rules and lists judge each step for the command's identities. Otherwise the
       * write is a node's own, and under access rules only a superuser may make it.
       */
      readonly isForCaller?: boolean;
      /** The prefix of a zone; see `askForLastWrite`. */
      readonly notedZone?: string;
      /** See `Stores.refuseDoor`. */
      readonly storeId?: string | undefined;
    }
  | {
      readonly kind: "open-session";
      readonly session: number;
      readonly secret: Uint8Array;
      readonly timeoutMs: number;
      /** See `Session.store`. */
      readonly store?: string | undefined;
      /** Whether the session comes with its store from another home, and its checkpoint there. */
      readonly isArriving?: boolean | undefined;
      readonly silentMs?: number | undefined;
      /** Whether the session is a lease that its store records; see `recordGrant`. */
      readonly isRecorded?: boolean | undefined;
      /** See `Stores.refuseDoor`. */
      readonly storeId?: string | undefined;
    }
  /** Adds a part to a store's next content or, as part 0, advances the store. See `stepStore`. */
  | (ContentPart & {
      readonly kind: "store";
      readonly root: string;
      readonly id: string;
      readonly part: number;
    })
  /**
   * Moves a session to another stream. Has no effect if the session has already had a higher
   * attachment.
   */
  | {
      readonly kind: "attach-session";
      readonly session: number;
      /**
       * The number that the client assigned to the stream, or 0 if it does not number its streams.
       */
      readonly attachment: number;
      readonly ticket: number;
      /** A cluster in which the session now has a branch; absent or empty if there is none. */
      readonly branch?: string;
    }
  /** Accepts a write provisionally, because the cluster that owns its path is unreachable. */
  | { readonly kind: "provisional"; readonly operation: ProvisionalOperation }
  /** Decides whether a region may settle its copy of a write; see `claimWrite`. */
  | { readonly kind: "claim-write"; readonly identity: WriteIdentity }
  /** Records the outcome of provisional writes. */
  | {
      readonly kind: "settle";
      readonly settlements: readonly Settlement[];
      readonly losses?: readonly Loss[];
    }
  /**
   * Drops the tombstones in eventual zones that all regions have seen. For each region, `seen` is
   * the position up to which every other region has replicated its writes, with no earlier write
   * still in flight to this cluster. `without` lists the regions that were not consulted. The
   * command has no effect unless those regions are still away.
   */
  | {
      readonly kind: "forget";
      readonly seen: readonly Position[];
      readonly without?: readonly string[];
    }
  /**
   * Registers regions that joined the platform after bootstrap. With `zones`, a region that owned
   * the zone table hands it over to the global tier, and `zones` is the table's final local
   * content. The command has no effect unless the table still has `version`.
   */
  | {
      readonly kind: "grow";
      readonly regions: readonly string[];
      /** The zone table as JSON, or empty to keep the current one. */
      readonly zones: Uint8Array;
      readonly version: number;
    }
  /**
   * Ends a session. With `isWhole`, all of a door client's ephemeral nodes are deleted in this one
   * command, as etcd and ZooKeeper do.
   */
  | { readonly kind: "close-session"; readonly session: number; readonly isWhole?: boolean }
  /**
   * Ends sessions. Has no effect unless the entry's term is `term`, so a deposed leader cannot
   * expire sessions.
   */
  | {
      readonly kind: "expire-sessions";
      readonly sessions: readonly number[];
      readonly term: number;
      /** Whether all ephemeral nodes are deleted at once, as in `close-session`. */
      readonly isWhole?: boolean;
    }
  /** Records how long leases have gone without renewal; see `Session.silentMs`. */
  | {
      readonly kind: "checkpoint-leases";
      readonly leases: readonly { readonly session: number; readonly silentMs: number }[];
    }
  /**
   * Logged in place of a write that exceeds the capacity or, with `code`, that a backend rejected.
   * If that write was already applied, the session gets the stored result; otherwise the refusal
   * becomes its result.
   */
  | { readonly kind: "refuse"; readonly message: string; readonly code?: TreeErrorCode }
  /** Records which store is the authority for a root; see `Authorities`. */
  | {
      readonly kind: "govern";
      readonly root: string;
      readonly record: string;
      readonly isNewEpoch: boolean;
    }
  /**
   * Makes doors report revisions and zxids greater than `above`, starting with this entry; see
   * `Jump`.
   */
  | { readonly kind: "raise-revisions"; readonly above: number }
  /** Records how a mirrored cluster numbers its later changes. */
  | { readonly kind: "numbering"; readonly numbering: Numbering }
  /** Records how far a continuous backup can be restored; see `BackupRecords`. */
  | { readonly kind: "report-backup"; readonly report: BackupReport }
  /** Deletes the records of a backup location, or all for "". */
  | { readonly kind: "forget-backup"; readonly location: string }
  /** Deletes the listed empty containers and TTL nodes, if they are due by `timeMs`. */
  | { readonly kind: "reap"; readonly paths: readonly string[] }
  /** Bootstraps the cluster. This is the first command in the log; repeating it has no effect. */
  | {
      readonly kind: "bootstrap";
      readonly cluster: string;
      /** Set in groups other than the global tier. */
      readonly isGroup?: boolean;
      readonly regions: readonly string[];
      /** Zone table as JSON, as stored in /meridian/zones. */
      readonly zones: Uint8Array;
    }
  /**
   * Applies changes from another cluster. Has no effect unless the origin's cursor is exactly at
   * (`incarnation`, `from`).
   */
  | {
      readonly kind: "apply-remote";
      readonly origin: string;
      readonly incarnation: number;
      readonly from: number;
      readonly to: number;
      readonly transactions: readonly Transaction[];
      /** A part of a lacking range, as it was at `to`. */
      readonly range?: RangePart | undefined;
    }
  /**
   * Applies one path range of another cluster's snapshot. In mirrored zones, the origin's nodes in
   * (`afterPath`, `toPath`] become exactly `nodes`; in eventual zones, `nodes` are merged with
   * them. The last range sets the cursor to `index`. The command has no effect if the mirror is
   * already past it.
   *
   * With `replaces`, a region resyncs after a long partition, and values that the origin lacks are
   * deleted.
   */
  | {
      readonly kind: "seed-remote";
      readonly origin: string;
      readonly incarnation: number;
      readonly index: number;
      readonly afterPath: string;
      /** End of the range; empty means the end of the tree. */
      readonly toPath: string;
      readonly nodes: readonly Change[];
      readonly last: boolean;
      /**
       * The zone table version under which the origin took the snapshot, plus one. 0 if
       * unspecified, as in logs written by earlier releases.
       */
      readonly zonesSeen?: number;
      /** Eventual ranges of which the origin has no copy yet. They replace nothing. */
      readonly uncopied?: readonly string[];
      readonly replaces?: boolean;
      /** With `replaces`: znodes that this region has created since then are kept. */
      readonly lastSync?: LastSync | undefined;
      /** Whether `applyAmidCopy` guards writes. Old entries lack it. */
      readonly guardsWrites?: boolean;
      /**
       * Number of the range in its snapshot, from 1. Numbered ranges count only in order, and take
       * effect together with the last. Without a number, a range takes effect at once.
       */
      readonly part?: number;
      /** The name under which the producer keeps the snapshot, if it does. */
      readonly copy?: string;
      /** How much a numbered snapshot may hold back of each share; see `takePart`. */
      readonly heldBytesMax?: number;
      /** How much a numbered range may delete, or 0 for no bound; see `excessOf`. */
      readonly deletedBytesMax?: number;
    };

/** The command that bootstrapped a cluster. */
export type Founding = Extract<Operation, { kind: "bootstrap" }>;
