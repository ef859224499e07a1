/** Prints the progress of a run and its verdict. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { results } from "./targets.mjs";
import { config, isFailure } from "./vitest-run.mjs";

/** Returns a function that prints a line for a target's result, and its output after a failure. */
export function progressOf(root, targets) {
  process.stdout.write(`targets: ${targets.length}; those that are remembered print no line\n`);
  let count = 0;
  return ({ label, seconds, outcomes }) => {
    const failed = outcomes.filter(isFailure);
    for (const log of new Set(failed.flatMap(({ logs }) => logs ?? []))) {
      process.stdout.write(readFileSync(join(root, log)));
    }
    const columns = [
      String((count += 1)).padStart(3),
      failed.length > 0 ? "FAILED" : "ok    ",
      `${Math.round(seconds)} s`.padStart(6),
      label,
    ];
    process.stdout.write(`${columns.join(" ")}\n`);
  };
}

/**
 * Prints a summary of the targets' results, and ends the process: with 0 only if nothing failed.
 * The last line is `vitest: N passed, N failed, N skipped`.
 */
export function conclude(root, ended) {
  const outcomes = ended.flatMap((result) => result.outcomes);
  const of = (...kinds) => outcomes.filter(({ kind }) => kinds.includes(kind));
  const failed = outcomes.filter(isFailure);
  const remembered = ended.filter(({ isRemembered }) => isRemembered).length;
  const changed = new Set(ended.flatMap((result) => result.changed ?? []));
  const summary = [
    ...of("skipped").map((outcome) => `skipped: ${nameOf(outcome)}\n  ${outcome.reason}\n`),
    ...of("repeated").map((outcome) => `repeated: ${nameOf(outcome)}\n${detailsOf(outcome)}`),
    ...new Set(failed.map(describeFailed)),
    ...[...changed].map((path) => `not remembered: ${path} changed during the run\n`),
    `targets: ${ended.length - remembered} run, ${remembered} remembered\n`,
  ].join("");
  const counts = [of("passed", "repeated"), failed, of("skipped", "unrun")].map(
    (all) => all.length,
  );
  writeFileSync(join(root, results, "summary"), summary);
  writeFileSync(join(root, results, "counts"), counts.join(" "));
  const closing = `vitest: ${counts[0]} passed, ${counts[1]} failed, ${counts[2]} skipped\n`;
  // Exit now: children that outlive the run hold its pipes, and must not print after this line.
  process.stdout.write(`\n${summary}${closing}`, () => process.exit(failed.length === 0 ? 0 : 1));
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

/** Returns a shell-quoted `-t` pattern for a name. The pattern sees no `>` after a suite's name. */
function patternOf(name) {
  const literal = name.replaceAll(/[\\^$.*+?()[\]{}|]/g, "\\$&").replaceAll("'", ".");
  return `'${literal.replaceAll(" > ", " (> )?")}'`;
}
