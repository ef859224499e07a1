import { parseJson } from "@meridian/merge";
import { quote, validatePrefix } from "@meridian/zones";

const quotasMax = 1_000;

/** A limit on the nodes at or below a path. */
export interface Quota {
  readonly path: string;
  /** Maximum number of nodes, including the one at the path itself. Unlimited if undefined. */
  readonly nodesMax: number | undefined;
  /** Maximum total size of the data and UTF-8 paths, in bytes. Unlimited if undefined. */
  readonly bytesMax: number | undefined;
}

/** Parses quotas from JSON text, or describes what is wrong with it. Empty text means no quotas. */
export function parseQuotas(text: string): readonly Quota[] | string {
  if (text === "") return [];
  const value = parseJson(text);
  if (value === undefined) return "the quota table must be JSON";
  if (!Array.isArray(value)) return "the quota table must be a JSON array";
  if (value.length > quotasMax) return `the table may hold at most ${quotasMax} quotas`;
  const quotas = new Map<string, Quota>();
  for (const [place, candidate] of value.entries()) {
    const quota = parseQuota(candidate);
    if (typeof quota === "string") return `quota ${place}: ${quota}`;
    if (quotas.has(quota.path)) {
      return `quota ${place}: duplicate path ${quote(quota.path)}`;
    }
    quotas.set(quota.path, quota);
  }
  return [...quotas.values()];
}

const keys: readonly string[] = ["path", "nodesMax", "bytesMax"];

function parseQuota(value: unknown): Quota | string {
  if (typeof value !== "object" || value === null) return "a quota must be an object";
  const fields = new Map<string, unknown>(Object.entries(value));
  const unknown = [...fields.keys()].find((key) => !keys.includes(key));
  if (unknown !== undefined) return `unknown key ${quote(unknown)}`;
  const path = fields.get("path");
  if (typeof path !== "string") return "path must be a string";
  const fault = validatePrefix(path);
  if (fault !== undefined) return fault;
  const nodesMax = fields.get("nodesMax");
  const bytesMax = fields.get("bytesMax");
  if (!isBound(nodesMax)) return "nodesMax must be an integer above 0";
  if (!isBound(bytesMax)) return "bytesMax must be an integer above 0";
  if (nodesMax === undefined && bytesMax === undefined) {
    return "nodesMax, bytesMax or both must be set";
  }
  return { path, nodesMax, bytesMax };
}

function isBound(value: unknown): value is number | undefined {
  return value === undefined || (Number.isSafeInteger(value) && Number(value) > 0);
}
