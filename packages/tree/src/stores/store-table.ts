import { parseJson } from "@meridian/merge";
import { isWithin, quote, tablesPath, validatePrefix } from "@meridian/zones";
import { type StoreRecord, storeStates } from "./store-record.ts";
import { fromStored, type StoredRecord } from "./stored-record.ts";

/** Path of the table of stores, stored as JSON. */
export const storesPath = "/meridian/stores";
/** Maximum number of stores on a platform. */
export const storesMax = 500;

/** The types of a record's optional keys. */
const types: Readonly<Record<string, string>> = {
  id: "string",
  ownTls: "boolean",
  noClientCerts: "boolean",
  plainText: "boolean",
  deletionProtection: "boolean",
  progressMs: "number",
  sasl: "boolean",
  superUser: "string",
  superDigest: "string",
  percentMax: "number",
  connectionsMax: "number",
  watchesMax: "number",
  autoCompaction: "object",
  version: "number",
  creation: "object",
  restore: "object",
  restored: "object",
  beganEmpty: "boolean",
  isErased: "boolean",
  hadData: "boolean",
  privateUntilMs: "number",
  fault: "string",
};
const keys = new Set(["name", "protocol", "root", "port", "allow", "state", ...Object.keys(types)]);

/** Parses the table of stores, or describes what is wrong with it. */
export function parseStores(text: string): readonly StoreRecord[] | string {
  const table = parseJson(text);
  if (table === undefined) return "the table of stores must be JSON";
  if (!Array.isArray(table)) return "the table of stores must be a JSON array";
  const stores: StoreRecord[] = [];
  const present: StoreRecord[] = [];
  for (const stored of table as readonly StoredRecord[]) {
    const given: StoreDraft = fromStored(stored);
    const fault = faultOfStore(given, given?.state === "deleted" ? [] : present);
    if (fault !== undefined) return fault;
    // Records of format 5 have neither an id nor a state.
    const store = { id: `${given.name}-${given.port}`, state: "serving" as const, ...given };
    stores.push(store);
    if (store.state !== "deleted") present.push(store);
  }
  return stores;
}

/** A store that may have no record yet. */
export type StoreDraft = Omit<StoreRecord, "id" | "state"> & Partial<StoreRecord>;

/** Describes why a store cannot exist beside others; undefined if it can. */
export function faultOfStore(store: StoreDraft, others: readonly StoreDraft[]): string | undefined {
  const fault =
    faultOfTypes(store) ??
    faultOfFields(store) ??
    faultOfTls(store) ??
    faultOfDoors(store) ??
    faultOfCaps(store) ??
    faultOfCompaction(store);
  if (fault !== undefined) return fault;
  const { name, root, port } = store;
  if (others.length >= storesMax) return `a platform may have at most ${storesMax} stores`;
  if (others.some((it) => it.name === name)) return `store ${name} already exists`;
  for (const other of others) {
    const isClosed = [store, other].some(
      ({ state }) => state === "removed" || state === "deleting",
    );
    if (other.port === port && !isClosed) return `port ${port} is taken by store ${other.name}`;
    if (isWithin(root, other.root) || isWithin(other.root, root)) {
      return `${root} overlaps ${other.root}, the root of store ${other.name}`;
    }
  }
  return undefined;
}

function faultOfTypes(store: unknown): string | undefined {
  if (typeof store !== "object" || store === null) return "a store must be an object";
  for (const [key, value] of Object.entries(store)) {
    if (!keys.has(key)) return `a store has no key ${quote(key)}`;
    const type = types[key];
    if (value === undefined || (value !== null && typeof value === (type ?? typeof value)))
      continue;
    return `${key} must be ${type === "boolean" ? "true or false" : `a valid ${type ?? key}`}`;
  }
  return undefined;
}

