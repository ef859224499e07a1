/**
 * Eras tell a cluster's histories apart by their Raft terms.
 *
 * Raft keeps terms and indexes growing only within one history. A restore, a forced recovery and a
 * forced promotion each begin another, and cannot know how far the lost ones came. Incarnations do
 * not tell them apart either: two restores from two copies of a backup both begin incarnation 2.
 *
 * So each such history takes its first term from the clock. Suppose eu is restored 1,900,000,000
 * seconds after 1970. It goes on in term 1,900,000,000,000,001, and its era is 1,900,000,000.
 * Members that restore in different seconds need no agreement, because Raft brings all of them to
 * the highest term. The etcd door derives its cluster id from the era.
 */

/** The number of terms in an era. A history with more elections goes on in the next era. */
const termsPerEra = 1_000_000;
/**
 * The first term after era 0. Earlier releases began a history below 2^31, and added 2^30 in each
 * of up to 1,024 promotions. Their terms all stay in era 0, so an upgrade changes no cluster id.
 */
const firstEraTerm = 2_000_000_000_000;
/** The year 2096. A clock that is far ahead must not use up the safe integers. */
const wallMsMax = 4_000_000_000_000;

/** Returns the era of a Raft term; 0 for a history that the cluster's founding began. */
export function eraOf(term: number): number {
  return term < firstEraTerm ? 0 : Math.floor(term / termsPerEra);
}

/** Returns the first term of a history that begins at `wallMs`, in a later era than `term`. */
export function termOfNewEra(term: number, wallMs: number): number {
  const microseconds = Math.min(wallMs, wallMsMax) * 1_000;
  const least = Math.max(term + 1, firstEraTerm, microseconds);
  return Math.ceil(least / termsPerEra) * termsPerEra;
}
