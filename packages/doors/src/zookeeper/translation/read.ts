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
  dataAndStat,
  names,
  namesAndStat,
  pathOnly,
  pathWatch,
  statOnly,
} from "../protocol/record.ts";
import type { ClientEvent, WatchSort } from "../watch-book.ts";
import {
  codeOf,
  codeOfNode,
  codeOfWatch,
  done,
  type Plan,
  type Reply,
  statOf,
  type Translator,
} from "./plan.ts";

/** ZooKeeper's servers answer reads from their own state, and so does the node. */
const consistency = Consistency.EVENTUAL;

/** `getData`. */
export function getData(from: JuteReader, translator: Translator): Plan {
  const { path, watch } = pathWatch.read(from);
  return watched(translator, watch ? "data" : undefined, path, {
    request: readData(translator, path),
    reply: replyData,
  });
}

/** `exists`, whose watch also waits for a node that does not exist. */
export function exists(from: JuteReader, translator: Translator): Plan {
  const { path, watch } = pathWatch.read(from);
  return watched(translator, watch ? "data" : undefined, path, {
    request: { consistency, exists: { path: translator.paths.toNode(path) } },
    reply: (answer) => {
      const error = codeOfNode(answer);
      if (error !== 0) return { error };
      const stat = answer?.exists?.stat;
      return stat === undefined ? { error: errorCode.noNode } : done(statOnly, { stat });
    },
    keepsWatch: true,
  });
}

/** `getChildren`, without the Stat of the parent. */
export function getChildren(from: JuteReader, translator: Translator): Plan {
  const { path, watch } = pathWatch.read(from);
  return watched(translator, watch ? "child" : undefined, path, {
    request: readChildren(translator, path),
    reply: (answer) =>
      allNames(translator, path, answer, ({ names: all }) => done(names, { names: all })),
  });
}

/** `getChildren2`, which also returns the parent's Stat. */
export function getChildren2(from: JuteReader, translator: Translator): Plan {
  const { path, watch } = pathWatch.read(from);
  return watched(translator, watch ? "child" : undefined, path, {
    request: readChildren(translator, path),
    reply: (answer) => allNames(translator, path, answer, (all) => done(namesAndStat, all)),
  });
}

/** `sync`: later reads see every write committed before it. */
export function sync(from: JuteReader, { paths }: Translator): Plan {
  const { path } = pathOnly.read(from);
  return {
    requests: [{ sync: { path: paths.toNode(path) } }],
    isFence: true,
    reply: ([answer]) => {
      const error = codeOf(answer);
      return error === 0 ? done(pathOnly, { path }) : { error };
    },
  };
}

/** The request for the data of a node. */
export function readData({ paths }: Translator, path: string): Encodable<IRequest> {
  return { consistency, get: { path: paths.toNode(path) } };
}

/** The request for the names of a node's children. */
export function readChildren(
  { paths }: Translator,
  path: string,
  after: string = "",
): Encodable<IRequest> {
  return { consistency, children: { path: paths.toNode(path), after } };
}

/** Builds the reply to `getData`, alone or in a `multiRead`. */
export function replyData(answer: IResponse | undefined): Reply {
  const error = codeOfNode(answer);
  if (error !== 0) return { error };
  const { data, isNull, stat } = answer?.node ?? {};
  return done(dataAndStat, { data: isNull === true ? undefined : data, stat: statOf(stat) });
}

/** Names of children with the Stat of their parent. */
interface Children {
  readonly names: readonly string[];
  readonly stat: IStat;
}

/** Fetches all pages of a child list, since ZooKeeper returns it in one response. */
export function allNames(
  translator: Translator,
  path: string,
  answer: IResponse | undefined,
  reply: (all: Children) => Reply,
  before: readonly string[] = [],
): Reply | Plan {
  const error = codeOfNode(answer);
  if (error !== 0) return { error };
  const { children = [], more = false, stat } = answer?.children ?? {};
  const known = before.length === 0 ? [] : [...before];
  for (const child of children) known.push(child.path);
  const last = known.at(-1);
  if (!more || last === undefined) return reply({ names: known, stat: statOf(stat) });
  return {
    requests: [readChildren(translator, path, last)],
    reply: ([next]) => allNames(translator, path, next, reply, known),
  };
}

/** A read that may set a watch. */
interface Watched {
  readonly request: Encodable<IRequest>;
  readonly reply: (answer: IResponse | undefined) => Reply | Plan;
  /** Whether to keep the watch if the node does not exist. */
  readonly keepsWatch?: boolean;
}

/** Registers the watch and then reads in the same step, so that no change is missed. */
function watched(
  { paths, watches }: Translator,
  sort: WatchSort | undefined,
  clientPath: string,
  { request, reply, keepsWatch = false }: Watched,
): Plan {
  if (sort === undefined) return { requests: [request], reply: ([answer]) => reply(answer) };
  const watch = watches.add(sort, paths.toNode(clientPath));
  return {
    requests: [watch.request, request],
    reply: ([begun, answer]) => {
      const refusal = codeOfWatch(begun);
      const made = refusal === 0 ? reply(answer) : { error: refusal };
      const error = "error" in made ? made.error : 0;
      const stays = error === 0 || (keepsWatch && error === errorCode.noNode);
      return followed(made, watch.settle(begun?.error === undefined && stays));
    },
  };
}

/** Attaches events to send after the final response of a reply or plan. */
function followed(made: Reply | Plan, later: readonly ClientEvent[]): Reply | Plan {
  if ("error" in made) return { ...made, later };
  return { ...made, reply: (answers) => followed(made.reply(answers), later) };
}
