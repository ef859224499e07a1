import { existsSync, readFileSync } from "node:fs";

import { type Solo, Unmeasured } from "./system.ts";

const taskset = "/usr/bin/taskset";

/**
 * Divides the cores that this process may use between one server and its loader.
 * @throws {Unmeasured} if processes cannot be pinned, or there is only one core.
 */
export function soloCores(): Solo {
  if (!existsSync(taskset)) throw new Unmeasured(`${taskset} missing: apt-get install util-linux`);
  const status = readFileSync("/proc/self/status", "utf8");
  return divideCores(/^Cpus_allowed_list:\s*(\S+)$/m.exec(status)?.[1] ?? "0");
}

/**
 * Gives the last core of a list such as `0-3,8` to the server, and the others to the loader.
 * @throws {Unmeasured} if the list has only one core.
 */
export function divideCores(list: string): Solo {
  const cores = list.split(",").flatMap((range) => {
    const [first = 0, last = first] = range.split("-").map(Number);
    return Array.from({ length: last - first + 1 }, (_, index) => first + index);
  });
  if (cores.length < 2) throw new Unmeasured("the server and its client need a core each");
  return { serverCores: cores.slice(-1), loaderCores: cores.slice(0, -1) };
}

/** Returns a command line that runs only on `cores`, or on any core if they are undefined. */
export function pinned(
  program: string,
  args: readonly string[],
  cores: readonly number[] | undefined,
): readonly [program: string, args: readonly string[]] {
  return cores === undefined ? [program, args] : [taskset, ["-c", cores.join(), program, ...args]];
}
