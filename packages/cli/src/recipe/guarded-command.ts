import { type ChildProcess, spawn } from "node:child_process";
import { addAbortListener, once } from "node:events";
import { constants } from "node:os";
import { isatty } from "node:tty";

import { CommandError } from "../failure/command-error.ts";
import { exitCodes } from "../failure/exit-code.ts";
import { note } from "../output/print.ts";
import { CommandWatchdog, type Verdict } from "./watchdog/command-watchdog.ts";
import { signalIfPossible } from "./watchdog/process-tree.ts";

/** The lock or leadership that a command runs under. */
export interface Guard {
  /** The holder's znode. A multi that checks it succeeds only while the guard is held. */
  readonly path: string;
  /** Fencing token, which increases with each new holder. */
  readonly fencingToken: number;
  /** Aborted when another client may have acquired the guard. */
  readonly lost: AbortSignal;
  /** How much longer the guard's session is certain to last. */
  readonly heldForMs: number;
}

/** Explanations of spawn failures, by error code. */
const refusals: Readonly<Record<string, string>> = {
  EACCES: "it is not executable",
  ENOENT: "no such command",
};

const notes: Readonly<Record<Exclude<Verdict, "ended">, string>> = {
  lapsed: "the lock or leadership was not confirmed in time: terminated the command",
  leftBehind: "terminated the processes that the command left behind",
  survived: "a process of the command cannot be killed, and may run beside the next holder",
  unwatched: "the watchdog process failed: terminated the command",
};

/**
 * Runs a command with the fencing token in its environment. The command and its children are
 * terminated if the guard is lost or about to expire, or if this process or its parent exits.
 * Resolves, once all are gone, with the command's exit code, or 128 plus the signal number, as a
 * shell does. If the command was cut short, exit code 0 is reported as a failure.
 * @throws {CommandError} if the command cannot be started.
 */
export async function runGuarded(
  command: readonly string[],
  guard: Guard,
  orphaned: AbortSignal,
  sessionTimeoutMs: number,
): Promise<number> {
  using cleanup = new DisposableStack();
  const watchdog = new CommandWatchdog(() => guard.heldForMs, sessionTimeoutMs);
  cleanup.defer(() => watchdog.terminate());
  // In a session of its own, the command could not prompt at the terminal.
  const isAtTerminal = [0, 1, 2].some((descriptor) => isatty(descriptor));
  const [program = "", ...args] = command;
  const env = environmentOf(guard, watchdog.mark);
  const child = spawn(program, args, { stdio: "inherit", env, detached: !isAtTerminal });
  if (child.pid === undefined) throw await failureToStart(child, program);
  const watched = watchdog.watchOver(child.pid);
  forwardSignals(child.pid, isAtTerminal, cleanup);
  const exited = exitCodeOf(child).finally(() => watchdog.clearUp());

  // After a hang-up no note can be printed, but the lock must still be released.
  process.stderr.on("error", () => {});
  const causes = new Map([
    [guard.lost, "the lock or leadership was lost"],
    [orphaned, "the parent process exited"],
  ]);
  for (const [signal, cause] of causes) {
    const end = (): void => {
      watchdog.terminate();
      note(`${cause}: terminating the command`);
    };
    cleanup.use(addAbortListener(signal, end));
  }

  const verdict = await watched;
  if (verdict !== "ended") note(notes[verdict]);
  const code = await exited;
  const isCutShort = guard.lost.aborted || orphaned.aborted;
  const isWhole = !isCutShort && (verdict === "ended" || verdict === "leftBehind");
  return code === 0 && !isWhole ? exitCodes.failure : code;
}

function environmentOf(guard: Guard, mark: string): NodeJS.ProcessEnv {
  // Under nested locks, a process has the mark of each.
  const marks = [process.env["MERIDIAN_GUARDS"] ?? [], mark].flat();
  return {
    ...process.env,
    MERIDIAN_FENCING_TOKEN: String(guard.fencingToken),
    MERIDIAN_HELD_NODE: guard.path,
    MERIDIAN_GUARDS: marks.join(),
  };
}

/** Passes signals on to the command, or without a terminal to its whole group. */
function forwardSignals(pid: number, isAtTerminal: boolean, cleanup: DisposableStack): void {
  for (const signal of ["SIGINT", "SIGQUIT", "SIGTERM", "SIGHUP"] as const) {
    const forward = (): void => {
      // The terminal has already delivered Ctrl-C and Ctrl-\ to the command.
      if (isAtTerminal && (signal === "SIGINT" || signal === "SIGQUIT")) return;
      signalIfPossible(isAtTerminal ? pid : -pid, signal);
    };
    process.on(signal, forward);
    cleanup.defer(() => process.off(signal, forward));
  }
}

async function exitCodeOf(child: ChildProcess): Promise<number> {
  const [code, signal] = (await once(child, "exit")) as [number | null, NodeJS.Signals];
  return code ?? 128 + constants.signals[signal];
}

async function failureToStart(child: ChildProcess, program: string): Promise<CommandError> {
  const [cause] = (await once(child, "error")) as [NodeJS.ErrnoException];
  const message = `cannot run ${program}: ${refusals[cause.code ?? ""] ?? cause.message}`;
  return new CommandError(exitCodes.failure, "COMMAND", message, { cause });
}
