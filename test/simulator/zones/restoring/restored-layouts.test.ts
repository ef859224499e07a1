/** Counters, sets and maps that are restored into a zone which stores them in another layout. */
import { expect, test } from "vitest";
import { changedSinceBackup, lww, strict } from "./changed-since-backup.ts";

const own = (conflict: "counter" | "set") => ({ consistency: "eventual", conflict }) as const;

test.each([
  ["lww to strict", lww, strict],
  ["strict to lww", strict, lww],
  ["its own policy to lww", own("counter"), lww],
  ["lww to its own policy", lww, own("counter")],
])("a counter that would read 0 is refused, and the remedy works: %s", async (_, then, now) => {
  const { client, done, run, restore } = await changedSinceBackup(then, now, async (it) => {
    await it.counter("/z/c").add(5);
  });
  const reason = expect.stringMatching(/the counter would read 0.*meridian zone put \/z\/c /);
  expect((await restore()).refused).toEqual([{ path: "/z/c", reason }]);
  await done(client.zones.put("/z/c", then));
  await run(2_000);
  expect(await restore()).toMatchObject({ refused: [], unrestored: [] });
  expect(await done(client.counter("/z/c").get())).toBe(5);
});

test.each([
  ["lww to strict", lww, strict],
  ["its own policy to lww", own("set"), lww],
])("a set that would be empty is refused as a whole: %s", async (_, then, now) => {
  const { client, done, restore } = await changedSinceBackup(then, now, async (it) => {
    for (const element of ["red", 7]) await it.replicatedSet("/z/s").add(element);
  });
  const reason = expect.stringContaining("the set would be empty");
  expect((await restore()).refused).toEqual([{ path: "/z/s", reason }]);
  expect((await done(client.exists("/z/s"))).exists).toBe(false);
});

test.each([
  ["lww to strict", lww, strict],
  ["strict to lww", strict, lww],
])("znodes that may be plain come back, with one warning: %s", async (_, then, now) => {
  const values = { "/z/limits/us-west": "5", "/z/ids/7": "7", "/z/list": "[1]", "/z/name": "ann" };
  const { client, done, restore } = await changedSinceBackup(then, now, async (it) => {
    for (const [path, text] of Object.entries(values))
      await it.create(path, text, { parents: true });
  });
  const reason = expect.stringMatching(/is refused when it is used.*meridian zone put/);
  expect(await restore()).toMatchObject({ refused: [], unrestored: [{ path: "/z", reason }] });
  for (const [path, text] of Object.entries(values))
    expect((await done(client.get(path))).text).toBe(text);
});

test("a restore says nothing of text, which no counter, set or map holds", async () => {
  const { restore } = await changedSinceBackup(lww, strict, async (it) => {
    await it.create("/z/name", "ann");
  });
  expect(await restore()).toMatchObject({ created: 1, refused: [], unrestored: [] });
});

test("a counter comes back into another kind of zone with the same layout", async () => {
  const { client, done, restore } = await changedSinceBackup(own("counter"), strict, async (it) => {
    await it.counter("/z/c").add(5);
  });
  expect(await restore()).toMatchObject({ refused: [], unrestored: [] });
  expect(await done(client.counter("/z/c").get())).toBe(5);
});

test("a counter to which another region has added since is refused", async () => {
  const { client, stage, done, run, restore } = await changedSinceBackup(lww, lww, async (it) => {
    await it.counter("/z/c").add(5);
  });
  await done(stage.client("apac").client.counter("/z/c").add(1_000));
  await run(2_000);
  const reason = expect.stringContaining("meridian delete -r /z/c");
  expect((await restore()).refused).toEqual([{ path: "/z/c", reason }]);
  expect(await done(client.counter("/z/c").get())).toBe(1_000);
  await done(client.delete("/z/c", { recursive: true }));
  expect((await restore()).refused).toEqual([]);
  expect(await done(client.counter("/z/c").get())).toBe(5);
});
