import type { FleetStatus, NodeView } from "@meridian/admin";
import { StatusResponse } from "@meridian/wire";
import { expect, test } from "vitest";

import { parseFleet } from "../src/deployment/fleet.ts";
import {
  canHandOver,
  upgradeFleet,
  type UpgradeActions,
  upgradeOrder,
} from "../src/deployment/rolling-upgrade.ts";

const text = `
platform: shop
address: "{node}:7400"
global:
  primary: { region: a, voters: 1 }
  secondary: { region: b, voters: 1 }
  witnesses: [b]
regions:
  a: { voters: 3, observers: 1, edges: 1 }
  b: { voters: 1 }
`;
const { nodes } = parseFleet("fleet.yaml", text);
const own = nodes.filter((node) => node.region === "a" && node.role.startsWith("regional"));

/** A cluster, by default region `a`, whose nodes restart when they are replaced. */
function platform(
  sick?: string,
  { name: cluster = "a", first = "a-2", of = own, installed = "0.6.0" } = {},
) {
  const steps: string[] = [];
  const startedAtMs = new Map(of.map(({ name }) => [name, -1_000]));
  const versions = new Map<string, string>();
  let nowMs = 0;
  let leader = first;
  const viewOf = ({ name, role, region, address }: (typeof own)[number]): NodeView => {
    const uptimeMs = nowMs - (startedAtMs.get(name) ?? 0);
    const said = {
      node: name,
      role,
      cluster,
      leader,
      uptimeMs,
      version: versions.get(name) ?? "0.6.0",
    };
    const status = name === sick ? undefined : StatusResponse.decode(StatusResponse.encode(said));
    const place = { node: name, region, role, group: "", cluster, address };
    return { ...place, status, error: undefined };
  };
  const look = (): FleetStatus => {
    const views = of.map(viewOf);
    const members = views.map(({ node, role, region, status }) => {
      const isReachable = status !== undefined;
      return { node, region, role, group: "", isReachable, state: "", appliedIndex: 9 };
    });
    const progress = of.map(({ name: node }) => {
      return { node, matchIndex: 9, state: "replicate", active: node !== sick };
    });
    const known = { name: cluster, leaderRegion: "a", term: 1, incarnation: 1, sessions: 0 };
    const a = { ...known, leader, commitIndex: 9, members, progress, failoverReady: false };
    return { nodes: views, clusters: { [cluster]: a }, unreachable: [], failoverReady: false };
  };
  const actions: UpgradeActions = {
    look: () => Promise.resolve(look()),
    nowMs: () => nowMs,
    onDone: ({ name }) => steps.push(`${name} done`),
    transfer(from, to) {
      steps.push(`${from.node} hands over to ${to}`);
      leader = to;
      return Promise.resolve();
    },
    replace({ name }) {
      nowMs += 10;
      startedAtMs.set(name, nowMs);
      versions.set(name, installed);
      return Promise.resolve();
    },
    pause() {
      nowMs += 10;
      return Promise.resolve();
    },
  };
  return { steps, actions };
}

test("observers and witnesses come first, leaders last, the global tier after the regions", () => {
  const order = upgradeOrder(nodes, new Set(["a-2", "a-global-1"])).map(({ name }) => name);
  const regional = ["a-observer-1", "a-1", "a-3", "a-2", "b-1"];
  expect(order).toEqual([...regional, "b-witness-1", "b-global-1", "a-global-1", "a-edge-1"]);
});

test("a region with one voter has no other node to hand over to", () => {
  const alone = nodes.filter((node) => !canHandOver(node, nodes)).map(({ name }) => name);
  expect(alone).toEqual(["b-1"]);
});

test("a leader hands over once, to a member that is upgraded already", async () => {
  const { steps, actions } = platform();
  await upgradeFleet(own, actions);
  const followers = ["a-observer-1 done", "a-1 done", "a-3 done"];
  expect(steps).toEqual([...followers, "a-2 hands over to a-1", "a-2 done"]);
});

test("nothing is replaced while another member of the cluster is down", async () => {
  const { steps, actions } = platform("a-3");
  await expect(upgradeFleet(own, actions)).rejects.toThrow(
    "cannot upgrade a-observer-1: a-3 is not responding or is lagging",
  );
  expect(steps).toEqual([]);
});

test("leadership that had to leave its region returns to it", async () => {
  const of = nodes.filter(({ role }) => role === "global-voter");
  const { steps, actions } = platform(undefined, { name: "global", first: "a-global-1", of });
  await upgradeFleet(of, actions);
  expect(steps).toEqual([
    "b-global-1 done",
    "a-global-1 hands over to b-global-1",
    "a-global-1 done",
    "b-global-1 hands over to a-global-1",
  ]);
});

test.each([
  ["skips the nodes that are done", "0.6.0", ["a-3", "a-2"]],
  [
    "replaces them again if another release is installed now",
    "0.7.0",
    ["a-3", "a-observer-1", "a-1", "a-2"],
  ],
])("a resumed upgrade %s", async (_, installed, replaced) => {
  const { steps, actions } = platform(undefined, { installed });
  const done = own.filter(({ name }) => ["a-observer-1", "a-1"].includes(name));
  await upgradeFleet(
    own.filter((node) => !done.includes(node)),
    actions,
    done,
  );
  expect(steps.filter((step) => step.endsWith("done"))).toEqual(
    replaced.map((name) => `${name} done`),
  );
});

test.each([
  [
    "0.5.0",
    [],
    "a-3 runs 0.5.0, and a rolling upgrade starts from a finalized 0.6.0 only: stop all",
  ],
  ["0.6.0", ["layouts"], "which is not finalized"],
])("no node is stopped while one runs %s and lacks %j", async (version, lacking, message) => {
  const { actions, steps } = platform();
  const fleet = await actions.look();
  const views = fleet.nodes.map((view) => {
    return view.node === "a-3" ? { ...view, status: { ...view.status!, version, lacking } } : view;
  });
  const look = () => Promise.resolve({ ...fleet, nodes: views });
  await expect(upgradeFleet(own, { ...actions, look })).rejects.toThrow(message);
  expect(steps).toEqual([]);
});
