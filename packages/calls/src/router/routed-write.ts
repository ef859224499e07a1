import type { Position } from "@meridian/client/rules";
import { mayResend, originsOf, ownerOf, writeClusters } from "@meridian/routing";
import { ruleOfRequest } from "@meridian/transport";
import { mayHold } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import { codeOf, isUnavailable, type Reply } from "./forwarder.ts";
import { isConditional } from "./operation.ts";
import { allowanceOf, type Pass } from "./pass.ts";

/**
 * Offers a write to the clusters that may take it, until one does. It never reaches a second
 * cluster after the first may have applied it. If a refusal has `named` the owner, only that is
 * asked.
 * @throws {MeridianError} BAD_ARGUMENTS if the paths belong to several clusters, or if a version
 * could be of another region than the one that compares it.
 */
export async function writeOnce(
  pass: Pass,
  paths: readonly string[],
  named?: string,
): Promise<Reply> {
  const { operation, view, forwarder, signal } = pass;
  const isRepeatable = hasRequestId(pass) || ruleOfRequest(operation.request)?.resend === "freely";
  const sending = { isRead: false, isRepeatable, signal };
  const after = basisOf(pass, paths);
  const open = named === undefined ? [...clustersOf(pass, paths, after)] : [named];
  if (named === undefined && mayBeProvisional(pass)) {
    const home = ownerOf(pass.policy, view.directory);
    const atHome = [...operation.request.after, ...pass.seen.of([home])];
    const request = { ...operation.request, provisional: true, after: atHome };
    const reply = await forwarder.ask(view.directory.region, { ...operation, request }, sending);
    if (codeOf(reply) !== "MOVED" && !isUnavailable(codeOf(reply))) return reply;
    if (!mayResend(allowanceOf(pass))) return reply;
  }
  const direct = { ...operation, request: { ...operation.request, provisional: false, after } };
  for (;;) {
    // oxlint-disable-next-line no-await-in-loop -- a write goes to one cluster at a time
    const reply = await forwarder.ask(open.shift(), direct, sending);
    if (!isUnavailable(codeOf(reply))) return reply;
    if (open.length === 0) return explained(reply, pass);
    if (!mayResend(allowanceOf(pass))) return reply;
  }
}

/** Whether the cluster that takes a write recognizes a repeat of it. */
export function hasRequestId({ operation }: Pick<Pass, "operation">): boolean {
  return (operation.options?.requestId ?? "") !== "";
}

/** What the caller has seen of the eventual zones that it writes to. */
function basisOf({ operation, view, seen }: Pass, paths: readonly string[]): readonly Position[] {
  const { directory } = view;
  const origins = paths.flatMap((path) => {
    const policy = directory.zones.policyOf(path);
    return policy.consistency === "eventual" ? originsOf(policy, directory) : [];
  });
  return origins.length === 0
    ? []
    : [...operation.request.after, ...seen.of([...new Set(origins)])];
}

/** The clusters to offer a write to, in order. There is at least one. */
function clustersOf(
  pass: Pass,
  paths: readonly string[],
  basis: readonly Position[],
): readonly string[] {
  const { operation, policy, path, view } = pass;
  const { directory } = view;
  const owner = ownerOf(policy, directory);
  const policies = paths.map((each) => directory.zones.policyOf(each));
  const foreign = policies.findIndex((each) => ownerOf(each, directory) !== owner);
  if (foreign >= 0) {
    const other = ownerOf(policies[foreign] ?? policy, directory);
    const owners = `${path} belongs to ${owner} and ${paths[foreign]} to ${other}`;
    const message = `all paths of a multi must belong to one cluster, but ${owners}`;
    throw new MeridianError("BAD_ARGUMENTS", message);
  }
  const clusters = writeClusters(policy, directory).filter((cluster) => {
    return policies.every((each) => originsOf(each, directory).includes(cluster));
  });
  if (clusters.length < 2) return [owner];
  if (!hasRequestId(pass)) return isConditional(operation.request) ? [owner] : clusters;
  if (isConditional(operation.request) && basis.length === 0) {
    const message =
      `each region counts its own versions of ${path}, and a write with a request id may go to ` +
      "another: pass the causal token of the read in options.token, or match any version";
    throw new MeridianError("BAD_ARGUMENTS", message);
  }
  // Regions do not share request ids, so every node must choose the same region for one request.
  const named = [operation.request.region, operation.principal.region];
  return [named.find((region) => clusters.includes(region)) ?? clusters.toSorted()[0] ?? owner];
}

/**
 * Whether to ask the nearest region first, which accepts the write if it is cut off from the owner.
 * A provisional write cannot be told from a repeat, nor own an ephemeral node.
 */
function mayBeProvisional(pass: Pass): boolean {
  const { policy, view } = pass;
  if (!policy.isProvisional || policy.consistency !== "strict") return false;
  if (!isBare(pass)) return false;
  const { node, directory } = view;
  const isCutOff = node.isCutOff?.(ownerOf(policy, directory)) === true;
  return mayHold(policy, directory.region) && (node.place.tier === "edge" || isCutOff);
}

/** Whether a write only changes nodes, without a request id or a session. */
function isBare(pass: Pass): boolean {
  const { request, options } = pass.operation;
  const change = request.create ?? request.set ?? request.delete ?? request.multi;
  return change !== undefined && !hasRequestId(pass) && (options?.session ?? "") === "";
}

/** Adds to the refusal for a lost cluster why no other cluster took the write. */
function explained(reply: Reply, pass: Pass): Reply {
  const why = whyNotElsewhere(pass);
  const { error } = reply.response;
  if (why === undefined) return reply;
  const message = `${error?.message}; ${why}`;
  return { ...reply, response: { ...reply.response, error: { ...error, message } } };
}

function whyNotElsewhere(pass: Pass): string | undefined {
  const { policy, operation, view } = pass;
  if (operation.request.sessionCall !== undefined) return undefined;
  if (policy.isProvisional && !isBare(pass)) {
    return (
      "an Add, or a write with a request id or a session, cannot be provisional: repeat it " +
      "later, and send new writes without them"
    );
  }
  if (originsOf(policy, view.directory).length < 2) return undefined;
  if (hasRequestId(pass)) {
    return (
      "one region takes all attempts with a request id: repeat this write unchanged, and name a " +
      "working region in options.region of new writes"
    );
  }
  if (!isConditional(operation.request)) return undefined;
  return "a write with a version stays in its region: read the znode in another, and write there";
}
