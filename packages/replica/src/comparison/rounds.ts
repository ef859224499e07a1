import { membersOf, type NodeId } from "@meridian/consensus";
import type { IDigestRound, IRoundDigest } from "@meridian/wire";
import { type Poll, type Verdict, verdictOn } from "./verdict.ts";

/** Interval between two rounds. */
export const roundMs = 10_000;
/** Number of rounds that stay open to a member that lags. */
export const roundsMax = 6;

interface Round extends IDigestRound {
  readonly begunAtMs: number;
  readonly digests: Map<NodeId, string>;
  readonly damaged: Set<NodeId>;
}

/** The leader's record of its latest rounds of comparison. */
export class Rounds {
  readonly #leader: NodeId;
  #rounds: readonly Round[] = [];
  #dueAtMs: number;

  constructor(leader: NodeId, nowMs: number) {
    this.#leader = leader;
    this.#dueAtMs = nowMs + roundMs;
  }

  /** Begins a round at an index, if one is due. */
  begin(index: number, nowMs: number): IDigestRound | undefined {
    if (nowMs < this.#dueAtMs) return undefined;
    this.#dueAtMs = nowMs + roundMs;
    const number = (this.#rounds.at(-1)?.number ?? 0) + 1;
    const round: Round = {
      number,
      index,
      begunAtMs: nowMs,
      digests: new Map(),
      damaged: new Set(),
    };
    this.#rounds = [...this.#rounds, round].slice(-roundsMax);
    return { number, index };
  }

  /** Records a member's digest, and returns its verdict if the round has one yet. */
  judge(
    member: NodeId,
    { number, index, digest, isDamaged }: IRoundDigest,
    { configuration, isCopied }: Pick<Poll, "configuration" | "isCopied">,
    nowMs: number,
  ): Verdict | undefined {
    const round = this.#rounds.find((it) => it.number === number && it.index === index);
    if (round === undefined) return undefined;
    const digests = round.digests.set(member, digest);
    if (isDamaged) round.damaged.add(member);
    const isWhole = membersOf(configuration).every((node) => digests.has(node));
    const isClosed = isWhole || nowMs - round.begunAtMs >= roundMs / 2;
    return verdictOn(member, { ...round, configuration, leader: this.#leader, isClosed, isCopied });
  }
}
