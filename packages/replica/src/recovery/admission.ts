import type { NodeId } from "@meridian/consensus";
import type { Acquaintance, Storage } from "@meridian/storage";
import { type Encodable, type IMeetResponse, type IPeerHello, MeetOutcome } from "@meridian/wire";
import { generationOf } from "@meridian/wire/member-name";
import { Delays, saysDeparted, saysSuperseded } from "@meridian/transport";
import type { Clock, Log } from "@meridian/serving";
import { shell } from "@meridian/tree";

/** The dependencies of `BirthCheck`. */
export interface AdmissionOptions {
  readonly node: NodeId;
  readonly cluster: string;
  readonly storage: Pick<Storage, "member" | "admit" | "acquaint" | "markStale">;
  /** Configured voters of the cluster; this member may be one of them. */
  readonly voters: readonly NodeId[];
  /** Whether the node joins under a new name after an `AdmissionError`, instead of exiting. */
  readonly rejoins?: boolean;
  /** Whether the cluster is known to exist, so that empty voters alone cannot admit the member. */
  readonly mustJoin?: boolean;
  /** Called whenever a peer refuses to admit this member because of a later incarnation. */
  readonly onSuperseded?: () => void;
  /** Introduces this member to a peer; see `PeerTransport.meet`. */
  readonly meet: (to: NodeId, birth: string) => Promise<IMeetResponse>;
  readonly clock: Clock;
  /** Returns a random number in [0, 1), used to jitter the delays. */
  readonly random: () => number;
  readonly log: Log;
  /** Called once when the member is admitted, but not if it was already admitted at startup. */
  readonly onAdmitted: () => void;
  /** Called at most once, with an AdmissionError or a StorageError. The process must end. */
  readonly onFailure: (error: Error) => void;
}

/** Minimum and maximum delay between rounds of introductions. */
const rounds = { minMs: 50, maxMs: 1_000, growth: 2 };
/** Time after admission during which a peer may still reveal that this member was wiped. */
const doubtMs = 10_000;
/** Interval at which a long wait is logged. */
const tellMs = 5_000;
/**
 * Delays between follow-up introductions to the voters that were not needed for admission, and the
 * maximum number of follow-ups.
 */
const restMsMin = 1_000;
const restMsMax = 60_000;
const restsMax = 50;

/** Thrown when a member has lost its data and returned under its old name. */
export class AdmissionError extends Error {
  override readonly name = "AdmissionError";
  readonly code = "WIPED";
  /** A description of how the loss was detected, without the suggested remedy. */
  readonly loss: string;
  constructor(node: NodeId, loss: string) {
    super(
      `[WIPED] ${loss}. It cannot rejoin under this name. Remove it and add ` +
        shell`it under a new one: \`meridian member remove ${node}\`, then ` +
        "`meridian member add NAME --address HOST:PORT`",
    );
    this.loss = loss;
  }
}

/**
 * Admits a new member only if no earlier member with the same name can have participated.
 *
 * A member whose disk was wiped has lost its votes and acknowledgements. Under its old name, it
 * could help elect a second leader or cause committed entries to be lost. So every member's data
 * carries a random identifier, its birth. A new member introduces itself with its birth to the
 * others, which record the first birth of each name and refuse any other. The member may
 * participate once a majority of the other voters has recorded its birth. Any two such majorities
 * intersect, so a second birth always reaches a voter that knows the first. The remaining voters
 * are informed later, in case more than one of them loses its data.
 *
 * Empty members can be that majority: if six of nine are wiped, each has five welcomes. So until a
 * voter with committed entries welcomes it, a member also awaits every voter that it can reach.
 */
export class BirthCheck {
  readonly #options: AdmissionOptions;
  /** The peers, in the order in which they are contacted. */
  #others: NodeId[];
  readonly #welcomes = new Set<NodeId>();
  readonly #asked = new Set<NodeId>();
  /** The voters that could not be reached even after a majority had been. */
  readonly #unreachable = new Set<NodeId>();
  /** Whether a member with committed entries has welcomed this one. */
  #isJoiner = false;
  readonly #rounds: Delays;
  #admitted: boolean;
  #settled: boolean;
  #stopped = false;
  #cancel: () => void = () => {};
  #loggedAtMs: number;
  /** When this process was admitted; -Infinity if the member was already admitted at startup. */
  #admittedAtMs = -Infinity;

  constructor(options: AdmissionOptions) {
    this.#options = options;
    this.#rounds = new Delays(rounds, options);
    const { voters, node } = options;
    // Each member starts with the next one in the list, so that they ask different voters.
    const place = voters.indexOf(node) + 1;
    this.#others = [...voters.slice(place), ...voters.slice(0, Math.max(0, place - 1))];
    this.#settled = options.storage.member.admitted;
    this.#admitted = this.#settled && options.storage.member.isStale !== true;
    this.#loggedAtMs = options.clock.nowMs();
  }

  /** Whether the member may participate in the group. */
  get admitted(): boolean {
    return this.#admitted;
  }

