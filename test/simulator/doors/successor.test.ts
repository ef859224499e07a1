/** A global tier of three sites with one voter each, 40 ms apart. */
import { loseRegion } from "@meridian/fleet/loss";
import { type GroupPlan, Scene } from "@meridian/replica/harness";
import type { GroupMemberOptions } from "@meridian/replica";
import { expect, test } from "vitest";
import { DoorNode, sites } from "./door-node.ts";
import { execute, znode } from "./znode-work.ts";

const regions = ["east", "europe", "central"];
const east = "primary-1";
const europe = "secondary-1";
const central = "third-1";
const ranks = ["primary", "secondary", "tertiary"];

/** Starts the tier, which east leads. */
async function threeSites() {
  const groups = sites.map((name, rank) => ({ name, region: regions[rank]!, voters: 1 }));
  const global: GroupPlan = { cluster: "global", voters: 0, groups };
  const scene = new Scene(1, [global]);
  scene.link([east, central], [europe], { delayMs: 40 });
  scene.link([east], [central], { delayMs: 40 });
  const make = (options: GroupMemberOptions) => new DoorNode(scene, options, () => undefined);
  const tier = await scene.group(global, { make });
  expect((await tier.led()).place.node).toBe(east);
  const nodeAt = (name: string) => tier.life(name).part as DoorNode;
  await scene.clock.settled(execute(nodeAt(east), { create: { path: znode } }));
  await scene.run(3_000);
  return { scene, tier, nodeAt };
}

test("`plan lose` names each site that may be elected", async () => {
  const { scene, tier, nodeAt } = await threeSites();
  const nodes = sites.map((group, rank) => {
    const role = "global-voter";
    return { node: `${group}-1`, region: regions[rank]!, role, group: ranks[rank] };
  });
  const plan = loseRegion({ nodes, zones: [], leader: "east", copyAgeMs: () => 0 }, "east");
  // East's last write reaches central, but not europe, which thus has the shorter log.
  scene.link([east], [europe], { cut: true });
  const set = { path: znode, data: Buffer.from("last"), version: -1 };
  await scene.clock.settled(execute(nodeAt(east), { set }));
  tier.crash(east);
  await scene.run(10_000);
  const elected = (await tier.led()).place.region;
  expect(elected).toBe("central");
  expect(plan.possibleLeaders.get("global")).toEqual(["europe", "central"]);
});
