import {
  accountsName,
  accessPath,
  isWithin,
  joinPath,
  parentOf,
  quotasPath,
  quote,
  tablesPath,
  zonesPath,
} from "@meridian/zones";
import type { Change } from "../change.ts";
import type { AccessOperation, Command, NodeOperation } from "../command.ts";
import type { Failure } from "../failure.ts";
import type { Znode } from "../nodes/znode.ts";
import { RootMap } from "../stores/root-map.ts";
import type { StoreRecord } from "../stores/store-record.ts";
import { storesPath } from "../stores/store-table.ts";
import { refuseWrite, verbsOfWrites } from "./access-check.ts";
import { AccessRules, isAdministrator } from "./access-rules.ts";
import { systemPath, type Verb } from "./access-table.ts";
import { type EtcdRoots, noEtcdRoots } from "./etcd-roots.ts";
import {
  isClientOf,
  isPrivate,
  issuedIn,
  isTenant,
  namingPartOf,
  passedDoorOf,
} from "./tenants.ts";
import { revocationsPath } from "./revocations.ts";

/** The tables that set a store's limits. No caller may write the other records of the platform. */
const tables = [zonesPath, quotasPath, accessPath, revocationsPath, storesPath];

/** Whether a path is in one of the tables that limit the stores. */
export function limitsStores(path: string): boolean {
  return path.startsWith(tablesPath) && tables.some((it) => isWithin(path, it));
}

/**
 * The refusal of a caller that may not manage a path once the platform has a private store or a
 * closed root. It serves a cluster whose own guard does not know that root.
 */
export function refuseManager(
  rules: AccessRules | undefined,
  identities: readonly string[],
  path: string,
): Failure | undefined {
  if (!isTenant(identities)) return undefined;
  const isNamed = namingRules(rules).permits(issuedIn(identities), "admin", path);
  return isNamed ? undefined : notManager(identities, path);
}

/**
 * What the table of stores denies to tenants, in addition to the access rules: the private stores
 * of others, the tables that limit those stores, and the secrets of all stores. An access rule that
 * names a tenant lifts a denial. Logs are replayed through `refuseWrite`, so it must not change.
 *
 * Given `EtcdRoots`, it also keeps a root with etcd's authentication from every caller that has not
 * passed its door, except admins and nodes. That holds for a caller without an identity too. Such
 * a root guards the tables from tenants, as a private store does.
 */
export class StoreGuard {
  /** The roots of the private stores. */
  readonly roots: readonly string[];
  /** The roots that etcd's authentication closes. */
  readonly closedRoots: readonly string[];
  /** Whether any root has etcd users, or has had them. */
  readonly hasAccounts: boolean;
  /** The paths at and below which a tenant may be denied access. */
  readonly paths: readonly string[];
  /** Whether any znode or past change is hidden from any tenant. */
  readonly hides: boolean;
  readonly #private = new RootMap<StoreRecord>();
  readonly #secrets: ReadonlySet<string>;
  /** For the root of each deleted private store, the time of its deletion. */
  readonly #deleted = new RootMap<number>();
  readonly #closed: RootMap<boolean>;
  /** See `EtcdRoots.past`. */
  readonly #closedUntilMs = new RootMap<number>();
  readonly #naming: AccessRules;

