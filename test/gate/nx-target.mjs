/**
 * The command of an Nx target: `node test/gate/nx-target.mjs FOLDER NAME`. Nx remembers the target
 * if this exits with 0.
 */
import { statSync, writeFileSync } from "node:fs";
import { refuse } from "./arguments.mjs";
import { readCosts } from "./costs.mjs";
import { filesOf } from "./files.mjs";
import { Inputs } from "./inputs.mjs";
import { runTarget } from "./target-run.mjs";
import { stemOf, targetsOf } from "./targets.mjs";
import { joinGate } from "./turns.mjs";
import { isFailure } from "./vitest-run.mjs";

const [folder, name] = process.argv.slice(2);
const { GATE_SOCKET: socket, GATE_STARTED_MS: startedMs } = process.env;
if (socket === undefined) refuse("only the gate runs this target", "usage: npm test -- --help");
// Tests start the command, and gates of their own. Neither may see what Nx has set.
for (const key of Object.keys(process.env)) {
  if (/^(NX_|GATE_|FORCE_COLOR$)/.test(key)) delete process.env[key];
}

const root = process.cwd();
const all = filesOf(root);
const target = targetsOf(all, readCosts()).find(
  (one) => one.folder === folder && one.name === name,
);
const inputs = new Set(Object.values(new Inputs(root, all).of(target.files)).flat());
const gate = await joinGate(socket);
const { reads, ...result } = await runTarget(target, { root, scheduler: gate });

for (const [file, paths] of reads) {
  for (const path of paths.filter((one) => all.includes(one) && !inputs.has(one))) {
    const reason = `reads ${path}, which is not among its inputs: write its path as one string`;
    result.outcomes.push({ file, test: "", kind: "wrong", reason });
  }
}
// Nx hashed the inputs when the gate started. The result may be that of a later version.
const changed = [...inputs].find((path) => {
  return (statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? Infinity) > Number(startedMs);
});
const isRemembered = changed === undefined && !result.outcomes.some(isFailure);
if (isRemembered) writeFileSync(`${stemOf(target)}.json`, JSON.stringify(result));
await gate.report({ ...result, changed });
process.exit(isRemembered ? 0 : 1);
