import type { Core } from "../core.ts";
import type { Entry } from "../log/entry.ts";
import { promise } from "../election/lease-promises.ts";
import type { Message } from "../messages/message.ts";
import type { MessageOf } from "../messages/message-of.ts";
import { noteMatched } from "../recovery.ts";

/** Handles entries from the leader of this term. Raft paper, figure 2, "AppendEntries RPC". */
export function onAppend(core: Core, message: MessageOf<"append">): void {
  if (!isWellFormed(message)) return;
  const { log } = core;
  const { index, logTerm, entries } = message;
  if (index < log.commitIndex) {
    accept(core, message, log.commitIndex);
    return;
  }
  if (log.term(index) !== logTerm) {
    refuse(core, message);
    return;
  }
  const from = log.merge(entries);
  if (from !== undefined) learnConfigurations(core, entries, from);
  const last = index + entries.length;
  // Only the entries up to `last` are known to match this leader's. Later ones may come from
  // another leader.
  log.commitTo(Math.min(message.commit, last));
  accept(core, message, last);
}

/**
 * Handles a heartbeat. Its commit index covers only entries that the leader knows this member has.
 */
export function onHeartbeat(core: Core, message: MessageOf<"heartbeat">): void {
  const { id, term } = core;
  const { from, commit, context, sentMs } = message;
  const { log } = core;
  // The leader may still rely on acknowledgements from before the log was lost.
  log.commitTo(core.recovery === undefined ? commit : Math.min(commit, log.lastIndex));
  promise(core);
  const answer = { type: "heartbeat-answer", from: id, to: from, term, context } as const;
  core.send(sentMs === undefined ? answer : { ...answer, sentMs, leaseMs: core.lease?.ms });
}

/**
 * Handles a snapshot from the leader, whose state the driver has staged. The log is replaced unless
 * the snapshot is stale. If the log already contains the snapshot's last entry, only the commit
 * index advances.
 */
export function onSnapshot(core: Core, message: MessageOf<"snapshot">): void {
  const { mark } = message;
  const { log } = core;
  if (mark.index > log.commitIndex) {
    if (log.term(mark.index) === mark.term) {
      log.commitTo(mark.index);
    } else {
      log.reset(mark);
      core.delivery.reset(mark.index);
      core.configurations.reset(mark.index, mark.configuration);
      core.adopt();
    }
  }
  accept(core, message, log.commitIndex);
}

/**
 * Updates the configuration after entries at or after `from` were replaced. New configurations take
 * effect immediately, and truncated ones are reverted.
 */
export function learnConfigurations(core: Core, entries: readonly Entry[], from: number): void {
  let changed = core.configurations.truncate(from);
  for (const entry of entries) {
    if (entry.kind !== "configuration" || entry.index < from) continue;
    const configuration = core.codec.decode(entry.data);
    changed = core.configurations.append(entry.index, configuration) || changed;
  }
  if (changed) core.adopt();
}

/**
 * Acknowledges an append or a snapshot. Acknowledgements are cumulative, so those still waiting for
 * the disk are merged.
 */
function accept(core: Core, message: MessageOf<"append" | "snapshot">, matched: number): void {
  noteMatched(core, matched);
  if (message.type === "append" && message.quiet === true) return;
  const { id, term, afterPersist } = core;
  const to = message.from;
  const last = afterPersist.at(-1);
  let index = matched;
  if (last?.type === "append-answer" && !last.reject && last.to === to && last.term === term) {
    index = Math.max(index, last.index);
    afterPersist.pop();
  }
  core.send({
    type: "append-answer",
    from: id,
    to,
    term,
    index,
    reject: false,
    hint: 0,
    logTerm: 0,
  });
}

/**
 * Rejects an append. The hint is the highest index whose term could be in the leader's log, which
 * lets one round trip skip a whole term. The search stops at the commit index, since the leader has
 * all committed entries.
 */
function refuse(core: Core, message: MessageOf<"append">): void {
  const { log, id, term } = core;
  const last = Math.min(message.index, log.lastIndex);
  const hint = Math.max(
    log.lastIndexWithTermAtMost(message.logTerm, log.commitIndex, last),
    log.commitIndex,
  );
  core.send({
    type: "append-answer",
    from: id,
    to: message.from,
    term,
    index: message.index,
    reject: true,
    hint,
    logTerm: log.term(hint) ?? 0,
  });
}

/**
 * Whether the entries have consecutive indexes and non-decreasing terms that do not exceed the
 * message's term. This holds for every append from a correct leader.
 */
function isWellFormed(message: MessageOf<"append">): boolean {
  let { index, logTerm } = message;
  for (const entry of message.entries) {
    index += 1;
    if (entry.index !== index || entry.term < logTerm) return false;
    logTerm = entry.term;
  }
  return logTerm <= message.term;
}

/** Informs a leader of an older term that a newer term exists. */
export function answerStale(core: Core, message: Message): void {
  const { id, term } = core;
  if (message.type === "pre-vote") {
    core.send({ type: "pre-vote-answer", from: id, to: message.from, term, reject: true });
  } else if (
    message.type === "append" ||
    message.type === "heartbeat" ||
    message.type === "snapshot"
  ) {
    core.send({
      type: "append-answer",
      from: id,
      to: message.from,
      term,
      index: 0,
      reject: true,
      hint: 0,
      logTerm: 0,
    });
  }
}
