import { capForms, capOf, type CapUnit, compactionModes } from "@meridian/input";
import { type Command, InvalidArgumentError, Option } from "commander";

import type { DataOptions } from "../data/options.ts";
import type { CreateOptions, ListOptions } from "../fleet/stores.ts";
import type { RemoveOptions } from "../fleet/store-removal.ts";
import type { SettingFlags } from "../fleet/store-settings.ts";
import type { MoveFlags } from "../fleet/zone-move.ts";
import { addStoreRestore, withSources } from "./backups/store-restore.ts";
import { dataCommand } from "./data-command.ts";
import { duration, wholeNumber } from "./options.ts";
import { sizeFrom } from "./quota.ts";

const load = () => import("../fleet/stores.ts");

/** Adds `store …`, which gives teams an etcd or a ZooKeeper of their own. */
export function addStoreCommands(program: Command): void {
  const store = program.command("store").description("manage stores: an etcd or a ZooKeeper each");
  const create = dataCommand(
    store,
    "create <name>",
    "create a store, and print how to connect to it",
    [
      "store create payments --protocol etcd --home europe --allow web",
      "store create kafka --protocol zookeeper --port 23800 --allow-all",
      "store create staging --from-store payments",
      "store create legacy --from-snapshot etcd.db",
    ],
  )
    .addOption(
      new Option("--protocol <name>", "what its clients speak; by default, as its source").choices([
        "etcd",
        "zookeeper",
      ]),
    )
    .option("--home <cluster>", "a region, a group or `global`; by default, the root's owner")
    .option("--root <path>", "subtree that holds its data; by default, /stores/NAME")
    .option("--port <n>", "port of its doors; by default, an unused one", wholeNumber(1, 65_535));
  withSources(withSettings(create)).action(async (name: string, options: CreateOptions) => {
    process.exitCode = await (await import("../fleet/store-restore.ts")).create(name, options);
  });
  addSet(store);
  addStoreRestore(store);
  dataCommand(store, "ls", "list the stores", ["store ls", "store ls --all -o json"])
    .option("--all", "include removed stores whose data is kept")
    .action(async (options: ListOptions) => {
      process.exitCode = await (await load()).list(options);
    });
  dataCommand(store, "show <name>", "show a store's state, settings, size and use of the nodes", [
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
    .option("--lost", "the home region is lost: promote the best mirror; leases and sessions end")
    .option("--yes", "with --lost: accept the data loss; stop the old home's nodes first")
    .action(async (name: string, options: DataOptions & MoveFlags) => {
      process.exitCode = await (await load()).move(name, options);
    });
  addRemove(store);
}

function addRemove(store: Command): void {
  dataCommand(store, "rm <name>", "close a store's doors, and remove it", [
    "store rm payments",
    "store rm payments --delete-data --dry-run",
  ])
    .option("--delete-data", "delete its data, zone and quota, also after an earlier removal")
    .option("--dry-run", "run the servers' checks, and only show what would be removed")
    .option("--yes", "with --delete-data: do not ask; required without a terminal")
    .action(async (name: string, options: RemoveOptions) => {
      process.exitCode = await (await import("../fleet/store-removal.ts")).remove(name, options);
    });
}

function addSet(store: Command): void {
  const set = dataCommand(store, "set <name>", "change a store's settings while it serves", [
    "store set payments --quota 4GiB --allow web --allow api",
    "store set payments --watch-progress 5s",
    "store set payments --auto-compaction-retention 30m",
    "store set payments --max-share 25% --max-watches none",
  ]).option("--port <n>", "new port of its doors; open connections stay", wholeNumber(1, 65_535));
  withSettings(set)
    .option("--no-own-tls", "use the nodes' certificate and CA")
    .option("--no-plain-text", "use TLS, if the nodes have it")
    .option("--no-deletion-protection", "permit its removal and restore")
    .option("--no-sasl", "turn SASL logins off")
    .option("--no-super-user", "have no SASL superuser")
    .option("--no-super-digest", "have no super digest")
    .action(async (name: string, options: DataOptions & SettingFlags) => {
      process.exitCode = await (await load()).set(name, options);
    });
}

function withSettings(command: Command): Command {
  const quotaFrom = (text: string): number => (text === "none" ? 0 : sizeFrom(text));
  const certs = new Option("--client-certs <mode>", "whether TLS clients need a certificate");
  const reads = new Option("--strict-reads <where>", "where linearizable reads are served");
  const mode = new Option(
    "--auto-compaction-mode <mode>",
    "etcd: compact by age (default) or count",
  );
  return command
    .option("--quota <size>", "maximum size of keys and values, such as 2GiB, or `none`", quotaFrom)
    .option("--allow <names...>", "common names or identities of the certificates that may connect")
    .addOption(
      new Option("--allow-all", "admit every certificate, also those of other teams").conflicts(
        "allow",
      ),
    )
    .option("--own-tls", "use the certificate and CA in the nodes' `doors.certificates`")
    .addOption(certs.choices(["required", "none"]))
    .option("--plain-text", "use no TLS at its doors; any program that reaches them may connect")
    .option("--deletion-protection", "refuse to remove it, or to restore over it")
    .addOption(reads.choices(["owner", "local"]))
    .option("--watch-progress <time>", "etcd: interval of progress notifications", duration(100))
    .addOption(mode.choices(compactionModes))
    .option(
      "--auto-compaction-retention <amount>",
      "etcd: time or revisions to keep, or 0 for off; a new store keeps 1h",
    )
    .option("--sasl", "ZooKeeper: accept the logins of NAME.sasl in `doors.certificates`")
    .option("--super-user <name>", "ZooKeeper: SASL user that bypasses ACLs")
    .option("--super-digest <user:hash>", "ZooKeeper: digest identity that bypasses ACLs")
    .option("--max-share <percent>", "cap on its share of each node, or `none`", cap("percent"))
    .option("--max-connections <n>", "cap on its connections at each node, or `none`", cap("count"))
    .option("--max-watches <n>", "cap on its watches at each node, or `none`", cap("count"));
}

function cap(unit: CapUnit): (text: string) => number {
  return (text) => {
    const value = capOf(text, unit);
    if (value === undefined) throw new InvalidArgumentError(`Expected ${capForms[unit]}.`);
    return value;
  };
}
