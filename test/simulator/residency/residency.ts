import { MeridianError } from "@meridian/client";
import { randomOf } from "@meridian/replica/harness";
import { Counter } from "../platform/counter.ts";
import { must } from "../platform/failure.ts";
import type { Counts, Scenario, Trace } from "../scenario.ts";
import { Stage, writerRegions } from "../writers/stage.ts";
import { groups, moveRestricted, writeToWrongGroup } from "./groups.ts";
import { homes, MarkedWork } from "./work.ts";

/** `later` starts with no residency, so its data is already everywhere when it is restricted. */
const zones = [
  { prefix: "/secret", consistency: "regional", home: "eu-west", residency: homes["secret"] },
  { prefix: "/pair", consistency: "eventual", residency: homes["pair"] },
  {
    prefix: "/vault",
    consistency: "strict",
    residency: homes["vault"],
    degraded: "provisional",
  },
  { prefix: "/later", consistency: "regional", home: "eu-west" },
  { prefix: "/plain", consistency: "regional", home: "eu-west" },
];

/** In a run without groups, the global tier owns these. */
const groupZones = [
  { prefix: "/club", consistency: "strict", home: "near", residency: homes["club"] },
  { prefix: "/open", consistency: "strict", home: "wide" },
];

const roundsMax = 12;

/** Searches all traffic and storage in other regions for marked data from restricted zones. */
export const residency: Scenario = {
  name: "residency",
  description: "marked data of restricted zones is looked for in streams, logs and on disks",
  run: async (seed, trace) => await new Run(seed, trace).run(),
  required: {
    cuts: 0.8,
    restarts: 0.5,
    "written:secret": 0.8,
    "written:pair": 0.8,
    "written:vault": 0.8,
    "written:later": 0.8,
    "written:club": 0.8,
    groups: 0.4,
    removed: 0.5,
    routed: 0.9,
  },
};

class Run {
  readonly #trace: Trace;
  readonly #chance: () => number;
  readonly #counter = new Counter();
  readonly #stage: Stage;
  readonly #work: MarkedWork;
  readonly #hasGroups: boolean;
  #cut: string | undefined;
  #isLifted = false;
  /** The first mark found in a forbidden place. */
  #leak: string | undefined;

