import { dataOf, nullData } from "@meridian/merge";
import {
  type Command,
  type NodeOperation,
  type Operation,
  type Settlement,
  type TreeErrorCode,
} from "@meridian/tree";
import {
  BytePool,
  Command as CommandMessage,
  type Encodable,
  type ICommand,
  type ICreate,
  type IMulti,
  type IMultiOperation,
  type IPlainCall,
  type IRefuseGrowth,
  type IRequest,
  type ISetAccess,
  type ISetData,
} from "@meridian/wire";
import { decodeLoss } from "./replicated-value-codec.ts";
import {
  decodeChange,
  decodeTransaction,
  encodeChange,
  encodeTransaction,
  modeNumber,
  modeOf,
} from "./change-codec.ts";
import { encodeAccess } from "../reads/read-access.ts";
import { encodeValues, valuesOf } from "./value-codec.ts";
import { encodeLayout, layouts } from "./layout-codec.ts";
import { marksOf, rulesOf } from "./rules-codec.ts";

/** The log's cache, the tree and its history all keep slices of the newest commands. */
const pool = new BytePool();

/** Encodes a command for the log. */
export function encodeCommand(command: Command): Uint8Array {
  const { session, sequence, acknowledged, timeMs, attachment = 0, operation } = command;
  const { identities, decided, identity, layout } = command;
  const tracksConflicts = command.hasEarlierMerges !== true;
  const marks = marksOf(command);
  const call = callOf(command);
  if ((marks ?? decided ?? call ?? identity ?? layout) !== undefined) {
    const issued = { session, sequence, acknowledged, timeMs, attachment, identities };
    const rare = {
      tracksConflicts,
      ...marks,
      decided,
      call,
      identity,
      layout: encodeLayout(layout),
    };
    return CommandMessage.encodeIn(pool, { ...issued, ...rare, ...encodeOperation(operation) });
  }
  // Special-case the most common command, because an object spread would dominate its cost.
  if (operation.kind === "set") {
    return CommandMessage.encodeIn(pool, {
      session,
      sequence,
      acknowledged,
      timeMs,
      attachment,
      identities,
      tracksConflicts,
      set: encodeSet(operation),
    });
  }
  return CommandMessage.encodeIn(pool, {
    session,
    sequence,
    acknowledged,
    timeMs,
    attachment,
    identities,
    tracksConflicts,
    ...encodeOperation(operation),
  });
}

/**
 * Decodes a command from the log.
 * @throws {Error} if a newer version has written a command that this version cannot apply.
 */
export function decodeCommand(bytes: Uint8Array): Command {
  const message = CommandMessage.decode(bytes);
  const operation = decodeOperation(message);
  if (operation === undefined) {
    throw new Error(
      "the log contains a command that this version does not support: upgrade this member",
    );
  }
  const { session, sequence, acknowledged, timeMs, attachment, identities } = message;
  const issued = { session, sequence, acknowledged, timeMs, attachment, identities, operation };
  const marked = message.decided === undefined ? issued : { ...issued, decided: message.decided };
  const called = message.call === undefined ? marked : withCall(marked, message.call);
  const { identity } = message;
  const identified = identity === undefined ? called : { ...called, identity };
  const command = message.layout ? { ...identified, layout: layouts[message.layout] } : identified;
  const rules = rulesOf(message, operation);
  return rules === undefined ? command : { ...command, ...rules };
}

function callOf({ request, owner, operation }: Command): Encodable<IPlainCall> | undefined {
  const isAddition = operation.kind === "create" && operation.isAddition === true;
  if (request === undefined && owner === undefined && !isAddition) return undefined;
  return { ...request, owner, isAddition };
}

function withCall(command: Command, { owner, isAddition, ...request }: IPlainCall): Command {
  const { operation } = command;
  return {
    ...command,
    ...(request.key !== "" && { request }),
    ...(owner !== 0 && { owner }),
    ...(isAddition && operation.kind === "create" && { operation: { ...operation, isAddition } }),
  };
}

/** The write operation in a client's request; undefined for a read or an unknown request type. */
export function operationOf(request: IRequest): Operation | undefined {
  if (request.provisional) return provisionalOf(request);
  if (request.set !== undefined) return setOf(request.set);
  if (request.create !== undefined) return createOf(request.create);
  if (request.delete !== undefined) return { kind: "delete", ...request.delete };
  if (request.setAccess !== undefined) return accessOf(request.setAccess);
  if (request.multi !== undefined) return multiOf(request.multi.operations, true);
  return request.claimWrite && { kind: "claim-write", identity: request.claimWrite };
}

