import { mirrorTest, type ZookeeperDoor } from "@meridian/doors";
import {
  bodyOf,
  type ConnectResponse,
  creation,
  dataAndStat,
  statOnly,
} from "@meridian/doors/simulation";
import { opcode, pathVersion, pathWatch, setDataRequest } from "@meridian/doors/zookeeper-protocol";
import type { Caller } from "@meridian/transport";
import { type Encodable, type IRequest, MeridianError, Request, Response } from "@meridian/wire";
import { roots } from "../doors/door-node.ts";
import type { Bounds } from "../doors/etcd-client.ts";
import { execute, znode } from "../doors/znode-work.ts";
import { ZookeeperClient } from "../doors/zookeeper-client.ts";
import { oneOf } from "../platform/shape.ts";
import type { StoreNode } from "../stores/store-node.ts";
import { Register } from "./register.ts";
import type { Site } from "./site.ts";
import type { World } from "./world.ts";

const path = znode.slice(roots.zookeeper.length);
const ephemeral = 1;

/** Creates the znode that all clients but etcd's write, and waits until all sites have it. */
export async function createZnode({ scene, sites }: World): Promise<void> {
  await scene.clock.settled(execute(sites[0]!.node!, { create: { path: znode } }));
  const isReady = ({ member }: StoreNode) =>
    member.tree.stat(znode) &&
    (member.place.tier === "global" || mirrorTest(member, roots.zookeeper)("global"));
  await scene.until("all sites have the znode", () => sites.every(({ node }) => isReady(node!)));
}

/** At every site, writes the znode through the router, with and without a request id. */
export function plainWork(world: World): void {
  for (const site of world.sites) {
    world.repeat(`plain writes at ${site.name}`, async () => {
      const value = world.nextValue();
      const set = { set: { path: znode, data: Buffer.from(value), version: -1 } };
      const isMulti = world.random() < 0.3;
      const request: Encodable<IRequest> = {
        ...(isMulti ? { multi: { operations: [set] } } : set),
        requestId: world.random() < 0.3 ? `request-${value.slice(1, -1)}` : "",
      };
      const judge = new Register(world, znode, site.name).begin(true);
      const outcome = await site.call({
        what: isMulti ? "plain multi" : "plain set",
        value,
        patience: world.patience(),
        run: (bounds, node) => send(node, request, bounds),
      });
      if (outcome.kind === "done" && !isMulti)
        judge({ value, count: outcome.answer.node!.stat!.version + 1 });
    });
  }
}

/** The caller of a plain call, as a node's port describes it. */
export function callerOf({ member }: StoreNode, { signal, deadlineAtMs }: Bounds): Caller {
  return {
    address: "client:1",
    signal,
    get deadlineMs() {
      if (deadlineAtMs === Infinity) return undefined;
      return Math.max(0, Math.round(deadlineAtMs - member.clock.nowMs()));
    },
  };
}

async function send(node: StoreNode, request: Encodable<IRequest>, bounds: Bounds) {
  const whole = Request.decode(Request.encode(request));
  const { response } = await node.services().coordination!.execute(whole, callerOf(node, bounds));
  if (response.error) throw MeridianError.fromWire(response.error);
  return Response.decode(Response.encode(response));
}

/** At every site, holds a ZooKeeper session that writes, and reads without `sync`. */
export async function zookeeperWork(world: World): Promise<void> {
  const sessions = world.sites.map((site) => new Session(world, site));
  await Promise.all(sessions.map((session) => session.open()));
  for (const session of sessions) session.start();
}

/** A session whose client gives up by closing its connection, and then connects again. */
class Session {
  readonly #world: World;
  readonly #site: Site;
  readonly #register: Register;
  readonly #timeoutMs: number;
  readonly #doors = new Map<StoreNode, ZookeeperDoor>();
  #client: ZookeeperClient | undefined;
  #node: StoreNode | undefined;
  #terms: ConnectResponse | undefined;
  #hasExpired = false;

