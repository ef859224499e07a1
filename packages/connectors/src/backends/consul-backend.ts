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
  encodeWithFlags,
  hasChanged,
  listKeys,
  readKey,
  valueOf,
} from "../sources/consul-keys.ts";
import { type BackendOptions, decodeNote, encodeNote, naming } from "./note.ts";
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
    connect: (place) => ConsulConnection.open(place),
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

  /** The note's place, for messages. */
  get notePlace(): string {
    return `key ${this.note}`;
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

type KnownKey = Pick<ConsulPair, "ModifyIndex" | "Flags">;

function knownOf(pairs: readonly ConsulPair[]): Map<string, KnownKey> {
  return new Map(pairs.map(({ Key, ModifyIndex, Flags }) => [Key, { ModifyIndex, Flags }]));
}

class ConsulLink implements BackendConnection {
  readonly #connection: ConsulConnection;
  readonly #keys: Keys;
  readonly #listener: BackendListener;
  /** Each key as it was last seen. */
  #known = new Map<string, KnownKey>();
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
    const { pairs, index } = await this.#list();
    this.#known = knownOf(pairs);
    this.#follow(index).catch((error: unknown) => {
      if (!this.#isClosed) this.#listener.onLost(error as Error);
      this.#isClosed = true;
    });
  }

  async readNote(): Promise<StoredNote | undefined> {
    const { note, notePlace } = this.#keys;
    const found = await this.#get(note).catch(naming(notePlace));
    this.#noteIndex = found?.ModifyIndex ?? 0;
    this.#notes = Number(found?.Flags ?? 0);
    if (found === undefined) return undefined;
    return { note: decodeNote(valueOf(found), notePlace), revision: found.ModifyIndex };
  }

  async *readAll(): AsyncGenerator<readonly BackendNode[], undefined> {
    const { pairs } = await this.#list();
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
    const [Key, Index, Flags] = [this.#keys.note, this.#noteIndex, `${this.#notes + 1}`];
    const noted = { Verb: "cas", Key, Value: text, Index, Flags };
    const changes = writes.map((write) => {
      const Key = this.#keys.at(write.path) ?? "";
      if (write.kind !== "put") return { Verb: "delete", Key };
      // A write without flags would clear those of Consul's own clients.
      const { Flags = "0" } = this.#known.get(Key) ?? {};
      return { Verb: "set", Key, Value: Buffer.from(write.data).toString("base64"), Flags };
    });
    const body = encodeWithFlags([noted, ...changes].map((KV) => ({ KV })));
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
    this.#notes += 1;
    for (const { Key, Flags } of changes) {
      if (Flags === undefined) this.#known.delete(Key);
      else this.#known.set(Key, { ModifyIndex: this.#noteIndex, Flags });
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
      if (!(await hasChanged(this.#connection, this.#keys.part, last, waitMs))) continue;
      const { pairs, index } = await this.#list();
      last = index;
      const [before, now] = [this.#known, knownOf(pairs)];
      this.#known = now;
      for (const [key, { ModifyIndex }] of now) {
        if (before.get(key)?.ModifyIndex !== ModifyIndex) this.#tell(key);
      }
      for (const key of before.keys()) if (!now.has(key)) this.#tell(key);
    }
  }

  #tell(key: string): void {
    this.#listener.onChanged(this.#keys.pathOf(key));
  }

  async #list(): Promise<ConsulListing> {
    const { part, note } = this.#keys;
    const { pairs, index } = await listKeys(this.#connection, part);
    return { pairs: pairs.filter(({ Key }) => Key !== note), index };
  }

  #get(key: string): Promise<ConsulPair | undefined> {
    return readKey(this.#connection, key);
  }

  #nodeOf(pair: ConsulPair): BackendNode {
    const { Key, ModifyIndex: revision } = pair;
    return { path: this.#keys.pathOf(Key), data: valueOf(pair), revision };
  }
}
