import { type AccessList, isSameAccess, parentOf, type Stat, type Tree } from "@meridian/tree";
import type { Backend, BackendNode, BackendPut, BackendWrite, NativeOwner } from "./backend.ts";
import { openingOf, proxyOf } from "./native-owners.ts";

/** A tree node that a backend should store. */
export interface OwnNode {
  readonly data: Uint8Array;
  readonly stat: Stat;
}

/** The ACL for a node whose backend state is unavailable in the tree. It denies all reads. */
export const sealed: AccessList = [{ permissions: 0, scheme: "world", id: "anyone" }];

/** Number of children that are read at a time. */
const pageMax = 500;

/** A view of the tree as one backend should store it. */
export class OwnNodes {
  readonly backend: Backend;
  readonly #tree: () => Tree;
  readonly #names: { readonly root: string; readonly store: string };

  /** `names` holds the root's name and the identifier of the backend's data. */
  constructor(
    tree: () => Tree,
    backend: Backend,
    names: { readonly root: string; readonly store: string },
  ) {
    this.backend = backend;
    this.#tree = tree;
    this.#names = names;
  }

  get tree(): Tree {
    return this.#tree();
  }

  /** The node at a path, or undefined if the backend should have none. */
  at(path: string): OwnNode | undefined {
    return this.backend.isTree ? this.tree.get(path) : this.tree.values.get(path);
  }

  /** Returns the command that opens the proxy session for an owner in this backend. */
  openingOf(owner: NativeOwner): ReturnType<typeof openingOf> {
    return openingOf(this.#names, owner);
  }

  /**
   * A node's owner: a client of this backend, a session that the leader is responsible for, or
   * none.
   */
  ownerOf(own: OwnNode | undefined): "native" | "meridian" | "none" {
    const session = own?.stat.ephemeralOwner ?? 0;
    if (session === 0) return "none";
    return proxyOf(this.tree.session(session))?.store === this.#names.store ? "native" : "meridian";
  }

  /** Whether a node of the tree belongs to one of the leader's leases in the backend. */
  isLeased(path: string): boolean {
    return this.ownerOf(this.at(path)) === "meridian";
  }

  /** Whether a node has the same owner in the tree as in the backend. */
  hasOwnerOf(own: OwnNode, { owner }: BackendNode): boolean {
    if (typeof owner === "object") return own.stat.ephemeralOwner === this.openingOf(owner).session;
    return this.ownerOf(own) === (owner ?? "none");
  }

  /** Whether a node has the ACL that the backend is known to enforce. */
  hasAccessOf({ path, access, isOpened }: BackendNode): boolean {
    const own = this.tree.accessOf(path);
    // Earlier releases copied no ACLs, and most backends have none.
    if (access === undefined) return isOpened ? own === undefined : !isSameAccess(own, sealed);
    // ZooKeeper masks a password hash as "x".
    const unmasked = access.map((entry, place) => {
      const known = own?.[place];
      const isMasked = entry.id.endsWith(":x") && known?.id.startsWith(entry.id.slice(0, -1));
      return isMasked ? { ...entry, id: known?.id ?? "" } : entry;
    });
    return isSameAccess(own, unmasked);
  }

  /** Whether a node is the same in the tree and in the backend, or is missing from both. */
  isSame(path: string, theirs: BackendNode | undefined): boolean {
    const own = this.at(path);
    if (own === undefined || theirs === undefined) return own === theirs;
    const isAlike = this.hasOwnerOf(own, theirs) && this.hasAccessOf(theirs);
    return isAlike && Buffer.compare(own.data, theirs.data) === 0;
  }

  /** The write that makes the backend match the tree. */
  writeOf(path: string): BackendWrite {
    const own = this.at(path);
    if (own === undefined) return { kind: "delete", path };
    const access = this.tree.accessOf(path);
    return { kind: "put", path, data: own.data, owner: this.#leaseOf(own), access };
  }

  /** Paths of all nodes that a backend should have, parents first. */
  *paths(backend: Backend = this.backend): Generator<string, undefined> {
    const waiting = [backend.top];
    for (let parent = waiting.pop(); parent !== undefined; parent = waiting.pop()) {
      let from = "";
      for (;;) {
        const listed = this.tree.values.list(parent, from, pageMax);
        for (const { name, value, hasChildren } of listed) {
          const path = parent === "/" ? `/${name}` : `${parent}/${name}`;
          if (hasChildren) waiting.push(path);
          if ((value !== undefined || backend.isTree) && backend.holds(path)) yield path;
        }
        const last = listed.at(-1);
        if (last === undefined || listed.length < pageMax) break;
        // Continue with the first name after the last child.
        from = `${last.name}\0`;
      }
    }
    return undefined;
  }

  #leaseOf(own: OwnNode): BackendPut["owner"] {
    const owner = this.ownerOf(own);
    if (owner !== "meridian") return owner;
    return { timeoutMs: this.tree.session(own.stat.ephemeralOwner)?.timeoutMs ?? 0 };
  }
}

/** Returns the number of bytes that a write adds to a transaction. */
export function sizeOf(write: BackendWrite): number {
  return write.path.length + (write.kind === "put" ? write.data.byteLength : 0);
}

/**
 * Returns the reason a value is too large for a backend, phrased to be appended to its path, or
 * undefined if it fits.
 */
export function oversize({ dataBytesMax }: Backend, write: BackendWrite): string | undefined {
  if (write.kind !== "put" || write.data.byteLength <= dataBytesMax) return undefined;
  return `is ${write.data.byteLength} bytes, but the backend accepts at most ${dataBytesMax}`;
}

/**
 * Returns the reason that a backend cannot keep a node of a session with this timeout, phrased to
 * be appended to its path, or undefined if it can. If the region were lost, the backend would give
 * a lock away while its holder still relies on it.
 */
export function outlasted(backend: Backend, timeoutMs: number): string | undefined {
  const leaseMs = backend.leaseMs(timeoutMs);
  if (timeoutMs <= leaseMs) return undefined;
  const asked = Math.ceil(timeoutMs / 1_000);
  const kept = Math.floor(leaseMs / 1_000);
  return (
    `has a session or lease of ${asked} s, but the backend keeps it for only ${kept} s: ` +
    `use at most ${kept} s, or another primary backend`
  );
}

/**
 * Returns the etcd lock queue that a write belongs to, if any. The queue's keys are named after
 * their leases and ordered by create revision, so a transaction may contain only one of them.
 */
export function queueOf({ isTree }: Backend, write: BackendWrite): readonly string[] {
  const isOwned = write.kind === "put" && typeof write.owner === "object";
  return !isTree && isOwned && /\/[\da-f]{1,16}$/.test(write.path)
    ? [`${parentOf(write.path)}/`]
    : [];
}
