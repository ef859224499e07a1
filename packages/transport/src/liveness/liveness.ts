import { type IMembersRequest, MeridianError } from "@meridian/wire";
import type { TransportClock } from "../clock.ts";
import { Contact, isSilence, type Report, stallMs, type Endpoint } from "./contact.ts";
import { Inquiry, type Standing, standingOf } from "./inquiry.ts";
import { ListeningClock } from "./listening-clock.ts";
import { Retry } from "./retry.ts";
import { Suspicion } from "./suspicion.ts";

/** The world of a `Liveness`. */
export interface LivenessOptions {
  readonly clock: TransportClock & { defer(callback: () => void): void };
  readonly random: () => number;
  /** The interval at which silence is examined. News never waits for it. */
  readonly tickMs: number;
  /** Returns the members that serve a cluster. */
  readonly membersOf: (cluster: string) => readonly Endpoint[];
  readonly detoursTo: (cluster: string) => readonly Endpoint[];
  /** Asks a member about its cluster. Without it, the view knows only what its users tell it. */
  readonly probe:
    | ((
        endpoint: Endpoint,
        known: IMembersRequest,
        deadlineMs: number,
      ) => Promise<Report | undefined>)
    | undefined;
}

/** How long a member holds a probe if it has no news, which is also the interval between probes. */
const probePeriodMs = 500;
const probeDeadlineMs = 5_000;
/** How long a cluster is probed after a doubt, and after its use. */
const interestMs = { doubt: 2_500, use: 30_000 };

/**
 * A process's view of which nodes are alive, and which lead. The SDK and each server have one, and
 * all their calls and streams consult it. It only routes: a wrong view costs time, never a result.
 *
 * It probes a cluster only while that is used or doubted. A member holds each probe until its term
 * or its leader changes, so a new leader is pushed, and wakes every call that waits.
 */
export class Liveness {
  /** The time in which silence is measured. It advances only while something listens or asks. */
  readonly time: ListeningClock;
  readonly #options: LivenessOptions;
  /** By cluster and address. */
  readonly #contacts = new Map<string, Contact>();
  readonly #suspicions = new Map<string, number>();
  readonly #inquiries = new Map<string, Inquiry>();
  readonly #listeners = new Set<() => void>();
  readonly #retries = new Set<() => void>();
  /** Knows only the stalls of this process. */
  readonly #own = new Suspicion();
  #cancelTick: (() => void) | undefined;
  #isClosed = false;

