import { ConfigError } from "@meridian/input";
import { expect, test } from "vitest";

import { parseNodeConfig, readNodeConfig } from "../src/config/node-config.ts";
import { timingOf } from "../src/config/timing.ts";
import { limitsOf } from "../src/node/tier-options.ts";

const valid = `
node: us-west-1
region: us-west
role: regional-voter
listen: 127.0.0.1:7401
data: ./data
cluster:
  - { node: us-west-1, region: us-west, role: regional-voter, address: "127.0.0.1:7401" }
  - node: us-west-2
    region: us-west
    role: regional-voter
    address: 127.0.0.1:7402
    addressFrom: { apac: "127.0.0.1:7502" }
`;

function problems(text: string): readonly string[] {
  try {
    parseNodeConfig("node.yaml", text);
  } catch (error) {
    if (error instanceof ConfigError) return error.message.split("\n");
    throw error;
  }
  return [];
}

test("timeouts that leave no time for a heartbeat are refused with a remedy", () => {
  expect(problems(`${valid}timeouts: { heartbeatMs: 2000 }\n`)).toEqual([
    "node.yaml:14:26: timeouts.heartbeatMs: the election timeout (1000 ms) must be longer than " +
      "the heartbeat interval (2000 ms), both rounded to ticks of 100 ms; " +
      "raise electionMs to about 6000, or lower heartbeatMs",
  ]);
  expect(problems(`${valid}timeouts: { heartbeatMs: 20, electionMs: 140 }\n`)).toEqual([
    expect.stringMatching(/timeouts.electionMs: .* or lower tickMs$/),
  ]);
  expect(problems(`${valid}timeouts: { heartbeatMs: 2000, electionMs: 10000 }\n`)).toEqual([]);
});

test.each([1, 20, 100, 3_000])("all accepted timeouts suit Raft, with ticks of %i ms", (tickMs) => {
  const values = [undefined, 1, 60, 300, 1_000, 2_000, 10_000, 86_400_000];
  for (const [heartbeatMs, electionMs] of values.flatMap((a) => values.map((b) => [a, b]))) {
    const text = `${valid}timeouts: ${JSON.stringify({ tickMs, heartbeatMs, electionMs })}`;
    if (problems(text).length > 0) continue;
    const timing = timingOf(parseNodeConfig("node.yaml", text));
    expect(timing.heartbeatTicks).toBeLessThan(timing.leaseTicks);
    expect(timing.leaseTicks).toBeLessThanOrEqual(timing.electionTicks);
    expect(timing.stepDownTicks! * tickMs).toBeGreaterThanOrEqual(1_000);
  }
});

test("a valid configuration is read with its defaults", () => {
  const config = parseNodeConfig("/etc/meridian/node.yaml", valid);
  expect(config).toMatchObject({
    node: "us-west-1",
    role: "regional-voter",
    group: undefined,
    advertise: "127.0.0.1:7401",
    data: "/etc/meridian/data",
    global: [],
    log: { level: "info" },
  });
  expect(config.cluster[1]?.addressFrom).toEqual({ apac: "127.0.0.1:7502" });
});

test("strict reads ask a quorum unless a lease is asked for, and edges have neither", () => {
  expect(parseNodeConfig("node.yaml", valid).reads).toBe(undefined);
  expect(parseNodeConfig("node.yaml", `${valid}reads: lease\n`).reads).toBe("lease");
  const edge = valid.replace("role: regional-voter\nlisten", "role: edge\nlisten");
  expect(problems(`${edge}reads: lease\n`)).toContain(
    "node.yaml:14:8: reads: an edge has no quorum; remove this key",
  );
});

test("an unknown key is an error at its line with the nearest known key", () => {
  expect(problems(valid.replace("region: us-west\nrole", "regoin: us-west\nrole"))).toEqual([
    "node.yaml:2:1: region: missing; expected string",
    "node.yaml:3:1: regoin: unknown key; did you mean region?",
  ]);
  expect(problems(valid.replace("addressFrom", "adressFrom"))).toEqual([
    "node.yaml:13:5: cluster[1].adressFrom: unknown key; did you mean addressFrom?",
  ]);
});

test("a key far from all others is answered with the keys that exist", () => {
  expect(problems(`${valid}log: { colour: red }\n`)).toEqual([
    "node.yaml:14:8: log.colour: unknown key; expected one of level",
  ]);
});

