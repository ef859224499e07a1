import { accountsName, joinPath } from "@meridian/tree";
import { refusal } from "../protocol/status.ts";
import { refuse, type Store } from "../store/store.ts";
import type { WriteCall } from "../store/write.ts";

/** A role's permission on a key range: 0 is read, 1 is write, and 2 is both. */
export interface Grant {
  readonly permType: number;
  /**
   * Start of the range. `key` and `range_end` are base64. An empty end means a single key, and "\0"
   * means no upper bound.
   */
  readonly key: string;
  readonly range_end: string;
}

/** An etcd user. */
export interface User {
  /** Salt and hash in base64, an imported hash of bcrypt, or "" if the user has no password. */
  readonly password: string;
  readonly roles: readonly string[];
}

/** The users and roles under a door's root, replicated to every node that serves the door. */
export interface Accounts {
  readonly enabled: boolean;
  /** Whether authentication also closes the root at all other ports. */
  readonly closesRoot?: boolean | undefined;
  /** Incremented on every change, except when authentication is enabled. */
  readonly revision: number;
  /** The key that signs users' tokens, in base64. */
  readonly secret: string;
  readonly users: Readonly<Record<string, User>>;
  readonly roles: Readonly<Record<string, readonly Grant[]>>;
}

const none = withoutPrototypes({ enabled: false, revision: 1, secret: "", users: {}, roles: {} });
const triesMax = 100;

/** Reads and changes the users and roles. */
export class AccountBook {
  readonly #store: Store;
  readonly #path: string;
  #known: { readonly mzxid: number; readonly accounts: Accounts } = { mzxid: 0, accounts: none };

  constructor(store: Store) {
    this.#store = store;
    this.#path = joinPath(store.root, accountsName);
  }

  /** The accounts in this node's local state. */
  get present(): Accounts {
    const value = this.#store.tree.values.get(this.#path);
    if (value === undefined) return none;
    const { mzxid } = value.stat;
    if (mzxid !== this.#known.mzxid) {
      const accounts = JSON.parse(Buffer.from(value.data).toString()) as Accounts;
      this.#known = { mzxid, accounts: withoutPrototypes(accounts) };
    }
    return this.#known.accounts;
  }

  /**
   * Updates the accounts by compare-and-set, and returns the index of the change. `edit` throws to
   * reject the change, and returns undefined if there is nothing to change.
   */
  async change(
    edit: (accounts: Accounts) => Partial<Accounts> | undefined,
    call: WriteCall,
  ): Promise<number> {
    const result = await this.#store.resultOf(call);
    if (result !== undefined) return result.index;
    await this.#store.catchUp();
    for (let tries = 0; tries < triesMax; tries += 1) {
      const before = this.present;
      const edited = edit(before);
      if (edited === undefined) return this.#store.revision;
      const after = { ...before, revision: before.revision + 1, ...edited };
      const path = this.#path;
      const mzxid = this.#store.tree.values.get(path)?.stat.mzxid ?? 0;
      const data = Buffer.from(JSON.stringify(after));
      const operations = [
        { kind: "expect", path, mzxid },
        { kind: "put", path, data, owner: 0 },
      ] as const;
      // oxlint-disable-next-line no-await-in-loop -- each attempt depends on the last
      const applied = await this.#store.writeRecord(operations, call);
      if (applied.result.kind === "failed" && applied.result.code === "BAD_VERSION") continue;
      refuse(applied);
      return applied.index;
    }
    throw refusal("tooManyRequests");
  }
}

/** Makes names such as `constructor` ordinary keys of the tables. */
function withoutPrototypes({ users, roles, ...rest }: Accounts): Accounts {
  const bare = <T extends object>(table: T): T => Object.assign(Object.create(null) as T, table);
  return { ...rest, users: bare(users), roles: bare(roles) };
}
