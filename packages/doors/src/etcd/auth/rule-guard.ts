import { type AccessRules, isSuper, isWithin, systemPath, type Verb } from "@meridian/tree";
import { type Key, keyOf } from "../keys/key-path.ts";

/** The key or key range of a request. */
export interface Keys {
  readonly key: Uint8Array;
  readonly range_end?: Uint8Array;
}

/** The kind of access that a request needs. */
export type KeyUse = "read" | "write" | "erase" | "watch";

const verbsFor: Readonly<Record<KeyUse, readonly Verb[]>> = {
  read: ["read"],
  // An etcd put does not distinguish create from update.
  write: ["write", "create"],
  erase: ["delete"],
  watch: ["watch", "read"],
};

/** The part of a door's store that access checks need. */
export interface RuledStore {
  readonly root: string;
  readonly tree: { readonly rules: AccessRules | undefined };
  pathOf(key: Key): string;
}

/** Enforces the platform's access rules, if there are any. */
export class RuleGuard {
  readonly #store: RuledStore;

  constructor(store: RuledStore) {
    this.#store = store;
  }

  /** The present access rules, or undefined if every caller may do everything. */
  get rules(): AccessRules | undefined {
    return this.#store.tree.rules;
  }

  /** Whether a caller may use keys. `identities` says who it is, as `scheme:id`. */
  mayUse(identities: readonly string[], use: KeyUse, keys: Keys): boolean {
    return this.#permits(identities, verbsFor[use], this.#pathOf(keys));
  }

  /** Whether a caller may perform store-wide admin operations. */
  mayManage(identities: readonly string[]): boolean {
    return this.#permits(identities, ["admin"], this.#store.root);
  }

  #permits(identities: readonly string[], verbs: readonly Verb[], path: string): boolean {
    const { rules } = this;
    if (rules === undefined || isSuper(identities)) return true;
    // A range above the platform's own tables includes them.
    const isOfPlatform = isWithin(path, systemPath) || isWithin(systemPath, path);
    return verbs.every((verb) => {
      const needed = isOfPlatform && verb !== "read" && verb !== "watch" ? "admin" : verb;
      return rules.permits(identities, needed, path);
    });
  }

  /** The path of a key, or of the lowest directory that holds all keys of a range. */
  #pathOf({ key, range_end: rangeEnd = new Uint8Array(0) }: Keys): string {
    const from = keyOf(key);
    if (rangeEnd.byteLength === 0) return this.#store.pathOf(from);
    const shared = sharedBy(from, keyOf(rangeEnd));
    const end = shared.lastIndexOf("/");
    return end <= 0 ? this.#store.root : this.#store.pathOf(shared.slice(0, end));
  }
}

/** The common prefix of all keys in `[from, to)`. */
function sharedBy(from: Key, to: Key): Key {
  const last = from.length - 1;
  const next = from.slice(0, last) + String.fromCharCode(from.charCodeAt(last) + 1);
  if (last >= 0 && to === next) return from;
  let length = 0;
  while (length < from.length && from[length] === to[length]) length += 1;
  return from.slice(0, length);
}
