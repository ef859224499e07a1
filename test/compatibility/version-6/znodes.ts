/** The large values that the SDK and ZooKeeper's clients keep in znodes. */
import { deepStrictEqual } from "node:assert";

import type { Meridian } from "@meridian/client";

import { openSession } from "../../system/stores/zookeeper-client.ts";
import { until } from "../../system/support/condition.ts";
import { superLogin } from "./configurations.ts";
import { summaryOf, valueOf } from "./values.ts";

/** A strict, a regional and an eventual zone. The last keeps its large values in memory. */
const parents = ["/global/large", "/regions/us-west/large", "/shared/large"] as const;

/** Creates large znodes in each zone. */
export async function writeEarlierZnodes(client: Meridian): Promise<void> {
  for (const parent of parents) {
    for (const name of ["kept", "overwritten", "deleted"]) {
      await client.create(`${parent}/${name}`, valueOf(name, 2_000), { parents: true });
    }
  }
}

/** Overwrites and deletes znodes of `writeEarlierZnodes`, and adds one. */
export async function writeLaterZnodes(client: Meridian): Promise<void> {
  for (const parent of parents) {
    await client.set(`${parent}/overwritten`, valueOf("later", 2_000));
    await client.delete(`${parent}/deleted`);
    await client.create(`${parent}/added`, valueOf("added", 2_000));
  }
}

/** The data and the version of each large znode. */
export async function readLargeZnodes(client: Meridian): Promise<object> {
  const found: Record<string, object> = {};
  for (const parent of parents) {
    const options = { consistency: parent.startsWith("/global") ? "strict" : "regional" } as const;
    for (const name of (await client.children(parent, options)).names) {
      const { data, stat } = await client.get(`${parent}/${name}`, options);
      found[`${parent}/${name}`] = { data: summaryOf(data), version: stat.version };
    }
  }
  return found;
}

/** Creates a large znode in a ZooKeeper store, with an ACL that admits only another user. */
export async function writeProtected(address: string): Promise<void> {
  using client = await connect(address);
  const list = [[31, "digest", "other:AAAAAAAAAAAAAAAAAAAAAAAAAAA="]];
  const created = await client.ask("create", "/protected", valueOf("protected", 2_000), list, 0);
  deepStrictEqual(created, ["/protected"]);
}

/** Reads that znode without a login, and with the store's super digest. */
export async function readProtected(address: string): Promise<object> {
  using client = await connect(address);
  await client.ask("sync", "/");
  const anonymous = await client.ask("getData", "/protected", false);
  await client.ask("auth", 0, "digest", superLogin);
  const [data, stat] = (await client.ask("getData", "/protected", false)) as [string, string];
  return { anonymous, data: summaryOf(Buffer.from(data)), stat };
}

function connect(address: string) {
  return until(`a session at ${address}`, 20_000, () => openSession(address));
}
