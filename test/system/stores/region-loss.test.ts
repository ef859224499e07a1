/** Compares what the tools foretell and report with what the clients of stores get. */
import type { Coverage, FleetHealth } from "@meridian/admin";
import { connect } from "@meridian/client";
import type { RegionLoss, ZoneLossJson } from "@meridian/fleet/loss";
import type { IStoresResponse } from "@meridian/wire";
import { afterAll, beforeAll, expect, test } from "vitest";

import { patienceMs, settlesWithin, until } from "../support/condition.ts";
import { Gateway } from "./gateway.ts";
import { StorePlatform } from "./store-platform.ts";

const site = (region: string) => ({ region, voters: 1 });
/** Each store has the name of its home. */
const members = {
  c: ["c-1"],
  global: ["a-global-1", "b-global-1", "c-global-1"],
  wide: ["b-wide-1", "c-wide-1", "a-wide-witness-1"],
};
const homes = Object.keys(members) as (keyof typeof members)[];
const nodesIn = (region: string) =>
  ["a-1", ...Object.values(members).flat()].filter((node) => node.startsWith(region));
const doors = new Map<string, (node: string) => string>();
let platform: StorePlatform;

beforeAll(async () => {
  platform = await StorePlatform.start({
    global: { primary: site("a"), secondary: site("b"), tertiary: site("c") },
    groups: { wide: { primary: site("b"), secondary: site("c"), witnesses: ["a"] } },
    regions: { a: { voters: 1 }, c: { voters: 1 } },
    processes: { a: nodesIn("a"), b: nodesIn("b"), c: nodesIn("c") },
    hasMetrics: true,
  });
  for (const home of homes) doors.set(home, await platform.create(home, "etcd", "--home", home));
  await platform.must("zone", "put", "/meridian-checks/{region}", "--home", "{region}");
});
afterAll(() => platform[Symbol.asyncDispose]());

test.each(["a", "b", "c"])("without region %s, the tools say what clients get", async (lost) => {
  const working = homes.filter((home) => home !== lost);
  const { zones } = await foretold(lost);
  const planOf = (home: string) => zones.find(({ prefix }) => prefix === `/stores/${home}`)!;
  expect(homes.filter((home) => Number.isFinite(planOf(home).downtimeMs))).toEqual(working);
  const near = lost === "a" ? "c" : "a";
  const doorOf = (home: string) => new Gateway(doors.get(home)!(`${near}-1`));
  for (const home of homes)
    await until("a write", 20_000, () => doorOf(home).put(`${lost}/1`, "x"));

  await platform.stop(lost);
  await using client = await connect({
    endpoints: platform.endpoints,
    region: near,
    connectDeadlineMs: patienceMs(20_000),
  });
  const writesTo = (home: string) => [
    client.set(`/stores/${home}`, "", { deadlineMs: patienceMs(3_000) }),
    doorOf(home).put("after", lost),
  ];
  for (const home of working) {
    await until(`${home} accepts writes`, 20_000, () => Promise.all(writesTo(home)));
    expect([planOf(home).loss, (await doorOf(home).list(`${lost}/`)).length]).toEqual(["none", 1]);
  }
  const stopped = homes.filter((home) => home === lost);
  const accepted = new Promise((resolve) => {
    for (const write of stopped.flatMap(writesTo)) write.then(resolve, () => {});
  });
  await expectReports(lost, working);
  expect(await settlesWithin(accepted, 0)).toBe(false);

  for (const home of stopped) {
    const { remedy } = planOf(home);
    expect((await platform.command("status")).stderr).toContain(remedy);
    await until("the repair", 30_000, () => platform.must(...remedy.split(" ").slice(1)));
    await until(`${home} accepts writes again`, 20_000, () => Promise.all(writesTo(home)));
  }
  platform.run(lost);
});

async function json<T>(...args: readonly string[]): Promise<T> {
  const { stdout, stderr } = await platform.command(...args, "-o", "json");
  if (stdout === "") throw new Error(stderr);
  return JSON.parse(stdout) as T;
}

/** Waits until the platform is ready to lose a region, and returns the plan for that. */
async function foretold(lost: string): Promise<RegionLoss> {
  type Status = { health: FleetHealth; clusters: Record<string, { leaderRegion: string }> };
  const ready = await until("both groups are ready", 40_000, async () => {
    const { health, clusters } = await json<Status>("status");
    const all = Object.entries({ global: health.failover!, ...health.groupFailovers });
    const told = all.map(([name, it]) => ({ ...it, region: clusters[name]?.leaderRegion }));
    return [health, ...told].every(({ verdict }) => verdict === "good") ? told : undefined;
  });
  for (const { region, stops = [] } of ready) expect(stops).toEqual(region === "b" ? [] : [region]);
  return await until("a plan that assumes nothing about nodes and doors", 20_000, async () => {
    type Plan = { losses: { zones: ZoneLossJson[] }[] } & Record<
      "problems" | "unknown" | "assumptions",
      string[]
    >;
    const { losses, problems, unknown, assumptions } = await json<Plan>("plan", "lose", lost);
    expect([
      ...problems,
      ...unknown,
      ...assumptions.filter((it) => /door|as lost/.test(it)),
    ]).toEqual([]);
    return losses[0];
  });
}

/** A busy machine may keep a tool from seeing a home that works, but none may praise a lost one. */
async function expectReports(lost: string, working: readonly string[]): Promise<void> {
  const violations: object[] = [];
  let checkSeconds = 0;
  const tools: Record<string, () => Promise<readonly string[]>> = {
    async status() {
      const { zones = [] } = (await json<{ health: FleetHealth }>("status")).health;
      const good = zones.filter((it) => it.prefix.startsWith("/stores/") && it.verdict === "good");
      return good.map(({ owner }) => owner);
    },
    async "store ls"() {
      const { stores } = await json<IStoresResponse>("store", "ls");
      return stores.flatMap(({ home, faults }) => (faults[0]?.startsWith(`${home}:`) ? [] : home));
    },
    async check() {
      const time = `${(checkSeconds += 2)}s`;
      const told = await json<Coverage & { violations: object[] }>("check", "--for", time);
      violations.push(...told.violations);
      return told.clusters.flatMap(({ cluster, state }) => (state === "checked" ? cluster : []));
    },
    async metrics() {
      const led = homes.map(async (home) => {
        const pages = (await Promise.all(members[home].map(scrape))).join("");
        // A group that has lost a site has a leader, and raises MeridianFailoverNotReady.
        const line = home === "c" ? "raft_has_leader 1" : "failover_ready 0";
        return pages.includes(`\nmeridian_${line}\n`) ? [home] : [];
      });
      return (await Promise.all(led)).flat();
    },
  };
  const agreed = Object.entries(tools).map(async ([name, ask]) => {
    const said = await until(`${name} reports ${working.join()} as working`, 20_000, async () => {
      const well = (await ask()).filter((it) => it === lost || it in members);
      return well.includes(lost) || working.every((it) => well.includes(it)) ? well : undefined;
    });
    expect({ [name]: said.toSorted() }).toEqual({ [name]: working });
  });
  await Promise.all(agreed);
  expect(violations).toEqual([]);
}

/** A node's metrics, or "" if it is down. */
function scrape(node: string): Promise<string> {
  const url = `http://${platform.hostOf(node)}:${platform.sparePort}/metrics`;
  return fetch(url).then(
    (response) => response.text(),
    () => "",
  );
}
