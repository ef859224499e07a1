import {
  CreateMode,
  type ICreate,
  type IDelete,
  type IMulti,
  type IMultiOperation,
  type IRequest,
  type ISetData,
} from "@meridian/wire";

/** A request that its sender may modify until it is passed to a stream. */
export type DraftRequest = { -readonly [Key in keyof IRequest]: IRequest[Key] };

/**
 * Creates an empty request. All common requests have the same shape, which keeps the hot path fast.
 * Rare operations are omitted and read as undefined, because each field costs memory in every
 * request.
 */
export function draftRequest(): DraftRequest {
  return {
    id: 0,
    sequence: 0,
    deadlineMs: 0,
    consistency: 0,
    maxStalenessMs: 0,
    after: NOWHERE,
    provisional: false,
    ownWork: false,
    traceparent: "",
    region: "",
    create: undefined,
    set: undefined,
    delete: undefined,
    multi: undefined,
    get: undefined,
    exists: undefined,
    children: undefined,
    sync: undefined,
    watch: undefined,
    unwatch: undefined,
    ping: undefined,
  } as DraftRequest;
}

const NOWHERE: IRequest["after"] = [];

/** A request that creates a node. */
export function createRequest(create: ICreate): DraftRequest {
  const request = draftRequest();
  request.create = create;
  return request;
}

/** A request that replaces data. */
export function setRequest(set: ISetData): DraftRequest {
  const request = draftRequest();
  request.set = set;
  return request;
}

/** A request that deletes a node. */
export function deleteRequest(deletion: IDelete): DraftRequest {
  const request = draftRequest();
  request.delete = deletion;
  return request;
}

/** A request that applies several writes atomically. */
export function multiRequest(multi: IMulti): DraftRequest {
  const request = draftRequest();
  request.multi = multi;
  return request;
}

/** The fields of a multi's part, all unset. */
export const blankPart: IMultiOperation = {
  check: undefined,
  create: undefined,
  set: undefined,
  delete: undefined,
  writtenMs: 0,
  base: undefined,
};

/** A no-op write, which uses up the sequence number of an abandoned write. */
export function emptyWrite(): DraftRequest {
  const check = { path: "/", version: -1, created: undefined };
  return multiRequest({ operations: [{ ...blankPart, check }] });
}

/** A request that ends a watch. */
export function unwatchRequest(watch: number): DraftRequest {
  const request = draftRequest();
  request.unwatch = { watch };
  return request;
}

/** A no-op request that only elicits a response. */
export function pingRequest(): DraftRequest {
  const request = draftRequest();
  request.ping = { withBranches: false };
  return request;
}

/** Upper bound on a request's encoded size, excluding the fixed fields. */
export function requestBytes(request: IRequest): number {
  const { create, set, multi } = request;
  if (set !== undefined) return set.path.length + set.data.byteLength + 64;
  if (create !== undefined) return create.path.length + create.data.byteLength + 64;
  if (multi === undefined) return 512;
  return multi.operations.reduce((bytes, part) => bytes + partBytes(part), 64);
}

function partBytes({ create, set, delete: removal, check }: IMultiOperation): number {
  const written = create ?? set;
  const { path = "" } = written ?? removal ?? check ?? {};
  let bytes = 24 + Buffer.byteLength(path) + (written?.data.byteLength ?? 0);
  for (const { scheme, id } of create?.access?.entries ?? []) {
    bytes += 16 + scheme.length + Buffer.byteLength(id);
  }
  return bytes;
}

/** Whether a write is meant for one znode only, and for no later one at its path. */
export function namesCreation(request: IRequest): boolean {
  const parts: readonly Partial<IMultiOperation>[] = request.multi?.operations ?? [request];
  return parts.some((part) => (part.set ?? part.check ?? part.delete)?.created !== undefined);
}

/** Whether a write creates an ephemeral node if it succeeds. */
export function makesEphemeral(request: IRequest): boolean {
  if (request.create !== undefined) return isEphemeral(request.create.mode);
  if (request.multi === undefined) return false;
  return request.multi.operations.some((part) => isEphemeral(part.create?.mode ?? 0));
}

/** The parents of the ephemeral nodes that a request creates. */
export function parentsOfEphemerals({ create, multi }: IRequest): readonly string[] {
  const created = create === undefined ? multi?.operations.map((part) => part.create) : [create];
  return (created ?? []).flatMap((made) => {
    if (made === undefined || !isEphemeral(made.mode)) return [];
    return [made.path.slice(0, made.path.lastIndexOf("/")) || "/"];
  });
}

/** Whether a create mode makes an ephemeral node. */
export function isEphemeral(mode: number): boolean {
  return mode === CreateMode.EPHEMERAL || mode === CreateMode.EPHEMERAL_SEQUENTIAL;
}
