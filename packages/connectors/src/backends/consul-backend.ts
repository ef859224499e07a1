import { bytesOf, type Key, keyAt } from "@meridian/doors/etcd-protocol";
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

import { ConsulConnection } from "../sources/consul-connection.ts";
import {
  type ConsulListing,
  type ConsulPair,
  consulPath,
  escapedKey,
  listConsul,
  valueOf,
} from "../sources/consul-source.ts";
import { type BackendOptions, decodeNote, encodeNote } from "./note.ts";
import { backendOf } from "./opening.ts";

/** Consul allows 64 operations per transaction, one of which writes the note. */
const nodesMax = 60;
/** Consul limits requests to 512 KiB, with values in base64. */
const bytesMax = 380_000;
/** Timeout of a blocking query. */
const waitMs = 10_000;
/** Maximum concurrent key reads. */
const openMax = 16;
const pageMax = 500;

/** Uses Consul's KV store as a region's backend. `app/config` maps to `ROOT/app/config`. */
export function consulBackend(options: BackendOptions): Backend {
  const keys = new Keys(options.root, options.part);
  const holds = (path: string): boolean => keys.at(path) !== undefined;
  const traits = { nodesMax, bytesMax, dataBytesMax: bytesMax, hasFolders: false, holds };
  return backendOf(options, traits, {
    connect: (place) => new ConsulConnection(place),
    async begin(connection, listener) {
      const link = new ConsulLink(connection, keys, listener);
      await link.begin();
      return link;
    },
  });
}

/** Maps between Consul keys and Meridian paths. */
class Keys {
  readonly part: string;
  /** Key that stores the `BackendNote`. */
  readonly note: string;
  readonly #root: string;
  readonly #inside: string;

