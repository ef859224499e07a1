import { setTimeout as pause } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { errorCode } from "../../src/zookeeper/protocol/error-code.ts";
import { opcode } from "../../src/zookeeper/protocol/opcode.ts";
import {
  addWatchRequest,
  names,
  partHeader,
  pathOnly,
  pathVersion,
} from "../../src/zookeeper/protocol/record.ts";
import { ExecutingNode } from "../support/executing-node.ts";
import { eventually, type LivePlatform, livePlatform, move } from "../support/live-platform.ts";
import { PlainClient } from "../support/plain-client.ts";

const timeoutMs = 4_000;
const ephemeral = 1;
const own = [{ permissions: 31, scheme: "auth", id: "" }];
const far = { prefix: "/regions/us/far", consistency: "regional", home: "eu" };
const near = { ...far, home: "us" };
const lock = `${far.prefix}/lock`;

/** Opens two doors in a cluster, and connects a client to the first. */
async function started(root: string, zones: readonly object[], cluster = "us") {
  const platform = await livePlatform();
  await platform.setZones(...zones);
  const [door, other] = [await platform.door(cluster, root), await platform.door(cluster, root)];
  return { platform, door, other, client: await PlainClient.at(door, timeoutMs) };
}

function cut({ scene, group }: LivePlatform, isCut = true): void {
  scene.link(group("us").names, group("eu").names, { cut: isCut });
}

/** Reconnects until the door responds. */
async function resumed(client: PlainClient, door: string): Promise<string> {
  for (;;) {
    const outcome = await client.connect(door);
    if (outcome !== "refused") return outcome;
    await pause(100);
  }
}

describe.each([
  ["a mirrored zone of another region", "/regions/us", far, "us"],
  ["a zone that only its home may hold", "/regions/us", { ...far, residency: ["eu"] }, "us"],
  ["a regional zone below a strict root", "/global", { ...far, prefix: "/global/far" }, "us"],
  ["a strict zone", "/global", { prefix: "/global/far", consistency: "strict" }, "us"],
  ["a regional zone at a global voter", "/global", { ...far, prefix: "/global/far" }, "global"],
])("in %s", (_, root, zone, cluster) => {
  test("requests keep their order, and watches and later logins count", async () => {
    const { client, other } = await started(root, [zone], cluster);
    const stranger = await PlainClient.at(other);
    const mixed = [client.create("/far/a"), client.set("/far/a", "1"), client.get("/far/a", true)];
    expect(await Promise.all([...mixed, client.create("/b")])).toEqual([0, 0, "1", 0]);
    await client.logIn("ann");
    expect([await client.create("/far/own", 0, own), await client.get("/far/own")]).toEqual([
      0,
      "",
    ]);
    expect(await stranger.get("/far/own")).toBe(errorCode.noAuth);
    expect(await client.code(opcode.addWatch, addWatchRequest, { path: "/far", mode: 1 })).toBe(0);
    await Promise.all([stranger.set("/far/a", "2"), stranger.create("/far/c")]);
    await eventually(() => client.events.length >= 2);
    expect(client.events).toEqual(["3 /far/a", "1 /far/c"]);
  });

  test("a session goes on at another door with its nodes, and misses no change", async () => {
    const { client, other } = await started(root, [zone], cluster);
    const rival = await PlainClient.at(other);
    await Promise.all([client.create("/far/lock", ephemeral), client.create("/far/a")]);
    await client.get("/far/a", true);
    const since = client.zxid;
    client.hangUp();
    await rival.set("/far/a", "changed");
    expect(await client.connect(other)).toBe("open");
    await client.setWatches({ data: ["/far/a"] }, since);
    expect(client.events).toEqual(["3 /far/a"]);
    if (zone === far) await pause(1.5 * timeoutMs);
    const { body } = await client.ask(opcode.getEphemerals, (to) =>
      pathOnly.write(to, { path: "/" }),
    );
    expect(names.read(body).names).toEqual(["/far/lock"]);
    expect(await rival.create("/far/lock", ephemeral)).toBe(errorCode.nodeExists);
    await client.ask(opcode.closeSession);
    expect(await rival.create("/far/lock", ephemeral)).toBe(0);
  });
});

test.each(["lay", "moved"])(
  "a holder is disconnected before it loses a lock that %s behind a cut, and then expires",
  async (how) => {
    const { platform, client, door } = await started("/regions/us", [how === "lay" ? far : near]);
    await Promise.all([client.create("/far/lock", ephemeral), client.create("/own", ephemeral)]);
    if (how === "moved") await move(platform, near);
    expect(platform.tree("eu").stat(lock)).toBeDefined();
    cut(platform);
    await eventually(() => !client.isConnected || platform.tree("eu").stat(lock) === undefined);
    expect([client.isConnected, platform.tree("eu").stat(lock)?.version]).toEqual([false, 0]);
    expect(await resumed(client, door)).toBe("expired");
    await eventually(() => platform.tree("us").stat("/regions/us/own") === undefined);
  },
);

