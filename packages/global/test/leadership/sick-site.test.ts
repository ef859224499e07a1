import { expect, test } from "vitest";
import { sites } from "./sites.ts";

type Sites = Awaited<ReturnType<typeof sites>>;

/** Adds 700 ms in steps, so that no single gap deposes the leader. */
async function sicken({ slow, load }: Sites): Promise<void> {
  for (let addedMs = 100; addedMs <= 700; addedMs += 200) {
    slow(addedMs);
    await load(200);
  }
}

const alarmsOf = ({ group }: Sites) => group.names.flatMap((it) => group.member(it).health.alarms);

test.each(["three", "witness", "several"] as const)(
  "a slow site loses the lead, says why, and gets it back only when it is well: %s",
  async (layout) => {
    const all = await sites(layout, 1, 1_000);
    const { scene, slow, load, site, term } = all;
    await sicken(all);
    expect(site()).toBe("primary");
    await load(9_000);
    expect(["secondary", "third"]).toContain(site());
    const away = term();
    await scene.run(120_000);
    expect(term()).toBe(away);
    expect(alarmsOf(all).map(({ text }) => text)).toEqual(
      all
        .of("primary")
        .map((node) => expect.stringMatching(`^${node} avoids the lead.* 7\\d\\d ms`)),
    );
    slow(0);
    await scene.run(20_000);
    expect([site(), alarmsOf(all)]).toEqual(["primary", []]);
  },
);

test("a slow site does not win the next election", async () => {
  const all = await sites("several", 2);
  await sicken(all);
  await all.load(12_000);
  all.group.crash(all.group.leader!.place.node);
  await all.scene.run(5_000);
  expect(all.site()).toBe("secondary");
});

test("a slow site leads if no other can", async () => {
  const all = await sites("witness", 2);
  await sicken(all);
  await all.load(12_000);
  all.group.crash(all.of("secondary")[0]!);
  await all.scene.run(20_000);
  expect(all.site()).toBe("primary");
});

test("the lead stays if all links are slow", async () => {
  const all = await sites("three", 1);
  const before = all.term();
  all.scene.link(all.of("secondary"), all.of("third"), { delayMs: 400 });
  await sicken(all);
  await all.load(20_000);
  expect([all.term(), alarmsOf(all)]).toEqual([before, []]);
});

test("the lead stays where it is held", async () => {
  const all = await sites("three", 1);
  const { replica } = all.group.leader!;
  replica.proposeConfiguration({ ...replica.configuration, heldBy: "primary" });
  const before = all.term();
  await sicken(all);
  await all.load(20_000);
  expect([all.term(), alarmsOf(all).map(({ kind }) => kind)]).toEqual([before, ["site-slow"]]);
});

test("a site that returns from a cut does not count as slow", async () => {
  const all = await sites("three", 1);
  all.scene.isolate(...all.of("primary"));
  await all.load(4_000);
  all.scene.heal();
  for (let second = 0; second < 10; second += 1) {
    await all.load(1_000);
    expect(alarmsOf(all)).toEqual([]);
  }
});

test("the times of a slow start do not remain the usual ones", async () => {
  const all = await sites("three", 1, undefined, 500);
  await all.load(10_000);
  all.slow(0);
  await all.load(3_000);
  await sicken(all);
  expect(all.site()).toBe("primary");
  await all.load(9_000);
  expect(["secondary", "third"]).toContain(all.site());
});

test("a site whose links still delay a part of the exchanges has not recovered", async () => {
  const all = await sites("three", 1, 1_000);
  await sicken(all);
  await all.load(9_000);
  const away = all.term();
  all.slow(0);
  // This is how lost packets look above TCP.
  for (let gap = 0; gap < 15; gap += 1) {
    all.scene.isolate(...all.of("primary"));
    await all.load(750);
    all.scene.heal();
    await all.load(1_250);
    expect([all.term(), alarmsOf(all).length]).toEqual([away, 1]);
  }
});

test("a slow site that has lost the lead in an election also says why it stays away", async () => {
  const all = await sites("three", 1, 1_000);
  all.scene.isolate(...all.of("primary"));
  await all.load(10_000);
  all.slow(700);
  all.scene.heal();
  await all.load(15_000);
  expect(alarmsOf(all).map(({ kind }) => kind)).toEqual(["site-slow"]);
});

test.each([1, 2, 3, 4, 5, 6])(
  "no site stays away if all links slow down at once: %i",
  async (seed) => {
    const all = await sites("three", seed);
    const { scene, group } = all;
    const delay = (delayMs: number) => scene.link(group.names, group.names, { delayMs });
    delay(10);
    await all.load(5_000);
    // Each site then compares its new time with the others' reports from this short trouble.
    delay(100);
    await all.load(1_000);
    delay(10);
    await all.load(2_000);
    const before = all.term();
    delay(250);
    await all.load(10_000);
    expect([all.term(), alarmsOf(all)]).toEqual([before, []]);
  },
);