test("a wrong type tells what was expected and what was found", () => {
  expect(problems(valid.replace("./data", "7"))).toEqual([
    "node.yaml:6:7: data: expected string, found 7; put it in quotes",
  ]);
  expect(problems(`${valid}timeouts: { electionMs: soon }\n`)).toEqual([
    'node.yaml:14:25: timeouts.electionMs: expected number, found "soon"',
  ]);
  expect(problems(`${valid}timeouts: { electionMs: 0 }\n`)).toEqual([
    "node.yaml:14:25: timeouts.electionMs: expected at least 1, found 0",
  ]);
});

test("a wrong word is answered with the words that exist and the nearest of them", () => {
  expect(problems(valid.replace("role: regional-voter\nlisten", "role: voter\nlisten"))).toEqual([
    "node.yaml:4:7: role: expected one of global-voter, witness, regional-voter, " +
      'regional-observer, edge, found "voter"',
  ]);
  expect(problems(`${valid}log: { level: inof }\n`).join("\n")).toMatch(/did you mean info\?/);
});

test("a useless address is refused", () => {
  expect(problems(valid.replace("listen: 127.0.0.1:7401", "listen: localhost"))).toEqual([
    'node.yaml:5:9: listen: expected host:port, such as 127.0.0.1:7400, found "localhost" ' +
      "(did you mean localhost:7400?)",
  ]);
  expect(problems(valid.replace("address: 127.0.0.1:7402", "address: 127.0.0.1:0"))).toHaveLength(
    1,
  );
});

test("metrics are served at an address", () => {
  const { metrics } = parseNodeConfig("node.yaml", `${valid}metrics: { listen: "0.0.0.0:9400" }\n`);
  expect(metrics).toEqual({ listen: "0.0.0.0:9400" });
  expect(problems(`${valid}metrics: { port: 1 }\n`)).toHaveLength(2);
});

test("tls names the files of a node, seen from the configuration", () => {
  const files = "authority: ca.pem, certificate: node.pem, key: /etc/node.key";
  expect(parseNodeConfig("/etc/meridian/node.yaml", `${valid}tls: { ${files} }\n`).tls).toEqual({
    authority: "/etc/meridian/ca.pem",
    certificate: "/etc/meridian/node.pem",
    key: "/etc/node.key",
  });
  expect(parseNodeConfig("node.yaml", `${valid}tls: off\n`).tls).toBe("off");
  expect(problems(`${valid}tls: { ca: x }\n`)).toEqual([
    expect.stringMatching(/^node\.yaml:14:6: tls: .*`authority`, `certificate` and `key`/),
  ]);
});

test("rules across keys are checked: membership, groups, data, regions", () => {
  expect(problems(valid.replace("node: us-west-1\nregion", "node: us-west-9\nregion"))).toEqual([
    "node.yaml:8:3: cluster: must include this node (us-west-9)",
  ]);
  expect(problems(`${valid}group: primary\n`)).toEqual([
    "node.yaml:14:8: group: only global voters and witnesses have a site; remove this key",
  ]);
  expect(problems(valid.replace("data: ./data\n", ""))).toEqual([
    "node.yaml:2:1: data: missing; a regional-voter needs a data directory",
  ]);
  expect(problems("node: e\nregion: r\nrole: edge\nlisten: 127.0.0.1:1\n")).toEqual([
    "node.yaml:1:1: regions: missing; list the regions to follow, nearest first",
  ]);
});

test("a zone table that a cluster would refuse at its founding is an error with its line", () => {
  const zones = (...lines: readonly string[]): string => `${valid}zones:\n${lines.join("\n")}\n`;
  const free = ["eventual, conflict: counter", "strict, degraded: provisional"];
  const policies = free.map((rule, at) => `  - { prefix: /p${at}, consistency: ${rule} }`);
  const slash = "  - { prefix: /, consistency: strict }";
  expect(problems(zones(slash, ...policies))).toEqual([]);
  const root = "  - { prefix: /, consistency: regional, home: us-west }";
  expect(problems(zones(root, "  - { prefix: /a, consistency: regional }"))).toEqual([
    "node.yaml:16:5: zones[1]: regional zones require a home, and eventual zones cannot have one",
  ]);
  expect(problems(zones(root, "  - { prefix: /a, consistency: strict }"))).toEqual([
    "node.yaml:16:5: zones[1]: strict zones require a global tier, but the home of / is us-west",
  ]);
  expect(problems(zones("  - { prefix: /meridian, consistency: eventual }"))).toEqual([
    expect.stringMatching(/^node\.yaml:15:3: zones: the zone of \/meridian\/zones, .* be strict$/),
  ]);
});

