/** Upgrades a region and a global tier from each release with doors, in the documented order. */
import { join } from "node:path";

import { connect } from "@meridian/client";
import { expect, test } from "vitest";

import { Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { earlierRelease, hasEarlierRelease, type Release } from "../support/earlier-release.ts";
import { meridian } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

const key = btoa("/k");
const waitMs = 60_000;

interface Answer {
  readonly header?: { readonly revision: string };
  readonly kvs?: readonly { readonly value: string }[];
  readonly message?: string;
}

/** One global voter, and two regions of one voter: `eu` has a strict root, `us` a regional one. */
async function platformOf(scratch: Scratch, release: Release) {
  const base = await claimPorts("servers");
  const at = (offset: number): string => `127.0.0.1:${base + offset}`;
  const eu = { node: "eu-1", region: "eu", role: "regional-voter", address: at(0) };
  const us = { ...eu, node: "us-1", region: "us", address: at(1) };
  const global = { ...eu, node: "g-1", role: "global-voter", group: "primary", address: at(2) };
  const doors = [{ listen: at(3), root: "/global/etcd" }, { listen: at(4) }];
  const earlier = join(earlierRelease(release), "packages/cli/bin/meridian.js");
  const upgraded = new Set<string>();
  const servers = [eu, us, global].map((member, place) => {
    const { address, ...own } = member;
    const config = {
      ...own,
      listen: address,
      data: join(scratch.path, own.node),
      cluster: [member],
      regions: { eu: [eu], us: [us] },
      ...(member !== global && { global: [global], doors: { etcd: doors[place] } }),
    };
    const programOf = (name: string) => (upgraded.has(name) ? undefined : earlier);
    return new Server(scratch, { name: own.node, address }, JSON.stringify(config), { programOf });
  });
  for (const server of servers) server.start();
  const upgrade = async (server: Server): Promise<void> => {
    await server.stop();
    upgraded.add(server.name);
    server.start();
  };
  return { servers, upgrade, endpoint: eu.address, doors: doors.map(({ listen }) => listen) };
}

async function call(door: string, method: string, body: object): Promise<Answer> {
  const request = { method: "POST", body: JSON.stringify(body), signal: AbortSignal.timeout(9e3) };
  return (await (await fetch(`http://${door}/v3/${method}`, request)).json()) as Answer;
}

function put(door: string): Promise<number> {
  return until(`${door} takes a write`, waitMs, async () => {
    const { header, message } = await call(door, "kv/put", { key, value: btoa("v") });
    if (header === undefined) throw new Error(message);
    return Number(header.revision);
  });
}

test.for(["da7fc5aa", "52126d82", "756d70c5"] as const)(
  "the doors of %s work through the upgrade, and their revisions only grow",
  async (release, context) => {
    context.skip(
      !hasEarlierRelease(release),
      `needs commit ${release} in the repository's history`,
    );
    await using scratch = new Scratch("door-upgrade");
    const { servers, upgrade, endpoint, doors } = await platformOf(scratch, release);
    const [strict = ""] = doors;
    const seen = doors.map(() => 0);
    const grow = async (): Promise<void> => {
      for (const [at, revision] of (await Promise.all(doors.map(put))).entries()) {
        expect(revision).toBeGreaterThan(seen[at]!);
        seen[at] = revision;
      }
    };
    await grow();
    // The region's log gets far ahead of the global tier's.
    const client = await connect({ endpoints: [endpoint], region: "eu" });
    await Promise.all(Array.from({ length: 300 }, () => client.set("/regions/eu", "")));
    await client.close();
    await grow();
    for (const server of servers) {
      await upgrade(server);
      await grow();
    }
    const [before = 0] = seen;
    const environment = { MERIDIAN_ENDPOINTS: endpoint, MERIDIAN_REGION: "eu" };
    await until("the upgrade is finalized", waitMs, async () => {
      return (await meridian(["fleet", "finalize"], { environment })).code === 0 || undefined;
    });
    // Only the global tier serves locks below a strict root.
    await until("the door relays", waitMs, async () => {
      return (await call(strict, "lock/lock", { name: btoa("/lock") })).header;
    });
    await grow();
    // An old number keeps its meaning, or is refused.
    const old = await call(strict, "kv/range", { key, revision: before });
    const compacted = "etcdserver: mvcc: required revision has been compacted";
    expect(old.message ?? old.kvs?.length).toBe(release === "da7fc5aa" ? compacted : 1);
  },
);
