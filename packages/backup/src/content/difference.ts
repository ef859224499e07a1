import { comparePaths, isSameAccess, keyAt } from "@meridian/tree";
import { CreateMode } from "@meridian/wire";
import { accountsIn, accountsPath, type Content, type ContentNode } from "./content.ts";

/** What a restore does to a store, in its clients' terms: etcd's keys, or the paths of znodes. */
export interface Difference {
  readonly created: readonly string[];
  readonly changed: readonly string[];
  readonly deleted: readonly string[];
  readonly unchanged: number;
  /** Whether etcd's users or roles change. */
  readonly changesUsers: boolean;
  readonly leasesGranted: number;
  readonly leasesRevoked: number;
}

type Held = Pick<Content, "nodes" | "leases">;

/** Compares content with what a store has, by default nothing. A parent's counters do not count. */
export function differenceOf(next: Content, present: Held = { nodes: [], leases: [] }): Difference {
  const isEtcd = next.protocol === "etcd";
  const byPath = ({ nodes }: Held) =>
    new Map(nodes.filter(isEtcd ? isKey : isWritten).map((node) => [node.path, node]));
  const named = (nodes: readonly ContentNode[]): readonly string[] =>
    nodes
      .map(({ path }) => path)
      .sort(comparePaths)
      .map((path) => (isEtcd ? keyText(path) : path));
  const before = byPath(present);
  const after = byPath(next);
  const kept = [...after.values()].filter(({ path }) => before.has(path));
  const changed = kept.filter((node) => !isSame(node, before.get(node.path)));
  return {
    created: named([...after.values()].filter(({ path }) => !before.has(path))),
    changed: named(changed),
    deleted: named([...before.values()].filter(({ path }) => !after.has(path))),
    unchanged: kept.length - changed.length,
    changesUsers: isEtcd && usersOf(next) !== usersOf(present),
    leasesGranted: leasesOnlyIn(next, present),
    leasesRevoked: leasesOnlyIn(present, next),
  };
}

function isKey({ path, data, mode, stat }: ContentNode): boolean {
  if (path === accountsPath) return false;
  if (data.byteLength > 0) return true;
  return mode !== CreateMode.CONTAINER && (stat.version > 0 || mode > CreateMode.PERSISTENT);
}

/** Every store has a root, which counts once a client has written it. */
function isWritten({ path, data, stat }: ContentNode): boolean {
  return path !== "/" || data.byteLength + stat.version + stat.aversion > 0;
}

/** A key that is not UTF-8 is named by its node's path, which escapes the bytes. */
export function keyText(path: string): string {
  const text = Buffer.from(keyAt("/", path) ?? "", "latin1").toString();
  return text === "" || text.includes("\ufffd") ? path : text;
}

function isSame(one: ContentNode, other: ContentNode | undefined): boolean {
  return (
    one.lease === other?.lease &&
    (["czxid", "mzxid", "version", "aversion"] as const).every(
      (it) => one.stat[it] === other.stat[it],
    ) &&
    one.isNull === other.isNull &&
    isSameAccess(one.access?.entries, other.access?.entries) &&
    Buffer.compare(one.data, other.data) === 0
  );
}

function usersOf({ nodes }: Held): string {
  const data = nodes.find(({ path }) => path === accountsPath)?.data ?? Buffer.from("{}");
  const accounts = accountsIn(data);
  const { enabled = false, users = {}, roles = {} } = accounts;
  return JSON.stringify([enabled, users, roles]);
}

function leasesOnlyIn(one: Held, other: Held): number {
  const ids = new Set(other.leases.map(({ id }) => id));
  return one.leases.filter(({ id }) => !ids.has(id)).length;
}
