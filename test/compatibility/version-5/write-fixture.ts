/**
 * Creates the fixture: `node write-fixture.ts CHECKOUT ARCHIVE`, where CHECKOUT is a
 * built checkout of the release. Its programs fill each platform, and then observe a copy of it.
 */
import { execFileSync } from "node:child_process";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { Scratch } from "../../system/support/scratch.ts";
import { archive, basePort, release } from "../version-2/recording.ts";
import { verifyCheckout } from "./checkout.ts";
import { type Sessions, wholeBackup, writeContents } from "./contents.ts";
import { commit, type Recorded } from "./fixture.ts";
import { type Form, forms, openScene } from "./observations.ts";
import { SmallPlatform } from "./small-platform.ts";

const writer = verifyCheckout(commit);
const packed = new Scratch("fixture").path;
// Each platform has its own ports, or the clients of one would resume their sessions at the next.
let nextPort = basePort;

await Promise.all(Object.entries(forms).map(([name, form]) => record(name, form)));
const options = ["-C", packed, "--sort=name", "--owner=0", "--group=0"];
execFileSync("tar", [...options, "-czf", archive, ...Object.keys(forms)]);
process.exit();

function newPlatform(shape: SmallPlatform["shape"]): SmallPlatform {
  const platform = new SmallPlatform(release, new Scratch("fixture").path, nextPort, shape);
  nextPort += 2;
  return platform;
}

async function record(name: string, form: Form): Promise<void> {
  const original = newPlatform(form);
  await original.startAll();
  const sessions = await writeContents(original);
  await original.run(`backup create --to ${wholeBackup}`);
  // A snapshot that is due begins within 2 s.
  await sleep(3_000);
  await original.stopNodes();
  for (const folder of ["data", "backups"]) {
    cpSync(join(original.folder, folder), join(packed, name, folder), { recursive: true });
  }
  const copy = newPlatform({ hasRegion: form.hasRegion });
  cpSync(join(packed, name), copy.folder, { recursive: true });
  const scene = await openScene(copy, sessions);
  const observed: Record<string, object> = {};
  for (const [title, observe] of Object.entries(form.observations)) {
    observed[title] = await observe(scene);
  }
  await copy.stop();
  writeRecord(name, observed, sessions);
}

function writeRecord(name: string, observed: Recorded["observed"], sessions: Sessions): void {
  const text = JSON.stringify({ writer, sessions, observed } satisfies Recorded, undefined, 2);
  writeFileSync(join(packed, name, "record.json"), `${text}\n`);
}
