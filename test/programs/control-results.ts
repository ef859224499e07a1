/** Keeps the results of a foreign suite at its control, which no change to Meridian can alter. */
import { createHash, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";

import { printFigure } from "../system/support/figures.ts";

/** How each test of a suite ended, by its name. */
export type Results = ReadonlyMap<string, string>;

/** A run of a foreign suite against the program that it was written for. */
export interface Control {
  /** The start of the name of the file with the results. */
  readonly name: string;
  /** The versions and the selection of tests on which the results depend. */
  readonly facts: readonly string[];
  /** The files on which the results depend. Only their contents count, so clones share results. */
  readonly files: readonly string[];
  /** Runs the suite. Rejects if the run does not reach its end. */
  run(): Promise<Results>;
  /** Whether the results are fit to keep. A broken harness or a starved machine spoils them. */
  isSound(results: Results): boolean;
}

/** Returns the results that are kept for the control's facts and files, or else runs it. */
export async function controlResults(
  control: Control,
  folder = join(homedir(), ".cache/meridian-programs/control-results"),
): Promise<{ readonly results: Results; readonly isFresh: boolean }> {
  const path = join(folder, `${control.name}-${keyOf(control)}.json`);
  if (existsSync(path)) {
    printFigure("the control's results are read from", path);
    const kept = JSON.parse(readFileSync(path, "utf8")) as [string, string][];
    return { results: new Map(kept), isFresh: false };
  }
  const results = await control.run();
  if (control.isSound(results)) writeAtomically(path, JSON.stringify([...results]));
  return { results, isFresh: true };
}

function keyOf({ facts, files }: Control): string {
  const contents = files.map((file) => digestOf(readFileSync(file)));
  return digestOf(JSON.stringify({ facts, contents }));
}

function digestOf(data: string | Buffer): string {
  return createHash("sha256").update(data).digest("hex");
}

/** Another clone may read or write the same path meanwhile. */
function writeAtomically(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  const draft = `${path}.${randomUUID()}`;
  writeFileSync(draft, text, { flush: true });
  renameSync(draft, path);
}
