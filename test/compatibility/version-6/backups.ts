/** The steps of a fixture's writer that take backups and look at snapshots. */
import { ok } from "node:assert";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { Gateway } from "../../system/stores/gateway.ts";
import { until } from "../../system/support/condition.ts";
import { untilEnd } from "../../system/support/program.ts";
import { nodesOf } from "../version-5/configurations.ts";
import { wholeBackup } from "../version-5/contents.ts";
import { saveSnapshot } from "./etcd.ts";
import type { LargePlatform } from "./large-platform.ts";
import { continuous } from "./programs.ts";
import { valueOf } from "./values.ts";

/** Follows `write` with a continuous backup, then takes a single one. Returns a moment before. */
export async function backUpWhile(
  platform: LargePlatform,
  write: () => Promise<void>,
): Promise<string> {
  const door = new Gateway(platform.doorOf("large"));
  const place = "backups/continuous-{region} --key keys/backup.key";
  const follower = platform.spawn(`backup create --to ${place} --follow`);
  const ended = untilEnd(follower);
  await until("a first snapshot", 20_000, () => platform.run(`backup verify --to ${continuous}`));
  await saveSnapshot(door.address, join(platform.folder, "backups/large.db"));
  await door.put("/large/followed", valueOf("before the moment", 2_000));
  await sleep(100);
  const moment = new Date().toISOString();
  await sleep(100);
  await door.put("/large/followed", valueOf("after the moment", 2_000));
  await write();
  await platform.run(`backup create --to ${wholeBackup}`);
  await until("the last change in the continuous backup", 20_000, async () => {
    const plan = await platform.run(`store restore large --from ${continuous} --dry-run`);
    return !plan.includes("/large/") || undefined;
  });
  follower.kill("SIGINT");
  await ended;
  await door.put("/large/in-no-backup", valueOf("in no backup", 2_000));
  return moment;
}

/** The snapshot of each node. Each must refer to value files. */
export function listSnapshots(folder: string): readonly string[] {
  return nodesOf({ hasRegion: true }).flatMap((node) => {
    const names = readdirSync(join(folder, "data", node));
    ok(
      names.some((name) => /^values-.*-table$/.test(name)),
      `${node} has no value table`,
    );
    return names.filter((name) => name.startsWith("snapshot-")).map((name) => join(node, name));
  });
}
