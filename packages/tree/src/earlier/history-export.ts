import { isWithin, joinPath } from "@meridian/zones";
import type { Change } from "../change.ts";
import { sizeOf } from "../history/history.ts";
import { type HistoryEntry, pageBytes, TransactionPage } from "../history/transaction-page.ts";
import type { NodeStore } from "../nodes/node-store.ts";
import { storeMark } from "../values/versioned-roots.ts";
import type { StoreHistory } from "../versions/store-history.ts";
import { openPage, type VersionPage } from "../versions/version-page.ts";

/** The most data of one transaction that an export reads, since a page must have all of it. */
const transactionBytesMax = 64 * 1024 * 1024;

/** The note that releases up to format 5 kept beside a snapshot, with their history's pages. */
export interface SealedNote {
  /** The cluster, incarnation and index of the snapshot. */
  readonly place: string;
  readonly history: {
    readonly floor: number;
    readonly pages: readonly (readonly [number: number, count: number, from: number, to: number])[];
  };
}

/** The parts of a tree's state that an export reads. */
export interface SealedPlace {
  readonly nodes: NodeStore;
  readonly holding: { has(path: string): boolean };
  readonly cluster: string;
  readonly incarnation: number;
  readonly appliedIndex: number;
}

/**
 * Takes the note of an earlier snapshot, or "", and the numbers `[first, next)` of the pages that
 * still exist. Yields the pages from `next` on, and returns the new note.
 * @throws {UnreadableValueError}
 */
export type SealedHistoryExport = (former: {
  readonly text: string;
  readonly first: number;
  readonly next: number;
}) => Generator<ReturnType<TransactionPage["archived"]>, string>;

/** See `SealedNote.place`. */
export function placeOf({ cluster, incarnation, appliedIndex }: SealedPlace): string {
  return `${cluster} ${incarnation} ${appliedIndex}`;
}

/**
 * Gives the stores' present histories the form that releases up to format 5 read, for a node that
 * goes back. Those have one history for all stores, so it begins where the shortest does.
 */
export function exportSealedHistory(
  state: SealedPlace,
  stores: readonly (readonly [string, StoreHistory])[],
): SealedHistoryExport {
  const place = placeOf(state);
  const lists = [] as (readonly VersionPage[])[];
  let floor = 0;
  for (const [root, store] of stores) {
    const others = stores.flatMap(([other]) => (other === root ? [] : other));
    // A store's history includes those of the stores within it.
    if (others.some((other) => isWithin(root, other))) continue;
    store.seal();
    lists.push([...store.pages]);
    // No client can ask for what these lack.
    const isGone = !state.holding.has(root) || !state.nodes.get(joinPath(root, storeMark));
    const isCompacted = store.cut === "compaction" && !others.some((it) => isWithin(it, root));
    const isYounger =
      state.nodes.versioned.heeds(root) && (state.nodes.get(root)?.czxid ?? 0) > store.floor;
    if (!isGone && !isCompacted && !isYounger) floor = Math.max(floor, store.floor);
  }
  return function* (former) {
    const { from, ...history } = continued(former, place, floor);
    let number = former.next;
    for (const page of pagesOf(merged(lists.map((list) => entriesOf(list, from))))) {
      if (typeof page === "number") {
        history.floor = page;
        history.pages = [];
        continue;
      }
      history.pages.push([number, page.count, page.localIndex(0), page.localIndex(page.count - 1)]);
      number += 1;
      yield page.archived();
    }
    return JSON.stringify({ place, history } satisfies SealedNote);
  };
}

/** What stays of a former note's history, and the index at which that ends. */
function continued(former: Parameters<SealedHistoryExport>[0], place: string, floor: number) {
  const note = JSON.parse(former.text || "null") as SealedNote | null;
  const line = place.slice(0, place.lastIndexOf(" ") + 1);
  const from = note?.place.startsWith(line) ? Number(note.place.slice(line.length)) : -1;
  if (note === null || from < floor) return { from: floor, floor, pages: [] };
  const { pages } = note.history;
  const lost = pages.findLastIndex(([number]) => number < former.first);
  return { from, floor: pages[lost]?.[3] ?? note.history.floor, pages: pages.slice(lost + 1) };
}

function* entriesOf(pages: readonly VersionPage[], from: number): Generator<HistoryEntry, void> {
  for (const page of pages.filter(({ lastIndex }) => lastIndex > from))
    yield* openPage(page)
      .entries(0)
      .filter(({ index }) => index > from);
}

/** Merges sources that are ordered by index. */
function* merged(sources: readonly Generator<HistoryEntry, void>[]): Generator<HistoryEntry> {
  /** In descending order. */
  const heads: { entry: HistoryEntry; source: (typeof sources)[number] }[] = [];
  const pull = (source: (typeof sources)[number]): void => {
    const { value: entry, done } = source.next();
    if (done === true) return;
    heads.splice(heads.findLastIndex((it) => it.entry.index > entry.index) + 1, 0, {
      entry,
      source,
    });
  };
  for (const source of sources) pull(source);
  for (let head = heads.pop(); head !== undefined; head = heads.pop()) {
    yield head.entry;
    pull(head.source);
  }
}

/**
 * Makes pages that have the data of all changes. For a transaction that is too large, it yields the
 * index, after which the history begins anew.
 */
function* pagesOf(entries: Iterable<HistoryEntry>): Generator<TransactionPage | number> {
  const withData = (change: Change): Change => ({ ...change });
  let page: TransactionPage | undefined;
  for (const { index, transaction } of entries) {
    const all = [...transaction.changes, ...(transaction.replaced ?? [])];
    if (all.reduce((sum, it) => sum + (it.stored?.byteLength ?? 0), 0) > transactionBytesMax) {
      page = undefined;
      yield index;
      continue;
    }
    const replaced = (transaction.replaced ?? []).map(withData);
    const whole = { ...transaction, changes: transaction.changes.map(withData), replaced };
    if (page?.add(whole, index, sizeOf(whole), replaced) === true) continue;
    if (page !== undefined) yield page;
    const bytes = Math.max(pageBytes, TransactionPage.roomOf(whole, replaced));
    page = new TransactionPage(new Uint8Array(bytes));
    page.add(whole, index, sizeOf(whole), replaced);
  }
  if (page !== undefined) yield page;
}
