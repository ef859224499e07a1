import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";

async function stageOf(seed: number): Promise<Stage> {
  const stage = new Stage(seed, { globalVoters: 1, regionalVoters: 1 });
  await stage.start([{ prefix: "/users", consistency: "strict" }]);
  return stage;
}

test("a user lives at home, and what a traveller writes goes there", async () => {
  const stage = await stageOf(21);
  const [home, away] = ["eu-west", "apac"].map((region) => {
    return stage.client(region).client.homes("/users");
  });
  if (home === undefined || away === undefined) throw new Error("two clients");
  const ada = await stage.done(home.create("ada"));
  await stage.done(ada.create("profile/name", "Ada"));
  await stage.scene.run(1_000);
  expect(await stage.done(away.find("ada"))).toBe("eu-west");
  const { receipt } = await stage.done(away.at("ada").set("profile/name", "Ada L."));
  expect(receipt.servedBy.region).toBe("eu-west");
  expect((await stage.done(ada.get("profile/name"))).text).toBe("Ada L.");
  const listed = await stage.done(ada.children("profile"));
  expect(listed.names).toEqual(["name"]);
  expect(await stage.done(away.find("bob"))).toBeUndefined();
  const refused = home.create("ada").catch((error: unknown) => error);
  expect(await stage.done(refused)).toMatchObject({ code: "NODE_EXISTS" });
});

test("a user moves while others write, and every write is there once", async () => {
  const stage = await stageOf(22);
  const users = stage.clients.map(({ client }) => client.homes("/users"));
  const [first] = users;
  if (first === undefined) throw new Error("no client");
  await stage.done(first.create("bob", { region: "us-west" }));
  await stage.scene.run(1_000);
  let isOver = false;
  const written: string[] = [];
  const writers = users.map(async (homes, place) => {
    for (let number = 0; !isOver; number += 1) {
      await homes.at("bob").create(`${place}-${number}`, "x");
      written.push(`${place}-${number}`);
      await stage.clients[place]?.runtime.pause(5);
    }
  });
  await stage.scene.run(200);
  await stage.done(Promise.all(users.slice(0, 2).map((homes) => homes.move("bob", "apac"))));
  await stage.scene.run(200);
  isOver = true;
  await stage.done(Promise.all(writers));
  const { names, receipt } = await stage.done(
    first.at("bob").children("", { consistency: "strict" }),
  );
  expect(names.toSorted()).toEqual(written.toSorted());
  expect(receipt.servedBy.region).toBe("apac");
  expect(await stage.done(first.find("bob"))).toBe("apac");
});

test("a move that was left alone is ended by the next client that writes", async () => {
  const stage = await stageOf(23);
  const mover = await stage.connect("us-west", "mover");
  const users = mover.client.homes("/users");
  const eve = await stage.done(users.create("eve"));
  await stage.done(eve.create("a", "1"));
  void users.move("eve", "eu-west").catch(() => undefined);
  await stage.scene.until("it has begun", () => {
    const data = stage.group("global").leader?.tree.get("/users/eve")?.data;
    return Buffer.from(data ?? "").includes('"next"');
  });
  stage.scene.isolate("mover-us-west");
  const other = stage.client("apac").client.homes("/users").at("eve");
  await stage.done(other.set("a", "2"));
  expect((await stage.done(other.get("a"))).text).toBe("2");
});

test("a directory lists where entities live, and a move leaves nothing behind", async () => {
  const stage = await stageOf(25);
  const users = stage.client("us-west").client.homes("/users");
  for (const [id, region] of [
    ["ada", "us-west"],
    ["bob", "apac"],
  ] as const) {
    const user = await stage.done(users.create(id, { region }));
    await stage.done(user.create("city", id));
  }
  const before = await stage.done(users.show("ada"));
  expect(before).toMatchObject({ id: "ada", home: "us-west", movingTo: undefined });
  await stage.done(users.move("ada", "apac"));
  await stage.scene.run(1_000);
  const { client } = stage.client("us-west");
  const left = client.exists(before.path, { consistency: "strict" });
  expect((await stage.done(left)).exists).toBe(false);
  const found = await stage.done(users.list({ home: "apac" }));
  expect(found.map(({ id }) => id)).toEqual(["ada", "bob"]);
  const { path } = found[0] ?? { path: "" };
  expect((await stage.done(client.get(`${path}/city`, { consistency: "strict" }))).text).toBe(
    "ada",
  );
  expect(await stage.done(users.list({ home: "us-west" }))).toEqual([]);
});

test("the versions of a moved user's nodes go on", async () => {
  const stage = await stageOf(26);
  const users = stage.client("eu-west").client.homes("/users");
  const ada = await stage.done(users.create("ada"));
  await stage.done(ada.create("city", "Lisbon"));
  await stage.done(ada.set("city", "Porto"));
  await stage.done(users.move("ada", "apac"));
  const { text, stat } = await stage.done(ada.get("city"));
  expect([text, stat.version]).toEqual(["Porto", 1]);
  const late = stage.done(ada.set("city", "Faro", { version: 0 }));
  await expect(late).rejects.toMatchObject({ code: "BAD_VERSION" });
  await stage.done(ada.set("city", "Faro", { version: 1 }));
  const shared = stage.client("apac").client.create("/shared/a", "", { versionStart: 1 });
  await expect(stage.done(shared)).rejects.toMatchObject({ code: "UNSUPPORTED" });
});

test("a directory that is not strict, and an unknown region, are refused", async () => {
  const stage = await stageOf(24);
  const { client } = stage.client("apac");
  expect(() => client.homes("/shared/users")).toThrow(/must be in a strict zone/);
  const refused = client.homes("/users").create("a", { region: "mars" });
  expect(await stage.done(refused.catch((error: unknown) => error))).toMatchObject({
    description: "there is no region mars; the regions are apac, eu-west, us-west",
  });
  expect(() => client.homes("/users").at("a/b")).toThrow(/single path component/);
});

