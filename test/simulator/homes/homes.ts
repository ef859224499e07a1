import { type Meridian, MeridianError, type MoveStep } from "@meridian/client";
import { randomOf } from "@meridian/replica/harness";
import type { Counts, Scenario, Trace } from "../scenario.ts";
import { Counter } from "../platform/counter.ts";
import { must } from "../platform/failure.ts";
import { Stage, writerRegions } from "../writers/stage.ts";
import { Takeover } from "./takeover.ts";
import { ZoneWork } from "./work.ts";

const movesMin = 4;
const idleHolders = 6;
const attemptsMax = 20;

/** What fails right after a step of a move. */
const faults = ["nothing", "mover", "old home", "new home", "table", "cut old", "cut new"] as const;
type Fault = (typeof faults)[number];
const steps: readonly MoveStep[] = ["sealed", "drained", "switched"];

/** A zone that moves its home repeatedly, while any participant may fail; then a takeover. */
export const homes: Scenario = {
  name: "homes",
  description:
    "zones move and are taken over under writes; movers, homes and links fail at any step",
  run: async (seed, trace) => await new Run(seed, trace).run(),
  required: {
    moves: 0.9,
    locks: 0.9,
    "locks moved": 0.5,
    ...Object.fromEntries(faults.map((fault) => [`fault: ${fault}`, 0.2])),
    "taken back": 0.05,
    "takeovers with waiting acks": 0.5,
    "acknowledged at a lost home": 0.3,
    "takeovers refused": 0.05,
  },
};

class Run {
  readonly #seed: number;
  readonly #trace: Trace;
  readonly #chance: () => number;
  readonly #counter = new Counter();
  readonly #stage: Stage;
  readonly #work: ZoneWork;
  /** The zone's prefix. The zone is explicit or, in every third run, defined by a template. */
  readonly #prefix: string;
  #movers = 0;

  constructor(seed: number, trace: Trace) {
    this.#seed = seed;
    this.#trace = trace;
    this.#chance = randomOf(seed ^ 0x40e5);
    const regionalVoters = this.#chance() < 0.7 ? 1 : 3;
    trace.setup(`${regionalVoters} voters a region`);
    this.#stage = new Stage(seed, { globalVoters: 1, regionalVoters });
    this.#prefix = seed % 3 === 0 ? "/users/us-west" : "/carts";
    this.#work = new ZoneWork(this.#stage, this.#counter, this.#prefix);
  }

