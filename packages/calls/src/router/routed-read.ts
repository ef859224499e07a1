import {
  type Outcome,
  outdatedTable,
  passedOn,
  type Position,
  PositionMap,
  readQuorum,
} from "@meridian/client/rules";
import {
  localSteps,
  originsOf,
  ownerOf,
  quorumOf,
  type ReadConsistency,
  readSteps,
  settlingMsMax,
  type Step,
  type Trail,
  withChildOrigins,
} from "@meridian/routing";
import type { ZonePolicy } from "@meridian/tree";
import { Consistency, ExecuteResponse, type IRequest, MeridianError } from "@meridian/wire";
import { codeOf, cover, isUnavailable, type Reply } from "./forwarder.ts";
import { awaitPending } from "./marked-read.ts";
import type { Hop } from "./node-view.ts";
import { levelNumbers, levelOf } from "./operation.ts";
import { type Pass, stepAfterMove } from "./pass.ts";

/** Maximum wait for any step but the last, whose data is fresher. */
const stepMsMax = 2_000;

/**
 * Reads from the first place that can provide the requested level: this node, and then the steps
 * of the SDK's rule. With `isSync`, only the owner is asked.
 * @throws {MeridianError} UNSUPPORTED for a level that the zone does not have.
 */
export async function readOnce(pass: Pass, isSync: boolean): Promise<Reply> {
  const { operation, policy, view, path } = pass;
  const level = levelOf(operation.request.consistency, policy);
  if (isSync) {
    const consistency = policy.consistency === "eventual" ? "regional" : "strict";
    return await readAlong([{ cluster: ownerOf(policy, view.directory), consistency }], pass);
  }
  const only = policy.isProvisional ? await awaitPending(pass, level) : undefined;
  const { marks } = pass;
  const isOutdated = !marks.isEmpty && marks.outdates(policy, view.node.tree.zones().version);
  if (only !== undefined) {
    if (isOutdated) throw outdatedTable(path);
    return await readAlong([{ cluster: only, consistency: "regional" }], pass);
  }
  if (isOutdated && level !== "strict") return await readAtOwner(pass);
  return await (level === "quorum" ? readMajority(pass) : readNearest(pass, level));
}

/** Asks the owner under an outdated zone table. It names its successor if it has one. */
async function readAtOwner(pass: Pass): Promise<Reply> {
  const { policy, view, path, forwarder } = pass;
  const cluster = ownerOf(policy, view.directory);
  const reply = await readAlong([{ cluster, consistency: "strict" }], pass);
  const { error } = reply.response;
  const code = codeOf(reply);
  if (error === undefined || !(isUnavailable(code) || code === "DEADLINE")) return reply;
  return forwarder.refused(outdatedTable(path, MeridianError.fromWire(error)));
}

function readNearest(pass: Pass, level: Exclude<ReadConsistency, "quorum">): Promise<Reply> {
  const { operation, policy, view, path } = pass;
  const isBounded = operation.request.maxStalenessMs > 0;
  const steps = readSteps(policy, level, view.directory, isBounded);
  const here = view.serves(path, level) ? [{ cluster: undefined, consistency: level }] : [];
  const hops = [...here, ...ownLeader(steps, pass, level), ...view.hopsOf(steps)];
  const isEdgeSecond = steps[1]?.destination.kind === "edges" && view.node.place.tier === "edge";
  if (isEdgeSecond && here.length > 0) hops.unshift(...hops.splice(1, 1));
  const isLocal = policy.isReadLocally === true && level === "strict" && !pass.needsOwner;
  return readAlong(isLocal ? [...localHops(pass), ...hops] : hops, pass);
}

/** The strict read in this node's region, if that may serve it. */
function localHops({ policy, view }: Pass): readonly Hop[] {
  const { region } = view.directory;
  const cluster = view.isMemberOf(region) ? undefined : region;
  // A member of the owner is as near as any mirror outside its region.
  if (view.node.place.tier === "global" && region !== view.node.place.region) return [];
  return localSteps(policy, view.directory).map((step) => ({ ...step, cluster }));
}

/** The strict read in this node's cluster with which the rule follows a weaker one, if it does. */
function ownLeader(steps: readonly Step[], { view }: Pass, level: string): readonly Hop[] {
  const isAsked = steps.some(({ destination, consistency }) => {
    const isOwn = destination.kind === "cluster" && view.isMemberOf(destination.cluster);
    return isOwn && consistency === "strict" && level !== "strict";
  });
  return isAsked ? [{ cluster: undefined, consistency: "strict" }] : [];
}

