import type { Command } from "commander";

import type { DataOptions } from "../../data/options.ts";
import type { RemoveFlags } from "../../fleet/region.ts";
import { dataCommand } from "../data-command.ts";

const load = () => import("../../fleet/region.ts");

/** Adds `region …`, which adds regions to the platform and removes them. */
export function addRegionCommands(program: Command): void {
  const region = program
    .command("region")
    .description("add a region to the platform, or close one for good")
    .addHelpText(
      "after",
      `
The other regions need no restart and no new configuration.

Examples:
  $ meridian region add sa-east --address sa-east-1.example.com:7400
  $ meridian region remove apac --dry-run`,
    );
  dataCommand(region, "add <name>", "make a running regional cluster a part of the platform", [
    "region add sa-east --address sa-east-1.example.com:7400",
  ])
    .requiredOption("--address <host:port>", "any node of the new region")
    .action(async (name: string, options: DataOptions & { readonly address: string }) => {
      process.exitCode = await (await load()).add(name, options.address, options);
    });
  dataCommand(region, "remove <name>", "close a region for good, or name what still lives there", [
    "region remove apac --dry-run",
    "region remove apac",
    "region remove apac --yes",
  ])
    .option("--dry-run", "only check whether it can be removed")
    .option("--yes", "if a region does not answer: agree to lose the writes that only this one has")
    .action(async (name: string, options: DataOptions & RemoveFlags) => {
      process.exitCode = await (await load()).remove(name, options, options);
    });
}
