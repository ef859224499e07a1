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
    .description("who may do what: rules of paths, verbs and identities")
    .addHelpText(
      "after",
      `
Without rules every caller may do everything. With them nothing is permitted that no rule permits,
so begin with yourself. An identity is the URI of a certificate, in which * stands for any text
without a slash; user:NAME; group:NAME; or anyone.

Examples:
  $ meridian access grant 'meridian://shop/*/admin/*' / --verbs all
  $ meridian access grant user:ann /services/web --verbs read,list,watch
  $ meridian access test user:ann write /services/web
  $ meridian access who /services/web`,
    );
  dataCommand(access, "ls", "all rules, with those to whom they permit something", [
    "access ls",
    "access ls -o json",
  ]).action(async (options: DataOptions) => {
    process.exitCode = await (await load()).list(options);
  });
  changing(
    dataCommand(access, "grant <identity> [path]", "permit something at and below a path", [
      "access grant user:ann /services/web --verbs read,list,watch",
      "access grant group:ops --role operator",
    ]),
  )
    .option("--from <region,...>", "only for callers whose certificates name one of these regions")
    .action(async (identity: string, path: string | undefined, options: GrantOptions) => {
      process.exitCode = await (await load()).change("grant", identity, path, options);
    });
  changing(
    dataCommand(access, "revoke <identity> [path]", "take back a rule, a role or everything", [
      "access revoke user:ann /services/web --verbs watch",
      "access revoke user:ann",
    ]),
  ).action(async (identity: string, path: string | undefined, options: GrantOptions) => {
    process.exitCode = await (await load()).change("revoke", identity, path, options);
  });
  dataCommand(
    access,
    "test <identity>",
    "whether an identity may do something, and by which rule",
    [
      "access test user:ann write /services/web",
      "access test meridian://shop/eu-west/client/web,group:ops read /config",
    ],
  )
    .addArgument(new Argument("<verb>", "what it would do").choices(verbs))
    .argument("<path>", "where")
    .addHelpText(
      "after",
      "\nExit code 6 when it may not. Commas part the identities of one caller.",
    )
    .action(async (identity: string, verb: Verb, path: string, options: DataOptions) => {
      process.exitCode = await (await load()).ask(identity, verb, path, options);
    });
  dataCommand(access, "who <path>", "who may do what at a path", [
    "access who /services/web",
  ]).action(async (path: string, options: DataOptions) => {
    process.exitCode = await (await load()).who(path, options);
  });
}

/** Adds `audit`, which shows the audit records. */
export function addAuditCommand(program: Command): void {
  dataCommand(program, "audit", "who did what and was refused what, by the records of all nodes", [
    "audit",
    "audit --follow -o json",
    "audit --writes /config,/services",
    "audit --verify",
  ])
    .option("-f, --follow", "go on until interrupted")
    .option("--limit <n>", "at most this many, the newest", wholeNumber(1, 5_000), 100)
    .option("--verify", "check that no record was changed or taken out (exit code 1 if one was)")
    .option("--writes <path,...>", "record writes at and below these paths as well; none ends it")
    .addHelpText(
      "after",
      `
Refusals are always recorded. Each node keeps its newest records, 4 to 8 MiB of them. Certificates
of the role admin may read them.`,
    )
    .action(async (options: AuditOptions) => {
      process.exitCode = await (await import("../../access/audit.ts")).audit(options);
    });
}

/** Options of commands that change rules. */
function changing(command: Command): Command {
  return command
    .option("--verbs <verb,...>", `${verbs.join(", ")}, or all`, verbsOf)
    .option("--role <name>", "the role that holds the rule (default: one for this identity alone)")
    .option("--force", "even if you can change the rules no more afterwards");
}

function verbsOf(text: string): readonly Verb[] {
  if (text === "all") return verbs;
  return listOf(text).map((word) => {
    const verb = verbs.find((known) => known === word.toLowerCase());
    if (verb !== undefined) return verb;
    throw new InvalidArgumentError(`Verbs are ${verbs.join(", ")}, or all.`);
  });
}
