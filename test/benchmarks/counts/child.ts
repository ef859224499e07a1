import { execFile } from "node:child_process";
import { countBaseline, type Sources } from "../baseline/baseline.ts";
import type { Measured } from "./worker.ts";

/**
 * V8 flags that make execution deterministic: no optimization, no background compilation, and no
 * garbage collection while memory is being measured.
 */
export const flags: readonly string[] = [
  "--single-threaded",
  "--no-opt",
  "--no-maglev",
  "--no-sparkplug",
  "--no-lazy-feedback-allocation",
  "--hash-seed=1",
  "--random-seed=1",
  "--expose-gc",
  "--no-memory-reducer",
  "--min-semi-space-size=256",
  "--max-semi-space-size=256",
];

const simulator: string = `${import.meta.dirname}/../../simulator`;

/** Loaders that run the TypeScript sources that the environment chooses: see `Sources`. */
export const loaders: readonly string[] = [
  "--import",
  `${simulator}/plant-loader.mjs`,
  "--import",
  `${import.meta.dirname}/../baseline/sources.mjs`,
  "--conditions=@meridian/source",
];

/** Measures the named workloads, or all if none is named, in a child process. */
export function measure(
  names: readonly string[],
  sources: Sources = {},
): Promise<readonly Measured[]> {
  const argv = [...flags, ...loaders, `${import.meta.dirname}/worker.ts`, ...names];
  const env = { ...process.env, ...sources };
  return new Promise((resolve, reject) => {
    const options = { env, maxBuffer: 1 << 26 };
    execFile(process.execPath, argv, options, (error, output, errors) => {
      if (error === null) resolve(JSON.parse(output) as readonly Measured[]);
      else reject(new Error(`counting failed: ${errors}`, { cause: error }));
    });
  });
}

/** Like `measure`, for the baseline. */
export function measureBaseline(names: readonly string[]): Promise<readonly Measured[]> {
  return countBaseline(JSON.stringify(names), (sources) => measure(names, sources));
}