/** Asks the hops in order. An owner that one of them names, and that is not among them, is next. */
async function readAlong(hops: readonly Hop[], pass: Pass): Promise<Reply> {
  const { operation, policy, forwarder, clock } = pass;
  const after = awaitedBy(pass);
  const open = [...hops];
  let trail: Trail | undefined;
  let failure: Reply | undefined;
  for (let hop = open.shift(); hop !== undefined; hop = open.shift()) {
    const leftMs = operation.deadlineAtMs - clock.nowMs();
    const shareMs =
      open.length === 0 ? leftMs : Math.min(stepMsIn(policy), leftMs / (open.length + 1));
    const request = { ...operation.request, consistency: levelNumbers[hop.consistency] };
    request.acceptsMirror = hop.acceptsMirror === true;
    // oxlint-disable-next-line no-await-in-loop -- each step follows the failure of the last
    const reply = await ask(hop.cluster, request, after, pass, clock.nowMs() + shareMs);
    const code = codeOf(reply);
    if (code === undefined || code === "RESIDENCY_DENIED" || !passedOn.has(code)) return reply;
    // Data that is too old says more than a cluster that does not answer.
    if (failure === undefined || codeOf(failure) !== "STALE") failure = reply;
    if (code !== "MOVED") continue;
    const step = stepAfterMove(reply.response.error, { cluster: hop.cluster ?? "", trail }, pass);
    // The other hops may serve the read. The router waits or gives up only after the last.
    if (step.kind !== "go") continue;
    trail = step.trail;
    if (hops.some(({ cluster }) => cluster === step.cluster)) continue;
    open.unshift({ cluster: step.cluster, consistency: hop.consistency });
  }
  const message = `no known region holds ${pass.path}`;
  return failure ?? forwarder.refused({ code: "REGION_UNAVAILABLE", message });
}

/** The positions of the caller's token that a read must reflect. */
function awaitedBy({ operation, path, policy, view, seen }: Pass): readonly Position[] {
  const origins = [
    ...originsOf(policy, view.directory),
    ...(policy.movedFrom ? [policy.movedFrom] : []),
    ...(policy.isProvisional ? [view.directory.region] : []),
  ];
  const isList = operation.request.children !== undefined;
  return seen.of(isList ? withChildOrigins(origins, path, view.directory) : origins);
}

function stepMsIn({ isReadLocally }: ZonePolicy): number {
  return isReadLocally === true ? settlingMsMax : stepMsMax;
}

/** Asks all regions that hold the zone, and merges the answers of the first majority. */
async function readMajority(pass: Pass): Promise<Reply> {
  const { operation, policy, view, seen } = pass;
  const { request } = operation;
  if ((request.get ?? request.exists ?? request.children) === undefined) {
    throw new MeridianError("UNSUPPORTED", "only Get, Exists and Children have quorum reads");
  }
  const { regions, majority } = quorumOf(policy, view.directory);
  const isShared = policy.consistency === "eventual";
  const given = new PositionMap();
  given.addAll([...seen.list(), ...request.after]);
  const vote = async (cluster: string, draft: IRequest): Promise<Outcome> => {
    // During a partition, the regions may cover the caller's token only collectively.
    const after = isShared ? given.of([cluster]) : given.list();
    const { maxStalenessMs } = request;
    const asked = { ...draft, consistency: Consistency.REGIONAL, maxStalenessMs, after: [] };
    const reply = await ask(cluster, asked, after, pass, operation.deadlineAtMs);
    const { response, servedBy: welcome } = ExecuteResponse.decode(ExecuteResponse.encode(reply));
    const error = response?.error && MeridianError.fromWire(response.error);
    cover(seen, reply);
    return { error, response, stream: { welcome, servedBy: undefined } };
  };
  const { response, stream } = await readQuorum(() => ({ ...request }), {
    policy,
    majority,
    seen: isShared ? given.of(regions) : [],
    ask: (draft) => regions.map((cluster) => vote(cluster, draft())),
  });
  return { response, servedBy: stream.welcome ?? {}, isAudited: false };
}

/** Discards the answer of a mirror whose zone table is older than the caller's token. */
async function ask(
  cluster: string | undefined,
  request: IRequest,
  after: readonly Position[],
  { operation, forwarder, signal, marks, policy, path, view }: Pass,
  deadlineAtMs: number,
): Promise<Reply> {
  const asked = after.length === 0 ? request : { ...request, after: [...request.after, ...after] };
  const sending = { isRead: true, isRepeatable: true, signal };
  const reply = await forwarder.ask(
    cluster,
    { ...operation, request: asked, deadlineAtMs },
    sending,
  );
  if (marks.isEmpty) return reply;
  const { cluster: source, zonesVersion } = reply.servedBy;
  // A refusal that shows no data reports no version.
  if (!marks.outdates(policy, zonesVersion || undefined)) return reply;
  const isOfOwner =
    request.consistency === Consistency.STRICT ||
    (source === ownerOf(policy, view.directory) && cluster !== undefined);
  return isOfOwner || ![undefined, "NO_NODE"].includes(codeOf(reply))
    ? reply
    : forwarder.refused(outdatedTable(path));
}
