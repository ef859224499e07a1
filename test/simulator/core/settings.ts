import { GroupMember, type GroupMemberOptions, type ReplicaTiming } from "@meridian/replica";
import type { Part } from "@meridian/replica/harness";
import type { Scenario, Trace } from "../scenario.ts";
import { type Strike, strikes } from "./faults.ts";
import { type Cast, GroupRun } from "./group-run.ts";
import { Draw } from "./setup.ts";
import type { World } from "./world.ts";

/** A group whose members draw their timeouts, and whether they use leases, at each start. */
export const settings: Scenario = {
  name: "settings",
  description: "one group whose members differ in timeouts and leases, and restart with others",
  run: (seed, trace) => new GroupRun(seed, castOf(seed, trace), trace).run(),
  required: { "leader change": 0.9, "leader cut off": 0.8, "read after a write elsewhere": 0.9 },
};

/** Faults in which a leader keeps its readers while the others elect a successor. */
const successions: Readonly<Record<string, Strike>> = {
  "leader cut off": (world) => void cutOffLeader(world),

  "restart behind a cut"(world) {
    for (const name of cutOffLeader(world)) world.crash(name, world.setup.keepUnsynced, 10);
  },
};

/** Cuts the leader off from the other nodes, and returns those. */
function cutOffLeader(world: World): readonly string[] {
  const leader = world.group.leader?.place.node;
  if (leader === undefined) return [];
  const others = world.names.filter((name) => name !== leader);
  const reason = `${leader} is cut off at ${world.nowMs}`;
  world.count("leader cut off");
  world.ledger.note(reason);
  world.links.part(reason, [leader], others);
  world.later(1_000 + world.below(1_000), () => world.links.mend(reason));
  return others;
}

function castOf(seed: number, trace: Trace): Cast {
  const draw = new Draw(seed);
  const sites = ["primary", "secondary", "witness"].map((name) => {
    return { name, region: name, voters: 1, witness: name === "witness" };
  });
  const region = { cluster: "us-west", voters: draw.pick(3, 3, 5), observers: draw.pick(0, 1) };
  const layout =
    draw.below(4) === 0
      ? { plan: { cluster: "global", voters: 0, groups: sites }, root: "/global" }
      : { plan: region, root: "/regions/us-west" };
  const make = (options: GroupMemberOptions): Part => {
    const timing = timingOf(draw);
    trace.setup(`${options.place.node} starts with ${JSON.stringify(timing)}`);
    const member = new GroupMember({ ...options, timing });
    return { member, services: () => member.services(), stop: () => member.stop() };
  };
  // A member with long timeouts seldom wins an election, so transfers bring it into office.
  const setup = draw.setup([
    "crash",
    "torn write",
    "partition",
    "delay",
    "flaky",
    "pause",
    "sleep",
  ]);
  const faults = [...setup.faults, ...Object.keys(successions), "transfer"];
  return {
    setup: { ...setup, faults, clients: 3, safetyMs: 15_000, faultGapMs: 700 },
    stage: { ...layout, options: { make } },
    strikes: { ...strikes, ...successions },
  };
}

function timingOf(draw: Draw): ReplicaTiming {
  const tickMs = draw.pick(20, 50, 100);
  const electionTicks = draw.pick(300, 300, 2_000) / tickMs;
  return {
    tickMs,
    electionTicks,
    electionJitterTicks: 4,
    heartbeatTicks: draw.pick(1, 2),
    leaseTicks: electionTicks,
    stepDownTicks: draw.pick(2_000, 4_000) / tickMs,
    ...(draw.below(5) > 0 && { reads: "lease" }),
  };
}
