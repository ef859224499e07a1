import { randomOf } from "@meridian/replica/harness";
import { endFaults, faults, strike } from "../groups/faults.ts";
import type { Draw } from "../groups/shape.ts";
import { oneOf } from "../platform/shape.ts";
import { type Counts, Findings, type Trace } from "../scenario.ts";
import { Stage, writerRegions } from "../writers/stage.ts";
import { audit, searchDisks } from "./audit.ts";
import { Backups, restored } from "./backups.ts";
import type { Change, Round, Table, Intent } from "./history.ts";
import type { Finding } from "./judge/finding.ts";
import { findingsOf } from "./judge/judge.ts";
import { drawLayout, type Layout } from "./layout.ts";
import { operate } from "./operator.ts";
import { zoneAt } from "./policy.ts";
import { Recorder } from "./recorder.ts";
import { Tenant } from "./tenant.ts";
import type { drawIntents } from "./intents.ts";

/** How long a fault still excuses errors after its end. A circuit breaker remembers 10 s. */
const recoveryMs = 12_000;
/** How long mirrors and watches may take to catch up, once the clients stop. */
const restMs = 1_500;
/** How long the servers may take to end a change that its caller has left. */
const changeMsMax = 60_000;

/** One seed: rounds of changes and faults under load, and then the judgement. */
export class Run {
  readonly #draw: Draw;
  readonly #layout: Layout;
  readonly #stage: Stage;
  readonly #recorder: Recorder;
  readonly #tenants: Tenant[] = [];
  #table: Table = [];
  #hurriesUntilMs = 0;
  #isWorking = false;

