import { mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { catchingSeeds, keepCatchingSeed } from "./catching-seeds.ts";
import { type Hunted, huntAll } from "./hunt.ts";
import type { Plant } from "./plant.ts";
import { huntedLine, scoreOf } from "./score.ts";

/** Seeds 2 and 5 catch it. */
const plant: Plant = {
  name: "fall",
  what: "two seeds throw",
  file: "test/simulator/scripts.ts",
  find: "runOne(seed, trace))",
  replace: '(seed % 3 === 2 ? (() => { throw new Error("it fell"); })() : runOne(seed, trace)))',
  scenario: "scripts",
  seedsMax: 3,
};

async function huntWith(keptSeed: number): Promise<Hunted> {
  const keptSeeds = new Map([[plant.name, keptSeed]]);
  const { signal } = new AbortController();
  const [hunted] = await huntAll([plant], { keptSeeds, workers: 1, signal });
  return hunted!;
}

test("a kept seed that still catches its bug is the only one to run", async () => {
  const hunted = await huntWith(5);
  expect(hunted).toMatchObject({ seed: 5, tried: 1, noticed: "Error: it fell" });
  expect(huntedLine(hunted)).not.toContain("no longer");
  expect(scoreOf([hunted], 0, false)).not.toContain("--keep-seeds");
});

test("a kept seed that passes is reported, and the hunt begins at seed 1", async () => {
  const hunted = await huntWith(4);
  expect(hunted).toMatchObject({ seed: 2, keptSeed: 4, tried: 3 });
  expect(huntedLine(hunted)).toContain("the kept seed 4 no longer catches it");
  expect(scoreOf([hunted], 0, false)).toContain("--keep-seeds");
});

test("a new seed replaces the row of its plant, and no other", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "meridian-seeds-"));
  const file = join(folder.path, "seeds.tsv");
  writeFileSync(file, "plant\tseed\nfall\t4\nrise\t7\n");
  keepCatchingSeed(file, "fall", 2);
  keepCatchingSeed(file, "drift", 30);
  expect(readFileSync(file, "utf8")).toBe("plant\tseed\ndrift\t30\nfall\t2\nrise\t7\n");
  writeFileSync(file, "plant\tseed\nfall soon\n");
  expect(() => catchingSeeds(file)).toThrow("expected a plant, a tab and a seed: fall soon");
});
