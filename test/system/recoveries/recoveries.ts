/** The manual's recoveries on each layout of `meridian fleet init`, until all voters are back. */
import { readFileSync, writeFileSync } from "node:fs";

import { describe, expect, test } from "vitest";

import { type Nodes, StarterFleet } from "./starter-fleet.ts";

/** What a layout has: a global tier, and regional clusters. */
type Tier = "global" | "regional";
/** The lost nodes start empty after the recovery or before it, or they return with their data. */
type Return = "empty" | "early" | "with data";

/** The layouts, the cheapest first. */
const layouts = [
  ["small", "small", ["eu", "us", "ap"], ["global"]],
  ["one region", "regional", ["eu"], ["regional"]],
  ["two regions", "regional", ["eu", "us"], ["global", "regional"]],
  ["three regions", "regional", ["eu", "us", "ap"], ["global", "regional"]],
] as const;

const recoveries: readonly (readonly [
  name: string,
  needs: readonly Tier[],
  run: (fleet: StarterFleet) => Promise<void>,
])[] = [
  ["a majority restarts", [], restartMajority],
  ["a member of each kind starts empty", [], replaceMembers],
  ["a member is replaced by hand", [], replaceByHand],
  ["member recover of the global tier", ["global"], (it) => recover(it, "global", "empty")],
  ["member recover of a region", ["regional"], (it) => recover(it, "eu", "empty")],
  ["member recover beside early replacements", [], (it) => recover(it, it.clusters[0]!, "early")],
  ["member recover after replacements found no survivor", [], recoverLate],
  ["force-promote, and the others start empty", ["global"], (it) => promote(it, "empty")],
  ["force-promote beside early replacements", ["global"], (it) => promote(it, "early")],
  ["force-promote, and the others return", ["global"], (it) => promote(it, "with data")],
  ["the region that holds leadership fails, and returns", ["global"], releaseHold],
  ["the primary region is rebuilt", ["global"], rebuildRegion],
  ["a lost region is removed", ["global", "regional"], removeRegion],
  ["every node is restored", [], restoreAll],
];

/** One recovery for each tool. The others vary their order, their cluster or what was lost. */
const mainRecoveries: ReadonlySet<string> = new Set([
  "a member of each kind starts empty",
  "member recover of the global tier",
  "force-promote, and the others start empty",
  "every node is restored",
]);

/** Declares a test of each main recovery on its cheapest layout, or of all other combinations. */
export function testRecoveries(which: "main" | "others"): void {
  const chosenFor = (title: string) =>
    recoveries.filter(([name, needs]) => {
      const place = layoutsWith(needs).findIndex(([own]) => own === title);
      const isMain = place === 0 && mainRecoveries.has(name);
      return place >= 0 && isMain === (which === "main");
    });
  const used = layouts.filter(([title]) => chosenFor(title).length > 0);
  describe.each(used)("%s", (title, layout, regions) => {
    test.each(chosenFor(title))("%s", async (_name, _needs, run) => {
      await using fleet = new StarterFleet();
      await fleet.init("shop", regions, layout);
      await run(fleet);
      await fleet.untilWhole("before");
      for (const cluster of fleet.clusters) await fleet.write(cluster, "after");
      await fleet.untilWhole("after");
      const status: unknown = JSON.parse(await fleet.repeat("status -o json"));
      expect(status).toMatchObject({ problems: [] });
    });
  });
}

function layoutsWith(needs: readonly Tier[]): readonly (typeof layouts)[number][] {
  return layouts.filter(([, , , has]) => needs.every((tier) => has.some((own) => own === tier)));
}

async function restartMajority(fleet: StarterFleet): Promise<void> {
  const down = fleet.clusters.flatMap((cluster) => fleet.of(cluster).slice(1));
  await fleet.found(down);
  await fleet.kill(down);
  fleet.start(down);
}

async function replaceMembers(fleet: StarterFleet): Promise<void> {
  const lost = [...new Map(fleet.nodes.map((node) => [node.role, node])).values()];
  await fleet.found(lost);
  await fleet.destroy(lost);
  fleet.start(lost);
}

