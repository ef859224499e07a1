/** A region receives the zone table and the writes of a zone's homes in the wrong order. */
import { EdgeObserver } from "@meridian/edge";
import { memberLimits } from "@meridian/replica";
import { NodeClock } from "@meridian/replica/harness";
import { silentLog } from "@meridian/serving";
import { Command, type IPosition, Watch } from "@meridian/wire";
import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";

/** The watcher is in `late`. /shop/carts goes from `old` to `next`. */
const [late, old, next] = ["apac", "us-west", "eu-west"];

/** Longer than a table waits for a release. */
const outOfReachMs = 5_000;

async function shop() {
  const stage = new Stage(7, { globalVoters: 1, regionalVoters: 1 });
  await stage.start([
    { prefix: "/shop", consistency: "regional", home: old },
    { prefix: "/shop/carts", consistency: "regional", home: old },
    { prefix: "/shop/orders", consistency: "regional", home: next },
  ]);
  await stage.done(stage.client(old).client.create("/shop/open"));
  await stage.scene.run(3_000);
  const told: string[] = [];
  const watch = (region: string, from?: string, path = "/shop") => {
    const events = stage.client(region).client.watch(path, { recursive: true, from });
    void (async () => {
      for await (const { text } of events) if (text) told.push(text);
    })().catch((error: { code: string }) => told.push(error.code));
    return events;
  };
  const cut = (clusters: readonly string[], isCut = true): void => {
    const names = clusters.flatMap((cluster) => stage.group(cluster).names);
    stage.scene.link(stage.group(late).names, names, { cut: isCut });
  };
  const first = watch(late);
  await stage.done(first.ready);
  return { stage, told, watch, cut, first, writer: stage.client(next).client };
}

/** Gives /shop/carts/a to `next` and writes there, while `late` receives no table. */
async function shopWithoutTable(how: "move" | "takeover" | "new zone") {
  const made = await shop();
  const { stage, cut, writer } = made;
  cut(["global"]);
  if (how === "takeover") stage.cut(old, true);
  await stage.done<unknown>(
    how === "new zone"
      ? writer.zones.put("/shop/carts/a", { consistency: "regional", home: next })
      : writer.zones[how === "move" ? "move" : "moveLost"]("/shop/carts", next),
  );
  await stage.done(writer.create("/shop/carts/a/n", "one", { parents: true }));
  await stage.done(writer.set("/shop/carts/a/n", "two"));
  await stage.done(writer.create("/shop/orders/n", "order"));
  await stage.scene.run(15_000);
  return made;
}

test.each(["move", "takeover", "new zone"] as const)(
  "a watch over several zones that leaves a region without the table of a %s skips no write",
  async (how) => {
    const { stage, told, watch, first } = await shopWithoutTable(how);
    first.close();
    watch(next, first.token);
    await stage.scene.run(2_000);
    expect(told).toEqual(["one", "two", "order"]);
  },
);

test("a watch and a change stream that stay get every write once the table arrives", async () => {
  const { stage, told, cut } = await shopWithoutTable("move");
  const stream = stage.client(late).client.changes({ prefix: "/shop", cluster: late });
  const streamed: string[] = [];
  void (async () => {
    for await (const event of stream) {
      if (event.kind === "transaction") streamed.push(event.changes.at(-1)?.text ?? "");
    }
  })();
  await stage.done(stream.ready);
  cut(["global"], false);
  await stage.scene.run(15_000);
  expect(told).toEqual(["one", "two", "order"]);
  expect(streamed).toEqual(told);
});

test("a watch skips no write of the old home that the table has overtaken", async () => {
  const { stage, told, watch, cut, first, writer } = await shop();
  cut([old, next]);
  await stage.done(writer.create("/shop/carts/n", "last"));
  await stage.done(writer.zones.move("/shop/carts", next));
  await stage.done(writer.create("/shop/n", "other"));
  await stage.scene.run(outOfReachMs);
  cut([old], false);
  await stage.scene.run(15_000);
  expect(told).toEqual(["other"]);
  first.close();
  watch(next, first.token);
  await stage.scene.run(2_000);
  expect(told).toContain("last");
});

async function edgeOf({ scene }: Stage): Promise<EdgeObserver> {
  const { topology, random } = scene;
  const clock = new NodeClock(scene.clock, 0);
  scene.join("edge");
  const place = {
    node: "edge",
    region: late,
    upstreams: [late],
    follow: scene.follow("edge"),
    operate: scene.operate("edge"),
  };
  const process = { version: "0.0.0", log: silentLog, limits: memberLimits, memoryBytes: () => 0 };
  const edge = new EdgeObserver({ ...place, ...process, topology, clock, random });
  await scene.until("the edge serves", () => edge.ready);
  return edge;
}

