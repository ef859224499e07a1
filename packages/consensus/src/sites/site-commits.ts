import type { Core, Leader } from "../core.ts";
import { invariant } from "../invariant.ts";
import type { MessageOf } from "../messages/message-of.ts";
import type { SiteState } from "./site-state.ts";
import { givesPermits, sharesVoters, siteOf } from "./sites.ts";

/** On the leader: tells the subscribers how far the log is durable at a majority of its site. */
export function permitCommits(core: Core, leader: Leader, site: SiteState): void {
  if (site.subscribers.size === 0 || !givesPermits(core, leader)) return;
  tell(core, site, "permit", core.quorum.siteIndex(core.id, leader.matchOf));
}

/** On a follower: records the news of the leader's site, or of a neighbour's disk. */
export function onDurable(core: Core, message: MessageOf<"permit" | "stored">): void {
  const { site } = core;
  const { type, from, index } = message;
  if (site === undefined || !core.voters.has(from)) return;
  if (type === "stored") site.stored.set(from, Math.max(index, site.stored.get(from) ?? 0));
  else if (from === core.leader) site.permittedIndex = Math.max(site.permittedIndex, index);
}

/**
 * On a follower: tells its subscribers what is durable here, and commits what is durable at both
 * sites. Only an entry of the current term shows that the log up to it is the leader's.
 */
export function commitBySites(core: Core, site: SiteState): void {
  const { id, log, leader } = core;
  const storedIndex = log.durableIndex;
  if (leader === undefined || storedIndex <= log.commitIndex) return;
  if (log.term(storedIndex) !== core.term) return;
  tell(core, site, "stored", storedIndex);
  const { permittedIndex, stored } = site;
  if (permittedIndex <= log.commitIndex || !sharesVoters(core, permittedIndex)) return;
  const leading = siteOf(core, leader);
  const quorumIndex = core.quorum.committedIndex((voter) => {
    if (leading.includes(voter)) return permittedIndex;
    return voter === id ? storedIndex : (stored.get(voter) ?? 0);
  });
  const index = Math.min(quorumIndex, permittedIndex, storedIndex);
  if (log.commitTo(index))
    invariant(log.term(index) === core.term, "only an entry of this term is committed by counting");
}

function tell(core: Core, site: SiteState, type: "permit" | "stored", index: number): void {
  const { id, term, log } = core;
  if (index <= Math.max(site.toldIndex, log.commitIndex)) return;
  invariant(log.term(index) === term, "subscribers hear only of entries of this term");
  site.toldIndex = index;
  for (const to of site.subscribers.keys()) core.send({ type, from: id, to, term, index });
}
