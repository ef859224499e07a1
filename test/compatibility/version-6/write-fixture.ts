/**
 * Creates the fixture: `node write-fixture.ts CHECKOUT ARCHIVE`, where CHECKOUT is a
 * built checkout of the release. Its programs fill a platform, and then observe a copy of it.
 */
import { deepStrictEqual } from "node:assert";
import { execFileSync } from "node:child_process";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { Scratch } from "../../system/support/scratch.ts";
import { archive, basePort, release } from "../version-2/recording.ts";
import { verifyCheckout } from "../version-5/checkout.ts";
import type { Sessions } from "../version-5/contents.ts";
import { backUpWhile, listSnapshots } from "./backups.ts";
import { writeEarlierContents, writeLaterContents } from "./contents.ts";
import { commit, type Marks, type Recorded } from "./fixture.ts";
import { LargePlatform } from "./large-platform.ts";
import { observations, openScene } from "./observations.ts";

const writer = verifyCheckout(commit);
const original = new Scratch("fixture").path;
const folders = ["backups", "data", "keys"];

const sessions = await writeSnapshots();
const snapshots = listSnapshots(original);
const marks = { sessions, moment: await writeTails() };
deepStrictEqual(listSnapshots(original), snapshots, "a snapshot has covered the tail of a log");
const observed = await observe(marks);
const record: Recorded = { writer, ...marks, observed };
writeFileSync(join(original, "record.json"), `${JSON.stringify(record, undefined, 2)}\n`);
const options = ["-C", original, "--sort=name", "--owner=0", "--group=0"];
execFileSync("tar", [...options, "-czf", archive, ...folders, "record.json"]);
process.exit();

/** Writes the earlier contents, at nodes that take a snapshot after every few entries. */
async function writeSnapshots(): Promise<Sessions> {
  const limits = { snapshotEntries: 2, keptEntries: 1 };
  const platform = new LargePlatform(release, original, basePort, limits);
  await platform.writeSecrets();
  await platform.startAll();
  const opened = await writeEarlierContents(platform);
  // A snapshot that is due begins within 2 s.
  await sleep(5_000);
  await platform.stopNodes();
  return opened;
}

/** Writes the later contents and the backups, with no snapshot. Returns the fixture's moment. */
async function writeTails(): Promise<string> {
  const platform = new LargePlatform(release, original, basePort);
  await platform.startAll();
  const moment = await backUpWhile(platform, () => writeLaterContents(platform));
  await platform.stopNodes();
  return moment;
}

/** A platform on a copy of the data. At the original's ports, its clients would find the copy. */
function copyAt(port: number): LargePlatform {
  const folder = new Scratch("fixture-copy").path;
  for (const name of folders) cpSync(join(original, name), join(folder, name), { recursive: true });
  return new LargePlatform(release, folder, port);
}

async function observe(given: Marks): Promise<Recorded["observed"]> {
  const scene = await openScene(copyAt(basePort + 2), given);
  const results: Record<string, object> = {};
  for (const [title, each] of Object.entries(observations)) {
    console.info(title);
    results[title] = await each(scene);
  }
  await scene.platform.stop();
  return results;
}
