import { compareVectors } from "@meridian/merge";
import type { IChildren, IChildrenResult, INode } from "@meridian/wire";
import type { ZonePolicy } from "@meridian/zones";
import { type DraftRequest, draftRequest } from "../operations/request.ts";
import type { Answer } from "../operations/result.ts";
import { withState } from "./merged-vote.ts";
import {
  answerOf,
  electedVote,
  firstVotes,
  type Outcome,
  type Quorum,
  vectorOf,
} from "./quorum-read.ts";
import type { Vote } from "./vote.ts";

/** The regions that take part in a quorum read. */
export interface Electorate extends Quorum {
  readonly policy: ZonePolicy;
  /** Sends a request to each region. The returned promises never reject. */
  readonly ask: (draft: () => DraftRequest) => readonly Promise<Outcome>[];
}

/** Maximum number of concurrent reads for children on which the regions disagree. */
const atOnceMax = 64;

/**
 * Reads a node, its existence or its children from a majority of regions. In eventual zones the
 * result is obtained by merging their states.
 * @throws {MeridianError} NO_NODE if the node does not exist; the most common error when no
 * majority responds.
 */
export async function readQuorum(
  draft: () => DraftRequest,
  electorate: Electorate,
): Promise<Answer> {
  const { policy } = electorate;
  const { exists, children } = draft();
  if (policy.consistency === "eventual") {
    if (exists !== undefined) return await readExistence(exists.path, electorate);
    if (children !== undefined) return await readChildren(children, electorate);
  }
  return answerOf(await voteOn(draft, electorate), policy);
}

async function voteOn(draft: () => DraftRequest, electorate: Electorate): Promise<Vote> {
  const { ask, policy } = electorate;
  const outcomes = ask(() => withState(draft(), policy));
  return electedVote(await firstVotes(outcomes, electorate), policy);
}

function nodeAt(path: string): DraftRequest {
  return { ...draftRequest(), get: { path, withState: true } };
}

/**
 * Checks whether a node exists. The merge state is returned only with the data, so the whole node
 * is read.
 */
async function readExistence(path: string, electorate: Electorate): Promise<Answer> {
  const vote = await voteOn(() => nodeAt(path), electorate);
  const stat = vote.error === undefined ? vote.response.node?.stat : undefined;
  const response = { ...vote.response, error: undefined, node: undefined, exists: { stat } };
  return answerOf({ ...vote, error: undefined, response }, electorate.policy);
}

async function readChildren(asked: IChildren, electorate: Electorate): Promise<Answer> {
  const { path } = asked;
  const { ask, policy } = electorate;
  const listing = (): DraftRequest => {
    return { ...draftRequest(), children: { ...asked, withStats: true } };
  };
  const [parent, votes] = await Promise.all([
    voteOn(() => nodeAt(path), electorate),
    firstVotes(ask(listing), electorate),
  ]);
  const { response } = answerOf(parent, policy);
  const { agreed, disputed, more } = compareLists(votes);
  const below = path === "/" ? "/" : `${path}/`;
  const isNamesOnly = !asked.withStats && !asked.withData;
  const found = agreed.map((child) => {
    return isNamesOnly && child.withheld ? { ...child, stat: undefined, withheld: 0 } : child;
  });
  for (let place = 0; place < disputed.length; place += atOnceMax) {
    const names = disputed.slice(place, place + atOnceMax);
    const reads = names.map((name) => voteOn(() => nodeAt(below + name), electorate));
    for (const [at, { error, response: child }] of (await Promise.all(reads)).entries()) {
      const { node } = child;
      if (error === undefined && node !== undefined) found.push({ ...node, path: names[at] ?? "" });
    }
  }
  const children: IChildrenResult = {
    children: found.sort((a, b) => (a.path < b.path ? -1 : 1)),
    names: [],
    stat: response.node?.stat,
    more,
  };
  return answerOf({ ...parent, response: { ...response, node: undefined, children } }, policy);
}

/** Splits the regions' lists into the common names and those that must be read individually. */
function compareLists(votes: readonly Vote[]): {
  readonly agreed: readonly INode[];
  readonly disputed: readonly string[];
  readonly more: boolean;
} {
  const lists = votes.flatMap(({ response: { children } }) => (children ? [children] : []));
  // A page says nothing about the names that sort after its last entry.
  const ends = lists.flatMap(({ more, children }) => (more ? [children.at(-1)?.path ?? ""] : []));
  const end = ends.length === 0 ? undefined : ends.reduce((a, b) => (a < b ? a : b));
  const known = new Map<string, INode[]>();
  for (const child of lists.flatMap(({ children }) => children)) {
    if (end === undefined || child.path <= end) {
      known.getOrInsert(child.path, []).push(child);
    }
  }
  const agreed: INode[] = [];
  const disputed: string[] = [];
  for (const [name, [first, ...others]] of known) {
    const isAgreed =
      others.length === votes.length - 1 && others.every((one) => isSame(first, one));
    if (isAgreed && first !== undefined) agreed.push(first);
    else disputed.push(name);
  }
  return { agreed, disputed, more: end !== undefined };
}

function isSame(a: INode | undefined, b: INode): boolean {
  if (b.withheld) return a?.withheld === b.withheld;
  const first = a?.stat;
  const second = b.stat;
  if (first === undefined || second === undefined) return false;
  const { origin, mtimeMs } = first;
  if (origin !== second.origin || mtimeMs !== second.mtimeMs) return false;
  return compareVectors(vectorOf(first), vectorOf(second)) === "equal";
}
