import { parseAddress } from "@meridian/input";
import { formatAddress } from "@meridian/transport/address";
import type { WatchedCertificates } from "@meridian/security";
import { inStep } from "@meridian/serving";
import { identityOfPem, identityUri } from "@meridian/transport";
import { hasDoors, type StoreRecord } from "@meridian/tree";
import type { Encodable, IClosedDoor } from "@meridian/wire";

import type { NodeConfig } from "../config/node-config.ts";
import { portRange } from "../config/port-range.ts";
import { storeTlsFiles } from "../config/store-tls-files.ts";
import { type DoorNode, type DoorPlan, type OpenDoor, openDoor } from "./door-opener.ts";

/** Interval at which the table of stores is checked. A snapshot may replace the tree. */
const lookMs = 100;
/** Interval at which a door that could not be opened is tried again. */
const retryMs = 2_000;

/** A store's door, and the record that it was opened for. */
interface Entry {
  readonly record: string;
  readonly open?: OpenDoor;
  readonly tls?: WatchedCertificates | undefined;
  readonly fault?: string;
  readonly version?: number | undefined;
}

/** Opens and closes a node's doors as the table of stores changes. */
export class StoreDoors {
  readonly #config: NodeConfig;
  readonly #node: DoorNode;
  readonly #onClosed: (root: string) => void;
  readonly #entries = new Map<string, Entry>();
  readonly #stop: () => void;
  #records: readonly StoreRecord[] | undefined;
  #retryAtMs = Infinity;
  #work: Promise<void> | undefined;

  /** `onClosed` is called with the root of each etcd door that the table no longer has. */
  constructor(config: NodeConfig, node: DoorNode, onClosed: (root: string) => void) {
    this.#config = config;
    this.#node = node;
    this.#onClosed = onClosed;
    this.#stop = inStep(node.member.clock, lookMs, () => this.#look());
  }

  get open(): readonly OpenDoor[] {
    return [...this.#entries.values()].flatMap(({ open }) => open ?? []);
  }

  /** The doors that could not be opened. */
  get closed(): readonly Encodable<IClosedDoor>[] {
    return [...this.#entries].flatMap(([store, { fault, version }]) =>
      fault ? { store, reason: fault, version } : [],
    );
  }

  /** The stores whose ports this node allows. */
  get wanted(): readonly StoreRecord[] {
    const [first, last] = portRange(this.#config.doors.ports ?? "") ?? [0, 0];
    const { records } = this.#node.member.tree.stores;
    return records.filter(hasDoors).filter(({ port }) => port >= first && port <= last);
  }

  async close(): Promise<void> {
    this.#stop();
    await this.#work;
    await Promise.all([...this.#entries.keys()].map((name) => this.#close(name)));
  }

  #look(): void {
    const { tree, clock } = this.#node.member;
    const isDue = tree.stores.records !== this.#records || clock.nowMs() >= this.#retryAtMs;
    if (!isDue || this.#work !== undefined) return;
    this.#records = tree.stores.records;
    this.#work = this.#follow().finally(() => {
      this.#work = undefined;
      this.#retryAtMs = this.closed.length > 0 ? clock.nowMs() + retryMs : Infinity;
    });
  }

  async #follow(): Promise<void> {
    const { wanted } = this;
    const records = new Set(wanted.map(keyOf));
    const ended = [...this.#entries].filter(([, { record }]) => !records.has(record));
    await Promise.all(ended.map(([name]) => this.#close(name)));
    for (const [, { open }] of ended)
      if (open?.plan.system === "etcd") this.#onClosed(open.plan.root);
    for (const store of wanted) {
      // oxlint-disable-next-line no-await-in-loop -- clients are served between two doors
      if (this.#entries.get(store.name)?.open === undefined) await this.#open(store);
    }
  }

  async #open(store: StoreRecord): Promise<void> {
    const [record, { name }] = [keyOf(store), store];
    let tls: WatchedCertificates | undefined;
    try {
      tls = store.ownTls === true ? await this.#certificatesOf(name) : undefined;
      const open = await openDoor(this.#node, this.#planOf(store, tls));
      this.#entries.set(name, { record, open, tls });
    } catch (error) {
      tls?.close();
      const { code, message } = error as NodeJS.ErrnoException;
      const fault = code === "EADDRINUSE" ? `port ${store.port} is in use` : message;
      if (this.#entries.get(name)?.fault !== fault)
        this.#node.log.error({ store: name, error: fault }, "cannot open the door of a store");
      this.#entries.set(name, { record, fault, version: store.version });
    }
  }

  #planOf(store: StoreRecord, own: WatchedCertificates | undefined): DoorPlan {
    const { name, protocol: system, root, port, allow = [] } = store;
    const { tls } = this.#node.security;
    if (allow.length > 0 && (own ?? tls) === undefined) {
      throw new Error("the store allows only some certificates, but this node has no `tls`");
    }
    // The store's authority may sign any name, also that of a node.
    const node = tls && identityOfPem(tls.current.certificate, tls);
    const client =
      node && ({ ...node, region: "any", role: "client", name: `store-${name}` } as const);
    const security = {
      ...(own && { tls: own, actAs: client ? [identityUri(client)] : [] }),
      ...(allow.length > 0 && { allow }),
    };
    return {
      system,
      store: name,
      version: store.version,
      root,
      port,
      ...placeOf(this.#config, port),
      security,
    };
  }

  async #certificatesOf(name: string): Promise<WatchedCertificates> {
    const { certificates: folder } = this.#config.doors;
    if (folder === undefined) {
      throw new Error(
        "the store has its own certificate, but this node has no `doors.certificates`",
      );
    }
    const { watchCertificates } = await import("@meridian/security");
    return watchCertificates(storeTlsFiles(folder, name), ({ message: error }) => {
      this.#node.log.error({ store: name, error }, "failed to reload the certificates of a store");
    });
  }

  async #close(name: string): Promise<void> {
    const { open, tls } = this.#entries.get(name) ?? {};
    this.#entries.delete(name);
    tls?.close();
    await open?.door.close();
  }
}

function keyOf({ id, version }: StoreRecord): string {
  return `${id} ${version}`;
}

/** Where the door of a store listens, and the address that its clients are given. */
function placeOf({ doors, listen, advertise }: NodeConfig, port: number) {
  const host = doors.host ?? parseAddress(listen)?.host ?? "127.0.0.1";
  const isEverywhere = ["0.0.0.0", "::"].includes(host);
  const named = doors.advertise ?? (isEverywhere ? parseAddress(advertise)?.host : host) ?? host;
  return { host, advertise: formatAddress(named, port) };
}
