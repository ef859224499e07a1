import { identifierOf } from "@meridian/serving";
import { once } from "node:events";
import net from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { type Exchange, RawClient } from "./support/client.ts";
import { openFarDoor } from "./support/far-door.ts";
import { openDoors } from "./support/live-door.ts";

const base64 = (text: string): string => Buffer.from(text).toString("base64");
const soon = { timeout: 60_000 };

/** Opens a door whose calls a cluster's three members serve. The first is in the door's region. */
async function relayed(certified = "") {
  const root = "/regions/us-west/etcd";
  const live = await openDoors(3, root);
  const door = await openFarDoor(live.members, { root, certified, progressMs: 200 });
  const connect = (): RawClient => {
    const client = new RawClient(door.address);
    onTestFinished(() => client.close());
    return client;
  };
  onTestFinished(async () => {
    await door.close();
    await live.close();
  });
  /** Returns the error message that a new connection gets, or "" if it succeeds. */
  const refusal = async (): Promise<string> => {
    const answer = await connect()
      .call("KV/Range", { key: base64("/k") })
      .catch(() => undefined);
    return answer?.ok === true ? "" : (answer?.text ?? "closed");
  };
  await expect.poll(refusal, soon).toBe("");
  return { ...door, live, relay: door.way, connect, refusal };
}

/** Puts the keys /k/0, /k/1 and so on. */
async function putAll(client: RawClient, count: number, value: string): Promise<void> {
  for (let at = 0; at < count; at += 1) {
    const put = await client.call("KV/Put", { key: base64(`/k/${at}`), value });
    expect(put).toMatchObject({ ok: true });
  }
}

describe("a door that forwards", () => {
  test("a client has the cluster's revisions, members, and the door's progress", async () => {
    const { live, relay, hosts, connect, number } = await relayed();
    const client = connect();
    const value = base64("v".repeat(1_400_000));
    await putAll(client, 8, value);
    const range = { key: base64("/k/"), range_end: base64("/k0") };
    const direct = new RawClient(live.doors[1]?.address ?? "");
    const answers = await Promise.all([client, direct].map((each) => each.call("KV/Range", range)));
    direct.close();
    const [kvs, same] = answers.map((answer) => (answer.ok ? answer.message["kvs"] : answer.text));
    expect(kvs).toHaveLength(8);
    expect(JSON.stringify(kvs) === JSON.stringify(same)).toBe(true);

    const listed = await fetch(`http://127.0.0.1:${number}/v3/cluster/member/list`, {
      method: "POST",
    });
    expect(await listed.text()).toContain(`"clientURLs":["http://127.0.0.1:${number}"]`);
    const watch = client.exchange("Watch/Watch");
    watch.send({ create_request: { key: base64("/quiet"), progress_notify: true } });
    await expect.poll(() => watch.messages.length, soon).toBeGreaterThan(2);
    expect(hosts.reduce((sum, { watchCount }) => sum + watchCount, 0)).toBe(1);

    const members = async () => JSON.stringify(await client.call("Cluster/MemberList", {}));
    expect(await members()).toContain("us-west-3");
    relay.unregister(["us-west-3"]);
    await expect.poll(members, soon).not.toContain("us-west-3");
  });

  test("reads outlast the ticks at which a member expires deadlines", async () => {
    const client = (await relayed()).connect();
    for (let read = 0; read < 100; read += 1) {
      expect(await client.call("KV/Range", { key: base64("/k") })).toMatchObject({ ok: true });
    }
  });

  test("the name in a client's certificate is its user", async () => {
    const client = (await relayed("eve")).connect();
    const call = (method: string, request: object) => client.call(method, request);
    for (const name of ["root", "eve"]) await call("Auth/UserAdd", { name, password: "pw" });
    await call("Auth/UserGrantRole", { user: "root", role: "root" });
    expect(await call("Auth/AuthEnable", {})).toMatchObject({ ok: true });
    expect(await call("Lease/LeaseLeases", {})).toMatchObject({ ok: true });
    expect(await call("KV/Put", { key: base64("/k") })).toMatchObject({
      text: "etcdserver: permission denied",
    });
  });
});

