import { type Configuration, type NodeId, type Raft, votersOf } from "@meridian/consensus";
import { ListeningClock, patienceMsMin, type PeerFrame, Suspicion } from "@meridian/transport";
import type { PeerOutbox } from "../peers/peer-outbox.ts";
import type { ReplicaOptions } from "../replica-options.ts";
import { type FailoverTimeouts, failoverTimeouts } from "./failover-timeouts.ts";

/** How long after its last write or strict read a cluster counts as in use. */
const inUseMs = 15_000;
/** Time between the campaigns of neighbours. A request crosses a site in much less. */
const neighbourMs = 25;

/** See `Replica`. */
interface Member {
  readonly configuration: Configuration;
  readonly soft: { readonly leader: NodeId | undefined };
  wake(): void;
}

/**
 * Notices a lost leader long before the election timeout does. The leader tells the voters when to
 * expect its next frame: at the next tick while the cluster is in use, and otherwise with the next
 * heartbeat. A voter that waits in vain tells the core, and campaigns when it is its turn.
 *
 * A wrong suspicion costs an election only if a quorum shares it. No guarantee depends on it.
 */
export class LeaderWatch {
  readonly suspicion: Suspicion = new Suspicion();
  readonly #options: ReplicaOptions;
  readonly #member: Member;
  readonly #raft: Raft;
  readonly #outbox: PeerOutbox;
  readonly #time: ListeningClock;
  /** The latest leader that has stated a pace, and its predecessor while that is silent. */
  #watched: Watched | undefined;
  #suspected: Watched | undefined;
  #use = { lastIndex: 0, isRead: false, untilMs: 0 };
  #slowUntilMs = 0;
  #cancel: () => void = () => {};

  constructor(options: ReplicaOptions, member: Member, raft: Raft, outbox: PeerOutbox) {
    this.#options = options;
    this.#member = member;
    this.#raft = raft;
    this.#outbox = outbox;
    this.#time = new ListeningClock(options.clock, options.timing.tickMs);
  }

