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
import { type BackendOptions, dependence, mapSome } from "../backend-options.ts";
import { decodeNote, encodeNote, naming, superseded } from "../note.ts";
import { ServerChoice } from "../source-place.ts";
import { ConsulConnection } from "./connection.ts";
import {
  type ConsulPair,
  deniedOf,
  encodeWithFlags,
  indexOf,
  isDenial,
  listKeys,
  operationsMax,
  readKey,
  transact,
  valueOf,
} from "./keys.ts";
import { ConsulPaths } from "./paths.ts";
import { ConsulSessions, sessionMsFor } from "./sessions.ts";

/** Consul allows requests of 512 KiB, with values in base64. */
const requestBytesMax = 512 * 1024;
/** Transaction limits. A write takes up to two operations, so a batch has half as many nodes. */
const nodesMax = 60;
const bytesMax = 300_000;
const dataBytesMax = 380_000;
const pageMax = 500;
/** Errors caused by a failed condition, or by a session that has just ended. */
const conflicts = /is stale|modify index|exists|doesn't exist|already held|invalid session/;
const restored = "the Consul index went backwards, as happens after a restore";
const anonymous = "Consul hides keys from callers without a token: pass one with --auth";

/** Uses Consul's KV store as a region's backend. `app/config` maps to `ROOT/app/config`. */
export function consulBackend({ name, root, part, servers, place }: BackendOptions): Backend {
  const choice = new ServerChoice();
  const paths = new ConsulPaths(root, part);
  const { top, notePlace } = paths;
  return {
    name,
    root,
    top,
    notePlace,
    servers,
    nodesMax,
    bytesMax,
    dataBytesMax,
    isTree: false,
    holds: (path) => paths.holds(path),
    leaseMs: sessionMsFor,
    async connect(listener) {
      const agents = await place();
      const connection = await choice.connect(agents, (server) => ConsulConnection.open(server));
      return new ConsulLink(connection, paths, listener, agents.auth === undefined);
    },
  };
}

type KnownKey = Pick<ConsulPair, "ModifyIndex" | "CreateIndex" | "Flags" | "Session">;

interface Operation {
  readonly Verb: string;
  readonly Key: string;
  readonly Value?: string;
  readonly Flags?: string;
  readonly Index?: number;
  readonly Session?: string;
}

/**
 * A connection to Consul. Consul has no change stream, so changes are found by comparing listings.
 */
class ConsulLink implements BackendConnection {
  position = 0;
  changedAt = 0;
  incomplete: string | undefined;
  readonly #connection: ConsulConnection;
  readonly #paths: ConsulPaths;
  readonly #sessions: ConsulSessions;
  readonly #listener: BackendListener;
  readonly #isAnonymous: boolean;
  /** The last delivered state of each key, by path. */
  readonly #known = new Map<string, KnownKey>();
  /** The prefix's index as Consul last reported it, or undefined before the first listing. */
  #latest: number | undefined;
  /** Whether there may be undelivered changes that the index does not show. */
  #hasRest = false;
  #noteIndex = 0;
  /** Counter that makes each note unique, because Consul ignores a write that changes nothing. */
  #notes = 0;
  #isClaimed = false;
  #hasAcls: boolean | undefined;
  #failure: Error | undefined;

  constructor(
    connection: ConsulConnection,
    paths: ConsulPaths,
    listener: BackendListener,
    isAnonymous: boolean,
  ) {
    this.#connection = connection;
    this.#paths = paths;
    this.#sessions = new ConsulSessions(connection, paths.note);
    this.#listener = listener;
    this.#isAnonymous = isAnonymous;
  }

  get size(): number {
    return this.#known.size;
  }

  get flagged(): readonly string[] {
    return [...this.#known].flatMap(([path, key]) =>
      key.Flags === "0" || key.Session ? [] : path,
    );
  }

