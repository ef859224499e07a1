import { isJoint } from "../configuration/configuration.ts";
import type { Core, Leader } from "../core.ts";
import type { NodeId } from "../log/entry.ts";
import { SiteState } from "./site-state.ts";

/** Leases after which a subscription is renewed. It outlasts the loss of one renewal. */
const renewalLeases = 4;
const subscriptionLeases = 3 * renewalLeases;

/** The voters of a member's site, with the member itself. A learner has none. */
export function siteOf({ configuration }: Core, member: NodeId): readonly NodeId[] {
  return configuration.groups.find(({ voters }) => voters.includes(member))?.voters ?? [];
}

/**
 * The index that covers every write that any member may have acknowledged. That is more than the
 * leader's commit index, since a follower with a permit can commit first.
 */
export function acknowledgedIndex(core: Core): number {
  return Math.max(core.log.commitIndex, core.site?.toldIndex ?? 0);
}

/**
 * Whether a leader gives permits. During a change of members, a follower might count with other
 * voters than the leader. With a lease, the leader's own reads would have to wait for commits.
 */
export function givesPermits(core: Core, leader: Leader): boolean {
  const { configuration, configurations, log } = core;
  if (!leader.committedInTerm || core.lease !== undefined || core.isWitness) return false;
  return configurations.newestIndex <= log.commitIndex && !isJoint(configuration);
}

/** Asks the leader and the neighbours for news of their disks, if that saves this member time. */
export function subscribe(core: Core): void {
  const { id, term, leader, now, quorum } = core;
  if (leader === undefined || core.isWitness || core.lease !== undefined) return;
  const sinceTicks = now - (core.site?.subscribedTick ?? -Infinity);
  if (sinceTicks < renewalLeases * core.timing.leaseTicks) return;
  const own = siteOf(core, id);
  const leading = siteOf(core, leader);
  if (own === leading || quorum.reached((voter) => leading.includes(voter))) return;
  if (!quorum.reached((voter) => own.includes(voter) || leading.includes(voter))) return;
  (core.site ??= new SiteState()).subscribedTick = now;
  for (const to of [leader, ...own])
    if (to !== id) core.send({ type: "subscribe", from: id, to, term });
}

/** Records a subscription. */
export function onSubscribe(core: Core, from: NodeId): void {
  if (core.voters.has(from)) (core.site ??= new SiteState()).subscribers.set(from, core.now);
}

/** Ends the subscriptions that were not renewed. */
export function expireSubscriptions({ now, timing }: Core, site: SiteState): void {
  const oldest = now - subscriptionLeases * timing.leaseTicks;
  for (const [voter, tick] of site.subscribers) if (tick < oldest) site.subscribers.delete(voter);
  if (site.subscribedTick < oldest) site.subscribedTick = -Infinity;
}

/**
 * Whether a follower counts with the voters that the leader had when it named `index`. A later
 * configuration may have other voters in the leader's site.
 */
export function sharesVoters({ configurations, log }: Core, index: number): boolean {
  return configurations.newestIndex <= index && !configurations.isForced(log.commitIndex);
}
