import { Consistency, type Encodable, type IRequest, type IResponse } from "@meridian/wire";
import type { JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import { errorCode } from "../protocol/error-code.ts";
import { dataAndStat, pathOnly, pathWatch, statOnly } from "../protocol/record.ts";
import type { WatchSort } from "../watch-book.ts";
import {
  codeOf,
  codeOfLimit,
  codeOfNode,
  done,
  type Plan,
  type Reply,
  statOf,
  type Translator,
} from "./plan.ts";

/** ZooKeeper servers serve reads from their local state, and so does the node. */
const consistency = Consistency.EVENTUAL;

/** Translates `getData`. */
export function getData(from: JuteReader, translator: Translator): Plan {
  const { path, watch } = pathWatch.read(from);
  return watched(translator, watch ? "data" : undefined, path, {
    request: { consistency, get: { path: translator.paths.toNode(path) } },
    reply: replyData,
  });
}

/** Translates `exists`, whose watch can also be set on a znode that does not exist. */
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
  });
}

/** Translates `getChildren`, which omits the parent's Stat. */
export function getChildren(from: JuteReader, translator: Translator): Plan {
  return planChildren(from, translator, false);
}

/** Translates `getChildren2`, which also returns the parent's Stat. */
export function getChildren2(from: JuteReader, translator: Translator): Plan {
  return planChildren(from, translator, true);
}

/** Translates `sync`, after which reads see every write that was committed before it. */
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

/** Builds the reply to `getData`, alone or in a `multiRead`. */
export function replyData(answer: Pick<IResponse, "error" | "node"> | undefined): Reply {
  const error = codeOfNode(answer);
  if (error !== 0) return { error };
  const { data, isNull, stat } = answer?.node ?? {};
  return done(dataAndStat, { data: isNull === true ? undefined : data, stat: statOf(stat) });
}

/**
 * Plans a read of a znode's children. A long list arrives in parts, all from the same state, and
 * each part is encoded on arrival.
 */
function planChildren(from: JuteReader, translator: Translator, withStat: boolean): Plan {
  const { path, watch } = pathWatch.read(from);
  const parts: Uint8Array[] = [];
  let count = 0;
  const take = ({ children }: IResponse): void => {
    const to = new JuteWriter();
    for (const name of children?.names ?? []) to.text(name);
    count += children?.names.length ?? 0;
    parts.push(to.packet().subarray(4));
  };
  const plan = watched(translator, watch ? "child" : undefined, path, {
    request: { consistency, children: { path: translator.paths.toNode(path), isWhole: true } },
    reply: (answer) => {
      const error = codeOfNode(answer);
      if (error !== 0) return { error };
      const stat = statOf(answer?.children?.stat);
      const write = (to: JuteWriter): void => {
        to.int(count);
        for (const part of parts) to.bytes(part);
        if (withStat) statOnly.write(to, { stat });
      };
      return { error, write };
    },
  });
  return { ...plan, take };
}

/** A read that may set a watch. */
interface Watched {
  readonly request: Encodable<IRequest>;
  readonly reply: (answer: IResponse | undefined) => Reply;
}

/**
 * Plans a read that may set a watch. The node sets the watch atomically with the read, unless the
 * read fails.
 */
function watched(
  { paths, watches }: Translator,
  sort: WatchSort | undefined,
  clientPath: string,
  { request, reply }: Watched,
): Plan {
  if (sort === undefined) return { requests: [request], reply: ([answer]) => reply(answer) };
  const { id, watch, keep } = watches.add(sort, paths.toNode(clientPath));
  return {
    requests: [{ ...request, id, thenWatch: watch }],
    reply: ([answer]) => {
      const error = codeOfLimit(answer);
      if (error !== 0) return { error };
      if (answer?.error === undefined && !keep()) return { error: errorCode.systemError };
      return { ...reply(answer), isWatch: true };
    },
  };
}
