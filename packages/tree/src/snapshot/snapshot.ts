import type { HybridTime } from "@meridian/merge";
import type { RootAuthority } from "../authority/authorities.ts";
import type { Jumps } from "../authority/jumps.ts";
import type { BackupRecord } from "../backups/backup-records.ts";
import type { Change, Position } from "../change.ts";
import type { Founding } from "../command.ts";
import type { ProvisionalWrite } from "../provisional/provisional-writes.ts";
import type { IdentityRecord } from "../provisional/write-identities.ts";
import type { Loss } from "../zones/journal.ts";
import type { NodeRecord, NodeSink } from "../nodes/node-view.ts";
import type { QuotaRecord } from "../quotas/quota-meter.ts";
import type { Lack } from "../ranges/lacks.ts";
import type { CopyRecord } from "../remote/copies.ts";
import type { FormerHome } from "../requests/former-homes.ts";
import type { RememberedRequest } from "../requests/request-table.ts";
import type { SessionRecord } from "../sessions/session-table.ts";
import type { State } from "../state.ts";
import type { IncomingRecord } from "../stores/incoming.ts";
import type { Numbering } from "../authority/numbering.ts";
import type { LastWrite } from "../zones/last-writes.ts";
import { heapBytesOf } from "../nodes/access-list.ts";
import { dataLengthOf } from "../nodes/stored-value.ts";
import type { VersionsRecord } from "../versions/store-versions.ts";

/** State that belongs to no single node. */
export interface HeaderRecord {
  readonly kind: "header";
  /** Index of the last entry applied. */
  readonly index: number;
  readonly incarnation: number;
  /** The command that bootstrapped the cluster; undefined before bootstrap. */
  readonly founding: Founding | undefined;
  readonly clock: HybridTime;
  /** See `EventualZones.forgotten`. Empty if absent. */
  readonly forgotten?: ReadonlyMap<string, number>;
  /** See `State.completeAfter`. Empty if absent. */
  readonly completeAfter?: ReadonlyMap<string, number>;
  /** See `State.authorities`. Empty if absent. */
  readonly authorities?: readonly RootAuthority[];
  /** See `Authorities.jumps`. Empty if absent. */
  readonly jumps?: Jumps;
  /** See `Numberings`. Empty if absent. */
  readonly numberings?: readonly Numbering[];
  /** See `FormerHomes`. Empty if absent. */
  readonly formerHomes?: readonly FormerHome[];
  /** See `Lacks`. Empty if absent. */
  readonly lacks?: readonly Lack[];
  /** See `noteLastWrites`. Empty if absent. */
  readonly lastWrites?: readonly LastWrite[];
  /** See `BackupRecords`. Empty if absent. */
  readonly backups?: readonly BackupRecord[];
  /** See `DroppingState`. Empty if absent. */
  readonly leftovers?: readonly string[];
}

/**
 * One record of a snapshot. The header comes first. The nodes come last, in tree order, so that
 * each node follows its parent.
 */
export type SnapshotRecord =
  | HeaderRecord
  | NodeRecord
  | CopyRecord
  | IncomingRecord
  | VersionsRecord
  | { readonly kind: "quota"; readonly quota: QuotaRecord }
  | { readonly kind: "session"; readonly session: SessionRecord }
  | { readonly kind: "request"; readonly request: RememberedRequest }
  | { readonly kind: "identity"; readonly identity: IdentityRecord }
  /** An ended session that still has ephemeral nodes. */
  | { readonly kind: "ending"; readonly session: number }
  | { readonly kind: "cursor"; readonly position: Position }
  | { readonly kind: "tombstone"; readonly change: Change }
  /** A value that lost to a concurrent write. */
  | { readonly kind: "loss"; readonly loss: Loss }
  | { readonly kind: "provisional"; readonly write: ProvisionalWrite };

/** Receives the records of a snapshot one by one; see `NodeSink`. */
export interface SnapshotSink extends Pick<NodeSink, "addPlain"> {
  add(record: SnapshotRecord): void;
}

/** A snapshot that is being read. */
export interface TreeSnapshot {
  /** The log index at which the snapshot was taken. */
  readonly index: number;
  /**
   * Passes the next records to a sink. Returns false if none remain.
   * @throws {ViewLostError} if too much changed since the last slice was read.
   */
  pour(sink: SnapshotSink): boolean;
  /** Drops the records that have not been read. Has no effect if none remain. */
  release(): void;
}

/** Limits for one slice, which takes a few milliseconds to read and encode. */
const bounds = { recordsMax: 250, bytesMax: 1024 * 1024, scannedMax: 10_000 };

const everything = (): boolean => true;

/**
 * Returns a snapshot of the current state. It can be read in slices while the tree continues to
 * change.
 */
