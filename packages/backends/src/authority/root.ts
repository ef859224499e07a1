import { type Log, sleep } from "@meridian/serving";
import { type Applied, areNested, type Zone } from "@meridian/tree";
import {
  type Encodable,
  type IBackendAge,
  type IBackendStatus,
  MeridianError,
} from "@meridian/wire";
import { BackendLink } from "../backend-link.ts";
import type { Gate } from "../gate/gate.ts";
import type { Offer } from "../gate/offer.ts";
import { listedMax } from "../kept-nodes.ts";
import { outlasted } from "../own-nodes.ts";
import type { RegionLog } from "../region-log.ts";
import { type FailoverPolicy, ownStore, type RootPlan } from "../root-plan.ts";
import type { LinkedRoot } from "../sync/link-context.ts";
import { type AuthorityRecord, nextEpoch, RecordReader, recording } from "./authority-record.ts";
import { LeaseKeeper } from "./lease-keeper.ts";
import { answers, flawOf, incidentOf, lagOf, silence, successorOf } from "./succession.ts";

/** Options for `Root`. */
export interface RootOptions {
  readonly plan: RootPlan;
  readonly policy: FailoverPolicy;
  readonly regionLog: RegionLog;
  readonly gate: Gate;
  readonly log: Log;
  readonly random: () => number;
}

/**
 * Time without a response after which a connection is closed, unless the latency budget is longer.
 * If the backend has another server to try, the latency budget alone applies.
 */
const silentMsMax = 10_000;
const leasesMs = 1_000;
const catchUpPollMs = 5;
/** Maximum number of holders listed in a message. */
const namedMax = 5;

/**
 * Tracks which store is the authority for a root, and which store is next. Runs on the region's
 * leader.
 */
export class Root implements LinkedRoot {
  readonly plan: RootPlan;
  readonly #options: RootOptions;
  readonly #reader: RecordReader;
  readonly #leases: LeaseKeeper;
  readonly #links: ReadonlyMap<string, BackendLink>;
  /** Whether a record is being written to the log, or is about to be. */
  #isBusy = false;
  #isHandingOver = false;
  /** The condition that the next authority is waiting for. */
  #obstacle = "";
  /** The failover most recently reported in dry-run mode. */
  #reported = "";
  #sinceLeasesMs = leasesMs;
  #hasWarnedOfTimeout = false;
  #zones: readonly Zone[] | undefined;

