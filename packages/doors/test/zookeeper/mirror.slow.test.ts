/** Sessions whose home is another cluster, at a door whose node mirrors their root. */
import { expect, test, vi } from "vitest";
import { opcode } from "../../src/zookeeper/protocol/opcode.ts";
import { errorCode } from "../../src/zookeeper/protocol/error-code.ts";
import { addWatchRequest, pathOnly } from "../../src/zookeeper/protocol/record.ts";
import { eventually, livePlatform } from "../support/live-platform.ts";
import { PlainClient } from "../support/plain-client.ts";
import { raiseRevisions } from "../support/raised-revisions.ts";

const root = "/global/zk";
const ephemeral = 1;

async function started(voters = 1, timeoutMs = 20_000) {
  const platform = await livePlatform(voters);
  const [door, homeDoor] = [await platform.door("us", root), await platform.door("global", root)];
  const us = platform.group("us").members[0]!;
  await eventually(() => us.ageMs("global") < 1_000);
  const [client, rival] = [await PlainClient.at(door, timeoutMs), await PlainClient.at(homeDoor)];
  /** The requests, other than writes and pings, that the home has got on the open streams. */
  const readsAtHome = (): number => {
    const streams = platform.group("global").members.flatMap((it) => [...it.sessions.streams()]);
    return streams.reduce((sum, { reads, region }) => sum + (region === "us" ? reads : 0), 0);
  };
  const delay = (delayMs: number): void => {
    platform.scene.link(platform.group("us").names, platform.group("global").names, { delayMs });
  };
  return { platform, door, client, rival, readsAtHome, delay };
}

test("reads and watches stay in the region, and show the client's own writes", async () => {
  const { client, readsAtHome, delay } = await started();
  delay(20);
  await client.create("/a");
  for (const text of ["1", "2", "3"]) {
    await client.set("/a", text);
    const written = client.zxid;
    expect(await client.get("/a", text === "2")).toBe(text);
    expect(client.zxid).toBeGreaterThanOrEqual(written);
  }
  expect([await client.children("/"), client.events]).toEqual([["a", "zookeeper"], ["3 /a"]]);
  expect(readsAtHome()).toBe(0);
});

test("clients of one door read each other's writes, as at one server", async () => {
  const { door, client, delay } = await started();
  const other = await PlainClient.at(door);
  delay(20);
  for (let round = 0; round < 10; round += 1) {
    await client.create(`/n${round}`);
    expect(await other.children("/")).toContain(`n${round}`);
  }
});

test("an event precedes every response that reveals its change", async () => {
  const { client, rival, delay } = await started();
  delay(20);
  await client.code(opcode.addWatch, addWatchRequest, { path: "/", mode: 1 });
  for (let round = 0; round < 20; round += 1) {
    await rival.create(`/n${round}`);
    const code = round % 2 === 0 ? client.create(`/n${round}`) : client.set(`/n${round}`, "");
    expect([await code, client.events.includes(`1 /n${round}`)]).toEqual([
      round % 2 === 0 ? errorCode.nodeExists : 0,
      true,
    ]);
  }
});

test("a read after sync shows what another region wrote, and no later write", async () => {
  const { client, rival, delay } = await started();
  await client.create("/a");
  delay(20);
  for (let round = 0; round < 10; round += 1) {
    await rival.set("/a", `theirs ${round}`);
    const synced = client.code(opcode.sync, pathOnly, { path: "/a" });
    const all = [synced, client.get("/a"), client.set("/a", "ours"), client.get("/a")];
    expect(await Promise.all(all)).toEqual([0, `theirs ${round}`, 0, "ours"]);
  }
});

test("a holder that only reads is disconnected before a cut takes its lock", async () => {
  const { platform, client } = await started(1, 4_000);
  await client.create("/lock", ephemeral);
  platform.scene.link(platform.group("us").names, platform.group("global").names, { cut: true });
  const isHeld = (): boolean => platform.tree("global").stat(`${root}/lock`) !== undefined;
  while (client.isConnected && isHeld()) await client.get("/lock").catch(() => undefined);
  expect([client.isConnected, isHeld()]).toEqual([false, true]);
});

test("a zone that the region ceases to mirror sends its watchers to the home", async () => {
  const { platform, door, client, rival, readsAtHome } = await started();
  await client.create("/a");
  await client.get("/a", true);
  await platform.setZones({ prefix: root, consistency: "strict", replicate: "none" });
  await eventually(() => !client.isConnected);
  await rival.set("/a", "1");
  expect(await client.connect(door)).toBe("open");
  await client.setWatches({ data: ["/a"] });
  expect([await client.get("/a"), client.events]).toEqual(["1", ["3 /a"]]);
  expect(readsAtHome()).toBeGreaterThan(0);
});

