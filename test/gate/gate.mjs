/** Runs test files, and decides whether the run is green (`README.md`). */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join, resolve } from "node:path";
import { expectedSkips } from "./expected-skips.mjs";
import { runJobs } from "./schedule.mjs";
import { isFailure, runVitest } from "./vitest-run.mjs";

/** If more files than this run out of time, repeating them would take too long. */
const repeatsMax = 10;

/**
 * Runs the files, repeats what ran out of time, prints a summary, and ends the process: with 0 only
 * if nothing failed. The last line is `vitest: N passed, N failed, N skipped`.
 * @param {object} run
 * @param {string} run.root The folder that `config`, `results` and `files` are relative to.
 * @param {string} run.config The configuration of vitest.
 * @param {string[]} [run.options] Further arguments of vitest.
 * @param {string} run.results The folder for the output and the outcomes of each job.
 * @param {boolean} [run.resumes] Whether the outcomes in `results` stand, failures included.
 * @param {string[]} run.files
 * @param {(files: string[]) => object[]} run.jobsOf Divides files into jobs (`jobs.mjs`).
 * @param {(costs: Map<string, object>) => object[]} [run.review] Takes the costs of the files that
 * passed, and returns further outcomes.
 */
export async function runGate(run) {
  const ended = await runFiles(run);
  const first = ended.flatMap(({ outcomes }) => outcomes);
  const partial = new Set(first.filter(({ kind }) => kind !== "passed").map(({ file }) => file));
  const costs = ended.flatMap((job) => job.costs).filter(([file]) => !partial.has(file));
  const reviewed = run.review?.(new Map(costs)) ?? [];
  const outcomes = [...(await repeatLate(run, first)).map(refuseSkip), ...reviewed];
  const of = (...kinds) => outcomes.filter(({ kind }) => kinds.includes(kind));
  const [passed, failed, skipped] = [
    of("passed", "repeated"),
    of("wrong", "late"),
    of("skipped", "unrun"),
  ];
  const summary = [
    ...of("skipped").map((outcome) => `skipped: ${nameOf(outcome)}\n  ${outcome.reason}\n`),
    ...of("repeated").map((outcome) => `repeated: ${nameOf(outcome)}\n${detailsOf(outcome)}`),
    ...new Set(failed.map((outcome) => describeFailed(outcome, run.config))),
  ].join("");
  writeFileSync(resolve(run.root, run.results, "summary"), summary);
  const counts = [passed.length, failed.length, skipped.length];
  writeFileSync(resolve(run.root, run.results, "counts"), counts.join(" "));
  const closing = `vitest: ${counts[0]} passed, ${counts[1]} failed, ${counts[2]} skipped\n`;
  // Exit now: children that outlive the run hold its pipes, and must not print after this line.
  process.stdout.write(`\n${summary}${closing}`, () => process.exit(failed.length === 0 ? 0 : 1));
}

/** Runs the files that have no outcome yet, and returns the results of all jobs. */
async function runFiles(run) {
  const folder = resolve(run.root, run.results);
  if (!run.resumes) rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const ended = readdirSync(folder)
    .filter((name) => name.endsWith(".json") && !name.endsWith(".again.json"))
    .map((name) => readResult(join(folder, name)));
  const done = new Set(ended.flatMap(({ outcomes }) => outcomes.map(({ file }) => file)));
  const left = run.files.filter((file) => !done.has(file));
  let count = run.files.length - left.length;
  process.stdout.write(`test files: ${left.length} to run${count ? `, ${count} done` : ""}\n`);
  await runJobs(run.jobsOf(left), async (job) => {
    const [[first, ...others], startedMs] = [job.files, performance.now()];
    const result = await runJob(run, job, nameFor(run, first));
    ended.push(result);
    count += job.files.length;
    const columns = [
      `${count}/${run.files.length}`.padStart(7),
      result.outcomes.some(isFailure) ? "FAILED" : "ok    ",
      `${Math.round((performance.now() - startedMs) / 1000)} s`.padStart(6),
      others.length === 0 ? first : `${first} and ${others.length} more`,
    ];
    process.stdout.write(`${columns.join(" ")}\n`);
  });
  return ended;
}

