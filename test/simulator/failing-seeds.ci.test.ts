import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { failingSeedsFile, keepFailing, keptSeeds, replayKept } from "./failing-seeds.ts";
import { scenarios } from "./scenarios.ts";

/** Makes every seed fail at once. */
const plant = {
  file: "test/simulator/scenario.ts",
  find: "scenario.run(seed, trace)",
  replace: 'Promise.reject(new Findings([{ kind: "token", text: "it\\tfell" }]))',
};

test("a fresh seed that fails is kept, and fails again until its bug is gone", async () => {
  const folder = mkdtempSync(join(tmpdir(), "failing-seeds-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "seeds.tsv");
  writeFileSync(file, "heading\n");
  const stop = new AbortController();
  const search = { file, plant, signal: stop.signal, print: () => stop.abort() };
  expect(await keepFailing(["scripts"], 1, search)).toBe(1);
  expect(keptSeeds(file)).toEqual([
    {
      scenario: "scripts",
      seed: expect.any(Number),
      commit: expect.stringMatching(/^[\da-f]{8,}\+?$/),
      failure: "Findings: token; token: it fell",
    },
  ]);

  writeFileSync(file, "heading\nscripts\t1\tb59ce3dc\tit fell\n");
  const printed: string[] = [];
  const { signal } = new AbortController();
  const replay = { file, signal, print: (line: string) => void printed.push(line) };
  expect(await replayKept({ ...replay, plant })).toBe(1);
  expect(await replayKept(replay)).toBe(0);
  expect(printed).toContain("scripts 1 FAILS: Findings: token; token: it fell");
  expect(printed).toContain("scripts 1 passes; it failed at b59ce3dc");
}, 120_000);

test("every kept seed names a scenario", () => {
  const strays = keptSeeds(failingSeedsFile).filter(({ scenario }) => !scenarios.has(scenario));
  expect(strays).toEqual([]);
});
