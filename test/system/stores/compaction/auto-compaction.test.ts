/** An operator sets automatic compaction on one node, and the setting follows the store. */
import { join } from "node:path";
import { expect, test } from "vitest";

import { Cluster } from "../../support/cluster.ts";
import { until } from "../../support/condition.ts";
import { meridian, meridianOk } from "../../support/program.ts";
import { claimPorts, Scratch } from "../../support/scratch.ts";
import { base64, Gateway } from "../gateway.ts";

test("the setting outlasts a restart, and goes with a clone and a backup", async () => {
  await using scratch = new Scratch("auto-compaction");
  const port = await claimPorts("servers");
  const doors = { ports: `${port}-${port + 3}` };
  await using cluster = await Cluster.start(scratch, 1, { doors });
  const environment = { MERIDIAN_ENDPOINTS: cluster.nodes[0]?.address ?? "" };
  const must = (line: string) => meridianOk(line.split(" "), { environment });

  const created = JSON.parse(await must("store create s --protocol etcd -o json")) as object;
  expect(created).toMatchObject({ port, autoCompaction: { retentionMs: 3_600_000 } });
  expect(await must("store set s --auto-compaction-retention 1s")).toMatch(
    /^auto compaction +1s$/m,
  );
  const lone = await meridian("store set s --auto-compaction-mode revision".split(" "), {
    environment,
  });
  expect(lone).toMatchObject({ code: 2, stderr: expect.stringContaining("a number of revisions") });
  await cluster.nodes[0]?.stop();
  cluster.nodes[0]?.start();
  const door = new Gateway(`127.0.0.1:${port}`);
  const old = await until("the door serves", 30_000, () => door.put("k", "old"));
  const last = await door.put("k", "new");
  const read = (revision: number) => door.call("kv/range", { key: base64("k"), revision });
  const refusal = await until("it is compacted", 30_000, async () => (await read(old)).message);
  expect(refusal).toContain("required revision has been compacted");
  expect((await read(last)).kvs).toHaveLength(1);

  await must("store set s --auto-compaction-mode revision --auto-compaction-retention 500");
  await must("store create clone --from-store s");
  await must("store create never --from-store s --auto-compaction-retention 0");
  const place = join(scratch.path, "backups");
  await must(`backup create --to ${place}`);
  for (const name of ["clone", "never"]) await must(`store rm ${name} --delete-data --yes`);
  await must(`backup restore --to ${place} --path /stores --yes`);
  const counting = { autoCompaction: { retentionMs: 0, retentionRevisions: 500 } };
  expect(JSON.parse(await must("store ls -o json"))).toMatchObject({
    stores: [{ name: "clone", ...counting }, { name: "never", autoCompaction: null }, counting],
  });
});
