import { setTimeout as pause } from "node:timers/promises";
import type { GroupMember, MemberLimits, MemoryBudget } from "@meridian/replica";
import { Scene } from "@meridian/replica/harness";
import { crash } from "@meridian/transport";
import type { Encodable, IChangeMembersRequest } from "@meridian/wire";
import { vi } from "vitest";
import { EtcdDoor, type EtcdDoorOptions } from "../../../src/etcd/door.ts";
import { nodeOf } from "./door-node.ts";

/** The doors of an in-process cluster, for use with real clients. Its clock runs in real time. */
export interface LiveDoors {
  readonly doors: readonly EtcdDoor[];
  /** The members behind the doors. */
  readonly members: readonly GroupMember[];
  /** The scene that provides the members' network. */
  readonly scene: Scene;
  /** Starts an empty member at `NODE:7400`, with a door. `change` adds it to the cluster. */
  start(node: string): Promise<{ readonly member: GroupMember; readonly door: EtcdDoor }>;
  /** Asks the leader to change the membership. */
  change(request: Encodable<IChangeMembersRequest>): Promise<void>;
  /** Moves the wall clock of the doors ahead. */
  moveWallClock(byMs: number): void;
  close(): Promise<void>;
}

/** Opens a door on each member of a new cluster. */
export async function openDoors(
  voters = 1,
  root = "/regions/us-west/etcd",
  security?: EtcdDoorOptions["security"],
  limits: Partial<MemberLimits> = {},
  memoryBudget?: MemoryBudget,
): Promise<LiveDoors> {
  const plan = { cluster: "us-west", voters };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan, { limits, memoryBudget });
  await group.led();
  let isOpen = true;
  const running = run(scene, () => isOpen);
  let aheadMs = 0;
  const open = (member: GroupMember): Promise<EtcdDoor> => {
    const { clock } = group.life(member.place.node);
    const place = { host: "127.0.0.1", port: 0 };
    // `auth enable` asks the other members, as a server's channels let it.
    const channelTo = scene.operate(member.place.node);
    member.others.channelOf = ({ address }) => channelTo(address);
    return EtcdDoor.open({
      ...nodeOf(member),
      root,
      connectionTo: () => crash("the member owns the root"),
      ...place,
      security,
      random: Math.random,
      clock: {
        after: clock.after.bind(clock),
        defer: clock.defer.bind(clock),
        nowMs: () => clock.nowMs(),
        wallMs: () => clock.wallMs() + aheadMs,
      },
    });
  };
  const doors = await Promise.all(group.members.map(open));
  scene.join("operator");
  return {
    doors,
    members: group.members,
    scene,
    async start(node) {
      const place = { cluster: plan.cluster, region: plan.cluster, group: "voters" };
      const address = `${node}:7400`;
      group.welcome({ ...place, node, address, addressFrom: {}, role: "regional-voter" });
      await group.boot(node);
      const member = group.member(node);
      const door = await open(member);
      doors.push(door);
      return { member, door };
    },
    async change(request) {
      const channel = scene.network.openChannel("operator", group.leader?.place.node ?? "");
      // A newly elected leader rejects membership changes.
      await vi.waitFor(() => channel.changeMembers(request), { timeout: 60_000 });
    },
    moveWallClock: (byMs) => void (aheadMs += byMs),
    async close() {
      await Promise.all(doors.map((door) => door.close()));
      isOpen = false;
      await running;
    },
  };
}

async function run(scene: Scene, isOpen: () => boolean): Promise<void> {
  let lastMs = performance.now();
  while (isOpen()) {
    const nowMs = performance.now();
    await scene.run(Math.min(Math.max(1, Math.floor(nowMs - lastMs)), 50));
    lastMs = nowMs;
    await pause(1);
  }
}
