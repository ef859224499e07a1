import type { NodeRecord, RestoreResult } from "@meridian/backup";
import { type Meridian, MeridianError } from "@meridian/client";
import {
  accessPath,
  accountsName,
  compactionRecords,
  isWithin,
  nameOf,
  parseQuotas,
  type Quota,
  quotasPath,
  regionsPath,
  revocationsPath,
  storesPath,
  tokensPath,
  withoutTokenKey,
} from "@meridian/tree";
import { storeRoots, type Unrestored } from "./table.ts";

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
 * The same holds for the token of a `FencedNode`, which would admit a former holder. The table
 * of stores never returns.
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
      if (
        isRule ? !asRead(path, saved).equals(present.data) : tokenIn(present.data) > tokenIn(saved)
      )
        kept.push(path);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      if (error.code !== "NO_NODE") refused.push({ path, reason: error.message });
    }
  }
  return { kept, refused };
}

/** A read leaves out the key that signs etcd's tokens. */
function asRead(path: string, data: Buffer): Buffer {
  return nameOf(path) === accountsName ? Buffer.from(withoutTokenKey(data)) : data;
}

/** Whether a node holds an index of a log, which may mean another revision now. */
export function isBookkeeping({ path }: NodeRecord): boolean {
  return compactionRecords.includes(nameOf(path));
}

/** Gives the backup's table of quotas the present ones of all stores, whose settings stay. */
export async function withStoreQuotas(
  meridian: Meridian,
  nodes: readonly NodeRecord[],
): Promise<readonly NodeRecord[]> {
  const table = nodes.find(({ path }) => path === quotasPath);
  const roots = table === undefined ? [] : await storeRoots(meridian);
  if (table === undefined || roots.length === 0) return nodes;
  const isOfStore = ({ path }: Quota): boolean => roots.some((root) => isWithin(path, root));
  const { text } = await meridian.get(quotasPath, { consistency: "strict" });
  const saved = Buffer.from(table.data ?? "", "base64").toString();
  if (saved === text) return nodes;
  const quotas = [
    ...quotasIn(saved).filter((it) => !isOfStore(it)),
    ...quotasIn(text).filter(isOfStore),
  ];
  const data = Buffer.from(JSON.stringify(quotas)).toString("base64");
  return nodes.map((node) => (node === table ? { ...node, data } : node));
}

function quotasIn(text: string): readonly Quota[] {
  const quotas = parseQuotas(text);
  if (typeof quotas !== "string") return quotas;
  throw new MeridianError("UNSUPPORTED", `${quotasPath}: ${quotas}`);
}

const listNames: Readonly<Record<string, string>> = {
  [regionsPath]: "regions",
  [revocationsPath]: "revocations",
  [tokensPath]: "bearer tokens",
};

/** Names the lists that no restore replaces, unless they are known to equal the backup's. */
export async function keptLists(
  meridian: Meridian,
  nodes: readonly NodeRecord[],
): Promise<Unrestored["unrestored"]> {
  const kept: { path: string; reason: string }[] = [];
  for (const { path, data = "" } of nodes) {
    if (!Object.hasOwn(listNames, path)) continue;
    const reason = `kept the present list of ${listNames[path]}`;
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
