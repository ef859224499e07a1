import type { Command } from "commander";

import type { DataOptions } from "../data/options.ts";
import type { CutoverOptions } from "../migrate/cutover.ts";
import type { FollowOptions } from "../migrate/follow.ts";
import type { targetOf } from "../migrate/store-root.ts";
import { dataCommand } from "./data-command.ts";
import { acceptLossFlag, acceptOpenFlag, duration, sourceOptions } from "./options.ts";

const target: typeof targetOf = async (...given) =>
  await (await import("../migrate/store-root.ts")).targetOf(...given);

/** Adds `migrate …`, for live migration from another system. */
export function addMigrateCommands(program: Command): void {
  const migrate = program
    .command("migrate")
    .description("migrate from ZooKeeper, etcd or Consul while clients keep running")
    .addHelpText(
      "after",
      `
Run the steps in this order:
  $ meridian migrate plan zookeeper://10.0.0.7:2181 --region us-west
  $ meridian migrate follow zookeeper://10.0.0.7:2181 --region us-west
  $ meridian migrate verify zookeeper://10.0.0.7:2181 --region us-west
  $ meridian migrate cutover zookeeper://10.0.0.7:2181 --region us-west

\`follow\` runs until the cutover, for days if necessary. Clients of the source
are unaffected until then. To cancel a migration, delete the copy.`,
    );
  sourceCommand(migrate, "plan", "report the data size, incompatibilities and expected downtime", [
    "migrate plan etcd://10.0.0.8:2379 --region us-west -o json",
  ])
    .option(...acceptOpenFlag)
    .option(...acceptLossFlag)
    .action(async (source: string, path: string | undefined, options: FollowOptions) => {
      const { plan } = await import("../migrate/plan.ts");
      process.exitCode = await plan(source, await target(source, path, options), options);
    });
  sourceCommand(migrate, "follow", "copy all data, then replicate changes until interrupted", [
    "migrate follow etcd://10.0.0.8:2379 --region us-west",
    "migrate follow zookeeper://10.0.0.7:2181/app /regions/us-west/app",
  ])
    .option(...overwriteFlag)
    .option(...acceptOpenFlag)
    .option(...acceptLossFlag)
    .addHelpText(
      "after",
      `
After an interruption, run the command again: it writes only the differences.
Ephemeral znodes and leased keys are skipped; their owners must recreate them.`,
    )
    .action(async (source: string, path: string | undefined, options: FollowOptions) => {
      const { follow } = await import("../migrate/follow.ts");
      process.exitCode = await follow(source, await target(source, path, options), options);
    });
  sourceCommand(
    migrate,
    "verify",
    "list the znodes that differ from the source, while writes continue",
    ["migrate verify etcd://10.0.0.8:2379 --region us-west"],
  ).action(async (source: string, path: string | undefined, options: FollowOptions) => {
    const { verify } = await import("../migrate/verify.ts");
    process.exitCode = await verify(source, await target(source, path, options), options);
  });
  addCutover(migrate);
  dataCommand(migrate, "status [path]", "show migrations and their replication lag", [
    "migrate status --region us-west",
  ]).action(async (path: string | undefined, options: DataOptions) => {
    const { status } = await import("../migrate/status.ts");
    process.exitCode = await status(path, options);
  });
}

function addCutover(migrate: Command): void {
  sourceCommand(migrate, "cutover", "copy the last changes, and print the new client endpoints", [
    "migrate cutover etcd://10.0.0.8:2379 --region us-west",
    "migrate cutover zookeeper://10.0.0.7:2181 --region us-west --yes",
  ])
    .option(...overwriteFlag)
    .option(...acceptOpenFlag)
    .option(...acceptLossFlag)
    .option("--accept-lower-revisions", "proceed without the role admin; fencing tokens may fall")
    .option("--yes", "confirm that all writers to the source have stopped; do not prompt")
    .option("--quiet <time>", "how long the source must be free of writes", duration(0), 3_000)
    .option(
      "--abandon-sessions",
      "proceed even if leases or sessions in the source still own znodes",
    )
    .addHelpText(
      "after",
      `
A client can hold a lock without writing, so the cutover waits up to 10 s for
the source's leases and sessions to end. If any remain, it exits with code 5.
With --timeout, it exits with code 3 if either side is silent for that long, or
if the source still changes then. The error says which side has the data.
After the cutover, the doors report revisions and zxids above the source's.`,
    )
    .action(async (source: string, path: string | undefined, options: CutoverOptions) => {
      const { cutover } = await import("../migrate/cutover.ts");
      process.exitCode = await cutover(source, path, options);
    });
}

function sourceCommand(
  migrate: Command,
  name: string,
  description: string,
  examples: readonly string[],
): Command {
  return sourceOptions(dataCommand(migrate, `${name} <source> [path]`, description, examples));
}

const overwriteFlag: readonly [string, string] = [
  "--overwrite",
  "overwrite znodes that other clients changed in Meridian",
];
