import { isJoint, leaveJoint } from "../configuration/configuration.ts";
import type { Core, Leader } from "../core.ts";
import type { Configuration, Entry, EntryKind } from "../log/entry.ts";
import { learnConfigurations } from "./following.ts";
import { entryOverheadBytes } from "../options.ts";
import { replicate } from "./replication.ts";
import { becomeLeader, trackMembers } from "../role.ts";
import { confirmReads, startReads } from "../reads/read-index.ts";
import { commitBySites, permitCommits } from "../sites/site-commits.ts";
import { completeSiteReads, permitReads } from "../sites/site-reads.ts";
import { traceAppended, traceOwnAppend, traceState } from "../trace.ts";
import { resign } from "../election/transfer.ts";

/**
 * Starts this member's leadership. It appends an empty entry in the new term, which allows all
 * earlier entries to be committed. Raft paper, section 8.
 */
export function lead(core: Core): void {
  const leader = becomeLeader(core);
  append(core, leader, "empty", [new Uint8Array(0)]);
  // The forced configuration is already in effect on this member and on those that voted for it, so
  // appending it changes nothing.
  const { missing } = core.configurations;
  if (missing !== undefined) appendConfiguration(core, leader, missing);
}

/**
 * Appends entries to the leader's log. The next `Ready` sends them to the followers, before the
 * leader's own disk has them.
 */
export function append(
  core: Core,
  leader: Leader,
  kind: EntryKind,
  data: readonly Uint8Array[],
): void {
  const { log, term } = core;
  let bytes = 0;
  for (const item of data) {
    const entry: Entry = { index: log.lastIndex + 1, term, kind, data: item };
    log.push(entry);
    traceAppended(core, entry);
    bytes += item.byteLength + entryOverheadBytes;
  }
  traceOwnAppend(core, "Send", log.lastIndex);
  leader.uncommitted.add(log.lastIndex, bytes);
  leader.dirty = true;
}

/** Appends a configuration, which takes effect immediately. */
export function appendConfiguration(
  core: Core,
  leader: Leader,
  configuration: Configuration,
): void {
  const { incarnation } = core.configuration;
  const next = incarnation === undefined ? configuration : { ...configuration, incarnation };
  append(core, leader, "configuration", [core.codec.encode(next)]);
  const index = core.log.lastIndex;
  learnConfigurations(core, core.log.entries(index, index + 1, Infinity), index);
  trackMembers(core, leader);
  // With fewer voters, the responses received so far may suffice, and there may be no member left
  // to send more.
  confirmReads(core, leader);
}

/**
 * Advances the commit index to the highest entry of the current term that is durable on a quorum.
 * Entries from older terms are committed only indirectly. Committing them by counting replicas
 * would be unsafe; see the Raft paper, figure 8.
 */
export function advanceCommit(core: Core, leader: Leader): void {
  const { log } = core;
  const index = core.quorum.committedIndex(leader.matchOf);
  if (index <= log.commitIndex || log.term(index) !== core.term) return;
  const { newestIndex } = core.configurations;
  const settles =
    newestIndex <= index && (newestIndex > log.commitIndex || !leader.committedInTerm);
  log.commitTo(index);
  traceState(core, "Commit");
  leader.committedInTerm = true;
  leader.uncommitted.committed(index);
  leader.dirty = true;
  if (core.site !== undefined && leader.reads.pending) confirmReads(core, leader);
  if (settles) settleConfiguration(core, leader);
}

/**
 * Handles a newly committed configuration. The leader leaves a joint configuration, and steps down
 * if it is no longer allowed to lead.
 */
function settleConfiguration(core: Core, leader: Leader): void {
  const { configuration } = core;
  // Notify removed members of their removal before dropping their progress.
  replicate(core, leader);
  trackMembers(core, leader);
  if (isJoint(configuration)) {
    if (configuration.autoLeave) appendConfiguration(core, leader, leaveJoint(configuration));
  } else if (!core.voters.has(core.id)) {
    resign(core, leader);
  }
}

/** Draws the conclusions from all inputs so far, and queues the messages that they call for. */
export function flush(core: Core): void {
  const { role, site } = core;
  if (role.kind === "leader") {
    replicate(core, role);
    startReads(core, role);
    if (site === undefined) return;
    permitCommits(core, role, site);
    permitReads(core, role, site);
  } else if (site !== undefined) {
    commitBySites(core, site);
    completeSiteReads(core, site);
  }
}

/**
 * Highest index that is durable on a majority of every non-witness group. Witnesses may discard the
 * log up to this index. Only a leader knows it; other members get 0.
 */
export function safeIndex(core: Core): number {
  const { role: leader } = core;
  if (leader.kind !== "leader") return 0;
  const { groups, outgoingGroups, witnesses } = core.configuration;
  let safe = core.log.commitIndex;
  for (const group of [...groups, ...outgoingGroups]) {
    if (group.voters.every((id) => witnesses.includes(id))) continue;
    const indexes = group.voters.map((id) => leader.matchOf(id)).toSorted((a, b) => b - a);
    safe = Math.min(safe, indexes[group.voters.length >> 1] ?? 0);
  }
  return safe;
}
