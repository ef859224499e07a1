import { setTimeout as pause } from "node:timers/promises";
import { storeFacts } from "@meridian/control";
import { Scene } from "@meridian/replica/harness";
import type { Tree } from "@meridian/tree";
import { ZookeeperDoor, type ZookeeperDoorOptions } from "../../src/zookeeper/door.ts";
import { ExecutingNode } from "./executing-node.ts";

/** The doors of an in-process cluster, for use with real clients. Its clock runs in real time. */
export interface LiveDoors {
  /** A connect string that lists all the doors. */
  readonly addresses: string;
  readonly doors: readonly ZookeeperDoor[];
  /** The first member's tree. */
  readonly tree: Tree;
  /** The first member, for requests in Meridian's native protocol. */
  readonly node: ExecutingNode;
  /** Number of watches at the first member. */
  watches(): number;
  /** Creates a node with JSON data, anywhere in the tree. */
  create(path: string, value: object): Promise<unknown>;
  /** Crashes a member. Its door stays open. */
  crash(place: number): void;
  /** Restarts a crashed member, without its door. */
  boot(place: number): Promise<unknown>;
  close(): Promise<void>;
}

/** Opens a door on each member of a new cluster. */
export async function openZookeeperDoors(
  voters = 1,
  security?: ZookeeperDoorOptions["security"],
  {
    cluster = "us-west",
    root = "/regions/us-west",
    limits = {},
    beforeStatus = () => Promise.resolve(),
  } = {},
): Promise<LiveDoors> {
  const plan = { cluster, voters };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan, { limits });
  await group.led();
  let isOpen = true;
  const running = run(scene, () => isOpen);
  const faults: string[] = [];
  const doors = await Promise.all(
    group.members.map((member) => {
      const { coordination } = member.services();
      if (coordination === undefined) throw new Error("a voter serves clients");
      const state = { version: "0", state: "leader", uptimeMs: 0, followers: [] };
      return ZookeeperDoor.open({
        node: new ExecutingNode(coordination),
        admission: member.sessions.pipeline.admission,
        host: "127.0.0.1",
        port: 0,
        root,
        security,
        status: async (withPaths = false) => {
          await beforeStatus();
          return { ...state, store: storeFacts(member.tree, { root, withPaths }) };
        },
        log: { info: () => {}, error: (fields) => void faults.push(JSON.stringify(fields)) },
      });
    }),
  );
  const names = group.members.map(({ place }) => place.node);
  const [first] = group.members;
  if (first === undefined) throw new Error("a cluster has members");
  return {
    doors,
    watches: () => first.sessions.watches.size,
    node: new ExecutingNode(first.sessions.handlers()),
    create: (path, value) => {
      const create = { path, data: Buffer.from(JSON.stringify(value)) };
      return new ExecutingNode(first.sessions.handlers()).execute({ create, ownWork: true });
    },
    crash: (place) => group.crash(names[place] ?? "", 0),
    boot: (place) => group.boot(names[place] ?? ""),
    tree: first.tree,
    addresses: doors.map(({ address }) => address).join(","),
    async close() {
      await Promise.all(doors.map((door) => door.close()));
      isOpen = false;
      await running;
      if (faults.length > 0) throw new Error(`a door failed: ${faults.join("\n")}`);
    },
  };
}

/** Runs a scene in real time for as long as `isOpen` returns true. */
export async function run(scene: Scene, isOpen: () => boolean): Promise<void> {
  let lastMs = performance.now();
  while (isOpen()) {
    const nowMs = performance.now();
    await scene.run(Math.min(Math.max(1, Math.floor(nowMs - lastMs)), 50));
    lastMs = nowMs;
    await pause(1);
  }
}
