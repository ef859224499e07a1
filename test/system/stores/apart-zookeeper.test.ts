/** Makes every call of ZooKeeper at two stores of one node, and at two real servers. */
import { askZookeeper } from "@meridian/bench";
import { errorCode, opcode } from "@meridian/doors/zookeeper-protocol";
import { expect, test } from "vitest";

import { hasZookeeper, ZookeeperServer } from "../../zookeeper/zookeeper-server.ts";
import { until } from "../support/condition.ts";
import { Observations, type Pair, startStores } from "./pairs.ts";
import { type Call, type Field, openSession } from "./zookeeper-client.ts";

const open = [[31, "world", "anyone"]];
const [ephemeral, sequential, container, withTtl] = [1, 2, 4, 5];
const words = "ruok isro srvr stat mntr conf envi cons dump wchs wchc wchp srst crst".split(" ");
const part = (call: Call, ...fields: Field[]) => [opcode[call], false, -1, ...fields];
const end = [-1, true, -1];

async function clientAt(letter: string, address: string, seen: Observations) {
  const session = await openSession(address);
  seen.names.set(session.id.toString(16), `session of ${letter}`);
  const note = (what: string, value: unknown) => seen.note(`${letter} ${what}`, value);
  /** Makes a call, and notes its answer and the events before it. */
  const see = async (call: Call, ...fields: readonly Field[]) => {
    seen.used.add(call);
    const path = fields.find((field) => typeof field === "string") ?? "";
    const answer = await session.ask(call, ...fields);
    // Both refuse a malformed path, but with different codes. Real clients never send one.
    const isRefused = /^[^/]|\.\./.test(path) && typeof answer === "number";
    note(`${call} ${path}`, [isRefused ? "refused" : answer, ...session.events.splice(0).sort()]);
  };
  return Object.assign(see, { letter, address, session, note });
}

type Client = Awaited<ReturnType<typeof clientAt>>;
type Scene = { a: Client; b: Client; seen: Observations; isStore: boolean };

async function tryToSeeAndUndo(b: Client, path: string): Promise<void> {
  for (const call of ["exists", "getData", "getChildren", "getChildren2"] as const)
    await b(call, path, false);
  for (const call of ["getAcl", "getAllChildrenNumber", "getEphemerals"] as const)
    await b(call, path);
  await b(
    "multiRead",
    ...part("getData", path, false),
    ...part("getChildren", path, false),
    ...end,
  );
  await b("multi", ...part("check", path, -1), ...part("setData", path, "b", -1), ...end);
  await b("setData", path, "b", -1);
  await b("setAcl", path, open, -1);
  await b("create", `${path}/child`, "b", open, 0);
  await b("delete", path, -1);
}

async function nodes({ a, b }: Scene): Promise<void> {
  for (const client of [a, b]) {
    const own = `/of-${client.letter}`;
    await client("addWatch", "/", 1);
    await client("create2", own, client.letter, open, 0);
    await client("create2", `${own}/live`, "", open, ephemeral);
    await client("createContainer", `${own}/box`, "", open, container);
    await client("createTtl", `${own}/timed`, "", open, withTtl, 600_000n);
    await client("create2", "/same", client.letter, open, 0);
    await client("create2", "/same/lock", client.letter, open, ephemeral);
    await client("create", "/same/turn-", "", open, ephemeral + sequential);
  }
  const strays = ["/../team2/of-A", "/stores/team2/of-A", "/zookeeper/../../team2", "/.."];
  for (const path of ["/of-A", "/of-A/live", "/same/lock", ...strays])
    await tryToSeeAndUndo(b, path);
  for (const path of ["2/of-A", "../team2/of-A", ".."]) await tryToSeeAndUndo(b, path);
}

async function watches({ a, b }: Scene): Promise<void> {
  for (const client of [a, b]) await client("getData", `/of-${client.letter}`, true);
  for (const client of [a, b]) await client("exists", "/later", true);
  await a("getChildren", "/of-A", true);
  for (const path of ["/of-A", "/later"])
    for (const call of ["checkWatches", "removeWatches"] as const) await b(call, path, 3);
  await a("checkWatches", "/of-A", 3);
  const { zxid } = a.session;
  await b("create", "/later", "", open, 0);
  await b("setWatches", zxid, ["/of-A/box"], ["/of-A/live"], ["/of-A/timed"]);
  await b("setWatches2", zxid, [], [], [], ["/of-A/box"], ["/of-A/timed"]);
  await b("removeWatches", "/", 3);
  await a("create", "/later", "", open, 0);
  for (const path of ["/of-A/box", "/of-A/live", "/of-A/timed"]) await a("setData", path, "a", -1);
  await b("removeWatches", "/of-A/live", 3);
  for (const path of ["/of-A/box", "/of-A/timed"]) await b("removeWatches", path, 3);
}