test("neither does a watch without a session that leaves an edge of that region", async () => {
  const { stage, cut, writer } = await shop();
  const { scene } = stage;
  const edge = await edgeOf(stage);
  const paths: string[] = [];
  const reached = new Map<string, IPosition>();
  const watchAt = (
    node: Pick<EdgeObserver, "sessions"> | undefined,
    from: readonly IPosition[] = [],
  ): void => {
    node?.sessions.watch(Watch.decode(Watch.encode({ path: "/shop", from })), {
      send: ({ events: report }) => {
        for (const { path = "" } of report?.events ?? []) paths.push(path);
        for (const at of (report?.positions ?? []) as IPosition[]) reached.set(at.cluster, at);
      },
      bufferedBytes: 0,
      close: () => undefined,
    });
  };
  watchAt(edge);
  await scene.run(1_000);
  cut([old, next]);
  await stage.done(writer.create("/shop/carts/last"));
  await stage.done(writer.zones.move("/shop/carts", next));
  const { receipt } = await stage.done(writer.create("/shop/other"));
  await scene.run(outOfReachMs);
  cut([old], false);
  await scene.run(15_000);
  expect(paths).toEqual(["/shop/other"]);
  const from = [...reached.values()];
  cut([next], false);
  await scene.run(15_000);
  expect(reached.get(old)?.index).toBeGreaterThanOrEqual(receipt.position.index);
  paths.length = 0;
  watchAt(stage.group(next).leader, from);
  await scene.run(2_000);
  expect(paths).toContain("/shop/carts/last");
});

test("a watch at an edge survives a zone's stay in the edge's own region", async () => {
  const { stage, writer } = await shop();
  const edge = await edgeOf(stage);
  const told: string[] = [];
  edge.sessions.watch(Watch.decode(Watch.encode({ path: "/shop/carts", from: [] })), {
    send: ({ events: report }) => told.push(...(report?.events ?? []).map(({ path = "" }) => path)),
    bufferedBytes: 0,
    close: (error) => told.push(String(error)),
  });
  for (const home of [late, next]) {
    await stage.done(writer.zones.move("/shop/carts", home));
    await stage.done(writer.create(`/shop/carts/${home}`));
    await stage.scene.run(2_000);
  }
  expect(told).toEqual([`/shop/carts/${late}`, `/shop/carts/${next}`]);
});

test("the void writes of a lost home hold up nothing, even without the global tier", async () => {
  const { stage, told, cut, writer } = await shop();
  const { client: stranded } = stage.client(old);
  stage.cut(old, true);
  await stage.done(writer.zones.moveLost("/shop/carts", next));
  await stage.done(stranded.create("/shop/carts/n", "void"));
  await stage.done(stranded.create("/shop/n", "valid"));
  await stage.scene.run(3_000);
  cut(["global"]);
  cut([old], false);
  await stage.scene.run(15_000);
  expect(told).toEqual(["valid"]);
});

test.each([
  ["ends if a copy brings a new node that has been written since", outOfReachMs, ["COMPACTED"]],
  ["gets the writes that the table has overtaken by a moment", 0, ["one", "two"]],
])("a watch %s", async (_, lagMs, expected) => {
  const { stage, told, cut, writer } = await shop();
  cut([old, next]);
  await stage.done(writer.create("/shop/carts/n", "one"));
  await stage.done(writer.set("/shop/carts/n", "two"));
  await stage.done(writer.zones.move("/shop/carts", next));
  await stage.scene.run(lagMs);
  cut([old, next], false);
  await stage.scene.run(15_000);
  expect(told).toEqual(expected);
});

/** Moves a zone away and back with writes at each home, while `late` is cut from a cluster. */
async function awayAndBack(cutFrom: string, zone = "/shop/carts") {
  const made = await shop();
  const { stage, cut, writer } = made;
  await stage.done(writer.create(`${zone}/n`));
  await stage.scene.run(2_000);
  cut([cutFrom]);
  await stage.done(writer.set(`${zone}/n`, "one"));
  await stage.done(writer.create(`${zone}/gone`));
  await stage.done(writer.zones.move(zone, next));
  await stage.done(writer.set(`${zone}/n`, "two"));
  await stage.done(writer.delete(`${zone}/gone`));
  await stage.scene.run(5_000);
  await stage.done(writer.zones.move(zone, old));
  await stage.done(writer.create(`${zone}/last`));
  await stage.scene.run(2_000);
  return made;
}

