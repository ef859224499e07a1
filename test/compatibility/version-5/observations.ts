/**
 * What programs find on a platform that starts from the fixture. The release made the same
 * observations on the same data, in the same order, and the fixture has its results.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";

import type { Meridian } from "@meridian/client";

import { runLines } from "../version-2/command-lines.ts";
import { runReports } from "../version-3/command-lines.ts";
import { readTree } from "../version-4/observations.ts";
import type { Shape } from "./configurations.ts";
import { type Sessions, wholeBackup } from "./contents.ts";
import { changeKeys, readKeys, readLatest, tryUsers } from "./etcd.ts";
import {
  callSdk,
  commandLines,
  initLine,
  readLocally,
  readMetrics,
  reportLines,
} from "./programs.ts";
import type { SmallPlatform } from "./small-platform.ts";
import { changeZnodes, readZnodes } from "./zookeeper.ts";

/** A running platform, a client in us-west, and the sessions that the fixture's writer left. */
export interface Scene {
  readonly platform: SmallPlatform;
  readonly west: Meridian;
  readonly sessions: Sessions;
}

type Observations = Readonly<Record<string, (scene: Scene) => Promise<object>>>;

/** Starts the nodes on the data of the fixture. */
export async function openScene(platform: SmallPlatform, sessions: Sessions): Promise<Scene> {
  await platform.startAll();
  return { platform, west: await platform.connect("us-west"), sessions };
}

/** The observations that leave the data as it is. */
export const readings: Observations = {
  "each store has its protocol, port, root, home and quota": ({ platform }) => listStores(platform),
  "znodes of the SDK have their data and Stat": ({ west }) => readTree(west, "/global/kept"),
  "etcd stores have their keys, leases and old revisions": ({ platform }) =>
    platform.byStore("keys", readKeys),
  "etcd's users have their passwords and roles": ({ platform }) =>
    platform.byStore("users", tryUsers),
  "ZooKeeper stores have their znodes and zxids": ({ platform }) =>
    platform.byStore("znodes", readZnodes),
};

const ofData: Observations = {
  ...readings,
  "etcd's revisions grow, and the end of a lease spares the other stores": ({ platform }) =>
    platform.byStore("keys", changeKeys),
  "ZooKeeper's sessions resume, and its ACLs hold": ({ platform, sessions }) =>
    platform.byStore("znodes", (store) => changeZnodes(store, sessions[store.name]!)),
};

const ofRegion: Observations = {
  "the region serves strict reads": async ({ platform, west }) => ({
    stored: await readTree(west, "/switches/checkout"),
    ofStore: (await west.zones.show("/stores/local-keys"))?.strictReads,
    read: await readLocally(await platform.connect("eu-west"), west, "off"),
  }),
  "a moved store moves again, with its users and revisions": async ({ platform }) => {
    await platform.run("store move moved-users --to global");
    return platform.byStore("users", tryUsers);
  },
};

const ofBackup: Observations = { "empty nodes start from the backup": restoreFleet };

/** A folder of the archive. Only the fixture's writer applies the `limits`. */
export interface Form extends Shape {
  /** Observations by name. Later ones change the data. */
  readonly observations: Observations;
}

/** The platforms of the fixture, by their folders in the archive. */
export const forms: Readonly<Record<string, Form>> = {
  small: { hasRegion: false, observations: { ...ofData, ...ofBackup } },
  logs: { hasRegion: true, observations: { ...ofData, ...ofRegion } },
  snapshots: {
    hasRegion: true,
    limits: { snapshotEntries: 2, keptEntries: 1 },
    observations: {
      ...ofData,
      ...ofRegion,
      "SDK calls have their results and codes": ({ west }) => callSdk(west),
      "metrics keep their names and types": ({ platform }) => readMetrics(platform),
      "command lines have their exit codes and JSON": async ({ platform }) => {
        await platform.run(initLine);
        return runLines(platform, commandLines);
      },
      "reports keep their exit codes, keys and types": ({ platform }) =>
        runReports(platform, reportLines),
      ...ofBackup,
    },
  },
};

async function listStores(platform: SmallPlatform): Promise<object> {
  const keys = ["stores", "name", "protocol", "port", "root", "home", "quotaBytes"];
  const listed: unknown = JSON.parse(await platform.run("store ls -o json"));
  return JSON.parse(JSON.stringify(listed, keys)) as object;
}

async function restoreFleet({ platform }: Scene): Promise<object> {
  await platform.stop();
  rmSync(join(platform.folder, "data"), { recursive: true });
  await platform.startAll(["--restore", wholeBackup]);
  const west = await platform.connect("us-west");
  return {
    stores: await listStores(platform),
    motto: (await west.get("/global/kept/motto", { consistency: "strict" })).text,
    strictReads: (await west.zones.show("/stores/local-keys"))?.strictReads,
    keys: await platform.byStore("keys", readLatest),
    users: await platform.byStore("users", tryUsers),
    znodes: await platform.byStore("znodes", readZnodes),
  };
}
