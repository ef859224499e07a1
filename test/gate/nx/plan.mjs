/**
 * The plan of a run: each target with its inputs, and the hash of their contents. The gate lists
 * the checkout once, so Nx and every target work from the same files, whatever changes later.
 *
 * Nx does not hash the files itself. It would take their names for patterns, and leave out those
 * that git ignores.
 */
import { createHash } from "node:crypto";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readCosts } from "../costs.mjs";
import { Inputs } from "../inputs.mjs";
import { targetsOf } from "../targets.mjs";

/** Writes the plan for the checkout's `files` to `path`. */
export function writePlan(path, root, files) {
  const inputs = new Inputs(root, files);
  const numbers = new Map(files.map((file, number) => [file, number]));
  const lines = files.map((file) => `${file}\0${contentsHashOf(join(root, file))}\0`);
  const targets = targetsOf(files, readCosts()).map((target) => {
    const paths = Object.values(inputs.of(target.files)).flat();
    const own = [...new Set(paths.map((file) => numbers.get(file)))].toSorted((a, b) => a - b);
    return { ...target, inputs: own, hash: hashOf(own.map((number) => lines[number]).join("")) };
  });
  writeFileSync(path, JSON.stringify({ files, targets }));
}

/** Reads a plan. A target's `inputs` are indexes into `files`. */
export const readPlan = (path) => JSON.parse(readFileSync(path, "utf8"));

/** A link may lead nowhere or to a folder, and a socket has no contents. */
function contentsHashOf(path) {
  const stat = statSync(path, { throwIfNoEntry: false });
  if (stat?.isFile() !== true) return "no file";
  return `${hashOf(readFileSync(path))} ${(stat.mode & 0o100) === 0 ? "data" : "program"}`;
}

const hashOf = (contents) => createHash("sha256").update(contents).digest("hex");
