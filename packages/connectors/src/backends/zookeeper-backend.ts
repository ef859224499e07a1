import {
  addWatchRequest,
  dataAndStat,
  errorCode,
  names,
  nothing,
  opcode,
  pathWatch,
  RootedPaths,
  statOnly,
} from "@meridian/doors/zookeeper-protocol";
import {
  type Backend,
  type BackendConnection,
  type BackendListener,
  type BackendNode,
  type BackendNote,
  type BackendWrite,
  RefusedNodesError,
  type StoredNote,
  SupersededError,
} from "@meridian/region";

import { ZookeeperConnection, ZookeeperError } from "../sources/zookeeper-connection.ts";
import { type BackendOptions, decodeNote, encodeNote } from "./note.ts";
import { backendOf } from "./opening.ts";
import { type MultiPart, multiRequest, multiResponse } from "./zookeeper-multi.ts";

/** Maximum operations per transaction, not counting the creation of missing parents. */
const nodesMax = 100;
/** ZooKeeper limits packets to 1 MiB by default. */
const bytesMax = 900_000;
const dataBytesMax = 1_040_000;
/** Maximum concurrent node reads. */
const openMax = 64;
/** ZooKeeper's own nodes. */
const system = "/zookeeper";
/** Node that holds the notes. */
const notes = "/meridian-backend";
/** ZooKeeper's `AddWatchMode` for a node and all below it. */
const recursive = 1;
/** Characters that ZooKeeper rejects in a path. */
const forbidden = /[\p{Cc}\u{e000}-\u{f8ff}\u{fff0}-\u{10ffff}]/u;

/** Uses a ZooKeeper ensemble as a region's backend. Its path `part` maps to `root`. */
export function zookeeperBackend(options: BackendOptions): Backend {
  const paths = new Paths(options.root, options.part);
  const holds = (path: string): boolean => paths.there(path) !== undefined;
  const { notePlace } = paths;
  const traits = { nodesMax, bytesMax, dataBytesMax, hasFolders: true, holds, notePlace };
  return backendOf(options, traits, {
    connect: (place) => ZookeeperConnection.open(place),
    async begin(connection, listener) {
      const link = new ZookeeperLink(connection, paths, listener);
      await link.begin();
      return link;
    },
  });
}

/** Maps between ZooKeeper paths and Meridian paths. */
class Paths {
  /** ZooKeeper path that maps to the backend's root. */
  readonly top: string;
  /** ZooKeeper path that stores the `BackendNote`. */
  readonly note: string;
  readonly #here: RootedPaths;
  readonly #there: RootedPaths;

  constructor(root: string, part: string) {
    this.top = part === "" ? "/" : part;
    const name = this.top === "/" ? "all" : this.top.slice(1).replaceAll("/", ".");
    this.note = `${notes}/${name}`;
    this.#here = new RootedPaths(root);
    this.#there = new RootedPaths(this.top);
  }

  /** The note's place, for messages. */
  get notePlace(): string {
    return `node ${this.note}`;
  }

  /** The ZooKeeper path for a Meridian path, or undefined if it is out of scope. */
  there(path: string): string | undefined {
    const { root } = this.#here;
    if (!path.startsWith(root === "/" ? "/" : `${root}/`) || path === root) return undefined;
    const there = this.#there.toNode(this.#here.toClient(path));
    return isInternal(there) ? undefined : there;
  }

  /** The Meridian path for a ZooKeeper path. */
  here(path: string): string {
    return this.#here.toNode(this.#there.toClient(path));
  }
}

function isInternal(path: string): boolean {
  return [system, notes].some((own) => path === own || path.startsWith(`${own}/`));
}

class ZookeeperLink implements BackendConnection {
  readonly #connection: ZookeeperConnection;
  readonly #paths: Paths;
  readonly #listener: BackendListener;
  /** Number of watch events expected from this link's writes, by path. */
  readonly #expected = new Map<string, number>();
  /** Version of the note; undefined: there is none. */
  #noteVersion: number | undefined;

  constructor(connection: ZookeeperConnection, paths: Paths, listener: BackendListener) {
    this.#connection = connection;
    this.#paths = paths;
    this.#listener = listener;
    connection.onLost = (reason) => listener.onLost(reason);
    connection.onEvent = (path) => this.#onEvent(path);
  }

  /**
   * Sets a recursive watch.
   * @throws {Error} if the server is older than 3.6.
   */
  async begin(): Promise<void> {
    const { top } = this.#paths;
    await this.#make(top);
    await this.#make(notes);
    const asked = { path: top, mode: recursive };
    try {
      await this.#connection.ask(opcode.addWatch, [addWatchRequest, asked], nothing);
    } catch (error) {
      if (!isRefusal(error, errorCode.unimplemented)) throw error;
      throw new Error("ZooKeeper tells of changes in a subtree since 3.6 only: upgrade it", {
        cause: error,
      });
    }
  }

