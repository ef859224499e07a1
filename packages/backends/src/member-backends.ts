import type { GroupMember } from "@meridian/replica";
import { type AttachedBackend, inStep, type Log } from "@meridian/serving";
import type { AdminHandlers } from "@meridian/transport";
import { areNested } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import { RecordReader } from "./authority/authority-record.ts";
import { Backends } from "./backends.ts";
import {
  defaultFailover,
  type FailoverPolicy,
  type OwnBackend,
  ownStore,
  type RootPlan,
  rootPlans,
} from "./root-plan.ts";
import { StrictReads } from "./strict-reads.ts";

/** A regional member's view of its backends. */
export interface MemberBackendsOptions {
  /**
   * External systems that store parts of this region's tree. The list is the same on all members.
   */
  readonly backends?: readonly OwnBackend[];
  readonly failover?: Partial<FailoverPolicy> | undefined;
  readonly log: Log;
  readonly random: () => number;
}

const tickMs = 250;

/**
 * Connects a member to its region's backends. Every member consults them for reads; only the leader
 * synchronizes them with the log.
 */
export class MemberBackends {
  /** Makes strict reads wait for the backends. Undefined without any. */
  readonly reads: StrictReads | undefined;
  readonly #member: GroupMember;
  readonly #options: MemberBackendsOptions;
  readonly #plans: readonly RootPlan[];
  readonly #cancel: () => void = () => {};
  /** The running backends. Set only while this member is the leader. */
  #leading: Backends | undefined;

  constructor(member: GroupMember, options: MemberBackendsOptions) {
    const { replica, clock } = member;
    this.#member = member;
    this.#options = options;
    this.#plans = rootPlans(options.backends ?? []);
    replica.listen({ onSoftState: () => this.#resign() });
    if (this.#plans.length === 0) return;
    replica.listen({
      onApplied: (index, applied) => this.#leading?.onApplied(index, applied),
      onTurnEnd: () => this.#leading?.onTurnEnd(),
    });
    replica.arbiter = {
      // A new leader knows the authorities once it has applied the entries of earlier terms.
      intake: (commands, append) => this.#leading?.gate.intake(commands, append) ?? "overloaded",
      permits: (command) => this.#leading?.gate.permits(command) ?? false,
    };
    const reading = {
      ...this.#view(),
      random: options.random,
      barrier: replica.barrier.bind(replica),
      submit: replica.submit.bind(replica),
    };
    this.reads = new StrictReads(reading, this.#plans);
    this.#cancel = inStep(clock, tickMs, () => clock.defer(() => this.#tick()));
    this.#noteAges();
  }

  #tick(): void {
    if (this.#leading === undefined) return;
    this.#leading.tick(tickMs);
    this.#noteAges();
  }

  /** States the lag behind the authorities. Until a leader has measured it, it is unknown. */
  #noteAges(): void {
    const { replica, place, clock } = this.#member;
    const nowMs = clock.nowMs();
    const ages =
      this.#leading?.agesAt(nowMs) ??
      this.#plans.map(({ root }) => ({ path: root, index: 0, ageMs: Infinity }));
    replica.contact.freshness.noteBackends(place.cluster, ages, nowMs);
  }

  readonly changeAuthority: NonNullable<AdminHandlers["changeAuthority"]> = (request) => {
    if (this.#leading !== undefined) return this.#leading.change(request);
    const { place, leader = "" } = this.#member;
    const message = `${place.node} is not the leader of ${place.cluster}`;
    throw new MeridianError("NOT_LEADER", message, { hint: leader });
  };

  stop(): void {
    this.#cancel();
    this.#leading?.stop();
  }

  get status(): Backends["status"] {
    return this.#leading?.status ?? [];
  }

  /** See `ServingNode`. */
  backendsIn(path: string): readonly AttachedBackend[] {
    const { tree, place } = this.#member;
    const { zone, cluster } = tree.ownership(path);
    if (cluster !== place.cluster) return [];
    return this.#plans
      .filter(({ root, backends }) => {
        return (
          tree.ownership(root).zone === zone || backends.some(({ top }) => areNested(path, top))
        );
      })
      .flatMap((plan) => {
        const { root, backends } = plan;
        const { authority } = new RecordReader(plan).read(tree);
        const names = new Set([authority, ...backends.map(({ name }) => name)]);
        names.delete(ownStore);
        return [...names].map((name) => ({ name, root, isPrimary: name === authority }));
      });
  }

  #view() {
    const member = this.#member;
    const { place, clock } = member;
    return {
      cluster: place.cluster,
      clock,
      tree: () => member.tree,
    };
  }

  #resign(): void {
    const { isLeader, soft } = this.#member.replica;
    if (isLeader && soft.term === this.#leading?.term) return;
    this.#leading?.stop();
    this.#leading = undefined;
  }

  /**
   * Starts the backends for this term. The member must have applied all entries from earlier terms.
   */
  lead(): void {
    const member = this.#member;
    const { replica, incarnation } = member;
    if (this.#leading !== undefined) return;
    const { failover, log, random } = this.#options;
    const { term } = replica.soft;
    this.#leading = new Backends({
      member: {
        ...this.#view(),
        incarnation,
        term,
        lastIndex: () => replica.lastIndex,
        propose: (commands) => {
          return replica.soft.term === term ? replica.proposeBytes(commands) : undefined;
        },
        refuseCost: (command) => replica.proposals.refusalOf(command),
        touch: (session) => member.touch(session),
      },
      plans: this.#plans,
      policy: { ...defaultFailover, ...failover },
      log,
      random,
    });
    this.#noteAges();
    // Writes that were waiting for the backends to start are offered again.
    if (this.#plans.length > 0) replica.wake();
  }
}
