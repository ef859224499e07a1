import { parseJson } from "@meridian/merge";
import { expandPrefix, quote, validatePrefix } from "@meridian/zones";

const quotasMax = 1_000;

/** A limit on the nodes at or below a path. */
export interface Quota {
  readonly path: string;
  /** Maximum number of nodes, including the one at the path itself. Unlimited if undefined. */
  readonly nodesMax: number | undefined;
  /** Maximum total size of the data and UTF-8 paths, in bytes. Unlimited if undefined. */
  readonly bytesMax: number | undefined;
  /** Whether `{region}` in the path stands for each region. Otherwise it is a literal name. */
  readonly template?: true;
}

/** Replaces each template by one quota for each region. A path's own quota takes precedence. */
export function quotasInForce<Entry extends Partial<Quota> & Pick<Quota, "path">>(
  table: readonly Entry[],
  regions: readonly string[],
): readonly Omit<Entry, "template">[] {
  const taken = new Set(table.map(({ path }) => path));
  return table.flatMap(({ template, ...quota }) => {
    if (template !== true) return [quota];
    const paths = expandPrefix(quota.path, regions).filter((path) => !taken.has(path));
    for (const path of paths) taken.add(path);
    return paths.map((path) => ({ ...quota, path }));
  });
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

const keys: readonly string[] = ["path", "nodesMax", "bytesMax", "template"];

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
  const template = fields.get("template");
  if (template !== undefined && template !== true) return "template must be true or absent";
  return { path, nodesMax, bytesMax, ...(template && { template }) };
}

function isBound(value: unknown): value is number | undefined {
  return value === undefined || (Number.isSafeInteger(value) && Number(value) > 0);
}
