/** The servers judge each step of the zone table with the planner, and a dry run shows it. */
import { zonesPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";

async function staged() {
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1 });
  await stage.start([{ prefix: "/z", consistency: "regional", home: "apac", acks: 1 }]);
  const { client } = stage.client("us-west");
  const done = stage.done.bind(stage);
  await done(client.create("/z/inner/k", "value", { parents: true }));
  const write = (zones: readonly object[]) => done(client.set(zonesPath, JSON.stringify(zones)));
  return { stage, client, zones: client.zones, done, write };
}

test("a dry run says what moves, how much, and which promises change", async () => {
  const { zones, done } = await staged();
  const before = await done(zones.list());
  const size = { nodes: 2, bytes: 5 };
  expect(await done(zones.plan("/z", { residency: ["apac", "eu-west"] }))).toMatchObject({
    misfits: [],
    ranges: [{ path: "/z", from: "apac", to: "apac", gaining: [], losing: ["us-west"], size }],
  });
  const removal = await done(zones.plan("/z", undefined));
  expect(removal.ranges).toMatchObject([{ from: "apac", to: "global", size }]);
  expect(removal.misfits).not.toEqual([]);
  const { effects } = await done(zones.planMove("/z", "global"));
  expect(effects.join(" ")).toMatch(/global accepts and orders all writes.*`acks` setting ends/);
  expect(await done(zones.list())).toEqual(before);
});

test("a silent region blocks the changes that take its paths, and no other", async () => {
  const { stage, zones, done, write } = await staged();
  const table = await done(zones.list());
  stage.cut("apac", true);
  const taken = write([...table, { prefix: "/z/inner", consistency: "strict" }]);
  await expect(taken).rejects.toThrow("apac does not respond");
  await write([...table, { prefix: "/new", consistency: "eventual" }]);
});

test("an inner zone that stayed behind does not pass as moved", async () => {
  const { zones, done, write } = await staged();
  await done(zones.put("/z/inner", {}));
  await done(zones.move("/z", "eu-west"));
  const table = (await done(zones.list())).filter(({ prefix }) => prefix !== "/z/inner");
  await expect(write(table)).rejects.toThrow("/z/inner/k: existing data would not move");
});

test("a counter keeps its value, or the change is refused", async () => {
  const { client, zones, done } = await staged();
  await done(zones.put("/shared/c", { conflict: "counter" }));
  await done(client.counter("/shared/c/eu/1").add(100));
  await expect(done(zones.put("/shared/c", { conflict: "lww" }))).rejects.toThrow("would read 0");
  await expect(done(zones.remove("/shared/c"))).rejects.toThrow("would read 0");
  await done(zones.put("/shared/c/eu", { edge: "none" }));
  expect(await done(client.counter("/shared/c/eu/1").get())).toBe(100);
});

test("a multi writes the table with no other node", async () => {
  const { client, zones, done } = await staged();
  const data = JSON.stringify(await done(zones.list()));
  const table = { kind: "set", path: zonesPath, data } as const;
  const both = client.multi([table, { kind: "create", path: "/global/a" }]);
  await expect(done(both)).rejects.toThrow("write /global/a separately");
  await done(client.multi([table, { kind: "check", path: "/global" }]));
});

test("the dry run of a move to a silent region fails, as the move does", async () => {
  const { stage, zones, done } = await staged();
  stage.cut("eu-west", true);
  await expect(done(zones.planMove("/z", "eu-west"))).rejects.toThrow("eu-west is not responding");
  await expect(done(zones.move("/z", "eu-west"))).rejects.toThrow("eu-west is not responding");
});