  constructor(
    table: readonly StoreRecord[],
    rules: AccessRules | undefined,
    { present, past }: EtcdRoots = noEtcdRoots,
  ) {
    const stores = table.filter(({ state }) => state !== "deleted");
    for (const store of stores) {
      // A creation that is undone must not have opened the data of a removed store.
      const inForce = isPrivate(store) ? store : store.creation?.revives;
      if (inForce !== undefined && isPrivate(inForce)) this.#private.set(store.root, inForce);
    }
    for (const { root, privateUntilMs = 0 } of table)
      if (privateUntilMs > (this.#deleted.get(root) ?? 0)) this.#deleted.set(root, privateUntilMs);
    const accounts = [...present.keys()].map((root) => joinPath(root, accountsName));
    this.#secrets = new Set([...stores.flatMap(secretsOf), ...accounts]);
    this.closedRoots = [...present].flatMap(([root, it]) => (it === "root" ? root : []));
    this.#closed = closedAmong(this.closedRoots, stores);
    for (const [root, untilMs] of past) this.#closedUntilMs.set(root, untilMs);
    this.hasAccounts = present.size + past.size > 0;
    this.#naming = namingRules(rules);
    this.roots = [...this.#private.entries()].map(([root]) => root);
    this.paths = [...this.roots, ...tables];
    this.hides = this.#private.size + this.#secrets.size + this.#deleted.size + past.size > 0;
  }

  /** Whether a private or closed store has been deleted, so that `hidesPast` may be true. */
  get hasDeleted(): boolean {
    return this.#deleted.size + this.#closedUntilMs.size > 0;
  }

  /** Whether a change at a path may be hidden from a tenant. */
  covers(path: string): boolean {
    if (this.hasAccounts && (this.closedAround(path) ?? this.#closedUntilMs.find(path)))
      return true;
    return this.#secrets.has(path) || Boolean(this.#private.find(path) ?? this.#deleted.find(path));
  }

  /** Returns a refusal if a caller may not use a verb on a path. */
  refuse(identities: readonly string[], verb: Verb, path: string): Failure | undefined {
    const refusal = this.refusePrivate(identities, verb, path);
    if (refusal !== undefined || this.closedRoots.length === 0) return refusal;
    const root = this.closedAround(path);
    if (root === undefined || this.#passes(identities, verb, path, root)) return undefined;
    const message =
      `etcd's authentication closes ${quote(root)}: ` +
      "log in at its etcd door, or use an admin's certificate";
    return { code: "PERMISSION_DENIED", message };
  }

  /** The root at or above a path that etcd's authentication closes, if any. */
  closedAround(path: string): string | undefined {
    const root = this.#closed.find(path);
    return root !== undefined && this.#closed.get(root) === true ? root : undefined;
  }

  /** A rule counts only in a private store. Without one, a tenant could write its own rule. */
  #passes(identities: readonly string[], verb: Verb, path: string, root: string): boolean {
    const issued = issuedIn(identities);
    if (isAdministrator(issued) || identities.includes(passedDoorOf(root))) return true;
    return this.#private.get(root) !== undefined && this.#naming.permits(issued, verb, path);
  }

  /** Like `refuse`, without the keys of closed roots. The figures of such a root are no secret. */
  refusePrivate(identities: readonly string[], verb: Verb, path: string): Failure | undefined {
    if (this.roots.length + this.closedRoots.length === 0) return undefined;
    const store = this.#private.get(this.#private.find(path) ?? "");
    const isWrite = verb === "write" || verb === "create" || verb === "delete";
    const needed = isWrite && limitsStores(path) ? "admin" : verb;
    const isGuarded = store ? !isClientOf(store, identities) : this.#isLimit(needed, path);
    if (!isGuarded || this.#exempts(identities, needed, path)) return undefined;
    if (store === undefined) return notManager(identities, path);
    const who = issuedIn(identities).join(", ");
    return denied(`${quote(path)} belongs to store ${store.name}, which does not allow ${who}`);
  }

  /** Returns a refusal if a caller may not read all guarded roots at and below a path. */
  refuseBelow(identities: readonly string[], path: string): Failure | undefined {
    const isDenied = (it: string) => isWithin(it, path) && this.refuse(identities, "read", it);
    const root = this.roots.find(isDenied) ?? this.closedRoots.find(isDenied);
    return this.refuse(identities, "read", root ?? path);
  }

  /** Like `refuse`, for a write. A rule with the verb `lock` depends on the znode's owner. */
  refuseWrite(
    issuer: Partial<Pick<Command, "session" | "owner" | "identities">>,
    operation: NodeOperation | AccessOperation,
    node: Znode | undefined,
  ): Failure | undefined {
    // Before the log, a write's session is not known.
    const { identities = [], session = node?.owner ?? 0, owner } = issuer;
    const refusal = this.refuse(identities, verbsOfWrites[operation.kind], operation.path);
    if (refusal === undefined) return undefined;
    const closed = this.closedAround(operation.path);
    if (closed !== undefined && this.#private.get(closed) === undefined) return refusal;
    const named = { session, owner, identities: issuedIn(identities) };
    return refuseWrite(this.#naming, named, operation, node) && refusal;
  }

  /**
   * Returns a refusal if a znode's data has secrets that a caller may not read. A store's own
   * clients usually have a rule at its root, so they need one above it.
   */
  refuseSecret(identities: readonly string[], path: string): Failure | undefined {
    if (!this.#secrets.has(path)) return undefined;
    const store = this.#private.get(parentOf(path));
    const isOwn = path !== storesPath && (store === undefined || isClientOf(store, identities));
    if (this.#exempts(identities, "read", isOwn ? parentOf(parentOf(path)) : path))
      return undefined;
    return denied(`${quote(path)} holds secrets of a store, which only admins may read`);
  }

  /** Whether changes of a past time concern a private or closed store that is gone since. */
  hidesPast(identities: readonly string[], changes: readonly Change[], timeMs: number): boolean {
    if (!this.hasDeleted) return false;
    const isLater = (untilMs: number): boolean => timeMs <= untilMs;
    return changes.some(({ path }) => {
      const closed = this.#closedUntilMs.find(path, isLater);
      if (closed !== undefined && !this.#passes(identities, "read", path, closed)) return true;
      const root = this.#deleted.find(path, isLater);
      return root !== undefined && !this.#exempts(identities, "read", parentOf(root));
    });
  }

  /** Whether an action manages the platform, or sets an ACL above a private or closed root. */
  #isLimit(verb: Verb, path: string): boolean {
    if (verb !== "admin") return false;
    const isBelow = (root: string): boolean => root !== path && isWithin(root, path);
    return isWithin(path, systemPath) || this.roots.some(isBelow) || this.closedRoots.some(isBelow);
  }

  #exempts(identities: readonly string[], verb: Verb, path: string): boolean {
    return !isTenant(identities) || this.#naming.permits(issuedIn(identities), verb, path);
  }
}

/** Whether each root is closed. A store or a table inside a closed root is not. */
function closedAmong(closed: readonly string[], stores: readonly StoreRecord[]): RootMap<boolean> {
  const roots = new RootMap<boolean>();
  if (closed.length === 0) return roots;
  for (const root of [tablesPath, ...stores.map((it) => it.root)]) roots.set(root, false);
  for (const root of closed) roots.set(root, true);
  return roots;
}

/** The paths of the znodes with a store's password hashes and the key that signs its tokens. */
function secretsOf({ protocol, root, superDigest, creation }: StoreRecord): readonly string[] {
  if (protocol === "etcd") return [joinPath(root, accountsName)];
  return (superDigest ?? creation?.revives?.superDigest) === undefined ? [] : [storesPath];
}

function namingRules(rules: AccessRules | undefined): AccessRules {
  return new AccessRules(rules?.table && namingPartOf(rules.table), rules?.regions);
}

function notManager(identities: readonly string[], path: string): Failure {
  return denied(
    `only admins may manage ${quote(path)} on a platform with private stores ` +
      `or etcd's authentication, not ${issuedIn(identities).join(", ")}`,
  );
}

function denied(cause: string): Failure {
  const remedy = "an admin can name the caller in a rule with `meridian access grant`";
  return { code: "PERMISSION_DENIED", message: `${cause}; ${remedy}` };
}
