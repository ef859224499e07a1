import type { ConfigError } from "@meridian/input";
import { createAuthority, issueCertificate } from "@meridian/security";
import { expect, test } from "vitest";

import { checkFleet, type PresentedCertificate } from "../src/deployment/fleet-check.ts";
import { parseFleet, startingConfig } from "../src/deployment/fleet.ts";

const fleetWith = (...lines: string[]): string => `platform: shop
address: "{node}.example.net:7400"
certificates: /nowhere/certificates
global: { primary: { region: eu }, secondary: { region: us }, witnesses: [apac] }
regions: { eu: { edges: 1 }, us: {} }
${lines.join("\n")}
`;

function refused(text: string, presented?: PresentedCertificate): Promise<readonly string[]> {
  return checkFleet("fleet.yaml", text, presented).then(
    () => [],
    (error: unknown) => (error as ConfigError).problems.map((it) => `${it.line} ${it.path}`),
  );
}

async function presenting(name: string): Promise<PresentedCertificate> {
  const validity = { from: new Date(), days: 1 };
  const identity = { platform: "shop", region: "eu", role: "node", name } as const;
  const authority = await createAuthority("shop", validity);
  const { certificate } = await issueCertificate(authority, { identity, hosts: [] }, validity);
  return () => Promise.resolve(Buffer.from(certificate));
}

const bareDoors = 'doors: { etcd: { listen: "0.0.0.0:2379" }, zookeeper: { listen: "0.0.0.0:1" } }';

test("one check names what nodes, stores and the backup lack, each once", async () => {
  const text = fleetWith(
    bareDoors,
    'backup: { to: "/var/lib/meridian/eu-1/{region}", key: /keys/backup }',
    "stores: { app: { protocol: etcd, port: 23790, allow: [web] } }",
  );
  expect((await refused(text, await presenting("No Name"))).toSorted()).toEqual([
    "1 tls",
    "6 doors.etcd.root",
    "6 doors.zookeeper.root",
    "7 backup.to",
    "8 stores.app",
  ]);
});

test("the root that the refusal names keeps each region's data where it is", async () => {
  const text = fleetWith(bareDoors);
  const start = (from: string) => startingConfig(parseFleet("fleet.yaml", from), "us-1");
  expect(() => start(text)).toThrow(/^fleet\.yaml:6:\d+: doors.*"\/regions\/\{region\}\/etcd"/);
  const chosen = fleetWith('doors: { etcd: { listen: "a:1", root: "/regions/{region}/etcd" } }');
  expect(await refused(chosen)).toEqual([]);
  expect(start(chosen).doors.etcd?.root).toBe("/regions/us/etcd");
});

test("certificates need a choice only if they have no identity", async () => {
  expect(await refused(fleetWith(), await presenting("eu-1"))).toEqual([]);
  const chosen = fleetWith("tls: { allowAll: true }");
  expect(await refused(chosen, await presenting("No Name"))).toEqual([]);
});

test("a placeholder is refused for an edge, which never has data that excuses it", async () => {
  const traces = 'traces: { endpoint: "http://collector/${TENANT}" }';
  expect(await refused(fleetWith(`sets: { eu: { ${traces} } }`))).toEqual([]);
  expect(await refused(fleetWith(traces))).toEqual(["6 traces.endpoint"]);
});

const nodeRule = '{ dns: "{name}.svc", identity: "meridian://shop/eu/node/{name}" }';
const mapping = (identity: string): string =>
  `tls: { identities: [${nodeRule}, { commonName: web, identity: "${identity}" }] }`;
const limit = (caller: string): string => `limits: { callers: { "${caller}": { streamsMax: 1 } } }`;

test.for([
  ['tokens: { secrets: /a, admins: ["group:ops-*"] }', "* is no wildcard"],
  ['tokens: { secrets: /a, admins: ["user:ann, user:bob"] }', "names several identities"],
  [
    'tokens: { issuers: [{ issuer: i, jwks: /k, audience: m, prefix: x }], admins: ["user:an"] }',
    "write user:x:an",
  ],
  [limit("meridian://shop/any/client/*"), "* is no wildcard"],
  [limit("meridian://shp/any/client/web"), "this platform is shop"],
  [limit("meridian://shop/asia/client/web"), "there is no region asia"],
  [limit("ip:10.0.0.0/8"), "a network is not matched"],
  [mapping("meridian://shp/any/client/web"), "nodes of shop refuse the callers of shp"],
  [mapping("meridian://shop/asia/client/web"), "there is no region asia"],
  ['addressFrom: { apax: "{node}.internal:7400" }', "did you mean apac?"],
] as const)("%s matches nothing, and is refused", async ([line, cause]) => {
  await expect(checkFleet("fleet.yaml", fleetWith(line))).rejects.toThrow(cause);
  expect(await refused(fleetWith(line))).toEqual([expect.stringMatching(/^6 /)]);
  expect(() => startingConfig(parseFleet("fleet.yaml", fleetWith(line)), "eu-1")).toThrow(cause);
});

