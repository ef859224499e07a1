import { defaultConsistency, originsOf, ownerOf } from "@meridian/routing";
import { isKnownAge, MeridianError } from "@meridian/wire";
import { isWithin } from "@meridian/zones";
import { type Position, PositionMap } from "../causality/position.ts";
import { decodeToken } from "../causality/token.ts";
import type { ClientContext } from "../client-context.ts";
import type { Receipt, ServedBy } from "../operations/receipt.ts";
import { type ChildList, type Existence, NodeValue } from "../operations/result.ts";
import type { ChildrenOptions, ReadOptions } from "../options.ts";
import type { CachedSubtree } from "../recipes/subtree/cached-subtree.ts";
import type { CachedNode } from "../recipes/subtree/subtree-table.ts";
import { SettlingWait } from "./settling-wait.ts";

/** Options for a near cache. */
export interface NearCacheOptions {
  /**
   * Maximum staleness of cached reads. Defaults to 5,000. The cache verifies its freshness every 2
   * s, so a smaller value sends many reads to a server.
   */
  readonly maxStalenessMs?: number | undefined;
  /** Maximum number of znodes. A larger subtree fails with TOO_LARGE. Defaults to 100,000. */
  readonly nodesMax?: number | undefined;
  /**
   * Maximum size in bytes, including names and overhead. A larger subtree fails with TOO_LARGE.
   * Defaults to 128 MiB.
   */
  readonly bytesMax?: number | undefined;
  /** Deadline for loading the whole subtree. Defaults to the client's operation deadline. */
  readonly deadlineMs?: number | undefined;
  /** Closes the cache when aborted. */
  readonly signal?: AbortSignal | undefined;
}

const maxStalenessMsDefault = 5_000;
/** How long a computed staleness value is reused. */
const ageMs = 10;

/**
 * A cache of frequently read znodes in this process, kept up to date by a watch. `get` and
 * `children` are synchronous and can serve millions of calls per second. The cache also serves the
 * client's eventual reads below its path.
 *
 * Results are never older than what the client has seen or written, and never exceed the staleness
 * bound. When the cache is too stale, `get` and `children` throw STALE, and the client's reads go
 * to a server.
 */
export class NearCache implements AsyncDisposable {
  readonly path: string;
  readonly #context: ClientContext;
  readonly #subtree: CachedSubtree;
  readonly #maxStalenessMs: number;
  readonly #settling: SettlingWait;
  readonly #servedBy: ServedBy;
  readonly #onClose: (cache: NearCache) => void;
  /** Version of the client's token when the copy was last known to cover that token. */
  #coveredVersion = -1;
  /** Positions that the copy is known to have reached. */
  readonly #reached = new PositionMap();
  /**
   * The copy is at least as fresh as `#asOfMs` on the runtime clock. `#askedAtMs` is when that
   * bound was computed.
   */
  #asOfMs = -Infinity;
  #askedAtMs = -Infinity;
  /** Total time that the machine had been suspended when the staleness was last computed. */
  #suspendedMs = 0;
  /** The cluster that owns the whole subtree, or undefined if there are several. */
  #owner: string | undefined;

  /** Use `Meridian.nearCache` instead of calling this constructor. */
  constructor(
    context: ClientContext,
    subtree: CachedSubtree,
    { maxStalenessMs = maxStalenessMsDefault }: NearCacheOptions,
    onClose: (cache: NearCache) => void,
  ) {
    if (!(maxStalenessMs > 0)) {
      throw new MeridianError("BAD_ARGUMENTS", "maxStalenessMs must be positive");
    }
    this.path = subtree.path;
    this.#context = context;
    this.#subtree = subtree;
    this.#maxStalenessMs = maxStalenessMs;
    this.#servedBy = Object.freeze({ region: context.topology.region, node: "", tier: "cache" });
    this.#settling = new SettlingWait(context, this.path);
    this.#onClose = onClose;
  }

  /** Number of znodes in the cache. */
  get size(): number {
    return this.#subtree.size;
  }

  /** Approximate memory use in bytes. */
  get bytes(): number {
    return this.#subtree.bytes;
  }

  /** Maximum age of the cached data. */
  get stalenessMs(): number {
    return this.#ageMs(this.#context.runtime.nowMs());
  }

  /** Whether the cache is fresh enough to serve reads. */
  get isFresh(): boolean {
    return this.#whyNot(this.#maxStalenessMs) === undefined;
  }

  /**
   * Returns a znode, or undefined if it does not exist. The data is shared between readers and must
   * not be modified.
   * @throws {MeridianError} STALE when the cache is too stale or is behind what the client has
   * seen. After the cache has terminated, throws the error that terminated it.
   */
  get(path: string): NodeValue | undefined {
    const node = this.#nodeAt(path);
    return node === undefined ? undefined : this.#valueOf(node, node.data);
  }

  /**
   * Names of the children in UTF-16 code unit order, or undefined if the znode does not exist.
   * @throws {MeridianError} the same errors as `get`.
   */
  children(path: string): readonly string[] | undefined {
    this.#assertFresh(path);
    return this.#subtree.children(path);
  }

