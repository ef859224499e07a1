/** A region keeps its backend through a lost link or member, and watchers miss nothing unseen. */
import type { Meridian } from "@meridian/client";
import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { Proxies } from "../support/proxy.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { etcdClient, sdkClient } from "./key-clients.ts";
import { base64, callEtcd, startEtcdCluster } from "./real-etcd.ts";
import { allSystems, etcd, level, RealSystem, root, untilAll } from "./real-systems.ts";

/** Collects the values that an SDK watch reports, and then the code that ends it. */
async function watchAt(client: Meridian, path: string, from?: string) {
  const watch = client.watch(path, { kind: "persistent-recursive", withData: true, from });
  const seen: string[] = [];
  void (async () => {
    for await (const { kind, text } of watch) seen.push(kind === "deleted" ? kind : (text ?? ""));
  })().catch((error: Error & { readonly code: string }) => seen.push(error.code));
  if (from === undefined) await watch.ready;
  return { seen, token: watch.token };
}

/** Like `watchAt`, for `/app/` at an etcd door. */
async function watchAtDoor(door: string, signal: AbortSignal, start_revision = "0") {
  const create_request = { key: base64("/app/"), range_end: base64("/app0"), start_revision };
  const request = { method: "POST", body: JSON.stringify({ create_request }), signal };
  const { body } = await fetch(`http://${door}/v3/watch`, request);
  const watch = { seen: [] as string[], revision: "" };
  void (async () => {
    let rest = "";
    for await (const chunk of body ?? []) {
      const lines = (rest + Buffer.from(chunk).toString()).split("\n");
      rest = lines.pop() ?? "";
      for (const { result } of lines.map((line) => JSON.parse(line))) {
        watch.revision ||= result.header.revision;
        for (const { type, kv } of result.events ?? []) {
          watch.seen.push(type === "DELETE" ? "deleted" : atob(kv.value));
        }
        if (Number(result.compact_revision) > 0) watch.seen.push("COMPACTED");
      }
    }
  })().catch((error: Error) => watch.seen.push(error.name));
  await until("the watch", 30_000, () => watch.revision || undefined);
  return watch;
}

test.for(allSystems)("$name: watchers get each write or an error", async (kind, context) => {
  context.skip(!kind.isThere, `needs it: ${kind.remedy}`);
  await using scratch = new Scratch("backend-gaps");
  await using real = await RealSystem.start(kind);
  await using link = await Proxies.before([real.server]);
  const native = real.client();
  await native.write("/app/a", "0");
  const listen = `127.0.0.1:${await claimPorts("servers")}`;
  const backend = { address: real.addressAt(link.addressOf(real.server)), root };
  const doors = { etcd: { listen, root } };
  await using cluster = await Cluster.start(scratch, 1, { backend, doors });
  await level(cluster);
  const client = await cluster.client();
  const sdk = sdkClient(client, root);
  await sdk.write("/app/a", "0");
  const stop = new AbortController();
  using _ = { [Symbol.dispose]: () => stop.abort() };
  await client.create("/regions/local/other", "");
  const apart = await watchAt(client, "/regions/local/other");
  const [here, there] = [
    await watchAt(client, `${root}/app`),
    await watchAtDoor(listen, stop.signal),
  ];
  const expectAt = async (watches: readonly { seen: string[] }[], seen: readonly string[]) => {
    const isDue = () => watches.every((it) => [seen.at(-1), "COMPACTED"].includes(it.seen.at(-1)));
    await until(`${seen.at(-1)}`, 30_000, () => isDue() || undefined);
    expect(watches.map((watch) => watch.seen.splice(0))).toEqual(watches.map(() => seen));
  };
  const unseen = async (work: () => Promise<unknown>): Promise<void> => {
    link.dark = true;
    await untilAll(cluster, ({ state }) => state === "away");
    await work();
    link.dark = false;
    await level(cluster);
  };
  const job = async (): Promise<void> => {
    await native.write("/app/job", "new");
    await native.remove("/app/job", (await native.read("/app/job"))?.version ?? 0);
  };

  await unseen(() => Promise.resolve());
  await native.write("/app/a", "after nothing");
  await expectAt([here, there], ["after nothing"]);
  if (kind.scheme === "etcd") {
    await unseen(job);
    await expectAt([here, there], ["new", "deleted"]);
  }
  await unseen(async () => {
    await job();
    if (kind.scheme !== "etcd") return;
    const { header } = (await callEtcd(real.server, "kv/put", { key: "eA==" })) as {
      header: object;
    };
    await callEtcd(real.server, "kv/compaction", { revision: Reflect.get(header, "revision") });
  });
  await expectAt([here, there], ["COMPACTED"]);
  const resumed = await watchAt(client, `${root}/app`, here.token);
  await expectAt([resumed, await watchAtDoor(listen, stop.signal, there.revision)], ["COMPACTED"]);
  const fresh = [await watchAt(client, `${root}/app`), await watchAtDoor(listen, stop.signal)];
  await native.write("/app/a", "later");
  await client.set("/regions/local/other", "later");
  await expectAt([...fresh, apart], ["later"]);
});

test("a hung member of etcd is no incident", async (context) => {
  context.skip(!etcd.isThere, `needs etcd: ${etcd.remedy}`);
  await using scratch = new Scratch("backend-member");
  const members = await startEtcdCluster(scratch, 3);
  const servers = members.map(({ address }) => address);
  const address = `etcd://${servers.join()}/app/`;
  const backend = [{ address, root }, { address: "meridian" }];
  const backendPolicy = { latencyMs: 10_000 };
  await using cluster = await Cluster.start(scratch, 1, { backend, backendPolicy });
  await level(cluster);
  const client = await cluster.client();
  await client.create(`${root}/app/a`, "0", { parents: true });
  // Whichever member the leader uses, it hangs in one of the rounds.
  for (const [place, member] of members.entries()) {
    member.process.kill("SIGSTOP");
    await client.set(`${root}/app/a`, member.address, { deadlineMs: 120_000 });
    const other = etcdClient(servers.at(place - 1) ?? "");
    const found = await until("a read", 30_000, () => other.read("/app/a"));
    expect(found.text).toBe(member.address);
    member.process.kill("SIGCONT");
    await until("its return", 30_000, () => etcdClient(member.address).read("/app/a"));
  }
  expect(await level(cluster)).toMatchObject([{ authority: address, epoch: 1 }]);
});
