/** What clients remember of a store that the last release has restored, through an upgrade. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

import { StorePlatform } from "../stores/store-platform.ts";
import { earlierRelease, hasEarlierRelease } from "../support/earlier-release.ts";
import { program } from "../support/program.ts";
import { RememberingEtcd } from "./remembering-clients.ts";

test("an upgrade and a downgrade keep the cluster id, and lower no number", async (context) => {
  context.skip(!hasEarlierRelease(), "needs the last release in the repository's history");
  const released = join(earlierRelease(), "packages/cli/bin/meridian.js");
  const plan = { regions: { eu: { voters: 1 } }, processes: { eu: ["eu-1"] } };
  await using platform = await StorePlatform.start(plan, released);
  const etcd = new RememberingEtcd((await platform.create("patroni", "etcd"))("eu-1"));
  const backups = join(platform.scratch.path, "backups");
  await platform.must("backup", "create", "--to", backups);
  await platform.stop("eu");
  rmSync(join(platform.scratch.path, "eu-1"), { recursive: true });
  platform.run("eu", "--restore", backups);
  const { id } = await etcd.work();
  for (const release of [program, released, program]) {
    await platform.stop("eu");
    platform.program = release;
    platform.run("eu");
    expect(await etcd.work()).toMatchObject({ id });
  }
}, 240_000);
