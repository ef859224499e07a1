import { parseJson, utf8Bytes, utf8Text } from "@meridian/merge";
import { accountsName, joinPath } from "@meridian/zones";
import type { NodeStore } from "../nodes/node-store.ts";

/**
 * What etcd's authentication guards at a root: nothing, only the root's doors, or every port.
 * Accounts without `closesRoot` were enabled when it guarded only the doors, and stay so.
 */
export type Authentication = "off" | "doors" | "root";

/** The roots of etcd doors that have users, at one moment. */
export interface EtcdRoots {
  readonly present: ReadonlyMap<string, Authentication>;
  /** For each closed root whose content has gone, the time until which its history stays closed. */
  readonly past: ReadonlyMap<string, number>;
  /** The roots that stay closed only until their stores' content has been replaced. */
  readonly waiting: ReadonlySet<string>;
}

/** The roots of a tree in which no etcd door has users. */
export const noEtcdRoots: EtcdRoots = { present: new Map(), past: new Map(), waiting: new Set() };

/** What the data of a root's accounts says of its authentication. */
export function authenticationIn(data: Uint8Array): Authentication {
  const { enabled, closesRoot } = fieldsIn(data);
  if (enabled !== true) return "off";
  return closesRoot === true ? "root" : "doors";
}

/** The data of accounts whose authentication, if it is on, closes their root. */
export function closingRoot(data: Uint8Array): Uint8Array {
  return authenticationIn(data) === "doors" ? withFields(data, { closesRoot: true }) : data;
}

/** The data of accounts without the key that signs auth tokens. */
export function withoutTokenKey(data: Uint8Array): Uint8Array {
  return fieldsIn(data)["secret"] ? withFields(data, { secret: "" }) : data;
}

/**
 * Reads the accounts of all roots, as of a transaction at `timeMs`. Returns `before` if nothing has
 * changed. A tree's history begins after its snapshot, so `past` need not outlast the process.
 */
export function etcdRootsIn(nodes: NodeStore, before: EtcdRoots, timeMs: number): EtcdRoots {
  const present = new Map<string, Authentication>();
  for (const root of nodes.versioned.withAccounts) {
    const node = nodes.get(joinPath(root, accountsName));
    if (node === undefined) nodes.versioned.withAccounts.delete(root);
    else present.set(root, authenticationIn(node.data));
  }
  const past = new Map(before.past);
  const waiting = new Set<string>();
  for (const [root, was] of before.present) {
    if (was !== "root" || present.get(root) === "root") continue;
    // A deletion or a restore takes the accounts first, and the keys after them.
    if (nodes.switching.has(root)) {
      present.set(root, "root");
      waiting.add(root);
    } else if (before.waiting.has(root) || !present.has(root)) past.set(root, timeMs);
  }
  const isSame = isSameMap(present, before.present) && isSameMap(past, before.past);
  return isSame && waiting.size === before.waiting.size ? before : { present, past, waiting };
}

function isSameMap<Value>(one: ReadonlyMap<string, Value>, other: typeof one): boolean {
  return one.size === other.size && [...one].every(([key, value]) => other.get(key) === value);
}

function fieldsIn(data: Uint8Array): Readonly<Record<string, unknown>> {
  return { ...(parseJson(utf8Text(data)) as object | undefined) };
}

function withFields(data: Uint8Array, fields: object): Uint8Array {
  return utf8Bytes(JSON.stringify({ ...fieldsIn(data), ...fields }));
}
