import type { Problem } from "./problem.ts";

/** Common YAML mistakes, each with advice on how to fix it. */
const habits: readonly (readonly [form: RegExp, message: string])[] = [
  [/(?<=^\s*)```/, "the fence (```) of a code block is no part of the file: delete the line"],
  [/(?<=^\s*)\/\//, "a comment begins with #, not with //"],
  [/(?<=^ *)\t/, "a tab in the indentation, which YAML does not take: use spaces"],
  [/(?<=^\s*)[–—•]\s/, "an item of a list begins with a hyphen (-), not with this letter"],
  [
    /[\u00a0\u2007\u202f\u3000]/,
    "a no-break space, as in text that is copied from a web page: type a plain one",
  ],
  [/[“”„]/, 'a quotation mark of a word processor: type a plain one (")'],
  [/：/, "a colon of another script: type a plain one, and a space"],
  [/(?<=:\s+)[[{][^\]}]*[\]}][^\s,}\]#]/, "a value that begins with { or [ needs quotes around it"],
  [
    /(?<=^\s*(?:- )?[\w-]+:\s+[^"'[{#|>\s][^#]*):\s/,
    "a text with a colon and a space needs quotes around it",
  ],
  [
    /(?<=^\s*(?:- )?[\w-]+)[:=](?![\s/]|$)/,
    "between a key and its value belong a colon and a space",
  ],
];

/**
 * Looks for a common mistake near a YAML parse error. `line` starts at 1. The adjacent lines are
 * checked too, because the cause may be there.
 */
export function syntaxAdvice(
  lines: readonly string[],
  line: number,
): Pick<Problem, "line" | "column" | "message"> | undefined {
  for (const near of [line, line - 1, line + 1]) {
    const text = lines[near - 1] ?? "";
    for (const [form, message] of habits) {
      const column = text.search(form) + 1;
      if (column > 0) return { line: near, column, message };
    }
  }
  return undefined;
}
