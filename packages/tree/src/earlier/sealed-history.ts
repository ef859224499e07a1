import type { ArchivedPage } from "../history/page-archive.ts";
import { TransactionPage } from "../history/transaction-page.ts";
import type { State } from "../state.ts";
import { placeOf, type SealedNote } from "./history-export.ts";

/** Yields the number of each page that it needs, and takes the page, or undefined if it is lost. */
export type SealedHistoryImport = Generator<number, void, ArchivedPage | undefined>;

/** Gives the stores of a tree that was just restored the old revisions in such pages. */
export function* importSealedHistory(state: State, note: string): SealedHistoryImport {
  const { versions } = state;
  const { place, history } = JSON.parse(note) as SealedNote;
  if (place !== placeOf(state)) return;
  const begin = (floor: number): void => {
    versions.clear();
    versions.begin(floor);
  };
  begin(history.floor);
  for (const [number, , , lastIndex] of history.pages) {
    const page = yield number;
    if (page === undefined) begin(lastIndex);
    for (const { index, transaction } of page ? TransactionPage.restored(page).entries(0) : [])
      versions.add(index, transaction, true);
  }
}
