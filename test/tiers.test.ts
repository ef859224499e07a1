/** What the gate makes of this repository's own files. */
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { readCosts } from "./gate/costs.mjs";
import { filesOf } from "./gate/files.mjs";
import { Inputs } from "./gate/inputs.mjs";
import { alone, stemOf, targetsOf } from "./gate/targets.mjs";
import { isBuilt, isTest, tierOf } from "./gate/tiers.mjs";

const root = resolve(import.meta.dirname, "..");
const files: string[] = filesOf(root);
const targets: { label: string; files: string[] }[] = targetsOf(files, readCosts());
const inputs = new Inputs(root, files);
const inputsByLabel = targets.map(
  ({ label, files: tests }) => [label, Object.values<string[]>(inputs.of(tests)).flat()] as const,
);
const staleAfter = (path: string) =>
  inputsByLabel.filter(([, paths]) => paths.includes(path)).map(([label]) => label);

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

test("every test file is a rule of the repository, or in exactly one target", () => {
  const wanted = files.filter((file) => isTest(file) && tierOf(file) !== "check");
  const run = targets.flatMap((target) => target.files).toSorted();
  expect(run, "see the tiers in test/gate/README.md").toEqual(wanted);
  expect(new Set(targets.map(stemOf)).size).toBe(targets.length);
});

test("the files that the gate names exist", () => {
  expect(alone.filter((file: string) => !files.includes(file))).toEqual([]);
});

test("a page is an input of the tests that run it, and of no others", () => {
  expect(staleAfter("docs/front-doors/kafka.md").toSorted()).toEqual([
    "test/system/doors/program-pages.test.ts",
    "test/system/installed.test.ts",
    "test/system/reference.test.ts",
  ]);
});

test("a test that the gate names is no input of other targets", () => {
  expect(staleAfter("test/system/failover/losses.test.ts")).not.toContain("packages/tree (quick)");
});

test("the consensus core is an input of the tests above it, and not of those beside it", () => {
  const stale = staleAfter("packages/consensus/src/index.ts");
  const above = ["packages/consensus", "packages/replica", "packages/doors", "test/simulator"];
  expect(stale).toEqual(expect.arrayContaining(above.map((folder) => `${folder} (quick)`)));
  expect(stale).toEqual(expect.arrayContaining(targets.map(({ label }) => label).filter(isBuilt)));
  expect(stale).not.toContain("packages/tree (quick)");
});
