import {
  Consistency,
  type Encodable,
  type IRequest,
  type IResponse,
  type IStat,
} from "@meridian/wire";
import type { JuteReader } from "../jute/reader.ts";
import { errorCode } from "../protocol/error-code.ts";
import {
  addWatchRequest,
  errorOnly,
  lastingWatches,
  type LastingWatches,
  nothing,
  type SetWatchesRequest,
  setWatchesRequest,
  watchesRequest,
} from "../protocol/record.ts";
import type { ClientEvent, NewWatch, WatchSort } from "../watch-book.ts";
import {
  answered,
  codeOf,
  codeOfLimit,
  done,
  type Plan,
  type Translator,
  Unanswerable,
} from "./plan.ts";

/** ZooKeeper's `AddWatchMode`. */
const addModes: readonly WatchSort[] = ["persistent", "recursive"];
/** The watches that each `WatcherType` matches. */
const watcherTypes: Readonly<Record<number, readonly WatchSort[]>> = {
  1: ["child"],
  2: ["data"],
  3: ["data", "child", "persistent", "recursive"],
  4: ["persistent"],
  5: ["recursive"],
};
const eventTypes = { created: 1, deleted: 2, dataChanged: 3, childrenChanged: 4 } as const;

/** Translates `addWatch`, which sets a watch that persists until it is removed. */
export function addWatch(from: JuteReader, { paths, watches }: Translator): Plan {
  const { path, mode } = addWatchRequest.read(from);
  const sort = addModes[mode];
  if (sort === undefined) return answered({ error: errorCode.marshallingError });
  const { id, watch, keep } = watches.add(sort, paths.toNode(path));
  return {
    requests: [{ id, watch }],
    reply: ([answer]) => {
      const error = codeOfLimit(answer) || codeOf(answer);
      if (error !== 0) return { error };
      if (!keep()) return { error: errorCode.systemError };
      // This is the only response whose body repeats the error code.
      return { ...done(errorOnly, { error }), isWatch: true };
    },
  };
}

/** Translates `checkWatches`, which tests whether a watch exists. */
export function checkWatches(from: JuteReader, { paths, watches }: Translator): Plan {
  const { path, type } = watchesRequest.read(from);
  return planFound(paths.toNode(path), type, (sort, node) => watches.has(sort, node));
}

/** Translates `removeWatches`. */
export function removeWatches(from: JuteReader, { paths, watches }: Translator): Plan {
  const { path, type } = watchesRequest.read(from);
  return planFound(paths.toNode(path), type, (sort, node) => watches.remove(sort, node));
}

/**
 * Applies `find` to each watch of a type, after a read that orders the call after earlier requests.
 */
function planFound(
  path: string,
  type: number,
  find: (sort: WatchSort, path: string) => boolean,
): Plan {
  const sorts = watcherTypes[type];
  if (sorts === undefined) return answered({ error: errorCode.marshallingError });
  return {
    requests: [{ consistency: Consistency.EVENTUAL, exists: { path } }],
    reply: () => {
      const found = sorts.filter((sort) => find(sort, path));
      return found.length > 0 ? ok : { error: errorCode.noWatcher };
    },
  };
}

/**
 * Translates `setWatches`, which a reconnecting client sends to restore watches that may have
 * missed events.
 */
export function setWatches(from: JuteReader, translator: Translator): Plan {
  return resume(translator, setWatchesRequest.read(from), { persistent: [], recursive: [] });
}

/** Translates `setWatches2`, which also restores persistent watches. */
export function setWatches2(from: JuteReader, translator: Translator): Plan {
  const once = setWatchesRequest.read(from);
  return resume(translator, once, lastingWatches.read(from));
}

const ok = done(nothing, {});

/** A watch that a client resends after reconnecting, and the list in which it was sent. */
interface Named {
  readonly list: "data" | "exist" | "child" | "persistent" | "recursive";
  readonly path: string;
}

/** Number of watches restored per turn of the node. */
const portionWatches = 500;
/** The heap of a watch that is being restored, and that of one which waits for its batch. */
const restoringBytes = 1_536;
const namedBytes = 96;

/**
 * Restores watches in batches. As in ZooKeeper, a one-shot watch fires immediately if its node
 * changed after the client's last zxid, and a persistent watch resumes from the current state. A
 * denied watch fires too, because the protocol has no error for it: the client reads again, and
 * that read is denied. A limit that refuses a watch ends the connection, since an event would
 * report a change that has not happened.
 */
function resume(translator: Translator, once: SetWatchesRequest, lasting: LastingWatches): Plan {
  const { paths, watches, arrivalOf, indexOf } = translator;
  const seen = indexOf(once.relativeZxid);
  const lists = { ...once, ...lasting };
  const named = (["data", "exist", "child", "persistent", "recursive"] as const).flatMap((list) => {
    return lists[list].map((path): Named => ({ list, path }));
  });
  const planFrom = (first: number, events: readonly ClientEvent[]): Plan => {
    const portion = named.slice(first, first + portionWatches).map(({ list, path: own }) => {
      const path = paths.toNode(own);
      return { list, path, ...watches.add(list === "exist" ? "data" : list, path) };
    });
    const requests = portion.map(({ list, path, id, watch }): Encodable<IRequest> => {
      if (list === "persistent" || list === "recursive") return { id, watch };
      return { id, consistency: Consistency.EVENTUAL, exists: { path }, thenWatch: watch };
    });
    const missed: ClientEvent[] = [];
    const take = (answer: IResponse, at: number): void => {
      const restored = portion[at];
      if (restored === undefined) return;
      const { list, path } = restored;
      // Writes from the zone's former home have that cluster's zxids, which may be lower.
      const moved = answer.exists?.stat && translator.movedStat?.(answer.exists.stat);
      const since = moved ? once.relativeZxid : seen < arrivalOf(path) ? -1 : seen;
      const type = settle(restored, answer, missedBy(list, answer, since, moved));
      if (type !== undefined) missed.push({ type, path });
    };
    const next = first + portionWatches;
    const reply = () => (next < named.length ? planFrom(next, missed) : { ...ok, events: missed });
    const heldBytes = named.length * namedBytes + portion.length * restoringBytes;
    return { requests, events, take, reply, heldBytes, isFence: true };
  };
  return planFrom(0, []);
}

/** Keeps a restored watch, or returns the type of the event with which it fires at once. */
function settle(
  { list, keep, drop }: Named & NewWatch,
  answer: IResponse,
  missed: number | undefined,
): number | undefined {
  if (codeOfLimit(answer) === 0) {
    if (codeOf(answer) !== 0) return changeOf(list);
    if (missed !== undefined) drop();
    if (missed !== undefined || keep()) return missed;
  }
  throw new Unanswerable(answer.error?.message ?? "the door has no capacity for more watches");
}

/** The type of the event that a watch has missed since an index, or since a zxid of `stat`. */
function missedBy(
  list: Named["list"],
  answer: IResponse,
  since: number,
  stat: IStat | undefined = answer.exists?.stat,
): number | undefined {
  if (list === "persistent" || list === "recursive") return undefined;
  if (list === "exist") return stat && eventTypes.created;
  if (stat === undefined) return eventTypes.deleted;
  // The Stat of a znode in another cluster has that cluster's zxids, so assume that it changed.
  const isForeign = answer.index === 0 || answer.positions.length > 0;
  return isForeign || (list === "child" ? stat.pzxid : stat.mzxid) > since
    ? changeOf(list)
    : undefined;
}

function changeOf(list: Named["list"]): number {
  return list === "child" ? eventTypes.childrenChanged : eventTypes.dataChanged;
}
