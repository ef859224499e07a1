/** Restores a whole platform on which a store has moved. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { Gateway } from "./gateway.ts";
import { StorePlatform, threeHomes } from "./store-platform.ts";

test("a store's keys keep their revisions through a restore, and the move after it", async () => {
  await using platform = await StorePlatform.start(threeHomes);
  const door = new Gateway((await platform.create("moved", "etcd"))("us-1"));
  for (const home of ["america", "eu"]) {
    await door.put(`/own/before-${home}`, "");
    await platform.must("store", "move", "moved", "--to", home);
  }
  const life = /created in [^]*moved from \w+ to america\n.*moved from america to eu\n$/;
  const isTold = async () => life.exec(await platform.must("events", "--kind", "store"))?.[0];
  await until("events has the creation and both moves", 20_000, isTold);
  const last = await door.put("/own/last", "");
  const keys = await door.list("/own/");
  const place = join(platform.scratch.path, "backups/{region}");
  await platform.must("backup", "create", "--to", place);

  const processes = Object.entries(threeHomes.processes);
  await Promise.all(processes.map(([name]) => platform.stop(name)));
  for (const [name, nodes] of processes) {
    for (const node of nodes) rmSync(join(platform.scratch.path, node), { recursive: true });
    platform.run(name, "--restore", place);
  }
  await until("all is restored", 60_000, () => platform.must("status"));
  expect(await until("the door serves", 30_000, () => door.list("/own/"))).toEqual(keys);
  expect(await door.put("/after", "")).toBeGreaterThan(last);
  await platform.must("store", "move", "moved", "--to", "global");
  expect(await door.list("/own/")).toEqual(keys);

  // The latest state is without the store, so a restore of its root has to name an earlier one.
  await platform.must("store", "rm", "moved", "--delete-data", "--yes");
  await until("a backup", 60_000, () => platform.must("backup", "create", "--to", place));
  const restore = platform.must("backup", "restore", "--to", place, "--path", "/stores/moved");
  await expect(restore).rejects.toThrow(/store moved does not exist at that moment: .* --at /);
}, 300_000);
