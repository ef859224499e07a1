import { once } from "node:events";
import net from "node:net";
import { OtherClusters, systemClock } from "@meridian/serving";
import { InputBudget, openChannel, serve } from "@meridian/transport";
import { expect, onTestFinished, test } from "vitest";
import { Relay } from "../../src/etcd/relay/relay.ts";
import { RelayHost } from "../../src/etcd/relay/relay-host.ts";
import { Port } from "../../src/etcd/server/port.ts";
import { RawClient } from "./support/client.ts";
import { nodeOf } from "./support/door-node.ts";
import { openDoors } from "./support/live-door.ts";

const base64 = (text: string): string => Buffer.from(text).toString("base64");
const soon = { timeout: 60_000 };

/** Opens a door that relays to a cluster's three members. The first is in the door's region. */
async function relayed(certified = "") {
  const root = "/regions/us-west/etcd";
  const live = await openDoors(3, root);
  const parts = { input: new InputBudget(), clock: systemClock, connect: openChannel };
  const hosts: RelayHost[] = [];
  const servers = await Promise.all(
    live.members.map((member) => {
      // The member judges the host's deadlines, so both need the same clock.
      const { clock } = member;
      const host = new RelayHost({ ...nodeOf(member), ...parts, clock, random: Math.random });
      hosts.push(host);
      onTestFinished(() => host.close());
      return serve({ listen: "127.0.0.1:0", peers: new Map(), relay: (it) => host.accept(it) });
    }),
  );
  const topology = servers.map(({ address }, at) => {
    return {
      node: `global-${at}`,
      cluster: "global",
      group: "",
      role: "global-voter" as const,
      region: at === 0 ? "eu" : "us",
      address,
      addressFrom: {},
    };
  });
  const channels = new Map(servers.map(({ address }) => [address, openChannel(address)]));
  const place = { node: "eu-1", region: "eu" };
  const channelTo = (address: string) => channels.get(address)!;
  const others = new OtherClusters({ ...place, ...parts, topology: () => topology, channelTo });
  const node = { place, others } as never;
  const { pipeline } = nodeOf(live.members[0]!);
  const relay = new Relay({
    ...parts,
    node,
    pipeline,
    root,
    group: () => "global",
    progressMs: 200,
    url: "http://eu-1",
  });
  const port = new Port((it) => relay.adopt({ ...it, client: { ...it.client, certified } }));
  const number = await port.listen("127.0.0.1", 0);
  const connect = (): RawClient => {
    const client = new RawClient(`127.0.0.1:${number}`);
    onTestFinished(() => client.close());
    return client;
  };
  onTestFinished(async () => {
    relay.close();
    others.close();
    for (const channel of channels.values()) channel.close();
    await Promise.all([port.close(), live.close(), ...servers.map((server) => server.close())]);
  });
  /** Returns the error message that a new connection gets, or "" if it succeeds. */
  const refusal = async (): Promise<string> => {
    const answer = await connect()
      .call("KV/Range", { key: base64("/k") })
      .catch(() => undefined);
    return answer?.ok === true ? "" : (answer?.text ?? "closed");
  };
  await expect.poll(refusal, soon).toBe("");
  return { live, relay, hosts, servers, number, connect, refusal };
}

/** Puts the keys /k/0, /k/1 and so on. */
async function putAll(client: RawClient, count: number, value: string): Promise<void> {
  for (let at = 0; at < count; at += 1) {
    const put = await client.call("KV/Put", { key: base64(`/k/${at}`), value });
    expect(put).toMatchObject({ ok: true });
  }
}

test("a relayed client has the cluster's revisions, members, and the door's progress", async () => {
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
  expect(await listed.text()).toContain('"clientURLs":["http://eu-1"]');
  const watch = client.exchange("Watch/Watch");
  watch.send({ create_request: { key: base64("/quiet"), progress_notify: true } });
  await expect.poll(() => watch.messages.length, soon).toBeGreaterThan(2);
  expect(hosts.reduce((sum, { watchCount }) => sum + watchCount, 0)).toBe(1);

  const members = async () => JSON.stringify(await client.call("Cluster/MemberList", {}));
  expect(await members()).toContain("us-west-3");
  relay.unregister(["us-west-3"]);
  await expect.poll(members, soon).not.toContain("us-west-3");
});

test("relayed reads outlast the ticks at which a member expires deadlines", async () => {
  const client = (await relayed()).connect();
  for (let read = 0; read < 100; read += 1) {
    expect(await client.call("KV/Range", { key: base64("/k") })).toMatchObject({ ok: true });
  }
});

test("the name in a relayed client's certificate is its user", async () => {
  const client = (await relayed("eve")).connect();
  const call = (method: string, request: object) => client.call(method, request);
  for (const name of ["root", "eve"]) await call("Auth/UserAdd", { name, password: "pw" });
  await call("Auth/UserGrantRole", { user: "root", role: "root" });
  await call("Auth/AuthEnable", {});
  expect(await call("Lease/LeaseLeases", {})).toMatchObject({ ok: true });
  expect(await call("KV/Put", { key: base64("/k") })).toMatchObject({
    text: "etcdserver: permission denied",
  });
});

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
  await expect.poll(() => watches.map(({ messages }) => messages.length), soon).toEqual([1, 1, 1]);
  live.scene.isolate(live.members[0]!.place.node);
  await expect
    .poll(() => watches.map(({ ending }) => ending), soon)
    .toEqual(["etcdserver: no leader", undefined, ""]);
  const read = { key: base64("/k"), serializable: true };
  expect(await direct.call("KV/Range", read)).toMatchObject({ text: "etcdserver: no leader" });
  expect(await patient.call("KV/Range", read)).toMatchObject({ ok: true });
  await expect.poll(refusal, soon).toBe("");
  direct.close();
  patient.close();
});