  constructor(options: LivenessOptions) {
    this.#options = options;
    this.time = new ListeningClock(options.clock, options.tickMs);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Whether this process has recently lacked processor time. */
  get isStrained(): boolean {
    return this.#periodMs > probePeriodMs;
  }

  /** A strained process probes less often. Otherwise its probes would keep an overload alive. */
  get #periodMs(): number {
    const ownMs = Math.ceil(this.#own.patienceMs(this.#options.clock.nowMs()));
    return Math.min(probeDeadlineMs, Math.max(probePeriodMs, ownMs));
  }

  get canProbe(): boolean {
    return !this.#isClosed && this.#options.probe !== undefined;
  }

  /** What is known about a way. */
  contactOf(endpoint: Endpoint): Contact {
    const key = `${endpoint.cluster} ${endpoint.address}`;
    const contact =
      this.#contacts.get(key) ?? new Contact(endpoint, this.#options.clock, this.time);
    this.#contacts.set(key, contact);
    contact.endpoint = endpoint;
    return contact;
  }

  /** The members of a cluster and, while they are cut off, the detours. See `Picker`. */
  contactsOf(cluster: string): readonly Contact[] {
    const contacts = this.#inquiries.get(cluster)?.contacts ?? [];
    return contacts.length > 0 ? contacts : this.#membersOf(cluster);
  }

  /** The leader of the highest term that the probes have found. */
  leaderOf(cluster: string): string | undefined {
    return this.#inquiries.get(cluster)?.latest?.leader;
  }

  standingOf(cluster: string): Standing {
    return standingOf(this.#inquiries.get(cluster)?.contacts ?? []);
  }

  /** Whether all members are silent, or have had no leader for longer than an election takes. */
  isOutOfReach(cluster: string): boolean {
    return ["silent", "no-quorum"].includes(
      standingOf(this.#inquiries.get(cluster)?.members ?? []),
    );
  }

  /** A number that grows while the member at an address is suspected. */
  suspicionsOf(address: string): number {
    return this.#suspicions.get(address) ?? 0;
  }

  isProbed(cluster: string): boolean {
    return this.#inquiries.has(cluster);
  }

  /**
   * Probes the leader and each site of a cluster for a while. With `isDirect`, the caller needs no
   * detours.
   */
  use(cluster: string, isDirect: boolean = false): void {
    const { sites = 0, detours = 0 } = this.#inquiries.get(cluster)?.untilMs ?? {};
    const inquiry = this.#inquire(cluster, interestMs.use, isDirect);
    if (inquiry === undefined) return;
    inquiry.untilMs.sites = inquiry.untilMs.some;
    if (Math.min(sites, isDirect ? sites : detours) <= this.time.nowMs())
      this.#advance(cluster, inquiry);
  }

  /** Finds out, with few probes, how a cluster stands. `subject` is probed in any case. */
  doubt(cluster: string, subject?: Contact, isDirect: boolean = false): void {
    const known = this.#inquiries.get(cluster);
    const inquiry = this.#inquire(cluster, interestMs.doubt, isDirect);
    const isFirst = known === undefined || (subject !== undefined && !known.subjects.has(subject));
    if (subject) inquiry?.subjects.set(subject, this.time.nowMs() + interestMs.doubt);
    if (inquiry !== undefined && isFirst) this.#advance(cluster, inquiry);
  }

  /** Probes a member of a cluster in use now, unless a probe is under way. */
  recheck(contact: Contact): void {
    if (!contact.isAnswering) contact.restsUntilMs = -Infinity;
    this.#probe(contact);
  }

  /** Calls `look` on every tick and with all news, until the returned function is called. */
  listen(look: () => void): () => void {
    this.#listeners.add(look);
    this.#startTicks();
    return () => void this.#listeners.delete(look);
  }

  /**
   * Calls `look` after a delay that is shorter than a tick, once waiting input has been read.
   * Returns the function that cancels it, or undefined if a tick comes first.
   */
  lookAfter(delayMs: number, look: () => void): (() => void) | undefined {
    const { clock, tickMs } = this.#options;
    return delayMs < tickMs ? clock.after(delayMs, () => clock.defer(look)) : undefined;
  }

  /** Like `listen`, but once in `periodMs`, and never before waiting input has been read. */
  every(periodMs: number, task: () => void): () => void {
    const { clock, tickMs } = this.#options;
    let ranAtMs = clock.nowMs();
    return this.listen(() => {
      if (clock.nowMs() - ranAtMs < periodMs - tickMs / 2) return;
      ranAtMs = clock.nowMs();
      task();
    });
  }

  /** Returns a schedule for attempts, whose delays end with the news of a leader. */
  retry(): Retry {
    const { clock, random } = this.#options;
    const onLeader = (wake: () => void): (() => void) => {
      this.#retries.add(wake);
      return () => void this.#retries.delete(wake);
    };
    return new Retry({ after: (ms, task) => clock.after(ms, task), random, onLeader });
  }

  /** Stops the probes, and calls the listeners a last time. */
  close(): void {
    this.#isClosed = true;
    this.#inquiries.clear();
    this.#cancelTick?.();
    this.#wake(this.#listeners);
  }

  #membersOf(cluster: string): readonly Contact[] {
    return this.#options.membersOf(cluster).map((endpoint) => this.contactOf(endpoint));
  }

  #inquire(cluster: string, forMs: number, isDirect: boolean): Inquiry | undefined {
    if (!this.canProbe) return undefined;
    this.#startTicks();
    const inquiry = this.#inquiries.get(cluster) ?? new Inquiry();
    if (inquiry.members.length === 0) inquiry.members = this.#membersOf(cluster);
    this.#inquiries.set(cluster, inquiry);
    const { untilMs } = inquiry;
    const endMs = this.time.nowMs() + forMs;
    untilMs.some = Math.max(untilMs.some, endMs);
    if (!isDirect) untilMs.detours = Math.max(untilMs.detours, endMs);
    return inquiry;
  }

  /** Sends the probes that are due. During an election, those of all detours would hold it up. */
  #advance(cluster: string, inquiry: Inquiry): void {
    const nowMs = this.time.nowMs();
    const isCut = this.isOutOfReach(cluster);
    const detours =
      isCut && nowMs < inquiry.untilMs.detours ? this.#options.detoursTo(cluster) : [];
    const before = inquiry.detours;
    inquiry.detours = detours.map((endpoint) => this.contactOf(endpoint));
    for (const detour of before) if (!inquiry.detours.includes(detour)) detour.forget();
    for (const contact of inquiry.wanted(nowMs)) this.#probe(contact);
  }

