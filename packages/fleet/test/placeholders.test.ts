import { parseNodeConfig } from "@meridian/server/config";
import { expect, test } from "vitest";

import { nodeConfig, parseFleet, warningsOf } from "../src/deployment/fleet.ts";

const fleetWith = (more: string) =>
  parseFleet(
    "fleet.yaml",
    `platform: shop\naddress: "{node}.example.net:7400"\nregions: { eu: { voters: 1 } }\n${more}\n`,
  );

const nodeWith = (more: string) =>
  parseNodeConfig(
    "/etc/node.yaml",
    `node: eu-1\nregion: eu\nrole: regional-voter\nlisten: 127.0.0.1:7400\n${more}
${more.startsWith("data") ? "" : "data: data"}
cluster: [{ node: eu-1, region: eu, role: regional-voter, address: "127.0.0.1:7400" }]\n`,
  );

/** Settings that accept any text at `X`, by their key. */
const settings = Object.entries({
  "doors.etcd.root": 'doors: { etcd: { listen: "0.0.0.0:2379", root: "/a/X/b" } }',
  "backend.address": 'backend: { address: "etcd://a:2379/X/" }',
  "backend[0].root": 'backend: [{ address: meridian, root: "/X" }]',
  "tokens.admins[0]": 'tokens: { secrets: /a, admins: ["group:X"] }',
  "traces.endpoint": 'traces: { endpoint: "http://collector/X" }',
  "limits.callers.user:X": 'limits: { callers: { "user:X": { streamsMax: 1 } } }',
  "zones[1].prefix":
    "zones: [{ prefix: /, consistency: regional, home: eu }, " +
    '{ prefix: "/X", consistency: eventual }]',
});

const put = (text: string, value: string): string => text.replace("X", () => value);

const misspelt = ["${region}", "{{ region }}", "{{.Region}}", "${{ region }}", "{ region }"];
const foreign = ["{REGION}", "$region", "$(REGION)", "%REGION%", "%{region}", "<region>"];

test.for([...misspelt, ...foreign])("a fleet file refuses %s in any key", (text) => {
  for (const [key, line] of settings) {
    expect(() => fleetWith(put(line, text))).toThrow(
      `${put(key, text)}: ${text} is not a placeholder here: write {region}`,
    );
  }
});

test.for(["{tenant}", "${TENANT}", "{{ tenant }}", "$TENANT"])(
  "%s is a mistake of the node, of which the fleet file warns",
  (text) => {
    for (const [key, line] of settings.slice(0, -1)) {
      const warning = expect.stringContaining(`: ${text} is not substituted`) as string;
      const fleet = fleetWith(put(line, text));
      expect(warningsOf(fleet)).toEqual([warning]);
      expect(warningsOf(fleet)[0]).toMatch(/^fleet\.yaml:4:\d+: /);
      expect(warningsOf(fleet)[0]).toContain(put(key, text));
      expect(nodeConfig(fleet, "eu-1").mistakes).toMatchObject([
        { message: expect.stringContaining(`${text} is not substituted`) as string },
      ]);
    }
  },
);

test.for([
  ["timeouts: { electionMs: '${ELECTION}' }", "${ELECTION}"],
  ["reads: '{{ reads }}'", "{{ reads }}"],
  ["reads: {mode}", "{mode}"],
  ["metrics: { listen: '$HOST:9400' }", "$HOST"],
] as const)("the refusal of %s names the placeholder", ([line, text]) => {
  const advice = `${text} is not substituted: write the value itself`;
  expect(() => nodeWith(line)).toThrow(advice);
  expect(() => fleetWith(line)).toThrow(advice);
});

test("real placeholders, and names that only resemble one, get no warning", () => {
  const fleet = fleetWith(`doors: { etcd: { listen: "0.0.0.0:2379", root: "/{region}/a$b/{}/{1}" } }
tokens:
  issuers:
    - { issuer: "https://a/%C3%A9", jwks: /a, audience: "{afa85f64-5717-4562-b3fc-2c963f66afa6}" }
  admins: ["user:HOST$"]
tls: { identities: [{ commonName: "{job}", identity: "meridian://shop/any/client/{job}" }] }
zones:
  - { prefix: /, consistency: regional, home: eu }
  - { prefix: "/regions/{region}", consistency: regional, home: "{region}" }`);
  expect(warningsOf(fleet)).toEqual([]);
  expect(nodeConfig(fleet, "eu-1").mistakes).toBeUndefined();
});

test("a backend with a path after each server is answered with the right address", () => {
  const line = 'backend: { address: "zookeeper://a:2181/app,b:2181/app" }';
  const meant = /backend\.address: .*did you mean zookeeper:\/\/a:2181,b:2181\/app\?/;
  expect(() => nodeWith(line)).toThrow(meant);
  expect(() => fleetWith(line)).toThrow(meant);
});
