/** The platform of version 5, with the stores and values that 0.6.0 adds before finalizing. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { Gateway } from "../../system/stores/gateway.ts";
import { until } from "../../system/support/condition.ts";
import type { Release } from "../version-2/platform.ts";
import { firstStorePort } from "../version-5/configurations.ts";
import { type Sessions, wholeBackup } from "../version-5/contents.ts";
import { unpack } from "../version-5/fixture.ts";
import { forms, openScene, type Scene } from "../version-5/observations.ts";
import { SmallPlatform } from "../version-5/small-platform.ts";
import { readHistory, readKeys, writeEarlier, writeLater } from "../version-6/etcd.ts";
import { readLargeZnodes, writeEarlierZnodes, writeLaterZnodes } from "../version-6/znodes.ts";
import type { Form } from "./form.ts";

/** The stores that 0.6.0 creates. Version 5 has the first seven ports of the range. */
const ports = {
  large: firstStorePort + 7,
  removed: firstStorePort + 8,
  deleted: firstStorePort + 9,
} as const;

/**
 * Format 5 has no value files and no states of stores. So each snapshot of 0.6.0 also holds the
 * large values, for the way back, and removed stores are in a list of their own.
 */
export const stores: Form<SmallPlatform, Sessions, Scene> = {
  write,
  async platformOf(release, folder, basePort) {
    const platform = new SmallPlatform(release, folder, basePort, { hasRegion: true });
    await platform.run("fleet render fleet.yaml --to rendered --format config");
    return platform;
  },
  openScene,
  observations: {
    "large values and their old revisions are there": ({ platform }) =>
      readHistory(doorOf(platform, "large")),
    "large znodes have their data": ({ west }) => readLargeZnodes(west),
    ...forms["logs"]?.observations,
    "a removed store comes back with its keys, and a deleted one without": async ({ platform }) => {
      const found: Record<string, object> = {};
      for (const name of ["removed", "deleted"] as const) {
        await create(platform, name);
        found[name] = await readKeys(doorOf(platform, name));
      }
      return found;
    },
    "empty nodes start from the backup": async ({ platform }) => {
      await platform.stop();
      rmSync(join(platform.folder, "data"), { recursive: true });
      await platform.startAll(["--restore", wholeBackup]);
      return {
        large: await readKeys(doorOf(platform, "large")),
        znodes: await readLargeZnodes(await platform.connect("us-west")),
      };
    },
  },
};

async function write(release: Release, folder: string, basePort: number): Promise<Sessions> {
  const { sessions } = unpack("snapshots", folder);
  rmSync(join(folder, "backups"), { recursive: true });
  const limits = { snapshotEntries: 2, keptEntries: 1 };
  const first = new SmallPlatform(release, folder, basePort, { hasRegion: true, limits });
  await first.startAll();
  for (const name of ["large", "removed", "deleted"] as const) {
    await create(first, name);
    await writeEarlier(doorOf(first, name), name === "large" ? 66_000 : 2_000);
  }
  await first.run("store move removed --to us-west");
  await first.run("store rm removed");
  await writeEarlierZnodes(await first.connect("us-west"));
  // A snapshot that is due begins within 2 s.
  await sleep(5_000);
  await first.stopNodes();

  // These writes stay in the tail of each log.
  const second = new SmallPlatform(release, folder, basePort, { hasRegion: true });
  await second.startAll();
  await writeLater(doorOf(second, "large"), 66_000);
  await writeLaterZnodes(await second.connect("us-west"));
  await second.run("store rm deleted --delete-data");
  await second.run(`backup create --to ${wholeBackup}`);
  await second.stopNodes();
  return sessions;
}

async function create(platform: SmallPlatform, name: keyof typeof ports): Promise<void> {
  await platform.run(`store create ${name} --protocol etcd --port ${ports[name]}`);
  await until(`the door of ${name}`, 20_000, () => new Gateway(doorOf(platform, name)).list("/"));
}

function doorOf(platform: SmallPlatform, name: keyof typeof ports): string {
  return platform.addressOf("us-west-1").replace(/\d+$/, `${ports[name]}`);
}
