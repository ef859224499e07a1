import { refuseByStores, rulesShow } from "@meridian/serving";
import {
  type AccessList,
  type AccessRules,
  directoryOf,
  hasKey,
  isOneKey,
  isWithin,
  type Key,
  keyAt,
  type KeyRange,
  noRole,
  passedDoorOf,
  permission,
  permits,
  type StoreGuard,
  type Verb,
} from "@meridian/tree";
import { bigintOf, type Int64 } from "../protocol/integers.ts";
import { keyOf } from "../protocol/key-bytes.ts";
import type { KeyPlace } from "../store/present-keys.ts";

/** The key or key range of a request. */
export interface Keys {
  readonly key: Uint8Array;
  readonly range_end?: Uint8Array;
  /** The lease that a put gives the key. */
  readonly lease?: Int64 | undefined;
}

/** The kind of access that a request needs. */
export type KeyUse = "read" | "write" | "erase" | "watch";

/** The subset of a door's store that access checks use. */
export interface RuledStore extends KeyPlace {
  pathOf(key: Key): string;
}

/** Whether an ACL hides its znode from etcd clients, which are treated as `world:anyone`. */
export function isHidden(acl: AccessList | undefined): boolean {
  return !permits(acl, permission.read, []);
}

/**
 * Asks the platform whether its access rules and ACLs permit a request. The tree judges a write
 * again when it applies; this earlier answer covers both branches of a transaction, as etcd does.
 */
export class RuleGuard {
  readonly #store: RuledStore;
  #known: StoreGuard | undefined;
  #stores: StoreGuard | undefined;
  /** The guarded paths, except for the door's own root if only its own users close it. */
  #paths: readonly string[] = [];
  /** Whether the door is in a node's file, and its root is in a private store or a closed root. */
  #isInside = false;

  constructor(store: RuledStore) {
    this.#store = store;
  }

  /** The current access rules, or undefined if access is unrestricted. */
  get rules(): AccessRules | undefined {
    return this.#store.tree.rules;
  }

  /** The guard of the stores, unless the door is a store's own, or reaches nothing guarded. */
  get stores(): StoreGuard | undefined {
    const { id, root, tree } = this.#store;
    const { guard } = tree.stores;
    if (guard === this.#known) return this.#stores;
    const closed = guard?.closedRoots.filter((it) => it !== root) ?? [];
    this.#paths = [...(guard?.paths ?? []), ...closed];
    const isNear = this.#paths.some((it) => isWithin(it, root) || isWithin(root, it));
    this.#known = guard;
    this.#stores = isNear && !id ? guard : undefined;
    this.#isInside = [...(guard?.roots ?? []), ...closed].some((it) => isWithin(root, it));
    return this.#stores;
  }

  /** Whether any access rules, other stores or ACLs are in force. */
  get isEnforcing(): boolean {
    const { root, tree } = this.#store;
    if (this.rules !== undefined || (tree.isGuarded && tree.values.isGuardedAt(root))) return true;
    return (tree.stores.guard && this.stores) !== undefined;
  }

  /** Whether a caller has permission for the keys. `identities` are in the form `scheme:id`. */
  mayUse(identities: readonly string[], use: KeyUse, keys: Keys): boolean {
    if (!this.isEnforcing) return true;
    const { root, tree } = this.#store;
    const range = rangeOf(keys);
    if (!this.storesPermit(identities, use, range)) return false;
    if (use === "read" || use === "watch") return this.#maySee(identities, use, range);
    // A write specifies a range only when it adds a key to a lock or election queue.
    const path = this.#store.pathOf(range.from);
    const kind = use === "write" ? "put" : "clear";
    const isOne = use === "write" || isOneKey(range);
    // Only whether there is an owner matters.
    const owner = Number(bigintOf(keys.lease) !== 0n);
    const step = isOne
      ? ({ kind, path, owner } as const)
      : ({ kind: "clear-keys", root, range } as const);
    return tree.values.refuse(identities, step) === undefined;
  }

  /** Whether the stores that a range reaches permit its use. */
  storesPermit(identities: readonly string[], use: KeyUse, range: KeyRange): boolean {
    const { stores } = this;
    const { root } = this.#store;
    if (stores === undefined) return true;
    const caller = [...identities, noRole, passedDoorOf(root)];
    const directory = directoryOf(root, range);
    const below = this.#paths.filter((it) => isWithin(it, directory) && meets(root, range, it));
    return [directory, ...below].every((path) => {
      if (use === "erase") return !stores.refuse(caller, "delete", path);
      if (use !== "write") return !refuseByStores(stores, caller, aspects[use], path);
      return !stores.refuse(caller, "write", path) && !stores.refuse(caller, "create", path);
    });
  }

  /**
   * Whether a private store around the door's root permits a verb on all of it. Calls that name no
   * key would otherwise reach that store's leases, users and history.
   */
  permitsRoot(identities: readonly string[], verb: Verb): boolean {
    const { stores } = this;
    if (stores === undefined || !this.#isInside) return true;
    const { root } = this.#store;
    return !stores.refuse([...identities, noRole, passedDoorOf(root)], verb, root);
  }

  /** Whether a caller may perform store-wide admin operations. */
  mayManage(identities: readonly string[]): boolean {
    if (!this.permitsRoot(identities, "admin")) return false;
    return this.rules?.permits(identities, "admin", this.#store.root) ?? true;
  }

  /** As in etcd, a range is denied as a whole if any of its keys is denied. */
  #maySee(identities: readonly string[], use: "read" | "watch", range: KeyRange): boolean {
    const { root, tree } = this.#store;
    if (tree.rules && !rulesShow(tree.rules, identities, aspects[use], directoryOf(root, range))) {
      return false;
    }
    return !tree.isGuarded || !tree.values.mayHideKeys(root, range);
  }
}

const aspects = { read: "data", watch: "events" } as const;

/** Whether a range may have a key at or below a path. "0" is the character after the slash. */
function meets(root: string, range: KeyRange, path: string): boolean {
  const key = keyAt(root, path);
  if (key === undefined || hasKey(range, key)) return true;
  return range.from < `${key}0` && (range.to === undefined || range.to > `${key}/`);
}

/** An empty end means a single key, and "\0" means no upper bound. */
function rangeOf({ key, range_end: rangeEnd }: Keys): KeyRange {
  const from = keyOf(key);
  const end = rangeEnd === undefined ? "" : keyOf(rangeEnd);
  if (end === "") return { from, to: `${from}\0` };
  return { from, to: end === "\0" ? undefined : end };
}
