import { type HardState, invariant } from "@meridian/consensus";
import type { Write } from "../storage.ts";

/** Asserts that a write takes back no term, vote, committed entry or snapshot. */
export function checkWrite(
  { hardState, entries, reset }: Write,
  { term, vote }: Pick<HardState, "term" | "vote">,
  commitIndex: number,
  snapshotIndex: number,
): void {
  if (hardState !== undefined) {
    invariant(hardState.term >= term, `term ${hardState.term} is not lower than ${term}`);
    const sameVote = vote === undefined || vote === hardState.vote;
    invariant(hardState.term > term || sameVote, `a member votes only once in term ${term}`);
  }
  const first = entries[0];
  if (reset !== undefined) {
    invariant(reset.index >= snapshotIndex, "a snapshot never replaces a newer one");
  } else if (first !== undefined) {
    invariant(first.index > commitIndex, `entry ${first.index} is not committed yet`);
  }
}
