import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { measuredRoundTripTimes } from "@meridian/fleet/wan";
import { parseNodeConfig } from "@meridian/server/config";
import { addressOf, formatTopology, parseTopology, regionsOf } from "@meridian/server/topology";
import { expect, test } from "vitest";

import { PlatformDirectory } from "../src/directory.ts";
import {
  doorsOf,
  placeRegionalDoors,
  placeStoreDoors,
  placeStrictDoors,
} from "../src/door-places.ts";
import { ConfigWriter, topologyOf, type PlacedNode } from "../src/layout.ts";
import { pictureOf, plannedNodes, plannedProcesses, regions } from "../src/picture.ts";
import { nearWitnesses, spreadWitnesses, witnessesIn } from "../src/witnesses.ts";

const directory = new PlatformDirectory(join(mkdtempSync(join(tmpdir(), "meridian-")), "data"));

function placedNodes(): readonly PlacedNode[] {
  return plannedNodes().map((node, index) => ({
    ...node,
    process: "any",
    address: `127.0.0.1:${7401 + index}`,
    addressFrom: Object.fromEntries(
      regions
        .filter((region) => region !== node.region)
        .map((region, offset) => [region, `127.0.0.1:${7500 + index * 6 + offset}`]),
    ),
  }));
}

test("the picture has thirteen global voters, five regional clusters and five edges", () => {
  const nodes = plannedNodes();
  const count = (role: string, region?: string): number =>
    nodes.filter((node) => node.role === role && (region ?? node.region) === node.region).length;
  expect(nodes).toHaveLength(38);
  expect(count("global-voter", "us-east")).toBe(5);
  expect(count("global-voter", "eu-central")).toBe(5);
  expect(count("witness")).toBe(3);
  for (const region of ["us-west", "us-central", "eu-west", "apac", "sa-east"]) {
    expect(count("regional-voter", region)).toBe(3);
    expect(count("regional-observer", region)).toBe(1);
    expect(count("edge", region)).toBe(1);
  }
});

test("the profile with groups adds a zone for each to the default zones", () => {
  const nodes = pictureOf("groups").nodes.map((node, index) => {
    return { ...node, process: "any", address: `127.0.0.1:${7401 + index}`, addressFrom: {} };
  });
  const writer = new ConfigWriter(nodes.toReversed(), measuredRoundTripTimes, directory);
  const last = nodes.map((node) => parseNodeConfig("it.yaml", writer.textOf(node))).at(-1);
  expect(last?.cluster).toEqual(last?.groups?.["europe"]);
  expect(last?.cluster.map(({ group }) => group)).toEqual(["primary", "secondary", "witness"]);
  expect(last?.zones?.slice(-3).map((it) => it.prefix)).toEqual(["/shared", "/europe", "/america"]);
  expect(topologyOf(nodes, "", directory).nodes.at(-1)?.memberOf).toBe("europe");
  // Profiles share a data directory.
  const taken = [...plannedNodes(), ...pictureOf("backends").nodes].map(({ name }) => name);
  expect(nodes.filter(({ name }) => taken.includes(name))).toEqual([]);
});

test("a platform keeps its witnesses where they were when it was begun", () => {
  const old = new PlatformDirectory(mkdtempSync(join(tmpdir(), "meridian-")));
  expect(witnessesIn(old.path)).toBe(nearWitnesses);
  for (const [name] of spreadWitnesses) {
    old.prepare(name);
    writeFileSync(old.config(name), "");
  }
  const { nodes } = pictureOf("compact", { witnesses: witnessesIn(old.path) });
  const witnesses = nodes.filter(({ role }) => role === "witness");
  expect(witnesses.map(({ name }) => name)).toEqual([
    "us-central-witness",
    "us-west-witness",
    "eu-west-witness",
  ]);
  expect(witnesses.map(({ region }) => region)).toEqual(["us-central", "us-west", "eu-west"]);
});

test("compact is one process a site or point of presence, full one a node", () => {
  const compact = plannedProcesses(plannedNodes(), "compact");
  expect(compact).toHaveLength(12);
  expect(compact.flatMap(({ nodes }) => nodes)).toHaveLength(38);
  for (const { region, nodes } of compact) {
    expect(new Set(nodes.map((node) => node.region))).toEqual(new Set([region]));
  }
  expect(plannedProcesses(plannedNodes(), "full")).toHaveLength(38);
});

