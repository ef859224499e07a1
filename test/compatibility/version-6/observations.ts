/**
 * What programs find on a platform that starts from the fixture. The release made the same
 * observations on the same data, in the same order, and the fixture has its results.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";

import { runLines } from "../version-2/command-lines.ts";
import { runReports } from "../version-3/command-lines.ts";
import { globalNodes } from "../version-5/configurations.ts";
import { wholeBackup } from "../version-5/contents.ts";
import { changeKeys } from "../version-5/etcd.ts";
import * as version5 from "../version-5/observations.ts";
import { changeZnodes } from "../version-5/zookeeper.ts";
import { ports } from "./configurations.ts";
import { changeHistory, readHistory, readKeys } from "./etcd.ts";
import type { Marks } from "./fixture.ts";
import type { LargePlatform } from "./large-platform.ts";
import {
  callSdk,
  commandLines,
  continuous,
  countAlarms,
  readMetrics,
  reportLines,
} from "./programs.ts";
import { readLargeZnodes, readProtected } from "./znodes.ts";

/** A running platform, and a client in us-west. */
export interface Scene extends version5.Scene {
  readonly platform: LargePlatform;
}

type Observations<Given> = Readonly<Record<string, (scene: Given) => Promise<object>>>;

/** Starts the nodes on the data of the fixture. */
export async function openScene(platform: LargePlatform, marks: Marks): Promise<Scene & Marks> {
  await platform.startAll();
  return { ...marks, platform, west: await platform.connect("us-west") };
}

/** The observations that leave the data as it is. */
export const readings: Observations<Scene> = {
  ...version5.readings,
  "each store has its state and its settings": ({ platform }) => listStores(platform),
  // Each voter reads from its own value files, and one of them decrypts.
  "each global voter has the large values and old revisions": async ({ platform }) => {
    const found: Record<string, object> = {};
    for (const node of globalNodes) found[node] = await readHistory(platform.doorOf("large", node));
    return found;
  },
  "the region has its large values and old revisions": ({ platform }) =>
    readHistory(platform.doorOf("large-west")),
  "the clone has the keys of its source": ({ platform }) => readKeys(platform.doorOf("clone")),
  "large znodes have their data": ({ west }) => readLargeZnodes(west),
  "the super digest reads a large znode that an ACL protects": ({ platform }) =>
    readProtected(platform.doorOf("logins")),
};

/** All observations by name. Later ones change the data. */
export const observations: Observations<Scene & Marks> = {
  ...readings,
  "no node has found damage, or was rebuilt": ({ platform }) => countAlarms(platform),
  "etcd's revisions grow, and leases end": ({ platform }) => platform.byStore("keys", changeKeys),
  "ZooKeeper's sessions resume, and its ACLs hold": ({ platform, sessions }) =>
    platform.byStore("znodes", (store) => changeZnodes(store, sessions[store.name]!)),
  "stored large values can be overwritten and compacted": async ({ platform }) => ({
    large: await changeHistory(platform.doorOf("large")),
    "large-west": await changeHistory(platform.doorOf("large-west")),
  }),
  "a store returns to a moment of the continuous backup": async ({ platform, moment }) => {
    const source = `--from ${continuous} --from-store large --at ${moment}`;
    await platform.run(`store create yesterday ${source} --port ${ports.yesterday}`);
    await platform.run(`store restore large --from ${continuous}`);
    return {
      atMoment: await readKeys(platform.doorOf("yesterday")),
      atEnd: await readKeys(platform.doorOf("large")),
    };
  },
  "a store starts from the snapshot that a door has saved": async ({ platform }) => {
    const source = "--from-snapshot backups/large.db";
    await platform.run(`store create imported ${source} --port ${ports.imported}`);
    return readKeys(platform.doorOf("imported"));
  },
  "SDK calls have their results and codes": async ({ platform, west }) =>
    callSdk(west, await platform.connect("eu-west")),
  "metrics keep their names, types and labels": ({ platform }) => readMetrics(platform),
  "command lines have their exit codes and JSON": ({ platform }) =>
    runLines(platform, commandLines),
  "reports keep their exit codes, keys and types": ({ platform }) =>
    runReports(platform, reportLines),
  "empty nodes start from the backup": restoreFleet,
};

async function listStores(platform: LargePlatform): Promise<object> {
  const keys = `stores name id state protocol port root home quotaBytes strictReads progressMs
    noClientCerts sasl superUser percentMax connectionsMax watchesMax`.split(/\s+/);
  const listed: unknown = JSON.parse(await platform.run("store ls --all -o json"));
  return JSON.parse(JSON.stringify(listed, keys)) as object;
}

async function restoreFleet({ platform }: Scene): Promise<object> {
  await platform.stop();
  rmSync(join(platform.folder, "data"), { recursive: true });
  platform.start(undefined, ["--restore", wholeBackup]);
  await platform.untilServing();
  return {
    stores: await listStores(platform),
    large: await readKeys(platform.doorOf("large")),
    "large-west": await readKeys(platform.doorOf("large-west")),
    znodes: await readLargeZnodes(await platform.connect("us-west")),
    protected: await readProtected(platform.doorOf("logins")),
  };
}
