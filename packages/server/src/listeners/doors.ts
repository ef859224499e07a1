import type { StoreUses } from "@meridian/control";
import type { ZookeeperDoorOptions } from "@meridian/doors";
import { parseAddress } from "@meridian/input";
import type { Services } from "@meridian/transport";
import type { Encodable, IDoorClient, IDoorsResponse } from "@meridian/wire";

import { regionalRoot } from "../config/door-roots.ts";
import type { DoorConfig, NodeConfig } from "../config/node-config.ts";
import { portRange } from "../config/port-range.ts";
import { needsIdentity } from "./certificates.ts";
import { type DoorNode, type OpenDoor, openDoor } from "./door-opener.ts";
import { unlistClosedDoors } from "./member-list.ts";
import type { SaslUsers } from "./sasl-users.ts";
import { StoreDoors } from "./store-doors.ts";

/** The ZooKeeper and etcd listeners of a node: those in its file, and those of the stores. */
export class Doors {
  readonly #config: NodeConfig;
  readonly #configured: OpenDoor[] = [];
  readonly #closed = new AbortController();
  #stores: StoreDoors | undefined;
  #saslUsers: SaslUsers | undefined;

  constructor(config: NodeConfig) {
    this.#config = config;
  }

  /**
   * Opens the configured doors. Rejects if an address is in use; the caller must still call
   * `close`.
   */
  async open(node: DoorNode): Promise<void> {
    const { doors, region } = this.#config;
    const security = { needsIdentity: needsIdentity(this.#config) };
    if (doors.zookeeper !== undefined) {
      const accounts = { ...(await this.#accounts(node)), isConfigured: true };
      const place = placeOf(doors.zookeeper, regionalRoot("zookeeper", region));
      const plan = { system: "zookeeper", ...place, security, accounts } as const;
      this.#configured.push(await openDoor(node, plan));
    }
    if (doors.etcd !== undefined) {
      const { advertise, progressMs } = doors.etcd;
      const place = { ...placeOf(doors.etcd, regionalRoot("etcd", region)), advertise, progressMs };
      this.#configured.push(await openDoor(node, { system: "etcd", ...place, security }));
    }
    if (doors.ports !== undefined)
      this.#stores = new StoreDoors(this.#config, node, (root) => this.#unlist(node, [root]));
    if (Object.keys(doors).length > 0) this.#unlist(node, []);
  }

  /** The open doors, each with its clients, and those that could not be opened. */
  status(): Encodable<IDoorsResponse> {
    const [firstPort = 0, lastPort = 0] = portRange(this.#config.doors.ports ?? "") ?? [];
    const doors = this.#all.map(
      ({ plan: { system, root, store, version, advertise }, door, hasTls }) => {
        const address = advertise ?? door.address;
        return { system, root, store, version, address, hasTls, clients: door.clients() };
      },
    );
    return { doors, closed: this.#stores?.closed, firstPort, lastPort, ...this.#stores?.lacks };
  }

  /** What is monitored of the stores' doors; undefined if the node opens none. */
  get stores(): Pick<StoreDoors, "alarm" | "at" | "certificates" | "hasOpened"> | undefined {
    return this.#stores;
  }

  /** The roots of the doors in the node's file. */
  get roots(): readonly string[] {
    return this.#configured.map(({ plan }) => plan.root);
  }

  /** The clients of the etcd doors. */
  etcdClients(): readonly Encodable<IDoorClient>[] {
    return this.#all.flatMap(({ plan, door }) => (plan.system === "etcd" ? door.clients() : []));
  }

  /** Prepares the doors for the node's stop; see `EtcdDoor.retire`. */
  async retire(): Promise<void> {
    await Promise.all(this.#all.flatMap(({ door }) => door.retire?.() ?? []));
  }

  /** Disconnects the clients, which fail over to other nodes. */
  async close(): Promise<void> {
    this.#closed.abort();
    this.#saslUsers?.close();
    await Promise.all([...this.#configured.map(({ door }) => door.close()), this.#stores?.close()]);
  }

  get #all(): readonly OpenDoor[] {
    return [...this.#configured, ...(this.#stores?.open ?? [])];
  }

  #unlist({ member, log }: DoorNode, closed: readonly string[]): void {
    const isServed = (root: string): boolean =>
      this.#configured.some(({ plan }) => plan.system === "etcd" && plan.root === root) ||
      this.#stores?.wanted.some((it) => it.protocol === "etcd" && it.root === root) === true;
    unlistClosedDoors(member, isServed, this.#closed.signal, closed).catch((error: unknown) => {
      log.error({ error: String(error) }, "failed to leave the member list of a store");
    });
  }

  /** The users of the ZooKeeper door. */
  async #accounts({ log }: DoorNode): Promise<ZookeeperDoorOptions["accounts"]> {
    const { saslUsers, superUser, superDigest } = this.#config.doors.zookeeper ?? {};
    if (saslUsers === undefined) return { superDigest };
    const { SaslUsers: Users } = await import("./sasl-users.ts");
    const users = new Users(saslUsers, log, "`doors.zookeeper.saslUsers`");
    this.#saslUsers = users;
    return { passwordOf: (user) => users.passwordOf(user), superUser, superDigest };
  }
}

/**
 * Extends a node's services to report its doors, and to count etcd clients in its status. ZooKeeper
 * clients have sessions, so the node already counts them.
 */
export function withDoors(
  services: Services,
  doors: Doors,
  relayed: { readonly watchCount: number } | undefined,
  uses: Pick<StoreUses, "all">,
): Services {
  const { admin } = services;
  if (admin === undefined) return services;
  const status: typeof admin.status = async (caller) => {
    const own = await admin.status(caller);
    const clients = doors.etcdClients();
    const held = clients.reduce((sum, { watches = 0 }) => sum + watches, relayed?.watchCount ?? 0);
    const connections = (own.connections ?? 0) + clients.length;
    return { ...own, connections, watches: (own.watches ?? 0) + held };
  };
  const report = () => ({ ...doors.status(), uses: uses.all() });
  return { ...services, admin: { ...admin, status, doors: report } };
}

function placeOf({ listen, root }: DoorConfig, defaultRoot: string) {
  const { host = "127.0.0.1", port = 0 } = parseAddress(listen) ?? {};
  return { host, port, root: root ?? defaultRoot };
}
