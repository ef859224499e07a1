/** The terminal output of `meridian dev` always fits in 80 columns and 24 lines. */
import { stripVTControlCharacters } from "node:util";

import { type DevEvent, type NodeState, pictureOf, type Profile } from "@meridian/devnet";
import { StatusResponse, type IInspectResponse } from "@meridian/wire";
import { expect, test } from "vitest";

import { lineOf } from "../src/dev/lines.ts";
import { statusView } from "../src/dev/status-view.ts";
import { welcome } from "../src/dev/welcome.ts";

function statesOf(profile: Profile): readonly NodeState[] {
  const { nodes } = pictureOf(profile);
  return nodes.map((node, index): NodeState => {
    const place = { ...node, process: node.region, address: `127.0.0.1:${17_401 + index}` };
    const leader = `${node.region}-${node.tier === "global" ? "global-" : ""}1`;
    const mirrors = [{ origin: "global", index: 1, stalenessMs: 86_000_000, connected: false }];
    const said = { node: node.name, leader, appliedIndex: 12_345_678, mirrors };
    const partition = { partitionState: node.tier === "regional" ? "ISOLATED" : "" };
    const status = StatusResponse.decode(StatusResponse.encode({ ...said, ...partition }));
    return { node: { ...place, addressFrom: {} }, status, serving: true };
  });
}

function readyOf(states: readonly NodeState[]): Extract<DevEvent, { event: "ready" }> {
  const endpoints = { global: {}, regional: {}, edge: {} } as Record<
    string,
    Record<string, string[]>
  >;
  for (const { node } of states) {
    ((endpoints[node.tier] ??= {})[node.region] ??= []).push(node.address);
  }
  const regions = [...new Set(states.map(({ node }) => node.region))];
  const strictDoors = regions.map((region, place) => {
    return [
      region,
      { zookeeper: `127.0.0.1:${17_861 + place}`, etcd: `127.0.0.1:${17_868 + place}` },
    ] as const;
  });
  return {
    event: "ready",
    ...(states.some(({ node }) => node.memberOf) && { groups: { europe: "/europe" } }),
    strictDoors: regions.length === 1 ? {} : Object.fromEntries(strictDoors),
    endpoints: endpoints as unknown as Extract<DevEvent, { event: "ready" }>["endpoints"],
    topology: "/srv/meridian/topology.yaml",
    control: "127.0.0.1:17400",
    dashboard: "http://127.0.0.1:17480/",
    doors: { "us-west": { zookeeper: "127.0.0.1:17441", etcd: "127.0.0.1:17442" } },
    backends: [],
    missingBackends: [],
    pids: {},
    metrics: {},
    wan: { mode: "real", emulated: true, source: "measured" },
    elapsedMs: 12_345,
  };
}

test.each(["compact", "full", "small", "groups"] as const)(
  "the screen of profile %s fits",
  (profile) => {
    const states = statesOf(profile);
    const regions = [...new Set(states.map(({ node }) => node.region))];
    const faults: IInspectResponse = {
      processes: states.map(({ node }) => ({ name: node.name, region: "", nodes: [], pid: 0 })),
      links: regions.map((to) => ({ from: "us-central", to, delayMs: 1, cut: true, bytes: 0 })),
    };
    const lines = [
      ...welcome(readyOf(states), true).split("\n"),
      ...statusView(states, faults),
    ].map((line) => stripVTControlCharacters(line));
    // The cursor takes up one more line.
    expect(lines.length).toBeLessThan(24);
    expect(lines.filter((line) => line.length > 80)).toEqual([]);
  },
);

test.each([3, 2, 0])("the screen with %i of three backends fits, and names all", (installed) => {
  const states = statesOf("backends");
  const all = pictureOf("backends").backends.map((planned, place) => {
    const path = `/regions/${planned.region}/${planned.system}/app`;
    const installation = "conda install -c conda-forge consul";
    return { ...planned, address: `127.0.0.1:${17_407 + place}`, store: "", path, installation };
  });
  const places = { backends: all.slice(0, installed), missingBackends: all.slice(installed) };
  const ready = { ...readyOf(states), strictDoors: {}, ...places };
  const faults: IInspectResponse = {
    processes: [{ name: "etcd", region: "us-west", nodes: [], pid: 0 }],
    links: [{ from: "apac", to: "us-west", delayMs: 1, cut: true, bytes: 0 }],
  };
  const screen = [welcome(ready, true), ...statusView(states, faults)].join("\n");
  const lines = stripVTControlCharacters(screen).split("\n");
  expect(lines.length).toBeLessThan(24);
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
  for (const { address } of places.backends) expect(screen).toContain(address);
  for (const { region, system } of places.missingBackends) {
    expect(screen).toContain(`${region} has no ${system}; install it with: conda install`);
  }
});

test("the address of a secure platform's dashboard has a line to itself", () => {
  const dashboard = `http://127.0.0.1:17480/?secret=${"x".repeat(32)}`;
  const banner = welcome({ ...readyOf(statesOf("compact")), dashboard }, true);
  const lines = stripVTControlCharacters(banner).split("\n");
  expect(lines).toContain(`Dashboard: ${dashboard}`);
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
});

test("the doors with a strict root are named, with the live view and without", () => {
  const ready = readyOf(statesOf("compact"));
  expect(welcome(ready, true)).toContain("ZooKeeper 17861-17867, etcd 17868-17874");
  const lines = stripVTControlCharacters(welcome(ready, false)).split("\n");
  expect(lines).toContainEqual(expect.stringMatching(/^ +eu-central +17862 +17869$/));
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
});

test("a start names nodes that it waits for once they are few", () => {
  const waiting = { event: "waiting", nodes: 38 } as const;
  const reasons = ["a-1 is not responding", "a-2 has no leader"];
  expect(lineOf({ ...waiting, answering: 3, count: 35, for: reasons })).toBe(
    "3 of 38 nodes are responding; 3 ready so far",
  );
  expect(lineOf({ ...waiting, answering: 37, count: 2, for: reasons })).toBe(
    "37 of 38 nodes are responding; a-1 is not responding, a-2 has no leader",
  );
});
