/** Where a watch can resume after its zone has changed. */
import { decodeToken } from "@meridian/client";
import { expect, test } from "vitest";
import { groupIn } from "../groups/plans.ts";
import { homeIn } from "./policy.ts";
import { a, b, c, eventsOf, staged } from "./staged.ts";

test("a watch resumes at a new home that is far behind in the log of the old one", async () => {
  const { done, run, link, at } = await staged(homeIn("red"), { groups: [groupIn("red", [b])] });
  link(a, "red", { cut: true });
  await done(at(c).create("/z/part"));
  const events = eventsOf(at(c).watch("/z/part", { recursive: true, consistency: "strict" }));
  await run(1_000);
  await done(at(c).zones.put("/z/part", homeIn(a)));
  await done(at(c).create("/z/part/n"));
  await run(8_000);
  expect(events.at(-1)).toBe("created /z/part/n");
});

test("a watch does not fall back to a region that may not hold one of its zones", async () => {
  const { stage, done, run, at } = await staged(homeIn("global"));
  await done(at(a).zones.put("/z/kept", { ...homeIn(b), residency: [a, b] }));
  await done(at(a).zones.put("/z/own", { ...homeIn(a), residency: [a] }));
  await run(1_000);
  const events = eventsOf(at(a).watch("/z", { recursive: true }));
  await run(1_000);
  await stage.toggle(a, 0);
  await run(8_000);
  await stage.mend();
  await done(at(a).create("/z/own/n"));
  await run(8_000);
  expect(events).toEqual(["created /z/own/n"]);
});

test("a watch at the global tier follows a zone below it that leaves for one region", async () => {
  const { done, run, at } = await staged(homeIn("global"), { groups: [groupIn("red", [b])] });
  await done(at(c).zones.put("/z/part", {}));
  await done(at(c).zones.put("/other", homeIn("red")));
  await done(at(c).set("/z/part", ""));
  const events = eventsOf(at(b).watch("/z", { recursive: true, consistency: "strict" }));
  await run(2_000);
  await done(at(c).zones.put("/z/part", { ...homeIn(c), residency: [c] }));
  await done(at(c).create("/z/part/n"));
  await run(5_000);
  expect(events).toEqual(["created /z/part/n"]);
});

test("a mirror needs no copy of an empty zone that returns to the global tier", async () => {
  const { client, done, run, at, link } = await staged(homeIn("global"));
  await done(client.set("/z", ""));
  await run(1_000);
  link(c, "global", { delayMs: 100 });
  const events = eventsOf(at(c).watch("/z", { recursive: true }));
  await run(2_000);
  const homes = [a, "global"];
  for (const home of homes) {
    await done(client.zones.put("/z", homeIn(home)));
    await done(client.create(`/z/${home}`));
    await done(client.delete(`/z/${home}`));
    await run(2_000);
  }
  expect(events).toEqual(homes.flatMap((it) => [`created /z/${it}`, `deleted /z/${it}`]));
});

test("a watch at a lost home misses no write of the new one", async () => {
  const { stage, client, done, run, at } = await staged();
  const events = eventsOf(client.watch("/z", { recursive: true }));
  await run(1_000);
  stage.cut(a, true);
  await done(at(b).zones.moveLost("/z"));
  for (const [writer, path] of [
    [client, "/z/void"],
    [at(b), "/z/kept"],
  ] as const) {
    await done(writer.create(path));
    await done(writer.delete(path));
  }
  stage.cut(a, false);
  await run(15_000);
  expect(events.includes("created /z/kept") || events.at(-1) === "COMPACTED").toBe(true);
});

test("before a handover, a watcher learns how far a region without writes has come", async () => {
  const { stage, done, run, at } = await staged({ consistency: "eventual" });
  const watch = at(c).watch("/z");
  eventsOf(watch);
  for (let count = 0; count < 5; count += 1) await done(at(c).set("/z", ""));
  await run(3_000);
  const { appliedIndex } = stage.group(a).leader!.tree;
  await done(at(b).zones.put("/z", { residency: [b, c] }));
  const reached = decodeToken(watch.token).find(({ cluster }) => cluster === a);
  expect(reached?.index).toBeGreaterThanOrEqual(appliedIndex);
});