test("a session whose branch has ended is expired at every door", async () => {
  const { platform, client, other } = await started("/regions/us", [far]);
  await client.create("/far/lock", ephemeral);
  client.hangUp();
  await platform.group("eu").leader?.sessions.end(platform.tree("eu").stat(lock)!.ephemeralOwner);
  expect(await client.connect(other)).toBe("expired");
});

test("a region that is out of reach costs a session without nodes there only errors", async () => {
  const { platform, client } = await started("/regions/us", [far]);
  expect(await client.create("/far/a")).toBe(0);
  cut(platform);
  await pause(timeoutMs / 2);
  const answers = [
    client.set("/far/a", "1"),
    client.create("/far/b", ephemeral),
    client.create("/c"),
  ];
  const { operationTimeout } = errorCode;
  expect(await Promise.all(answers)).toEqual([operationTimeout, operationTimeout, 0]);
  cut(platform, false);
  await eventually(async () => (await client.set("/far/a", "2")) === 0);
});

test("writes wait in their order while a zone moves, and its watches go on", async () => {
  const { platform, client } = await started("/regions/us", [near]);
  await Promise.all([client.create("/far/a"), client.create("/far/b"), client.get("/far/b", true)]);
  let answers: Promise<unknown>[] = [];
  await move(platform, near, () => {
    answers = ["1", "2"].flatMap((text) => [
      client.set("/far/a", text),
      client.get("/far/a", true),
    ]);
  });
  expect(await Promise.all(answers)).toEqual([0, "1", 0, "2"]);
  await client.set("/far/b", "1");
  expect(client.events).toEqual(["3 /far/a", "3 /far/b"]);
});

test("a session outlasts the move of its door's root", async () => {
  const { platform, client, other } = await started(near.prefix, [near]);
  await client.create("/lock", ephemeral);
  await move(platform, near);
  expect(await client.connect(other)).toBe("open");
  expect([await client.create("/more", ephemeral), await client.children("/")]).toEqual([
    0,
    ["lock", "more", "zookeeper"],
  ]);
  await client.ask(opcode.closeSession);
  expect(platform.tree("eu").stat(near.prefix)?.numChildren).toBe(0);
});

test("a transaction over two clusters is refused as such", async () => {
  const { client } = await started("/regions/us", [far]);
  const { body } = await client.ask(opcode.multi, (to) => {
    for (const path of ["/", "/far"]) {
      partHeader.write(to, { type: opcode.check, isLast: false, error: -1 });
      pathVersion.write(to, { path, version: -1 });
    }
    partHeader.write(to, { type: -1, isLast: true, error: -1 });
  });
  expect(partHeader.read(body).error).toBe(errorCode.unimplemented);
});

test("a client's /global is global only below a strict root", async () => {
  const platform = await livePlatform();
  await platform.setZones();
  const holders = async (rootOf: (region: string) => string): Promise<number> => {
    const codes = ["us", "eu"].map(async (region) => {
      const client = await PlainClient.at(await platform.door(region, rootOf(region)));
      return await client.create("/global", ephemeral);
    });
    return (await Promise.all(codes)).filter((code) => code === 0).length;
  };
  expect(await holders((region) => `/regions/${region}`)).toBe(2);
  expect(await holders(() => "/global")).toBe(1);
});

test("a restored watch on a node of another cluster fires, as its zxids say nothing", async () => {
  const { client, other } = await started("/regions/us", [far]);
  await Promise.all([client.create("/far/a"), client.create("/b")]);
  await client.connect(other);
  await client.setWatches({ data: ["/far/a", "/b"] });
  expect(client.events).toEqual(["3 /far/a"]);
});

test("a restored watch fires if its zone came to the session's home meanwhile", async () => {
  const { platform, client, door, other } = await started("/regions/us", [far]);
  await client.create("/far/a");
  const writer = await PlainClient.at(door, timeoutMs);
  // Advance the zxids of `us` past those of `eu`.
  for (let step = 0; step < 50; step += 1) await client.create(`/ahead-${step}`);
  await writer.create("/later");
  await writer.create("/far/a/child");
  await move(platform, far);
  await client.connect(other);
  await client.setWatches({ child: ["/far/a"] });
  expect(client.events).toEqual(["4 /far/a"]);
});

