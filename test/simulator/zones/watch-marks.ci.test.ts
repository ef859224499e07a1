/** A watch says what it leaves out, what it may repeat, and when a read has overtaken it. */
import { decodeToken, encodeToken, type Watch, type WatchEvent } from "@meridian/client";
import { expect, test } from "vitest";
import { groupIn } from "../groups/plans.ts";
import { homeIn } from "./policy.ts";
import { a, b, c, eventsOf, staged } from "./staged.ts";

const recursive = { recursive: true } as const;
const kept = { ...homeIn(b), residency: [b] };

function record(watch: Watch): readonly WatchEvent[] {
  const told: WatchEvent[] = [];
  void (async () => {
    for await (const event of watch) told.push(event);
  })();
  return told;
}

const marks = (told: readonly WatchEvent[]): string[] =>
  told.map(({ path, maybeSeen }) => (maybeSeen ? `${path}?` : path));

/** A platform with a node in /z/in, a zone that has no residency yet. */
async function nested() {
  const scene = await staged();
  await scene.done(scene.at(b).zones.put("/z/in", homeIn(b)));
  await scene.done(scene.at(b).create("/z/in/n", "1"));
  await scene.run(2_000);
  return scene;
}

test("a watch names the zones that its region may not hold, or ends if complete", async () => {
  const { done, run, at } = await nested();
  const running = at(c).watch("/z", recursive);
  const told = [running, at(c).watch("/z", { ...recursive, complete: true })].map(eventsOf);
  await run(1_000);
  await done(at(b).zones.put("/z/in", kept));
  await run(6_000);
  const later = [c, b].map((region) => at(region).watch("/z", recursive));
  await done(Promise.all(later.map(({ ready }) => ready)));
  expect([running, ...later].map(({ omitted }) => omitted)).toEqual([["/z/in"], ["/z/in"], []]);
  expect(told).toEqual([[], ["RESIDENCY_DENIED"]]);
});

test("a cache is served where its zones are whole, and ends if one is refused", async () => {
  const { done, run, at } = await nested();
  const running = at(c).cachedSubtree("/z");
  await done(running.ready);
  await done(at(b).zones.put("/z/in", kept));
  await run(2_000);
  const caches = [running, await done(at(a).nearCache("/z", { maxStalenessMs: 20_000 }))];
  await done(at(b).set("/z/in/n", "2"));
  await run(7_000);
  expect(running.get("/z/in/n")?.text).toBe("2");
  expect((await done(at(a).get("/z/in/n", { consistency: "eventual" }))).text).toBe("2");
  await done(at(b).zones.put("/z/in", { outside: "refused" }));
  await run(3_000);
  for (const cache of caches) expect(() => cache.get("/z/in/n")).toThrow(/RESIDENCY_DENIED/);
});

test.each([homeIn(b), { consistency: "eventual" }])(
  "a cache is as old as its oldest zone: %j",
  async (zone) => {
    const { done, run, at, stage } = await staged();
    await done(at(a).zones.put("/z/in", zone));
    await done(at(a).create("/z/in/n"));
    await run(2_000);
    const cached = at(c).cachedSubtree("/z");
    await done(cached.ready);
    await run(20_000);
    expect(cached.stalenessMs).toBeLessThan(10_000);
    stage.cut(b, true);
    await run(20_000);
    expect(cached.stalenessMs).toBeGreaterThanOrEqual(20_000);
    stage.cut(b, false);
    await run(20_000);
    expect(cached.stalenessMs).toBeLessThan(10_000);
  },
);

test("a watch that resumes within a transaction marks it, also at a new home", async () => {
  const { client, done, run, at } = await staged();
  await done(client.create("/z/first"));
  const told = record(client.watch("/z", recursive));
  await run(1_000);
  for (const home of [a, b]) {
    if (home !== a) await done(client.zones.move("/z", home));
    const paths = [`/z/${home}1`, `/z/${home}2`];
    await done(client.multi(paths.map((path) => ({ kind: "create", path }))));
    await done(client.set("/z", ""));
    await run(1_000);
    const resumed = told.slice(-3).map((it) => at(c).watch("/z", { ...recursive, from: it.token }));
    const again = resumed.map(record);
    await run(1_000);
    expect(again.map(marks)).toEqual([[...paths.map((it) => `${it}?`), "/z"], ["/z"], []]);
  }
  expect(told.filter((it) => it.maybeSeen)).toEqual([]);
});

test("a watch from a read at the new home marks the last writes of the old one", async () => {
  const { client, done, run, at } = await staged();
  await done(at(c).create("/z/n"));
  const early = at(c).token;
  await done(client.create("/z/old"));
  await done(client.zones.move("/z", b));
  await run(2_000);
  const before = decodeToken(early);
  const { receipt } = await done(at(c).get("/z/old", { consistency: "strict" }));
  await done(client.create("/z/new"));
  const tokens = [early, encodeToken([...before, receipt.position])];
  const told = tokens.map((from) => record(at(c).watch("/z", { ...recursive, from })));
  await run(2_000);
  expect(told.map((it) => marks(it).join())).toEqual(["/z/old,/z/new", "/z/old?,/z/new"]);
});

test("the root of an empty zone is marked when a new home takes it over", async () => {
  const { client, done, run } = await staged(homeIn("global"), { groups: [groupIn("red", [b])] });
  await done(client.set("/z", ""));
  const told = record(client.watch("/z", { ...recursive, consistency: "strict" }));
  await run(2_000);
  await done(client.zones.put("/z", homeIn("red")));
  await done(client.set("/z", "new"));
  await run(7_000);
  expect(marks(told)).toEqual(["/z?", "/z"]);
});

test("a read waits for a strict watch over several zones, or says that it is ahead", async () => {
  const { done, run, at, link } = await staged();
  const strict = { consistency: "strict" } as const;
  const told = eventsOf(at(c).watch("/", { ...recursive, ...strict }));
  await run(1_000);
  link(a, c, { delayMs: 100 });
  await done(at(a).create("/z/n"));
  const read = () => at(c).get("/z/n", strict);
  const first = await done(read().then(({ receipt }) => [receipt.aheadOfWatch, ...told]));
  expect(first).toEqual([undefined, "created /z/n"]);
  await done(at(a).delete("/z/n"));
  expect(await done(read().catch(() => told.at(-1)))).toBe("deleted /z/n");
  link(a, c, { cut: true });
  await done(at(a).create("/z/n"));
  expect([(await done(read())).receipt.aheadOfWatch, told.length]).toEqual([true, 2]);
});
