import { randomOf } from "@meridian/replica/harness";
import { Counter } from "../platform/counter.ts";
import { between } from "../platform/shape.ts";
import type { Counts, Scenario, Trace } from "../scenario.ts";
import { Readers } from "./readers.ts";
import { drawSetting, Stage, zones } from "./stage.ts";

const stepMs = 100;
/** Virtual time within which the copies must end, although the links keep flapping. */
const copyMsMax = 150_000;

/** A region copies a region and the global tier anew, over narrow links that keep breaking. */
export const copies: Scenario = {
  name: "copies",
  description: "reads while a region copies others anew: short histories, flapping links, crashes",
  run: async (seed, trace) => await new Run(seed, trace).run(),
  required: {
    readsAmidCopy: 0.95,
    staleReads: 0.2,
    resets: 0.95,
    crashesAmidCopy: 0.3,
    watched: 0.95,
    streamed: 0.95,
  },
};

class Run {
  readonly #trace: Trace;
  readonly #counter = new Counter();
  readonly #stage: Stage;
  readonly #readers: Readers;
  /** When the links next break or heal. */
  #flapAtMs = Infinity;
  #isCut = false;
  #steps = 0;

  constructor(seed: number, trace: Trace) {
    const setting = drawSetting(randomOf(seed ^ 0xc0b1));
    trace.setup(JSON.stringify(setting));
    this.#trace = trace;
    this.#stage = new Stage(seed, setting);
    this.#readers = new Readers(this.#stage, this.#counter);
  }

  async run(): Promise<Counts> {
    const stage = this.#stage;
    const { scene } = stage;
    await stage.start();
    await this.#until("the first state arrives", () => this.#readers.have(0));
    this.#tell("the region is cut off, and the histories move on without it");
    stage.cut(true);
    await scene.run(1_500);
    await stage.rewrite();
    const missed = stage.count;
    stage.narrow();
    this.#isCut = true;
    this.#flapAtMs = scene.clock.nowMs();
    await this.#until("a copy begins", () => stage.isCopying);
    for (let left = stage.setting.crashes; left > 0; left -= 1) await this.#crash();
    await this.#until("the copies end", () => this.#readers.have(missed + 1));
    stage.followed.clear();
    await this.#until("changes follow a copy", () => stage.followed.size === 2);
    this.#tell("faults end");
    this.#flapAtMs = Infinity;
    stage.cut(false);
    stage.stopWriting();
    await this.#until("all readers see the last write", () => this.#readers.have(stage.count));
    await this.#until("the mirrors equal their sources", () => zones.every(stage.isLevel));
    return this.#counter.all;
  }

  /** Crashes the copying region's leader or, less often, all of its members. */
  async #crash(): Promise<void> {
    const { scene, region } = this.#stage;
    await this.#pass(between(scene.random, 500, 4_000));
    const { leader, names } = region;
    const nodes = leader !== undefined && scene.random() < 0.6 ? [leader.place.node] : names;
    this.#tell(`${nodes.join()} crash`);
    if (this.#stage.isCopying) this.#counter.count("crashesAmidCopy");
    for (const node of nodes) region.crash(node);
    await this.#pass(between(scene.random, 200, 2_500));
    for (const node of nodes) await region.boot(node);
  }

  async #pass(forMs: number): Promise<void> {
    for (let leftMs = forMs; leftMs > 0; leftMs -= stepMs) await this.#step();
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    for (let tookMs = 0; !holds(); tookMs += stepMs) {
      if (tookMs > copyMsMax) throw new Error(`not within ${copyMsMax} ms: ${what}`);
      await this.#step();
    }
    this.#tell(what);
  }

  async #step(): Promise<void> {
    const { scene } = this.#stage;
    if (scene.clock.nowMs() >= this.#flapAtMs) this.#flap();
    this.#steps += 1;
    if (this.#steps % 3 === 0) this.#stage.write();
    await scene.run(stepMs);
    this.#readers.look();
  }

  /** The links are never up for long enough to carry a whole copy. */
  #flap(): void {
    const { scene } = this.#stage;
    this.#isCut = !this.#isCut;
    this.#stage.cut(this.#isCut);
    if (this.#isCut) this.#counter.count("resets");
    this.#tell(this.#isCut ? "the links break" : "the links are back");
    const [fromMs, toMs] = this.#isCut ? [1_100, 1_500] : [2_000, 3_500];
    this.#flapAtMs = scene.clock.nowMs() + between(scene.random, fromMs, toMs);
  }

  #tell(text: string): void {
    this.#trace.event(`${this.#stage.scene.clock.nowMs().toFixed(3)} ${text}`);
  }
}
