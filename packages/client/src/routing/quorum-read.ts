import { compareStamps, compareVectors, type Stamp, type VersionVector } from "@meridian/merge";
import { Consistency, type IResponse, type IStat, MeridianError } from "@meridian/wire";
import type { ZonePolicy } from "@meridian/zones";
import type { Position } from "../causality/position.ts";
import type { Answer, Source } from "../operations/result.ts";
import { mergedVote } from "./merged-vote.ts";
import type { Vote } from "./vote.ts";

/** One region's response to a read. */
export interface Outcome {
  readonly error: MeridianError | undefined;
  readonly response: IResponse | undefined;
  readonly stream: Source | undefined;
}

/** The responses that a quorum read requires. */
export interface Quorum {
  /** Number of regions that must respond. */
  readonly majority: number;
  /** Positions that the responses must collectively cover. */
  readonly seen: readonly Position[];
}

/**
 * Picks the winning vote. In zones with one owner the newest vote wins; in eventual zones the
 * values are merged by the zone's policy. A response that the node does not exist also counts as a
 * vote.
 */
export function electedVote(votes: readonly Vote[], policy: ZonePolicy): Vote {
  if (policy.consistency !== "eventual") return furthest(votes, policy);
  return mergedVote(votes, policy) ?? newestValue(votes);
}

/**
 * Converts a vote to a result.
 * @throws {MeridianError} NO_NODE if the vote is that the node does not exist.
 */
export function answerOf({ error, response, stream }: Vote, policy: ZonePolicy): Answer {
  if (error !== undefined) throw error;
  const quorum = { ...response, consistency: Consistency.QUORUM };
  return { response: quorum, stream, owner: ownerName(policy, stream) };
}

/**
 * Waits for the first responses that form a quorum.
 * @throws {MeridianError} STALE when the regions are behind what the client has seen; the most
 * common error when no majority responds.
 */
export function firstVotes(
  outcomes: readonly Promise<Outcome>[],
  { majority, seen }: Quorum,
): Promise<readonly Vote[]> {
  return new Promise((resolve, reject) => {
    const votes: Vote[] = [];
    let failures = 0;
    let behind: MeridianError | undefined;
    if (outcomes.length < majority) reject(tooFew(majority, outcomes.length, undefined));
    for (const outcome of outcomes) {
      void outcome.then(({ error, response, stream }) => {
        const counts = error === undefined || error.code === "NO_NODE";
        if (counts && response !== undefined && stream !== undefined) {
          votes.push({ error, response, stream });
        } else failures += 1;
        if (error?.code === "STALE") behind = error;
        if (votes.length >= majority && seen.every((position) => isCovered(position, votes))) {
          resolve([...votes]);
        } else if (outcomes.length - failures < majority) {
          reject(behind ?? tooFew(majority, outcomes.length, error));
        } else if (votes.length + failures === outcomes.length) reject(tooOld(error));
      });
    }
  });
}

function isCovered(position: Position, votes: readonly Vote[]): boolean {
  return votes.some((vote) => {
    const { incarnation, index } = placeIn(vote, position.cluster);
    if (incarnation !== position.incarnation) return incarnation > position.incarnation;
    return index >= position.index;
  });
}

function tooOld(cause: MeridianError | undefined): MeridianError {
  const message = "the reachable regions are behind what this client has read in another region";
  return new MeridianError("STALE", message, cause === undefined ? {} : { cause });
}

function tooFew(majority: number, regions: number, cause?: MeridianError): MeridianError {
  const passes = cause === undefined || cause.retryable || cause.code === "DEADLINE";
  if (!passes) return cause;
  const message =
    `a quorum read requires ${majority} of ${regions} regions, ` + "but fewer are reachable";
  return new MeridianError("REGION_UNAVAILABLE", message, cause === undefined ? {} : { cause });
}

/**
 * Picks the vote of the region whose replica is most up to date. One cluster owns the zone, so that
 * region has the newest value.
 */
function furthest(votes: readonly Vote[], policy: ZonePolicy): Vote {
  return votes.reduce((best, vote) => {
    const a = placeIn(best, ownerName(policy, best.stream));
    const b = placeIn(vote, ownerName(policy, vote.stream));
    return (b.incarnation - a.incarnation || b.index - a.index) > 0 ? vote : best;
  });
}

function placeIn(
  { response, stream }: Vote,
  owner: string,
): { readonly incarnation: number; readonly index: number } {
  const { welcome } = stream;
  if (welcome !== undefined && welcome.cluster === owner) {
    return { incarnation: welcome.incarnation, index: response.index };
  }
  const known = response.positions.find(({ cluster }) => cluster === owner);
  return known ?? { incarnation: 0, index: 0 };
}

/**
 * Picks the newest value in a zone where every region accepts writes. A value that causally follows
 * another wins. Among concurrent values the later stamp wins, then the larger region name, as in
 * the merge rule `lww`. A region without the node may not have received it yet.
 */
function newestValue(votes: readonly Vote[]): Vote {
  return votes.reduce((best, vote) => {
    const a = statOf(best.response);
    const b = statOf(vote.response);
    if (b === undefined) return best;
    if (a === undefined) return vote;
    return isNewer(b, a) ? vote : best;
  });
}

function isNewer(a: IStat, b: IStat): boolean {
  const order = compareVectors(vectorOf(a), vectorOf(b));
  if (order === "after" || order === "before") return order === "after";
  return compareStamps(stampOf(a), stampOf(b)) > 0;
}

/** The version vector of a node. */
export function vectorOf(stat: IStat): VersionVector {
  return new Map(stat.vector.map(({ region, counter }) => [region, counter]));
}

/** Approximates a value's stamp from its Stat, because clients do not receive the stamp itself. */
function stampOf(stat: IStat): Stamp {
  return { ms: stat.mtimeMs, counter: 0, region: stat.origin };
}

function statOf(response: IResponse): IStat | undefined {
  return response.node?.stat ?? response.exists?.stat ?? response.children?.stat;
}

function ownerName(policy: ZonePolicy, stream: Source): string {
  if (policy.consistency === "strict") return policy.home || "global";
  if (policy.consistency === "regional") return policy.home;
  return stream.welcome?.cluster ?? "";
}
