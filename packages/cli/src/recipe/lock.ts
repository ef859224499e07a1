import { withMeridian } from "../data/session.ts";
import { CommandError } from "../failure/command-error.ts";
import { exitCodes } from "../failure/exit-code.ts";
import { runGuarded } from "./guarded-command.ts";
import { type LockOptions, nameOf, sessionOf, waitMsOf } from "./options.ts";
import { never, parentGone } from "./parent.ts";
import { waiting } from "./waiting.ts";

/**
 * `meridian lock`: runs a command while holding a lock, and returns the command's exit code. By
 * default it acquires the write side of a read/write lock, which excludes `--shared` holders.
 */
export async function lock(
  path: string,
  command: readonly string[],
  options: LockOptions,
): Promise<number> {
  const deadlineMs = waitMsOf(options);
  const data = nameOf(options);
  const orphaned = options.outliveParent === true ? never() : parentGone();
  const session = sessionOf(options);
  return withMeridian(session, async (meridian) => {
    const both = meridian.readWriteLock(path);
    await using held = await waiting(orphaned, (signal) => {
      const how = { data, signal, deadlineMs };
      if (deadlineMs === undefined) return options.shared ? both.read(how) : both.write(how);
      return options.shared ? both.tryRead(how) : both.tryWrite(how);
    });
    if (held !== undefined)
      return await runGuarded(command, held, orphaned, session.sessionTimeoutMs);
    const message = `${path} was not acquired within ${deadlineMs} ms`;
    throw new CommandError(exitCodes.unavailable, "DEADLINE", message);
  });
}
