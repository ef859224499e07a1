/** Upgrades the last release one node at a time, while its SDK and its command stay in use. */
import { join } from "node:path";

import * as sdk from "@meridian/client";
import { expect, type TestContext } from "vitest";

import { typeBlock } from "../system/cluster/incident-page.ts";
import { base64, Gateway } from "../system/stores/gateway.ts";
import { until } from "../system/support/condition.ts";
import { earlierRelease, hasEarlierRelease } from "../system/support/earlier-release.ts";
import { MixedLoad } from "../system/support/mixed-load.ts";
import { program, untilEnd } from "../system/support/program.ts";
import { claimPorts, Scratch } from "../system/support/scratch.ts";
import { expectFinalized } from "./finalized.ts";
import { Rebuilds } from "./rebuilds.ts";
import type { Release } from "./version-2/platform.ts";
import { globalNodes, regionalNode } from "./version-5/configurations.ts";
import type { Sessions } from "./version-5/contents.ts";
import { changeKeys } from "./version-5/etcd.ts";
import type { Scene } from "./version-5/observations.ts";
import { readLocally } from "./version-5/programs.ts";
import type { SmallPlatform } from "./version-5/small-platform.ts";
import { changeZnodes } from "./version-5/zookeeper.ts";

type SceneOf<Kind> = Scene & { readonly platform: Kind };

/** What the platform of the last release holds. */
export interface Start<Kind extends SmallPlatform> {
  /** Returns a platform with a region, without starting it. */
  platformOf(release: Release, folder: string, basePort: number, limits: object): Kind;
  /** Writes the files that the nodes need for their first start. */
  prepare(platform: Kind): Promise<void>;
  /** Fills the platform, with at least the contents of version 5. */
  write(platform: Kind): Promise<Sessions>;
  /** Observations that must have the same result after each step. */
  readonly readings: Readonly<Record<string, (scene: SceneOf<Kind>) => Promise<object>>>;
  /** Checks today's command after all nodes are upgraded, and before the upgrade is finalized. */
  beforeFinalizing(operator: Kind): Promise<void>;
}

const current: Release = { program, sdk };
/** Each release has to read the other's snapshots. */
const limits = { snapshotEntries: 50 };
const [primary, secondary, tertiary] = globalNodes;
/** Ends an operation that hangs. It is no limit for the pause that a restart causes. */
const deadlineMs = 120_000;

/** Upgrades four nodes under load, takes each cluster back and forth, and finalizes. */
export async function expectUpgrade<Kind extends SmallPlatform>(
  context: TestContext,
  start: Start<Kind>,
): Promise<void> {
  const { readings } = start;
  context.skip(!hasEarlierRelease(), "needs the last release in the repository's history");
  const built = earlierRelease();
  const released: Release = {
    program: join(built, "packages/cli/bin/meridian.js"),
    sdk: (await import(join(built, "packages/client/dist/index.js"))) as Release["sdk"],
  };
  await using scratch = new Scratch("rolling-upgrade");
  await using fleet = await startFleet(scratch, released, start);
  const { platform } = fleet;
  const sessions = await start.write(platform);
  const rebuilds = new Rebuilds(scratch.path);
  context.onTestFinished(() => rebuilds.close());
  const west = await platform.connect("us-west");
  const east = await platform.connect("eu-west");
  const scene = { platform, west, sessions };
  const stored = await readAll(scene, readings);
  const load = await startLoad(platform, released);
  const verify = async (step: string): Promise<void> => {
    const enough = load.count + 24;
    expect(await readLocally(east, west, step)).toEqual([step]);
    expect({ [step]: await readAll(scene, readings) }).toMatchObject({ [step]: stored });
    await until(`the load goes on after ${step}`, 30_000, () => load.count > enough || undefined);
  };

  for (const node of [regionalNode, tertiary, secondary, primary]) {
    await fleet.replace(node, current);
    await verify(`the upgrade of ${node}`);
  }
  // The way back is open until the upgrade is finalized.
  for (const node of [tertiary, regionalNode]) await fleet.replace(node, released);
  await verify("the way back");
  // The command also compares the digests of members that are at the same index.
  await platform.run("check --for 2s");
  const operator = await fleet.replace(regionalNode, current);
  await expectMixed(operator);
  await fleet.replace(tertiary, current);
  await start.beforeFinalizing(operator);
  await createAndDelete(operator);
  await finalize(operator);
  await verify("finalizing");
  expect(await load.stop()).toEqual({ failures: [], lostSessions: [], lost: [] });

  await platform.byStore("keys", async (store) => {
    expect(await changeKeys(store)).toMatchObject({ revisionGrows: true });
  });
  await platform.byStore("znodes", async (store) => {
    const { session } = await changeZnodes(store, sessions[store.name]!);
    expect(session).toMatchObject({ ephemerals: [["/owner"]], zxidGrows: true });
  });
  expect(await operator.run("store set keys --quota 1GiB")).toContain("of 1073741824");
  await operator.run("store rm moved-keys --delete-data");
  expect(await operator.run("store ls --all")).not.toContain("moved-keys");
  expect(rebuilds.nodes).toEqual([]);

  for (const node of [regionalNode, tertiary]) {
    expect(await fleet.refusalOf(node, released)).toContain("was written by a later release");
  }
}

