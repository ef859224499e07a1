/**
 * Creates the fixture: `node write-fixture.ts CHECKOUT ARCHIVE`, where CHECKOUT is a
 * built checkout of the release. Its programs fill a platform, and then observe a copy of it.
 */
import { deepStrictEqual, ok } from "node:assert";
import { execFileSync } from "node:child_process";
import { cpSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { languages } from "../../system/libraries/driver.ts";
import { until } from "../../system/support/condition.ts";
import { Scratch } from "../../system/support/scratch.ts";
import { archive, basePort, release } from "../version-2/recording.ts";
import { copyLibraries, verifyCheckout } from "../version-5/checkout.ts";
import { globalNodes, regionalNode } from "../version-5/configurations.ts";
import type { Sessions } from "../version-5/contents.ts";
import { backUpWhile, listSnapshots } from "../version-6/backups.ts";
import { readKeys } from "../version-6/etcd.ts";
import type { Marks } from "../version-6/fixture.ts";
import type { Package } from "./client-program.ts";
import { ipv6PortOf } from "./configurations.ts";
import { latePath, writeByNetwork, writeEarlierContents, writeLaterContents } from "./contents.ts";
import { commit, type Recorded } from "./fixture.ts";
import { programs, runProgram } from "./libraries.ts";
import { observations, openScene } from "./observations.ts";
import { TokenPlatform } from "./token-platform.ts";

const writer = verifyCheckout(commit);
const original = new Scratch("fixture").path;
const folders = ["backups", "data", "keys"];

const sessions = await writeSnapshots();
const snapshots = listSnapshots(original);
const marks = { sessions, moment: await writeTails() };
deepStrictEqual(listSnapshots(original), snapshots, "a snapshot has covered the tail of a log");
copyLibraries(join(original, "libraries"));
const observed = await observe(marks);
const record: Recorded = { writer, ...marks, observed, printed: await runLibraries() };
writeFileSync(join(original, "record.json"), `${JSON.stringify(record, undefined, 2)}\n`);
const options = ["-C", original, "--sort=name", "--owner=0", "--group=0"];
execFileSync("tar", [...options, "-czf", archive, ...folders, "libraries", "record.json"]);
process.exit();

/**
 * Writes the earlier contents, at nodes that take a snapshot after every few entries. One voter
 * then loses its disk, so that its value files are those that a leader sends.
 */
async function writeSnapshots(): Promise<Sessions> {
  const limits = { snapshotEntries: 2, keptEntries: 1 };
  const platform = new TokenPlatform(release, original, basePort, { limits });
  await platform.writeSecrets();
  await platform.startAll();
  const opened = await writeEarlierContents(platform);
  await platform.stopNodes();
  const [, , emptied] = globalNodes;
  rmSync(join(original, "data", emptied), { recursive: true });
  await platform.startAll();
  await readKeys(platform.doorOf("large", emptied));
  await until("a healthy platform", 60_000, () => platform.run("status"));
  // A snapshot that is due begins within 2 s.
  await sleep(5_000);
  await platform.stopNodes();
  return opened;
}

/** Writes the later contents and the backups, with no snapshot. Returns the fixture's moment. */
async function writeTails(): Promise<string> {
  const platformOf = () => new TokenPlatform(release, original, basePort, { hasIpv6: true });
  const [region, globalTier] = [platformOf(), platformOf()];
  const fileOf = (node: string): string => join(original, `rendered/config/${node}.yaml`);
  await region.run("fleet render fleet.yaml --to rendered --format config");
  globalTier.start(globalNodes.map(fileOf));
  region.start([fileOf(regionalNode)]);
  await region.untilServing();
  await writeByNetwork(ipv6PortOf(basePort));
  const moment = await backUpWhile(region, () => writeLaterContents(region));

  // The global tier freezes with a write open, so the region gets a copy with the same identity.
  const west = await region.connect("us-west");
  await west.set(latePath, "green");
  globalTier.freeze();
  ok((await west.set(latePath, "red")).receipt.provisional, "the write is not provisional");
  await Promise.all([globalTier.stopNodes("SIGKILL"), region.stopNodes()]);
  return moment;
}

/** A platform on a copy of the data. At the original's ports, its clients would find the copy. */
function copyAt(port: number): TokenPlatform {
  const folder = new Scratch("fixture-copy").path;
  for (const name of folders) cpSync(join(original, name), join(folder, name), { recursive: true });
  return new TokenPlatform(release, folder, port);
}

async function observe(given: Marks): Promise<Recorded["observed"]> {
  const sdk = release.sdk as typeof release.sdk & Package;
  const scene = await openScene(copyAt(basePort + 2), given, sdk);
  const results: Record<string, object> = {};
  for (const [title, each] of Object.entries(observations)) {
    console.info(title);
    results[title] = await each(scene);
  }
  await scene.platform.stop();
  return results;
}

/** Runs the Go and Python programs with the release's libraries. */
async function runLibraries(): Promise<Recorded["printed"]> {
  const platform = copyAt(basePort + 4);
  await platform.startAll();
  const libraries = join(original, "libraries");
  const printed: Record<string, Record<string, object>> = {};
  for (const name of programs) {
    const outputs: Record<string, object> = {};
    for (const language of languages) {
      const path = `/global/${name}-${language}`;
      outputs[language] = await runProgram(platform, name, language, libraries, path);
    }
    printed[name] = outputs;
  }
  await platform.stop();
  return printed;
}
