import {
  type Command,
  type CreateMode,
  type NodeOperation,
  type Operation,
  parentOf,
  type Rehearsed,
} from "@meridian/tree";
import type { BackendTransaction, BackendWrite } from "../backend.ts";
import type { Offer, Rejection } from "../gate/offer.ts";
import { outlasted, oversize, type OwnNodes } from "../own-nodes.ts";
import { Batch, type Proposed } from "./batch.ts";
import type { ConnectedBackend } from "./connected-backend.ts";

/** The next step for a set of offers: a backend transaction, or the rejection of one offer. */
export type Decision =
  | { readonly batch: readonly Proposed[] }
  | { readonly offer: Offer; readonly rejection: Rejection };

/** The offers that would not change the current tree, such as those that fail. */
export function idleOf({ tree }: OwnNodes, offers: readonly Offer[]): readonly Offer[] {
  const blocked = new Set<number>();
  return tree.rehearse((attempt) => {
    return offers.filter(({ command, session }) => {
      if (session !== 0 && blocked.has(session)) return false;
      const tried = attempt(command);
      const isIdle = tried.changes.length === 0;
      tried.undo();
      if (!isIdle) blocked.add(session);
      return isIdle;
    });
  });
}

/**
 * Dry-runs offers against the tree in order, and collects those that fit in one transaction. No
 * offer touches a node that an earlier offer writes, so the backend's clients see every write.
 */
export function decisionOf(
  connected: ConnectedBackend,
  offers: readonly Offer[],
  offersMax: number,
): Decision {
  const { own } = connected;
  const batch = new Batch(own.backend, offersMax);
  return own.tree.rehearse((attempt): Decision => {
    for (const offer of offers) {
      if (!batch.isNext(offer)) continue;
      const owners = new Map(offer.paths.map((path) => [path, ownerAt(own, path)]));
      const tried = attempt(offer.command);
      if (tried.changes.length === 0) continue;
      const proposed = proposedOf(own, offer, tried);
      const rejection = rejectionOf(connected, proposed) ?? refuseLongLease(own, proposed, owners);
      if (rejection !== undefined && batch.proposals.length === 0) return { offer, rejection };
      if (rejection !== undefined || batch.overlaps(proposed)) tried.undo();
      else if (!batch.add(proposed)) break;
    }
    return { batch: batch.proposals };
  });
}

/** Builds the backend transaction for a batch. */
export function transactionOf(batch: readonly Proposed[]): BackendTransaction {
  const unchanged = new Set(batch.flatMap((each) => each.unchanged));
  const writes = batch.flatMap((each) => each.writes);
  return {
    writes: writes.map((write) => (unchanged.delete(write.path) ? seeing(write) : write)),
    unchanged: [...unchanged],
    existing: [...new Set(batch.flatMap((each) => each.existing))],
    below: [...new Set(batch.flatMap((each) => each.below))],
  };
}

/**
 * Returns an offer's command with the numbers of its sequential nodes filled in, since other nodes
 * may enter the tree first. `numbered` holds the paths that the backend assigned.
 */
export function withNumbers(
  { offer: { command }, paths }: Proposed,
  numbered: ReadonlyMap<string, string> = new Map(),
): Command {
  const { operation } = command;
  const fixed = <Part extends NodeOperation>(part: Part, place: number): Part => {
    const path = paths[place];
    if (!isSequential(part) || path === undefined) return part;
    const mode = part.mode.replace("-sequential", "") as CreateMode;
    return { ...part, mode, path: numbered.get(path) ?? path };
  };
  if (operation.kind === "create") return { ...command, operation: fixed(operation, 0) };
  if (operation.kind !== "multi") return command;
  return { ...command, operation: { ...operation, operations: operation.operations.map(fixed) } };
}

