/** What a backup says of the mirrors that it is taken from. */
import { join } from "node:path";
import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { RunningCommand } from "../support/running-command.ts";
import { Scratch } from "../support/scratch.ts";
import { SmallRegions } from "./small-regions.ts";

test("a backup names a cluster whose mirror is old", async () => {
  await using scratch = new Scratch("backup-ages");
  await using platform = await SmallRegions.start(scratch, ["a", "b"]);
  const create = (name: string) => [
    "backup",
    "create",
    "--region",
    "a",
    "--to",
    join(scratch.path, name),
  ];
  await using follow = new RunningCommand([...create("follow"), "--follow"], platform.environment);
  const noted = (text: string) =>
    until(text, 60_000, () => follow.stderr.includes(text) || undefined);
  await noted("is complete");
  await platform.server("b").stop();
  await noted("may lack the latest writes of b:");
  expect(await platform.run(...create("once"))).toMatchObject({
    code: 8,
    stderr: expect.stringContaining("the last acknowledged writes of b:"),
  });
});