/** While a node runs the last release, `status` says so, and the upgrade cannot be finalized. */
async function expectMixed(operator: SmallPlatform): Promise<void> {
  await until("status tells of mixed versions", 30_000, async () => {
    const { stderr } = await untilEnd(operator.spawn("status"));
    return stderr.includes("mixed versions") || undefined;
  });
  expect(await untilEnd(operator.spawn("fleet finalize"))).toMatchObject({ code: 5 });
}

/** Follows the manual's steps for an upgrade that is not finalized, with two clusters. */
async function finalize(operator: SmallPlatform): Promise<void> {
  await typeBlock("An upgrade is not finalized", 0, async (args) => {
    const ended = await untilEnd(operator.spawn(args.join(" ")));
    // The manual's example has one cluster, whose name is `local`.
    const asInManual = (text: string): string =>
      text.replace("upgrade of us-west", "upgrade of local").replace("2 clusters", "1 cluster");
    return { ...ended, stdout: asInManual(ended.stdout), stderr: asInManual(ended.stderr) };
  });
  await expectFinalized(operator);
}

/** The second store has neither the keys nor the history of the first. */
async function createAndDelete(operator: SmallPlatform): Promise<void> {
  const revisions: number[] = [];
  while (revisions.length < 2) {
    const line = await operator.run("store create meanwhile --protocol etcd");
    const door = new Gateway(/[\d.]+:\d+/.exec(line)?.[0] ?? "");
    expect(await door.list("/a/")).toEqual([]);
    for (const revision of revisions)
      await expect(door.list("/a/", { revision })).rejects.toThrow("compacted");
    revisions.push(await door.put("/a/b/c", "old"));
    await operator.run("store rm meanwhile --delete-data");
  }
}

/** Starts a process for each node. `platform` has none, and runs the release's clients. */
async function startFleet<Kind extends SmallPlatform>(
  scratch: Scratch,
  first: Release,
  start: Start<Kind>,
) {
  const port = await claimPorts("servers");
  const platformOf = (release: Release) => start.platformOf(release, scratch.path, port, limits);
  const flagsOf = (node: string) => ["--fleet", join(scratch.path, "fleet.yaml"), "--node", node];
  const platform = platformOf(first);
  await start.prepare(platform);
  const servers = new Map([regionalNode, ...globalNodes].map((node) => [node, platformOf(first)]));
  for (const [node, server] of servers) server.start([], flagsOf(node));
  await servers.get(primary)?.untilServing();
  return {
    platform,
    async replace(node: string, release: Release): Promise<Kind> {
      await servers.get(node)?.stop();
      const server = platformOf(release);
      servers.set(node, server);
      server.start([], flagsOf(node));
      await server.untilServing();
      await until(`${node} is ready`, 30_000, () =>
        server.run(`fleet ready fleet.yaml --node ${node}`),
      );
      return server;
    },
    /** Restarts a node on a release that must exit. Returns what that has printed. */
    async refusalOf(node: string, release: Release): Promise<string> {
      await servers.get(node)?.stop();
      const server = platformOf(release);
      server.start([], flagsOf(node));
      return (await until(`${node} exits`, 30_000, () => server.failure)).message;
    },
    [Symbol.asyncDispose]: () => platform.stop(),
  };
}

function startLoad(platform: SmallPlatform, release: Release): Promise<MixedLoad> {
  const place = { region: "us-west", endpoints: [platform.addressOf(regionalNode)] };
  const patience = { deadlineMs, strictDeadlineMs: deadlineMs, sessionTimeoutMs: deadlineMs };
  return MixedLoad.start({
    root: "/global",
    connect: (onSession) => release.sdk.connect({ ...place, ...patience, onSession }),
    clients: 1,
    paceMs: 500,
  });
}

function readAll<Kind extends SmallPlatform>(
  scene: SceneOf<Kind>,
  readings: Start<Kind>["readings"],
): Promise<object[]> {
  const ids = scene.platform.byStore("keys", async ({ address }) => {
    const { header } = await new Gateway(address).must("kv/range", { key: base64("/none") });
    expect(header).toHaveProperty("cluster_id");
    return { ids: JSON.stringify(header, ["cluster_id", "member_id"]) };
  });
  return Promise.all([ids, ...Object.values(readings).map((read) => read(scene))]);
}
