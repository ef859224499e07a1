/**
 * Creates the fixture: `node write-fixture.ts CHECKOUT ARCHIVE`, where CHECKOUT is a
 * built checkout of the release. Its programs fill a platform, and then observe a copy of it.
 */
import { deepStrictEqual, ok } from "node:assert";
import { execFileSync } from "node:child_process";
import { cpSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { Gateway } from "../../system/stores/gateway.ts";
import { languages } from "../../system/libraries/driver.ts";
import { until } from "../../system/support/condition.ts";
import { untilEnd } from "../../system/support/program.ts";
import { Scratch } from "../../system/support/scratch.ts";
import { archive, basePort, release } from "../version-2/recording.ts";
import { copyLibraries, verifyCheckout } from "../version-5/checkout.ts";
import { nodesOf } from "../version-5/configurations.ts";
import { type Sessions, wholeBackup } from "../version-5/contents.ts";
import { runProgram } from "../version-5/libraries.ts";
import { writeEarlierContents, writeLaterContents } from "./contents.ts";
import { saveSnapshot } from "./etcd.ts";
import { commit, type Marks, type Recorded } from "./fixture.ts";
import { LargePlatform } from "./large-platform.ts";
import { observations, openScene } from "./observations.ts";
import { continuous } from "./programs.ts";
import { valueOf } from "./values.ts";

const writer = verifyCheckout(commit);
const original = new Scratch("fixture").path;
const folders = ["backups", "data", "keys"];

const sessions = await writeSnapshots();
const snapshots = listSnapshots();
const marks = { sessions, moment: await writeTails() };
deepStrictEqual(listSnapshots(), snapshots, "a snapshot has covered the tail of a log");
copyLibraries(join(original, "libraries"));
const observed = await observe(marks);
const record: Recorded = { writer, ...marks, observed, printed: await runLibraries() };
writeFileSync(join(original, "record.json"), `${JSON.stringify(record, undefined, 2)}\n`);
const options = ["-C", original, "--sort=name", "--owner=0", "--group=0"];
execFileSync("tar", [...options, "-czf", archive, ...folders, "libraries", "record.json"]);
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
  const door = new Gateway(platform.doorOf("large"));
  const place = "backups/continuous-{region} --key keys/backup.key";
  const follower = platform.spawn(`backup create --to ${place} --follow`);
  const ended = untilEnd(follower);
  await until("a first snapshot", 20_000, () => platform.run(`backup verify --to ${continuous}`));
  await saveSnapshot(door.address, join(original, "backups/large.db"));
  await door.put("/large/followed", valueOf("before the moment", 2_000));
  await sleep(100);
  const moment = new Date().toISOString();
  await sleep(100);
  await door.put("/large/followed", valueOf("after the moment", 2_000));
  await writeLaterContents(platform);
  await platform.run(`backup create --to ${wholeBackup}`);
  await until("the last change in the continuous backup", 20_000, async () => {
    const plan = await platform.run(`store restore large --from ${continuous} --dry-run`);
    return !plan.includes("/large/") || undefined;
  });
  follower.kill("SIGINT");
  await ended;
  await door.put("/large/in-no-backup", valueOf("in no backup", 2_000));
  await platform.stopNodes();
  return moment;
}

/** The snapshot of each node. Each must refer to value files. */
function listSnapshots(): readonly string[] {
  return nodesOf({ hasRegion: true }).flatMap((node) => {
    const names = readdirSync(join(original, "data", node));
    ok(
      names.some((name) => /^values-.*-table$/.test(name)),
      `${node} has no value table`,
    );
    return names.filter((name) => name.startsWith("snapshot-")).map((name) => join(node, name));
  });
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

/** Runs the Go and Python programs of versions 5 and 6 with the release's libraries. */
async function runLibraries(): Promise<Recorded["printed"]> {
  const platform = copyAt(basePort + 4);
  await platform.startAll();
  const libraries = join(original, "libraries");
  const printed: Record<string, Record<string, object>> = {};
  for (const version of ["version-5", "version-6"]) {
    const folder = join(import.meta.dirname, "..", version);
    const outputs: Record<string, object> = {};
    for (const language of languages) {
      const path = `/global/${version}-${language}`;
      outputs[language] = await runProgram(platform, language, libraries, path, folder);
    }
    printed[version] = outputs;
  }
  await platform.stop();
  return printed;
}
