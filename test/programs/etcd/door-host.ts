/**
 * Hosts a cluster of doors for each connection of `door.go`, and prints the address to connect to.
 * The members share this process, with disks and peer links in memory, so a test gets a new cluster
 * in milliseconds and can cut its links. Their clocks follow real time.
 *
 * With `--far`, the members are the global tier, and each one's door is in a region of its own.
 * That region stops, starts and is cut off together with the member.
 */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

import { EtcdDoor, RelayHost } from "@meridian/doors";
import { identifierOf, nodeOf } from "@meridian/doors/harness";
import { RegionalMember } from "@meridian/region";
import { GroupMember } from "@meridian/replica";
import { type Group, type GroupOptions, Scene } from "@meridian/replica/harness";

const isFar = process.argv.includes("--far");

/** A request of `door.go`. `member` is a place in the cluster. */
type Order = { readonly member: number } & (
  | { readonly kind: "found"; readonly voters: number }
  | { readonly kind: "start"; readonly progressMs: number; readonly files?: readonly string[] }
  | { readonly kind: "link"; readonly isCut: boolean; readonly others: readonly number[] }
  | { readonly kind: "look" | "settle" | "stop" }
);

/** The election timing of etcd's test framework, which its tests rely on. */
const timing = {
  tickMs: 10,
  electionTicks: 10,
  electionJitterTicks: 10,
  heartbeatTicks: 2,
  leaseTicks: 10,
};
/** etcd ends the streams that require a leader after three election timeouts. */
const limits = { leaderlessMaxMs: 300 };

/** The members of one test, with their doors. */
class DoorCluster {
  readonly #scene: Scene;
  readonly #group: Group;
  /** The region of each member's door, if that is far. */
  readonly #regions: readonly Group[];
  readonly #doors = new Map<string, EtcdDoor>();
  #lastMs = performance.now();

  private constructor(scene: Scene, group: Group, regions: readonly Group[]) {
    this.#regions = regions;
    this.#scene = scene;
    this.#group = group;
  }

  static async found(voters: number): Promise<DoorCluster> {
    const plan = { cluster: isFar ? "global" : "us-west", voters };
    const plans = Array.from({ length: isFar ? voters : 0 }, (_, at) => {
      return { cluster: `site${at}`, voters: 1 };
    });
    const scene = new Scene(1, [plan, ...plans]);
    const group = await scene.group(plan, { timing, limits, ...(isFar && { make: owner }) });
    const regions: Group[] = [];
    for (const each of plans) regions.push(await scene.group(each, { make: regional(scene) }));
    for (const each of [group, ...regions]) await each.led();
    return new DoorCluster(scene, group, regions);
  }

  /** Lets the members' time catch up with real time, unless the machine is too busy for that. */
  async advance(): Promise<void> {
    const [sinceMs, nowMs] = [this.#lastMs, performance.now()];
    this.#lastMs = nowMs;
    await this.#scene.run(Math.min(nowMs - sinceMs, 250));
  }

  /** Carries out an order, and returns the state of its member. */
  async obey(order: Order): Promise<object> {
    const [group, { names }] = [this.#group, this.#group];
    const name = names[order.member] ?? "";
    if (order.kind === "start") await this.#start(name, order);
    // The doors register, and the time ends in which a new leader lets no lease expire.
    if (order.kind === "settle") await this.#scene.run(2_000);
    if (order.kind === "stop") {
      await this.#doors.get(name)?.close();
      this.#doors.delete(name);
      await group.stop(name);
      const region = this.#regions[order.member];
      await region?.stop(region.names[0] ?? "");
    }
    if (order.kind === "link") {
      const siteOf = (at: number) => [names[at] ?? "", ...(this.#regions[at]?.names ?? [])];
      const others = order.others.length > 0 ? order.others : [...names.keys()];
      const far = others.filter((at) => at !== order.member).flatMap(siteOf);
      this.#scene.link(siteOf(order.member), far, { cut: order.isCut });
    }
    const leader = group.runs(name) ? group.member(name).leader : undefined;
    return {
      address: this.#doors.get(name)?.address ?? "",
      id: String(identifierOf(name)),
      leader: String(leader === undefined ? 0 : identifierOf(leader)),
    };
  }

  async close(): Promise<void> {
    await Promise.all([...this.#doors.values()].map((door) => door.close()));
  }

  async #start(name: string, order: Order & { kind: "start" }): Promise<void> {
    const { progressMs, files } = order;
    if (!this.#group.runs(name)) await this.#group.boot(name);
    const group = this.#regions[order.member] ?? this.#group;
    const node = isFar ? (group.names[0] ?? "") : name;
    if (!group.runs(node)) await group.boot(node);
    // A door chooses its way by the zones that its node knows.
    await this.#scene.until(
      "the node has zones",
      () => !isFar || group.member(node).tree.cluster !== "",
    );
    const door = await EtcdDoor.open({
      ...nodeOf(group.member(node)),
      root: isFar ? "/global/etcd" : "/regions/us-west/etcd",
      connectionTo: (address) => {
        const channel = this.#scene.network.openChannel(node, address);
        return { channel, release: () => channel.close() };
      },
      host: "127.0.0.1",
      port: 0,
      progressMs,
      security: files && securityOf(files),
      random: Math.random,
      clock: group.life(node).clock,
    });
    this.#doors.set(name, door);
  }
}

/** A global voter that serves the calls of doors. */
const owner: GroupOptions["make"] = (options) => {
  const member = new GroupMember(options);
  const parts = { random: Math.random, clock: member.clock };
  const host = new RelayHost({ ...nodeOf(member), ...parts });
  return {
    member,
    services: () => ({ ...member.services(), relay: (frames) => host.accept(frames) }),
    stop: () => (host.close(), member.stop()),
  };
};

function regional(scene: Scene): GroupOptions["make"] {
  return (options) => {
    const { node } = options.place;
    const operate = (address: string) => scene.network.openChannel(node, address);
    const part = new RegionalMember({ ...options, follow: scene.follow(node), operate });
    return { member: part.member, services: () => part.services(), stop: () => part.stop() };
  };
}

function securityOf([certificate = "", key = "", authority = ""]: readonly string[]) {
  const current = {
    certificate: readFileSync(certificate),
    key: readFileSync(key),
    authority: readFileSync(authority),
  };
  return { tls: { current, onRenewal: () => () => undefined }, onRefusal: () => undefined };
}

/** Serves one cluster. Orders and time take turns, since both advance the same clock. */
async function serve(socket: Socket): Promise<void> {
  const orders: Order[] = [];
  socket.on("error", () => socket.destroy());
  const lines = createInterface(socket).on("error", () => socket.destroy());
  lines.on("line", (line) => orders.push(JSON.parse(line) as Order));
  let cluster: DoorCluster | undefined;
  while (!socket.destroyed) {
    await cluster?.advance();
    const order = orders.shift();
    if (order?.kind === "found") cluster = await DoorCluster.found(order.voters);
    if (order === undefined) await sleep(1);
    else socket.write(`${JSON.stringify(await cluster?.obey(order))}\n`);
  }
  await cluster?.close();
}

const server = createServer({ noDelay: true }, (socket) => void serve(socket));
await once(server.listen(0, "127.0.0.1"), "listening");
console.info(`127.0.0.1:${(server.address() as AddressInfo).port}`);
process.stdin.resume().once("end", () => process.exit());
