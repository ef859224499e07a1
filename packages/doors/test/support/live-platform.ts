import { setTimeout as pause } from "node:timers/promises";
import { RegionalMember } from "@meridian/region";
import { GroupMember } from "@meridian/replica";
import { type Group, type GroupOptions, Scene } from "@meridian/replica/harness";
import { stamped, storedEntries } from "@meridian/serving";
import { crash } from "@meridian/transport";
import { type Tree, zonesPath } from "@meridian/tree";
import { expect, onTestFinished } from "vitest";
import { EtcdDoor } from "../../src/etcd/door.ts";
import type { PlatformView } from "../../src/node/clusters.ts";
import { mirrorTest } from "../../src/node/mirror-test.ts";
import { ZookeeperDoor } from "../../src/zookeeper/door.ts";
import { nodeOf } from "../etcd/support/door-node.ts";
import { ExecutingNode } from "./executing-node.ts";
import { run } from "./live-zookeeper.ts";

/** The global tier and the regions `us` and `eu`, running in this process in real time. */
export interface LivePlatform {
  readonly scene: Scene;
  readonly group: (cluster: string) => Group;
  /** Returns the tree of a cluster's leader. */
  tree(cluster: string): Tree;
  /** Opens a ZooKeeper door on a member of a cluster, and returns its address. */
  door(cluster: string, root: string, place?: number): Promise<string>;
  /** Opens an etcd door on a member of a cluster, and returns its address. */
  etcdDoor(cluster: string, root: string): Promise<string>;
  /** Installs these zones in addition to the default ones, as the servers would. */
  setZones(...zones: readonly object[]): Promise<void>;
  /** Adds a zone that the servers refuse now, as an old release could. */
  addOldZone(zone: object): Promise<void>;
}

const usualZones = [
  { prefix: "/global", consistency: "strict" },
  { prefix: "/meridian", consistency: "strict" },
  { prefix: "/regions/{region}", consistency: "regional", home: "{region}" },
];

/** Moves a zone. `whileSealed` runs while neither the old nor the new home accepts its writes. */
export async function move(
  platform: LivePlatform,
  zone: { readonly home: string },
  whileSealed = (): void => {},
): Promise<void> {
  const [from, to] = zone.home === "us" ? ["us", "eu"] : ["eu", "us"];
  // The leader would drive any other seal than that of a takeover by itself.
  await platform.setZones({ ...zone, moving: { to, id: "1", isLost: true } });
  whileSealed();
  await pause(1_000);
  const [index, since] = [platform.tree(from).appliedIndex, platform.tree(to).appliedIndex];
  const moved = { from, incarnation: 1, index, since, fence: index };
  await platform.setZones({ ...zone, home: to, moved });
}

/** Waits for a condition in real time. */
export function eventually(holds: () => unknown): Promise<void> {
  return expect.poll(async () => Boolean(await holds()), { timeout: 60_000 }).toBe(true);
}

