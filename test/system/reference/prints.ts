/** What the examples of a page say that they print. */

/** Returns the expected output: the comments after `console.log(…);`. `…` matches anything. */
export function expectedPrints(program: string): readonly string[] {
  const lines = program.split("\n").filter((line) => line.includes("console.log("));
  return lines.flatMap((line) => /; \/\/ (.*)$/.exec(line)?.[1] ?? []);
}

/** Whether a text contains the expected output. `…` matches anything within a line. */
export function holdsPrint(text: string, prints: string): boolean {
  const pattern = prints.split("…").map((part) => part.replaceAll(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
  return new RegExp(pattern.join(".*")).test(text);
}