test("a watch resumes at a former home that has restarted, once its zone is eventual", async () => {
  const zone = { ...homeIn(c), residency: [c] };
  const { stage, client, done, run, at } = await staged(zone, { groups: [groupIn("red", [c])] });
  const events = eventsOf(client.watch("/z", { recursive: true }));
  await done(
    client.zones.move("/z", "red").then(() => client.zones.put("/z", { replicate: "none" })),
  );
  await run(25_000);
  for (let count = 0; count < 600; count += 1) await done(at(c).set(`/regions/${c}`, ""));
  await stage.toggle(c, 0);
  await stage.mend();
  await done(client.zones.put("/z", { consistency: "eventual", replicate: "all" }));
  await done(at(c).create("/z/n"));
  await run(5_000);
  expect(events.at(-1)).toBe("created /z/n");
});

test("a watch outlasts the first copy of a cluster that wrote none of its zones", async () => {
  const inGlobal = { consistency: "strict", home: "global", replicate: "all" } as const;
  const { client, done, run } = await staged(inGlobal, { groups: [groupIn("red", [b])] });
  await done(client.zones.put("/z/inner", {}));
  await done(client.zones.put("/other", homeIn("red")));
  const events = eventsOf(client.watch("/z", { recursive: true }));
  await run(6_000);
  await done(client.zones.put("/z", { replicate: "none" }));
  await run(1_000);
  await done(client.zones.move("/other", "global"));
  await done(client.create("/z/n"));
  await run(3_000);
  expect(events).toEqual(["created /z/n"]);
});

test("a watch of a zone that was eventual outlasts such a copy too", async () => {
  const groups = [groupIn("red", [b]), groupIn("green", [c])];
  const { client, done, run } = await staged({ consistency: "eventual" }, { groups });
  await done(client.zones.put("/other", homeIn("red")));
  const events = eventsOf(client.watch("/z", { recursive: true }));
  await run(6_000);
  await done(client.zones.put("/z", homeIn("green")));
  await run(1_000);
  await done(client.zones.move("/other", "green"));
  await done(client.create("/z/n"));
  await run(3_000);
  expect(events).toEqual(["created /z/n"]);
});

test("a watch at its home outlasts the removal of a template with a residency", async () => {
  const zone = { prefix: "/global/{region}", ...homeIn("{region}"), residency: ["{region}"] };
  const { done, run, at, link } = await staged(zone);
  link(b, "global", { delayMs: 100 });
  const events = eventsOf(at(b).watch(`/global/${b}`, { recursive: true }));
  await run(2_000);
  await done(at(a).zones.remove(zone.prefix));
  await done(at(a).create(`/global/${b}/n`));
  await done(at(a).delete(`/global/${b}/n`));
  await run(3_000);
  expect(events).toEqual([`created /global/${b}/n`, `deleted /global/${b}/n`]);
});

test.each([
  ["outlasts", [], ["created /z/n"]],
  ["does not skip the writes of", ["/z/brief"], ["COMPACTED"]],
])("a watch %s a stay in a group that it has missed", async (_, written, expected) => {
  const { client, done, run, at } = await staged(homeIn("global"), {
    groups: [groupIn("red", [b])],
  });
  await done(client.zones.put("/other", homeIn("red")));
  await done(client.set("/z", ""));
  const missing = at(b).watch("/z", { recursive: true, consistency: "strict" });
  await run(2_000);
  missing.close();
  await done(client.zones.put("/z", homeIn("red")));
  for (const path of written) await done(client.create(path).then(() => client.delete(path)));
  await done(client.zones.put("/z", homeIn("global")));
  await done(client.create("/z/n"));
  const options = { recursive: true, consistency: "strict", from: missing.token } as const;
  const events = eventsOf(at(b).watch("/z", options));
  await run(2_000);
  expect(events.filter((it) => it !== "changed /z")).toEqual(expected);
});

test("a watch ends at once if every region has copied one of its zones since", async () => {
  const zone = { prefix: "/global/{region}", ...homeIn("{region}") };
  const { client, done, run } = await staged(zone);
  for (const region of [a, b, c]) await done(client.create(`/global/${region}/n`));
  const earlier = client.watch("/global", { recursive: true });
  await run(2_000);
  earlier.close();
  await done(client.zones.put(zone.prefix, { residency: ["{region}"] }));
  for (const region of [a, b, c]) await done(client.set(`/global/${region}/n`, "unseen"));
  await done(client.zones.put(zone.prefix, { residency: "all" }));
  await run(1_000);
  const events = eventsOf(client.watch("/global", { recursive: true, from: earlier.token }));
  await run(2_000);
  expect(events).toEqual(["COMPACTED"]);
});

