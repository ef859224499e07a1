import { desiredStores } from "@meridian/server/config";
import { expect, test } from "vitest";

import { impossibleStores, nodeConfig, parseFleet, warningsOf } from "../src/deployment/fleet.ts";
import { rendered, type Rendering } from "../src/deployment/rendering.ts";
import { weaknesses } from "../src/deployment/survival.ts";
import { fleetTemplate } from "../src/deployment/template.ts";

const site = (region: string) => ({ region, voters: 1 });
const ports = "23790-23799";
const certificates = "/etc/meridian/stores";

/** A fleet with further settings of the store `app`, and of the whole file. */
function fleetOf(app: object, more: object = {}) {
  const document = {
    platform: "shop",
    address: "{node}.invalid:7400",
    certificates: "off",
    doors: { ports },
    global: { primary: site("eu"), secondary: site("us"), tertiary: site("ap") },
    regions: { eu: { voters: 3 } },
    stores: {
      other: { protocol: "etcd", port: 23_790 },
      app: { protocol: "etcd", port: 23_791, ...app },
    },
    ...more,
  };
  return parseFleet("fleet.yaml", JSON.stringify(document, undefined, 1));
}

test.each<[string, object, object?]>([
  ["no node allows port 2181", { port: 2_181 }],
  ["taken by store other", { port: 23_790 }],
  ["set `doors.ports`", {}, { doors: undefined }],
  ["choose from global, eu", { home: "Global" }],
  ["us is no regional cluster", { home: "us" }],
  ["the root of store other", { root: "/stores/other/a" }],
  ["must not overlap /meridian", { root: "/meridian/a" }],
  ["contains the zone /regions/eu", { root: "/regions" }],
  ["eventual zone", { root: "/shared/a" }],
  ["`allow` needs TLS", { allow: ["web"] }],
  ["cannot allow only some", { allow: ["web"], clientCerts: "none" }],
  ["both --plain-text and --own-tls", { plainText: true, ownTls: true }],
  ["`ownTls` needs `doors.certificates`", { ownTls: true }],
  ["`sasl` needs `doors.certificates`", { protocol: "zookeeper", sasl: true }],
  ["only a ZooKeeper store", { superUser: "ann" }],
  ["only an etcd store has automatic", { protocol: "zookeeper", autoCompactionRetention: "1h" }],
  ["from 100 ms", { watchProgress: 5 }],
  ["local strict reads require", { home: "eu", strictReads: "local" }],
  ["listens on 0.0.0.0:23791", {}, { metrics: "0.0.0.0:23791" }],
  [
    "etcd door of eu-1",
    {},
    { doors: { ports, etcd: { listen: "0.0.0.0:2379", root: "/stores" } } },
  ],
  [
    "only the voters of global",
    {},
    { stores: undefined, sets: { eu: { stores: { app: { protocol: "etcd", port: 23_791 } } } } },
  ],
])("nodes start without an impossible store, and the check says: %s", (cause, app, more) => {
  const { problems = [] } = impossibleStores(fleetOf(app, more)) ?? {};
  const problem = problems.find(({ path }) => path.endsWith("stores.app"));
  expect(problem?.message).toContain(cause);
  expect(problem?.line).toBeGreaterThan(1);
});

test.each([
  [{ quota: "4.1GB", home: "eu" }, { quotaBytes: 4_100_000_000 }],
  [{ quota: "1.2GiB", root: "/regions/eu" }, { quotaBytes: 1_288_490_189 }],
  [
    { quota: "none", strictReads: "local" },
    { quotaBytes: undefined, strictReads: "local" },
  ],
  [{ autoCompactionRetention: 8 }, { autoCompaction: { retentionMs: 28_800_000 } }],
  [{ autoCompactionRetention: 0 }, { autoCompaction: {} }],
  [
    { autoCompactionMode: "revision", autoCompactionRetention: 8 },
    { autoCompaction: { retentionRevisions: 8 } },
  ],
  [{ allow: ["web, api", "job"], ownTls: true }, { allow: ["web", "api", "job"] }],
  [
    { clientCerts: "none", watchProgress: "5s" },
    { noClientCerts: true, progressMs: 5_000 },
  ],
  [
    { maxShare: "25%", maxConnections: "10,000", maxWatches: "none" },
    { percentMax: 25, connectionsMax: 10_000, watchesMax: undefined },
  ],
])("%j means what the flags mean", (app, meant) => {
  const fleet = fleetOf(app, { doors: { ports, certificates } });
  expect(impossibleStores(fleet)).toBeUndefined();
  expect(desiredStores(nodeConfig(fleet, "eu-1").stores)[1]).toMatchObject(meant);
});

