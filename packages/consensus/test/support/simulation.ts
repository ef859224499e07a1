import type { Configuration, Message, NodeId, Ready, Timing } from "../../src/index.ts";
import { isJoint, membersOf, Quorum, votersOf } from "../../src/index.ts";
import { assert, Checks } from "./checks.ts";
import { drawChange } from "./changes.ts";
import { bytes } from "./codec.ts";
import type { Faults } from "./faults.ts";
import { calm, drawFaults } from "./faults.ts";
import { Member } from "./member.ts";
import { seeded } from "./random.ts";

/** Settings of a run. The seed determines the rest. */
export interface SimulationOptions {
  readonly seed: number;
  readonly configuration: Configuration;
  /** Returns each member's timing. Groups may have different timeouts. */
  readonly timing: (id: NodeId) => Timing;
  /**
   * Members that may become voters or learners, and be removed again. Includes the initial ones.
   */
  readonly pool?: readonly NodeId[];
  /** Whether a new voter must first be a learner that has nearly caught up. */
  readonly guarded?: boolean;
  /** Whether reads within a lease skip the quorum round. If so, clocks run at different speeds. */
  readonly leases?: boolean;
  /** Members that neither send nor read the messages between sites, as earlier releases do. */
  readonly earlier?: readonly NodeId[];
}

/** Event counts for a run. */
export interface Counts {
  elections: number;
  crashes: number;
  partitions: number;
  snapshots: number;
  transfers: number;
  commits: number;
  reads: number;
  replacements: number;
  witnessLeads: number;
  changes: number;
  pauses: number;
  /** Counts of lost logs, and of members that recovered afterwards. */
  losses: number;
  recoveries: number;
  leaseReads: number;
  /** Entries that a follower has applied before any leader. */
  siteCommits: number;
}

/** Length of a tick in virtual time, on an accurate clock. */
const tickMs = 10;
/** Interval at which an operator checks for a leader. */
const operatorTicks = 40;
/** Speed of the slowest clock. The fastest clock deviates by the same amount. */
const slowest = 0.8;

const siteTypes = /subscribe|permit|stored|confirm/;

interface Flight {
  readonly at: number;
  readonly message: Message;
}

/**
 * Simulates a whole group in memory, on virtual time. It first injects every kind of fault. Then
 * the faults stop, and the group must converge.
 */
export class Simulation {
  readonly counts: Counts = {
    elections: 0,
    crashes: 0,
    partitions: 0,
    snapshots: 0,
    transfers: 0,
    commits: 0,
    reads: 0,
    replacements: 0,
    witnessLeads: 0,
    changes: 0,
    pauses: 0,
    losses: 0,
    recoveries: 0,
    leaseReads: 0,
    siteCommits: 0,
  };
  readonly members = new Map<NodeId, Member>();
  readonly #options: SimulationOptions;
  readonly #random: () => number;
  readonly #checks = new Checks();
  readonly #quorum: Quorum;
  readonly #ids: readonly NodeId[];
  /** Minimum commit index that each read must return, by member and context. */
  readonly #asked = new Map<string, number>();
  /** Speed of each member's clock. */
  readonly #speeds = new Map<NodeId, number>();
  readonly #applied = new Map<NodeId, number>();
  /** Configuration of each member, including members that are down. */
  readonly #configurations = new Map<NodeId, Configuration>();
  /** Suspended processes, and the tick at which they resume. Messages to them wait. */
  readonly #paused = new Map<NodeId, number>();
  /** The last permit that was sent, by member and term. */
  readonly #permits = new Map<string, number>();
  #flights: Flight[] = [];
  #cut = new Set<string>();
  #now = 0;
  #context = 0;
  #proposals = 0;
  #faults: Faults;

