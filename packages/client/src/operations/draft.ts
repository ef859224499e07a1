import { isUint8Array } from "node:util/types";
import { nullData } from "@meridian/merge";
import {
  CreateMode,
  type ICreate,
  type IDelete,
  type IListLosses,
  type IListReceipts,
  type IMultiOperation,
  invalidArgument,
  type IPosition,
  type ISetData,
  MeridianError,
} from "@meridian/wire";
import { checkOptions } from "../option-check.ts";
import { optionNames } from "../option-names.ts";
import type { CreateModeName, CreateTraits, MultiOperation, NodeCondition } from "../options.ts";
import { type Creation, creationOf } from "./creation.ts";
import type { InQueue } from "./child-list.ts";
import { blankPart, draftRequest, type DraftRequest } from "./request.ts";

const empty = new Uint8Array(0);

/** No znode has this version, so a node that ignores a `Part` cannot take it for the whole. */
const unmatchedVersion = -2;

const modes: Readonly<Record<CreateModeName, number>> = {
  persistent: CreateMode.PERSISTENT,
  ephemeral: CreateMode.EPHEMERAL,
  "persistent-sequential": CreateMode.PERSISTENT_SEQUENTIAL,
  "ephemeral-sequential": CreateMode.EPHEMERAL_SEQUENTIAL,
  container: CreateMode.CONTAINER,
  ttl: CreateMode.TTL,
  "ttl-sequential": CreateMode.TTL_SEQUENTIAL,
};

/**
 * A string with `isWellFormed`, which Node supports since version 20 but which is missing from the
 * ES2023 types.
 */
type Utf16 = string & { isWellFormed(): boolean };

/**
 * Encodes data for the wire. Strings become UTF-8. Bytes are copied, since they are sent later.
 * @throws {MeridianError} BAD_ARGUMENTS for other types, and for text that UTF-8 cannot encode.
 */
export function dataBytes(data: string | Uint8Array): Uint8Array {
  if (typeof data === "string") {
    if ((data as Utf16).isWellFormed()) return Buffer.from(data);
    throw badArguments("the text contains an unpaired surrogate, which UTF-8 cannot encode");
  }
  if (isUint8Array(data)) return data.byteLength === 0 ? data : Buffer.from(data);
  throw invalidArgument("data must be a string or a Uint8Array", data);
}

/**
 * Encodes a create for the wire.
 * @throws {MeridianError} BAD_ARGUMENTS for mutually exclusive options.
 */
export function createBody(
  path: string,
  data: string | Uint8Array | undefined,
  traits: CreateTraits,
): ICreate {
  const name = modeName(traits);
  if (!Object.hasOwn(modes, name)) {
    throw invalidArgument(`mode must be one of ${Object.keys(modes).join(", ")}`, name);
  }
  const mode = modes[name];
  const { ttlMs = 0, parents = false, access, sequenceStart = 0, versionStart = 0 } = traits;
  const hasTtl = mode === CreateMode.TTL || mode === CreateMode.TTL_SEQUENTIAL;
  if (hasTtl !== ttlMs > 0) throw badArguments("ttlMs and a ttl mode must be used together");
  if (!Number.isSafeInteger(ttlMs)) throw badArguments("ttlMs must be an integer");
  const bytes = data === undefined ? empty : dataBytes(data);
  const isNull = bytes === nullData;
  if (sequenceStart !== sequenceStart >>> 0) {
    throw invalidArgument("sequenceStart must be an integer below 2^30", sequenceStart);
  }
  if (versionStart !== versionStart >>> 0) {
    throw invalidArgument("versionStart must be an integer below 2^31", versionStart);
  }
  const list = access && { entries: access };
  return {
    path,
    data: bytes,
    isNull,
    mode,
    ttlMs,
    parents,
    access: list,
    sequenceStart,
    versionStart,
  };
}

/** The body of a request that replaces data. */
export function setBody(
  path: string,
  data: string | Uint8Array,
  { version, created }: NodeCondition,
): ISetData {
  return {
    path,
    data: dataBytes(data),
    isNull: data === nullData,
    version: versionNumber(version),
    created: created && creationBody(created),
  };
}

/**
 * Encodes an expected version for the wire, where -1 means any.
 * @throws {MeridianError} BAD_ARGUMENTS if the version is invalid.
 */
