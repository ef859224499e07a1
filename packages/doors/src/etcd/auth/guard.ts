import type { AccessRules } from "@meridian/tree";
import { bytesOf, keyOf } from "../keys/key-path.ts";
import type {
  Compare,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOperation,
  TxnRequest,
} from "../protocol/messages.ts";
import { refusal } from "../protocol/status.ts";
import type { Caller } from "../server/call.ts";
import type { AccountBook, Grant } from "./accounts.ts";
import { userOfToken } from "./password.ts";
import type { Keys, KeyUse, RuleGuard } from "./rule-guard.ts";

/** The `permType` that each kind of access requires. */
const permitted = { read: 0, watch: 0, write: 1, erase: 1 } as const;
const both = 2;
/** The role that may do everything. */
export const rootRole = "root";

/**
 * Authorizes requests against etcd roles, if authentication is enabled, and against the platform's
 * access rules, if there are any. Those rules identify a user as `etcd:NAME` and by the URI in the
 * client certificate, if any.
 */
export class Guard {
  readonly #book: AccountBook;
  readonly #rules: RuleGuard;
  readonly #wallMs: () => number;

  constructor(book: AccountBook, rules: RuleGuard, wallMs: () => number) {
    this.#book = book;
    this.#rules = rules;
    this.#wallMs = wallMs;
  }

  /** The platform's current access rules. */
  get rules(): AccessRules | undefined {
    return this.#rules.rules;
  }

  /** The caller's authenticated identities as `scheme:id`, with the etcd user first. */
  identitiesOf(caller: Caller): readonly string[] {
    const { enabled } = this.#book.present;
    if (!enabled) return caller.identities;
    try {
      return [`etcd:${this.#userOf(caller)}`, ...caller.identities];
    } catch {
      return caller.identities;
    }
  }

  /** Refuses a request that its caller may not make. @throws {EtcdError} */
  check(name: string, request: unknown, caller: Caller): void {
    if (open.has(name)) return;
    const { enabled, users } = this.#book.present;
    const user = enabled ? this.#userOf(caller) : "";
    if (this.#rules.isEnforcing) {
      const { identities } = caller;
      const who = user === "" ? identities : [`etcd:${user}`, ...identities];
      this.#checkRules(name, request, who);
    }
    const roles = users[user]?.roles ?? [];
    if (!enabled || roles.includes(rootRole)) return;
    const isAllowed = (use: KeyUse, keys: Keys): boolean => this.#allows(roles, use, keys);
    const test = tests[name];
    if (test === undefined || !test(request as never, isAllowed)) throw refusal("permissionDenied");
  }

  #checkRules(name: string, request: unknown, identities: readonly string[]): void {
    const test = tests[name];
    const isPermitted =
      test === undefined
        ? this.#rules.mayManage(identities)
        : test(request as never, (use, keys) => this.#rules.mayUse(identities, use, keys));
    if (!isPermitted) throw refusal("permissionDenied");
  }

  /** Whether etcd roles or access rules are in force. */
  get isEnforcing(): boolean {
    return this.#book.present.enabled || this.#rules.isEnforcing;
  }

  /** Refuses a caller that may not read, or delete, every one of `keys`. @throws {EtcdError} */
  checkKeys(use: "read" | "erase", keys: readonly Uint8Array[], caller: Caller): void {
    this.check("Lease/Keys", { use, keys }, caller);
  }

  /** Whether a caller may watch some keys. */
  mayWatch(keys: Keys, caller: Caller): boolean {
    try {
      this.check("Watch/Create", keys, caller);
      return true;
    } catch {
      return false;
    }
  }

  #userOf({ token, certified }: Caller): string {
    const accounts = this.#book.present;
    const { users } = accounts;
    if (token === "" && users[certified] !== undefined) return certified;
    if (token === "") throw refusal("userEmpty");
    const user = userOfToken(token, this.#wallMs(), accounts);
    if (user === undefined || users[user] === undefined) throw refusal("invalidToken");
    return user;
  }

  #allows(roles: readonly string[], use: KeyUse, { key, range_end: end }: Keys): boolean {
    const wanted = spanOf(keyOf(key), end === undefined ? "" : keyOf(end));
    const grants = roles.flatMap((role) => this.#book.present.roles[role] ?? []);
    return grants.some((grant) => {
      const { from, to } = spanOfGrant(grant);
      const isKind = grant.permType === both || grant.permType === permitted[use];
      return isKind && from <= wanted.from && (to === undefined || (wanted.to ?? "\u0100") <= to);
    });
  }
}

type IsAllowed = (use: KeyUse, keys: Keys) => boolean;

/** Methods that need no authentication. */
const open = new Set(["Auth/Authenticate", "Auth/AuthStatus", "Maintenance/Status"]);

const signedIn = (): boolean => true;
const mayPut = (request: PutRequest, may: IsAllowed): boolean => {
  return (
    may("write", { key: request.key }) && (!request.prev_kv || may("read", { key: request.key }))
  );
};
const mayDelete = (request: DeleteRangeRequest, may: IsAllowed): boolean => {
  return may("erase", request) && (!request.prev_kv || may("read", request));
};
const mayDo = (operation: RequestOperation, may: IsAllowed): boolean => {
  const { request_range: range, request_put: put, request_delete_range: remove } = operation;
  if (range) return may("read", range);
  if (put) return mayPut(put, may);
  return remove ? mayDelete(remove, may) : mayTxn(operation.request_txn as TxnRequest, may);
};
const mayTxn = ({ compare, success, failure }: TxnRequest, may: IsAllowed): boolean => {
  const isReadable = compare.every((one: Compare) => may("read", one));
  return isReadable && [...success, ...failure].every((operation) => mayDo(operation, may));
};

/** Methods that non-root users may call, each with its key permission check. */
const tests: Readonly<Record<string, (request: never, may: IsAllowed) => boolean>> = {
  "KV/Range": (request: RangeRequest, may) => may("read", request),
  "KV/Put": mayPut,
  "KV/DeleteRange": mayDelete,
  "KV/Txn": mayTxn,
  "Watch/Watch": signedIn,
  "Watch/Create": (request: Keys, may) => may("watch", request),
  // Lease requests name no keys, so `LeaseService` looks them up and calls `checkKeys`.
  "Lease/Keys": ({ use, keys }: LeaseKeys, may) => keys.every((key) => may(use, { key })),
  "Lease/LeaseGrant": signedIn,
  "Lease/LeaseRevoke": signedIn,
  "Lease/LeaseKeepAlive": signedIn,
  "Lease/LeaseTimeToLive": signedIn,
  "Lease/LeaseLeases": signedIn,
  "Cluster/MemberList": signedIn,
  "v3lockpb.Lock/Lock": ({ name }: Named, may) => may("write", queueOf(name)),
  "v3lockpb.Lock/Unlock": ({ key }: Keys, may) => may("erase", { key }),
  "v3electionpb.Election/Campaign": ({ name }: Named, may) => may("write", queueOf(name)),
  "v3electionpb.Election/Leader": ({ name }: Named, may) => may("read", queueOf(name)),
  // The stream opens without a request. `ElectionService` checks again when the name arrives.
  "v3electionpb.Election/Observe": (request: Named | undefined, may) =>
    request === undefined || may("read", queueOf(request.name)),
  "v3electionpb.Election/Proclaim": ({ leader }: Led, may) => may("write", leader ?? noKey),
  "v3electionpb.Election/Resign": ({ leader }: Led, may) => may("erase", leader ?? noKey),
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

/** The keys of a lock or election: all that start with `NAME/`. "0" follows the slash. */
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
