import type { NodeRecord, RestoreResult } from "@meridian/backup";
import { type Meridian, MeridianError } from "@meridian/client";
import {
  accessPath,
  accountsName,
  nameOf,
  quotasPath,
  regionsPath,
  revocationsPath,
  storesPath,
} from "@meridian/tree";
import type { Unrestored } from "./restore-table.ts";

/** The nodes with access rules or fencing tokens that a restore leaves alone. */
interface KeptRules {
  /** Paths of those that have changed since the backup. */
  readonly kept: readonly string[];
  /** Those that could not be compared. */
  readonly refused: RestoreResult["refused"];
}

/**
 * Finds the access rules, of the platform or of an etcd store, that a restore would replace. Older
 * rules may grant what has since been revoked, so they return only if `named` is their own path.
 * The same holds for the token of a `FencedNode`, which would admit a former holder, and for the
 * table of stores, which would give a port to its former store.
 */
export async function keptRules(
  meridian: Meridian,
  nodes: readonly NodeRecord[],
  named: string | undefined,
): Promise<KeptRules> {
  const kept: string[] = [];
  const refused: { path: string; reason: string }[] = [];
  for (const { path, data = "" } of nodes) {
    const saved = Buffer.from(data, "base64");
    const isRule = path === accessPath || path === storesPath || nameOf(path) === accountsName;
    if (path === named || !(isRule || (nameOf(path) === "token" && tokenIn(saved) >= 0))) continue;
    try {
      const present = await meridian.get(path, isRule ? { consistency: "strict" } : {});
      if (isRule ? !saved.equals(present.data) : tokenIn(present.data) > tokenIn(saved))
        kept.push(path);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      if (error.code !== "NO_NODE") refused.push({ path, reason: error.message });
    }
  }
  return { kept: withQuotas(kept, nodes), refused };
}

/** A store that is newer than the backup would otherwise lose its quota. */
function withQuotas(kept: readonly string[], nodes: readonly NodeRecord[]): readonly string[] {
  const isKept = kept.includes(storesPath) && nodes.some(({ path }) => path === quotasPath);
  return isKept ? [...kept, quotasPath] : kept;
}

/** Names the lists that no restore replaces, unless they are known to equal the backup's. */
export async function keptLists(
  meridian: Meridian,
  nodes: readonly NodeRecord[],
): Promise<Unrestored["unrestored"]> {
  const kept: { path: string; reason: string }[] = [];
  for (const { path, data = "" } of nodes) {
    if (path !== regionsPath && path !== revocationsPath) continue;
    const reason = `kept the present list of ${path === regionsPath ? "regions" : "revocations"}`;
    try {
      const present = await meridian.get(path, { consistency: "eventual" });
      if (!Buffer.from(data, "base64").equals(present.data)) kept.push({ path, reason });
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      kept.push({
        path,
        reason: error.code === "NO_NODE" ? reason : `${reason}: ${error.message}`,
      });
    }
  }
  return kept;
}

/** The fencing token that some data spells, or -1. */
function tokenIn(data: Uint8Array): number {
  const text = Buffer.from(data).toString();
  return /^\d{1,16}$/.test(text) ? Number(text) : -1;
}
