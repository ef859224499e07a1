import type { ReadConsistency } from "@meridian/routing";
import type { ZonePolicy } from "@meridian/tree";
import { Consistency, type IRequest, MeridianError } from "@meridian/wire";

/** What the router needs to know about an operation. */
export interface Subject {
  /** A `sync` is a read that only the owner serves. */
  readonly kind: "read" | "sync" | "write";
  /** The paths that the operation names. There is at least one. */
  readonly paths: readonly string[];
}

/**
 * The subject of an operation on paths. Undefined for an operation that asks about the node or the
 * cluster that receives it, and is therefore never forwarded.
 */
export function subjectOf(request: IRequest): Subject | undefined {
  const { get, exists, children, getAccess, descendants, sync, multi } = request;
  const read = get ?? exists ?? children ?? getAccess ?? descendants;
  if (read !== undefined) return { kind: "read", paths: [read.path] };
  if (sync !== undefined) return { kind: "sync", paths: [sync.path] };
  const writes = multi?.operations.map((it) => it.check ?? it.create ?? it.set ?? it.delete) ?? [
    writeOf(request),
  ];
  const paths = writes.flatMap((write) => write?.path ?? []);
  return paths.length === 0 ? undefined : { kind: "write", paths };
}

/** The single operation of a request that its path's owner must carry out. */
function writeOf(request: IRequest): { readonly path: string } | undefined {
  const { set, create, delete: deletion, setAccess, addition, sessionCall } = request;
  return set ?? create ?? deletion ?? setAccess ?? addition ?? sessionCall;
}

/** Whether a write names a version. Each region counts versions of its own in an eventual zone. */
export function isConditional(request: IRequest): boolean {
  return (request.multi?.operations ?? [{ ...request, check: undefined }]).some((part) => {
    return ((part.set ?? part.delete ?? part.check)?.version ?? -1) !== -1;
  });
}

/** Throws UNSUPPORTED for a level that this release does not define. */
export function checkLevel(asked: number): void {
  if (asked >= Consistency.UNSPECIFIED && asked <= Consistency.QUORUM) return;
  const message = `consistency ${asked} is unknown: use strict, regional, eventual or quorum`;
  throw new MeridianError("UNSUPPORTED", message);
}

/** The level that a request asks for. By default, it is the strongest that needs one cluster. */
export function levelOf(asked: number, { consistency }: ZonePolicy): ReadConsistency {
  checkLevel(asked);
  if (asked === Consistency.REGIONAL) return "regional";
  if (asked === Consistency.EVENTUAL) return "eventual";
  if (asked === Consistency.QUORUM) return "quorum";
  return asked !== Consistency.STRICT && consistency === "eventual" ? "eventual" : "strict";
}

/** The protocol's number for each level that one cluster can serve. */
export const levelNumbers: Readonly<Record<Exclude<ReadConsistency, "quorum">, Consistency>> = {
  strict: Consistency.STRICT,
  regional: Consistency.REGIONAL,
  eventual: Consistency.EVENTUAL,
};
