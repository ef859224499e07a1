import { settingDigests } from "@meridian/server/config";
import { Store, TopologyResponse } from "@meridian/wire";
import { expect, test } from "vitest";

import { compareFleet, type RunningPlatform } from "../src/deployment/comparison.ts";
import { nodeConfig, parseFleet } from "../src/deployment/fleet.ts";

const app = { protocol: "etcd", port: 23_790 };
const zone = { prefix: "/", consistency: "regional", home: "eu" };
const file = {
  platform: "shop",
  address: "a.invalid:7400",
  data: "data/{node}",
  regions: { eu: { voters: 1 } },
  stores: { app },
};
const node = { node: "eu-1", role: "regional-voter", address: file.address };
const topologyOf = (given: object) => TopologyResponse.decode(TopologyResponse.encode(given));
const having = (...stores: readonly object[]) => {
  const usual = { ...app, name: "app", root: "/stores/app", home: "eu", state: "serving" };
  const all = stores.map((store) => Store.decode(Store.encode({ ...usual, ...store })));
  return { stores: () => Promise.resolve(all) };
};

/** What an edited file finds on a platform that runs from `file` on another machine. */
async function found(edit: object, running: Partial<RunningPlatform> = {}): Promise<object> {
  const config = nodeConfig(parseFleet("/srv/fleet.yaml", JSON.stringify(file)), "eu-1");
  const report = { platformName: "shop", settingDigests: settingDigests(config) };
  const all = await compareFleet(parseFleet("fleet.yaml", JSON.stringify({ ...file, ...edit })), {
    ...topologyOf({ nodes: [node] }),
    settingsOf: () => Promise.resolve(report),
    ...having({}),
    ...running,
  });
  return Object.fromEntries(Object.entries(all).filter(([, it]) => (it as unknown[]).length > 0));
}

const saying = (...texts: readonly string[]) =>
  texts.map((it): unknown => expect.stringContaining(it));

test("defaults, the order of names, and removed stores are no differences", async () => {
  const usual = { quota: "none", clientCerts: "required", watchProgress: "10m", sasl: false };
  const stores = { app: { ...app, ...usual, allow: ["b", "a"] } };
  const running = having(
    { allow: ["a", "b"], autoCompaction: { retentionMs: 1_000 } },
    { name: "old", state: "removed" },
  );
  expect(await found({ stores }, running)).toEqual({});
});

test.each([
  [{ port: 23_791, quota: "1kB" }, {}, "store set app --port 23791 --quota 1000`"],
  [{ allow: ["web", "a b"], ownTls: true }, {}, "--allow 'a b,web' --own-tls`"],
  [{ allow: ["a", "b"] }, { allow: ["a,b"] }, "--allow a,b`"],
  [{ allow: ["all"] }, {}, "--allow all`"],
  [{ clientCerts: "none" }, { allow: ["web"] }, "--allow-all --client-certs none`"],
  [{ strictReads: "local", watchProgress: "5s" }, {}, "local --watch-progress 5000ms`"],
  [{}, { quotaBytes: 5, sasl: true, superUser: "a" }, "--quota none --no-sasl --no-super-user`"],
  [{ superDigest: "a:secret" }, { superDigest: "b:secret" }, "--super-digest USER:HASH`"],
  [{ maxShare: "25%", maxWatches: 9 }, { watchesMax: 8 }, "--max-share 25 --max-watches 9`"],
  [{ maxShare: "none" }, { connectionsMax: 5 }, "store set app --max-connections none`"],
  [{ autoCompactionRetention: "90m" }, {}, "app --auto-compaction-retention 90m`"],
  [{ autoCompactionRetention: 0 }, { autoCompaction: { retentionMs: 1_000 } }, "-retention 0`"],
  [
    { autoCompactionMode: "revision", autoCompactionRetention: 9 },
    {},
    "mode revision --auto-compaction-retention 9`",
  ],
  [{ home: "us" }, {}, "meridian store move app --to us"],
  [{ root: "/a" }, {}, "no command changes that"],
  [{}, { state: "removed" }, "its state is removed"],
  [{ quota: "1kB" }, { state: "creating" }, "still being created"],
])("a store with %j in the file and %j in force gets: %s", async (desired, store, remedy) => {
  const all = await found({ stores: { app: { ...app, ...desired } } }, having(store));
  expect(all).toEqual({ unapplied: saying(remedy) });
  expect(JSON.stringify(all)).not.toContain("secret");
});

test("the platform's name and the nodes' own settings are compared", async () => {
  const edit = { reads: "lease", doors: { ports: 5 }, addressFrom: { us: "b.invalid:1" } };
  expect(await found({ ...edit, platform: "staging" })).toEqual({
    differences: [{ node: "eu-1", difference: "platform", file: "staging", running: "shop" }],
    settings: saying("address from us", "other values of reads, doors;"),
  });
  const moved = topologyOf({ nodes: [{ ...node, role: "edge", address: "b.invalid:1" }] });
  expect(await found({}, moved)).toMatchObject({
    differences: [{ difference: "address" }, { difference: "role" }],
  });
});

test("zones and stores that only one side has are named", async () => {
  const zones = [zone, { prefix: "/extra" }, { prefix: "/stores/b" }];
  const running = {
    ...topologyOf({ nodes: [node], zones }),
    ...having({ name: "b", root: "/stores/b" }),
  };
  expect(await found({ zones: [{ ...zone, replicate: "none" }] }, running)).toEqual({
    unapplied: saying("store app: it is not in the platform"),
    undeclared: saying("zone /extra", "store b"),
  });
});

test("a part that does not answer does not pass for equal", async () => {
  const silent = () => Promise.resolve("no answer");
  expect(await found({ zones: [zone] }, { settingsOf: silent, stores: silent })).toEqual({
    uncompared: saying("settings of eu-1", "zones", "stores"),
  });
});
