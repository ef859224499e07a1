import { systemRuntime } from "@meridian/client";
import { MeridianError, TopologyResponse } from "@meridian/wire";
import { expect, test } from "vitest";
import { NodeList } from "../src/agent/node-list.ts";
import type { BackupWorld } from "../src/index.ts";

/** Nodes are named CLUSTER-N. Each running node answers with the nodes that it lists. */
function listOn(running: Map<string, readonly string[]>, strangers: readonly string[] = []) {
  const topology = (address: string) => {
    const names = running.get(address);
    if (names === undefined) return Promise.reject(new MeridianError("DEADLINE", "no answer"));
    const nodes = names.map((node) => {
      return { node, address: node, cluster: node.split("-")[0] ?? "", role: "regional-voter" };
    });
    const platform = strangers.includes(address) ? "other" : "own";
    return Promise.resolve(TopologyResponse.decode(TopologyResponse.encode({ nodes, platform })));
  };
  const openChannel = (address: string) => ({ topology: () => topology(address), close() {} });
  const world = { runtime: systemRuntime, endpoints: ["global-1"], openChannel };
  const list = new NodeList(world as unknown as BackupWorld);
  return async () => {
    await list.refresh();
    return list.nodes.map(({ node }) => node).sort();
  };
}

test("the list follows the nodes when all that it began with are gone", async () => {
  const running = new Map([["global-1", ["global-1", "global-2"]]]);
  const listed = listOn(running);
  await listed();
  running.clear();
  await expect(listed()).rejects.toThrow("no node of the platform is responding");
  running.set("global-2", ["global-2", "eu-1"]);
  expect(await listed()).toEqual(["eu-1", "global-2"]);
});

test("only the global tier removes a cluster, even one that still lists itself", async () => {
  const all = ["eu-1", "global-1", "us-1"];
  const running = new Map([
    ["global-1", all],
    ["eu-1", ["eu-1", "global-1"]],
  ]);
  const listed = listOn(running);
  await listed();
  running.delete("global-1");
  expect(await listed()).toEqual(all);
  running.set("global-1", ["global-1", "us-1"]);
  expect(await listed()).toEqual(["global-1", "us-1"]);
});

test("another platform at a node's former address is ignored", async () => {
  const running = new Map([
    ["global-1", ["global-1", "global-2"]],
    ["global-2", ["global-2", "far-1"]],
  ]);
  const listed = listOn(running, ["global-2"]);
  await listed();
  expect(await listed()).toEqual(["global-1", "global-2"]);
});
