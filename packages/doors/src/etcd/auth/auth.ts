import { randomBytes } from "node:crypto";
import type { Applied } from "@meridian/tree";
import type { Header } from "../protocol/messages.ts";
import { EtcdError, refusal, StatusCode } from "../protocol/status.ts";
import type { Store } from "../store/store.ts";
import type { AccountBook, Accounts, Grant, User } from "./accounts.ts";
import { rootRole } from "./guard.ts";
import { hashPassword, isPassword, makeToken, unmatchableHash } from "./password.ts";

const tokenMs = 60 * 60_000;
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

/** etcd's `Auth` service. Users and roles are stored alongside the keys. */
export class AuthService {
  readonly #store: Store;
  readonly #book: AccountBook;
  readonly #wallMs: () => number;

  constructor(store: Store, book: AccountBook, wallMs: () => number) {
    this.#store = store;
    this.#book = book;
    this.#wallMs = wallMs;
  }

  enable(): Promise<object> {
    return this.#change(({ users, secret }) => {
      const root = users[rootUser];
      if (root === undefined) throw refusal("rootUserMissing");
      if (!root.roles.includes(rootRole)) throw refusal("rootRoleMissing");
      return { enabled: true, secret: secret || randomBytes(32).toString("base64") };
    });
  }

  disable(): Promise<object> {
    return this.#change(() => ({ enabled: false }));
  }

  status(): object {
    const { enabled, revision } = this.#book.present;
    return { header: this.#header(), enabled, authRevision: revision };
  }

  async authenticate({ name, password }: WithPassword): Promise<object> {
    const accounts = this.#book.present;
    const { enabled, users } = accounts;
    if (!enabled) throw refusal("authNotEnabled");
    const user = users[name];
    if (user === undefined || !(await isPassword(password, user.password))) {
      throw refusal("authFailed");
    }
    return { header: this.#header(), token: makeToken(name, this.#wallMs() + tokenMs, accounts) };
  }

  async addUser({ name, password, hashedPassword, options }: WithPassword): Promise<object> {
    if (name === "") throw refusal("userEmpty");
    if (password === "" && hashedPassword) throw hashRefused();
    const hashed = options?.no_password === true ? "" : await hashPassword(password);
    return this.#change(({ users }) => {
      if (Object.hasOwn(users, name)) throw refusal("userExists");
      return { users: { ...users, [name]: { password: hashed, roles: [] } } };
    });
  }

  user({ name }: Named): object {
    return { header: this.#header(), roles: userOf(this.#book.present, name).roles };
  }

  users(): object {
    return { header: this.#header(), users: Object.keys(this.#book.present.users).toSorted() };
  }

  deleteUser({ name }: Named): Promise<object> {
    return this.#change((accounts) => {
      if (accounts.enabled && name === rootUser) throw refusal("invalidManagement");
      userOf(accounts, name);
      return { users: without(accounts.users, name) };
    });
  }

  /** As in etcd, an empty password locks a user out, and a `no_password` user gets none. */
  async changePassword({ name, password, hashedPassword }: WithPassword): Promise<object> {
    if (hashedPassword) throw hashRefused();
    const hashed = password === "" ? unmatchableHash() : await hashPassword(password);
    return this.#changeUser(name, (user) =>
      user.password === "" ? user : { ...user, password: hashed },
    );
  }

  grantRole({
    user: name,
    role,
  }: {
    readonly user: string;
    readonly role: string;
  }): Promise<object> {
    return this.#changeUser(name, (user, { roles }) => {
      if (role !== rootRole && !Object.hasOwn(roles, role)) throw refusal("roleNotFound");
      return { ...user, roles: [...new Set([...user.roles, role])].toSorted() };
    });
  }

  revokeRole({ name, role }: Named & { readonly role: string }): Promise<object> {
    return this.#changeUser(name, (user, { enabled }) => {
      if (enabled && name === rootUser && role === rootRole) throw refusal("invalidManagement");
      if (!user.roles.includes(role)) throw refusal("roleNotGranted");
      return { ...user, roles: user.roles.filter((one) => one !== role) };
    });
  }

  addRole({ name }: Named): Promise<object> {
    if (name === "") throw refusal("roleEmpty");
    return this.#change(({ roles }) => {
      if (Object.hasOwn(roles, name)) throw refusal("roleExists");
      return { roles: { ...roles, [name]: [] } };
    });
  }

  role({ role }: { readonly role: string }): object {
    const perm = grantsOf(this.#book.present.roles, role).map(
      ({ permType, key, range_end: end }) => {
        return { permType, key: Buffer.from(key, "base64"), range_end: Buffer.from(end, "base64") };
      },
    );
    return { header: this.#header(), perm };
  }

  roles(): object {
    return { header: this.#header(), roles: Object.keys(this.#book.present.roles).toSorted() };
  }

  deleteRole({ role }: { readonly role: string }): Promise<object> {
    return this.#change(({ enabled, roles, users }) => {
      if (enabled && role === rootRole) throw refusal("invalidManagement");
      grantsOf(roles, role);
      const left = Object.entries(users).map(([name, user]): [string, User] => {
        return [name, { ...user, roles: user.roles.filter((one) => one !== role) }];
      });
      return { roles: without(roles, role), users: Object.fromEntries(left) };
    });
  }

  grantPermission(request: {
    readonly name: string;
    readonly perm?: Permission | null;
  }): Promise<object> {
    const { name, perm } = request;
    if (!perm) throw refusal("permissionNotGiven");
    const { permType = 0 } = perm;
    const [key, range_end] = [base64(perm.key), base64(perm.range_end)];
    return this.#change(({ roles }) => {
      const others = grantsOf(roles, name).filter((one) => !isSame(one, key, range_end));
      return { roles: { ...roles, [name]: [...others, { permType, key, range_end }] } };
    });
  }

  revokePermission(
    request: Omit<Permission, "permType"> & { readonly role: string },
  ): Promise<object> {
    const { role } = request;
    const [key, end] = [base64(request.key), base64(request.range_end)];
    return this.#change(({ roles }) => {
      const grants = grantsOf(roles, role);
      const left = grants.filter((one) => !isSame(one, key, end));
      if (left.length === grants.length) throw refusal("permissionNotGranted");
      return { roles: { ...roles, [role]: left } };
    });
  }

  #changeUser(name: string, edit: (user: User, accounts: Accounts) => User): Promise<object> {
    return this.#change((accounts) => {
      const user = edit(userOf(accounts, name), accounts);
      return { users: { ...accounts.users, [name]: user } };
    });
  }

  async #change(edit: (accounts: Accounts) => Partial<Accounts>): Promise<object> {
    const { index }: Applied = await this.#book.change(edit);
    return { header: this.#store.header(index) };
  }

  #header(): Header {
    return this.#store.header();
  }
}

function hashRefused(): EtcdError {
  const message = "meridian: hashedPassword is not supported; send the password itself";
  return new EtcdError(StatusCode.UNIMPLEMENTED, message);
}

function userOf({ users }: Accounts, name: string): User {
  const user = Object.hasOwn(users, name) ? users[name] : undefined;
  if (user === undefined) throw refusal("userNotFound");
  return user;
}

function grantsOf(roles: Accounts["roles"], role: string): readonly Grant[] {
  const grants = Object.hasOwn(roles, role) ? roles[role] : undefined;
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
