import { type Meridian, MeridianError, type NodeValue } from "@meridian/client";

/** Where the quotas of subtrees are kept, as a JSON array of `Quota`. */
export const quotasPath = "/meridian/quotas";

/** Limits on a subtree. At least one of `nodesMax` and `bytesMax` must be set. */
export interface Quota {
  readonly path: string;
  /** Maximum number of nodes, including the subtree's root. Unlimited if absent. */
  readonly nodesMax?: number | undefined;
  /** Maximum bytes of data and paths. Unlimited if absent. */
  readonly bytesMax?: number | undefined;
}

/** A client that reads and writes the quota table. */
export type QuotaClient = Pick<Meridian, "create" | "get" | "set">;

/** Deadline and abort signal for a quota call. */
export interface QuotaCallOptions {
  readonly deadlineMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Maximum compare-and-set attempts when other clients write the table concurrently. */
const attemptsMax = 16;

/** Returns the configured quotas in table order. Rejects like `Meridian.get`. */
export async function quotas(
  client: QuotaClient,
  options: QuotaCallOptions = {},
): Promise<readonly Quota[]> {
  return (await read(client, options)).quotas;
}

/**
 * Adds or replaces the quota for a path and returns all quotas.
 * @throws {MeridianError} BAD_ARGUMENTS for an invalid quota; OVERLOADED if every attempt conflicts
 * with another writer; otherwise as `Meridian.set`.
 */
export function putQuota(
  client: QuotaClient,
  quota: Quota,
  options: QuotaCallOptions = {},
): Promise<readonly Quota[]> {
  return edit(client, options, (known) => {
    const others = known.filter(({ path }) => path !== quota.path);
    return known.length === others.length
      ? [...known, quota]
      : known.map((other) => (other.path === quota.path ? quota : other));
  });
}

/** Removes the quota for a path, if there is one. Rejects like `putQuota`. */
export function removeQuota(
  client: QuotaClient,
  path: string,
  options: QuotaCallOptions = {},
): Promise<readonly Quota[]> {
  return edit(client, options, (known) => known.filter((quota) => quota.path !== path));
}

interface Table {
  readonly quotas: readonly Quota[];
  /** Version of the table's node, or undefined if it does not exist. */
  readonly version: number | undefined;
}

async function read(client: QuotaClient, options: QuotaCallOptions): Promise<Table> {
  let node: NodeValue;
  try {
    node = await client.get(quotasPath, { ...given(options), consistency: "strict" });
  } catch (error) {
    if (codeOf(error) === "NO_NODE") return { quotas: [], version: undefined };
    throw error;
  }
  // The tree validates the table on write, so the cast is safe.
  const known = node.text === "" ? [] : (JSON.parse(node.text) as readonly Quota[]);
  return { quotas: known, version: node.stat.version };
}

/** Updates the table by compare-and-set, retrying on conflict. */
async function edit(
  client: QuotaClient,
  options: QuotaCallOptions,
  change: (known: readonly Quota[]) => readonly Quota[],
): Promise<readonly Quota[]> {
  for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
    const { quotas: known, version } = await read(client, options);
    const wanted = change(known);
    if (wanted.length === 0 && known.length === 0) return wanted;
    const data = JSON.stringify(wanted);
    try {
      if (version === undefined) await client.create(quotasPath, data, given(options));
      else await client.set(quotasPath, data, { ...given(options), version });
      return wanted;
    } catch (error) {
      const code = codeOf(error);
      if (code !== "BAD_VERSION" && code !== "NODE_EXISTS" && code !== "NO_NODE") throw error;
    }
  }
  throw new MeridianError("OVERLOADED", `others write ${quotasPath} all the time: try again`);
}

function given({ deadlineMs, signal }: QuotaCallOptions): {
  readonly deadlineMs?: number;
  readonly signal?: AbortSignal;
} {
  return {
    ...(deadlineMs === undefined ? {} : { deadlineMs }),
    ...(signal === undefined ? {} : { signal }),
  };
}

function codeOf(error: unknown): string {
  return error instanceof MeridianError ? error.code : "";
}
