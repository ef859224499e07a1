import { readFileSync } from "node:fs";
import { join } from "node:path";

import { root } from "./support/program.ts";
import { holdsPrint } from "./reference/prints.ts";

/** A command of a `console` block, and the lines of output that the page shows below it. */
export interface PageCommand {
  readonly line: string;
  readonly prints: readonly string[];
}

/**
 * Returns the code blocks in one language from a section of a page, including its subsections, with
 * any list indentation removed. `page` is relative to `docs`.
 * @throws {Error} if there are none.
 */
export function blocksOf(page: string, section: string, language: string): readonly string[] {
  const sections = readFileSync(join(root, "docs", page), "utf8").split(/^## /m);
  const text = sections.find((each) => each.startsWith(`${section}\n`)) ?? "";
  const blocks = [...text.matchAll(/^( *)```(\w+)\n([\s\S]*?)^\1```$/gm)]
    .filter((match) => match[2] === language)
    .map(([, indent = "", , body = ""]) => body.replaceAll(new RegExp(`^${indent}`, "gm"), ""));
  if (blocks.length === 0) throw new Error(`${page} has no ${language} block in "${section}"`);
  return blocks;
}

/** Splits a `console` block at its prompts. A backslash continues a command on the next line. */
export function commandsOf(block: string): readonly PageCommand[] {
  const [, ...commands] = block.replaceAll(/\\\n */g, "").split(/^\$ /m);
  return commands.map((command) => {
    const [line = "", ...prints] = command.trimEnd().split("\n");
    return { line, prints };
  });
}

/** Whether the output has every line that the page shows, ignoring column widths. */
export function showsAll(output: string, prints: readonly string[]): boolean {
  const narrow = (text: string): string => text.replaceAll(/ +/g, " ");
  return prints.every((each) => holdsPrint(narrow(output), narrow(each)));
}