export function versionNumber(version: number | undefined): number {
  if (version === undefined) return -1;
  if (Number.isInteger(version) && version >= -1 && version < 2 ** 31) return version;
  throw invalidArgument("version must be a non-negative integer, or -1 for any version", version);
}

/**
 * Encodes a delete or a check for the wire.
 * @throws {MeridianError} BAD_ARGUMENTS if the condition is invalid.
 */
export function conditionBody(path: string, { version, created }: NodeCondition): IDelete {
  return { path, version: versionNumber(version), created: created && creationBody(created) };
}

function creationBody(created: Creation): Creation {
  if ([created.czxid, created.ctimeMs].every((it) => Number.isSafeInteger(it) && it >= 0))
    return creationOf(created);
  throw invalidArgument("created must be the Stat of a znode", created);
}

/**
 * Encodes one part of a multi for the wire.
 * @throws {MeridianError} BAD_ARGUMENTS if the operation is invalid.
 */
export function multiBody(operation: MultiOperation): IMultiOperation {
  const { path } = operation;
  switch (operation.kind) {
    case "create":
      checkOptions(operation, optionNames.createPart);
      return { ...blankPart, create: createBody(path, operation.data, operation) };
    case "set":
      checkOptions(operation, optionNames.setPart);
      return {
        ...blankPart,
        set: setBody(path, operation.data, operation),
      };
    case "delete":
      checkOptions(operation, optionNames.versionPart);
      return { ...blankPart, delete: conditionBody(path, operation) };
    case "check":
      checkOptions(operation, optionNames.versionPart);
      return { ...blankPart, check: conditionBody(path, operation) };
  }
  const { kind } = operation as { readonly kind: unknown };
  throw invalidArgument("the kind of an operation must be create, set, delete or check", kind);
}

/** A request that replaces the excerpt of one member of a set or a map; see `Part`. */
export function partDraft(set: ISetData, name: string): DraftRequest {
  const request = draftRequest();
  request.set = { ...set, version: unmatchedVersion };
  request.part = { name, version: set.version };
  return request;
}

/** A request that reads a node or, with `part`, an excerpt of it. */
export function getDraft(path: string, part?: string): DraftRequest {
  const request = draftRequest();
  request.get = { path, withState: false };
  if (part !== undefined) request.part = { name: part, version: 0 };
  return request;
}

/** A request that checks whether a node exists. */
export function existsDraft(path: string): DraftRequest {
  const request = draftRequest();
  request.exists = { path };
  return request;
}

/** A request that lists values that lost a conflict. */
export function lossesDraft(losses: IListLosses): DraftRequest {
  const request = draftRequest();
  request.losses = losses;
  return request;
}

/** A request that lists provisional writes. */
export function receiptsDraft(receipts: IListReceipts): DraftRequest {
  const request = draftRequest();
  request.receipts = receipts;
  return request;
}

/** A request that brings the serving replica up to date with its leader. */
export function syncDraft(path: string): DraftRequest {
  const request = draftRequest();
  request.sync = { path };
  return request;
}

/** A request for one page of children. */
export function childrenDraft(
  path: string,
  page: { withStats: boolean; withData: boolean; limit: number; after: string },
  { queue, onlyLeaves = false }: InQueue = {},
): DraftRequest {
  const request = draftRequest();
  request.children = { path, ...page, isWhole: false, atTemplate: "", queue, onlyLeaves };
  return request;
}

/** A request that starts a watch. */
export function watchDraft(
  path: string,
  kind: number,
  from: readonly IPosition[],
  withData: boolean,
  hidden: number = 0,
): DraftRequest {
  const request = draftRequest();
  request.watch = { path, kind, from, withData, hidden, isUnresumable: false };
  return request;
}

function modeName(traits: CreateTraits): CreateModeName {
  const { mode, ephemeral = false, sequential = false, ttlMs } = traits;
  if (mode !== undefined) {
    if (ephemeral || sequential)
      throw badArguments(
        "mode already determines the type of the znode: omit ephemeral and sequential",
      );
    return mode;
  }
  if (ttlMs !== undefined && ephemeral) throw badArguments("an ephemeral znode cannot have a ttl");
  if (ttlMs !== undefined) return sequential ? "ttl-sequential" : "ttl";
  if (ephemeral) return sequential ? "ephemeral-sequential" : "ephemeral";
  return sequential ? "persistent-sequential" : "persistent";
}

function badArguments(message: string): MeridianError {
  return new MeridianError("BAD_ARGUMENTS", message);
}
