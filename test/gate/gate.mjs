import { spawn } from "node:child_process";
import {
  createWriteStream,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { constants } from "node:os";
import { join, relative, resolve } from "node:path";
import { expectedSkips } from "./expected-skips.mjs";

const vitest = resolve(import.meta.dirname, "../../node_modules/vitest/vitest.mjs");

/** If more files than this run out of time, repeating them would take too long. */
const repeatsMax = 10;

/**
 * Runs vitest with `args`, repeats what ran out of time, prints a summary, and ends the process:
 * with 0 only if nothing failed. The last line is `vitest: N passed, N failed, N skipped`.
 * @param {{ root: string, config: string, suite: string }} run `config` is relative to `root`, and
 * `suite` names the files in `.test-results`.
 */
export async function runGate(run, args) {
  const results = join(run.root, ".test-results");
  mkdirSync(results, { recursive: true });
  const first = await runVitest(run, args, join(results, run.suite), process.stdout);
  const outcomes = (await repeatLate(run, first, results)).map(refuseSkip);
  const of = (...kinds) => outcomes.filter(({ kind }) => kinds.includes(kind));
  const [passed, failed, skipped] = [
    of("passed", "repeated"),
    of("wrong", "late"),
    of("skipped", "unrun"),
  ];
  const summary = [
    ...of("skipped").map((outcome) => `skipped: ${nameOf(outcome)}\n  ${outcome.reason}\n`),
    ...of("repeated").map((outcome) => `repeated: ${nameOf(outcome)}\n${detailsOf(outcome)}`),
    ...failed.map((outcome) => describeFailed(outcome, run.config)),
  ].join("");
  writeFileSync(join(results, `${run.suite}.summary`), summary);
  const counts = [passed.length, failed.length, skipped.length];
  writeFileSync(join(results, `${run.suite}.counts`), counts.join(" "));
  const closing = `vitest: ${counts[0]} passed, ${counts[1]} failed, ${counts[2]} skipped\n`;
  // Exit now: children that outlive the run hold its pipes, and must not print after this line.
  process.stdout.write(`\n${summary}${closing}`, () => process.exit(failed.length === 0 ? 0 : 1));
}

/**
 * Runs once more, alone, each file in which something ran out of time and nothing was wrong. The
 * second run's outcomes replace those of the first, so a wrong answer in either run fails.
 */
async function repeatLate(run, outcomes, results) {
  const filesWith = (kind) =>
    new Set(outcomes.filter((outcome) => outcome.kind === kind).map(({ file }) => file));
  const wrong = filesWith("wrong");
  const files = [...filesWith("late")].filter((file) => file !== "" && !wrong.has(file));
  if (files.length > repeatsMax) return outcomes;
  const final = outcomes.filter(({ file }) => !files.includes(file));
  for (const [index, file] of files.entries()) {
    process.stdout.write(`\nout of time; once more, alone: ${file}\n`);
    const again = await runVitest(run, [file], join(results, `${run.suite}-again-${index + 1}`));
    const isGreen = again.every(({ kind }) => kind !== "wrong" && kind !== "late");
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

/**
 * Runs vitest to completion, and returns its outcomes (`outcomes.ts`), at least one. Output goes to
 * `name`.log, and to `screen` if given.
 */
async function runVitest({ root, config }, words, name, screen) {
  const [report, log] = [`${name}.json`, `${name}.log`];
  rmSync(report, { force: true });
  const colors = process.stdout.isTTY && screen !== undefined ? { FORCE_COLOR: "1" } : {};
  const child = spawn(process.execPath, [vitest, "run", "--config", config, ...words], {
    cwd: root,
    env: { ...process.env, ...colors, MERIDIAN_TEST_REPORT: report },
    stdio: ["ignore", "pipe", "pipe"],
  });
  const code = await copyOutput(child, log, screen);
  const outcomes = existsSync(report) ? JSON.parse(readFileSync(report, "utf8")) : [];
  const isExplained = outcomes.some(({ kind }) => kind === "wrong" || kind === "late");
  if (outcomes.length === 0 || (code !== 0 && !isExplained)) {
    const reason = code === 0 ? "no tests ran" : `vitest exited with ${code}`;
    outcomes.push({ file: "", test: "", kind: "wrong", reason });
  }
  const logs = [relative(root, log)];
  return outcomes.map((one) => ({ ...one, file: one.file && relative(root, one.file), logs }));
}

/** Copies a child's output until it exits, and returns its status. A signal ends both processes. */
async function copyOutput(child, log, screen) {
  let interrupted = "";
  const forward = (signal) => child.kill((interrupted = signal));
  process.on("SIGINT", forward).on("SIGTERM", forward);
  const file = createWriteStream(log);
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (chunk) => {
      file.write(chunk);
      screen?.write(chunk);
    });
  }
  const code = await new Promise((done) => {
    child.once("error", () => done(1));
    // Do not wait for `close`: a process that a test leaked would keep the pipes open.
    child.once("exit", (status) => setImmediate(done, status ?? 1));
  });
  process.off("SIGINT", forward).off("SIGTERM", forward);
  child.stdout.destroy();
  child.stderr.destroy();
  await new Promise((done) => file.end(done));
  if (interrupted !== "") process.exit(128 + constants.signals[interrupted]);
  return code;
}

function describeFailed(outcome, config) {
  const { file, test } = outcome;
  const command = `npx vitest run --config ${config} ${file}${test && ` -t ${patternOf(test)}`}`;
  return `failed: ${nameOf(outcome)}\n${detailsOf(outcome)}  again: ${command}\n`;
}

function detailsOf({ reason, logs }) {
  return `  ${reason}\n  output: ${logs.join(", ")}\n`;
}

function nameOf({ file, test }) {
  return [file, test || "an error outside of its tests"].filter((part) => part !== "").join(": ");
}

/** Returns a shell-quoted `-t` pattern for a name. The pattern sees no `>` after a suite's name. */
function patternOf(name) {
  const literal = name.replaceAll(/[\\^$.*+?()[\]{}|]/g, "\\$&").replaceAll("'", ".");
  return `'${literal.replaceAll(" > ", " (> )?")}'`;
}
