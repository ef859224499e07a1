import { rmSync } from "node:fs";
import { join } from "node:path";

import { expect } from "vitest";

import type { SmallRegions } from "../regions/small-regions.ts";
import { until } from "../support/condition.ts";
import type { Scratch } from "../support/scratch.ts";

/**
 * Backs up all clusters while /z is eventual and holds `old`. Then it backs up only the region b,
 * once /z is regional there and holds `new`. At last, every cluster loses its data.
 */
export async function lostAfterBackupsOfTwoAges(platform: SmallRegions, scratch: Scratch) {
  const locationOf = (cluster: string): string => join(scratch.path, "backups", cluster);
  const create = ["backup", "create", "--to", locationOf("{region}")];
  const [a, b] = [await platform.client("a"), await platform.client("b")];
  const arrives = (exists: boolean) =>
    until(
      "b follows a",
      30_000,
      async () => (await b.exists("/z/old")).exists === exists || undefined,
    );
  await a.zones.put("/z", { consistency: "eventual" });
  await a.create("/z/old", "1");
  await arrives(true);
  expect((await platform.run(...create)).code).toBe(0);
  await a.delete("/z/old");
  await arrives(false);
  await a.zones.put("/z", { consistency: "regional", home: "b" });
  await b.create("/z/new", "2");
  await platform.run(...create, "--only-region", "b");
  await Promise.all([a.close(), b.close()]);
  return await loseAll(platform, locationOf);
}

/** Makes every cluster lose its data. */
export async function loseAll(platform: SmallRegions, locationOf: (cluster: string) => string) {
  for (const server of platform.servers.values()) {
    await server.stop("SIGKILL");
    rmSync(server.data, { recursive: true });
  }

  /** Starts a cluster from its own location, and waits for its leader. */
  const start = async (cluster: string, ...flags: readonly string[]): Promise<void> => {
    const server = platform.server(cluster);
    server.start(["--restore", locationOf(cluster), ...flags]);
    await until("a leader", 60_000, async () => (await server.status()).leader || undefined);
  };
  return { locationOf, start };
}

/** The children of /z in a and in b, once each region has `awaited` and a write of the other. */
export async function settledChildren(platform: SmallRegions, awaited: string) {
  const clients = [await platform.client("a"), await platform.client("b")];
  for (const client of clients)
    await until(`/z/${awaited}`, 60_000, () => client.get(`/z/${awaited}`));
  const marks = clients.map((_, place) => `/shared/${awaited}-${place}`);
  await Promise.all(clients.map((client, place) => client.create(marks[place]!)));
  for (const client of clients)
    for (const mark of marks) await until(mark, 60_000, () => client.get(mark));
  return await Promise.all(clients.map(async (it) => (await it.children("/z")).names));
}
