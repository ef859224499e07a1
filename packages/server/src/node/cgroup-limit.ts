import { readFileSync } from "node:fs";
import { posix } from "node:path";

const root = "/sys/fs/cgroup";

/**
 * Returns the lowest memory limit of this process's cgroup and of those above it, or Infinity.
 * Node reads only the process's own, and so misses the limit of a systemd slice or an ECS task.
 * `read` returns the text of a file, or undefined if this process cannot see it.
 */
export function cgroupLimitBytes(read: (path: string) => string | undefined = readIfThere): number {
  const limits = (read("/proc/self/cgroup") ?? "")
    .split("\n")
    .flatMap(limitFilesOf)
    .map((file) => Number(read(file)));
  // A file without a limit says "max".
  return Math.min(...limits.filter((bytes) => bytes > 0));
}

/** The files for a line of `/proc/self/cgroup`: `0::/a/b`, or `4:memory:/a/b` in version 1. */
function limitFilesOf(line: string): readonly string[] {
  const [, controllers, path] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? [];
  // A group outside this process's cgroup namespace begins with "/..", and is not mounted.
  if (path === undefined || path.startsWith("/..")) return [];
  const parts = path.split("/");
  const groups = parts.map((_, at) => parts.slice(0, at + 1).join("/"));
  const under = (mount: string, ...names: readonly string[]): readonly string[] =>
    groups.flatMap((group) => names.map((name) => posix.join(mount, group, name)));
  if (controllers === "") return under(root, "memory.max", "memory.high");
  const hasMemory = controllers?.split(",").includes("memory") === true;
  return hasMemory ? under(`${root}/memory`, "memory.limit_in_bytes") : [];
}

function readIfThere(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    if (["ENOENT", "ENOTDIR", "EACCES", "EPERM"].includes(code)) return undefined;
    throw error;
  }
}