test("a watch finds the one region that has the history of a widened zone", async () => {
  for (const holder of [b, c]) {
    const { client, done, run, at } = await staged({
      consistency: "eventual",
      residency: [holder],
    });
    const earlier = client.watch("/z", { recursive: true });
    await run(2_000);
    earlier.close();
    await done(at(holder).create("/z/n"));
    await done(client.zones.put("/z", { residency: "all" }));
    await run(1_000);
    const events = eventsOf(client.watch("/z", { recursive: true, from: earlier.token }));
    await run(5_000);
    expect(events).toEqual(["created /z/n"]);
  }
});

test("a token outlasts any number of another zone's moves", async () => {
  const { client, done, run, at } = await staged();
  const path = `/regions/${a}/n`;
  for (let count = 0; count < 600; count += 1) await done(at(c).set(`/regions/${c}`, ""));
  await done(client.create(path));
  const earlier = at(b).watch(path);
  await run(2_000);
  earlier.close();
  await done(client.set(path, "missed"));
  for (let count = 0; count < 18; count += 1) {
    for (const home of [b, a]) await done(client.zones.move("/z", home));
  }
  const events = eventsOf(at(b).watch(path, { from: earlier.token }));
  await run(2_000);
  expect(events).toEqual([`changed ${path}`]);
});

test("a region with a late table does not pass the writes that are withheld from it", async () => {
  const { client, done, run, link, at } = await staged();
  const events = eventsOf(at(b).watch("/z", { recursive: true }));
  await run(1_000);
  link(b, "global", { cut: true });
  await done(client.zones.put("/z", { residency: [a] }));
  await run(500);
  await done(client.create("/z/n"));
  await done(client.set(`/regions/${a}`, "later"));
  await run(6_000);
  link(b, "global", { cut: false });
  await run(12_000);
  expect(events).toEqual(["created /z/n"]);
});

test("a watch leaves its group for a region that once did not mirror the zone", async () => {
  const zone = { ...homeIn("red"), replicate: "all" } as const;
  const { client, done, run } = await staged(zone, { groups: [groupIn("red", [b])] });
  await done(client.zones.put("/z/in", {}));
  await done(client.create("/z/in/early"));
  for (const replicate of ["none", "all"] as const) {
    await done(client.zones.put("/z/in", { replicate }));
    await run(1_000);
  }
  const events = eventsOf(client.watch("/z", { recursive: true, consistency: "strict" }));
  await run(3_000);
  await done(client.zones.move("/z/in", "global"));
  await done(client.create("/z/in/n"));
  await run(6_000);
  expect(events).toEqual(["created /z/in/n"]);
});

test("a watch that has lasted through a copy can resume right after it", async () => {
  const { stage, done, run, link, at } = await staged({ consistency: "eventual" });
  const watch = at(b).watch("/z", { recursive: true });
  const events = eventsOf(watch);
  await run(6_000);
  const cursor = () => stage.group(b).leader?.tree.cursors().get(a)?.index ?? 0;
  for (let round = 0; round < 3; round += 1) {
    const before = cursor();
    link(a, b, { cut: true });
    for (let count = 0; count < 150; count += 1) await done(at(a).set(`/regions/${a}`, `${count}`));
    // A restart loses the history before the last snapshot.
    await stage.toggle(a, 0);
    await stage.mend();
    while (cursor() < before + 150) await run(20);
    await run(50);
    const resumed = eventsOf(at(b).watch("/z", { recursive: true, from: watch.token }));
    await run(1_700);
    expect([events, resumed]).toEqual([[], []]);
  }
});

test("a watch follows an empty zone to a home that has always been idle", async () => {
  const { client, at, done, run } = await staged({ consistency: "strict", replicate: [a] });
  const events = eventsOf(at(b).watch("/z", { recursive: true }));
  await run(1_000);
  await done(client.create("/z/old"));
  await done(client.delete("/z/old"));
  await done(client.zones.put("/z", { ...homeIn(a), replicate: "all" }));
  await run(1_000);
  await done(client.create("/z/new"));
  await run(1_000);
  expect(events).toEqual(["created /z/old", "deleted /z/old", "created /z/new"]);
});

