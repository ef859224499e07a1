/** Lets as many jobs (`jobs.mjs`) run at once as the machine can bear. */
import { availableParallelism, cpus, getPriority } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

/** Processes that a core can keep in time for their heartbeats, even when all start together. */
const processesPerCore = 12;
/** Jobs that only wait now may all need the processor a moment later. */
const jobsPerCore = 2.5;
/** The idle share of a core that admits one more job, and the time over which it is measured. */
const idleCoresMin = 0.4;
const idleMs = 2_000;

/** Whether no other job may run beside this one. */
function runsAlone({ isAlone, processes }, cores) {
  return isAlone || processes > processesPerCore * cores;
}

/**
 * Returns the first waiting job that may start beside the running ones, or undefined. A job
 * that runs alone comes after the others.
 */
export function nextJob(waiting, running, { cores, idleCores }) {
  const runningMax = idleCores >= idleCoresMin ? jobsPerCore * cores : cores;
  if (running.length >= runningMax || running.some((one) => runsAlone(one, cores))) {
    return undefined;
  }
  const free = processesPerCore * cores - running.reduce((sum, one) => sum + one.processes, 0);
  const fitting = waiting.find((one) => !one.isAlone && one.processes <= free);
  return fitting ?? (running.length === 0 ? waiting[0] : undefined);
}

/** Gives waiting jobs their turns, the longest first. */
export class Scheduler {
  #waiting = [];
  #running = [];
  #isMeasuring = false;

  /** Runs `work` in the job's turn, and returns its result. */
  async inTurn({ seconds, processes, isAlone }, work) {
    const turn = { seconds, processes, isAlone };
    await new Promise((start) => {
      this.#waiting.push(Object.assign(turn, { start }));
      this.#waiting.sort((a, b) => b.seconds - a.seconds);
      this.#admit(0);
    });
    try {
      return await work();
    } finally {
      this.#running = this.#running.filter((one) => one !== turn);
      this.#admit(0);
    }
  }

  #admit(idleCores) {
    const machine = { cores: availableParallelism(), idleCores };
    const turn = nextJob(this.#waiting, this.#running, machine);
    if (turn !== undefined) {
      this.#waiting = this.#waiting.filter((one) => one !== turn);
      this.#running.push(turn);
      turn.start();
      this.#admit(0);
    } else if (this.#waiting.length > 0 && !this.#isMeasuring) {
      void this.#admitIfIdle();
    }
  }

  /** A measurement counts only if the same jobs ran throughout. */
  async #admitIfIdle() {
    const before = [...this.#running];
    this.#isMeasuring = true;
    const idleCores = await measureIdleCores();
    this.#isMeasuring = false;
    this.#admit(this.#running.every((turn) => before.includes(turn)) ? idleCores : 0);
  }
}

/**
 * Cores that this process may not use are taken to be idle, and are left out. Work at a low
 * priority, such as the simulator's fresh seeds, yields to a job. So its time counts as idle,
 * unless the jobs have a low priority too.
 */
async function measureIdleCores() {
  const spare = getPriority() > 0 ? (times) => times.idle : (times) => times.idle + times.nice;
  const idle = () => cpus().reduce((sum, { times }) => sum + spare(times), 0);
  const before = idle();
  await sleep(idleMs);
  return (idle() - before) / idleMs - (cpus().length - availableParallelism());
}
