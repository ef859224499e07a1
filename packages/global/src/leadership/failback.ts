import type { GroupMember, Replica } from "@meridian/replica";
import { type Clock, every, type Log } from "@meridian/serving";

const lookPeriodMs = 250;
/** A voter is current if it has what was committed this many looks ago. */
const lagLooks = 4;
/** The dwell time grows up to this factor, and resets once the primary has led for that long. */
const penaltyMax = 16;

/**
 * Returns the lead to the primary voter group once a majority of it has been current, without a
 * break, for the dwell time. Each time that the primary loses the lead again, the dwell doubles.
 * A voter with a poor disk or slow links does not count, since it would hand the lead back.
 */
export class Failback {
  readonly stop: () => void;
  readonly #replica: Replica;
  readonly #health: GroupMember["health"];
  readonly #dwellMs: number;
  readonly #log: Log;
  /** The commit indexes at the last looks, oldest first. */
  #commits: readonly number[] = [];
  /** Since when each voter of the primary has been current. */
  #currentSinceMs: ReadonlyMap<string, number> = new Map();
  /** Every member counts the primary's returns, because any may be the next leader. */
  #penalty = 1;
  #isAway = false;
  #returnedAtMs = -Infinity;

  constructor(member: GroupMember, dwellMs: number, { clock, log }: { clock: Clock; log: Log }) {
    this.#replica = member.replica;
    this.#health = member.health;
    this.#dwellMs = dwellMs;
    this.#log = log;
    this.stop = every(clock, lookPeriodMs, () => this.#look(clock.nowMs()));
  }

  #look(nowMs: number): void {
    const { configuration, soft, isLeader } = this.#replica;
    const { groups, witnesses, heldBy } = configuration;
    const primary = groups.find(({ name }) => name === "primary") ?? groups[0];
    const voters = primary?.voters.filter((voter) => !witnesses.includes(voter)) ?? [];
    if (soft.leader !== undefined) this.#noteLeader(!voters.includes(soft.leader), nowMs);
    const current = isLeader && this.#isAway && heldBy === undefined ? this.#current(voters) : [];
    const before = this.#currentSinceMs;
    this.#currentSinceMs = new Map(current.map((voter) => [voter, before.get(voter) ?? nowMs]));
    const dwellMs = this.#dwellMs * this.#penalty;
    const steady = current.filter((voter) => nowMs - (before.get(voter) ?? nowMs) >= dwellMs);
    const [to] = steady;
    if (to === undefined || 2 * steady.length <= voters.length) return;
    this.#currentSinceMs = new Map();
    const outcome = this.#replica.transferLeadership(to);
    this.#log.info({ to, dwellMs, outcome }, "returning leadership to the primary");
  }

  #noteLeader(isAway: boolean, nowMs: number): void {
    if (isAway === this.#isAway) return;
    this.#isAway = isAway;
    const isRecent = nowMs - this.#returnedAtMs < penaltyMax * this.#dwellMs;
    if (isAway) this.#penalty = isRecent ? Math.min(penaltyMax, 2 * this.#penalty) : 1;
    else this.#returnedAtMs = nowMs;
  }

  #current(voters: readonly string[]): readonly string[] {
    const { progress, commitIndex } = this.#replica.status();
    this.#commits = [...this.#commits.slice(-lagLooks), commitIndex];
    const { poorLeaders, site } = this.#health;
    return voters.filter((voter) => {
      if (poorLeaders.includes(voter)) return false;
      const known = progress.get(voter);
      return (
        known?.active === true && site.isSound(voter) && known.match >= (this.#commits[0] ?? 0)
      );
    });
  }
}
