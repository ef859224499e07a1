import type { Command } from "commander";

import type { DataOptions } from "../../data/options.ts";
import type { RemoveFlags } from "../../fleet/region.ts";
import { dataCommand } from "../data-command.ts";

const load = () => import("../../fleet/region.ts");

/** Adds `region …`, which adds regions to the platform and removes them. */
export function addRegionCommands(program: Command): void {
  const region = program
    .command("region")
    .description("add or remove regions")
    .addHelpText(
      "after",
      `
The other regions need no restart or configuration change.

Examples:
  $ meridian region add sa-east --address sa-east-1.example.com:7400
  $ meridian region remove apac --dry-run`,
    );
  dataCommand(region, "add <name>", "add a running regional cluster to the platform", [
    "region add sa-east --address sa-east-1.example.com:7400",
  ])
    .requiredOption("--address <host:port>", "address of any node in the new region")
    .action(async (name: string, options: DataOptions & { readonly address: string }) => {
      process.exitCode = await (await load()).add(name, options.address, options);
    });
  dataCommand(
    region,
    "remove <name>",
    "remove a region permanently, or list what blocks its removal",
    ["region remove apac --dry-run", "region remove apac", "region remove apac --yes"],
  )
    .option("--dry-run", "check whether the region can be removed, without changing anything")
    .option(
      "--yes",
      "if a region is unreachable, accept the loss of writes that exist only in the removed " +
        "region; end the etcd stores that it serves for zones that have left",
    )
    .action(async (name: string, options: DataOptions & RemoveFlags) => {
      process.exitCode = await (await load()).remove(name, options, options);
    });
}
