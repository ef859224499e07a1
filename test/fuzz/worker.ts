/** Parses one input after another, until `main.ts` ends the thread. */
import { setImmediate } from "node:timers/promises";
import { parentPort, workerData } from "node:worker_threads";
import { inputOf } from "./mutation.ts";
import { type TargetName, targets } from "./targets.ts";

/** What a worker is to do. */
export interface Job {
  readonly name: TargetName;
  readonly seed: number;
  readonly inputMs: number;
  /** Shared with the main thread: the number of the present input, and how many were accepted. */
  readonly counts: Int32Array;
}

/** What is wrong with an input. */
export interface Finding {
  readonly number: number;
  readonly text: string;
}

const { name, seed, inputMs, counts } = workerData as Job;
const target = await targets[name]();
// The first calls compile the parser.
for (const sample of target.samples) await target.parse(sample);
for (;;) {
  const number = Atomics.add(counts, 0, 1) + 1;
  const report = (text: string): void => parentPort?.postMessage({ number, text });
  const input = inputOf(target, seed, number);
  const before = process.threadCpuUsage();
  try {
    if (await target.parse(input)) Atomics.add(counts, 1, 1);
  } catch (error) {
    report(String((error as Error).stack));
  }
  const { user, system } = process.threadCpuUsage(before);
  const usedMs = Math.round((user + system) / 1_000);
  if (usedMs > inputMs) report(`an input took ${usedMs} ms, with ${input.length} bytes`);
  // zlib frees the state of a failed call only in a later turn of the event loop.
  if (number % 100 === 0) await setImmediate();
}