test("a restored watch fires if its zone left and rejoined its template meanwhile", async () => {
  const { platform, client, other } = await started("/regions/us", [near]);
  await client.create("/far/a");
  // Advance the zxids of `us` past those of `eu`.
  for (let step = 0; step < 50; step += 1) await client.create(`/ahead-${step}`);
  await move(platform, near);
  const writer = await PlainClient.at(await platform.door("eu", far.prefix), timeoutMs);
  expect(await writer.set("/a", "abroad")).toBe(0);
  await move(platform, far);
  await platform.setZones();
  await client.connect(other);
  await client.setWatches({ data: ["/far/a"] });
  expect(client.events).toEqual(["3 /far/a"]);
});

test("reads go on while a zone moves, and its ephemeral nodes stay listed", async () => {
  const { platform, door } = await started("/regions/us", [near]);
  const [client, reader] = [await PlainClient.at(door, 60_000), await PlainClient.at(door, 60_000)];
  await client.create("/far/lock", ephemeral);
  const answers = new Set<string | number>();
  const moving = { isOver: false };
  const reading = (async () => {
    while (!moving.isOver) answers.add(await reader.get("/far/lock"));
  })();
  await move(platform, near);
  await pause(1_000);
  moving.isOver = true;
  await reading;
  expect([...answers]).toEqual([""]);
  const { body } = await client.ask(opcode.getEphemerals, (to) =>
    pathOnly.write(to, { path: "/" }),
  );
  expect(names.read(body).names).toEqual(["/far/lock"]);
});

test("the session of an idle holder follows its lock at once", async () => {
  const { platform, door } = await started("/regions/us", [near]);
  const holder = await PlainClient.at(door, 120_000);
  await holder.create("/far/lock", ephemeral);
  await move(platform, near);
  await pause(1_000);
  expect(
    platform.tree("us").session(platform.tree("eu").stat(lock)?.ephemeralOwner ?? 0)?.branches,
  ).toEqual(["eu"]);
});

test("a door makes its root if that does not exist", async () => {
  const { client } = await started("/global/new/app", []);
  expect(await client.create("/a")).toBe(0);
});

test("on a strict root, sessions and locks outlast the loss of the global leader", async () => {
  const platform = await livePlatform(3);
  await platform.setZones();
  const doors = [await platform.door("us", "/global"), await platform.door("eu", "/global")];
  const client = await PlainClient.at(doors[0]!, 10_000);
  await client.create("/lock", ephemeral);
  const lost = platform.group("global").leader!.place.node;
  platform.scene.isolate(lost);
  platform.group("global").crash(lost);
  expect(await resumed(client, doors[1]!)).toBe("open");
  expect(await client.create("/lock", ephemeral)).toBe(errorCode.nodeExists);
});

test("on a strict root, sessions go to the global leader, even past a nearer member", async () => {
  const platform = await livePlatform(3);
  await platform.setZones();
  const { scene, group } = platform;
  scene.link(group("us").names, group("global").names.slice(0, 2), { delayMs: 300 });
  expect(group("global").members[0]?.leader).toBe(group("global").names[0]);
  const door = await platform.door("us", "/global");
  for (let count = 0; count < 6; count += 1) await PlainClient.at(door, 60_000);
  expect(group("global").members.map(({ sessions }) => sessions.connections)).toEqual([6, 0, 0]);
});

test("the next region takes no eventual write before it has the earlier ones", async () => {
  const shared = { prefix: "/global/shared", consistency: "eventual" };
  const { platform, client } = await started("/global", [shared], "global");
  const { scene, group } = platform;
  cut(platform);
  expect(await client.create("/shared/a")).toBe(0);
  scene.link(group("us").names, group("global").names, { cut: true });
  // The read finds the region gone.
  expect(await client.get("/shared/a")).toBe(errorCode.operationTimeout);
  expect(await client.delete("/shared/a")).toBe(errorCode.operationTimeout);
  cut(platform, false);
  await eventually(() => platform.tree("eu").stat("/global/shared/a"));
  expect(await Promise.all([client.set("/shared/a", "1"), client.delete("/shared/a")])).toEqual([
    0, 0,
  ]);
});

test("a session in the global tier goes on with eventual writes in the next region", async () => {
  const shared = { prefix: "/global/shared", consistency: "eventual" };
  const { platform, client } = await started("/global", [shared], "global");
  const { scene, group } = platform;
  scene.isolate(...group("us").names);
  expect(await client.create("/shared/a")).toBe(0);
  scene.heal();
  expect(await client.set("/shared/a", "1")).toBe(0);
  expect(await client.get("/shared/a")).toBe("1");
  expect(platform.tree("eu").stat("/global/shared/a")).toMatchObject({ origin: "eu" });
});

