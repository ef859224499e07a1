/** What clients see of a handover, one promise at a time. */
import { zonesPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { groupIn } from "../groups/plans.ts";
import { homeIn } from "./policy.ts";
import { a, b, c, eventsOf, staged } from "./staged.ts";

test("tokens, sequence names and the root's version outlast every kind of owner", async () => {
  const { client, done, run } = await staged();
  for (let count = 0; count < 50; count += 1) await done(client.set("/z", ""));
  const seen: (readonly number[])[] = [];
  const use = async (): Promise<void> => {
    const held = await client.lock("/z").acquire();
    await held.release();
    const { path } = await client.create("/z/n-", "", { sequential: true });
    await client.delete(path);
    const { stat } = await client.set("/z", "");
    seen.push([held.fencingToken, Number(path.slice(-10)), stat.version]);
  };
  await done(use());
  for (const changes of [
    [homeIn("global")],
    [{ consistency: "eventual" } as const, homeIn(b)],
    [homeIn(a)],
  ]) {
    for (const change of changes) await done(client.zones.put("/z", change));
    await run(500);
    await done(use());
  }
  const fallen = seen.filter((row, at) =>
    row.some((it, column) => it <= (seen[at - 1]?.[column] ?? -1)),
  );
  expect(fallen).toEqual([]);
});

test("nodes stay deleted at a new home that has missed their deletion", async () => {
  const { client, done, run, link } = await staged();
  await done(client.create("/z/n"));
  await run(1_000);
  link(a, b, { cut: true });
  await done(client.delete("/z/n"));
  await done(client.zones.put("/z", homeIn(b)));
  await run(6_000);
  link(a, b, { cut: false });
  await run(6_000);
  expect((await done(client.children("/z", { consistency: "strict" }))).names).toEqual([]);
});

test("a write that races a direct write of the table is kept, or the table refused", async () => {
  const { client, done, run, link, at } = await staged();
  link(a, "global", { delayMs: 20 });
  const outcomes = new Set<string>();
  for (let delayMs = 0; delayMs <= 240; delayMs += 15) {
    const prefix = `/z/${delayMs}`;
    const table = [...(await done(client.zones.list())), { prefix, ...homeIn(b), residency: [b] }];
    const change = Promise.allSettled([at(c).set(zonesPath, JSON.stringify(table))]);
    await run(delayMs);
    await done(client.create(`${prefix}/n`, "kept", { parents: true }));
    outcomes.add((await done(change))[0].status);
    await run(1_000);
    expect((await done(client.get(`${prefix}/n`, { consistency: "strict" }))).text).toBe("kept");
  }
  expect(outcomes).toEqual(new Set(["rejected", "fulfilled"]));
});

test("a range reopens if the member that has closed it dies", async () => {
  const { stage, client, done, run, link, closed } = await staged();
  link(a, "global", { delayMs: 200 });
  const operator = await stage.connect(c, "operator");
  void operator.client.zones.put("/z", homeIn(b)).catch(() => undefined);
  await stage.scene.until("the range is closed", () => closed().length > 0);
  operator.runtime.stop(1e9);
  await stage.toggle("global", 0);
  await stage.mend();
  await run(1_000);
  expect(closed()).toHaveLength(1);
  await run(15_000);
  expect((await done(client.create("/z/n"))).receipt.position.cluster).toBe(a);
});

test("a change copies its own range, and other watches go on", async () => {
  const { client, done, run, at, arrived } = await staged({ ...homeIn(a), residency: [a] });
  await done(client.create(`/regions/${a}/other`, "unrelated"));
  for (let count = 0; count < 30; count += 1)
    await done(client.create(`/z/${count}`, "own".repeat(10_000)));
  await run(1_000);
  const told = eventsOf(at(b).watch(`/regions/${a}`, { recursive: true }));
  await run(1_000);
  arrived.length = 0;
  await done(client.zones.put("/z", { residency: "all" }));
  await run(2_000);
  const { names, receipt } = await done(at(b).children("/z"));
  expect([names.length, receipt.servedBy.region]).toEqual([30, b]);
  await done(client.zones.put("/z", { residency: [a] }));
  await done(client.zones.put("/tenant", homeIn(a)));
  await done(client.zones.put("/carts", { consistency: "eventual" }));
  await done(client.create(`/regions/${a}/last`));
  await run(3_000);
  expect(["ownown", "unrelated"].map((text) => arrived.some((it) => it.includes(text)))).toEqual([
    true,
    false,
  ]);
  expect(told).toEqual([`created /regions/${a}/last`]);
});

test("a watch at a mirror that lags by 2 s reports every write across a move", async () => {
  const { client, done, run, link, at } = await staged();
  const told = eventsOf(at(c).watch("/z", { recursive: true }));
  link(a, c, { delayMs: 2_000 });
  await run(10_000);
  await done(client.create("/z/old"));
  await done(client.delete("/z/old"));
  await done(client.zones.move("/z", b));
  await done(client.create("/z/new"));
  await run(8_000);
  expect(told).toEqual(["created /z/old", "deleted /z/old", "created /z/new"]);
});

test("an unrelated zone does not hold up a takeover", async () => {
  const { stage, client, done, run, at } = await staged({ ...homeIn(a), acks: 1 });
  await done(client.create("/z/n"));
  stage.cut(a, true);
  await run(4_000);
  await done(at(b).zones.put("/carts", { consistency: "eventual" }));
  expect(await done(at(b).zones.moveLost("/z"))).toMatchObject({ from: a, nodes: 2 });
});

test("a lost home gets its zone back once it responds, without its own writes", async () => {
  const { stage, client, done, run, at } = await staged();
  await done(client.create("/z/queue"));
  await run(1_000);
  stage.cut(a, true);
  await done(at(b).zones.moveLost("/z", b));
  await done(client.create("/z/queue/void-", "", { sequential: true }));
  await expect(done(at(b).zones.put("/z/part", homeIn(a)))).rejects.toThrow(/does not respond/);
  stage.cut(a, false);
  await run(12_000);
  await done(at(b).zones.move("/z", a));
  expect((await done(at(b).children("/z/queue", { consistency: "strict" }))).names).toEqual([]);
});

test("when a zone becomes eventual, a strict watch ends and a regional one goes on", async () => {
  const { client, done, run } = await staged(homeIn("red"), { groups: [groupIn("red", [b])] });
  await done(client.zones.put("/y", homeIn(a)));
  const strict = eventsOf(client.watch("/y", { consistency: "strict" }));
  const regional = eventsOf(client.watch("/z", { recursive: true }));
  await run(1_000);
  for (const prefix of ["/y", "/z"])
    await done(client.zones.put(prefix, { consistency: "eventual" }));
  await run(1_000);
  await done(client.create("/z/n"));
  await run(3_000);
  expect([strict, regional]).toEqual([["UNSUPPORTED"], ["created /z/n"]]);
});

test("a region serves an eventual zone only once it has a copy", async () => {
  const { client, done, run, link, at } = await staged({ consistency: "eventual", residency: [a] });
  await done(client.create("/z/n", "old"));
  link(a, b, { cut: true });
  await done(client.zones.put("/z", { residency: [a, b] }));
  await run(2_000);
  expect((await done(at(b).get("/z/n"))).text).toBe("old");
  const write = at(b).set("/z/n", "new", { deadlineMs: 20_000 });
  await run(1_000);
  link(a, b, { cut: false });
  expect((await done(write)).stat.version).toBe(1);
});

test("twenty operators create zones at once", async () => {
  const { client, done, at } = await staged();
  const prefixes = Array.from({ length: 20 }, (_, count) => `/tenants/${count}`);
  await done(
    Promise.all(prefixes.map((it, count) => at(count % 2 ? b : c).zones.put(it, homeIn(a)))),
  );
  expect((await done(client.zones.list())).map(({ prefix }) => prefix)).toEqual(
    expect.arrayContaining(prefixes),
  );
});

test("a client that has reconnected writes at the owner, not provisionally", async () => {
  const { client, done, run, stage } = await staged({
    consistency: "strict",
    degraded: "provisional",
  });
  await done(client.create("/z/first"));
  stage.group(a).leader?.sessions.onRestored();
  await run(1_000);
  expect((await done(client.create("/z/second"))).receipt.position.cluster).toBe("global");
});

test("a home that was lost and has returned loses no history when it is cut off", async () => {
  const { stage, client, done, run, at } = await staged();
  await done(client.create("/z/n", "kept"));
  await run(1_000);
  stage.cut(a, true);
  await done(at(b).zones.moveLost("/z", b, { deadlineMs: 15_000 }));
  stage.cut(a, false);
  await run(12_000);
  await done(client.create(`/regions/${a}/heard`));
  await run(1_000);
  stage.cut(a, true);
  await done(client.create(`/regions/${a}/unheard`));
  await run(5_000);
  expect((await done(at(b).get("/z/n", { after: client.token }))).text).toBe("kept");
});

test.each([b, "red"])("a watch reports the root of a new zone in %s", async (home) => {
  const { client, done, run } = await staged(homeIn(a), { groups: [groupIn("red", [b])] });
  const watch = client.watch("/z/new");
  const events = eventsOf(watch);
  await done(watch.ready);
  await done(client.zones.put("/z/new", homeIn(home)));
  await done(client.set("/z/new", "value"));
  await run(3_000);
  expect(events).toEqual(["created /z/new", "changed /z/new"]);
});

test.each([
  ["the largest values", ["/z/a", "/z/a/b", "/z/a/b/c", "/z/d"], 1_500_000],
  ["a deep path", [`/z${`/${"n".repeat(200)}`.repeat(160)}`, "/z/z"], 1],
])("a range with %s is copied", async (_, paths, bytes) => {
  const { stage, client, done, run } = await staged({ ...homeIn(a), residency: [a] });
  for (const path of paths) await done(client.create(path, "x".repeat(bytes), { parents: true }));
  await done(client.zones.put("/z", { residency: [a, b] }));
  await run(15_000);
  const [original, copy] = [a, b].map((it) => stage.group(it).leader?.tree.zoneDigest("/z"));
  expect(copy).toEqual(original);
});

test("a takeover deletes an ephemeral node without changing it first", async () => {
  const { stage, client, done, run, at } = await staged();
  await done(client.create("/z/held", "", { ephemeral: true }));
  await run(1_000);
  const events = eventsOf(at(c).watch("/z/held"));
  stage.cut(a, true);
  await done(at(b).zones.moveLost("/z", b, { deadlineMs: 15_000 }));
  await run(3_000);
  expect(events).toEqual(["deleted /z/held"]);
});

test.each([a, b])("a watch resumes from before a new zone below it, in %s", async (home) => {
  const { client, done, run, at } = await staged();
  const first = at(c).watch("/z", { recursive: true });
  await done(first.ready);
  await done(client.create("/z/seen"));
  const { value } = await done(first.next());
  await done(client.zones.put("/z/in", homeIn(home)));
  await done(client.create("/z/in/n"));
  await run(1_000);
  const events = eventsOf(at(c).watch("/z", { recursive: true, from: value?.token }));
  await run(1_000);
  expect(events).toEqual(["created /z/in", "created /z/in/n"]);
});

test("a watch over several zones goes on in a region after one has moved to a group", async () => {
  const { client, done, run, at } = await staged(homeIn("global"), {
    groups: [groupIn("red", [b])],
  });
  await done(client.zones.put("/z/in", homeIn("global")));
  const events = eventsOf(at(c).watch("/z", { recursive: true, consistency: "strict" }));
  await run(1_000);
  await done(client.zones.move("/z", "red"));
  await done(client.create("/z/n"));
  await run(30_000);
  await done(client.create("/z/in/n"));
  await run(3_000);
  expect(events).toEqual(["created /z/n", "created /z/in/n"]);
});

test("the moves of a zone do not end a watch in a group's zone below it", async () => {
  const { client, done, run } = await staged();
  await done(client.zones.put("/z/in", homeIn("global")));
  const events = eventsOf(client.watch("/z/in", { consistency: "strict" }));
  for (const home of [b, c]) await done(client.zones.move("/z", home));
  await done(client.set("/z/in", "value"));
  await run(1_000);
  expect(events).toEqual(["changed /z/in"]);
});

test("a region does not refuse a write that the owner may still apply", async () => {
  const { stage, client, done, run } = await staged({
    consistency: "strict",
    degraded: "provisional",
  });
  await done(client.create("/z/first"));
  stage.cut(a, true);
  const created = client.create("/z/n-", "", { sequential: true, deadlineMs: 50_000 });
  const outcome = created.then(
    () => "ok",
    ({ code }: { code: string }) => code,
  );
  await run(55_000);
  expect(await outcome).toBe("UNKNOWN");
});

test("a watch follows a zone that moves between groups and is removed at once", async () => {
  const groups = [groupIn("red", [b]), groupIn("green", [c])];
  const { client, done, run } = await staged(
    { ...homeIn("green"), prefix: "/global/z" },
    { groups },
  );
  for (let count = 0; count < 50; count += 1) await done(client.set("/global/z", ""));
  const events = eventsOf(client.watch("/global/z", { consistency: "strict" }));
  await run(1_000);
  await done(client.zones.move("/global/z", "red").then(() => client.zones.remove("/global/z")));
  await done(client.set("/global/z", "value"));
  await run(3_000);
  // The first event brings the root's last state to a cluster that did not store it.
  expect(events).toEqual(["changed /global/z", "changed /global/z"]);
});

test("a client finds its own write when a zone has just become eventual", async () => {
  const { done, run, link, at } = await staged(homeIn(b));
  const client = at(a);
  link(a, "global", { delayMs: 50 });
  link(a, b, { delayMs: 400 });
  await done(at(c).zones.put("/z", { consistency: "eventual" }));
  const { receipt } = await done(client.create("/z/n"));
  expect(receipt.servedBy.region).toBe(b);
  await run(150);
  await done(client.delete("/z/n"));
});

test("a write goes to the owner if its region has not heard of provisional writes", async () => {
  const { done, run, link, at } = await staged(homeIn("global"));
  link(b, "global", { cut: true });
  await run(8_000);
  await done(at(b).zones.put("/z", { degraded: "provisional" }));
  expect((await done(at(b).create("/z/n"))).receipt.position.cluster).toBe("global");
});

test("a counter returns its value while the caller's region gains its zone", async () => {
  const { client, done, run, link, at } = await staged({ consistency: "eventual", residency: [b] });
  const counter = client.counter("/z/n");
  await done(counter.add(1));
  link(a, b, { delayMs: 500 });
  const widened = at(c).zones.put("/z", { residency: "all" });
  const sums: Promise<number>[] = [];
  for (let count = 0; count < 40; count += 1) {
    sums.push(client.counter("/z/n").add(1));
    await run(1);
  }
  await done(widened);
  expect(Math.max(...(await done(Promise.all(sums))))).toBe(41);
});

test("a move ends no session whose node, created in doubt, has been deleted", async () => {
  const { client, done, run, link } = await staged({ ...homeIn(a), acks: "all" });
  const states: string[] = [];
  client.onSession(({ state }) => states.push(state));
  await done(
    client
      .lock("/z")
      .acquire()
      .then((held) => held.release()),
  );
  link(a, c, { cut: true });
  const created = done(client.create("/z/n", "", { ephemeral: true }));
  await expect(created).rejects.toMatchObject({ code: "UNKNOWN" });
  link(a, c, { cut: false });
  await run(10_000);
  await done(client.delete("/z/n"));
  await done(client.zones.move("/z", b));
  await run(5_000);
  expect(states).not.toContain("expired");
});
