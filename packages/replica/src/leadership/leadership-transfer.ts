import {
  type Encodable,
  type ITransferLeadershipRequest,
  type ITransferLeadershipResponse,
  MeridianError,
} from "@meridian/wire";
import { type Clock, every, sleep } from "@meridian/serving";
import { shell } from "@meridian/tree";
import type { RaftMembership } from "../membership/membership.ts";
import type { Replica } from "../replica.ts";

/** Time after which a transfer is aborted, and the group continues as before. */
const transferMaxMs = 10_000;
/** Maximum time that a stopping member waits for its successor, and then for its writes. */
const handOverMaxMs = 2_000;
/**
 * Time for the callers in its region to learn that a member stops, and for their calls to arrive.
 */
const noticeMs = 100;
const pollMs = 20;

/** Performs planned leadership transfers at an operator's request. */
export class LeadershipTransfer {
  readonly #replica: Replica;
  readonly #membership: RaftMembership;
  readonly #node: string;
  readonly #clock: Clock;
  #stopped = false;

  constructor(
    replica: Replica,
    membership: RaftMembership,
    options: { readonly place: { readonly node: string }; readonly clock: Clock },
  ) {
    this.#replica = replica;
    this.#membership = membership;
    this.#node = options.place.node;
    this.#clock = options.clock;
  }

