import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { Random } from "../../linearizability/support/random.ts";

const hourMs = 3_600_000;
/** Successive clock offsets: jumps of an hour in both directions, and one of two hours. */
const stepsMs: readonly number[] = [hourMs, 0, -hourMs, 0, hourMs, -hourMs, 0];
const pauseMsMin = 1_000;
const pauseMsMax = 5_000;

/** A wall clock, shared by some processes, that repeatedly jumps by an hour. */
export class JumpingClock implements Disposable {
  /** The environment variables that make a process use this clock. */
  readonly environment: Readonly<Record<string, string>>;
  readonly #file: string;
  readonly #random: Random;
  #jumps = 0;
  #timer: NodeJS.Timeout | undefined;

  /** The clock is correct until `start` is called. The seed determines when it jumps. */
  constructor(directory: string, name: string, seed: number) {
    this.#file = join(directory, `${name}.clock`);
    this.#random = new Random(seed);
    this.set(0);
    const preload = fileURLToPath(new URL("wall-clock.mjs", import.meta.url));
    this.environment = { NODE_OPTIONS: `--import ${preload}`, WALL_CLOCK_FILE: this.#file };
  }

  /** Number of jumps so far. */
  get jumps(): number {
    return this.#jumps;
  }

  /** Starts the jumps. */
  start(): void {
    const pauseMs = pauseMsMin + this.#random.next() * (pauseMsMax - pauseMsMin);
    this.#timer = setTimeout(() => {
      this.set(stepsMs[this.#jumps % stepsMs.length] ?? 0);
      this.#jumps += 1;
      this.start();
    }, pauseMs);
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
  }

  /** Sets the offset. The file is replaced atomically, so that no process reads a partial write. */
  set(aheadMs: number): void {
    writeFileSync(`${this.#file}.new`, String(aheadMs));
    renameSync(`${this.#file}.new`, this.#file);
  }
}
