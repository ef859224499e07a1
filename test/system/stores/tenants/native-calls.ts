import { sessionNonceBytes, sessionString } from "@meridian/serving";
import * as wire from "@meridian/wire";

/** A call of the native port. */
export interface NativeCall {
  /** Such as `Coordination/Get`. */
  readonly method: string;
  readonly request: object;
}

/** Every method of the protos, by service and name. */
export const nativeMethods = new Map(
  Object.entries(wire)
    .filter(([name]) => name.endsWith("Service"))
    .flatMap(([, service]) => Object.values(service as Record<string, wire.Method<object, object>>))
    .map((method) => [method.path.slice(method.path.lastIndexOf(".") + 1), method]),
);

const [data, version, region] = [Buffer.from("changed"), -1, "local"];
const access = { entries: [{ permissions: 1, scheme: "world", id: "anyone" }] };
const watchOf = (path: string) => ({
  path,
  kind: wire.WatchKind.PERSISTENT_RECURSIVE,
  withData: true,
});

/** The operations on a store's key that a stranger must be refused, by their field in `Request`. */
export function deniedOperations(root: string) {
  const path = `${root}/key`;
  return {
    create: { path: `${path}/new`, data },
    set: { path, data, version },
    delete: { path: `${root}/leaf`, version },
    multi: { operations: [{ check: { path, version } }] },
    get: { path },
    exists: { path },
    children: { path, withData: true },
    watch: watchOf(path),
    setAccess: { path, access, version },
    getAccess: { path },
    descendants: { path },
    zoneDigest: { path },
    fitZones: { table: Buffer.from("[]") },
    moveZone: { prefix: root, to: "far" },
    changeRegion: { region: "far" },
    addition: { path: `${root}/count`, amount: 1 },
    recall: { key: "a" },
    leaseZones: { region },
    claimWrite: {},
  };
}

/** The operations that are answered, without a store's data and without an effect on it. */
export function answeredOperations(root: string, lease: object) {
  const path = `${root}/key`;
  return {
    sync: { path },
    unwatch: {},
    ping: {},
    losses: { path: root },
    receipts: {},
    ephemerals: { prefix: root },
    keepSessions: { closed: [lease] },
    multiRead: { parts: [{ path }, { path, isChildren: true }] },
    addBranch: { cluster: region },
    readRate: {},
    sessionCall: { path },
  };
}

let sessions = 100;

/** An operation in a new session, and as a plain call, as far as each takes it. */
function callsOf([name, operation]: readonly [string, object]): readonly NativeCall[] {
  const request = { [name]: operation, id: 1 };
  const sequence = Number(["create", "set", "delete", "multi", "setAccess"].includes(name));
  const hello = {
    knowsGroups: true,
    sessionId: (sessions += 1),
    secret: Buffer.alloc(16),
    create: true,
    region,
  };
  const frame = { hello: { ...hello, timeoutMs: 60_000 }, requests: [{ ...request, sequence }] };
  const inSession = { method: "Coordination/Session", request: frame };
  const plain = {
    method: "Coordination/Execute",
    request: { request: { ...request, ownWork: true } },
  };
  if (name === "watch") return [inSession];
  return ["addition", "recall", "claimWrite"].includes(name) ? [plain] : [inSession, plain];
}

const follow = (path: string, more: object = {}): NativeCall => ({
  method: "Changes/Follow",
  request: { open: { prefixes: [path], region, ...more }, creditBytes: 2 ** 24, sentAtMs: 1 },
});

/** The methods that a tenant may call, whatever they name. Every other one must refuse it. */
const answering = [
  ...["Status", "Topology", "Quotas", "Zones", "Members", "Usage", "Stores"].map(
    (it) => `Admin/${it}`,
  ),
  ...["PlatformStatus", "ListQuotas", "GetAccessRules", "TestAccess", "ListRevocations"].map(
    (it) => `Admin/${it}`,
  ),
  // Without access rules and a journal, these find nothing to list or to change.
  ...["RevokeAccess", "AuditWrites", "ListJournal", "RestoreJournalEntry"].map(
    (it) => `Admin/${it}`,
  ),
  "Admin/ListProvisionalWrites",
  // These refuse every caller, because a store of this cluster is no strict zone.
  ...["ListHomes", "GetHome", "CreateHome", "MoveHome"].map((it) => `Admin/${it}`),
  ...["OpenSession", "KeepAlive", "CloseSession"].map((it) => `Recipes/${it}`),
  "Coordination/Sync",
  "Health/Check",
  "Health/List",
  "Health/Watch",
];

