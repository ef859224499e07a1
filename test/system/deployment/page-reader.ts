/** Types the commands of the manual's pages into one shell, for the tests of the importing file. */
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect } from "vitest";

import { until } from "../support/condition.ts";
import { program, root } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { Shell } from "../support/shell.ts";
import { blocksOf, type Exchange, exchangesOf, missingLines, sectionOf } from "./transcript.ts";

/** Commands that see a change only after it has propagated, and that are safe to retry. */
const repeatable =
  /^(?:dig|curl 127|(?:npx )?meridian (?:status|get|plan|fleet (?:diff|ready)|region add))\b/;

let scratch: Scratch;
export let shell: Shell;
let base: number;

beforeAll(async () => {
  scratch = new Scratch("pages");
  base = await claimPorts("platform");
  for (const name of ["bin", "node_modules"]) mkdirSync(at(name));
  writeFileSync(at("bin/meridian"), `#!/bin/sh\nexec ${process.execPath} ${program} "$@"\n`, {
    mode: 0o755,
  });
  symlinkSync(root, at("node_modules/meridian"));
  shell = new Shell(scratch.path, {
    MERIDIAN_CONTEXTS: at("contexts.json"),
    PATH: `${at("bin")}:${process.env["PATH"] ?? ""}`,
  });
});

afterAll(async () => {
  shell[Symbol.dispose]();
  await scratch[Symbol.asyncDispose]();
});

export function at(path: string): string {
  return join(scratch.path, path);
}

/** Returns a section of a page, with this test's ports in place of 7400 to 7499. */
function adapted(page: string, heading: string): string {
  return sectionOf(page, heading).replaceAll(
    /\b74(\d\d)\b/g,
    (_, port) => `${base + Number(port)}`,
  );
}

export function block(page: string, heading: string, language = "yaml"): string {
  const [first] = blocksOf(adapted(page, heading), language);
  if (first === undefined) throw new Error(`${page} has no ${language} in "${heading}"`);
  return first;
}

/** Runs the commands in the given sections of a page, and expects the output shown there. */
export async function expectSteps(page: string, ...headings: readonly string[]): Promise<void> {
  for (const heading of headings) {
    const exchanges = exchangesOf(adapted(page, heading));
    expect(exchanges, `${page}: ${heading}`).not.toEqual([]);
    for (const exchange of exchanges) await type(exchange);
  }
}

/** Runs a command. It must fail if the page shows an error code, and succeed otherwise. */
export async function type(exchange: Exchange): Promise<void> {
  const { command } = exchange;
  const fails = exchange.output.some((line) => /\[[A-Z_]+\]$/.test(line));
  const attempt = async (): Promise<true> => {
    const { output, code } = await shell.run(command);
    const outcome = { fails: code !== 0, missing: missingLines(exchange, output) };
    expect(outcome, `${command}\n${output}`).toEqual({ fails, missing: [] });
    return true;
  };
  await (repeatable.test(command) ? until(command, 20_000, attempt) : attempt());
}
