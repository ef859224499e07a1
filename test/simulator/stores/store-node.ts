import type { EtcdDoor, ZookeeperDoor } from "@meridian/doors";
import type { GroupMemberOptions } from "@meridian/replica";
import type { Scene } from "@meridian/replica/harness";
import { unlistClosedDoors } from "@meridian/server/harness";
import { inStep } from "@meridian/serving";
import { portInUse, type Services, type StoreHandlers } from "@meridian/transport";
import { hasDoors, type StoreRecord } from "@meridian/tree";
import { DoorNode } from "../doors/door-node.ts";

/** The ports that every node allows. Another process listens on the last one. */
export const ports = { firstPort: 2_000, lastPort: 2_099 };

/** The door of a store at one node. */
export interface Listener {
  record: StoreRecord;
  readonly node: string;
  readonly door: EtcdDoor | ZookeeperDoor;
  /** Called when the door closes, or its node dies. */
  readonly onClose: Set<() => void>;
}

/** A node that opens and closes doors as the table of stores changes, as a server does. */
export class StoreNode extends DoorNode {
  /** The open doors, by port. */
  readonly listeners = new Map<number, Listener>();
  /** Number of open calls about stores. They may outlive their callers. */
  calls = 0;
  readonly #options: GroupMemberOptions;
  #wanted: readonly StoreRecord[] = [];

  constructor(scene: Scene, options: GroupMemberOptions) {
    super(scene, options, () => undefined);
    this.#options = options;
    inStep(options.clock, 100, () => this.#follow());
  }

  override services(): Services {
    const services = super.services();
    const counted = Object.entries(services.admin!.stores!).map(([name, handler]) => {
      const call = async (...given: unknown[]): Promise<unknown> => {
        this.calls += 1;
        try {
          return await (handler as typeof call)(...given);
        } finally {
          this.calls -= 1;
        }
      };
      return [name, call];
    });
    const stores = Object.fromEntries(counted) as StoreHandlers;
    return { ...services, admin: { ...services.admin!, stores, doors: () => this.#status() } };
  }

  override stop(): void {
    for (const listener of this.listeners.values()) this.#disconnect(listener);
    super.stop();
  }

  #status() {
    const doors = [...this.listeners.values()].map(({ node, record }) => {
      const { name: store, protocol: system, root, version, port } = record;
      return { store, system, root, version, address: `${node}:${port}` };
    });
    const closed = this.#wanted
      .filter(({ port }) => port === ports.lastPort)
      .map(({ name, version, port }) => ({ store: name, version, reason: portInUse(port) }));
    return { ...ports, doors, closed, lacksTls: true };
  }

  #follow(): void {
    this.#wanted = this.member.tree.stores.records.filter(hasDoors);
    for (const [port, listener] of this.listeners) {
      const record = this.#wanted.find((it) => it.id === listener.record.id && it.port === port);
      if (record === undefined) this.#close(listener);
      else listener.record = record;
    }
    for (const record of this.#wanted)
      if (record.port !== ports.lastPort && !this.listeners.has(record.port)) this.#open(record);
  }

  #open(record: StoreRecord): void {
    const [{ id, protocol, root, port }, { log, fatal, place }] = [record, this.#options];
    const error = (facts: object, text: string) => fatal(new Error(text + JSON.stringify(facts)));
    const door =
      protocol === "etcd"
        ? this.openEtcdStore(root, id, port)
        : this.openZookeeper({ ...log, error }, root, id);
    this.listeners.set(port, { record, node: place.node, door, onClose: new Set() });
  }

  #close(listener: Listener): void {
    const [{ record, door }, { fatal }] = [listener, this.#options];
    this.#disconnect(listener);
    door.close().catch(fatal);
    if (record.protocol !== "etcd") return;
    const isServed = (root: string) =>
      this.#wanted.some((it) => it.protocol === "etcd" && it.root === root);
    const { signal } = new AbortController();
    unlistClosedDoors(this.member, isServed, signal, [record.root]).catch(fatal);
  }

  #disconnect({ record, onClose }: Listener): void {
    this.listeners.delete(record.port);
    for (const tell of onClose) tell();
  }
}
