import type { Command } from "commander";

import type { DataOptions } from "../../data/options.ts";
import type { CreateFlags, ListFlags, MoveFlags } from "../../fleet/homes.ts";
import { dataCommand } from "../data-command.ts";
import { wholeNumber } from "../options.ts";

const load = () => import("../../fleet/homes.ts");

/** Adds `homes …`, which manages the home region of each user in a directory. */
export function addHomesCommands(program: Command): void {
  const homes = program
    .command("homes")
    .description("homes of users: which region each one lives in, and how to move one")
    .addHelpText(
      "after",
      `
/users is a directory, and /users/ada a user. Applications reach their data with
client.homes("/users").

Examples:
  $ meridian homes create /users/ada --home eu-west
  $ meridian homes ls /users
  $ meridian homes move /users/ada --to us-west`,
    );
  dataCommand(homes, "ls <path>", "the users of a directory, and where they live", [
    "homes ls /users",
    "homes ls /users --home eu-west -o json",
  ])
    .option("--home <region>", "only those that live there")
    .option("--limit <n>", "look at so many at most", wholeNumber(1, Number.MAX_SAFE_INTEGER))
    .option("--start-after <id>", "only ids after this one")
    .action(async (path: string, options: DataOptions & ListFlags) => {
      process.exitCode = await (await load()).list(path, options, options);
    });
  dataCommand(homes, "show <path>", "where a user lives, and where the data is", [
    "homes show /users/ada",
  ]).action(async (path: string, options: DataOptions) => {
    process.exitCode = await (await load()).show(path, options);
  });
  dataCommand(homes, "create <path>", "create a user", [
    "homes create /users/ada",
    "homes create /users/ada --home eu-west",
  ])
    .option("--home <region>", "where the user lives (default: the caller's region)")
    .action(async (path: string, options: DataOptions & CreateFlags) => {
      process.exitCode = await (await load()).create(path, options, options);
    });
  dataCommand(homes, "move <path>", "move a user to another region, with all data", [
    "homes move /users/ada --to us-west",
  ])
    .requiredOption("--to <region>", "the new home")
    .action(async (path: string, options: DataOptions & MoveFlags) => {
      process.exitCode = await (await load()).move(path, options, options);
    });
}
