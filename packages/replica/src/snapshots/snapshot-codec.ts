import type {
  IncomingProgress,
  PartResult,
  ProvisionalWrite,
  QuotaRecord,
  Result,
  SessionRecord,
  SnapshotRecord,
  StoredValue,
} from "@meridian/tree";
import {
  type Encodable,
  errorCodeName,
  type IResponse,
  type ISnapshotHeader,
  type ISnapshotNode,
  type ISnapshotQuota,
  type ISnapshotRecord,
  type ISnapshotSession,
  SnapshotRecord as RecordMessage,
} from "@meridian/wire";
import {
  decodeChange,
  decodeLoss,
  decodeStat,
  encodeChange,
  encodeResult,
  outcomeOf,
} from "@meridian/serving";
import { invariant } from "@meridian/transport";
import { decodeVersions, encodeVersions, listedAt, nodeIn, withData } from "./value-records.ts";

/** Encodes a snapshot record. `placeOf` lists stored data; without it, a record has its data. */
export function encodeRecord(
  record: SnapshotRecord,
  placeOf?: (value: StoredValue) => number,
): Uint8Array {
  if (record.kind === "versions") {
    invariant(placeOf !== undefined, "old revisions go with a list of values");
    return RecordMessage.encode({ versions: encodeVersions(record, placeOf) });
  }
  const stored = nodeIn(record)?.stored;
  if (stored === undefined || placeOf === undefined) return RecordMessage.encode(messageOf(record));
  return RecordMessage.encode({ ...messageOf(withData(record)), value: placeOf(stored) });
}

/**
 * Decodes a snapshot record.
 * @throws {Error} if the record is in an unknown format from a newer release.
 */
export function decodeRecord(
  bytes: Uint8Array,
  listed: readonly StoredValue[] = [],
): SnapshotRecord {
  const message = RecordMessage.decode(bytes);
  if (message.versions !== undefined) return decodeVersions(message.versions, listed);
  const record = recordOf(message);
  return message.value === 0 ? record : withData(record, listedAt(listed, message.value));
}

function recordOf(message: ISnapshotRecord): SnapshotRecord {
  const { header, node, session, cursor, tombstone, quota, loss, provisional } = message;
  if (node !== undefined) return decodeNode(node);
  if (session?.ended === true) return { kind: "ending", session: session.session };
  if (session !== undefined) return { kind: "session", session: decodeSession(session) };
  if (cursor !== undefined) return { kind: "cursor", position: cursor };
  if (tombstone !== undefined) return { kind: "tombstone", change: decodeChange(tombstone) };
  if (quota !== undefined) return { kind: "quota", quota: decodeQuota(quota) };
  if (provisional !== undefined) {
    const { others, ...write } = provisional;
    const whole = others.length === 0 ? write : { ...write, others };
    return { kind: "provisional", write: whole as ProvisionalWrite };
  }
  if (loss !== undefined) return { kind: "loss", loss: decodeLoss(loss) };
  return header === undefined ? decodeRare(message) : decodeHeader(header);
}

function decodeRare({
  copy,
  difference: held,
  request,
  incoming,
  identity,
}: ISnapshotRecord): SnapshotRecord {
  if (identity !== undefined) return { kind: "identity", identity };
  if (incoming !== undefined) {
    const { nodes, leases, part: parts, ...rest } = incoming;
    const progress = { ...rest, parts } as IncomingProgress;
    return { kind: "incoming", progress, nodes: nodes.map(decodeChange), leases };
  }
  if (request !== undefined) {
    const { response, ...rest } = request;
    return { kind: "request", request: { ...rest, result: decodeResult(response) } };
  }
  if (copy?.position !== undefined) {
    const torn = copy.torn.map((share) => (share === "merged" ? share : "mirrored"));
    return { kind: "copy", copy: { ...copy, position: copy.position, torn } };
  }
  if (held !== undefined) {
    const { origin, isMerged, change, removed } = held;
    const difference = change === undefined ? removed : decodeChange(change);
    return { kind: "difference", origin, share: isMerged ? "merged" : "mirrored", difference };
  }
  throw new Error(
    "the snapshot contains a record type that this version does not support: upgrade this member",
  );
}

function messageOf(
  record: Exclude<SnapshotRecord, { kind: "versions" }>,
): Encodable<ISnapshotRecord> {
  switch (record.kind) {
    case "header":
      return { header: encodeHeader(record) };
    case "node": {
      const { change, nextSequence } = record;
      const { created: createdRevision, modified: modifiedRevision } = change.stat.revisions ?? {};
      // The record has the counter itself.
      const plain = { ...encodeChange(change), sequenceOffset: 0 };
      return { node: { change: plain, nextSequence, createdRevision, modifiedRevision } };
    }
    case "quota":
      return { quota: encodeQuota(record.quota) };
    case "session":
      return { session: encodeSession(record.session) };
    case "request":
      return { request: { ...record.request, response: encodeResult(record.request.result) } };
    case "identity":
      return { identity: record.identity };
    case "ending":
      return { session: { session: record.session, ended: true } };
    case "cursor":
      return { cursor: record.position };
    case "copy":
      return { copy: record.copy };
    case "difference": {
      const { origin, share, difference } = record;
      const content =
        typeof difference === "string"
          ? { removed: difference }
          : { change: encodeChange(difference) };
      return { difference: { origin, isMerged: share === "merged", ...content } };
    }
    case "incoming": {
      const { progress, nodes, leases } = record;
      return {
        incoming: { ...progress, part: progress.parts, nodes: nodes.map(encodeChange), leases },
      };
    }
    case "tombstone":
      return { tombstone: encodeChange(record.change) };
    case "loss":
      return { loss: record.loss };
    case "provisional":
      return { provisional: record.write };
  }
}