test.each([
  ["/regions/us", {}],
  ["/global", { outside: "refused" }],
])("below %s, a withheld zone refuses counts and recursive watches", async (root, more) => {
  const zone = { ...far, prefix: `${root}/far` };
  const { platform, client, door } = await started(root, [zone]);
  await Promise.all([client.create("/far/a"), client.create("/b")]);
  const watch = (path: string) => client.code(opcode.addWatch, addWatchRequest, { path, mode: 1 });
  const count = (path: string) => client.code(opcode.getAllChildrenNumber, pathOnly, { path });
  expect(await watch("/")).toBe(0);
  await platform.setZones({ ...zone, residency: ["eu"], ...more });
  await eventually(() => !client.isConnected);
  expect(await resumed(client, door)).toBe("open");
  expect([await watch("/"), await count("/")]).toEqual([errorCode.noAuth, errorCode.unimplemented]);
  expect([await watch("/b"), await count("/b")]).toEqual([0, 0]);
});

test("a move fires no watch on an ephemeral node", async () => {
  const { platform, door } = await started("/regions/us", [near]);
  const client = await PlainClient.at(door, 60_000);
  await client.create("/far/lock", ephemeral);
  await client.get("/far/lock", true);
  for (const zone of [near, far]) {
    await move(platform, zone);
    expect(await client.create(`/far/${zone.home}`)).toBe(0);
    expect(client.events).toEqual([]);
  }
  await client.delete("/far/lock");
  expect(client.events).toEqual(["2 /far/lock"]);
});

test("`listquota` is refused for a path with a quota, and finds none elsewhere", async () => {
  const { platform, client } = await started("/regions/us", []);
  const table = ["/regions/us", "/regions/us/a"].map((path) => ({ path, nodesMax: 9 }));
  const create = { path: "/meridian/quotas", data: Buffer.from(JSON.stringify(table)) };
  await new ExecutingNode(platform.group("global").leader!.sessions.handlers()).execute({ create });
  await eventually(() => platform.tree("us").quotas().length > 0);
  const reads = ["", "/a", "/b"].map((it) => client.get(`/zookeeper/quota${it}/zookeeper_limits`));
  const { unimplemented, noNode } = errorCode;
  expect(await Promise.all(reads)).toEqual([unimplemented, unimplemented, noNode]);
});

test("writes and a lock in another cluster outlast the loss of its leader", async () => {
  const platform = await livePlatform(3);
  await platform.setZones({ prefix: far.prefix, consistency: "strict" });
  const client = await PlainClient.at(await platform.door("us", "/regions/us"), 20_000);
  await Promise.all([client.create("/far/lock", ephemeral), client.create("/far/a")]);
  for (const name of platform.group("global").names) {
    platform.scene.isolate(name);
    expect([await client.set("/far/a", name), client.isConnected]).toEqual([0, true]);
    platform.scene.heal();
    await pause(1_000);
  }
  expect(platform.tree("global").stat(`${far.prefix}/a`)?.version).toBe(3);
  expect(platform.tree("global").stat(lock)).toBeDefined();
});

test("a session is closed although its member is lost meanwhile", async () => {
  const platform = await livePlatform(3);
  const door = await platform.door("us", "/global");
  for (const name of platform.group("global").names) {
    const client = await PlainClient.at(door, 20_000);
    expect(await client.create("/lock", ephemeral)).toBe(0);
    platform.scene.isolate(name);
    await client.ask(opcode.closeSession);
    platform.scene.heal();
  }
});

test("a strict root lists and watches an old template's children in another home", async () => {
  const { client, platform } = await started("/global", []);
  await platform.addOldZone({ ...far, prefix: "/global/teams/{region}" });
  expect(await client.create("/teams/blue")).toBe(0);
  expect(await client.children("/teams")).toEqual(["blue", "eu", "us"]);
  expect(await client.create("/teams/red")).toBe(0);
  expect(await client.children("/teams", true)).toEqual(["blue", "eu", "red", "us"]);
  await client.create("/teams/green");
  await eventually(() => client.events.length > 0);
  expect(client.events).toEqual(["4 /teams"]);
});

test("an answer of a cluster with a longer log holds up no later read at the home", async () => {
  const { client } = await started("/global", [{ ...far, prefix: "/global/far" }]);
  await client.create("/far/a");
  for (let step = 0; step < 100; step += 1) await client.set("/far/a", "");
  // A refused write puts the log past its last change, which answers then name.
  expect(await client.create("/far/a")).toBe(errorCode.nodeExists);
  expect(await client.get("/far/a")).toBe("");
  expect([await client.create("/b"), await client.get("/b")]).toEqual([0, ""]);
});
