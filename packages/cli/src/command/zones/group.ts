import type { Command } from "commander";

import type { DataOptions } from "../../data/options.ts";
import type { RemovalOptions } from "../../fleet/group-list.ts";
import { dataCommand } from "../data-command.ts";

const load = () => import("../../fleet/group-list.ts");

/** Adds `group …`, which lists, adds and removes the groups that strict zones can live in. */
export function addGroupCommands(program: Command): void {
  const group = program
    .command("group")
    .description("list, add or remove groups: homes for strict zones");
  dataCommand(group, "ls", "list the groups and their sites", [
    "group ls",
    "group ls -o json",
  ]).action(async (options: DataOptions) => {
    process.exitCode = await (await load()).list(options);
  });
  dataCommand(group, "add <name>", "add a running group to the platform", [
    "group add europe --address europe-1.example.com:7400",
  ])
    .requiredOption("--address <host:port>", "address of any voter of the new group")
    .action(async (name: string, options: DataOptions & { readonly address: string }) => {
      process.exitCode = await (await load()).add(name, options.address, options);
    });
  dataCommand(group, "remove <name>", "remove a group permanently, or list what blocks that", [
    "group remove europe --dry-run",
  ])
    .option("--dry-run", "check whether the group can be removed, without changing anything")
    .option("--force", "end the sessions and etcd stores that it serves for zones that have left")
    .action(async (name: string, options: RemovalOptions) => {
      process.exitCode = await (await load()).remove(name, options);
    });
}
