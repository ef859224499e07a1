import type { Tree } from "@meridian/tree";
import {
  Consistency,
  type Encodable,
  type IPosition,
  type IRequest,
  type IResponse,
  isKnownAge,
} from "@meridian/wire";
import type { ServingNode } from "../serving-node.ts";
import { awaitsFirstCopy } from "./missing-copy.ts";
import { leftToMirrors } from "./template-children.ts";
import type { Refusal } from "../refusal.ts";
import { pathOf, type Serve } from "./open-read.ts";

const stalenessMaxMs = 2 ** 32 - 1;

const none: readonly never[] = [];

/** Adds to a read's answer where it was served, at which positions, and how stale it is. */
export function responseOf(
  { tree, place }: ServingNode,
  request: IRequest,
  path: string,
  plan: Serve,
  ageMs: number,
  answer: Encodable<IResponse>,
): Encodable<IResponse> {
  const foreign = plan.ageOf !== place.cluster;
  // List the fields explicitly, because an object spread would dominate the cost of the read.
  const { error, node, exists, children, provisional, access, count, state, reads } = answer;
  return {
    id: request.id,
    error,
    index: tree.appliedIndex,
    positions: foreign || plan.eventual ? positionsOf(tree, plan) : none,
    consistency: plan.delivered,
    stalenessMs: Math.min(Math.ceil(ageMs), stalenessMaxMs),
    provisional,
    state,
    fence: foreign && plan.barrier ? tree.holding.zones.fenceAt(path) : tree.fenceAt(path),
    node,
    exists,
    children,
    access,
    count,
    reads,
  };
}

/**
 * Upper bound on the age of a response's data. All regions write to eventual zones, so a response
 * from such a zone is as old as the stalest region's data.
 */
export function ageOfAnswer(
  member: ServingNode,
  { barrier, eventual, ageOf }: Serve,
  path: string,
): number {
  const { tree, place } = member;
  const ageMs = barrier ? 0 : member.ageMs(ageOf, path);
  if (!eventual) return ageMs;
  const others = tree.regions.filter((region) => region !== place.cluster);
  return Math.max(ageMs, ...others.map((region) => member.ageMs(region)));
}

/** The age of the oldest part of a list or a multi read. */
export function ageOfList(member: ServingNode, plan: Serve, request: IRequest): number {
  let ageMs = ageOfAnswer(member, plan, pathOf(request));
  for (const { path } of request.multiRead?.parts ?? none)
    ageMs = Math.max(ageMs, ageOfAnswer(member, plan, path));
  if (plan.delivered === Consistency.STRICT) return ageMs;
  for (const { cluster, path } of leftToMirrors(member.tree, request))
    ageMs = Math.max(ageMs, member.ageMs(cluster, path));
  return ageMs;
}

/** Returns a refusal if this node's data is missing, or staler than the request allows. */
export function refuseStale(
  member: ServingNode,
  request: IRequest,
  { ageOf }: Serve,
  ageMs: number,
): Refusal | undefined {
  const { maxStalenessMs } = request;
  const { tree, place, holdsState = true } = member;
  if (!holdsState || (ageOf !== place.cluster && lacksCopy(tree, ageOf, request))) {
    const message = `${place.node} does not have the data of ${ageOf} yet`;
    return { code: "STALE", message, hint: ageOf };
  }
  if (maxStalenessMs === 0 || ageMs <= maxStalenessMs) return undefined;
  const found = isKnownAge(ageMs) ? `${Math.ceil(ageMs)} ms old` : "of unknown age";
  const asked = `the read requires data at most ${maxStalenessMs} ms old`;
  return {
    code: "STALE",
    message: `${asked}, but the data on ${place.node} is ${found}`,
    hint: ageOf,
  };
}

/** Whether a mirror has no copy of an owner, or may be awaiting its first copy of a zone. */
function lacksCopy(tree: Tree, owner: string, request: IRequest): boolean {
  const cursor = tree.cursors().get(owner);
  if (cursor === undefined || !tree.handovers.awaitsCopy(cursor)) return cursor === undefined;
  return (request.multiRead?.parts ?? [{ path: pathOf(request) }]).some(({ path }) => {
    return awaitsFirstCopy(tree, path);
  });
}

function positionsOf(tree: Tree, plan: Serve): readonly IPosition[] {
  if (plan.eventual) return [...tree.cursors().values()];
  const cursor = tree.cursors().get(plan.ageOf);
  return cursor === undefined ? [] : [cursor];
}
