import { type NodeId, Quorum } from "@meridian/consensus";
import { addressFor, type Clock, type TopologyNode } from "@meridian/serving";
import type { Contact, Liveness } from "@meridian/transport";
import type { Replica } from "../replica.ts";

/** A delay counts once this many of a link's last probes have had it, which is half of them. */
const samplesMin = 4;
/** A smaller excess is not worth a change of leader. */
const excessMsMin = 150;
/** How long a site or a link must have been well before it counts as that. */
const recoveryMs = 10_000;
/** The age of a quorum's last confirmation that heartbeats do not explain. */
const unconfirmedMs = 1_000;
/** The interval between attempts to measure a voter that has never answered. */
const unmeasuredMs = 30_000;

/** See `GroupMember`. */
interface Member {
  readonly place: { readonly node: NodeId; readonly region: string; readonly cluster: string };
  readonly replica: Replica;
  readonly topology: readonly TopologyNode[];
  readonly others: { readonly view: Liveness };
  readonly quorumAgeMs: number | undefined;
  readonly clock: Clock;
}

/**
 * Judges whether this voter's site is too poorly connected to lead: its time to a quorum is far
 * above both its usual one, and the one that a voter of another site reports.
 *
 * Suppose east leads, and its links gain 700 ms. All voters notice slow exchanges with the leader,
 * and begin to probe the other sites. East finds 720 ms instead of 20, and hears that europe has
 * 105. Had all links slowed down, europe would report as much, and east would go on leading.
 */
export class SitePace {
  /** This voter's time to a quorum, or Infinity unless that is being measured. */
  quorumMs: number = Infinity;
  /** The figures that show the site to be slow; undefined if it is not. */
  finding: string | undefined;
  readonly #member: Member;
  #configuration: object | undefined;
  /** When each link, or for this voter's own name its quorum, was last slow. */
  readonly #slowAtMs = new Map<NodeId, number>();
  /**
   * The links of that configuration, by site. The first of each is probed, and stands for the
   * others.
   */
  #sites: Contact[][] = [];
  #measuredAtMs = -Infinity;
  #troubledAtMs = -Infinity;
  /** Since when another site has reported a far shorter time. */
  #slowestSinceMs = Infinity;

  constructor(member: Member) {
    this.#member = member;
  }

  /** The voters of this member's site. */
  get neighbours(): readonly NodeId[] {
    const { replica, place } = this.#member;
    return replica.configuration.groups.find((it) => it.voters.includes(place.node))?.voters ?? [];
  }

