/** Upgrades a platform of the last release one node at a time, while its SDK moves zones. */
import type { Meridian } from "@meridian/client";
import { expect, test } from "vitest";

import { readStore, writeStore } from "../../compatibility/version-4/etcd.ts";
import { RecipeClient } from "../regions/recipe-client.ts";
import { until } from "../support/condition.ts";
import { hasEarlierRelease, lastRelease } from "../support/earlier-release.ts";
import { meridianOk } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";
import { plain, sdk } from "./callers.ts";
import { deadlineMs, GroupedPlatform, type Plan, zoneOf } from "./grouped-platform.ts";
import { ZoneLoad } from "./zone-load.ts";

const strict = { consistency: "strict" } as const;
const plan: Plan = {
  release: lastRelease,
  processPer: "node",
  groups: { global: ["a"], europe: ["b", "a", "c"] },
  regions: ["a", "b"],
  zones: [
    zoneOf("europe"),
    ...["/grouped", "/roaming"].map((prefix) => ({ prefix, consistency: "regional", home: "a" })),
    { prefix: "/taken", consistency: "regional", home: "b", acks: 1 },
  ],
  doors: { "europe-primary": { etcd: "/europe/one" }, "europe-secondary": { etcd: "/europe/two" } },
};
const order = ["a", "b", "europe-witness", "europe-secondary", "europe-primary", "global-primary"];

test("groups, moved zones, locks and etcd stores outlast the upgrade", async (context) => {
  context.skip(!hasEarlierRelease(), "needs the last release in the repository's history");
  await using scratch = new Scratch("group-upgrade");
  await using platform = await GroupedPlatform.start(scratch, plan);
  const finalize = () => meridianOk(["fleet", "finalize", "--endpoints", platform.address("a")]);
  const client = await platform.client("a");
  const lostToken = await takeOver(platform, client);
  const stores = Object.keys(plan.doors ?? {}).map((node, place) => {
    return { address: platform.address(node, "etcd"), lease: `${4_001 + place}` };
  });
  for (const store of stores) await writeStore(store);
  const stored = await Promise.all(stores.map(readStore));

  using grouped = await ZoneLoad.prepare(platform, "a", "/grouped");
  using roaming = await ZoneLoad.prepare(platform, "a", "/roaming");
  const loads = [grouped, roaming];
  for (const load of loads) {
    await load.add("a", [sdk], ["lock", "watch"]);
    await load.add("b", [plain], ["lock"]);
  }
  await move(client, grouped.zone, "europe");
  const tokens = [await nextToken(client, roaming.zone)];
  const roamTo = async (home: string, when: string): Promise<void> => {
    await move(client, roaming.zone, home);
    await Promise.all(loads.map((load) => load.untilAllWrite(when)));
    tokens.push(await nextToken(client, roaming.zone));
  };
  for (const [place, node] of order.entries()) {
    await platform.upgrade(node);
    await untilLed(platform, node);
    await roamTo(place % 2 === 0 ? "b" : "a", `after the upgrade of ${node}`);
  }
  await until("the upgrade is finalized", 30_000, finalize);
  await roamTo("europe", "after the upgrade");

  await Promise.all(loads.map((load) => load.finish()));
  expect(tokens).toEqual([...new Set(tokens)].toSorted((left, right) => left - right));
  expect(await Promise.all(stores.map(readStore))).toMatchObject(stored);
  expect((await client.get("/taken/kept", strict)).text).toBe("acknowledged");
  expect(await nextToken(client, "/taken")).toBeGreaterThan(lostToken);
});

/** Has region a take `/taken` over from b. Returns the fencing token of a lock that ends so. */
async function takeOver(platform: GroupedPlatform, client: Meridian): Promise<number> {
  using recipes = new RecipeClient(platform.address("b"));
  await client.create("/taken/kept", "acknowledged");
  const session = await until("a plain session", 30_000, () => recipes.open("/taken"));
  const { fencingToken } = await recipes.call("Lock", { path: "/taken/fence", session });
  await platform.kill("b");
  const line = `zone move /taken --lost --yes --endpoints ${platform.address("a")}`;
  await until("the takeover", 30_000, () => meridianOk(line.split(" ")));
  platform.launch("b");
  await untilLed(platform, "b");
  return fencingToken;
}

/** Moves a zone. A home that has just restarted may be too far behind for the first attempt. */
async function move({ zones }: Meridian, zone: string, home: string): Promise<void> {
  await until(`${zone} moves to ${home}`, 30_000, async () => {
    return (await zones.show(zone))?.home === home || zones.move(zone, home, { deadlineMs });
  });
}

async function untilLed(platform: GroupedPlatform, node: string): Promise<void> {
  await until(`${node} has a leader`, 60_000, async () => {
    return (await platform.status(node)).leader || undefined;
  });
}

async function nextToken(client: Meridian, zone: string): Promise<number> {
  const held = await client.lock(`${zone}/fence`).acquire({ deadlineMs });
  await held.release();
  return held.fencingToken;
}
