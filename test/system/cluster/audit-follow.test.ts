/** `meridian audit --follow` while the members change. */
import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { RunningCommand } from "../support/running-command.ts";
import { Scratch } from "../support/scratch.ts";

test("following the audit log takes in a new member, and tells when it is silent", async () => {
  await using scratch = new Scratch("audit-follow");
  await using cluster = await Cluster.start(scratch, 1);
  await using follow = new RunningCommand(["audit", "--follow"], cluster.environment);
  const printed = (text: string) =>
    until(text, 60_000, () => (follow.stdout + follow.stderr).includes(text) || undefined);
  expect(await cluster.run(["quota", "set", "/a", "--nodes", "9"])).toMatchObject({ code: 0 });
  await printed("/meridian/quotas");
  const added = await cluster.newcomer("added");
  added.start();
  const add = ["member", "add", "added", "--address", added.address];
  expect(await cluster.run(add)).toMatchObject({ code: 0 });
  await printed("reading the audit log of added");
  await added.stop();
  await printed("cannot read the audit log of added");
});
