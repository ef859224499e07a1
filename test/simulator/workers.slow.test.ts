/** Tests the command and its workers as real processes, including planted bugs. */
import { expect, test } from "vitest";
import { simulate } from "./command.ts";
import { Fleet } from "./fleet.ts";
import { huntAll, type HuntOptions } from "./hunt.ts";
import type { Plant } from "./plant.ts";
import { plants } from "./plants/index.ts";
import type { Outcome } from "./scenario.ts";
import { huntedLine, scoreOf } from "./score.ts";

const fromSeedOne: HuntOptions = {
  keptSeeds: new Map(),
  workers: 1,
  signal: new AbortController().signal,
};

test("the same seeds do the same in fresh processes", async () => {
  const runs = [await simulate("--seeds", "3..4", "-o", "json"), await simulate("--seeds", "3..4")];
  const { hash, seedHashes, failures } = JSON.parse(runs[0]?.output ?? "") as {
    hash: string;
    seedHashes: { seed: number; hash: string }[];
    failures: unknown[];
  };
  expect(failures).toEqual([]);
  expect(runs[1]?.output).toContain(`hash ${hash}\n`);
  for (const { seed, hash: one } of seedHashes) expect(runs[1]?.output).toContain(`${seed} ${one}`);
  expect(runs.map(({ status }) => status)).toEqual([0, 0]);
});

test("a planted bug is caught, and told with its seed and how to see it again", async () => {
  const { status, output, errors } = await simulate(
    "--seeds",
    "1..60",
    "--plant",
    "minority-quorum",
  );
  expect(status).toBe(1);
  const [, seed] = /seed (\d+) failed/.exec(errors) ?? [];
  expect(output).toContain(`seed ${seed} FAILED: `);
  expect(output).toContain("drawn from the seed:");
  expect(output).toContain("last events:");
  const again = `--seeds ${seed} --scenario core --plant minority-quorum --events`;
  expect(output).toContain(`again: npm run simulate -- ${again}`);
});

test("a bug whose text is not there once has escaped, and the others are hunted", async () => {
  const [sound] = plants.filter(({ name }) => name === "minority-quorum");
  if (sound === undefined) throw new Error("there is no such plant");
  const unfit: readonly Plant[] = [
    { ...sound, find: "text of another day" },
    { ...sound, find: "e" },
    { ...sound, file: "packages/consensus/src/gone.ts" },
  ];
  const hunted = await huntAll([...unfit, sound], fromSeedOne);
  expect(hunted.map(({ seed, tried }) => [seed !== undefined, tried > 0])).toEqual([
    [false, false],
    [false, false],
    [false, false],
    [true, true],
  ]);
  const lines = hunted.map(huntedLine);
  expect(lines[0]).toContain(`ESCAPED`);
  expect(lines[0]).toContain(`does not fit: ${sound.file}, found 0 times`);
  expect(lines[1]).toMatch(/does not fit: .*, found \d+ times$/u);
  expect(lines[2]).toContain("does not fit: packages/consensus/src/gone.ts, found 0 times");
  expect(scoreOf(hunted, 0, false)).toContain("1 of 4 planted bugs were caught");
});

test("a patch that names something undefined has not been caught", async () => {
  const [sound] = plants.filter(({ name }) => name === "watch-backwards");
  if (sound === undefined) throw new Error("there is no such plant");
  const stale = { ...sound, replace: "  for (const place of renamedLongAgo) {" };
  const hunted = await huntAll([stale], fromSeedOne);
  expect(hunted).toMatchObject([
    { seed: undefined, noticed: expect.stringContaining("does not run: ReferenceError") },
  ]);
});

test("a worker that dies or hangs costs its seed, and the others are run", async () => {
  const plant: Plant = {
    name: "dying and hanging",
    what: "the second seed ends the process, the fourth does not end",
    file: "test/simulator/scripts.ts",
    find: "runOne(seed, trace))",
    replace:
      "(seed === 2 ? process.exit(3) : undefined, runOne(seed, trace), " +
      "seed === 4 ? (() => { for (;;); })() : { script: 1 }))",
    scenario: "scripts",
    seedsMax: 6,
  };
  const outcomes: Outcome[] = [];
  const fleet = new Fleet({
    scenario: "scripts",
    from: 1,
    to: 6,
    workers: 1,
    seedMsMax: 6_000,
    plant,
    onOutcome: (outcome) => {
      outcomes.push(outcome);
      return false;
    },
  });
  await fleet.run();
  expect(outcomes.map(({ seed }) => seed)).toEqual([1, 2, 3, 4, 5, 6]);
  const told = outcomes.map(({ failure }) => failure?.error.split("\n")[0] ?? "");
  expect(told).toEqual([
    "",
    "the worker ended with status 3",
    "",
    "the seed was not done within 6 s",
    "",
    "",
  ]);
});
