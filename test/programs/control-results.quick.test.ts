/** Tests how the foreign suites keep their control's results. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, test } from "vitest";

import { type Control, controlResults } from "./control-results.ts";

let scratch: string;
let folder: string;
let runs: number;

beforeEach(() => {
  scratch = mkdtempSync(join(tmpdir(), "control-results-"));
  folder = join(scratch, "results");
  runs = 0;
});

afterEach(() => rmSync(scratch, { recursive: true }));

test("a second run gets the results of the first, also in another clone", async () => {
  const first = await ask({ files: [fileOf("here", "harness")] });
  const second = await ask({ files: [fileOf("there", "harness")] });
  expect(first).toEqual({ results: resultsOfRun(1), isFresh: true });
  expect(second).toEqual({ results: resultsOfRun(1), isFresh: false });
  expect(runs).toBe(1);
});

test("another control, version, selection or harness has results of its own", async () => {
  await ask();
  expect((await ask({ name: "other" })).results).toEqual(resultsOfRun(2));
  expect((await ask({ facts: ["3.8", "Lease"] })).results).toEqual(resultsOfRun(3));
  expect((await ask({ facts: ["3.7", "Watch"] })).results).toEqual(resultsOfRun(4));
  expect((await ask({ files: [fileOf("harness", "old")] })).results).toEqual(resultsOfRun(5));
  expect((await ask({ files: [fileOf("harness", "new")] })).results).toEqual(resultsOfRun(6));
  expect((await ask()).results).toEqual(resultsOfRun(1));
});

test("a run that breaks off keeps nothing", async () => {
  await expect(ask({ run: () => Promise.reject(new Error("killed")) })).rejects.toThrow("killed");
  expect((await ask()).isFresh).toBe(true);
});

test("unsound results are returned, but not kept", async () => {
  expect((await ask({ isSound: () => false })).results).toEqual(resultsOfRun(1));
  expect((await ask()).results).toEqual(resultsOfRun(2));
});

test("two runs at once leave one whole file", async () => {
  const both = await Promise.all([ask(), ask()]);
  expect(readdirSync(folder)).toHaveLength(1);
  expect(both.map(({ results }) => results)).toContainEqual((await ask()).results);
});

/** Asks for the results of a control whose runs all differ. */
function ask(changes: Partial<Control> = {}): ReturnType<typeof controlResults> {
  const run = () => Promise.resolve(resultsOfRun((runs += 1)));
  const control = { name: "etcd", facts: ["3.7", "Lease"], files: [], run, isSound: () => true };
  return controlResults({ ...control, ...changes }, folder);
}

function resultsOfRun(number: number): Map<string, string> {
  return new Map([
    ["TestGrant", ""],
    ["TestRevoke", `failed in run ${number}`],
  ]);
}

function fileOf(name: string, text: string): string {
  const path = join(scratch, name);
  writeFileSync(path, text);
  return path;
}
