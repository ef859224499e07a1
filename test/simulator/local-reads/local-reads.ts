import { type Meridian, MeridianError } from "@meridian/client";
import { randomOf } from "@meridian/replica/harness";
import type { Ownership } from "@meridian/zones";
import { groupIn } from "../groups/plans.ts";
import type { Draw } from "../groups/shape.ts";
import { Counter } from "../platform/counter.ts";
import { must } from "../platform/failure.ts";
import { oneOf } from "../platform/shape.ts";
import type { Counts, Scenario, Trace } from "../scenario.ts";
import { Stage, writerRegions } from "../writers/stage.ts";
import { faults, forcePromote, within } from "./faults.ts";
import { keysOf, type Setting, Work, zones } from "./work.ts";

const rounds = 3;
const owners = ["global", "red"];
const revealers = ["set", "multi", "strict get", "regional get", "children", "event"];

/** Regions serve the strict reads of two zones, which change and move during faults. */
export const localReads: Scenario = {
  name: "local-reads",
  description: "regions serve strict reads under cuts, suspensions, drift, moves and promotions",
  run: async (seed, trace) => await new Run(seed, trace).run(),
  required: {
    ...Object.fromEntries(Object.keys(faults).map((fault) => [`fault: ${fault}`, 0.1])),
    ...Object.fromEntries(writerRegions.map((region) => [`local reads in ${region}`, 0.8])),
    ...Object.fromEntries(owners.map((owner) => [`local reads of ${owner}`, 0.5])),
    ...Object.fromEntries(revealers.map((kind) => [`revealed by: ${kind}`, 0.1])),
    "failed conditions": 0.8,
    "reads at the owner": 0.8,
    "switched on": 0.1,
    "switched off": 0.1,
    "reader changes": 0.1,
    moves: 0.15,
    "new leaders of an owner": 0.2,
    "promotions that lost writes": 0.04,
    "reads judged after a promotion": 0.1,
    "local reads after a promotion": 0.1,
  },
};

class Run implements Setting {
  readonly stage: Stage;
  readonly counter = new Counter();
  readonly draw: Draw;
  readonly #trace: Trace;
  readonly #work = new Work(this);
  /** The owner with three sites. The other has one member, to save real time. */
  readonly #wide: string;
  /** Each region's share of the delay of its links. */
  readonly #delaysMs: readonly number[];
  /** The zones as the global tier last had them. */
  readonly #known = new Map<string, Ownership>();

