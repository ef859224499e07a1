import assert from "node:assert/strict";
import { appendFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import type { Meridian } from "@meridian/client";

import { until } from "../support/condition.ts";
import type { Scratch } from "../support/scratch.ts";
import { type Driver, type Language, languages } from "./driver.ts";

export const [zone, counter] = ["/jobs", "/jobs/turns"];
const lock = "/jobs/lock";
const names = [...languages, "sdk"] as const;

/** The contenders. All append to one file, so the order of its lines is the order of events. */
export class Turns implements Disposable {
  /** The tokens of holders that were paused, and so could not be told in time. */
  readonly paused = new Set<string>();
  readonly #log: string;
  readonly #counted = { go: [] as number[], python: [] as number[], sdk: [] as number[] };
  readonly #versions = structuredClone(this.#counted);
  readonly #failures: unknown[] = [];
  readonly #loops: Promise<void>[] = [];
  /** The contender whose next turn lasts and, once that is asked for, the lines before it. */
  #long = { name: "", from: 0 };
  #isOver = false;

  constructor(scratch: Scratch) {
    this.#log = join(scratch.path, "events");
    writeFileSync(this.#log, "");
  }

  join(name: Language, driver: Driver): void {
    const turn = { path: lock, data: this.#log, name: `${this.#log}-${name}` };
    this.#repeat(async () => {
      if (this.#long.name === name) {
        writeFileSync(turn.name, "");
        this.#long = { name: "", from: this.#lines().length };
      }
      assert.match(await driver.code("turn", turn), /^(SESSION_EXPIRED|UNAVAILABLE)?$/);
      this.#counted[name].push(await driver.ok("add", { path: counter }));
    });
    void this.#record(async () => {
      for (;;) this.#versions[name].push((await driver.ok<[number]>("next"))[0]);
    });
  }

  joinSdk(sdk: Meridian, from: string): void {
    const patience = { deadlineMs: 60_000 };
    this.#repeat(async () => {
      const held = await sdk.lock(lock).acquire();
      appendFileSync(this.#log, `sdk holds ${held.fencingToken}\n`);
      await sleep(50);
      appendFileSync(this.#log, `sdk releases ${held.fencingToken}\n`);
      await until("a release", 30_000, () => held.release().then(() => true));
      this.#counted.sdk.push(await sdk.counter(counter).add(1, patience));
    });
    void this.#record(async () => {
      for await (const { stat } of sdk.watch(counter, { from })) {
        this.#versions.sdk.push(stat?.version ?? 0);
      }
    });
  }

  /** Waits until each has taken a whole new turn, and seen a new event. */
  async goOn(what: string, { isWatched = true } = {}): Promise<void> {
    const lists = [this.#counted, ...(isWatched ? [this.#versions] : [])].flatMap((it) =>
      Object.values(it),
    );
    const wanted = lists.map((list) => list.length + 2);
    await this.#until(`turns after ${what}`, () =>
      lists.every((it, at) => it.length >= (wanted[at] ?? 0)),
    );
  }

  /** Has a contender keep the lock during a fault, and expects how its turn ends. */
  async whileHeld(name: Language, end: string, fault: (token: string) => Promise<unknown>) {
    this.#long = { name, from: Infinity };
    const hold = () =>
      this.#lines()
        .slice(this.#long.from)
        .find(([who]) => who === name);
    await this.#until(`${name} holds the lock`, () => hold() !== undefined);
    const token = hold()?.[2] ?? "";
    await fault(token);
    rmSync(`${this.#log}-${name}`);
    await this.goOn(`${name} ${end} ${token}`);
    assert.deepEqual(
      this.#lines().findLast((line) => line[2] === token),
      [name, end, token],
    );
  }

  async nextHolder(): Promise<void> {
    const holds = () => this.#lines().filter(([, what]) => what === "holds").length;
    const before = holds();
    await this.#until("another holder", () => holds() > before);
  }

  async expectSafety(sdk: Meridian): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#loops);
    const running = this.#lines().filter(([, , token = ""]) => !this.paused.has(token));
    const steps = running.map(([, what, token]) => `${what === "holds" ? "+" : "-"}${token}`);
    const begun = steps.filter((step) => step.startsWith("+"));
    assert.deepEqual(
      steps,
      begun.flatMap((step) => [step, step.replace("+", "-")]),
    );
    const tokens = this.#lines().flatMap(([, what, it]) => (what === "holds" ? Number(it) : []));
    assert.deepEqual(
      tokens,
      [...new Set(tokens)].toSorted((x, y) => x - y),
    );
    const upTo = (length: number) => Array.from({ length }, (_, at) => at + 1);
    const { version } = (await sdk.get(counter, { consistency: "strict" })).stat;
    const counted = Object.values(this.#counted).flat();
    assert.deepEqual(
      counted.toSorted((x, y) => x - y),
      upTo(await sdk.counter(counter).get()),
    );
    for (const name of names) {
      await this.#until(`the last event of ${name}`, () => this.#versions[name].includes(version));
      // A move may repeat events.
      assert.deepEqual([name, ...new Set(this.#versions[name])], [name, ...upTo(version)]);
    }
  }

  [Symbol.dispose](): void {
    this.#isOver = true;
  }

  #lines(): readonly (readonly string[])[] {
    const lines = readFileSync(this.#log, "utf8").split("\n").slice(0, -1);
    return lines.map((line) => line.split(" "));
  }

  #repeat(turn: () => Promise<void>): void {
    const loop = async (): Promise<void> => {
      while (!this.#isOver) await turn();
    };
    this.#loops.push(this.#record(loop));
  }

  #record(work: () => Promise<void>): Promise<void> {
    return work().catch((error: unknown) => void this.#failures.push(error));
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    await until(what, 20_000, () => holds() || this.#failures.length > 0 || undefined);
    if (this.#failures.length > 0) throw new Error(`before ${what}`, { cause: this.#failures[0] });
  }
}