function encodeOperation(operation: Operation): Encodable<ICommand> {
  switch (operation.kind) {
    case "create":
    case "set":
    case "delete":
      return encodeNodeOperation(operation);
    case "set-acl": {
      const { path, acl, version } = operation;
      return { setAccess: { path, version, access: encodeAccess(acl) } };
    }
    case "multi":
      return {
        asWhole: operation.isWhole ?? false,
        multi: multiMessage(operation.operations),
      };
    case "values":
      return { writeValues: encodeValues(operation) };
    case "provisional":
      return operation.operation.kind === "multi"
        ? { provisionalMulti: multiMessage(operation.operation.operations) }
        : { provisional: encodeNodeOperation(operation.operation) };
    case "settle":
      return { settle: operation };
    case "claim-write":
      return { claimWrite: operation.identity };
    case "forget":
      return { forget: operation };
    case "grow":
      return { grow: operation };
    case "open-session":
      return { openSession: operation };
    case "attach-session":
      return { attachSession: operation };
    case "close-session":
      return { closeSession: operation };
    case "expire-sessions":
      return { expireSessions: operation };
    case "checkpoint-leases":
      return { checkpointLeases: operation };
    case "refuse":
      return { refuseGrowth: operation };
    case "govern":
      return { govern: operation };
    case "raise-revisions":
      return { raiseRevisions: operation };
    case "numbering":
      return { numbering: operation.numbering };
    case "report-backup":
      return { reportBackup: operation.report };
    case "forget-backup":
      return { forgetBackup: operation };
    case "store":
      return { store: { ...operation, nodes: operation.nodes.map(encodeChange) } };
    case "reap":
      return { reap: operation };
    case "bootstrap":
      return { bootstrap: operation };
    case "apply-remote":
      return { applyRemote: remoteMessage(operation) };
    case "seed-remote":
      return { seedRemote: { ...operation, nodes: operation.nodes.map(encodeChange) } };
  }
}

function remoteMessage(
  operation: Extract<Operation, { kind: "apply-remote" }>,
): Encodable<ICommand>["applyRemote"] {
  const { transactions, range } = operation;
  return {
    ...operation,
    transactions: transactions.map(encodeTransaction),
    range: range && { ...range, nodes: range.nodes.map(encodeChange) },
  };
}

function multiMessage(operations: readonly NodeOperation[]): Encodable<IMulti> {
  return { operations: operations.map(encodeNodeOperation) };
}

function encodeNodeOperation(operation: NodeOperation): Encodable<IMultiOperation> {
  switch (operation.kind) {
    case "create":
      return {
        create: {
          ...operation,
          isNull: operation.data === nullData,
          mode: modeNumber(operation.mode),
          access: encodeAccess(operation.acl),
        },
        writtenMs: operation.writtenMs ?? 0,
      };
    case "set":
      return {
        set: encodeSet(operation),
        writtenMs: operation.writtenMs ?? 0,
        base: operation.base && { data: operation.base },
      };
    case "delete":
      return { delete: operation };
    case "check":
      return { check: operation };
  }
}

function encodeSet(set: Extract<NodeOperation, { kind: "set" }>): Encodable<ISetData> {
  return set.data === nullData ? { ...set, isNull: true } : set;
}

function decodeOperation(message: ICommand): Operation | undefined {
  if (message.set !== undefined) return setOf(message.set);
  if (message.create !== undefined) return createOf(message.create);
  if (message.delete !== undefined) return { kind: "delete", ...message.delete };
  if (message.multi !== undefined) return multiOf(message.multi.operations, message.asWhole);
  if (message.setAccess !== undefined) return accessOf(message.setAccess);
  if (message.writeValues !== undefined) return valuesOf(message.writeValues);
  const { store } = message;
  if (store !== undefined) return { kind: "store", ...store, nodes: store.nodes.map(decodeChange) };
  return (
    decodeSessionOperation(message) ??
    decodeClusterOperation(message) ??
    decodeBackupOperation(message)
  );
}

function decodeBackupOperation({ reportBackup, forgetBackup }: ICommand): Operation | undefined {
  if (reportBackup !== undefined) return { kind: "report-backup", report: reportBackup };
  return forgetBackup && { kind: "forget-backup", ...forgetBackup };
}

function decodeSessionOperation(message: ICommand): Operation | undefined {
  const { openSession, attachSession, closeSession, expireSessions, checkpointLeases } = message;
  if (checkpointLeases !== undefined) return { kind: "checkpoint-leases", ...checkpointLeases };
  if (message.refuseGrowth !== undefined) return refusalOf(message.refuseGrowth);
  if (openSession !== undefined) return { kind: "open-session", ...openSession };
  if (attachSession !== undefined) return { kind: "attach-session", ...attachSession };
  if (closeSession !== undefined) return { kind: "close-session", ...closeSession };
  return expireSessions === undefined ? undefined : { kind: "expire-sessions", ...expireSessions };
}

