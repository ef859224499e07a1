/**
 * Replaces the files of a build while programs run from them. A write into a native addon crashes
 * each node that has it mapped, and a node that starts meanwhile would read half of the bundle.
 */
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** Gives a path new contents in one step. A process that has the old file open keeps that one. */
export function replaceFile(path, contents) {
  const part = `${path}.${process.pid}.part`;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(part, contents);
  renameSync(part, path);
}

/** Copies each file below the folder `from` to the folder `to`, as `replaceFile` does. */
export function replaceFolder(from, to) {
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const [source, copy] = [join(from, entry.name), join(to, entry.name)];
    if (entry.isDirectory()) replaceFolder(source, copy);
    else replaceFile(copy, readFileSync(source));
  }
}
