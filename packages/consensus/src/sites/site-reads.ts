import type { Core, Leader } from "../core.ts";
import type { NodeId } from "../log/entry.ts";
import type { MessageOf } from "../messages/message-of.ts";
import type { ReadRequest } from "../reads/reads.ts";
import { SiteState } from "./site-state.ts";
import { acknowledgedIndex, givesPermits, sharesVoters, siteOf } from "./sites.ts";

/** On a follower: has the neighbours confirm the term, while a read travels to the leader. */
export function askNeighbours(core: Core, site: SiteState, context: number): void {
  const { id, term } = core;
  if (site.subscribedTick === -Infinity) return;
  site.reads.set(context, { confirmed: new Set(), index: undefined });
  for (const to of siteOf(core, id))
    if (to !== id) core.send({ type: "confirm", from: id, to, term, context });
}

/**
 * On the leader: permits a read without heartbeats, if the leader and the sender are a quorum. The
 * request shows that the sender had this term after the read began. Returns whether it did.
 */
export function permitAtOnce(core: Core, leader: Leader, request: ReadRequest): boolean {
  if (!givesPermits(core, leader)) return false;
  if (!core.quorum.reached((voter) => voter === core.id || voter === request.from)) return false;
  return permit(core, request, acknowledgedIndex(core));
}

/**
 * On the leader: permits the reads of the rounds that its own site has confirmed. They stay in
 * their rounds, so that a subscriber without a majority of its site gets the usual answer.
 */
export function permitReads(core: Core, leader: Leader, site: SiteState): void {
  if (!leader.reads.pending || site.subscribers.size === 0 || !givesPermits(core, leader)) return;
  const confirmed = core.quorum.siteIndex(core.id, leader.readRoundOf);
  for (const { number, index, requests } of leader.reads.rounds) {
    if (number <= site.readRound || number > confirmed || !sharesVoters(core, index)) continue;
    site.readRound = number;
    for (const request of requests) permit(core, request, index);
  }
}

/** Handles a message of this term about a read by two sites. */
export function onSiteRead(
  core: Core,
  message: MessageOf<"confirm" | "confirm-answer" | "read-permit">,
): void {
  const { id, term, role } = core;
  const { from, context } = message;
  if (message.type === "confirm")
    return core.send({ type: "confirm-answer", from: id, to: from, term, context });
  if (role.kind !== "follower" || !role.reads.has(context)) return;
  // The leader may remember a subscription from before this member's restart.
  const { reads } = (core.site ??= new SiteState());
  const read = reads.get(context) ?? { confirmed: new Set(), index: undefined };
  reads.set(context, read);
  if (message.type !== "read-permit") read.confirmed.add(from);
  else if (from === role.leader) read.index ??= message.index;
}

/**
 * On a follower: completes the reads that both sites have confirmed. Each waits here for the commit
 * of its index, which a later leader's log may never reach.
 */
export function completeSiteReads(core: Core, site: SiteState): void {
  const { id, role, log } = core;
  if (site.reads.size === 0) return;
  if (role.kind !== "follower" || role.leader === undefined) return site.reads.clear();
  const leading = siteOf(core, role.leader);
  for (const [context, { confirmed, index }] of site.reads) {
    if (index !== undefined && index <= log.commitIndex && sharesVoters(core, index)) {
      const hasTerm = (it: NodeId): boolean => it === id || confirmed.has(it);
      const isConfirmed = core.quorum.reached((it) => hasTerm(it) || leading.includes(it));
      if (isConfirmed && role.reads.take(context)) core.reads.push({ context, index });
    }
    if (!role.reads.has(context)) site.reads.delete(context);
  }
}

function permit(core: Core, { from: to, context }: ReadRequest, index: number): boolean {
  if (to === undefined || core.site?.subscribers.has(to) !== true) return false;
  core.send({ type: "read-permit", from: core.id, to, term: core.term, context, index });
  return true;
}