  constructor(options: RootOptions) {
    const { plan, regionLog, gate } = options;
    this.plan = plan;
    this.#options = options;
    this.#reader = new RecordReader(plan);
    this.#leases = new LeaseKeeper(plan.name, regionLog, gate);
    const links = plan.backends.map((backend) => {
      // The others wait for the first import; otherwise they would offer the same nodes.
      const isDue = (): boolean => this.isRecorded || this.#hasImported;
      const mayConnect = (): boolean => {
        const { isAbroad } = this.record;
        if (this.isChanging || (isAbroad === true && this.#isHome)) return false;
        return backend === plan.backends[0] || isDue();
      };
      return new BackendLink({ ...options, backend, root: this, mayConnect });
    });
    this.#links = new Map(links.map((link) => [link.backend.name, link]));
    for (const link of links) link.start();
  }

  get record(): AuthorityRecord {
    return this.#reader.read(this.#options.regionLog.tree);
  }

  get isRecorded(): boolean {
    return (this.#options.regionLog.tree.authorities.get(this.plan.name)?.record ?? "") !== "";
  }

  get isChanging(): boolean {
    return this.#isHandingOver || !this.#isListed(this.record.authority);
  }

  get status(): readonly Encodable<IBackendStatus>[] {
    const { authority, epoch, isHeld: held = false } = this.record;
    const successor = this.#wanted === authority ? "" : this.#wanted;
    const ofRoot = { authority, epoch, held, successor, obstacle: successor && this.#obstacle };
    return [...this.#links.values()].map((link) => {
      const { backend, waiting, kept, memory, health, flagged } = link;
      const isSilent = health.silentMs >= this.#options.policy.latencyMs && health.isUp;
      const state = isSilent ? { state: "away", reason: silence(health.silentMs) } : link;
      const counts = { waiting, holders: this.#leases.holdersAt(link).length, lost: memory.lost };
      const named = {
        name: backend.name,
        root: backend.root,
        kept: kept.listed,
        open: link.isOpen,
      };
      const flags = { flagged: flagged.slice(0, listedMax), flaggedCount: flagged.length };
      return { ...named, ...flags, state: state.state, reason: state.reason, ...counts, ...ofRoot };
    });
  }

  /** How far the tree may lag behind the authority, if that is a backend. */
  agesAt(nowMs: number): readonly IBackendAge[] {
    if (this.#authority === undefined) return [];
    const { backend, proof } = this.#authority;
    return [{ path: backend.top, index: proof.index, ageMs: nowMs - proof.asOfMs }];
  }

  governs({ paths, ranges }: Offer): boolean {
    const authority = this.#authority?.backend;
    const backends = this.isChanging ? this.plan.backends : authority ? [authority] : [];
    const isMet = backends.some((backend) => {
      const isHeld = (path: string): boolean => path === backend.top || backend.holds(path);
      return paths.some(isHeld) || ranges.some((range) => areNested(range, backend.top));
    });
    return isMet && this.#isHome;
  }

  wake(): void {
    this.#authority?.wake();
  }

  onApplied(applied: Applied, author: object | undefined): void {
    for (const link of this.#links.values()) link.onApplied(applied, author);
  }

  /** Advances time, and applies the policy or an operator's request. */
  tick(ms: number): void {
    const { policy } = this.#options;
    for (const link of this.#links.values()) {
      const { health } = link;
      health.tick(ms, policy.dwellMs);
      const patienceMs = Math.max(health.hasOtherServer ? 0 : silentMsMax, policy.latencyMs);
      const isHung = health.isUp && health.silentMs >= patienceMs;
      if (isHung) void link.interrupt(silence(health.silentMs));
    }
    this.#keepLeases(ms);
    this.#retryKept();
    const authority = this.#authority;
    const incident = authority && incidentOf(authority, policy);
    if (this.#isHandingOver && incident !== undefined) void authority?.interrupt(incident);
    if (!this.#isBusy) this.#steer(incident);
  }

  /**
   * Records an operator's request to change the authority or to suspend failover.
   * @throws {MeridianError} if the change would separate nodes from their owners, would leave a
   * store that is not faithful, or is not possible now.
   */
  async ask(to: string | undefined, isHeld: boolean | undefined): Promise<void> {
    const { record } = this;
    const isChange = to !== undefined && to !== record.authority;
    if (!this.isRecorded || this.#isBusy) {
      const why = this.#isBusy ? "is changing" : "is still importing its first backend";
      throw new MeridianError("OVERLOADED", `the primary backend for ${this.plan.name} ${why}`);
    }
    const tie = isChange ? this.#tie() : undefined;
    if (tie !== undefined) throw new MeridianError("NOT_EMPTY", tie);
    // Reconnecting makes the next authority prove that it has every node.
    if (isChange) void this.#links.get(to)?.interrupt();
    const preferred = to === this.plan.order[0] ? undefined : to;
    const chosen = to === undefined ? {} : { preferred, isAsked: isChange || undefined };
    this.#obstacle = "";
    await this.#busy(() => this.#write({ ...record, isHeld: isHeld ?? record.isHeld, ...chosen }));
  }

  stop(): void {
    for (const link of this.#links.values()) link.stop();
  }

  /** The link to the authority, or undefined if the region's own log is the authority. */
  get #authority(): BackendLink | undefined {
    return this.#links.get(this.record.authority);
  }

  /** Whether the tree has the nodes of the first backend. */
  get #hasImported(): boolean {
    const [first] = this.#links.values();
    return first?.state === "connected" && this.#authority?.isInOffice !== false;
  }

  get #wanted(): string {
    const { preferred = "" } = this.record;
    return this.#isListed(preferred) ? preferred : (this.plan.order[0] ?? ownStore);
  }

  get #isHome(): boolean {
    const { tree, member } = this.#options.regionLog;
    return tree.ownership(this.plan.root).cluster === member.cluster;
  }

  #isListed(name: string): boolean {
    return name === ownStore || this.#links.has(name);
  }

  /** Retries refused nodes after the zone table changes, since the new table may accept them. */
  #retryKept(): void {
    const { zonesInForce } = this.#options.regionLog.tree;
    if (zonesInForce === (this.#zones ??= zonesInForce)) return;
    this.#zones = zonesInForce;
    for (const link of this.#links.values()) if (link.kept.listed.length > 0) void link.interrupt();
  }

  #keepLeases(ms: number): void {
    this.#sinceLeasesMs += ms;
    if (this.#sinceLeasesMs < leasesMs) return;
    this.#sinceLeasesMs = 0;
    const authority = this.#authority;
    this.#leases.touch([...this.#links.values()], authority);
    if (authority === undefined) return;
    const [outlasting] = this.#leases.recordRenewal(authority, this.record.epoch);
    if (outlasting !== undefined) this.#warnOfTimeout(authority, outlasting.timeoutMs);
    const sessions = this.#leases.endUnrenewed(authority, this.record.epoch);
    if (sessions.length === 0) return;
    const error = `${this.record.authority} is unreachable and will delete their ephemeral znodes`;
    this.#options.log.warn({ root: this.plan.name, error }, `expiring ${sessions.length} sessions`);
  }

  #warnOfTimeout({ backend }: BackendLink, timeoutMs: number): void {
    if (this.#hasWarnedOfTimeout) return;
    this.#hasWarnedOfTimeout = true;
    const leaseMs = backend.leaseMs(timeoutMs);
    this.#options.log.warn(
      { root: this.plan.name, timeoutMs },
      `a session would outlast its znodes in ${backend.name} if this region were lost: ` +
        `set timeouts.sessionMaxMs, and the TTL of leases, to at most ${leaseMs} ms`,
    );
  }

  #steer(incident: string | undefined): void {
    const { record } = this;
    if (this.isRecorded && this.#followZone()) return;
    if (incident !== undefined) return this.#onIncident(incident, this.isRecorded);
    this.#reported = "";
    if (!this.isRecorded) {
      if (this.#hasImported) this.#begin(() => this.#write(record));
    } else if (!this.#isListed(record.authority)) {
      this.#handOver(this.#wanted, "the backend is no longer in the configuration");
    } else if (this.#wanted !== record.authority) {
      this.#obstacle = this.#obstacleTo(this.#wanted) ?? "";
      if (this.#obstacle === "") this.#handOver(this.#wanted, undefined);
    } else if (record.mounted === undefined) this.#begin(() => this.#write(record));
  }

  /**
   * Disconnects the backends while the root's zone is homed in another region. Returns true while
   * it is.
   */
  #followZone(): boolean {
    const { record } = this;
    const isAbroad = record.isAbroad === true;
    if (this.#isHome && !isAbroad) return false;
    if (record.authority !== ownStore) this.#handOver(ownStore, "the zone has a different home");
    else if (isAbroad === this.#isHome) {
      const { appliedIndex: returnedAt } = this.#options.regionLog.tree;
      for (const link of this.#links.values()) void link.interrupt();
      this.#begin(() => this.#write({ ...record, isAbroad: !isAbroad || undefined, returnedAt }));
    }
    return true;
  }

  #onIncident(incident: string, mayChange: boolean): void {
    const { policy, gate, log } = this.#options;
    const { authority, isAsked, isHeld } = this.record;
    const { order, name: root } = this.plan;
    const place = order.indexOf(authority);
    const next = isHeld === true || this.#isDwelling ? [] : order.toSpliced(place, 1);
    const listed = [...next.slice(place), ...next.slice(0, place)];
    const asked = isAsked === true ? [this.#wanted] : [];
    const to = mayChange ? successorOf([...asked, ...listed], this.#links) : undefined;
    if (to !== undefined && (!policy.dryRun || asked.includes(to))) {
      return this.#handOver(to, incident);
    }
    if (to !== undefined && to !== this.#reported) {
      log.warn(
        { root, error: incident },
        `dry run: would switch the primary backend for ${root} to ${to}`,
      );
    }
    this.#reported = to ?? "";
    if (this.#authority?.state !== "away") return;
    const message = `${authority}, the primary backend for ${root}, is unreachable: ${incident}`;
    const offers = gate.waitingFor(this, Infinity);
    if (offers.length > 0) this.#begin(() => gate.reject(offers, { code: "UNKNOWN", message }));
  }

  get #isDwelling(): boolean {
    const { policy, regionLog } = this.#options;
    const { forcedAtMs = -Infinity } = this.record;
    return regionLog.member.clock.wallMs() - forcedAtMs < policy.dwellMs;
  }

  /** The condition that a planned change must wait for, or undefined if there is none. */
  #obstacleTo(to: string): string | undefined {
    const { isAsked, authority } = this.record;
    const target = this.#links.get(to);
    const delay = isAsked === true ? undefined : this.#delayOfReturn(target);
    if (delay !== undefined) return delay;
    if (this.#authority?.isInOffice === false)
      return `${authority} is still being compared with the tree`;
    return lagOf(target) ?? flawOf(target) ?? this.#leaseFault(target) ?? this.#tie();
  }

  /** Names a znode that the next authority could not keep for as long as its owner lives. */
  #leaseFault(target: BackendLink | undefined): string | undefined {
    const [session] = target === undefined ? [] : this.#leases.outlasting(target);
    if (target === undefined || session === undefined) return undefined;
    const { backend } = target;
    const path = [...session.ephemerals].find((it) => backend.holds(it));
    return `${backend.name}: ${path} ${outlasted(backend, session.timeoutMs)}`;
  }

  /** The condition that delays the automatic return to the preferred store. */
  #delayOfReturn(target: BackendLink | undefined): string | undefined {
    const { isHeld, forcedAtMs } = this.record;
    if (isHeld === true) return "an operator has suspended failover";
    const isNew = (target?.health.upMs ?? Infinity) < this.#options.policy.dwellMs;
    return forcedAtMs !== undefined && isNew
      ? (lagOf(target) ?? "the dwell time has not elapsed")
      : undefined;
  }

  /**
   * Describes what a planned change would leave behind in the authority: nodes of its native
   * clients, or nodes that differ. Returns undefined if there is nothing.
   */
  #tie(): string | undefined {
    const authority = this.#authority;
    const holders = authority === undefined ? [] : this.#leases.holdersAt(authority);
    if (holders.length === 0) return authority?.isInOffice ? flawOf(authority) : undefined;
    const named = holders.slice(0, namedMax).map(({ id, path }) => `${id} owns ${path}`);
    const more = holders.length > namedMax ? `, and ${holders.length - namedMax} more` : "";
    const who = `clients of ${this.record.authority} hold leases or sessions there`;
    return `${who}: ${named.join(", ")}${more}; move them to a door first`;
  }

  /**
   * Switches the authority. With a `cause`, the switch is forced; otherwise the old authority's
   * last changes are imported first.
   */
  #handOver(to: string, cause: string | undefined): void {
    const { regionLog, gate, log } = this.#options;
    const { name: root } = this.plan;
    const from = this.#authority;
    const target = this.#links.get(to);
    this.#isHandingOver = true;
    this.#begin(async () => {
      try {
        await (cause === undefined ? from?.drain() : from?.interrupt(cause));
        this.#obstacle = (cause === undefined ? await this.#lastObstacle(target) : undefined) ?? "";
        if (this.#obstacle !== "") return;
        await regionLog.settled();
        const { authority: before } = this.record;
        await this.#write(nextEpoch(regionLog, root, this.record, to, cause !== undefined), true);
        const error =
          cause === undefined ? `the primary backend was ${before}` : `${before}: ${cause}`;
        log.warn({ root, error }, `switching the primary backend for ${root} to ${to}`);
        const isIdle = target?.state === "connected" && !target.memory.isOffering;
        if (!isIdle) void target?.interrupt();
      } finally {
        this.#isHandingOver = false;
        gate.release();
        for (const link of this.#links.values()) link.wake();
      }
    });
  }

  /** Waits until the next authority has the last writes, since it may refuse one of them. */
  async #lastObstacle(target: BackendLink | undefined): Promise<string | undefined> {
    const { regionLog } = this.#options;
    await regionLog.settled();
    if (target === undefined) return this.#tie();
    // An offer of the target would wait for this change.
    while (target.waiting > 0 && answers(target) && !target.memory.isOffering) {
      await sleep(regionLog.member.clock, catchUpPollMs);
    }
    return lagOf(target, 0) ?? flawOf(target) ?? this.#leaseFault(target) ?? this.#tie();
  }

  async #write(record: AuthorityRecord, isNewEpoch = false): Promise<void> {
    const { regionLog } = this.#options;
    const mounted = { root: this.plan.root, sources: [...this.#links.keys()] };
    await regionLog.append([
      recording(regionLog, this.plan.name, { ...record, mounted }, isNewEpoch),
    ]);
  }

  /** Starts a task. If it fails, the next tick retries it. */
  #begin(work: () => Promise<void>): void {
    this.#busy(work).catch((error: unknown) => {
      const { name: root } = this.plan;
      const fields = { root, error: (error as Error).message };
      this.#options.log.info(fields, `cannot switch the primary backend for ${root} yet`);
    });
  }

  async #busy(work: () => Promise<void>): Promise<void> {
    this.#isBusy = true;
    try {
      await work();
    } finally {
      this.#isBusy = false;
    }
  }
}
