import type { Meridian, ZoneChange } from "@meridian/client";
import { expect, test } from "vitest";
import { Stage } from "./stage.ts";

async function stageWith(prefix: string, change: ZoneChange): Promise<Stage> {
  const stage = new Stage(15, { globalVoters: 1, regionalVoters: 1 });
  await stage.start();
  await stage.done(stage.client("apac").client.zones.put(prefix, change));
  await stage.scene.run(3_000);
  return stage;
}

/** Lets apac and eu-west write while partitioned from each other, and gives them 10 s to agree. */
async function writtenApart(stage: Stage, write: (region: string) => Promise<unknown>) {
  stage.cut("apac", true);
  await stage.scene.run(3_000);
  await stage.done(write("apac"));
  await stage.done(write("eu-west"));
  stage.cut("apac", false);
  await stage.scene.until("all regions show the same", () => stage.isLevel("/many"), 10_000);
  await stage.scene.run(1_000);
}

test("siblings written apart are all there, until a client resolves them", async () => {
  const stage = await stageWith("/many", { conflict: "siblings" });
  await writtenApart(stage, (region) => stage.client(region).client.create("/many/a", region));
  const siblings = stage.client("us-west").client.siblings("/many/a");
  const values = await stage.done(siblings.get());
  expect(values.map(({ text }) => text)).toEqual(["eu-west", "apac"]);
  await stage.done(siblings.resolve("both"));
  await stage.scene.run(2_000);
  const { text, siblings: left } = await stage.done(stage.client("apac").client.get("/many/a"));
  expect([text, left]).toEqual(["both", []]);
});

const counted = {
  counter: {
    write: async (client: Meridian, region: string) => {
      await client.counter("/many/likes").add(region === "apac" ? 3 : 4);
    },
    read: async (client: Meridian) => await client.counter("/many/likes").get(),
    wanted: 7,
  },
  set: {
    write: async (client: Meridian, region: string) => {
      await client.replicatedSet("/many/tags").add(region);
      await client.replicatedSet("/many/tags").add("same");
    },
    read: async (client: Meridian) => {
      const values = await client.replicatedSet("/many/tags").values();
      return values.map(String).toSorted();
    },
    wanted: ["apac", "eu-west", "same"],
  },
  map: {
    write: async (client: Meridian, region: string) => {
      await client.replicatedMap("/many/cart").set(region, { amount: 2 });
    },
    read: async (client: Meridian) => {
      return Object.fromEntries(await client.replicatedMap("/many/cart").entries());
    },
    wanted: { apac: { amount: 2 }, "eu-west": { amount: 2 } },
  },
} as const;

test.each([
  ["counter", "counter"],
  ["counter", "lww"],
  ["set", "set"],
  ["set", "lww"],
  ["map", "map"],
  ["map", "lww"],
] as const)("a %s keeps what regions do apart in a zone of %s", async (kind, conflict) => {
  const stage = await stageWith("/many", { consistency: "eventual", conflict });
  const { write, read, wanted } = counted[kind];
  await writtenApart(stage, (region) => write(stage.client(region).client, region));
  expect(await stage.done(read(stage.client("us-west").client))).toEqual(wanted);
});

test("an application resolves its conflicts by itself", async () => {
  const stage = await stageWith("/many", { conflict: "application" });
  const watch = stage.client("us-west").client.onConflict("/many", ({ values }) => {
    return values
      .map(({ text }) => text)
      .toSorted()
      .join("+");
  });
  await stage.done(watch.ready);
  await writtenApart(stage, (region) => stage.client(region).client.create("/many/a", region));
  await stage.scene.run(5_000);
  const { text } = await stage.done(stage.client("apac").client.get("/many/a"));
  expect(text).toBe("apac+eu-west");
  watch.close();
});

test("a value that lost is in the journal, and can be restored", async () => {
  const stage = await stageWith("/many", { consistency: "eventual" });
  await writtenApart(stage, (region) => stage.client(region).client.create("/many/a", region));
  const { client } = stage.client("us-west");
  const [loss, ...others] = await stage.done(client.journal.list({ path: "/many" }));
  expect(others).toEqual([]);
  expect(loss).toMatchObject({
    path: "/many/a",
    region: "apac",
    lostTo: "eu-west",
    reason: "later write",
  });
  await stage.done(client.journal.restore(loss?.id ?? ""));
  expect((await stage.done(client.get("/many/a"))).text).toBe("apac");
});

