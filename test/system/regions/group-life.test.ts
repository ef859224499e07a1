/** Tests an operator's commands over the life of a group. */
import { rmSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { meridianOk } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { Scratch } from "../support/scratch.ts";
import { SmallRegions } from "./small-regions.ts";

test("a group is added, given zones, backed up, lost, restored and removed", async () => {
  await using scratch = new Scratch("group-life");
  await using platform = await SmallRegions.start(scratch, ["east"]);
  const run = (line: string) => platform.run(...line.split(" "));
  const ok = (line: string) => meridianOk(line.split(" "), { environment: platform.environment });
  const soon = (line: string) => until(line, 20_000, () => ok(line));
  const group = await platform.joinGroup("jobs");
  await soon(`group add jobs --address ${group.address}`);

  // In a backup, /kept comes before the zone table.
  const client = await platform.client("east");
  for (const path of ["/kept", "/late", "/tasks"]) await client.create(path, "root");
  for (const path of ["/kept/a", "/late/a"]) await client.create(path, "first");
  await ok("zone put /kept");
  expect(await ok("zone move /kept --to jobs --dry-run")).toContain("would move from global");
  await ok("zone move /kept --to jobs");
  await ok("zone put /tasks/left --home jobs --replicate none");
  await client.set("/tasks/left", "root");
  expect(await ok("group ls")).toMatch(/^jobs +east +\S* +2$/m);
  expect(await soon("status")).toContain("jobs leader's region: no (its only site is east)");

  const store = join(scratch.path, "backups");
  await soon(`backup create --to ${store}/{region}`);
  const partial = await run(`backup restore --to ${store}/east`);
  expect(partial.stderr).toContain("lacks /tasks/left, which lives in group jobs");
  expect((await client.get("/tasks/left")).text).toBe("root");
  await client.set("/kept/a", "mistake");
  await ok(`backup restore --to ${store}/jobs --path /kept`);
  expect((await client.get("/kept/a")).text).toBe("first");
  await run(`backup restore --to ${store}/jobs`);
  expect((await client.get("/tasks")).text).toBe("root");

  await client.zones.move("/tasks/left", "global");
  await client.set("/tasks/left", "later");
  await client.zones.put("/late", { consistency: "strict" });
  await client.zones.move("/late", "jobs");
  await group.stop();
  rmSync(group.data, { recursive: true });
  await until("status names the loss", 30_000, async () => {
    return (await run("status")).stderr.includes("/kept is stranded in jobs") || undefined;
  });

  const latest = `server --config ${group.config} --restore ${store}/{region}`;
  expect((await run(latest)).stderr).toContain("or add --without east to give them up");
  const restore = `${latest} --without east`;
  expect((await run(restore)).stderr).toContain("lacks /late, which came to jobs later");
  await using restored = new RunningCommand(`${restore} --without /late`.split(" "), {});
  expect(await soon("get /kept/a")).toBe("first");
  expect(await soon(`get /tasks/left --endpoints ${group.address}`)).toBe("later");
  await soon("status");

  expect((await run("group remove jobs")).stderr).toContain("meridian zone move /kept");
  await ok("create /kept/%!members");
  for (const zone of ["/kept", "/late"]) await ok(`zone move ${zone} --to east`);
  const stderr = expect.stringMatching(/etcd store \/kept, .* lower revisions/);
  expect(await run("group remove jobs --force")).toMatchObject({ code: 0, stderr });
  restored.signal("SIGKILL");
  await restored.ended;
  expect(await soon("status")).not.toContain("jobs");
  expect(await ok("get /kept/a")).toBe("first");
});