function refusalOf({ message, code }: IRefuseGrowth): Operation {
  return { kind: "refuse", message, ...(code !== "" && { code: code as TreeErrorCode }) };
}

function decodeClusterOperation(message: ICommand): Operation | undefined {
  const { bootstrap, applyRemote, seedRemote, reap, provisional, settle, forget } = message;
  const { provisionalMulti, grow, govern, raiseRevisions, numbering } = message;
  const { claimWrite } = message;
  if (claimWrite !== undefined) return { kind: "claim-write", identity: claimWrite };
  if (numbering !== undefined) return { kind: "numbering", numbering };
  if (raiseRevisions !== undefined) return { kind: "raise-revisions", ...raiseRevisions };
  if (govern !== undefined) {
    const { root, record, isNewEpoch } = govern;
    return { kind: "govern", root, record, isNewEpoch };
  }
  if (grow !== undefined) return { kind: "grow", ...grow };
  if (forget !== undefined) return { kind: "forget", ...forget };
  if (provisional !== undefined) return provisionalOf({ ...provisional, multi: undefined });
  if (provisionalMulti !== undefined) return provisionalMultiOf(provisionalMulti);
  if (settle !== undefined) {
    const settlements = settle.settlements as readonly Settlement[];
    return { kind: "settle", settlements, losses: settle.losses.map(decodeLoss) };
  }
  if (applyRemote !== undefined) {
    const transactions = applyRemote.transactions.map(decodeTransaction);
    const range = applyRemote.range && {
      ...applyRemote.range,
      nodes: applyRemote.range.nodes.map(decodeChange),
    };
    return { kind: "apply-remote", ...applyRemote, transactions, range };
  }
  if (seedRemote !== undefined) {
    return { kind: "seed-remote", ...seedRemote, nodes: seedRemote.nodes.map(decodeChange) };
  }
  if (bootstrap !== undefined) return { kind: "bootstrap", ...bootstrap };
  return reap === undefined ? undefined : { kind: "reap", ...reap };
}

/** Converts a write to a provisional one; undefined for any other operation. */
function provisionalOf(
  write: Pick<IRequest, "create" | "set" | "delete" | "multi">,
): Operation | undefined {
  const { create, set, delete: deletion, multi } = write;
  if (multi !== undefined) return provisionalMultiOf(multi);
  const operation = partOf({
    create,
    set,
    delete: deletion,
    check: undefined,
    writtenMs: 0,
    base: undefined,
  });
  if (operation === undefined || operation.kind === "check") return undefined;
  return { kind: "provisional", operation };
}

function provisionalMultiOf({ operations }: IMulti): Operation | undefined {
  const operation = multiOf(operations, true);
  return operation?.kind === "multi" ? { kind: "provisional", operation } : undefined;
}

function setOf(set: ISetData): Extract<NodeOperation, { kind: "set" }> {
  const { path, data, isNull, version, created } = set;
  const usual = { kind: "set", path, data: isNull ? dataOf(set) : data, version } as const;
  return created === undefined ? usual : { ...usual, created };
}

function createOf(create: ICreate): Extract<NodeOperation, { kind: "create" }> | undefined {
  const mode = modeOf(create.mode);
  if (mode === undefined) return undefined;
  const { path, ttlMs, parents, access, sequenceStart, versionStart } = create;
  const usual = { kind: "create", path, data: dataOf(create), mode, ttlMs, parents } as const;
  const numbered = sequenceStart > 0 ? { ...usual, sequenceStart } : usual;
  const known = versionStart > 0 ? { ...numbered, versionStart } : numbered;
  return access === undefined ? known : { ...known, acl: access.entries };
}

function accessOf({ path, access, version }: ISetAccess): Operation {
  return { kind: "set-acl", path, acl: access?.entries, version };
}

function multiOf(parts: readonly IMultiOperation[], isWhole: boolean): Operation | undefined {
  const operations: NodeOperation[] = [];
  for (const part of parts) {
    const operation = partOf(part);
    if (operation === undefined) return undefined;
    operations.push(operation);
  }
  return isWhole ? { kind: "multi", operations, isWhole } : { kind: "multi", operations };
}

function partOf(part: IMultiOperation): NodeOperation | undefined {
  const { writtenMs, base } = part;
  if (part.check !== undefined) return { kind: "check", ...part.check };
  if (part.create !== undefined) {
    const create = createOf(part.create);
    return writtenMs > 0 && create !== undefined ? { ...create, writtenMs } : create;
  }
  if (part.set !== undefined) {
    return {
      ...setOf(part.set),
      ...(writtenMs > 0 && { writtenMs }),
      ...(base && { base: base.data }),
    };
  }
  return part.delete === undefined ? undefined : { kind: "delete", ...part.delete };
}