function proposedOf(own: OwnNodes, offer: Offer, tried: Rehearsed): Proposed {
  const { backend } = own;
  const { operation } = offer.command;
  const isHeld = (path: string): boolean => backend.holds(path);
  const parts = partsOf(operation);
  const named = parts.length === 0 ? offer.paths : tried.paths;
  const changed = new Set(tried.changes.map(({ path }) => path).filter(isHeld));
  const unnumbered = new Map(
    parts.flatMap((part, place) => (isSequential(part) ? [[named[place], part.path]] : [])),
  );
  const isBlind = isBlindWrite(operation);
  const deleted = new Set(tried.changes.flatMap((it) => (it.kind === "deleted" ? it.path : [])));
  const writes = [...changed].map((path): BackendWrite => {
    const write = own.writeOf(path);
    if (write.kind !== "put") return write;
    return {
      ...write,
      isBlind,
      isRecreated: deleted.has(path),
      unnumbered: backend.isTree ? unnumbered.get(path) : undefined,
    };
  });
  const pathsOf = (kind: NodeOperation["kind"]): readonly string[] => {
    return named.filter((_, place) => parts[place]?.kind === kind);
  };
  return {
    offer,
    paths: tried.paths,
    isWider: !named.every(isHeld),
    writes,
    unchanged: [...named, ...tried.counted].filter((path) => isHeld(path) && !changed.has(path)),
    existing: pathsOf("create").map(parentOf).filter(isHeld),
    below: [...offer.ranges, ...pathsOf("delete")],
  };
}

function rejectionOf(
  { context: { backend, gate }, kept }: ConnectedBackend,
  { offer, writes, unchanged }: Proposed,
): Rejection | undefined {
  const { name, isTree } = backend;
  const { operation } = offer.command;
  if (operation.kind !== "close-session" && gate.isSpanning(offer)) {
    const message = `this write spans ${name} and another backend: split it`;
    return { code: "UNSUPPORTED", message };
  }
  const isGuarding = (part: NodeOperation): boolean => "acl" in part && backend.holds(part.path);
  if (operation.kind === "set-acl" || (!isTree && partsOf(operation).some(isGuarding))) {
    const what = isTree
      ? "cannot change an ACL in a transaction: change it in the backend"
      : "does not support ACLs";
    return {
      code: "UNSUPPORTED",
      message: `${name} is the primary backend for this write and ${what}`,
    };
  }
  for (const write of writes) {
    const reason = oversize(backend, write);
    if (reason !== undefined) {
      return { code: "TOO_LARGE", message: `${name}: ${write.path} ${reason}` };
    }
  }
  for (const path of [...writes.map((write) => write.path), ...unchanged]) {
    const reason = kept.foreignAt(path);
    if (reason !== undefined) return { code: "UNSUPPORTED", message: `${name}: ${path} ${reason}` };
  }
  return undefined;
}

/** A node that keeps the owner which it has in `owners` stays writable. */
function refuseLongLease(
  own: OwnNodes,
  { writes }: Proposed,
  owners: ReadonlyMap<string, number>,
): Rejection | undefined {
  for (const write of writes) {
    if (write.kind !== "put" || typeof write.owner !== "object") continue;
    const { path, owner } = write;
    const reason = outlasted(own.backend, owner.timeoutMs);
    if (reason === undefined || owners.get(path) === ownerAt(own, path)) continue;
    return { code: "UNSUPPORTED", message: `${own.backend.name}: ${path} ${reason}` };
  }
  return undefined;
}

function ownerAt({ tree }: OwnNodes, path: string): number {
  return tree.stat(path)?.ephemeralOwner ?? 0;
}

function partsOf(operation: Operation): readonly NodeOperation[] {
  const { kind } = operation;
  if (kind === "multi") return operation.operations;
  return kind === "create" || kind === "set" || kind === "delete" ? [operation] : [];
}

function isSequential(part: NodeOperation): part is Extract<NodeOperation, { kind: "create" }> {
  return part.kind === "create" && part.mode.endsWith("sequential");
}

function isBlindWrite(operation: Operation): boolean {
  if (operation.kind === "set") return operation.version === -1 && operation.base === undefined;
  if (operation.kind !== "values") return false;
  return operation.operations.every((step) => step.kind === "put" && step.data !== undefined);
}

function seeing(write: BackendWrite): BackendWrite {
  return write.kind === "put" ? { ...write, isBlind: false } : write;
}
