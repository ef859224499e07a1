import {
  type Flakiness,
  flakyPeers,
  type Group,
  type GroupOptions,
  type GroupPlan,
  Links,
  Scene,
  standIn,
  type VotersPlan,
} from "@meridian/replica/harness";
import { NoBetterCopyError } from "@meridian/replica";
import { every } from "@meridian/serving";
import { type CrashOutcome, StorageError } from "@meridian/storage";
import type { PeerFrame, PeerTransport } from "@meridian/transport";
import type { Trace } from "../scenario.ts";
import { Damages } from "./damages.ts";
import { Ledger } from "./ledger.ts";
import { Rot } from "./rot.ts";
import type { Setup } from "./setup.ts";

/** A node's state. "gone" is permanent. */
export type NodeState = "up" | "down" | "paused" | "gone";

/** The group that a world simulates. */
export interface Stage {
  readonly plan: GroupPlan;
  readonly options: Partial<Pick<GroupOptions, "timing" | "make">>;
  /** The path under which clients do all their work. */
  readonly root: string;
  /** Delay between two nodes. Default: 1 ms. */
  delayMs?(from: string, to: string): number;
}

/** A task scheduled for the run's driver. */
interface Due {
  readonly atMs: number;
  readonly task: () => Promise<void> | void;
}

/** Limit on callbacks, used instead of real time. A run that reaches it is in a livelock. */
const stepsMax = 3_000_000;

/** A group under faults: its nodes, the links between them, and the scheduled recoveries. */
export class World {
  readonly setup: Setup;
  readonly stage: Stage;
  readonly scene: Scene;
  readonly ledger: Ledger;
  readonly links: Links;
  readonly flakiness: Flakiness = { lost: 0, doubled: 0, late: 0, lateMsMax: 100 };
  /** Event counts by name. */
  readonly counts = new Map<string, number>();
  readonly damages: Damages = new Damages(this);
  readonly rot: Rot = new Rot(this);
  /** Number of membership changes that were requested but not yet answered. */
  changing = 0;
  /** Whether faults have ended. One that was to begin later then does not. */
  isHealing = false;
  /** Client addresses. */
  readonly clients: string[] = [];
  readonly #random: () => number;
  readonly #states = new Map<string, NodeState>();
  /** Nodes that will crash on their next write. */
  readonly #armed = new Set<string>();
  /** Nodes that were admitted before their last start. */
  readonly restarted: Set<string> = new Set();
  /** Nodes that are allowed to exit because their disk was broken. */
  readonly #excused = new Set<string>();
  /** Damaged nodes that start again once another node leads. */
  readonly #waiting = new Set<string>();
  readonly #newcomers: string[] = [];
  #dues: Due[] = [];
  #group: Group | undefined;

  constructor(seed: number, setup: Setup, stage: Stage, random: () => number, trace: Trace) {
    this.setup = setup;
    this.stage = stage;
    this.#random = random;
    this.scene = new Scene(seed, [stage.plan]);
    this.links = new Links(this.scene, (name) => this.addressOf(name));
    this.ledger = new Ledger(trace, () => this.nowMs);
  }

  get nowMs(): number {
    return this.scene.clock.nowMs();
  }

  get group(): Group {
    if (this.#group === undefined) throw new Error("the group has not started");
    return this.#group;
  }

  /** All nodes, whether or not they are members. */
  get names(): readonly string[] {
    return [...this.group.names, ...this.#newcomers];
  }

  /** Returns the address of a node or client. */
  addressOf(name: string): string {
    return this.#newcomers.includes(name) ? `${name}:7400` : name;
  }

  /** Whether a node is a witness, which stores the log but no state. */
  isWitness(name: string): boolean {
    return this.votersPlans.some(
      (plan) => plan.witness === true && name.startsWith(`${plan.name}-`),
    );
  }

  /** Returns the fault-free latency from one node to another. */
  delayMs(from: string, to: string): number {
    return this.stage.delayMs?.(from, to) ?? 1;
  }

  /** Starts the group. */
  async start(): Promise<void> {
    const { setup, stage, scene, ledger } = this;
    const { snapshotEntries, keptEntries, verifyPauseMs } = setup;
    this.#group = await scene.group(stage.plan, {
      limits: { snapshotEntries, keptEntries, verifyPauseMs },
      // Keep most of the history on disk, where the oldest part is compacted during the run.
      tree: { historyTransactionsMax: 8, ...(setup.storesValues && { storedBytesMin: 1 }) },
      pageBytesMax: 64 * 1024,
      ...stage.options,
      hooks: {
        storage: (name, storage) => ledger.watchStorage(name, this.rot.watch(name, storage)),
        peers: (name, peers) =>
          flakyPeers(this.#counted(name, peers), {
            flakiness: this.flakiness,
            clock: scene.clock,
            random: this.#random,
            noted: (mishap) => this.count(`message ${mishap}`),
          }),
        clockRate: () => 1 + (this.#random() * 2 - 1) * setup.drift,
        writing: (name) => this.#onWriting(name),
        booted: (name, life) => {
          this.#states.set(name, "up");
          if (life.storage.member.admitted) this.restarted.add(name);
          ledger.watchLife(name, life, this.isWitness(name));
        },
        fatal: (name, error) => this.#onFatal(name, error),
      },
    });
    for (const name of this.names) this.#settleIn(name);
  }

