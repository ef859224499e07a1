import { roots } from "../doors/door-node.ts";
import { between, oneOf } from "../platform/shape.ts";
import type { Counts, Scenario, Trace } from "../scenario.ts";
import { EtcdStore } from "./etcd-store.ts";
import { type Mend, otherFaults, voterFaults } from "./faults.ts";
import { keyWork } from "./key-work.ts";
import { leaderWork } from "./leader-work.ts";
import { leaseWork, steadyLeases } from "./lease-work.ts";
import { lockWork } from "./lock-work.ts";
import { createStore, moveStore } from "./moves.ts";
import { recipeWork } from "./recipe-work.ts";
import { sdkWork } from "./sdk-work.ts";
import { World } from "./world.ts";
import { createZnode, plainWork, zookeeperWork } from "./znode-work.ts";

type VoterFault = keyof typeof voterFaults;
type Fault = VoterFault | keyof typeof otherFaults | "move";

const faults = [
  ...Object.keys(voterFaults),
  ...Object.keys(otherFaults),
  "deposed",
  "hanging",
  "move",
] as readonly Fault[];

/** Prepares clients at all sites, and starts their loops. */
type Work = (world: World, store: EtcdStore) => Promise<void> | void;

const etcdWorks: Readonly<Record<string, Work>> = {
  keys: keyWork,
  locks: lockWork,
  leases: leaseWork,
};
const otherWorks: Readonly<Record<string, Work>> = {
  leader: leaderWork,
  zookeeper: zookeeperWork,
  plain: plainWork,
  recipes: recipeWork,
  sdk: sdkWork,
};

/** The clients that a fault must meet. */
const aimedAt: Partial<Record<Fault, string>> = { move: "locks", "lagging mirror": "keys" };

/** The calls that must succeed in some seeds, by way in. */
const methods = Object.entries({
  etcd: "Put DeleteRange Txn LeaseGrant LeaseRevoke Lock Unlock Campaign Proclaim Resign",
  zookeeper: "create setData delete",
  plain: "set multi",
  recipe: "openSession keepAlive closeSession lock unlock campaign resign add",
  sdk: "set lock election",
}).flatMap(([way, names]) => names.split(" ").map((name) => `${way} ${name}`));

/** Clients write, wait and give up at every way in, while one voter fails or a store moves. */
export const calls: Scenario = {
  name: "calls",
  description: "locks, renewals and abandoned writes at every way in, while voters fail",
  run,
  required: {
    ...Object.fromEntries(faults.map((fault) => [`fault: ${fault}`, 0.05])),
    ...Object.fromEntries(methods.map((method) => [method, 0.01])),
    "new leaders": 0.3,
    "faults of the leader": 0.2,
    "faults of a follower": 0.2,
    "callers that give up": 0.6,
    deadlines: 0.6,
    "contended locks": 0.4,
    "locks with a lease": 0.3,
    "locks without a lease": 0.08,
    "locks asked again": 0.3,
    "waiters that leave": 0.3,
    "late renewals": 0.2,
    "renewals too late": 0.1,
    "renewals after revocation": 0.2,
    "watches after a write": 0.04,
    "watches after a permission": 0.04,
    "recorded stores": 0.1,
    witnesses: 0.1,
  },
};

async function run(seed: number, trace: Trace): Promise<Counts> {
  const world = new World(seed, trace);
  const { scene, random } = world;
  const fault = faults[seed % faults.length]!;
  await world.start();
  const isRecorded = fault === "move" || random() < 0.2;
  const store = isRecorded ? await createStore(world) : new EtcdStore(world, roots.etcd, false);
  await createZnode(world);
  // Each seed has only some kinds of client, which keeps it cheap.
  const works = Object.entries({ ...etcdWorks, ...otherWorks });
  const first = oneOf(random, Object.entries(etcdWorks));
  const second = works.find(([name]) => name === aimedAt[fault]) ?? oneOf(random, works);
  const drawn = new Map([first, second]);
  await scene.clock.settled(steadyLeases(world, store));
  world.announce(`clients: ${[...drawn.keys()].join(", ")}; etcd at ${store.root}`);
  await scene.clock.settled(
    Promise.all([...drawn.values()].map((work) => Promise.resolve(work(world, store)))),
  );
  await scene.run(between(random, 500, 1_500));
  world.counter.count(`fault: ${fault}`);
  if (fault === "move") await moveStore(world, store);
  else await suffer(world, fault);
  world.fault.ended.abort();
  await scene.run(1_500);
  await finish(world);
  return world.counter.all;
}

/** Begins a fault amid a burst of calls, lets it last, and ends it. */
async function suffer(world: World, fault: Exclude<Fault, "move">): Promise<void> {
  const { scene, random, tier } = world;
  world.rouse(2 * world.tripMs);
  await scene.run(between(random, 0, world.tripMs));
  const leader = tier.leader!.place.node;
  const mend = strike(world, fault, leader);
  world.fault.begun.abort();
  await scene.run(between(random, 300, 2_000));
  world.paceMs = 800;
  await scene.run(oneOf(random, [0, 1_000, 2_000, 5_500]));
  if (tier.leader?.place.node !== leader) world.counter.count("new leaders");
  world.announce("the fault ends");
  world.paceMs = 300;
  for (const address of world.addresses) world.restoreLinks(address);
  await mend?.();
}

function strike(world: World, fault: Exclude<Fault, "move">, leader: string): Mend | void {
  if (!(fault in voterFaults)) {
    world.announce(`fault: ${fault}`);
    return otherFaults[fault as keyof typeof otherFaults](world);
  }
  // A follower matters most to the regional node beside it.
  const followers = world.tier.followers.map(({ place }) => place);
  const beside = followers.find(({ region }) => world.scene.regions.includes(region));
  const follower = (beside ?? oneOf(world.random, followers)).node;
  const voter = world.random() < (fault === "deposed" ? 0.8 : 0.4) ? leader : follower;
  world.counter.count(voter === leader ? "faults of the leader" : "faults of a follower");
  world.announce(`fault: ${fault}, ${voter}; ${leader} leads`);
  const site = world.siteOf(voter);
  if (site !== undefined) site.mayFail = true;
  return voterFaults[fault as VoterFault](world, voter);
}

/** Ends the loops, and runs the final checks. @throws {Findings} */
async function finish(world: World): Promise<void> {
  const { scene, loops } = world;
  const drain = (forMs: number): Promise<void> => {
    const untilMs = world.nowMs() + forMs;
    return scene.until("the loops end", () => loops.size === 0 || world.nowMs() >= untilMs);
  };
  world.paceMs = 0;
  world.rouse(0);
  await drain(12_000);
  world.closing.abort();
  await drain(12_000);
  for (const { what } of loops) world.report("call hangs", what);
  // Withdrawals finish, and a lease whose renewal was confirmed in vain ends.
  await scene.run(1_500);
  for (const audit of world.audits) audit();
  try {
    world.log.ledger.check();
  } catch (error) {
    world.report("write applied twice or after a refusal", String(error));
  }
  world.verdict.pronounce();
}
