import { type Command, Option } from "commander";

import type { DataOptions } from "../data/options.ts";
import type { CreateOptions } from "../fleet/stores.ts";
import type { MoveFlags } from "../fleet/zone-move.ts";
import { dataCommand } from "./data-command.ts";
import { wholeNumber } from "./options.ts";
import { sizeFrom } from "./quota.ts";

const load = () => import("../fleet/stores.ts");

/** Adds `store …`, which gives teams an etcd or a ZooKeeper of their own. */
export function addStoreCommands(program: Command): void {
  const store = program
    .command("store")
    .description("create, move or remove stores: an etcd or a ZooKeeper each");
  dataCommand(store, "create <name>", "create a store, and print how to connect to it", [
    "store create payments --protocol etcd --home europe --quota 2GiB",
    "store create kafka --protocol zookeeper --port 23800",
  ])
    .addOption(
      new Option("--protocol <name>", "what its clients speak")
        .choices(["etcd", "zookeeper"])
        .makeOptionMandatory(),
    )
    .option("--port <n>", "port of its doors; by default, a free one", wholeNumber(1, 65_535))
    .option("--home <cluster>", "a region, a group or `global`; by default, the root's owner")
    .option("--quota <size>", "maximum size of its keys and values, such as 2GiB", sizeFrom)
    .option("--root <path>", "subtree that holds its data; by default, /stores/NAME")
    .option("--allow <names...>", "common names or identities of the certificates that may connect")
    .option("--own-tls", "use the certificate and authority in the nodes' `doors.certificates`")
    .action(async (name: string, options: CreateOptions) => {
      process.exitCode = await (await load()).create(name, options);
    });
  dataCommand(store, "ls", "list the stores", ["store ls", "store ls -o json"]).action(
    async (options: DataOptions) => {
      process.exitCode = await (await load()).list(options);
    },
  );
  dataCommand(store, "show <name>", "show a store's doors, home and size", [
    "store show payments",
  ]).action(async (name: string, options: DataOptions) => {
    process.exitCode = await (await load()).show(name, options);
  });
  dataCommand(store, "move <name>", "move a store to another home, while its programs run", [
    "store move payments --to america",
    "store move payments --lost --yes",
  ])
    .option("--to <cluster>", "a region, a group or `global`; the current home cancels a move")
    .addOption(new Option("--dry-run", "show what would move; change nothing").conflicts("lost"))
    .option("--lost", "the home region is lost: promote the best copy; leases and sessions end")
    .option("--yes", "with --lost: accept the data loss")
    .action(async (name: string, options: DataOptions & MoveFlags) => {
      process.exitCode = await (await load()).move(name, options);
    });
  dataCommand(store, "rm <name>", "close a store's doors, and remove it", ["store rm payments"])
    .option("--delete-data", "also delete its data, its zone and its quota")
    .action(async (name: string, options: DataOptions & { readonly deleteData?: boolean }) => {
      process.exitCode = await (await load()).remove(name, options);
    });
}
