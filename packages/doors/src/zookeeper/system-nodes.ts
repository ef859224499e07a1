import { errorCodeName, fillResponse, type IResponse, type IStat } from "@meridian/wire";
import { refusalOf } from "../node/access.ts";
import { errorCode } from "./protocol/error-code.ts";
import type { RootedPaths } from "./rooted-paths.ts";

const topName = "zookeeper";
const quotaNode = /^\/quota(|\/.*)\/zookeeper_(?:limits|stats)$/;
const readOnly = { entries: [{ permissions: 1, scheme: "world", id: "anyone" }] };

/**
 * The nodes that every ZooKeeper has: `/zookeeper` with its children `config` and `quota`. The door
 * adds them to its answers, empty and read-only, and the tree does not store them. If the tree has
 * a node of that name, clients see that node instead.
 */
export class SystemNodes {
  readonly #root: string;
  readonly #top: string;
  readonly #children: ReadonlyMap<string, readonly string[]>;
  readonly #isStored: (path: string) => boolean;
  readonly #hasQuota: (clientPath: string) => boolean;

  /** `isStored` tells whether the tree has a node, and `hasQuota` whether a path has a quota. */
  constructor(
    paths: RootedPaths,
    isStored: (path: string) => boolean,
    hasQuota: (path: string) => boolean,
  ) {
    this.#hasQuota = (clientPath) => hasQuota(paths.toNode(clientPath));
    this.#root = paths.root;
    this.#top = paths.toNode(`/${topName}`);
    this.#isStored = isStored;
    const names = ["config", "quota"];
    const leaves = names.map((name) => [`${this.#top}/${name}`, []] as const);
    this.#children = new Map<string, readonly string[]>([[this.#top, names], ...leaves]);
  }

  /** The number of znodes that the door adds to the tree's. */
  get count(): number {
    return this.#isStored(this.#top) ? 0 : this.#children.size;
  }

  /** ZooKeeper's error code for a write to a path of the tree; 0 if the node decides. */
  refuse(path: string, write: "create" | "delete" | "other"): number {
    const isInside = path.startsWith(this.#top) && (path[this.#top.length] ?? "/") === "/";
    if (!isInside || this.#isStored(this.#top)) return 0;
    if (!this.#children.has(path)) return write === "create" ? errorCode.noAuth : 0;
    if (write === "other") return errorCode.noAuth;
    return write === "create" ? errorCode.nodeExists : errorCode.badArguments;
  }

  /** ZooKeeper's error code for a check of a version, or 0; undefined if the node decides. */
  check(path: string, version: number): number | undefined {
    if (!this.#children.has(path) || this.#isStored(this.#top)) return undefined;
    return version === -1 || version === 0 ? 0 : errorCode.badVersion;
  }

  /** Adds the system nodes to the node's result for a path. */
  addTo<Result extends Partial<IResponse>>(path: string, result: Result): Result {
    if (this.#isOfQuota(path)) {
      const { error } = refusalOf("UNSUPPORTED", "`meridian quota` shows this quota");
      return { ...result, error };
    }
    const names = this.#children.get(path);
    if ((names === undefined && path !== this.#root) || this.#isStored(this.#top)) return result;
    if (names === undefined) return { ...result, ...this.#withTop(result) };
    const { error, exists } = result;
    const isMissing = error ? errorCodeName(error.code) === "NO_NODE" : exists && !exists.stat;
    return isMissing === true ? { ...result, ...resultsOf(names) } : result;
  }

  /** Whether ZooKeeper would describe a quota in this node. Its absence would deny the quota. */
  #isOfQuota(path: string): boolean {
    if (!path.startsWith(this.#top) || this.#isStored(this.#top)) return false;
    const [, limited] = quotaNode.exec(path.slice(this.#top.length)) ?? [];
    return limited !== undefined && this.#hasQuota(limited || "/");
  }

  /** The results for the root, which has one more child than in the tree. */
  #withTop({ node, exists, children, access, count }: Partial<IResponse>): Partial<IResponse> {
    const names = children?.more === false ? [...children.names, topName] : children?.names;
    return {
      node: counted(node),
      exists: counted(exists),
      children: counted(children && { ...children, names: [...new Set(names)] }),
      access: counted(access),
      count: count && { ...count, count: count.count + this.#children.size },
    };
  }
}

/** The result of every kind of read of a system node with the given children. */
function resultsOf(names: readonly string[]): Partial<IResponse> {
  const stat = { numChildren: names.length };
  return {
    error: undefined,
    node: fillResponse({ node: { stat } }).node,
    exists: fillResponse({ exists: { stat } }).exists,
    children: fillResponse({ children: { names, stat } }).children,
    access: fillResponse({ access: { access: readOnly, stat } }).access,
    count: fillResponse({ count: { count: names.length } }).count,
  };
}

function counted<Result extends { readonly stat?: IStat | undefined }>(
  result: Result | undefined,
): Result | undefined {
  if (result?.stat === undefined) return result;
  return { ...result, stat: { ...result.stat, numChildren: result.stat.numChildren + 1 } };
}