  /** Whether the cache can serve this read now. */
  answers(path: string, options: ReadOptions): boolean {
    if (!isWithin(path, this.path)) return false;
    const { router, consistency: usual } = this.#context;
    const consistency = options.consistency ?? usual ?? defaultConsistency(router.policyOf(path));
    if (consistency !== "eventual" || !this.#subtree.isReady) return false;
    const wanted = options.maxStalenessMs ?? Infinity;
    return this.#whyNot(Math.min(wanted, this.#maxStalenessMs)) === undefined;
  }

  /** Serves `Meridian.get`. Call it only if `answers` returned true. */
  read(path: string): NodeValue {
    const node = this.#subtree.get(path);
    if (node === undefined) throw missing(path);
    return this.#valueOf(node, new Uint8Array(node.data));
  }

  /** Serves `Meridian.exists`. Call it only if `answers` returned true. */
  existence(path: string): Existence {
    const stat = this.#subtree.get(path)?.stat;
    return { exists: stat !== undefined, stat, receipt: this.#receipt(path) };
  }

  /** Serves `Meridian.children`. Call it only if `answers` returned true. */
  childList(path: string, options: ChildrenOptions): ChildList {
    const { withStats = false, withData = false, limit = Infinity, startAfter = "" } = options;
    const parent = this.#subtree.get(path);
    if (parent === undefined) throw missing(path);
    const all = this.#subtree.children(path) ?? [];
    const rest = startAfter === "" ? all : all.filter((name) => name > startAfter);
    const names = rest.slice(0, Math.ceil(limit));
    const below = path === "/" ? "/" : `${path}/`;
    const children = names.map((name) => {
      const node = this.#subtree.get(below + name);
      const data = withData && node !== undefined ? new Uint8Array(node.data) : undefined;
      return { name, stat: withStats || withData ? node?.stat : undefined, data };
    });
    const more = names.length < rest.length;
    return {
      names,
      children,
      stat: parent.stat,
      more,
      isMixed: false,
      receipt: this.#receipt(path),
    };
  }

  /** Closes the cache. Reads go to servers again, and `get` throws. */
  close(): void {
    this.#onClose(this);
    this.#subtree.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  #nodeAt(path: string): CachedNode | undefined {
    this.#assertFresh(path);
    return this.#subtree.get(path);
  }

  #assertFresh(path: string): void {
    if (!isWithin(path, this.path)) {
      throw new MeridianError("BAD_ARGUMENTS", `${path} is not below ${this.path}`);
    }
    const why = this.#whyNot(this.#maxStalenessMs);
    if (why === undefined) return;
    // If the subtree is closed or too large, this call throws the more specific error.
    this.#subtree.get(this.path);
    throw new MeridianError("STALE", `the cache of ${this.path} ${why}`);
  }

  /** Why the cache cannot serve reads, or undefined if it can. */
  #whyNot(maxStalenessMs: number): string | undefined {
    const unsettled = this.#settling.whyNot();
    if (unsettled !== undefined) return unsettled;
    const staleMs = this.#ageMs(this.#context.runtime.nowMs());
    if (!(staleMs <= maxStalenessMs))
      return isKnownAge(staleMs) ? `may be ${Math.ceil(staleMs)} ms old` : "is of unknown age";
    if (this.#context.token.version === this.#coveredVersion) return undefined;
    return this.#coversToken() ? undefined : "is older than data that the client has already seen";
  }

  #ageMs(nowMs: number): number {
    const totalMs = this.#context.suspensions.totalMs(nowMs);
    if (nowMs - this.#askedAtMs >= ageMs || totalMs !== this.#suspendedMs) {
      this.#askedAtMs = nowMs;
      this.#suspendedMs = totalMs;
      this.#asOfMs = nowMs - this.#subtree.stalenessMs;
      const { zones } = this.#context.topology.directory;
      this.#owner = zones.hasZonesBelow(this.path) ? undefined : this.#ownerOf(this.path);
    }
    return nowMs - this.#asOfMs;
  }

  /** Whether the copy has caught up with everything that the client has seen. */
  #coversToken(): boolean {
    const { token } = this.#context;
    this.#reached.addAll(decodeToken(this.#subtree.token));
    // Read the version after the flush above, which may advance the token.
    const { version } = token;
    const isCovered = token.missing(this.#origins(), this.#reached).length === 0;
    if (isCovered) this.#coveredVersion = version;
    return isCovered;
  }

  /** The clusters whose histories determine the data below the path. */
  #origins(): readonly string[] {
    const { router, topology, token } = this.#context;
    const { directory } = topology;
    if (directory.zones.hasZonesBelow(this.path)) return token.list().map(({ cluster }) => cluster);
    return originsOf(router.policyOf(this.path), directory);
  }

  #valueOf(node: CachedNode, data: Uint8Array): NodeValue {
    return new NodeValue(node.path, data, node.stat, this.#receipt(node.path));
  }

  #receipt(path: string): Receipt {
    const staleMs = this.#ageMs(this.#context.runtime.nowMs());
    return {
      consistency: "eventual",
      servedBy: this.#servedBy,
      position: this.#positionOf(path),
      stalenessMs: Math.ceil(staleMs),
      provisional: false,
    };
  }

  #positionOf(path: string): Position {
    const cluster = this.#owner ?? this.#ownerOf(path);
    return this.#reached.get(cluster) ?? { cluster, incarnation: 0, index: 0 };
  }

  #ownerOf(path: string): string {
    const { router, topology } = this.#context;
    return ownerOf(router.policyOf(path), topology.directory);
  }
}

function missing(path: string): MeridianError {
  return new MeridianError("NO_NODE", `${path} does not exist`);
}
