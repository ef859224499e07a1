import { addressFor, fleetStatus, type FleetStatus, type StatusChannel } from "@meridian/admin";
import type { TopologySnapshot } from "@meridian/client";
import { globalCluster } from "@meridian/tree";
import { type INodeAddress, type ITopologyResponse, MeridianError } from "@meridian/wire";
import { holdsData } from "./parts.ts";
import { isRefusal } from "./refusal.ts";
import type { BackupWorld } from "./world.ts";

/** A node's topology, and the cluster of that node if the list has its address. */
interface Answer {
  readonly cluster: string | undefined;
  readonly topology: ITopologyResponse;
}

const deadlineMs = 4_000;

/**
 * The platform's nodes, as they list each other. It asks every node that it has heard of, so it
 * outlives the nodes that it began with.
 */
export class NodeList {
  readonly #world: BackupWorld;
  readonly #channels = new Map<string, StatusChannel>();
  #nodes: readonly INodeAddress[] = [];
  #platform = "";
  #topology: TopologySnapshot = {};
  #responding: ReadonlySet<string | undefined> = new Set();

  constructor(world: BackupWorld) {
    this.#world = world;
  }

  get nodes(): readonly INodeAddress[] {
    return this.#nodes;
  }

  /** The answer with the newest zone table. */
  get topology(): TopologySnapshot {
    return this.#topology;
  }

  /** Whether a member of a cluster answered the last `refresh`. */
  responds(cluster: string): boolean {
    return this.#responding.has(cluster);
  }

  /** Addresses for a client in a region: its cluster's, then the operator's, then all others. */
  endpointsFor(cluster: string | undefined, region: string | undefined): readonly string[] {
    const addresses = (nodes: readonly INodeAddress[]) => nodes.map((it) => addressFor(it, region));
    const holders = this.#nodes.filter(holdsData);
    const own = addresses(holders.filter((it) => it.cluster === cluster));
    return [...new Set([...own, ...this.#world.endpoints, ...addresses(holders)])];
  }

  /** Polls the status of all nodes, or of one cluster's. */
  look(cluster?: string): Promise<FleetStatus> {
    const nodes = this.#nodes.filter((it) => cluster === undefined || it.cluster === cluster);
    const openChannel = (address: string) => this.#world.openChannel(address);
    return fleetStatus({ nodes }, { openChannel, region: this.#world.region });
  }

  /** Asks the nodes for their lists. @throws {Error} if none answers; the list then stays. */
  async refresh(): Promise<void> {
    const { endpoints, region } = this.#world;
    const addresses = this.endpointsFor(undefined, region);
    for (const address of this.#channels.keys())
      if (!addresses.includes(address)) void this.#drop(address);
    const results = await Promise.allSettled(addresses.map((address) => this.#ask(address)));
    const topologies = results.map((it) => (it.status === "fulfilled" ? it.value : undefined));
    // An address that a node has left may lead to another platform by now.
    const named = topologies.slice(0, endpoints.length).find((it) => it?.platform);
    this.#platform = named?.platform ?? this.#platform;
    const answers = topologies.flatMap((topology, at): readonly Answer[] => {
      if (topology === undefined || !["", this.#platform].includes(topology.platform)) return [];
      const node = topology.nodes.find((it) => addressFor(it, region) === addresses[at]);
      return [{ cluster: node && holdsData(node) ? node.cluster : undefined, topology }];
    });
    this.#responding = new Set(answers.map(({ cluster }) => cluster));
    if (answers.length === 0) throw unanswered(results);
    this.#nodes = merged(this.#nodes, answers);
    const [newest] = answers.toSorted((a, b) => b.topology.zonesVersion - a.topology.zonesVersion);
    this.#topology = { ...newest?.topology, nodes: this.#nodes };
  }

  async close(): Promise<void> {
    await Promise.all([...this.#channels.keys()].map((address) => this.#drop(address)));
  }

  async #ask(address: string): Promise<ITopologyResponse> {
    const channel = this.#channels.get(address) ?? this.#world.openChannel(address);
    this.#channels.set(address, channel);
    try {
      return await channel.topology({ deadlineMs });
    } catch (error) {
      await this.#drop(address);
      throw error;
    }
  }

  async #drop(address: string): Promise<void> {
    const channel = this.#channels.get(address);
    this.#channels.delete(address);
    await channel?.close();
  }
}

/**
 * Combines the answers. The global tier decides which clusters exist, because a region that was
 * removed may still list itself. Without its word, no cluster is dropped. A cluster's own members
 * know best who they are.
 */
function merged(
  before: readonly INodeAddress[],
  answers: readonly Answer[],
): readonly INodeAddress[] {
  const listed = (some: readonly Answer[]) => some.flatMap(({ topology }) => topology.nodes);
  const newest = Math.max(...answers.map(({ topology }) => topology.zonesVersion));
  const deciding = answers.filter(({ cluster, topology }) => {
    return cluster === globalCluster && topology.zonesVersion === newest;
  });
  const existing = deciding.length > 0 ? listed(deciding) : [...listed(answers), ...before];
  return [...new Set(existing.map(({ cluster }) => cluster))].flatMap((name) => {
    const own = listed(answers.filter(({ cluster }) => cluster === name));
    // Other clusters go on listing the members with which this one was added.
    const all = [...own, ...(own.length > 0 ? [] : before), ...existing];
    const nodes = all.filter(({ cluster }) => cluster === name);
    return nodes.filter((it, at) => nodes.findIndex(({ node }) => node === it.node) === at);
  });
}

/** The error for a platform of which no node has answered. A refusal names the remedy. */
function unanswered(results: readonly PromiseSettledResult<unknown>[]): Error {
  const errors = results.flatMap((it) => (it.status === "rejected" ? [it.reason as Error] : []));
  const reasons = errors.map((it) => (it instanceof MeridianError ? it.description : it.message));
  const reason = reasons.find((it) => /\bTLS\b|\bcertificate\b/.test(it)) ?? reasons[0];
  const message = `no node of the platform is responding (${reason ?? "another platform is"})`;
  return errors.find(isRefusal) ?? new MeridianError("REGION_UNAVAILABLE", message);
}