test("a policy that data does not fit is refused with the reason, and the zone stays", async () => {
  const stage = await stageWith("/many", { consistency: "eventual" });
  const { client } = stage.client("apac");
  await stage.done(client.create("/many/a", "text"));
  const refused = client.zones.put("/many", { conflict: "counter" });
  expect(await stage.done(refused.catch((error: unknown) => error))).toMatchObject({
    code: "BAD_ARGUMENTS",
    description: 'cannot change /many: /many/a: a counter must hold an integer, found "text"',
  });
  const plan = await stage.done(client.zones.plan("/many", { conflict: "map" }));
  expect(plan.misfits).toHaveLength(1);
  expect(await stage.done(client.zones.show("/many/a"))).toMatchObject({ consistency: "eventual" });
  // The zone's root node is checked too.
  const own = client.zones.put("/many/a", { conflict: "counter" });
  expect(await stage.done(own.catch((error: unknown) => error))).toMatchObject({
    description: 'cannot change /many/a: /many/a: a counter must hold an integer, found "text"',
  });
  const unknown = client.zones.put("/many", { conflict: "newest" as "lww" });
  expect(await stage.done(unknown.catch((error: unknown) => error))).toMatchObject({
    code: "BAD_ARGUMENTS",
    description: expect.stringContaining("lww, fww, siblings, region-priority") as string,
  });
  await stage.done(client.delete("/many/a"));
  await stage.done(client.zones.put("/many", { conflict: "counter" }));
  const unfit = client.create("/many/a", "text").catch((error: unknown) => error);
  expect(await stage.done(unfit)).toMatchObject({ code: "BAD_ARGUMENTS" });
});

test("a table that a client writes as a node is checked like a zone that is put", async () => {
  const stage = await stageWith("/many", { consistency: "eventual" });
  await stage.done(stage.client("apac").client.create("/many/a", "text"));
  // Any client may write the zone table. This one's region has not received the data.
  stage.cut("us-west", true);
  const { client } = stage.client("eu-west");
  const path = "/meridian/zones";
  const { text } = await stage.done(client.get(path));
  const others = (JSON.parse(text) as { prefix: string }[]).filter((zone) => {
    return zone.prefix !== "/many";
  });
  const refusal = async (...zones: readonly object[]): Promise<string> => {
    const data = JSON.stringify([...others, ...zones]);
    const write = client.multi([{ kind: "set", path, data }]);
    return await stage.done(write.then(() => "", String));
  };
  const many = { prefix: "/many", consistency: "eventual" };
  const away = { prefix: "/new", consistency: "regional", home: "mars" };
  expect(await refusal({ ...many, conflict: "counter" })).toMatch(
    /BAD_ARGUMENTS.*\/many\/a: a counter must hold an integer, found "text"/,
  );
  expect(await refusal()).toMatch(/BAD_ARGUMENTS.*\/many\/a: existing data would not move/);
  expect(await refusal(many, away)).toMatch(/BAD_ARGUMENTS.*\/new: there is no region mars/);
  expect(await refusal(many, { ...away, home: "apac" })).toBe("");
  expect(await refusal({ ...many, conflict: "siblings" }, { ...away, home: "apac" })).toBe("");
  const plan = client.zones.plan("/many", { conflict: "newest" as "lww" });
  expect(await stage.done(plan.then(() => "", String))).toMatch(/conflict must be one of lww/);
});

test("a write with a version needs its region to have what the client has seen", async () => {
  const stage = new Stage(16, { globalVoters: 1, regionalVoters: 1 });
  await stage.start();
  const { client } = stage.client("us-west");
  await stage.done(client.create("/shared/n"));
  stage.scene.link(stage.group("apac").names, stage.group("us-west").names, { delayMs: 5_000 });
  await stage.done(client.create("/regions/apac/n"));
  const conditional = client.set("/shared/n", "1", { version: 0 });
  await expect(stage.done(conditional)).rejects.toMatchObject({ code: "STALE" });
  expect((await stage.done(client.set("/shared/n", "2"))).stat.version).toBe(1);
});
