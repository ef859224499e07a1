/** Runs test files, and decides what each of their tests has shown (`README.md`). */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { readCosts, recordCosts } from "./costs.mjs";
import { expectedSkips } from "./expected-skips.mjs";
import { jobsOf } from "./jobs.mjs";
import { projectOf, results } from "./projects.mjs";
import { Scheduler } from "./schedule.mjs";
import { mayStartProcesses } from "./tiers.mjs";
import { printOutputs, progressOf } from "./verdict.mjs";
import { isFailure, runVitest } from "./vitest-run.mjs";

/** If more files of a job run out of time, repeating them would take too long. */
const repeatsMax = 10;

/**
 * The time after which a job counts as blocked, even if its duration is not known. The least
 * leaves room for two tests that wait until vitest's limit of 15 minutes.
 */
const limitMinutes = { quick: 30, ci: 30, full: 90, release: 240 };

const secondsMaxOf = ({ tier, seconds }) =>
  Number(process.env.MERIDIAN_TEST_LIMIT_SECONDS) ||
  Math.round(60 * limitMinutes[tier] + 10 * seconds);

/**
 * Runs the files, as many at once as the machine can bear, and prints a line as each ends.
 * @param {string[]} options Further arguments of vitest.
 * @returns {Promise<object[]>} The outcomes (`outcomes.ts`), each with a file. A late test that
 * then passed is "repeated".
 */
export async function runFiles(root, files, options = []) {
  mkdirSync(join(root, results), { recursive: true });
  const run = { root, options, scheduler: new Scheduler(), onFileEnd: progressOf(files) };
  const ended = await Promise.all(jobsOf(files, readCosts()).map((job) => runJob(job, run)));
  return ended.flat();
}

/** Runs a job in its turn, repeats what ran out of time, and records what its files cost. */
async function runJob(job, { root, scheduler, options, onFileEnd }) {
  const runInTurn = (turn, files, suffix) =>
    scheduler.inTurn(turn, () =>
      runVitest(root, files, {
        options,
        name: join(root, results, files[0].replaceAll("/", "_") + suffix),
        secondsMax: secondsMaxOf(job),
        onFileEnd,
      }),
    );
  const first = await runInTurn(job, job.files, "");
  const partial = new Set(first.outcomes.filter(({ kind }) => isPartial(kind)).map(fileOf));
  recordCosts(first.costs.filter(([file]) => !partial.has(file)));
  const repeated = await repeatLate(first.outcomes, (file) =>
    runInTurn({ ...job, isAlone: true }, [file], ".again"),
  );
  const outcomes = [...repeated.map(refuseSkip), ...refuseProcesses(first.costs)];
  printOutputs(root, outcomes.filter(isFailure));
  // An error that vitest cannot place fails every project that has a file in the job.
  const suspects = [...Map.groupBy(job.files, projectOf).values()].map(([file]) => file);
  return outcomes.flatMap((outcome) =>
    outcome.file === "" ? suspects.map((file) => ({ ...outcome, file })) : [outcome],
  );
}

/** Whether an outcome means that its file has done less than its usual work. */
const isPartial = (kind) => kind !== "passed" && kind !== "skipped";

const fileOf = ({ file }) => file;

/**
 * Runs once more, alone, each file in which something ran out of time and nothing was wrong. The
 * second run's outcomes replace those of the first, so a wrong answer in either run fails.
 */
async function repeatLate(outcomes, runAgain) {
  const filesWith = (kind) => new Set(outcomes.filter((one) => one.kind === kind).map(fileOf));
  const wrong = filesWith("wrong");
  const files = [...filesWith("late")].filter((file) => file !== "" && !wrong.has(file));
  if (files.length > repeatsMax) return outcomes;
  const final = outcomes.filter(({ file }) => !files.includes(file));
  for (const file of files) {
    const { outcomes: again } = await runAgain(file);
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

/** Fails each file that has started a process though its tier needs only Node. */
function refuseProcesses(costs) {
  return costs
    .filter(([file, { processes }]) => processes > 0 && !mayStartProcesses(file))
    .map(([file]) => {
      const reason = "starts processes, so it is not quick: end its name with .ci.test.ts";
      return { file, test: "", kind: "wrong", reason };
    });
}
