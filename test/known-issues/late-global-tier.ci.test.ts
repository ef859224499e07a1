/** A region that is restored before the global tier cannot compare their zone tables. */
import { expect, test } from "vitest";
import {
  lostAfterBackupsOfTwoAges,
  settledChildren,
} from "../system/recoveries/backups-of-two-ages.ts";
import { SmallRegions } from "../system/regions/small-regions.ts";
import { Scratch } from "../system/support/scratch.ts";
import { expectKnownIssue } from "./known-issue.ts";

test("regions that are restored before the global tier agree on an eventual zone", async () => {
  await using scratch = new Scratch("late-global-tier");
  await using platform = await SmallRegions.start(scratch, ["a", "b"]);
  const { start } = await lostAfterBackupsOfTwoAges(platform, scratch);
  for (const cluster of ["b", "global", "a"]) await start(cluster);

  const [a, b] = await settledChildren(platform, "old");
  expect(a).toContain("old");
  expectKnownIssue("An eventual zone can stay diverged after a restore", b, {
    right: a,
    wrong: ["new", "old"],
  });
});
