import { readFileSync } from "node:fs";
import { join } from "node:path";
import { openChannel } from "@meridian/transport";
import type { IStore } from "@meridian/wire";
import { Gateway } from "../stores/gateway.ts";
import { StorePlatform } from "../stores/store-platform.ts";
import { until } from "../support/condition.ts";
import { caps } from "./offence.ts";

const site = (region: string) => ({ region, voters: 1 });
const names = ["eu-global-1", "us-global-1", "ap-global-1", "eu-1"];

/** The nodes at which tenants connect. */
export const nodeOf = { leader: "eu-global-1", forwarder: "eu-1" } as const;

/** One series of a store's metrics at one node. */
export interface Sample {
  readonly node: string;
  readonly resource: string;
  readonly value: number;
}

/** Four small nodes with an etcd and a ZooKeeper store. */
export class SharedNodes implements AsyncDisposable {
  readonly platform: StorePlatform;
  readonly #ports = new Map<string, number>();

  private constructor(platform: StorePlatform) {
    this.platform = platform;
  }

  static async start(): Promise<SharedNodes> {
    const platform = await StorePlatform.start({
      global: {
        primary: site("eu"),
        secondary: site("us"),
        tertiary: site("ap"),
        failback: { dwellMs: 1_000 },
      },
      regions: { eu: { voters: 1 } },
      processes: Object.fromEntries(names.map((name) => [name, [name]])),
      hasMetrics: true,
      hasGlobalDoors: true,
      caps,
    });
    const nodes = new SharedNodes(platform);
    await nodes.create("etcd", "etcd");
    await nodes.create("zookeeper", "zookeeper");
    await platform.must("create", "/global/offender", "--parents");
    return nodes;
  }

  async create(name: string, protocol: string): Promise<void> {
    const { port } = (await this.#admin("createStore", { store: { name, protocol } })) as IStore;
    this.#ports.set(name, port);
  }

  async remove(name: string): Promise<void> {
    await this.#admin("removeStore", { name, deleteData: true });
  }

  /** The address of a store's door, or of the native port for "". */
  addressOf(store: string, node: string): string {
    const host = this.platform.hostOf(node);
    const native = this.platform.endpoints.find((it) => it.startsWith(`${host}:`));
    return store === "" ? (native ?? "") : `${host}:${this.#ports.get(store)}`;
  }

  /** The term of the stores' home, once its primary leads. */
  async term(): Promise<unknown> {
    const door = new Gateway(this.addressOf("etcd", nodeOf.leader));
    return await until("the primary leads", 10_000, async () => {
      const { header, leader, raftTerm } = await door.must("maintenance/status");
      return leader === (header as { member_id?: string }).member_id ? raftTerm : undefined;
    });
  }

  /** A store's series of a metric that are not 0, at all nodes. The native port is "". */
  async samples(metric: string, store: string): Promise<readonly Sample[]> {
    const ofNodes = names.map(async (node) => {
      const url = `http://${this.platform.hostOf(node)}:${this.platform.sparePort}/metrics`;
      const page = await (await fetch(url, { signal: AbortSignal.timeout(20_000) })).text();
      return page.split("\n").flatMap((line) => {
        const labelOf = (name: string) => new RegExp(`[{,]${name}="(.*?)"`).exec(line)?.[1] ?? "";
        const value = Number(line.split(" ").at(-1));
        const isOwn = line.startsWith(`${metric}{`) && labelOf("store") === (store || "(native)");
        return isOwn && value > 0 ? [{ node, resource: labelOf("resource"), value }] : [];
      });
    });
    return (await Promise.all(ofNodes)).flat();
  }

  /** The end of each node's log, without the clients that have left of their own accord. */
  lastLogLines(): string {
    const ends = names.flatMap((name) => {
      const lines = readFileSync(join(this.platform.scratch.path, `${name}.log`), "utf8").split(
        "\n",
      );
      return lines
        .filter((line) => !/"the (client|connection was lost)|has ended"/.test(line))
        .slice(-12);
    });
    return ends.join("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.platform[Symbol.asyncDispose]();
  }

  async #admin(method: "createStore" | "removeStore", request: object): Promise<unknown> {
    const channel = openChannel(this.addressOf("", nodeOf.leader));
    try {
      return await channel.admin(method, request, { deadlineMs: 120_000 });
    } finally {
      channel.close();
    }
  }
}
