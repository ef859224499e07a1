import { RegionalMember } from "@meridian/region";
import type { GroupMemberOptions } from "@meridian/replica";
import {
  codeOf,
  type Group,
  type GroupOptions,
  type Part,
  type Pending,
  Scene,
  SessionClient,
} from "@meridian/replica/harness";

const regions = ["eu-west", "us-west", "apac"];
const plans = ["global", ...regions].map((cluster) => ({ cluster, voters: 3 }));

/** A platform of three regions. Writes go to `home`. */
export interface Fleet {
  readonly scene: Scene;
  readonly global: Group;
  readonly home: Group;
  readonly others: readonly Group[];
}

function regional(scene: Scene): Partial<GroupOptions> {
  return {
    make: (options: GroupMemberOptions): Part => {
      const follow = scene.follow(options.place.node);
      const region = new RegionalMember({ ...options, follow });
      const services = () => region.services();
      return { member: region.member, services, stop: () => region.stop() };
    },
  };
}

/** Starts regions 40 ms apart. Writes in all zones but /async follow `rules`. */
export async function startFleet(seed: number, rules: object): Promise<Fleet> {
  const scene = new Scene(seed, plans);
  const groups: Group[] = [];
  for (const plan of plans) {
    groups.push(await scene.group(plan, plan.cluster === "global" ? {} : regional(scene)));
  }
  for (const group of groups) await group.led();
  const [global, home, ...others] = groups;
  if (global === undefined || home === undefined) throw new Error("there are four groups");
  for (const group of others) scene.link(home.names, group.names, { delayMs: 40 });
  const operator = await clientOf(scene, global, 1);
  const table = [
    { prefix: "/global", consistency: "strict" },
    { prefix: "/meridian", consistency: "strict" },
    { prefix: "/regions/{region}", consistency: "regional", home: "{region}", ...rules },
    { prefix: "/shared", consistency: "eventual", ...rules },
    { prefix: "/async", consistency: "eventual" },
  ];
  const written = operator.set("/meridian/zones", JSON.stringify(table));
  await scene.answered(written);
  if (codeOf(written) !== "") throw new Error(written.response?.error?.message);
  await scene.until("all regions follow the table", () => {
    const members = [home, ...others].flatMap((group) => group.members);
    return members.every(({ tree }) => tree.zones().version > 0);
  });
  return { scene, global, home, others };
}

/** Creates a client with a session at a group's leader. */
export async function clientOf(
  scene: Scene,
  group: Group,
  session: number,
): Promise<SessionClient> {
  const leader = await group.led();
  const client = new SessionClient(scene, `client ${session}`, session, 60_000);
  await client.open(leader.place.node);
  return client;
}

/** The fate of a client's acknowledged writes after its region was destroyed. */
export interface Survival {
  readonly acknowledged: readonly Pending[];
  /** Number of acknowledged writes that each of the other regions holds. */
  readonly held: readonly number[];
}

/** Writes below `root`, and destroys the home region right after one of the acknowledgements. */
export async function destroyHome({ scene, home, others }: Fleet, root: string): Promise<Survival> {
  // Connect to a follower, which learns from the leader what the other regions hold.
  const client = new SessionClient(scene, "client", 2, 60_000);
  const { place } = await home.led();
  await client.open(home.names.find((name) => name !== place.node) ?? "");
  const writes: Pending[] = [];
  const last = 10 + Math.floor(scene.random() * 30);
  const done = (): Pending[] => {
    return writes.filter((one) => one.response !== undefined && codeOf(one) === "");
  };
  while (done().length < last) {
    writes.push(client.create(`${root}/${writes.length}`));
    await scene.run(scene.random() * 20);
  }
  // Messages still in flight are lost as well.
  scene.isolate(...home.names);
  for (const name of home.names) home.crash(name);
  const acknowledged = done();
  await scene.run(2_000);
  const held = others.map(({ members }) => {
    const paths = acknowledged.map(({ request }) => request.create?.path ?? "");
    return paths.filter((path) => members[0]?.tree.get(path) !== undefined).length;
  });
  return { acknowledged, held };
}
