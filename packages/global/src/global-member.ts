import {
  forkOf,
  GroupMember,
  type GroupMemberOptions,
  type PullingOptions,
  raisePastFork,
  type Replica,
  withFork,
} from "@meridian/replica";
import type { Log, Pipeline } from "@meridian/serving";
import type { Storage } from "@meridian/storage";
import type { PeerMember, Services } from "@meridian/transport";
import { findFork } from "./incarnations/fork.ts";
import { ForcedPromotion } from "./incarnations/forced-promotion.ts";
import {
  type IncarnationChange,
  NewerIncarnation,
  supersededBy,
} from "./incarnations/newer-incarnation.ts";
import { ManualElection } from "./leadership/manual-election.ts";
import { GroupMirrors } from "./group-mirrors.ts";
import { Failback } from "./leadership/failback.ts";

/** Options for `GlobalMember`. */
export interface GlobalMemberOptions extends GroupMemberOptions {
  /** Opens a change stream to an address. Without it, the member can follow no other cluster. */
  readonly follow?: PullingOptions["follow"];
  /** The dwell time of `Failback`, which is off by default. */
  readonly failbackMs?: number | undefined;
  /**
   * Called once, after this member has stopped, if it must restart in another incarnation. See
   * `moveToIncarnation`.
   */
  readonly onIncarnation?: (change: IncarnationChange) => void;
}

/**
 * A voter or witness of a group, such as the global tier: a cluster that owns strict zones and uses
 * hierarchical quorums. An operator can trigger an election when the voter group that holds
 * leadership is down, and promote one voter group when the others are lost. A witness votes and
 * stores the log; it serves no clients, applies nothing, and transfers leadership if it is elected.
 */
export class GlobalMember {
  readonly member: GroupMember;
  readonly #storage: Storage;
  readonly #log: Log;
  readonly #election: ManualElection;
  readonly #promotion: ForcedPromotion;
  readonly #mirrors: GroupMirrors | undefined;
  readonly #failback: Failback | undefined;
  readonly #newer: NewerIncarnation;
  /** Last term in which this member, as leader, tried to record the incarnation's fork point. */
  #forkTerm = 0;

  constructor(options: GlobalMemberOptions) {
    const { clock, storage, onIncarnation, follow, failbackMs } = options;
    this.#storage = storage;
    this.#log = options.log;
    this.member = new GroupMember({
      ...options,
      tier: {
        onZones: () => this.#mirrors?.onZones(),
        trafficWith: (origin) => this.#mirrors?.trafficWith(origin),
      },
      onMet: (answer) => this.#newer.hear(answer),
      fatal: (error) => {
        this.stop();
        options.fatal(error);
      },
    });
    const { replica, leaderHeard } = this.member;
    this.#mirrors = follow && new GroupMirrors(this.member, { ...options, follow });
    if (failbackMs !== undefined) this.#failback = new Failback(this.member, failbackMs, options);
    const onChange = (change: IncarnationChange): void => {
      this.stop();
      onIncarnation?.(change);
    };
    this.#election = new ManualElection({
      ...options,
      replica,
      leader: leaderHeard,
      isAdmitted: () => this.member.isAdmitted,
    });
    this.#promotion = new ForcedPromotion({
      ...options,
      replica,
      leader: leaderHeard,
      onChange,
      regionOf: (node) => this.member.topology.find((known) => known.node === node)?.region,
    });
    this.#newer = new NewerIncarnation({
      meet: (to) => replica.peers.meet(to, storage.member.birth),
      nowMs: () => clock.nowMs(),
      onFound: onChange,
    });
    replica.listen({
      onSuperseded: (peer) => this.#newer.ask(peer),
      onStanding: () => this.#writeFork(replica),
    });
  }

  get ready(): boolean {
    return this.member.ready;
  }

  /** The pipeline that serves client requests. */
  get pipeline(): Pipeline {
    return this.member.sessions.pipeline;
  }

  /** Returns the group member's services, plus the services for promotions and manual elections. */
  services(): Services {
    const { peers, admin, ...services } = this.member.services();
    const { incarnation, replica } = this.member;
    const withIncarnations = (peer: PeerMember): PeerMember => ({
      ...peer,
      meetFormer: () => supersededBy(incarnation, replica.configuration),
      refound: (from, request) => this.#promotion.answer(from, request),
    });
    return {
      ...services,
      peers: new Map([...peers].map(([name, peer]) => [name, withIncarnations(peer)])),
      admin: {
        ...admin,
        standForElection: this.#election.stand.bind(this.#election),
        forcePromote: this.#promotion.promote.bind(this.#promotion),
      },
    };
  }

  /** See `GroupMember`. */
  greet(): void {
    this.member.greet();
  }

  stop(): void {
    this.#mirrors?.stop();
    this.#failback?.stop();
    this.#newer.stop();
    this.#election.stop();
    this.member.stop();
  }

  /**
   * On the first leader of an incarnation, records the fork point for members of the abandoned
   * incarnation.
   */
  #writeFork(replica: Replica): void {
    const { term, forced } = replica.soft;
    if (this.#forkTerm === term || !replica.isSettled || forced) return;
    const { configuration } = replica;
    const fork = forkOf(configuration);
    if (fork === undefined || fork.last !== undefined) return;
    this.#forkTerm = term;
    const found = findFork(this.#storage.log, fork);
    if (found === undefined) return;
    // The raise comes first in the log, so a cluster that has recorded its fork has also raised.
    if (!raisePastFork(this.member)) {
      const remedy = "restart the doors' clients";
      this.#log.warn({}, `revisions and zxids may be lower than before the promotion: ${remedy}`);
    }
    replica.proposeConfiguration(withFork(configuration, found));
  }
}
