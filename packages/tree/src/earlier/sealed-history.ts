import type { ArchivedPage } from "../history/page-archive.ts";
import { TransactionPage } from "../history/transaction-page.ts";
import type { State } from "../state.ts";

/** The note that releases up to format 5 kept beside a snapshot, with their history's pages. */
interface SealedNote {
  /** The cluster, incarnation and index of the snapshot. */
  readonly place: string;
  readonly history: {
    readonly floor: number;
    readonly pages: readonly (readonly [number: number, count: number, from: number, to: number])[];
  };
}

/** Yields the number of each page that it needs, and takes the page, or undefined if it is lost. */
export type SealedHistoryImport = Generator<number, void, ArchivedPage | undefined>;

/** Gives the stores of a tree that was just restored the old revisions in such pages. */
export function* importSealedHistory(state: State, note: string): SealedHistoryImport {
  const { versions, cluster, incarnation, appliedIndex } = state;
  const { place, history } = JSON.parse(note) as SealedNote;
  if (place !== `${cluster} ${incarnation} ${appliedIndex}`) return;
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
