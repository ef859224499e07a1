import { existsSync, readdirSync, readFileSync } from "node:fs";

/** A running process. */
export interface RunningProcess {
  readonly pid: number;
  /** Program and arguments. */
  readonly command: readonly string[];
}

/** Whether processes can be inspected on this system. If not, tests that need that are skipped. */
export const hasProcessTable: boolean = existsSync("/proc/self/stat");

const clockTicksPerSecond = 100; // USER_HZ, which is fixed for user space on all current Linux

/** Returns the other processes that have a command-line argument starting with `prefix`. */
export function processesNaming(prefix: string): readonly RunningProcess[] {
  if (!hasProcessTable) return [];
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)
    .map((name) => ({ pid: Number(name), command: wordsOf(name) }))
    .filter(({ command }) => command.some((word) => word.startsWith(prefix)));
}

/** Total resident memory of the processes in bytes. Shared pages count once per process. */
export function residentBytes(processes: readonly RunningProcess[]): number {
  return sum(processes, ({ pid }) => {
    const kilobytes = /^VmRSS:\s+(\d+) kB$/m.exec(read(pid, "status"))?.[1];
    return Number(kilobytes ?? 0) * 1024;
  });
}

/**
 * Total proportional set size (PSS) of the processes in bytes. A shared page, such as one of Node's
 * code, is divided among the processes that map it.
 * @throws {Error} if a process has exited, or does not report its PSS.
 */
export function proportionalBytes(processes: readonly Pick<RunningProcess, "pid">[]): number {
  return sum(processes, ({ pid }) => {
    const kilobytes = /^Pss:\s+(\d+) kB$/m.exec(read(pid, "smaps_rollup"))?.[1];
    if (kilobytes === undefined) throw new Error(`process ${pid} reports no PSS`);
    return Number(kilobytes) * 1024;
  });
}

/** Total CPU time that the processes have used, in milliseconds. */
export function processorMs(processes: readonly RunningProcess[]): number {
  return sum(processes, ({ pid }) => {
    const stat = read(pid, "stat");
    // The name in parentheses may contain spaces, so count from after it. See proc(5), 14 and 15.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return ((Number(fields[11] ?? 0) + Number(fields[12] ?? 0)) * 1000) / clockTicksPerSecond;
  });
}

/** Sends SIGKILL. Ignores a process that has already exited. */
export function killNow(pid: number): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}

function wordsOf(pid: string): readonly string[] {
  return read(Number(pid), "cmdline").split("\0");
}

/** Reads a process's file in /proc, or returns "" if the process has exited. */
function read(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch {
    return "";
  }
}

function sum<T>(items: readonly T[], value: (item: T) => number): number {
  return items.reduce((total, item) => total + value(item), 0);
}
