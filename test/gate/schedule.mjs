/** Runs as many jobs (`jobs.mjs`) at once as the machine can bear. */
import { availableParallelism, cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

/** Processes that a core can keep in time for their heartbeats, even when all start together. */
const processesPerCore = 12;
/** Files that only wait now may all need the processor a moment later. */
const workersPerCore = 2.5;
/** The idle share of a core that admits one more job, and the time over which it is measured. */
const idleCoresMin = 0.4;
const idleMs = 2_000;

/**
 * Returns the first waiting job that may start beside the running ones, or undefined. A job with
 * more processes than the machine bears runs alone, after the others.
 */
export function nextJob(waiting, running, { cores, idleCores }) {
  const sum = (key) => running.reduce((all, job) => all + job[key], 0);
  const workersMax = idleCores >= idleCoresMin ? workersPerCore * cores : cores;
  if (sum("workers") >= workersMax) return undefined;
  const fitting = waiting.find(
    (job) => sum("processes") + job.processes <= processesPerCore * cores,
  );
  return fitting ?? (running.length === 0 ? waiting[0] : undefined);
}

/** Calls `start` for each job in its turn, and resolves when all have ended. */
export async function runJobs(jobs, start) {
  const [waiting, running] = [new Set(jobs), new Map()];
  const cores = availableParallelism();
  for (let idleCores = 0; waiting.size > 0;) {
    const job = nextJob([...waiting], [...running.keys()], { cores, idleCores });
    if (job === undefined) {
      idleCores = (await Promise.race([measureIdleCores(), ...running.values()])) ?? 0;
      continue;
    }
    idleCores = 0;
    waiting.delete(job);
    running.set(
      job,
      start(job).then(() => void running.delete(job)),
    );
  }
  await Promise.all(running.values());
}

/** Cores that this process may not use are taken to be idle, and are left out. */
async function measureIdleCores() {
  const idle = () => cpus().reduce((sum, { times }) => sum + times.idle, 0);
  const before = idle();
  await sleep(idleMs);
  return (idle() - before) / idleMs - (cpus().length - availableParallelism());
}
