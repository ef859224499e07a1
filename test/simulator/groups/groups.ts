import { type Meridian, MeridianError } from "@meridian/client";
import { randomOf } from "@meridian/replica/harness";
import type { Tree } from "@meridian/tree";
import { ZoneWork } from "../homes/work.ts";
import { Counter } from "../platform/counter.ts";
import { must } from "../platform/failure.ts";
import type { Counts, Scenario, Trace } from "../scenario.ts";
import { Stage, writerRegions } from "../writers/stage.ts";
import { endFaults, faults, strike } from "./faults.ts";
import { LateWrites } from "./late-writes.ts";
import { Register } from "./register.ts";
import { type Draw, drawReplicate, drawShape } from "./shape.ts";

const rounds = 6;
/** `part` becomes a zone when it is changed, and may rejoin. `late` is provisional. */
const [whole, part, late] = ["/z", "/z/part", "/late"];

/** Zones move between regions, groups and the global tier, and change their mirrors, in faults. */
export const groups: Scenario = {
  name: "groups",
  description: "zones move between all kinds of home, split and change their mirrors during faults",
  run: async (seed, trace) => await new Run(seed, trace).run(),
  required: {
    ...Object.fromEntries(faults.map((fault) => [`fault: ${fault}`, 0.2])),
    "moves to a region": 0.3,
    "moves to a group": 0.5,
    "moves to global": 0.3,
    splits: 0.5,
    "mirror changes": 0.5,
    "changes failed": 0.3,
    "locks moved": 0.3,
    "provisional writes": 0.2,
    events: 0.9,
    linearizable: 0.9,
  },
};

class Run {
  readonly #trace: Trace;
  readonly #draw: Draw;
  readonly #counter = new Counter();
  readonly #stage: Stage;
  readonly #registers: readonly Register[];
  readonly #groups: readonly string[];
  readonly #clusters: readonly string[];

  constructor(seed: number, trace: Trace) {
    const chance = randomOf(seed ^ 0x6209);
    this.#trace = trace;
    this.#draw = <T>(options: readonly T[]) => options[Math.floor(chance() * options.length)] as T;
    const shape = drawShape(this.#draw);
    trace.setup(JSON.stringify(shape));
    this.#stage = new Stage(seed, shape);
    this.#registers = [whole, part].map((zone) => {
      return new Register(this.#stage, this.#counter, this.#draw, zone);
    });
    this.#groups = ["global", ...(shape.groups ?? []).map(({ cluster }) => cluster)];
    this.#clusters = [...this.#groups, ...writerRegions];
  }

