/**
 * Creates the fixture for a release: `node write-fixture.ts CHECKOUT ARCHIVE`, where
 * CHECKOUT is a built checkout of the release. Its programs fill one platform that takes no
 * snapshot, and one that takes them all the time. They then observe a copy of each.
 */
import { strictEqual } from "node:assert";
import { execFileSync } from "node:child_process";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import type { Meridian } from "@meridian/client";
import { WanNetwork } from "@meridian/devnet";
import { measuredRoundTripTimes } from "@meridian/fleet/wan";

import { until } from "../../system/support/condition.ts";
import { Scratch } from "../../system/support/scratch.ts";
import { archive, basePort, release } from "../version-2/recording.ts";
import { addressOf, layoutOf } from "./configurations.ts";
import { type Holder, writeContents } from "./contents.ts";
import { observations, openScene } from "./observations.ts";
import { SplitPlatform } from "./split-platform.ts";

/** The moves to interrupt. Each new home is behind a slow link, which is cut after the seal. */
const interrupted = [
  { zone: "/moving-to-group", home: "jobs", node: "us-west-jobs-1", site: "eu-central" },
  { zone: "/moving-to-region", home: "eu-west", node: "eu-west-1", site: "eu-west" },
];

const packed = new Scratch("fixture").path;
const forms = Object.keys(observations);
// Each platform has its own ports, or the clients of one would resume their sessions at the next.
await Promise.all(forms.map((form, place) => record(form, basePort + 32 * place)));
execFileSync("tar", [
  "-C",
  packed,
  "--sort=name",
  "--owner=0",
  "--group=0",
  "-czf",
  archive,
  ...forms,
]);
process.exit();

async function record(form: string, port: number): Promise<void> {
  const [original, copy] = [new Scratch(form).path, new Scratch(`${form}-copy`).path];
  const limits = {
    reserveBytes: 0,
    ...(form === "snapshots" && { snapshotEntries: 2, keptEntries: 1 }),
  };
  const holders = await write(original, port, limits);
  for (const name of form === "snapshots" ? ["data", "backups"] : ["data"]) {
    for (const folder of [copy, join(packed, form)]) {
      cpSync(join(original, name), join(folder, name), { recursive: true });
    }
  }
  const scene = await openScene(new SplitPlatform(release, copy, port + 16), holders);
  for (const { zone, home } of interrupted) {
    strictEqual((await scene.west.zones.show(zone))?.home, home, `${zone} did not move`);
  }
  const observed: Record<string, object> = {};
  for (const [name, observe] of Object.entries(observations[form] ?? {})) {
    observed[name] = await observe(scene);
  }
  await scene.platform.stop();
  const text = JSON.stringify({ holders, observed }, undefined, 2);
  writeFileSync(join(packed, form, "record.json"), `${text}\n`);
}

async function write(folder: string, port: number, limits: object): Promise<Holder[]> {
  const network = new WanNetwork(["us-west", "eu-west", "eu-central"], measuredRoundTripTimes);
  const hidden = new Map<string, object>();
  for (const { node, site } of interrupted) {
    const listen = addressOf(`${node} hidden`, port);
    hidden.set(node, { listen });
    await network.listen("us-west", site, listen, addressOf(node, port));
  }
  const layout = layoutOf((node) => ({ limits, ...hidden.get(node) }));
  const platform = new SplitPlatform(release, folder, port, layout);
  const holders = await writeContents(platform);
  const west = await platform.main.connect("us-west");
  await until("two moves under way", 60_000, () => interruptMoves(west, network));
  await Promise.all([platform.main.stopNodes(), platform.apart.stopNodes()]);
  network.close();
  return holders;
}

/** Returns undefined if the servers have cancelled a move meanwhile, as they do after 10 s. */
async function interruptMoves(west: Meridian, network: WanNetwork): Promise<true | undefined> {
  const countMoving = async (): Promise<number> => {
    const zones = await Promise.all(interrupted.map(({ zone }) => west.zones.show(zone)));
    return zones.filter((zone) => zone?.moving !== undefined).length;
  };
  if ((await countMoving()) > 0) return undefined;
  network.heal();
  const seals = interrupted.map(async ({ zone, home, site }) => {
    await west.set(`${zone}/value`, "the last write before the seal");
    await new Promise((onStep, reject) => {
      west.zones.move(zone, home, { onStep }).catch(reject);
    });
    network.partition(site);
  });
  await Promise.allSettled(seals);
  // These writes make a snapshot due, which then begins within 2 s.
  await Promise.all([1, 2, 3].map(() => west.create("/padding-", "", { sequential: true })));
  await sleep(3_000);
  return (await countMoving()) === interrupted.length || undefined;
}