test.each([
  [{}, { doors: { ports: [23_790, 23_799] } }, "a range of ports"],
  [{ maxShare: 0.25 }, {}, "a whole percentage from 1% to 100%"],
  [{ maxWatches: 0 }, {}, "a whole number from 1"],
  [{ autoCompactionRetention: "soon" }, {}, "a time of at least 1s"],
  [{ autoCompactionMode: "revision", autoCompactionRetention: "1h" }, {}, "a number of revisions"],
  [{ quota: true }, {}, "4096 (bytes)"],
  [{ watchProgress: [5] }, {}, "1500 (milliseconds)"],
  [{}, { zones: [{ prefix: "/a", consistency: "eventual", acks: true }] }, "async, all or"],
])("a value of the wrong type is refused with the right form: %#", (app, more, form) => {
  expect(() => fleetOf(app, more)).toThrow(`expected ${form}`);
});

test("an `allow` of commas alone does not admit every certificate", () => {
  expect(() => fleetOf({ allow: [" , ,"] })).toThrow("is empty");
});

test("ranges that overlap on one host clash, however they are spelled", () => {
  const nodes = { "eu-2": { address: "eu-1.invalid:7401", doors: { ports: "23795 – 23900" } } };
  expect(weaknesses(fleetOf({}, { nodes })).join()).toContain("both use eu-1.invalid:23795-23799");
});

test.each([
  [["eu"], "regional"],
  [["eu", "us", "ap"], "regional"],
  [["eu", "us", "ap"], "small"],
] as const)("a new fleet file has room for a store: %j, %s", (regions, layout) => {
  const stores = "stores: { a: { protocol: etcd, port: 23790 } }";
  const text = fleetTemplate("shop", regions, layout) + stores;
  expect(impossibleStores(parseFleet("fleet.yaml", text))).toBeUndefined();
  expect(warningsOf(parseFleet("fleet.yaml", text)).join()).not.toContain("no door");
});

const regions = (apac: object) => ({ eu: { voters: 1 }, apac: { voters: 1, ...apac } });

test.each<[string, object, object]>([
  [
    "regions.apac: apac has no door for stores",
    {},
    { regions: regions({ doors: {} }), doors: undefined, sets: { eu: { doors: { ports } } } },
  ],
  [
    "stores.app: apac has no door for store app",
    { home: "apac" },
    { regions: regions({ doors: { ports: "23900-23909" } }) },
  ],
  ["groups.asia: asia has no door for stores", {}, { groups: { asia: { primary: site("ap") } } }],
])("the check names a home without a door: %s", (warning, app, more) => {
  const warnings = warningsOf(fleetOf(app, more)).filter((it) => it.includes("no door"));
  expect(warnings).toEqual([expect.stringContaining(warning)]);
});

function textOf(kind: Rendering, doors: object): string {
  const fleet = fleetOf({ protocol: "zookeeper", ownTls: true, sasl: true }, { doors });
  return rendered(fleet, kind, "meridian")
    .map(({ text }) => text)
    .join("");
}

test("deployments expose the ports of later stores too, and mount the stores' files", () => {
  const doors = { ports, certificates };
  expect(textOf("compose", doors).match(/127.0.0.1::23799/g)).toHaveLength(1);
  expect(textOf("compose", doors)).toContain(`./stores:${certificates}:ro`);
  for (const kind of ["kubernetes", "helm"] as const) {
    const text = textOf(kind, doors);
    expect(text).toMatch(/name: store-23799\s+port: 23799.*containerPort: 23799/s);
    expect(text).toContain("Secret meridian-stores with app.ca.pem app.pem app.key app.sasl\n");
    expect(text).toContain(`mountPath: ${certificates}`);
  }
});

test("deployments allow low ports, bound a wide range, and refuse an unreachable host", () => {
  expect(textOf("systemd", { ports: "900-909" })).toContain("CAP_NET_BIND_SERVICE");
  expect(textOf("helm", { ports: "900-909" })).toContain("ip_unprivileged_port_start");
  expect(textOf("compose", { ports: "20000-29999" }).match(/::2\d{4}/g)).toHaveLength(502);
  expect(textOf("helm", { ports: "7400-7409" })).not.toContain("store-7400");
  expect(() => textOf("compose", { ports, host: "::1" })).toThrow(/doors.host: .*unreachable/);
});