  /** `fixed` replaces parts of the layout that the seed draws. */
  constructor(seed: number, trace: Trace, fixed: Partial<Layout> = {}) {
    const chance = randomOf(seed ^ 0x20e5);
    this.#draw = (options) => oneOf(chance, [...options.entries()])[1];
    this.#layout = { ...drawLayout(this.#draw), ...fixed };
    for (const [key, value] of Object.entries(this.#layout)) {
      trace.setup(`${key}: ${JSON.stringify(value)}`);
    }
    this.#stage = new Stage(seed, this.#layout.shape);
    this.#recorder = new Recorder(this.#stage, this.#draw, trace, this.#layout.plots);
  }

  /** @throws {Findings} if the judge has any. */
  async run(intentsOf: typeof drawIntents): Promise<Counts> {
    const { history, counter } = this.#recorder;
    const halts: Finding[] = [];
    try {
      await this.#play(intentsOf);
    } catch (error) {
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
      halts.push({ kind: "halt", atMs: this.#recorder.nowMs, text });
    }
    // An unfinished round has calls and changes of which the history knows nothing.
    const haltedMs = halts.length > 0 ? (history.rounds.at(-1)?.fromMs ?? 0) : Infinity;
    const findings = [...findingsOf(history).filter(({ atMs }) => atMs <= haltedMs), ...halts];
    if (findings.length === 0) return counter.all;
    throw new Findings(
      findings.map(({ kind, atMs, text }) => ({ kind, text: `at ${atMs.toFixed(0)}, ${text}` })),
    );
  }

  async #play(intentsOf: typeof drawIntents): Promise<void> {
    const [stage, layout, recorder] = [this.#stage, this.#layout, this.#recorder];
    await stage.start(layout.zones);
    this.#spreadOut();
    await stage.scene.run(3_000);
    await this.#readTable();
    const backups = new Backups(recorder);
    await this.#round(async () => {
      for (const plot of layout.plots) this.#tenants.push(await Tenant.start(recorder, plot));
      if (layout.isBackedUpEarly) await backups.start(layout.clusters);
    });
    for (let count = 0; count < layout.rounds; count += 1) {
      await this.#round((round) => this.#work(round, intentsOf(this.#draw, layout, this.#table)));
    }
    await this.#round(async () => {
      await stage.done(Promise.all(this.#tenants.map((tenant) => tenant.close())));
      await stage.scene.run(recoveryMs);
    });
    this.#begin();
    if (!layout.isBackedUpEarly) await backups.start(layout.clusters);
    await backups.restore(this.#table);
  }

  #begin(): Round {
    const { history, nowMs: fromMs } = this.#recorder;
    const round = { fromMs, toMs: Infinity, before: this.#table, after: this.#table, changes: [] };
    this.#recorder.tell(`round ${history.rounds.push(round) - 1}`);
    return round;
  }

  /** Plays a round, lets the platform come to rest, and reads all that it has. */
  async #round(play: (round: Round) => Promise<void>): Promise<void> {
    const [stage, recorder, { plots, clusters }] = [this.#stage, this.#recorder, this.#layout];
    const round = this.#begin();
    await play(round);
    await stage.scene.run(restMs);
    const [fatal] = clusters.flatMap((cluster) => [...stage.group(cluster).fatal.values()]);
    if (fatal !== undefined) throw fatal;
    await this.#readTable();
    round.after = this.#table;
    const known = new Set(round.before.map((zone) => JSON.stringify(zone)));
    for (const zone of round.after.map((it) => JSON.stringify(it))) {
      if (!known.has(zone)) recorder.tell(`the table has ${zone}`);
    }
    await stage.done(Promise.all(plots.map((plot) => audit(recorder, plot))));
    await searchDisks(recorder, round.after);
    round.toMs = recorder.nowMs;
  }

  /** The tenants work while operators make their changes, and perhaps faults strike. */
  async #work(round: Round, intents: readonly Intent[]): Promise<void> {
    const [stage, draw] = [this.#stage, this.#draw];
    const [lost] = intents.flatMap((intent) => (intent.way === "takeover" ? intent.lost : []));
    const start = await this.#connectOperators(intents, lost);
    this.#isWorking = true;
    const work = Promise.all(this.#tenants.map((tenant) => tenant.work(() => this.#pace())));
    this.#hurry();
    await stage.scene.run(300);
    const isRestore = intents.some(({ way }) => way === "restore");
    const hasFault =
      lost === undefined && !isRestore && this.#layout.hasFaults && draw([false, true]);
    const isFaultFirst = draw([false, true]);
    if (lost !== undefined) await this.#lose(round, lost);
    if (hasFault) {
      if (isFaultFirst) this.#strike(round, intents);
      await stage.scene.run(draw([0, 100, 1_000]));
    }
    const changes = start();
    if (isRestore) await restored(stage, changes);
    if (hasFault) {
      await stage.scene.run(draw([0, 10, 30, 100, 300]));
      if (!isFaultFirst || draw([false, true])) this.#strike(round, intents);
      await stage.scene.run(draw([500, 2_000, 4_000, 8_000]));
      await this.#recover(round);
    }
    round.changes.push(...(await stage.done(changes)));
    if (lost !== undefined) {
      await stage.scene.run(draw([0, 2_000]));
      await this.#recover(round);
    }
    // A request whose caller has left may still be under way.
    if (round.changes.some(({ outcome }) => outcome === "UNKNOWN")) await stage.scene.run(5_000);
    await this.#readTable();
    this.#hurry();
    await stage.scene.run(500);
    this.#isWorking = false;
    await stage.done(work);
  }

  /** Connects an operator for each intent. The returned function sets them off. */
  async #connectOperators(
    intents: readonly Intent[],
    lost: string | undefined,
  ): Promise<() => Promise<readonly Change[]>> {
    const [recorder, draw] = [this.#recorder, this.#draw];
    const starts: (() => Promise<Change>)[] = [];
    if (intents.length > 1) recorder.counter.count("two at once");
    for (const [place, intent] of intents.entries()) {
      const role = `operator-${recorder.history.rounds.length - 1}.${place}`;
      const process = await this.#stage.connect(
        draw(writerRegions.filter((it) => it !== lost)),
        role,
      );
      const delayMs = draw([0, 0, 1, 3, 8]) * (this.#layout.distanceMs + 3);
      starts.push(() => operate(recorder, process, intent, delayMs).finally(() => this.#hurry()));
    }
    return () => {
      this.#hurry();
      return Promise.all(starts.map((start) => start()));
    };
  }

  /** Starts a fault, more often at the homes that the intents concern. */
  #strike(round: Round, intents: readonly Intent[]): void {
    const { clusters } = this.#layout;
    const homes = intents
      .flatMap((it) => [zoneAt(this.#table, it.prefix).home ?? "", it.way === "move" ? it.to : ""])
      .filter((home) => clusters.includes(home));
    const fault = this.#draw(faults.filter((it) => it !== "nothing"));
    const target = strike(this.#stage, fault, [...homes, ...homes, ...clusters], this.#draw);
    this.#noteFault(round, `${fault}: ${target}`);
  }

  /** Stops a home or cuts it off, for so long that it counts as lost. */
  async #lose(round: Round, home: string): Promise<void> {
    const group = this.#stage.group(home);
    const isCut = this.#draw([false, true]);
    if (isCut) this.#stage.cut(home, true);
    else for (const node of group.names) group.crash(node, 0);
    this.#noteFault(round, `${home} is lost: ${isCut ? "cut off" : "stopped"}`);
    await this.#stage.scene.run(4_000);
  }

  #noteFault(round: Round, text: string): void {
    round.fault ??= { fromMs: this.#recorder.nowMs, toMs: Infinity };
    this.#recorder.counter.count("faults");
    this.#recorder.tell(`fault: ${text}`);
  }

  async #recover({ fault }: Round): Promise<void> {
    this.#recorder.tell("faults end");
    await endFaults(this.#stage);
    this.#spreadOut();
    await this.#stage.scene.run(recoveryMs);
    if (fault !== undefined) fault.toMs = this.#recorder.nowMs;
  }

  /** Reads the table, once no zone is moving. */
  async #readTable(): Promise<void> {
    const stage = this.#stage;
    for (let waitedMs = 0; waitedMs < changeMsMax; waitedMs += restMs) {
      this.#table = await stage.done(stage.client("us-west").client.zones.list());
      if (this.#table.every((it) => (it.moving ?? it.nextResidency) === undefined)) return;
      await stage.scene.run(restMs);
    }
  }

  #spreadOut(): void {
    const { scene } = this.#stage;
    for (const { node, region } of scene.topology) {
      const far = scene.topology.filter((it) => it.region !== region).map((it) => it.node);
      scene.link([node], far, { delayMs: this.#layout.distanceMs });
    }
  }

  /** Speeds the tenants up for a moment. They are slow while nothing changes, to save real time. */
  #hurry(): void {
    this.#hurriesUntilMs = this.#recorder.nowMs + 600;
  }

  async #pace(): Promise<boolean> {
    const pause = (forMs: number) =>
      new Promise<void>((done) => void this.#stage.scene.clock.after(forMs, done));
    await pause(this.#draw([5, 30, 150]));
    const isCalm = () => this.#isWorking && this.#recorder.nowMs > this.#hurriesUntilMs;
    for (let count = 0; count < 15 && isCalm(); count += 1) await pause(100);
    return this.#isWorking;
  }
}
