import { once, setMaxListeners } from "node:events";
import type { GroupMemberOptions } from "@meridian/replica";
import { type Group, type GroupPlan, type Hooks, randomOf, Scene } from "@meridian/replica/harness";
import { DoorNode, sites as siteNames } from "../doors/door-node.ts";
import { Counter } from "../platform/counter.ts";
import { between, oneOf } from "../platform/shape.ts";
import type { Trace } from "../scenario.ts";
import { StoreNode } from "../stores/store-node.ts";
import { Holders } from "./holders.ts";
import { Lease } from "./leases.ts";
import { Log } from "./log.ts";
import { Sendings } from "./sendings.ts";
import type { Setting } from "./setting.ts";
import { type Patience, Site } from "./site.ts";
import { type Report, Verdict } from "./verdict.ts";

const voterRegions = ["east", "europe", "central"];
/** The last region has no voter. */
const regions = [...voterRegions, "apac"];

/** A time in which the news that a caller has left may not reach or leave some nodes. */
export interface Silence {
  readonly nodes: readonly string[];
  readonly fromMs: number;
  /** When the news of a time has arrived at the latest, or the connection has broken. */
  endOf(atMs: number): number;
}

/**
 * The platform of a seed, and its models. The global tier has a voter in each of three regions.
 * One of those, and a fourth region, also have a regional node.
 */
export class World implements Setting {
  readonly scene: Scene;
  readonly random: () => number;
  readonly counter = new Counter();
  readonly verdict = new Verdict();
  readonly log: Log;
  readonly holders: Holders;
  readonly sendings = new Sendings(this);
  readonly groups: Group[] = [];
  /** Every node but the witness. */
  readonly sites: readonly Site[];
  readonly silences: Silence[] = [];
  /** The checks that run when all calls have ended. */
  readonly audits: (() => unknown)[] = [];
  /** What each unfinished loop does. */
  readonly loops = new Set<{ readonly what: string }>();
  /** Aborted when the fault or the first move begins, and when it has ended. */
  readonly fault = { begun: new AbortController(), ended: new AbortController() };
  /** Aborted when waiters must give up, at the end of the run. */
  readonly closing = new AbortController();
  /** The longest round trip between two nodes so far. */
  tripMs: number;
  /** The mean pause between two steps of a loop. 0 ends the loops. */
  paceMs = 300;
  readonly #trace: Trace;
  readonly #plans: readonly GroupPlan[];
  /** Each region's share of the delay of its links. */
  readonly #delaysMs: ReadonlyMap<string, number>;
  /** The region of each node and client. */
  readonly #places = new Map<string, string>();
  readonly #sleepers = new Set<() => void>();
  #values = 0;