  /** Counts the entries that a member relays for another, and its transfers. */
  #counted(name: string, peers: PeerTransport): PeerTransport {
    const send = (to: string, frame: PeerFrame): void => {
      for (const message of frame.messages) {
        if (message.type !== "append" || message.from === name) continue;
        this.count("entry relayed", message.entries.length);
      }
      peers.send(to, frame);
    };
    const sendSnapshot: PeerTransport["sendSnapshot"] = async (to, snapshot) => {
      const installed = await peers.sendSnapshot(to, snapshot);
      if (this.setup.storesValues)
        this.count(`transfer of values ${installed ? "done" : "failed"}`);
      return installed;
    };
    return standIn(peers, { send, sendSnapshot });
  }

  /** Sets the latencies between a node and the others, as the stage defines them. */
  #settleIn(name: string): void {
    for (const other of this.names) {
      this.links.delay(name, other, this.delayMs(name, other));
      this.links.delay(other, name, this.delayMs(other, name));
    }
  }

  count(kind: string, by: number = 1): void {
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + by);
  }

  chance(of: number): boolean {
    return this.#random() < of;
  }

  /** An integer in [0, bound). */
  below(bound: number): number {
    return Math.floor(this.#random() * bound);
  }

  /** Picks a random item. */
  pick<T>(items: readonly T[]): T | undefined {
    return items[this.below(items.length)];
  }

  stateOf(name: string): NodeState {
    return this.#states.get(name) ?? "down";
  }

  namesOf(state: NodeState): readonly string[] {
    return this.names.filter((name) => this.stateOf(name) === state);
  }

  /** The groups of a hierarchical quorum, or the single group of a plain one. */
  get votersPlans(): readonly VotersPlan[] {
    const { groups, voters, cluster } = this.stage.plan;
    return groups ?? [{ name: "voters", region: cluster, voters }];
  }

  /** Starts a node next to a group's voters. It is not in any configuration yet. */
  async welcome({ name: group, region, witness }: VotersPlan): Promise<string> {
    const { cluster } = this.stage.plan;
    const name = `${group}-s${this.#newcomers.length + 1}`;
    const role = cluster === "global" ? "global-voter" : "regional-voter";
    this.#newcomers.push(name);
    this.group.welcome({
      node: name,
      address: this.addressOf(name),
      addressFrom: {},
      region,
      cluster,
      group,
      role: witness === true ? "witness" : role,
    });
    this.#settleIn(name);
    await this.boot(name);
    return name;
  }

  /** Picks a running node. Half of the time it is the leader, on which the most depends. */
  victim(): string | undefined {
    const up = this.namesOf("up").filter((name) => this.damages.mayEnd(name));
    const leader = this.group.leader?.place.node;
    if (leader !== undefined && up.includes(leader) && this.chance(0.5)) return leader;
    return this.pick(up);
  }

  /** Schedules a task. */
  later(delayMs: number, task: Due["task"]): void {
    this.#dues.push({ atMs: this.nowMs + delayMs, task });
  }

  /** Advances time and runs the tasks that fall due. @throws {Error} on a contradiction. */
  async drive(forMs: number): Promise<void> {
    const untilMs = this.nowMs + forMs;
    while (this.nowMs < untilMs) {
      const next = Math.min(untilMs, this.nowMs + 100, ...this.#dues.map(({ atMs }) => atMs));
      await this.scene.run(Math.max(0, next - this.nowMs));
      this.ledger.check();
      if (this.scene.clock.steps > stepsMax) throw new Error("too much happens in this seed");
      await this.#doDue(this.nowMs);
      if (this.#waiting.size === 0 || !this.#isLed) continue;
      for (const name of Array.from(this.#waiting)) await this.boot(name);
    }
  }

  /** Runs all scheduled tasks immediately, until none is left. */
  async undoAll(): Promise<void> {
    this.isHealing = true;
    this.#armed.clear();
    while (this.#dues.length > 0) await this.#doDue(Infinity);
  }

  /** Crashes a node and restarts it after `downMs`, unless the quorum needs its memory. */
  crash(name: string, keepUnsynced: number, downMs: number): void {
    if (!this.runs(name) || !this.damages.mayEnd(name)) return;
    const { batchesLost, torn, filesLost, filesTorn } = this.#end(name, keepUnsynced);
    if (torn || filesTorn.length > 0) this.count("torn tail");
    if (batchesLost + filesLost.length > 0) this.count("unsynced write lost");
    this.ledger.note(`${name} crashes: ${batchesLost} batches, ${filesLost.length} files lost`);
    this.later(downMs, () => this.boot(name));
  }

  /** Whether a node has a process, paused or not. */
  runs(name: string): boolean {
    const state = this.stateOf(name);
    return state === "up" || state === "paused";
  }

  /** Removes a node permanently. */
  bury(name: string): void {
    this.ledger.note(`${name} is gone for good`);
    if (this.runs(name)) this.#end(name, 1);
    this.#states.set(name, "gone");
  }

  /** Makes a node crash on its next write, before the write is durable. */
  arm(name: string): void {
    this.#armed.add(name);
  }

  /** Allows a node to exit until its next start, because something that it needs was broken. */
  expectFatal(name: string): void {
    this.#excused.add(name);
  }

  /** Whether a node is allowed to exit. */
  mayGiveUp(name: string): boolean {
    return this.#excused.has(name);
  }

  /** Starts a node that is down. */
  async boot(name: string): Promise<void> {
    this.#waiting.delete(name);
    if (this.stateOf(name) !== "down") return;
    if (!this.group.isTroubled(name)) this.#excused.delete(name);
    this.group.fatal.delete(name);
    // A start takes time, during which a leader may come or go.
    let wasLed = this.#isLed;
    const stopLooking = every(this.scene.clock, 1, () => (wasLed ||= this.#isLed));
    try {
      await this.group.boot(name).finally(stopLooking);
      this.damages.booted(name, wasLed);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.ledger.note(`${name} cannot start: ${error.message}`);
      if (error instanceof NoBetterCopyError && !this.damages.isSound(name)) {
        this.count("damaged member kept its data");
        return void this.#waiting.add(name);
      }
      if (this.damages.cannotStart(name, error)) return this.bury(name);
      if (!this.#excused.has(name)) throw error;
      this.count("start failed");
      this.later(300, () => this.boot(name));
    }
  }

  /**
   * Pauses a node like SIGSTOP: it does nothing, and no other node is notified. With `isAsleep`,
   * its machine is suspended, so its monotonic clock stops too.
   */
  pause(name: string, forMs: number, isAsleep = false): void {
    if (this.stateOf(name) !== "up") return;
    this.ledger.note(`${name} is ${isAsleep ? "asleep" : "paused"}`);
    this.#states.set(name, "paused");
    const { clock } = this.group.life(name);
    if (isAsleep) clock.sleep();
    else clock.pause();
    this.links.part(`pause of ${name}`, [name], [...this.names, ...this.clients]);
    this.later(forMs, () => this.resume(name));
  }

  resume(name: string): void {
    if (this.stateOf(name) !== "paused") return;
    this.ledger.note(`${name} goes on`);
    this.#states.set(name, "up");
    this.group.life(name).clock.resume();
    // Clients may reach the node before its peers do. It must not assume its view is current.
    const reason = `pause of ${name}`;
    this.links.mend(reason, (from, to) => !this.names.includes(from) || !this.names.includes(to));
    this.later(this.chance(0.5) ? 0 : this.below(400), () => {
      if (this.stateOf(name) !== "paused") this.links.mend(reason);
    });
  }

  /** Whether a running node leads and has a tree. */
  get #isLed(): boolean {
    const leader = this.group.leader?.place.node;
    return leader !== undefined && !this.isWitness(leader);
  }

  #end(name: string, keepUnsynced: number): CrashOutcome {
    this.damages.release(name);
    this.damages.remember(name);
    if (this.stateOf(name) === "paused") this.links.mend(`pause of ${name}`);
    this.#states.set(name, "down");
    this.#armed.delete(name);
    return this.group.crash(name, keepUnsynced);
  }

  #onWriting(name: string): void {
    if (!this.#armed.delete(name)) return;
    const { keepUnsynced } = this.setup;
    this.scene.clock.after(0, () => this.crash(name, keepUnsynced, 100 + this.below(1_500)));
  }

  /** Ends the node's process. Its writes survive, because the machine keeps running. */
  #onFatal(name: string, error: Error): void {
    this.ledger.note(`${name} gives up: ${error.message}`);
    const told = this.damages.gaveUp(name, error);
    if (told === "unknown" && !this.#excused.has(name)) {
      this.ledger.violate(`${name} gave up: ${error.stack}`);
    }
    this.count("process ended");
    this.scene.clock.after(0, () => {
      if (told === "for good") return this.bury(name);
      if (!this.runs(name)) return;
      this.#end(name, 1);
      this.later(500 + this.below(1_000), () => this.boot(name));
    });
  }

  async #doDue(upToMs: number): Promise<void> {
    const due = this.#dues.filter(({ atMs }) => atMs <= upToMs).sort((a, b) => a.atMs - b.atMs);
    this.#dues = this.#dues.filter(({ atMs }) => atMs > upToMs);
    for (const { task } of due) await task();
  }
}
