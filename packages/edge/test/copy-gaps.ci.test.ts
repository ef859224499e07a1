/** Watches in a region, and at its edge, while the region copies a home anew. */
import { RegionalMember } from "@meridian/region";
import type { GroupMemberOptions } from "@meridian/replica";
import { codeOf, type Part, Scene, SessionClient } from "@meridian/replica/harness";
import { MeridianError, WatchKind } from "@meridian/wire";
import { expect, test } from "vitest";

import { joinEdge } from "./support/edge.ts";

const home = "/regions/eu-west";
const paths = ["", "/d", "/d/k", "/d/new", "/d/new/deep", "/quiet", "/quiet/absent"];
const { PERSISTENT, PERSISTENT_RECURSIVE, EXISTS, CHILD } = WatchKind;
const subjects = [PERSISTENT, PERSISTENT_RECURSIVE, EXISTS, CHILD].flatMap((kind) => {
  return paths.map((path) => ({ path: home + path, kind }));
});

async function started() {
  const plans = ["eu-west", "us-west"].map((cluster) => ({ cluster, voters: 1 }));
  const scene = new Scene(1, plans);
  const make = (options: GroupMemberOptions): Part => {
    const region = new RegionalMember({ ...options, follow: scene.follow(options.place.node) });
    return { member: region.member, services: () => region.services(), stop: () => region.stop() };
  };
  const short = { make, tree: { historyTransactionsMax: 8 }, pageBytesMax: 0 };
  const europe = await scene.group(plans[0]!, short);
  const west = await scene.group(plans[1]!, { make });
  const nodes = [(await europe.led()).place.node, (await west.led()).place.node, "edge"];
  const writer = new SessionClient(scene, "writer", 1, 120_000);
  await writer.open(nodes[0]!);
  const write = async (step: string): Promise<void> => {
    const [kind = "", name] = step.split(" ");
    const pending = writer.write({ [kind]: { path: home + name, version: -1 } });
    await scene.answered(pending);
    expect(codeOf(pending)).toBe("");
  };
  for (const path of ["/d", "/d/k", "/quiet", "/noise"]) await write(`create ${path}`);
  const edge = joinEdge(scene, "edge");
  scene.network.serve("edge", edge.services());
  await scene.run(3_000);
  const cut = (cut: boolean): void => scene.link(europe.names, west.names, { cut });
  return { scene, nodes, write, cut };
}

/** Opens a watch, and returns a function that lists its events or gives the code that ended it. */
async function watch(scene: Scene, node: string, subject: (typeof subjects)[number]) {
  const client = new SessionClient(scene, `${node} ${subject.path} ${subject.kind}`, 0);
  await client.open(node);
  await scene.answered(client.ask({ watch: subject }));
  return (): readonly string[] => {
    const { error } = client.events.at(-1) ?? {};
    if (error !== undefined) return [MeridianError.fromWire(error).code];
    const events = client.events.flatMap((report) => report.events);
    // A copy sends a parent's state again after its children.
    const lines = events.map(({ kind, path, stat }) => `${kind} ${path} ${stat?.version}`);
    // A one-time watch tells its client to read again, whichever event it gets.
    if (subject.kind === EXISTS || subject.kind === CHILD) return lines.map(() => "fired");
    return [...new Set(lines)];
  };
}

test.each([
  ["nothing", [], false],
  ["one write", ["set /d/k"], false],
  ["one creation", ["create /d/new"], false],
  ["two writes", ["set /d/k", "set /d/k"], true],
  ["a creation and a write", ["create /d/new", "set /d/new"], true],
  ["a write and a deletion", ["set /d/k", "delete /d/k"], true],
  ["a deletion and a creation", ["delete /d/k", "create /d/k"], true],
  ["a node that came and went", ["create /d/new", "delete /d/new"], true],
  ["a node that came again", ["create /d/new", "delete /d/new", "create /d/new"], true],
  [
    "a subtree that came and went",
    ["create /d/new", "create /d/new/deep", "delete /d/new/deep", "delete /d/new"],
    true,
  ],
  [
    "a new node whose child went",
    ["create /d/new", "create /d/new/deep", "delete /d/new/deep"],
    true,
  ],
])("after missing %s, a watch has every event or ends", async (_, steps, isSkipped) => {
  const { scene, nodes, write, cut } = await started();
  const watches = [];
  for (const subject of subjects) {
    const told = [];
    for (const node of nodes) told.push(await watch(scene, node, subject));
    watches.push({ subject, told });
  }
  cut(true);
  await scene.run(30_000);
  for (const step of steps) await write(step);
  for (let count = 0; count < 20; count += 1) await write("set /noise");
  cut(false);
  await scene.run(20_000);
  const wrong = watches.filter(({ subject, told }) => {
    const [atHome = [], ...mirrored] = told.map((events) => events());
    const hearsNoise = subject.path === home && subject.kind === PERSISTENT_RECURSIVE;
    const mayEnd = isSkipped && subject.path.startsWith(`${home}/d`);
    return mirrored.some((events) => {
      if (events.includes("COMPACTED")) return !hearsNoise && !mayEnd;
      return hearsNoise || atHome.some((event) => !events.includes(event));
    });
  });
  expect(wrong.map(({ subject, told }) => [subject, told.map((events) => events())])).toEqual([]);
});
