/**
 * Hosts a cluster of doors for each connection of `door.go`, and prints the address to connect to.
 * The members share this process, with disks and peer links in memory, so a test gets a new cluster
 * in milliseconds and can cut its links. Their clocks follow real time.
 */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

import { EtcdDoor } from "@meridian/doors";
import { identifierOf, nodeOf } from "@meridian/doors/harness";
import { type Group, Scene } from "@meridian/replica/harness";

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
  readonly #doors = new Map<string, EtcdDoor>();
  #lastMs = performance.now();

  private constructor(scene: Scene, group: Group) {
    this.#scene = scene;
    this.#group = group;
  }

  static async found(voters: number): Promise<DoorCluster> {
    const plan = { cluster: "us-west", voters };
    const scene = new Scene(1, [plan]);
    const group = await scene.group(plan, { timing, limits });
    await group.led();
    return new DoorCluster(scene, group);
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
    }
    if (order.kind === "link") {
      const others = names.filter((_, at) => order.others.includes(at));
      this.#scene.link([name], others.length > 0 ? others : names, { cut: order.isCut });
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

  async #start(name: string, { progressMs, files }: Order & { kind: "start" }): Promise<void> {
    const group = this.#group;
    if (!group.runs(name)) await group.boot(name);
    const door = await EtcdDoor.open({
      ...nodeOf(group.member(name)),
      root: "/regions/us-west/etcd",
      host: "127.0.0.1",
      port: 0,
      progressMs,
      security: files && securityOf(files),
      random: Math.random,
      clock: group.life(name).clock,
    });
    this.#doors.set(name, door);
  }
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
