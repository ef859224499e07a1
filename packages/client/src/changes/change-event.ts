import { nullData } from "@meridian/merge";
import { Change, ChangeKind, CreateMode, type IChange } from "@meridian/wire";
import type { Position } from "../causality/position.ts";
import { encodeStreamToken } from "../causality/token.ts";
import type { AccessEntry } from "../options.ts";
import type { Stat } from "../operations/receipt.ts";
import { textOf } from "../operations/text.ts";

/** The events of a change stream, discriminated by `kind`. */
export type ChangesEvent =
  | SnapshotEvent
  | SnapshotPartEvent
  | SnapshotEndEvent
  | TransactionEvent
  | BookmarkEvent;

/** A change to one znode. */
export class NodeChange {
  readonly kind: "created" | "changed" | "deleted";
  readonly path: string;
  /** The data after the change, or undefined for a deletion. The consumer owns the buffer. */
  readonly data: Uint8Array | undefined;
  /** The Stat after the change. For a deletion, the znode's last Stat, if known. */
  readonly stat: Stat | undefined;
  /** Whether the znode is deleted automatically once its last child is deleted. */
  readonly isContainer: boolean;
  /**
   * The znode's TTL: it is deleted after being unchanged and childless for this long. 0 means no
   * TTL.
   */
  readonly ttlMs: number;
  readonly #rest: IChange;

  constructor(change: IChange) {
    this.#rest = { ...change, path: "", data: noData };
    this.kind = kindName(change.kind);
    this.path = change.path;
    // Copy the data, so that a small value does not keep its large frame in memory.
    const data = change.isNull ? nullData : new Uint8Array(change.data);
    this.data = this.kind === "deleted" ? undefined : data;
    this.stat = change.stat;
    this.isContainer = change.mode === CreateMode.CONTAINER;
    this.ttlMs = change.ttlMs;
  }

  /** The znode's access control list, or undefined if it is unrestricted. */
  get access(): readonly AccessEntry[] | undefined {
    return this.#rest.access?.entries;
  }

  /** Encodes everything except the path and data in the platform's format, for exact copies. */
  encodeRest(): Uint8Array {
    return Change.encode(this.#rest);
  }

  /**
   * The data as text, including any byte order mark, or undefined if there is no data.
   * @throws {MeridianError} UNSUPPORTED for data that is not UTF-8.
   */
  get text(): string | undefined {
    return this.data === undefined ? undefined : textOf(this.path, this.data);
  }
}

/** The fields common to all stream events: the changes to apply, and a token to resume from. */
class StreamEvent {
  /**
   * The changes, in order. A consumer that maintains a copy applies them regardless of the event
   * kind.
   */
  readonly changes: readonly NodeChange[];
  readonly #resumeFrom: readonly Position[];
  readonly #zonesVersion: number | undefined;

  constructor(
    resumeFrom: readonly Position[],
    changes: readonly NodeChange[] = none,
    zonesVersion?: number,
  ) {
    this.#zonesVersion = zonesVersion;
    this.changes = changes;
    this.#resumeFrom = resumeFrom;
  }

  /**
   * The resume token. A stream started from this token reports exactly the events after this one.
   * It is "" within a snapshot, because an interrupted snapshot must restart from the beginning. It
   * is also a causal token: a read that passes it as `after` reflects at least this event.
   */
  get token(): string {
    return encodeStreamToken(this.#resumeFrom, this.#zonesVersion);
  }

  /** The positions in the resume token, starting with the followed cluster's. */
  get resumeFrom(): readonly Position[] {
    return this.#resumeFrom;
  }
}

/**
 * Marks the start of a snapshot. The consumer must discard its state for the followed paths. The
 * events up to `snapshot-end` contain every existing znode.
 */
export class SnapshotEvent extends StreamEvent {
  readonly kind = "snapshot" as const;
  /**
   * Why the snapshot was sent. `start`: the caller requested it. `compacted`: the cluster no longer
   * retains the history after the resume token, so the changes in between are not reported
   * individually.
   */
  readonly reason: "start" | "compacted";

  constructor(reason: "start" | "compacted") {
    super([]);
    this.reason = reason;
  }
}

/** A batch of znodes in a snapshot. Parents come before their children. */
export class SnapshotPartEvent extends StreamEvent {
  readonly kind = "snapshot-part" as const;

  constructor(nodes: readonly NodeChange[]) {
    super([], nodes);
  }

  /** The znodes, as changes of kind "created". */
  get nodes(): readonly NodeChange[] {
    return this.changes;
  }
}

/** Marks the end of a snapshot. Transaction events follow. */
export class SnapshotEndEvent extends StreamEvent {
  readonly kind = "snapshot-end" as const;
  /** Position of the snapshot in the history of the followed cluster. */
  readonly position: Position;

  constructor(position: Position, zonesVersion?: number) {
    super([position], none, zonesVersion);
    this.position = position;
  }
}

/** The changes that one transaction made under the followed prefixes, in order. */
export class TransactionEvent extends StreamEvent {
  readonly kind = "transaction" as const;
  /**
   * Position in the history of the cluster where the transaction originated. It increases with each
   * transaction of that cluster. Index 0 marks part of a snapshot that the followed cluster
   * imported. Such a part may be repeated after a disconnect.
   */
  readonly position: Position;
  /**
   * Time of the transaction in milliseconds since 1970, according to the server that accepted it.
   */
  readonly timeMs: number;

  constructor(
    position: Position,
    timeMs: number,
    changes: readonly NodeChange[],
    resumeFrom: readonly Position[],
    zonesVersion?: number,
  ) {
    super(resumeFrom, changes, zonesVersion);
    this.position = position;
    this.timeMs = timeMs;
  }

  /**
   * Whether the changes are the differences that a resync of the origin has brought. They stand for
   * any number of transactions, and are empty if those cancel out. To get each one, follow the
   * origin itself.
   */
  get isCopy(): boolean {
    return this.position.index === 0;
  }

  /** The cluster where the transaction originated: a group or a region. */
  get origin(): string {
    return this.position.cluster;
  }
}

/**
 * A progress notification: all earlier changes have been reported. Bookmarks also arrive when
 * nothing changes, so that consumers of idle paths have a recent resume token.
 */
export class BookmarkEvent extends StreamEvent {
  readonly kind = "bookmark" as const;
  /** Position in the history of the followed cluster. */
  readonly position: Position;
  /**
   * Staleness by cluster: all changes older than this many milliseconds have been reported. Empty
   * while the stream is catching up.
   */
  readonly ages: ReadonlyMap<string, number>;
  /**
   * The server's clock when it measured `ages`, in milliseconds since 1970. Undefined without
   * `onInventory`.
   */
  readonly timeMs: number | undefined;
  /** For each cluster in `ages`, the index up to which its changes have been reported. */
  readonly indexes: ReadonlyMap<string, number>;

  constructor(
    position: Position,
    ages: ReadonlyMap<string, number>,
    resumeFrom: readonly Position[],
    timeMs?: number,
    indexes: ReadonlyMap<string, number> = new Map(),
    zonesVersion?: number,
  ) {
    super(resumeFrom, none, zonesVersion);
    this.position = position;
    this.ages = ages;
    this.timeMs = timeMs;
    this.indexes = indexes;
  }
}

function kindName(kind: number): NodeChange["kind"] {
  switch (kind) {
    case ChangeKind.CREATED:
      return "created";
    case ChangeKind.DELETED:
      return "deleted";
    default:
      return "changed";
  }
}

const none: readonly NodeChange[] = Object.freeze([]);
const noData = new Uint8Array(0);
