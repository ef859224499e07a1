import type { SourceOptions } from "@meridian/connectors/address";
import type { Command } from "commander";

import type { PlatformChoice } from "../connection/whereabouts.ts";
import { outputOption, platformOptions, sourceOptions, type Output } from "./options.ts";

type Options = PlatformChoice & SourceOptions & { readonly output: Output };

/** Adds `backends …`, for external systems that store part of the tree. */
export function addBackendsCommands(program: Command): void {
  const backends = program
    .command("backends")
    .description("regions whose data also lies in etcd, ZooKeeper or Consul");
  const check = backends
    .command("check [address]")
    .description("how far each backend is; with an address, whether it can be one")
    .addHelpText(
      "after",
      `
A region gets a backend by \`backend\` in the configuration of its nodes.

Examples:
  $ meridian backends check
  $ meridian backends check etcd://10.0.0.8:2379/app/
  $ meridian backends check zookeeper://10.0.0.7:2181/app -o json`,
    );
  sourceOptions(outputOption(platformOptions(check))).action(
    async (address: string | undefined, options: Options) => {
      const { checkBackend, checkBackends } = await import("../backends/check.ts");
      process.exitCode =
        address === undefined
          ? await checkBackends(options, options.output)
          : await checkBackend(address, options, options.output);
    },
  );
}
