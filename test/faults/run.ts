import { setTimeout as sleep } from "node:timers/promises";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { type Judgement, judge } from "../linearizability/judge.ts";
import { until } from "../system/support/condition.ts";
import { Platform } from "../system/support/platform.ts";
import type { Scratch } from "../system/support/scratch.ts";
import { Fleet } from "./fleet.ts";
import { type InForce, Injector } from "./injector.ts";
import { type Gap, Pulse } from "./pulse.ts";
import { Recorder, type Tally } from "./recorder.ts";
import { RegisterClient } from "./register-client.ts";
import { type Fault, requiredKinds, schedule, writtenRegions } from "./schedule.ts";
import { type Caller, Workload } from "./workload.ts";

/** Options for a run. */
export interface RunOptions {
  /** Seeds the fault schedule and the processes. */
  readonly seed: number;
  /** How long to keep starting faults. The required faults are injected regardless. */
  readonly seconds: number;
  /** `full`: one process per node. `compact`: one per site, so a fault hits the whole site. */
  readonly profile: "compact" | "full";
  /** A dedicated directory for data, logs, history and report. */
  readonly scratch: Scratch;
  /** Prints a progress line. */
  readonly say: (line: string) => void;
}

/** A fault that was injected. */
interface DoneFault {
  readonly kind: Fault["kind"];
  readonly what: string;
  /** Start time, relative to the start of the workload. */
  readonly fromMs: number;
  readonly toMs: number;
  /** Time from the end of the fault until every node was healthy again. */
  readonly healedMs: number;
}

/** The result of a run. */
export interface Report {
  readonly seed: number;
  readonly elapsedMs: number;
  readonly faults: readonly DoneFault[];
  readonly operations: Tally;
  readonly strictWrites: number;
  /** Measured over the whole run, because no fault costs the strict tier its quorum. */
  readonly longestStrictGap: Gap;
  readonly registers: Judgement;
  readonly locks: Judgement;
  /** All violations, including a failed verdict. Empty if the run passed. */
  readonly broken: readonly string[];
  readonly history: string;
}

/** How long to wait for a strict write on an idle machine. */
const strictWaitMs = 15_000;
/** Maximum time for the platform to recover fully from a fault. */
const wholeMsMax = 90_000;
/** Time limit for each linearizability check. */
const judgeLimit = { ms: 60_000 };
/** Session timeout of the lock holders, short enough for faults to outlast it. */
const sessionTimeoutMs = 5_000;
const progressMs = 10_000;

/** Runs a workload on a dedicated platform while injecting faults, then checks the history. */
export async function run(options: RunOptions): Promise<Report> {
  await using platform = await Platform.start(options.scratch, { profile: options.profile });
  const history = join(options.scratch.path, "history.jsonl");
  using recorder = new Recorder(history);
  using locks = new Recorder(join(options.scratch.path, "locks.jsonl"));
  const [address = ""] = platform.endpoints["regional"]?.["eu-west"] ?? [];
  const fleet = await Fleet.at(address, { region: "eu-west" });
  const report = await new Run(options, { platform, fleet }, { recorder, locks, history }).run();
  writeFileSync(join(options.scratch.path, "report.json"), `${JSON.stringify(report, null, 2)}\n`);
  return report;
}

interface Records {
  readonly recorder: Recorder;
  readonly locks: Recorder;
  /** The recorder's history file. */
  readonly history: string;
}

class Run {
  readonly #options: RunOptions;
  readonly #platform: Platform;
  readonly #recorder: Recorder;
  readonly #locks: Recorder;
  readonly #history: string;
  readonly #fleet: Fleet;
  readonly #injector: Injector;
  readonly #faults: DoneFault[] = [];
  readonly #broken: string[] = [];
  #startedMs = 0;
  #now = "calm";

  constructor(
    options: RunOptions,
    { platform, fleet }: { readonly platform: Platform; readonly fleet: Fleet },
    { recorder, locks, history }: Records,
  ) {
    this.#options = options;
    this.#platform = platform;
    this.#recorder = recorder;
    this.#locks = locks;
    this.#history = history;
    this.#fleet = fleet;
    this.#injector = new Injector(platform, fleet);
  }

