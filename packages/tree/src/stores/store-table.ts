import { isWithin, quote, tablesPath, validatePrefix } from "@meridian/zones";

/** Path of the table of stores, stored as JSON. */
export const storesPath = "/meridian/stores";
/** Maximum number of stores on a platform. */
export const storesMax = 500;

/** An etcd or a ZooKeeper on the platform. Its home is its zone's, and its quota its root's. */
export interface StoreRecord {
  readonly name: string;
  readonly protocol: "etcd" | "zookeeper";
  /** The subtree that its clients see. It is the prefix of a zone. */
  readonly root: string;
  /** The port of its doors, on every node that allows it. */
  readonly port: number;
  /** Common names or identities of the certificates that may connect. By default, all may. */
  readonly allow?: readonly string[] | undefined;
  /** Whether its doors have a certificate and a client authority of their own. */
  readonly ownTls?: boolean | undefined;
}

const keys: readonly string[] = ["name", "protocol", "root", "port", "allow", "ownTls"];

/** Parses the table of stores, or describes what is wrong with it. */
export function parseStores(text: string): readonly StoreRecord[] | string {
  let table: unknown;
  try {
    table = JSON.parse(text);
  } catch {
    return "the table of stores must be JSON";
  }
  if (!Array.isArray(table)) return "the table of stores must be a JSON array";
  const stores: StoreRecord[] = [];
  for (const store of table as readonly StoreRecord[]) {
    const fault = faultOfStore(store, stores);
    if (fault !== undefined) return fault;
    stores.push(store);
  }
  return stores;
}

/** Describes why a store cannot exist beside others; undefined if it can. */
export function faultOfStore(
  store: StoreRecord,
  others: readonly StoreRecord[],
): string | undefined {
  const fault = faultOfFields(store);
  if (fault !== undefined) return fault;
  const { name, root, port } = store;
  if (others.length >= storesMax) return `a platform may have at most ${storesMax} stores`;
  if (others.some((it) => it.name === name)) return `store ${name} already exists`;
  for (const other of others) {
    if (other.port === port) return `port ${port} is taken by store ${other.name}`;
    if (isWithin(root, other.root) || isWithin(other.root, root)) {
      return `${root} overlaps ${other.root}, the root of store ${other.name}`;
    }
  }
  return undefined;
}

function faultOfFields(store: unknown): string | undefined {
  if (typeof store !== "object" || store === null) return "a store must be an object";
  const { name, protocol, root, port, allow = [], ownTls = false } = store as StoreRecord;
  const unknown = Object.keys(store).find((key) => !keys.includes(key));
  if (unknown !== undefined) return `a store has no key ${quote(unknown)}`;
  if (typeof name !== "string" || !/^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/.test(name)) {
    return "the name of a store has up to 63 lowercase letters, digits and inner hyphens";
  }
  if (!["etcd", "zookeeper"].includes(protocol)) return "the protocol must be etcd or zookeeper";
  if (!Number.isInteger(port) || port < 1 || port > 65_535) return "the port must be 1 to 65535";
  if (!Array.isArray(allow) || !allow.every((it) => typeof it === "string" && it !== "")) {
    return "allow must be a list of names";
  }
  return typeof ownTls === "boolean" ? faultOfRoot(root) : "ownTls must be true or false";
}

function faultOfRoot(root: unknown): string | undefined {
  if (typeof root !== "string") return "the root must be a path";
  if (root.includes("{")) return "the root of a store must not be a template";
  const isSystem = isWithin(root, tablesPath) || isWithin(tablesPath, root);
  return validatePrefix(root) ?? (isSystem ? `the root must not overlap ${tablesPath}` : undefined);
}
