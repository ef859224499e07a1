import type { CreateOptions, Meridian, Stat } from "@meridian/client";
import { hasCode } from "@meridian/input";
import { nullData } from "@meridian/merge";
import {
  isAccountsPath,
  isWithin,
  parentOf,
  permission,
  permits,
  recordAt,
  revocationsPath,
  sequenceGap,
} from "@meridian/tree";
import { CreateMode } from "@meridian/wire";
import type { NodeRecord } from "./archive/format.ts";
import { exactOf, nextNumberOf, numberAbove, type NumberingClient, skipTo } from "./numbering.ts";

/** The client methods that a restore needs. */
export type RestoringClient = NumberingClient & Pick<Meridian, "create" | "get" | "set">;

/** A node to restore. */
export interface RestoredNode extends NodeRecord {
  /** The list that the caller sets afterwards, if the node's list has never been changed. */
  readonly laterAccess?: NodeRecord["access"];
  /** The list that a new node has until then. */
  readonly interimAccess?: NodeRecord["access"];
  /** The number at which a new node begins to count. With it, the caller sees to the counter. */
  readonly sequenceStart?: number | undefined;
}

/** The result of a restore. */
export interface RestoreResult {
  readonly created: number;
  readonly changed: number;
  readonly unchanged: number;
  /** Number of ephemeral nodes that were skipped. They are never restored. */
  readonly skipped: number;
  /** The first 100 nodes that the platform rejected, each with the reason. */
  readonly refused: readonly { readonly path: string; readonly reason: string }[];
}

const refusedMax = 100;
/** Errors that abort the restore, because every other node would fail the same way. */
const fatal = ["REGION_UNAVAILABLE", "GLOBAL_UNAVAILABLE", "DEADLINE", "UNAUTHENTICATED"];

/** Maximum number of writes in flight. */
const openMax = 256;

/**
 * Writes nodes into a running platform, parents first. Existing nodes are overwritten, and nodes
 * not in the backup are left alone. Sequence counters are advanced past the restored nodes. The
 * counter of a recreated node is set to its backed-up value plus `gaps * sequenceGap`.
 */
export async function restoreNodes(
  meridian: RestoringClient,
  nodes: Iterable<RestoredNode>,
  onProgress: (done: number) => void = () => {},
  gaps: number = 0,
): Promise<RestoreResult> {
  const counts = { created: 0, changed: 0, unchanged: 0, skipped: 0 };
  const refused: { path: string; reason: string }[] = [];
  /** The roots whose etcd users were refused, so that their keys would be open. */
  const unguarded: string[] = [];
  const restore = async (node: RestoredNode): Promise<void> => {
    if (unguarded.some((root) => isWithin(node.path, root))) return;
    try {
      // The running platform keeps its servers' records, such as its identity and regions.
      const { writer = "operators" } = recordAt(node.path) ?? {};
      if (writer !== "operators") counts.unchanged += 1;
      else counts[node.ephemeral === true ? "skipped" : await put(meridian, node, gaps)] += 1;
    } catch (error) {
      const { code = "", message } = error as Error & { readonly code?: string };
      if (fatal.includes(code) || refused.length >= refusedMax) throw error;
      const isUsers = isAccountsPath(node.path);
      if (isUsers) unguarded.push(parentOf(node.path));
      refused.push({
        path: node.path,
        reason: message + (isUsers ? "; skipped its keys too" : ""),
      });
    }
  };
  let done = 0;
  const counted = new Set<string>();
  for (const level of byDepth(nodes)) {
    // etcd's authentication closes a root before its first key is back.
    for (const node of level.filter(({ path }) => isAccountsPath(path))) await restore(node);
    const queue = level.filter(({ path }) => !isAccountsPath(path)).values();
    const worker = async (): Promise<void> => {
      for (const node of queue) {
        await restore(node);
        done += 1;
        if (done % 1_000 === 0) onProgress(done);
      }
    };
    await Promise.all(Array.from({ length: Math.min(openMax, level.length) }, worker));
    const uncounted = level.filter(({ path }) => !counted.has(parentOf(path)));
    for (const [parent, reason] of await numberAbove(meridian, uncounted)) {
      refused.push({ path: parent, reason });
    }
    for (const { path, sequenceStart } of level) if (sequenceStart !== undefined) counted.add(path);
  }
  return { ...counts, refused };
}

async function put(
  meridian: RestoringClient,
  node: RestoredNode,
  gaps: number,
): Promise<"created" | "changed" | "unchanged"> {
  const { path, data = "", null: isNull, container, ttlMs, access = node.interimAccess } = node;
  const bytes = isNull === true ? nullData : Buffer.from(data, "base64");
  try {
    const kind = container === true ? { mode: "container" as const } : {};
    const life = ttlMs === undefined ? kind : { mode: "ttl" as const, ttlMs };
    const options = { ...life, access, parents: true };
    // A container restarts its sequence at 0 each time it is recreated.
    const next = gaps === 0 || container === true ? undefined : nextNumberOf(node);
    if (next === undefined)
      await createFrom(meridian, { path, bytes, options }, node.sequenceStart);
    else await createCounting(meridian, { path, bytes, options }, next, gaps * sequenceGap);
    // An empty node that was never set counts only as a parent, not as an etcd key.
    if (isEmptyKey(node)) await meridian.set(path, bytes);
    return "created";
  } catch (error) {
    if ((error as { readonly code?: string }).code !== "NODE_EXISTS") throw error;
  }
  return await reset(meridian, node, bytes);
}

