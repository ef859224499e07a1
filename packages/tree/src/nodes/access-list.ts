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
  /** For `world`: `anyone`. For `ip`: an address, or a network such as 10.0.0.0/8. */
  readonly id: string;
}

/** The access control list of one node. It is not inherited by descendants. */
export type AccessList = readonly AccessEntry[];

/**
 * An entry that permits nothing. While some members lack the `null-data` ability, it marks a node
 * that was created with null data. It applies until the node's data is first set.
 */
export const nullDataMark: AccessEntry = { permissions: 0, scheme: "zookeeper", id: "no-data" };

/** Whether an entry is `nullDataMark`. */
export function isNullDataMark({ scheme, id }: AccessEntry): boolean {
  return scheme === nullDataMark.scheme && id === nullDataMark.id;
}

/** Prefix of identities that have unrestricted access, regardless of any list. */
const superScheme = "super:";

/**
 * Whether any of the identities has any of the wanted permissions. If `list` is undefined, access
 * is unrestricted. Identities have the form `scheme:id`; every client also has `world:anyone`.
 */
export function permits(
  list: AccessList | undefined,
  wanted: number,
  identities: readonly string[],
): boolean {
  if (list === undefined) return true;
  if (identities.some((identity) => identity.startsWith(superScheme))) return true;
  return list.some(({ permissions, scheme, id }) => {
    if ((permissions & wanted) === 0) return false;
    if (scheme === "world") return true;
    if (scheme === "ip") return identities.some((identity) => isInNetwork(identity, id));
    return identities.includes(`${scheme}:${id}`);
  });
}

/** Whether a list denies any permission to any client. */
export function restricts(list: AccessList | undefined): boolean {
  if (list === undefined) return false;
  return Object.values(permission).some((wanted) => !permits(list, wanted, []));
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

/** Whether `ip:ADDRESS` equals an address or is within an IPv4 network. */
function isInNetwork(identity: string, network: string): boolean {
  if (!identity.startsWith("ip:")) return false;
  const address = identity.slice("ip:".length);
  const [base = "", bits] = network.split("/");
  if (bits === undefined) return address === base;
  const one = numberOf(address);
  const other = numberOf(base);
  if (one === undefined || other === undefined) return address === base;
  const size = 2 ** (32 - Number(bits));
  return Math.floor(one / size) === Math.floor(other / size);
}

/** An IPv4 address as a number, or undefined for any other text. */
function numberOf(address: string): number | undefined {
  const parts = address.split(".").map(Number);
  if (parts.length !== 4 || parts.some((part) => !(part >= 0 && part <= 255))) return undefined;
  return parts.reduce((sum, part) => sum * 256 + part, 0);
}

/** Estimates the heap usage of a list: its objects, plus two bytes per character. */
export function heapBytesOf(acl: AccessList | undefined): number {
  if (acl === undefined) return 0;
  return acl.reduce((sum, { scheme, id }) => sum + 100 + 2 * (scheme.length + id.length), 150);
}
