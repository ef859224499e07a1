import type { SingleNodeOptions } from "@meridian/server/config";
import { InvalidArgumentError, Option, type Command } from "commander";

import type { RestoreOptions } from "../backup/restore-request.ts";
import type { DevOptions } from "../dev/dev.ts";
import { usageError } from "../failure/command-error.ts";
import { collect, webAddress, wholeNumber } from "./options.ts";

interface ServerOptions extends SingleNodeOptions, Partial<RestoreOptions> {
  readonly config?: readonly string[];
  readonly fleet?: string;
}

/** Time allowed for reporting a startup failure before the process exits. */
const lastWordsMs = 500;

function votersOf(text: string): number {
  if (text === "1" || text === "3") return Number(text);
  throw new InvalidArgumentError("Expected 1 or 3.");
}

/** Adds the `dev` and `server` commands. */
export function addPlatformCommands(program: Command): void {
  program
    .command("dev")
    .description("run a local platform: seven regions, or one with the small profile")
    .option("--data <dir>", "data directory; its data is reused on the next start", ".meridian")
    .option(
      "--wan <real|none|file>",
      "simulated latency between regions: built-in measurements, none, or a file",
      "real",
    )
    .option("--headless", "print one JSON line per event instead of the status screen")
    .option(
      "--base-port <n>",
      "first port of the nodes; stores take free ones from 23790",
      wholeNumber(1024, 65_000),
      7400,
    )
    .addOption(
      new Option(
        "--profile <profile>",
        "compact: a process per site; full: a process per node; small: one region, one process; " +
          "backends: three regions on etcd, ZooKeeper and Consul; groups: four regions, two groups",
      )
        .choices(["compact", "full", "small", "backends", "groups"])
        .default("compact"),
    )
    .option("--secure", "use mutual TLS, with certificates generated in the data directory")
    .option(
      "--traces <url>",
      "export traces of all operations to this OTLP/HTTP endpoint",
      webAddress,
    )
    .option("--nodes <1|3>", "small profile: number of voters (default: 3)", votersOf)
    .option(
      "--scenario <name>",
      "fault scenario to run after startup: partition, primary-loss or slow-atlantic",
    )
    .addHelpText(
      "after",
      `
Examples:
  $ meridian dev
  $ meridian dev --profile small
  $ meridian dev --profile backends
  $ meridian dev --profile groups
  $ meridian dev --data /tmp/m --base-port 17400 --wan none
  $ meridian dev --headless | jq -c 'select(.event == "ready")'
  $ meridian dev --secure
  $ meridian dev --scenario partition`,
    )
    .action(async (options: DevOptions) => {
      const { dev } = await import("../dev/dev.ts");
      try {
        await dev(options);
      } finally {
        // Handles left open by a failed start must not keep the process alive.
        setTimeout(() => process.exit(), lastWordsMs).unref();
      }
      process.exit();
    });
  addServer(program);
}

function addServer(program: Command): void {
  program
    .command("server")
    .description("run a node: standalone, or from a configuration or fleet file")
    .option("--config <file>", "node configuration file; repeat it to run several nodes", collect)
    .option("--fleet <file>", "fleet file; select the nodes to run with --node or --region")
    .option("--data <dir>", "standalone: data directory (default: meridian-data)")
    .option("--listen <host:port>", "standalone: address to listen on (default: 127.0.0.1:7400)")
    .option(
      "--advertise <host:port>",
      "standalone: address advertised to clients (default: --listen)",
    )
    .option("--plain-text", "standalone: serve other machines without TLS, and so without a login")
    .option("--node <name>", "with --fleet: node to run; standalone: its name (default: local-1)")
    .option(
      "--region <region>",
      "with --fleet: run all nodes of this region; standalone: its region (default: local)",
    )
    .option(
      "--restore <location>",
      "if the node has no data, restore the latest backup from this location",
    )
    .option("--key <file>", "with --restore: key file for encrypted backups")
    .option(
      "--at <moment>",
      "with --restore: absolute time or log position to restore (default: the latest)",
    )
    .option(
      "--incarnation <n>",
      "with --restore: number of the new incarnation; required from the second restore on",
      wholeNumber(2, 2 ** 10),
    )
    .option(
      "--without <zone|cluster>",
      "with --restore: zone that may start empty, or cluster whose zone table, mirror and " +
        "backups are not required (repeatable)",
      collect,
    )
    .addHelpText(
      "after",
      `
Examples:
  $ meridian server
  $ meridian server --listen 0.0.0.0:7400 --advertise db.example.org:7400 --plain-text
  $ meridian server --config /etc/meridian/us-west-1.yaml
  $ meridian server --config node-1.yaml --config node-2.yaml
  $ meridian server --fleet /etc/meridian/fleet.yaml --node eu-west-1
  $ meridian server --fleet deploy/examples/patterns/active-active.yaml --region eu-west
  $ meridian server --fleet fleet.yaml --node eu-west-1 --restore 's3://backups-{region}/prod'`,
    )
    .action(serve);
}

async function serve({ config, fleet, restore, ...others }: ServerOptions): Promise<void> {
  const { at, incarnation, key, without, ...single } = others;
  if (restore === undefined && (at ?? incarnation ?? key) !== undefined) {
    throw usageError("--at, --incarnation and --key require --restore");
  }
  if (restore === undefined && without !== undefined) {
    throw usageError("--without requires --restore");
  }
  const source = restore === undefined ? undefined : { restore, at, incarnation, key, without };
  if (fleet !== undefined) {
    if (single.node === undefined && single.region === undefined) {
      throw usageError("--fleet requires --node NAME or --region REGION");
    }
    const { node: _node, region: _region, ...unused } = { ...single, ...(config && { config }) };
    refuseBeside("--fleet", unused);
    const { runFleet } = await import("../server/server.ts");
    process.exit(await runFleet(fleet, single, source));
  }
  if (config !== undefined) refuseBeside("--config", single);
  const { runServer, runSingleNode } = await import("../server/server.ts");
  const running = config === undefined ? runSingleNode(single, source) : runServer(config, source);
  process.exit(await running);
}

/** Refuses the options of a standalone node, which a file would silently override. */
function refuseBeside(flag: string, options: object): void {
  const [key] = Object.keys(options);
  if (key === undefined) return;
  const given = key === "plainText" ? "plain-text" : key;
  throw usageError(`--${given} cannot be combined with ${flag}; set it in the file`);
}
