/** A dry run of a restore meets the checks of the real one, and leaves no trace. */
import { checkContent, type SendingOptions, type StoreContent } from "@meridian/admin";
import { sleep } from "@meridian/serving";
import { dataBytesMax, revisionMax } from "@meridian/tree";
import { CreateMode, type IRestoreStoreResponse, type MeridianError } from "@meridian/wire";
import { expect, test } from "vitest";
import { a, b } from "../zones/staged.ts";
import { storeStage } from "./store-stage.ts";

const stat = { czxid: 5, mzxid: 5, pzxid: 5 };

/** Content of several parts. Its last key needs a lease of the first part. */
function contentWith(...more: readonly object[]): StoreContent {
  const keys = Array.from({ length: 40 }, (_, at) => {
    return { path: `/k${at}`, data: Buffer.alloc(20_000), stat };
  });
  const leased = { path: "/y", stat, mode: CreateMode.EPHEMERAL, lease: "7" };
  const others = more.map((node) => ({ path: "/z", stat, ...node }));
  const nodes = [{ path: "/", stat: {} }, ...keys, leased, ...others];
  return { protocol: "etcd", revision: 9, nodes, leases: [{ id: "7", ttlSeconds: 600 }] };
}

async function stageWithStore() {
  const made = await storeStage();
  await made.create("s", { port: 2_001, quotaBytes: 900_000 });
  const call: SendingOptions["call"] = (it) => made.send<IRestoreStoreResponse>("restoreStore", it);
  const pause = (ms: number) => sleep(made.stage.scene.clock, ms);
  const check = (name: string, content: StoreContent, more: Partial<SendingOptions> = {}) =>
    made.done(checkContent(content, { name, id: "dry", call, pause, ...more }));
  const indexes = () => ["global", a, b].map((it) => made.treeOf(it).appliedIndex);
  return { ...made, call, check, indexes };
}

function refusalOf(error: MeridianError): string {
  return `${error.code}: ${error.description.replace("would not be", "was not")}`;
}

test("a dry run is refused exactly as the real run is", async () => {
  const { check, restore, done, client, create, remove, run } = await stageWithStore();
  await done(client.create("/global/used/key", "1", { parents: true }));
  await create("removed");
  await remove("removed", false);
  const sound = contentWith();
  const cases: readonly (readonly [string, StoreContent, SendingOptions["create"], string])[] = [
    ["s", contentWith({ data: Buffer.alloc(dataBytesMax + 1) }), undefined, "must not exceed"],
    ["s", contentWith({ path: `/${"z".repeat(40_000)}` }), undefined, "cannot be restored"],
    ["s", contentWith({ data: Buffer.alloc(200_000) }), undefined, "raise its quota"],
    ["s", contentWith({ path: "/z/no/parent" }), undefined, "parent is missing"],
    ["s", contentWith({ lease: "9" }), undefined, "was not sent"],
    ["s", { ...sound, protocol: "zookeeper" }, undefined, "its source speaks zookeeper"],
    ["s", { ...sound, revision: revisionMax + 1 }, undefined, "revisions up to"],
    ["absent", sound, undefined, "NO_NODE"],
    ["s", sound, {}, "NODE_EXISTS"],
    ["removed", sound, {}, "BAD_ARGUMENTS: the removed"],
    ["No Name", sound, {}, "name"],
    ["n", sound, { port: 2_001 }, "2001"],
    ["n", sound, { port: 9 }, "no node allows port 9"],
    ["n", sound, { home: "nowhere" }, "nowhere"],
    ["n", sound, { root: "/stores/s/inner" }, "/stores/s"],
    ["n", sound, { root: "/global/used", home: a }, "the zone table was not changed"],
    ["n", sound, { root: "/global/used" }, "has data already"],
    ["n", sound, { home: b, quotaBytes: 700_000 }, "raise its quota"],
  ];
  for (const [name, content, settings, cause] of cases) {
    const more = { create: settings };
    const dry = await check(name, content, more).then(String, refusalOf);
    expect(dry).toContain(cause);
    expect(await done(restore(name, content, more)).then(String, refusalOf)).toBe(dry);
    await run(2_000);
  }
});

test("a dry run that passes writes nothing, and leaves a restore in progress alone", async () => {
  const { check, call, done, indexes, restore, run } = await stageWithStore();
  await done(call({ name: "s", id: "real", begin: { protocol: "etcd" } }));
  await run(1_000);
  const before = indexes();
  await check("s", contentWith());
  await check("n", contentWith(), { create: { home: b } });
  expect(indexes()).toEqual(before);
  expect(await done(restore("s", contentWith(), { id: "real" }))).toMatchObject({ name: "s" });
  expect(await done(restore("n", contentWith(), { create: { home: b } }))).toMatchObject({
    home: b,
  });
});
