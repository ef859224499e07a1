import type { Meridian, Stat } from "@meridian/client";
import { expect } from "vitest";

import { until } from "../system/support/condition.ts";
import { untilEnd } from "../system/support/program.ts";
import type { Platform } from "./version-2/platform.ts";

/** Waits until every node responds, and none lacks an ability. It changes nothing. */
export async function expectFinalized(platform: Pick<Platform, "spawn">): Promise<void> {
  await until("every cluster is finalized", 30_000, async () => {
    const { stdout } = await untilEnd(platform.spawn("status --nodes -o json"));
    const { nodes } = JSON.parse(stdout) as { nodes: { lacking?: string[] }[] };
    expect(nodes.length).toBeGreaterThan(0);
    expect(nodes.map(({ lacking }) => lacking)).toEqual(nodes.map(() => []));
    return true;
  });
}

/** The znode that a platform of version 1 or 2 gains when it is finalized or restored. */
export const identityPath = "/meridian/identity";

/** Waits until each client's region has a copy of the platform's identity. */
export async function untilIdentified(clients: readonly Meridian[]): Promise<void> {
  await until("the platform's identity", 20_000, () =>
    Promise.all(clients.map((client) => client.get(identityPath, { consistency: "regional" }))),
  );
}

/** The Stat of `/meridian` once the identity is its child. Its `pzxid` is not known. */
export function withIdentity(stat: Partial<Stat>): Partial<Stat> {
  const { cversion = 0, numChildren = 0, pzxid: _, ...rest } = stat;
  return { ...rest, cversion: cversion + 1, numChildren: numChildren + 1 };
}
