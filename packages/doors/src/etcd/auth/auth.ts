import { randomBytes } from "node:crypto";
import { unguardedZones } from "@meridian/tree";
import type { EtcdCall } from "../calls/meaning.ts";
import { keyOf } from "../protocol/key-bytes.ts";
import { EtcdError, refusal, StatusCode, unsupported } from "../protocol/status.ts";
import { admitted } from "../server/call.ts";
import type { Store } from "../store/store.ts";
import type { AccountBook, Accounts, Grant, User } from "./accounts.ts";
import { confirmClosed } from "./confirmation.ts";
import { type Guard, rootRole } from "./guard.ts";
import { KnownPasswords } from "./known-passwords.ts";
import { hashPassword, unmatchableHash } from "./password.ts";
import { makeToken } from "./tokens.ts";

/** What etcd shows for the root role, whatever has been granted to it. */
const rootGrant: Grant = { permType: 2, key: "", range_end: base64(Buffer.of(0)) };
const rootUser = "root";

interface Named {
  readonly name: string;
}

interface WithPassword extends Named {
  readonly password: string;
  readonly hashedPassword?: string;
  readonly options?: { readonly no_password?: boolean } | null;
}

interface Permission {
  readonly permType?: number;
  readonly key: Uint8Array;
  readonly range_end: Uint8Array;
}

interface OfRole {
  readonly role: string;
}

/**
 * etcd's `Auth` service. Users and roles are stored alongside the keys. Every method catches up
 * with the leader, and then checks its caller again.
 */
export class AuthService {
  readonly #store: Store;
  readonly #book: AccountBook;
  readonly #guard: Guard;
  readonly #wallMs: () => number;
  readonly #passwords = new KnownPasswords();

  constructor(store: Store, book: AccountBook, guard: Guard, wallMs: () => number) {
    this.#store = store;
    this.#book = book;
    this.#guard = guard;
    this.#wallMs = wallMs;
  }

  /**
   * Enables authentication with a new key, so that tokens from an earlier period stay invalid. If
   * it is on already, but guards only the doors, this closes the root. Every call waits for the
   * root's mirrors, so a repeated one confirms an earlier one.
   */
  async enable(_request: object, call: EtcdCall): Promise<object> {
    const response = await this.#change(call, ({ enabled, closesRoot, users, revision }) => {
      if (enabled && closesRoot === true) return undefined;
      refuseUnguarded(this.#store);
      if (enabled) return { closesRoot: true, revision };
      const root = users[rootUser];
      if (root === undefined) throw refusal("rootUserMissing");
      if (!root.roles.includes(rootRole)) throw refusal("rootRoleMissing");
      const secret = randomBytes(32).toString("base64");
      return { enabled: true, closesRoot: true, revision, secret };
    });
    await confirmClosed(this.#store, call.request.caller);
    return response;
  }

  disable(_request: object, call: EtcdCall): Promise<object> {
    return this.#change(call, ({ enabled }) => (enabled ? { enabled: false } : undefined));
  }

  status(_request: object, call: EtcdCall): Promise<object> {
    return this.#read(call, ({ enabled, revision }) => ({ enabled, authRevision: revision }));
  }

  authenticate({ name, password }: WithPassword, call: EtcdCall): Promise<object> {
    return this.#read(call, async (accounts) => {
      if (!accounts.enabled) throw refusal("authNotEnabled");
      const hashed = accounts.users[name]?.password;
      if (hashed === "") {
        const message = "auth: authentication failed, password was given for no password user";
        throw new EtcdError(StatusCode.UNKNOWN, message, { meridianCode: "UNAUTHENTICATED" });
      }
      // A known password waits too, or guesses could be tried without their hashes.
      const check = () => this.#passwords.matches(password, hashed ?? "", this.#wallMs());
      if (!(await inTurn(call, check))) throw refusal("authFailed");
      return { token: makeToken(name, this.#wallMs(), accounts) };
    });
  }

