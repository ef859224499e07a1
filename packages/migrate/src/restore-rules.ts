import type { NodeRecord, RestoreResult } from "@meridian/backup";
import { type Meridian, MeridianError } from "@meridian/client";
import { accessPath, accountsName, nameOf } from "@meridian/tree";

/** The nodes with access rules that a restore leaves alone. */
interface KeptRules {
  /** Paths of those that have changed since the backup. */
  readonly kept: readonly string[];
  /** Those that could not be compared. */
  readonly refused: RestoreResult["refused"];
}

/**
 * Finds the access rules, of the platform or of an etcd store, that a restore would replace. Older
 * rules may grant what has since been revoked, so they return only if `named` is their own path.
 */
export async function keptRules(
  meridian: Meridian,
  nodes: readonly NodeRecord[],
  named: string | undefined,
): Promise<KeptRules> {
  const kept: string[] = [];
  const refused: { path: string; reason: string }[] = [];
  for (const { path, data = "" } of nodes) {
    if (path === named || (path !== accessPath && nameOf(path) !== accountsName)) continue;
    try {
      const present = await meridian.get(path, { consistency: "strict" });
      if (!Buffer.from(data, "base64").equals(present.data)) kept.push(path);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      if (error.code !== "NO_NODE") refused.push({ path, reason: error.message });
    }
  }
  return { kept, refused };
}
