/** Runs one round of `npm run robustness -- --local`. A node without local reads is a finding. */
import { expect, test } from "vitest";

import { missingPrograms } from "../../robustness/clients/programs.ts";
import { run } from "../../robustness/run.ts";
import { Scratch } from "../support/scratch.ts";

test("three regions serve strict reads through faults, with seed 1", async ({ skip }) => {
  const install = missingPrograms();
  skip(install !== undefined, `needs kazoo and Go: ${install}`);
  await using scratch = new Scratch("local-robustness");
  const report = await run({
    seed: 1,
    seconds: 0,
    isReadLocally: true,
    scratch,
    say: console.info,
  });
  expect(report.findings).toEqual([]);
});
