import type { SourceOptions } from "@meridian/connectors/address";
import type { Command } from "commander";

import type { AuthorityOptions } from "../backends/switch.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { outputOption, platformOptions, sourceOptions, type Output } from "./options.ts";

type Options = PlatformChoice & SourceOptions & { readonly output: Output };

/** Adds `backends …`, which manages external systems that store part of the tree. */
export function addBackendsCommands(program: Command): void {
  const backends = program
    .command("backends")
    .description("manage backends: etcd, ZooKeeper or Consul clusters that store a region's data");
  const check = backends
    .command("check [address]")
    .description("show the state of each backend, or check whether a system can serve as one")
    .addHelpText(
      "after",
      `
To give a region a backend, set \`backend\` in the configuration of its nodes.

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
  addAuthorityCommands(backends);
}

function addAuthorityCommands(backends: Command): void {
  const add = (name: string, description: string, help: string): Command => {
    const command = backends.command(name).description(description).addHelpText("after", help);
    command.option("--root <path>", "root path, if the region has several");
    return outputOption(platformOptions(command));
  };
  add(
    "switch <backend>",
    "make another backend, or meridian, the primary backend of a root",
    `
The primary backend orders a root's writes; tables show its role as authority.
The new one is compared with the current one first, while writes continue. The
switch is refused while clients of the current one hold leases or sessions
there.

Examples:
  $ meridian backends switch meridian --region us-west
  $ meridian backends switch zookeeper://10.0.0.7:2181/app`,
  ).action(async (store: string, options: AuthorityOptions) => {
    const { switchAuthority } = await import("../backends/switch.ts");
    process.exitCode = await switchAuthority(store, options);
  });
  const holds = {
    hold: "suspend automatic failover, for example during maintenance",
    release: "resume automatic failover",
  };
  for (const hold of ["hold", "release"] as const) {
    const help = `\nExamples:\n  $ meridian backends ${hold} --region us-west`;
    add(hold, holds[hold], help).action(async (options: AuthorityOptions) => {
      const { holdAuthority } = await import("../backends/switch.ts");
      process.exitCode = await holdAuthority(hold, options);
    });
  }
}
