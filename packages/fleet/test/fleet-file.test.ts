import { expect, test } from "vitest";

import { nodeConfig, parseFleet } from "../src/deployment/fleet.ts";
import { rendered } from "../src/deployment/rendering.ts";
import { weaknesses } from "../src/deployment/survival.ts";
import { fleetTemplate } from "../src/deployment/template.ts";

const regions = ["eu-west", "us-east", "us-west"];
const text = fleetTemplate("shop", regions);

test("every node of a fleet has a configuration that the others' fit to", () => {
  const fleet = parseFleet("fleet.yaml", text);
  expect(fleet.nodes).toHaveLength(18);
  const config = nodeConfig(fleet, "us-east-global-2");
  expect(config).toMatchObject({
    role: "global-voter",
    group: "secondary",
    advertise: "us-east-global-2.example.net:7400",
    data: "/var/lib/meridian/us-east-global-2",
    tls: { certificate: "/etc/meridian/certificates/us-east-global-2.pem" },
  });
  expect(config.cluster.map(({ node }) => node)).toHaveLength(9);
  const regional = nodeConfig(fleet, "us-west-3");
  expect(regional.cluster.map(({ node }) => node)).toEqual(["us-west-1", "us-west-2", "us-west-3"]);
  expect(Object.keys(regional.regions)).toEqual(["us-west", "eu-west", "us-east"]);
});

test("tokens and limits of a fleet hold for each node", () => {
  const tokens = { secrets: "/etc/meridian/tokens.json" };
  const limits = { callers: { default: { operationsPerSecond: 100 } } };
  const settings = `tokens: ${JSON.stringify(tokens)}\nlimits: ${JSON.stringify(limits)}`;
  const config = nodeConfig(parseFleet("fleet.yaml", `${settings}\n${text}`), "us-west-3");
  expect(config).toMatchObject({ tokens, limits });
});

test("the keys of a region encrypt the data of its nodes, and edges have none", () => {
  const settings = "encryption:\n  keys: /etc/meridian/{region}.keys";
  const one = text.replaceAll("edges: 0", "edges: 1");
  const fleet = parseFleet("fleet.yaml", `${settings}\n${one}`);
  expect(nodeConfig(fleet, "us-west-3").encryption).toEqual({ keys: "/etc/meridian/us-west.keys" });
  expect(nodeConfig(fleet, "us-west-edge-1").encryption).toBeUndefined();
});

test("mistakes are told at their line, and what helps", () => {
  const problems = (change: [string, string]): string => {
    try {
      parseFleet("fleet.yaml", text.replace(...change));
    } catch (error) {
      return (error as Error).message;
    }
    return "";
  };
  expect(problems(["  eu-west: { voters: 3", "  eu-west: { voter: 3"])).toMatch(
    /^fleet\.yaml:\d+:\d+: regions\.eu-west\.voter: unknown key; did you mean voters\?/,
  );
  expect(problems(["{node}.example.net:7400", "{node}.example.net"])).toContain(
    "expected host:port, such as {node}.example.net:7400",
  );
  const nodes = 'nodes: { eu-wets-1: { address: "a:1" } }\n';
  expect(problems(["# nodes:", nodes])).toContain("did you mean eu-west-1?");
  const without = text.slice(0, text.indexOf("global:")) + text.slice(text.indexOf("regions:"));
  expect(() => parseFleet("fleet.yaml", without)).toThrow("add `global`");
});

test("a zone that the fleet cannot keep is refused at its line", () => {
  const zones = "zones:\n  - { prefix: /, consistency: strict }\n  - { prefix: /a, ";
  const wrong = `${text}${zones}consistency: regional, home: mars }\n`;
  const line = wrong.split("\n").length - 1;
  expect(() => parseFleet("fleet.yaml", wrong)).toThrow(
    new RegExp(`^fleet\\.yaml:${line}:\\d+: zones\\[1\\]\\.home: there is no region mars`),
  );
});

test("losses that a fleet would not survive are listed", () => {
  const weak = text
    .replace("secondary: { region: us-east", "secondary: { region: eu-west")
    .replace("us-west: { voters: 3", "us-west: { voters: 2");
  expect(weaknesses(parseFleet("fleet.yaml", weak))).toEqual([
    "us-west has 2 voters, which tolerate no more failures than 1 would",
    "primary and secondary are both in eu-west: losing that region stops strict writes",
  ]);
  expect(weaknesses(parseFleet("fleet.yaml", text))).toEqual([]);
});

test("voters of one region that list different backends are named", () => {
  const own = 'nodes:\n  eu-west-2: { backend: { address: "etcd://e:1/a/" } }\n#';
  expect(weaknesses(parseFleet("fleet.yaml", text.replace("# nodes:", own)))).toEqual([
    expect.stringContaining("eu-west-1 and eu-west-2 list different backends"),
  ]);
});

test("nodes that share a machine need ports of their own", () => {
  const shared = (node: string): string =>
    text.replace("# nodes:", `nodes:\n  eu-west-1: { address: "a:1" }\n  us-east-1: ${node}\n#`);
  const weak = (node: string): readonly string[] =>
    weaknesses(parseFleet("fleet.yaml", shared(node)));
  expect(weak('{ address: "a:1" }')).toEqual([
    "eu-west-1 and us-east-1 both use a:1: give one a different `address`",
    "eu-west-1 and us-east-1 both use a:9400: give one a different `metrics`",
    "eu-west-1 and us-east-1 both use a:23790-23889: give one a different `doors.host`",
  ]);
  const own = '{ address: "a:2", metrics: "0.0.0.0:9401", doors: { host: b } }';
  expect(weak(own)).toEqual([]);
  const config = nodeConfig(parseFleet("fleet.yaml", shared(own)), "us-east-1");
  expect(config.metrics).toEqual({ listen: "0.0.0.0:9401" });
});

test("pods and containers find their configuration by their own names", () => {
  const fleet = parseFleet("fleet.yaml", text);
  const [manifest] = rendered(fleet, "kubernetes", "meridian:1");
  expect(manifest?.path).toBe("kubernetes/eu-west.yaml");
  expect(manifest?.text).toContain("kind: StatefulSet");
  expect(manifest?.text).toContain("start: 1");
  // A node that restores a backup at startup must not be considered dead.
  expect(manifest?.text).toMatch(/startupProbe:.*?failureThreshold: 720/s);
  const [compose] = rendered(fleet, "compose", "meridian:1");
  expect(compose?.text).toContain("- us-west-witness-3\n");
  expect(rendered(fleet, "config", "meridian:1")).toHaveLength(18);
});
