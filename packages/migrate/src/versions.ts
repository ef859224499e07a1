import type { RestoreResult } from "@meridian/backup";
import type { Meridian, MultiOperation } from "@meridian/client";
import type { SourceNode } from "@meridian/connectors";
import { diagnose, hasCode } from "@meridian/input";
import { isUnreachable } from "@meridian/wire";

import { forEachInFlight } from "./in-flight.ts";

/** Maximum number of writes, and their bytes, that advance a version in one transaction. */
const writesMax = 100;
const bytesMax = 900_000;

/**
 * The writes of one transaction that take a znode from the version `from` towards the source's. No
 * write can name the next version, so each counts one. The last of them has the data.
 */
export function versionWrites(
  { path, data, version = 0 }: Pick<SourceNode, "path" | "data" | "version">,
  from: number,
): readonly Extract<MultiOperation, { kind: "set" }>[] {
  const fitting = Math.floor((bytesMax - data.byteLength) / Buffer.byteLength(path));
  const length = Math.max(1, Math.min(version - from, writesMax, fitting));
  return Array.from({ length }, (_, place) => {
    return { kind: "set", path, data: place === length - 1 ? data : "", version: from + place };
  });
}

/**
 * Advances the versions that are behind the source's, because their znodes existed before an
 * import. Returns the znodes at which that was refused.
 */
export async function raiseVersions(
  meridian: Pick<Meridian, "get" | "set" | "multi">,
  nodes: readonly SourceNode[],
): Promise<RestoreResult["refused"]> {
  const refused: { path: string; reason: string }[] = [];
  await forEachInFlight(nodes, async (node) => {
    await raiseVersion(meridian, node).catch((error: unknown) => {
      if (isUnreachable(error)) throw error;
      const reason = `its version stays below ${node.version}: ${diagnose(error).message}`;
      refused.push({ path: node.path, reason });
    });
  });
  return refused;
}

async function raiseVersion(
  meridian: Pick<Meridian, "get" | "set" | "multi">,
  node: SourceNode,
): Promise<void> {
  const { path, data, version = 0 } = node;
  const now = await meridian.get(path, { consistency: "strict" }).catch((error: unknown) => {
    // The import has reported a znode that it cannot write. An eventual zone counts by itself.
    const codes = ["NO_NODE", "PERMISSION_DENIED", "BAD_PATH", "UNSUPPORTED"];
    if (codes.some((code) => hasCode(error, code))) return undefined;
    throw error;
  });
  if (now === undefined || Buffer.compare(now.data, data) !== 0) return;
  for (let from = now.stat.version; from < version;) {
    const writes = versionWrites(node, from);
    // A large znode fits in a single request, but not in a multi.
    if (writes.length === 1) await meridian.set(path, data, { version: from });
    else await meridian.multi(writes);
    from += writes.length;
  }
}
