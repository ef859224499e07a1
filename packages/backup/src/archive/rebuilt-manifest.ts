import type { BackupStore } from "../store/store.ts";
import { digestOf, earliestOf, type Manifest, type Segment, transactionsIn } from "./format.ts";

/**
 * Rebuilds a lost manifest from the backup's segments. Missing segments can no longer be detected,
 * so the result is marked as `lost`. Returns undefined if no segment is readable.
 */
export async function rebuiltManifest(
  store: BackupStore,
  id: string,
  names: readonly string[],
  lost: "missing" | "damaged",
): Promise<Manifest | undefined> {
  const segments: Segment[] = [];
  for (const name of names) {
    const content = await store.read(`${id}/${name}`);
    const segment = content && describe(name, content);
    if (segment !== undefined) segments.push(segment);
  }
  const [first] = segments;
  if (first === undefined) return undefined;
  const isWhole = segments.some(({ kind }) => kind === "changes");
  const untilMs = Math.max(...segments.map(({ toMs }) => toMs));
  const known = { format: 1, id, path: "/", startedMs: first.fromMs } as const;
  return { ...known, isWhole, untilMs, segments, lost };
}

function describe(name: string, content: Buffer): Segment | undefined {
  const transactions = transactionsIn(content) ?? [];
  const [first] = transactions;
  const last = transactions.at(-1);
  if (first === undefined || last === undefined) return undefined;
  return {
    name,
    sha256: digestOf(content),
    kind: transactions.every(({ position }) => position === "") ? "snapshot" : "changes",
    transactions: transactions.length,
    fromMs: earliestOf(transactions, first.timeMs),
    toMs: last.timeMs,
  };
}
