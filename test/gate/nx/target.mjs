/**
 * The command of an Nx target: `node test/gate/nx/target.mjs FOLDER NAME`. Nx remembers the target
 * if this exits with 0.
 */
import { statSync, writeFileSync } from "node:fs";
import { refuse } from "../arguments.mjs";
import { runTarget } from "../target-run.mjs";
import { stemOf } from "../targets.mjs";
import { isFailure } from "../vitest-run.mjs";
import { readPlan } from "./plan.mjs";
import { joinGate } from "./turns.mjs";

const [folder, name] = process.argv.slice(2);
const { GATE_SOCKET: socket, GATE_PLAN: planFile, GATE_STARTED_MS: startedMs } = process.env;
const { NX_TASK_HASH: entry } = process.env;
if (socket === undefined) refuse("only the gate runs this target", "usage: npm test -- --help");
// Tests start the command, and gates of their own. Neither may see what Nx has set.
for (const key of Object.keys(process.env)) {
  if (/^(NX_|GATE_|FORCE_COLOR$)/.test(key)) delete process.env[key];
}

const { files, targets } = readPlan(planFile);
const { inputs: numbers, ...target } = targets.find(
  (one) => one.folder === folder && one.name === name,
);
const inputs = new Set(numbers.map((number) => files[number]));
const gate = await joinGate(socket);
const { reads, ...result } = await runTarget(target, { root: process.cwd(), scheduler: gate });

/** A package's sources stand for what is built from them. */
const isHashed = (path) =>
  inputs.has(path.replace(/^(packages\/[^/]+\/)dist\/.*/, "$1package.json"));

for (const [file, paths] of reads) {
  for (const path of paths.filter((one) => !isHashed(one))) {
    const reason = `reads ${path}, which is not among its inputs: write its path as one string`;
    result.outcomes.push({ file, test: "", kind: "wrong", reason });
  }
}

/** When a file last changed. Each call of `npx meridian` sets the mode of the command anew. */
function changedAtMs(path) {
  const stat = statSync(path, { throwIfNoEntry: false });
  return (path === "packages/cli/bin/meridian.js" ? stat?.mtimeMs : stat?.ctimeMs) ?? Infinity;
}

// The inputs were built and hashed when the gate started. The result may be of a later version.
const changed = [...inputs].find((path) => changedAtMs(path) > Number(startedMs));
const isRemembered = changed === undefined && !result.outcomes.some(isFailure);
if (isRemembered) writeFileSync(`${stemOf(target)}.json`, JSON.stringify(result));
await gate.report({ ...result, changed, entry });
process.exit(isRemembered ? 0 : 1);