test.each(
  [old, next, "global"].flatMap(
    (from) =>
      [
        [from, "/shop/carts"],
        [from, `/regions/${old}`],
      ] as const,
  ),
)(
  "a mirror that is cut from %s while %s goes away and back ends up equal to the home",
  async (cutFrom, zone) => {
    const { stage, cut } = await awayAndBack(cutFrom, zone);
    cut([cutFrom], false);
    await stage.scene.run(15_000);
    const { client } = stage.client(late);
    const { text, receipt } = await stage.done(client.get(`${zone}/n`));
    const { names } = await stage.done(client.children(zone));
    expect([receipt.servedBy.region, text, names]).toEqual([late, "two", ["last", "n"]]);
  },
);

test("a watch gets the writes of the home in between once the tables arrive", async () => {
  const { stage, cut, told, writer } = await awayAndBack("global");
  await stage.done(writer.set("/shop/carts/n", "three"));
  await stage.scene.run(2_000);
  cut(["global"], false);
  await stage.scene.run(15_000);
  expect(told).toEqual(["one", "two", "three"]);
});

test("a token from a region without those tables passes over none of these writes", async () => {
  const { stage, cut, first, watch, told, writer } = await shop();
  first.close();
  const own = watch(late, undefined, "/shop/carts");
  await stage.done(own.ready);
  cut(["global"]);
  await stage.done(writer.zones.move("/shop/carts", next));
  await stage.done(writer.create("/shop/carts/n", "between"));
  await stage.done(writer.zones.move("/shop/carts", old));
  await stage.done(writer.create("/shop/n"));
  await stage.scene.run(8_000);
  own.close();
  watch(next, own.token, "/shop/carts");
  await stage.scene.run(2_000);
  expect(told).toEqual(["between"]);
});

test("a new watch does not begin before a move that its client has seen", async () => {
  const { stage, told, watch, cut, first, writer } = await shop();
  first.close();
  cut(["global", old]);
  await stage.done(writer.create("/shop/carts/n", "one"));
  await stage.done(writer.zones.move("/shop/carts", next));
  await stage.done(writer.set("/shop/carts/n", "two"));
  const { client } = stage.client(late);
  await stage.done(client.get("/shop/carts/n", { consistency: "strict" }));
  await stage.done(watch(late, undefined, "/shop/carts").ready);
  await stage.done(writer.set("/shop/carts/n", "three"));
  cut(["global", old], false);
  await stage.scene.run(15_000);
  expect(told).toEqual(["three"]);
});

test("a watch that begins before its path has got a zone of its own leaves no gap", async () => {
  const { stage, told, watch, cut, first, writer } = await shop();
  const path = "/shop/gifts";
  first.close();
  cut(["global", old]);
  await stage.done(writer.create(path, "one"));
  await stage.done(writer.delete(path));
  await stage.done(writer.zones.put(path, { consistency: "regional", home: next }));
  await stage.done(writer.create(`${path}/n`, "two", { parents: true }));
  await stage.done(stage.client(late).client.get(`${path}/n`, { consistency: "strict" }));
  await stage.done(watch(late, undefined, path).ready);
  await stage.done(writer.set(`${path}/n`, "three"));
  cut(["global", old], false);
  await stage.scene.run(15_000);
  expect(told).toEqual(["one", "two", "three"]);
});

test("the table's own cluster skips no write of a moving zone that it mirrors", async () => {
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1 });
  await stage.start([{ prefix: "/store", consistency: "strict" }]);
  const { client } = stage.client(old);
  // The global tier goes on serving an etcd store that has moved away.
  for (const path of ["/store/%!members", "/store/key"]) await stage.done(client.create(path));
  await stage.done(client.zones.move("/store", old));
  const global = stage.group("global").leader!;
  const since = global.tree.appliedIndex;
  const { replica } = global;
  const propose = replica.proposeBytes.bind(replica);
  const untilMs = stage.scene.clock.nowMs() + 1_500;
  // Its log takes no changes of other clusters for a while.
  replica.proposeBytes = (bytes) => {
    const isHeld = stage.scene.clock.nowMs() < untilMs && Command.decode(bytes).applyRemote;
    return isHeld ? undefined : propose(bytes);
  };
  for (const text of ["one", "two"]) await stage.done(client.set("/store/key", text));
  await stage.done(client.zones.move("/store", next));
  await stage.scene.run(5_000);
  const history = global.tree.changesSince(since);
  const changes = (history.outcome === "continue" ? history.transactions : [])
    .flatMap(({ transaction }) => transaction.changes)
    .filter(({ path }) => path === "/store/key");
  expect(changes.map(({ data }) => Buffer.from(data).toString())).toEqual(["one", "two"]);
});
