import type { IStore, IStoresResponse } from "@meridian/wire";

import { findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import type { DataOptions } from "../data/options.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { askTopology, withChannel } from "./fleet.ts";
import { move as moveZone, type MoveFlags } from "./zone-move.ts";

/** Options for `store create`. */
export interface CreateOptions extends DataOptions {
  readonly protocol: string;
  readonly port?: number;
  readonly home?: string;
  readonly quota?: number;
  readonly root?: string;
  readonly allow?: readonly string[];
  readonly ownTls?: boolean;
}

/** Default timeout. Deleting the data of a large store takes minutes. */
const timeoutMs = { usual: 30_000, deleting: 600_000 };

/** `meridian store create`: prints the line with which to connect. */
export async function create(name: string, options: CreateOptions): Promise<ExitCode> {
  const { protocol, port, home, quota: quotaBytes, root, allow, ownTls } = options;
  const wish = { name, protocol, port, home, quotaBytes, root, allow, ownTls };
  const store = (await call("createStore", { store: wish }, options)) as IStore;
  if (options.output === "json") await printJson(jsonOf(store));
  else {
    note(`store ${name} is at ${store.root}, and its home is ${store.home}`);
    await print(`${connectionOf(store)}\n`);
  }
  return tellFaults([store]);
}

/** Fetches all stores of the platform. */
export async function allStores(options: PlatformChoice): Promise<readonly IStore[]> {
  return ((await call("stores", {}, options)) as IStoresResponse).stores;
}

/** `meridian store ls`. Exits with code 8 if a door is missing, or a home is silent. */
export async function list(options: DataOptions): Promise<ExitCode> {
  const stores = await allStores(options);
  const rows = stores.map(({ name, protocol, port, home, quotaBytes, endpoints }) => {
    return [name, protocol, port, home, quotaBytes || "none", endpoints.length];
  });
  if (options.output === "json") await printJson({ stores: stores.map(jsonOf) });
  else await print(table(["STORE", "PROTOCOL", "PORT", "HOME", "QUOTA", "DOORS"], rows));
  return tellFaults(stores);
}

/** `meridian store show`. Exits with code 8 if a door is missing, or the home is silent. */
export async function show(name: string, options: DataOptions): Promise<ExitCode> {
  const store = await find(name, options);
  const { protocol, root, home, quotaBytes, allow, ownTls, facts } = store;
  const isEtcd = protocol === "etcd";
  const rows = [
    ["protocol", protocol],
    ["root", root],
    ["home", home],
    ["bytes", `${facts?.bytes ?? "unknown"}${quotaBytes > 0 ? ` of ${quotaBytes}` : ""}`],
    [isEtcd ? "revision" : "zxid", facts?.revision ?? "unknown"],
    [isEtcd ? "leases" : "sessions", facts?.sessions ?? "unknown"],
    ["allows", allow.join(", ") || (store.hasTls ? "every certificate" : "every client")],
    ...(ownTls ? [["authority", "its own"]] : []),
  ];
  if (options.output === "json") await printJson(jsonOf(store));
  else await print(`${table(["store", name], rows)}\n${connectionOf(store)}\n`);
  const exitCode = tellFaults([store]);
  return facts === undefined ? exitCodes.partial : exitCode;
}

/** `meridian store move`: moves the store's zone. */
export async function move(name: string, options: DataOptions & MoveFlags): Promise<ExitCode> {
  return await moveZone((await find(name, options)).root, { ...options, isStore: true }, options);
}

/** Implements `meridian store rm`. */
export async function remove(
  name: string,
  { deleteData = false, ...options }: DataOptions & { readonly deleteData?: boolean },
): Promise<ExitCode> {
  const timeout = options.timeout ?? (deleteData ? timeoutMs.deleting : timeoutMs.usual);
  if (deleteData) note(`closing the doors of ${name}, and deleting its data`);
  const store = (await call(
    "removeStore",
    { name, deleteData },
    { ...options, timeout },
  )) as IStore;
  const data = deleteData ? "with its data" : `but its data stays at ${store.root}`;
  if (options.output === "json") await printJson(jsonOf(store));
  else await print(`store ${name} is removed, ${data}\n`);
  return tellFaults([store]);
}

async function find(name: string, options: DataOptions): Promise<IStore> {
  const { stores } = (await call("stores", { name }, options)) as IStoresResponse;
  return stores[0] as IStore;
}

/** Calls the first voter that responds, preferring the caller's region. The call is sent once. */
async function call(
  method: "stores" | "createStore" | "removeStore",
  request: object,
  options: PlatformChoice,
): Promise<object> {
  const [{ region }, { nodes }] = [findPlatform(options), await askTopology(options)];
  const voters = nodes
    .filter(({ role }) => role.endsWith("voter"))
    .toSorted((a, b) => Number(b.region === region) - Number(a.region === region));
  const deadlineMs = options.timeout ?? timeoutMs.usual;
  const endpoints = voters.map((it) => it.addressFrom[region] ?? it.address);
  const address = await firstResponding(endpoints);
  return await withChannel(address, (channel) => channel.admin(method, request, { deadlineMs }));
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

/** The command with which the protocol's own client reaches a store. */
function connectionOf({ protocol, endpoints, hasTls }: IStore): string {
  if (protocol !== "etcd") return `zkCli.sh -server ${endpoints.join()}`;
  const files = hasTls ? " --cacert CA.pem --cert CLIENT.pem --key CLIENT.key" : "";
  return `etcdctl --endpoints ${endpoints.join()}${files}`;
}

function jsonOf({ facts, quotaBytes, ...store }: IStore): object {
  const { owners: _, ...figures } = facts ?? { owners: [] };
  return { ...store, quotaBytes: quotaBytes || null, ...(facts && { facts: figures }) };
}

function tellFaults(stores: readonly IStore[]): ExitCode {
  const faults = new Set(stores.flatMap((store) => store.faults));
  for (const fault of faults) note(fault);
  return faults.size === 0 ? exitCodes.ok : exitCodes.partial;
}
