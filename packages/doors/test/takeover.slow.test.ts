import { expect, onTestFinished, test } from "vitest";
import { RawClient } from "./etcd/support/client.ts";
import { eventually, type LivePlatform, livePlatform, move } from "./support/live-platform.ts";
import { PlainClient } from "./support/plain-client.ts";

const root = "/regions/us/doors";
const ephemeral = 1;
const base64 = (text: string): string => Buffer.from(text).toString("base64");

function zoneIn(home: string) {
  return { prefix: `${root}/z`, consistency: "regional", home };
}

/** Records a takeover in the zone table. */
async function takeOver(platform: LivePlatform, from: string, to: string): Promise<void> {
  const index = platform.tree(to).cursors().get(from)?.index;
  const since = platform.tree(to).appliedIndex;
  const moved = { from, incarnation: 1, index, since, fence: 2 ** 43, isLost: true };
  await platform.setZones({ ...zoneIn(to), moved });
}

test("the deletion of a range of keys waits for the acks of its zone", async () => {
  const platform = await livePlatform();
  await platform.setZones({ ...zoneIn("us"), acks: 1, acksShort: "fail" });
  const etcd = new RawClient(await platform.etcdDoor("us", root));
  onTestFinished(() => etcd.close());
  await eventually(async () => (await etcd.call("KV/Put", { key: base64("/z/a") })).ok);
  platform.scene.link(platform.group("us").names, platform.group("eu").names, { cut: true });
  const range = { key: base64("/z/"), range_end: base64("/z0") };
  expect(await etcd.call("KV/DeleteRange", range)).toMatchObject({ ok: false });
  const keys = ["us", "eu"].map((region) => platform.tree(region).stat(`${root}/z/a`));
  expect(keys.map(Boolean)).toEqual([false, true]);
});

test("a put that reaches a home after its takeover fails", async () => {
  const platform = await livePlatform();
  const { scene, group } = platform;
  await platform.setZones(zoneIn("eu"));
  const etcd = new RawClient(await platform.etcdDoor("us", root));
  onTestFinished(() => etcd.close());
  await eventually(async () => (await etcd.call("KV/Put", { key: base64("/z/a") })).ok);
  scene.link(group("eu").names, [...group("us").names, ...group("global").names], { cut: true });
  const put = etcd.call("KV/Put", { key: base64("/z/b") });
  await etcd.call("Maintenance/Status", {});
  const taking = takeOver(platform, "eu", "us");
  await eventually(() => platform.tree("us").ownership(`${root}/z`).cluster === "us");
  scene.link(group("eu").names, group("us").names, { cut: false });
  // A door that hears of the takeover before it takes the put writes the key itself.
  expect((await put).ok).toBe(platform.tree("us").stat(`${root}/z/b`) !== undefined);
  scene.heal();
  await taking;
});

test.each([
  ["the lost home", "us", "eu"],
  ["the region that takes over", "eu", "us"],
])("a takeover ends the sessions and leases of holders at a door in %s", async (_, from, to) => {
  const platform = await livePlatform();
  await platform.setZones(zoneIn("us"));
  const etcd = new RawClient(await platform.etcdDoor("us", root));
  onTestFinished(() => etcd.close());
  const door = await platform.door("us", root);
  const [holder, bystander] = [await PlainClient.at(door), await PlainClient.at(door)];
  for (const [lease, key] of [
    ["1", "/z/key"],
    ["2", "/key"],
  ] as const) {
    await etcd.call("Lease/LeaseGrant", { ID: lease, TTL: "600" });
    expect(await etcd.call("KV/Put", { key: base64(key), lease })).toMatchObject({ ok: true });
  }
  expect(await holder.create("/z/lock", ephemeral)).toBe(0);
  expect(await bystander.create("/lock", ephemeral)).toBe(0);
  if (from === "eu") await move(platform, zoneIn("us"));
  await eventually(() => platform.tree(to).stat(`${root}/z/lock`));

  await takeOver(platform, from, to);
  const ttlOf = async (ID: string): Promise<number> => {
    const answer = await etcd.call("Lease/LeaseTimeToLive", { ID });
    if (!answer.ok) throw new Error(answer.text);
    return Number(answer.message["TTL"]);
  };
  await eventually(async () => (await ttlOf("1")) === -1);
  await eventually(() => !holder.isConnected);
  expect(await holder.connect(door)).toBe("expired");
  await eventually(() => platform.tree(to).children(`${root}/z`)?.names.length === 0);
  expect(await ttlOf("2")).toBeGreaterThan(0);
  expect(await bystander.get("/lock")).toBe("");
});
