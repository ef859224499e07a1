/** The key that every write compares, and sets to the name of the next state. */
export const head = "/head";
/** A value so large that a restore puts the keys before and after it in place in two steps. */
export const ballast = { key: "/ballast", bytes: 256 * 1024 };
/** The keys that programs put and delete. */
export const looseKeys = ["/a", "/c", `${head}/child`];

/** A write. The model learns its revision or zxid from the first answer that shows it. */
interface Write {
  revision?: number;
}

/** The value of a key. */
export interface Entry<Revision = Write> {
  readonly value: string;
  /** Counts from 1, as in etcd. */
  readonly version: number;
  /** "0" without a lease. */
  readonly lease: string;
  readonly created: Revision;
  readonly modified: Revision;
}

/** The keys in an answer. */
export type Shown = ReadonlyMap<string, Entry<number>>;

/** All that a server holds at one moment. */
export interface Content {
  readonly keys: ReadonlyMap<string, Entry>;
  readonly leases: readonly string[];
}

/** The time from a server's creation or restore to its next restore. See `Server.now`. */
export interface Era {
  readonly name: string;
  readonly offeredAt: number;
  seenAt: number;
  endedAt: number;
}

/** A state that a server has had, or that a call has asked for. */
export interface State extends Content {
  readonly era: Era;
  readonly parent: State | undefined;
  /** Number of writes since its era began. */
  readonly depth: number;
  /** The write that has followed it, and when that was first seen. */
  next?: { readonly state: State; readonly seenAt: number };
  fate?: "seen" | "refused";
}

/** Puts a key or, without a value, deletes it. */
export interface Edit {
  readonly key: string;
  readonly value?: string;
  readonly lease?: string;
}

/** The keys after one write. */
export function edited({ keys }: Content, edits: readonly Edit[]): Content["keys"] {
  const [next, modified] = [new Map(keys), {}];
  for (const { key, value, lease = "0" } of edits) {
    const { version = 0, created = modified } = keys.get(key) ?? {};
    if (value === undefined) next.delete(key);
    else next.set(key, { value, version: version + 1, lease, created, modified });
  }
  return next;
}

/** Describes keys without their revisions. No two states of a server have the same text. */
export function textOf(keys: ReadonlyMap<string, Entry<unknown>>): string {
  const all = [...keys].map(([key, { value, version, lease }]) => {
    return `${key}=${value} v${version}${lease === "0" ? "" : ` lease ${lease}`}`;
  });
  return `{${all.sort().join(", ")}}`;
}

/** The model's value for some data. */
export function valueOf(data: Uint8Array = new Uint8Array()): string {
  return data.byteLength === ballast.bytes ? ballast.key : Buffer.from(data).toString();
}

/** The inverse of `valueOf`. */
export function dataOf(value: string): Buffer {
  return value === ballast.key ? Buffer.alloc(ballast.bytes) : Buffer.from(value);
}
