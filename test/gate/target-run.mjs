/**
 * Runs one target, and decides what each of its tests has shown (`README.md`).
 * @typedef {object} Result
 * @property {string} label The target's.
 * @property {number} seconds How long it ran, without waiting for its turns.
 * @property {object[]} outcomes See `outcomes.ts`. A late test that then passed is "repeated".
 * @property {[string, object][]} costs The cost (`costs.mjs`) of each file whose tests all passed.
 * @property {[string, string[]][]} reads The paths that each file has read.
 */
import { join } from "node:path";
import { expectedSkips } from "./expected-skips.mjs";
import { stemOf } from "./targets.mjs";
import { mayStartProcesses } from "./tiers.mjs";
import { isFailure, runVitest } from "./vitest-run.mjs";

/** If more files of a target run out of time, repeating them would take too long. */
const repeatsMax = 10;

/**
 * Returns the time after which a target counts as blocked. It leaves room for a slow machine, and
 * for two tests that wait until vitest's limit of 15 minutes.
 */
const secondsMaxOf = ({ seconds }) =>
  Number(process.env.MERIDIAN_TEST_LIMIT_SECONDS) || Math.round(1_800 + 10 * seconds);

/**
 * Runs the target's files in its turn, and repeats what ran out of time.
 * @param {{ root: string, scheduler: object, options?: string[] }} run `options` go to vitest.
 * @returns {Promise<Result>}
 */
export async function runTarget(target, { root, scheduler, options = [] }) {
  let seconds = 0;
  const runInTurn = (turn, files, suffix) =>
    scheduler.inTurn(turn, async () => {
      const startedMs = performance.now();
      const ended = await runVitest(root, files, {
        options,
        name: join(root, stemOf(target) + suffix),
        label: target.label,
        secondsMax: secondsMaxOf(target),
      });
      seconds += (performance.now() - startedMs) / 1000;
      return ended;
    });
  const first = await runInTurn(target, target.files, "");
  const repeated = await repeatLate(first.outcomes, (file) =>
    runInTurn({ ...target, isAlone: true }, [file], `.again-${target.files.indexOf(file)}`),
  );
  const partial = new Set(first.outcomes.filter(({ kind }) => kind !== "passed").map(fileOf));
  return {
    label: target.label,
    seconds,
    outcomes: [...repeated.map(refuseSkip), ...refuseProcesses(first.costs)],
    costs: first.costs.filter(([file]) => !partial.has(file)),
    reads: first.reads,
  };
}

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
