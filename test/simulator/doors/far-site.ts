import type { GroupMemberOptions } from "@meridian/replica";
import { type GroupPlan, Scene } from "@meridian/replica/harness";
import { DoorNode, sites } from "./door-node.ts";
import { execute, znode } from "./znode-work.ts";

const regions = ["east", "europe", "central"];

/**
 * Starts a global tier that east leads, and a node of europe's own cluster. The callers at that
 * node use europe's voter. Each link between two regions takes `linkMs` in one direction.
 */
export async function farSite(seed: number, linkMs: number = 40, voters: number = 1) {
  const groups = sites.map((name, rank) => ({ name, region: regions[rank]!, voters }));
  const global: GroupPlan = { cluster: "global", voters: 0, groups };
  const europe: GroupPlan = { cluster: "europe", voters: 1 };
  // The connections of a process that hangs stay open, and it reads their input when it wakes up.
  const scene = new Scene(seed, [global, europe], [], 30_000);
  const within = (region: string) => [
    `client-${region}`,
    ...scene.topology.flatMap((it) => (it.region === region ? it.node : [])),
  ];
  scene.join("client-europe");
  for (const [at, one] of regions.entries())
    for (const other of regions.slice(0, at))
      scene.link(within(one), within(other), { delayMs: linkMs });
  const make = (options: GroupMemberOptions) => new DoorNode(scene, options, () => undefined);
  const tier = await scene.group(global, { make });
  const entrance = await scene.group(europe, { make });
  const leader = tier.life((await tier.led()).place.node).part as DoorNode;
  const door = entrance.life(entrance.names[0]!).part as DoorNode;
  const voter = tier.names.find((name) => within("europe").includes(name))!;
  await scene.clock.settled(execute(leader, { create: { path: znode } }));
  await scene.run(3_000);
  /** Stops the voter, as SIGSTOP does, until the returned function is called. */
  const hang = (): (() => void) => {
    const { clock } = tier.life(voter);
    scene.isolate(voter);
    clock.pause();
    return () => (scene.heal(), clock.resume());
  };
  return { scene, tier, leader, door, voter, hang };
}

/** See `farSite`. */
export type FarSite = Awaited<ReturnType<typeof farSite>>;
