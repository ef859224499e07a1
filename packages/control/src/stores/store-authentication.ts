import { utf8Text } from "@meridian/merge";
import { RemoteTree } from "@meridian/serving";
import {
  accountsName,
  authenticationIn,
  comparePaths,
  type ContentPart,
  type ContentSource,
  joinPath,
  parseJson,
  type StoreRecord,
  type Tree,
  widens,
} from "@meridian/tree";
import { blocked, MeridianError } from "@meridian/wire";
import type { PlatformContext } from "../platform/platform-context.ts";
import { acceptOpen } from "./store-privacy.ts";

/** What the data of a root's accounts says of who may do what. A caller may have sent any JSON. */
interface Accounts {
  readonly users?: Record<string, { readonly password?: string; readonly roles?: unknown } | null>;
  readonly roles?: Record<string, unknown>;
}

/** Where a part of a store's next content begins. */
interface PartPlace extends Pick<StoreRecord, "name" | "root"> {
  /** The last path of the parts before it. */
  readonly lastPath: string;
}

/**
 * Refuses the part of a restore that would undo a withdrawal of access: in an ACL, or in etcd's
 * authentication. "end" stands for the end of the content.
 * @throws {MeridianError}
 */
export function refuseWiderAccess(
  tree: Tree,
  place: PartPlace,
  nodes: ContentPart["nodes"] | "end",
): void {
  refuseWeakerAuthentication(tree, place, nodes);
  if (nodes === "end") return;
  const opened = nodes.find(({ path, acl }) => widens(tree.accessOf(path), acl));
  if (opened === undefined) return;
  const { name, root } = place;
  throw blocked(
    `the ACL of ${opened.path.slice(root.length) || "/"} permits more in the source than in ` +
      `store ${name} now: to take the source's ACLs, ${acceptOpen(name)}`,
  );
}

/**
 * Refuses the part of a restore which shows that the store would lose etcd's authentication, or
 * admit a login that it refuses now. Nodes arrive in tree order, so that is the part that has the
 * accounts, or passes their place.
 * @throws {MeridianError}
 */
function refuseWeakerAuthentication(
  tree: Tree,
  { name, root, lastPath }: PartPlace,
  nodes: ContentPart["nodes"] | "end",
): void {
  if ((tree.stores.authentication.present.get(root) ?? "off") === "off") return;
  const path = joinPath(root, accountsName);
  if (lastPath !== "" && comparePaths(lastPath, path) >= 0) return;
  if (nodes !== "end") {
    const next = nodes.find((it) => comparePaths(it.path, path) >= 0);
    if (next === undefined) return;
    if (next.path === path && authenticationIn(next.data) !== "off") {
      const gain = gainIn(tree.get(path)?.data, next.data);
      if (gain === undefined) return;
      throw blocked(
        `the source has ${gain}, which store ${name} does not have now: to take the ` +
          `source's users, passwords and roles, ${acceptOpen(name)}`,
      );
    }
  }
  throw blocked(
    `store ${name} has etcd's authentication, but its source has none: ` +
      `run \`etcdctl auth disable\` first, or ${acceptOpen(name)}`,
  );
}

/**
 * Refuses content without authentication, if the root that it comes from has that by now. `home`
 * owns that root, and `remedy` is the caller's explicit choice.
 * @throws {MeridianError} also if the home does not tell.
 */
export async function refuseUnauthenticated(
  { others }: PlatformContext,
  { name, root }: ContentSource,
  { home, remedy }: { readonly home: string; readonly remedy: string },
): Promise<void> {
  const origin = name ? `store ${name}` : root;
  const cause = "etcd's authentication now, but this content has none";
  const accounts = await new RemoteTree(others, home)
    .read(joinPath(root, accountsName))
    .catch((error: unknown) => {
      if (!(error instanceof MeridianError)) throw error;
      throw blocked(`${origin} may have ${cause} (${error.description}): ${remedy}`);
    });
  if (accounts === undefined || authenticationIn(accounts.data) === "off") return;
  throw blocked(`${origin} has ${cause}: ${remedy}`);
}

/** Describes a user, password or permission that only the next accounts have. */
function gainIn(present: Uint8Array | undefined, next: Uint8Array): string | undefined {
  const accountsIn = (data: Uint8Array | undefined): Accounts =>
    (data && (parseJson(utf8Text(data)) as Accounts | undefined)) ?? {};
  const now = accountsIn(present);
  const { users, roles } = accountsIn(next);
  const known = new Map(Object.entries(now.users ?? {}));
  for (const [name, user] of Object.entries(users ?? {})) {
    if (!known.has(name)) return `user ${name}`;
    if (user?.password !== known.get(name)?.password) return `another password for ${name}`;
    const role = firstAdded(known.get(name)?.roles, user?.roles);
    if (typeof role === "string") return `role ${role} for ${name}`;
  }
  const widened = Object.entries(roles ?? {}).find(([name, grants]) => {
    return firstAdded(now.roles?.[name], grants) !== undefined;
  });
  return widened && `a permission of role ${widened[0]}`;
}

function firstAdded(before: unknown, after: unknown): unknown {
  const listOf = (list: unknown): readonly unknown[] => (Array.isArray(list) ? list : []);
  const known = new Set(listOf(before).map((it) => JSON.stringify(it)));
  return listOf(after).find((it) => !known.has(JSON.stringify(it)));
}
