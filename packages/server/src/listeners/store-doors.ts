import { parseAddress } from "@meridian/input";
import { formatAddress } from "@meridian/transport/address";
import { alarmOf, inStep } from "@meridian/serving";
import { identityOfPem, identityUri, portInUse, type RenewedTls } from "@meridian/transport";
import { hasDoors, type StoreRecord, unmetDoorNeed } from "@meridian/tree";
import type { Encodable, IClosedDoor } from "@meridian/wire";

import type { NodeConfig } from "../config/node-config.ts";
import { portRange } from "../config/port-range.ts";
import type { Condition } from "../observability/process-alarm.ts";
import {
  changeDoor,
  type DoorNode,
  type DoorPlan,
  type OpenDoor,
  openDoor,
} from "./door-opener.ts";
import { closeFiles, openFiles, type StoreFiles } from "./store-files.ts";

/** Interval at which the table of stores is checked. A snapshot may replace the tree. */
const lookMs = 100;
/** Interval at which a door that could not follow its record is tried again. */
const retryMs = 2_000;

/** A store's door. With a fault, it is closed or has earlier settings. */
interface Entry {
  /** The record that the door has last followed, or tried to. */
  readonly record: StoreRecord;
  readonly open?: OpenDoor | undefined;
  readonly files?: StoreFiles | undefined;
  readonly fault?: string;
}

/** Opens, changes and closes a node's doors as the table of stores changes. */
export class StoreDoors {
  readonly #config: NodeConfig;
  readonly #node: DoorNode;
  readonly #onClosed: (root: string) => void;
  readonly #entries = new Map<string, Entry>();
  /** Doors whose clients have yet to hang up. Other doors do not wait for them. */
  readonly #closing = new Set<Promise<void>>();
  readonly #ports: readonly [first: number, last: number];
  readonly #stop: () => void;
  #records: readonly StoreRecord[] | undefined;
  #retryAtMs = Infinity;
  #work: Promise<void> | undefined;
  #hasOpened = false;

  /** `onClosed` is called with the root of each etcd door that the table no longer has. */
  constructor(config: NodeConfig, node: DoorNode, onClosed: (root: string) => void) {
    this.#config = config;
    this.#node = node;
    this.#onClosed = onClosed;
    this.#ports = portRange(config.doors.ports ?? "") ?? [0, 0];
    this.#stop = inStep(node.member.clock, lookMs, () => this.#look());
  }

