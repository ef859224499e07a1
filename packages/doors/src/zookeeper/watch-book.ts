import { freeHolding, type Holding } from "@meridian/transport";
import {
  type Encodable,
  EventKind,
  HiddenNodes,
  type IError,
  type IPosition,
  type IRequest,
  type IWatch,
  type IWatchEvents,
  WatchKind,
} from "@meridian/wire";

/** The kinds of watches, named as in ZooKeeper's protocol. */
export type WatchSort = "data" | "child" | "persistent" | "recursive";

/** An event as the client receives it. */
export interface ClientEvent {
  /** The numeric value of ZooKeeper's `EventType`. */
  readonly type: number;
  /** The znode's path. */
  readonly path: string;
  /** The position of the change; undefined if the client missed it while it was disconnected. */
  readonly position?: IPosition | undefined;
}

/** A watch that the client has requested. */
export interface NewWatch {
  /** Id of the request that sets the watch. */
  readonly id: number;
  readonly watch: Encodable<IWatch>;
  /**
   * Call this once the node has set the watch. Until then, its events are ignored. Returns false,
   * and drops the watch, if the ledger refuses it.
   */
  readonly keep: () => boolean;
  /** Call this if the node has set the watch but the client does not need it. */
  readonly drop: () => void;
}

const kinds: Readonly<Record<WatchSort, WatchKind>> = {
  // Data watches also cover znodes that do not exist yet.
  data: WatchKind.EXISTS,
  child: WatchKind.CHILD,
  persistent: WatchKind.PERSISTENT,
  recursive: WatchKind.PERSISTENT_RECURSIVE,
};

/** The heap of an entry, apart from its path. */
const entryBytes = 224;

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
}

/** An event with its position in the history. */
interface PlacedEvent extends ClientEvent {
  readonly index: number;
  /** The position of the event's transaction among those that the node reported. */
  readonly turn: number;
  readonly place: number;
}

/**
 * The watches of one connection. As in ZooKeeper, a path has at most one watch of each kind, no
 * matter how often the client sets it, and an event that matches several watches is sent once.
 *
 * Every requested watch is set on the node, even if one already exists, because the existing one
 * may have fired by then. Suppose the client watches `/a`, and sends "set /a" and "get /a, and
 * watch it" together: the first watch's event arrives after the second watch was requested. The
 * responses show which of the two remains.
 */
export class WatchBook {
  readonly #nextId: () => number;
  readonly #send: (request: Encodable<IRequest>) => void;
  readonly #holding: Holding;
  readonly #byPath: Readonly<Record<WatchSort, Map<string, Entry>>> = {
    data: new Map(),
    child: new Map(),
    persistent: new Map(),
    recursive: new Map(),
  };
  readonly #byId = new Map<number, Entry>();
  /** Log index of the latest event, and the notifications already sent for it. */
  #index = 0;
  readonly #told = new Set<string>();

  /** `nextId` numbers requests to the node; `send` sends those whose responses are ignored. */
  constructor(
    nextId: () => number,
    send: (request: Encodable<IRequest>) => void,
    holding: Holding = freeHolding,
  ) {
    this.#holding = holding;
    this.#nextId = nextId;
    this.#send = send;
  }

  get size(): number {
    return this.#byId.size;
  }

  countOf(sort: WatchSort): number {
    return this.#byPath[sort].size;
  }

  /** The watched paths with their watch kinds, for status pages. */
  entries(): Iterable<{ readonly sort: WatchSort; readonly path: string }> {
    return this.#byId.values();
  }

  has(sort: WatchSort, path: string): boolean {
    return this.#byPath[sort].has(path);
  }

  /** Prepares a watch. */
  add(sort: WatchSort, path: string): NewWatch {
    const id = this.#nextId();
    // ZooKeeper's protocol cannot notify a client that an ACL has cancelled its watch.
    const watch = { path, kind: kinds[sort], hidden: HiddenNodes.SKIP, isUnresumable: true };
    const drop = (): void => this.#send({ unwatch: { watch: id } });
    const keep = (): boolean => {
      const isKnown = this.has(sort, path);
      if (isKnown || !this.#holding.take(entryBytes + 2 * path.length, 0)) {
        drop();
        return isKnown;
      }
      const entry = { id, sort, path };
      this.#byId.set(id, entry);
      this.#byPath[sort].set(path, entry);
      return true;
    };
    return { id, watch, keep, drop };
  }

  /** Removes a watch. Returns false if it does not exist. */
  remove(sort: WatchSort, path: string): boolean {
    const entry = this.#byPath[sort].get(path);
    if (entry === undefined) return false;
    this.#forget(entry);
    this.#send({ unwatch: { watch: entry.id } });
    return true;
  }

  /**
   * Converts the node's events to notifications, in ZooKeeper's order: for each change, the znode's
   * own event precedes its parent's child event. Returns an error if the node ended a watch; the
   * client must then set its watches again on a new connection. A recursive watch leaves out the
   * descendants for which `isHidden` holds.
   */
  take(
    told: readonly IWatchEvents[],
    isHidden?: (path: string) => boolean,
  ): readonly ClientEvent[] | IError {
    const placed: PlacedEvent[] = [];
    let turn = 0;
    for (const { watch, events, error } of told) {
      const entry = this.#byId.get(watch);
      if (entry === undefined) continue;
      if (error !== undefined) return error;
      const isOnce = entry.sort === "data" || entry.sort === "child";
      if (isOnce && events.length > 0) this.#forget(entry);
      const shown = events.filter(({ path }) => path === entry.path || isHidden?.(path) !== true);
      for (const { kind, path, position, place } of shown) {
        const type = eventTypes[kind];
        const index = position?.index ?? 0;
        if (index !== placed.at(-1)?.index) turn += 1;
        if (type !== undefined) placed.push({ type, path, position, index, turn, place });
      }
    }
    // Indexes of different clusters are not comparable, so only the events of one transaction are
    // sorted.
    return placed.toSorted(byPlace).filter((event) => this.#isNews(event));
  }

  #isNews({ index, place, type, path }: PlacedEvent): boolean {
    if (index !== this.#index) {
      this.#index = index;
      this.#told.clear();
    }
    const key = `${place} ${type} ${path}`;
    if (this.#told.has(key)) return false;
    this.#told.add(key);
    return true;
  }

  #forget({ id, sort, path }: Entry): void {
    this.#holding.give(entryBytes + 2 * path.length, 0);
    this.#byId.delete(id);
    this.#byPath[sort].delete(path);
  }
}

function byPlace(a: PlacedEvent, b: PlacedEvent): number {
  if (a.turn !== b.turn) return a.turn - b.turn;
  if (a.place !== b.place) return a.place - b.place;
  return Number(a.type === childrenChanged) - Number(b.type === childrenChanged);
}
