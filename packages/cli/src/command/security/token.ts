import { existsSync } from "node:fs";

import { Option, type Command } from "commander";

import { localTokens } from "../../connection/whereabouts.ts";
import type { TokensOptions } from "../../tokens/tokens.ts";
import { collect, outputOption, wholeNumber } from "../options.ts";

const daysMax = 3_650;

/** Adds `token …`, which manages static tokens. */
export function addTokenCommands(program: Command): void {
  const load = () => import("../../tokens/tokens.ts");
  const token = program
    .command("token")
    .description("static tokens for people and services without certificates")
    .addHelpText(
      "after",
      `
Nodes whose configuration names the file in \`tokens: { secrets: FILE }\` accept its tokens; those
of \`meridian dev --secure\` do. In access rules a caller with the token of NAME counts as user:NAME
and group:GROUP.

Examples:
  $ meridian token create ci --group deploy > ci.token
  $ meridian get /config --token-file ci.token
  $ meridian token rm ci`,
    );
  const placed = (command: Command): Command =>
    outputOption(command).addOption(
      new Option("--file <file>", "where the hashes of tokens are").default(
        existsSync(localTokens) ? localTokens : "tokens.json",
        "tokens.json, or that of `meridian dev --secure` here",
      ),
    );
  placed(token.command("create <name>").description("make a token and print it, once"))
    .option("--group <name>", "group that its owner is in; repeat it", collect)
    .option("--days <n>", "how long it is valid", wholeNumber(1, daysMax), 365)
    .action(async (name: string, options: TokensOptions & { days: number }) => {
      process.exitCode = await (await load()).create(name, options);
    });
  placed(token.command("rm <name>").description("revoke a token")).action(
    async (name: string, options: TokensOptions) => {
      process.exitCode = (await load()).remove(name, options);
    },
  );
  placed(token.command("ls").description("tokens, without their secrets")).action(
    async (options: TokensOptions) => {
      process.exitCode = await (await load()).list(options);
    },
  );
}
