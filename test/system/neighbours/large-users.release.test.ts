/** Honest tenants that are large, on one node with its defaults. */
import { openFilesMax } from "@meridian/transport";
import { expect, test } from "vitest";

import { Gateway } from "../stores/gateway.ts";
import { StorePlatform } from "../stores/store-platform.ts";
import { openSession } from "../stores/zookeeper-client.ts";
import { until } from "../support/condition.ts";
import { frame, Line, message, times } from "./etcd-wire.ts";
import { call, dial, Neighbour } from "./neighbours.ts";

const plan = { regions: { eu: { voters: 1 } }, processes: { eu: ["eu-1"] } };

test("one host keeps 10,000 idle sessions and 100,000 watches at each door", async (context) => {
  context.skip(openFilesMax() < 13_000, "needs 13,000 open files");
  await using platform = await StorePlatform.start(plan);
  const zookeeper = (await platform.create("kafka", "zookeeper"))("eu-1");
  const etcd = (await platform.create("kubernetes", "etcd"))("eu-1");
  const sessions: Awaited<ReturnType<typeof openSession>>[] = [];
  using _ = { [Symbol.dispose]: () => sessions.forEach((it) => it[Symbol.dispose]()) };
  const inLanes = (work: (at: number) => Promise<unknown>) =>
    Promise.all(
      times(200, async (lane) => {
        for (let at = lane; at < 10_000; at += 200) await work(at);
      }),
    );
  const pings = setInterval(() => sessions.forEach((it) => void it.ask("ping")), 10_000);
  using _pings = { [Symbol.dispose]: () => clearInterval(pings) };
  await inLanes(async (at) => {
    const session = (sessions[at] = await openSession(zookeeper));
    for (let key = 0; key < 10; key += 1)
      expect(await session.ask("exists", `/${at}-${key}`, true)).toBe(-101);
  });

  const [refusals, stream] = [[] as string[], { text: "" }];
  const watches = new Line({ address: etcd, refused: (text) => refusals.push(text) })
    .open("Watch/Watch")
    ?.on("data", (chunk: Buffer) => (stream.text = stream.text.slice(-100) + chunk.toString()));
  // The last watch replays a key, so it has an event even if it is created late.
  const revision = await new Gateway(etcd).put("/last", "the last event");
  watches?.write(Buffer.concat(times(99_999, (at) => frame([1, message([1, `/pods/${at}`])]))));
  watches?.write(frame([1, message([1, "/last"], [3, revision])]));
  await until("all watches", 60_000, () => stream.text.includes("the last event") || undefined);

  await inLanes(async (at) => {
    expect(await sessions[at]?.ask("create", `/${at}-9`, "", [[31, "world", "anyone"]], 1)).toEqual(
      [`/${at}-9`],
    );
  });
  expect([refusals, sessions.filter(({ events }) => events.length === 1).length]).toEqual([
    [],
    10_000,
  ]);
  // So many requests at once may wait for their turns, which raises the alarm for `time`.
  expect(await platform.must("status")).not.toMatch(/limits the (?!time)/);
});

test("2,000 clients log in after a restart, and a neighbour goes on", async () => {
  await using platform = await StorePlatform.start(plan);
  const address = (await platform.create("busy", "etcd"))("eu-1");
  const quiet = (await platform.create("quiet", "etcd"))("eu-1");
  const [door, users] = [new Gateway(address), ["root", ...times(19, (at) => `service-${at}`)]];
  for (const name of users) await door.must("auth/user/add", { name, password: `of ${name}` });
  await door.must("auth/role/add", { name: "root" });
  await door.must("auth/user/grant", { user: "root", role: "root" });
  await door.must("auth/enable");
  await platform.stop("eu", "SIGTERM");
  platform.run("eu");
  await until("the node is back", 30_000, () => new Gateway(quiet).put("/back", ""));

  using neighbour = await Neighbour.start("etcd", quiet);
  const logins = times(2_000, async (at) => {
    const name = users[at % users.length];
    // A client repeats a login that has waited for too long.
    return await until(`login ${at}`, 30_000, async () => {
      using line = dial(address);
      return (await call(line, "Authenticate", { name, password: `of ${name}` }))["token"];
    });
  });
  expect(await Promise.all(logins)).toHaveLength(2_000);
  await neighbour.stop();
});
