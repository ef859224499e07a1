import {
  ipv6AddressesOf,
  type Ipv6Network,
  isInIpv6Network,
  isInNetwork,
} from "../access/ip-networks.ts";

/**
 * Permissions of an access control list, as bit flags: read data and names, write data, create and
 * delete children, and change the list itself.
 */
export const permission = { read: 1, write: 2, create: 4, delete: 8, admin: 16 } as const;

/** Permissions of one identity, or of a group of identities. */
export interface AccessEntry {
  /** Sum of `permission` values. */
  readonly permissions: number;
  /** The scheme that authenticates `id`: `world`, `ip`, `digest`, `x509`, … */
  readonly scheme: string;
  /** For `world`: `anyone`. For `ip`: an address, or a network such as 10.0.0.0/8 or fd00::/64. */
  readonly id: string;
}

/** The access control list of one node. It is not inherited by descendants. */
export type AccessList = readonly AccessEntry[];

/**
 * An entry that permits nothing. In data of releases without null data, it marks a node
 * that was created with null data. It applies until the node's data is first set.
 */
const nullDataMark: AccessEntry = { permissions: 0, scheme: "zookeeper", id: "no-data" };

/** Whether an entry is `nullDataMark`. */
export function isNullDataMark({ scheme, id }: AccessEntry): boolean {
  return scheme === nullDataMark.scheme && id === nullDataMark.id;
}

/** Prefix of identities that have unrestricted access, regardless of any list. */
const superScheme = "super:";

/**
 * Whether any of the identities has any of the wanted permissions. If `list` is undefined, access
 * is unrestricted. Identities have the form `scheme:id`; every client also has `world:anyone`.
 * Without `parsesIpv6`, an IPv6 address matches only its own text; see `Command.parsesIpv6`.
 */
export function permits(
  list: AccessList | undefined,
  wanted: number,
  identities: readonly string[],
  parsesIpv6 = true,
): boolean {
  if (list === undefined) return true;
  if (identities.some((identity) => identity.startsWith(superScheme))) return true;
  let addresses: readonly Ipv6Network[] | undefined;
  return list.some(({ permissions, scheme, id }) => {
    if ((permissions & wanted) === 0) return false;
    if (scheme === "world") return true;
    if (scheme !== "ip") return identities.includes(`${scheme}:${id}`);
    if (identities.some((identity) => isInNetwork(identity, id))) return true;
    return parsesIpv6 && isInIpv6Network((addresses ??= ipv6AddressesOf(identities)), id);
  });
}

/** Whether a list denies any permission to any client. */
export function restricts(list: AccessList | undefined): boolean {
  if (list === undefined) return false;
  return Object.values(permission).some((wanted) => !permits(list, wanted, []));
}

/** Whether `next` grants an identity a permission that `present` denies it. */
export function widens(present: AccessList | undefined, next: AccessList | undefined): boolean {
  if (present === undefined) return false;
  if (next === undefined) return restricts(present);
  return next.some(({ permissions, scheme, id }) => {
    const same = present.filter((it) => {
      return it.scheme === "world" || (it.scheme === scheme && it.id === id);
    });
    return (permissions & ~same.reduce((all, it) => all | it.permissions, 0)) !== 0;
  });
}

/** Whether two lists have the same entries in the same order. */
export function isSameAccess(a: AccessList | undefined, b: AccessList | undefined): boolean {
  if (a === b) return true;
  if (a === undefined || b === undefined || a.length !== b.length) return false;
  return a.every(({ permissions, scheme, id }, place) => {
    const other = b[place];
    return other?.permissions === permissions && other.scheme === scheme && other.id === id;
  });
}

/** Estimates the heap usage of a list: its objects, plus two bytes per character. */
export function heapBytesOf(acl: AccessList | undefined): number {
  if (acl === undefined) return 0;
  return acl.reduce((sum, { scheme, id }) => sum + 100 + 2 * (scheme.length + id.length), 150);
}