test.each(["idle", "writing", "reading"])(
  "the watches of a client that is %s leave a late mirror",
  async (state) => {
    const { platform, door, client, rival } = await started();
    for (const path of ["/a", "/b", "/c", "/fired", "/own"]) await client.create(path);
    for (const path of ["/a", "/b", "/fired"]) await client.get(path, true);
    for (const path of ["/c", "/b"])
      await client.code(opcode.addWatch, addWatchRequest, { path, mode: 0 });
    await client.set("/c", "before");
    await client.set("/fired", "before");
    vi.spyOn(platform.group("us").leader!.replica, "proposeBytes").mockReturnValue(undefined);
    for (const path of ["/c", "/b", "/fired", "/a", "/c"]) await rival.set(path, "missed");
    const expected = ["/c", "/fired", "/c", "/b", "/a", "/c"].map((path) => `3 ${path}`);
    let answers: readonly unknown[] = [];
    if (state === "writing") answers = [await client.set("/own", "")];
    else if (state === "reading") {
      await (await PlainClient.at(door)).set("/own", "theirs");
      answers = await Promise.all([client.get("/own", true), client.get("/a")]);
    } else await eventually(() => client.events.length === expected.length || !client.isConnected);
    expect(answers).toEqual({ idle: [], writing: [0], reading: ["theirs", "missed"] }[state]);
    expect(client.events).toEqual(expected);
    for (const path of ["/a", "/b", "/own"]) await rival.set(path, "later");
    await client.set("/fired", "later");
    expect(client.events.slice(expected.length)).toEqual([
      "3 /b",
      ...(state === "reading" ? ["3 /own"] : []),
    ]);
  },
);

test("a client's pings are answered while its write waits for a late mirror", async () => {
  const { platform, client } = await started();
  await client.create("/a");
  await client.get("/a", true);
  vi.spyOn(platform.group("us").leader!.replica, "proposeBytes").mockReturnValue(undefined);
  const [{ pongs }, { length }] = [client, client.heard];
  const written = client.set("/a", "");
  await eventually(() => client.pongs >= pongs + 2);
  expect([client.heard.length, await written]).toEqual([length, 0]);
});

test("writes outlive the session's member, each once and on the same connection", async () => {
  const { platform, client, delay } = await started(3);
  const global = platform.group("global");
  delay(10);
  await client.code(opcode.addWatch, addWatchRequest, { path: "/", mode: 1 });
  const paths = Array.from({ length: 200 }, (_, at) => `/n${at}`);
  const created = paths.map((path) => client.create(path));
  await eventually(() => platform.tree("global").stat(`${root}/n0`));
  const serving = global.members.find((it) =>
    [...it.sessions.streams()].some((s) => s.region === "us"),
  );
  await global.stop(serving?.place.node ?? "");
  expect(new Set(await Promise.all([...created, client.create("/last")]))).toEqual(new Set([0]));
  expect(client.events).toEqual([...paths, "/last"].map((path) => `1 ${path}`));
});

test("a zxid from the mirror includes a jump of which the home has not told yet", async () => {
  const { platform, client, rival } = await started(3);
  const global = platform.group("global");
  await client.create("/a");
  await client.get("/a");
  const { sessions } = global.members.find((it) =>
    [...it.sessions.streams()].some(({ region }) => region === "us"),
  )!;
  for (const stream of sessions.streams())
    if (stream.region === "us") stream.tellJumps = () => undefined;
  await raiseRevisions(global.leader!, 2 ** 32);
  await rival.set("/a", "after");
  await eventually(async () => (await client.get("/a")) === "after");
  expect(client.zxid).toBeGreaterThanOrEqual(rival.zxid);
});

test("a thousand watches set none at the home", async () => {
  const { platform, door, rival, readsAtHome } = await started();
  const paths = Array.from({ length: 10 }, (_, at) => `/n${at}`);
  await Promise.all(paths.map((path) => rival.create(path)));
  const clients: PlainClient[] = [];
  while (clients.length < 100) clients.push(await PlainClient.at(door, 40_000));
  await Promise.all(clients.flatMap((client) => paths.map((path) => client.get(path, true))));
  const streams = [...platform.group("global").members[0]!.sessions.streams()];
  expect([readsAtHome(), streams.filter(({ watchCount }) => watchCount > 0)]).toEqual([0, []]);
  await Promise.all(paths.map((path) => rival.set(path, "1")));
  await eventually(() => clients.every(({ events }) => events.length === paths.length));
});

test("a session leaves a member that turns silent, on the same connection", async () => {
  const { platform, client } = await started(3, 30_000);
  await client.create("/a");
  await client.get("/a", true);
  const serving = platform.group("global").members.filter((it) => {
    return [...it.sessions.streams()].some(({ region }) => region === "us");
  });
  const names = serving.map(({ place }) => place.node);
  // Unlike a cut, this resets no connection.
  platform.scene.link(platform.group("us").names, names, { delayMs: 600_000 });
  expect([await client.set("/a", "1"), client.isConnected]).toEqual([0, true]);
});
