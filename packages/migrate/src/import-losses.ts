import type { ChildList, Meridian, Stat } from "@meridian/client";
import type { SourceNode } from "@meridian/connectors";
import { hasCode } from "@meridian/input";
import { dataBytesMax, isDoorRecord, joinPath, validatePath } from "@meridian/tree";
import { unreachableCodes } from "@meridian/wire";

import { forEachInFlight } from "./in-flight.ts";

/** Whether the servers will refuse a node for its path or its size. */
export function isOverLimit({ path, data, ephemeral }: SourceNode): boolean {
  return ephemeral !== true && (data.byteLength > dataBytesMax || validatePath(path) !== undefined);
}

/** Returns the paths at which the target has a value that differs from the source's. */
export async function overwrittenBy(
  meridian: Pick<Meridian, "get">,
  nodes: readonly SourceNode[],
): Promise<readonly string[]> {
  const paths: string[] = [];
  const lasting = nodes.filter((node) => node.ephemeral !== true && !isOverLimit(node));
  await forEachInFlight(lasting, async ({ path, data }) => {
    const now = await meridian.get(path).catch((error: unknown) => {
      if (unreachableCodes.some((code) => hasCode(error, code))) throw error;
      // The import reads a node before it overwrites it, and then reports any refusal.
      return undefined;
    });
    if (now?.stat.ephemeralOwner !== 0) return;
    if (hasOtherValue(now, data)) paths.push(path);
  });
  return paths;
}

/** Whether a znode has a value other than `data`. A mere parent has none. */
export function hasOtherValue(
  now: { readonly data: Uint8Array; readonly stat: Pick<Stat, "version"> },
  data: Uint8Array,
): boolean {
  const hasValue = now.data.byteLength > 0 || now.stat.version > 0;
  return hasValue && Buffer.compare(now.data, data) !== 0;
}

/** Returns the topmost non-ephemeral nodes under the prefix `start` that the source lacks. */
export async function othersIn(
  meridian: Meridian,
  root: string,
  start: string,
  nodes: readonly SourceNode[],
): Promise<readonly string[]> {
  const kept = new Set<string>();
  for (const { path, ephemeral } of nodes) {
    if (ephemeral === true) continue;
    for (let at = path; at.length > 0 && !kept.has(at); at = at.slice(0, at.lastIndexOf("/"))) {
      kept.add(at);
    }
  }
  const others: string[] = [];
  const waiting = [root];
  for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
    for (const { name, stat } of await childrenOf(meridian, path)) {
      const child = joinPath(path, name);
      const isMeant = child.startsWith(start) && !isDoorRecord(root, child);
      if (kept.has(child) || (!isMeant && start.startsWith(`${child}/`))) waiting.push(child);
      else if (isMeant && (stat?.ephemeralOwner ?? 0) === 0) others.push(child);
    }
  }
  return others;
}

/** Lists a node's children. Returns none if permission is denied, so that they are not deleted. */
async function childrenOf(meridian: Meridian, path: string): Promise<ChildList["children"]> {
  try {
    return (await meridian.children(path, { withStats: true })).children;
  } catch (error) {
    if (hasCode(error, "PERMISSION_DENIED") || hasCode(error, "NO_NODE")) return [];
    throw error;
  }
}