  constructor(options: SimulationOptions) {
    this.#options = options;
    this.#random = seeded(options.seed);
    this.#quorum = new Quorum(options.configuration);
    this.#ids = options.pool ?? membersOf(options.configuration);
    this.#faults = drawFaults(this.#random, options.pool !== undefined);
    for (const id of this.#ids) this.#add(id);
  }

  /** Runs with faults for the given number of ticks. */
  runFaults(ticks: number): void {
    for (let tick = 0; tick < ticks; tick++) {
      this.#injectFaults();
      this.#work();
      this.#beat(0.9);
    }
  }

  /**
   * Runs without faults, and requires every member to apply a new entry within `ticks`.
   * @throws {Error} if a member does not.
   */
  converge(ticks: number): void {
    this.#faults = calm;
    this.#cut.clear();
    for (const [id, member] of this.members) if (!member.running) this.#start(id, member);
    let goal: number | undefined;
    for (let tick = 0; tick < ticks; tick++) {
      this.#beat(1);
      const leader = this.#leader();
      if (leader === undefined) {
        if (tick % operatorTicks === operatorTicks - 1)
          this.#summon(Math.floor(tick / operatorTicks));
        continue;
      }
      if (goal === undefined || this.#checks.committedIndex < goal) {
        const proposal = leader.raft.propose([bytes(`last ${tick}`)]);
        if (proposal.accepted) goal ??= proposal.index;
      }
      const reached = goal;
      if (reached === undefined) continue;
      const { configuration } = leader.raft.status();
      if (isJoint(configuration) || this.#asked.size > 0) continue;
      if (membersOf(configuration).every((id) => this.#applied.get(id)! >= reached)) return;
    }
    throw new Error(`no progress in ${ticks} calm ticks: ${this.#describe()}`);
  }

  /**
   * Simulates an operator forcing an election, since the group that holds leadership may be unable
   * to lead.
   */
  #summon(turn: number): void {
    const member = this.members.get(this.#ids[turn % this.#ids.length]!)!;
    if (member.raft.status().configuration.heldBy === undefined) return;
    member.raft.campaign({ byHand: true });
  }

  #add(id: NodeId): void {
    const { configuration, timing, seed, leases = false, guarded = false } = this.#options;
    const random = seeded(seed * 31 + this.#ids.indexOf(id));
    const leaseMs = (timing(id).leaseTicks - 1) * tickMs * slowest;
    this.#speeds.set(id, slowest + random() * (1 / slowest - slowest));
    const member: Member = new Member(
      {
        id,
        configuration,
        timing: timing(id),
        random,
        leaseMs: leases ? leaseMs : undefined,
        limits: {
          inflightMax: 4,
          appendBytesMax: 64,
          applyBytesMax: 4096,
          promotionEntriesMax: guarded ? 10 : Infinity,
        },
      },
      {
        send: (message) => this.#send(message),
        apply: (entry) => {
          this.#applied.set(id, entry.index);
          if (!this.#checks.applies(id, entry)) return;
          this.counts.commits += 1;
          const hasPermit = (this.#permits.get(`${id} ${entry.term}`) ?? 0) >= entry.index;
          if (hasPermit && member.raft.status().role === "follower") this.counts.siteCommits += 1;
          this.#assertDurable(entry.index, entry.term);
        },
        install: (mark) => {
          this.counts.snapshots += 1;
          this.#applied.set(id, mark.index);
        },
        read: ({ context, index }) => {
          const floor = this.#asked.get(`${id} ${context}`);
          assert(floor !== undefined, `${id} answers ${context}, which no client asked`);
          this.#asked.delete(`${id} ${context}`);
          if (index === undefined) return;
          this.counts.reads += 1;
          assert(index >= floor, `a read at ${id} sees ${index}, but ${floor} was committed`);
        },
      },
    );
    this.members.set(id, member);
    this.#start(id, member);
  }

  #start(id: NodeId, member: Member): void {
    member.start();
    const mark = member.disk.snapshot();
    const terms: number[] = [];
    for (let index = 0; index <= member.disk.lastIndex(); index++) {
      terms.push(member.disk.term(index) ?? this.#checks.committedTerm(index) ?? -1);
    }
    this.#applied.set(id, mark?.index ?? 0);
    this.#configurations.set(id, member.raft.status().configuration);
    this.#checks.starts(id, member.raft.status().term, terms);
  }

  /** Runs one tick of virtual time: deliveries, disks and clocks. A clock may miss ticks. */
  #beat(clock: number): void {
    this.#now += 1;
    this.#wake();
    this.#deliver();
    for (const [id, member] of this.members) {
      if (!member.running || this.#paused.has(id)) continue;
      if (this.#random() < clock) member.raft.tick(this.#nowMs(id));
      this.#collect(id, member);
      if (this.#random() >= this.#faults.diskDelay) this.#completeWrites(id, member);
    }
  }

  #completeWrites(id: NodeId, member: Member): void {
    const all = member.writes.length;
    member.completeWrites(this.#faults === calm ? all : Math.ceil(this.#random() * all));
    this.#collect(id, member);
  }

  #collect(id: NodeId, member: Member): void {
    for (let ready = this.#take(id, member); ready !== undefined;) ready = this.#take(id, member);
    const { role, term, progress, configuration } = member.raft.status();
    this.#configurations.set(id, configuration);
    if (role !== "leader") return;
    for (const { match, next } of progress.values()) assert(next > match, `${id}: next <= match`);
    this.#checks.leads(id, term);
  }

  #take(id: NodeId, member: Member): Ready | undefined {
    const wasRecovering = member.disk.recovering;
    const ready = member.collect();
    const persist = ready?.persist;
    if (persist !== undefined) {
      if (this.#checks.persists(id, persist)) this.counts.replacements += 1;
    }
    if (wasRecovering && !member.disk.recovering) this.counts.recoveries += 1;
    if (ready?.soft?.role === "leader") {
      this.counts.elections += 1;
      if (this.#options.configuration.witnesses.includes(id)) this.counts.witnessLeads += 1;
    }
    return ready;
  }

  #send(message: Message): void {
    this.#checks.sends(message);
    if (message.type === "permit")
      this.#permits.set(`${message.to} ${message.term}`, message.index);
    const { loss, duplication, delayMax } = this.#faults;
    const lost = this.#random() < loss || this.#cut.has(`${message.from}>${message.to}`);
    if (message.type === "snapshot") this.#scheduleReport(message, !lost);
    if (lost) return;
    const copies = this.#random() < duplication ? 2 : 1;
    for (let copy = 0; copy < copies; copy++) {
      this.#flights.push({ at: this.#now + 1 + Math.floor(this.#random() * delayMax), message });
    }
  }

  /** Schedules a report to the sender's driver on whether the snapshot was installed. */
  #scheduleReport(message: Message, installed: boolean): void {
    const { from, to } = message;
    const sender = this.members.get(from)!;
    const raft = sender.raft;
    this.#later(() => {
      if (sender.running && sender.raft === raft) raft.reportSnapshot(to, installed);
    });
  }

  readonly #reports: { readonly at: number; readonly run: () => void }[] = [];

  #later(run: () => void): void {
    this.#reports.push({ at: this.#now + 3 + Math.floor(this.#random() * 10), run });
  }

  #deliver(): void {
    const due: Flight[] = [];
    const later: Flight[] = [];
    for (const flight of this.#flights) {
      const waits = flight.at > this.#now || this.#paused.has(flight.message.to);
      (waits ? later : due).push(flight);
    }
    this.#flights = later;
    for (const { message } of due) {
      const member = this.members.get(message.to);
      if (member?.running !== true) continue;
      if (this.#options.earlier?.includes(message.to) && siteTypes.test(message.type)) continue;
      member.raft.step(
        message,
        message.type === "read-index" ? this.#nowMs(message.to) : undefined,
      );
      if (this.#random() < 0.5) this.#collect(message.to, member);
    }
    const reports = this.#reports.filter((report) => report.at <= this.#now);
    for (const report of reports) {
      this.#reports.splice(this.#reports.indexOf(report), 1);
      report.run();
    }
  }

  /** Simulates clients. */
  #work(): void {
    const member = this.#pick();
    if (member === undefined) return;
    if (!this.#options.earlier?.includes(member.raft.status().id)) member.raft.reportClients();
    const leader = this.#random() < 0.9 ? (this.#leader() ?? member) : member;
    if (this.#random() < 0.5) {
      const count = 1 + Math.floor(this.#random() * 3);
      const commands = Array.from({ length: count }, () => bytes(`${++this.#proposals}`));
      leader.raft.propose(commands);
    }
    if (this.#random() < 0.3) {
      const reader = this.#random() < 0.5 ? leader : member;
      this.#read(reader.raft.status().id, reader);
    }
  }

  #injectFaults(): void {
    const { crash, partition, transfer, snapshot, change, pause } = this.#faults;
    const member = this.#pick();
    if (member !== undefined && this.#random() < crash) this.#crash(member);
    if (this.#random() < pause) this.#pauseLeader();
    if (this.#random() < crash / 5) this.#crashGroup();
    for (const [id, down] of this.members) {
      if (!down.running && this.#random() < 0.03) this.#start(id, down);
    }
    if (this.#random() < partition) this.#partition();
    if (this.#random() < change) this.#changeMembers();
    const leader = this.#leader();
    if (leader !== undefined && this.#random() < transfer) {
      const voters = votersOf(this.#options.configuration);
      const to = voters[Math.floor(this.#random() * voters.length)]!;
      if (leader.raft.transferLeadership(to) === "started") this.counts.transfers += 1;
    }
    const saver = this.#pick();
    if (saver !== undefined && this.#random() < snapshot) this.#saveSnapshot(saver);
  }

  /** Picks a partition: individual one-way links, a two-way split, one isolated group, or none. */
  #partition(): void {
    this.counts.partitions += 1;
    this.#cut.clear();
    const kind = this.#random();
    if (kind < 0.3) return;
    const group = kind < 0.5 ? this.#pickGroup() : undefined;
    const side = new Set(group ?? this.#ids.filter(() => this.#random() < 0.5));
    for (const from of this.#ids) {
      for (const to of this.#ids) {
        const apart = kind < 0.75 ? side.has(from) !== side.has(to) : this.#random() < 0.3;
        if (apart) this.#cut.add(`${from}>${to}`);
      }
    }
  }

  /** Suspends a process, as a long garbage collection does, while the other clocks continue. */
  #pauseLeader(): void {
    const leader = this.#leader();
    if (leader === undefined) return;
    this.counts.pauses += 1;
    this.#paused.set(leader.raft.status().id, this.#now + Math.ceil(this.#random() * 60));
  }

  /** Resumes suspended processes. The first input that each receives is a client's read. */
  #wake(): void {
    for (const [id, until] of this.#paused) {
      if (until > this.#now && this.#faults !== calm) continue;
      this.#paused.delete(id);
      const member = this.members.get(id)!;
      if (member.running) this.#read(id, member);
    }
  }

  #read(id: NodeId, member: Member): void {
    const context = ++this.#context;
    this.#asked.set(`${id} ${context}`, this.#checks.committedIndex);
    member.raft.readIndex(context, this.#nowMs(id));
    const { reads } = this.counts;
    this.#collect(id, member);
    if (this.#options.leases === true) this.counts.leaseReads += this.counts.reads - reads;
  }

  #nowMs(id: NodeId): number {
    return this.#now * tickMs * this.#speeds.get(id)!;
  }

  /** Crashes a whole group, as if its site lost power. */
  #crashGroup(): void {
    for (const id of this.#pickGroup()) {
      const member = this.members.get(id)!;
      if (member.running) this.#crash(member);
    }
  }

  #crash(member: Member): void {
    const { id } = member.raft.status();
    this.counts.crashes += 1;
    member.crash(Math.floor(this.#random() * (member.writes.length + 1)));
    for (const read of this.#asked.keys()) if (read.startsWith(`${id} `)) this.#asked.delete(read);
    if (this.#random() < this.#faults.damage && this.#survives(id)) {
      this.counts.losses += 1;
      member.disk.loseLog();
    }
    // Messages that the member sent before may still be in flight.
    if (this.#random() < 0.4) this.#start(id, member);
  }

  /** Whether the group could make progress if this member never recovered its log. */
  #survives(lost: NodeId): boolean {
    const whole = (id: NodeId): boolean => id !== lost && !this.members.get(id)!.disk.recovering;
    const configurations = [...this.#configurations.values()];
    if (!configurations.every((configuration) => new Quorum(configuration).reached(whole))) {
      return false;
    }
    const { committedIndex } = this.#checks;
    const term = this.#checks.committedTerm(committedIndex);
    const { witnesses } = this.#options.configuration;
    // A witness that received its log as a snapshot has no state to give other members.
    return this.#ids.some((id) => {
      const { disk } = this.members.get(id)!;
      return whole(id) && !witnesses.includes(id) && disk.term(committedIndex) === term;
    });
  }

  #pickGroup(): readonly NodeId[] {
    const { groups } = this.#options.configuration;
    return groups[Math.floor(this.#random() * groups.length)]!.voters;
  }

  /**
   * Changes the membership. Either a joint configuration makes some of the pool voters and some
   * learners, or a single voter is added or removed.
   */
  #changeMembers(): void {
    const leader = this.#leader();
    if (leader === undefined) return;
    const { configuration } = leader.raft.status();
    const { guarded = false, configuration: first } = this.#options;
    const next = drawChange(this.#random, { configuration, first, pool: this.#ids, guarded });
    const whole = (id: NodeId): boolean => !this.members.get(id)!.disk.recovering;
    if (votersOf(next).length > 0 && !new Quorum(next).reached(whole)) return;
    if (leader.raft.proposeConfiguration(next).accepted) this.counts.changes += 1;
  }

  #saveSnapshot(member: Member): void {
    const { appliedIndex, id } = member.raft.status();
    const index = Math.min(appliedIndex, member.disk.lastIndex());
    const term = index < member.disk.firstIndex() ? undefined : member.disk.term(index);
    if (term === undefined || term !== this.#checks.committedTerm(index)) return;
    if (this.#options.configuration.witnesses.includes(id)) return;
    const configuration = member.raft.configurationAt(index);
    if (configuration === undefined) return;
    const keep = Math.floor(this.#random() * 10);
    member.disk.saveSnapshot({ index, term, configuration }, index - keep);
  }

  /** Checks that an entry is durable on a quorum by the time any member first applies it. */
  #assertDurable(index: number, term: number): void {
    if (this.#options.pool !== undefined) return;
    const holds = (id: NodeId): boolean => {
      const { disk } = this.members.get(id)!;
      // Lost entries count as durable, since a recovering member promises nothing that depends on
      // them.
      if (disk.recovering) return true;
      return disk.term(index) === term || disk.firstIndex() - 1 > index;
    };
    assert(this.#quorum.reached(holds), `${index}@${term} is applied, and not on a quorum's disks`);
  }

  #pick(): Member | undefined {
    const running = [...this.members.values()].filter((member) => member.running);
    return running[Math.floor(this.#random() * running.length)];
  }

  #leader(): Member | undefined {
    let best: Member | undefined;
    for (const member of this.members.values()) {
      if (!member.running || member.raft.status().role !== "leader") continue;
      if (best === undefined || member.raft.status().term > best.raft.status().term) best = member;
    }
    return best;
  }

  #describe(): string {
    return [...this.members]
      .map(([id, member]) => {
        const { role, term, commitIndex, lastIndex, recovering } = member.raft.status();
        const state = `${role}${recovering ? " recovering" : ""}`;
        return `${id} ${state} term ${term} commit ${commitIndex} last ${lastIndex}`;
      })
      .concat([`${this.#asked.size} reads wait`])
      .join("; ");
  }
}
