import type { ZookeeperDoorOptions } from "@meridian/doors";
import { type GroupMember, viewOf } from "@meridian/replica";
import { mayInspect, type Pipeline } from "@meridian/serving";
import type { PortSecurity, Services } from "@meridian/transport";
import type { Encodable, IDoorClient } from "@meridian/wire";
import { noRole } from "@meridian/tree";

import type { Channels } from "../node/channels.ts";
import type { DebugLog } from "../observability/debug-log.ts";
import type { Log } from "../observability/log.ts";
import { platformOf } from "./door-owner.ts";
import { zookeeperState } from "./zookeeper-state.ts";

/** The node services that the doors expose. */
export interface DoorNode {
  readonly services: Services;
  readonly pipeline: Pipeline;
  readonly member: GroupMember;
  /** The node's certificates, which its doors also present, and a callback for rejected callers. */
  readonly security: Pick<PortSecurity, "tls" | "onRefusal">;
  readonly connectionTo: Channels["connectionTo"];
  /** Returns the platform id, or "" if there is none. */
  readonly platformId: () => string;
  readonly log: Log;
  readonly debugLog: Pick<DebugLog, "connection">;
}

/** Where a door listens, and what it serves. */
export interface DoorPlan {
  readonly system: "zookeeper" | "etcd";
  /** Name of the store; undefined for a door in the node's file. */
  readonly store?: string;
  /** See `StoreRecord.id`. */
  readonly storeId?: string;
  /** See `StoreRecord.version`. */
  readonly version?: number | undefined;
  readonly root: string;
  readonly host: string;
  readonly port: number;
  /** The host:port at which clients reach the door, if it differs from the listen address. */
  readonly advertise?: string | undefined;
  readonly progressMs?: number | undefined;
  readonly accounts?: ZookeeperDoorOptions["accounts"];
  /** Replaces parts of the node's `security`. */
  readonly security?: Partial<PortSecurity>;
}

/** A door that listens. */
export interface OpenDoor {
  readonly plan: DoorPlan;
  readonly hasTls: boolean;
  readonly door: {
    readonly address: string;
    clients(): readonly Encodable<IDoorClient>[];
    change(plan: DoorPlan & { readonly security: PortSecurity }): Promise<void>;
    /** Ends the calls that would leave something behind if the door just closed. */
    retire?(): Promise<void>;
    close(): Promise<void>;
  };
}

/** Opens a door. Rejects if its address is in use. */
export async function openDoor(node: DoorNode, plan: DoorPlan): Promise<OpenDoor> {
  const security = securityOf(node, plan);
  const open = plan.system === "etcd" ? openEtcd : openZookeeper;
  const door = await open({ ...node, security }, plan);
  const { store, root, system } = plan;
  const name = system === "etcd" ? "etcd" : "ZooKeeper";
  node.log.info({ listen: door.address, root, store }, `serving ${name} clients`);
  return { plan, door, hasTls: security.tls !== undefined };
}

/** Makes an open door follow a plan. Rejects, with nothing changed, if its address is in use. */
export async function changeDoor(
  node: DoorNode,
  { door }: OpenDoor,
  plan: DoorPlan,
): Promise<OpenDoor> {
  const security = securityOf(node, plan);
  await door.change({ ...plan, security });
  return { plan, door, hasTls: security.tls !== undefined };
}

function securityOf({ security, debugLog }: DoorNode, plan: DoorPlan): PortSecurity {
  return {
    ...security,
    ...plan.security,
    onConnection: (client, event) => debugLog.connection(plan, client, event),
  };
}

async function openEtcd(
  { member, pipeline, connectionTo, security, log }: DoorNode,
  { storeId, root, host, port, advertise, progressMs }: DoorPlan,
): Promise<OpenDoor["door"]> {
  // Load lazily to save memory: most nodes have no doors.
  const { EtcdDoor } = await import("@meridian/doors");
  const place = { host, port, root, advertise, progressMs, storeId };
  const ways = { node: viewOf(member), pipeline, connectionTo, security };
  const onRelayFailure = (error: Error): void =>
    log.warn({ root, error: String(error) }, "no voter accepts the etcd door's connections");
  const world = { random: Math.random, clock: member.clock };
  return await EtcdDoor.open({ ...place, ...ways, ...world, onRelayFailure });
}

async function openZookeeper(
  { services, member, pipeline, connectionTo, platformId, security, log }: DoorNode,
  { store, storeId, root, host, port, accounts }: DoorPlan,
): Promise<OpenDoor["door"]> {
  const { mirrorTest, OwnNode, ZookeeperDoor } = await import("@meridian/doors");
  const { coordination, admin } = services;
  if (coordination === undefined) throw new Error("this node serves no clients");
  return await ZookeeperDoor.open({
    node: new OwnNode(coordination, member.place.region),
    platform: platformOf(root, member, log, { connectionTo, isMirrored: mirrorTest(member, root) }),
    host,
    port,
    root,
    storeId,
    platformId,
    accounts,
    status: (withPaths = false) => zookeeperState(admin, member, { root, withPaths }),
    mayInspect: (identities) =>
      mayInspect(member.holdsState ? member.tree.rules : "unknown", identities) &&
      (store !== undefined ||
        !member.tree.stores.guard?.refuseBelow([...identities, noRole], root)),
    security,
    runtime: { random: Math.random, clock: member.clock },
    admission: pipeline.admission,
    log,
  });
}