  async run(): Promise<Counts> {
    const { scene } = this.#stage;
    await this.#stage.start([
      { prefix: "/carts", consistency: "regional", home: "us-west" },
      { prefix: "/users/{region}", consistency: "regional", home: "{region}" },
    ]);
    const [first] = this.#stage.clients;
    if (first === undefined) throw new Error("no client");
    await this.#stage.done(first.client.create(this.#work.root));
    await this.#moveIdleHolders(first.client);
    this.#work.start(60);
    for (let move = 0; move < movesMin; move += 1) {
      await scene.run(this.#chance() * 1_000);
      // Consecutive seeds cover all faults equally often.
      await this.#move(faults[(this.#seed + move) % faults.length] ?? "nothing");
    }
    await this.#stage.mend();
    await scene.run(12_000);
    await this.#work.end();
    await this.#work.check();
    await this.#checkCopies(first.client);
    for (const { client } of this.#stage.clients) await this.#stage.done(client.close());
    const [stage, counter, chance] = [this.#stage, this.#counter, this.#chance];
    await new Takeover({ stage, counter, chance, tell: (text) => this.#tell(text) }).run();
    return this.#counter.all;
  }

  /** Without faults, no holder loses its lock in a move, however long it has been idle. */
  async #moveIdleHolders(operator: Meridian): Promise<void> {
    const stage = this.#stage;
    const holders = [];
    for (let at = 0; at < idleHolders; at += 1) {
      const { client, name } = await stage.connect(this.#draw(writerRegions), `idle${at}`);
      stage.scene.link([name], stage.group("eu-west").names, { delayMs: 150 });
      holders.push({
        client,
        held: await stage.done(client.lock(`${this.#prefix}/idle${at}`).acquire()),
      });
      await stage.scene.run(this.#chance() * 1_000);
    }
    // The move must meet the leases at every age, also just before their clients look at them.
    await stage.scene.run(this.#chance() * 6_000);
    for (const to of ["eu-west", "us-west"]) {
      await stage.done(operator.zones.move(this.#prefix, to));
      await stage.scene.run(1_000 + this.#chance() * 4_000);
    }
    for (const { client, held } of holders) {
      must(!held.lost.aborted, () => `${held.path} was lost: ${String(held.lost.reason)}`);
      await stage.done(client.close());
    }
  }

  /** Moves the home, retrying with a new mover as often as needed. */
  async #move(first: Fault): Promise<void> {
    const from = this.#zone.home;
    const to = this.#draw(writerRegions.filter((region) => region !== from));
    // The last writes may reach the new home after the seal reaches the zone table's owner.
    const [old, next] = [this.#stage.group(from).names, this.#stage.group(to).names];
    this.#stage.scene.link(old, next, { delayMs: this.#draw([0, 0, 300]) });
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const fault = attempt === 0 ? first : this.#draw<Fault>(["nothing", ...faults]);
      // Occasionally the operator moves the zone back instead.
      const target = attempt > 0 && this.#chance() < 0.2 ? from : to;
      this.#tell(`from ${this.#zone.home} to ${target}, ${fault} fails`);
      const isDone = await this.#attempt(target, fault, this.#draw(steps));
      await this.#stage.mend();
      if (isDone || (attempt > 0 && this.#zone.moving === undefined)) {
        this.#counter.count(this.#zone.home === from ? "taken back" : "moves");
        return;
      }
      if (this.#chance() < 0.1) return await this.#leaveAlone();
    }
    must(false, () => `the home did not move to ${to} in ${attemptsMax} attempts`);
  }

  /** Leaves the move without a mover, so that the servers must end it on their own. */
  async #leaveAlone(): Promise<void> {
    this.#tell("no mover comes back");
    const { scene } = this.#stage;
    await scene.until("the zone is open", () => this.#zone.moving === undefined, 60_000);
    this.#counter.count("left alone");
  }

  /** The zone as recorded in the global tier. */
  get #zone() {
    const { leader, members } = this.#stage.group("global");
    const ownership = (leader ?? members[0])?.tree.ownership(this.#prefix);
    if (ownership?.cluster === undefined) throw new Error(`${this.#prefix} has no home`);
    return { home: ownership.cluster, moving: ownership.zone.moving };
  }

  /** Runs one mover. Returns false if it crashed or was rejected. */
  async #attempt(to: string, fault: Fault, at: MoveStep): Promise<boolean> {
    const { scene } = this.#stage;
    this.#movers += 1;
    const mover = await this.#stage.connect(this.#draw(writerRegions), `mover${this.#movers}`);
    let end: boolean | undefined;
    let isDue = false;
    const from = this.#zone.home;
    const onStep = (step: MoveStep): void => {
      this.#tell(`${mover.name}: ${step}`);
      isDue ||= step === at;
      // A crashed mover must do nothing more, not even in the same instant.
      if (step === at && fault === "mover") scene.isolate(mover.name);
    };
    void this.#moveBy(mover.client, to, onStep).then((isDone) => {
      end = isDone;
    });
    await scene.until("a step is done", () => isDue || end !== undefined, 120_000);
    if (isDue) await this.#strike(fault, from, to);
    if (isDue && fault === "mover") return false;
    await scene.until("the mover ends", () => end !== undefined, 120_000);
    return end === true;
  }

  async #moveBy(client: Meridian, to: string, onStep: (step: MoveStep) => void): Promise<boolean> {
    try {
      await client.zones.move(this.#prefix, to, { onStep, deadlineMs: 6_000 });
      return true;
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      this.#tell(`refused: ${error.message}`);
      // The move had already finished, although its mover never found out.
      return error.description.includes(`is already ${to}`);
    }
  }

  async #strike(fault: Fault, from: string, to: string): Promise<void> {
    const { scene } = this.#stage;
    this.#counter.count(`fault: ${fault}`);
    await scene.run(this.#chance() * 100);
    if (fault === "cut old" || fault === "cut new") {
      const region = fault === "cut old" ? from : to;
      this.#stage.cut(region, true);
      await scene.run(this.#chance() * 15_000);
      this.#stage.cut(region, false);
      return;
    }
    const clusters = new Map<Fault, string>([
      ["old home", from],
      ["new home", to],
      ["table", "global"],
    ]);
    const cluster = clusters.get(fault);
    if (cluster === undefined) return;
    const { names, leader } = this.#stage.group(cluster);
    const place = Math.max(0, names.indexOf(leader?.place.node ?? ""));
    await this.#stage.toggle(cluster, place);
    await scene.run(this.#chance() * 5_000);
    await this.#stage.toggle(cluster, place);
  }

  /** Checks that all regions end with the same copy of the zone, and that it is not sealed. */
  async #checkCopies(client: Meridian): Promise<void> {
    const digests = (): Set<string | undefined> => {
      const leaders = writerRegions.map((region) => this.#stage.group(region).leader);
      return new Set(leaders.map((leader) => leader?.tree.zoneDigest(this.#prefix).digest));
    };
    const { scene } = this.#stage;
    await scene.until("the zone is open", () => this.#zone.moving === undefined, 60_000);
    await scene.until("all copies are equal", () => digests().size === 1, 30_000);
    const { receipt } = await this.#stage.done(client.create(`${this.#prefix}/last`));
    const { cluster } = receipt.position;
    must(cluster === this.#zone.home, () => `the client writes to ${cluster}`);
  }

  #draw<T>(options: readonly T[]): T {
    return options[Math.floor(this.#chance() * options.length)] as T;
  }

  #tell(text: string): void {
    this.#trace.event(`${this.#stage.scene.clock.nowMs().toFixed(0)} ${text}`);
  }
}
