import { Option, type Command } from "commander";

import type { CertsOptions, IssueOptions } from "../../certs/certs.ts";
import type { RetireKeyOptions } from "../../certs/key-retirement.ts";
import type { RevokeOptions, TargetOptions } from "../../certs/revocations.ts";
import type { ContextOptions } from "../../context/context-commands.ts";
import type { DataOptions } from "../../data/options.ts";
import { usageError } from "../../failure/command-error.ts";
import { dataCommand } from "../data-command.ts";
import {
  collect,
  timeLimit,
  outputOption,
  type Output,
  platformOptions,
  wholeNumber,
} from "../options.ts";

/** Maximum certificate lifetime: ten years. */
const daysMax = 3_650;

/** Adds the `certs …` and `context …` commands. */
export function addSecurityCommands(program: Command): void {
  addRevocations(addCerts(program));
  addContexts(program);
}

function addCerts(program: Command): Command {
  const load = () => import("../../certs/certs.ts");
  const certs = program
    .command("certs")
    .description("create, renew and revoke TLS certificates")
    .addHelpText(
      "after",
      `
A certificate identifies its owner as meridian://PLATFORM/REGION/ROLE/NAME. The
node role joins the platform, admin operates it, and client reads and writes
data. Running nodes reload renewed files automatically.

Examples:
  $ meridian certs init --platform shop
  $ meridian certs issue eu-west-1 --role node --region eu-west --host eu-west-1.example.net
  $ meridian certs issue ann --role admin
  $ meridian certs issue --fleet fleet.yaml
  $ meridian certs renew
  $ meridian certs show`,
    );
  const placed = (command: Command): Command =>
    command.option("--dir <dir>", "certificate directory", "certificates");
  const dated = (command: Command, days: number): Command =>
    placed(command).option("--days <n>", "validity in days", wholeNumber(1, daysMax), days);
  dated(certs.command("init").description("create the certificate authority (CA)"), daysMax)
    .option("--platform <name>", "name of the platform", "meridian")
    .action(async (options: CertsOptions & { readonly platform: string }) => {
      process.exitCode = await (await load()).init(options);
    });
  dated(certs.command("issue [name]").description("issue a certificate and its key"), 365)
    .addOption(
      new Option("--role <role>", "role of the owner")
        .choices(["node", "admin", "client"])
        .default("client"),
    )
    .option("--region <region>", "region of the owner", "any")
    .option("--platform <name>", "platform name (default: taken from the CA)")
    .option("--host <name>", "host name or IP address of a node (repeatable)", collect)
    .option("--fleet <file>", "issue the missing certificates of a fleet's nodes and backup agents")
    .action(async (name: string | undefined, options: IssueOptions & { fleet?: string }) => {
      const { issue, issueFleet } = await load();
      const { fleet } = options;
      if ((name === undefined) === (fleet === undefined)) {
        throw usageError("specify either a name or --fleet FILE");
      }
      process.exitCode =
        fleet === undefined ? await issue(name ?? "", options) : await issueFleet(fleet, options);
    });
  dated(
    certs
      .command("renew [name...]")
      .description("renew certificates and their keys (default: all)"),
    365,
  ).action(async (names: readonly string[], options: CertsOptions) => {
    process.exitCode = await (await load()).renew(names, options);
  });
  addDataKeyCommand(certs);
  outputOption(
    placed(
      certs.command("show [file]").description("show the identity and expiry of certificates"),
    ),
  ).action(async (file: string | undefined, options: { dir: string; output: Output }) => {
    process.exitCode = await (await load()).show(file, options);
  });
  return certs;
}

