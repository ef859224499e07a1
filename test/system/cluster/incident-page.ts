import { readFileSync } from "node:fs";
import { join } from "node:path";

import { until } from "../support/condition.ts";
import { type Ended, root } from "../support/program.ts";
import { holdsPrint } from "../support/reference-pages.ts";

const page = join(root, "docs/operating/when-things-go-wrong.md");

/** Runs `meridian` with these arguments. */
type Run = (args: readonly string[]) => Promise<Ended>;

/**
 * Types the commands of one `console` block of "When things go wrong"; `block` counts from 0 within
 * the section. Each `$ meridian …` is repeated until it prints the lines below it, in which `…`
 * stands for anything. A command without such lines must exit with 0. Returns how the last ended.
 */
export async function typeBlock(section: string, block: number, run: Run): Promise<Ended> {
  const sections = readFileSync(page, "utf8").split(/^## /m);
  const text = sections.find((each) => each.startsWith(`${section}\n`)) ?? "";
  const body = [...text.matchAll(/^```console\n([\s\S]*?)^```$/gm)][block]?.[1] ?? "";
  let last: Ended | undefined;
  for (const command of body.split(/^\$ meridian /m).slice(1)) {
    const [line = "", ...prints] = command.trimEnd().split("\n");
    last = await until(`meridian ${line} does what "${section}" says`, 30_000, async () => {
      const ended = await run(line.split(" "));
      const output = ended.stderr + ended.stdout;
      const holds = prints.every((each) => holdsPrint(output, each));
      if (holds && (prints.length > 0 || ended.code === 0)) return ended;
      throw new Error(`exit code ${ended.code}:\n${output}`);
    });
  }
  if (last === undefined) throw new Error(`"${section}" has no commands in block ${block}`);
  return last;
}