test("names that can match pass, also a region that has only callers", async () => {
  const office = 'addressFrom: { office: "{node}.internal:7400", "{region}": "{node}:7400" }';
  const web = "meridian://shop/apac/client/web";
  expect(await refused(fleetWith(office, limit(web), mapping(web)))).toEqual([]);
});

test("a node in plain text does not trade its private address for every interface", () => {
  const fallbackOf = (settings: string) =>
    startingConfig(parseFleet("f", fleetWith(`nodes: { eu-1: { ${settings} } }`)), "eu-1")
      .listenFallback;
  expect(fallbackOf('address: "10.0.0.1:7400", certificates: off')).toBeUndefined();
  expect(fallbackOf('address: "[fd00::1]:7400", tls: off')).toBeUndefined();
  expect(fallbackOf('address: "10.0.0.1:7400"')).toBe("0.0.0.0:7400");
  expect(fallbackOf('address: "203.0.113.7:7400", certificates: off')).toBe("0.0.0.0:7400");
});

test("with TLS, a store needs a choice of clients that can exist", async () => {
  const faultsOf = (choice: string) => {
    const store = `stores: { app: { protocol: etcd, port: 23790, ${choice} } }`;
    return refused(fleetWith("doors: { ports: 23790-23799 }", store));
  };
  for (const wrong of ["", 'allow: ["team-*"]', 'allow: ["meridian://other/eu/client/web"]'])
    expect(await faultsOf(wrong), `with ${wrong}`).toEqual(["7 stores.app"]);
  for (const choice of [
    "allowAll: true",
    "plainText: true",
    'allow: ["meridian://shop/eu/client/web"]',
  ])
    expect(await faultsOf(choice), `with ${choice}`).toEqual([]);
});

test("a name that matches nothing is refused for members too, whatever their data", async () => {
  const text = fleetWith(`sets: { eu: { ${limit("user:*")} } }`);
  expect(await refused(text)).toEqual(["6 sets.eu.limits.callers.user:*"]);
});

test("a zone with a wildcard, a stray template or an unknown priority is refused", async () => {
  const text = fleetWith(
    "zones:",
    "  - { prefix: /, consistency: strict }",
    '  - { prefix: "/patients/*", consistency: regional, home: eu, residency: [eu] }',
    '  - { prefix: "/teams/{region}", consistency: regional, home: eu }',
    "  - { prefix: /votes, consistency: eventual, conflict: region-priority, priority: [ue] }",
  );
  expect(await refused(text)).toEqual([
    "8 zones[1].prefix",
    "9 zones[2].prefix",
    "10 zones[3].priority",
  ]);
});

test.for([
  ["/regions/mars/etcd", "there is no region mars"],
  ["/regions/*/etcd", "* is no wildcard"],
  ["/meridian/etcd", "the platform's own tables"],
] as const)("a door at %s could serve nothing, and is refused", async ([root, cause]) => {
  const text = fleetWith(`doors: { etcd: { listen: "0.0.0.0:2379", root: "${root}" } }`);
  await expect(checkFleet("fleet.yaml", text)).rejects.toThrow(cause);
  expect(await refused(text)).toEqual(["6 doors.etcd.root"]);
  expect(() => startingConfig(parseFleet("fleet.yaml", text), "eu-1")).toThrow(cause);
});

test.for(['allowAll: true, root: "/a/{region}"', 'allow: ["{node}"]'])(
  "a store is the same at every node, so it cannot have %s",
  async (settings) => {
    const store = `stores: { app: { protocol: etcd, port: 23790, ${settings} } }`;
    const text = fleetWith("doors: { ports: 23790-23799 }", store);
    await expect(checkFleet("fleet.yaml", text)).rejects.toThrow("would differ from node to node");
  },
);

test("a regional zone needs a home with a regional cluster", async () => {
  const zone = "{ prefix: /r, consistency: regional, home: apac }";
  const text = fleetWith(`zones: [{ prefix: /, consistency: strict }, ${zone}]`);
  await expect(checkFleet("fleet.yaml", text)).rejects.toThrow("apac has no regional cluster");
});
