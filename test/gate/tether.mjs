/** Starts processes that cannot outlive this one, however it ends. */
import { spawn } from "node:child_process";

/** Waits until its input closes, and then ends a process group. A blocked process needs SIGKILL. */
const watchdog = `trap "" INT TERM HUP; read _; kill -TERM -$0 && sleep 2 && kill -KILL -$0`;

/**
 * Starts Node in a process group of its own. The whole group ends when that process exits, when
 * this one does, or when the caller calls `end`.
 */
export function spawnTethered(args, options) {
  const child = spawn(process.execPath, args, { ...options, detached: true });
  const guard = spawn("/bin/sh", ["-c", watchdog, String(child.pid)], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  guard.unref();
  const end = () => guard.stdin.destroy();
  child.once("exit", end);
  return { child, end };
}
