/**
 * Divides test files into jobs. A job is one run of vitest.
 * @typedef {object} Job
 * @property {string[]} files
 * @property {number} workers Files that run at once.
 * @property {number} processes The most that the files start at once. Infinity: the job runs alone.
 * @property {number} seconds The expected duration.
 */
import { sharesWorker, tiers } from "./tiers.mjs";

/** Files that need the machine to themselves, however few processes they start. */
export const alone = [
  // It packs the programs again that other files run.
  "test/system/installed.test.ts",
  // They saturate all cores, and expect no timeout.
  "test/system/cluster/saturation.test.ts",
  "test/system/cluster/scale.test.ts",
  "test/system/large-answers.test.ts",
  "test/system/stores/flood.test.ts",
  "test/system/neighbours/neighbours.test.ts",
  "test/system/regions/shared.test.ts",
  // Tests of etcd's suite have deadlines of a second or less, which ignore the load.
  "test/programs/etcd/own-tests.test.ts",
  // On a starved machine, an election is not needless, and a failover outlasts a door's patience.
  "test/programs/region-loss/failover.test.ts",
  "test/system/failover/losses.test.ts",
  "test/system/failover/sick-site.test.ts",
  "test/system/failover/strains.test.ts",
  // It would count a wait for the processor as a link.
  "test/system/surroundings/link-crossings.test.ts",
];

/** What a file is taken to cost until it is recorded. */
const unknown = { seconds: 60, processes: 8 };

/** A longer batch saves more imports, but loses more in an interruption and ends the run later. */
const batchSecondsMax = 60;

/** Returns the jobs that run each of the files once, the longest first. @returns {Job[]} */
export function jobsOf(files, costs, cores) {
  const costOf = (file) => costs.get(file) ?? unknown;
  const processesOf = (file) => (alone.includes(file) ? Infinity : costOf(file).processes);
  const jobOf = (some, workers = 1) => ({
    files: some,
    workers,
    processes: Math.max(...some.map(processesOf)),
    seconds: some.reduce((sum, file) => sum + costOf(file).seconds, 0) / workers,
  });
  const [quick, batches, single] = [[], [], []];
  for (const file of files) {
    const last = batches.at(-1);
    if (!sharesWorker(file)) single.push([file]);
    else if (tiers.quick(file, costs.get(file))) quick.push(file);
    else if (last && jobOf([...last, file]).seconds <= batchSecondsMax) last.push(file);
    else batches.push([file]);
  }
  const jobs = [...single, ...batches].map((some) => jobOf(some));
  if (quick.length > 0) jobs.push(jobOf(quick, Math.min(cores, quick.length)));
  return jobs.toSorted((a, b) => b.seconds - a.seconds);
}