  async run(): Promise<Counts> {
    const [stage, counter, draw] = [this.#stage, this.#counter, this.#draw];
    await stage.start(this.#drawZones());
    const { client: operator } = await stage.connect(draw(writerRegions), "mover");
    const works = [whole, part].map((zone) => new ZoneWork(stage, counter, zone));
    const registers = this.#registers;
    const lateWrites = new LateWrites(stage, counter, late);
    for (const { root } of works) await stage.done(operator.create(root, "", { parents: true }));
    for (const register of registers) await register.start();
    for (const work of works) work.start(1_500);
    lateWrites.start();
    for (let round = 0; round < rounds; round += 1) await this.#round(operator);
    await stage.scene.run(12_000);
    this.#tell("without faults, a move must succeed");
    const others = this.#clusters.filter((it) => it !== this.#table.ownership(whole).cluster);
    await stage.done(operator.zones.move(whole, draw(others)));
    this.#tell("the work ends");
    for (const work of works) await work.end();
    for (const { client } of stage.clients) client.renew();
    for (const work of [...registers, lateWrites]) await work.end();
    for (const work of works) await work.check();
    for (const { client } of stage.clients) await stage.done(client.close());
    await this.#checkCopies();
    await this.#checkReplicas();
    return counter.all;
  }

  #drawZones(): readonly object[] {
    const homeOf = (home: string): object => {
      if (writerRegions.includes(home)) return { consistency: "regional", home };
      return { consistency: "strict", ...(home !== "global" && { home }) };
    };
    const draw = this.#draw;
    const zones = [
      { prefix: whole, ...homeOf(draw(this.#clusters)), replicate: drawReplicate(draw) },
      { prefix: late, ...homeOf(draw(this.#groups)), degraded: "provisional", conflict: "counter" },
    ];
    this.#trace.setup(JSON.stringify(zones));
    return zones;
  }

  /** Makes a few changes, in a row or in a race. A fault begins before them or among them. */
  async #round(operator: Meridian): Promise<void> {
    const [stage, draw] = [this.#stage, this.#draw];
    const zone = draw([whole, whole, part, part, late]);
    const homes = zone === late ? this.#groups : [...this.#groups, ...this.#clusters];
    const from = this.#table.ownership(zone).cluster ?? "";
    const to = draw(homes.filter((home) => home !== from));
    const tour = [to, draw([from, draw(homes)]), draw(homes)].slice(0, draw([1, 2, 3]));
    const changes = [this.#change(operator, zone, tour)];
    const rival = draw([undefined, undefined, zone, zone === whole ? part : whole]);
    if (rival !== undefined) changes.push(this.#change(operator, rival, [draw(homes)]));
    if (draw([false, false, true])) await this.#hideSwitch(zone, from);
    await stage.scene.run(draw([0, 10, 30, 60, 100, 200, 400, 1_000]));
    for (const fault of [draw(faults), draw(faults)].slice(draw([0, 1]))) {
      this.#counter.count(`fault: ${fault}`);
      this.#tell(`${fault}: ${strike(stage, fault, [from, to, ...this.#clusters], draw)}`);
    }
    // The longest fault outlasts the copy that a move leaves behind.
    await stage.scene.run(draw([500, 500, 2_000, 2_000, 4_000, 4_000, 8_000, 24_000]));
    this.#tell("faults end");
    await endFaults(stage);
    await stage.done(Promise.all(changes));
    await stage.scene.run(draw([0, 500, 3_000]));
    this.#checkAlive();
  }

  /** Cuts the old home off from the zone table at the instant at which the zone leaves it. */
  async #hideSwitch(zone: string, from: string): Promise<void> {
    const { scene } = this.#stage;
    const untilMs = scene.clock.nowMs() + 1_000;
    await scene.until("the zone has left", () => {
      return this.#table.ownership(zone).cluster !== from || scene.clock.nowMs() > untilMs;
    });
    this.#tell(`late table: ${strike(this.#stage, "late table", [from], this.#draw)}`);
  }

  /** Moves a zone to each home of a tour, and changes its mirrors on the way. */
  async #change({ zones }: Meridian, zone: string, tour: readonly string[]): Promise<void> {
    if (this.#table.ownership(zone).zone.prefix !== zone) {
      await this.#attempt("splits", `${zone} becomes a zone`, zones.put(zone, {}));
    }
    for (const to of tour) {
      if (zone !== late && this.#draw([false, true])) {
        const replicate = drawReplicate(this.#draw);
        const what = `${zone} is mirrored in ${String(replicate)}`;
        await this.#attempt("mirror changes", what, zones.put(zone, { replicate }));
      }
      const kind = writerRegions.includes(to) ? "a region" : to === "global" ? to : "a group";
      const moved = zones.move(zone, to, { deadlineMs: 6_000 });
      await this.#attempt(`moves to ${kind}`, `${zone} moves to ${to}`, moved);
    }
    if (zone !== part || this.#draw([false, true, true])) return;
    const home = this.#trees("global")[0]?.ownership(whole).cluster ?? "global";
    const joined = zones.move(part, home, { deadlineMs: 6_000 }).then(() => zones.remove(part));
    await this.#attempt("joins", `${part} joins ${whole} in ${home}`, joined);
  }

  async #attempt(kind: string, what: string, change: Promise<unknown>): Promise<void> {
    try {
      await change;
      this.#tell(what);
      this.#counter.count(kind);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      this.#tell(`failed: ${what}: ${error.message}`);
      this.#counter.count("changes failed");
    }
  }

  /** In the end, a zone's mirrors equal its home, and no other cluster stores any of it. */
  async #checkCopies(): Promise<void> {
    const { scene } = this.#stage;
    const isCalm = () => this.#table.zonesInForce.every((it) => !it.moving && !it.copiedBy);
    await scene.until("all moves and their copies end", isCalm, 90_000);
    await scene.run(3_000);
    for (const path of [whole, part, late]) {
      const { cluster: home = "", zone } = this.#table.ownership(path);
      const { consistency, replicate } = zone;
      const isEverywhere = consistency !== "strict" || zone.home === "" || replicate === "all";
      const mirrors = writerRegions.filter((it) => isEverywhere || replicate.includes(it));
      const original = this.#trees(home)[0]?.zoneDigest(path);
      for (const cluster of this.#clusters) {
        for (const tree of this.#trees(cluster)) {
          const { digest, nodes } = tree.zoneDigest(path);
          const isHolder = cluster === home || mirrors.includes(cluster);
          must(isHolder ? digest === original?.digest : nodes <= 1, () => {
            const copy = `${isHolder ? "a different" : "a needless"} copy of ${path}`;
            return `${cluster} has ${copy}: ${nodes} nodes, and ${home} has ${original?.nodes}`;
          });
        }
      }
    }
  }

  async #checkReplicas(): Promise<void> {
    this.#checkAlive();
    for (const cluster of this.#clusters) {
      await this.#stage.scene.until(`the replicas of ${cluster} are level`, () => {
        return new Set(this.#trees(cluster).map((tree) => tree.appliedIndex)).size === 1;
      });
      const digests = new Set(this.#trees(cluster).map((tree) => tree.digest()));
      must(digests.size === 1, () => `the replicas of ${cluster} differ`);
    }
  }

  #checkAlive(): void {
    const [error] = this.#clusters.flatMap((it) => [...this.#stage.group(it).fatal.values()]);
    if (error !== undefined) throw error;
  }

  #trees(cluster: string): readonly Tree[] {
    const { members } = this.#stage.group(cluster);
    return members.filter(({ place }) => !place.node.includes("witness")).map(({ tree }) => tree);
  }

  /** The most recent tree of the global tier. */
  get #table(): Tree {
    return this.#trees("global").reduce((a, b) => (a.appliedIndex < b.appliedIndex ? b : a));
  }

  #tell(text: string): void {
    for (const register of this.#registers) register.hurry();
    this.#trace.event(`${this.#stage.scene.clock.nowMs().toFixed(0)} ${text}`);
  }
}
