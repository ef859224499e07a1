import { type Command, Option } from "commander";

import {
  collect,
  outputOption,
  placeOptions,
  platformOptions,
  wholeNumber,
  type Output,
} from "./options.ts";
import { addObservingCommands } from "./observe.ts";
import { addHoldCommands, addMemberCommands, inGroup } from "./member.ts";
import { usageError } from "../failure/command-error.ts";
import type { TransferTarget } from "../fleet/transfer.ts";
import type { StatusChoice } from "../fleet/status.ts";
import type { SessionsChoice } from "../fleet/sessions.ts";
import type { DashboardChoice } from "../dashboard/dashboard.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";

type Options = PlatformChoice & { readonly output: Output };

const loadDoors = () => import("../fleet/doors.ts");
const loadSessions = () => import("../fleet/sessions.ts");
const loadStatus = () => import("../fleet/status.ts");
const loadTopology = () => import("../fleet/topology.ts");

/** Adds the commands that inspect the fleet and change its leadership. */
export function addFleetCommands(program: Command): void {
  addDashboard(program);
  addObservingCommands(program);
  fleetCommand(program, "status", "show problems, clusters, nodes and backups")
    .option("--nodes", "list every node, even on a large platform")
    .option("--stores", "list every store, even if many")
    .option("--backups", "list the backup of every zone and store, even if many")
    .action(async (options: Options & StatusChoice) => {
      process.exitCode = await (await loadStatus()).status(options, options.output);
    });
  fleetCommand(program, "topology", "list the nodes and their addresses").action(
    async (options: Options) => {
      process.exitCode = await (await loadTopology()).topology(options, options.output);
    },
  );
  fleetCommand(program, "zones", "show which paths are strict, regional or eventual").action(
    async (options: Options) => {
      process.exitCode = await (await loadTopology()).zones(options, options.output);
    },
  );
  addSessionCommands(program);
  fleetCommand(
    program,
    "doors",
    "list the ZooKeeper and etcd listeners (doors) and their clients",
  ).action(async (options: Options) => {
    process.exitCode = await (await loadDoors()).doors(options, options.output);
  });
  fleetCommand(program, "lag", "show the replication lag of mirrors and members").action(
    async (options: Options) => {
      process.exitCode = await (await loadStatus()).lag(options, options.output);
    },
  );
  addGlobalCommands(program);
  addMemberCommands(program);
}

function addSessionCommands(program: Command): void {
  const sessions = inCluster(
    program.command("sessions").description("list client sessions"),
  ).addHelpText(
    "after",
    `
Shows each session's timeout, idle time and number of ephemeral znodes, the node
that serves it, and the client's location. Then shows totals for each node,
including watches without a session.

Examples:
  $ meridian sessions
  $ meridian sessions --region us-west
  $ meridian sessions --cluster global -o json
  $ meridian sessions end 4503599627370495`,
  );
  sessions.action(async ({ output, ...choice }: Options & SessionsChoice) => {
    process.exitCode = await (await loadSessions()).sessions(choice, output);
  });
  inCluster(sessions.command("end"))
    .argument("<session>", "session ID", wholeNumber(1, 2 ** 52))
    .description("end a session, deleting its ephemeral znodes and releasing its locks")
    .addHelpText("after", "\nExamples:\n  $ meridian sessions end 4503599627370495")
    .action(async (session: number, own: Options & SessionsChoice) => {
      // Options given before `end` are parsed as options of `sessions`, but apply here too.
      const before = sessions.opts<Options & SessionsChoice>();
      const output = before.output === "json" ? "json" : own.output;
      process.exitCode = await (await loadSessions()).end(session, { ...before, ...own }, output);
    });
}

function inCluster(command: Command): Command {
  command.option(
    "--cluster <cluster>",
    "`global`, a group or a region (default: --region, or all clusters)",
  );
  return outputOption(platformOptions(command));
}

