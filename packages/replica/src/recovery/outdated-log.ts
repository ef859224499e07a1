import type { Raft } from "@meridian/consensus";

/**
 * Whether a log lacks the entry that a heartbeat commits. An old copy of a disk may have a longer
 * log, whose tail a later leader has replaced.
 */
export function lacksCommit(
  raft: Raft,
  { commit, logTerm }: { readonly commit: number; readonly logTerm?: number | undefined },
): boolean {
  if (commit <= raft.commitIndex) return false;
  return commit > raft.lastIndex || (logTerm !== undefined && raft.termAt(commit) !== logTerm);
}