/** Starts a platform that shuts down when the test finishes. */
export async function livePlatform(globalVoters = 1): Promise<LivePlatform> {
  const voters = { global: globalVoters, us: 1, eu: 1 };
  const plans = Object.entries(voters).map(([cluster, count]) => ({ cluster, voters: count }));
  const scene = new Scene(1, plans);
  const groups = new Map<string, Group>();
  for (const plan of plans) {
    groups.set(
      plan.cluster,
      await scene.group(plan, plan.cluster === "global" ? global(scene) : region(scene)),
    );
  }
  for (const one of groups.values()) await one.led();
  let isOpen = true;
  const running = run(scene, () => isOpen);
  const [doors, faults]: [(ZookeeperDoor | EtcdDoor)[], object[]] = [[], []];
  onTestFinished(async () => {
    await Promise.all(doors.map((door) => door.close()));
    isOpen = false;
    await running;
    expect(faults).toEqual([]);
  });
  const group = (cluster: string): Group => groups.get(cluster)!;
  const tree = (cluster: string): Tree =>
    (group(cluster).leader ?? group(cluster).members[0]!).tree;
  return {
    scene,
    group,
    tree,
    async door(cluster, root, place = 0) {
      const member = group(cluster).members[place]!;
      const door = await ZookeeperDoor.open({
        node: new ExecutingNode(member.sessions.handlers(), member.place.region),
        platform: viewOf(member, groups, root, scene),
        admission: member.sessions.pipeline.admission,
        host: "127.0.0.1",
        port: 0,
        root,
        status: () => Promise.reject(new Error("not asked")),
        log: { info: () => undefined, error: (fields) => void faults.push(fields) },
      });
      doors.push(door);
      return door.address;
    },
    async etcdDoor(cluster, root) {
      const door = await openEtcdDoor(groups, cluster, root);
      doors.push(door);
      return door.address;
    },
    async setZones(...zones) {
      const named = new Set(zones.map((zone) => (zone as { prefix: string }).prefix));
      const others = usualZones.filter(({ prefix }) => !named.has(prefix));
      const data = Buffer.from(JSON.stringify([...others, ...zones]));
      const { sessions, clock } = group("global").leader!;
      const operation = { kind: "set", path: zonesPath, data, version: -1 } as const;
      const write = { operation, identities: ["super:node"], isOwn: true };
      const outcome = await new Promise((done) => {
        sessions.pipeline.writes.propose(write, clock.nowMs() + 30_000, done);
      });
      expect(outcome).toMatchObject({ kind: "applied", applied: { result: { kind: "node" } } });
      const { version } = tree("global").zones();
      await eventually(() => ["us", "eu"].every((name) => tree(name).zones().version === version));
    },
    addOldZone: (zone) => addOldZone(group("global").leader!, [tree("us"), tree("eu")], zone),
  };
}

async function addOldZone(leader: GroupMember, mirrors: readonly Tree[], zone: object) {
  const { replica, tree, clock } = leader;
  const { version } = tree.zones();
  const table = Buffer.from(JSON.stringify([...storedEntries(tree), zone]));
  const data = stamped(table, tree.holding.zones);
  const operation = { kind: "set", path: zonesPath, data, version } as const;
  const timeMs = Math.floor(clock.wallMs());
  replica.propose({ session: 0, sequence: 0, acknowledged: 0, timeMs, operation });
  await eventually(() => mirrors.every((it) => it.zones().version > version));
}

function openEtcdDoor(groups: Map<string, Group>, cluster: string, root: string) {
  const member = groups.get(cluster)!.members[0]!;
  const { node } = member.place;
  return EtcdDoor.open({
    ...nodeOf(member),
    root,
    connectionTo: () => crash("no test forwards calls over this network"),
    host: "127.0.0.1",
    port: 0,
    random: Math.random,
    clock: groups.get(cluster)!.life(node).clock,
  });
}

function global(scene: Scene): Partial<GroupOptions> {
  return {
    make: (options) => {
      const operate = (address: string) => scene.network.openChannel(options.place.node, address);
      const member = new GroupMember({ ...options, operate });
      return { member, services: () => member.services(), stop: () => member.stop() };
    },
  };
}

function region(scene: Scene): Partial<GroupOptions> {
  return {
    make: (options) => {
      const { node } = options.place;
      const operate = (address: string) => scene.network.openChannel(node, address);
      const part = new RegionalMember({ ...options, follow: scene.follow(node), operate });
      return { member: part.member, services: () => part.services(), stop: () => part.stop() };
    },
  };
}

function viewOf(
  member: GroupMember,
  groups: Map<string, Group>,
  root: string,
  scene: Scene,
): PlatformView {
  const { cluster, region: own } = member.place;
  return {
    cluster,
    region: own,
    clusters: [...groups.keys()],
    ownerOf: (path) => member.tree.ownership(path).cluster,
    isGroup: (name) => member.tree.isGroup(name),
    table: () => member.tree.holding.zones,
    zones: () => member.tree.zonesInForce,
    has: (path) => member.tree.stat(path) !== undefined,
    dataOf: (path) => member.tree.get(path)?.data,
    hasQuota: (path) => member.tree.quotas().some((quota) => quota.path === path),
    arrivalOf: (path) => member.tree.handovers.arrivalOf(path),
    isMirrored: mirrorTest(member, root),
    numberingOf: (origin, incarnation) =>
      member.tree.authorities.numberings.of(origin, incarnation),
    others: member.others,
    connectionTo(address) {
      const channel = scene.network.openChannel(member.place.node, address);
      return { channel, release: () => channel.close() };
    },
  };
}
