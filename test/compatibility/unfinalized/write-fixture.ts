/**
 * Creates the fixture: `node write-fixture.ts CHECKOUT ARCHIVE`, where CHECKOUT is a built
 * checkout of 0.6.0. Its programs write to the platforms of old fixtures. They then finalize a copy
 * of each, and observe it.
 */
import { match } from "node:assert";
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { until } from "../../system/support/condition.ts";
import { Scratch } from "../../system/support/scratch.ts";
import { archive, basePort, release } from "../version-2/recording.ts";
import { verifyCheckout } from "../version-5/checkout.ts";
import { commit } from "../version-7/fixture.ts";
import { forms, type Recorded } from "./forms.ts";

const writer = verifyCheckout(commit);
const packed = new Scratch("fixture").path;
// Each platform has its own ports, or the clients of one would resume their sessions at the next.
let port = basePort;

for (const [name, form] of Object.entries(forms)) {
  const [original, copy] = [new Scratch(name).path, new Scratch(`${name}-copy`).path];
  const marks = await form.write(release, original, port);
  for (const part of ["backups", "data", "keys"].filter((it) => existsSync(join(original, it)))) {
    for (const folder of [copy, join(packed, name)]) {
      cpSync(join(original, part), join(folder, part), { recursive: true });
    }
  }
  const platform = await form.platformOf(release, copy, port + 16);
  const scene = await form.openScene(platform, marks);
  match(
    await until("the upgrade is finalized", 30_000, () => platform.run("fleet finalize")),
    /^finalized/,
  );
  const observed: Record<string, object> = {};
  for (const [title, observe] of Object.entries(form.observations)) {
    console.info(title);
    observed[title] = await observe(scene);
  }
  await platform.stop();
  const text = JSON.stringify({ writer, marks, observed } satisfies Recorded, undefined, 2);
  writeFileSync(join(packed, name, "record.json"), `${text}\n`);
  port += 32;
}
const options = ["-C", packed, "--sort=name", "--owner=0", "--group=0"];
execFileSync("tar", [...options, "-czf", archive, ...Object.keys(forms)]);
process.exit();
