import type { Command } from "commander";

import type { ImportOptions } from "../import/import.ts";
import { dataCommand } from "./data-command.ts";
import { sourceOptions } from "./options.ts";

/** Adds the `import` command. */
export function addImportCommand(program: Command): void {
  const description = "copy the data of a ZooKeeper ensemble, an etcd cluster or Consul";
  const command = dataCommand(program, "import <source> [path]", description, [
    "import zookeeper://10.0.0.7:2181",
    "import zookeeper://10.0.0.7:2181/app /regions/us-west/app --delete",
    "import etcd://10.0.0.8:2379 --region us-west",
    "import etcd://10.0.0.8:2379/registry/",
    "import consul://10.0.0.6:8500/app/",
  ]);
  sourceOptions(command)
    .option("--delete", "also delete what is below the path and not in the source")
    .addHelpText(
      "after",
      `
Without a path the data goes to where the doors of --region show it. Copy once while the application
runs, and once more, with --delete, after it has stopped: the second time only the differences are
written. Nodes of sessions are left out; their owners make them anew.`,
    )
    .action(async (source: string, path: string | undefined, options: ImportOptions) => {
      const { importData } = await import("../import/import.ts");
      process.exitCode = await importData(source, path, options);
    });
}