function addDataKeyCommand(certs: Command): void {
  outputOption(
    certs
      .command("key <file>")
      .description("generate a data encryption key, and add it to the top of a key file"),
  )
    .addHelpText("after", "\nExamples:\n  $ meridian certs key /etc/meridian/eu-west.keys")
    .action(async (file: string, options: { output: Output }) => {
      const { addDataKey } = await import("../../certs/data-keys.ts");
      process.exitCode = await addDataKey(file, options);
    });
  certs
    .command("unseal <file>")
    .description("print a sealed file from a node's divergence/ folder")
    .requiredOption("--keys <file>", "key file of the node")
    .addHelpText(
      "after",
      "\nExamples:\n  $ meridian certs unseal divergence/global-1.jsonl.sealed --keys eu-west.keys",
    )
    .action(async (file: string, options: { keys: string }) => {
      const { unseal } = await import("../../certs/unseal.ts");
      process.exitCode = await unseal(file, options);
    });
  const retire = certs
    .command("retire-key <id>")
    .description("finish a key rotation: rewrite all data that an old key encrypts");
  outputOption(platformOptions(retire))
    .option("--timeout <time>", "time limit for each member (default: 10m)", timeLimit())
    .addHelpText(
      "after",
      `
Exits with 0 if no member needs the key any more, with 5 if one does, and with 8
if that is not known.

Examples:
  $ meridian certs retire-key 5f3a9c0e41d27b86`,
    )
    .action(async (id: string, options: RetireKeyOptions) => {
      const { retireKey } = await import("../../certs/key-retirement.ts");
      process.exitCode = await retireKey(id, options);
    });
}

function addRevocations(certs: Command): void {
  const load = () => import("../../certs/revocations.ts");
  const targeted = (command: Command): Command =>
    command
      .option("--serial <hex>", "select one certificate by its serial number")
      .option("--dir <dir>", "directory in which to look up a name's certificate", "certificates");
  targeted(
    dataCommand(
      certs,
      "revoke [owner]",
      "revoke one certificate, or all certificates of an owner",
      [
        "certs revoke ann --reason 'left the company'",
        "certs revoke meridian://shop/eu-west/client/web",
        "certs revoke --serial 5f3a9c0e41d27b86",
      ],
    ),
  )
    .option("--reason <text>", "reason, shown by `certs revoked`")
    .option("--force", "revoke even if this would lock you or a node out")
    .action(async (owner: string | undefined, options: RevokeOptions) => {
      process.exitCode = await (await load()).revoke(owner, options);
    });
  dataCommand(certs, "revoked", "list the revoked certificates and owners", [
    "certs revoked",
  ]).action(async (options: DataOptions) => {
    process.exitCode = await (await load()).revoked(options);
  });
  targeted(
    dataCommand(certs, "reinstate [owner]", "undo a revocation", ["certs reinstate ann"]),
  ).action(async (owner: string | undefined, options: TargetOptions) => {
    process.exitCode = await (await load()).reinstate(owner, options);
  });
}

function addContexts(program: Command): void {
  const load = () => import("../../context/context-commands.ts");
  const context = program
    .command("context")
    .description("manage contexts: named endpoints and credentials")
    .addHelpText(
      "after",
      `
Examples:
  $ meridian context add prod --endpoints eu-1.example.net:7400 --region eu-west \\
      --authority ca.pem --certificate ann.pem --key ann.key
  $ meridian context use prod
  $ meridian get /config --context staging`,
    );
  context
    .command("add <name>")
    .description("add a context, or replace one of the same name")
    .option("--endpoints <host:port,...>", "seed nodes")
    .option("--topology <file>", "topology file of the platform")
    .option("--region <region>", "caller's region")
    .option("--authority <file>", "CA certificate of the platform")
    .option("--certificate <file>", "client certificate")
    .option("--key <file>", "private key for --certificate")
    .option("--token-file <file>", "file with a bearer token")
    .action(async (name: string, options: ContextOptions) => {
      process.exitCode = (await load()).add(name, options);
    });
  context
    .command("use <name>")
    .description("set the default context")
    .action(async (name: string) => {
      process.exitCode = (await load()).use(name);
    });
  context
    .command("rm <name>")
    .description("remove a context")
    .action(async (name: string) => {
      process.exitCode = (await load()).remove(name);
    });
  outputOption(
    context.command("ls").description("list the contexts; * marks the current one"),
  ).action(async ({ output }: { output: Output }) => {
    process.exitCode = await (await load()).list(output);
  });
}
