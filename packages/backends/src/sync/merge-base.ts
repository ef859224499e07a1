import type { Tree } from "@meridian/tree";
import type { EpochEnd } from "../authority/authority-record.ts";
import type { Backend, BackendNode, BackendNote } from "../backend.ts";
import type { Claim } from "./fenced-backend.ts";
import type { LinkContext } from "./link-context.ts";

/** The last state that the tree and a backend are known to have shared. */
export interface MergeBase {
  /**
   * How differences are resolved. "decides": the backend has been the authority since the shared
   * state, and always wins. "first": the two have never synchronized, and the backend wins where
   * both have a node. "merge": the side that changed wins, or the tree if both did.
   */
  readonly rule: "decides" | "first" | "merge";
  /** Log index and backend revision of the shared state. The index is 0 if there is none. */
  readonly index: number;
  readonly revision: number;
  /** Revision of the leader's last writes, which may come after the shared state. */
  readonly written: number;
  /** Fingerprints of the paths whose changes, up to `index`, the backend refused. */
  readonly refused: ReadonlySet<string>;
  /** Whether the log records each import, so that `revision` is exact rather than a lower bound. */
  readonly isRecorded: boolean;
  /** Whether the backend was maintained by an earlier release that did not copy owners. */
  readonly hasNoOwners: boolean;
  /**
   * Whether the tree may at some point have contained a node that the backend created after
   * `revision`.
   */
  mayHaveHad(node: BackendNode): boolean;
}

/** Finds the last shared state from the note that a leader has just claimed. */
export function mergeBase(context: LinkContext, found: Claim): MergeBase {
  const base = notedBase(context, found);
  const { returnedAt = 0 } = context.root.record;
  return base.rule === "merge" && base.index < returnedAt ? { ...base, index: 0 } : base;
}

function notedBase(context: LinkContext, { note, isEarlier, revision }: Claim): MergeBase {
  const { root, regionLog, backend } = context;
  const { record, plan } = root;
  const { tree } = regionLog;
  const isAuthority = record.authority === backend.name;
  const isInOffice = isAuthority && note.epoch === record.epoch;
  const noted = {
    index: note.index,
    revision: note.revision,
    written: note.written,
    refused: new Set(note.refused),
    isRecorded: tree.authorities.get(plan.name) !== undefined,
    hasNoOwners: isEarlier,
    mayHaveHad: historySince(tree, backend, note.index),
  };
  const last = lastShared(context, note, isInOffice);
  // A backend that was restored from a backup lacks changes that the tree has already imported from
  // it.
  if (last !== undefined && (note.number ?? 0) >= last.number && revision > last.revision) {
    const shared = { index: last.index, revision: Math.max(last.revision, noted.revision) };
    return { ...noted, ...shared, rule: isInOffice ? "decides" : "merge" };
  }
  if (note.index === 0) return { ...noted, ...withoutBase(context, note) };
  // An earlier release acknowledged a write only after its sole backend had it.
  if (isEarlier && isAuthority && plan.order.length === 1) return { ...noted, rule: "decides" };
  return { ...noted, rule: "merge" };
}

/**
 * Decides about a backend that shares no known state with the tree. Its nodes are news only if the
 * tree has no past that they could undo, or has lost a part of it. Otherwise they may come from a
 * backup of any age, so the backend is overwritten.
 */
function withoutBase(
  { root, backend }: LinkContext,
  note: BackendNote,
): Pick<MergeBase, "rule" | "mayHaveHad"> {
  const isAuthority = root.record.authority === backend.name;
  const isFirst = !root.isRecorded && backend === root.plan.backends[0];
  const isNews = isFirst || note.isInherited === true;
  // Deleting a lock that the authority has granted would give it a second holder.
  const isGranted = ({ owner }: BackendNode): boolean => isAuthority && typeof owner === "object";
  const rule = isFirst && isAuthority ? "first" : "merge";
  return { rule, mayHaveHad: (node) => !isNews && !isGranted(node) };
}

/** Whether a node may have changed in the tree after an index. Reads the history on first use. */
function historySince(tree: Tree, backend: Backend, index: number): MergeBase["mayHaveHad"] {
  let read: { readonly paths: ReadonlySet<string> | undefined } | undefined;
  return ({ path, owner }) => {
    read ??= { paths: changedSince(tree, backend, index) };
    return read.paths?.has(path) ?? typeof owner !== "object";
  };
}

/** Returns the log's record of the epoch named in a note, or undefined for a standby's note. */
function lastShared(
  { root, regionLog, memory }: LinkContext,
  note: BackendNote,
  isInOffice: boolean,
): Omit<EpochEnd, "epoch"> | undefined {
  if (!isInOffice) return root.record.ends?.find(({ epoch }) => epoch === note.epoch);
  const { number = 0, revision = 0 } = regionLog.tree.authorities.get(root.plan.name) ?? {};
  return { index: note.index, number: Math.max(number, memory.number), revision };
}

/** Paths that changed after an index; undefined if the history does not reach back that far. */
function changedSince(
  tree: Tree,
  backend: Backend,
  index: number,
): ReadonlySet<string> | undefined {
  const paths = new Set<string>();
  let from = index;
  for (;;) {
    const read = tree.changesSince(from);
    if (read.outcome !== "continue") return undefined;
    for (const { transaction } of read.transactions) {
      for (const { path } of transaction.changes) if (backend.holds(path)) paths.add(path);
    }
    const last = read.transactions.at(-1);
    if (read.next === undefined || last === undefined) return paths;
    from = last.index;
  }
}