  async readNote(): Promise<StoredNote | undefined> {
    const { note, notePlace } = this.#paths;
    const found = await readKey(this.#connection, note).catch(naming(notePlace));
    this.#noteIndex = found?.ModifyIndex ?? 0;
    this.#notes = Number(found?.Flags ?? 0);
    return found && { note: decodeNote(valueOf(found), notePlace), revision: found.ModifyIndex };
  }

  async hasAuthentication(): Promise<boolean> {
    return (this.#hasAcls ??= await this.#connection.hasAcls());
  }

  async claim(note: BackendNote): Promise<number> {
    await this.#transact([], note).catch(naming(this.#paths.notePlace));
    this.#isClaimed = true;
    return this.#noteIndex;
  }

  async *readAll(): AsyncGenerator<readonly BackendNode[], undefined> {
    if (this.#isAnonymous && (await this.#connection.hasAcls())) this.incomplete = anonymous;
    const { pairs, index } = await listKeys(this.#connection, this.#paths.prefix);
    this.#known.clear();
    // The index of an empty prefix proves nothing; see `#look`.
    this.changedAt = pairs.length === 0 ? Infinity : index;
    this.position = Math.max(index, this.#isClaimed ? this.#noteIndex : 0);
    if (this.#latest === undefined) void this.#follow(index);
    for (let from = 0; from === 0 || from < pairs.length; from += pageMax) {
      yield await this.#nodesOf(pairs.slice(from, from + pageMax));
    }
    return undefined;
  }

  async take(): Promise<readonly BackendChange[]> {
    if (this.#failure !== undefined) throw this.#failure;
    return this.#hasRest || (this.#latest ?? 0) > this.position ? await this.#list() : [];
  }

  async sync(): Promise<readonly BackendChange[]> {
    const index = await this.#look();
    return index > this.position ? await this.#list() : await this.take();
  }

  async commit(transaction: BackendTransaction, note: BackendNote): Promise<Committed | undefined> {
    const { writes, unchanged } = this.#named(transaction);
    const hasRoom = 3 * writes.length + unchanged.length < operationsMax;
    const operations = [
      ...unchanged.map((path) => this.#checkOf(path)),
      ...(await mapSome(writes, (write) => this.#operationsOf(write, hasRoom), 1)).flat(),
    ];
    const results = await this.#transact(operations, note);
    if (results === undefined) return undefined;
    const revision = this.#noteIndex;
    for (const { Verb, Key, Flags = "0", Session } of operations) {
      const path = this.#paths.pathOf(Key) ?? "";
      const result = results.findLast((pair) => pair.Key === Key);
      if (Verb.startsWith("delete")) this.#known.delete(path);
      else if (result !== undefined && !/^(?:check|get)/.test(Verb)) {
        const { ModifyIndex, CreateIndex } = result;
        const held = Session ?? this.#known.get(path)?.Session ?? "";
        this.#known.set(path, { ModifyIndex, CreateIndex, Flags, Session: held });
      }
    }
    // Every Consul write takes the next index, so consecutive indexes rule out another write.
    const isAlone = revision === this.position + 1 && !this.#hasRest;
    const written = writes.map(({ path }) => path);
    const before = isAlone ? [] : await this.#list(dependence(transaction, written));
    this.position = revision;
    return { revision, before: before.map((change) => ({ ...change, revision: revision - 1 })) };
  }

  /**
   * Verifies that keys were deleted rather than hidden. Before Consul 1.11, a listing silently
   * omits keys that the token may not read, whereas reading such a key fails.
   */
  async confirmGone(paths: readonly string[]): Promise<void> {
    if (paths.length === 0 || !(await this.hasAuthentication())) return;
    const keys = paths.flatMap((path) => this.#paths.at(path) ?? []);
    const key = await deniedOf(this.#connection, keys);
    if (key === undefined) return;
    const remedy = `allow it to read all of "${this.#paths.prefix}"`;
    throw new Error(`Consul hides keys from this token, such as "${key}": ${remedy}`);
  }

  async renew(): Promise<void> {
    const written = this.#noteIndex;
    const noted = await readKey(this.#connection, this.#paths.note);
    // Restoring a snapshot does not wake the blocking query.
    if ((noted?.ModifyIndex ?? 0) < written) throw new Error(restored);
    await this.#sessions.renew();
  }

  close(): void {
    this.#failure ??= new Error("the connection was closed");
    this.#connection[Symbol.dispose]();
  }

  /** Drops the keys that are not valid in Consul. They cannot exist, and putting one is refused. */
  #named({
    writes,
    unchanged = [],
  }: BackendTransaction): Required<Pick<BackendTransaction, "writes" | "unchanged">> {
    const isText = (path: string): boolean => this.#paths.at(path) !== undefined;
    const binary = writes.filter(({ kind, path }) => kind === "put" && !isText(path));
    if (binary.length > 0) {
      const paths = binary.map(({ path }) => path);
      throw new RefusedNodesError(
        paths,
        "has a key that is not valid UTF-8, which Consul requires",
      );
    }
    return {
      writes: writes.filter(({ path }) => isText(path)),
      unchanged: unchanged.filter(isText),
    };
  }

  /** Writes the note together with other operations. Returns undefined if a condition fails. */
  async #transact(
    operations: readonly Operation[],
    note: BackendNote,
  ): Promise<readonly ConsulPair[] | undefined> {
    const Key = this.#paths.note;
    const Index = this.#noteIndex;
    const Flags = `${this.#notes + 1}`;
    const noted = { Verb: "cas", Key, Value: encodeNote(note).toString("base64"), Index, Flags };
    const body = encodeWithFlags([noted, ...operations].map((KV) => ({ KV })));
    const pathsOf = (some: readonly Operation[]): readonly string[] => {
      return some.flatMap((operation) => this.#paths.pathOf(operation.Key) ?? []);
    };
    if (operations.length >= operationsMax || Buffer.byteLength(body) > requestBytesMax) {
      const most = `${operationsMax} operations and ${requestBytesMax} bytes`;
      const reason = `is part of a transaction that exceeds Consul's limit of ${most}`;
      throw new RefusedNodesError(pathsOf(operations), reason, "TOO_LARGE");
    }
    const { Results, Errors } = await transact(this.#connection, body);
    const [fault] = Errors ?? [];
    if (fault === undefined) {
      this.#noteIndex = Results?.[0]?.KV.ModifyIndex ?? 0;
      this.#notes += 1;
      return Results?.map(({ KV }) => KV) ?? [];
    }
    const { OpIndex, What } = fault;
    if (OpIndex === 0) throw conflicts.test(What) ? superseded() : new Error(What);
    if (What.includes("invalid session")) await this.#sessions.renew();
    if (conflicts.test(What)) return undefined;
    const refused = pathsOf(operations.slice(OpIndex - 1, OpIndex));
    throw new RefusedNodesError(refused, `was rejected by Consul: ${What}`);
  }

  #checkOf(path: string): Operation {
    const Key = this.#paths.at(path) ?? "";
    const known = this.#known.get(path);
    if (known === undefined) return { Verb: "check-not-exists", Key };
    return { Verb: "check-index", Key, Index: known.ModifyIndex };
  }

  async #operationsOf(write: BackendWrite, hasRoom: boolean): Promise<readonly Operation[]> {
    const { path } = write;
    const known = this.#known.get(path);
    // A write without flags would clear the flags that Consul's own clients have set.
    const { ModifyIndex: Index = 0, Flags = "0", Session: held = "" } = known ?? {};
    const Key = this.#paths.at(path) ?? "";
    const clear = known === undefined ? this.#checkOf(path) : { Verb: "delete-cas", Key, Index };
    if (write.kind === "delete") return [clear];
    if (write.owner === "native" && known === undefined) return [];
    const put = { Key, Value: Buffer.from(write.data).toString("base64"), Flags };
    const Session = await this.#sessionOf(write.owner, path, held);
    if (Session !== held) {
      return [clear, Session === "" ? { Verb: "set", ...put } : { Verb: "lock", ...put, Session }];
    }
    if (known === undefined) return [{ Verb: "cas", ...put, Index }];
    // Consul skips a write that changes nothing, but may report a new index, so read it back.
    const get = { Verb: "get", Key };
    if (write.isBlind === true && hasRoom) return [get, { Verb: "set", ...put }, get];
    return [{ Verb: "cas", ...put, Index }, get];
  }

  async #sessionOf(
    owner: Extract<BackendWrite, { kind: "put" }>["owner"],
    path: string,
    held: string,
  ): Promise<string> {
    if (typeof owner === "string") return owner === "native" ? held : "";
    return await this.#sessions.sessionFor(owner.timeoutMs, held).catch((error: unknown) => {
      if (!isDenial((error as Error).message)) throw error;
      const reason =
        "requires a Consul session: give the backend a token with write permission for sessions";
      throw new RefusedNodesError([path], reason, "PERMISSION_DENIED");
    });
  }

  /** Delivers the differences from the known state, except for paths that match `isLater`. */
  async #list(isLater?: (path: string) => boolean): Promise<readonly BackendChange[]> {
    const { prefix, note } = this.#paths;
    this.#hasRest = false;
    const { pairs, index } = await listKeys(this.#connection, prefix);
    // Restoring a snapshot into a running Consul must not be mistaken for client changes.
    const noted = this.#isClaimed ? await readKey(this.#connection, note) : undefined;
    if (this.#isClaimed && noted?.ModifyIndex !== this.#noteIndex) throw superseded();
    if (this.#failure !== undefined) throw this.#failure;
    const now = new Map(pairs.map((pair) => [this.#paths.pathOf(pair.Key) ?? "", pair]));
    const differing = [...new Set([...this.#known.keys(), ...now.keys()])].filter((path) => {
      const known = this.#known.get(path);
      const pair = now.get(path);
      const isHeldAlike = (known?.Session ?? "") === (pair?.Session ?? "");
      return path !== "" && (known?.ModifyIndex !== pair?.ModifyIndex || !isHeldAlike);
    });
    const due = differing.filter((path) => isLater?.(path) !== true);
    this.#hasRest ||= due.length < differing.length;
    if (this.#hasRest) this.#listener.onChanged();
    const gone = due.filter((path) => {
      const known = this.#known.get(path);
      return known !== undefined && known.CreateIndex !== now.get(path)?.CreateIndex;
    });
    await this.confirmGone(gone);
    for (const path of gone) this.#known.delete(path);
    const nodes = await this.#nodesOf(due.flatMap((path) => now.get(path) ?? []));
    // A connection that has claimed the backend detects a restore by the note.
    this.position = Math.max(this.#isClaimed ? this.position : 0, index);
    return due.length === 0 ? [] : [{ revision: this.position, gone, nodes }];
  }

  async #nodesOf(pairs: readonly ConsulPair[]): Promise<readonly BackendNode[]> {
    const nodeOf = async (pair: ConsulPair): Promise<BackendNode | undefined> => {
      const { Key, ModifyIndex, CreateIndex, Flags, Session = "" } = pair;
      const path = this.#paths.pathOf(Key);
      if (path === undefined) return undefined;
      this.#known.set(path, { ModifyIndex, CreateIndex, Flags, Session });
      const owner = await this.#sessions.ownerOf(Session, this.#isClaimed);
      return { path, data: valueOf(pair), revision: ModifyIndex, created: CreateIndex, owner };
    };
    return (await mapSome(pairs, nodeOf, 16)).filter((node) => node !== undefined);
  }

  /**
   * Reads the prefix's index, which does not grow with every change. A recursive delete above the
   * prefix leaves its tombstone there, so the index stays or falls. It also falls when Consul
   * collects a tombstone. In both cases only a listing shows what has happened.
   */
  async #look(after?: number): Promise<number> {
    const latest = this.#latest ?? 0;
    const { index, isEmpty } = await indexOf(this.#connection, this.#paths.prefix, after);
    this.#hasRest ||= index < latest || (isEmpty && this.#known.size > 0);
    if (this.#latest !== undefined) this.#latest = index;
    return index;
  }

  /** Long-polls the prefix, and notifies the listener of each change. */
  async #follow(from: number): Promise<void> {
    try {
      for (this.#latest = from; this.#failure === undefined;) {
        const index = await this.#look(this.#latest);
        if (index > this.position || this.#hasRest) this.#listener.onChanged();
      }
    } catch (error) {
      if (this.#failure !== undefined) return;
      this.#failure = error as Error;
      this.#listener.onLost(this.#failure);
    }
  }
}
