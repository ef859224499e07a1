import type { AccessRules } from "@meridian/tree";
import type { EtcdRequest } from "../calls/meaning.ts";
import { bytesOf, keyOf } from "../protocol/key-bytes.ts";
import type {
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  TxnRequest,
} from "../protocol/messages.ts";
import type { CallName } from "../protocol/rules.ts";
import { refusal } from "../protocol/status.ts";
import type { Caller } from "../server/call.ts";
import type { AccountBook, Accounts, Grant } from "./accounts.ts";
import { DeniedKeys } from "./denied-keys.ts";
import type { WithheldKeys } from "../moved/withheld-keys.ts";
import type { Keys, KeyUse, RuleGuard } from "./rule-guard.ts";
import { Tokens } from "./tokens.ts";

/** A caller's authenticated identity. */
export interface Login {
  /** The etcd user; "" if there is none. */
  readonly user: string;
  /** The identities as `scheme:id`, with the etcd user first. */
  readonly identities: readonly string[];
  /** The accounts by which the caller was identified. */
  readonly accounts: Accounts;
  /** Whether `Guard.check` has just allowed the caller's request. */
  readonly isChecked?: true;
  /** The reason why authentication failed. Some methods do not require authentication. */
  readonly fault?: "invalidToken" | "userEmpty";
}

/** The `permType` that each kind of access requires. */
const permitted = { read: 0, watch: 0, write: 1, erase: 1 } as const;
const both = 2;
/** The role with unrestricted access. */
export const rootRole = "root";

/**
 * Authorizes requests against etcd roles, if authentication is enabled, and against the platform's
 * access rules, if any. Access rules identify a user as `etcd:NAME` and by the URI in the client
 * certificate, if present.
 */
export class Guard {
  readonly #book: AccountBook;
  readonly #rules: RuleGuard;
  readonly #withheld: WithheldKeys;
  readonly #tokens: Tokens;

  constructor(book: AccountBook, rules: RuleGuard, withheld: WithheldKeys, wallMs: () => number) {
    this.#withheld = withheld;
    this.#book = book;
    this.#rules = rules;
    this.#tokens = new Tokens(wallMs);
  }

  /** The platform's current access rules. */
  get rules(): AccessRules | undefined {
    return this.#rules.rules;
  }

  /** A version that changes whenever other stores may hide different keys. */
  get stores(): unknown {
    return this.#rules.stores;
  }

  /** A version that changes whenever the set of keys withheld by residency may have changed. */
  get zones(): unknown {
    return this.#withheld.zones;
  }

  /** etcd's current users and roles. */
  get accounts(): Accounts {
    return this.#book.present;
  }

  /** Returns the memory of the tokens. */
  close(): void {
    this.#tokens.clear();
  }

  /** Identifies a caller by its token or, without one, by its certificate's common name. */
  authenticate(caller: Caller): Login {
    const { identities } = caller;
    const accounts = this.#book.present;
    if (!accounts.enabled) return { user: "", identities, accounts };
    const { token, certified } = caller;
    const user = token === "" ? certified : this.#tokens.userOf(caller, accounts);
    if (user === undefined) return { user: "", identities, accounts, fault: "invalidToken" };
    if (user === "") return { user, identities, accounts, fault: "userEmpty" };
    if (accounts.users[user] === undefined) return { user, identities, accounts };
    return { user, identities: [`etcd:${user}`, ...identities], accounts };
  }

