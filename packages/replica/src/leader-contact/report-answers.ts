import type { NodeId, Raft, SoftState } from "@meridian/consensus";
import type { Tree } from "@meridian/tree";
import type { PeerOutbox } from "../peers/peer-outbox.ts";
import type { Arbiter, ReplicaTiming } from "../replica-options.ts";
import type { LeaderContact } from "./leader-contact.ts";

/** See `Replica`. */
interface Member {
  readonly contact: LeaderContact;
  readonly tree: Tree;
  readonly soft: SoftState;
  readonly arbiter: Arbiter | undefined;
  hasLeft(node: NodeId): boolean;
}

/** Responds to reports with the newest proof. A removed member notices the lack of a response. */
export function answerReports(
  member: Member,
  raft: Raft,
  outbox: PeerOutbox,
  timing: ReplicaTiming,
): void {
  for (const [from, report] of member.contact.takeReports()) {
    const { contact, tree, soft } = member;
    if (soft.role !== "leader" || member.hasLeft(from)) continue;
    if (!raft.hearsQuorum(timing.leaseTicks)) continue;
    // A follower that commits first knows sessions that this tree is about to get.
    const exists = (session: number): boolean =>
      report.applied > tree.appliedIndex || tree.session(session) !== undefined;
    const answer = contact.answerTo(from, report, raft.safeIndex, exists);
    // A backend may keep a write that this leader never appends.
    const boundTerm = member.arbiter === undefined ? soft.term : 0;
    outbox.livenessAnswer(from, { ...answer, residueIndex: tree.residueIndex, boundTerm });
  }
}
