import type { Log } from "@meridian/consensus";
import type { Fork } from "@meridian/replica";

/**
 * Maximum number of terms recorded in a fork. A member that diverged before them discards more
 * entries than necessary.
 */
const termsMax = 64;

/**
 * Completes a fork record, using the log of a member in the new incarnation. Returns undefined if
 * the log has been compacted past the fork.
 */
export function findFork(log: Log, fork: Fork): Fork | undefined {
  const { incarnation, firstTerm, applied } = fork;
  const first = firstOf(log, firstTerm);
  const index = first - 1;
  const term = log.term(index);
  if (term === undefined || term >= firstTerm) return undefined;
  const terms: [number, number][] = [];
  for (let at = index; at >= log.firstIndex() && terms.length < termsMax;) {
    const of = log.term(at) ?? 0;
    const begins = firstOf(log, of);
    terms.unshift([of, begins]);
    at = begins - 1;
  }
  const found = { incarnation, firstTerm, last: { index, term }, terms };
  if (applied === undefined) return found;
  // The log cannot show in which incarnation a compacted entry was committed.
  const isShared = applied.index <= index && log.term(applied.index) === applied.term;
  return { ...found, applied, sharedIndex: isShared ? applied.index : 0 };
}

/**
 * Last index up to which a log from the abandoned incarnation matches the new history; at least 0.
 */
export function lastShared(log: Log, { last, terms }: Fork): number {
  let upTo = Math.min(last?.index ?? 0, log.lastIndex());
  for (const [term, begins] of terms.toReversed()) {
    if (upTo < begins) continue;
    if (log.term(upTo) === term) return upTo;
    // If both logs have entries from this term, those entries share a common prefix.
    const until = firstOf(log, term + 1) - 1;
    if (until >= begins && log.term(Math.min(until, upTo)) === term) return Math.min(until, upTo);
    upTo = begins - 1;
  }
  return Math.min(upTo, terms.length === 0 ? 0 : (terms[0]?.[1] ?? 1) - 1);
}

/**
 * Index of the first entry in `term` or a later term, or the last index plus one if there is none.
 */
function firstOf(log: Log, term: number): number {
  let low = log.firstIndex();
  let high = log.lastIndex() + 1;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if ((log.term(middle) ?? 0) >= term) high = middle;
    else low = middle + 1;
  }
  return low;
}
