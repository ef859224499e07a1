/**
 * The durations that a platform promises its clients, on virtual time. System tests make the same
 * faults on real processes, and only wait for the outcome.
 */
import { expect, test } from "vitest";
import { ClientProcess } from "./client-process.ts";
import { globalGroups, regions, type Shape, wayBetween } from "./shape.ts";
import { Tiers } from "./tiers.ts";

const [primary, secondary, witnesses, far, home] = regions;
/** The delay between any two regions. Within a region it is 1 ms. */
const oneWayMs = 40;
const strictPath = "/global/a";
const homePath = `/regions/${home}/a`;
const eventual = { consistency: "eventual" } as const;

const shape: Shape = {
  global: {
    cluster: "global",
    voters: 0,
    groups: globalGroups.map((name, rank) => {
      const witness = name === "witness";
      return { name, region: regions[rank] ?? "", voters: witness ? 3 : 5, witness };
    }),
  },
  regional: regions.map((cluster) => {
    return cluster === home ? { cluster, voters: 3, observers: 1 } : { cluster, voters: 1 };
  }),
  edges: [home],
  clients: [],
  snapshotEntries: 400,
  keptEntries: 100,
  delaysMs: new Map(
    regions.flatMap((a) => {
      return regions.filter((b) => a < b).map((b) => [wayBetween(a, b), oneWayMs] as const);
    }),
  ),
};

/** Starts a platform, with a client in the home region. */
async function started() {
  const tiers = new Tiers(1, shape, () => undefined);
  await tiers.start();
  const { scene } = tiers;
  const { clock } = scene;
  tiers.join("client", home);
  const process = new ClientProcess(scene, "client", home, { ended: () => undefined });
  await clock.settled(process.connect(tiers.group(home).names, 30_000));
  const { client } = process;
  for (const path of [strictPath, homePath]) await clock.settled(client.create(path));
  await scene.run(2_000);
  const leaderOf = (cluster: string): string => tiers.group(cluster).leader?.place.node ?? "";
  expect(tiers.regionOf(leaderOf("global"))).toBe(primary);

  async function tookMs(work: Promise<unknown>): Promise<number> {
    const fromMs = clock.nowMs();
    await clock.settled(work);
    return clock.nowMs() - fromMs;
  }

  /** Writes ten times in a row, and returns the longest time without an acknowledgement. */
  async function pauseMs(path: string): Promise<number> {
    let longestMs = 0;
    for (let write = 0; write < 10; write += 1) {
      longestMs = Math.max(longestMs, await tookMs(client.set(path, "v")));
    }
    return longestMs;
  }

  return { tiers, scene, client, leaderOf, tookMs, pauseMs };
}

test("an eventual read takes under 5 ms, even after a strict one, and is fresh", async () => {
  const { scene, client, tookMs } = await started();
  await scene.clock.settled(client.get(strictPath, eventual));
  expect(await tookMs(client.get(strictPath, eventual))).toBeLessThan(5);
  // Another session opens and closes, adding entries that do not affect a mirror.
  const other = new ClientProcess(scene, "client", home, { ended: () => undefined });
  await scene.clock.settled(other.connect(["edge-1"], 30_000));
  await scene.clock.settled(other.client.create("/global/other"));
  await scene.clock.settled(other.client.close());
  await scene.run(10_000);
  await scene.clock.settled(client.get(strictPath, { consistency: "strict" }));
  const read = client.get(strictPath, eventual);
  expect(await tookMs(read)).toBeLessThan(5);
  const { receipt } = await read;
  expect(receipt.servedBy).toMatchObject({ region: home, tier: "edge" });
  expect(receipt.stalenessMs).toBeLessThan(5_000);
});

test("a regional write takes under 30 ms, and its mirror the delay plus 200 ms", async () => {
  const { tiers, scene, client, tookMs } = await started();
  for (let version = 1; version <= 15; version += 1) {
    expect(await tookMs(client.set(homePath, "v"))).toBeLessThan(30);
    await scene.run(oneWayMs + 200);
    expect(tiers.group(far).leader?.tree.stat(homePath)?.version).toBe(version);
  }
});

test("the death of the global leader or of a witness pauses writes for under 3 s", async () => {
  const { tiers, leaderOf, pauseMs } = await started();
  const witness = tiers.group("global").names.find((node) => tiers.regionOf(node) === witnesses);
  for (const node of [leaderOf("global"), witness ?? ""]) {
    tiers.kill(node);
    expect(await pauseMs(strictPath), `without ${node}`).toBeLessThan(3_000);
  }
});

test("the death of any member of a region pauses its writes for under 3 s", async () => {
  const { tiers, scene, leaderOf, pauseMs } = await started();
  for (const node of new Set([leaderOf(home), ...tiers.group(home).names])) {
    tiers.kill(node);
    expect(await pauseMs(homePath), `without ${node}`).toBeLessThan(3_000);
    await tiers.revive(node);
    await scene.until(`${node} is back`, () => tiers.isUp);
  }
});

test("the death of an edge pauses eventual reads for under 3 s", async () => {
  const { tiers, scene, client, tookMs } = await started();
  const { servedBy } = (await scene.clock.settled(client.get(homePath, eventual))).receipt;
  expect(servedBy.tier).toBe("edge");
  tiers.kill(servedBy.node);
  expect(await tookMs(client.get(homePath, eventual))).toBeLessThan(3_000);
});

test.each([primary, secondary, witnesses])(
  "the death of %s pauses strict writes for under 15 s",
  async (region) => {
    const { tiers, pauseMs } = await started();
    for (const node of tiers.within(region)) tiers.kill(node);
    expect(await pauseMs(strictPath)).toBeLessThan(15_000);
  },
);

test("a primary region that is cut off pauses strict writes for under 15 s", async () => {
  const { tiers, scene, pauseMs } = await started();
  scene.isolate(...tiers.within(primary));
  expect(await pauseMs(strictPath)).toBeLessThan(15_000);
});

test("a global leader that hangs pauses strict writes for under 15 s", async () => {
  const { tiers, leaderOf, pauseMs } = await started();
  tiers.pause(leaderOf("global"), true);
  expect(await pauseMs(strictPath)).toBeLessThan(15_000);
});

test("a transfer to another region pauses strict writes for under 2 s", async () => {
  const { tiers, scene, leaderOf, pauseMs } = await started();
  const channel = scene.network.openChannel("client", leaderOf("global"));
  const transfer = channel.transferLeadership({ region: secondary });
  expect(await pauseMs(strictPath)).toBeLessThan(2_000);
  expect(tiers.regionOf(leaderOf("global"))).toBe(secondary);
  await scene.clock.settled(transfer);
});

test.each([3_600_000, -3_600_000])(
  "a leader whose clock jumps by %d ms, and which then dies, delays no TTL or item by 30 s",
  async (jumpMs) => {
    const { tiers, scene, client, leaderOf } = await started();
    const queue = client.delayQueue(`${homePath}/queue`);
    tiers.shiftWall(leaderOf(home), jumpMs);
    const dueAtMs = scene.clock.nowMs() + 3_000;
    const { path } = await scene.clock.settled(
      client.create(`${homePath}/ticket`, "", { ttlMs: 3_000 }),
    );
    await scene.clock.settled(queue.offer("item", { delayMs: 3_000 }));
    tiers.kill(leaderOf(home));
    await scene.clock.settled(queue.take());
    await scene.until("the node is gone", () => {
      return tiers.group(home).members.every(({ tree }) => tree.get(path) === undefined);
    });
    expect(scene.clock.nowMs() - dueAtMs).toBeLessThan(30_000);
  },
);