test.each([
  { access: [{ scheme: "world", id: "anyone", permissions: 1 }] },
  { ttlMs: 60_000 },
  { ephemeral: true },
])("a user stays, and can be written, while a node has %j", async (traits) => {
  const stage = await stageOf(24);
  const { client } = stage.client("us-west");
  const users = client.homes("/users");
  const ada = await stage.done(users.create("ada"));
  const { path } = await stage.done(users.show("ada"));
  await stage.done(client.create(`${path}/deep/n`, "value", { ...traits, parents: true }));
  await expect(stage.done(users.move("ada", "apac"))).rejects.toThrow(/a move would lose/);
  await stage.done(ada.delete("deep/n"));
  await stage.done(users.move("ada", "apac"));
});

test("a user's sequence numbers and residency outlast a move", async () => {
  const stage = await stageOf(25);
  const { client } = stage.client("us-west");
  const users = client.homes("/users");
  await stage.done(users.create("ada"));
  const numbered = async () => {
    const { path } = await stage.done(users.show("ada"));
    return (await stage.done(client.create(`${path}/s-`, "", { sequential: true }))).path;
  };
  await numbered();
  await stage.done(client.delete(await numbered()));
  await stage.done(client.zones.put("/regions/us-west/homes", { residency: ["us-west"] }));
  await expect(stage.done(users.move("ada", "apac"))).rejects.toThrow(/has none: give it one/);
  await stage.done(client.zones.put("/regions/apac/homes", { residency: ["apac"] }));
  await stage.done(users.move("ada", "apac"));
  expect(await numbered()).toMatch(/^\/regions\/apac\/.*s-0000000002$/);
});

test("a user whose new home refuses the copy returns, and can be written", async () => {
  const stage = await stageOf(26);
  const { client } = stage.client("us-west");
  const users = client.homes("/users");
  const ada = await stage.done(users.create("ada"));
  for (let count = 0; count < 10; count += 1) await stage.done(ada.create(`n${count}`, "kept"));
  const quotas = JSON.stringify([{ path: "/regions/apac", nodesMax: 8 }]);
  await stage.done(client.create("/meridian/quotas", quotas));
  await stage.scene.run(1_000);
  const move = stage.done(users.move("ada", "apac"));
  await expect(move).rejects.toMatchObject({ code: "QUOTA_EXCEEDED" });
  expect(await stage.done(users.show("ada"))).toMatchObject({
    home: "us-west",
    movingTo: undefined,
  });
  await stage.done(ada.set("n0", "later"));
  expect((await stage.done(ada.get("n9"))).text).toBe("kept");
});

test("a mover that another one overtakes does not call the user missing", async () => {
  const stage = await stageOf(24);
  const [slow, fast] = [stage.client("apac"), stage.client("eu-west")];
  const eve = await stage.done(fast.client.homes("/users").create("eve", { region: "us-west" }));
  await stage.done(eve.create("a", "1"));
  const moving = slow.client.homes("/users").move("eve", "eu-west");
  // The slow mover stops just before it reads the old copy, which the fast one then deletes.
  let isStopped = false;
  slow.onRequest = ({ create, multi }) => {
    const { path = "" } = create ?? multi?.operations?.[0]?.create ?? {};
    if (isStopped || !path.startsWith("/regions/eu-west/")) return;
    isStopped = true;
    slow.runtime.stop(1_000);
  };
  await stage.scene.until("the copy begins", () => isStopped);
  await stage.done(fast.client.homes("/users").move("eve", "eu-west"));
  await stage.done(moving);
  expect((await stage.done(eve.get("a", { consistency: "strict" }))).text).toBe("1");
});

test("the old copy that an interrupted move has left is deleted by the next move", async () => {
  const stage = await stageOf(26);
  const mover = (await stage.connect("us-west", "mover")).client.homes("/users");
  await stage.done((await stage.done(mover.create("eve"))).create("a", "1"));
  const { path } = await stage.done(mover.show("eve"));
  void mover.move("eve", "eu-west").catch(() => undefined);
  await stage.scene.until("the directory has switched", () => {
    const data = stage.group("global").leader?.tree.get("/users/eve")?.data;
    return String(Buffer.from(data ?? "")).startsWith('{"home":"eu-west"');
  });
  stage.scene.isolate("mover-us-west");
  const { client } = stage.client("apac");
  const isLeft = () => stage.done(client.exists(path, { consistency: "strict" }));
  expect((await isLeft()).exists).toBe(true);
  await stage.done(client.homes("/users").move("eve", "eu-west"));
  expect((await isLeft()).exists).toBe(false);
  expect((await stage.done(client.get("/users/eve"))).text).not.toContain("us-west");
});

test("a mover that may not close the old copy begins no move", async () => {
  const stage = await stageOf(27);
  const { client } = stage.client("us-west");
  const users = client.homes("/users");
  await stage.done(users.create("ada"));
  const verbs = ["read", "list", "write", "create", "admin"];
  const roles = { all: [{ prefix: "/", verbs }] };
  const rules = { version: 1, roles, bindings: [{ role: "all", to: ["anyone"] }] };
  await stage.done(client.create("/meridian/access", JSON.stringify(rules)));
  await stage.scene.run(1_000);
  await expect(stage.done(users.move("ada", "apac"))).rejects.toThrow("PERMISSION_DENIED");
  expect((await stage.done(users.show("ada"))).movingTo).toBeUndefined();
});
