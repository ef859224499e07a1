/** A region's backup has a zone with a home, which is eventual in the restored global tier. */
import { expect, test } from "vitest";

import { SmallRegions } from "../regions/small-regions.ts";
import { Scratch } from "../support/scratch.ts";
import { lostAfterBackupsOfTwoAges, settledChildren } from "./backups-of-two-ages.ts";

test("a region refuses data that an eventual zone would never merge, and says how to", async () => {
  await using scratch = new Scratch("two-ages");
  await using platform = await SmallRegions.start(scratch, ["a", "b"]);
  const { locationOf, start } = await lostAfterBackupsOfTwoAges(platform, scratch);
  await start("global");
  await start("a");
  const b = platform.server("b");
  b.start(["--restore", locationOf("b")]);
  expect(await b.ended(30_000)).toBe(8);
  expect(b.output).toContain("--without /z");

  await start("b", "--without", "/z");
  expect(await settledChildren(platform, "old")).toEqual([["old"], ["old"]]);
  const restore = ["backup", "restore", "--to", locationOf("b"), "--path", "/z"];
  expect(await platform.run(...restore)).toMatchObject({ code: 0 });
  const both = ["new", "old"];
  expect(await settledChildren(platform, "new")).toEqual([both, both]);
});
