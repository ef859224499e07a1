import {
  type Backend,
  type BackendConnection,
  type BackendListener,
  type BackendNode,
  type BackendNote,
  type BackendWrite,
  RefusedNodesError,
  SupersededError,
} from "@meridian/region";

interface Time {
  after(delayMs: number, callback: () => void): () => void;
}

const text = (data: Uint8Array): string => Buffer.from(data).toString();

/** Another system on virtual time, which programs also write to directly. */
export class MemoryBackend {
  readonly nodes: Map<string, BackendNode> = new Map();
  readonly #time: Time;
  readonly #hasFolders: boolean;
  readonly #links = new Set<Link>();
  note: { readonly note: BackendNote; readonly revision: number } | undefined;
  revision = 0;
  isAway = false;
  /** Paths that may not be written. */
  readonly readOnly: Set<string> = new Set();
  /** Paths that may not be read, nor listed. */
  readonly unreadable: Set<string> = new Set();
  /** How long each call takes. */
  delayMs = 2;

  constructor(time: Time, hasFolders: boolean) {
    this.#time = time;
    this.#hasFolders = hasFolders;
  }

  /** The backend as a member of a region sees it. */
  at(root: string): Backend {
    return {
      name: "memory",
      root,
      notePlace: "the note",
      nodesMax: 5,
      bytesMax: 1_000,
      dataBytesMax: 500,
      hasFolders: this.#hasFolders,
      holds: (path) => path.startsWith(`${root}/`),
      connect: async (listener) => {
        await this.wait();
        return new Link(this, listener, this.#links);
      },
    };
  }

  /** The values by path. */
  get values(): Record<string, string> {
    const sorted = [...this.nodes].sort(([a], [b]) => (a < b ? -1 : 1));
    return Object.fromEntries(sorted.map(([path, { data }]) => [path, text(data)]));
  }

  /** A program writes there by itself. */
  put(path: string, data: string): void {
    this.revision += 1;
    this.change({ kind: "put", path, data: Buffer.from(data) });
  }

  delete(path: string): void {
    this.revision += 1;
    this.change({ kind: "delete", path });
  }

  /** Nothing reaches it any more, or everything does again. */
  setAway(isAway: boolean): void {
    this.isAway = isAway;
    if (isAway) for (const link of this.#links) link.lose();
  }

  change(write: BackendWrite): void {
    const { path } = write;
    const old = this.nodes.get(path);
    if (write.kind === "delete") this.nodes.delete(path);
    else if (write.kind === "put" || old === undefined) {
      const data = write.kind === "put" ? write.data : new Uint8Array(0);
      this.nodes.set(path, { path, data, revision: this.revision });
    }
    for (const link of this.#links) this.#time.after(this.delayMs, () => link.tell(path));
  }

  async wait(): Promise<void> {
    await new Promise<void>((resolve) => this.#time.after(this.delayMs, resolve));
    if (this.isAway) throw new Error("no server answers there");
  }
}

class Link implements BackendConnection {
  readonly #system: MemoryBackend;
  readonly #listener: BackendListener;
  readonly #links: Set<Link>;
  #revision = 0;

  constructor(system: MemoryBackend, listener: BackendListener, links: Set<Link>) {
    this.#system = system;
    this.#listener = listener;
    this.#links = links;
    links.add(this);
  }

  tell(path: string): void {
    if (this.#links.has(this)) this.#listener.onChanged(path);
  }

  lose(): void {
    this.close();
    this.#listener.onLost(new Error("the connection is lost"));
  }

  async readNote() {
    await this.#system.wait();
    this.#revision = this.#system.note?.revision ?? 0;
    return this.#system.note;
  }

  async *readAll() {
    const hidden = [...this.#system.unreadable];
    const paths = [...this.#system.nodes.keys()]
      .filter((path) => !hidden.some((top) => path.startsWith(`${top}/`)))
      .sort();
    for (let from = 0; from < paths.length; from += 3) {
      await this.#system.wait();
      yield paths.slice(from, from + 3).flatMap((path) => this.#nodeAt(path) ?? []);
    }
  }

  async read(paths: readonly string[]) {
    await this.#system.wait();
    return paths.map((path) => this.#nodeAt(path));
  }

  #nodeAt(path: string): BackendNode | undefined {
    if (!this.#system.unreadable.has(path)) return this.#system.nodes.get(path);
    return { path, data: new Uint8Array(0), revision: 0, unreadable: "may not be read" };
  }

  async write(writes: readonly BackendWrite[], note: BackendNote) {
    await this.#system.wait();
    if ((this.#system.note?.revision ?? 0) !== this.#revision) throw new SupersededError("fenced");
    const refused = writes.find(({ path }) => this.#system.readOnly.has(path));
    if (refused !== undefined) throw new RefusedNodesError([refused.path], "may not be written");
    this.#system.revision += 1;
    this.#revision = this.#system.revision;
    for (const write of writes) this.#system.change(write);
    this.#system.note = { note, revision: this.#revision };
    // The answer may be lost.
    await this.#system.wait();
    return true;
  }

  close(): void {
    this.#links.delete(this);
  }
}