  constructor(root: string, part: string) {
    this.part = part.replace(/^\//, "");
    this.note = `meridian-backend/${this.part === "" ? "all" : this.part}`;
    this.#root = root;
    this.#inside = root === "/" ? root : `${root}/`;
  }

  /** The key for a path, or undefined if the path is outside the backend's scope. */
  at(path: string): string | undefined {
    if (!path.startsWith(this.#inside)) return undefined;
    const bytes = keyAt(this.#root, path);
    if (bytes === undefined || !bytes.startsWith("/")) return undefined;
    const key = textOf(bytes.slice(1));
    return key?.startsWith(this.part) === true && key !== this.note ? key : undefined;
  }

  pathOf(key: string): string {
    return consulPath(this.#root, key);
  }
}

/** Decodes a key, or returns undefined if it is not valid UTF-8. Consul keys are strings. */
function textOf(key: Key): string | undefined {
  const bytes = bytesOf(key);
  const text = bytes.toString();
  return bytes.equals(Buffer.from(text)) ? text : undefined;
}

class ConsulLink implements BackendConnection {
  readonly #connection: ConsulConnection;
  readonly #keys: Keys;
  readonly #listener: BackendListener;
  /** Last seen `ModifyIndex` of each key. */
  #known = new Map<string, number>();
  #noteIndex = 0;
  /** Incremented with each note, because Consul ignores a write that changes nothing. */
  #notes = 0;
  #isClosed = false;

  constructor(connection: ConsulConnection, keys: Keys, listener: BackendListener) {
    this.#connection = connection;
    this.#keys = keys;
    this.#listener = listener;
  }

  /** Starts reporting changes to the listener. */
  async begin(): Promise<void> {
    const { pairs, index } = await this.#list(0);
    this.#known = new Map(pairs.map(({ Key, ModifyIndex }) => [Key, ModifyIndex]));
    this.#follow(index).catch((error: unknown) => {
      if (!this.#isClosed) this.#listener.onLost(error as Error);
      this.#isClosed = true;
    });
  }

  async readNote(): Promise<StoredNote | undefined> {
    const { note } = this.#keys;
    const found = await this.#get(note);
    this.#noteIndex = found?.ModifyIndex ?? 0;
    this.#notes = found?.Flags ?? 0;
    if (found === undefined) return undefined;
    return { note: decodeNote(valueOf(found), `key ${note}`), revision: found.ModifyIndex };
  }

  async *readAll(): AsyncGenerator<readonly BackendNode[], undefined> {
    const { pairs } = await this.#list(0);
    for (let from = 0; from < pairs.length; from += pageMax) {
      yield pairs.slice(from, from + pageMax).map((pair) => this.#nodeOf(pair));
    }
    return undefined;
  }

  async read(paths: readonly string[]): Promise<readonly (BackendNode | undefined)[]> {
    const nodes: (BackendNode | undefined)[] = [];
    for (let from = 0; from < paths.length; from += openMax) {
      const portion = paths.slice(from, from + openMax);
      const found = await Promise.all(portion.map((path) => this.#get(this.#keys.at(path) ?? "")));
      nodes.push(...found.map((pair) => pair && this.#nodeOf(pair)));
    }
    return nodes;
  }

  async write(writes: readonly BackendWrite[], note: BackendNote): Promise<boolean> {
    const text = encodeNote(note).toString("base64");
    const [Key, Index, Flags] = [this.#keys.note, this.#noteIndex, this.#notes + 1];
    const noted = { Verb: "cas", Key, Value: text, Index, Flags };
    const changes = writes.map((write) => {
      const Key = this.#keys.at(write.path) ?? "";
      if (write.kind !== "put") return { Verb: "delete", Key };
      return { Verb: "set", Key, Value: Buffer.from(write.data).toString("base64") };
    });
    const body = JSON.stringify([noted, ...changes].map((KV) => ({ KV })));
    const answer = await this.#connection.ask("/v1/txn", { method: "PUT", body });
    if (answer.status === 409) {
      const { ModifyIndex = 0 } = (await this.#get(this.#keys.note)) ?? {};
      if (ModifyIndex === this.#noteIndex) throw new Error(answer.body.toString());
      throw new SupersededError("another process writes there for this region");
    }
    const { Results } = JSON.parse(answer.body.toString()) as {
      readonly Results: readonly { readonly KV: ConsulPair }[];
    };
    this.#noteIndex = Results[0]?.KV.ModifyIndex ?? 0;
    this.#notes = Flags;
    for (const { Verb, Key } of changes) {
      if (Verb === "set") this.#known.set(Key, this.#noteIndex);
      else this.#known.delete(Key);
    }
    return true;
  }

  close(): void {
    this.#isClosed = true;
    this.#connection[Symbol.dispose]();
  }

  /** Long-polls the prefix and reports the keys that changed. */
  async #follow(from: number): Promise<void> {
    for (let last = from; !this.#isClosed;) {
      const { pairs, index } = await this.#list(last);
      // The index can go backwards after a restore. Reset it if so.
      last = index < last ? 0 : index;
      const before = this.#known;
      const now = new Map(pairs.map(({ Key, ModifyIndex }) => [Key, ModifyIndex]));
      this.#known = now;
      for (const [key, changed] of now) if (before.get(key) !== changed) this.#tell(key);
      for (const key of before.keys()) if (!now.has(key)) this.#tell(key);
    }
  }

  #tell(key: string): void {
    this.#listener.onChanged(this.#keys.pathOf(key));
  }

  async #list(from: number): Promise<ConsulListing> {
    const { part, note } = this.#keys;
    const { pairs, index } = await listConsul(this.#connection, part, from, waitMs);
    return { pairs: pairs.filter(({ Key }) => Key !== note), index };
  }

  async #get(key: string): Promise<ConsulPair | undefined> {
    const { status, body } = await this.#connection.ask(`/v1/kv/${escapedKey(key)}?consistent`);
    return status === 404 ? undefined : (JSON.parse(body.toString()) as ConsulPair[])[0];
  }

  #nodeOf(pair: ConsulPair): BackendNode {
    const { Key, ModifyIndex: revision } = pair;
    return { path: this.#keys.pathOf(Key), data: valueOf(pair), revision };
  }
}
