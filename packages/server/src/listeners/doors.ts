import type { ZookeeperDoorOptions } from "@meridian/doors";
import { parseAddress } from "@meridian/input";
import { type GroupMember, viewOf } from "@meridian/replica";
import { mayInspect, type Pipeline } from "@meridian/serving";
import type { InputBudget, OnRefusal, RenewedTls, Services } from "@meridian/transport";
import { type AccessRules, shownAt } from "@meridian/tree";
import type { Encodable, IDoorClient, IDoorStatus } from "@meridian/wire";

import type { DoorConfig, NodeConfig } from "../config/node-config.ts";
import type { Channels } from "../node/channels.ts";
import type { Log } from "../observability/log.ts";
import { platformOf } from "./door-owner.ts";
import type { SaslUsers } from "./sasl-users.ts";

/** The node services that the doors expose. */
export interface DoorNode {
  readonly services: Services;
  readonly pipeline: Pipeline;
  /** The local Raft member, or undefined for an edge. */
  readonly member?: GroupMember | undefined;
  /** The node's certificates, which its doors also present. */
  readonly tls: RenewedTls | undefined;
  /** Called for each caller that a door rejects. */
  readonly onRefusal: OnRefusal;
  /** The budget for incomplete client requests, shared by all of the node's ports. */
  readonly input: InputBudget;
  readonly lineTo: Channels["lineTo"];
  /** Returns the platform id, or "" if there is none. */
  readonly platformId: () => string;
}

/** The ZooKeeper and etcd listeners of a node. */
export class Doors {
  readonly #config: NodeConfig;
  readonly #log: Log;
  readonly #rules: () => AccessRules | undefined;
  #zookeeper: OpenDoor | undefined;
  #etcd: OpenDoor | undefined;
  #saslUsers: SaslUsers | undefined;

  /** `rules` returns the current access rules. */
  constructor(config: NodeConfig, log: Log, rules: () => AccessRules | undefined) {
    this.#config = config;
    this.#log = log;
    this.#rules = rules;
  }

  /**
   * Opens the configured doors. Rejects if an address is in use; the caller must still call
   * `close`.
   */
  async open({ services, pipeline, member, ...ports }: DoorNode): Promise<void> {
    const { input, platformId, lineTo, ...security } = ports;
    const [config, log] = [this.#config, this.#log];
    const { doors, region } = config;
    const { coordination } = services;
    if (Object.keys(doors).length === 0) return;
    // Load lazily to save memory: most nodes have no doors.
    const { EtcdDoor, mirrorTest, OwnNode, ZookeeperDoor } = await import("@meridian/doors");
    if (doors.zookeeper !== undefined && coordination !== undefined) {
      const place = placeOf(doors.zookeeper, region);
      const door = await ZookeeperDoor.open({
        node: new OwnNode(coordination, region),
        platform:
          member &&
          platformOf(place.root, member, log, {
            lineTo,
            isMirrored: mirrorTest(member, place.root),
          }),
        ...place,
        platformId,
        accounts: await this.#accounts(),
        status: () => stateOf(services, member),
        contents: member?.tree,
        mayInspect: (identities) => mayInspect(this.#rules(), identities),
        security,
        input,
        admission: pipeline.admission,
        log,
      });
      log.info({ listen: door.address, root: place.root }, "serving ZooKeeper clients");
      this.#zookeeper = { system: "zookeeper", root: place.root, door };
    }
    if (doors.etcd !== undefined && member !== undefined) {
      const { advertise, progressMs, ...place } = doors.etcd;
      const { host, port, root } = placeOf(place, region, "/etcd");
      const random = Math.random;
      const door = await EtcdDoor.open({
        node: viewOf(member),
        pipeline,
        host,
        port,
        root,
        advertise,
        progressMs,
        lineTo,
        onRelayFailure: (error) =>
          log.warn({ root, error: String(error) }, "no voter accepts the etcd door's connections"),
        security,
        input,
        random,
        clock: member.clock,
      });
      log.info({ listen: door.address, root }, "serving etcd clients");
      this.#etcd = { system: "etcd", root, door };
    }
  }

  /** The open doors, each with its clients. */
  status(): readonly Encodable<IDoorStatus>[] {
    return [this.#zookeeper, this.#etcd]
      .filter((open) => open !== undefined)
      .map(({ system, root, door }) => ({
        system,
        root,
        address: door.address,
        clients: door.clients(),
      }));
  }

  /** The clients of the etcd door. */
  etcdClients(): readonly Encodable<IDoorClient>[] {
    return this.#etcd?.door.clients() ?? [];
  }

  /** Disconnects the clients, which fail over to other nodes. */
  async close(): Promise<void> {
    this.#saslUsers?.close();
    await Promise.all([this.#zookeeper?.door.close(), this.#etcd?.door.close()]);
  }

  /** The users of the ZooKeeper door. */
  async #accounts(): Promise<ZookeeperDoorOptions["accounts"]> {
    const { saslUsers, superUser, superDigest } = this.#config.doors.zookeeper ?? {};
    if (saslUsers === undefined) return { superDigest };
    const { SaslUsers: Users } = await import("./sasl-users.ts");
    const users = new Users(saslUsers, this.#log);
    this.#saslUsers = users;
    return { passwordOf: (user) => users.passwordOf(user), superUser, superDigest };
  }
}

interface OpenDoor {
  readonly system: "zookeeper" | "etcd";
  readonly root: string;
  readonly door: {
    readonly address: string;
    clients(): readonly Encodable<IDoorClient>[];
    close(): Promise<void>;
  };
}

/**
 * Extends a node's services to report its doors, and to count etcd clients in its status. ZooKeeper
 * clients have sessions, so the node already counts them.
 */
export function withDoors(
  services: Services,
  doors: Doors,
  relayed: { readonly watchCount: number } | undefined,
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
  return { ...services, admin: { ...admin, status, doors: () => ({ doors: doors.status() }) } };
}

/** The status that ZooKeeper monitoring tools read. */
async function stateOf({ admin }: Services, member: GroupMember | undefined) {
  const caller = { address: "", signal: new AbortController().signal, deadlineMs: undefined };
  const status = await admin?.status(caller);
  const { version = "", state = "", appliedIndex = 0, znodes: nodes = 0 } = status ?? {};
  const { sessions = 0, uptimeMs = 0, members = [] } = status ?? {};
  const followers = state === "leader" ? members.length : undefined;
  const zxid = shownAt(member?.tree.jumps ?? [], appliedIndex);
  return { version, state, zxid, nodes, sessions, uptimeMs, followers };
}

function placeOf({ listen, root = "" }: DoorConfig, region: string, below = "") {
  const { host = "127.0.0.1", port = 0 } = parseAddress(listen) ?? {};
  return { host, port, root: root === "" ? `/regions/${region}${below}` : root };
}
