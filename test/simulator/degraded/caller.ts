import { decodeToken, type Meridian, MeridianError } from "@meridian/client";
import { behaviourOf, type Use } from "@meridian/zones";
import type { ClientProcess, Ended } from "../platform/client-process.ts";
import { BrokenPromise } from "../platform/failure.ts";
import type { Chance } from "../platform/shape.ts";
import { type Answered, atOnceMs, cellOf, differenceOf, isProvisional } from "./cells.ts";
import type { Faults } from "./faults.ts";
import type { Trial } from "./trial.ts";

/** Makes a call with these options. */
export type Call<T> = (options: { readonly deadlineMs: number }) => Promise<T>;

/** The errors that a fault may cause in any call. */
const passing: ReadonlySet<string> = new Set([
  "DEADLINE",
  "GLOBAL_UNAVAILABLE",
  "REGION_UNAVAILABLE",
  "SESSION_EXPIRED",
  "STALE",
  "UNKNOWN",
]);
/** A call with the short deadline leaves time for others within the partition. */
const shortMs = 3_000;
/** A call with the long one outlasts the time that its region needs to notice the partition. */
const longMs = 8_000;
/** The manual's time for which a client tries a cluster, before it refuses calls at once. */
const triedMs = 5_000;
/** How long after the faults a call may still fail, or show an old state. */
const recoveryMs = 30_000;

/** One application in one trial. It compares the answer to each call with the table. */
export class Caller {
  readonly process: ClientProcess;
  readonly trial: Trial;
  /** Number of writes to the trial's zone that the process has sent. */
  sentWrites = 0;
  readonly #faults: Faults;
  /** How long the calls of this caller have waited for a cut-off home. */
  #waitedMs = 0;
  #hasWritten = false;

  constructor(process: ClientProcess, trial: Trial, faults: Faults) {
    this.process = process;
    this.trial = trial;
    this.#faults = faults;
  }

  get client(): Meridian {
    return this.process.client;
  }

  get name(): string {
    return this.process.name;
  }

  get chance(): Chance {
    return this.process.chance;
  }

  /**
   * Makes a call, and judges it by the row `use`, if it has one. `answers` are the errors that the
   * data or other clients can cause, such as BAD_VERSION.
   */
  async call<T>(
    use: Use | undefined,
    what: string,
    run: Call<T>,
    answers: readonly string[] = [],
  ): Promise<Ended<T>> {
    const { world, root } = this.trial;
    const { runtime } = this.process;
    const deadlineMs = this.#faults.isAmidPartition || this.chance() < 0.5 ? shortMs : longMs;
    const [fromMs, stoppedMs, sentWrites] = [world.nowMs, runtime.stoppedMs, this.sentWrites];
    const isResuming = !runtime.hasRunFor(1);
    if (use === "write") this.#beginWrite();
    this.process.renew();
    const { ended, told } = await endOf(() => run({ deadlineMs }));
    const tookMs = world.nowMs - fromMs;
    const text = `${this.name} ${root} ${what}: ${told} after ${tookMs.toFixed(0)} ms`;
    world.tell(text);
    if (ended.kind === "failed" && !this.#mayFailWith(ended.code, use, answers)) {
      world.report(`wrong error (${use ?? what})`, text);
    }
    if (use === undefined) return ended;
    // A process that resumes may queue a write on a stream before it hears that this has ended.
    const hasResumed = isResuming || runtime.stoppedMs > stoppedMs;
    if (ended.kind === "unknown" && sentWrites === this.sentWrites && !hasResumed) {
      world.report(`UNKNOWN although nothing was sent (${use})`, text);
    }
    if (tookMs - (runtime.stoppedMs - stoppedMs) > deadlineMs + 50) {
      world.report(`call outlasts its deadline (${use})`, text);
    }
    this.#judge(use, { ended, tookMs }, answers, text);
    return ended;
  }

