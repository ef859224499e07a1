/** `npm test` and the other tiers: selects test files, and runs them through the gate. */
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { readArguments, refuse } from "./gate/arguments.mjs";
import { readCosts, recordCosts } from "./gate/costs.mjs";
import { filesOf } from "./gate/files.mjs";
import { runOnNx } from "./gate/nx/run.mjs";
import { Scheduler } from "./gate/schedule.mjs";
import { runTarget } from "./gate/target-run.mjs";
import { results, targetsOf } from "./gate/targets.mjs";
import { tierOf, tiers } from "./gate/tiers.mjs";
import { conclude, progressOf } from "./gate/verdict.mjs";

const usage = `usage: npm test -- [OPTION ...] [WORD ...]

Runs the quick tier, except what has passed with the same inputs. With a WORD,
runs the files of any tier that have it in their path, and remembers nothing.

  --quick --ci --full --release   run these tiers, or look only in them
  --fresh      use no remembered result
  -t PATTERN   run only the tests whose names match
  --list       print the files, and run nothing
  --record     store what the files cost in test/gate/costs.tsv`;

const switches = [...tiers, "fresh", "list", "record"];
const { values, positionals: words } = readArguments(usage, {
  ...Object.fromEntries(switches.map((name) => [name, { type: "boolean" }])),
  testNamePattern: { type: "string", short: "t" },
});

const root = resolve(import.meta.dirname, "..");
const checkout = filesOf(root);
const all = checkout.filter((file) => tiers.includes(tierOf(file)));
const named = tiers.filter((tier) => values[tier]);
if (named.length === 0 && words.length === 0) named.push("quick");
const files = all
  .filter((file) => named.length === 0 || named.includes(tierOf(file)))
  .filter((file) => words.length === 0 || words.some((word) => file.includes(word)));
for (const word of words.filter((one) => !files.some((file) => file.includes(one)))) {
  refuse(`no test file of ${named.join(" or ") || "any tier"} has "${word}" in its path`, usage);
}

/** Runs parts of targets. Nx knows only whole ones. */
function runParts(targets, onResult) {
  const options = values.testNamePattern === undefined ? [] : ["-t", values.testNamePattern];
  const run = { root, scheduler: new Scheduler(), options };
  return Promise.all(
    targets.map(async (target) => {
      const result = await runTarget(target, run);
      onResult(result);
      return result;
    }),
  );
}

if (values.list) {
  process.stdout.write(`${files.join("\n")}\n`);
} else {
  mkdirSync(join(root, results), { recursive: true });
  const targets = targetsOf(files, readCosts());
  const onResult = progressOf(root, targets);
  const ended =
    words.length === 0 && values.testNamePattern === undefined
      ? await runOnNx(targets, { root, files: checkout, isFresh: values.fresh === true, onResult })
      : await runParts(targets, onResult);
  if (ended.every(({ outcomes }) => outcomes.every(({ kind }) => kind === "unrun"))) {
    refuse("no test matches the selection", usage);
  }
  if (values.record) recordCosts(all, new Map(ended.flatMap(({ costs }) => costs)));
  conclude(root, ended);
}
