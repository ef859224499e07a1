import { utf8Text } from "@meridian/merge";
import { accountsName, parentOf } from "@meridian/zones";
import type { Change } from "../change.ts";
import { RootMap } from "../stores/root-map.ts";
import { storesMax } from "../stores/store-table.ts";

/**
 * Name of the node that marks its parent as the root of a key-value store. The mark is replicated,
 * so every member keeps the versions there, even while it replays its log.
 */
export const storeMark = "%!members";

/** Name of the node below a store's root that holds the log index of its last compaction. */
export const compactionMark = "%!compacted";

/** Name of the node below a store's root that says how old one of its writes is at least. */
export const compactionAgeMark = "%!compacted-age";

/** Names of all records of a store's compactions. Each holds an index of its home's log. */
export const compactionRecords: readonly string[] = [
  compactionMark,
  "%!compacted-at",
  compactionAgeMark,
];

/** The end of the path of every such node. */
export const accountsEnd: string = `/${accountsName}`;

/** Whether a path is that of a root's users and roles. */
export function isAccountsPath(path: string): boolean {
  return path.endsWith(accountsEnd);
}

/** Name of the node below a root whose children record the store's leases; see `recordGrant`. */
export const grantsName = "%!granted";

/** Name of the node that exists below a root while the store's content is being replaced. */
export const switchMark = "%!switching";

/** The compaction of a store that a change records, if it records one. */
export function compactionIn({
  path,
  data,
}: Change): { readonly root: string; readonly index: number } | undefined {
  if (!path.endsWith(`/${compactionMark}`)) return undefined;
  return { root: parentOf(path), index: Number(utf8Text(data)) || 0 };
}

const markEnd = `/${storeMark}`;
/** Maximum number of roots, including those of removed stores and of doors in nodes' files. */
const markedMax = 4 * storesMax;

/** The subtrees for which the history also retains the values that changes replace. */
export class VersionedRoots {
  /** Whether this server honours the store marks below a path. */
  heeds: (root: string) => boolean = () => true;
  /** Number of roots. */
  count = 0;
  /** The roots that have had accounts. `etcdRootsIn` removes those that have none any more. */
  readonly withAccounts: Set<string> = new Set();
  /** Maps each root to whether a reader on this server has requested it. */
  readonly #roots = new RootMap<boolean>();
  readonly #isKept = (isAsked: boolean, root: string): boolean => isAsked || this.heeds(root);

  get isEmpty(): boolean {
    return this.#roots.size === 0;
  }

  get roots(): readonly string[] {
    return [...this.#roots.entries()].map(([root]) => root);
  }

  /** Starts keeping versions at and below a path. */
  add(root: string): void {
    this.#set(root, true);
  }

  /** Checks whether a new node is a store mark, or accounts. Call this for each node added. */
  notice(path: string): void {
    if (path.endsWith(accountsEnd)) this.withAccounts.add(parentOf(path));
    if (!path.endsWith(markEnd) || this.#roots.size >= markedMax) return;
    const root = parentOf(path);
    if (this.#roots.get(root) === undefined) this.#set(root, false);
  }

  /** The root of the key-value store at a path, regardless of which cluster owns the store. */
  rootOf(path: string): string | undefined {
    return this.count === 0 ? undefined : this.#roots.find(path);
  }

  covers(path: string): boolean {
    return this.#roots.size > 0 && this.#roots.find(path, this.#isKept) !== undefined;
  }

  #set(root: string, isAsked: boolean): void {
    this.#roots.set(root, isAsked);
    this.count = this.#roots.size;
  }
}