  constructor(seed: number, trace: Trace) {
    const chance = randomOf(seed ^ 0x10ca1);
    const draw: Draw = (options) => options[oneOf(chance, [...options.keys()])]!;
    this.draw = draw;
    this.#trace = trace;
    this.#wide = draw(owners);
    this.#delaysMs = writerRegions.map(() => draw([2, 10, 40]));
    const planOf = (owner: string) =>
      groupIn(owner, owner === this.#wide ? writerRegions : [draw(writerRegions)]);
    const exceptions = [
      { ...planOf("global"), isGroup: false },
      { cluster: draw(writerRegions), voters: 3 },
    ];
    const shape = { globalVoters: 1, regionalVoters: 1, exceptions, groups: [planOf("red")] };
    trace.setup(JSON.stringify({ ...shape, delaysMs: this.#delaysMs }));
    this.stage = new Stage(seed, { ...shape, hooks: { clockRate: () => draw([0.95, 1, 1.05]) } });
  }

  readonly tell = (text: string): void => {
    this.#trace.event(`${this.stage.scene.clock.nowMs().toFixed(0)} ${text}`);
  };

  readonly ownerOf = (zone: string): string => this.#ownership(zone).cluster ?? "";

  async run(): Promise<Counts> {
    const [{ stage, draw, counter }, work] = [this, this.#work];
    await stage.start(this.#drawZones());
    const { client: operator } = await stage.connect(draw(writerRegions), "mover");
    await work.start();
    await this.#mend();
    for (let round = 0; round < rounds; round += 1) await this.#round(operator);
    const promoted = draw([false, false, true]) ? await this.#promote() : undefined;
    await work.end();
    for (const zone of zones) {
      const cut = this.ownerOf(zone) === this.#wide ? promoted : undefined;
      for (const key of keysOf(zone)) {
        work.history.check(key, cut);
        if (cut) counter.count("reads judged after a promotion", work.history.checkAfter(key, cut));
      }
    }
    for (const region of writerRegions) await this.#checkServed(region);
    const [error] = [...owners, ...writerRegions].flatMap((it) => [
      ...stage.group(it).fatal.values(),
    ]);
    if (error !== undefined) throw error;
    return counter.all;
  }

  #drawZones(): readonly object[] {
    const table = zones.map((prefix, place) => ({
      prefix,
      consistency: "strict",
      ...((place === 0 ? this.#wide : this.draw(owners)) === "red" && { home: "red" }),
      ...((place === 0 || this.draw([true, true, false])) && { strictReads: "local" }),
      replicate: this.draw(["all", "all", allBut(this.draw(writerRegions))]),
    }));
    this.#trace.setup(JSON.stringify(table));
    return table;
  }

  /** One fault or two, and mostly a change of a zone just before them or after. */
  async #round(operator: Meridian): Promise<void> {
    const [{ stage, draw, counter, tell, ownerOf }, work] = [this, this.#work];
    const [zone, region] = [draw(zones), draw(writerRegions)];
    const target = { stage, draw, counter, tell, ownerOf, work, region, owner: ownerOf(zone) };
    const leaderOf = () => stage.group(target.owner).leader?.place.node;
    const leader = leaderOf();
    const change = draw([true, true, false]) ? this.#change(operator, zone, region) : undefined;
    await stage.scene.run(draw([0, 0, 0, 50, 300]));
    const ends = Array.from({ length: draw([1, 1, 2]) }, () => {
      const [name, fault] = draw(Object.entries(faults));
      counter.count(`fault: ${name}`);
      tell(`fault: ${name}, aimed at ${region} and ${target.owner}`);
      return fault(target);
    });
    work.writeEverywhere(zone);
    await stage.scene.run(draw([800, 2_800, 2_800, 4_500]));
    tell("faults end");
    for (const end of ends) await end?.();
    await this.#mend();
    if (leaderOf() !== leader) counter.count("new leaders of an owner");
    if (change !== undefined) await stage.done(change);
  }

  async #change(operator: Meridian, prefix: string, region: string): Promise<void> {
    const { zone, cluster } = this.#ownership(prefix);
    const replicate = zone.replicate === "all" ? allBut(region) : "all";
    const to = cluster === "red" ? "global" : "red";
    const changes = {
      "switched on": () => operator.zones.put(prefix, { strictReads: "local" }),
      "switched off": () => operator.zones.put(prefix, { strictReads: "owner" }),
      "reader changes": () => operator.zones.put(prefix, { replicate }),
      moves: () => operator.zones.move(prefix, to, { deadlineMs: 6_000 }),
    };
    const kind = zone.strictReads
      ? this.draw(["switched off", "reader changes", "moves", "moves"] as const)
      : "switched on";
    this.tell(`change of ${prefix} begins: ${kind}`);
    try {
      operator.renew();
      await changes[kind]();
      this.counter.count(kind);
      this.tell(`change of ${prefix} is done: ${JSON.stringify(this.#ownership(prefix).zone)}`);
      this.#work.writeEverywhere(prefix);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      this.tell(`change of ${prefix} failed: ${error.message}`);
    }
  }

  /** Ends all faults, and gives the regions time to get leases. */
  async #mend(): Promise<void> {
    const { scene } = this.stage;
    for (const [a, one] of writerRegions.entries()) {
      for (const [b, other] of writerRegions.entries()) {
        const delayMs = a === b ? 1 : this.#delaysMs[a]! + this.#delaysMs[b]!;
        scene.link(within(this, one), within(this, other), { delayMs });
      }
    }
    this.#work.suspect = undefined;
    await this.stage.mend();
    await scene.run(1_200);
  }

  /**
   * Promotes a secondary that has missed writes, while a region still holds a lease from the lost
   * sites. Returns the moment of their loss.
   */
  async #promote(): Promise<number> {
    const [{ scene }, group] = [this.stage, this.stage.group(this.#wide)];
    const [primary = "", heir = "", witness = ""] = group.names;
    // An operator's command refuses to promote a site that has missed a move.
    await scene.until("all moves end", () => zones.every((it) => !this.#ownership(it).zone.moving));
    await scene.run(500);
    scene.isolate(heir);
    await scene.run(2_000);
    await scene.until("the secondary has no leader", () => group.member(heir).leader === undefined);
    const digestsAt = (node: string) =>
      zones.map((it) => group.member(node).tree.zoneDigest(it).digest).join();
    if (digestsAt(primary) !== digestsAt(heir)) this.counter.count("promotions that lost writes");
    for (const node of [primary, witness]) group.crash(node);
    const [moment, region] = [this.#work.history.now(), this.draw(writerRegions)];
    this.tell(`fault: ${heir} is promoted, and cut off from ${region}`);
    this.#work.promoted = this.#wide;
    await forcePromote(this.stage, this.#wide, heir);
    scene.heal();
    scene.link([heir], this.stage.group(region).names, { cut: true });
    await scene.run(this.draw([0, 3_000]));
    scene.heal();
    await scene.run(5_000);
    return moment;
  }

  /** Without faults, a region must come to serve exactly the zones that it reads. */
  async #checkServed(region: string): Promise<void> {
    const { stage } = this;
    const { client } = await stage.connect(region, "checker");
    for (const prefix of zones) {
      for (let tries = 1; ; tries += 1) {
        const { strictReads, replicate } = this.#ownership(prefix).zone;
        const isReader =
          strictReads === "local" && (replicate === "all" || replicate.includes(region));
        const { servedBy } = (await stage.done(client.children(prefix))).receipt;
        if ((servedBy.tier === "regional") === isReader) break;
        must(tries < 60, () => `${servedBy.node} still serves the reads of ${prefix} in ${region}`);
        await stage.scene.run(500);
      }
    }
  }

  #ownership(zone: string): Ownership {
    const { leader } = this.stage.group("global");
    const now = leader?.tree.ownership(zone);
    if (now?.zone.prefix === zone) this.#known.set(zone, now);
    return this.#known.get(zone)!;
  }
}

function allBut(region: string): readonly string[] {
  return writerRegions.filter((it) => it !== region);
}
