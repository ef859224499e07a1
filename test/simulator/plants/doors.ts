import type { Plant } from "../plant.ts";

/** Bugs in how a write outlives its leader, or the follower that forwards it. */
export const doorPlants: readonly Plant[] = [
  {
    name: "committed-write-resent",
    what: "a member reports an applied write as lost, so a door or router sends it again",
    file: "packages/replica/src/forwarding/ticket-book.ts",
    find: 'return result.applied ? "applied" : "unknown";',
    replace: 'return "lost";',
    scenario: "doors",
    seedsMax: 20,
  },
  {
    name: "follower-write-without-ticket",
    what: "a write through a follower has no ticket, so it fails when that follower is lost",
    file: "packages/serving/src/clusters/other-clusters.ts",
    find: "return takesTicket === true ? ticketFor(",
    replace:
      "return takesTicket === true && member.report.leader === member.endpoint.node ? ticketFor(",
    scenario: "doors",
    seedsMax: 42,
  },
  {
    name: "voided-write-appended",
    what: "the leader reports a write as lost, and still appends the copy that a follower forwards",
    file: "packages/replica/src/forwarding/write-path.ts",
    find: "if (!this.#voided.isEmpty && this.#hasVoided(commands)) {",
    replace: "if (false) {",
    scenario: "doors",
    seedsMax: 42,
  },
  {
    name: "voided-write-lost-early",
    what: "the leader reports a voided write as lost while its log has unapplied entries",
    file: "packages/replica/src/forwarding/write-path.ts",
    find: "isVoided ? raft.lastIndex : Infinity",
    replace: "isVoided ? 0 : Infinity",
    scenario: "doors",
    seedsMax: 42,
  },
];