async function replaceByHand(fleet: StarterFleet): Promise<void> {
  const old = fleet.nodes[0]!;
  await fleet.found([old]);
  await fleet.destroy([old]);
  const next = { ...old, name: "new-1", address: old.address.replace(".1:", ".99:") };
  const config = readFileSync(fleet.configOf(old.name), "utf8").replaceAll(old.name, next.name);
  writeFileSync(fleet.configOf(next.name), config.replaceAll(old.address, next.address));
  const cluster = old.group === undefined ? "--region eu" : "--cluster global --region eu";
  await fleet.run(`member add ${next.name} ${cluster} --address ${next.address}`);
  fleet.start([next]);
  await fleet.run(`member promote ${next.name} ${cluster} --remove ${old.name} --wait`);
  fleet.nodes = fleet.nodes.with(0, next);
}

/** Loses nodes, runs `recovery`, and brings them back. */
async function without(
  fleet: StarterFleet,
  lost: Nodes,
  how: Return,
  recovery: () => Promise<void>,
): Promise<void> {
  await (how === "with data" ? fleet.kill(lost) : fleet.destroy(lost));
  if (how === "early") {
    fleet.start(lost);
    await fleet.untilLogged(lost, "the cluster cannot add this member yet");
  }
  await recovery();
  if (how !== "early") fleet.start(lost);
}

async function recover(fleet: StarterFleet, cluster: string, how: Return): Promise<void> {
  const [kept, lost] = [fleet.of(cluster).slice(0, 1), fleet.of(cluster).slice(1)];
  await fleet.found(kept, lost);
  await without(fleet, lost, how, async () => {
    await fleet.kill(kept);
    const config = fleet.configOf(kept[0]!.name);
    await fleet.type("A majority of the voters is gone for good", "node.yaml", config);
    fleet.start(kept);
    await fleet.write(cluster, "alone");
  });
}

/** One replacement starts while the survivor is stopped, and so assumes the first incarnation. */
async function recoverLate(fleet: StarterFleet): Promise<void> {
  const [kept, lost] = [fleet.of().slice(0, 1), fleet.of().slice(1)];
  await fleet.found(kept, lost);
  await Promise.all([fleet.kill(kept), fleet.destroy(lost)]);
  fleet.start(lost.slice(0, 1));
  await fleet.untilLogged(lost, '"started"');
  await fleet.run(`member recover --fleet fleet.yaml --node ${kept[0]!.name} --accept-loss`);
  fleet.start(kept);
  await fleet.untilLogged(lost, "replaced the lost member");
  fleet.start(lost.slice(1));
}

async function promote(fleet: StarterFleet, how: Return): Promise<void> {
  const lost = fleet.of("global").filter(({ group }) => group !== "secondary");
  await fleet.found(lost);
  await without(fleet, lost, how, async () => {
    await fleet.type("The global tier has lost two sites", "eu-central", "us");
    await fleet.write("global", "alone");
  });
}

async function releaseHold(fleet: StarterFleet): Promise<void> {
  const lost = fleet.nodes.filter(({ region }) => region === "eu");
  await fleet.found(lost);
  await fleet.repeat("global transfer --region eu");
  await fleet.run("global hold --region eu");
  await without(fleet, lost, "with data", async () => {
    await fleet.run("global release");
    await fleet.write("global", "meanwhile");
  });
}

async function rebuildRegion(fleet: StarterFleet): Promise<void> {
  const lost = fleet.nodes.filter(({ region }) => region === "eu");
  await fleet.found(lost);
  await fleet.destroy(lost);
  await fleet.write("global", "meanwhile");
  // The backup is made, but says what it may lack if eu had a cluster of its own.
  const outcome = await fleet.run("backup create --region us --to copy").catch(String);
  expect(outcome.includes("exit code 8")).toBe(fleet.clusters.includes("eu"));
  fleet.start(lost, "--restore", "copy");
}

async function removeRegion(fleet: StarterFleet): Promise<void> {
  const lost = fleet.nodes.filter(({ region }) => region === "eu");
  await fleet.found(lost);
  await fleet.destroy(lost);
  await fleet.repeat("zone move /regions/eu --lost --yes");
  await fleet.run("member remove eu-global-1 eu-global-2 eu-global-3 --cluster global");
  await fleet.run("region remove eu --yes");
  fleet.nodes = fleet.nodes.filter((node) => !lost.includes(node));
  expect(await fleet.run("get /regions/eu/before --region us")).toContain("before");
}

async function restoreAll(fleet: StarterFleet): Promise<void> {
  await fleet.found();
  await fleet.run("backup create --to backups/{region}");
  await fleet.destroy(fleet.nodes);
  for (const cluster of fleet.clusters) {
    fleet.start(fleet.of(cluster), "--restore", "backups/{region}");
    await fleet.write(cluster, "restored");
  }
}
