/** A region's backup and the restored global tier disagree about a zone. */
import { join } from "node:path";

import { expect, test } from "vitest";

import { SmallRegions } from "../regions/small-regions.ts";
import { until } from "../support/condition.ts";
import { Scratch } from "../support/scratch.ts";
import { loseAll, lostAfterBackupsOfTwoAges, settledChildren } from "./backups-of-two-ages.ts";

test("a region refuses data that an eventual zone would never merge, and says how to", async () => {
  await using scratch = new Scratch("two-ages");
  await using platform = await SmallRegions.start(scratch, ["a", "b"]);
  const { locationOf, start } = await lostAfterBackupsOfTwoAges(platform, scratch);
  // The region starts first, and must not begin before it has compared the tier's table.
  const b = platform.server("b");
  b.start(["--restore", locationOf("b")]);
  await until("b waits", 30_000, () => b.output.includes("--without global") || undefined);
  await start("global");
  await start("a");
  expect(await b.ended(30_000)).toBe(8);
  expect(b.output).toContain("--without /z");

  await start("b", "--without", "/z");
  expect(await settledChildren(platform, "old")).toEqual([["old"], ["old"]]);
  const restore = ["backup", "restore", "--to", locationOf("b"), "--path", "/z"];
  expect(await platform.run(...restore)).toMatchObject({ code: 0 });
  const both = ["new", "old"];
  expect(await settledChildren(platform, "new")).toEqual([both, both]);
});

test("a region refuses a backup from before a restricted zone came to it", async () => {
  await using scratch = new Scratch("two-ages");
  await using platform = await SmallRegions.start(scratch, ["a", "b"]);
  const locationOf = (cluster: string): string => join(scratch.path, "backups", cluster);
  const create = ["backup", "create", "--to", locationOf("{region}")];
  const client = await platform.client("a");
  await client.zones.put("/z", { consistency: "regional", home: "a", residency: ["a"] });
  await client.create("/z/n", "1");
  await platform.run(...create, "--only-region", "b");
  await client.zones.put("/z", { residency: ["a", "b"] });
  await client.zones.move("/z", "b");
  await platform.run(...create, "--only-region", "a");
  await client.close();
  const { start } = await loseAll(platform, locationOf);

  await start("global");
  const b = platform.server("b");
  b.start(["--restore", locationOf("b")]);
  expect(await b.ended(30_000)).toBe(8);
  expect(b.output).toMatch(/\/z, which came to b later.*--without \/z/);
  await start("b", "--without", "/z");
});

test("a region stops waiting for the tier at a signal, and starts alone if told to", async () => {
  await using scratch = new Scratch("two-ages");
  await using platform = await SmallRegions.start(scratch, ["a"]);
  const locationOf = (cluster: string): string => join(scratch.path, "backups", cluster);
  await platform.run("backup", "create", "--to", locationOf("{region}"));
  const { start } = await loseAll(platform, locationOf);
  const a = platform.server("a");
  a.start(["--restore", locationOf("a")]);
  await until("a waits", 30_000, () => a.output.includes("--without global") || undefined);
  await a.stop();
  expect(a.output).toContain("which has not answered");
  await start("a", "--without", "global");
});
