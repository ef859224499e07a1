import {
  bytesOf,
  type Compare,
  type Key,
  keyAt,
  keyOf,
  type KeyValue,
  numberOf,
  pathOf,
  type RequestOperation,
  type WatchResponse,
} from "@meridian/doors/etcd-protocol";
import {
  type Backend,
  type BackendConnection,
  type BackendListener,
  type BackendNode,
  type BackendNote,
  type BackendWrite,
  type StoredNote,
  SupersededError,
} from "@meridian/region";

import { EtcdConnection, refusalOf } from "../sources/etcd-connection.ts";
import { rangeOf } from "../sources/etcd-source.ts";
import { type BackendOptions, decodeNote, encodeNote, naming } from "./note.ts";
import { backendOf } from "./opening.ts";

/** etcd allows 128 operations per transaction by default, one of which writes the note. */
const nodesMax = 120;
/** etcd limits requests to 1.5 MiB by default. */
const bytesMax = 1 << 20;
/** Maximum revisions tracked for this link's writes while their watch events are pending. */
const ownMax = 10_000;
/** Maximum attempts at a write whose keys gain or lose leases concurrently. */
const attemptsMax = 5;
const nothing = Buffer.alloc(0);

/** Enum values of etcd's `Compare`: results, then targets. */
const [equal, greater] = [0, 1];
const [modRevision, leaseId] = [2, 4];

/** An etcd cluster as the backend of a region. Its keys get the paths of a door at `root`. */
export function etcdBackend(options: BackendOptions): Backend {
  const keys = new Keys(options.root, options.part);
  const holds = (path: string): boolean => keys.at(path) !== undefined;
  const { notePlace } = keys;
  const traits = {
    nodesMax,
    bytesMax,
    dataBytesMax: bytesMax,
    hasFolders: false,
    holds,
    notePlace,
  };
  return backendOf(options, traits, {
    connect: (place) => EtcdConnection.open(place, rangeOf(keys.part).key),
    begin: (connection, listener) => EtcdLink.open(connection, keys, listener),
  });
}

/** Maps between etcd keys and Meridian paths. */
class Keys {
  readonly part: string;
  /** Key that stores the `BackendNote`. */
  readonly note: Buffer;
  readonly #root: string;
  readonly #inside: string;
  readonly #first: Key;
  readonly #note: Key;

  constructor(root: string, part: string) {
    this.part = part;
    this.note = Buffer.from(`meridian/backend${part.startsWith("/") ? "" : "/"}${part}`);
    this.#root = root;
    this.#inside = root === "/" ? root : `${root}/`;
    this.#first = keyOf(Buffer.from(part));
    this.#note = keyOf(this.note);
  }

  /** The note's place, for messages. */
  get notePlace(): string {
    return `key ${this.note.toString()}`;
  }

