import { join } from "node:path";

import { openChannel } from "@meridian/transport";

import { until } from "../../system/support/condition.ts";
import { type Layout, Platform, type Release } from "../version-2/platform.ts";
import { addressOf, etcdRoots, layoutOf, nodes } from "./configurations.ts";
import type { Store } from "./etcd.ts";

/** The platform in two processes, so that one node can start and stop apart from the others. */
export class SplitPlatform {
  readonly main: Platform;
  readonly apart: Platform;
  readonly stores: readonly Store[];
  readonly #basePort: number;

  constructor(release: Release, folder: string, basePort: number, layout: Layout = layoutOf()) {
    this.main = new Platform(release, folder, basePort, layout);
    this.apart = new Platform(release, folder, basePort, layout);
    this.#basePort = basePort;
    this.stores = Object.keys(etcdRoots).map((node, place) => {
      return { address: addressOf(`${node} etcd`, basePort), lease: `${4_001 + place}` };
    });
  }

  /** The `host:port` of a listener. */
  addressOf(listener: string): string {
    return addressOf(listener, this.#basePort);
  }

  /** Starts the main process, and waits until each of its nodes has a leader. */
  startAllBut(node: string): Promise<void> {
    return this.#start(
      this.main,
      nodes.filter((each) => each !== node),
    );
  }

  /** Starts the other process, and waits until its node has a leader. */
  startApart(node: string): Promise<void> {
    return this.#start(this.apart, [node]);
  }

  /** Closes the clients, then stops all nodes. */
  async stop(): Promise<void> {
    await this.main.stop();
    await this.apart.stop();
  }

  async #start(part: Platform, names: readonly string[]): Promise<void> {
    part.start(names.map((node) => join(part.folder, `${node}.yaml`)));
    for (const node of names) {
      const outcome = await until(`a leader of ${node}`, 20_000, async () => {
        if (part.failure !== undefined) return part.failure;
        const channel = openChannel(this.addressOf(node));
        const status = await channel.status({ deadlineMs: 10_000 }).finally(() => channel.close());
        return status.leader || undefined;
      });
      if (outcome instanceof Error) throw outcome;
    }
  }
}
