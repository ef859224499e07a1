import type { Change } from "./opened-source.ts";

/** A deliberate bug that the exploration of a scope must find. */
export interface Plant extends Change {
  readonly name: string;
  readonly scope: string;
}

/** The planted bugs. Each is applied on its own. */
export const plants: readonly Plant[] = [
  {
    name: "elections count voters instead of groups",
    scope: "weights",
    file: "quorum.ts",
    find: "if (count * 2 > group.voters.length) won += group.weight;",
    replace: "won += (count / group.voters.length) * (this.#weight / this.#groups.length);",
  },
  {
    name: "elections in a joint configuration need the incoming groups only",
    scope: "replacement",
    file: "quorum.ts",
    find: "return this.#incoming.reached(test) && (this.#outgoing?.reached(test) ?? true);",
    replace: "return this.#incoming.reached(test);",
  },
  {
    name: "commits in a joint configuration need the incoming groups only",
    scope: "replacement",
    file: "quorum.ts",
    find: "return outgoing === undefined ? incoming : Math",
    replace: "return outgoing !== incoming ? incoming : Math",
  },
  {
    name: "a witness votes for every candidate",
    scope: "regions",
    file: "election.ts",
    find: "!core.log.isUpToDate(message.index, message.logTerm)",
    replace: "!(core.isWitness || core.log.isUpToDate(message.index, message.logTerm))",
  },
  {
    name: "an entry of an older term is committed by counting",
    scope: "uneven logs",
    file: "leading.ts",
    find: "if (index <= log.commitIndex || log.term(index) !== core.term) return;",
    replace: "if (index <= log.commitIndex) return;",
  },
  {
    name: "a member votes twice in a term",
    scope: "regions",
    file: "election.ts",
    find: "core.vote === to || free || ahead",
    replace: "true",
  },
  {
    name: "commits count groups instead of their weights",
    scope: "weights",
    file: "quorum.ts",
    find: "weight += this.#groups[i]!.weight;",
    replace: "weight += this.#weight / this.#groups.length;",
  },
  {
    name: "the entry before an append is not compared",
    scope: "regions",
    file: "following.ts",
    find: "if (log.term(index) !== logTerm) {",
    replace: "if (log.term(index) === undefined) {",
  },
  {
    name: "a configuration is in force only once it is committed",
    scope: "replacement",
    file: "following.ts",
    find: "if (changed) core.adopt();",
    replace:
      "if (changed && core.configurations.newestIndex <= core.log.commitIndex) core.adopt();",
  },
  {
    name: "configurations follow each other without a joint one",
    scope: "leap",
    file: "configuration.ts",
    find: "changedVoters(from.groups, to.groups) <= 1",
    replace: "from !== to",
  },
  {
    name: "a member votes although it has lost its log",
    scope: "losses",
    file: "election.ts",
    find: "core.recovery === undefined && (",
    replace: "(",
  },
  {
    name: "a member has recovered once it has all committed entries",
    scope: "losses",
    file: "recovery.ts",
    find: "progress.restart(log.lastIndex, nonce);",
    replace: "progress.restart(log.commitIndex, nonce);",
  },
  {
    name: "an append is acknowledged before it is on the disk",
    scope: "slow disks",
    file: "core.ts",
    find: 'message.type === "append-answer" ||',
    replace: "",
  },
  {
    name: "a vote is sent before it is on the disk",
    scope: "slow disks",
    file: "core.ts",
    find: `message.type === "vote-answer" ||
      this.durability.durableTerm < this.term;`,
    replace: "false;",
  },
  {
    name: "a leader counts itself before its disk has the entry",
    scope: "slow disks",
    file: "role.ts",
    find: "member === core.id ? core.log.durableIndex :",
    replace: "member === core.id ? core.log.lastIndex :",
  },
  {
    name: "a late report of a write covers entries that were written since",
    scope: "rewrites",
    file: "unstable.ts",
    find: "for (const claim of this.#claims) claim.index = Math.min(claim.index, from - 1);",
    replace: "",
  },
  {
    name: "a leader permits an entry before its disk has it",
    scope: "site disks",
    file: "site-commits.ts",
    find: "core.quorum.siteIndex(core.id, leader.matchOf)",
    replace: "core.log.lastIndex",
  },
  {
    name: "a follower counts an entry before its disk has it",
    scope: "site disks",
    file: "site-commits.ts",
    find: "const storedIndex = log.durableIndex;",
    replace: "const storedIndex = log.lastIndex;",
  },
  {
    name: "a follower counts an entry of another term",
    scope: "site terms",
    file: "site-commits.ts",
    find: "if (log.term(storedIndex) !== core.term) return;\n  tell(",
    replace: "if (log.term(storedIndex) === core.term) tell(",
  },
  {
    name: "a read index is the leader's commit index",
    scope: "two sites",
    file: "sites.ts",
    find: "Math.max(core.log.commitIndex, core.site?.toldIndex ?? 0)",
    replace: "core.log.commitIndex",
  },
  {
    name: "a follower reads without the terms of its neighbours",
    scope: "follower's site",
    file: "site-reads.ts",
    find: "it === id || confirmed.has(it)",
    replace: "siteOf(core, id).includes(it)",
  },
  {
    name: "a leader permits a read without the terms of its neighbours",
    scope: "leader's site",
    file: "site-reads.ts",
    find: "core.quorum.siteIndex(core.id, leader.readRoundOf)",
    replace: "leader.reads.newest",
  },
];
