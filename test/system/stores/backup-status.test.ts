/** What the commands and the metrics show of a backup's reports, on a real node. */
import type { IBackupStatus, IStore } from "@meridian/wire";
import { openChannel } from "@meridian/transport";
import { expect, onTestFinished, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

test("status, store show and the metrics show one moment, until it is forgotten", async () => {
  await using scratch = new Scratch("backup-status");
  const port = await claimPorts("servers");
  await using cluster = await Cluster.start(scratch, 1, {
    metrics: { listen: `127.0.0.1:${port}` },
    doors: { ports: `${port + 1}-${port + 2}` },
  });
  const [node = expect.unreachable()] = cluster.nodes;
  const channel = openChannel(node.address);
  onTestFinished(() => channel.close());
  const run = (line: string) => cluster.run(line.split(" "));
  const metrics = async () => await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  const none = { code: 0, stdout: expect.stringContaining("no continuous backup has") as string };
  const store = JSON.parse(
    (await run("store create pay --protocol etcd -o json")).stdout,
  ) as IStore;
  expect(await run("status")).toMatchObject(none);
  expect(await metrics()).toContain("\nmeridian_backups 0\n");

  const { zones: table } = await channel.topology();
  const report = (untilMs: number, fault: string) => {
    const zones = table.map(({ prefix }) => {
      const storeId = prefix === store.root ? store.id : "";
      return { prefix: prefix.replace("{region}", "local"), storeId, untilMs };
    });
    const given = { location: "/mnt/local", path: "/", periodMs: 600_000, fault, zones };
    return channel.reportBackup({ cluster: "local", report: given });
  };
  const untilMs = 1_000 * Math.floor(Date.now() / 1_000) - 1;
  const moment = new Date(untilMs).toISOString().replace(".999", "");
  await report(untilMs, "");
  const current = await run("status");
  expect(current.code).toBe(0);
  expect(current.stdout).toMatch(new RegExp(`store pay +local +current +${moment}`));
  expect((await run("store show pay")).stdout).toContain(`current, restorable to ${moment}`);
  const { backups } = JSON.parse((await run("status -o json")).stdout) as Shown;
  expect(backups.zones.find((it) => it.store === "pay")).toMatchObject({ untilMs });
  expect(await metrics()).toContain(`{zone="/stores/pay",store="pay"} ${untilMs / 1_000}\n`);

  await report(untilMs - 3_600_000, "the disk is full");
  const old = await run("status");
  expect(old.code).toBe(8);
  expect(old.stderr).toMatch(/is 6\d min old: the disk is full/);
  expect(await metrics()).toContain(`meridian_backup_zones{state="old"} ${table.length}\n`);
  await node.stop("SIGKILL");
  node.start();
  await cluster.untilWritable();
  expect((await run("store show pay")).stderr).toContain("the disk is full");

  expect((await run("backup forget")).code).toBe(2);
  expect((await run("backup forget /mnt/other")).stderr).toContain("knows /mnt/local");
  expect(await run("backup forget /mnt/{region}")).toMatchObject({ code: 0 });
  expect(await run("status")).toMatchObject(none);
}, 120_000);

interface Shown {
  readonly backups: IBackupStatus;
}