  constructor(seed: number, trace: Trace) {
    const random = (this.random = randomOf(seed ^ 0xca115));
    const [hasWitness, near] = [random() < 0.25, oneOf(random, voterRegions)];
    const groups = siteNames.map((name, rank) => {
      return { name, region: regions[rank]!, voters: 1, witness: hasWitness && rank === 2 };
    });
    const regional = [near, "apac"].map((cluster) => ({ cluster, voters: 1 }));
    setMaxListeners(0, this.closing.signal, this.fault.begun.signal, this.fault.ended.signal);
    this.#trace = trace;
    this.#plans = [{ cluster: "global", voters: 0, groups }, ...regional];
    this.#delaysMs = new Map(regions.map((region) => [region, oneOf(random, [5, 20, 40, 60])]));
    this.tripMs = 4 * Math.max(...this.#delaysMs.values());
    this.scene = new Scene(seed, this.#plans);
    this.log = new Log(this.nowMs, this.tell);
    this.holders = new Holders(this.log, this.report);
    for (const { node, region } of this.scene.topology) this.join(node, region);
    const served = this.scene.topology.filter(({ role }) => role !== "witness");
    this.sites = served.map(({ node }) => new Site(node, this));
    if (hasWitness) this.counter.count("witnesses");
    trace.setup(JSON.stringify({ hasWitness, near, ...Object.fromEntries(this.#delaysMs) }));
  }

  /** The global tier. */
  get tier(): Group {
    return this.groups[0]!;
  }

  /** The addresses of all nodes and clients. */
  get addresses(): readonly string[] {
    return [...this.#places.keys()];
  }

  readonly nowMs = (): number => this.scene.clock.nowMs();

  readonly tell = (text: string): void => this.#trace.event(`${this.nowMs().toFixed(0)} ${text}`);

  /** Records an event that every failure report shows. */
  announce(text: string): void {
    this.#trace.setup(`${this.nowMs().toFixed(0)} ${text}`);
  }

  readonly report: Report = (breach, text) => {
    this.tell(`BREACH, ${breach}: ${text}`);
    this.verdict.add(breach, `${this.nowMs().toFixed(0)} ${text}`);
  };

  readonly crash = (error: unknown): void => {
    this.report("crash", error instanceof Error ? (error.stack ?? error.message) : String(error));
  };

  async start(): Promise<void> {
    const hooks: Hooks = {
      fatal: (_, error) => this.crash(error),
      booted: (name, life) => this.siteOf(name)?.start(life),
      peers: this.sendings.peers,
    };
    for (const plan of this.#plans)
      this.groups.push(await this.scene.group(plan, { make: this.#make, hooks }));
    for (const group of this.groups) await group.led();
  }

  /** Places a node or a client in a region. */
  join(address: string, region: string): void {
    this.scene.join(address);
    this.#places.set(address, region);
    this.restoreLinks(address);
  }

  /** Gives all links of an address their usual state. */
  restoreLinks(address: string): void {
    const region = this.#places.get(address)!;
    for (const [other, far] of this.#places) {
      const delayMs = far === region ? 1 : this.#delaysMs.get(region)! + this.#delaysMs.get(far)!;
      this.scene.link([address], [other], { delayMs, bytesPerSecond: Infinity, cut: false });
    }
  }

  /** Allows the calls of every client to fail. */
  excuseAll(): void {
    for (const site of this.sites) site.mayFail = true;
  }

  siteOf(node: string | undefined): Site | undefined {
    return this.sites.find(({ name }) => name === node);
  }

  /** When a member must know that a caller has left a site. The news may take a detour. */
  heardByMs(site: string, member: string, leftAtMs: number): number {
    // A node sends in turns, so the write of a turn that has begun still goes out.
    const turnMs = 5;
    if (site === member) return leftAtMs + turnMs;
    const dueMs = leftAtMs + this.tripMs;
    const ends = this.silences
      .filter(
        ({ nodes, fromMs }) => fromMs <= dueMs && nodes.some((it) => it === site || it === member),
      )
      .map((silence) => silence.endOf(leftAtMs) + this.tripMs);
    return Math.max(dueMs, ...ends) + turnMs;
  }

  /** Returns a value that no other call writes. The ledger lets one with "@" be written twice. */
  nextValue(mark: "#" | "@" = "#"): string {
    return `${mark}${(this.#values += 1)};`;
  }

  /** Begins the model of a lease or a session. */
  lease(name: string, session: number): Lease {
    const lease = new Lease(`${name} (session ${session})`, session, this.log, this.report);
    this.audits.push(() => lease.audit());
    return lease;
  }

  /** Draws how long a caller waits. Most wait for their answer. */
  patience(): Patience | undefined {
    if (this.random() < 0.6) return undefined;
    const forMs = between(this.random, 1, oneOf(this.random, [100, 600, 1_500]));
    return { kind: oneOf(this.random, ["gives up", "deadline"] as const), forMs };
  }

  sleep(forMs: number): Promise<void> {
    return new Promise((resolve) => void this.scene.clock.after(forMs, resolve));
  }

  /** Like `sleep`, but `rouse` ends it early. */
  doze(forMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => (this.#sleepers.delete(wake), stopTimer(), resolve());
      const stopTimer = this.scene.clock.after(forMs, wake);
      this.#sleepers.add(wake);
    });
  }

  /** Wakes all dozing clients within a time, so that their calls meet a fault. */
  rouse(withinMs: number): void {
    for (const wake of this.#sleepers) this.scene.clock.after(this.random() * withinMs, wake);
  }

  /** Waits until the fault has begun, or has ended. */
  async until(moment: keyof World["fault"]): Promise<void> {
    const { signal } = this.fault[moment];
    if (!signal.aborted) await once(signal, "abort");
  }

  /** Starts a client's work, which must finish before the run ends. */
  spawn(what: string, work: () => Promise<void>): void {
    const entry = { what };
    this.loops.add(entry);
    void work()
      .catch(this.crash)
      .finally(() => this.loops.delete(entry));
  }

  /** Repeats a step until the run ends. */
  repeat(what: string, step: () => Promise<void>): void {
    this.spawn(what, async () => {
      for (;;) {
        await this.doze(Math.ceil(2 * this.paceMs * this.random()));
        if (this.paceMs === 0) return;
        await step();
      }
    });
  }

  readonly #make = (options: GroupMemberOptions): DoorNode => {
    const { node: name } = options.place;
    const note = (facts: object, text: string) =>
      this.tell(`${name}: ${text} ${JSON.stringify(facts)}`);
    const log = { ...options.log, warn: note, error: note };
    const isWitness = options.role === "witness";
    const node = isWitness
      ? new DoorNode(this.scene, options, () => undefined)
      : new StoreNode(this.scene, { ...options, log });
    const { replica } = node.member;
    replica.listen({ onSoftState: (soft) => this.tell(`${name} is ${JSON.stringify(soft)}`) });
    if (isWitness) return node;
    this.log.follow(node.member);
    this.sendings.follow(options.storage, node.member);
    return node;
  };
}
