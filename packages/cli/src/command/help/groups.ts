import type { Command } from "commander";

/** The commands below each heading of `meridian --help`, in the order in which it lists them. */
const groups: Readonly<Record<string, string>> = {
  "Replace etcd or ZooKeeper (start with `meridian help replace`):":
    "store import migrate fleet certs server context status backup member doors",
  "Build for several regions (start with `meridian help build`):":
    "dev chaos get put ls watch delete create set exists stat multi sync changes lock elect " +
    "zones zone region group homes quota counter elements fields siblings resolve journal receipts",
  "Operate, on either way:":
    "dashboard events topology sessions lag check global plan gameday cost scale dns backends " +
    "token access audit log-level debug",
  "Other commands:": "bench completion help",
};

/**
 * Makes `--help` list the program's commands by the manual's two ways, with one line for each. Call
 * it after the last command is added, so that subcommands do not inherit this layout.
 */
export function groupCommands(program: Command): void {
  const listed = Object.entries(groups).flatMap(([heading, names]) => {
    return names.split(" ").flatMap((name) => {
      return program.commands.find((command) => command.name() === name)?.helpGroup(heading) ?? [];
    });
  });
  const plain = program.createHelp();
  program.configureHelp({
    visibleCommands: () => listed,
    // Commander would order the headings as their first commands were added.
    groupItems: (_all, visible, groupOf) => plain.groupItems(visible, visible, groupOf),
    subcommandTerm: (command) => [command.name(), ...command.aliases()].join("|"),
  });
}
