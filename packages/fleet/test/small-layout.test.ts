import { expect, test } from "vitest";

import { nodeConfig, parseFleet } from "../src/deployment/fleet.ts";
import { rendered } from "../src/deployment/rendering.ts";
import { weaknesses } from "../src/deployment/survival.ts";
import { fleetTemplate } from "../src/deployment/template.ts";
import { writeLatency } from "../src/plan/write-latency.ts";

const text = fleetTemplate("shop", ["eu-west", "us-east", "us-west"], "small");
const fleetOf = (source: string) => parseFleet("fleet.yaml", source);

test("the small layout has a voter with doors in each region, also after it has grown", () => {
  const fleet = fleetOf(text);
  expect(fleet.nodes.map(({ group }) => group)).toEqual(["primary", "secondary", "tertiary"]);
  expect(weaknesses(fleet)).toEqual([]);
  const grown = fleetOf(`${text}regions: { eu-west: {} }`);
  for (const { name } of fleet.nodes) {
    expect(nodeConfig(grown, name).doors).toEqual({ ports: "23790-23889" });
  }
  expect(nodeConfig(grown, "eu-west-1").doors).toEqual({});
  expect(writeLatency(fleet.nodes, "real").now.witnesses).toEqual(["us-west"]);
});

test.each([
  [`${text}doors: { ports: 1000-1001 }`, "move it into `global`"],
  [text.replace(/ *tertiary.*\n/, ""), "add `witnesses` or `tertiary`"],
  [text.replace("  tertiary", "  witnesses: [apac]\n  tertiary"), "remove one of the two"],
  [text.replace("23790-23889", "many"), /fleet.yaml:\d\d:.*global.doors.ports/],
])("a mistake is refused with its remedy: %#", (source, message) => {
  expect(() => fleetOf(source)).toThrow(message);
});

test("two sites in a region, and two nodes with the same ports on a host, are weaknesses", () => {
  expect(weaknesses(fleetOf(text.replace("region: us-west", "region: us-east")))).toEqual([
    "two sites are in us-east: losing that region stops strict writes",
  ]);
  const nodes = "nodes: { us-east-global-1: { address: 'eu-west-global-1.example.net:7401' } }";
  expect(weaknesses(fleetOf(text + nodes)).join()).toContain("a different `doors.host`");
});

test("the chart carries the stores, and mounts their certificates", () => {
  const source = text.replace("ports:", "certificates: /etc/meridian/stores, ports:");
  const stores = "stores: { kafka: { protocol: zookeeper, port: 23800, allowAll: true } }";
  const [values] = rendered(fleetOf(source + stores), "helm", "meridian");
  expect(values?.text).toContain(stores);
  expect(values?.text).toContain("Secret meridian-stores with STORE.ca.pem STORE.pem STORE.key");
});