  constructor(seed: number, trace: Trace) {
    this.#trace = trace;
    this.#chance = randomOf(seed ^ 0x7e5);
    const regionalVoters = this.#chance() < 0.7 ? 1 : 3;
    this.#hasGroups = seed % 2 === 1;
    trace.setup(`${regionalVoters} voters a region, ${this.#hasGroups ? "with" : "no"} groups`);
    const shape = { globalVoters: 1, regionalVoters, groups: this.#hasGroups ? groups : [] };
    this.#stage = new Stage(seed, shape, (region, bytes) => {
      this.#search(region, bytes, "was sent to");
    });
    this.#work = new MarkedWork(this.#stage, this.#counter, this.#chance);
  }

  async run(): Promise<Counts> {
    const stage = this.#stage;
    const further = groupZones.map((zone) => (this.#hasGroups ? zone : { ...zone, home: "" }));
    await stage.start([...zones, ...further]);
    await this.#writeUnknowing();
    if (this.#hasGroups) await this.#writeInGroups();
    for (let round = 0; round < roundsMax; round += 1) {
      if (round === roundsMax / 2) await this.#restrictLater();
      else await this.#disturb();
      this.#work.round();
      await stage.scene.run(200 + this.#chance() * 1_500);
      this.#check();
    }
    this.#tell("faults end");
    await stage.mend();
    await stage.scene.until("all operations end", () => this.#work.isIdle);
    await stage.scene.until("regions drop what they may not hold", () => this.#isGone, 60_000);
    this.#check();
    await stage.scene.run(10_000);
    const { client: own } = stage.client("eu-west");
    await stage.done(own.create("/plain/mark-plain-last", "mark-plain"));
    // A search that finds nothing at all would prove nothing.
    await stage.scene.until("apac has what it may", () => this.#found("apac", "mark-plain-last"));
    await this.#work.check();
    if (this.#hasGroups) await moveRestricted(stage);
    this.#check();
    await this.#liftRestriction();
    for (const { client } of stage.clients) await stage.done(client.close());
    return this.#counter.all;
  }

  /** Clients that do not know of a new restricted zone send its writes to the global tier. */
  async #writeUnknowing(): Promise<void> {
    const stage = this.#stage;
    const stale = await stage.connect(
      writerRegions[Math.floor(this.#chance() * 3)] ?? "apac",
      "stale",
    );
    stale.withholdsTopology = true;
    const zone = { consistency: "regional", home: "eu-west", residency: ["eu-west"] } as const;
    await stage.done(stale.client.create("/global/known"));
    await stage.done(stage.client("eu-west").client.zones.put("/fresh", zone));
    // On a new stream, the global tier treats each write as a possible retry.
    await stage.toggle("global", 0);
    await stage.mend();
    const part = { kind: "create", path: "/fresh/mark-fresh-2", data: "mark-fresh" } as const;
    await stage.done(stale.client.create("/fresh/mark-fresh-1", "mark-fresh"));
    await stage.done(
      stale.client.multi([{ ...part, path: "/global/b", data: "" }, part]).catch(String),
    );
    await stage.done(stale.client.close());
    must(this.#found("eu-west", "mark-fresh"), () => "the write has not reached its home");
    must(!this.#found("us-east", "mark-fresh"), () => "mark-fresh is on a disk of the global tier");
  }

  async #writeInGroups(): Promise<void> {
    await writeToWrongGroup(this.#stage);
    // No region mirrors /open, so only the witness has this mark in apac.
    must(this.#found("apac", "mark-open"), () => "the search misses the log of a witness");
    this.#check();
    this.#counter.count("groups");
  }

  /** Restricts a zone that was mirrored everywhere to its home. */
  async #restrictLater(): Promise<void> {
    const stage = this.#stage;
    await stage.mend();
    this.#cut = undefined;
    if (this.#found("apac", "mark-later")) this.#counter.count("removed");
    const { client } = stage.client("us-west");
    await stage.scene.run(2_000);
    for (let isDone = false; !isDone;) {
      const change = { residency: homes["later"] ?? [] };
      isDone = await stage.done(
        client.zones.put("/later", change).then(
          () => true,
          (error: unknown) => {
            if (error instanceof MeridianError && error.code !== "BAD_ARGUMENTS") return false;
            throw error;
          },
        ),
      );
    }
    const home = stage.group("eu-west");
    await stage.scene.until("the home knows of the restriction", () => {
      return home.members.every(({ tree }) => tree.ownership("/later").residency !== undefined);
    });
    this.#work.isLaterRestricted = true;
    this.#tell("/later is restricted");
  }

  /** Lifts a restriction, after which the withheld data must reach the other regions. */
  async #liftRestriction(): Promise<void> {
    const stage = this.#stage;
    this.#isLifted = true;
    const { client } = stage.client("us-west");
    await stage.done(client.zones.put("/later", { residency: "all" }));
    const countIn = (region: string): number | undefined => {
      return stage.group(region).leader?.tree.countBelow("/later");
    };
    await stage.scene.until("regions have what they may hold again", () => {
      const count = countIn("eu-west");
      return (
        count !== undefined && ["apac", "us-west"].every((region) => countIn(region) === count)
      );
    });
  }

  /** Partitions or reconnects a region, and stops or starts a member. */
  async #disturb(): Promise<void> {
    const stage = this.#stage;
    if (this.#cut !== undefined && this.#chance() < 0.4) {
      this.#tell(`${this.#cut} is joined`);
      stage.cut(this.#cut, false);
      this.#cut = undefined;
    } else if (this.#cut === undefined && this.#chance() < 0.5) {
      this.#cut = writerRegions[Math.floor(this.#chance() * writerRegions.length)] ?? "apac";
      this.#tell(`${this.#cut} is cut off`);
      stage.cut(this.#cut, true);
      this.#counter.count("cuts");
    }
    if (this.#chance() > 0.3) return;
    const clusters = [...new Set(stage.scene.topology.map(({ cluster }) => cluster))];
    const cluster = clusters[Math.floor(this.#chance() * clusters.length)] ?? "global";
    this.#tell(`a member of ${cluster} restarts`);
    this.#counter.count("restarts");
    await stage.toggle(cluster, 0);
    await stage.scene.run(this.#chance() * 500);
    await stage.toggle(cluster, 0);
  }

  /** Checks that no data was sent to, or stored in, a region where it was never allowed. */
  #check(): void {
    must(this.#leak === undefined, () => this.#leak ?? "");
    for (const region of [...writerRegions, "us-east"]) {
      for (const mark of marksOutside(region)) {
        must(!this.#found(region, mark), () => `${mark} is on a disk in ${region}`);
      }
    }
  }

  #search(region: string, bytes: Buffer, how: string): void {
    if (this.#isLifted) return;
    const found = marksOutside(region).find((mark) => bytes.includes(mark));
    if (found !== undefined) this.#leak ??= `${found} ${how} ${region}`;
  }

  /** Whether the data that regions held before the restriction is gone from their disks. */
  get #isGone(): boolean {
    return ["apac", "us-west"].every((region) => !this.#found(region, "mark-later"));
  }

  /** Searches every disk in a region, those of groups and their witnesses too. */
  #found(region: string, mark: string): boolean {
    const nodes = this.#stage.scene.topology.filter((node) => node.region === region);
    return nodes.some(({ cluster, node }) => {
      return (this.#stage.group(cluster).disk(node)?.find(Buffer.from(mark)) ?? []).length > 0;
    });
  }

  #tell(text: string): void {
    this.#trace.event(`${this.#stage.scene.clock.nowMs().toFixed(0)} ${text}`);
  }
}

/** Marks that a region must never hold. Excludes `later` marks written before the restriction. */
function marksOutside(region: string): readonly string[] {
  const always = Object.entries(homes).filter(([zone]) => zone !== "later" && zone !== "plain");
  const marks = always.filter(([, allowed]) => !allowed.includes(region));
  const after = region === "eu-west" ? [] : ["mark-after"];
  return [...marks.map(([zone]) => `mark-${zone}`), ...after];
}