test("every answer of a door that forwards names the door as its member", async () => {
  const client = (await relayed()).connect();
  const watch = client.exchange("Watch/Watch");
  watch.send({ create_request: { key: base64("/k") } });
  await expect.poll(() => watch.messages.length, soon).toBe(1);
  const header = { member_id: String(identifierOf("eu-1")) };
  const answers = [await client.call("Maintenance/Status", {}), { message: watch.messages[0] }];
  expect(answers).toMatchObject([{ message: { header } }, { message: { header } }]);
});

describe("a door that forwards, under faults", () => {
  test("a client that does not read holds the member up, and later gets everything", async () => {
    const { connect, number } = await relayed();
    const value = base64("v".repeat(1_000_000));
    const client = connect();
    await putAll(client, 20, value);
    const body = JSON.stringify({ key: base64("/k/"), range_end: base64("/k0") });
    const socket = net.connect(number, "127.0.0.1").pause();
    const head = `host: x\r\nconnection: close\r\ncontent-length: ${body.length}`;
    socket.write(`POST /v3/kv/range HTTP/1.1\r\n${head}\r\n\r\n${body}`);
    await once(socket, "readable");
    expect(await client.call("KV/Put", { key: base64("/other") })).toMatchObject({ ok: true });
    const text = Buffer.concat(await socket.toArray()).toString();
    expect(text.length).toBeGreaterThan(20 * value.length);
    expect(text.slice(-40)).toContain('"count":"20"');
  });

  test("clients go on at another member, and get errors while there is none", async () => {
    const { servers, refusal, number, connect } = await relayed();
    expect(await refusal()).toBe("");
    await servers[0]?.close();
    expect(await refusal()).toBe("");
    await Promise.all(servers.map((server) => server.close()));
    await expect.poll(refusal, soon).toBe("etcdserver: no leader");
    // On "no leader", clientv3 would abandon the watch.
    const watch = connect().exchange("Watch/Watch");
    await expect.poll(() => watch.ending, soon).toBeDefined();
    expect(watch.ending).not.toContain("no leader");
    const probe = () =>
      fetch(`http://127.0.0.1:${number}/readyz`).then(
        ({ status }) => status,
        () => 0,
      );
    await expect.poll(probe, soon).toBe(503);
  });

  test("a cut-off member ends watches that require a leader, and sends clients on", async () => {
    const { live, connect, refusal } = await relayed();
    const direct = new RawClient(live.doors[0]?.address ?? "", { hasleader: "true" });
    const patient = new RawClient(live.doors[0]?.address ?? "");
    const watches = [direct, patient, connect()].map((client) => client.exchange("Watch/Watch"));
    for (const watch of watches) watch.send({ create_request: { key: base64("/k") } });
    await expect
      .poll(() => watches.map(({ messages }) => messages.length), soon)
      .toEqual([1, 1, 1]);
    live.scene.isolate(live.members[0]!.place.node);
    await expect
      .poll(() => watches.map(({ ending }) => ending), soon)
      .toEqual(["etcdserver: no leader", undefined, undefined]);
    const read = { key: base64("/k"), serializable: true };
    expect(await direct.call("KV/Range", read)).toMatchObject({ text: "etcdserver: no leader" });
    expect(await patient.call("KV/Range", read)).toMatchObject({ ok: true });
    await expect.poll(refusal, soon).toBe("");
    direct.close();
    patient.close();
  });
});

const key = base64("/k");

/** The values that a stream has reported for one watch. */
function valuesOf({ messages }: Exchange, id = "0"): readonly string[] {
  return messages
    .filter((it) => (it["watch_id"] ?? "0") === id)
    .flatMap((it) => (it["events"] ?? []) as { kv: { value: string } }[])
    .map(({ kv }) => Buffer.from(kv.value, "base64").toString());
}

