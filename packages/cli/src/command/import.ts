import type { Command } from "commander";

import type { ImportOptions } from "../import/import.ts";
import { dataCommand } from "./data-command.ts";
import { acceptLossFlag, acceptOpenFlag, sourceOptions } from "./options.ts";

/** Adds the `import` command. */
export function addImportCommand(program: Command): void {
  const description = "import data from ZooKeeper, etcd or Consul";
  const command = dataCommand(program, "import <source> [path]", description, [
    "import zookeeper://10.0.0.7:2181",
    "import zookeeper://10.0.0.7:2181/app /regions/us-west/app --overwrite --delete",
    "import etcd://10.0.0.8:2379 --region us-west",
    "import etcd://10.0.0.8:2379/registry/",
    "import consul://10.0.0.6:8500/app/",
  ]);
  sourceOptions(command)
    .option("--delete", "delete znodes under the path that are not in the source")
    .option("--overwrite", "overwrite the values in Meridian that differ from the source's")
    .option(...acceptOpenFlag)
    .option(...acceptLossFlag)
    .addHelpText(
      "after",
      `
Without a path or --store, the data is imported under the root of the matching
door in --region. A repeated import writes only the differences, and needs
--overwrite if values differ. Ephemeral znodes and leased keys are skipped.
To move an application, use \`migrate\`, which keeps its fencing tokens growing.
After a \`migrate cutover\` of the same data, the import is refused with exit
code 5.`,
    )
    .action(async (source: string, path: string | undefined, options: ImportOptions) => {
      const { importData } = await import("../import/import.ts");
      process.exitCode = await importData(source, path, options);
    });
}
