import type { Command } from "commander";

import type { GuardOptions, LockOptions } from "../recipe/options.ts";
import { duration, platformOptions, timeLimit } from "./options.ts";

/** Adds the commands that run a program while holding a lock or leadership. */
export function addRecipeCommands(program: Command): void {
  recipe(program, "lock", "run a command while holding a lock", [
    "lock /locks/billing -- ./bill-customers.sh",
    "lock /locks/billing --wait 5000 -- sh -c 'echo $MERIDIAN_FENCING_TOKEN'",
    "lock /locks/prices --shared -- ./read-prices.sh",
  ])
    .option("--shared", "take a shared (read) lock")
    .action(async (path: string, command: readonly string[], options: LockOptions) => {
      const { lock } = await import("../recipe/lock.ts");
      process.exitCode = await lock(path, command, options);
    });
  recipe(program, "elect", "wait to be elected, then run a command as the leader", [
    "elect /election/scheduler -- ./scheduler",
    "elect /election/scheduler --name host-7 --session-timeout 5000 -- ./scheduler",
  ]).action(async (path: string, command: readonly string[], options: GuardOptions) => {
    const { elect } = await import("../recipe/elect.ts");
    process.exitCode = await elect(path, command, options);
  });
  program.command("__watchdog", { hidden: true }).action(async () => {
    const { watch } = await import("../recipe/watchdog/watch.ts");
    process.exitCode = await watch();
  });
}

function recipe(
  program: Command,
  name: string,
  description: string,
  examples: readonly string[],
): Command {
  const command = program.command(`${name} <path> <command...>`).description(description);
  return platformOptions(command)
    .option(
      "--wait <time>",
      "maximum time to wait, such as 5s or 1m; then exit with code 3",
      timeLimit(0),
    )
    .option("--timeout <time>", "same as --wait", timeLimit(0))
    .option("--name <name>", "holder name shown to other clients (default: host and process ID)")
    .option(
      "--session-timeout <time>",
      "time after which the next contender takes over if this process dies (default: 12s)",
      duration(1),
    )
    .option("--outlive-parent", "keep running after the parent process exits")
    .addHelpText(
      "after",
      `
Environment of the command:
  $MERIDIAN_FENCING_TOKEN  a number that increases with each holder; make the
                           protected resource reject lower ones
  $MERIDIAN_HELD_NODE      path of the holder's znode; a multi that checks it
                           succeeds only while it is held
  $MERIDIAN_GUARDS         marks the command's children; leave it in place

The command and all that it starts get SIGTERM, and SIGKILL at most two seconds
later, if the lock or leadership is lost or about to expire, or if meridian or
its parent exits. A watchdog process sends both, also while meridian is stopped,
as by Ctrl-Z. Use --outlive-parent for background jobs. Children that outlast
the command by a second are terminated too, before the lock is released.

meridian exits with the command's exit code, with 128 plus the number of the
signal that killed it, or with 3 if the command never ran.

Only the fencing token protects against work beside the next holder:
  - for two seconds after an operator ends the session or deletes the znode; if
    meridian is stopped, until the session would have timed out
  - after the machine was paused, or neither meridian nor its watchdog could run
  - by another user's process (sudo), a service (docker), or another machine
  - by a child that has lost both its parent and $MERIDIAN_GUARDS; outside
    Linux, by any child that has lost its parent

Examples:
${examples.map((example) => `  $ meridian ${example}`).join("\n")}`,
    );
}