  async run(): Promise<Report> {
    const { seed, say } = this.#options;
    const callers = await this.#callers(["us-east", "eu-central", ...writtenRegions, "eu-west"]);
    const lockers = await this.#callers(["us-east", ...writtenRegions], { sessionTimeoutMs });
    this.#startedMs = performance.now();
    const strict = new Pulse(this.#startedMs);
    const records = { recorder: this.#recorder, locks: this.#locks };
    const workload = new Workload({ callers, lockers, ...records, strict, seed });
    await workload.start();
    const progress = setInterval(() => say(this.#progress(strict)), progressMs);
    try {
      await this.#injectAll(strict);
    } finally {
      clearInterval(progress);
      await workload.stop();
    }
    const endedMs = performance.now();
    const longestStrictGap = strict.longest(endedMs);
    const judgements = await this.#check(workload);
    this.#blameIdleness();
    this.#blameCrashes();
    return {
      seed,
      elapsedMs: Math.round(endedMs - this.#startedMs),
      faults: this.#faults,
      operations: this.#recorder.tally,
      strictWrites: strict.count,
      longestStrictGap,
      ...judgements,
      broken: this.#broken,
      history: this.#history,
    };
  }

  async #callers(
    regions: readonly string[],
    options: { readonly sessionTimeoutMs?: number } = {},
  ): Promise<readonly Caller[]> {
    return await Promise.all(
      regions.map(async (region) => {
        return { region, client: await this.#platform.connect(region, options) };
      }),
    );
  }

  async #injectAll(strict: Pulse): Promise<void> {
    const { seed, seconds } = this.#options;
    for (const { fault, holdMs, calmMs } of schedule(seed, seconds < 60)) {
      const isOver = this.#elapsedMs() + holdMs > seconds * 1_000;
      if (isOver && this.#missing().length === 0) return;
      const inForce = await this.#injector.begin(fault);
      const fromMs = this.#elapsedMs();
      this.#now = inForce.what;
      this.#options.say(`${clock(fromMs)} ${inForce.what}`);
      await this.#hold(inForce, async () => {
        await sleep(holdMs);
        // Each required fault lasts until writes go on, once. Others may end during an election.
        if (!this.#missing().includes(fault.kind)) return;
        await this.#untilWritten(strict, `during ${inForce.what}`);
      });
      const toMs = this.#elapsedMs();
      const lacks = await this.#fleet.untilWhole(wholeMsMax, (broken) => {
        this.#now = `healing after ${inForce.what}: ${broken}`;
      });
      const healedMs = Math.round(this.#elapsedMs() - toMs);
      this.#faults.push({ kind: fault.kind, what: inForce.what, fromMs, toMs, healedMs });
      if (lacks !== "") {
        this.#broken.push(`not whole ${wholeMsMax} ms after ${inForce.what}: ${lacks}`);
        return;
      }
      await this.#untilWritten(strict, `after ${inForce.what}`);
      this.#now = "calm";
      await sleep(calmMs);
    }
  }

  /** Ends the fault even if the wait fails. Otherwise a stopped process would stay stopped. */
  async #hold({ end }: InForce, wait: () => Promise<void>): Promise<void> {
    try {
      await wait();
    } finally {
      await end();
    }
  }

  /** Reads everything one last time and checks the results. */
  async #check(workload: Workload): Promise<Pick<Report, "locks" | "registers">> {
    const reader = await this.#platform.connect("eu-west");
    const registers = new RegisterClient(reader, this.#recorder.process());
    for (const key of workload.keys) await registers.read(key);
    for (const counter of workload.counters) this.#broken.push(...(await counter.broken(reader)));
    for (const set of workload.sets) this.#broken.push(...(await set.broken(reader)));
    return {
      registers: this.#judge("registers", judge(this.#recorder.events, "register", judgeLimit)),
      locks: this.#judge("locks", judge(this.#locks.events, "mutex", judgeLimit)),
    };
  }

  #judge(what: string, judgement: Judgement): Judgement {
    const { verdict, explanation } = judgement;
    if (verdict !== "linearizable") this.#broken.push(`the ${what} are ${verdict}: ${explanation}`);
    return judgement;
  }

  /** Waits for another strict write, and fails the run if none succeeds. */
  async #untilWritten(strict: Pulse, when: string): Promise<void> {
    const { count } = strict;
    await until("a strict write", strictWaitMs, () => strict.count > count || undefined).catch(
      () => {
        this.#broken.push(`no strict write ${when}`);
      },
    );
  }

  /** Fails a run that lacks the required faults, because such a run proves nothing. */
  #blameIdleness(): void {
    const missing = this.#missing();
    if (missing.length > 0) this.#broken.push(`these faults were not done: ${missing.join(", ")}`);
  }

  /** Reports crashes, which would go unnoticed because the platform restarts any process. */
  #blameCrashes(): void {
    for (const event of this.#platform.events.of("process-exited")) {
      const { process, code, signal, requested } = event;
      if (requested === true || signal === "SIGKILL") continue;
      this.#broken.push(
        `${String(process)} ended by itself: ${String(signal ?? code)}; see its log`,
      );
    }
  }

  /** Returns the required faults that this run has not injected yet. */
  #missing(): readonly string[] {
    const done = new Set(this.#faults.map(({ kind }) => kind));
    return requiredKinds.filter((kind) => !done.has(kind));
  }

  #progress(strict: Pulse): string {
    const { applied, refused, unknown } = this.#recorder.tally;
    const done = `${applied} done, ${refused} refused, ${unknown} unknown`;
    return `${clock(this.#elapsedMs())} ${done}; ${strict.count} strict writes; ${this.#now}`;
  }

  #elapsedMs(): number {
    return performance.now() - this.#startedMs;
  }
}

/** Formats a time since the start for display. */
function clock(ms: number): string {
  return `${(ms / 1_000).toFixed(1).padStart(6)} s`;
}