  /**
   * Rejects a request if the caller lacks permission.
   * @throws {EtcdError}
   */
  check(name: string, request: unknown, login: Login): void {
    const { identities, fault } = login;
    if (this.#rules.stores !== undefined) this.#checkRoot(name, identities);
    if (open.has(name) || (name === "Auth/AuthStatus" && fault !== "invalidToken")) return;
    if (fault !== undefined) throw refusal(fault);
    const test = tests[name];
    if (test === undefined) return this.#checkAdmin(name, request, login);
    const isRoot = hasRoot(login);
    test(request as never, (use, keys) => {
      const isGranted = isRoot || this.#allows(login, use, keys);
      if (!isGranted || !this.#rules.mayUse(identities, use, keys)) throw new DeniedKeys(use, keys);
      if (!this.#withheld.isAny) return;
      const range = spanOf(keyOf(keys.key), keys.range_end ? keyOf(keys.range_end) : "");
      this.#withheld.check(range);
    });
  }

  /**
   * Checks a request against the accounts and rules as they are now.
   * @throws {EtcdError}
   */
  confirm({ name, message, caller }: EtcdRequest): void {
    this.check(name, message, this.authenticate(caller));
  }

  /** Whether etcd roles or access rules are in force. */
  get isEnforcing(): boolean {
    return this.#book.present.enabled || this.#rules.isEnforcing;
  }

  /**
   * Checks that the caller has permission for all of `keys`.
   * @throws {EtcdError}
   */
  checkKeys(use: KeyUse, keys: readonly Uint8Array[], caller: Caller): void {
    this.check("Lease/Keys", { use, keys }, this.authenticate(caller));
  }

  /** The identity recorded as the owner of a caller's resources; "" if the caller has none. */
  nameOf(caller: Caller): string {
    return this.authenticate(caller).identities[0] ?? "";
  }

  /** Whether both etcd's roles and the access rules allow a caller to administer the door. */
  mayManage(caller: Caller): boolean {
    const login = this.authenticate(caller);
    return hasRoot(login) && this.#rules.mayManage(login.identities);
  }

  /** A watch stream checks each of its watches. */
  #checkRoot(name: string, identities: readonly string[]): void {
    if (open.has(name) && name !== "Auth/Authenticate") return;
    const isOfLease = name === "Lease/LeaseGrant" || name === "Lease/LeaseRevoke";
    if (!this.#rules.permitsRoot(identities, isOfLease ? "write" : "read"))
      throw refusal("permissionDenied");
  }

  #checkAdmin(name: string, request: unknown, login: Login): void {
    const { user, identities } = login;
    const { enabled, users } = login.accounts;
    if (forAnyUser[name]?.(request as never, user, users[user]?.roles ?? []) === true) return;
    if (enabled && users[user] === undefined) throw refusal("userNotFound");
    if (!hasRoot(login) || !this.#rules.mayManage(identities)) throw refusal("permissionDenied");
    if (readingAll.has(name) && !this.#rules.storesPermit(identities, "read", spanOf("", "\0")))
      throw refusal("permissionDenied");
  }

  /** Whether the grants of a user's roles, taken together, cover the keys. */
  #allows({ user, accounts }: Login, use: KeyUse, { key, range_end: end }: Keys): boolean {
    const wanted = spanOf(keyOf(key), end === undefined ? "" : keyOf(end));
    const spans = (accounts.users[user]?.roles ?? [])
      .flatMap((role) => accounts.roles[role] ?? [])
      .filter(({ permType }) => permType === both || permType === permitted[use])
      .map(spanOfGrant)
      .sort((a, b) => (a.from < b.from ? -1 : 1));
    let uncovered = wanted.from;
    for (const { from, to } of spans) {
      if (from > uncovered) return false;
      if (to === undefined) return true;
      if (to <= uncovered) continue;
      if (wanted.to !== undefined && wanted.to <= to) return true;
      uncovered = to;
    }
    return false;
  }
}

function hasRoot({ user, accounts: { enabled, users } }: Login): boolean {
  return !enabled || users[user]?.roles.includes(rootRole) === true;
}

/**
 * Checks the caller's permission for keys.
 * @throws {DeniedKeys} if access is denied.
 */
type Demand = (use: KeyUse, keys: Keys) => void;

/**
 * Methods that need no authentication. A watch stream checks each of its watches, and only a door
 * withdraws a key, whose caller may have lost its permission.
 */
const open = new Set<string>([
  "Auth/Authenticate",
  "Watch/Watch",
  "grpc.health.v1.Health/Check",
  "grpc.health.v1.Health/List",
  "grpc.health.v1.Health/Watch",
  "meridian.door.Turns/Withdraw",
] satisfies CallName[]);

/** The administrative methods that read every key. */
const readingAll = new Set(["Maintenance/Hash", "Maintenance/HashKV", "Maintenance/Snapshot"]);

/** The requests of administrative methods that any user may make. */
const forAnyUser: Readonly<
  Record<string, (request: never, user: string, roles: readonly string[]) => boolean>
> = {
  "Auth/UserGet": ({ name }: { name: string }, user) => user !== "" && name === user,
  "Auth/RoleGet": ({ role }: { role: string }, _user, roles) => roles.includes(role),
  // Action 0 lists the alarms, which is part of `etcdctl endpoint health`.
  "Maintenance/Alarm": ({ action }: { action: number }) => action === 0,
};

const signedIn = (): void => undefined;

function checkPut({ key, lease, prev_kv }: PutRequest, demand: Demand): void {
  demand("write", { key, lease });
  if (prev_kv) demand("read", { key });
}

function checkDelete(request: DeleteRangeRequest, demand: Demand): void {
  demand("erase", request);
  if (request.prev_kv) demand("read", request);
}

function checkTxn({ compare, success, failure }: TxnRequest, demand: Demand): void {
  for (const one of compare) demand("read", one);
  for (const operation of [...success, ...failure]) {
    const { request_range: range, request_put: put, request_delete_range: remove } = operation;
    if (range) demand("read", range);
    else if (put) checkPut(put, demand);
    else if (remove) checkDelete(remove, demand);
    else if (operation.request_txn) checkTxn(operation.request_txn, demand);
  }
}

/** A contender for a lock or an election learns from the queue when its turn has come. */
function checkTurn({ name }: Named, demand: Demand): void {
  demand("write", queueOf(name));
  demand("read", queueOf(name));
}

/** A leader's key is compared before it is changed. */
function checkLeader(use: KeyUse, { leader }: Led, demand: Demand): void {
  demand(use, leader ?? noKey);
  demand("read", leader ?? noKey);
}

/** Methods that non-root users may call, each with its key permission check. */
const tests: Readonly<Record<string, (request: never, demand: Demand) => void>> = {
  "KV/Range": (request: RangeRequest, demand) => demand("read", request),
  "KV/Put": checkPut,
  "KV/DeleteRange": checkDelete,
  "KV/Txn": checkTxn,
  // Each page of the stream is checked as a `Range`.
  "KV/RangeStream": signedIn,
  "Watch/Create": (request: Keys, demand) => demand("watch", request),
  // Lease requests name no keys, so `LeaseService` looks them up and calls `checkKeys`.
  "Lease/Keys": ({ use, keys }: LeaseKeys, demand) => keys.forEach((key) => demand(use, { key })),
  "Lease/LeaseGrant": signedIn,
  "Lease/LeaseRevoke": signedIn,
  "Lease/LeaseKeepAlive": signedIn,
  "Lease/LeaseTimeToLive": signedIn,
  "Lease/LeaseLeases": signedIn,
  "Cluster/MemberList": signedIn,
  "Maintenance/Status": signedIn,
  "v3lockpb.Lock/Lock": checkTurn,
  "meridian.door.Turns/Await": checkTurn,
  "v3lockpb.Lock/Unlock": ({ key }: Keys, demand) => demand("erase", { key }),
  "v3electionpb.Election/Campaign": checkTurn,
  "v3electionpb.Election/Leader": ({ name }: Named, demand) => demand("read", queueOf(name)),
  // The stream opens before its request arrives, so `ElectionService` checks again later.
  "v3electionpb.Election/Observe": (request: Named | undefined, demand) =>
    request && demand("read", queueOf(request.name)),
  "v3electionpb.Election/Proclaim": (request: Led, demand) => checkLeader("write", request, demand),
  "v3electionpb.Election/Resign": (request: Led, demand) => checkLeader("erase", request, demand),
};

interface LeaseKeys {
  readonly use: KeyUse;
  readonly keys: readonly Uint8Array[];
}
interface Named {
  readonly name: Uint8Array;
}
interface Led {
  readonly leader?: Keys | null;
}
const noKey: Keys = { key: new Uint8Array(0) };

/**
 * The key range of a lock or election: the prefix `NAME/`. "0" is the character after the slash.
 */
function queueOf(name: Uint8Array): Keys {
  return { key: bytesOf(`${keyOf(name)}/`), range_end: bytesOf(`${keyOf(name)}0`) };
}

/** Converts an etcd range. An empty end means a single key, and "\0" means no upper bound. */
function spanOf(from: string, end: string): { from: string; to: string | undefined } {
  if (end === "") return { from, to: `${from}\0` };
  return { from, to: end === "\0" ? undefined : end };
}

function spanOfGrant({ key, range_end: end }: Grant): ReturnType<typeof spanOf> {
  const [from, to] = [key, end].map((text) => keyOf(Buffer.from(text, "base64")));
  return spanOf(from ?? "", to ?? "");
}