  get timeouts(): FailoverTimeouts {
    return failoverTimeouts(this.#options.timing, this.suspicion, this.#time.nowMs());
  }

  /** Call this after each tick of the core, with whether that has sent heartbeats. */
  tick(beats: boolean): void {
    this.suspicion.stalled(this.#time.tick(), this.#time.nowMs());
    if (this.#member.soft.leader === this.#options.node) this.#statePace(beats);
    else this.#look();
  }

  /** Call this before a long command. A leader then asks its voters for more patience at once. */
  beforeStall(): void {
    const { node, timing } = this.#options;
    const nowMs = this.#time.nowMs();
    const isStated = nowMs < this.#slowUntilMs;
    this.#slowUntilMs = nowMs + timing.tickMs * timing.heartbeatTicks;
    if (!isStated && this.#member.soft.leader === node) this.#statePace(true);
  }

  /** Records a client's strict read. */
  onRead(): void {
    this.#use.isRead = true;
  }

  onFrame(from: NodeId, { paceMs = 0, messages }: PeerFrame): void {
    if (from === this.#suspected?.node) {
      this.#hear(this.#suspected);
      this.#suspected = undefined;
    }
    const isLeading = paceMs > 0 || messages[0]?.type === "append";
    if (!isLeading || from !== this.#member.soft.leader) return;
    if (from === this.#watched?.node) this.#hear(this.#watched);
    if (paceMs > 0) this.#watched = { node: from, paceMs, heardAtMs: this.#time.nowMs() };
  }

  /** Call this when the leader changes. */
  onLeader(before: NodeId | undefined): void {
    this.#watched = undefined;
    if (before === this.#options.node) this.#awaitSuccessor();
    if (this.#member.soft.leader === undefined) return;
    for (const voter of votersOf(this.#member.configuration)) this.connect(voter);
  }

  /** Connects to a voter of another site, so that an election need not wait for a handshake. */
  connect(peer: NodeId): void {
    const siteOf = (node: NodeId): number => {
      return this.#member.configuration.groups.findIndex(({ voters }) => voters.includes(node));
    };
    const own = siteOf(this.#options.node);
    const other = siteOf(peer);
    if (own !== other && Math.min(own, other) >= 0) this.#outbox.pace(peer, 0);
  }

  /** Handles the end of a peer's process, which its voters notice at very different times. */
  onGone(peer: NodeId): void {
    this.#suspect(peer, patienceMsMin);
    if (this.#suspected?.node === peer) this.#suspected = undefined;
  }

  stop(): void {
    this.#cancel();
  }

  #statePace(beats: boolean): void {
    const { node, timing } = this.#options;
    const { lastIndex } = this.#raft;
    const nowMs = this.#time.nowMs();
    if (this.#use.isRead || lastIndex !== this.#use.lastIndex)
      this.#use = { lastIndex, isRead: false, untilMs: nowMs + inUseMs };
    // The pace slows only with a heartbeat, which keeps the promise of the frame before it.
    if (beats && nowMs >= this.#use.untilMs) this.#use.untilMs = 0;
    const isInUse = this.#use.untilMs > 0;
    if (!isInUse && !beats) return;
    // Under a flood, a collection of garbage can outlast the patience for the quick pace.
    const isQuick = isInUse && nowMs >= this.#slowUntilMs && this.#options.isStrained?.() !== true;
    const paceMs = timing.tickMs * (isQuick ? 1 : timing.heartbeatTicks);
    for (const voter of votersOf(this.#member.configuration))
      if (voter !== node) this.#outbox.pace(voter, paceMs);
  }

  #hear(watched: Watched): void {
    const nowMs = this.#time.nowMs();
    this.suspicion.delayed(nowMs - watched.heardAtMs - watched.paceMs, nowMs);
    watched.heardAtMs = nowMs;
  }

  #look(): void {
    const watched = this.#watched;
    if (watched === undefined) return;
    const { node, heardAtMs, paceMs } = watched;
    const nowMs = this.#time.nowMs();
    const leftMs = heardAtMs + this.suspicion.patienceMs(nowMs, paceMs) - nowMs;
    if (leftMs <= 0) this.#suspect(node, 2 * neighbourMs);
    else if (leftMs < this.#options.timing.tickMs) this.#after(leftMs, () => this.#look());
  }

  /**
   * Gives a leader up. Voters outside the first site leave that a round trip, and `spreadMs`, to
   * elect one of its own, if it has one. Precedence in the core orders the campaigns that cross.
   */
  #suspect(leader: NodeId, spreadMs: number): void {
    if (!this.#raft.reportGone(leader)) return;
    this.#suspected = this.#watched;
    this.#watched = undefined;
    const { node } = this.#options;
    const sites = this.#member.configuration.groups.map(({ voters }) => {
      return voters.filter((voter) => voter !== leader).sort();
    });
    const own = sites.find((voters) => voters.includes(node)) ?? [];
    const isFirst = own === sites[0] || sites[0]?.length === 0;
    const siteMs = isFirst ? 0 : (this.suspicion.roundTripMs ?? 0) + spreadMs;
    this.#member.wake();
    this.#after(siteMs + Math.max(0, own.indexOf(node)) * neighbourMs, () => {
      this.#raft.takeTurn();
      this.#member.wake();
    });
  }

  /**
   * Suppose east stalls, and returns while europe asks for votes. Europe's term deposes east, but
   * the third voter follows east again, and so ignores europe. Only east knows of the vacancy.
   */
  #awaitSuccessor(): void {
    this.#after(patienceMsMin, () => {
      this.#raft.fillVacancy();
      this.#member.wake();
    });
  }

  #after(delayMs: number, task: () => void): void {
    const { clock } = this.#options;
    this.#cancel();
    this.#cancel = clock.after(Math.ceil(delayMs), () => clock.defer(task));
  }
}

/** A leader, the time within which it has promised another frame, and when it last sent one. */
interface Watched {
  readonly node: NodeId;
  readonly paceMs: number;
  heardAtMs: number;
}