  /**
   * Whether the link to a voter's site is as quick as usual. Asking starts the probes that show it.
   */
  isSound(voter: NodeId): boolean {
    const site =
      this.#sites.find((links) => links.some(({ endpoint }) => endpoint.node === voter)) ?? [];
    const [link] = site;
    if (link === undefined || !this.#member.others.view.canProbe) return true;
    this.#probe(link);
    const isSlow = isFarAbove(relapseOf(link), Math.min(...site.map(({ usualMs }) => usualMs)));
    return delayOf(link) < Infinity && this.#hasRecovered(voter, isSlow);
  }

  /** Updates the verdict. Call this several times a second. */
  check(): void {
    const { replica, clock } = this.#member;
    const links = this.#currentLinks();
    if (links.length === 0) return void (this.finding = undefined);
    const nowMs = clock.nowMs();
    if (replica.soft.leader !== undefined && nowMs - this.#measuredAtMs >= unmeasuredMs) {
      this.#measuredAtMs = nowMs;
      for (const link of links) if (link.usualMs === Infinity) this.#probe(link);
    }
    if (this.#isQuickerThanUsual()) for (const link of links) this.#probe(link);
    if (this.finding !== undefined || this.#isTroubled(links)) this.#troubledAtMs = nowMs;
    // A leader knows its time without probes, and a slow follower needs it for comparison.
    this.quorumMs = (replica.isLeader && replica.contact.roundMs) || Infinity;
    if (nowMs - this.#troubledAtMs > recoveryMs / 2) return;
    for (const link of links) this.#probe(link);
    this.#judge(links);
  }

  /**
   * Whether the exchanges of consensus prove the usual times wrong. A busy start leaves them too
   * long or unknown, and slow links would then pass for usual.
   */
  #isQuickerThanUsual(): boolean {
    const { soft, isLeader, contact } = this.#member.replica;
    if (isLeader)
      return isFarAbove(
        this.#toQuorum((it) => it.usualMs),
        contact.roundMs,
      );
    const site = this.#sites.find((links) =>
      links.some(({ endpoint }) => endpoint.node === soft.leader),
    );
    return site?.every(({ usualMs }) => isFarAbove(usualMs, contact.roundMs)) ?? false;
  }

  #isTroubled(links: readonly Contact[]): boolean {
    const { replica, quorumAgeMs = 0 } = this.#member;
    const usualMs = Math.max(0, ...links.map((it) => it.usualMs).filter(Number.isFinite));
    // A process that lacks processor time is slow by itself, and probes would add to its work.
    if (replica.soft.leader === undefined || this.#member.others.view.isStrained) return false;
    return (
      isFarAbove(replica.contact.roundMs, usualMs) || quorumAgeMs > unconfirmedMs + 2 * usualMs
    );
  }

  #judge(links: readonly Contact[]): void {
    const { replica, place } = this.#member;
    const ownMs = this.#toQuorum(delayOf);
    const usualMs = this.#toQuorum((it) => it.usualMs);
    this.quorumMs = ownMs;
    const rivals = links.filter(({ endpoint, report: { quorumMs = 0 } }) => {
      return quorumMs > 0 && !replica.configuration.witnesses.includes(endpoint.node);
    });
    const farBelow = (ms: number) =>
      rivals.find(({ report }) => isFarAbove(ms, report.quorumMs ?? 0));
    const better = farBelow(ownMs);
    const isAboveUsual = isFarAbove(ownMs, usualMs);
    const relapseMs = this.#toQuorum(relapseOf);
    const hasRecovered = this.#hasRecovered(place.node, isFarAbove(relapseMs, usualMs));
    // The other sites may have slowed down since, and then none is better off.
    const areAllSlow = isAboveUsual && rivals.length > 0 && farBelow(relapseMs) === undefined;
    if (hasRecovered || areAllSlow) this.finding = undefined;
    const nowMs = this.#member.clock.nowMs();
    const isSlowest = isAboveUsual && ownMs < Infinity && better?.isAnswering === true;
    this.#slowestSinceMs = isSlowest ? Math.min(this.#slowestSinceMs, nowMs) : Infinity;
    // The other site's report is outdated by its own last probe, and by the one that fetched it.
    if (!isSlowest || nowMs - this.#slowestSinceMs < 2 * ownMs) return;
    const other = `${better.endpoint.node} ${better.report.quorumMs} ms`;
    this.finding = `${Math.round(ownMs)} ms (usually ${Math.round(usualMs)} ms; ${other})`;
  }

  #hasRecovered(node: NodeId, isSlowNow: boolean): boolean {
    const nowMs = this.#member.clock.nowMs();
    if (isSlowNow) this.#slowAtMs.set(node, nowMs);
    return nowMs - (this.#slowAtMs.get(node) ?? -Infinity) >= recoveryMs;
  }

  /** The time in which a quorum answers, if each other site takes `msOf` its best link. */
  #toQuorum(msOf: (link: Contact) => number): number {
    const quorum = new Quorum(this.#member.replica.configuration);
    const times = new Map<NodeId, number>();
    for (const links of this.#sites) {
      const siteMs = Math.min(...links.map(msOf));
      for (const { endpoint } of links) times.set(endpoint.node, siteMs);
    }
    const suffices = (ms: number) => quorum.reached((node) => (times.get(node) ?? 0) <= ms);
    return Math.min(...[0, ...times.values()].filter(suffices));
  }

  #probe(link: Contact): void {
    this.#member.others.view.doubt(link.endpoint.cluster, link, true);
  }

  /** A link to each other site, if this member may lead. */
  #currentLinks(): readonly Contact[] {
    const { replica, place, others } = this.#member;
    const { configuration: of } = replica;
    if (this.#configuration !== of) {
      const mayLead = this.neighbours.length > 0 && !of.witnesses.includes(place.node);
      const far = of.groups.flatMap(({ voters }) => (voters.includes(place.node) ? [] : voters));
      const nodes = mayLead ? this.#member.topology.filter(({ node }) => far.includes(node)) : [];
      const links = nodes.map((it) => {
        return others.view.contactOf({ ...it, address: addressFor(it, place.region) });
      });
      this.#configuration = of;
      this.#sites = of.groups
        .map(({ voters }) => links.filter(({ endpoint }) => voters.includes(endpoint.node)))
        .filter((site) => site.length > 0);
    }
    // A voter that is down says nothing about its site, so the next one takes its place.
    for (const site of this.#sites) if (site[0]?.isSilent("lost")) site.push(...site.splice(0, 1));
    return this.#sites.flatMap((site) => site.slice(0, 1));
  }
}

/** The delay that half of a link's probes have; Infinity until that is known. */
function delayOf(link: Contact): number {
  if (link.isSilent("lost")) return Infinity;
  return link.samplesMs.toSorted((a, b) => b - a)[samplesMin - 1] ?? Infinity;
}

/**
 * The longest delay that is not a single one. Recovery goes by this, because a link that loses
 * packets delays only some probes, and at times fewer than half.
 */
function relapseOf(link: Contact): number {
  return Math.max(delayOf(link), link.samplesMs.toSorted((a, b) => b - a)[1] ?? Infinity);
}

function isFarAbove(ms: number, otherMs: number): boolean {
  return ms > otherMs + Math.max(excessMsMin, otherMs / 2);
}
