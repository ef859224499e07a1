/** The servers keep a store's content within the stricter of its residency then and now. */
import { type Content, contentOfStore } from "@meridian/backup";
import { expect, test } from "vitest";
import { a, b, c } from "../zones/staged.ts";
import { snapshotAt } from "./door-snapshot.ts";
import { storeStage } from "./store-stage.ts";

const root = "/stores/s";
const inRegion = { consistency: "regional", home: a } as const;

test("a snapshot that is saved at a door keeps its residency, then and now", async () => {
  const made = await storeStage();
  const { client, create, done, list, remove, restore, run, treeOf } = made;
  const door = { root, storeId: (await create("s")).id };
  const early = await snapshotAt(made, door);
  await done(client.zones.put(root, { residency: [a] }));
  await run(2_000);
  const late = await snapshotAt(made, door);
  const clone = (content: Content) => done(restore("clone", content, { create: { home: a } }));
  await expect(clone(early)).rejects.toMatchObject({ code: "RESIDENCY_DENIED" });
  await remove("s", true);
  await expect(clone(late)).rejects.toThrow(`restricted to ${a}: give /stores/clone that`);
  expect(await list()).toEqual([]);
  await done(client.zones.put("/stores/clone", { ...inRegion, residency: [a] }));
  await clone(late);
  expect(treeOf(a).stat("/stores/clone/key")).toBeDefined();
});

test("the snapshot of a configured door has the residency of the zones below it", async () => {
  const made = await storeStage();
  const { client, done, restore, run } = made;
  await done(client.zones.put("/etcd", inRegion));
  await done(client.zones.put("/etcd/patients", { ...inRegion, residency: [a] }));
  await run(2_000);
  const content = await snapshotAt(made, { root: "/etcd" });
  await done(client.zones.remove("/etcd/patients"));
  await expect(done(restore("clone", content, { create: { home: a } }))).rejects.toThrow(
    `restricted to ${a}`,
  );
});

test("older content goes only to regions that both of its residencies permit", async () => {
  const { client, create, done, restore, run } = await storeStage();
  await create("s");
  await create("other");
  const free = await done(contentOfStore(client, "s"));
  await done(client.zones.put(root, { residency: [a, b] }));
  await run(2_000);
  const content = await done(contentOfStore(client, "s"));
  await done(client.zones.put(root, { residency: [a, c] }));
  await expect(done(restore("other", free, { acceptOpen: true }))).rejects.toThrow("restricted to");
  await done(client.zones.put("/stores/other", { residency: [a, b] }));
  await expect(done(restore("other", content))).rejects.toThrow(`restricted to ${a}:`);
  await done(client.zones.put("/stores/other", { residency: [a] }));
  expect(await done(restore("other", content))).toMatchObject({ state: "serving" });
  expect(await done(restore("s", free))).toMatchObject({ state: "serving" });
});

test.for([
  [{ residency: [a], outside: "refused" }, { residency: [a] }, "--outside refused"],
  [{ edge: "none" }, {}, "--edge none"],
] as const)("a clone keeps %j", async ([kept, weaker, remedy]) => {
  const made = await storeStage();
  const { client, create, done, remove, restore, run } = made;
  const door = { root, storeId: (await create("s")).id };
  await done(client.zones.put(root, kept));
  await run(2_000);
  const contents = [await snapshotAt(made, door), await done(contentOfStore(client, "s"))];
  await remove("s", true);
  const clone = (content: Content) => done(restore("clone", content, { create: { home: a } }));
  await done(client.zones.put("/stores/clone", { ...inRegion, ...weaker }));
  for (const content of contents) await expect(clone(content)).rejects.toThrow(remedy);
  await done(client.zones.put("/stores/clone", kept));
  expect((await clone(contents[0]!)).state).toBe("serving");
});
