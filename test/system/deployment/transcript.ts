import { readFileSync } from "node:fs";
import { join } from "node:path";

import { root } from "../support/program.ts";
import { holdsPrint } from "../reference/prints.ts";

/** A command of a `console` block, and the output that the page shows below it. */
export interface Exchange {
  readonly command: string;
  readonly output: readonly string[];
}

/** The text of a page below `docs`, or of one section of it with its subsections. */
export function sectionOf(page: string, heading?: string): string {
  const text = readFileSync(join(root, "docs", page), "utf8");
  if (heading === undefined) return text;
  const start = [...text.matchAll(/^(#+) (.*)$/gm)].find(([, , title]) => title === heading);
  if (start === undefined) throw new Error(`${page} has no section "${heading}"`);
  const rest = text.slice(start.index + start[0].length);
  return rest.split(new RegExp(`^#{1,${start[1]?.length}} `, "m"))[0] ?? "";
}

/** Returns the code blocks in one language, with any list indentation removed. */
export function blocksOf(text: string, language: string): readonly string[] {
  const blocks = [...text.matchAll(/^( *)```(\w+)\n(.*?)^\1```$/gms)];
  return blocks
    .filter((block) => block[2] === language)
    .map(([, indent = "", , body = ""]) => body.replaceAll(new RegExp(`^${indent}`, "gm"), ""));
}

/** The commands of all `console` blocks of a text, in order. */
export function exchangesOf(text: string): readonly Exchange[] {
  const transcript = blocksOf(text, "console").join("").replaceAll("\\\n", " ");
  const [, ...parts] = transcript.split(/^\$ /m);
  return parts.map((part) => {
    const [command = "", ...output] = part.trimEnd().split("\n");
    return { command, output };
  });
}

/** Returns the expected lines that a command did not print, ignoring column widths. */
export function missingLines({ output }: Exchange, printed: string): readonly string[] {
  const narrow = (text: string): string => text.replaceAll(/ +/g, " ");
  const pattern = (line: string): string => narrow(line).replaceAll(/ ?…(?: …)* ?/g, "…");
  return output.filter((line) => !holdsPrint(narrow(printed), pattern(line)));
}
