/** The command of 0.6.0 works on a platform of today. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";

import { base64, Gateway } from "../../system/stores/gateway.ts";
import { Cluster } from "../../system/support/cluster.ts";
import { until } from "../../system/support/condition.ts";
import { earlierRelease, hasEarlierRelease } from "../../system/support/earlier-release.ts";
import { cleanEnvironment, meridianOk } from "../../system/support/program.ts";
import { claimPorts, Scratch } from "../../system/support/scratch.ts";

test("it clones, backs up and restores stores, which keep their settings", async (context) => {
  context.skip(!hasEarlierRelease(), "needs the last release in the repository's history");
  const program = join(earlierRelease(), "packages/cli/bin/meridian.js");
  await using scratch = new Scratch("released-command");
  const port = await claimPorts("servers");
  await using cluster = await Cluster.start(scratch, 1, {
    doors: { ports: `${port}-${port + 1}` },
  });
  const environment = { MERIDIAN_ENDPOINTS: cluster.nodes[0]?.address ?? "" };
  const today = (line: string) => meridianOk(line.split(" "), { environment });
  const env = { ...cleanEnvironment(), ...environment };
  const released = (line: string) =>
    promisify(execFile)(process.execPath, [program, ...line.split(" ")], { env });

  await today("store create s --protocol etcd --auto-compaction-retention 1s");
  const door = new Gateway(`127.0.0.1:${port}`);
  const revision = await door.put("/own/k", "first");
  await door.put("/own/k", "saved");
  const read = () => door.call("kv/range", { key: base64("/own/k"), revision });
  await until("it is compacted", 30_000, async () => (await read()).message);
  const keys = await door.list("/own/");

  const place = join(scratch.path, "backups");
  await released(`backup create --to ${place}`);
  await released("store create clone --from-store s");
  expect(await new Gateway(`127.0.0.1:${port + 1}`).list("/own/")).toEqual(keys);
  for (const restore of [
    `store restore s --from ${place}`,
    `backup restore --to ${place} --path /stores/s`,
  ]) {
    await door.put("/own/later", "");
    await released(restore);
    expect(await door.list("/own/")).toEqual(keys);
  }
  await released("access test user:a read /stores/s");
  expect(JSON.parse(await today("store ls -o json"))).toMatchObject({
    stores: ["clone", "s"].map((name) => ({ name, autoCompaction: { retentionMs: 1_000 } })),
  });
});
