import { existsSync } from "node:fs";

import { Option, type Command } from "commander";

import { localTokens } from "../../connection/whereabouts.ts";
import type { DataOptions } from "../../data/options.ts";
import type { IssueOptions } from "../../tokens/issued-tokens.ts";
import type { TokensOptions } from "../../tokens/tokens.ts";
import { dataCommand } from "../data-command.ts";
import { collect, outputOption, wholeNumber } from "../options.ts";

const daysMax = 3_650;

/** Adds `token …`, which manages static and issued bearer tokens. */
export function addTokenCommands(program: Command): void {
  const load = () => import("../../tokens/tokens.ts");
  const token = program
    .command("token")
    .description("manage bearer tokens for callers without certificates")
    .addHelpText(
      "after",
      `
create, rm and ls edit a file, which a node's configuration names in
\`tokens.secrets\`. issue, issued and revoke ask the platform, whose nodes need
\`tokens.issuingKey\`. \`meridian dev --secure\` sets up both. In access rules,
the holder of the token NAME is user:NAME and group:GROUP.

Examples:
  $ meridian token create ci --group deploy > ci.token
  $ meridian get /config --token-file ci.token
  $ meridian token rm ci`,
    );
  const placed = (command: Command): Command =>
    outputOption(command).addOption(
      new Option("--file <file>", "file that stores the bearer tokens' hashes").default(
        existsSync(localTokens) ? localTokens : "tokens.json",
        "tokens.json, or the file of a local `meridian dev --secure`",
      ),
    );
  placed(
    token
      .command("create <name>")
      .description("create a bearer token and print it; it is shown only once"),
  )
    .option("--group <name>", "user group of the bearer token's owner (repeatable)", collect)
    .option("--days <n>", "validity in days", wholeNumber(1, daysMax), 365)
    .action(async (name: string, options: TokensOptions & { days: number }) => {
      process.exitCode = await (await load()).create(name, options);
    });
  placed(token.command("rm <name>").description("revoke a bearer token")).action(
    async (name: string, options: TokensOptions) => {
      process.exitCode = (await load()).remove(name, options);
    },
  );
  placed(token.command("ls").description("list the bearer tokens, without their secrets")).action(
    async (options: TokensOptions) => {
      process.exitCode = await (await load()).list(options);
    },
  );
  addIssuingCommands(token);
}

function addIssuingCommands(token: Command): void {
  const load = () => import("../../tokens/issued-tokens.ts");
  dataCommand(
    token,
    "issue <name>",
    "have the platform issue a bearer token; it is shown only once",
    ["token issue ci --group deploy --days 30 > ci.token"],
  )
    .option("--group <name>", "user group of the bearer token's owner (repeatable)", collect)
    .option("--days <n>", "validity in days", wholeNumber(1, daysMax), 365)
    .action(async (name: string, options: IssueOptions) => {
      process.exitCode = await (await load()).issue(name, options);
    });
  dataCommand(token, "issued", "list the bearer tokens that the platform has issued", [
    "token issued",
  ]).action(async (options: DataOptions) => {
    process.exitCode = await (await load()).issued(options);
  });
  dataCommand(token, "revoke <name>", "revoke a bearer token that the platform has issued", [
    "token revoke ci",
  ]).action(async (name: string, options: DataOptions) => {
    process.exitCode = await (await load()).revoke(name, options);
  });
}
