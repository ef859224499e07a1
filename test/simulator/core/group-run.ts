import { isJoint, membersOf } from "@meridian/consensus";
import { randomOf } from "@meridian/replica/harness";
import type { Counts, Trace } from "../scenario.ts";
import { Client, type Knowledge } from "./client.ts";
import type { Strike } from "./faults.ts";
import { changeMembers, release } from "./operator.ts";
import { Onlooker } from "./onlooker.ts";
import { PlainCaller } from "./plain-caller.ts";
import { describe, type Setup } from "./setup.ts";
import { Watcher, watchedPaths } from "./watcher.ts";
import { type Stage, World } from "./world.ts";

/** Maximum time for a fault-free majority to answer every request and converge. */
const convergenceMsMax = 60_000;
const stepMs = 20;
/** Mean interval between an onlooker's attempts to reach its member. */
const onlookerMs = 300;

/** The randomly drawn parameters of a run. */
export interface Cast {
  readonly setup: Setup;
  readonly stage: Stage;
  readonly hasPlainCaller?: boolean;
  readonly strikes: Readonly<Record<string, Strike>>;
}

/** Runs a group through the faults that the seed selects, then lets a majority recover. */
export class GroupRun {
  readonly #world: World;
  readonly #hasPlainCaller: boolean;
  readonly #strikes: Readonly<Record<string, Strike>>;
  readonly #random: () => number;
  readonly #knowledge: Knowledge = {
    index: 0,
    onDone: (index) => this.#onDone(index),
  };
  readonly #onlookers: Onlooker[] = [];
  readonly #clients: Client[] = [];
  readonly #watchers: Watcher[] = [];
  /** The nodes that are exempt from further faults. */
  #members: readonly string[] = [];
  /** The nodes that clients may connect to. */
  #targets: readonly string[] = [];

  constructor(seed: number, { setup, stage, strikes, hasPlainCaller = false }: Cast, trace: Trace) {
    for (const line of describe({ ...stage.plan, ...setup, ...stage.options.timing })) {
      trace.setup(line);
    }
    this.#strikes = strikes;
    this.#hasPlainCaller = hasPlainCaller;
    this.#random = randomOf(seed ^ 0x0ddba11);
    this.#world = new World(seed, setup, stage, this.#random, trace);
  }

  async run(): Promise<Counts> {
    const world = this.#world;
    await world.start();
    this.#targets = world.names;
    for (let number = 1; number <= world.setup.clients; number += 1) {
      this.#clients.push(new Client(world, number, this.#knowledge));
    }
    for (const watched of watchedPaths) this.#watchers.push(new Watcher(world, watched));
    for (const [number, name] of world.names.entries()) {
      if (!world.isWitness(name)) this.#onlookers.push(new Onlooker(world, name, number));
    }
    for (const client of this.#clients) this.#live(client, world.setup.thinkMs);
    for (const onlooker of this.#onlookers) this.#live(onlooker, onlookerMs);
    for (const watcher of this.#watchers) this.#live(watcher, world.setup.thinkMs);
    const plain = this.#hasPlainCaller ? new PlainCaller(world) : undefined;
    if (plain !== undefined) this.#live(plain, stepMs);
    await world.drive(1_500);
    await this.#misfortune();
    await this.#recovery();
    plain?.check();
    world.ledger.check();
    return this.#counts();
  }

  /** The safety phase: no response may be wrong, whatever faults occur. */
  async #misfortune(): Promise<void> {
    const world = this.#world;
    const { safetyMs, faultGapMs, faults, operated } = world.setup;
    const startMs = world.nowMs;
    const untilMs = startMs + safetyMs;
    while (world.nowMs < untilMs) {
      await world.drive(world.below(faultGapMs * 2));
      const kind = world.pick(faults);
      if (kind !== undefined) this.#strikes[kind]?.(world);
      if (operated && world.chance(0.4)) await changeMembers(world);
      const calm = world.ledger.leaderChanges === 1 && world.nowMs * 2 > untilMs + startMs;
      if (calm && world.chance(0.5)) this.#depose();
    }
  }

  /** Crashes the leader, because a run with a single leader throughout tests little. */
  #depose(): void {
    const world = this.#world;
    const leader = world.group.leader?.place.node;
    if (leader !== undefined) world.crash(leader, world.setup.keepUnsynced, 1_000);
  }

  /** The liveness phase: faults end for a majority, which must then make progress. */
  async #recovery(): Promise<void> {
    const world = this.#world;
    const healed = this.#majority();
    const others = world.names.filter((name) => !healed.includes(name));
    world.ledger.note(`faults end for ${healed.join(" ")}`);
    await world.undoAll();
    world.links.mendAll();
    for (const name of others) {
      if (world.chance(0.5)) world.crash(name, world.setup.keepUnsynced, Infinity);
      else world.links.part("left behind", [name], [...world.names, ...world.clients]);
    }
    for (const client of this.#clients) client.rest();
    await this.#converge(healed);
    if (others.length > 0) {
      world.ledger.note("all come back");
      await world.undoAll();
      world.links.mendAll();
      await this.#converge(world.names);
    }
    for (const watcher of this.#watchers) watcher.check(world.ledger.committed);
    world.ledger.check();
  }

  /** Waits until every request is answered and the members among `names` have the same state. */
  async #converge(names: readonly string[]): Promise<void> {
    const world = this.#world;
    const untilMs = world.nowMs + convergenceMsMax;
    this.#members = names.filter((name) => world.stateOf(name) !== "gone");
    this.#targets = this.#members;
    for (let found = this.#obstacle(); found !== ""; found = this.#obstacle()) {
      if (world.nowMs > untilMs) throw new Error(`${found} a minute after all faults ended`);
      await world.drive(100);
      this.#targets = this.#present;
      const { heldBy } = world.group.leader?.replica.status().configuration ?? {};
      if (heldBy !== undefined && world.changing === 0) release(world);
    }
    const full = this.#present.filter((name) => !world.isWitness(name));
    world.ledger.checkLevel(world.group, full);
    this.#checkHistory();
    world.ledger.check();
  }

  /** The fault-free nodes that are members and have been admitted. */
  get #present(): readonly string[] {
    const { group } = this.#world;
    const { leader } = group;
    if (leader === undefined) return [];
    const all = membersOf(leader.replica.status().configuration);
    return this.#members.filter(
      (name) => all.includes(name) && group.runs(name) && group.life(name).storage.member.admitted,
    );
  }

  /** Describes what prevents convergence, or returns "" if nothing does. */
  #obstacle(): string {
    const { group, ledger } = this.#world;
    const { leader } = group;
    if (leader === undefined) return "no member leads";
    const names = this.#present.filter((name) => !this.#world.isWitness(name));
    if (names.some((name) => group.member(name).leader !== leader.place.node)) {
      return `${leader.place.node} is not followed by all`;
    }
    const status = leader.replica.status();
    if (isJoint(status.configuration)) return "the configuration is still joint";
    const open = this.#clients.reduce((sum, client) => sum + client.open, 0);
    if (open > 0) return `${open} writes are not answered`;
    const behind = names.filter((name) => group.member(name).tree.appliedIndex < status.lastIndex);
    if (behind.length > 0) return `${behind.join(" ")} lack what the leader has`;
    const rotten = this.#world.rot.names.filter((name) => this.#members.includes(name));
    if (rotten.length > 0) return `${rotten.join(" ")} may still have damaged files`;
    const history = ledger.committed;
    if (this.#watchers.every((watcher) => watcher.isAt(ledger.appliedIndex, history))) return "";
    return "a watch has not been told of everything";
  }

  /** Checks that each session's writes were applied at most once, and in the order issued. */
  #checkHistory(): void {
    const { ledger } = this.#world;
    const last = new Map<string, number>();
    for (const { kind, data, path } of ledger.history) {
      const [, client, number] = /^(\d+):(\d+)$/.exec(data) ?? [];
      if (kind === "deleted" || client === undefined) continue;
      const before = last.get(client) ?? 0;
      if (Number(number) <= before) {
        ledger.violate(`${data} was done to ${path} after ${client}:${before}`);
      }
      last.set(client, Number(number));
    }
  }

  /** Picks the nodes to heal, randomly omitting any that no configuration needs for a quorum. */
  #majority(): readonly string[] {
    const world = this.#world;
    const { damages, names } = world;
    damages.review();
    const healed = new Set(names.filter((name) => world.stateOf(name) !== "gone"));
    // A pending membership change may still be applied, and then needs other nodes.
    if (world.changing > 0) return names.filter((name) => healed.has(name));
    const sound = (name: string): boolean => healed.has(name) && damages.isSound(name);
    const shuffled = names
      .map((name) => ({ name, key: this.#random() }))
      .sort((a, b) => a.key - b.key);
    for (const { name } of shuffled) {
      if (this.#random() < 0.4 || !healed.delete(name)) continue;
      if (!damages.quorumsHave(sound)) healed.add(name);
    }
    return names.filter((name) => healed.has(name));
  }

  /** Immediately reads from one member to verify a write that was just acknowledged. */
  #onDone(index: number): void {
    this.#knowledge.index = Math.max(this.#knowledge.index, index);
    this.#world.pick(this.#onlookers)?.look(index);
  }

  #live(one: Client | Watcher | Onlooker | PlainCaller, thinkMs: number): void {
    const delayMs = Math.max(stepMs, Math.floor(this.#random() * thinkMs * 2));
    this.#world.scene.clock.after(delayMs, () => {
      one.step(this.#targets);
      this.#live(one, thinkMs);
    });
  }

  #counts(): Counts {
    const { counts, damages, ledger } = this.#world;
    damages.review();
    return {
      ...Object.fromEntries(counts),
      "leader change": ledger.leaderChanges - 1,
      "membership change": ledger.configurationsCommitted,
      "snapshot install": ledger.snapshotInstalls,
      "witness led": ledger.witnessesLed,
    };
  }
}
