/** An empty zone gets another owner without a move. */
import { zonesPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { Stage, writerRegions } from "../writers/stage.ts";
import { writeOldTable } from "../zones/old-table.ts";
import { groupIn } from "./plans.ts";

async function staged(elsewhere = "us-west") {
  const groups = ["red", "blue"].map((name) => groupIn(name, ["us-west"]));
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1, groups });
  await stage.start([{ prefix: "/z", consistency: "strict", home: "red" }]);
  const [{ client }, { client: other }] = [stage.client("us-west"), stage.client(elsewhere)];
  return { stage, client, other, done: stage.done.bind(stage) };
}

test.each(["/z", "/global", "/regions/us-west", "/shared"])(
  "a write below %s that races with a new owner is kept",
  async (parent) => {
    const { stage, client, other, done } = await staged(parent === "/shared" ? "apac" : "us-west");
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

test.each([
  ["/global/N", "/global/N", "apac"],
  ["/global/{region}/N", "/global/us-west/N", "{region}"],
  ["/shared/N/{region}", "/shared/N/apac", "{region}"],
])(
  "without groups, a write that races with a new owner of %s is kept",
  async (zone, root, home) => {
    const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1 });
    await stage.start();
    const [{ client }, { client: other }] = [stage.client("eu-west"), stage.client("us-west")];
    const regions = writerRegions.flatMap((it) => stage.group(it).names);
    stage.scene.link(stage.group("global").names, regions, { delayMs: 40 });
    stage.scene.link(stage.group("us-west").names, stage.group("apac").names, { delayMs: 300 });
    const outcomes = new Set<string>();
    for (const delayMs of [0, 10, 20, 40, 60, 80, 100, 130, 160, 200, 300, 400, 500, 3_000]) {
      const [prefix = "", path = ""] = [zone, `${root}/k`].map((it) =>
        it.replace("N", `${delayMs}`),
      );
      const put = client.zones.put(prefix, { home }).then(
        () => "put",
        ({ code }) => code,
      );
      await stage.scene.run(delayMs);
      await stage.done(other.create(path, "v", { parents: true }));
      outcomes.add(await stage.done(put));
      await stage.scene.run(2_000);
      for (const reader of [client, other])
        expect((await stage.done(reader.get(path))).text).toBe("v");
      const zones = await stage.done(client.zones.list());
      expect(zones.filter(({ moving }) => moving !== undefined)).toEqual([]);
    }
    expect([...outcomes]).toEqual(["BAD_ARGUMENTS", "put"]);
  },
);

test.each([
  ["/global/e", "/global/e", "apac"],
  ["/regions/us-west/e", "/regions/us-west/e", "apac"],
  ["/global/{region}", "/global/us-west", "{region}"],
  ["/global/{region}", "/global/e", "{region}"],
])("%s gets no other owner while %s is an ephemeral node", async (prefix, path, home) => {
  const { stage, client, done } = await staged();
  const lock = await done(client.lock("/z/l").acquire());
  await done(client.create(path, "", { mode: "ephemeral" }));
  await expect(done(client.zones.put(prefix, { home }))).rejects.toThrow(/would not move/);
  await stage.scene.run(2_000);
  expect(lock.isHeld).toBe(true);
  expect((await done(client.get(path))).stat.ephemeralOwner).not.toBe(0);
});

test("a template is refused over data whose name is not a region's", async () => {
  const { client, done } = await staged();
  await done(client.create("/global/ada/city", "Lisbon", { parents: true }));
  const put = client.zones.put("/global/{region}", { home: "{region}" });
  await expect(done(put)).rejects.toThrow(/\/global\/ada: existing data would not move/);
  expect((await done(client.get("/global/ada/city"))).text).toBe("Lisbon");
});

test("tokens grow when a template gives its paths to other homes", async () => {
  const { client, done } = await staged();
  const tokens: number[] = [];
  await done(client.zones.put("/t", { home: "us-west" }));
  for (const home of ["{region}", "us-west", "{region}"]) {
    await done(client.zones.put("/t/{region}", { home }));
    for (let at = 0; at < 40 - tokens.length; at += 1) {
      const lock = await done(client.lock("/t/apac").acquire());
      await done(lock.release());
      tokens.push(lock.fencingToken);
    }
  }
  expect(tokens).toEqual([...new Set(tokens)].toSorted((a, b) => a - b));
});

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

