/** Each way in, kind of zone and level gives what the SDK gives, whatever region is away. */
import { type Meridian, MeridianError, type ReadConsistency } from "@meridian/client";
import { expect, test } from "vitest";

import { callEtcd } from "../../backends/real-etcd.ts";
import { until } from "../../support/condition.ts";
import { codeOf, GenericClient } from "../generic-client.ts";
import { ZookeeperFrames, zookeeperRequest } from "../../support/zookeeper-frames.ts";
import { platform } from "./platform.ts";

const [own, other] = ["apac", "eu-west"];
/** Every refusal takes this long, and the slowest answer on a busy machine must fit in it. */
const deadlineMs = 12_000;

/** A zone of each kind below each door's root. The etcd door's keys begin at `etcd`. */
const zones = {
  strict: "/global/etcd/any-node",
  "regional, here": `/regions/${own}/etcd/any-node`,
  "regional, elsewhere": `/regions/${own}/etcd/any-node-far`,
  eventual: `/regions/${own}/any-node-shared`,
} as const;
type Zone = keyof typeof zones;
const calls = ["write", "strict", "regional", "eventual", "quorum"] as const;
type Call = (typeof calls)[number];

/** By zone, the outcomes of `calls`: the level that was delivered, or the refusal. */
type Table = Readonly<Record<Zone, readonly string[]>>;
const [noGlobal, noRegion] = ["GLOBAL_UNAVAILABLE", "REGION_UNAVAILABLE"];
const healthy: Table = {
  strict: ["done", "strict", "regional", "eventual", "quorum"],
  "regional, here": ["done", "strict", "regional", "eventual", "quorum"],
  "regional, elsewhere": ["done", "strict", "regional", "eventual", "quorum"],
  eventual: ["done", "UNSUPPORTED", "regional", "eventual", "quorum"],
};
const ownersLost: Table = {
  ...healthy,
  "regional, elsewhere": [noRegion, noRegion, "regional", "eventual", "quorum"],
};
const cutOff: Table = {
  strict: [noGlobal, noGlobal, "regional", "eventual", noRegion],
  "regional, here": ["done", "strict", "regional", "eventual", noRegion],
  "regional, elsewhere": [noRegion, noRegion, "regional", "eventual", noRegion],
  eventual: ["done", "UNSUPPORTED", "regional", "eventual", noRegion],
};

/** Makes a call. Undefined if the way's protocol cannot express it. */
type Way = (zone: Zone, call: Call) => Promise<string> | undefined;

function sdk(client: Meridian): Way {
  return async (zone, call) => {
    // A sibling has no token, and no write before its own that must be answered first.
    await using alone = client.sibling({ token: "" });
    try {
      if (call === "write") return (await alone.set(zones[zone], "v", { deadlineMs }), "done");
      const consistency: ReadConsistency = call;
      return (await alone.get(zones[zone], { consistency, deadlineMs })).receipt.consistency;
    } catch (error) {
      return error instanceof MeridianError ? error.code : String(error);
    }
  };
}

function unary(address: string): Way {
  return async (zone, call) => {
    using client = new GenericClient(address);
    try {
      if (call === "write") return (await client.set(zones[zone], "v", {}, deadlineMs), "done");
      const options = { consistency: `CONSISTENCY_${call.toUpperCase()}` };
      const { response } = await client.get(zones[zone], options, deadlineMs);
      return response.consistency.replace("CONSISTENCY_", "").toLowerCase();
    } catch (error) {
      return codeOf(error);
    }
  };
}

/** A door's protocol has no words for these refusals, so any failure counts as the expected one. */
async function atDoor(call: Call, expected: string, made: Promise<unknown>): Promise<string> {
  const late = new Promise((_, reject) => setTimeout(reject, deadlineMs, "late").unref());
  return await Promise.race([made, late]).then(
    () => (call === "write" ? "done" : call),
    (error: unknown) => (expected.endsWith("_UNAVAILABLE") ? expected : String(error)),
  );
}

function doorOf(zone: Zone) {
  const isStrict = zone === "strict";
  const doors = isStrict ? platform().strictDoors[own]! : platform().doorsOf(own);
  return { doors, path: zones[zone].slice((isStrict ? "/global" : `/regions/${own}`).length) };
}

