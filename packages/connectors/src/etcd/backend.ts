import {
  type Backend,
  type BackendChange,
  type BackendConnection,
  type BackendListener,
  type BackendNode,
  type BackendNote,
  type BackendTransaction,
  type BackendWrite,
  type Committed,
  RefusedNodesError,
  type StoredNote,
} from "@meridian/backends";
import {
  bigintOf,
  bitsOf,
  type Compare,
  type KeyValue,
  numberOf,
  type RequestOperation,
  type WatchEvent,
} from "@meridian/doors/etcd-protocol";

import { type BackendOptions, leaseMsFor, mapSome } from "../backend-options.ts";
import { decodeNote, encodeNote, naming, superseded } from "../note.ts";
import { ServerChoice } from "../source-place.ts";
import { EtcdConnection } from "./connection.ts";
import { EtcdHistory, type Written } from "./history.ts";
import { EtcdKeys, type EtcdRange } from "./keys.ts";
import { EtcdLeases } from "./leases.ts";
import { CompactedError, EtcdWatch } from "./watch.ts";

/** etcd allows 128 operations per transaction by default, one of which writes the note. */
const nodesMax = 120;
/** etcd limits requests to 1.5 MiB by default. */
const bytesMax = 1 << 20;
/** Approximate size of a revision of a key in etcd's file, without its key and value. */
const revisionBytes = 100;
const range_end = Buffer.alloc(0);

/** Enum values of the result of etcd's `Compare`. */
const equal = 0;
const less = 2;
/** Enum values of the target of etcd's `Compare`. */
const createRevision = 1;
const modRevision = 2;
const leaseId = 4;

/** Uses an etcd cluster as a region's backend. Keys map to paths as at a door with this `root`. */
export function etcdBackend({ name, root, part, servers, place }: BackendOptions): Backend {
  const choice = new ServerChoice();
  const keys = new EtcdKeys(root, part);
  const { top, notePlace } = keys;
  return {
    name,
    root,
    top,
    notePlace,
    servers,
    nodesMax,
    bytesMax,
    dataBytesMax: bytesMax,
    isTree: false,
    holds: (path) => keys.at(path) !== undefined,
    leaseMs: leaseMsFor,
    async connect(listener) {
      const connection = await choice.connect(await place(), (server) => {
        return EtcdConnection.open(server, keys.range.key);
      });
      return new EtcdLink(connection, keys, listener);
    },
  };
}

/** The last delivered state of a key. */
interface KnownKey {
  readonly revision: number;
  readonly created: number;
  readonly lease: bigint;
}

const missing: KnownKey = { revision: 0, created: 0, lease: 0n };

class EtcdLink implements BackendConnection {
  position = 0;
  readonly #connection: EtcdConnection;
  readonly #keys: EtcdKeys;
  readonly #leases: EtcdLeases;
  readonly #listener: BackendListener;
  readonly #known = new Map<string, KnownKey>();
  readonly #history = new EtcdHistory();
  #watch: EtcdWatch | undefined;
  #noteRevision = 0;
  /** Revision of the claim, or 0 before it. */
  #claimedAt = 0;

  constructor(connection: EtcdConnection, keys: EtcdKeys, listener: BackendListener) {
    this.#connection = connection;
    this.#keys = keys;
    this.#leases = new EtcdLeases(connection, keys.note);
    this.#listener = listener;
  }

  get size(): number {
    return this.#known.size;
  }

  hasAuthentication(): Promise<boolean> {
    return this.#connection.hasAuthentication();
  }

