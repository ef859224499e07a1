/** Counters, sets and maps that are stored in another layout than their zone's. */
import { randomBytes } from "node:crypto";
import { withRecipes } from "@meridian/calls";
import type { Meridian } from "@meridian/client";
import { restoreBackup } from "@meridian/migrate/restore";
import { plainCall } from "@meridian/replica/harness";
import { Change, GetCounterRequest } from "@meridian/wire";
import { expect, test } from "vitest";
import { a, staged } from "../staged.ts";
import { changedSinceBackup, lww, strict } from "./changed-since-backup.ts";

const ownPolicy = { consistency: "eventual", conflict: "map" } as const;
const regional = { consistency: "regional", home: a } as const;
const refusal = (layout: string) => {
  return { code: "UNSUPPORTED", message: expect.stringContaining(`is stored in ${layout}`) };
};

async function fillAll(client: Meridian): Promise<void> {
  await client.counter("/z/c").add(5);
  await client.replicatedSet("/z/s").add(7);
  await client.replicatedMap("/z/m").set("milk", 2);
}

test.each([
  ["child znodes", lww, strict],
  ["one znode", strict, lww],
])(
  "values that a restore has left in %s are neither read nor updated",
  async (found, then, now) => {
    const { client, done, restore } = await changedSinceBackup(then, now, fillAll);
    await restore({ hasTable: false });
    const counter = client.counter("/z/c");
    const set = client.replicatedSet("/z/s");
    const map = client.replicatedMap("/z/m");
    const uses: readonly (() => Promise<unknown>)[] = [
      () => counter.get(),
      () => counter.add(1),
      () => counter.watch().next(),
      ...(now === strict ? [() => counter.compareAndSet(5, 6)] : []),
      () => set.values(),
      () => set.add(8),
      () => set.delete(7),
      () => map.entries(),
      () => map.set("tea", 1),
      () => map.delete("milk"),
    ];
    for (const use of uses) await expect(done(use())).rejects.toMatchObject(refusal(found));
  },
);

test.each([
  ["child znodes", lww, regional],
  ["one znode", regional, lww],
])("the servers' own recipes refuse a counter in %s", async (found, then, now) => {
  const { stage, done, restore } = await changedSinceBackup(then, now, fillAll);
  await restore({ hasTable: false });
  const at = stage.group(a).leader!;
  const added = await plainCall(stage.scene, { addition: { path: "/z/c", amount: 1 } }, { at });
  expect({ code: added.code, message: added.error?.message }).toEqual(refusal(found));

  const means = { node: at, clock: at.clock, randomBytes, log: console };
  const { recipes } = withRecipes(at.services(), means);
  const request = GetCounterRequest.decode(GetCounterRequest.encode({ path: "/z/c" }));
  const { signal } = new AbortController();
  const caller = { address: "10.0.0.1:1", identities: [], signal, deadlineMs: 20_000 };
  await expect(done(recipes!.getCounter(request, caller))).rejects.toMatchObject(refusal(found));
});

test("a map that is restored under its own policy is refused, however often", async () => {
  const { client, done, restore } = await changedSinceBackup(lww, ownPolicy, async (it) => {
    await it.replicatedMap("/z/m").set("a", { x: 1 });
  });
  const map = client.replicatedMap("/z/m");
  await done(map.set("later", 1));
  const reason = expect.stringContaining("it holds a map now");
  expect((await restore({ hasTable: false })).refused).toEqual([{ path: "/z/m", reason }]);
  await done(client.delete("/z/m", { recursive: true }));
  for (const hasTable of [true, false]) {
    expect((await restore({ hasTable })).refused).toEqual([]);
    await expect(done(map.entries())).rejects.toMatchObject(refusal("child znodes"));
    await expect(done(map.delete("a"))).rejects.toMatchObject(refusal("child znodes"));
  }
});

test("the policy map is refused while documents can be the fields of a map", async () => {
  const { client, done, run } = await staged(lww);
  await done(client.replicatedMap("/z/m").set("a", { x: 1 }));
  const change = () => done(client.zones.put("/z", { conflict: "map" }));
  await expect(change()).rejects.toThrow(/map at \/z\/m would lose it.*meridian set \/z\/m '\{\}'/);
  expect(await done(client.replicatedMap("/z/m").get("a"))).toEqual({ x: 1 });

  await done(client.set("/z/m", "{}"));
  await run(1_000);
  await change();
  await run(2_000);
  expect(await done(client.replicatedMap("/z/m/a").get("x"))).toBe(1);
  expect((await done(client.replicatedMap("/z/m").entries())).size).toBe(0);
});

test("a value can have children that are no parts of it", async () => {
  const { client, done } = await staged(strict);
  await done(client.counter("/z/visits/home").add(2));
  expect(await done(client.counter("/z/visits").add(3))).toBe(3);

  const outer = client.replicatedMap("/z/config");
  await done(client.replicatedMap("/z/config/db").set("port", 5432));
  await expect(done(outer.set("a", 1))).rejects.toThrow("meridian set /z/config '{}'");
  await done(client.set("/z/config", "{}"));
  await done(outer.set("a", 1));
  await done(outer.delete("a"));
  expect((await done(outer.entries())).size).toBe(0);
});

test("a spread value can have a root that describes it", async () => {
  const { client, done } = await staged(lww);
  await done(client.create("/z/likes", "the likes of the front page"));
  await done(client.counter("/z/likes").add(2));
  expect(await done(client.counter("/z/likes").get())).toBe(2);
});

test("a counter that another platform's regions have spread is not restored as 0", async () => {
  const { client, done, run } = await staged(strict);
  const exact = Buffer.from(Change.encode({ stamp: { region: "mars" } })).toString("base64");
  const nodes = [
    { path: "/z/c", data: "" },
    { path: "/z/c/mars", data: btoa("5"), exact },
    { path: "/z/plain", data: btoa("7"), exact },
  ];
  const restore = () => done(restoreBackup(client, { nodes, table: undefined }, () => {}, 1));
  const reason = expect.stringContaining("zone put /z/c --consistency eventual --conflict lww");
  expect((await restore()).refused).toEqual([{ path: "/z/c", reason }]);
  expect((await done(client.get("/z/plain"))).text).toBe("7");

  await done(client.zones.put("/z/c", lww));
  await run(2_000);
  expect((await restore()).refused).toEqual([]);
  expect(await done(client.counter("/z/c").get())).toBe(5);
});
