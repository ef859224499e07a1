/** `npm test` and the other tiers: selects test files, and runs them through the gate. */
import { availableParallelism } from "node:os";
import { resolve } from "node:path";
import { readArguments, refuse } from "./gate/arguments.mjs";
import { readCosts, recordCosts } from "./gate/costs.mjs";
import { runGate } from "./gate/gate.mjs";
import { jobsOf } from "./gate/jobs.mjs";
import { testFiles, tiers } from "./gate/tiers.mjs";

const usage = `usage: npm test -- [OPTION ...] [WORD ...]

Runs the quick tier, or the files of any tier that have a WORD in their path.

  --quick --daily --system --programs   run these tiers, or look only in them
  -t PATTERN       run only the tests whose names match
  --list           print the files, and run nothing
  --record         store what the files cost in test/gate/costs.tsv
  --resume FOLDER  keep the outcomes in FOLDER, and run only files without one`;

const switches = [...Object.keys(tiers), "list", "record"];
const { values, positionals: words } = readArguments(usage, {
  ...Object.fromEntries(switches.map((name) => [name, { type: "boolean" }])),
  testNamePattern: { type: "string", short: "t" },
  resume: { type: "string" },
});

const root = resolve(import.meta.dirname, "..");
const [all, costs] = [testFiles(root), readCosts()];
const named = Object.keys(tiers).filter((tier) => values[tier]);
if (named.length === 0 && words.length === 0) named.push("quick");
const files = all
  .filter((file) => named.length === 0 || named.some((tier) => tiers[tier](file, costs.get(file))))
  .filter((file) => words.length === 0 || words.some((word) => file.includes(word)));
for (const word of words.filter((one) => !files.some((file) => file.includes(one)))) {
  refuse(`no test file of ${named.join(" or ") || "any tier"} has "${word}" in its path`, usage);
}

/** Records the costs, or else fails each new file that does not belong in the quick tier. */
function review(measured) {
  if (values.record) {
    recordCosts(all, measured);
    return [];
  }
  return [...measured]
    .filter(([file, { processes }]) => processes > 0 && !costs.has(file) && tiers.quick(file))
    .map(([file]) => {
      const reason = `starts processes, and has no recorded cost: npm test -- --record ${file}`;
      return { file, test: "", kind: "wrong", reason };
    });
}

if (values.list) {
  process.stdout.write(`${files.join("\n")}\n`);
} else {
  await runGate({
    root,
    config: "test/vitest.config.ts",
    options: values.testNamePattern === undefined ? [] : ["-t", values.testNamePattern],
    results: values.resume ?? `.test-results/${named.join("-") || "chosen"}`,
    resumes: values.resume !== undefined,
    files,
    jobsOf: (left) => jobsOf(left, costs, availableParallelism()),
    review,
  });
}
