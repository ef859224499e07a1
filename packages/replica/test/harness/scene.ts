import type { OpenFollow, TopologyNode } from "@meridian/serving";
import { type Channel, type LinkState, MemoryNetwork } from "@meridian/transport";
import { globalCluster } from "@meridian/tree";
import { Group, type GroupOptions } from "./group.ts";
import { type GroupPlan, topologyOf } from "./plan.ts";
import { randomOf } from "@meridian/serving/harness";
import type { Pending } from "./session-client.ts";
import type { Stage } from "./stage.ts";
import { VirtualClock } from "@meridian/serving/harness";

/**
 * An in-process platform on virtual time. The same seed produces the same run.
 *
 *     const scene = new Scene(seed, [plan]);
 *     const group = await scene.group(plan);
 *     const client = new SessionClient(scene, "client", 7); // sends only what the test asks for
 *     await client.open((await group.led()).place.node);
 *     group.crash(group.leader.place.node);
 */
export class Scene implements Stage {
  readonly clock: VirtualClock = new VirtualClock();
  readonly random: () => number;
  readonly network: MemoryNetwork;
  readonly topology: readonly TopologyNode[];
  readonly regions: readonly string[];
  /** Every address that has been used as a source or destination. */
  readonly #addresses = new Set<string>();

  /**
   * `others` lists additional topology nodes that belong to no group, such as edges. A connection
   * over a cut link breaks after `detectMs`. Until then, its messages wait.
   */
  constructor(
    seed: number,
    plans: readonly GroupPlan[],
    others: readonly TopologyNode[] = [],
    detectMs: number = 1_000,
  ) {
    this.random = randomOf(seed);
    this.network = new MemoryNetwork({ clock: this.clock, random: this.random, detectMs });
    this.topology = [...topologyOf(plans), ...others];
    const clusters = plans.flatMap(({ cluster, isGroup }) => (isGroup ? [] : cluster));
    this.regions = clusters.filter((cluster) => cluster !== globalCluster).sort();
    for (const { address } of this.topology) this.join(address);
  }

  /** Starts the members of a group. */
  async group(plan: GroupPlan, options: Partial<GroupOptions> = {}): Promise<Group> {
    const group = new Group(this, plan, options);
    await group.start();
    return group;
  }

  /** Adds an address to the network, with a 1 ms delay to every other address. */
  join(address: string): void {
    for (const other of this.#addresses) {
      this.network.setLink(address, other, { delayMs: 1 });
      this.network.setLink(other, address, { delayMs: 1 });
    }
    this.#addresses.add(address);
  }

  /** Returns the function that a node at `from` uses to open change streams to other nodes. */
  follow(from: string): (address: string) => OpenFollow {
    return (address) => {
      const channel = this.network.openChannel(from, address);
      return (handler) => channel.follow(handler);
    };
  }

  /** Returns the shared connections of a node at `from`. */
  operate(from: string): (address: string) => Channel {
    const channels = new Map<string, Channel>();
    return (address) => {
      const channel = channels.get(address) ?? this.network.openChannel(from, address);
      channels.set(address, channel);
      return channel;
    };
  }

  /** Changes the links in both directions between two sets of addresses. */
  link(some: readonly string[], others: readonly string[], change: Partial<LinkState>): void {
    for (const a of some) {
      for (const b of others) {
        if (a === b) continue;
        this.network.setLink(a, b, change);
        this.network.setLink(b, a, change);
      }
    }
  }

  /** Cuts some addresses off from all others, but not from each other. */
  isolate(...some: readonly string[]): void {
    this.link(some, this.#allBut(some), { cut: true });
  }

  /** Restores all cut links. */
  heal(): void {
    const all = [...this.#addresses];
    this.link(all, all, { cut: false });
  }

  run(forMs: number): Promise<void> {
    return this.clock.run(forMs);
  }

  until(what: string, holds: () => boolean, maxMs?: number): Promise<void> {
    return this.clock.until(what, holds, maxMs);
  }

  /** Waits until every given request has a response. */
  async answered(...requests: readonly Pending[]): Promise<void> {
    const open = (): number => requests.filter(({ response }) => response === undefined).length;
    await this.until(`all of ${requests.length} requests are answered`, () => open() === 0);
  }

  #allBut(some: readonly string[]): readonly string[] {
    return [...this.#addresses].filter((address) => !some.includes(address));
  }
}