test("a watch resumes at a group whose empty zone has left and returned meanwhile", async () => {
  const { stage, client, at, done, run } = await staged(homeIn("red"), {
    groups: [groupIn("red", [b])],
  });
  await done(client.create("/z/old"));
  await done(client.delete("/z/old"));
  const events = eventsOf(at(c).watch("/z", { recursive: true, consistency: "strict" }));
  await run(1_000);
  stage.scene.link([stage.client(c).name], stage.group("global").names, { delayMs: 500 });
  for (const home of ["global", "red"]) await done(client.zones.put("/z", homeIn(home)));
  await run(3_000);
  await done(client.create("/z/new"));
  await run(1_000);
  expect(events.filter((it) => it !== "changed /z")).toEqual(["created /z/new"]);
});

test("but not if the zone was written while it was away", async () => {
  const { stage, client, at, done, run } = await staged(homeIn("red"), {
    groups: [groupIn("red", [b])],
  });
  const events = eventsOf(at(c).watch("/z", { recursive: true, consistency: "strict" }));
  await run(1_000);
  stage.scene.link([stage.client(c).name], stage.group("global").names, { delayMs: 500 });
  await done(client.zones.put("/z", homeIn("global")));
  await done(client.create("/z/away"));
  await done(client.delete("/z/away"));
  await done(client.zones.put("/z", homeIn("red")));
  await run(5_000);
  expect(events).toEqual(["COMPACTED"]);
});

test("a watch misses no write that a later residency has withheld from its region", async () => {
  const { stage, client, at, done, run } = await staged({ consistency: "strict" });
  const events = [b, c].map((region) => eventsOf(at(region).watch("/z", { recursive: true })));
  await run(1_000);
  stage.cut(c, true);
  await done(client.create("/z/n"));
  await done(client.zones.put("/z", { residency: ["us-east"] }));
  await run(2_000);
  stage.cut(c, false);
  await run(10_000);
  await done(client.create("/z/later"));
  await run(1_000);
  const all = ["created /z/n", "created /z/later"];
  expect(events).toEqual([all, all]);
});

test.each([
  ["at once", false],
  ["just after its split", true],
])("a watch outlasts a part of its moved zone that is restricted %s", async (_, isSplit) => {
  const { stage, client, done, run, at } = await staged({ consistency: "strict" });
  await done(client.create("/z/part/n", "", { parents: true }));
  const events = eventsOf(at(b).watch("/z", { recursive: true, consistency: "regional" }));
  await run(1_000);
  await done(client.zones.move("/z", a));
  // The regions restart from snapshots that are later than the watcher's position in the tier.
  for (let count = 0; count < 100; count += 1) await done(client.set("/global", ""));
  for (const region of [a, b]) {
    await run(2_000);
    await stage.toggle(region, 0);
    await stage.mend();
    await run(5_000);
    await done(client.set("/z", ""));
  }
  await run(3_000);
  if (isSplit) await done(client.zones.put("/z/part", {}));
  await done(client.zones.put("/z/part", { residency: [a] }));
  await run(3_000);
  await done(client.create("/z/n"));
  await run(3_000);
  expect(events.at(-1)).toBe("created /z/n");
});

test("a watch that has got the copy of a zone below it resumes just afterwards", async () => {
  const only = (region: string) => ({ consistency: "eventual", residency: [region] }) as const;
  const { client, done, run, at } = await staged(only(c));
  await done(client.zones.put("/z/part", only(a)));
  await done(client.zones.put("/other", homeIn(a)));
  await done(client.create("/other/n"));
  await done(client.create("/z/part/n"));
  await run(1_000);
  const events = eventsOf(at(c).watch("/z", { recursive: true }));
  await run(1_000);
  await done(client.zones.put("/z/part", { residency: "all" }));
  await run(200);
  expect(events.at(-1)).toBe("created /z/part/n");
  // The eviction of another zone ends the streams of the watcher's region.
  await done(client.zones.put("/other", { residency: [a] }));
  await run(1_000);
  await done(at(c).create("/z/n"));
  await run(3_000);
  expect(events.at(-1)).toBe("created /z/n");
});
