import { nodeConfigSchema } from "@meridian/server/config";
import { expect, test } from "vitest";
import type { z } from "zod";

import { passedKeys } from "../src/deployment/fleet-schema.ts";
import { type Fleet, hostsOf, nodeConfig, parseFleet } from "../src/deployment/fleet.ts";
import { weaknesses } from "../src/deployment/survival.ts";

/** A fleet with every role, plus these lines starting at line 7. */
function fleetWith(...lines: readonly string[]): Fleet {
  const head = `platform: shop
address: "{node}.example.net:7400"
global: { primary: { region: a, voters: 1 }, secondary: { region: b, voters: 1 }, witnesses: [c] }
regions:
  b: { voters: 1, log: { level: warn } }
  a: { voters: 2, observers: 1, edges: 1 }`;
  return parseFleet("/srv/fleet.yaml", [head, ...lines].join("\n"));
}

test("a fleet file passes on every key of a node that its layout does not decide", () => {
  const { shape } = nodeConfigSchema as unknown as z.ZodObject;
  const others = Object.keys(shape).filter((key) => !passedKeys.includes(key));
  expect(others.join(" ")).toBe(
    "node region role group memberOf failback advertise cluster global groups regions edges zones",
  );
});

test("a node's settings win over its set's, its region's and the top's, key by key", () => {
  const fleet = fleetWith(
    "log: { level: error }",
    "metrics: { listen: '0.0.0.0:9400', certificates: required }",
    "timeouts: { tickMs: 10, electionMs: 1000 }",
    "sets: { a: { timeouts: { electionMs: 2000 } }, b-global: { log: { level: debug } } }",
    "nodes: { a-2: { timeouts: { electionMs: 3000 }, metrics: '0.0.0.0:9401' } }",
  );
  const levels = ["a-1", "b-1", "b-global-1"].map((name) => nodeConfig(fleet, name).log.level);
  expect(levels).toEqual(["error", "warn", "debug"]);
  expect(nodeConfig(fleet, "a-1").timeouts).toEqual({ tickMs: 10, electionMs: 2_000 });
  expect(nodeConfig(fleet, "a-2")).toMatchObject({
    timeouts: { tickMs: 10, electionMs: 3_000 },
    metrics: { listen: "0.0.0.0:9401", certificates: "required" },
  });
});

test("doors go to the regions' own clusters, and the limit of a mirror to edges", () => {
  const fleet = fleetWith(
    "doors: { etcd: { listen: '0.0.0.0:2379' } }",
    "limits: { mirrorBytes: 5000000, streamsMax: 9 }",
  );
  const configs = fleet.nodes.map(({ name }) => nodeConfig(fleet, name));
  expect(configs.flatMap(({ doors }) => doors.etcd?.advertise ?? [])).toEqual(
    ["b-1", "a-1", "a-2", "a-observer-1"].map((name) => `${name}.example.net:2379`),
  );
  expect(configs.filter(({ limits }) => limits.mirrorBytes)).toMatchObject([{ node: "a-edge-1" }]);
  expect(configs.every(({ limits }) => limits.streamsMax === 9)).toBe(true);
});

test.each([
  ["{ address: '127.0.0.1:7401' }", "127.0.0.1:7401"],
  ["{ address: '[::1]:7401' }", "[::1]:7401"],
  ["{ address: 'localhost:7401' }", "localhost:7401"],
  ["{ address: 'a.example.net:7401' }", "0.0.0.0:7401"],
  ["{ address: '10.0.0.1:7401', addressFrom: { b: '10.1.0.1:7401' } }", "0.0.0.0:7401"],
  ["{ address: '203.0.113.1:7401', listen: '10.0.0.1:7400' }", "10.0.0.1:7400"],
])("a node with %s listens at %s", (own, listen) => {
  expect(nodeConfig(fleetWith(`nodes: { a-1: ${own} }`), "a-1").listen).toBe(listen);
});

test("addresses for callers of other regions reach the members and the certificate", () => {
  const fleet = fleetWith("addressFrom: { '{region}': '{node}.internal:7400' }");
  const [member] = nodeConfig(fleet, "a-1").regions["b"] ?? [];
  expect(member?.addressFrom).toEqual({ b: "b-1.internal:7400" });
  const hosts = fleet.nodes.map((node) => hostsOf(fleet, node));
  expect(hosts).toContainEqual(["b-1.example.net", "b-1.internal"]);
});

test("doors of nodes that share a machine need ports of their own", () => {
  const fleet = fleetWith(
    "doors: { etcd: { listen: '0.0.0.0:2379' } }",
    "nodes: { a-1: { address: 'm:1' }, a-2: { address: 'm:2' } }",
  );
  expect(weaknesses(fleet)).toContain(
    "a-1 and a-2 both use m:2379: give one a different `doors.etcd`",
  );
});

test.each([
  [["dors: {}"], /:7:1: dors: unknown key; did you mean doors/],
  [["doors:", "  etcd:", "    listen: 2379"], /:9:\d+: doors\.etcd\.listen: expected host:port/],
  [["metrics: nowhere"], /:7:\d+: metrics: expected host:port/],
  [["log: { level: info }", "sets:", "  a: { log: { level: x } }"], /:9:\d+: sets\.a\.log\.level/],
  [["sets:", "  a-egde: {}"], /:8:\d+: sets\.a-egde: .*did you mean a-edge/],
  [["sets:", "  a-edge: { doors: { etcd: { listen: 'a:1' } } }"], /:8:\d+: .*no writes/],
  [["nodes:", "  a-1: { limits: { mirrorBytes: 5000000 } }"], /:8:\d+: .*only to edges/],
  [["  c: { limits: { mirrorBytes: 5000000 } }"], /:7:\d+: regions\.c\.limits\.mirrorBytes/],
  [["nodes:", "  a-1: { reads: lease }"], /:8:\d+: nodes\.a-1\.reads: all members/],
  [["tokens: { secrets: '/{zone}/t' }"], /:7:\d+: tokens\.secrets: .*\{node\}/],
  [
    ["certificates: off", "metrics: { listen: 'a:1', certificates: required }"],
    /:8:\d+: metrics\.certificates: /,
  ],
])("%j is refused at its line", (lines, message) => {
  expect(() => fleetWith(...lines)).toThrow(message);
});

test("the placeholders of identity rules are left to the nodes", () => {
  const identities = [
    { dns: "{node}.{region}.svc", identity: "meridian://shop/{region}/node/{node}" },
  ];
  const fleet = fleetWith(`tls: ${JSON.stringify({ identities })}`);
  expect(nodeConfig(fleet, "a-1").tls).toMatchObject({ identities });
});
