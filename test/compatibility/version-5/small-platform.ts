import { until } from "../../system/support/condition.ts";
import { Platform, type Release } from "../version-2/platform.ts";
import { firstStorePort, hostOf, layoutOf, nodesOf, type Shape } from "./configurations.ts";

/** A store, and what its clients keep in it. */
export interface Store {
  readonly name: string;
  /** `keys` is an open etcd, `users` an etcd with authentication, and `znodes` a ZooKeeper. */
  readonly kind: "keys" | "users" | "znodes";
  readonly port: number;
  /** The store's door in us-west. */
  readonly address: string;
}

const kinds = ["keys", "users", "znodes"] as const;

/** The small layout with its stores, and with a regional cluster if its shape has one. */
export class SmallPlatform extends Platform {
  readonly shape: Shape;
  readonly stores: readonly Store[];
  /** The metrics listener of each node. */
  readonly metrics: readonly string[];

  constructor(
    release: Release,
    folder: string,
    basePort: number,
    shape: Shape,
    layout = layoutOf(shape),
  ) {
    super(release, folder, basePort, layout);
    const hosts = nodesOf(shape).map((node) => hostOf(node, basePort));
    const ofRegion = [
      ...kinds.map((kind) => ({ name: `moved-${kind}`, kind })),
      { name: "local-keys", kind: "keys" } as const,
    ];
    const all = [
      ...kinds.map((kind) => ({ name: kind, kind })),
      ...(shape.hasRegion ? ofRegion : []),
    ];
    this.shape = shape;
    this.metrics = hosts.map((host) => `${host}:${basePort + 1}`);
    this.stores = all.map(({ name, kind }, place) => {
      const port = firstStorePort + place;
      return { name, kind, port, address: `${hosts.at(-1)}:${port}` };
    });
  }

  /** Renders the fleet file, and starts all nodes in one process. */
  async startAll(options: readonly string[] = []): Promise<void> {
    await this.run("fleet render fleet.yaml --to rendered --format config");
    this.start(undefined, options);
    await this.untilServing();
  }

  /** Waits until every node has opened the door of every store, and every home responds. */
  async untilServing(): Promise<void> {
    const outcome = await until("the doors of all stores", 30_000, async () => {
      return this.failure ?? ((await this.run("store ls")).includes("keys") || undefined);
    });
    if (outcome instanceof Error) throw outcome;
  }

  /** Observes each store of a kind, and returns the results by the stores' names. */
  async byStore<T>(
    kind: Store["kind"],
    observe: (store: Store) => Promise<T>,
  ): Promise<Record<string, T>> {
    const results: Record<string, T> = {};
    for (const store of this.stores) {
      if (store.kind === kind) results[store.name] = await observe(store);
    }
    return results;
  }
}
