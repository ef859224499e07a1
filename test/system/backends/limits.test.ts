/** What a region sends to a backend stays within the documented limits, and does it no harm. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

import type { Backend } from "@meridian/backends";
import type { Meridian } from "@meridian/client";
import { capabilitiesOf, systemAt } from "@meridian/connectors";
import { expect, test } from "vitest";

import { ZookeeperServer } from "../../zookeeper/zookeeper-server.ts";
import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { kazooClient } from "./key-clients.ts";
import { callConsul } from "./real-consul.ts";
import { base64, callEtcd } from "./real-etcd.ts";
import { allSystems, level, RealSystem, root, type SystemKind } from "./real-systems.ts";
import { claimed } from "./sources.ts";

const page = readFileSync(join(import.meta.dirname, "../../../docs/front-doors/backends.md"));
const keyBytes = 500;
const patient = { deadlineMs: 120_000 };

/** The test servers of ZooKeeper otherwise accept, and read back, much larger records. */
const withDefaultLimits = (kind: SystemKind): SystemKind => {
  const options = { isDurable: false, properties: { "jute.maxbuffer": "1048575" } };
  const start = async (scratch: Scratch) => (await ZookeeperServer.start(scratch, options)).address;
  return kind.scheme === "zookeeper" ? { ...kind, start } : kind;
};

/** Returns the numbers in a system's cell of the page's table. */
function documented(row: string, { scheme }: SystemKind): readonly number[] {
  const line = page
    .toString()
    .split("\n")
    .find((text) => text.startsWith(`| ${row} `));
  const cell = line?.split("|")[2 + ["etcd", "zookeeper", "consul"].indexOf(scheme)] ?? "";
  return (cell.match(/\d[\d,]*\d/g) ?? []).map((text) => Number(text.replaceAll(",", "")));
}

function keysOf(name: string, count: number, bytes = keyBytes): readonly string[] {
  return Array.from({ length: count }, (_, at) => `/app/${name}-${at}-`.padEnd(bytes, "k"));
}

test.for(allSystems.map(withDefaultLimits))(
  "$name takes each kind of transaction at its limits, and outlives the region",
  async (kind, context) => {
    context.skip(!kind.isThere, `needs it: ${kind.remedy}`);
    await using scratch = new Scratch("backend-limits");
    await using real = await RealSystem.start(kind);
    const system = systemAt(real.address, root, () => Promise.resolve({}));
    const [count = 0, bytes = 0] = documented("one transaction", kind);
    const [valueBytes = 0] = documented("one value", kind);
    const printed = capabilitiesOf(system);
    expect(printed["one transaction"]).toMatch(new RegExp(`^up to ${count} \\w+, ${bytes} bytes$`));
    expect(printed["one value"]).toBe(`up to ${valueBytes} bytes`);
    const listen = `127.0.0.1:${await claimPorts("servers")}`;
    const settings = {
      backend: { address: real.address, root },
      doors: { etcd: { listen, root } },
    };
    await using cluster = await Cluster.start(scratch, 1, settings);
    await level(cluster);
    const client = await cluster.client();
    await client.create(`${root}/app`, "", { parents: true });
    const data = Buffer.alloc(Math.floor(bytes / count), 1);
    await writeMultis(client, count, data);
    await writeTransactions(listen, count, data);
    const longest = root + keysOf("longest", 1).join();
    await client.create(longest, Buffer.alloc(valueBytes, 1), patient);
    const beyond = client.set(longest, Buffer.alloc(valueBytes + 1, 1), patient);
    await expect(beyond).rejects.toMatchObject({ code: "TOO_LARGE" });

    const owned = await ownUntilRefused(client);
    expect(owned.length).toBe(kind.scheme === "zookeeper" ? 220 : 600);
    await level(cluster, ({ kept }) => kept.length === 0);
    for (const node of cluster.nodes) await node.stop("SIGKILL");
    const native = real.client();
    const [first = ""] = owned;
    expect(await native.read(first)).toMatchObject({ isOwned: true });
    await endLeases(real, system, scratch);
    await until(
      "its end",
      30_000,
      async () => (await native.read(first)) === undefined || undefined,
    );
    await real.restart();
    const later = real.client();
    expect(await later.write("/app/later", "1")).toBe(true);
    expect((await later.read(longest.slice(root.length)))?.text).toHaveLength(valueBytes);
  },
);

