/** A three-node cluster loses its quorum and is restored from the survivor's backup, twice. */
import { readdirSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";

import { connect } from "@meridian/client";
import { expect, test } from "vitest";

import { Cluster, type Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { meridianOk } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

const queue = "/regions/local/queue";

test("no number comes twice, and the etcd door cancels a watch of the lost history", async () => {
  await using scratch = new Scratch("restore-twice");
  const [keys, store] = [join(scratch.path, "data.keys"), join(scratch.path, "backups")];
  await meridianOk(["certs", "key", keys]);
  const door = `127.0.0.1:${await claimPorts("servers")}`;
  await using cluster = await Cluster.start(scratch, 3, (name: string) => {
    return {
      encryption: { keys },
      ...(name === "local-1" && { doors: { etcd: { listen: door } } }),
    };
  });
  const [survivor, ...others] = cluster.nodes as [Server, Server, Server];
  await (await cluster.client()).create(queue, "");
  await etcd(door, "kv/put", { key: btoa("/primary"), value: btoa("db-1") });
  const given = [await takeNumbers(cluster)];
  await until("the survivor has it all", 20_000, async () => {
    return (await survivor.status()).appliedIndex >= (given[0]?.revision ?? 0) || undefined;
  });
  await Promise.all(others.map(wipe));
  await until(
    "no leader",
    20_000,
    async () => (await survivor.status()).leader === "" || undefined,
  );

  await backUpWithoutLeader(cluster, store);

  // Assume that the first history continued for another 100 revisions.
  let seen = (given[0]?.revision ?? 0) + 100;
  for (const incarnation of [2, 3]) {
    await Promise.all(cluster.nodes.map(wipe));
    const again = incarnation === 3 ? ["--incarnation", "3"] : [];
    for (const node of cluster.nodes) node.start(["--restore", store, ...again]);
    given.push(await takeNumbers(cluster));
    expect((await survivor.status()).incarnation).toBe(incarnation);
    expect(await watchAnswers(door, seen + 1)).toContain('"canceled":true');
    const put = await etcd(door, "kv/put", { key: btoa("/primary"), value: btoa("db-2") });
    seen = Number(/"revision":"(\d+)"/.exec(put)?.[1]);
  }
  for (const kind of ["sequence", "revision", "token"] as const) {
    const [first = 0, second = 0, third = 0] = given.map((numbers) => numbers[kind]);
    // The lost histories may have continued for a long time.
    expect(Math.min(second - first, third - second)).toBeGreaterThan(1_000_000);
  }

  // Neither a node with data nor a new member of a running cluster needs the backup store.
  renameSync(store, `${store}.away`);
  await survivor.stop();
  survivor.start(["--restore", store]);
  await until("it follows", 30_000, async () => (await survivor.status()).leader || undefined);
  const newcomer = await cluster.newcomer("local-4");
  newcomer.start(["--restore", store]);
  expect(await until("it waits", 30_000, () => newcomer.status())).toMatchObject({
    incarnation: 3,
    appliedIndex: 0,
  });
  await startWhileOthersAreDown(cluster, [survivor, ...others]);

  // After another loss, a flag that was left in place rolls nothing back.
  renameSync(`${store}.away`, store);
  await Promise.all([survivor, ...others].map(wipe));
  survivor.start(["--restore", store]);
  expect(await survivor.ended(30_000)).toBe(8);
  expect(survivor.output).toContain("--incarnation 4");
});

async function backUpWithoutLeader(cluster: Cluster, store: string): Promise<void> {
  const create = ["backup", "create", "--to", store];
  expect(await cluster.run(create)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("--unencrypted"),
  });
  expect(await cluster.run([...create, "--unencrypted"])).toMatchObject({
    code: 8,
    stderr: expect.stringContaining("may lack the last acknowledged writes"),
  });
  for (const name of readdirSync(store, { recursive: true, encoding: "utf8" })) {
    expect(statSync(join(store, name)).mode & 0o077).toBe(0);
  }
}

/** A node that reaches no peer on its first start learns their incarnation later. */
async function startWhileOthersAreDown(cluster: Cluster, members: readonly Server[]) {
  const late = await cluster.newcomer("local-5");
  await Promise.all(members.map((node) => node.stop()));
  late.start();
  expect(await until("it waits", 30_000, () => late.status())).toMatchObject({ incarnation: 1 });
  for (const node of members) node.start();
  await until(
    "it moves on",
    30_000,
    async () => (await late.status()).incarnation === 3 || undefined,
  );
}

async function wipe(node: Server): Promise<void> {
  await node.stop("SIGKILL");
  rmSync(node.data, { recursive: true, force: true });
}

/** Returns the next sequence number, revision and fencing token that the cluster issues. */
function takeNumbers({ nodes }: Cluster) {
  return until("the cluster takes writes", 30_000, async () => {
    const endpoints = nodes.map(({ address }) => address);
    await using client = await connect({ endpoints, region: "local" });
    const { fencingToken: token } = await client.lock(`${queue}-lock`).acquire();
    const { path, stat } = await client.create(`${queue}/job-`, "", { sequential: true });
    return { sequence: Number(path.slice(-10)), revision: stat.czxid, token };
  });
}

function etcd(door: string, method: string, request: object): Promise<string> {
  return until(`the door answers ${method}`, 30_000, async () => {
    const response = await post(door, method, request);
    return response.ok ? await response.text() : undefined;
  });
}

/** Collects the responses of a watch on /primary until it is cancelled or a write arrives. */
async function watchAnswers(door: string, revision: number): Promise<string> {
  await etcd(door, "kv/range", { key: btoa("/primary") });
  const one = { key: btoa("/primary"), start_revision: revision };
  const { body } = await post(door, "watch", { create_request: one });
  let text = "";
  for await (const chunk of body ?? []) {
    const isFirst = text === "";
    text += Buffer.from(chunk as Uint8Array).toString();
    if (/canceled":true|events/.test(text)) break;
    if (isFirst) await etcd(door, "kv/deleterange", { key: btoa("/primary") });
  }
  return text;
}

function post(door: string, method: string, request: object): Promise<Response> {
  return fetch(`http://${door}/v3/${method}`, { method: "POST", body: JSON.stringify(request) });
}
