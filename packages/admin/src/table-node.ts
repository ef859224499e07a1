import { hasCode, MeridianError, unlessMissing } from "@meridian/wire";

/** Reads and writes the platform's tables: the SDK, or a node on behalf of its caller. */
export interface TableClient {
  get(path: string, options: TableCallOptions & { consistency: "strict" }): Promise<TableNode>;
  create(path: string, data: string, options: TableCallOptions): Promise<unknown>;
  set(
    path: string,
    data: string,
    options: TableCallOptions & { version: number },
  ): Promise<unknown>;
}

/** The znode of a table. */
export interface TableNode {
  readonly data: Uint8Array;
  readonly text: string;
  readonly stat: { readonly version: number; readonly mzxid: number };
}

/** Deadline and abort signal for a table operation. */
export interface TableCallOptions {
  readonly deadlineMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Maximum number of compare-and-set attempts when other clients write the table concurrently. */
const attemptsMax = 16;

/** Reads a table's node with strict consistency. Returns undefined if it does not exist. */
export async function readTable(
  client: Pick<TableClient, "get">,
  path: string,
  { deadlineMs, signal }: TableCallOptions,
): Promise<TableNode | undefined> {
  return await client.get(path, { deadlineMs, signal, consistency: "strict" }).catch(unlessMissing);
}

/**
 * Replaces a table's JSON using compare-and-set, and returns the table that was written. If
 * `change` returns undefined, nothing is written.
 * @throws {MeridianError} OVERLOADED if every attempt conflicts with another writer.
 */
export async function editTable<Table>(
  client: TableClient,
  path: string,
  { deadlineMs, signal }: TableCallOptions,
  change: (node: TableNode | undefined) => Table,
  encode: (table: Table) => string = JSON.stringify,
): Promise<Table> {
  const bounds = { deadlineMs, signal };
  for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
    const node = await readTable(client, path, bounds);
    const wanted = change(node);
    if (wanted === undefined) return wanted;
    const data = encode(wanted);
    try {
      if (node === undefined) await client.create(path, data, bounds);
      else await client.set(path, data, { ...bounds, version: node.stat.version });
      return wanted;
    } catch (error) {
      if (!hasCode(error, "BAD_VERSION", "NODE_EXISTS", "NO_NODE")) throw error;
    }
  }
  throw new MeridianError("OVERLOADED", `too many concurrent updates to ${path}; try again`);
}
