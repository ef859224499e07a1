import { PositionMap } from "@meridian/client/rules";
import { Directory } from "@meridian/routing";
import { systemClock, type UnaryOperation } from "@meridian/serving";
import { Consistency } from "@meridian/wire";
import { expect, test } from "vitest";
import { NodeView } from "../src/router/node-view.ts";
import { readOnce } from "../src/router/routed-read.ts";

test.each([
  ["refuse", "the edge after "],
  ["provisional", "eu after eu"],
])("an edge's plain read in a zone with `degraded: %s` goes to %s", async (degraded, first) => {
  const zone = { prefix: "/", consistency: "strict", replicate: "all", degraded };
  const nodes = [{ node: "eu-1", cluster: "eu", region: "eu", role: "regional-voter" }];
  const directory = new Directory(
    { nodes, zones: [{ ...zone, replicate: ["all"] }] },
    "eu",
    () => 0,
  );
  const tree = { ownership: () => ({ cluster: "global", zone }) };
  const view = new NodeView({ place: { tier: "edge", cluster: "eu" }, tree } as never, () => []);
  Object.defineProperty(view, "directory", { value: directory });
  const seen = new PositionMap();
  seen.add("eu", 1, 7);
  const asked: string[] = [];
  const ask = (cluster: string | undefined, { request }: UnaryOperation) => {
    asked.push(`${cluster ?? "the edge"} after ${request.after.map((it) => it.cluster).join()}`);
    return { response: {} };
  };
  const operation = { request: { consistency: Consistency.EVENTUAL, after: [] } };
  const pass = { operation, path: "/a", policy: directory.zones.policyOf("/a"), seen, view };
  await readOnce({ ...pass, forwarder: { ask }, clock: systemClock } as never, false);
  expect(asked).toEqual([first]);
});
