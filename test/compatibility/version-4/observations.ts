/**
 * What programs find on a platform that starts from the fixture. The release made the same
 * observations on the same data, in the same order, and the fixture has its results.
 */
import { readdirSync } from "node:fs";
import { join } from "node:path";

import type { Meridian } from "@meridian/client";

import { RecipeClient } from "../../system/regions/recipe-client.ts";
import { until } from "../../system/support/condition.ts";
import { runLines } from "../version-2/command-lines.ts";
import { runReports } from "../version-3/command-lines.ts";
import { type Holder, wholeBackup } from "./contents.ts";
import { changeStore, readStore } from "./etcd.ts";
import { callPlain, callSdk, commandLines, readMetrics, reportLines } from "./programs.ts";
import type { SplitPlatform } from "./split-platform.ts";

/** A running platform, a client in us-west, and the sessions that the fixture's writer left. */
export interface Scene {
  readonly platform: SplitPlatform;
  readonly west: Meridian;
  readonly holders: readonly Holder[];
}

type Observations = Readonly<Record<string, (scene: Scene) => Promise<object>>>;

const strict = { consistency: "strict" } as const;

/** Starts the nodes on the data of the fixture, and waits until no move is under way. */
export async function openScene(
  platform: SplitPlatform,
  holders: readonly Holder[],
): Promise<Scene> {
  // The global tier starts last, because it cancels a move whose homes are silent for 10 s.
  await platform.startAllBut("us-west-global-1");
  await platform.startApart("us-west-global-1");
  const west = await platform.main.connect("us-west");
  for (const { zone } of holders) {
    await until(`${zone} is not moving`, 20_000, async () => {
      return (await west.zones.show(zone))?.moving === undefined || undefined;
    });
  }
  return { platform, west, holders };
}

const ofData: Observations = {
  "the moves under way are finished, and every zone has its home": readHomes,
  "every node has its data and its Stat": (scene) =>
    byZone(scene, ({ zone }) => readTree(scene.west, zone)),
  "the write that the takeover lost is in the journal": ({ platform }) =>
    runLines(platform.main, ["journal ls /taken"]),
  "each etcd store has its keys, revisions, history and lease": ({ platform }) =>
    Promise.all(platform.stores.map(readStore)),
  "etcd's revisions grow, and the end of a lease spares the other stores": async ({ platform }) => {
    const results: object[] = [];
    for (const store of platform.stores) results.push(await changeStore(store));
    return results;
  },
  "sessions keep their locks unless taken over, and fencing tokens grow": (scene) =>
    byZone(scene, (holder) => resumeSession(scene, holder)),
  "versions and sequence numbers continue": (scene) =>
    byZone(scene, async ({ zone }) => ({
      version: (await scene.west.set(`${zone}/value`, "later")).stat.version,
      path: (await scene.west.create(`${zone}/job-`, "", { sequential: true })).path,
    })),
};

/** Observations by folder of the archive, and by name. Later ones change the data. */
export const observations: Readonly<Record<string, Observations>> = {
  logs: ofData,
  snapshots: {
    ...ofData,
    "plain gRPC calls have their results and codes": ({ platform }) => callPlain(platform),
    "SDK calls have their results and codes": ({ west }) => callSdk(west),
    "metrics keep their names and types": ({ platform }) => readMetrics(platform),
    "command lines have their exit codes and JSON": ({ platform }) =>
      runLines(platform.main, commandLines),
    "reports keep their exit codes, keys and types": ({ platform }) =>
      runReports(platform.main, reportLines),
    "the nodes of the fleet file start from the backup": restoreFleet,
  },
};

async function byZone(
  { holders }: Scene,
  observe: (holder: Holder) => Promise<object>,
): Promise<object> {
  const results = holders.map(async (holder) => [holder.zone, await observe(holder)] as const);
  return Object.fromEntries(await Promise.all(results));
}

function readHomes(scene: Scene): Promise<object> {
  return byZone(scene, async ({ zone }) => {
    const { home, consistency, stores, moved } = (await scene.west.zones.show(zone)) ?? {};
    return { home, consistency, stores, from: moved?.from, isLost: moved?.isLost };
  });
}

/** The nodes at and below a path, from their home. Doors rewrite their nodes when they start. */
export async function readTree(client: Meridian, path: string): Promise<object> {
  const { text, stat } = await client.get(path, strict);
  const tree = { [path]: { text, stat } };
  for (const name of (await client.children(path, strict)).names) {
    if (name !== "etcd") Object.assign(tree, await readTree(client, `${path}/${name}`));
  }
  return tree;
}

/** Uses a stored session, and hands its lock to the SDK. */
async function resumeSession({ platform, west }: Scene, holder: Holder): Promise<object> {
  const { zone, session, fencingToken } = holder;
  using recipes = new RecipeClient(platform.addressOf("eu-west-1"));
  const path = `${zone}/lock`;
  const renewal = await recipes.refusal("KeepAlive", { session });
  const queues: Record<string, object> = {};
  for (const name of ["lock", "sdk-lock", "election"]) {
    const first = await recipes.call("Leader", { path: `${zone}/${name}` });
    queues[name] = { node: first.node, fencingToken: first.fencingToken };
  }
  const counter = (await recipes.call("GetCounter", { path: `${zone}/counter` })).value;
  if (renewal === "") await recipes.call("Unlock", { path, session, fencingToken });
  const next = await west.lock(path).acquire({ deadlineMs: 60_000 });
  await next.release();
  return { renewal, queues, counter, tokenGrows: next.fencingToken > fencingToken };
}

/** Replaces the platform with the one that the fleet file describes, on empty data directories. */
async function restoreFleet(scene: Scene): Promise<object> {
  const { main } = scene.platform;
  await scene.platform.stop();
  await main.run("fleet render fleet.yaml --to rendered --format config");
  const folder = join(main.folder, "rendered/config");
  const files = readdirSync(folder).toSorted();
  main.start(
    files.map((file) => join(folder, file)),
    ["--restore", wholeBackup],
  );
  const west = await main.connect("us-west");
  const zones = await byZone(scene, async ({ zone, fencingToken }) => {
    const { text, stat } = await until(`the restored ${zone}`, 20_000, () =>
      west.get(`${zone}/value`, strict),
    );
    const { names } = await west.children(zone, strict);
    const next = await west.lock(`${zone}/lock`).acquire({ deadlineMs: 60_000 });
    const jobs = names.filter((name) => name.startsWith("job-"));
    return { text, version: stat.version, jobs, tokenGrows: next.fencingToken > fencingToken };
  });
  return { files, zones, homes: await readHomes({ ...scene, west }) };
}
