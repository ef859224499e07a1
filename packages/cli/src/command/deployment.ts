import { Option, type Command } from "commander";

import type { PlatformChoice } from "../connection/whereabouts.ts";
import type { RenderChoice } from "../deployment/fleet-commands.ts";
import type { InitChoice } from "../deployment/init.ts";
import type { UpgradeChoice } from "../deployment/upgrade.ts";
import {
  collect,
  outputOption,
  platformOptions,
  webAddress,
  wholeNumber,
  type Output,
} from "./options.ts";

const load = () => import("../deployment/fleet-commands.ts");
/** Output formats, duplicated from `rendering.ts` so that the module can be loaded lazily. */
const formats = ["config", "systemd", "compose", "kubernetes", "helm", "monitoring"];

/** Adds `fleet …`, which manages a whole platform from one file. */
export function addDeploymentCommands(program: Command): void {
  const fleet = program
    .command("fleet")
    .description("deploy and upgrade a platform from a fleet file")
    .addHelpText(
      "after",
      `
Examples:
  $ meridian fleet init --trial
  $ meridian fleet init --hosts 10.0.0.1,10.0.0.2,10.0.0.3
  $ meridian fleet init --layout small --region eu-west,us-east,us-west
  $ meridian fleet init --region eu-west --region us-east --region us-west
  $ meridian fleet check fleet.yaml
  $ meridian certs init && meridian certs issue --fleet fleet.yaml
  $ meridian fleet render fleet.yaml --to out
  $ meridian server --fleet fleet.yaml --node eu-west-1
  $ meridian fleet upgrade fleet.yaml --dry-run
  $ meridian fleet diff fleet.yaml --endpoints eu-west-1.example.net:7400`,
    );
  addInit(fleet);
  outputOption(
    fleet
      .command("check [file]")
      .description(
        "validate a fleet file, and warn about failures that the platform would not survive",
      ),
  ).action(async (file: string | undefined, { output }: { output: Output }) => {
    process.exitCode = await (await load()).check(file ?? "fleet.yaml", output);
  });
  fleet
    .command("render [file]")
    .description("generate node configurations, systemd units, manifests and monitoring")
    .requiredOption("--to <dir>", "output directory")
    .addOption(
      new Option("--format <format...>", "formats to generate (default: all)").choices(formats),
    )
    .option("--image <image>", "container image (default: meridian:VERSION)")
    .option(
      "--manual <url>",
      "URL of the folder docs, for links from alerts to runbooks",
      webAddress,
    )
    .action(async (file: string | undefined, options: RenderChoice) => {
      process.exitCode = await (await load()).render(file ?? "fleet.yaml", options);
    });
  outputOption(
    platformOptions(
      fleet.command("diff [file]").description("compare the running platform with a fleet file"),
    ),
  ).action(async (file: string | undefined, options: PlatformChoice & { output: Output }) => {
    const { diff } = await import("../deployment/diff.ts");
    process.exitCode = await diff(file ?? "fleet.yaml", options);
  });
  addReady(fleet);
  addUpgrade(fleet);
  addFinalize(fleet);
}

function addInit(fleet: Command): void {
  fleet
    .command("init [file]")
    .description("write a starter fleet file (default: fleet.yaml)")
    .option("--platform <name>", "name of the platform", "meridian")
    .option("--region <region>", "region to include (repeatable)", collect)
    .addOption(
      new Option(
        "--layout <layout>",
        "small: one voter with doors in each of three regions; regional: a cluster in each region",
      )
        .choices(["small", "regional"])
        .default("regional"),
    )
    .option("--hosts <hosts>", "DNS name or IP address of each node, separated by commas")
    .addOption(
      new Option(
        "--trial",
        "put the nodes on this machine, at 127.0.0.1, 127.0.0.2 and so on, " +
          "with their data beside the file",
      ).conflicts("hosts"),
    )
    .action(async (file: string | undefined, options: InitChoice) => {
      const { init } = await import("../deployment/init.ts");
      process.exitCode = init(file ?? "fleet.yaml", options);
    });
}

function addReady(fleet: Command): void {
  fleet
    .command("ready [file]")
    .description("check that a node has caught up with its cluster")
    .requiredOption("--node <name>", "node to check; the command uses its certificate")
    .addHelpText(
      "after",
      `
Run it on the node's machine. Pods and containers run it as their probe.

Examples:
  $ meridian fleet ready fleet.yaml --node eu-west-1`,
    )
    .action(async (file: string | undefined, { node }: { node: string }) => {
      process.exitCode = await (await load()).ready(file ?? "fleet.yaml", node);
    });
}

function addFinalize(fleet: Command): void {
  const finalize = fleet
    .command("finalize")
    .description("finalize an upgrade and enable the new release's formats")
    .addHelpText(
      "after",
      `
Nodes can be rolled back to the previous release until the upgrade is finalized,
but not afterwards.

Examples:
  $ meridian fleet finalize`,
    );
  outputOption(platformOptions(finalize)).action(
    async (options: PlatformChoice & { output: Output }) => {
      const { finalize: run } = await import("../deployment/finalize.ts");
      process.exitCode = await run(options, options.output);
    },
  );
}

function addUpgrade(fleet: Command): void {
  const upgrade = fleet
    .command("upgrade [file]")
    .description("upgrade all nodes one at a time, without downtime")
    .option(
      "--command <command>",
      "command that upgrades one node; {node}, {host}, {address} and {region} are substituted",
      "ssh {host} sudo systemctl restart --no-block meridian@{node}",
    )
    .option("--wait <seconds>", "time to wait for each node to rejoin", wholeNumber(1, 86_400), 300)
    .option("--dry-run", "print the upgrade order without changing anything")
    .addHelpText(
      "after",
      `
A leader transfers its leadership before it is upgraded. The upgrade stops if a
node does not rejoin, or if another member of its cluster is unhealthy. Run the
same command again to resume.

Examples:
  $ meridian fleet upgrade fleet.yaml --dry-run
  $ meridian fleet upgrade fleet.yaml
  $ meridian fleet upgrade fleet.yaml --command 'kubectl delete pod {node}'`,
    );
  outputOption(platformOptions(upgrade)).action(
    async (file: string | undefined, options: UpgradeChoice) => {
      const { upgrade: run } = await import("../deployment/upgrade.ts");
      process.exitCode = await run(file ?? "fleet.yaml", options);
    },
  );
}