  #probe(contact: Contact): void {
    const { endpoint, report } = contact;
    if (contact.probe !== undefined || this.time.nowMs() < contact.restsUntilMs) return;
    if (!this.#inquiries.has(endpoint.cluster)) return;
    const waitMs = contact.isAnswering ? this.#periodMs : 0;
    contact.asked(waitMs);
    const { probe } = contact;
    const end = (answer: Report | undefined): void => {
      if (contact.probe === probe) this.#end(contact, answer);
    };
    const known = { term: report.term ?? 0, hasLeader: Boolean(report.leader), waitMs };
    this.#options.probe?.(endpoint, known, waitMs + probeDeadlineMs).then(end, (error: unknown) => {
      if (!(error instanceof MeridianError) || isSilence(error)) return end(undefined);
      // A refusal is a sign of life, and the request that follows gets to report its reason.
      end(contact.isDetour ? { leader: "" } : {});
    });
  }

  #end(contact: Contact, report: Report | undefined): void {
    const { endpoint, probe, isAnswering, report: before } = contact;
    const inquiry = this.#inquiries.get(endpoint.cluster);
    const isSame = isAnswering && report?.leader === before.leader && report?.term === before.term;
    contact.answered(report);
    const restMs = this.#restMs(report, isSame);
    contact.restsUntilMs = (probe?.sinceMs ?? 0) + restMs;
    if (inquiry === undefined) return;
    const hasNewLeader = inquiry.review(this.time.nowMs(), contact);
    this.#advance(endpoint.cluster, inquiry);
    if (!isSame) this.#wake(this.#listeners);
    if (hasNewLeader) this.#wake(this.#retries);
  }

  /** Spaces the probes that are not held, such as those of a closed port. */
  #restMs(report: Report | undefined, isSame: boolean): number {
    if (report === undefined) return this.#periodMs / 2;
    return isSame && (report.heldMs ?? 0) < probePeriodMs / 2 ? this.#periodMs : 0;
  }

  #wake(callbacks: ReadonlySet<() => void>): void {
    // A callback may add others, which must wait for the next occasion.
    for (const callback of Array.from(callbacks)) if (callbacks.has(callback)) callback();
  }

  #startTicks(): void {
    if (this.#cancelTick !== undefined || this.#isClosed) return;
    const { clock, tickMs } = this.#options;
    this.time.tick();
    // After a process pause, timers run before the input that arrived in the meantime.
    this.#cancelTick = clock.after(tickMs, () => clock.defer(() => this.#tick()));
  }

  #tick(): void {
    this.#cancelTick = undefined;
    if (this.#isClosed || this.#inquiries.size + this.#listeners.size === 0) return;
    this.#noteStall(this.time.tick());
    this.#startTicks();
    for (const [cluster, inquiry] of this.#inquiries) this.#sweep(cluster, inquiry);
    this.#wake(this.#listeners);
  }

  #noteStall(lateMs: number): void {
    if (lateMs < stallMs) return;
    const nowMs = this.#options.clock.nowMs();
    this.#own.stalled(lateMs, nowMs);
    for (const { suspicion } of this.#contacts.values()) suspicion.stalled(lateMs, nowMs);
  }

  #sweep(cluster: string, inquiry: Inquiry): void {
    const nowMs = this.time.nowMs();
    const { subjects } = inquiry;
    const before = [...inquiry.contacts, ...subjects.keys()];
    if (nowMs >= inquiry.untilMs.some) {
      this.#inquiries.delete(cluster);
      return before.forEach((contact) => contact.forget());
    }
    inquiry.members = this.#membersOf(cluster);
    for (const [subject, untilMs] of subjects) if (nowMs >= untilMs) subjects.delete(subject);
    for (const contact of before) {
      const { address } = contact.endpoint;
      if (contact.isSuspected) this.#suspicions.set(address, this.suspicionsOf(address) + 1);
      if (!subjects.has(contact) && !inquiry.contacts.includes(contact)) contact.forget();
      // A caller's own channel need not enforce deadlines.
      if (nowMs > (contact.probe?.dueAtMs ?? nowMs) + probeDeadlineMs)
        this.#end(contact, undefined);
    }
    inquiry.review(nowMs);
    this.#advance(cluster, inquiry);
    if (inquiry.deadEnd !== undefined) this.#probe(inquiry.deadEnd);
  }
}
