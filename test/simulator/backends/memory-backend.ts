import {
  type Backend,
  type BackendChange,
  type BackendConnection,
  type BackendListener,
  type BackendNode,
  type BackendNote,
  type BackendTransaction,
  type BackendWrite,
  RefusedNodesError,
  type StoredNote,
  SupersededError,
} from "@meridian/backends";
import { isWithin, parentOf } from "@meridian/tree";

interface Time {
  after(delayMs: number, callback: () => void): () => void;
}

export interface Backup {
  readonly nodes: ReadonlyMap<string, BackendNode>;
  readonly note: StoredNote | undefined;
  readonly revision: number;
}

const masked = [{ permissions: 31, scheme: "digest", id: "app:x" }];

export const emptyBackup: Backup = { nodes: new Map(), note: undefined, revision: 0 };

/** A fake external system on virtual time, which other applications also write to directly. */
export class MemoryBackend {
  readonly name: string;
  readonly isTree: boolean;
  nodes: Map<string, BackendNode> = new Map();
  note: StoredNote | undefined;
  revision = 0;
  isAway = false;
  /** While true, calls hang. They resume when the backend is unfrozen. */
  isFrozen = false;
  latencyMs = 2;
  leaseMsMax: number = Infinity;
  /** Number of servers in the system's address. */
  servers = 1;
  /** The changes after revision `compacted`. Only a key-value system serves them. */
  history: BackendChange[] = [];
  compacted = 0;
  /** Paths that may not be written. */
  readonly readOnly: Set<string> = new Set();
  /** Called when a transaction with writes has committed, before its response is sent. */
  onCommitted: () => void = () => {};
  /** Paths whose next write gets an ACL that the system shows only masked. */
  readonly masked: Set<string> = new Set();
  /** Number of times that the lease of Meridian's leaders has ended. */
  leasesLost = 0;
  /** The paths for which the system has no key. */
  readonly outside: Set<string> = new Set();
  readonly links: Set<Link> = new Set();
  readonly #time: Time;

  constructor(time: Time, name: string, isTree: boolean) {
    this.#time = time;
    this.name = name;
    this.isTree = isTree;
  }

  /** Returns the `Backend` interface that a region's member uses to reach this system. */
  at(root: string): Backend {
    const { name, isTree } = this;
    const limits = { nodesMax: 12, bytesMax: 1_000, dataBytesMax: 500 };
    return {
      name,
      root,
      top: root,
      notePlace: "the note",
      isTree,
      servers: this.servers,
      ...limits,
      holds: (path) =>
        path.startsWith(`${root}/`) && !path.includes("/%!") && !this.outside.has(path),
      leaseMs: (timeoutMs) => Math.min(Math.max(40_000, 2 * timeoutMs), this.leaseMsMax),
      connect: async (listener) => {
        await this.wait();
        return new Link(this, listener);
      },
    };
  }

  /** The values by path. */
  get values(): Record<string, string> {
    const sorted = [...this.nodes].sort(([a], [b]) => (a < b ? -1 : 1));
    return Object.fromEntries(sorted.map(([path, { data }]) => [path, textOf(data)]));
  }

  get backup(): Backup {
    return { nodes: new Map(this.nodes), note: this.note, revision: this.revision };
  }

  restore({ nodes, note, revision }: Backup): void {
    for (const link of this.links) link.lose();
    [this.nodes, this.note, this.revision] = [new Map(nodes), note, revision];
    this.compact();
  }

  compact(): void {
    [this.history, this.compacted] = [[], this.revision];
  }

  /** Hangs the servers that have connections. The next connection reaches another server. */
  hangMember(): void {
    for (const link of this.links) link.isHung = true;
  }

  /** Simulates a direct write by another application, optionally with a lease. */
  put(path: string, data: string, lease?: string, keepsNodes = false): void {
    this.revision += 1;
    const owner = lease === undefined ? undefined : { id: lease, timeoutMs: 8_000, keepsNodes };
    this.#tell({ gone: [], nodes: [this.store(path, Buffer.from(data), owner)] });
  }