  /** The progress of the admission, for a status page; empty once the member is admitted. */
  get waitsFor(): string {
    return this.#admitted
      ? ""
      : `waiting for confirmation from voters (${this.#welcomes.size} of ${this.#needed} received)`;
  }

  /** Begins the introductions, unless the member was admitted before. */
  start(): void {
    if (this.#options.storage.member.isStale === true) {
      return this.#options.clock.defer(() => this.#fail(this.#staleError("the leader")));
    }
    if (this.#admitted) return this.#rest(0);
    this.#consider();
    if (!this.#settled) this.#round();
  }

  /**
   * Contacts every other member once, now that this member is reachable. If it was admitted
   * earlier, the others may be backing off between connection attempts.
   */
  greet(): void {
    if (!this.#admitted) return;
    for (const other of this.#others) this.#introduce(other);
  }

  /** Responds to another member's introduction. */
  async answer(from: NodeId, birth: string): Promise<Encodable<IMeetResponse>> {
    const found = await this.#acquaint(from, birth);
    // The peer has just started and can respond now, so a new cluster need not wait for the
    // backoff.
    if (!this.#settled && this.#others.includes(from)) this.#introduce(from);
    if (found !== "other") {
      // A member that is not admitted may turn out to have been wiped, so its birth must not be
      // recorded.
      const birth = this.#admitted ? this.#options.storage.member.birth : "";
      return { outcome: MeetOutcome.WELCOME, birth };
    }
    this.#options.log.warn({ member: from }, "rejected a member that rejoined without its data");
    return { outcome: MeetOutcome.OTHER_BIRTH };
  }

  /** Adds members that joined the group after the settings were written. */
  know(members: readonly NodeId[]): void {
    if (!this.#admitted || this.#stopped) return;
    const { node } = this.#options;
    const strange = members.filter((one) => one !== node && !this.#others.includes(one));
    if (strange.length === 0) return;
    this.#others.push(...strange);
    this.#cancel();
    this.#rest(0);
  }

  /**
   * Handles a peer that has recorded a different birth for this member's name. The peer may be a
   * leftover node from an earlier cluster at the same addresses, so an admitted member trusts only
   * peers from its own platform. A very recent admission may be invalid, though: the settings may
   * list few voters, or only this member, while the group has since grown. In that case the real
   * peers are running and will connect within seconds.
   */
  onOtherBirth({ from, platform }: IPeerHello, ownPlatform: string): void {
    const { clock, voters } = this.#options;
    const isNew = clock.nowMs() - this.#admittedAtMs < doubtMs;
    const isInDoubt = isNew && (voters.length === 1 || ownPlatform === "");
    const isOwn = platform !== "" && platform === ownPlatform;
    if (!this.#admitted || isInDoubt || isOwn) this.#disown(from);
  }

  /**
   * Called when the leader relies on entries that this member no longer has. The member may have
   * lost votes as well. The loss is recorded on disk, because after a restart there may be no
   * leader to report it again.
   */
  onStale(leader: NodeId): void {
    this.#admitted = false;
    this.#options.storage.markStale().then(
      () => this.#fail(this.#staleError(leader)),
      (error: unknown) => this.#fail(error as Error),
    );
  }

  #staleError(leader: string): AdmissionError {
    const { node } = this.#options;
    const what =
      `the data of ${node} is an outdated copy, ` + "such as one restored from a machine snapshot";
    return new AdmissionError(
      node,
      `${what}: ${leader} has seen later votes or acknowledgements from ${node}`,
    );
  }

  #disown(by: NodeId): void {
    const { node, cluster } = this.#options;
    const loss =
      `the data directory of ${node} is new, but ${by} already knows a member of that name ` +
      `in cluster ${cluster}: its data was lost or replaced, including its votes and log`;
    this.#fail(new AdmissionError(node, loss));
  }

  /** Stops all callbacks. */
  stop(): void {
    this.#stopped = true;
    this.#cancel();
  }

  get #hasMajority(): boolean {
    return this.#welcomes.size >= this.#needed;
  }

  get #needed(): number {
    const { length } = this.#others;
    return length === 0 ? 0 : Math.floor(length / 2) + 1;
  }

  /** Runs a round of introductions. Voters that do not respond are asked last in the next round. */
  #round(): void {
    this.#ask();
    this.#tell();
    this.#cancel = this.#options.clock.after(this.#rounds.nextMs(), () => this.#round());
  }

  /** Asks a majority first and the rest afterwards, since handshakes can overload a new cluster. */
  #ask(): void {
    for (const other of this.#others) {
      if (!this.#hasMajority && this.#welcomes.size + this.#asked.size >= this.#needed) break;
      this.#introduce(other);
    }
  }

  /** Introduces the member to the remaining voters, one by one. */
  #rest(count: number): void {
    const strange = this.#others.filter((other) => !this.#welcomes.has(other));
    const [next] = strange;
    if (next === undefined || count === restsMax) return;
    const { clock, random } = this.#options;
    const lap = Math.floor(count / strange.length);
    const pauseMs = Math.min(restMsMin * 2 ** lap, restMsMax) * (0.5 + random());
    this.#cancel = clock.after(pauseMs, () => {
      this.#introduce(next);
      this.#rest(count + 1);
    });
  }

  #introduce(to: NodeId): void {
    if (this.#stopped || this.#welcomes.has(to) || this.#asked.has(to)) return;
    const { meet, storage } = this.#options;
    this.#asked.add(to);
    const met = meet(to, storage.member.birth).then((answer) => this.#onAnswer(to, answer));
    met.catch((error: Error) => this.#onError(to, error)).finally(() => this.#asked.delete(to));
  }

  /** The peer has not started, is partitioned, or belongs to another cluster or incarnation. */
  #onError(from: NodeId, error: Error): void {
    if (this.#stopped) return;
    this.#postpone(from);
    if (saysSuperseded(error) || saysDeparted(error)) return this.#onSuperseded(from);
    if (this.#hasMajority) this.#unreachable.add(from);
    this.#consider();
  }

  #onSuperseded(by: NodeId): void {
    this.#unreachable.delete(by);
    if (!this.#settled) this.#options.onSuperseded?.();
  }

  async #onWelcome(from: NodeId, { birth, removed, isFounded }: IMeetResponse): Promise<void> {
    // A peer that has lost its data cannot know which members existed before.
    if (birth !== "" && (await this.#acquaint(from, birth)) === "other") {
      return this.#postpone(from);
    }
    if (this.#stopped) return;
    // The settings may still list members that were removed permanently.
    if (birth !== "") this.#others = this.#others.filter((other) => !removed.includes(other));
    this.#welcomes.add(from);
    this.#isJoiner ||= isFounded;
    this.#consider();
    if (!this.#settled && this.#welcomes.size === this.#needed) this.#ask();
  }

  async #onAnswer(from: NodeId, answer: IMeetResponse): Promise<void> {
    if (this.#stopped) return;
    const { outcome } = answer;
    const { log } = this.#options;
    this.#unreachable.delete(from);
    if (outcome === MeetOutcome.WELCOME) return await this.#onWelcome(from, answer);
    if (outcome === MeetOutcome.OTHER_BIRTH) {
      this.#postpone(from);
      // An admitted member has a majority, so the other node must have used the name later and been
      // refused.
      if (this.#settled)
        log.warn({ by: from }, "another node tried to join under this member's name");
      else this.#disown(from);
    } else if (outcome === MeetOutcome.LEFT_OUT && !this.#settled) this.#onLeftOut(from);
    else if (outcome === MeetOutcome.SUPERSEDED) this.#onSuperseded(from);
  }

  /**
   * Gives up a name that the incarnation lacks, with two exceptions. A member of an abandoned
   * incarnation that does not rejoin waits for its operator to add it. A successor, such as `a.2`,
   * was added before it started, so the peer is merely behind.
   */
  #onLeftOut(by: NodeId): void {
    const { node, cluster, storage, rejoins = false } = this.#options;
    this.#postpone(by);
    const wasAbandoned = storage.member.forced !== undefined;
    if (wasAbandoned ? !rejoins : generationOf(node) > 1) return;
    const loss = `${by} reports that cluster ${cluster} was recovered without ${node}`;
    this.#fail(new AdmissionError(node, loss));
  }

  /** Moves a peer to the end of the contact order. */
  #postpone(other: NodeId): void {
    const place = this.#others.indexOf(other);
    if (place >= 0) this.#others.push(...this.#others.splice(place, 1));
  }

  /** Records the first birth that another member reports. */
  async #acquaint(other: NodeId, birth: string): Promise<Acquaintance> {
    try {
      return await this.#options.storage.acquaint(other, birth);
    } catch (error) {
      this.#fail(error as Error);
      throw error;
    }
  }

  #consider(): void {
    if (this.#settled || !this.#hasMajority) return;
    const mayObject = (it: NodeId) => !this.#welcomes.has(it) && !this.#unreachable.has(it);
    if (!this.#isJoiner && (this.#options.mustJoin === true || this.#others.some(mayObject)))
      return;
    this.#settled = true;
    this.#cancel();
    const { storage, onAdmitted } = this.#options;
    storage.admit(this.#isJoiner ? { isJoiner: true } : {}).then(
      () => {
        if (this.#stopped) return;
        this.#admitted = true;
        this.#admittedAtMs = this.#options.clock.nowMs();
        this.#rest(0);
        onAdmitted();
      },
      (error: unknown) => this.#fail(error as Error),
    );
  }

  #fail(error: Error): void {
    if (this.#stopped) return;
    this.#settled = true;
    this.stop();
    this.#options.onFailure(error);
  }

  #tell(): void {
    const { clock, log } = this.#options;
    if (clock.nowMs() - this.#loggedAtMs < tellMs) return;
    this.#loggedAtMs = clock.nowMs();
    const missing = this.#others.filter((other) => !this.#welcomes.has(other));
    log.info(
      { welcomes: this.#welcomes.size, needed: this.#needed, missing },
      "not admitted yet: waiting for voters to confirm that no other member has this name",
    );
  }
}