  async readNote(): Promise<StoredNote | undefined> {
    const { note: path } = this.#paths;
    const found = await this.#get(path);
    this.#noteVersion = found?.stat.version;
    if (found === undefined) return undefined;
    const note = decodeNote(found.data ?? new Uint8Array(0), this.#paths.notePlace);
    return { note, revision: found.stat.mzxid };
  }

  async *readAll(): AsyncGenerator<readonly BackendNode[], undefined> {
    const waiting = [this.#paths.top];
    while (waiting.length > 0) {
      const portion = waiting.splice(0, openMax);
      const found = await Promise.all(portion.map((path) => this.#visit(path)));
      yield found.flatMap(({ node }) => node ?? []);
      for (const { below } of found) for (const path of below) waiting.push(path);
    }
    return undefined;
  }

  async read(paths: readonly string[]): Promise<readonly (BackendNode | undefined)[]> {
    return await Promise.all(
      paths.map(async (path) => {
        const there = this.#paths.there(path);
        if (there === undefined || forbidden.test(there)) return undefined;
        return (await this.#nodeAt(there))?.node;
      }),
    );
  }

  async write(writes: readonly BackendWrite[], note: BackendNote): Promise<boolean> {
    const isValid = ({ path }: BackendWrite) => !forbidden.test(this.#paths.there(path) ?? "");
    const invalid = writes.filter((write) => write.kind !== "delete" && !isValid(write));
    if (invalid.length > 0) {
      const paths = invalid.map(({ path }) => path);
      throw new RefusedNodesError(paths, "has a character in its path that ZooKeeper forbids");
    }
    const parts = await this.#partsOf(writes.filter(isValid));
    const { note: path } = this.#paths;
    const data = encodeNote(note);
    const version = this.#noteVersion;
    const noted: MultiPart =
      version === undefined ? { kind: "create", path, data } : { kind: "set", path, data, version };
    for (const part of parts) this.#expect(part.path, 1);
    const all = [noted, ...parts];
    const outcomes = await this.#connection
      .ask(opcode.multi, [multiRequest, all], multiResponse)
      .catch((error: unknown) => {
        if (error instanceof ZookeeperError) return [{ error: error.error }];
        throw error;
      });
    const fault = outcomes.find(({ error }) => error !== errorCode.ok);
    if (fault === undefined) {
      this.#noteVersion = version === undefined ? 0 : version + 1;
      return true;
    }
    for (const part of parts) this.#expect(part.path, -1);
    return await this.#judge(outcomes, all, writes);
  }

  close(): void {
    this.#connection[Symbol.dispose]();
  }

  /** Classifies a failed transaction. Returns false on a write conflict, and throws otherwise. */
  async #judge(
    outcomes: readonly { readonly error: number }[],
    parts: readonly MultiPart[],
    writes: readonly BackendWrite[],
  ) {
    const stat = await this.#exists(this.#paths.note);
    if (stat?.version !== this.#noteVersion) {
      throw new SupersededError("another process writes there for this region");
    }
    const isReal = (error: number): boolean => !taken.has(error);
    const place = outcomes.findIndex(({ error }) => isReal(error));
    const error = outcomes[place]?.error ?? errorCode.systemError;
    if (races.has(error)) return false;
    const { path = "", kind } = parts[place] ?? {};
    const why = refusals.get(error);
    // The first part writes the note.
    if (place <= 0 || why === undefined) throw new Error(`${path} ${why ?? `fails with ${error}`}`);
    // A node that cannot be created takes those below it along.
    const top = this.#paths.here(path);
    const isHit = (each: string) =>
      each === top || (kind === "create" && each.startsWith(`${top}/`));
    throw new RefusedNodesError(writes.map((write) => write.path).filter(isHit), why);
  }

  /** Builds the multi operations that apply `writes` to the nodes' current state. */
  async #partsOf(writes: readonly BackendWrite[]): Promise<readonly MultiPart[]> {
    const wanted = writes.flatMap((write) => {
      const path = this.#paths.there(write.path);
      return path === undefined ? [] : [{ path, write }];
    });
    const stats = await Promise.all(wanted.map(({ path }) => this.#exists(path)));
    const creations = new Map<string, MultiPart>();
    const changes: MultiPart[] = [];
    const going = new Map<string, number>();
    const order = wanted.map(({ path, write }, place) => ({ path, write, stat: stats[place] }));
    for (const { path, write, stat } of order.toSorted((a, b) => (a.path < b.path ? 1 : -1))) {
      if (write.kind === "delete") {
        const left = (stat?.numChildren ?? 0) - (going.get(path) ?? 0);
        // Keep a node that still has children from other clients.
        if (stat === undefined || left > 0) continue;
        const parent = parentOf(path);
        going.set(parent, (going.get(parent) ?? 0) + 1);
        changes.push({ kind: "delete", path, version: -1 });
      } else if (stat === undefined) {
        const data = write.kind === "put" ? write.data : new Uint8Array(0);
        creations.set(path, { kind: "create", path, data });
      } else if (write.kind === "put") {
        changes.push({ kind: "set", path, data: write.data, version: -1 });
      }
    }
    await this.#addParents(creations);
    const created = [...creations.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
    return [...changes, ...created];
  }

  /** Adds creates for the missing ancestors of the nodes in `creations`. */
  async #addParents(creations: Map<string, MultiPart>): Promise<void> {
    const known = new Set<string>(["/", this.#paths.top]);
    for (const path of creations.keys()) {
      let parent = parentOf(path);
      while (!known.has(parent) && !creations.has(parent)) {
        known.add(parent);
        if ((await this.#exists(parent)) !== undefined) break;
        creations.set(parent, { kind: "create", path: parent, data: new Uint8Array(0) });
        parent = parentOf(parent);
      }
    }
  }

  async #visit(path: string) {
    const found = await this.#nodeAt(path);
    const node = path === this.#paths.top ? undefined : found?.node;
    if (found?.hasChildren !== true) return { node, below: [] };
    const listed = await this.#optional(() => {
      return this.#connection.ask(opcode.getChildren, [pathWatch, { path, watch: false }], names);
    });
    const base = path === "/" ? "" : path;
    const below = (listed?.names ?? []).map((name) => `${base}/${name}`);
    return { node, below: below.filter((each) => !isInternal(each)) };
  }

  /** Reads the node at a ZooKeeper path. One whose ACL forbids that counts as childless. */
  async #nodeAt(there: string): Promise<{ node: BackendNode; hasChildren: boolean } | undefined> {
    const [path, none] = [this.#paths.here(there), new Uint8Array(0)];
    try {
      const found = await this.#get(there);
      if (found === undefined) return undefined;
      const node = { path, data: found.data ?? none, revision: found.stat.mzxid };
      return { node, hasChildren: found.stat.numChildren > 0 };
    } catch (error) {
      if (!isRefusal(error, errorCode.noAuth)) throw error;
      const unreadable = "may not be read in ZooKeeper: give the backend an `auth` that may";
      if (there === this.#paths.top) throw new Error(`${there} ${unreadable}`, { cause: error });
      return { node: { path, data: none, revision: 0, unreadable }, hasChildren: false };
    }
  }

  #get(path: string) {
    return this.#optional(() => {
      return this.#connection.ask(opcode.getData, [pathWatch, { path, watch: false }], dataAndStat);
    });
  }

  async #exists(path: string) {
    const found = await this.#optional(() => {
      return this.#connection.ask(opcode.exists, [pathWatch, { path, watch: false }], statOnly);
    });
    return found?.stat;
  }

  async #optional<T>(ask: () => Promise<T>): Promise<T | undefined> {
    try {
      return await ask();
    } catch (error) {
      if (isRefusal(error, errorCode.noNode)) return undefined;
      throw error;
    }
  }

  /** Makes a node with its parents, unless it exists. */
  async #make(path: string): Promise<void> {
    if (path === "/" || (await this.#exists(path)) !== undefined) return;
    await this.#make(parentOf(path));
    const parts: readonly MultiPart[] = [{ kind: "create", path, data: new Uint8Array(0) }];
    await this.#connection
      .ask(opcode.multi, [multiRequest, parts], multiResponse)
      .catch((error: unknown) => {
        if (!isRefusal(error, errorCode.nodeExists)) throw error;
      });
  }

  #expect(path: string, count: number): void {
    const left = (this.#expected.get(path) ?? 0) + count;
    if (left <= 0) this.#expected.delete(path);
    else this.#expected.set(path, left);
  }

  #onEvent(path: string): void {
    if (this.#expected.has(path)) return this.#expect(path, -1);
    if (path !== this.#paths.top && !isInternal(path)) {
      this.#listener.onChanged(this.#paths.here(path));
    }
  }
}

/** Results of the parts before and after the one that failed. */
const taken: ReadonlySet<number> = new Set([errorCode.ok, errorCode.runtimeInconsistency]);
/** Errors caused by concurrent writes. */
const races: ReadonlySet<number> = new Set([
  errorCode.noNode,
  errorCode.nodeExists,
  errorCode.notEmpty,
  errorCode.badVersion,
]);

/** Errors that concern one node, which no retry mends. */
const refusals: ReadonlyMap<number, string> = new Map([
  [errorCode.noAuth, "may not be written in ZooKeeper: give the backend an `auth` that may"],
  [errorCode.noChildrenForEphemerals, "lies below a node that is ephemeral in ZooKeeper"],
  [errorCode.badArguments, "has a path that ZooKeeper rejects"],
]);

function isRefusal(error: unknown, code: number): boolean {
  return error instanceof ZookeeperError && error.error === code;
}

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/")) || "/";
}
