import { parseArgs } from "node:util";
import { countBaseline } from "../baseline/baseline.ts";
import { baselineOf } from "../baseline/record.ts";
import { type Calls, count, grown } from "./cost.ts";

const usage = `Counts what a lone operation takes, and compares with the baseline.

  npm run benchmark:lone -- [--baseline] [--functions]

  --baseline    prints the counts of the baseline instead
  --functions   prints the calls by file and function too
`;

const flag = { type: "boolean" } as const;
const { values } = parseArgs({ options: { baseline: flag, functions: flag, help: flag } });

/** One line for each file, the busiest first. */
function linesOf(each: readonly Calls[]): readonly string[] {
  const files = [...new Set(each.map(([file]) => file))].map((file) => {
    const own = each.filter(([place]) => place === file);
    const names = own.map(([, name, calls]) => `${name || "λ"}${calls === 1 ? "" : `×${calls}`}`);
    const sum = Math.round(own.reduce((all, [, , calls]) => all + calls, 0));
    return { sum, line: `  ${sum} ${file}: ${names.join(", ")}` };
  });
  return files.toSorted((a, b) => b.sum - a.sum).map(({ line }) => line);
}

if (values.help === true) process.stdout.write(usage);
else {
  const counted = await (values.baseline === true ? countBaseline("lone", count) : count());
  for (const [name, { calls, functions, bytes, each }] of Object.entries(counted)) {
    const head = `${name}: ${calls} calls, ${functions} functions, ${bytes} bytes`;
    const lines = values.functions === true ? linesOf(each) : [];
    process.stdout.write(`${[head, ...lines].join("\n")}\n`);
  }
  const lines = grown(await baselineOf("lone"), counted);
  for (const line of lines) process.stderr.write(`${line}\n`);
  process.exitCode = lines.length === 0 ? 0 : 1;
}
