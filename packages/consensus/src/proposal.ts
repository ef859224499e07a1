import {
  configurationProblem,
  isJoint,
  transitionProblem,
  votersOf,
} from "./configuration/configuration.ts";
import type { Core, Leader } from "./core.ts";
import type { Configuration, NodeId } from "./log/entry.ts";
import { append, appendConfiguration } from "./replication/leading.ts";
import { entryOverheadBytes } from "./options.ts";
import { Quorum } from "./configuration/quorum.ts";

/**
 * Result of a proposal: its position in the leader's log, or the reason it was refused. An accepted
 * proposal is not necessarily committed.
 */
export type Proposal =
  | {
      readonly accepted: true;
      /** Index of the first command. */
      readonly index: number;
      readonly term: number;
    }
  | { readonly accepted: false; readonly reason: ProposalRefusal };

/**
 * The reason a proposal was refused. A refused proposal never commits.
 * - "not-leader": this member is not the leader, or it is a witness and accepts no proposals.
 * - "overloaded": refused temporarily; "too-large": refused permanently.
 * - "unready": a configuration proposed before the leader's first commit.
 * - "in-flight": a configuration proposed while another is still uncommitted.
 * - "unsafe": a configuration whose quorums might not intersect the current ones.
 * - "learner-behind": a new voter is not yet a responsive, nearly caught-up learner.
 * - "unreachable": the leader has not heard from a quorum of the proposed voters.
 */
type ProposalRefusal =
  | "not-leader"
  | "overloaded"
  | "transferring"
  | "too-large"
  | "unready"
  | "in-flight"
  | "unsafe"
  | "learner-behind"
  | "unreachable";

/** Atomically appends the commands to the log, one entry per command. */
export function propose(core: Core, commands: readonly Uint8Array[]): Proposal {
  const { role, log, limits } = core;
  if (role.kind !== "leader" || core.isWitness || !core.voters.has(core.id)) {
    return refused("not-leader");
  }
  if (role.transfer !== undefined) return refused("transferring");
  let bytes = 0;
  for (const command of commands) {
    if (command.byteLength > limits.entryBytesMax) return refused("too-large");
    bytes += command.byteLength + entryOverheadBytes;
  }
  const room = limits.uncommittedBytesMax;
  if (bytes > room) return refused("too-large");
  // If the leader's disk hangs while the followers commit, the unwritten tail must stay bounded.
  const waiting = Math.max(role.uncommitted.bytes, log.unstableBytes);
  if (waiting + bytes > room) return refused("overloaded");
  const index = log.lastIndex + 1;
  append(core, role, "command", commands);
  return { accepted: true, index, term: core.term };
}

/**
 * Appends a configuration to the log, where it takes effect immediately. Only one change may be in
 * flight, and the leader must have committed an entry in its term. Otherwise two leaders could each
 * change one voter and end up with quorums that do not intersect.
 */
export function proposeConfiguration(core: Core, configuration: Configuration): Proposal {
  const { role, log, configurations } = core;
  if (role.kind !== "leader" || core.isWitness) return refused("not-leader");
  if (role.transfer !== undefined) return refused("transferring");
  if (configurations.newestIndex > log.commitIndex) return refused("in-flight");
  if (!role.committedInTerm) return refused("unready");
  if (isJoint(core.configuration) && isJoint(configuration)) return refused("in-flight");
  const problem =
    configurationProblem(configuration) ?? transitionProblem(core.configuration, configuration);
  if (problem !== undefined) return refused("unsafe");
  const missing = gapIn(core, role, configuration);
  if (missing !== undefined) return refused(missing);
  appendConfiguration(core, role, configuration);
  return { accepted: true, index: log.lastIndex, term: core.term };
}

/**
 * Checks that the new voters are ready to participate. An empty or unreachable voter stalls any
 * quorum that needs it, and cannot be removed without a quorum. New voters must therefore start as
 * learners.
 */
function gapIn(
  core: Core,
  leader: Leader,
  configuration: Configuration,
): "learner-behind" | "unreachable" | undefined {
  if (core.limits.promotionEntriesMax === Infinity) return undefined;
  const added = votersOf(configuration).filter((id) => !core.voters.has(id));
  if (!added.every((id) => isClose(core, leader, id))) return "learner-behind";
  const reached = new Quorum(configuration).reached((id) => isHeard(core, leader, id));
  return reached ? undefined : "unreachable";
}

function isHeard(core: Core, leader: Leader, id: NodeId): boolean {
  if (id === core.id) return true;
  const progress = leader.progress.get(id);
  return progress !== undefined && core.now - progress.activeTick < core.timing.leaseTicks;
}

function isClose(core: Core, leader: Leader, id: NodeId): boolean {
  if (id === core.id) return true;
  const progress = leader.progress.get(id);
  if (progress === undefined || progress.recovering || !progress.answered) return false;
  if (!isHeard(core, leader, id)) return false;
  const { log, limits } = core;
  const behind = log.lastIndex - progress.match;
  if (behind > limits.promotionEntriesMax || progress.match + 1 < log.firstIndex) return false;
  return log.fits(progress.match + 1, log.lastIndex + 1, limits.promotionBytesMax);
}

function refused(reason: ProposalRefusal): Proposal {
  return { accepted: false, reason };
}
