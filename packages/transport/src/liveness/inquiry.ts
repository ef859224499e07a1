import type { Contact, Report } from "./contact.ts";

/** Time without a leader, or without news of its log, after which no election explains that. */
export const silentMs = 5_000;
/** How much later than a round trip a healthy member answers. */
const promptMs = 100;

/** The state of a cluster, by what its members say. */
export type Standing = "unknown" | "led" | "electing" | "no-quorum" | "silent";

/** What a process knows about one cluster while it asks, and whom it asks. It sends nothing. */
export class Inquiry {
  /** Until when the cluster is probed, each site and the leader are, and detours may be. */
  readonly untilMs: Record<"some" | "sites" | "detours", number> = {
    some: 0,
    sites: 0,
    detours: 0,
  };
  /** The ways that callers wait for, each with the time at which their interest ends. */
  readonly subjects: Map<Contact, number> = new Map();
  members: readonly Contact[] = [];
  /** Empty unless the members are cut off. */
  detours: readonly Contact[] = [];
  /** The report that names the leader of the highest term, of the members that answer. */
  latest: Report | undefined;

  get contacts(): readonly Contact[] {
    return this.detours.length === 0 ? this.members : [...this.members, ...this.detours];
  }

  /** Updates the leader. `answered` has just ended a probe. Returns whether the leader is new. */
  review(nowMs: number, answered?: Contact): boolean {
    const { latest: before, contacts } = this;
    const [latest] = contacts
      .flatMap(({ isAnswering, report }) => (isAnswering && report.leader ? report : []))
      .sort((a, b) => order(b, a));
    this.latest = latest;
    const all = [...contacts, ...this.subjects.keys()];
    for (const contact of all) contact.isBehind = latest !== undefined && isBehind(contact, latest);
    for (const contact of all) {
      if (contact.supersededMs >= 0) continue;
      const isRival = answered?.isFit === true && contact.isUnfit && contacts.includes(answered);
      contact.rival = isRival ? { contact: answered, sinceMs: nowMs } : undefined;
    }
    return latest !== undefined && (latest.leader !== before?.leader || order(latest, before) > 0);
  }

  /**
   * The ways to probe, which are as few as can settle the question, because thousands of clients
   * have it at once: the subjects, then one member of each site, and the others only if that one
   * fails.
   */
  wanted(nowMs: number): readonly Contact[] {
    const subjects = [...this.subjects.keys()];
    const detours = this.detours.filter(({ isUnfit }) => !isUnfit);
    const isUsed = nowMs < this.untilMs.sites;
    const leader = this.members.filter(
      ({ endpoint }) => isUsed && endpoint.node === this.latest?.leader,
    );
    const isSettled = subjects.length > 0 && subjects.every((it) => isPrompt(it) && !it.isUnfit);
    // A member that has been asked is asked on, or its last answer would grow old.
    const asked = this.members.filter((it) => !it.isNew || it.probe || subjects.includes(it));
    const added: Contact[] = [];
    for (const member of isSettled && !isUsed ? [] : this.members) {
      const site = asked.filter(({ endpoint }) => endpoint.region === member.endpoint.region);
      const isFirst = !added.some(({ endpoint }) => endpoint.region === member.endpoint.region);
      // After two failures, the rest of the site is asked together.
      if (!site.includes(member) && !site.some(isPrompt) && (isFirst || site.length > 1))
        added.push(member);
    }
    return [...subjects, ...asked, ...added, ...leader, ...detours];
  }

  /**
   * The next of the detours that have led to no leader. They take turns: when a region is lost,
   * every other region has dead ends through all the rest, and each probe busies two nodes.
   */
  get deadEnd(): Contact | undefined {
    const idle = this.detours.filter(({ isUnfit, probe }) => isUnfit && probe === undefined);
    return idle.sort((a, b) => a.restsUntilMs - b.restsUntilMs)[0];
  }
}

/** The state of a cluster by the given ways. */
export function standingOf(contacts: readonly Contact[]): Standing {
  if (contacts.some(({ isFit }) => isFit)) return "led";
  if (contacts.length === 0 || !contacts.every(({ isUnfit }) => isUnfit)) return "unknown";
  const answering = contacts.filter(({ isAnswering, isDetour }) => isAnswering && !isDetour);
  if (answering.length === 0) return "silent";
  return answering.every(({ leaderlessMs }) => leaderlessMs >= silentMs) ? "no-quorum" : "electing";
}

/** Whether a member can speak for its site. */
function isPrompt(contact: Contact): boolean {
  if (contact.isSuspected || contact.isSilent("suspected", contact.leaderlessMs)) return false;
  return contact.silentMs < promptMs + (contact.suspicion.roundTripMs ?? 0);
}

function isBehind({ report, endpoint }: Contact, latest: Report): boolean {
  return ![report.leader, endpoint.node].includes(latest.leader) && order(latest, report) > 0;
}

function order(one: Report, other: Report = {}): number {
  return (one.incarnation ?? 0) - (other.incarnation ?? 0) || (one.term ?? 0) - (other.term ?? 0);
}