  /**
   * The errors that a write with a version may get. In an eventual zone it waits until its region
   * has all that the client has seen, since the version may stem from there.
   */
  get versionErrors(): readonly string[] {
    const { world, rules } = this.trial;
    const { leader } = world.tiers.group(this.process.region);
    const isAhead = decodeToken(this.client.token).some(({ cluster, index }) => {
      const isApart = [cluster, this.process.region].includes(this.#faults.region);
      const cursor = leader?.tree.cursors().get(cluster);
      return isApart && cursor !== undefined && index > (leader?.reach(cursor) ?? Infinity);
    });
    return ["BAD_VERSION", ...(rules.consistency === "eventual" && isAhead ? ["STALE"] : [])];
  }

  /** Whether the only fault that has hit this application since `fromMs` is a cut-off edge. */
  hasLostOnlyEdge(fromMs: number): boolean {
    const { process, trial } = this;
    const standing = this.#faults.standingOf(process, trial, fromMs, process.nowMs());
    return standing === "healthy" && this.#faults.hasLostEdge(process, fromMs);
  }

  /** Gives a deadline to a call that takes none. */
  within<T>(deadlineMs: number, work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const late = new MeridianError("DEADLINE", "the application has stopped waiting");
      const cancel = this.process.runtime.after(deadlineMs, () => reject(late));
      work.finally(cancel).then(resolve, reject);
    });
  }

  /** Repeats a call that changes nothing, or may be repeated, until it succeeds. */
  async surely<T>(run: Call<T>): Promise<T> {
    const untilMs = this.process.nowMs() + recoveryMs;
    for (;;) {
      this.process.renew();
      try {
        return await run({ deadlineMs: shortMs });
      } catch (error) {
        const isPassing = error instanceof MeridianError && passing.has(error.code);
        if (!isPassing || this.process.nowMs() > untilMs) throw error;
      }
      await this.process.runtime.pause(250);
    }
  }

  /**
   * Waits until `look` finds nothing wrong.
   * @throws {BrokenPromise} with its last complaint.
   */
  async eventually(look: Call<string | undefined>): Promise<void> {
    const untilMs = this.process.nowMs() + recoveryMs;
    for (;;) {
      const complaint = await this.surely(look);
      if (complaint === undefined) return;
      if (this.process.nowMs() > untilMs) throw new BrokenPromise(`${this.name}: ${complaint}`);
      await this.process.runtime.pause(500);
    }
  }

  /** The first write opens a session, whose stream has not tried the home yet. */
  #beginWrite(): void {
    if (!this.#hasWritten) this.#waitedMs = 0;
    this.#hasWritten = true;
  }

  #mayFailWith(code: string, use: Use | undefined, answers: readonly string[]): boolean {
    if (passing.has(code) || answers.includes(code)) return true;
    return [false, true].some((isCutOff) => {
      const behaviour = use && behaviourOf(use, this.trial.rules, isCutOff);
      return behaviour?.kind === "refused" && behaviour.code === code;
    });
  }

  #judge(use: Use, answered: Answered, answers: readonly string[], text: string): void {
    const { world, rules } = this.trial;
    const { ended, tookMs } = answered;
    const fromMs = world.nowMs - tookMs;
    // A refusal is due at once, so it does not matter whether the partition ends later.
    const isRefused = behaviourOf(use, rules, true).kind === "refused";
    const during = (forMs: number) => {
      return this.#faults.standingOf(this.process, this.trial, fromMs, fromMs + forMs);
    };
    const isOverdue = isRefused && tookMs > atOnceMs && during(atOnceMs) === "cut off";
    const standing = isOverdue ? "cut off" : during(tookMs);
    // No node reports that another region's cluster is out of reach, so the client must try it.
    const isTrying = rules.consistency === "regional" && this.#waitedMs < triedMs;
    if (standing !== "healthy" && ended.kind !== "ok") this.#waitedMs += tookMs;
    if (standing === "unclear" || (isOverdue && isTrying)) return;
    const isCutOff = standing === "cut off";
    const behaviour = behaviourOf(use, rules, isCutOff);
    const mayAnswer = behaviour.kind !== "refused" && behaviour.kind !== "waits";
    if (mayAnswer && ended.kind === "failed" && answers.includes(ended.code)) return;
    const cell = cellOf(use, rules, isCutOff);
    world.counter.count(cell);
    const difference = differenceOf(behaviour, answered);
    if (difference !== undefined) world.report(`${cell}, but it ${difference}`, text);
  }
}

async function endOf<T>(run: () => Promise<T>): Promise<{ ended: Ended<T>; told: string }> {
  try {
    const value = await run();
    const told = isProvisional(value) === true ? "provisional" : "ok";
    return { ended: { kind: "ok", value }, told };
  } catch (error) {
    if (!(error instanceof MeridianError)) throw error;
    const { code, message: told } = error;
    return { ended: code === "UNKNOWN" ? { kind: "unknown" } : { kind: "failed", code }, told };
  }
}
