/** Upgrades the last release one node at a time, while its SDK and its command stay in use. */
import { join } from "node:path";

import * as sdk from "@meridian/client";
import { expect, test } from "vitest";

import type { Release } from "../../compatibility/version-2/platform.ts";
import { globalNodes, regionalNode } from "../../compatibility/version-5/configurations.ts";
import { writeContents } from "../../compatibility/version-5/contents.ts";
import { changeKeys } from "../../compatibility/version-5/etcd.ts";
import { readings, type Scene } from "../../compatibility/version-5/observations.ts";
import { readLocally } from "../../compatibility/version-5/programs.ts";
import { SmallPlatform } from "../../compatibility/version-5/small-platform.ts";
import { changeZnodes } from "../../compatibility/version-5/zookeeper.ts";
import { until } from "../support/condition.ts";
import { earlierRelease, hasEarlierRelease } from "../support/earlier-release.ts";
import { MixedLoad } from "../support/mixed-load.ts";
import { program } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { base64, Gateway } from "./gateway.ts";

const commit = "f158a394";
const current: Release = { program, sdk };
/** Each release has to read the other's snapshots. */
const shape = { hasRegion: true, limits: { snapshotEntries: 50 } };
const [primary, secondary, tertiary] = globalNodes;
/** Ends an operation that hangs. It is no limit for the pause that a restart causes. */
const deadlineMs = 120_000;

test("stores, sessions and local strict reads outlast the upgrade", async (context) => {
  context.skip(!hasEarlierRelease(commit), `needs commit ${commit} in the repository's history`);
  const built = earlierRelease(commit);
  const released: Release = {
    program: join(built, "packages/cli/bin/meridian.js"),
    sdk: (await import(join(built, "packages/client/dist/index.js"))) as Release["sdk"],
  };
  await using scratch = new Scratch("last-release");
  await using fleet = await startFleet(scratch, released);
  const { platform } = fleet;
  const sessions = await writeContents(platform);
  const [west, east] = [await platform.connect("us-west"), await platform.connect("eu-west")];
  const scene = { platform, west, sessions };
  const stored = await readAll(scene);
  const load = await startLoad(platform, released);
  const verify = async (step: string): Promise<void> => {
    const enough = load.count + 24;
    expect(await readLocally(east, west, step)).toEqual([step]);
    expect({ [step]: await readAll(scene) }).toMatchObject({ [step]: stored });
    await until(`the load goes on after ${step}`, 30_000, () => load.count > enough || undefined);
  };

  for (const node of [regionalNode, tertiary, secondary, primary]) {
    await fleet.replace(node, current);
    await verify(`the upgrade of ${node}`);
  }
  // The way back is open until the upgrade is finalized.
  await fleet.replace(tertiary, released);
  await verify("a downgrade");
  // The command also compares the digests of members that are at the same index.
  await platform.run("check --for 2s");
  const operator = await fleet.replace(tertiary, current);
  await expect(operator.run("store set keys --quota 1GiB")).rejects.toThrow("finalize");
  const capped = "store create capped --protocol etcd --max-watches 5";
  await expect(operator.run(capped)).rejects.toThrow("finalize");
  await createAndDelete(operator);
  await until("the upgrade is finalized", 30_000, () => operator.run("fleet finalize"));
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
});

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
async function startFleet(scratch: Scratch, first: Release) {
  const port = await claimPorts("servers");
  const platformOf = (release: Release) => new SmallPlatform(release, scratch.path, port, shape);
  const flagsOf = (node: string) => ["--fleet", join(scratch.path, "fleet.yaml"), "--node", node];
  const platform = platformOf(first);
  const servers = new Map([regionalNode, ...globalNodes].map((node) => [node, platformOf(first)]));
  for (const [node, server] of servers) server.start([], flagsOf(node));
  await servers.get(primary)?.untilServing();
  return {
    platform,
    async replace(node: string, release: Release): Promise<SmallPlatform> {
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

function readAll(scene: Scene): Promise<object[]> {
  const ids = scene.platform.byStore("keys", async ({ address }) => {
    const { header } = await new Gateway(address).must("kv/range", { key: base64("/none") });
    expect(header).toHaveProperty("cluster_id");
    return { ids: JSON.stringify(header, ["cluster_id", "member_id"]) };
  });
  return Promise.all([ids, ...Object.values(readings).map((read) => read(scene))]);
}