  /** Like `put`, for several keys in one transaction. Each has the lease with its own path. */
  putLeased(paths: readonly string[], data: string): void {
    this.revision += 1;
    const nodes = paths.map((id) => this.store(id, Buffer.from(data), { id, timeoutMs: 8_000 }));
    this.#tell({ gone: [], nodes });
  }

  delete(...paths: readonly string[]): void {
    const gone = paths.filter((path) => this.nodes.delete(path));
    if (gone.length === 0) return;
    this.revision += 1;
    this.#tell({ gone, nodes: [] });
  }

  /** Ends the lease of Meridian's leaders, as an operator or a stopped agent can. */
  loseLease(): void {
    this.leasesLost += 1;
    const leased = [...this.nodes.values()].filter(({ owner }) => owner === "meridian");
    this.delete(...leased.map(({ path }) => path));
  }

  /** Makes the backend unreachable, or reachable again. */
  setAway(isAway: boolean): void {
    this.isAway = isAway;
    if (isAway) for (const link of this.links) link.lose();
  }

  store(path: string, data: Uint8Array, owner: BackendNode["owner"]): BackendNode {
    const { revision } = this;
    const node = {
      path,
      data,
      revision,
      created: this.nodes.get(path)?.created ?? revision,
      version: (this.nodes.get(path)?.version ?? -1) + 1,
      owner,
      ...(this.masked.has(path) && { access: masked, refusal: "has a masked ACL" }),
    };
    this.nodes.set(path, node);
    return node;
  }

  async wait(): Promise<void> {
    do
      await new Promise<void>((resolve) =>
        this.#time.after(this.isFrozen ? 50 : this.latencyMs, resolve),
      );
    while (this.isFrozen);
    if (this.isAway) throw new Error("no server answers there");
  }

  #tell(change: Omit<BackendChange, "revision">): void {
    this.history.push({ ...change, revision: this.revision });
    for (const link of this.links) {
      link.changes.push({ ...change, revision: this.revision });
      this.#time.after(3, () => link.listener.onChanged());
    }
  }
}

class Link implements BackendConnection {
  position = 0;
  isHung = false;
  changes: BackendChange[] = [];
  readonly listener: BackendListener;
  readonly #system: MemoryBackend;
  #known = new Map<string, BackendNode>();
  #noteRevision = 0;
  /** In a system with history, the state at the claim, until it has been read. */
  #claimed: (Backup & { readonly leasesLost: number }) | undefined;
  /** The system's `leasesLost` when this connection began to rely on the lease. */
  #lease: number | undefined;

  constructor(system: MemoryBackend, listener: BackendListener) {
    this.#system = system;
    this.listener = listener;
    system.links.add(this);
  }

  get size(): number {
    return this.#known.size;
  }

  lose(): void {
    this.close();
    this.listener.onLost(new Error("the connection is lost"));
  }

  async readNote() {
    await this.#answer();
    this.#noteRevision = this.#system.note?.revision ?? 0;
    return this.#system.note;
  }

