import { Marks, PositionMap } from "@meridian/client/rules";
import { Directory } from "@meridian/routing";
import { systemClock, type UnaryOperation } from "@meridian/serving";
import { Consistency, ErrorCode } from "@meridian/wire";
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
  await readOnce(
    { ...pass, marks: new Marks(), forwarder: { ask }, clock: systemClock } as never,
    false,
  );
  expect(asked).toEqual([first]);
});

/** Reads /a at a node in us, by whose table eu is the home. Each cluster of `owners` refuses. */
async function askedFor(consistency: number, owners: Record<string, string>) {
  const nodes = ["us", "eu", "apac", "sa"].map((it) => ({ node: it, cluster: it, address: it }));
  const copies = { replicate: ["apac"], residency: ["eu", "apac"] };
  const zones = [{ prefix: "/", consistency: "regional", home: "eu", ...copies }];
  const directory = new Directory({ nodes, zones }, "us", () => 0);
  const view = new NodeView({ place: { tier: "regional", cluster: "us" } } as never, () => []);
  Object.defineProperties(view, {
    directory: { value: directory },
    serves: { value: () => false },
  });
  const asked: string[] = [];
  const ask = (cluster: string) => {
    asked.push(cluster);
    const hint = owners[cluster];
    return { response: hint === undefined ? {} : { error: { code: ErrorCode.MOVED, hint } } };
  };
  const request = { consistency, after: [] };
  const operation = { request, deadlineAtMs: 5_000, isGone: () => false };
  const pass = { operation, path: "/a", policy: directory.zones.policyOf("/a"), view, sinceMs: 0 };
  const links = { seen: new PositionMap(), forwarder: { ask }, clock: { nowMs: () => 0 } };
  await readOnce({ ...pass, ...links, marks: new Marks() } as never, false);
  return asked.join(" ");
}

test.each([
  [{ eu: "apac", apac: "sa" }, "eu apac sa"],
  [{ eu: "apac", apac: "sa", sa: "apac" }, "eu apac sa"],
  [{ eu: "eu" }, "eu"],
  [{ eu: "moon" }, "eu"],
])("a strict read follows the owners %j, and asks none twice", async (owners, asked) => {
  expect(await askedFor(Consistency.STRICT, owners)).toBe(asked);
});

test("a refusal neither ends the plan of a read, nor adds a cluster that is in it", async () => {
  expect(await askedFor(Consistency.REGIONAL, { apac: "", eu: "" })).toBe("eu apac");
  expect(await askedFor(Consistency.REGIONAL, { apac: "eu", eu: "apac" })).toBe("eu apac");
  expect(await askedFor(Consistency.REGIONAL, { eu: "sa", sa: "" })).toBe("eu sa apac");
});
