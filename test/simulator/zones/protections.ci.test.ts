/** What a change of a zone must keep, or else refuse. */
// A restore loads this package on demand, which takes real time while virtual time runs out.
import "@meridian/backup";
import { restoreBackup } from "@meridian/migrate/restore";
import { zonesPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { groupIn } from "../groups/plans.ts";
import { addOldZone } from "./old-table.ts";
import { homeIn } from "./policy.ts";
import { a, b, c, staged } from "./staged.ts";

test("acks return with a zone from a group", async () => {
  const { client, done } = await staged(
    { ...homeIn(a), acks: 1 },
    { groups: [groupIn("red", [b])] },
  );
  for (const home of ["red", "global", a]) await done(client.zones.move("/z", home));
  expect(await done(client.zones.show("/z"))).toMatchObject({ home: a, acks: 1 });
});

test("a root's access control list follows it, or the change is refused", async () => {
  const { client, done } = await staged();
  await done(
    client.create("/z/guarded", "", {
      access: [{ scheme: "world", id: "anyone", permissions: 1 }],
    }),
  );
  await expect(done(client.zones.put("/z/guarded", homeIn("global")))).rejects.toThrow(
    /access control list/,
  );
  await done(client.zones.put("/z/guarded", homeIn(b)));
  await expect(done(client.set("/z/guarded", "x"))).rejects.toMatchObject({
    code: "PERMISSION_DENIED",
  });
});

test.each([a, b])(
  "acks go on while %s misses a change of another zone, not of theirs",
  async (cut) => {
    const { client, done, run, link, at } = await staged({ ...homeIn(a), acks: "all" });
    await done(client.create("/z/n"));
    link(cut, "global", { cut: true });
    await done(at(c).zones.put(`/regions/${c}/other`, { acks: 1 }));
    await run(1_000);
    await done(client.set("/z/n", "kept"));
    await done(at(c).zones.put("/z", { edge: "none" }));
    await run(1_000);
    await expect(done(client.set("/z/n", "in doubt"))).rejects.toMatchObject({ code: "UNKNOWN" });
  },
);

test("an eventual zone leaves its regions only once the new ones have its data", async () => {
  const { stage, client, done, run, link, at } = await staged({
    consistency: "eventual",
    residency: [a],
  });
  const holders = () => [a, b, c].filter((it) => stage.group(it).leader?.tree.stat("/z/n"));
  await done(client.create("/z/n"));
  expect(await done(client.zones.plan("/z", { residency: [b] }))).toMatchObject({
    nodes: 1,
    misfits: [],
  });
  await done(client.zones.put("/z", { residency: [b] }));
  await run(500);
  expect(holders()).toEqual([b]);
  link(b, c, { cut: true });
  const change = client.zones.put("/z", { residency: [c] }, { deadlineMs: 8_000 });
  await expect(done(change)).rejects.toMatchObject({ code: "UNKNOWN" });
  await done(at(b).set("/z/n", "meanwhile"));
  link(b, c, { cut: false });
  await run(15_000);
  expect(holders()).toEqual([c]);
  expect((await done(at(c).get("/z/n"))).text).toBe("meanwhile");
});

test("a node with a session or a TTL does not become a root", async () => {
  const { client, done } = await staged();
  await done(client.create("/z/ttl", "", { ttlMs: 60_000 }));
  await done(client.create("/z/held", "", { ephemeral: true }));
  for (const [prefix, home] of [
    ["/z/ttl", a],
    ["/z/ttl", b],
    ["/z/ttl/in", a],
    ["/z/held", a],
  ] as const) {
    await expect(done(client.zones.put(prefix, homeIn(home)))).rejects.toThrow("would outlast");
  }
});

test.each([
  { consistency: "eventual" },
  { consistency: "strict", degraded: "provisional" },
  homeIn(a),
])("a restore leaves a zone strict that was %j", async (zone) => {
  const { client, done } = await staged(zone);
  const { text } = await done(client.get(zonesPath));
  const table = { path: zonesPath, data: btoa(text) };
  const ordered = { consistency: "strict", degraded: "refuse" } as const;
  await done(client.zones.put("/z", ordered));
  await done(restoreBackup(client, { nodes: [table], table }, () => {}, 1));
  expect(await done(client.zones.show("/z"))).toMatchObject(ordered);
});

test.each([
  ["set", '["a"]'],
  ["map", '{"a":"1"}'],
])("a %s keeps its policy while it has a value", async (conflict, value) => {
  const { client, done } = await staged({ consistency: "eventual", conflict });
  await done(client.create("/z/n", value));
  await expect(done(client.zones.put("/z", { conflict: "lww" }))).rejects.toThrow("would be empty");
});

test("a provisional zone keeps its owner while a region is cut off", async () => {
  const { stage, client, done } = await staged({ consistency: "strict", degraded: "provisional" });
  stage.cut(b, true);
  await expect(done(client.zones.put("/z", homeIn(a)))).rejects.toThrow(`${b} does not respond`);
});

test("a restore gives a zone's root its access control list", async () => {
  const { client, done } = await staged();
  const access = [{ scheme: "world", id: "anyone", permissions: 1 }];
  const nodes = [{ path: "/z", data: btoa("guarded"), access }];
  await done(restoreBackup(client, { nodes, table: undefined }, () => {}, 1));
  await expect(done(client.set("/z", ""))).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
});

test("a new template lifts no residency of a zone that it crosses", async () => {
  const { client, done } = await staged();
  await done(client.zones.put(`/z/${a}`, { residency: [a] }));
  await expect(done(client.zones.put("/z/{region}/x", {}))).rejects.toThrow(`zone put /z/${a}/x`);
  await done(client.zones.put(`/z/${a}/x`, {}));
  const { effects } = await done(client.zones.put("/z/{region}/x", {}));
  expect(effects).toEqual([`These zones keep their own settings: /z/${a}/x.`]);
});

test("the only region that has acknowledged a write stays until another has it", async () => {
  const { stage, client, done, run, link, at } = await staged({ ...homeIn(a), acks: 1 });
  const narrow = () => done(at(c).zones.put("/z", { residency: [a, b] }));
  link(a, b, { cut: true });
  await done(client.create("/z/n"));
  await expect(narrow()).rejects.toThrow(`${b} has not confirmed`);
  stage.cut(a, true);
  await expect(narrow()).rejects.toThrow(`${a} does not respond`);
  stage.cut(a, false);
  link(a, b, { cut: false });
  await run(12_000);
  await narrow();
});

test("the only mirror of a zone with acks takes it over", async () => {
  const { stage, done, at } = await staged({ ...homeIn(a), acks: 1, replicate: [b] });
  for (const region of [a, c]) stage.cut(region, true);
  await done(at(b).zones.moveLost("/z", b, { deadlineMs: 15_000 }));
  expect(await done(at(b).zones.show("/z"))).toMatchObject({ home: b, acks: 1, replicate: [b, a] });
});

test("a region that was away under earlier `acks` fails no later write", async () => {
  const zone = { ...homeIn(a), acks: "all", acksShort: "fail" } as const;
  const { stage, client, done, run } = await staged(zone);
  stage.cut(b, true);
  await run(15_000);
  await done(client.zones.put("/z", { acks: "async" }));
  stage.cut(b, false);
  await run(15_000);
  const written = client.zones.put("/z", zone).then(() => client.create("/z/n"));
  expect((await done(written)).path).toBe("/z/n");
});

test("a write that awaits `acks` succeeds when the zone gives them up", async () => {
  const { client, done, run, link } = await staged({ ...homeIn(a), acks: "all" });
  link(a, b, { delayMs: 500 });
  const written = client.create("/z/n").then(({ path }) => path, String);
  await run(50);
  await done(client.zones.put("/z", { acks: "async" }));
  expect(await done(written)).toBe("/z/n");
});

test("a move that would be refused at its end is refused at once, also in a dry run", async () => {
  const { client, done } = await staged(
    { ...homeIn(a), acks: 1 },
    { groups: [groupIn("red", [b])] },
  );
  await done(client.zones.move("/z", "red"));
  await done(client.zones.put("/z", { replicate: "none" }));
  const table = await done(client.zones.list());
  await expect(done(client.zones.planMove("/z", c))).rejects.toThrow(/widen `replicate`/);
  await expect(done(client.zones.move("/z", c))).rejects.toThrow(/widen `replicate`/);
  expect(await done(client.zones.list())).toEqual(table);
});

test("no node in a template's place is parted from its parent and its numbers", async () => {
  const { stage, client, done } = await staged(homeIn(a), { groups: [groupIn("red", [b])] });
  await addOldZone(stage, { prefix: "/z/{region}", ...homeIn(c) });
  await done(client.create("/z/config", "value"));
  await expect(done(client.zones.move("/z", "red"))).rejects.toThrow(/\/z\/config: it is in/);
  await done(client.delete("/z/config"));
  await done(client.zones.move("/z", "red"));
  const numbered = client.create("/z/job-", "", { sequential: true });
  await expect(done(numbered)).rejects.toMatchObject({ code: "UNSUPPORTED" });
  await done(client.create(`/z/${a}/job-`, "", { sequential: true }));
});

test("a region that joins an eventual zone is not sent the writes from before", async () => {
  const { stage, client, done, run, arrived } = await staged({
    consistency: "eventual",
    residency: [a],
  });
  await done(client.create("/z/n", "deleted since"));
  await done(client.delete("/z/n"));
  await run(1_000);
  await stage.toggle(c, 0);
  await done(client.zones.put("/z", { residency: "all" }));
  await stage.mend();
  await run(5_000);
  expect(arrived.some((it) => it.includes("deleted since"))).toBe(false);
});

test("a saved table does not pass for the end of the move that it records", async () => {
  const { client, done } = await staged();
  await done(client.create("/z/n"));
  await done(client.zones.move("/z", b));
  const { text } = await done(client.get(zonesPath));
  await done(client.zones.move("/z", a));
  await expect(done(client.set(zonesPath, text))).rejects.toThrow(/data would not move/);
});

test("nor does the takeover in a table that an earlier release has written", async () => {
  const { client, done } = await staged();
  await done(client.create("/z/n"));
  await done(client.zones.move("/z", b));
  const { text } = await done(client.get(zonesPath));
  const saved = JSON.stringify(JSON.parse(text), (key, value: object) => {
    return key === "moved" ? { ...value, id: undefined, digest: undefined, isLost: true } : value;
  });
  for (const home of [c, a]) await done(client.zones.move("/z", home));
  await expect(done(client.set(zonesPath, saved))).rejects.toThrow(/data would not move/);
});

test("a zone keeps its siblings until they are resolved", async () => {
  const { stage, client, done, run, at } = await staged({
    consistency: "eventual",
    conflict: "siblings",
  });
  stage.cut(b, true);
  for (const region of [a, b]) await done(at(region).create("/z/n", region));
  stage.cut(b, false);
  await run(10_000);
  const choose = () => done(client.zones.put("/z", { conflict: "lww" }));
  await expect(choose()).rejects.toThrow(/\/z\/n: all but one of its siblings would be lost/);
  await done(client.zones.put("/z", { conflict: "application" }));
  const siblings = client.siblings("/z/n");
  expect(await done(siblings.get())).toHaveLength(2);
  await done(siblings.resolve("both"));
  await run(1_000);
  await choose();
});

test("a move adds no mirror to a zone whose entry spells out that it has no acks", async () => {
  const { client, done } = await staged({ ...homeIn(a), acks: "async", replicate: [b] });
  await done(client.zones.move("/z", b));
  expect(await done(client.zones.show("/z"))).toMatchObject({ replicate: [b] });
});

test.each(["global", "red"])("a zone keeps its mirrors if %s copies it already", async (group) => {
  const { client, done, at } = await staged(homeIn(a), { groups: [groupIn("red", [b])] });
  for (const home of [group, a]) await done(client.zones.move("/z", home));
  // The new zone inherits the copy that the group has kept, and does not spell out `replicate`.
  await done(client.zones.put("/z/part", { edge: "on-demand" }));
  await done(client.zones.move("/z/part", group));
  await done(client.create("/z/part/n", "mirrored"));
  const watch = client.watch("/z", { recursive: true });
  await done(watch.ready);
  watch.close();
  expect(await done(at(c).zones.show("/z/part"))).toMatchObject({ home: group, replicate: "all" });
});