function addGlobalCommands(program: Command): void {
  const global = program
    .command("global")
    .description("manage the leadership of the global tier or a group");
  const transfer = inGroup(global.command("transfer"))
    .description("transfer the leadership to a region or a node")
    .option("--region <region>", "target region; its most up-to-date voter becomes leader")
    .option("--node <node>", "target node")
    .addHelpText(
      "after",
      `
Examples:
  $ meridian global transfer --region eu-central
  $ meridian global transfer --cluster europe --region eu-west
  $ meridian global transfer --node us-east-global-2 -o json`,
    );
  outputOption(placeOptions(transfer)).action(async (options: Options & TransferTarget) => {
    const { region, node, topology, endpoints, output } = options;
    if ((region === undefined) === (node === undefined)) {
      throw usageError("specify exactly one target: --region REGION or --node NODE");
    }
    const { transfer: run } = await import("../fleet/transfer.ts");
    process.exitCode = await run({ topology, endpoints }, options, output);
  });
  addForcePromote(global);
  addHoldCommands(global);
}

function addForcePromote(global: Command): void {
  const promote = inGroup(global.command("force-promote"))
    .description("force one region's voters to take over after quorum loss")
    .requiredOption("--region <region>", "region whose voters take over")
    .option(
      "--accept-loss",
      "accept the loss of acknowledged writes that exist only in other regions",
    )
    .option(
      "--without <zone>",
      "accept the loss of a whole zone whose move the region missed (repeatable)",
      collect,
    )
    .addHelpText(
      "after",
      `
Starts a new incarnation of the global tier or group, which rejects members of
the old one. When they return, they save the writes that only they have to
<data>/divergence/ and wait to be added again. Stop the lost nodes first if they
may still run: until they learn of the promotion, they can grant locks.

Examples:
  $ meridian global force-promote --region eu-central --accept-loss`,
    );
  outputOption(placeOptions(promote)).action(
    async (
      options: Options & {
        cluster: string;
        region: string;
        acceptLoss?: boolean;
        without?: string[];
      },
    ) => {
      const { cluster, region, acceptLoss = false, without, topology, endpoints, output } = options;
      const { forcePromote } = await import("../fleet/force-promote.ts");
      // Connect through the promoted region, because the caller's own region may be down.
      const choice = { topology, endpoints, region };
      process.exitCode = await forcePromote(
        choice,
        { cluster, region, acceptLoss, without },
        output,
      );
    },
  );
}

function fleetCommand(program: Command, name: string, description: string): Command {
  const command = program.command(name).description(description);
  command.addHelpText(
    "after",
    `
Examples:
  $ meridian ${name}
  $ meridian ${name} -o json
  $ meridian ${name} --topology /srv/meridian/topology.yaml`,
  );
  return outputOption(platformOptions(command));
}

function addDashboard(program: Command): void {
  platformOptions(program.command("dashboard"))
    .description("serve the web dashboard and open it in a browser")
    .option("--listen <host:port>", "address to listen on", "127.0.0.1:7480")
    .option(
      "--host <name>",
      "host name that browsers use to reach the dashboard (repeatable)",
      collect,
    )
    .option("--tls-certificate <file>", "serve HTTPS with this certificate")
    .option("--tls-key <file>", "private key for --tls-certificate")
    .addOption(
      new Option("--plain-text", "serve plain HTTP beyond loopback").conflicts("tlsCertificate"),
    )
    .option("--read-only", "disable all actions, so that nothing is written to the platform")
    .option("--no-open", "do not open a browser")
    .addHelpText(
      "after",
      `
The dashboard requires a login if the command uses a certificate or a bearer token,
listens beyond loopback, or has --host. Open the printed URL to log in.

Examples:
  $ meridian dashboard
  $ meridian dashboard --listen 0.0.0.0:7480 --host ops.example.net --read-only \\
      --tls-certificate ops.pem --tls-key ops.key
  $ meridian dashboard --context prod --listen 127.0.0.1:8000 --no-open`,
    )
    .action(async (options: DashboardChoice) => {
      const { dashboard } = await import("../dashboard/dashboard.ts");
      await dashboard(options);
      process.exit();
    });
}
