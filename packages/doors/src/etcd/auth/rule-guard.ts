import { rulesShow } from "@meridian/serving";
import {
  type AccessList,
  type AccessRules,
  directoryOf,
  isOneKey,
  type Key,
  type KeyRange,
  permission,
  permits,
  type Tree,
} from "@meridian/tree";
import { bigintOf, type Int64 } from "../protocol/integers.ts";
import { keyOf } from "../protocol/key-bytes.ts";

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
export interface RuledStore {
  readonly root: string;
  readonly tree: Tree;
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

  constructor(store: RuledStore) {
    this.#store = store;
  }

  /** The current access rules, or undefined if access is unrestricted. */
  get rules(): AccessRules | undefined {
    return this.#store.tree.rules;
  }

  /** Whether any access rules or ACLs are in force. */
  get isEnforcing(): boolean {
    return this.rules !== undefined || this.#store.tree.isGuarded;
  }

  /** Whether a caller has permission for the keys. `identities` are in the form `scheme:id`. */
  mayUse(identities: readonly string[], use: KeyUse, keys: Keys): boolean {
    if (!this.isEnforcing) return true;
    const { root, tree } = this.#store;
    const range = rangeOf(keys);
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

  /** Whether a caller may perform store-wide admin operations. */
  mayManage(identities: readonly string[]): boolean {
    return this.rules?.permits(identities, "admin", this.#store.root) ?? true;
  }

  /** As in etcd, a range is denied as a whole if any of its keys is denied. */
  #maySee(identities: readonly string[], use: "read" | "watch", range: KeyRange): boolean {
    const { root, tree } = this.#store;
    const aspect = use === "read" ? "data" : "events";
    if (tree.rules && !rulesShow(tree.rules, identities, aspect, directoryOf(root, range))) {
      return false;
    }
    let isShown = true;
    if (tree.isGuarded) {
      tree.values.visitKeys(root, range, (_key, value) => (isShown = !isHidden(value().acl)));
    }
    return isShown;
  }
}

/** An empty end means a single key, and "\0" means no upper bound. */
function rangeOf({ key, range_end: rangeEnd }: Keys): KeyRange {
  const [from, end] = [keyOf(key), rangeEnd === undefined ? "" : keyOf(rangeEnd)];
  if (end === "") return { from, to: `${from}\0` };
  return { from, to: end === "\0" ? undefined : end };
}
