/** Prints the progress of a run and its verdict. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { results } from "./projects.mjs";
import { config, isFailure } from "./vitest-run.mjs";

const words = { passed: "ok", late: "late", wrong: "FAILED" };

/** Returns a function that prints a line for each of the files as it ends. */
export function progressOf(files) {
  const ended = new Set();
  return ({ file, kind, seconds }) => {
    ended.add(file);
    const columns = [
      `${ended.size}/${files.length}`.padStart(9),
      words[kind].padEnd(6),
      `${seconds.toFixed(1)} s`.padStart(8),
      file,
    ];
    process.stdout.write(`${columns.join(" ")}\n`);
  };
}

/** Prints what vitest printed in the runs that had these outcomes. */
export function printOutputs(root, outcomes) {
  for (const log of new Set(outcomes.flatMap(({ logs }) => logs ?? []))) {
    process.stdout.write(readFileSync(join(root, log)));
  }
}

/** Lists the skipped, repeated and failed tests, and then counts all. */
export function summaryOf(outcomes) {
  const [passed, failed, skipped] = countsOf(outcomes);
  return `${remarksOn(outcomes)}${passed} passed, ${failed} failed, ${skipped} skipped\n`;
}

/**
 * Prints a summary, and ends the process: with 0 only if nothing failed. The last line is
 * `vitest: N passed, N failed, N skipped`, which also stays in a file for `.ci/run`.
 * @param {string} note Lines that come before the last.
 */
export function conclude(root, outcomes, note = "") {
  const [passed, failed, skipped] = countsOf(outcomes);
  const closing = `vitest: ${passed} passed, ${failed} failed, ${skipped} skipped\n`;
  writeFileSync(join(root, results, "verdict"), closing);
  // Exit now: children that outlive the run hold its pipes, and must not print after this line.
  const text = `\n${remarksOn(outcomes)}${note}${closing}`;
  process.stdout.write(text, () => process.exit(failed === 0 ? 0 : 1));
}

const ofKinds = (outcomes, ...kinds) => outcomes.filter(({ kind }) => kinds.includes(kind));

function countsOf(outcomes) {
  return [
    ofKinds(outcomes, "passed", "repeated").length,
    outcomes.filter(isFailure).length,
    ofKinds(outcomes, "skipped", "unrun").length,
  ];
}

function remarksOn(outcomes) {
  return [
    ...ofKinds(outcomes, "skipped").map((one) => `skipped: ${nameOf(one)}\n  ${one.reason}\n`),
    ...ofKinds(outcomes, "repeated").map((one) => `repeated: ${nameOf(one)}\n${detailsOf(one)}`),
    ...new Set(outcomes.filter(isFailure).map(describeFailed)),
  ].join("");
}

function describeFailed(outcome) {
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

/** Returns a shell-quoted `-t` pattern for a name. */
function patternOf(name) {
  const literal = name.replaceAll(/[\\^$.*+?()[\]{}|]/g, "\\$&").replaceAll("'", ".");
  return `'${literal}'`;
}
