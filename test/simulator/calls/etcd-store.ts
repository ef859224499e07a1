import type { EtcdDoor } from "@meridian/doors";
import { keyOf, pathOf } from "@meridian/doors/etcd-protocol";
import type { Handlers } from "@meridian/doors/simulation";
import { type Answer, EtcdClient } from "../doors/etcd-client.ts";
import type { StoreNode } from "../stores/store-node.ts";
import type { Call, Outcome, Site } from "./site.ts";
import type { World } from "./world.ts";

/** How a caller makes a call. */
export type EtcdOptions = Omit<Call<unknown>, "what" | "run">;

/** The doors of one root at all sites: configured ones, or those of a recorded store. */
export class EtcdStore {
  readonly root: string;
  readonly isRecorded: boolean;
  readonly #world: World;
  readonly #doors = new WeakMap<StoreNode, Handlers>();

  constructor(world: World, root: string, isRecorded: boolean) {
    this.#world = world;
    this.root = root;
    this.isRecorded = isRecorded;
  }

  /** The door of a node. Undefined until the node has opened that of a recorded store. */
  doorAt(node: StoreNode | undefined): Handlers | undefined {
    if (node === undefined) return undefined;
    if (this.isRecorded) {
      const listener = [...node.listeners.values()].find(({ record }) => record.root === this.root);
      return (listener?.door as EtcdDoor | undefined)?.handlers;
    }
    if (!this.#doors.has(node)) this.#doors.set(node, node.openEtcd(this.root));
    return this.#doors.get(node);
  }

  /** Connects to a site's door, if that is open. */
  connect(site: Site, certified = ""): EtcdClient | undefined {
    const door = this.doorAt(site.node);
    return door && Object.assign(new EtcdClient(door, this.#world.random() < 0.5), { certified });
  }

  /** Calls a method at a site. An error that matches `expected` counts as the answer undefined. */
  call(
    site: Site,
    method: string,
    request: object,
    options: EtcdOptions & { readonly expected?: RegExp; readonly certified?: string } = {},
  ): Promise<Outcome<Answer | undefined>> {
    const etcd = this.connect(site, options.certified);
    if (etcd === undefined) return Promise.resolve({ kind: "failed" });
    const onError = (error: unknown): undefined => {
      if (options.expected?.test(String(error)) !== true) throw error;
    };
    return site.call({
      ...options,
      what: `etcd ${method.split("/")[1]}`,
      run: (bounds) => etcd.call(method, request, bounds).catch(onError),
    });
  }

  /** The path of the znode that stores a key. */
  pathOf(key: Buffer): string {
    return pathOf(this.root, keyOf(key));
  }
}
