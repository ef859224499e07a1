/** Feeds mutated inputs to the project's own parsers; see the README. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { Argument, Command } from "commander";
import { inputOf } from "./mutation.ts";
import { type TargetName, targets } from "./targets.ts";
import type { Finding, Job } from "./worker.ts";

type Options = Readonly<Record<"seconds" | "seed" | "inputMs" | "memoryMb", number>>;

const names = Object.keys(targets) as TargetName[];
/** An input that has taken this many times its limit is taken for an endless loop. */
const hangFactor = 10;

await new Command("npm run fuzz --")
  .addArgument(new Argument("[targets...]", "the parsers; by default, all").choices(names))
  .option("--seconds <n>", "the duration for each target", Number, 60)
  .option("--seed <n>", "the seed of the inputs", Number, 1)
  .option("--input-ms <n>", "the processor time that one input may take", Number, 1_000)
  .option("--memory-mb <n>", "the resident memory of the run; the heap gets half", Number, 1_024)
  .action(async (chosen: readonly TargetName[], options: Options) => {
    for (const name of chosen.length > 0 ? chosen : names) await fuzz(name, options);
  })
  .parseAsync();

async function fuzz(name: TargetName, options: Options): Promise<void> {
  const { seed, inputMs } = options;
  const target = await targets[name]();
  const job = { name, seed, inputMs, counts: new Int32Array(new SharedArrayBuffer(8)) };
  const kinds = new Set<string>();
  let folder: string | undefined;
  const note = ({ number, text }: Finding): void => {
    const place = /^ +at .*/m.exec(text)?.[0] ?? "";
    const kind = text.replaceAll(/\d+/g, "").slice(0, 30) + place;
    if (kinds.has(kind)) return;
    kinds.add(kind);
    folder ??= mkdtempSync(join(tmpdir(), "meridian-fuzz-"));
    const file = join(folder, `${name}-${seed}-${number}`);
    writeFileSync(file, inputOf(target, seed, number));
    const lines = text.split("\n", 5).map((line) => line.slice(0, 200));
    console.log(`${file}\n${lines.join("\n")}\n`);
    process.exitCode = 1;
  };
  const endMs = performance.now() + options.seconds * 1_000;
  while (performance.now() < endMs) await supervise(job, options, endMs, note);
  const [inputs, accepted] = job.counts;
  console.log(`${name}: ${inputs} inputs, ${accepted} accepted, ${kinds.size} kinds of findings`);
}

/** Runs a worker until the time is over, or until an input exceeds a cap. */
async function supervise(
  job: Job,
  { inputMs, memoryMb }: Options,
  endMs: number,
  note: (finding: Finding) => void,
): Promise<void> {
  const resourceLimits = { maxOldGenerationSizeMb: memoryMb / 2, stackSizeMb: 1 };
  const url = new URL("worker.ts", import.meta.url);
  const worker = new Worker(url, { workerData: job, resourceLimits });
  let text: string | undefined;
  worker.on("message", note).on("error", (error: Error) => (text = String(error.stack)));
  const first = Atomics.load(job.counts, 0);
  let number = first;
  let since = process.cpuUsage();
  while (text === undefined && performance.now() < endMs) {
    await setTimeout(50);
    const latest = Atomics.load(job.counts, 0);
    if (latest !== number || latest === first) since = process.cpuUsage();
    number = latest;
    if (process.cpuUsage(since).user > hangFactor * inputMs * 1_000) text = "an input never ends";
    if (process.memoryUsage.rss() > memoryMb * 2 ** 20) text = `the run exceeds ${memoryMb} MB`;
  }
  await worker.terminate();
  if (text !== undefined && number === first) throw new Error(`no input was parsed: ${text}`);
  if (text !== undefined) note({ number, text });
}
