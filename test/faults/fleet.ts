import { setTimeout as sleep } from "node:timers/promises";

import { fleetStatus, type FleetStatus, type NodeView } from "@meridian/admin";
import type { TopologySnapshot } from "@meridian/client";
import { openChannel, type Tls } from "@meridian/transport";

/** A cluster's leader and its region. */
export interface Leader {
  readonly node: string;
  readonly region: string;
}

/** Maximum time to wait for a leader. */
const leaderMsMax = 30_000;
/** Interval between polls of the whole fleet. */
const lookMs = 500;
const answerMsMax = 3_000;
/** Maximum number of nodes listed in a message. */
const lacksShown = 3;

/** The region and the certificates of the process that looks at the fleet. */
interface Observer {
  readonly region: string;
  readonly tls?: Tls;
}

/** Queries a platform's status without spawning a process. */
export class Fleet {
  readonly #topology: TopologySnapshot;
  readonly #observer: Observer;

  private constructor(topology: TopologySnapshot, observer: Observer) {
    this.#observer = observer;
    this.#topology = topology;
  }

  /** Returns the fleet known to the node at `address`. */
  static async at(address: string, observer: Observer): Promise<Fleet> {
    const channel = openChannel(address, { tls: observer.tls });
    try {
      return new Fleet(await channel.topology({ deadlineMs: answerMsMax }), observer);
    } finally {
      channel.close();
    }
  }

  /**
   * Returns the node that reports itself as the cluster's leader.
   * @throws {Error} if no node does so within 30 seconds.
   */
  async leaderOf(cluster: string): Promise<Leader> {
    const startedMs = performance.now();
    while (performance.now() - startedMs < leaderMsMax) {
      const { nodes, clusters } = await this.#look();
      const name = clusters[cluster]?.leader;
      const leader = nodes.find(({ node }) => node === name);
      if (leader?.status?.state === "leader") return leader;
      await sleep(lookMs);
    }
    throw new Error(`no node leads ${cluster} for ${leaderMsMax} ms`);
  }

  /**
   * Waits until every node is serving and following its cluster.
   * @returns the nodes that missed the deadline, each with its problems; empty if all are healthy.
   */
  async untilWhole(deadlineMs: number, onWait: (broken: string) => void): Promise<string> {
    const startedMs = performance.now();
    for (;;) {
      const { nodes } = await this.#look();
      const broken = shortened(nodes.flatMap((node) => lacksOf(node)));
      if (broken === "" || performance.now() - startedMs > deadlineMs) return broken;
      onWait(broken);
      await sleep(lookMs);
    }
  }

  #look(): Promise<FleetStatus> {
    const { region, tls } = this.#observer;
    return fleetStatus(this.#topology, {
      openChannel: (address) => openChannel(address, { tls }),
      region,
      deadlineMs: answerMsMax,
    });
  }
}

function shortened(lacks: readonly string[]): string {
  const shown = lacks.slice(0, lacksShown).join(", ");
  return lacks.length > lacksShown ? `${shown} and ${lacks.length - lacksShown} more` : shown;
}

/** Lists the reasons why a node is not healthy. */
function lacksOf({ node, role, status }: NodeView): readonly string[] {
  if (status === undefined) return [`${node} does not answer`];
  const { leader, partitionState, mirrors } = status;
  if (role !== "edge" && leader === "") return [`${node} follows no leader`];
  const missing = mirrors.filter(({ connected }) => !connected).map(({ origin }) => origin);
  if (missing.length > 0) return [`${node} lacks the mirror of ${missing.join(" and ")}`];
  const isConnected = partitionState === "" || partitionState === "CONNECTED";
  return isConnected ? [] : [`${node} is ${partitionState}`];
}
