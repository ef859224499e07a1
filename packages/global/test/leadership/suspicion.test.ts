import { beginCall } from "@meridian/replica/harness";
import { expect, test } from "vitest";
import { sites } from "./sites.ts";

const seeds = [1, 2, 3, 4, 5, 6, 7, 8];

test.each(["three", "witness", "several"] as const)(
  "a silent primary pauses writes for at most 1.5 s of virtual time: %s",
  async (layout) => {
    const all = [];
    for (const seed of seeds) {
      const { scene, of, load } = await sites(layout, seed);
      scene.isolate(...of("primary"));
      all.push(await load(2_000));
    }
    expect(Math.max(...all)).toBeLessThanOrEqual(1_500);
  },
);

test.each(["crashes", "falls silent"])("if its leader %s, the primary leads on", async (how) => {
  for (const seed of seeds) {
    const { scene, group, load, site, term } = await sites("several", seed);
    const [leader, before] = [group.leader!.place.node, term()];
    if (how === "crashes") group.crash(leader);
    else scene.isolate(leader);
    expect(await load(1_500)).toBeLessThan(800);
    expect([site(), term()]).toEqual(["primary", before + 1]);
  }
});

test("repeated stalls of 700 ms cost one election, and then none", async () => {
  const { scene, group, load, term } = await sites("three", 1);
  const before = term();
  for (let stall = 0; stall < 8; stall += 1) {
    const { clock } = group.life(group.leader!.place.node);
    clock.pause();
    await load(700);
    clock.resume();
    await scene.run(30_000);
    await load(500);
    expect(term()).toBe(before + 1);
  }
});

test("a cluster that has long been idle keeps its leader, and replaces it within 2 s", async () => {
  const { scene, of, load, term } = await sites("witness", 1);
  const before = term();
  await scene.run(40_000);
  expect(term()).toBe(before);
  scene.isolate(...of("primary"));
  expect(await load(3_000)).toBeLessThan(2_000);
});

test("a leader that returns amid a vote, and spoils it, is replaced within a second", async () => {
  const { scene, group, of, load } = await sites("witness", 1);
  const [old, rival] = [group.leader!, group.member(of("secondary")[0]!)];
  scene.isolate(...of("primary"));
  beginCall({ create: { path: "/global/b" } }, { at: old });
  await scene.until("the vote begins", () => rival.replica.soft.role === "candidate");
  scene.heal();
  expect(await load(2_000)).toBeLessThan(1_000);
});

test("a leader offers tickets with the news of its election", async () => {
  const { scene, group, of, load } = await sites("witness", 1);
  const { replica } = group.member(of("secondary")[0]!);
  const terms: (number | undefined)[] = [];
  replica.listen({ onSoftState: () => replica.isLeader && terms.push(replica.ticket?.term) });
  scene.isolate(...of("primary"));
  await load(2_000);
  expect(terms).toEqual([replica.soft.term]);
});

test("an earlier long stall leaves a failover well within the time that callers wait", async () => {
  const { scene, group, of, load } = await sites("three", 1, 1_000);
  scene.isolate(...of("primary"));
  await load(1_700);
  scene.heal();
  await load(30_000);
  expect(group.leader?.place.region).toBe("primary");
  scene.isolate(...of("primary"));
  expect(await load(4_000)).toBeLessThan(2_200);
});
