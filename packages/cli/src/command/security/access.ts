import { listOf } from "@meridian/input";
import { Argument, type Command, InvalidArgumentError } from "commander";

import type { GrantOptions } from "../../access/access-commands.ts";
import type { AuditOptions } from "../../access/audit.ts";
import type { DataOptions } from "../../data/options.ts";
import { dataCommand } from "../data-command.ts";
import { wholeNumber } from "../options.ts";

const load = () => import("../../access/access-commands.ts");

const verbs = ["read", "list", "write", "create", "delete", "watch", "lock", "admin"] as const;
type Verb = (typeof verbs)[number];

/** Adds `access …`, which manages access control rules. */
export function addAccessCommands(program: Command): void {
  const access = program
    .command("access")
    .description("manage access rules")
    .addHelpText(
      "after",
      `
Without rules, every caller has full access. Once a rule exists, everything that
no rule allows is denied, so grant yourself access first. An identity is a
certificate URI (* matches any text without a slash), user:NAME, group:NAME or
\`anyone\`.

Examples:
  $ meridian access grant 'meridian://shop/*/admin/*' / --verbs all
  $ meridian access grant user:ann /services/web --verbs read,list,watch
  $ meridian access test user:ann write /services/web
  $ meridian access who /services/web`,
    );
  dataCommand(access, "ls", "list the rules and the identities they apply to", [
    "access ls",
    "access ls -o json",
  ]).action(async (options: DataOptions) => {
    process.exitCode = await (await load()).list(options);
  });
  changing(
    dataCommand(access, "grant <identity> [path]", "grant access to a subtree, or grant a role", [
      "access grant user:ann /services/web --verbs read,list,watch",
      "access grant group:ops --role operator",
    ]),
  )
    .option(
      "--from <region,...>",
      "apply only to callers whose certificate names one of these regions",
    )
    .action(async (identity: string, path: string | undefined, options: GrantOptions) => {
      process.exitCode = await (await load()).change("grant", identity, path, options);
    });
  changing(
    dataCommand(
      access,
      "revoke <identity> [path]",
      "revoke a rule, a role or all access of an identity",
      ["access revoke user:ann /services/web --verbs watch", "access revoke user:ann"],
    ),
  ).action(async (identity: string, path: string | undefined, options: GrantOptions) => {
    process.exitCode = await (await load()).change("revoke", identity, path, options);
  });
  dataCommand(
    access,
    "confirm",
    "after a restore of all clusters, serve other callers than admins",
    ["access confirm"],
  ).action(async (options: DataOptions) => {
    process.exitCode = await (await import("../../access/confirm.ts")).confirm(options);
  });
  addQueries(access);
}

function addQueries(access: Command): void {
  dataCommand(
    access,
    "test <identity>",
    "check whether an operation is allowed, and by which rule",
    [
      "access test user:ann write /services/web",
      "access test meridian://shop/eu-west/client/web,group:ops read /config",
    ],
  )
    .addArgument(new Argument("<verb>", "operation to check").choices(verbs))
    .argument("<path>", "path to check")
    .addHelpText(
      "after",
      "\nExits with code 6 if access is denied. Separate several identities of one caller " +
        "with commas.",
    )
    .action(async (identity: string, verb: Verb, path: string, options: DataOptions) => {
      process.exitCode = await (await load()).ask(identity, verb, path, options);
    });
  dataCommand(access, "who <path>", "list the identities with access to a path", [
    "access who /services/web",
  ]).action(async (path: string, options: DataOptions) => {
    process.exitCode = await (await load()).who(path, options);
  });
}

/** Adds `audit`, which shows the audit records. */
export function addAuditCommand(program: Command): void {
  dataCommand(program, "audit", "show the audit records of all nodes", [
    "audit",
    "audit --follow -o json",
    "audit --writes /config,/services",
    "audit --verify",
  ])
    .option("-f, --follow", "keep printing new records")
    .option("--limit <n>", "show only the newest n records", wholeNumber(1, 5_000), 100)
    .option("--verify", "exit with 1 if a record was altered or removed, 8 if some were lost")
    .option("--writes <path,...>", "also audit writes in these subtrees; `none` turns this off")
    .addHelpText(
      "after",
      `
Denied requests are always recorded. Each node keeps its newest 4 to 8 MiB of
records. Reading them requires the admin role.`,
    )
    .action(async (options: AuditOptions) => {
      process.exitCode = await (await import("../../access/audit.ts")).audit(options);
    });
}

/** Adds the options of commands that change rules. */
function changing(command: Command): Command {
  return command
    .option("--verbs <verb,...>", `${verbs.join(", ")}, or all`, verbsOf)
    .option("--role <name>", "role that holds the rule (default: a role for this identity only)")
    .option("--force", "apply the change even if it locks you out, or seems to have no effect");
}

function verbsOf(text: string): readonly Verb[] {
  if (text === "all") return verbs;
  return listOf(text).map((word) => {
    const verb = verbs.find((known) => known === word.toLowerCase());
    if (verb !== undefined) return verb;
    throw new InvalidArgumentError(`Expected ${verbs.join(", ")}, or all.`);
  });
}