/** Valid requests for the methods that act with their caller's rights, and check those last. */
function managing(root: string): Partial<Record<string, object>> {
  const user = { directory: `${root}/key`, id: "ada", home: region };
  const grant = { identity: "anyone", rule: { prefix: "/", verbs: ["read", "admin"] } };
  return {
    "Admin/SetQuota": { quota: { path: root, nodesMax: 1 } },
    // Only the team's etcd has a quota.
    "Admin/RemoveQuota": { path: root.replace("zookeeper", "etcd") },
    "Admin/GrantAccess": grant,
    "Admin/RevokeAccess": grant,
    "Admin/TestAccess": { identities: ["anyone"], verb: "read", path: root },
    "Admin/ListJournal": { path: root },
    "Admin/ListHomes": user,
    "Admin/GetHome": user,
    "Admin/CreateHome": user,
    "Admin/MoveHome": user,
  };
}

/** Calls of every method, aimed at a store of another team and at one of its leases. */
export function callsAgainst(root: string, lease: object) {
  const [path, operations] = [`${root}/key`, deniedOperations(root)];
  const session = sessionString(Buffer.alloc(sessionNonceBytes, 1), path);
  const names = { name: root.split("/")[2], key: "a", region, group: "a", target: "a" };
  const opening = { cluster: region, path: "/meridian.v1.Peer/Forward" };
  const aimed = { ...names, root, prefix: root, path, session, amount: 1, opening };
  const own = {
    ...operations,
    sync: { path },
    request: { get: { path } },
    hello: { ...lease, knowsGroups: true },
  };
  const everyMethod = [...nativeMethods.keys()]
    // Only the process that runs a local platform has that service.
    .filter((method) => !method.startsWith("LocalPlatform/"))
    .map((method): NativeCall => {
      if (method.startsWith("Coordination/")) return { method, request: own };
      if (method.startsWith("Recipes/") || method.startsWith("Detour/"))
        return { method, request: aimed };
      if (method === "Changes/Follow") return follow(root);
      return { method, request: managing(root)[method] ?? {} };
    });
  const hello = {
    knowsGroups: true,
    sessionId: 99,
    secret: Buffer.alloc(16),
    create: true,
    store: root,
  };
  const denied = [
    ...everyMethod.filter(({ method }) => !answering.includes(method)),
    ...Object.entries(operations).flatMap(callsOf),
    ...callsOf(["descendants", { path: "/stores" }]),
    follow("/stores", { takesInventory: true }),
    follow("/", { unpacks: true, ownOnly: true }),
    { method: "Admin/Stores", request: names },
    { method: "Coordination/Session", request: { hello } },
  ];
  const answered = [
    ...everyMethod.filter(({ method }) => answering.includes(method)),
    ...Object.entries(answeredOperations(root, lease)).flatMap(callsOf),
    ...["/stores", "/meridian"].flatMap((it) =>
      callsOf(["children", { path: it, withData: true }]),
    ),
    ...callsOf(["watch", watchOf("/stores")]),
    follow("/", { skipsHidden: true }),
  ];
  return { denied, answered };
}

/** The calls with which a team would change the limits of its own store, or read its secrets. */
export function callsOnLimits(root: string): readonly NativeCall[] {
  const tables = ["zones", "quotas", "access", "revocations", "stores", "regions"];
  const operations: (readonly [string, object])[] = [
    ...tables.flatMap((name) =>
      ["create", "set", "delete"].map(
        (kind) => [kind, { path: `/meridian/${name}`, data: Buffer.from("[]"), version }] as const,
      ),
    ),
    ...["/", "/stores", "/meridian"].map(
      (path) => ["setAccess", { path, access, version }] as const,
    ),
    ["moveZone", { prefix: root, to: "far" }],
    ["get", { path: `${root}/%!accounts` }],
    ["get", { path: "/meridian/stores" }],
  ];
  return operations.flatMap(callsOf);
}
