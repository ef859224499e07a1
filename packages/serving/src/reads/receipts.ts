import { type ProvisionalWrite, receiptOf, settledMax, type Tree } from "@meridian/tree";
import type { Encodable, IListReceipts, IResponse, IWriteReceipt } from "@meridian/wire";
import { type Reader, recordHiddenBy } from "../access/visibility.ts";

/** Maximum number of provisional writes in one response. */
const receiptsMax = 1_000;

/**
 * A page of a region's provisional writes, newest first. If the path of a write is hidden, the
 * caller receives only the outcome, and only if the request names that receipt or the path is
 * hidden solely by residency.
 */
export function listReceipts(
  tree: Tree,
  request: IListReceipts,
  reader: Reader,
): Encodable<IResponse> {
  const { id, after } = request;
  const limit = Math.min(request.limit === 0 ? receiptsMax : request.limit, receiptsMax);
  const causesOf = (write: ProvisionalWrite): readonly (string | undefined)[] =>
    [write, ...(write.others ?? [])].map((part) => recordHiddenBy(tree, reader, part));
  const isListed = (write: ProvisionalWrite): boolean =>
    causesOf(write).every((cause) => cause === undefined || cause === "residency");
  const found = id === "" ? writesBefore(tree, after).filter(isListed) : writeNamed(tree, id);
  const receipts = found.slice(0, limit).map((write): Encodable<IWriteReceipt> => {
    const { state, timeMs, others = [] } = write;
    const isShown = write.path !== "" && causesOf(write).every((cause) => cause === undefined);
    const { path, detail } = isShown ? write : { path: "", detail: "" };
    const kind = others.length === 0 ? write.kind : "multi";
    return { id: receiptOf(tree.cluster, write.index), path, kind, state, detail, timeMs };
  });
  const more = found.length > receipts.length;
  const isFull = tree.provisional.settledCount >= settledMax;
  const omitted = isFull && !more && receipts[0]?.id !== id ? ["dropped"] : [];
  return { receipts: { receipts, more, omitted } };
}

/** The write with this receipt, if it is known. Clients poll for it, so no other is visited. */
function writeNamed({ cluster, provisional }: Tree, id: string): readonly ProvisionalWrite[] {
  const write = provisional.get(indexIn(id));
  return write !== undefined && receiptOf(cluster, write.index) === id ? [write] : [];
}

/** The writes before a receipt, newest first. That one itself may have been dropped since. */
function writesBefore({ provisional }: Tree, id: string): readonly ProvisionalWrite[] {
  const end = id === "" ? Infinity : indexIn(id);
  const earlier = [...provisional.entries()].filter(({ index }) => index < end);
  return earlier.toSorted((a, b) => b.index - a.index);
}

function indexIn(id: string): number {
  return Number(id.slice(id.lastIndexOf("-") + 1));
}
