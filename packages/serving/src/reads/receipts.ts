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
  const all = [...tree.provisional.entries()].toSorted((a, b) => b.index - a.index);
  const named = all.map((write) => ({ ...write, id: receiptOf(tree.cluster, write.index) }));
  const from = after === "" ? 0 : named.findIndex((write) => write.id === after) + 1;
  const causesOf = (write: ProvisionalWrite): readonly (string | undefined)[] =>
    [write, ...(write.others ?? [])].map((part) => recordHiddenBy(tree, reader, part));
  const found = named.slice(from).filter((write) => {
    if (id !== "") return write.id === id;
    return causesOf(write).every((cause) => cause === undefined || cause === "residency");
  });
  const receipts = found.slice(0, limit).map((write): Encodable<IWriteReceipt> => {
    const { state, timeMs, others = [] } = write;
    const isShown = write.path !== "" && causesOf(write).every((cause) => cause === undefined);
    const { path, detail } = isShown ? write : { path: "", detail: "" };
    const kind = others.length === 0 ? write.kind : "multi";
    return { id: write.id, path, kind, state, detail, timeMs };
  });
  const more = found.length > receipts.length;
  const isFull = all.length - tree.provisional.pendingCount >= settledMax;
  const omitted = isFull && !more && receipts[0]?.id !== id ? ["dropped"] : [];
  return { receipts: { receipts, more, omitted } };
}
