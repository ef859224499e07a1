import { counted, durationText, retentionText } from "@meridian/input";
import { doorlessHome } from "@meridian/tree";
import type { Encodable, IStore, IStoreData, IStoreFacts, IStoresResponse } from "@meridian/wire";
import { shell } from "@meridian/zones";

import { findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import type { DataOptions } from "../data/options.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { type Column, fittingTable, terminalWidth } from "../output/fitting-table.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { backupNotes, backupText } from "./backup-table.ts";
import { askTopology, withChannel } from "./fleet.ts";
import { healthNotes, healthRows, healthText, historyText } from "./store-health.ts";
import { type SettingFlags, settingsOf } from "./store-settings.ts";
import { usesTable } from "./store-uses.ts";
import { move as moveZone, type MoveFlags } from "./zone-move.ts";

/** Options for `store create`. */
export interface CreateOptions extends DataOptions, SettingFlags {
  readonly protocol?: string;
  readonly home?: string;
  readonly root?: string;
}

/** Options for `store ls`. */
export interface ListOptions extends DataOptions {
  readonly all?: true;
}

const usualTimeoutMs = 30_000;

/** `meridian store create`: prints the line with which to connect. */
export async function create(name: string, options: CreateOptions): Promise<ExitCode> {
  const store = (await callStores(
    "createStore",
    { store: desiredStore(name, options) },
    options,
  )) as IStore;
  if (store.hadData) note(`store ${name} serves the data that ${store.root} had already`);
  return await tellCreated(store, options);
}

/** The store that the flags of `store create` describe. */
export function desiredStore(name: string, options: CreateOptions): Encodable<IStore> {
  const { protocol, home, root, allowAll } = options;
  return { name, protocol, home, root, allowAll, ...settingsOf(options) };
}

/** Prints how to connect to a new store. */
export async function tellCreated(store: IStore, options: CreateOptions): Promise<ExitCode> {
  const { name } = store;
  if (options.output === "json") await printJson(jsonOf(store));
  else {
    note(`store ${name} is at ${store.root}, and its home is ${store.home}`);
    await printConnection(store);
  }
  warnOfDoorless(store, store.home);
  return tellFaults([store]);
}

/** `meridian store ls`. Exits with code 8 if a door is missing, or a home is silent. */
export async function list(options: ListOptions): Promise<ExitCode> {
  const { stores: all } = (await callStores(
    "stores",
    { withRemoved: true },
    options,
  )) as IStoresResponse;
  const stores = all.filter(({ state }) => options.all === true || state !== "removed");
  if (options.output === "json") await printJson({ stores: stores.map(jsonOf) });
  else await print(fittingTable(columns, stores, terminalWidth()));
  const hidden = all.length - stores.length;
  if (hidden > 0) note(`the data of ${counted(hidden, "removed store")} is kept; see --all`);
  return tellFaults(stores, healthNotes);
}

const columns: readonly Column<IStore>[] = [
  { head: "STORE", cell: (it) => it.name },
  { head: "PROTOCOL", cell: (it) => it.protocol, expendable: 2 },
  { head: "PORT", cell: (it) => it.port },
  { head: "HOME", cell: (it) => it.home },
  { head: "QUOTA", cell: (it) => it.quotaBytes || "none" },
  { head: "DOORS", cell: (it) => it.endpoints.length, expendable: 3 },
  { head: "STATE", cell: (it) => it.state || "unknown" },
  { head: "BYTES", cell: (it) => figuresOf(it)?.bytes ?? "unknown" },
  { head: "HISTORY", cell: (it) => historyText(it.health), expendable: 4 },
  { head: "HEALTH", cell: (it) => (it.state === "removed" ? "-" : healthText(it.health)) },
];

/** A store without doors has no health. */
function figuresOf({ health, facts }: IStore): IStoreData | IStoreFacts | undefined {
  return health?.data ?? facts;
}

/** `meridian store set`: shows the store with its new settings. */
export async function set(name: string, options: DataOptions & SettingFlags): Promise<ExitCode> {
  const settings = settingsOf(options);
  const fields = Object.keys(settings);
  if (fields.length === 0) throw usageError("name a setting; see `meridian store set --help`");
  const store = (await callStores(
    "setStore",
    { store: { name, ...settings }, fields },
    options,
  )) as IStore;
  return await tell(store, options);
}

/** `meridian store show`. Exits with code 8 if a door is missing, or the home is silent. */
export async function show(name: string, options: DataOptions): Promise<ExitCode> {
  return await tell(await find(name, options), options);
}

async function tell(store: IStore, options: DataOptions): Promise<ExitCode> {
  const { name, state, protocol, root, home, quotaBytes, facts } = store;
  const isEtcd = protocol === "etcd";
  const figures = figuresOf(store);
  const rows = [
    ["state", state || "unknown"],
    ["health", healthText(store.health)],
    ["protocol", protocol],
    ["root", root],
    ["home", home],
    ["bytes", `${figures?.bytes ?? "unknown"}${quotaBytes > 0 ? ` of ${quotaBytes}` : ""}`],
    [isEtcd ? "revision" : "zxid", figures?.revision ?? "unknown"],
    [isEtcd ? "leases" : "sessions", figures?.sessions ?? "unknown"],
    ...healthRows(store),
    ["backup", backupText(store)],
    ...settingRows(store),
  ];
  const uses = usesTable(store, terminalWidth());
  if (options.output === "json") await printJson(jsonOf(store));
  else {
    await print(`${table(["store", name], rows)}\n${uses}`);
    await printConnection(store);
  }
  for (const text of backupNotes(store)) note(text);
  warnOfDoorless(store, store.home);
  const exitCode = tellFaults([store], healthNotes);
  return facts === undefined ? exitCodes.partial : exitCode;
}

/** Who may connect, and the settings that differ from their defaults. */
function settingRows(store: IStore): readonly (readonly unknown[])[] {
  const isAsked = store.hasTls && !store.noClientCerts;
  return [
    ["allows", store.allow.join(", ") || (isAsked ? "every certificate" : "every client")],
    ["authority", store.ownTls && "its own"],
    ["TLS", store.plainText && "off: plain text"],
    ["protected", store.deletionProtection && "from deletion"],
    ["strict reads", store.strictReads === "local" && "local"],
    ["watch progress", store.progressMs > 0 && durationText(store.progressMs)],
    ["auto compaction", store.protocol === "etcd" && retentionText(store.autoCompaction)],
    ["logins", store.sasl && "SASL"],
    ["superuser", store.superUser],
    ["super digest", store.superDigest.split(":")[0]],
    ["max share", store.percentMax > 0 && `${store.percentMax}% of each node`],
    ["max connections", store.connectionsMax > 0 && `${store.connectionsMax} at each node`],
    ["max watches", store.watchesMax > 0 && `${store.watchesMax} at each node`],
  ].filter(([, value]) => value);
}

/** `meridian store move`: moves the store's zone. */
export async function move(name: string, options: DataOptions & MoveFlags): Promise<ExitCode> {
  const store = await find(name, options);
  const onHome = (home: string): void => warnOfDoorless(store, home);
  return await moveZone(store.root, { ...options, isStore: true, onHome }, options);
}

function warnOfDoorless(store: IStore, home: string): void {
  if (store.homesWithoutDoor.includes(home)) note(`warning: ${doorlessHome(home, store)}`);
}

/** The store of a name, unless it is removed. */
export async function find(name: string, options: DataOptions): Promise<IStore> {
  const { stores } = (await callStores("stores", { name }, options)) as IStoresResponse;
  return stores[0] as IStore;
}

/** Calls a node, by default `nearestVoter`. The call is sent once. */
export async function callStores(
  method:
    | "stores"
    | "createStore"
    | "removeStore"
    | "planStoreRemoval"
    | "setStore"
    | "restoreStore",
  request: object,
  options: PlatformChoice,
  address?: string,
): Promise<object> {
  const deadlineMs = options.timeout ?? usualTimeoutMs;
  return await withChannel(address ?? (await nearestVoter(options)), (channel) =>
    channel.admin(method, request, { deadlineMs }),
  );
}

/** The address of the first voter that responds, preferring the caller's region. */
export async function nearestVoter(options: PlatformChoice): Promise<string> {
  const { region } = findPlatform(options);
  const { nodes } = await askTopology(options);
  const voters = nodes
    .filter(({ role }) => role.endsWith("voter"))
    .toSorted((a, b) => Number(b.region === region) - Number(a.region === region));
  const endpoints = voters.map((it) => it.addressFrom[region] ?? it.address);
  return await firstResponding(endpoints);
}

/** Returns the first address if none responds, so that the call reports the cause. */
async function firstResponding(addresses: readonly string[]): Promise<string> {
  for (const address of addresses) {
    const asked = withChannel(address, (channel) => channel.topology({ deadlineMs: 1_500 }));
    // oxlint-disable-next-line no-await-in-loop -- the nearest comes first
    if (await asked.then(Boolean, () => false)) return address;
  }
  return addresses[0] ?? "";
}

async function printConnection(store: IStore): Promise<void> {
  if (store.endpoints.length > 0) await print(`${connectionOf(store)}\n`);
  else note(`no node that responds has an open door for store ${store.name}`);
}

/** The command with which the protocol's own client reaches a store. */
function connectionOf({ protocol, endpoints, hasTls, noClientCerts }: IStore): string {
  if (protocol !== "etcd") return shell`zkCli.sh -server ${endpoints.join()}`;
  const own = noClientCerts ? [] : ["--cert", "CLIENT.pem", "--key", "CLIENT.key"];
  const files = hasTls ? ["--cacert", "CA.pem", ...own] : [];
  return shell`etcdctl --endpoints ${[endpoints.join(), ...files]}`;
}

/** A store in JSON output. */
export function jsonOf({ facts, quotaBytes, ...store }: IStore): object {
  const { owners: _, ...figures } = facts ?? { owners: [] };
  const limits = {
    quotaBytes: quotaBytes || null,
    percentMax: store.percentMax || null,
    connectionsMax: store.connectionsMax || null,
    watchesMax: store.watchesMax || null,
    autoCompaction: store.autoCompaction ?? null,
  };
  return { ...store, ...limits, ...(facts && { facts: figures }) };
}

/** Prints the faults of stores, or other notes, and returns the exit code for the faults. */
export function tellFaults(
  stores: readonly IStore[],
  notesOf: (store: IStore) => readonly string[] = ({ faults }) => faults,
): ExitCode {
  for (const text of new Set(stores.flatMap(notesOf))) note(text);
  return stores.every(({ faults }) => faults.length === 0) ? exitCodes.ok : exitCodes.partial;
}
