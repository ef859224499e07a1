import {
  type Encodable,
  EventKind,
  HiddenNodes,
  type IPosition,
  type IRequest,
  type IWatchEvents,
  WatchKind,
} from "@meridian/wire";
import { isDenial } from "./protocol/error-code.ts";

/** What a client watches, by the names of its protocol. */
export type WatchSort = "data" | "child" | "persistent" | "recursive";

/** An event as the client receives it. */
export interface ClientEvent {
  /** Number of ZooKeeper's `EventType`. */
  readonly type: number;
  /** The node's path. */
  readonly path: string;
}

/** A watch that the client wants: the request that begins it, and what follows its answer. */
export interface NewWatch {
  readonly request: Encodable<IRequest>;
  /**
   * The client has its watch now. Gives what it must be told behind the answer: events that the
   * node told before it. `isWanted` false: there is no such watch after all.
   */
  readonly settle: (isWanted: boolean) => readonly ClientEvent[];
}

const kinds: Readonly<Record<WatchSort, WatchKind>> = {
  // Watches for data also wait for nodes that do not exist yet.
  data: WatchKind.EXISTS,
  child: WatchKind.CHILD,
  persistent: WatchKind.PERSISTENT,
  recursive: WatchKind.PERSISTENT_RECURSIVE,
};

const childrenChanged = 4;
const eventTypes: Readonly<Partial<Record<number, number>>> = {
  [EventKind.CREATED]: 1,
  [EventKind.DELETED]: 2,
  [EventKind.CHANGED]: 3,
  [EventKind.CHILDREN]: childrenChanged,
};

interface Entry {
  readonly id: number;
  readonly sort: WatchSort;
  readonly path: string;
  /** It went on from a position that the client told. */
  readonly isResumed: boolean;
  /** Events from before the client was told that it has the watch; undefined afterwards. */
  early: ClientEvent[] | undefined;
}

/** An event with its place in the history. */
interface PlacedEvent extends ClientEvent {
  readonly index: number;
  readonly place: number;
  readonly entry: Entry;
}

/**
 * The watches of one connection. As at ZooKeeper a path has at most one of each sort, however often
 * the client asks, and an event that concerns several of them is sent once.
 *
 * Each watch that the client asks for begins at the node, even if there is one already: that one
 * may have fired by then. Suppose the client watches `/a`, and sends "set /a" and "get /a, and
 * watch it" together: the event of the first watch arrives after the second was asked for. The
 * answers show which of the two is left.
 */
export class WatchBook {
  readonly #nextId: () => number;
  readonly #send: (request: Encodable<IRequest>) => void;
  readonly #byKey = new Map<string, Entry>();
  readonly #byId = new Map<number, Entry>();
  /** Index in the log of the latest event, and what was told of it. */
  #index = 0;
  readonly #told = new Set<string>();

  /** `nextId` numbers requests to the node; `send` takes those whose answers do not matter. */
  constructor(nextId: () => number, send: (request: Encodable<IRequest>) => void) {
    this.#nextId = nextId;
    this.#send = send;
  }

  get size(): number {
    return this.#byKey.size;
  }

  /** Paths with their sorts, for status pages. */
  *entries(): Generator<{ readonly sort: WatchSort; readonly path: string }, undefined> {
    yield* this.#byKey.values();
    return undefined;
  }

  has(sort: WatchSort, path: string): boolean {
    return this.#byKey.has(keyOf(sort, path));
  }

  /** Begins a watch. `from`: it goes on from what the client has heard. */
  add(sort: WatchSort, path: string, from?: IPosition): NewWatch {
    const isResumed = from !== undefined;
    const entry: Entry = { id: this.#nextId(), sort, path, isResumed, early: [] };
    this.#byId.set(entry.id, entry);
    // ZooKeeper's protocol cannot tell a client that an ACL has ended its watch.
    const hidden = HiddenNodes.SKIP;
    const watch = { path, kind: kinds[sort], from: isResumed ? [from] : [], hidden };
    const settle = (isWanted: boolean): readonly ClientEvent[] => this.#settle(entry, isWanted);
    return { request: { id: entry.id, watch }, settle };
  }

  /** Ends a watch; false if there is none. */
  remove(sort: WatchSort, path: string): boolean {
    const entry = this.#byKey.get(keyOf(sort, path));
    if (entry === undefined) return false;
    this.#end(entry);
    return true;
  }

  /**
   * What the client has to be told of events of the node, in ZooKeeper's order: change by change,
   * and of each the node itself before the children of its parent. Undefined: the node gave a watch
   * up, and the client has to set its watches again on another connection.
   */
  take(told: readonly IWatchEvents[]): readonly ClientEvent[] | undefined {
    const placed: PlacedEvent[] = [];
    for (const { watch, events, error } of told) {
      const entry = this.#byId.get(watch);
      if (entry === undefined) continue;
      const isOnce = entry.sort === "data" || entry.sort === "child";
      if (error !== undefined || (isOnce && events.length > 0)) this.#forget(entry);
      if (error !== undefined && (isDenial(error.code) || !this.#goOn(entry))) return undefined;
      for (const { kind, path, position, place } of events) {
        const type = eventTypes[kind];
        const index = position?.index ?? 0;
        if (type !== undefined) placed.push({ type, path, index, place, entry });
      }
    }
    return placed.toSorted(byPlace).filter((event) => this.#isNews(event));
  }

  #settle(entry: Entry, isWanted: boolean): readonly ClientEvent[] {
    const { early = [] } = entry;
    entry.early = undefined;
    if (!isWanted) {
      if (this.#byId.has(entry.id)) this.#end(entry);
      return [];
    }
    const key = keyOf(entry.sort, entry.path);
    if (!this.#byId.has(entry.id)) return early;
    if (this.#byKey.has(key)) this.#end(entry);
    else this.#byKey.set(key, entry);
    return early;
  }

  /**
   * A watch that was to go on from a position whose history is gone. ZooKeeper never tells what was
   * missed: it goes on from now.
   */
  #goOn({ sort, path, isResumed }: Entry): boolean {
    if (!isResumed) return false;
    const { request, settle } = this.add(sort, path);
    this.#send(request);
    settle(true);
    return true;
  }

  #isNews({ index, place, type, path, entry }: PlacedEvent): boolean {
    if (entry.early !== undefined) {
      entry.early.push({ type, path });
      return false;
    }
    if (index !== this.#index) {
      this.#index = index;
      this.#told.clear();
    }
    const key = `${place} ${type} ${path}`;
    if (this.#told.has(key)) return false;
    this.#told.add(key);
    return true;
  }

  #end(entry: Entry): void {
    this.#forget(entry);
    this.#send({ id: this.#nextId(), unwatch: { watch: entry.id } });
  }

  #forget(entry: Entry): void {
    this.#byId.delete(entry.id);
    const key = keyOf(entry.sort, entry.path);
    if (this.#byKey.get(key) === entry) this.#byKey.delete(key);
  }
}

function byPlace(a: PlacedEvent, b: PlacedEvent): number {
  if (a.index !== b.index) return a.index - b.index;
  if (a.place !== b.place) return a.place - b.place;
  return Number(a.type === childrenChanged) - Number(b.type === childrenChanged);
}

function keyOf(sort: WatchSort, path: string): string {
  return `${sort}${path}`;
}
