import type { GroupMember } from "@meridian/replica";
import { systemClock } from "@meridian/serving";
import type { InputBudget, OnRefusal, RenewedTls, Services } from "@meridian/transport";
import type { Encodable, IDoorClient, IDoorStatus } from "@meridian/wire";

import { parseAddress } from "../config/address.ts";
import type { DoorConfig, NodeConfig } from "../config/node-config.ts";
import { type DoorWays, waysOf } from "./door-owner.ts";
import type { Log } from "./log.ts";

/** The doors of a node that are open. */
export interface OpenDoors {
  /** Each with who is connected. */
  status(): readonly Encodable<IDoorStatus>[];
  /** Ends the connections of their clients, which go on at other nodes. */
  close(): Promise<void>;
}

/** What the doors of a node lead to. */
export interface DoorNode {
  readonly services: Services;
  /** Undefined for an edge. */
  readonly member?: GroupMember | undefined;
  readonly channelTo: DoorWays["channelTo"];
  /** Certificates of the node, which its doors show too. */
  readonly tls: RenewedTls | undefined;
  /** Hears of callers that a door turns away. */
  readonly onRefusal: OnRefusal;
  /** Counts what clients have begun and not ended, at any port of the node. */
  readonly input: InputBudget;
}

const clock = systemClock;

/** Opens the doors that a node's configuration names. Rejects when an address is taken. */
export async function openDoors(
  config: NodeConfig,
  { services, member, channelTo, tls, onRefusal, input }: DoorNode,
  log: Log,
): Promise<OpenDoors> {
  const { doors, region } = config;
  const { coordination } = services;
  const open: OpenDoor[] = [];
  const security = { tls, onRefusal };
  if (Object.keys(doors).length === 0) return { status: () => [], close: () => Promise.resolve() };
  // Most nodes have no doors, and need no memory for them.
  const { EtcdDoor, OwnerNode, OwnNode, ZookeeperDoor } = await import("@meridian/doors");
  if (doors.zookeeper !== undefined && coordination !== undefined) {
    const place = placeOf(doors.zookeeper, region);
    const own = new OwnNode(coordination, region);
    const node =
      member === undefined
        ? own
        : new OwnerNode({ own, ...waysOf(place.root, config, { member, channelTo }, log) });
    const door = await ZookeeperDoor.open({
      node,
      ...place,
      status: () => stateOf(services),
      contents: member?.tree,
      tellsPaths: () => member !== undefined && member.tree.rules === undefined,
      security,
      input,
      bulk: coordination.bulk,
      log,
    });
    log.info({ listen: door.address, root: place.root }, "ZooKeeper clients may connect");
    open.push({ system: "zookeeper", root: place.root, door, clients: () => door.clients() });
  }
  if (doors.etcd !== undefined && member !== undefined) {
    const { advertise, ...place } = doors.etcd;
    const { host, port, root } = placeOf(place, region, "/etcd");
    const random = Math.random;
    const door = await EtcdDoor.open({
      member,
      host,
      port,
      root,
      advertise,
      security,
      input,
      random,
      clock,
    });
    log.info({ listen: door.address, root }, "etcd clients may connect");
    open.push({ system: "etcd", root, door, clients: () => door.clients() });
  }
  return {
    status: () =>
      open.map(({ system, root, door, clients }) => {
        return { system, root, address: door.address, clients: clients() };
      }),
    close: async () => {
      await Promise.all(open.map(({ door }) => door.close()));
    },
  };
}

interface OpenDoor {
  readonly system: "zookeeper" | "etcd";
  readonly root: string;
  readonly door: { readonly address: string; close(): Promise<void> };
  readonly clients: () => readonly Encodable<IDoorClient>[];
}

/** The services of a node, which also tell of its doors. */
export function withDoors(services: Services, doors: OpenDoors["status"]): Services {
  const { admin } = services;
  if (admin === undefined) return services;
  return { ...services, admin: { ...admin, doors: () => ({ doors: doors() }) } };
}

/** What ZooKeeper's monitoring programs want to know. */
async function stateOf({ admin }: Services) {
  const caller = { address: "", signal: new AbortController().signal, deadlineMs: undefined };
  const status = await admin?.status(caller);
  const { version = "", state = "", appliedIndex = 0, znodes: nodes = 0 } = status ?? {};
  const { sessions = 0, uptimeMs = 0, members = [] } = status ?? {};
  const followers = state === "leader" ? members.length : undefined;
  return { version, state, appliedIndex, nodes, sessions, uptimeMs, followers };
}

function placeOf({ listen, root = "" }: DoorConfig, region: string, below = "") {
  const { host = "127.0.0.1", port = 0 } = parseAddress(listen) ?? {};
  return { host, port, root: root === "" ? `/regions/${region}${below}` : root };
}