test("broken YAML and a key that stands twice are errors with their line", () => {
  expect(problems("node: [a\nregion: b\n")[0]).toMatch(/^node\.yaml:\d+:\d+: /);
  expect(problems(`${valid}node: again\n`)[0]).toMatch(/^node\.yaml:14:1: /);
});

test("a file that cannot be read is an error that names it", () => {
  expect(() => readNodeConfig("/no/such/node.yaml")).toThrow(/^\/no\/such\/node\.yaml cannot/);
});

test("a zone that needs regions which are not there is refused where it says so", () => {
  const zone = (settings: string): string =>
    `${valid}zones:\n  - { prefix: /, consistency: regional, home: us-west }\n` +
    `  - { prefix: /a, consistency: regional, ${settings} }\n`;
  expect(problems(zone("home: mars"))).toEqual([
    expect.stringMatching(
      /^node\.yaml:\d+:\d+: zones\[1\]\.home: there is no region mars; the regions are/,
    ),
  ]);
  expect(problems(zone("home: us-west, replicate: [mars]")).join()).toContain(
    "zones[1].replicate: there is no region mars",
  );
  expect(problems(zone("home: us-west, acks: 3")).join()).toContain(
    "zones[1].acks: exceeds the number",
  );
});

test("a residency that the nodes cannot keep is refused where it stands", () => {
  const zone = (residency: string): string =>
    `${valid}zones:\n  - { prefix: /, consistency: regional, home: us-west }\n` +
    `  - { prefix: /a, consistency: regional, home: us-west, residency: [${residency}] }\n`;
  expect(problems(zone("us-west"))).toEqual([]);
  expect(problems(zone("us-west, apac")).join()).toContain("there is no region apac");
  expect(problems(zone("apac")).join()).toContain("excludes the home, us-west");
});

test("a zone says what edges copy, and nothing where that is everything", () => {
  const withEdge = (copies: string): string =>
    `${valid}zones:\n  - { prefix: /, consistency: regional, home: us-west }\n` +
    `  - { prefix: /a, consistency: regional, home: us-west, edge: ${copies} }\n`;
  const tableWith = (copies: string): string =>
    JSON.stringify(parseNodeConfig("node.yaml", withEdge(copies)).zones);
  expect(tableWith("none")).toContain('"edge":"none"');
  expect(tableWith("mirror")).not.toContain("edge");
  expect(problems(withEdge("never")).join()).toMatch(
    /zones\[1\]\.edge: expected .*mirror.*on-demand.*none.*"never"/,
  );
});

test("a backend is one or several, with faults at their line", () => {
  const one = `${valid}backend:\n  address: etcd://10.0.0.8:2379\n  auth: etcd.auth\n`;
  expect(parseNodeConfig("/etc/node.yaml", one).backend).toEqual([
    { address: "etcd://10.0.0.8:2379", auth: "/etc/etcd.auth", tls: undefined },
  ]);
  const two = `${valid}backend: [{ address: etcd://a }, { address: consul://b, acks: async }]\n`;
  expect(parseNodeConfig("/etc/node.yaml", two).backend).toHaveLength(2);
  expect(problems(one.replace("etcd://", "redis://"))).toEqual([
    expect.stringMatching(/^node.yaml:15:12: backend.address: expected zookeeper:.* found "redis:/),
  ]);
  expect(problems(two.replace("async", "all"))).toEqual([
    expect.stringMatching(/^node.yaml:14:\d+: backend\[1\].acks: expected async, found "all"/),
  ]);
});

test("only an edge has a limit for its copy of the tree", () => {
  expect(problems(`${valid}limits: { mirrorBytes: 5000000 }\n`)).toEqual([
    "node.yaml:14:24: limits.mirrorBytes: applies only to edges, not to a regional-voter",
  ]);
});

test.each([
  ["backend: { address: 'etcd://a:2379' }", 120_000],
  ["backend: { address: 'zookeeper://a:2181' }", 40_000],
  ["backend: { address: 'zookeeper://a:2181' }\ntimeouts: { sessionMaxMs: 60000 }", 60_000],
])("with %j, sessions last at most %i ms", (settings, timeoutMaxMs) => {
  expect(limitsOf(parseNodeConfig("node.yaml", valid + settings))).toMatchObject({ timeoutMaxMs });
});