  async claim(note: BackendNote) {
    await this.#system.wait();
    this.#write(note);
    if (!this.#system.isTree)
      this.#claimed = { ...this.#system.backup, leasesLost: this.#system.leasesLost };
    await this.#answer();
    return this.#noteRevision;
  }

  async replay(after: number) {
    await this.#answer();
    const [{ history, compacted }, claimed] = [this.#system, this.#claimed];
    if (claimed === undefined || after < compacted) return undefined;
    return history.filter(({ revision }) => revision > after && revision < claimed.revision);
  }

  async *readAll() {
    await this.#answer();
    const read = this.#claimed ?? this.#system;
    [this.#known, this.position, this.#claimed] = [new Map(read.nodes), read.revision, undefined];
    this.changes = this.changes.filter(({ revision }) => revision > this.position);
    const isLeased = [...this.#known.values()].some(({ owner }) => owner === "meridian");
    if (isLeased) this.#lease ??= read.leasesLost;
    const nodes = [...this.#known.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
    for (let from = 0; from < nodes.length; from += 30) {
      await this.#answer();
      yield nodes.slice(from, from + 30);
    }
  }

  take() {
    return Promise.resolve(
      this.#system.isFrozen || this.isHung ? [] : this.#handOut(this.#system.revision),
    );
  }

  async sync() {
    await this.#answer();
    return this.#handOut(this.#system.revision);
  }

  /** Commits a transaction. A request in flight still arrives if the connection closes first. */
  async commit(transaction: BackendTransaction, note: BackendNote) {
    const system = this.#system;
    const { writes } = transaction;
    await (this.isHung ? this.#answer() : system.wait());
    const refused = writes.find(({ path }) => system.readOnly.has(path));
    if (refused !== undefined) throw new RefusedNodesError([refused.path], "may not be written");
    if (writes.some((it) => it.kind === "put" && typeof it.owner === "object")) this.#useLease();
    if (!this.#holds(transaction)) return undefined;
    this.#write(note);
    const revision = this.#noteRevision;
    const before = this.#handOut(revision);
    for (const write of writes) this.#apply(write);
    const nodes = writes.flatMap(({ path }) => system.nodes.get(path) ?? []);
    const gone = writes.filter(({ kind }) => kind === "delete").map(({ path }) => path);
    if (writes.length > 0) system.history.push({ revision, gone, nodes });
    if (writes.length > 0) system.onCommitted();
    await this.#answer();
    return { revision, before };
  }

  async renew() {
    await this.#answer();
    if (this.#lease !== undefined) this.#useLease();
  }

  close(): void {
    this.#system.links.delete(this);
  }

  async #answer(): Promise<void> {
    do await this.#system.wait();
    while (this.isHung && this.#system.links.has(this));
    if (!this.#system.links.has(this)) throw new Error("the connection was closed");
  }

  #useLease(): void {
    const { leasesLost } = this.#system;
    if ((this.#lease ??= leasesLost) !== leasesLost) throw new Error("the lease has ended");
  }

  #write(note: BackendNote): void {
    const system = this.#system;
    if ((system.note?.revision ?? 0) !== this.#noteRevision) throw new SupersededError("fenced");
    system.revision += 1;
    this.#noteRevision = system.revision;
    system.note = { note: structuredClone(note), revision: system.revision };
  }

  #holds({ writes, unchanged = [], below = [] }: BackendTransaction): boolean {
    const { nodes, isTree } = this.#system;
    const isKnown = (path: string) => nodes.get(path) === this.#known.get(path);
    const parents = isTree ? writes.map(({ path }) => parentOf(path)) : [];
    const lower = [...nodes.keys()].filter((path) => below.some((top) => isWithin(path, top)));
    return [...writes.map(({ path }) => path), ...unchanged, ...parents, ...lower].every(isKnown);
  }

  #apply(write: BackendWrite): void {
    const { path } = write;
    const present = this.#system.nodes.get(path);
    if (write.kind === "delete") {
      this.#system.nodes.delete(path);
      this.#known.delete(path);
    } else if (write.owner !== "native" || present !== undefined) {
      const kept = write.owner === "native" ? present?.owner : undefined;
      const owner = typeof write.owner === "object" ? "meridian" : kept;
      this.#known.set(path, this.#system.store(path, write.data, owner));
    }
  }

  #handOut(revision: number): readonly BackendChange[] {
    const changes = this.changes.splice(0);
    for (const { gone, nodes } of changes) {
      for (const path of gone) this.#known.delete(path);
      for (const node of nodes) this.#known.set(node.path, node);
    }
    this.position = revision;
    return changes;
  }
}

export function textOf(data: Uint8Array): string {
  return Buffer.from(data).toString();
}