  /** The key for a path, or undefined if the path is outside the backend's scope. */
  at(path: string): Key | undefined {
    if (!path.startsWith(this.#inside)) return undefined;
    const key = keyAt(this.#root, path);
    return key?.startsWith(this.#first) === true && key !== this.#note ? key : undefined;
  }

  /** The path for a key, or undefined for the note's key. */
  pathOf(bytes: Uint8Array): string | undefined {
    const key = keyOf(bytes);
    return key === this.#note ? undefined : pathOf(this.#root, key);
  }
}

class EtcdLink implements BackendConnection {
  readonly #connection: EtcdConnection;
  readonly #keys: Keys;
  readonly #listener: BackendListener;
  readonly #stream: ReturnType<EtcdConnection["watches"]>;
  /** Revisions that this link wrote, whose watch events must be ignored. */
  readonly #own = new Set<number>();
  /** Events buffered during a write, until it is known whether the write caused them. */
  #held: WatchResponse[] | undefined;
  #noteRevision = 0;
  #isClosed = false;

  private constructor(connection: EtcdConnection, keys: Keys, listener: BackendListener) {
    this.#connection = connection;
    this.#keys = keys;
    this.#listener = listener;
    this.#stream = connection.watches();
  }

  /** Opens a link, and resolves once its watch is established. */
  static async open(
    connection: EtcdConnection,
    keys: Keys,
    listener: BackendListener,
  ): Promise<EtcdLink> {
    const link = new EtcdLink(connection, keys, listener);
    await new Promise<void>((resolve, reject) => {
      const end = (error: Error): void => {
        reject(error);
        link.#end(error);
      };
      link.#stream.on("error", (error) => end(refusalOf(error)));
      link.#stream.on("end", () => end(new Error("the server ended the watch")));
      link.#stream.on("data", (response: WatchResponse) => {
        if (response.created === true) resolve();
        else if (response.canceled === true) {
          end(new Error(response.cancel_reason || "the server ended the watch"));
        } else link.#onEvents(response);
      });
      link.#stream.write({ create_request: { ...rangeOf(keys.part), fragment: true } });
    });
    return link;
  }

  async readNote(): Promise<StoredNote | undefined> {
    const { note: key, notePlace } = this.#keys;
    const [found] = await this.#connection.get([key]).catch(naming(notePlace));
    this.#noteRevision = numberOf(found?.mod_revision);
    if (found === undefined) return undefined;
    return { note: decodeNote(found.value, notePlace), revision: this.#noteRevision };
  }

  async *readAll(): AsyncGenerator<readonly BackendNode[], undefined> {
    for await (const { kvs } of this.#connection.pages(rangeOf(this.#keys.part))) {
      yield kvs.flatMap((each) => this.#nodeOf(each) ?? []);
    }
    return undefined;
  }

  async read(paths: readonly string[]): Promise<readonly (BackendNode | undefined)[]> {
    const found = await this.#connection.get(paths.map((path) => this.#keyOf(path)));
    return found.map((each) => each && this.#nodeOf(each));
  }

  async write(writes: readonly BackendWrite[], note: BackendNote): Promise<boolean> {
    const { note: key } = this.#keys;
    const noted = { request_put: { key, value: encodeNote(note) } };
    this.#held = [];
    try {
      this.#noteRevision = await this.#transact(writes, noted);
      if (writes.length > 0) this.#own.add(this.#noteRevision);
    } finally {
      const held = this.#held;
      this.#held = undefined;
      for (const response of held) this.#onEvents(response);
    }
    return true;
  }

  /**
   * Writes the nodes and the note, provided that the note is unchanged. A plain put detaches a key
   * from its lease, so the key would outlive its owner. `ignore_lease` prevents that, and is set
   * only for keys that have a lease.
   * @returns the revision of the transaction
   */
  async #transact(writes: readonly BackendWrite[], noted: RequestOperation): Promise<number> {
    const [key, range_end, mod_revision] = [this.#keys.note, nothing, this.#noteRevision];
    const unchanged = { key, range_end, target: modRevision, result: equal, mod_revision };
    const puts = writes.filter(({ kind }) => kind === "put").map(({ path }) => this.#keyOf(path));
    let leased: ReadonlySet<string> = new Set();
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const assumed = puts.map((put): Compare => {
        const result = leased.has(keyOf(put)) ? greater : equal;
        return { key: put, range_end, target: leaseId, result, lease: 0 };
      });
      const changes = writes.map((each) => this.#operationOf(each, leased));
      const { succeeded, header, responses } = await this.#connection.txn({
        compare: [unchanged, ...assumed],
        success: [...changes, noted],
        failure: puts.map((put) => ({ request_range: { key: put, range_end, keys_only: true } })),
      });
      if (succeeded) return numberOf(header.revision);
      const found = responses.flatMap(({ response_range }) => response_range?.kvs ?? []);
      const now = found.filter(({ lease }) => numberOf(lease) !== 0).map((kv) => keyOf(kv.key));
      if (now.length === leased.size && now.every((each) => leased.has(each))) break;
      leased = new Set(now);
    }
    throw new SupersededError("another process writes there for this region");
  }

  close(): void {
    this.#isClosed = true;
    this.#stream.cancel();
    this.#connection[Symbol.dispose]();
  }

  #end(error: Error): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#listener.onLost(error);
  }

  #onEvents(response: WatchResponse): void {
    if (this.#held !== undefined) {
      this.#held.push(response);
      return;
    }
    for (const { kv } of response.events ?? []) {
      const revision = numberOf(kv.mod_revision);
      if (!this.#own.has(revision)) {
        const path = this.#keys.pathOf(kv.key);
        if (path !== undefined) this.#listener.onChanged(path);
      }
      // Events arrive in revision order, so earlier revisions can be forgotten.
      for (const own of this.#own) {
        if (own >= revision && this.#own.size < ownMax) break;
        this.#own.delete(own);
      }
    }
  }

  #nodeOf({ key, value, mod_revision }: KeyValue): BackendNode | undefined {
    const path = this.#keys.pathOf(key);
    return path === undefined ? undefined : { path, data: value, revision: numberOf(mod_revision) };
  }

  #keyOf(path: string): Uint8Array {
    return bytesOf(this.#keys.at(path) ?? "\0");
  }

  #operationOf(write: BackendWrite, leased: ReadonlySet<string>): RequestOperation {
    const key = this.#keyOf(write.path);
    if (write.kind !== "put") return { request_delete_range: { key, range_end: nothing } };
    return { request_put: { key, value: write.data, ignore_lease: leased.has(keyOf(key)) } };
  }
}
