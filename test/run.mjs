/** `npm test` and the other tiers: selects test files, and runs them through the gate. */
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { readArguments, refuse } from "./gate/arguments.mjs";
import { filesOf } from "./gate/files.mjs";
import { runFiles } from "./gate/jobs-run.mjs";
import { nx, nxVariables, projectOf, resultOf, results, targetOfTier } from "./gate/projects.mjs";
import { spawnTethered } from "./gate/tether.mjs";
import { tierOf, tiers } from "./gate/tiers.mjs";
import { conclude } from "./gate/verdict.mjs";
import { isFailure } from "./gate/vitest-run.mjs";

const usage = `usage: npm test -- [OPTION ...] [WORD ...]

Runs the quick tier, except what has passed with the same inputs. With a WORD,
runs the files of any tier that have it in their path, and remembers nothing.

  --quick --ci --full --release   run these tiers, or look only in them
  --fresh      neither use nor store remembered results
  -t PATTERN   run only the tests whose names match
  --list       print the files, and run nothing`;

const switches = [...tiers, "fresh", "list"];
const { values, positionals: words } = readArguments(usage, {
  ...Object.fromEntries(switches.map((name) => [name, { type: "boolean" }])),
  testNamePattern: { type: "string", short: "t" },
});

const root = resolve(import.meta.dirname, "..");
const all = filesOf(root).filter((file) => tiers.includes(tierOf(file)));
const named = tiers.filter((tier) => values[tier]);
if (named.length === 0 && words.length === 0) named.push("quick");
const files = all
  .filter((file) => named.length === 0 || named.includes(tierOf(file)))
  .filter((file) => words.length === 0 || words.some((word) => file.includes(word)));
for (const word of words.filter((one) => !files.some((file) => file.includes(one)))) {
  refuse(`no test file of ${named.join(" or ") || "any tier"} has "${word}" in its path`, usage);
}

if (values.list) process.stdout.write(`${files.join("\n")}\n`);
else if (words.length === 0 && values.testNamePattern === undefined) await runTiers();
else await runSelection();

/** Runs parts of projects. Nx knows only whole ones. */
async function runSelection() {
  const options = values.testNamePattern === undefined ? [] : ["-t", values.testNamePattern];
  const outcomes = await runFiles(root, files, options);
  if (outcomes.every(({ kind }) => kind === "unrun"))
    refuse("no test matches the selection", usage);
  conclude(root, outcomes);
}

/** Has Nx run the tiers' targets, and sums up the outcomes that they leave, cached or not. */
async function runTiers() {
  mkdirSync(join(root, results), { recursive: true });
  const tasks = Map.groupBy(files, (file) => join(root, resultOf(projectOf(file), tierOf(file))));
  for (const path of tasks.keys()) rmSync(path, { force: true });
  const status = await runNx();
  const failureOf = (file, what) => {
    return { file, test: "", kind: "wrong", reason: `${what}; Nx exited with ${status}` };
  };
  const ended = [...tasks].map(([path, own]) => {
    const { startedMs, outcomes = [] } = existsSync(path) ? JSON.parse(readFileSync(path)) : {};
    // Nx does not see a file that git ignores, so a cached result may lack it.
    const seen = new Set(outcomes.map(({ file }) => file));
    const lacking = own.filter((file) => !seen.has(file));
    return {
      isRemembered: startedMs < performance.timeOrigin,
      outcomes: [...outcomes, ...lacking.map((file) => failureOf(file, "it has no result"))],
    };
  });
  const outcomes = ended.flatMap((task) => task.outcomes);
  if (status !== 0 && !outcomes.some(isFailure)) outcomes.push(failureOf("", "no test failed"));
  const remembered = ended.filter(({ isRemembered }) => isRemembered).length;
  conclude(root, outcomes, `targets: ${ended.length - remembered} run, ${remembered} remembered\n`);
}

async function runNx() {
  const targets = named.map((tier) => targetOfTier.get(tier));
  // `start.mjs` has built everything. Tasks that wait for no build all get into one batch.
  const options = ["--excludeTaskDependencies", "--batch", "--outputStyle=stream"];
  if (values.fresh) options.push("--skipNxCache");
  const { child } = spawnTethered([nx, "run-many", `--targets=${targets.join()}`, ...options], {
    cwd: root,
    env: { ...process.env, ...nxVariables },
    stdio: ["ignore", "inherit", "inherit"],
  });
  const [code, signal] = await once(child, "exit");
  return code ?? signal;
}
