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