test("watches and renewals go on at the next member, with each event once", async () => {
  const { live, connect, servers } = await relayed();
  const [client, direct] = [connect(), new RawClient(live.doors[1]?.address ?? "")];
  onTestFinished(() => direct.close());
  const [watch, renewals] = [
    client.exchange("Watch/Watch"),
    client.exchange("Lease/LeaseKeepAlive"),
  ];
  await client.call("Lease/LeaseGrant", { ID: 7, TTL: 60 });
  for (const id of [0, 0, 9, 9]) watch.send({ create_request: { key, watch_id: id } });
  watch.send({ cancel_request: { watch_id: 1 } });
  await expect.poll(() => watch.messages.length, soon).toBe(5);
  expect(watch.messages[3]).toMatchObject({ canceled: true, cancel_reason: /duplicate/ });
  const written = Array.from({ length: 60 }, (_, at) => String(at));
  for (const value of written) {
    if (value === "20") void servers[0]?.close();
    if (value === "40") void servers[1]?.close();
    await direct.call("KV/Put", { key, value: base64(value) });
    renewals.send({ ID: 7 });
    await expect.poll(() => valuesOf(watch).at(-1), soon).toBe(value);
  }
  await expect.poll(() => valuesOf(watch, "9").length, soon).toBe(written.length);
  await expect.poll(() => renewals.messages.length, soon).toBe(written.length);
  expect(["0", "1", "9"].map((id) => valuesOf(watch, id))).toEqual([written, [], written]);
  expect(watch.messages.filter((it) => it["created"])).toHaveLength(4);
  expect([watch.ending, renewals.ending]).toEqual([undefined, undefined]);
});

test("a member that is stopping fails no write", async () => {
  const { connect, hosts, servers } = await relayed();
  const client = connect();
  let isStopped = false;
  const write = async (): Promise<readonly unknown[]> => {
    const answer = await client.call("KV/Put", { key });
    if (!answer.ok) return [answer.text];
    return isStopped ? [] : await write();
  };
  const writers = Promise.all(Array.from({ length: 20 }, write));
  await client.call("KV/Put", { key });
  await hosts[0]?.leave();
  await servers[0]?.close();
  await client.call("KV/Put", { key });
  isStopped = true;
  expect((await writers).flat()).toEqual([]);
});

test("a thousand watchers cost one event between the door and its member", async () => {
  const { connect, received } = await relayed();
  const clients = Array.from({ length: 10 }, connect);
  const streams = clients.flatMap((it) =>
    Array.from({ length: 10 }, () => it.exchange("Watch/Watch")),
  );
  for (let round = 0; round < 10; round += 1) {
    for (const stream of streams) stream.send({ create_request: { key } });
  }
  const count = (): number => streams.reduce((sum, { messages }) => sum + messages.length, 0);
  await expect.poll(count, soon).toBe(1_000);
  const before = received.bytes;
  await clients[0]?.call("KV/Put", { key, value: base64("v".repeat(1_000)) });
  await expect.poll(count, soon).toBe(2_000);
  expect(received.bytes - before).toBeGreaterThan(1_000);
  expect(received.bytes - before).toBeLessThan(1_200);
});

test("a watcher that stops reading is sent no more than a window, and misses nothing", async () => {
  const { connect, received, number } = await relayed();
  const socket = net.connect(number, "127.0.0.1");
  onTestFinished(() => void socket.destroy());
  const body = JSON.stringify({ create_request: { key: base64("/k/"), range_end: base64("/k0") } });
  socket.write(
    `POST /v3/watch HTTP/1.1\r\nhost: x\r\ncontent-length: ${body.length}\r\n\r\n${body}`,
  );
  await once(socket, "readable");
  await putAll(connect(), 40, base64("v".repeat(1_000_000)));
  expect(received.bytes).toBeLessThan(20_000_000);
  let text = "";
  socket.on("data", (chunk: Buffer) => (text += chunk.toString().replaceAll("dnZ2", "")));
  await expect.poll(() => text.match(/mod_revision/g)?.length, soon).toBe(40);
});
