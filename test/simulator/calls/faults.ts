import { between, oneOf } from "../platform/shape.ts";
import type { World } from "./world.ts";

/** Ends a fault, apart from restoring the links. */
export type Mend = () => Promise<void> | void;

/** Begins a fault at a voter. */
type Strike = (world: World, voter: string) => Mend | void;

/** After this time, the connections over a cut link break. See `Scene`. */
const detectMs = 1_000;

/** The faults of one voter. Only its own clients may notice them, unless it slows all as leader. */
export const voterFaults = {
  killed: kill,
  stopped(world, voter) {
    // Its callers hear that it has given their calls up, before their connections end.
    world.tier.member(voter).stop();
    world.scene.clock.after(150, () => kill(world, voter));
    return () => world.tier.boot(voter);
  },
  silent: isolate,
  paused(world, voter) {
    isolate(world, voter);
    return pause(world, voter);
  },
  /** Its connections stay open, and carry everything when it resumes. */
  hanging(world, voter) {
    // A link delivers what it holds when its bandwidth grows.
    world.scene.link([voter], world.addresses, { delayMs: 1e6, bytesPerSecond: 1e12 });
    let endMs = Infinity;
    world.silences.push({ nodes: [voter], fromMs: world.nowMs(), endOf: () => endMs });
    const resume = pause(world, voter);
    return () => ((endMs = world.nowMs()), resume());
  },
  /** It loses the other voters, but not the doors that forward to it. */
  deposed(world, voter) {
    world.scene.link([voter], world.tier.names, { cut: true });
  },
  /** After a silence, the doors reach it again, but it has yet to hear the other voters. */
  "late return"(world, voter) {
    isolate(world, voter);
    const doors = world.addresses.filter((it) => !world.tier.names.includes(it));
    const delayMs = between(world.random, 1_200, 2_500);
    world.scene.clock.after(delayMs, () => world.scene.link([voter], doors, { cut: false }));
  },
  lagging(world, voter) {
    if (world.tier.member(voter).replica.isLeader) world.excuseAll();
    const delayMs = between(world.random, 200, 1_800);
    world.scene.link([voter], world.tier.names, { delayMs });
  },
  "slow disk"(world, voter) {
    if (world.tier.member(voter).replica.isLeader) world.excuseAll();
    world.tier.trouble(voter, { delayMs: between(world.random, 200, 900) });
    return () => world.tier.trouble(voter, { delayMs: 1 });
  },
} satisfies Record<string, Strike>;

/** The faults that are not those of one voter. */
export const otherFaults = {
  transfer(world) {
    world.tier.leader!.handOver().catch(world.crash);
  },
  /** No voter reaches another, so that calls wait and are refused. */
  "no quorum"(world) {
    world.excuseAll();
    world.scene.link(world.tier.names, world.tier.names, { cut: true });
  },
  /** A regional node loses all its links. */
  "cut door"(world) {
    const door = oneOf(world.random, world.groups.slice(1)).names[0]!;
    world.siteOf(door)!.mayFail = true;
    isolate(world, door);
  },
  /** A regional node's disk is slow, so its mirror lacks the writes that its door has answered. */
  "lagging mirror"(world) {
    const region = oneOf(world.random, world.groups.slice(1));
    const door = region.names[0]!;
    world.siteOf(door)!.mayFail = true;
    region.trouble(door, { delayMs: between(world.random, 700, 2_500) });
    return () => region.trouble(door, { delayMs: 1 });
  },
} satisfies Record<string, (world: World) => Mend | void>;

function kill(world: World, voter: string): () => Promise<void> {
  world.siteOf(voter)?.end();
  world.tier.crash(voter);
  return () => world.tier.boot(voter);
}

function isolate(world: World, node: string): void {
  const fromMs = world.nowMs();
  world.scene.isolate(node);
  const endOf = (atMs: number): number => Math.max(atMs, fromMs) + detectMs;
  world.silences.push({ nodes: [node], fromMs, endOf });
}

function pause(world: World, voter: string): () => void {
  const { clock } = world.tier.life(voter);
  clock.pause();
  return () => clock.resume();
}
