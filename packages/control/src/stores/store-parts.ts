import { dataOf, utf8Text } from "@meridian/merge";
import { chosenSessionOf, leaseOf, modeOf, secretOf, sessionOf } from "@meridian/serving";
import {
  accountsName,
  type Change,
  closingRoot,
  type ContentPart,
  dataBytesMax,
  impliedSequence,
  isDoorRecord,
  leaseSecondsMax,
  parseJson,
  revisionMax,
  type StoreRecord,
  switchMark,
  type Tree,
  validatePath,
} from "@meridian/tree";
import type { IStoreLease, IStoreNode, IStorePart } from "@meridian/wire";
import { isWithin, quote } from "@meridian/zones";
import { refused } from "../platform/move-refusal.ts";

/** The store that gets content. In a dry run it need not exist. */
type Target = Pick<StoreRecord, "root" | "protocol">;

/**
 * Converts a caller's part to what the tree keeps. The tree must have the earlier parts.
 * @throws {MeridianError} BAD_ARGUMENTS if the store could not hold it.
 */
export function contentIn(tree: Tree, record: Target, part: IStorePart): ContentPart {
  if (record.protocol !== "etcd" && part.leases.length > 0)
    throw refused("only an etcd store has leases");
  const leases = new Map(part.leases.map((it) => [idOf(it.id), leaseIn(tree, record.root, it)]));
  const ownerOf = ({ lease, path }: IStoreNode): number => {
    if (lease === "") return 0;
    const id = idOf(lease);
    const owner = leases.get(id)?.session ?? tree.stores.incoming.get(record.root)?.sessionOf(id);
    if (owner === undefined) throw refused(`the lease ${lease} of ${quote(path)} was not sent`);
    return owner;
  };
  // Programs may rely on a store whose authentication guards only its doors.
  const staysOpen = tree.stores.authentication.present.get(record.root) === "doors";
  const nodes = part.nodes.map((node) => {
    const closes = node.path === `/${accountsName}` && record.protocol === "etcd" && !staysOpen;
    return changeOf(
      record,
      closes ? { ...node, data: closingRoot(node.data) } : node,
      ownerOf(node),
    );
  });
  return { nodes, leases: [...leases.values()] };
}

/** A lease that the store still has keeps its session, so that its keys need not change. */
function leaseIn(tree: Tree, root: string, lease: IStoreLease): ContentPart["leases"][number] {
  const id = idOf(lease.id);
  if (lease.ttlSeconds === 0) throw refused(`the lease ${id} needs a time to live`);
  // A grant shortens a longer one in the same way.
  const ttlSeconds = Math.min(lease.ttlSeconds, leaseSecondsMax);
  const known = tree.session(sessionOf(id));
  const isKnown = known?.store === root && leaseOf(known)?.id === id;
  const session = isKnown ? known.id : chosenSessionOf(root, id);
  return { session, secret: secretOf({ id, ttlSeconds }), timeoutMs: ttlSeconds * 1_000 };
}

function idOf(text: string): bigint {
  const id = /^-?\d{1,19}$/.test(text) ? BigInt(text) : 0n;
  if (id !== 0n && BigInt.asIntN(64, id) === id) return id;
  throw refused(`the id of a lease must be a 64-bit number other than 0, found ${quote(text)}`);
}

function changeOf(record: Target, node: IStoreNode, ephemeralOwner: number): Change {
  const path = node.path === "/" ? record.root : record.root + node.path;
  const mode = modeOf(node.mode);
  const data = dataOf(node);
  if (mode === undefined || node.stat === undefined)
    throw refused(`${quote(node.path)} needs a mode and a stat`);
  const { czxid, mzxid, pzxid, ctimeMs, mtimeMs, version, cversion, aversion } = node.stat;
  const numbers = { czxid, mzxid, pzxid, ctimeMs, mtimeMs, version, cversion, aversion };
  const stat = { ...numbers, ephemeralOwner, dataLength: data.byteLength, numChildren: 0 };
  const sequenceOffset = node.nextSequence - impliedSequence(stat);
  const traits = { mode, ttlMs: node.ttlMs, ...(node.access && { acl: node.access.entries }) };
  const change = { kind: "created", path, data, stat, ...traits, sequenceOffset } as const;
  const fault =
    validatePath(node.path) ??
    validatePath(path) ??
    faultOfName(record, node) ??
    faultOfNode(change, node.path === "/");
  if (fault !== undefined) throw refused(`${quote(node.path)} cannot be restored: ${fault}`);
  return change;
}

function faultOfName({ protocol }: Target, { path, data }: IStoreNode): string | undefined {
  if (protocol === "etcd" && path === `/${accountsName}`)
    return areAccounts(utf8Text(data)) ? undefined : "it has no users and roles";
  const isRecord = protocol === "etcd" ? isDoorRecord("/", path) : isWithin(path, `/${switchMark}`);
  return isRecord ? "it is one of the store's own records" : undefined;
}

function areAccounts(text: string): boolean {
  const { users, roles, secret } = (parseJson(text) ?? {}) as Record<string, unknown>;
  return users instanceof Object && roles instanceof Object && typeof secret === "string";
}

function faultOfNode({ mode, ttlMs, stat }: Change, isRoot: boolean): string | undefined {
  if (stat.dataLength > dataBytesMax)
    return `data must not exceed ${dataBytesMax} bytes, found ${stat.dataLength}`;
  if (Math.max(stat.czxid, stat.mzxid, stat.pzxid) > revisionMax)
    return `doors support revisions up to ${revisionMax}`;
  if (stat.version < 0) return "its version must be below 2^31";
  if (mode.startsWith("ephemeral") !== (stat.ephemeralOwner !== 0))
    return "a znode is ephemeral exactly if it has a lease";
  if (mode.startsWith("ttl") !== ttlMs > 0) return "a znode has a TTL exactly if it is a ttl znode";
  return isRoot && /container|ttl/.test(mode) ? "the root must be persistent" : undefined;
}