export function takeSnapshot(state: State): TreeSnapshot {
  const view = state.nodes.view();
  const head = slices(headOf(state));
  const pour = (sink: SnapshotSink): boolean => {
    const { value } = head.next();
    for (const record of value ?? []) sink.add(record);
    let count = value?.length ?? 0;
    const counting: NodeSink = {
      add(record) {
        count += 1;
        sink.add(record);
      },
      addPlain(node) {
        const isTaken = sink.addPlain(node);
        if (isTaken) count += 1;
        return isTaken;
      },
    };
    // Nodes created after the snapshot count as examined but add no record, so an empty slice is
    // not the end.
    while (count === 0 && !view.ended) view.pour(bounds, everything, counting);
    return count > 0;
  };
  return { index: state.appliedIndex, pour, release: () => view.end() };
}

/** The current state apart from the nodes. */
interface Head {
  readonly header: HeaderRecord;
  readonly quotas: readonly QuotaRecord[];
  readonly sessions: readonly SessionRecord[];
  readonly ending: readonly number[];
  readonly requests: readonly RememberedRequest[];
  readonly identities: readonly IdentityRecord[];
  readonly cursors: readonly Position[];
  readonly copies: readonly CopyRecord[];
  readonly incoming: readonly Iterable<IncomingRecord>[];
  readonly versions: readonly VersionsRecord[];
  readonly tombstones: readonly Change[];
  readonly losses: readonly Loss[];
  readonly provisional: readonly ProvisionalWrite[];
}

/**
 * Yields the records that precede the nodes. A shallow copy of the lists of sessions and tombstones
 * suffices, since their elements never change.
 */
function headOf(state: State): Generator<SnapshotRecord, undefined> {
  const { appliedIndex: index, incarnation, founding, eventual, cursors, sessions, nodes } = state;
  const { all: authorities, jumps } = state.authorities;
  return head({
    header: {
      kind: "header",
      index,
      incarnation,
      founding,
      clock: eventual.clock,
      ...(eventual.forgotten.size > 0 && { forgotten: eventual.forgotten }),
      ...(state.completeAfter.size > 0 && { completeAfter: new Map(state.completeAfter) }),
      ...(authorities.length > 0 && { authorities }),
      ...(jumps.length > 0 && { jumps }),
      ...(state.authorities.numberings.all.length > 0 && {
        numberings: state.authorities.numberings.all,
      }),
      ...(state.formerHomes.all.length > 0 && { formerHomes: state.formerHomes.all }),
      ...(state.lastWrites.length > 0 && { lastWrites: state.lastWrites }),
      ...(state.lacks.all.length > 0 && { lacks: state.lacks.all }),
      ...(state.backups.all.length > 0 && { backups: state.backups.all }),
      ...(state.leftovers.length > 0 && { leftovers: state.leftovers }),
    },
    quotas: nodes.quotas.records(),
    sessions: sessions.records(),
    ending: sessions.ending(),
    requests: [...state.requests.values()],
    identities: state.identities.records(),
    cursors: [...cursors.values()],
    copies: state.copies.records(),
    incoming: [...state.stores.incoming.values()].map((it) => it.records()),
    versions: state.versions.records(),
    tombstones: [...eventual.tombstones()],
    losses: [...state.journal.entries()],
    provisional: [...state.provisional.entries()],
  });
}

function* head(parts: Head): Generator<SnapshotRecord, undefined> {
  const { header, quotas, sessions, ending, cursors, tombstones, losses, provisional } = parts;
  yield header;
  for (const quota of quotas) yield { kind: "quota", quota };
  for (const session of sessions) yield { kind: "session", session };
  for (const session of ending) yield { kind: "ending", session };
  for (const request of parts.requests) yield { kind: "request", request };
  for (const identity of parts.identities) yield { kind: "identity", identity };
  for (const position of cursors) yield { kind: "cursor", position };
  yield* parts.copies;
  for (const records of parts.incoming) yield* records;
  yield* parts.versions;
  for (const change of tombstones) yield { kind: "tombstone", change };
  for (const loss of losses) yield { kind: "loss", loss };
  for (const write of provisional) yield { kind: "provisional", write };
  return undefined;
}

/** Splits records into slices. */
function* slices(records: Iterable<SnapshotRecord>): Generator<SnapshotRecord[], undefined> {
  let slice: SnapshotRecord[] = [];
  let weight = 0;
  for (const record of records) {
    slice.push(record);
    weight += weightOf(record);
    if (weight < bounds.recordsMax) continue;
    yield slice;
    slice = [];
    weight = 0;
  }
  if (slice.length > 0) yield slice;
  return undefined;
}

/** A session weighs as much as its cached responses, and a held node as much as its data. */
function weightOf(record: SnapshotRecord): number {
  if (record.kind === "session") return 1 + record.session.answers.length;
  if (record.kind === "versions") return 1 + (record.page?.values.length ?? 0) / 32;
  const held =
    record.kind === "incoming"
      ? record.nodes[0]
      : record.kind === "difference" && record.difference;
  if (typeof held !== "object") return 1;
  return (
    1 +
    ((held.path.length + dataLengthOf(held) + heapBytesOf(held.acl)) * bounds.recordsMax) /
      bounds.bytesMax
  );
}
