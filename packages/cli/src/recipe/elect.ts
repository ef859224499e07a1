import { hasCode } from "@meridian/input";

import { withMeridian } from "../data/session.ts";
import { CommandError } from "../failure/command-error.ts";
import { exitCodes } from "../failure/exit-code.ts";
import { runGuarded } from "./guarded-command.ts";
import { type GuardOptions, nameOf, sessionOf, waitMsOf } from "./options.ts";
import { never, parentGone } from "./parent.ts";
import { waiting } from "./waiting.ts";

/**
 * `meridian elect`: waits to be elected, runs a command while leading and returns its exit code. If
 * the session expires while waiting, it campaigns again. Only the command's exit or the wait
 * timeout ends the candidacy.
 */
export async function elect(
  path: string,
  command: readonly string[],
  options: GuardOptions,
): Promise<number> {
  const waitMs = waitMsOf(options);
  const untilMs = performance.now() + (waitMs ?? Infinity);
  const data = nameOf(options);
  const orphaned = options.outliveParent === true ? never() : parentGone();
  const session = sessionOf(options);
  return withMeridian(session, async (meridian) => {
    const deadlineMs = Math.max(0, untilMs - performance.now());
    await using leadership = await waiting(orphaned, (signal) =>
      meridian.election(path).elect({ data, signal, deadlineMs }),
    ).catch((error: unknown) => {
      if (!hasCode(error, "DEADLINE") || performance.now() < untilMs) throw error;
      const message = `${path}: not elected within ${waitMs} ms`;
      throw new CommandError(exitCodes.unavailable, "DEADLINE", message, { cause: error });
    });
    return await runGuarded(command, leadership, orphaned, session.sessionTimeoutMs);
  });
}