/** Sends the widest multi of each kind. */
async function writeMultis(client: Meridian, count: number, data: Buffer): Promise<void> {
  const parents = keysOf("m", count, keyBytes - 2).map((key) => root + key);
  const paths = parents.map((parent) => `${parent}/c`);
  const [first = "", ...others] = paths;
  const multis: readonly Parameters<Meridian["multi"]>[0][] = [
    parents.map((path) => ({ kind: "create", path, data })),
    paths.map((path) => ({ kind: "create", path, data })),
    paths.map((path) => ({ kind: "set", path, data, version: 0 })),
    [...others.map((path) => ({ kind: "check", path }) as const), { kind: "delete", path: first }],
    others.map((path) => ({ kind: "delete", path })),
    paths.map((path) => ({ kind: "create", path, data, ephemeral: true })),
    paths.slice(count / 2).flatMap((path) => [
      { kind: "delete", path },
      { kind: "create", path, data },
    ]),
    paths.map((path) => ({ kind: "delete", path })),
    parents.map((path) => ({ kind: "delete", path })),
  ];
  for (const [place, multi] of multis.entries()) {
    await expect(client.multi(multi, patient), `multi ${place}`).resolves.toBeDefined();
  }
}

/** Sends the widest transaction of each kind to the etcd door. */
async function writeTransactions(door: string, count: number, data: Buffer): Promise<void> {
  const keys = keysOf("t", count).map(base64);
  const value = data.toString("base64");
  const grant = async () => {
    return ((await callEtcd(door, "lease/grant", { TTL: 60 })) as { readonly ID: string }).ID;
  };
  const puts = (lease = "0", some = keys) =>
    some.map((key) => ({ request_put: { key, value, lease } }));
  const absent = keys.map((key) => ({ key, target: "CREATE", create_revision: 0 }));
  const range = { key: base64("/app/t-"), range_end: base64("/app/t.") };
  const present = { ...range, target: "VERSION", result: "GREATER", version: 0 };
  const lease = await grant();
  const transactions = [
    { compare: absent, success: puts("0", keys.slice(0, 1)) },
    { success: puts() },
    { success: puts() },
    { success: puts(lease) },
    { compare: [present], success: puts() },
    { success: [{ request_delete_range: range }] },
    { success: puts() },
    { success: keys.map((key) => ({ request_delete_range: { key } })) },
    // The end of a lease or session has no limit.
    ...["a", "b", "c"].map((name) => ({ success: puts(lease, keysOf(name, count).map(base64)) })),
  ];
  for (const transaction of transactions) {
    expect(await callEtcd(door, "kv/txn", transaction)).toMatchObject({ succeeded: true });
  }
  await callEtcd(door, "lease/revoke", { ID: lease });
}

/** Creates ephemeral nodes with up to 2.4 MB of paths, and returns their keys. */
async function ownUntilRefused(client: Meridian): Promise<readonly string[]> {
  const owned: string[] = [];
  for (let round = 0; round < 60; round += 1) {
    const keys = keysOf(`e${round}`, 10, 4_000);
    const multi = keys.map(
      (key) => ({ kind: "create", path: root + key, ephemeral: true }) as const,
    );
    const outcome = await client.multi(multi, patient).then(() => "done", String);
    expect(outcome).toMatch(/^done$|TOO_LARGE.*safely own/);
    if (outcome !== "done") break;
    owned.push(...keys);
  }
  return owned;
}

/** Ends the leader's leases now. The backend logs that as it does their expiry a minute later. */
async function endLeases({ server }: RealSystem, system: Backend, scratch: Scratch): Promise<void> {
  if (system.name.startsWith("etcd")) {
    const { leases } = (await callEtcd(server, "lease/leases", {})) as { leases: object[] };
    for (const lease of leases) await callEtcd(server, "lease/revoke", lease);
  } else if (system.name.startsWith("consul")) {
    const listed = JSON.parse(await callConsul(server, "GET", "session/list")) as { ID: string }[];
    for (const { ID } of listed) await callConsul(server, "PUT", `session/destroy/${ID}`);
  } else {
    using reader = await claimed(system, false);
    const { session } = ((await reader.readNote())?.note ?? {}) as { readonly session?: string };
    await kazooClient(server, scratch).end(session ?? "");
  }
}
