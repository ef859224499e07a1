import {
  agesOf,
  type GroupMember,
  originsOf,
  type Puller,
  type PullingOptions,
  SessionCopies,
  startPuller,
} from "@meridian/replica";
import { inStep, type LinkTraffic } from "@meridian/serving";

const lookPeriodMs = 250;

/**
 * Connects a group to the other clusters. Its leader pulls the system tables and the zones that are
 * moving, and keeps their sessions alive abroad. On a platform without groups, it never starts.
 */
export class GroupMirrors {
  readonly #member: GroupMember;
  readonly #options: PullingOptions;
  readonly #pullers = new Map<string, Puller>();
  /** Set only while this member is the leader. */
  #sessions: SessionCopies | undefined;
  /** The tables that the pullers were chosen by. */
  #tables: readonly unknown[] = [];
  #cancel: (() => void) | undefined;
  #isStopped = false;

  constructor(member: GroupMember, options: PullingOptions) {
    this.#member = member;
    this.#options = options;
    member.replica.listen({ onSoftState: () => this.#resign(), onStanding: () => this.onZones() });
  }

  trafficWith(origin: string): LinkTraffic | undefined {
    return this.#pullers.get(origin)?.traffic;
  }

  /** Adjusts the streams to the zone table. */
  onZones(): void {
    const { replica, tree, clock } = this.#member;
    for (const puller of this.#pullers.values()) puller.onZones();
    if (this.#cancel !== undefined || this.#isStopped || !tree.holding.isSelective) return;
    replica.contact.ages = () => agesOf(this.#member);
    replica.listen({ onTurnEnd: () => this.#look() });
    this.#cancel = inStep(clock, lookPeriodMs, () => this.#look());
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
    this.#resign();
  }

  #look(): void {
    const member = this.#member;
    if (this.#isStopped || !member.replica.isSettled) return;
    const { holding, regionList } = member.tree;
    if (holding !== this.#tables[0] || regionList !== this.#tables[1]) {
      this.#tables = [holding, regionList];
      this.#pull(originsOf(member).filter((origin) => holding.follows(origin)));
    }
    for (const puller of this.#pullers.values()) puller.onTurnEnd();
    this.#sessions ??= new SessionCopies({ member, clock: member.clock, log: this.#options.log });
    this.#sessions.look();
  }

  #pull(origins: readonly string[]): void {
    for (const [origin, puller] of this.#pullers) {
      if (!origins.includes(origin) && this.#pullers.delete(origin)) puller.stop();
    }
    for (const origin of origins.filter((each) => !this.#pullers.has(each))) {
      this.#pullers.set(
        origin,
        startPuller(this.#member, this.#options, { origin, replaces: false }),
      );
    }
  }

  #resign(): void {
    this.#pull([]);
    this.#tables = [];
    this.#sessions = undefined;
  }
}
