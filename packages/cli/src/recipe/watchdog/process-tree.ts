import { setTimeout as sleep } from "node:timers/promises";

import { type LiveProcess, liveProcesses } from "./process-table.ts";

/** The longest time between SIGTERM and SIGKILL. */
export const graceMsMax = 2_000;
/** The time after which a process counts as having survived SIGKILL. */
const killMsMax = 5_000;
const pollMs = 25;

/** Reads a monotonic clock that all processes of the machine share. */
export function machineMs(): number {
  return Number(process.hrtime.bigint() / 1_000_000n);
}

/**
 * A command and all that it has started. A process group would not do: at a terminal the command
 * shares its group with the rest of a pipeline, and programs such as timeout(1) leave the group.
 * So a process belongs to the tree by its parent, by the command's group or session, or by a mark
 * in its environment, which a daemon keeps when it loses all three.
 */
export class ProcessTree {
  readonly #root: number | undefined;
  readonly #mark: string;
  /**
   * The members at the last look. They stay members when their parents exit. A parent comes before
   * its children, since a script whose child ends first goes on to its next step.
   */
  #members: ReadonlySet<number>;

  constructor(root: number | undefined, mark: string) {
    this.#root = root;
    this.#mark = mark;
    this.#members = new Set(root === undefined ? [] : [root]);
  }

  /** Sends SIGTERM, and SIGKILL from `killAtMs` on. Resolves with whether all members are gone. */
  async terminate(killAtMs: number): Promise<boolean> {
    this.#look();
    this.#signal("SIGTERM");
    // A process that Ctrl-Z has stopped handles no signal until it continues.
    if (machineMs() < killAtMs) this.#signal("SIGCONT");
    if (await this.isGoneBy(killAtMs)) return true;
    const untilMs = machineMs() + killMsMax;
    while (machineMs() < untilMs) {
      this.#signal("SIGKILL");
      if (await this.isGoneBy(machineMs() + pollMs)) return true;
    }
    return false;
  }

  /** Waits for all members to exit, at most until a time of `machineMs`. */
  async isGoneBy(untilMs: number): Promise<boolean> {
    // One look misses the child of a member that forks and exits while the table is read.
    while (this.#look() > 0 || this.#look() > 0) {
      const leftMs = untilMs - machineMs();
      if (leftMs <= 0) return false;
      await sleep(Math.min(pollMs, leftMs));
    }
    // A signal for a group reaches even a member that no look has caught.
    this.#signal("SIGKILL");
    return true;
  }

  /** Finds the present members, and returns their number. */
  #look(): number {
    const all = liveProcesses();
    const children = Map.groupBy(all, ({ parent }) => parent);
    const members = new Map(all.filter((it) => this.#isMember(it)).map((it) => [it.pid, it]));
    const tops = members.values().filter(({ parent }) => !members.has(parent));
    const found = new Set(tops.map(({ pid }) => pid));
    // The set grows during the iteration, which so reaches every descendant.
    for (const pid of found) children.get(pid)?.forEach((child) => found.add(child.pid));
    this.#members = found;
    return found.size;
  }

  #isMember({ pid, leaders, environment }: LiveProcess): boolean {
    const isLed = leaders.some((leader) => leader === this.#root);
    return isLed || this.#members.has(pid) || environment.includes(this.#mark);
  }

  #signal(signal: NodeJS.Signals): void {
    if (signal === "SIGKILL" && this.#root !== undefined) signalIfPossible(-this.#root, signal);
    for (const pid of this.#members) signalIfPossible(pid, signal);
  }
}

/** Signals a process, or with a negative id a group, unless it is gone or is another user's. */
export function signalIfPossible(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== "ESRCH" && code !== "EPERM") throw error;
  }
}