  /** Whether each store that the starting member has caught up with has its door, or a fault. */
  get hasOpened(): boolean {
    const isTried = ({ name }: StoreRecord): boolean => this.#entries.has(name);
    return (this.#hasOpened ||= this.#node.member.holdsState && this.wanted.every(isTried));
  }

  get open(): readonly OpenDoor[] {
    return [...this.#entries.values()].flatMap(({ open }) => open ?? []);
  }

  /** The doors that could not be opened, or could not follow their records. */
  get closed(): readonly Encodable<IClosedDoor>[] {
    return [...this.#entries].flatMap(([store, { fault, record }]) =>
      fault ? { store, reason: fault, version: record.version } : [],
    );
  }

  /** The alarm for `closed`. A creation reports its own faults, and is undone. */
  get alarm(): Condition | undefined {
    const stores = [...this.#entries].flatMap(([name, { fault, record }]) =>
      fault && record.state !== "creating" ? name : [],
    );
    if (stores.length === 0) return undefined;
    const alarm = alarmOf("door-failing", this.#config.node, stores.join(", "));
    return { ...alarm, level: "warning", fields: { stores }, hasStoreEvent: true };
  }

  /** The door of a store; undefined if this node does not allow its port. */
  at(record: StoreRecord): Pick<Entry, "open" | "files" | "fault"> | undefined {
    if (!this.#allows(record)) return undefined;
    if (this.#node.member.isWithheld) return { fault: "its data differs from the other members'" };
    const entry = this.#entries.get(record.name);
    if (entry?.record.id !== record.id) return {};
    // A creation reports its own faults, and is undone.
    return entry.fault && record.state === "creating" ? {} : entry;
  }

  /** The stores' own certificates, by name. */
  get certificates(): readonly (readonly [string, RenewedTls])[] {
    return [...this.#entries].flatMap(([name, { files }]) =>
      files?.tls ? [[name, files.tls] as const] : [],
    );
  }

  /** The stores whose ports this node allows. */
  get wanted(): readonly StoreRecord[] {
    return this.#node.member.tree.stores.records.filter((it) => hasDoors(it) && this.#allows(it));
  }

  async close(): Promise<void> {
    this.#stop();
    await this.#work;
    for (const entry of this.#entries.values()) this.#close(entry);
    await Promise.all(this.#closing);
  }

  #allows({ port }: StoreRecord): boolean {
    const [first, last] = this.#ports;
    return port >= first && port <= last;
  }

  #look(): void {
    const { tree, clock, isWithheld } = this.#node.member;
    if (isWithheld) return this.#withhold();
    const isDue = tree.stores.records !== this.#records || clock.nowMs() >= this.#retryAtMs;
    if (!isDue || this.#work !== undefined) return;
    this.#records = tree.stores.records;
    this.#work = this.#follow().finally(() => {
      this.#work = undefined;
      this.#retryAtMs = this.closed.length > 0 ? clock.nowMs() + retryMs : Infinity;
    });
  }

  /** etcd's client goes on sending writes to a member that refuses them, while it is connected. */
  #withhold(): void {
    if (this.#work !== undefined) return;
    for (const entry of this.#entries.values()) this.#close(entry);
    this.#records = undefined;
  }

  async #follow(): Promise<void> {
    const { wanted } = this;
    const keys = new Set(wanted.map(identityOf));
    const holders = new Map(wanted.map(({ port, id }) => [port, id]));
    for (const entry of this.#entries.values()) {
      const { id, root, protocol } = entry.record;
      // A door that could not leave its port must not get the clients of that port's next store.
      const holder = holders.get(entry.open?.plan.port ?? 0) ?? id;
      if (holder === id && keys.has(identityOf(entry.record))) continue;
      this.#close(entry);
      if (entry.open !== undefined && protocol === "etcd") this.#onClosed(root);
    }
    for (const record of wanted) {
      const entry = this.#entries.get(record.name) ?? { record };
      if (entry.open && !entry.fault && settingsOf(entry.record) === settingsOf(record)) continue;
      // oxlint-disable-next-line no-await-in-loop -- clients are served between two doors
      this.#entries.set(record.name, await this.#apply(record, entry));
    }
  }

  /** What the node's configuration lacks, of all that a store's door may need. */
  get lacks(): Parameters<typeof unmetDoorNeed>[1] {
    return {
      lacksTls: this.#node.security.tls === undefined,
      lacksDoorCertificates: this.#config.doors.certificates === undefined,
    };
  }

  async #apply(record: StoreRecord, old: Entry): Promise<Entry> {
    const node = this.#node;
    const { name: store, port, version } = record;
    let files: StoreFiles | undefined;
    try {
      const unmet = unmetDoorNeed(record, this.lacks);
      if (unmet !== undefined) throw new Error(unmet);
      files = await openFiles(record, this.#config.doors.certificates, node, old.files);
      const plan = this.#planOf(record, files);
      const open = await (old.open ? changeDoor(node, old.open, plan) : openDoor(node, plan));
      if (old.open) node.log.info({ store, port, version }, "the door of a store has new settings");
      closeFiles(old.files, files);
      return { record, open, files };
    } catch (error) {
      closeFiles(files, old.files);
      const { code, message } = error as NodeJS.ErrnoException;
      const fault = code === "EADDRINUSE" ? portInUse(port) : message;
      const text = `cannot ${old.open ? "change" : "open"} the door of a store`;
      if (old.fault !== fault) node.log.error({ store, error: fault }, text);
      if (old.open && settingsOf(old.record) !== settingsOf(record))
        await changeDoor(node, old.open, narrowed(old.open.plan, record));
      return { ...old, record, fault };
    }
  }

  #planOf(record: StoreRecord, { tls, users }: StoreFiles): DoorPlan {
    const { id: storeId, name: store, protocol: system, version, root, port } = record;
    const { superUser, superDigest } = record;
    const accounts = { passwordOf: users?.passwordOf.bind(users), superUser, superDigest };
    const place = { root, port, ...placeOf(this.#config, port) };
    const security = securityOf(record, tls, this.#node.security.tls);
    return { system, store, storeId, version, ...place, security, accounts };
  }

  #close({ record, open, files }: Entry): void {
    this.#entries.delete(record.name);
    closeFiles(files);
    if (open === undefined) return;
    const closed: Promise<void> = open.door.close().finally(() => this.#closing.delete(closed));
    this.#closing.add(closed);
  }
}

/** In format 5, a store that is created again with its name and port has the same id. */
function identityOf({ id, protocol, root }: StoreRecord): string {
  return `${id} ${protocol} ${root}`;
}

/** Records of format 5 have only these settings, and no version. */
function settingsOf({ version, allow, ownTls }: StoreRecord): string {
  return JSON.stringify([version, allow, ownTls]);
}

/** Who may connect to a store. `unmetDoorNeed` has ensured the certificate that this needs. */
function securityOf(
  { name, allow = [], noClientCerts = false, plainText = false }: StoreRecord,
  own: RenewedTls | undefined,
  tls: RenewedTls | undefined,
): NonNullable<DoorPlan["security"]> {
  // The store's authority may sign any name, also that of a node.
  const node = tls && identityOfPem(tls.current.certificate, tls);
  const client = { region: "any", role: "client", name: `store-${name}` } as const;
  const actAs = node ? [identityUri({ ...node, ...client })] : [];
  if (plainText) return tls ? { tls: undefined, actAs } : {};
  return {
    ...(own && { tls: own, actAs }),
    ...(noClientCerts && { noClientCerts, actAs }),
    ...(allow.length > 0 && { allow }),
  };
}

/** An earlier plan without the clients and superusers that a record has taken away. */
function narrowed(plan: DoorPlan, record: StoreRecord): DoorPlan {
  const { security: before = {}, accounts } = plan;
  const wasPlain = "tls" in before && before.tls === undefined;
  const security = wasPlain && record.plainText !== true ? {} : before;
  const { allow: wanted = [] } = record;
  const allow = wanted.filter((name) => security.allow?.includes(name) !== false);
  const kept = (key: "superUser" | "superDigest") =>
    accounts?.[key] === record[key] ? record[key] : undefined;
  return {
    ...plan,
    security: { ...security, ...(wanted.length > 0 && { allow }) },
    accounts: { ...accounts, superUser: kept("superUser"), superDigest: kept("superDigest") },
  };
}

/** Where the door of a store listens, and the address that its clients are given. */
function placeOf({ doors, listen, advertise }: NodeConfig, port: number) {
  const host = doors.host ?? parseAddress(listen)?.host ?? "127.0.0.1";
  const isEverywhere = ["0.0.0.0", "::"].includes(host);
  const named = doors.advertise ?? (isEverywhere ? parseAddress(advertise)?.host : host) ?? host;
  return { host, advertise: formatAddress(named, port) };
}