test.each(["/z", "/global", "/regions/apac"])(
  "tokens grow when a zone below %s comes and goes",
  async (parent) => {
    const { client, done } = await staged();
    const [path, tokens] = [`${parent}/e`, [] as number[]];
    const beside = await done(client.lock(`${parent}/beside`).acquire());
    for (const change of [{ home: "blue" }, undefined, { home: "us-west" }, undefined, {}]) {
      for (let at = tokens.length + 10; at > 0; at -= 2) {
        const lock = await done(client.lock(path).acquire());
        await done(lock.release());
        tokens.push(lock.fencingToken);
      }
      await done(change ? client.zones.put(path, change) : client.zones.remove(path));
    }
    expect(tokens).toEqual([...new Set(tokens)].toSorted((a, b) => a - b));
    expect(beside.lost.aborted).toBe(false);
  },
);

test.each(["/z", "/z/s"])("a watch of %s skips no stay at another owner", async (path) => {
  const { stage, client, done } = await staged();
  await done(client.create("/z/s"));
  const from = client.token;
  const touch = async (name: string): Promise<void> => {
    await done(client.create(`/z/s/${name}`));
    await done(client.delete(`/z/s/${name}`));
  };
  await done(client.zones.put("/z/s", { home: "blue" }));
  await touch("away");
  await done(client.zones.remove("/z/s"));
  await done(client.exists("/z/s"));
  await done(client.create("/z/other"));
  const later = client.token;
  await stage.scene.run(2_000);
  await touch("back");
  const first = async (token: string): Promise<string | undefined> => {
    for await (const event of client.watch(path, { from: token, recursive: true })) {
      if (event.path.startsWith("/z/s/")) return event.path;
    }
    return undefined;
  };
  expect(await done(first(from).catch(({ code }) => code))).toBe("COMPACTED");
  expect(await done(first(later))).toBe("/z/s/back");
});

test("the servers reopen an eventual zone that was left closed", async () => {
  const { stage, client, done } = await staged();
  const zones = await done(client.zones.list());
  const moving = { to: "", id: "1" };
  const closed = zones.map((it) => (it.prefix === "/shared" ? { ...it, moving } : it));
  await writeOldTable(stage, closed);
  await stage.scene.run(2_000);
  expect(await done(client.zones.list())).toEqual(zones);
  await done(client.create("/shared/k"));
});

test("the servers reopen a zone whose client died while it was closed", async () => {
  const { stage, client, done } = await staged();
  const lock = await done(client.lock("/z/l").acquire());
  const zones = await done(client.zones.list());
  const closed = zones.map((it) =>
    it.home === "red" ? { ...it, moving: { to: "red", id: "1" } } : it,
  );
  await writeOldTable(stage, closed);
  await stage.scene.run(2_000);
  expect(await done(client.zones.list())).toEqual(zones);
  expect(lock.lost.aborted).toBe(false);
  await done(lock.release());
});

test("the global tier refuses a table that would strand a write as it applies it", async () => {
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1 });
  await stage.start();
  const [{ client }, done] = [stage.client("apac"), stage.done.bind(stage)];
  const zone = { prefix: "/global/p", consistency: "strict", home: "blue" };
  const data = Buffer.from(JSON.stringify([...(await done(client.zones.list())), zone]));
  const operation = { kind: "set", path: zonesPath, data, version: -1 } as const;
  const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 0, operation };
  const { tree } = await stage.group("global").led();
  await done(client.create("/global/p"));
  expect(tree.foresee(command)).toBeUndefined();
  await done(client.create("/global/p/k"));
  expect(tree.foresee(command)?.message).toMatch(/existing data would not move/);
  await done(client.zones.put("/global/q", {}));
  expect(tree.foresee(command)?.message).toMatch(/has not been through a handover/);
});

test("a group that keeps a copy follows the next home before the zone gets there", async () => {
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1 });
  await stage.start([{ prefix: "/z", consistency: "strict" }]);
  const { client } = stage.client("us-west");
  await stage.done(client.zones.move("/z", "us-west"));
  const { tree } = await stage.group("global").led();
  const move = client.zones.move("/z", "eu-west");
  await stage.scene.until("the zone is sealed", () => tree.holding.zones.isMoving);
  // A copy that began after the move would hide the writes before it from the group's watchers.
  expect(tree.cursors().get("eu-west")?.index).toBeGreaterThan(0);
  await stage.done(move);
  expect(tree.ownership("/z").zone.copiedBy).toEqual(["global"]);
});