function faultOfFields(store: StoreDraft): string | undefined {
  const { name, protocol, root, port, allow = [], state = "serving" } = store;
  if (!storeStates.includes(state)) return "a store has no such state";
  if (typeof name !== "string" || !/^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/.test(name)) {
    return "the name of a store has up to 63 lowercase letters, digits and inner hyphens";
  }
  if (!["etcd", "zookeeper"].includes(protocol)) return "the protocol must be etcd or zookeeper";
  if (!Number.isInteger(port) || port < Number(state !== "deleted") || port > 65_535)
    return "the port must be 1 to 65535";
  if (!Array.isArray(allow) || !allow.every((it) => typeof it === "string" && it !== "")) {
    return "allow must be a list of names";
  }
  return faultOfRoot(root);
}

/** Describes which settings on who may connect do not go together. */
function faultOfTls({ allow, ownTls, noClientCerts, plainText }: StoreDraft): string | undefined {
  if (noClientCerts === true && allow !== undefined)
    return (
      "a store that admits clients without certificates cannot allow only some certificates: " +
      "use --allow-all or --client-certs required"
    );
  if (plainText !== true) return undefined;
  const [flag, opposite] =
    (allow && ["--allow", "--allow-all"]) ||
    (ownTls && ["--own-tls", "--no-own-tls"]) ||
    (noClientCerts && ["--client-certs none", "--client-certs required"]) ||
    [];
  const remedy = `\`meridian store set\` takes --no-plain-text or ${opposite}`;
  return flag && `a store cannot have both --plain-text and ${flag}, which needs TLS; ${remedy}`;
}

/** Describes which settings do not go with the protocol. */
function faultOfDoors(store: StoreDraft): string | undefined {
  const { protocol, progressMs, sasl, superUser, superDigest } = store;
  if (protocol === "etcd") {
    if (sasl || superUser || superDigest) return "only a ZooKeeper store has SASL and superusers";
    const isValid = progressMs === undefined || (progressMs >= 100 && progressMs < 2 ** 31);
    return isValid ? undefined : "the interval of watch progress must be from 100 ms to 24 days";
  }
  return progressMs ? "only an etcd store has an interval of watch progress" : faultOfUsers(store);
}

function faultOfUsers({ sasl, superUser, superDigest }: StoreDraft): string | undefined {
  if (superUser !== undefined && sasl !== true) return "a superuser needs SASL logins";
  if (superDigest === undefined || /^[^:]+:[\dA-Za-z+/]{27}=$/.test(superDigest)) return undefined;
  return "the super digest must be USER:HASH, with the SHA-1 of USER:PASSWORD in base64";
}

function faultOfCaps({ percentMax, connectionsMax, watchesMax }: StoreDraft): string | undefined {
  const isUpTo = (max: number, cap = 1): boolean => Number.isInteger(cap) && cap >= 1 && cap <= max;
  if (!isUpTo(100, percentMax)) return "the cap on a store's share must be 1 to 100 percent";
  if (isUpTo(1e9, connectionsMax) && isUpTo(1e9, watchesMax)) return undefined;
  return "a cap on connections or watches must be 1 to 1000000000";
}

function faultOfCompaction({ protocol, autoCompaction }: StoreDraft): string | undefined {
  if (autoCompaction === undefined) return undefined;
  if (protocol !== "etcd") return "only an etcd store has automatic compaction";
  const { retentionMs, retentionRevisions, ...others } = autoCompaction;
  if (
    (retentionMs === undefined) === (retentionRevisions === undefined) ||
    Object.keys(others).length > 0
  )
    return "automatic compaction keeps either a time or a number of revisions";
  const [retention = 0, least] =
    retentionMs === undefined ? [retentionRevisions, 1] : [retentionMs, 1_000];
  if (Number.isSafeInteger(retention) && retention >= least) return undefined;
  return "the retention of automatic compaction must be at least 1 s, or 1 revision";
}

function faultOfRoot(root: unknown): string | undefined {
  if (typeof root !== "string") return "the root must be a path";
  if (root.includes("{")) return "the root of a store must not be a template";
  const isSystem = isWithin(root, tablesPath) || isWithin(tablesPath, root);
  return validatePrefix(root) ?? (isSystem ? `the root must not overlap ${tablesPath}` : undefined);
}
