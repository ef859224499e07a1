import type { Command } from "commander";

/** Adds `help`, which shows a command's help or a page of the manual. */
export function addHelpCommand(program: Command): void {
  program
    .command("help")
    .description("list the manual's pages, show a page, or explain a command")
    .argument("[topic...]", "a command, a page, or a page's section as PAGE#SECTION")
    // `meridian help get --region eu-west` explains `get`.
    .allowUnknownOption()
    .addHelpText(
      "after",
      `
On a terminal, a page opens in $PAGER, or else in less.

Examples:
  $ meridian help
  $ meridian help replace
  $ meridian help concepts/zones#strict
  $ meridian help store create`,
    )
    .action(async (words: readonly string[]) => {
      const { help } = await import("../../manual/help.ts");
      await help(program, words);
    });
}
