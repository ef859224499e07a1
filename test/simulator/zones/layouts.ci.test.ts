/** Counters, sets and maps keep every acknowledged update while their zone changes its layout. */
import { expect, test } from "vitest";
import { homeIn } from "./policy.ts";
import { a, b, c, staged } from "./staged.ts";

const spread = { consistency: "eventual" } as const;
const strict = { consistency: "strict" } as const;
const changes = [
  ["strict to eventual", strict, spread],
  ["eventual to strict", spread, strict],
  ["eventual to the writer's region", spread, homeIn(b)],
  ["the writer's region to eventual", homeIn(b), spread],
] as const;

test.each(changes)("%s: an idle client reads and updates the values", async (_, before, after) => {
  const { stage, client, at, done, run } = await staged(before);
  const idle = [];
  for (let count = 0; count < 5; count += 1)
    idle.push((await stage.connect(b, `idle-${count}`)).client);
  await done(client.zones.put("/z", after));
  await done(client.counter("/z/counter").add(10));
  await done(client.replicatedSet("/z/set").add("old"));
  await run(1_000);
  expect(await done(idle[0].counter("/z/counter").get())).toBe(10);
  expect(await done(idle[1].replicatedSet("/z/set").values())).toEqual(["old"]);
  expect(await done(idle[2].counter("/z/counter").add(1))).toBe(11);
  await done(idle[3].replicatedSet("/z/set").add("new"));
  await done(idle[4].replicatedSet("/z/set").delete("old"));
  await run(1_000);
  expect(await done(at(c).counter("/z/counter").get())).toBe(11);
  expect(await done(at(c).replicatedSet("/z/set").values())).toEqual(["new"]);
});

test.each(changes)("%s: an overlapping update counts", async (_, before, after) => {
  const { stage, client, at, done, run } = await staged(before);
  const writer = stage.client(b);
  const servers = ["global", a, b, c].flatMap((name) => stage.group(name).names);
  // An update's write arrives well after its read, and before the news of the change.
  stage.scene.link([writer.name], servers, { delayMs: 300 });
  let accepted = 0;
  for (let delayMs = 0; delayMs < 1_000; delayMs += 125) {
    const prefix = `/z/${delayMs}`;
    const [counter, set] = [`${prefix}/counter`, `${prefix}/set`];
    const updates = Promise.all([at(b).counter(counter).add(1), at(b).replicatedSet(set).add("x")]);
    await run(delayMs);
    const [change] = await done(Promise.allSettled([client.zones.put(prefix, after)]));
    if (change.status === "fulfilled") accepted += 1;
    await done(updates);
    await run(1_000);
    expect(await done(client.counter(counter).get())).toBe(1);
    expect(await done(client.replicatedSet(set).values())).toEqual(["x"]);
  }
  expect(accepted).toBeGreaterThan(2);
});

test("a counter is not set in a zone that has become eventual", async () => {
  const { client, at, done } = await staged(homeIn(b));
  await done(client.zones.put("/z", spread));
  await expect(done(at(b).counter("/z/n").set(5))).rejects.toMatchObject({ code: "UNSUPPORTED" });
  expect((await done(client.children("/z", { consistency: "quorum" }))).names).toEqual([]);
});

test("an idle client's read is strict in a zone that has become strict", async () => {
  const { client, at, done, run, link } = await staged(spread);
  await done(client.zones.put("/z", strict));
  await done(client.create("/z/n", "old"));
  await run(1_000);
  link(b, "global", { delayMs: 500 });
  await done(client.set("/z/n", "new"));
  const { text, receipt } = await done(at(b).get("/z/n"));
  expect([text, receipt.consistency]).toEqual(["new", "strict"]);
});

test("so is one that the new table overtakes", async () => {
  const { stage, client, at, done, run, link } = await staged(homeIn(b));
  await done(client.zones.put("/z", strict));
  await done(client.create("/z/n", "old"));
  await run(1_000);
  link(b, "global", { delayMs: 2_000 });
  stage.scene.link([stage.client(b).name], stage.group(b).names, { delayMs: 20 });
  await done(client.set("/z/n", "new"));
  const reads = [];
  for (; reads.length < 60; await run(5)) reads.push(at(b).get("/z/n"));
  const texts = (await done(Promise.all(reads))).map(({ text }) => text);
  expect(new Set(texts)).toEqual(new Set(["new"]));
});

test("an element that the client has seen elsewhere is deleted once it arrives", async () => {
  const { client, at, done, run, link } = await staged(spread);
  for (const other of [b, c]) link(a, other, { delayMs: 700 });
  await done(client.replicatedSet("/z/set").add("x"));
  at(b).observe(client.token);
  await done(at(b).replicatedSet("/z/set").delete("x"));
  await run(3_000);
  expect(await done(client.replicatedSet("/z/set").values())).toEqual([]);
});

test("a refusal by a spare region is not reported once the lost region has returned", async () => {
  const { stage, client, at, done, run, link } = await staged(spread);
  for (const other of [b, c, "global"]) link(a, other, { cut: true });
  await done(client.create("/z/n"));
  await done(client.replicatedSet("/z/set").add("x"));
  stage.scene.link([stage.client(a).name], stage.group(a).names, { cut: true });
  await run(8_000);
  await done(client.create("/z/other"));
  const options = { deadlineMs: 20_000 };
  const plain = client.delete("/z/n", options).catch(({ code }) => code);
  const element = client.replicatedSet("/z/set").delete("x", options);
  await run(300);
  for (const other of [b, c, "global"]) link(a, other, { cut: false });
  expect(await done(plain)).toBe("STALE");
  await done(element);
  await run(1_000);
  expect(await done(at(c).replicatedSet("/z/set").values())).toEqual([]);
});

test("a policy is refused if its counters or sets would miss their children", async () => {
  const { client, done, run } = await staged(spread);
  await done(client.create(`/z/counter/${a}`, "7", { parents: true }));
  await done(client.replicatedSet("/z/set").add([1, 2]));
  await run(1_000);
  expect(await done(client.counter("/z/counter").get())).toBe(7);
  for (const conflict of ["counter", "set"] as const) {
    const change = client.zones.put(`/z/${conflict}`, { conflict });
    await expect(done(change)).rejects.toThrow(`the ${conflict} at /z/${conflict} would lose it`);
  }
});