  async readNote(): Promise<StoredNote | undefined> {
    const { note, notePlace } = this.#keys;
    const { found } = await this.#connection.get(note).catch(naming(notePlace));
    this.#noteRevision = numberOf(found?.mod_revision);
    const read = found && decodeNote(found.value, notePlace);
    const { history = this.#history.written } = (read ?? {}) as { readonly history?: Written };
    this.#history.written = history;
    return read && { note: read, revision: this.#noteRevision };
  }

  async claim(note: BackendNote): Promise<number> {
    await this.#transact([], [], note).catch(naming(this.#keys.notePlace));
    return (this.#claimedAt = this.#noteRevision);
  }

  /**
   * Each page has a watch of its own. That bounds the memory, and a release whose progress
   * responses overtake events cannot cut the history short.
   */
  async replay(after: number): Promise<readonly BackendChange[] | undefined> {
    this.#leases.isPresent = false;
    const quiet = { onChanged: () => undefined, onLost: () => undefined };
    const watch = new EtcdWatch(this.#connection, this.#watched, after, quiet);
    try {
      await watch.reach(this.#claimedAt, "note or events");
      return await this.#changesOf(watch.take(this.#claimedAt));
    } catch (error) {
      if (error instanceof CompactedError) return undefined;
      throw error;
    } finally {
      watch.close();
    }
  }

  async *readAll(): AsyncGenerator<readonly BackendNode[], undefined> {
    const { range } = this.#keys;
    this.#watch?.close();
    this.#known.clear();
    this.#leases.isPresent = true;
    // The history ends at the claim, and the watch goes on from there.
    const at = this.position > this.#claimedAt ? 0 : this.#claimedAt;
    for await (const { kvs, revision } of this.#connection.pages(range, at)) {
      this.position = revision;
      yield await this.#nodesOf(kvs);
    }
    // The auth token may have expired in the meantime. A read refreshes it.
    await this.#connection.get(range.key);
    this.#watch = new EtcdWatch(this.#connection, this.#watched, this.position, this.#listener);
    return undefined;
  }

  take(): Promise<readonly BackendChange[]> {
    return this.#changesUpTo(this.#watch?.seen ?? 0);
  }

  async sync(note?: BackendNote): Promise<readonly BackendChange[]> {
    const { revision } = await this.#connection.get(this.#keys.range.key);
    if (note !== undefined && (this.#watch?.seen ?? 0) < revision) {
      return (await this.commit({ writes: [] }, note))?.before ?? [];
    }
    await this.#watch?.reach(revision);
    return await this.take();
  }

  async commit(transaction: BackendTransaction, note: BackendNote): Promise<Committed | undefined> {
    const writes = transaction.writes.filter((write) => {
      return write.kind !== "put" || write.owner !== "native" || this.#known.has(write.path);
    });
    const leases = await mapSome(writes, (write) => this.#leaseOf(write), 1);
    const operations = writes.map((write, place) => this.#operationOf(write, leases[place] ?? 0n));
    const conditions = this.#conditionsOf({ ...transaction, writes });
    const isDone = await this.#transact(conditions, operations, note).catch(
      async (error: Error) => {
        if (!error.message.includes("lease not found")) throw refusalOf(error, writes);
        await this.#leases.renew();
        return false;
      },
    );
    if (!isDone) return undefined;
    const revision = this.#noteRevision;
    await this.#watch?.reach(revision, "note");
    const before = await this.#changesUpTo(revision - 1);
    for (const [place, { kind, path }] of writes.entries()) {
      const created = this.#known.get(path)?.created ?? revision;
      if (kind === "delete") this.#known.delete(path);
      else this.#known.set(path, { revision, created, lease: leases[place] ?? 0n });
    }
    this.position = revision;
    return { revision, before };
  }

  async renew(): Promise<void> {
    await this.#connection.get(this.#keys.range.key);
    await this.#leases.renew();
  }

  async compact(index: number): Promise<string | undefined> {
    const revision = this.#history.due(index);
    return revision === 0 ? undefined : await this.#connection.compact(revision);
  }

  close(): void {
    this.#watch?.close();
    this.#connection[Symbol.dispose]();
  }

  get #watched(): readonly EtcdRange[] {
    const { range, note } = this.#keys;
    return this.#claimedAt > 0 ? [range, { key: note, range_end }] : [range];
  }

  /** Writes the note together with other operations. Returns false if one of `conditions` fails. */
  async #transact(
    conditions: readonly Compare[],
    operations: readonly RequestOperation[],
    note: BackendNote,
  ): Promise<boolean> {
    const { note: key } = this.#keys;
    const mod_revision = this.#noteRevision;
    const value = encodeNote({ ...note, history: this.#history.written });
    const success = [...operations, { request_put: { key, value } }];
    const { succeeded, header, responses } = await this.#connection.txn({
      compare: [
        { key, range_end, target: modRevision, result: equal, mod_revision },
        ...conditions,
      ],
      success,
      failure: [{ request_range: { key, range_end, keys_only: true } }],
    });
    if (succeeded) {
      this.#noteRevision = numberOf(header.revision);
      this.#history.add(note, sizeOf(success));
    } else if (numberOf(responses[0]?.response_range?.kvs[0]?.mod_revision) !== mod_revision) {
      throw superseded();
    }
    return succeeded;
  }

  #conditionsOf(transaction: BackendTransaction): readonly Compare[] {
    const { writes, unchanged = [], existing = [], below = [] } = transaction;
    const about = (path: string) => {
      const { revision, created, lease } = this.#known.get(path) ?? missing;
      const compared = { key: this.#keyOf(path), range_end, result: equal };
      return {
        written: { ...compared, target: modRevision, mod_revision: revision },
        created: { ...compared, target: createRevision, create_revision: created },
        owned: { ...compared, target: leaseId, lease: bitsOf(lease) },
      };
    };
    const hasRoom =
      2 * writes.length + unchanged.length + existing.length + below.length <= nodesMax;
    const mod_revision = this.position + 1;
    return [
      ...writes.flatMap((write): Compare[] => {
        const { written, created, owned } = about(write.path);
        return hasRoom && write.kind === "put" && write.isBlind ? [created, owned] : [written];
      }),
      ...unchanged.map((path) => about(path).written),
      ...existing.filter((path) => this.#known.has(path)).map((path) => about(path).created),
      ...below.map((path) => {
        return { ...this.#keys.below(path), target: modRevision, result: less, mod_revision };
      }),
    ];
  }

  async #leaseOf(write: BackendWrite): Promise<bigint> {
    if (write.kind !== "put" || write.owner === "none") return 0n;
    if (write.owner === "native") return this.#known.get(write.path)?.lease ?? 0n;
    return await this.#leases.leaseFor(write.owner.timeoutMs);
  }

  #operationOf(write: BackendWrite, lease: bigint): RequestOperation {
    const key = this.#keyOf(write.path);
    if (write.kind !== "put") return { request_delete_range: { key, range_end } };
    return { request_put: { key, value: write.data, lease: bitsOf(lease) } };
  }

  /** Delivers the events up to a revision, as one change per revision. */
  async #changesUpTo(last: number): Promise<readonly BackendChange[]> {
    // The events for the leader's own transaction may arrive after the transaction has returned.
    const isNew = ({ kv }: WatchEvent): boolean => numberOf(kv.mod_revision) > this.position;
    const changes = await this.#changesOf(this.#watch?.take(last).filter(isNew) ?? []);
    this.position = Math.max(this.position, last);
    return changes.filter(({ gone, nodes }) => gone.length + nodes.length > 0);
  }

  async #changesOf(all: readonly WatchEvent[]): Promise<readonly BackendChange[]> {
    const byRevision = new Map<number, WatchEvent[]>();
    for (const event of all) {
      const revision = numberOf(event.kv.mod_revision);
      if (!byRevision.has(revision)) byRevision.set(revision, []);
      byRevision.get(revision)?.push(event);
    }
    const changes: BackendChange[] = [];
    for (const [revision, events] of byRevision) {
      const deleted = events.filter(({ type }) => type !== 0);
      const gone = deleted.flatMap(({ kv }) => this.#keys.pathOf(kv.key) ?? []);
      const put = events.filter(({ type }) => type === 0).map(({ kv }) => kv as KeyValue);
      for (const path of gone) this.#known.delete(path);
      changes.push({ revision, gone, nodes: await this.#nodesOf(put) });
    }
    return changes;
  }

  async #nodesOf(kvs: readonly KeyValue[]): Promise<readonly BackendNode[]> {
    const nodes = await mapSome(kvs, async (kv): Promise<BackendNode | undefined> => {
      const path = this.#keys.pathOf(kv.key);
      if (path === undefined) return undefined;
      const revision = numberOf(kv.mod_revision);
      const created = numberOf(kv.create_revision);
      const lease = bigintOf(kv.lease);
      this.#known.set(path, { revision, created, lease });
      const owner = await this.#leases.ownerOf(lease, this.#claimedAt > 0);
      return { path, data: kv.value, revision, created, version: numberOf(kv.version) - 1, owner };
    });
    return nodes.filter((node) => node !== undefined);
  }

  #keyOf(path: string): Uint8Array {
    const key = this.#keys.at(path);
    if (key === undefined) throw new Error(`${path} is not a key of the backend`);
    return key;
  }
}

function sizeOf(operations: readonly RequestOperation[]): number {
  return operations.reduce((sum, { request_put: put, request_delete_range: deletion }) => {
    const key = (put ?? deletion)?.key;
    return sum + revisionBytes + (key?.byteLength ?? 0) + (put?.value?.byteLength ?? 0);
  }, 0);
}

/** Builds the error for a transaction that etcd rejects as a whole, and that a retry cannot fix. */
function refusalOf(error: Error, writes: readonly BackendWrite[]): Error {
  const paths = writes.map(({ path }) => path);
  if (/too many operations|too large|larger than max/.test(error.message)) {
    const reason = `is part of a transaction that is too large for etcd: ${error.message}`;
    return new RefusedNodesError(paths, reason, "TOO_LARGE");
  }
  if (paths.length === 0 || !error.message.includes("permission denied")) return error;
  const reason =
    "is not writable in etcd: set the backend's `auth` to a user with write permission";
  return new RefusedNodesError(paths, reason, "PERMISSION_DENIED");
}