function encodeHeader(
  record: Extract<SnapshotRecord, { kind: "header" }>,
): Encodable<ISnapshotHeader> {
  const { index, incarnation, founding, clock } = record;
  const { ms: clockMs, counter: clockCounter } = clock;
  const [forgotten, completeAfter] = [record.forgotten, record.completeAfter].map((vector) => {
    return [...(vector ?? [])].map(([region, counter]) => ({ region, counter }));
  });
  return {
    index,
    incarnation,
    bootstrap: founding,
    clockMs,
    clockCounter,
    forgotten,
    completeAfter,
    authorities: record.authorities,
    jumps: record.jumps,
    numberings: record.numberings,
    formerHomes: record.formerHomes,
    lacks: record.lacks,
    lastWrites: record.lastWrites,
    backups: record.backups,
    leftovers: record.leftovers,
  };
}

function decodeHeader(header: ISnapshotHeader): SnapshotRecord {
  const { index, incarnation, bootstrap, clockMs, clockCounter } = header;
  const forgotten = new Map(header.forgotten.map(({ region, counter }) => [region, counter]));
  const completeAfter = new Map(
    header.completeAfter.map(({ region, counter }) => [region, counter]),
  );
  const backups = header.backups.flatMap(({ report, ...it }) => (report ? { report, ...it } : []));
  return {
    ...(forgotten.size > 0 && { forgotten }),
    ...(completeAfter.size > 0 && { completeAfter }),
    ...(header.authorities.length > 0 && { authorities: header.authorities }),
    ...(header.jumps.length > 0 && { jumps: header.jumps }),
    ...(header.numberings.length > 0 && { numberings: header.numberings }),
    ...(header.formerHomes.length > 0 && { formerHomes: header.formerHomes }),
    ...(header.lastWrites.length > 0 && { lastWrites: header.lastWrites }),
    ...(header.lacks.length > 0 && { lacks: header.lacks }),
    ...(backups.length > 0 && { backups }),
    ...(header.leftovers.length > 0 && { leftovers: header.leftovers }),
    kind: "header",
    index,
    incarnation,
    founding:
      bootstrap === undefined
        ? undefined
        : {
            kind: "bootstrap",
            ...bootstrap,
          },
    clock: {
      ms: clockMs,
      counter: clockCounter,
    },
  };
}

function decodeNode(node: ISnapshotNode): SnapshotRecord {
  const { change, nextSequence, createdRevision: created, modifiedRevision: modified } = node;
  if (change === undefined) throw new Error("the snapshot contains a znode without its state");
  const known = decodeChange(change);
  if (modified === 0) return { kind: "node", change: known, nextSequence };
  const stat = { ...known.stat, revisions: { created, modified } };
  return { kind: "node", change: { ...known, stat }, nextSequence };
}

function encodeQuota(record: QuotaRecord): Encodable<ISnapshotQuota> {
  const { countedTo } = record;
  return { ...record, counting: countedTo !== undefined, countedTo: countedTo ?? "" };
}

function decodeQuota({
  path,
  nodesMax,
  bytesMax,
  counting,
  countedTo,
}: ISnapshotQuota): QuotaRecord {
  return {
    path,
    nodesMax: nodesMax === 0 ? undefined : nodesMax,
    bytesMax: bytesMax === 0 ? undefined : bytesMax,
    countedTo: counting ? countedTo : undefined,
  };
}

function encodeSession(record: SessionRecord): Encodable<ISnapshotSession> {
  const answers = record.answers.map(({ sequence, index, result }) => ({
    sequence,
    index,
    response: encodeResult(result),
  }));
  return { ...record, answers };
}

function decodeSession(session: ISnapshotSession): SessionRecord {
  const answers = session.answers.map(({ sequence, index, response }) => ({
    sequence,
    index,
    result: decodeResult(response),
  }));
  const { session: id, secret, timeoutMs, appliedSequence, attachment, branches } = session;
  const record = { session: id, secret, timeoutMs, appliedSequence, attachment, answers };
  const { silentMs, isOusted, store } = session;
  const rare = { ...(silentMs > 0 && { silentMs }), ...(isOusted && { isOusted }) };
  return { ...record, ...(branches.length > 0 && { branches }), ...rare, ...(store && { store }) };
}

function decodeResult(response: IResponse | undefined): Result {
  if (response === undefined) return { kind: "done" };
  const parts = (response.multi?.parts ?? []).map(decodePart);
  if (response.error !== undefined) {
    const { code, message, hint } = response.error;
    return { kind: "failed", code: codeOf(code), message, hint, parts };
  }
  const { node, receiptId, fence } = response;
  const provisional = receiptId === "" ? {} : { provisional: receiptId };
  const shared = fence === 0 ? provisional : { ...provisional, fence };
  if (response.multi !== undefined) return { kind: "multi", parts, ...shared };
  if (node?.stat === undefined) return { kind: "done", ...provisional };
  const sum = node.data.byteLength > 0 && { value: Number(Buffer.from(node.data).toString()) };
  return { kind: "node", path: node.path, stat: decodeStat(node.stat), ...shared, ...sum };
}

function decodePart(part: NonNullable<IResponse["multi"]>["parts"][number]): PartResult {
  const stat = part.node?.stat;
  return {
    path: part.node?.path ?? "",
    stat: stat === undefined ? undefined : decodeStat(stat),
    code: part.code === 0 ? "" : codeOf(part.code),
    outcome: outcomeOf(part.outcome),
  };
}

/** Decodes the error code of a stored result. Only the tree's own codes are stored. */
function codeOf(number: number): Extract<Result, { kind: "failed" }>["code"] {
  return errorCodeName(number) as Extract<Result, { kind: "failed" }>["code"];
}
