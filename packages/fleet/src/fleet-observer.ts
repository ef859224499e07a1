import type {
  FleetCost,
  FleetEventList,
  FleetEvents,
  FleetStatus,
  SessionList,
} from "@meridian/admin";
import type { TopologySnapshot } from "@meridian/client";
import { hasCode } from "@meridian/input";
import type { Channel } from "@meridian/transport";
import type { IStoresResponse } from "@meridian/wire";

import type { FleetAccess } from "./access.ts";

const dayMs = 86_400_000;
const answerMsMax = 2_000;
const clientsMax = 200;

/** Polls a fleet over persistent connections. */
export class FleetObserver {
  readonly #access: FleetAccess;
  readonly #channels = new Map<string, Channel>();
  #events: FleetEvents | undefined;
  #fleet: FleetStatus | undefined;
  #known: TopologySnapshot = {};

  constructor(access: FleetAccess) {
    this.#access = access;
  }

  /** The nodes and zones known at the start of the last poll. */
  get known(): TopologySnapshot {
    return this.#known;
  }

  /**
   * Polls the status of every node and, with `withStores`, its reports on the stores.
   * @throws {Error} if no node responds.
   */
  async look(withStores: boolean = false): Promise<FleetStatus> {
    const [{ fleetStatus }, open] = await Promise.all([import("@meridian/admin"), this.#opener()]);
    const { region } = this.#access;
    const known = await this.#access.knownNodes();
    const fleet = await fleetStatus(known, {
      openChannel: open,
      region,
      deadlineMs: answerMsMax,
      withStores,
    });
    if (fleet.unreachable.length === fleet.nodes.length) throw new Error("no node is responding");
    this.#fleet = fleet;
    this.#known = known;
    return fleet;
  }

  /** Fetches the fleet's events, starting one day before the first call. */
  async events({ nodes }: FleetStatus): Promise<FleetEventList> {
    const [{ FleetEvents: Events }, openChannel] = await Promise.all([
      import("@meridian/admin"),
      this.#opener(),
    ]);
    this.#events ??= new Events({ openChannel, sinceMs: Date.now() - dayMs });
    return await this.#events.look(nodes);
  }

  /** The regions that have a cluster. */
  async regions(): Promise<readonly string[]> {
    const { clusters } = this.#fleet ?? (await this.look());
    return Object.values(clusters)
      .filter(({ members }) => members.some(({ role }) => role.startsWith("regional-")))
      .map(({ name }) => name);
  }

  /** The open sessions of all clusters, and the members that did not list theirs. */
  async sessions(): Promise<SessionList> {
    const [{ listSessions }, openChannel] = await Promise.all([
      import("@meridian/admin"),
      this.#opener(),
    ]);
    const { nodes } = this.#fleet ?? (await this.look());
    return await listSessions(nodes, { openChannel, deadlineMs: answerMsMax });
  }

  /** All stores or the named one, as the nearest voter that responded lists them. */
  async stores(name: string): Promise<object> {
    const { nodes, unreachable } = this.#fleet ?? (await this.look());
    const isNear = ({ region }: { readonly region: string }) => region === this.#access.region;
    const [voter] = nodes
      .filter(({ node, role }) => role.endsWith("voter") && !unreachable.includes(node))
      .toSorted((a, b) => Number(isNear(b)) - Number(isNear(a)));
    if (voter === undefined) throw new Error("no voter is responding");
    const channel = await this.channelTo(voter.node);
    const asked = channel.admin(
      "stores",
      { name, withRemoved: true },
      { deadlineMs: 3 * answerMsMax },
    );
    const { stores } = (await asked) as IStoresResponse;
    // A browser has no use for the hash of a password.
    return { stores: stores.map((it) => ({ ...it, superDigest: it.superDigest.split(":")[0] })) };
  }

  /**
   * The busiest clients at the doors of a store, the number of all, and the nodes that did not say.
   * @throws {MeridianError} PERMISSION_DENIED if the caller may not list clients.
   */
  async clients(store: string): Promise<object> {
    const { nodes } = this.#fleet ?? (await this.look());
    const holders = nodes.filter(({ role }) => role !== "edge" && role !== "witness");
    const unreachable: string[] = [];
    const lists = holders.map(async ({ node }) => {
      try {
        const { doors } = await (await this.channelTo(node)).doors({ deadlineMs: answerMsMax });
        const own = doors.filter((door) => door.store === store);
        return own.flatMap((door) => door.clients.map((client) => ({ ...client, node })));
      } catch (error) {
        if (hasCode(error, "PERMISSION_DENIED")) throw error;
        unreachable.push(node);
        return [];
      }
    });
    const all = (await Promise.all(lists)).flat().sort((a, b) => b.requests - a.requests);
    return {
      clients: all.slice(0, clientsMax),
      count: all.length,
      unreachable: unreachable.sort(),
    };
  }

  /** Computes the cost of cross-region traffic since the nodes started. */
  async cost(): Promise<FleetCost> {
    const [{ fleetCost }, { transferPrices: prices }, openChannel] = await Promise.all([
      import("@meridian/admin"),
      import("@meridian/metrics"),
      this.#opener(),
    ]);
    const { nodes } = this.#fleet ?? (await this.look());
    return await fleetCost(nodes, { openChannel, prices });
  }

  /** Returns the connection to the named node. */
  async channelTo(name: string): Promise<Channel> {
    const { nodes } = this.#fleet ?? (await this.look());
    const node = nodes.find((each) => each.node === name);
    if (node === undefined) throw new Error(`there is no node ${name}`);
    return (await this.#opener())(node.address);
  }

  close(): void {
    for (const channel of this.#channels.values()) channel.close();
    this.#channels.clear();
  }

  /** Returns a function that opens pooled channels, whose `close` does nothing. */
  async #opener(): Promise<(address: string) => Channel> {
    const openChannel = await this.#access.channelOpener();
    return (address) => {
      const known = this.#channels.get(address) ?? openChannel(address);
      this.#channels.set(address, known);
      return new Proxy(known, {
        get: (channel, name) => {
          if (name === "close") return () => undefined;
          const value: unknown = Reflect.get(channel, name, channel);
          return typeof value === "function" ? value.bind(channel) : value;
        },
      });
    };
  }
}