async function identities({ a, b, seen }: Scene): Promise<void> {
  await a("auth", 0, "digest", "ann:secret");
  await a("create", "/private", "a", [[31, "auth", ""]], 0);
  await b("whoAmI");
  await b("create", "/private", "b", [[31, "auth", ""]], 0);
  await b("auth", 0, "digest", "ann:secret");
  await tryToSeeAndUndo(b, "/private");
  await a("getAcl", "/private");
  // A store has no SASL users, so its refusal is not compared.
  using stranger = await openSession(b.address);
  await stranger.ask("sasl", "");
  await stranger.ask("closeSession");
  seen.used.add("sasl").add("check");
  await b("reconfig", "", "1", "", -1n);
}

async function sessions({ a, b }: Scene): Promise<void> {
  const { id, password, zxid } = a.session;
  // A server refuses a zxid that it has not reached, and real servers count independently.
  while (b.session.zxid < zxid) await b.session.ask("delete", "/none", -1);
  for (const claim of [{ id, password, zxid }, { id, password }, { id }]) {
    using thief = await openSession(b.address, claim);
    b.note("resumes A's session", thief.timeoutMs > 0);
    if (thief.timeoutMs > 0) await thief.ask("closeSession");
  }
  using brief = await openSession(b.address, { zxid, timeoutMs: 2_000 });
  b.note("brief", await brief.ask("create", "/same/lock", "", open, ephemeral));
  await until("the brief session ends", 10_000, async () => {
    return (await b.session.ask("exists", "/same/lock", false)) === errorCode.noNode || undefined;
  });
}

async function monitoring({ a, b }: Scene): Promise<void> {
  const counts = async ({ address }: Client) => {
    const [server, clients] = [
      await askZookeeper(address, "srvr"),
      await askZookeeper(address, "cons"),
    ];
    const own = /recved=(\d+).*sid=0x[^0]/.exec(clients);
    return [/Received: (\d+)/.exec(server), own].map((it) => Number(it?.[1]) > 20);
  };
  for (const word of words) {
    const answer = await askZookeeper(b.address, word);
    const shown = [a, b].map(({ letter, session: { id, port } }) =>
      [`/of-${letter}`, id.toString(16), `:${port}[`].map((it) => answer.includes(it)),
    );
    b.note(word, [
      answer !== "",
      shown,
      answer.match(/zk_(ephemerals_count|global_sessions)\s\d+/g)?.sort(),
    ]);
  }
  for (const client of [a, b]) client.note("counters go on", await counts(client));
  const size = async () => {
    const answers = ["mntr", "srvr", "wchs"].map((word) => askZookeeper(b.address, word));
    const figures =
      /(zk_(znode_count|watch_count|approximate_data_size)|count:|watching|watches:)\s?\d+/g;
    return (await Promise.all(answers)).join().match(figures);
  };
  const before = await size();
  await a("create", "/more", "x".repeat(1_000), open, 0);
  await a("exists", "/more", true);
  expect([before?.length, await size()]).toEqual([6, before]);
}

async function quotas({ a, b, isStore }: Scene): Promise<void> {
  // A door refuses quota nodes, because `meridian quota` sets quotas. B's answers are not compared.
  for (const path of ["/zookeeper/quota/same", "/zookeeper/quota/same/zookeeper_limits"])
    await b.session.ask("create", path, "count=1,bytes=1", open, 0);
  const fill = ({ session }: Client, at: number) =>
    session.ask("create", `/same/${at}`, "x".repeat(6e5), open, 0);
  await fill(b, 1);
  if (isStore) expect(await fill(b, 2)).toBe(errorCode.quotaExceeded);
  a.note("has room", [await fill(a, 1), await fill(a, 2)]);
  for (const path of ["/zookeeper", "/zookeeper/quota"]) await a("getChildren", path, false);
}

async function observe(pair: Pair, isStore: boolean): Promise<Observations> {
  const seen = new Observations();
  const [a, b] = [await clientAt("A", pair[0], seen), await clientAt("B", pair[1], seen)];
  const state = async (client: Client) => {
    await client("sync", "/");
    for (const call of ["ping", "whoAmI"] as const) await client(call);
    for (const call of ["getAllChildrenNumber", "getEphemerals"] as const) await client(call, "/");
    await client("getChildren", "/", false);
    for (const path of ["/of-A", "/of-B", "/same", "/same/lock"])
      await client("getData", path, false);
  };
  for (const step of [nodes, watches, identities, sessions, monitoring]) {
    await step({ a, b, seen, isStore });
    for (const client of [a, b]) await state(client);
  }
  await quotas({ a, b, seen, isStore });
  await b("closeSession");
  await state(a);
  await a("closeSession");
  return seen;
}

test("two ZooKeeper stores are as far apart as two servers, in every call", async (context) => {
  context.skip(!hasZookeeper, "needs ZooKeeper: apt-get install zookeeper default-jdk-headless");
  await using platform = await startStores("zookeeper");
  const options = { isDurable: false, properties: { "zookeeper.4lw.commands.whitelist": "*" } };
  const start = async () => (await ZookeeperServer.start(platform.scratch, options)).address;
  const servers = [await start(), await start()] as const;
  const [real, stores] = await Promise.all([observe(servers, false), observe(platform.pair, true)]);
  expect(stores.normalised()).toEqual(real.normalised());
  expect(stores.used).toEqual(new Set(Object.keys(opcode).filter((call) => call !== "error")));
}, 180_000);