test("each region has doors with a strict root, at another node than its own doors", async () => {
  const nodes = [...placedNodes()];
  let port = 7850;
  const take = (): Promise<string> => Promise.resolve(`127.0.0.1:${port++}`);
  await placeRegionalDoors(nodes, take);
  await placeStrictDoors(nodes, take);
  expect(Object.keys(doorsOf(nodes, true)).toSorted()).toEqual(regions.toSorted());
  expect(Object.keys(doorsOf(nodes, false))).toHaveLength(5);
  const writer = new ConfigWriter(nodes, measuredRoundTripTimes, directory);
  const [own, strict] = nodes
    .filter(({ region }) => region === "us-west")
    .map((node) => parseNodeConfig(directory.config(node.name), writer.textOf(node)).doors);
  expect(own?.etcd).toEqual({ listen: "127.0.0.1:7851", root: "/regions/us-west/etcd" });
  expect(strict).toEqual({
    zookeeper: { listen: "127.0.0.1:7862", root: "/global" },
    etcd: { listen: "127.0.0.1:7869", root: "/global/etcd" },
  });
});

test.each([
  [true, [1, 2, 3, 4, 5]],
  [false, [1]],
])(
  "no two nodes open stores' doors at one host; more loopback addresses: %s",
  async (has, ends) => {
    const nodes = [...placedNodes()];
    await placeRegionalDoors(nodes, () => Promise.resolve("127.0.0.1:7850"));
    await placeStoreDoors(nodes, () => Promise.resolve(has));
    const writer = new ConfigWriter(nodes, measuredRoundTripTimes, directory);
    const doors = nodes.map((node) => parseNodeConfig("it.yaml", writer.textOf(node)).doors);
    expect(doors.flatMap((it) => (it.ports ? it.host : []))).toEqual(
      ends.map((end) => `127.0.0.${end}`),
    );
  },
);

test("every configuration that is written can be read back", () => {
  const nodes = placedNodes();
  const writer = new ConfigWriter(nodes, measuredRoundTripTimes, directory);
  for (const node of nodes) {
    const config = parseNodeConfig(directory.config(node.name), writer.textOf(node));
    expect(config.node).toBe(node.name);
    expect(config.global).toHaveLength(13);
    expect(Object.keys(config.regions)).toHaveLength(5);
    expect(config.data).toBe(node.tier === "edge" ? undefined : directory.data(node.name));
  }
});

test("regions stand nearest first in a configuration", () => {
  const nodes = placedNodes();
  const writer = new ConfigWriter(nodes, measuredRoundTripTimes, directory);
  const texts = nodes.filter(({ name }) => name === "apac-edge").map((node) => writer.textOf(node));
  const { regions: nearest } = parseNodeConfig("apac-edge.yaml", texts[0] ?? "");
  expect(Object.keys(nearest)).toEqual(["apac", "us-west", "us-central", "eu-west", "sa-east"]);
});

test("the topology file names every node and is read back as it was", () => {
  const topology = topologyOf(placedNodes(), "127.0.0.1:7400", directory);
  const read = parseTopology("topology.yaml", formatTopology(topology, "two\nlines"));
  expect(read).toEqual(topology);
  expect(regionsOf(read)).toHaveLength(5);
  const node = read.nodes.find(({ name }) => name === "us-west-1");
  expect(node && addressOf(node, "us-west")).toBe(node?.address);
  expect(node && addressOf(node, "apac")).toBe(node?.addressFrom["apac"]);
});

test("a topology file with a broken node is refused at its line", () => {
  const text =
    "nodes:\n  - { name: a, region: r, role: edge, address: '127.0.0.1:1' }\n  - { name: b }\n";
  expect(() => parseTopology("t.yaml", text)).toThrow(
    "t.yaml:3:5: nodes[1].region: expected the name of a region",
  );
  expect(() => parseTopology("t.yaml", "control: x\n")).toThrow(/expected a list of nodes/);
});

test("a directory serves one platform, and a claim dies with its process", () => {
  const claimed = new PlatformDirectory(mkdtempSync(join(tmpdir(), "meridian-")));
  claimed.claim();
  expect(() => new PlatformDirectory(claimed.path).claim()).toThrow(/is already running on/);
  claimed.release();
  claimed.claim();
  claimed.release();
});

test("nodes of a secure platform accept the tokens that are made in its directory", () => {
  const nodes = placedNodes();
  const files = { authority: "/c/ca.pem", certificate: "/c/a.pem", key: "/c/a.key" };
  const certificates = { operator: files, filesOf: () => files };
  const writer = new ConfigWriter(nodes, measuredRoundTripTimes, directory, { certificates });
  for (const node of nodes.filter(({ region }) => region === "apac")) {
    const text = writer.textOf(node);
    const { tokens } = parseNodeConfig(directory.config(node.name), text);
    expect(tokens?.secrets).toBe(directory.tokens);
  }
});