  async addUser(request: WithPassword, call: EtcdCall): Promise<object> {
    const { name, password, options } = request;
    if (name === "") throw refusal("userEmpty");
    refuseHash(request);
    const hashed =
      options?.no_password === true ? "" : await inTurn(call, () => hashPassword(password));
    return this.#change(call, ({ users }) => {
      if (name in users) throw refusal("userExists");
      return { users: { ...users, [name]: { password: hashed, roles: [] } } };
    });
  }

  user({ name }: Named, call: EtcdCall): Promise<object> {
    return this.#read(call, (accounts) => ({ roles: userOf(accounts, name).roles }));
  }

  users(_request: object, call: EtcdCall): Promise<object> {
    return this.#read(call, ({ users }) => ({ users: Object.keys(users).toSorted() }));
  }

  deleteUser({ name }: Named, call: EtcdCall): Promise<object> {
    return this.#change(call, (accounts) => {
      if (accounts.enabled && name === rootUser) throw refusal("invalidManagement");
      userOf(accounts, name);
      return { users: without(accounts.users, name) };
    });
  }

  /** As in etcd, an empty password locks a user out, and a `no_password` user gets none. */
  async changePassword(request: WithPassword, call: EtcdCall): Promise<object> {
    const { name, password } = request;
    refuseHash(request);
    const hashed =
      password === "" ? unmatchableHash() : await inTurn(call, () => hashPassword(password));
    return this.#changeUser(call, name, (user) =>
      user.password === "" ? user : { ...user, password: hashed },
    );
  }

  grantRole(request: OfRole & { readonly user: string }, call: EtcdCall): Promise<object> {
    const { user: name, role } = request;
    return this.#changeUser(call, name, (user, { roles }) => {
      if (role !== rootRole) grantsOf(roles, role);
      if (user.roles.includes(role)) return undefined;
      return { ...user, roles: [...user.roles, role].toSorted() };
    });
  }

  revokeRole({ name, role }: Named & OfRole, call: EtcdCall): Promise<object> {
    return this.#changeUser(call, name, (user, { enabled }) => {
      if (enabled && name === rootUser && role === rootRole) throw refusal("invalidManagement");
      if (!user.roles.includes(role)) throw refusal("roleNotGranted");
      return { ...user, roles: user.roles.filter((one) => one !== role) };
    });
  }

  addRole({ name }: Named, call: EtcdCall): Promise<object> {
    if (name === "") throw refusal("roleEmpty");
    return this.#change(call, ({ roles }) => {
      if (name in roles) throw refusal("roleExists");
      return { roles: { ...roles, [name]: [] } };
    });
  }

  role({ role }: OfRole, call: EtcdCall): Promise<object> {
    return this.#read(call, ({ roles }) => {
      const grants = grantsOf(roles, role);
      const perm = (role === rootRole ? [rootGrant] : grants).map((grant) => {
        const [key, end] = [grant.key, grant.range_end].map((text) => Buffer.from(text, "base64"));
        return { permType: grant.permType, key: key as Buffer, range_end: end };
      });
      return { perm: perm.toSorted((a, b) => Buffer.compare(a.key, b.key)) };
    });
  }

  roles(_request: object, call: EtcdCall): Promise<object> {
    return this.#read(call, ({ roles }) => ({ roles: Object.keys(roles).toSorted() }));
  }

  deleteRole({ role }: OfRole, call: EtcdCall): Promise<object> {
    return this.#change(call, ({ enabled, roles, users }) => {
      if (enabled && role === rootRole) throw refusal("invalidManagement");
      grantsOf(roles, role);
      const left = Object.entries(users).map(([name, user]): [string, User] => {
        return [name, { ...user, roles: user.roles.filter((one) => one !== role) }];
      });
      return { roles: without(roles, role), users: Object.fromEntries(left) };
    });
  }

  grantPermission(
    { name, perm }: Named & { readonly perm?: Permission | null },
    call: EtcdCall,
  ): Promise<object> {
    if (!perm) throw refusal("permissionNotGiven");
    const from = keyOf(perm.key);
    const to = keyOf(perm.range_end);
    const hasKeys = to === "" || to === "\0" || from < to;
    if (from === "" || !hasKeys) throw refusal("invalidManagement");
    const { permType = 0 } = perm;
    const key = base64(perm.key);
    const range_end = base64(perm.range_end);
    return this.#change(call, ({ roles }) => {
      const grants = [...grantsOf(roles, name)];
      const known = grants.findIndex((one) => isSame(one, key, range_end));
      grants[known === -1 ? grants.length : known] = { permType, key, range_end };
      return { roles: { ...roles, [name]: grants } };
    });
  }

  revokePermission(request: Permission & OfRole, call: EtcdCall): Promise<object> {
    const { role } = request;
    const key = base64(request.key);
    const end = base64(request.range_end);
    return this.#change(call, ({ roles }) => {
      const grants = grantsOf(roles, role);
      const left = grants.filter((one) => !isSame(one, key, end));
      if (left.length === grants.length) throw refusal("permissionNotGranted");
      return { roles: { ...roles, [role]: left } };
    });
  }

  #changeUser(
    call: EtcdCall,
    name: string,
    edit: (user: User, accounts: Accounts) => User | undefined,
  ): Promise<object> {
    return this.#change(call, (accounts) => {
      const user = edit(userOf(accounts, name), accounts);
      return user && { users: { ...accounts.users, [name]: user } };
    });
  }

  async #change(call: EtcdCall, edit: Parameters<AccountBook["change"]>[0]): Promise<object> {
    const index = await this.#book.change((accounts) => {
      this.#guard.confirm(call.request);
      return edit(accounts);
    }, call);
    return { header: this.#store.header(index) };
  }

  async #read(
    call: EtcdCall,
    read: (accounts: Accounts) => object | Promise<object>,
  ): Promise<object> {
    await this.#store.catchUp();
    this.#guard.confirm(call.request);
    return { header: this.#store.header(), ...(await read(this.#book.present)) };
  }
}

