import { Consistency, type Encodable, type IRequest } from "@meridian/wire";
import type { JuteReader } from "../jute/reader.ts";
import { errorCode } from "../protocol/error-code.ts";
import {
  addWatchRequest,
  errorOnly,
  nothing,
  lastingWatches,
  setWatchesRequest,
  watchesRequest,
} from "../protocol/record.ts";
import type { ClientEvent, WatchSort } from "../watch-book.ts";
import { answered, codeOf, codeOfWatch, done, type Plan, type Translator } from "./plan.ts";

/** ZooKeeper's `AddWatchMode`. */
const addModes: readonly WatchSort[] = ["persistent", "recursive"];
/** The watches that each `WatcherType` matches. Persistent ones match both data and child types. */
const watcherTypes: Readonly<Record<number, readonly WatchSort[]>> = {
  1: ["child", "persistent", "recursive"],
  2: ["data", "persistent", "recursive"],
  3: ["data", "child", "persistent", "recursive"],
};
const eventTypes = { created: 1, deleted: 2, dataChanged: 3, childrenChanged: 4 } as const;

/** `addWatch`: a watch that stays until it is removed. */
export function addWatch(from: JuteReader, { paths, watches }: Translator): Plan {
  const { path, mode } = addWatchRequest.read(from);
  const sort = addModes[mode];
  if (sort === undefined) return answered({ error: errorCode.marshallingError });
  const watch = watches.add(sort, paths.toNode(path));
  return {
    requests: [watch.request],
    reply: ([answer]) => {
      const error = codeOfWatch(answer) || codeOf(answer);
      const later = watch.settle(error === 0);
      // This is the only response whose body repeats the error code.
      return error === 0 ? { ...done(errorOnly, { error }), later } : { error };
    },
  };
}

/** `checkWatches`: whether there is such a watch. */
export function checkWatches(from: JuteReader, { paths, watches }: Translator): Plan {
  const { path, type } = watchesRequest.read(from);
  return planFound(paths.toNode(path), type, (sort, node) => watches.has(sort, node));
}

/** `removeWatches`. */
export function removeWatches(from: JuteReader, { paths, watches }: Translator): Plan {
  const { path, type } = watchesRequest.read(from);
  return planFound(paths.toNode(path), type, (sort, node) => watches.remove(sort, node));
}

/** Applies `find` to each watch of a type, after a read that orders it behind earlier requests. */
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

/** `setWatches`: a client that reconnects names its watches, whose events it may have missed. */
export function setWatches(from: JuteReader, translator: Translator): Plan {
  return resume(translator, setWatchesRequest.read(from), { persistent: [], recursive: [] });
}

/** `setWatches2`, which also restores persistent watches. */
export function setWatches2(from: JuteReader, translator: Translator): Plan {
  const once = setWatchesRequest.read(from);
  return resume(translator, once, lastingWatches.read(from));
}

const ok = done(nothing, {});

interface Once {
  readonly relativeZxid: number;
  readonly data: readonly string[];
  readonly exist: readonly string[];
  readonly child: readonly string[];
}

interface Lasting {
  readonly persistent: readonly string[];
  readonly recursive: readonly string[];
}

/** A restored watch, and a test for the event that the client missed. */
interface Resumed {
  readonly path: string;
  readonly sort: WatchSort;
  readonly missed: (stat: { mzxid: number; pzxid: number } | undefined) => number | undefined;
}

/**
 * Restores each watch and then reads its node. As in ZooKeeper, the watch fires at once if the node
 * changed after the client's last zxid. A refused watch fires too, because the protocol has no
 * error for it: the client reads again, and is refused then.
 */
function resume({ paths, watches, positionOf }: Translator, once: Once, lasting: Lasting): Plan {
  const since = once.relativeZxid;
  const resumed: Resumed[] = [
    ...once.data.map((path) =>
      watchOf(path, "data", (stat) => {
        if (stat === undefined) return eventTypes.deleted;
        return stat.mzxid > since ? eventTypes.dataChanged : undefined;
      }),
    ),
    ...once.exist.map((path) =>
      watchOf(path, "data", (stat) => (stat === undefined ? undefined : eventTypes.created)),
    ),
    ...once.child.map((path) =>
      watchOf(path, "child", (stat) => {
        if (stat === undefined) return eventTypes.deleted;
        return stat.pzxid > since ? eventTypes.childrenChanged : undefined;
      }),
    ),
  ];
  const requests: Encodable<IRequest>[] = [];
  const reads = resumed.map(({ path, sort, missed }) => {
    const node = paths.toNode(path);
    const watch = watches.add(sort, node);
    requests.push(watch.request);
    requests.push({ consistency: Consistency.EVENTUAL, exists: { path: node } });
    return { node, sort, watch, missed, place: requests.length - 1 };
  });
  const sorts = ["persistent", "recursive"] as const;
  const lastingOnes = sorts.flatMap((sort) =>
    lasting[sort].map((path) => {
      const node = paths.toNode(path);
      const watch = watches.add(sort, node, positionOf(since));
      return { node, watch, place: requests.push(watch.request) - 1 };
    }),
  );
  return {
    requests,
    reply: (answers) => {
      const events: ClientEvent[] = [];
      const later: ClientEvent[] = [];
      for (const { node, sort, watch, missed, place } of reads) {
        const answer = answers[place];
        codeOf(answer);
        const changed = sort === "child" ? eventTypes.childrenChanged : eventTypes.dataChanged;
        const type = codeOfWatch(answers[place - 1]) !== 0 ? changed : missed(answer?.exists?.stat);
        if (type !== undefined) events.push({ type, path: node });
        later.push(...watch.settle(type === undefined));
      }
      for (const { node, watch, place } of lastingOnes) {
        const isKept = codeOfWatch(answers[place]) === 0;
        if (!isKept) events.push({ type: eventTypes.dataChanged, path: node });
        later.push(...watch.settle(isKept));
      }
      return { ...ok, events, later };
    },
  };
}

function watchOf(path: string, sort: WatchSort, missed: Resumed["missed"]): Resumed {
  return { path, sort, missed };
}