  /**
   * Transfers leadership to a node, or to the best voter of a region. Resolves when that voter is
   * the leader.
   * @throws {MeridianError} NOT_LEADER (with the leader as the hint), BAD_ARGUMENTS or DEADLINE.
   */
  async transfer(
    request: ITransferLeadershipRequest,
  ): Promise<Encodable<ITransferLeadershipResponse>> {
    const { soft, isLeader } = this.#replica;
    if (!isLeader) {
      const message = `${this.#node} is not the leader; the leader is ${soft.leader ?? "unknown"}`;
      throw new MeridianError("NOT_LEADER", message, { hint: soft.leader ?? "" });
    }
    if (request.region !== "" && this.#regionOf(this.#node) === request.region) {
      return { leader: this.#node, region: request.region, pauseMs: 0 };
    }
    const target = this.#target(request);
    if (target === this.#node) return this.#answer(target, 0);
    const startedAtMs = this.#clock.nowMs();
    const begun = this.#replica.transferLeadership(target);
    if (begun === "held") {
      const message = `leadership is held by a site that does not include ${target}`;
      const { cluster } = this.#replica.tree;
      const advice = shell`release it first (meridian global release --cluster ${cluster})`;
      throw new MeridianError("CHANGE_REFUSED", `${message}: ${advice}`, { hint: begun });
    }
    if (begun !== "started") {
      throw new MeridianError("BAD_ARGUMENTS", `cannot transfer leadership to ${target}: ${begun}`);
    }
    const leader = await this.#nextLeader(startedAtMs, transferMaxMs, this.#retryOf(request));
    if (leader === undefined) {
      throw new MeridianError("DEADLINE", `${target} did not take over within ${transferMaxMs} ms`);
    }
    return this.#answer(leader, Math.ceil(this.#clock.nowMs() - startedAtMs));
  }

  /**
   * Transfers leadership before this member stops, preferably to a voter in the same region. The
   * members in `leaving` are also stopping, and those in `lastResort` come after all others.
   * Resolves when another member is the leader, or when none can take over soon, with whether a
   * transfer began.
   */
  async handOver(leaving: readonly string[], lastResort: readonly string[]): Promise<boolean> {
    if (!this.#replica.isLeader) return false;
    const { configuration, progress } = this.#replica.status();
    const region = this.#regionOf(this.#node);
    const successors = configuration.groups
      .flatMap(({ voters }) => voters)
      .filter((voter) => progress.get(voter)?.active === true && voter !== this.#node)
      .filter((voter) => !configuration.witnesses.includes(voter) && !leaving.includes(voter));
    const rank = (voter: string): number => {
      const place = (lastResort.includes(voter) ? 0 : 2) + Number(this.#regionOf(voter) === region);
      return place * 2 ** 51 + (progress.get(voter)?.match ?? 0);
    };
    successors.sort((a, b) => rank(b) - rank(a));
    const isStarted = successors.some((voter) => {
      return this.#replica.transferLeadership(voter) === "started";
    });
    if (isStarted) await this.#nextLeader(this.#clock.nowMs(), handOverMaxMs);
    return isStarted;
  }

  /** Sends the callers of a member that is about to stop away, and finishes their writes. */
  async drain(): Promise<void> {
    if (!this.#membership.retire() && this.#replica.unrepeatable.length === 0) return;
    await sleep(this.#clock, noticeMs);
    const writes = this.#replica.unrepeatable;
    const untilMs = this.#clock.nowMs() + handOverMaxMs;
    // oxlint-disable-next-line no-await-in-loop -- this polls
    do await sleep(this.#clock, pollMs);
    while (writes.some(({ settled }) => !settled) && this.#clock.nowMs() < untilMs);
  }

  /** Rejects the calls that are waiting for a transfer. */
  stop(): void {
    this.#stopped = true;
  }

  /**
   * The core gives a transfer up after an election timeout, which is too short for a voter that is
   * still starting. Returns a check that begins the transfer again once the target has caught up.
   * It does so only once, because writes wait during a transfer.
   */
  #retryOf(request: ITransferLeadershipRequest): () => void {
    const { commitIndex } = this.#replica.status();
    let isRepeated = false;
    return () => {
      const { transferTo, progress } = this.#replica.status();
      if (isRepeated || transferTo !== undefined) return;
      const [target] = this.#candidates(request);
      if (target === undefined) return;
      const known = progress.get(target);
      if (known?.active !== true || known.match < commitIndex) return;
      isRepeated = this.#replica.transferLeadership(target) === "started";
    };
  }

  #target(request: ITransferLeadershipRequest): string {
    const [best] = this.#candidates(request);
    if (best !== undefined) return best;
    const wanted = request.node === "" ? `region ${request.region}` : request.node;
    const message = `${wanted} has no voter that can become the leader of this cluster`;
    throw new MeridianError("BAD_ARGUMENTS", message);
  }

  /** The voters that a request names, the best first. */
  #candidates({ node, region }: ITransferLeadershipRequest): readonly string[] {
    const { configuration, progress } = this.#replica.status();
    const voters = configuration.groups
      .flatMap((group) => group.voters)
      .filter((voter) => !configuration.witnesses.includes(voter))
      .filter((voter) => (node === "" ? this.#regionOf(voter) === region : voter === node));
    // Prefer a voter that was heard from recently, and among those the one with the longest log.
    const rank = (voter: string): number => {
      const known = progress.get(voter);
      if (voter === this.#node) return Infinity;
      return known?.active === true ? known.match : -1;
    };
    return voters.sort((a, b) => rank(b) - rank(a));
  }

  #regionOf(node: string): string | undefined {
    return this.#membership.topology.find((known) => known.node === node)?.region;
  }

  #answer(leader: string, pauseMs: number): Encodable<ITransferLeadershipResponse> {
    return { leader, region: this.#regionOf(leader) ?? "", pauseMs };
  }

  #nextLeader(
    startedAtMs: number,
    maxMs: number,
    onWait?: () => void,
  ): Promise<string | undefined> {
    return new Promise((resolve) => {
      const cancel = every(this.#clock, pollMs, () => {
        const { leader } = this.#replica.soft;
        const other = leader !== undefined && leader !== this.#node;
        const late = this.#clock.nowMs() - startedAtMs > maxMs;
        if (!other && !late && !this.#stopped) return onWait?.();
        cancel();
        resolve(other ? leader : undefined);
      });
    });
  }
}