/** Refuses to promise a password for keys that some nodes would serve without it. */
function refuseUnguarded({ tree, root }: Store): void {
  const [zone] = unguardedZones(tree.holding.zones, root);
  if (zone === undefined) return;
  const message =
    `meridian: the zone ${zone} would stay open where ${root} is not held: ` +
    "give both zones the same home, mirrors and edges first";
  throw new EtcdError(StatusCode.FAILED_PRECONDITION, message);
}

/** Runs a password hash in its store's turn, unless the caller has left by then. */
async function inTurn<T>({ request: { caller } }: EtcdCall, hash: () => Promise<T>): Promise<T> {
  const result = await caller.flow.hash(caller.signal, hash);
  if (result === undefined) throw refusal("tooManyRequests");
  // Thousands of known passwords pass at once, and their tokens take time.
  return await admitted(caller, 0, () => result);
}

/** Whether authentication is on, or another member may have enabled it. That needs root. */
export function mayBeEnabled({ users }: Accounts): boolean {
  return rootUser in users;
}

/** As in etcd, a password takes precedence over a hash. */
function refuseHash({ password, hashedPassword }: WithPassword): void {
  if (password === "" && hashedPassword)
    throw unsupported("hashedPassword", "send the password itself");
}

function userOf({ users }: Accounts, name: string): User {
  const user = users[name];
  if (user === undefined) throw refusal("userNotFound");
  return user;
}

function grantsOf(roles: Accounts["roles"], role: string): readonly Grant[] {
  const grants = roles[role];
  if (grants === undefined) throw refusal("roleNotFound");
  return grants;
}

function without<T>(members: Readonly<Record<string, T>>, name: string): Record<string, T> {
  return Object.fromEntries(Object.entries(members).filter(([other]) => other !== name));
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64");
}

function isSame(grant: Grant, key: string, end: string): boolean {
  return grant.key === key && grant.range_end === end;
}
