import { membersOf, type NodeId, Quorum } from "@meridian/consensus";
import type { AlarmKind, Clock, Log } from "@meridian/serving";
import type { Storage } from "@meridian/storage";
import type { LivenessAnswer } from "@meridian/transport";
import { UnreadableValueError } from "@meridian/tree";
import type { IDigestRound, IRoundDigest } from "@meridian/wire";
import type { Replica } from "../replica.ts";
import { yieldTurn } from "../snapshots/pacing.ts";
import { roundMs, Rounds, roundsMax } from "./rounds.ts";
import { lossMark, type Verdict, verdicts } from "./verdict.ts";

/** The dependencies of `Comparison`. */
export interface ComparisonOptions {
  readonly witness: boolean;
  readonly storage: Pick<Storage, "member" | "recordFinding" | "values">;
  readonly clock: Clock;
  readonly log: Log;
  /** Called when the member stops serving. Its clients and followers must go elsewhere. */
  readonly onWithheld: () => void;
  /** See `GroupMember`. */
  readonly member: Readonly<Record<"handOver" | "retire", () => Promise<void>>>;
  /** Ends the member, with a `DivergedError` or a `StorageError`. */
  readonly onFailure: (error: Error) => void;
  /** Reports the failure of a replica that has stopped itself. */
  readonly fatal: (error: Error) => void;
}

/** Ends a member whose state differs from the majority's. Its next start rebuilds it. */
export class DivergedError extends Error {
  override readonly name = "DivergedError";

  constructor(index: number) {
    super(`the member's data differed from the majority's at index ${index}`);
  }
}

/** The time in which every unchanged znode is hashed again, and the fewest in a round. */
const renewal = { passMs: 600_000, nodesMin: 256 };
/** How long the warning about a rebuild lasts. A rebuild may be over between two scrapes. */
const warningMs = 600_000;

/**
 * Compares a member's state with the others', and keeps one that differs from being served.
 *
 * Suppose east leads, and its log ends at 70. It asks for the digest at 70, which no member can
 * have passed. Each takes it when it gets there, and repeats it in its reports until east answers
 * with a verdict. A member that misses the request sits the round out.
 */
export class Comparison {
  /** This member's latest digest, until it has a verdict. */
  unjudged: IRoundDigest | undefined;
  readonly #replica: Replica;
  readonly #options: ComparisonOptions;
  readonly #rounds: Rounds;
  readonly #warnsUntilMs: number;
  /** The rounds whose index this member has yet to reach, in order. */
  #awaited: IDigestRound[] = [];
  #verdict: Verdict;
  /** Whether the storage was last told of a dispute, which must outlast a restart. */
  #isDisputeRecorded: boolean;
  /** Whether a member may have copied this one's side during the present dispute. */
  #isCopied: boolean;
  /** Whether the member was rebuilt, and has not agreed with the others since. */
  #isOnProbation: boolean;
  /** Whether the member has seen damage to its memory, and has not agreed with the others since. */
  #isDamaged = false;
  #toldLoss: unknown;
  #wasWithheld = false;
  #isLeaving = false;
  #isHashing = false;
  #isEnding = false;
  #isStopped = false;

