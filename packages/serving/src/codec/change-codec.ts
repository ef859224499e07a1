import { dataOf, nullData } from "@meridian/merge";
import type { Change, CreateMode, Stat, Transaction } from "@meridian/tree";
import {
  ChangeKind,
  CreateMode as CreateModeNumber,
  decodeValue,
  type Encodable,
  type IChange,
  type IStat,
  type ITransaction,
} from "@meridian/wire";
import { encodeValue } from "./replicated-value-codec.ts";

const kinds = {
  created: ChangeKind.CREATED,
  changed: ChangeKind.CHANGED,
  deleted: ChangeKind.DELETED,
} as const;

/** Encodes a Stat. */
export function encodeStat(stat: Stat): Encodable<IStat> {
  if (isPlain(stat)) return stat;
  const vector = [...(stat.vector ?? [])].map(([region, counter]) => ({ region, counter }));
  return { ...stat, vector };
}

/**
 * Whether a Stat has no version vector, in which case its fields are the same in memory and on the
 * wire.
 */
function isPlain(stat: Stat): stat is Stat & { readonly vector?: undefined } {
  return stat.vector === undefined;
}

/**
 * Decodes a Stat. Fields are copied individually for speed, because restoring a large tree decodes
 * a million Stats, and merging a backlog decodes tens of thousands.
 */
export function decodeStat(stat: IStat): Stat {
  const { origin, fencingToken, former } = stat;
  if (former !== undefined) return { ...decodeStat({ ...stat, former: undefined }), former };
  if (origin !== "" && fencingToken === 0) {
    return {
      czxid: stat.czxid,
      mzxid: stat.mzxid,
      pzxid: stat.pzxid,
      ctimeMs: stat.ctimeMs,
      mtimeMs: stat.mtimeMs,
      version: stat.version,
      cversion: stat.cversion,
      aversion: stat.aversion,
      ephemeralOwner: stat.ephemeralOwner,
      dataLength: stat.dataLength,
      numChildren: stat.numChildren,
      origin,
      vector: vectorOf(stat),
    };
  }
  const known = {
    czxid: stat.czxid,
    mzxid: stat.mzxid,
    pzxid: stat.pzxid,
    ctimeMs: stat.ctimeMs,
    mtimeMs: stat.mtimeMs,
    version: stat.version,
    cversion: stat.cversion,
    aversion: stat.aversion,
    ephemeralOwner: stat.ephemeralOwner,
    dataLength: stat.dataLength,
    numChildren: stat.numChildren,
  };
  return fencingToken === 0 ? known : { ...known, fencingToken };
}

function vectorOf({ vector }: IStat): ReadonlyMap<string, number> {
  const counters = new Map<string, number>();
  for (const { region, counter } of vector) counters.set(region, counter);
  return counters;
}

/** Encodes a change, for streams and for storage. */
export function encodeChange(change: Change): Encodable<IChange> {
  const { data } = change;
  return {
    kind: kinds[change.kind],
    path: change.path,
    data,
    isNull: data === nullData,
    stat: encodeStat(change.stat),
    stamp: change.stamp,
    merged: change.merged === undefined ? undefined : encodeValue(change.merged),
    mode: modeNumber(change.mode),
    ttlMs: change.ttlMs,
    access: change.acl === undefined ? undefined : { entries: change.acl },
    sequenceOffset: change.sequenceOffset,
  };
}

/** Encodes a change with the revisions that it has in this cluster, which a backup must keep. */
export function encodeLocalChange(change: Change): Encodable<IChange> {
  const { created: createdRevision, modified: modifiedRevision } = change.stat.revisions ?? {};
  return { ...encodeChange(change), createdRevision, modifiedRevision };
}

/**
 * Decodes a change.
 * @throws {Error} if the change is from a newer version and is not recognized.
 */
export function decodeChange(change: IChange): Change {
  const { sequenceOffset } = change;
  if (sequenceOffset !== 0)
    return { ...decodeChange({ ...change, sequenceOffset: 0 }), sequenceOffset };
  const { path, stat, stamp, ttlMs, merged, access } = change;
  const data = change.isNull ? dataOf(change) : change.data;
  const mode = modeOf(change.mode);
  const kind = kindOf(change.kind);
  if (stat === undefined || mode === undefined || kind === undefined) {
    throw new Error(`a change of ${path} has fields that this version does not support`);
  }
  const known = decodeStat(stat);
  // List the fields explicitly, because an object spread is several times slower.
  if (access !== undefined) {
    return { kind, path, data, stat: known, mode, ttlMs, acl: access.entries };
  }
  if (stamp === undefined) return { kind, path, data, stat: known, mode, ttlMs };
  if (merged === undefined) return { kind, path, data, stat: known, mode, ttlMs, stamp };
  return { kind, path, data, stat: known, mode, ttlMs, stamp, merged: decodeValue(merged) };
}

function kindOf(number: number): Change["kind"] | undefined {
  if (number === ChangeKind.CREATED) return "created";
  if (number === ChangeKind.CHANGED) return "changed";
  return number === ChangeKind.DELETED ? "deleted" : undefined;
}

/** Encodes a transaction, for streams and for storage. */
export function encodeTransaction(transaction: Transaction): Encodable<ITransaction> {
  const { index, origin, incarnation, timeMs, changes } = transaction;
  return { index, origin, incarnation, timeMs, changes: changes.map(encodeChange) };
}

/** Decodes a transaction. */
export function decodeTransaction(transaction: ITransaction): Transaction {
  const { index, origin, incarnation, timeMs, changes } = transaction;
  return { index, origin, incarnation, timeMs, changes: changes.map(decodeChange) };
}

const modeNumbers: Readonly<Record<CreateMode, number>> = {
  persistent: CreateModeNumber.PERSISTENT,
  ephemeral: CreateModeNumber.EPHEMERAL,
  "persistent-sequential": CreateModeNumber.PERSISTENT_SEQUENTIAL,
  "ephemeral-sequential": CreateModeNumber.EPHEMERAL_SEQUENTIAL,
  container: CreateModeNumber.CONTAINER,
  ttl: CreateModeNumber.TTL,
  "ttl-sequential": CreateModeNumber.TTL_SEQUENTIAL,
  value: CreateModeNumber.VALUE,
};
const modeNames = new Map(
  Object.entries(modeNumbers).map(([name, number]) => [number, name as CreateMode]),
);
modeNames.set(CreateModeNumber.UNSPECIFIED, "persistent");

/** The protobuf enum value of a create mode. */
export function modeNumber(mode: CreateMode): number {
  return modeNumbers[mode];
}

/** The create mode for a protobuf enum value; undefined if this version does not recognize it. */
export function modeOf(number: number): CreateMode | undefined {
  return modeNames.get(number);
}
