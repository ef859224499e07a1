/** What stays on a node's disk after it has gone back to release 0.4.0. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { earlierRelease, hasEarlierRelease } from "../support/earlier-release.ts";
import { program } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";

const commit = "f158a394";
const path = "/regions/local/patient";
const secret = "a restricted value ".repeat(200);

test("a value that is removed after a crash and going back leaves no file", async (context) => {
  context.skip(!hasEarlierRelease(commit), `needs commit ${commit} in the repository's history`);
  const released = join(earlierRelease(commit), "packages/cli/bin/meridian.js");
  let running = released;
  await using scratch = new Scratch("going-back");
  const settings = { limits: { snapshotEntries: 20 } };
  await using cluster = await Cluster.start(scratch, 1, settings, { programOf: () => running });
  const node = cluster.nodes[0]!;
  const client = await cluster.client();
  const snapshots = () => readdirSync(node.data).filter((it) => /^snapshot-\d/.test(it));
  const restartOn = async (release: string, by?: NodeJS.Signals): Promise<void> => {
    await node.stop(by);
    running = release;
    node.start();
    await cluster.untilWritable();
  };
  /** Writes until a later snapshot has replaced the present one. */
  const replaceSnapshot = async (): Promise<void> => {
    const before = snapshots();
    await until("a new snapshot", 30_000, async () => {
      const writes = Array.from({ length: 20 }, () => client.set("/regions/local", "filler"));
      await Promise.all(writes);
      const now = snapshots();
      return (now.length === 1 && !before.includes(now[0]!)) || undefined;
    });
  };
  const isInFileOfValues = (): boolean =>
    readdirSync(node.data).some(
      (it) => it.includes("values-") && readFileSync(join(node.data, it)).includes(secret),
    );

  await restartOn(program);
  await client.create(path, secret);
  // The first snapshot may have begun before the write.
  await replaceSnapshot();
  await replaceSnapshot();
  expect(isInFileOfValues()).toBe(true);
  // Neither release minds what the other has left, although no snapshot comes between.
  for (const release of [program, released, program]) await restartOn(release);
  expect(Buffer.from((await client.get(path)).data).toString()).toBe(secret);
  await replaceSnapshot();
  expect(isInFileOfValues()).toBe(true);
  await restartOn(released, "SIGKILL");
  await client.delete(path);
  await replaceSnapshot();
  await replaceSnapshot();
  expect(isInFileOfValues()).toBe(false);
});