  constructor(replica: Replica, options: ComparisonOptions) {
    const nowMs = options.clock.nowMs();
    this.#replica = replica;
    this.#options = options;
    this.#rounds = new Rounds(replica.node, nowMs);
    const { divergedIndex, isDisputed = false, recovering } = options.storage.member;
    this.#verdict = isDisputed && !recovering ? "disputed" : "agreed";
    this.#isDisputeRecorded = isDisputed;
    this.#isCopied = this.isDisputed;
    this.#isOnProbation = divergedIndex !== undefined;
    this.#warnsUntilMs = this.#isOnProbation ? nowMs + warningMs : -Infinity;
    replica.contact.comparison = this;
    replica.listen({
      onApplied: (index) => {
        if (index >= (this.#awaited[0]?.index ?? Infinity)) this.#reach();
      },
      onRestored: () => {
        this.unjudged = undefined;
        this.#isDamaged = false;
      },
      onSweep: () => this.#sweep(),
    });
  }

  /** Whether the member must not serve. In a dispute none does, because each may be wrong. */
  get isWithheld(): boolean {
    return this.#verdict !== "agreed";
  }

  /** Whether this member's state is known to be wrong, so that it must not lead. */
  get isWrong(): boolean {
    return this.#verdict === "wrong" || this.#verdict === "outvoted";
  }

  /** Whether this member's state may be the only right one, so that no snapshot may replace it. */
  get isDisputed(): boolean {
    return this.#verdict === "disputed" || this.#verdict === "unproven";
  }

  /** Notes that this member has begun to send its state to another. */
  onCopy(): void {
    this.#isCopied ||= this.isDisputed;
  }

  get alarm(): AlarmKind | undefined {
    if (this.#verdict !== "agreed") return "data-differs";
    if (this.#toldLoss !== undefined) return "value-lost";
    return this.#options.clock.nowMs() < this.#warnsUntilMs ? "data-rebuilt" : undefined;
  }

  /** On the leader: records a member's digest, and returns it with its verdict if it has one. */
  judge(member: NodeId, digest: IRoundDigest): IRoundDigest | undefined {
    const { configuration } = this.#replica;
    const nowMs = this.#options.clock.nowMs();
    const cluster = { configuration, isCopied: this.#isCopied };
    const verdict = this.#rounds.judge(member, digest, cluster, nowMs);
    return verdict && { ...digest, verdict };
  }

  /** Takes the leader's request or verdict. */
  hear({ digestRound, digest }: Pick<LivenessAnswer, "digestRound" | "digest">): void {
    if (this.#isEnding) return;
    if (digest !== undefined) this.#accept(digest);
    if (digestRound === undefined) return;
    // The log of a new leader may end before the index that its predecessor asked for.
    const earlier = this.#awaited.filter(({ index }) => index < digestRound.index);
    this.#awaited = [...earlier, digestRound].slice(-roundsMax);
    this.#reach();
  }

  /** Ends a member that has failed. If its log needs a lost value, its next start rebuilds it. */
  fail(error: Error): void {
    const { storage, onFailure } = this.#options;
    const { node, configuration, tree } = this.#replica;
    const hasCopies = new Quorum(configuration).reached((it) => it !== node);
    const isLoss =
      error instanceof UnreadableValueError &&
      error.isForCommand &&
      storage.values.loss !== undefined;
    if (!isLoss || !hasCopies) return this.#options.fatal(error);
    this.#heedLoss();
    this.#verdict = "wrong";
    storage.recordFinding({ divergedIndex: tree.appliedIndex }).then(
      () => onFailure(new DivergedError(tree.appliedIndex)),
      () => onFailure(error),
    );
  }

  stop(): void {
    this.#isStopped = true;
  }

  #heedLoss(): void {
    const { storage, log } = this.#options;
    const loss = (this.#toldLoss = storage.values.loss);
    if (loss === undefined) return;
    log.error({ error: loss.message }, "a value on the disk is damaged: check the disk");
  }

  #sweep(): void {
    if (this.#options.storage.values.loss !== this.#toldLoss) this.#heedLoss();
    this.#reach();
    // A follower cannot see which members copy the leader.
    this.#isCopied = this.isDisputed && (this.#isCopied || !this.#replica.isLeader);
    if (this.#replica.isLeader && !this.#options.witness) this.#lead();
    if (this.isDisputed !== this.#isDisputeRecorded) this.#recordDispute();
    const { isWithheld } = this;
    if (isWithheld && !this.#wasWithheld) this.#options.onWithheld();
    this.#wasWithheld = isWithheld;
    if (!this.isWrong || this.#isEnding) return;
    // A second copy would differ as the first did, so such a member only votes.
    if (this.#verdict === "outvoted" && !this.#isOnProbation) void this.#end();
    else if (this.#replica.isLeader && !this.#isLeaving) {
      this.#isLeaving = true;
      void this.#options.member.handOver().finally(() => (this.#isLeaving = false));
    }
  }

  #recordDispute(): void {
    const { storage, onFailure } = this.#options;
    const { isDisputed } = this;
    this.#isDisputeRecorded = isDisputed;
    storage.recordFinding({ isDisputed }).catch((error: unknown) => {
      if (!this.#isStopped) onFailure(error as Error);
    });
  }

  #lead(): void {
    const { node, lastIndex, configuration, lacking } = this.#replica;
    if (this.unjudged !== undefined) this.hear({ digest: this.judge(node, this.unjudged) });
    const digestRound = this.#rounds.begin(lastIndex, this.#options.clock.nowMs());
    // Members of different releases need not have the same digest.
    if (digestRound === undefined || lacking().size > 0) return;
    if (membersOf(configuration).length === 1) this.#verdict = "agreed";
    else {
      this.#replica.spread({ digestRound });
      this.hear({ digestRound });
    }
  }

  /** Begins the digest if the tree is at an awaited index, and forgets those that it has passed. */
  #reach(): void {
    if (this.#awaited.length === 0) return;
    const { appliedIndex, isSettled } = this.#replica.tree;
    const reached = this.#awaited.findLast(({ index }) => index <= appliedIndex);
    if (reached === undefined) return;
    this.#awaited = this.#awaited.filter(({ index }) => index > appliedIndex);
    if (this.#options.witness)
      this.unjudged = { ...reached, digest: "", verdict: "", isDamaged: false };
    else if (reached.index === appliedIndex && isSettled && !this.#isHashing)
      void this.#hash(reached);
  }

  async #hash(round: IDigestRound): Promise<void> {
    const { tree } = this.#replica;
    const share = Math.ceil((tree.nodeCount * roundMs) / renewal.passMs);
    const step = tree.beginDigest(Math.max(renewal.nodesMin, share));
    this.#isHashing = true;
    while (tree === this.#replica.tree && !this.#isStopped) {
      const { digest, isDamaged = false } = step() ?? {};
      if (digest !== undefined) {
        const lack = this.#toldLoss === undefined ? "" : lossMark;
        this.#isDamaged ||= isDamaged;
        this.unjudged = {
          ...round,
          digest: digest + lack,
          verdict: "",
          isDamaged: this.#isDamaged,
        };
        break;
      }
      await yieldTurn(this.#options.clock);
    }
    this.#isHashing = false;
  }

  #accept({ index, digest, verdict: given }: IRoundDigest): void {
    // The verdict may be on a tree that has been replaced since. A digest covers its index.
    if (digest !== this.unjudged?.digest) return;
    const verdict = verdicts.find((it) => it === given);
    if (verdict === undefined) return;
    this.unjudged = undefined;
    // A voter that has since come to the leader's side may only have copied the leader's data.
    const standsFirm = this.#verdict === "disputed" && !this.#replica.isLeader && !this.#isDamaged;
    if (standsFirm && verdict !== "agreed" && verdict !== "unproven") return;
    if (verdict === "agreed") this.#isOnProbation = this.#isDamaged = false;
    else if (verdict !== this.#verdict)
      this.#options.log.error({ index, digest, verdict }, "the data differs from another member's");
    this.#verdict = verdict;
  }

  async #end(): Promise<void> {
    const { storage, member, onFailure } = this.#options;
    const { appliedIndex } = this.#replica.tree;
    this.#isEnding = true;
    const cause = await storage
      .recordFinding({ divergedIndex: appliedIndex })
      .then(() => member.retire())
      .then(
        () => new DivergedError(appliedIndex),
        (error: unknown) => error as Error,
      );
    if (!this.#isStopped) onFailure(cause);
  }
}