/**
 * Runs a job, and keeps its result as `name`.json. A job with several workers shows its progress.
 * Other jobs run side by side, so each shows its output at its end, and only after a failure.
 */
async function runJob(run, job, name) {
  const screen = job.workers > 1 ? process.stdout : undefined;
  const result = await runVitest(run, job, name, screen);
  writeFileSync(`${name}.part`, JSON.stringify(result));
  renameSync(`${name}.part`, `${name}.json`);
  if (!screen && result.outcomes.some(isFailure)) process.stdout.write(readFileSync(`${name}.log`));
  return result;
}

const nameFor = ({ root, results }, file) => resolve(root, results, file.replaceAll("/", "_"));
const readResult = (path) => JSON.parse(readFileSync(path, "utf8"));

/**
 * Runs once more, alone, each file in which something ran out of time and nothing was wrong. The
 * second run's outcomes replace those of the first, so a wrong answer in either run fails.
 */
async function repeatLate(run, outcomes) {
  const filesWith = (kind) =>
    new Set(outcomes.filter((outcome) => outcome.kind === kind).map(({ file }) => file));
  const wrong = filesWith("wrong");
  const files = [...filesWith("late")].filter((file) => file !== "" && !wrong.has(file));
  if (files.length > repeatsMax) return outcomes;
  const final = outcomes.filter(({ file }) => !files.includes(file));
  for (const file of files) {
    process.stdout.write(`\nout of time; once more, alone: ${file}\n`);
    const name = `${nameFor(run, file)}.again`;
    const { outcomes: again } = existsSync(`${name}.json`)
      ? readResult(`${name}.json`)
      : await runJob(run, { files: [file], workers: 1 }, name);
    const isGreen = !again.some(isFailure);
    const late = outcomes.filter((outcome) => outcome.file === file && outcome.kind === "late");
    // A test that skips the second time has not made up for the first.
    const repeated = late.map((outcome) => {
      const second = again.find(({ test }) => test === outcome.test);
      const hasPassed = outcome.test === "" ? isGreen : second?.kind === "passed";
      const logs = [...outcome.logs, ...again[0].logs];
      return { ...(second?.kind === "wrong" ? second : outcome), logs, ...(hasPassed && repeat) };
    });
    final.push(...repeated, ...again.filter(({ test }) => !late.some((one) => one.test === test)));
  }
  return final;
}

const repeat = { kind: "repeated" };

/** Under `CI=true`, turns a skip that is not expected into a failure. */
function refuseSkip(outcome) {
  if (outcome.kind !== "skipped" || process.env.CI !== "true") return outcome;
  if (expectedSkips.some((pattern) => pattern.test(outcome.reason))) return outcome;
  return { ...outcome, kind: "wrong", reason: `may not skip under CI=true: ${outcome.reason}` };
}

function describeFailed(outcome, config) {
  const { file, test } = outcome;
  const command = `npx vitest run --config ${config} ${file}${test && ` -t ${patternOf(test)}`}`;
  return `failed: ${nameOf(outcome)}\n${detailsOf(outcome)}  again: ${command}\n`;
}

function detailsOf({ reason, logs }) {
  return `  ${reason}\n${logs === undefined ? "" : `  output: ${logs.join(", ")}\n`}`;
}

function nameOf({ file, test }) {
  return [file, test || "an error outside of its tests"].filter((part) => part !== "").join(": ");
}

/** Returns a shell-quoted `-t` pattern for a name. The pattern sees no `>` after a suite's name. */
function patternOf(name) {
  const literal = name.replaceAll(/[\\^$.*+?()[\]{}|]/g, "\\$&").replaceAll("'", ".");
  return `'${literal.replaceAll(" > ", " (> )?")}'`;
}
