import {
  compareStamps,
  concurrentValues,
  type ConflictRule,
  isConflictPolicy,
  isDeleted,
  lineageOf,
  mergeValues,
  type ReplicatedValue,
  shownValue,
} from "@meridian/merge";
import {
  decodeValue,
  type IResponse,
  MeridianError,
  ReplicatedValue as Codec,
} from "@meridian/wire";
import type { ZonePolicy } from "@meridian/zones";
import type { DraftRequest } from "../operations/request.ts";
import type { Vote } from "./vote.ts";

/** A vote with its region's merge state for the node. */
interface StatedVote {
  readonly vote: Vote;
  readonly state: ReplicatedValue;
}

/** Builds the request of a quorum read. In eventual zones it also asks for the merge state. */
export function withState(request: DraftRequest, { consistency }: ZonePolicy): DraftRequest {
  const { get } = request;
  if (get === undefined || consistency !== "eventual") return request;
  return { ...request, get: { ...get, withState: true } };
}

/**
 * Merges the responding regions' values, as every region eventually would. Returns undefined if a
 * region returns no merge state, as for reads other than `get`.
 */
export function mergedVote(votes: readonly Vote[], policy: ZonePolicy): Vote | undefined {
  const { conflict, priority } = policy;
  if (!isConflictPolicy(conflict)) return undefined;
  const stated = votes.flatMap((vote): readonly StatedVote[] => {
    const { state } = vote.response;
    return state.byteLength === 0 ? [] : [{ vote, state: decodeValue(Codec.decode(state)) }];
  });
  // A region in which the node was never written has no state to contribute.
  const isSilent = votes.some(({ error, response }) => {
    return error === undefined && response.state.byteLength === 0;
  });
  const [first, ...others] = stated;
  if (isSilent || first === undefined) return undefined;
  const latest = others.reduce((a, b) => {
    return compareStamps(b.state.latest, a.state.latest) > 0 ? b : a;
  }, first);
  // In this zone the latest write wins, whether it is a value or a deletion.
  if (conflict === "lww") return latest.vote;
  const merged = others.reduce((all, { state }) => mergeValues(all, state), first.state);
  const rule = { conflict, ...(priority !== undefined && { priority }) };
  return isDeleted(rule, merged) ? deleted(stated) : shown(stated, latest, merged, rule);
}

function deleted(stated: readonly StatedVote[]): Vote | undefined {
  const absent = stated.find(({ vote }) => vote.error !== undefined) ?? stated[0];
  if (absent === undefined) return undefined;
  const path = absent.vote.response.node?.path ?? "the znode";
  const error = absent.vote.error ?? new MeridianError("NO_NODE", `${path} was deleted`);
  return { ...absent.vote, error };
}

/** The latest response that contains a node, with its data replaced by the merged value. */
function shown(
  stated: readonly StatedVote[],
  latest: StatedVote,
  merged: ReplicatedValue,
  rule: ConflictRule,
): Vote | undefined {
  const live = [latest, ...stated].find(({ vote }) => vote.response.node !== undefined);
  const node = live?.vote.response.node;
  if (live === undefined || node?.stat === undefined) return undefined;
  const data = shownValue(rule, merged);
  const isListed = rule.conflict === "siblings" || rule.conflict === "application";
  const values = isListed ? concurrentValues(rule, merged) : [];
  const siblings = values.length < 2 ? [] : values.map(siblingOf);
  const vector = [...merged.seen].map(([region, counter]) => ({ region, counter }));
  const stat = { ...node.stat, ...lineageOf(merged), vector, dataLength: data.byteLength };
  const response: IResponse = { ...live.vote.response, node: { ...node, data, stat, siblings } };
  return { ...live.vote, response };
}

function siblingOf({ data, region, ms }: ReplicatedValue["versions"][number]) {
  return { data, region, timeMs: ms };
}
