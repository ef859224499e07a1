import { standIn } from "@meridian/serving/harness";
import type { PeerTransport } from "@meridian/transport";
import { CreateMode, type MeridianError } from "@meridian/wire";
import { expect, test } from "vitest";
import { type GroupOptions, Scene } from "../harness/index.ts";

const plan = { cluster: "us-west", voters: 3 };
const root = "/regions/us-west";

/** A cluster, and callers without a session. Each write that is applied leaves one znode. */
async function stage(seed: number, options: Partial<GroupOptions> = {}) {
  const scene = new Scene(seed, [plan]);
  const group = await scene.group(plan, options);
  const leader = (await group.led()).place.node;
  const followers = group.followers.map(({ place }) => place.node);
  scene.join("tool");
  await scene.run(1_000);
  const calls: Promise<string>[] = [];
  const write = async (nodes: readonly string[], rounds = 8): Promise<void> => {
    for (let round = 0; round < rounds; round += 1) {
      for (const node of nodes) {
        const create = {
          path: `${root}/w${calls.length}-`,
          mode: CreateMode.PERSISTENT_SEQUENTIAL,
        };
        const call = scene.network
          .openChannel("tool", node)
          .execute({ create }, { deadlineMs: 60_000 });
        calls.push(
          call.then(
            () => "done",
            ({ code }: MeridianError) => code,
          ),
        );
      }
      await scene.run(1);
    }
  };
  /** The distinct pairs of an answer and the number of times that its write was applied. */
  const fates = async (): Promise<readonly string[]> => {
    const answers = await scene.clock.settled(Promise.all(calls));
    await scene.run(2_000);
    const { names = [] } = group.member(followers[0]!).tree.children(root) ?? {};
    const times = (at: number) => names.filter((name) => name.startsWith(`w${at}-`)).length;
    return [...new Set(answers.map((answer, at) => `${answer} ${times(at)}`))].toSorted((a, b) =>
      a < b ? -1 : 1,
    );
  };
  const replaced = () =>
    scene.until("another member leads", () =>
      followers.some((it) => group.member(it).replica.isSettled),
    );
  return { scene, group, leader, followers, write, fates, replaced };
}

type Stage = Awaited<ReturnType<typeof stage>>;

const faults: Record<string, (it: Stage) => unknown> = {
  crashes: ({ group, leader }) => group.crash(leader),
  "is cut off": ({ scene, leader }) => scene.isolate(leader),
  hangs: ({ group, leader }) => group.life(leader).clock.pause(),
  "hands over": ({ group, leader, followers }) =>
    group.member(leader).replica.transferLeadership(followers[0]!),
};

test.each(Object.entries(faults))(
  "no write fails or repeats when the leader %s",
  async (_, fail) => {
    for (const seed of [1, 2, 3, 4]) {
      const it = await stage(seed);
      await it.write(it.followers);
      fail(it);
      await it.write(it.followers);
      await it.replaced();
      it.scene.heal();
      if (it.group.runs(it.leader)) it.group.life(it.leader).clock.resume();
      expect(await it.fates(), `seed ${seed}`).toEqual(["done 1"]);
    }
  },
);

test("a deposed leader that returns completes the writes of its own callers", async () => {
  const { scene, leader, followers, write, fates, replaced } = await stage(1);
  await write([leader]);
  scene.link([leader], followers, { cut: true });
  await write([leader]);
  await replaced();
  scene.heal();
  expect(await fates()).toEqual(["done 1"]);
});

test("a write whose fate a snapshot hides is unknown, and is not sent again", async () => {
  const limits = { snapshotEntries: 20, keptEntries: 5 };
  const { scene, group, leader, followers, write, fates } = await stage(1, { limits });
  const [behind = "", next = ""] = followers;
  await write([behind]);
  scene.link([behind], [leader, next], { cut: true });
  await scene.run(100);
  group.member(leader).replica.transferLeadership(next);
  await scene.run(5_000);
  await write([next], 100);
  await scene.run(5_000);
  scene.heal();
  const found = await fates();
  expect(found.filter((it) => it !== "UNKNOWN 0")).toEqual(["UNKNOWN 1", "done 1"]);
});

const olderRelease = (_: unknown, peers: PeerTransport): PeerTransport =>
  standIn(peers, {
    send: (to, { livenessAnswer: answer, ...frame }) =>
      peers.send(to, { ...frame, livenessAnswer: answer && { ...answer, boundTerm: 0 } }),
  });

test("a write that went to a leader of an earlier release is not sent again", async () => {
  const { scene, leader, followers, write, fates } = await stage(1, {
    hooks: { peers: olderRelease },
  });
  scene.isolate(leader);
  await write(followers);
  expect(await fates()).toEqual(["UNKNOWN 0"]);
});

test("a write that a leader may have passed to a backend is not sent again", async () => {
  const { scene, group, followers, leader, write, fates, replaced } = await stage(1);
  const [next = "", other = ""] = followers;
  group.member(next).replica.arbiter = { intake: () => "accepted", permits: () => true };
  group.member(leader).replica.transferLeadership(next);
  await replaced();
  await scene.run(1_000);
  await write([next, other]);
  await scene.run(100);
  group.member(next).replica.transferLeadership(leader);
  expect(await fates()).toEqual(["UNKNOWN 0"]);
});

test("a write that a broken link lost ends soon, if the leader stays", async () => {
  const { scene, leader, followers, write, fates } = await stage(1);
  scene.link([leader], followers.slice(1), { cut: true });
  await write(followers.slice(1));
  await scene.run(1_100);
  scene.heal();
  const sinceMs = scene.clock.nowMs();
  expect(await fates()).toEqual(["UNKNOWN 0"]);
  expect(scene.clock.nowMs() - sinceMs).toBeLessThan(5_000);
});
