/** What the gate makes of this repository's own files. */
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { alone, crowded } from "./gate/demands.mjs";
import { filesOf } from "./gate/files.mjs";
import { jobsOf } from "./gate/jobs.mjs";
import { isTest, tierOf, tiers } from "./gate/tiers.mjs";

const root = resolve(import.meta.dirname, "..");
const files: string[] = filesOf(root);

test.each([
  ["packages/a/test/new.test.ts", "quick"],
  ["packages/a/test/etcdctl.ci.test.ts", "ci"],
  ["packages/a/test/deep/kafka.slow.test.ts", "full"],
  ["test/simulator/new.test.ts", "quick"],
  ["test/compatibility/new.test.ts", "full"],
  ["test/system/new.test.ts", "full"],
  ["test/system/new.quick.test.ts", "quick"],
  ["test/system/new.release.test.ts", "release"],
  ["test/programs/new.test.ts", "release"],
  ["test/new.test.ts", "check"],
  ["test/system/misspelt.relase.test.ts", undefined],
  ["packages/a/src/beside-the-source.test.ts", undefined],
  ["packages/a/test/other-ending.test.mjs", undefined],
  ["packages/a/test/other-word.spec.ts", undefined],
  ["deploy/elsewhere.test.ts", undefined],
])("the test %s is in the tier %s", (file, tier) => {
  expect([isTest(file), tierOf(file)]).toEqual([true, tier]);
});

test("every test file is a rule of the repository, or in exactly one job", () => {
  const wanted = files.filter((file) => isTest(file) && tierOf(file) !== "check");
  const inTiers = files.filter((file) => tiers.includes(tierOf(file)));
  const run = jobsOf(inTiers, new Map()).flatMap((job) => job.files);
  expect(run.toSorted(), "see the tiers in test/gate/README.md").toEqual(wanted);
});

test("the files that the gate names exist", () => {
  expect([...alone, ...crowded.keys()].filter((file) => !files.includes(file))).toEqual([]);
});
