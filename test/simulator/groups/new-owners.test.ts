/** An empty zone gets another owner without a move. */
import { zonesPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";
import { groupIn } from "./plans.ts";

async function staged() {
  const groups = ["red", "blue"].map((name) => groupIn(name, ["us-west"]));
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1, groups });
  await stage.start([{ prefix: "/z", consistency: "strict", home: "red" }]);
  const [{ client }, { client: other }] = [stage.client("us-west"), stage.client("us-west")];
  return { stage, client, other, done: stage.done.bind(stage) };
}

test.each(["/z", "/global", "/regions/us-west"])(
  "a write below %s that races with a new owner is kept",
  async (parent) => {
    const { stage, client, other, done } = await staged();
    const others = ["red", "us-west", "apac"].flatMap((it) => stage.group(it).names);
    stage.scene.link(stage.group("global").names, others, { delayMs: 40 });
    const outcomes = new Set<string>();
    for (const delayMs of [0, 10, 20, 40, 60, 80, 100, 130, 160, 200, 300, 500, 2_000]) {
      const prefix = `${parent}/${delayMs}`;
      const put = client.zones.put(prefix, { home: "blue" }).then(
        () => "put",
        ({ code }) => code,
      );
      await stage.scene.run(delayMs);
      await done(other.create(`${prefix}/k`, "v", { parents: true }));
      const outcome = await done(put);
      outcomes.add(outcome);
      await stage.scene.run(1_000);
      expect((await done(other.get(`${prefix}/k`))).text).toBe("v");
      expect((await done(client.zones.show(prefix)))?.prefix === prefix).toBe(outcome === "put");
    }
    expect([...outcomes]).toEqual(["BAD_ARGUMENTS", "put"]);
  },
);

test.each(["red", "global", "apac"])("tokens grow when an empty zone leaves %s", async (home) => {
  const { client, done } = await staged();
  const token = async (): Promise<number> => {
    const lock = await done(client.lock("/e").acquire());
    await done(lock.release());
    return lock.fencingToken;
  };
  await done(client.zones.put("/e", { home }));
  for (let at = 0; at < 50; at += 1) await token();
  const before = await token();
  await done(client.zones.put("/e", { home: "blue" }));
  expect(await token()).toBeGreaterThan(before);
});

test("the servers reopen a zone whose client died while it was closed", async () => {
  const { stage, client, done } = await staged();
  const lock = await done(client.lock("/z/l").acquire());
  const zones = await done(client.zones.list());
  const closed = zones.map((it) =>
    it.home === "red" ? { ...it, moving: { to: "red", id: "1" } } : it,
  );
  await done(client.set(zonesPath, JSON.stringify(closed)));
  await stage.scene.run(20_000);
  expect(await done(client.zones.list())).toEqual(zones);
  expect(lock.lost.aborted).toBe(false);
  await done(lock.release());
});

test("the global tier refuses a table that would strand a write as it applies it", async () => {
  const { stage, client, done } = await staged();
  const zone = { prefix: "/global/p", consistency: "strict", home: "blue" };
  const data = Buffer.from(JSON.stringify([...(await done(client.zones.list())), zone]));
  const operation = { kind: "set", path: zonesPath, data, version: -1 } as const;
  const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 0, operation };
  const { tree } = await stage.group("global").led();
  await done(client.create("/global/p"));
  expect(tree.foresee(command)).toBeUndefined();
  await done(client.create("/global/p/k"));
  expect(tree.foresee(command)?.message).toMatch(/existing data would not move/);
});