/** Gives an existing node the data that it has in the backup. */
async function reset(
  meridian: RestoringClient,
  node: RestoredNode,
  bytes: Uint8Array,
): Promise<"changed" | "unchanged"> {
  const { path, container } = node;
  // Restoring an older deny list would reinstate certificates revoked after the backup.
  if (path === revocationsPath) return "unchanged";
  const now = await meridian.get(path).catch((error: unknown) => {
    if (!hasCode(error, "PERMISSION_DENIED")) throw error;
    return undefined;
  });
  if (now === undefined) return await resetUnread(meridian, node, bytes);
  const isSameKind = (now.data === nullData) === (bytes === nullData);
  if (isSameKind && Buffer.compare(now.data, bytes) === 0) return "unchanged";
  refuseOwned(now.stat);
  const missing = node.access ?? (now.stat.aversion === 0 ? undefined : node.laterAccess);
  // This client counts as anyone, and has just read the node.
  if (!permits(missing, permission.read, [])) {
    throw new Error("anyone may read this znode now, unlike in the source: delete it, and repeat");
  }
  // A key that was put on a mere parent is later than the backup, and stays.
  const isParent = container === true && bytes.byteLength === 0;
  if (isParent && now.stat.czxid !== exactOf(node).stat?.czxid) return "unchanged";
  await meridian.set(path, bytes);
  return "changed";
}

/** Like `reset`, for a node whose ACL hides its data. An ACL does not hide the Stat. */
async function resetUnread(
  meridian: RestoringClient,
  node: RestoredNode,
  bytes: Uint8Array,
): Promise<"changed" | "unchanged"> {
  const { stat } = await meridian.exists(node.path);
  const saved = exactOf(node).stat;
  if (stat === undefined) throw new Error("it was deleted meanwhile: restore it again");
  const fields = ["ctimeMs", "mtimeMs", "version"] as const;
  const isUntouched = fields.every((it) => stat[it] === (saved?.[it] ?? 0));
  if (stat.dataLength === bytes.byteLength && (isUntouched || stat.dataLength === 0))
    return "unchanged";
  refuseOwned(stat);
  await meridian.set(node.path, bytes);
  return "changed";
}

function refuseOwned({ ephemeralOwner }: Stat): void {
  if (ephemeralOwner === 0) return;
  throw new Error("a session or a lease owns this znode now: restore it when that has ended");
}

/** Whether a node was an etcd key with an empty value, and this client may write it. */
function isEmptyKey(node: RestoredNode): boolean {
  if (node.data !== "" || (node.null ?? node.container ?? node.access) !== undefined) return false;
  const { mode, stat } = exactOf(node);
  return mode === CreateMode.VALUE || (stat?.version ?? 0) > 0;
}

interface Creation {
  readonly path: string;
  readonly bytes: Uint8Array;
  readonly options: CreateOptions;
}

/**
 * Creates a node whose sequence numbers start at `next + gap`. If that exceeds the highest start,
 * they start at `next`.
 */
async function createCounting(
  meridian: RestoringClient,
  creation: Creation,
  next: number,
  gap: number,
): Promise<void> {
  const { stat } = await createFrom(meridian, creation, Math.min(next + gap, 2 ** 31));
  if (stat.cversion === 0 && next > 0) await skipTo(meridian, creation.path, next);
}

/**
 * Creates a node that counts from `sequenceStart`. It counts from 0 if the platform refuses that:
 * for a container, in an eventual zone, and from `sequenceStartLimit` on.
 */
function createFrom(
  meridian: RestoringClient,
  { path, bytes, options }: Creation,
  sequenceStart: number = 0,
): ReturnType<RestoringClient["create"]> {
  if (sequenceStart === 0) return meridian.create(path, bytes, options);
  return meridian.create(path, bytes, { ...options, sequenceStart }).catch((error: unknown) => {
    if (!hasCode(error, "UNSUPPORTED")) throw error;
    return meridian.create(path, bytes, options);
  });
}

/** Groups nodes by depth, so that parents are created before their children. */
function byDepth(nodes: Iterable<RestoredNode>): readonly (readonly RestoredNode[])[] {
  const levels: RestoredNode[][] = [];
  for (const node of nodes) {
    // The root always exists.
    if (node.path === "/") continue;
    (levels[node.path.split("/").length - 2] ??= []).push(node);
  }
  return Array.from(levels, (level) => level ?? []);
}