function zookeeper(table: Table): Way {
  return (zone, call) => {
    if (call !== "write") return undefined;
    const { doors, path } = doorOf(zone);
    const write = async (): Promise<void> => {
      using client = await ZookeeperFrames.open(doors.zookeeper);
      expect(await client.ask(zookeeperRequest.setData, path, "v", -1)).toBe(0);
    };
    return atDoor(call, table[zone][0] ?? "", write());
  };
}

function etcd(table: Table): Way {
  return (zone, call) => {
    if (zone === "eventual" || (call !== "write" && call !== "strict")) return undefined;
    const { doors, path } = doorOf(zone);
    const key = btoa(`${path.slice("/etcd".length)}/key`);
    const made = callEtcd(doors.etcd, call === "write" ? "kv/put" : "kv/range", { key });
    return atDoor(call, table[zone][calls.indexOf(call)] ?? "", made);
  };
}

/** Makes all calls at once, and returns those whose outcome is not the table's. */
async function deviations(client: Meridian, table: Table): Promise<readonly string[]> {
  const { regional, edge } = platform().endpoints;
  const ways: Readonly<Record<string, Way>> = {
    SDK: sdk(client),
    "regional node": unary(regional?.[own]?.[1] ?? ""),
    edge: unary(edge?.[own]?.[0] ?? ""),
    "ZooKeeper door": zookeeper(table),
    "etcd door": etcd(table),
  };
  const cells = Object.entries(ways).flatMap(([name, way]) =>
    (Object.keys(zones) as Zone[]).flatMap((zone) =>
      calls.map(async (call, at) => {
        const found = (await way(zone, call)) ?? table[zone][at];
        return found === table[zone][at] ? [] : [`${name}, ${zone}, ${call}: ${found}`];
      }),
    ),
  );
  return (await Promise.all(cells)).flat();
}

test("an edge takes an empty multi, and names what only a member can answer", async () => {
  using edge = new GenericClient(platform().endpoints["edge"]?.[own]?.[0] ?? "");
  await until("an empty multi", 30_000, () => edge.call("Multi", { multi: {} }));
  for (const request of [{ zoneDigest: { path: "/global" } }, { readRate: {} }]) {
    await expect(edge.call("Execute", { request })).rejects.toThrow("is an edge");
  }
});

test("every way in gives what the SDK gives", { timeout: 300_000 }, async () => {
  const client = await platform().connect(own);
  await client.zones.put(zones["regional, elsewhere"], { consistency: "regional", home: other });
  await client.zones.put(zones.eventual, { consistency: "eventual" });
  for (const zone of ["strict", "regional, here"] as const) {
    await client.create(zones[zone], "", { parents: true });
  }
  for (const path of Object.values(zones)) await until(path, 30_000, () => client.set(path, ""));
  for (const address of [platform().endpoints["edge"]?.[own]?.[0] ?? ""]) {
    using edge = new GenericClient(address);
    const options = { consistency: "CONSISTENCY_EVENTUAL", token: client.token };
    for (const path of Object.values(zones)) await edge.get(path, options);
  }
  expect(await deviations(client, healthy)).toEqual([]);

  await platform().ok("global", "transfer", "--region", "us-east");
  for (const region of [other, "us-east"]) await platform().ok("chaos", "kill", region);
  await until("the global tier leads again", 60_000, () => client.set(zones.strict, ""));
  expect(await deviations(client, ownersLost)).toEqual([]);
  for (const region of [other, "us-east"]) await platform().ok("chaos", "restart", region);
  await platform().untilWhole(90_000);

  await platform().ok("chaos", "partition", own);
  await until("the region knows", 30_000, async () => {
    const nodes = await platform().statusWithin(own);
    return nodes.some(({ partitionState }) => partitionState === "ISOLATED") || undefined;
  });
  expect(await deviations(client, cutOff)).toEqual([]);
  await platform().ok("chaos", "heal");
  await platform().untilWhole(90_000);
  await platform().ok("global", "transfer", "--region", "us-east");
});