  constructor(world: World, site: Site) {
    this.#world = world;
    this.#site = site;
    this.#register = new Register(world, znode, `ZooKeeper's client at ${site.name}`);
    this.#timeoutMs = oneOf(world.random, [4_000, 6_000]);
  }

  async open(): Promise<void> {
    const client = await this.#connected(this.#site.node!);
    await client!.call(opcode.create, creation(`/held-by-${this.#site.name}`, ephemeral));
  }

  start(): void {
    const [world, site] = [this.#world, this.#site];
    const ping = (): void => {
      if (this.#client?.isOpen && this.#node === site.node) site.enter(() => this.#client?.ping());
      world.scene.clock.after(this.#timeoutMs / 3, ping);
    };
    ping();
    world.repeat(`ZooKeeper calls at ${site.name}`, () => this.#step());
    world.audits.push(() => {
      const { deletedAtMs } = world.log.lifeOf(`${roots.zookeeper}/held-by-${site.name}`)!;
      if (deletedAtMs !== undefined && !site.mayFail)
        world.report("session ends", `ZooKeeper's session at ${site.name}, at ${deletedAtMs}`);
    });
  }

  async #step(): Promise<void> {
    const value = this.#world.nextValue();
    if (this.#world.random() < 0.2) {
      const own = `/own-${value.slice(1, -1)}`;
      if (await this.#call("create", creation(own)))
        await this.#call("delete", bodyOf(pathVersion, { path: own, version: -1 }));
    } else {
      const judge = this.#register.begin(true);
      const set = bodyOf(setDataRequest, { path, data: Buffer.from(value), version: -1 });
      const answer = await this.#call("setData", set, value);
      if (answer) judge({ value, count: statOnly.read(answer).stat.version + 1 });
    }
    const judge = this.#register.begin(false);
    const answer = await this.#call("getData", bodyOf(pathWatch, { path, watch: false }));
    if (answer === undefined) return;
    const { data, stat } = dataAndStat.read(answer);
    judge({ value: Buffer.from(data ?? []).toString(), count: stat.version + 1 });
  }

  async #call(method: keyof typeof opcode, body: Buffer, value?: string) {
    const [world, site] = [this.#world, this.#site];
    if (!this.#client?.isOpen || this.#node !== site.node)
      await site.call({ what: "zookeeper connect", run: (_, node) => this.#connected(node) });
    const client = this.#client;
    if (!client?.isOpen || this.#node !== site.node) return undefined;
    const forMs = value === undefined ? undefined : world.patience()?.forMs;
    const outcome = await site.call({
      what: `zookeeper ${method}`,
      value,
      patience: forMs === undefined ? undefined : { kind: "gives up", forMs },
      run({ signal }) {
        signal.addEventListener("abort", () => client.close());
        return client.call(opcode[method], body);
      },
    });
    return outcome.kind === "done" ? outcome.answer : undefined;
  }

  /** Connects to a node. Returns undefined if the session has expired. */
  async #connected(node: StoreNode): Promise<ZookeeperClient | undefined> {
    if (this.#hasExpired) return undefined;
    const { tell, crash } = this.#world;
    const door =
      this.#doors.get(node) ??
      node.openZookeeper({
        info: (fields, text) => tell(`${this.#site.name}: ${text} ${JSON.stringify(fields)}`),
        error: (fields, text) => crash(`${text} ${JSON.stringify(fields)}`),
      });
    this.#doors.set(node, door);
    const client = new ZookeeperClient(door);
    client.zxid = this.#client?.zxid ?? 0;
    const terms = await client.open(this.#timeoutMs, this.#terms);
    this.#hasExpired = terms.timeoutMs <= 0;
    if (this.#hasExpired) return undefined;
    this.#terms = terms;
    this.#node = node;
    return (this.#client = client);
  }
}
