import { identityOfPem } from "@meridian/transport";
import { blankRecord, type Tree, unconfirmedPath } from "@meridian/tree";

import type { NodeConfig } from "../config/node-config.ts";

/**
 * Makes a restored tree serve only admins, if the platform's certificates tell admins from other
 * callers. Returns whether they do. `index` and `atMs` are those of the restored state.
 *
 * In the cluster that stores the tables, the record stays until an admin deletes it. In any other,
 * it is part of the mirror of those tables, and so stays until that mirror has been resynced.
 */
export async function markUnconfirmed(
  { tls }: NodeConfig,
  tree: Tree,
  { index, atMs }: { readonly index: number; readonly atMs: number },
): Promise<boolean> {
  if (typeof tls !== "object") return false;
  const { readCertificates } = await import("@meridian/security");
  if (identityOfPem(readCertificates(tls).certificate, tls) === undefined) return false;
  const { change } = blankRecord(unconfirmedPath);
  const written = { czxid: index, mzxid: index, pzxid: index, ctimeMs: atMs, mtimeMs: atMs };
  tree.mirrorSeed([{ ...change, stat: { ...change.stat, ...written } }]);
  return true;
}
