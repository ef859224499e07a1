import { execFileSync } from "node:child_process";
import { existsSync, globSync, readdirSync, readFileSync } from "node:fs";

/** A process that is no zombie. */
export interface LiveProcess {
  readonly pid: number;
  readonly parent: number;
  /** Ids of its process group and, on Linux, of its session. */
  readonly leaders: readonly number[];
  /** Its initial environment on Linux, or "" if that cannot be read. */
  readonly environment: string;
}

/** Lists the machine's processes. On Linux, it leaves out those that are older than this one. */
export function liveProcesses(): readonly LiveProcess[] {
  return existsSync("/proc/self/stat") ? fromProc() : fromPs();
}

/** Places in /proc/PID/stat, counted from the field after the program's name. See proc(5). */
const field = { state: 0, parent: 1, group: 2, session: 3, threads: 17, startTicks: 19 };

function fromProc(): readonly LiveProcess[] {
  const ownStartTicks = Number(statOf("self")[field.startTicks]);
  const pids = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
  // The youngest come first, since they are the most likely to fork and exit meanwhile.
  return pids.toReversed().flatMap((pid) => {
    const stat = statOf(pid);
    const isYounger = Number(stat[field.startTicks]) >= ownStartTicks;
    // The state is that of the main thread, which may exit before the others.
    const hasMain = stat[field.state] !== "Z";
    if (!isYounger || (!hasMain && Number(stat[field.threads]) <= 1)) return [];
    return {
      pid: Number(pid),
      parent: Number(stat[field.parent]),
      leaders: [Number(stat[field.group]), Number(stat[field.session])],
      environment: procFile(hasMain ? pid : lastThreadOf(pid), "environ"),
    };
  });
}

/** Returns the parent of another process, or "" if /proc does not tell. */
export function parentOf(pid: number): string {
  return statOf(String(pid))[field.parent] ?? "";
}

/** The folder of one of a process's threads, below /proc. */
function lastThreadOf(pid: string): string {
  return (
    globSync(`${pid}/task/*`, { cwd: "/proc" }).findLast((it) => it !== `${pid}/task/${pid}`) ?? pid
  );
}

function statOf(pid: string): readonly string[] {
  const text = procFile(pid, "stat");
  return text.slice(text.lastIndexOf(")") + 2).split(" ");
}

function procFile(pid: string, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, "latin1");
  } catch {
    // The process has exited, or belongs to another user.
    return "";
  }
}

function fromPs(): readonly LiveProcess[] {
  const columns = ["pid=", "ppid=", "pgid=", "stat="].flatMap((name) => ["-o", name]);
  const table = execFileSync("ps", ["-A", ...columns], { encoding: "utf8" });
  const rows = table.matchAll(/^ *(\d+) +(\d+) +(\d+) +[^Z ]/gm);
  return Array.from(rows, ([, pid, parent, group]) => {
    return { pid: Number(pid), parent: Number(parent), leaders: [Number(group)], environment: "" };
  });
}
