/**
 * A setup file of vitest that measures what each test file costs, and leaves the result in the
 * file's metadata. It needs the process table of Linux, and measures nothing elsewhere.
 */
import { readdirSync, readFileSync } from "node:fs";
import { setInterval, clearInterval } from "node:timers";
import { afterAll } from "vitest";

const sampleMs = 1_000;

/** Marks the environment of descendants, because a daemon loses its parent. */
const mark = "TEST_WORKER_PID";

/** Follows the processes that descend from this one, from its construction on. */
class Descendants {
  /** The most that ran at once. */
  peak = 0;
  readonly #seen = new Set(pids());
  readonly #known = new Set<number>();

  sample(): void {
    let running = 0;
    for (const pid of pids()) {
      if (this.#seen.has(pid) && !this.#known.has(pid)) continue;
      this.#seen.add(pid);
      const stat = statOf(pid);
      if (stat === undefined || !this.#descends(pid, stat.parent)) continue;
      this.#known.add(pid);
      running += 1;
    }
    this.peak = Math.max(this.peak, running);
  }

  #descends(pid: number, parent: number): boolean {
    if (this.#known.has(pid) || this.#known.has(parent) || parent === process.pid) return true;
    return read(pid, "environ")?.includes(`${mark}=${process.pid}\0`) ?? false;
  }
}

function pids(): number[] {
  return readdirSync("/proc").map(Number).filter(Number.isInteger);
}

/** Reads a file of a process. Undefined if the process has ended, or is another user's. */
function read(pid: number, name: string): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/${name}`, "latin1");
  } catch {
    return undefined;
  }
}

function statOf(pid: number) {
  const text = read(pid, "stat");
  if (text === undefined) return undefined;
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  // The numbers are those of proc_pid_stat(5).
  const field = (number: number) => Number(fields[number - 3]);
  return { parent: field(4), reapedFaults: field(11) };
}

const before = statOf(process.pid);
if (before !== undefined) {
  process.env[mark] = String(process.pid);
  const startedSeconds = process.uptime();
  const descendants = new Descendants();
  const timer = setInterval(() => descendants.sample(), sampleMs).unref();
  // oxlint-disable-next-line no-empty-pattern -- Vitest requires a pattern of fixtures here.
  afterAll(({}, file) => {
    clearInterval(timer);
    const after = statOf(process.pid) ?? before;
    const cost = {
      seconds: process.uptime() - startedSeconds,
      // Samples miss short processes, which the page faults of reaped children show.
      processes: Math.max(descendants.peak, after.reapedFaults > before.reapedFaults ? 1 : 0),
    };
    Object.assign(file.meta, { cost });
  });
}
