import {
  formerBackendsPath,
  migrationRecordPath,
  nameOf,
  UnreadableValueError,
} from "@meridian/tree";
import type { IResponse, IStat } from "@meridian/wire";
import type { PlatformView } from "../node/clusters.ts";
import { Unanswerable } from "./translation/plan.ts";

const migrationName = nameOf(migrationRecordPath("/"));
const backendsName = nameOf(formerBackendsPath("/"));
/** How every release begins the record of a migration. An application's znode may have its name. */
const migrationStart = Buffer.from('{"format":1,"source":');

/**
 * The records that a migration keeps below its target. If the target is a queue or a group, its
 * clients would take them for a job or a member. So the door neither lists nor counts them, and
 * deletes them with their parent.
 */
export class HiddenRecords {
  readonly #platform: Pick<PlatformView, "has" | "dataOf"> | undefined;

  constructor(platform: Pick<PlatformView, "has" | "dataOf"> | undefined) {
    this.#platform = platform;
  }

  /** The paths of the records among a znode's children, as far as this node holds them. */
  below(path: string): readonly string[] {
    const backends = formerBackendsPath(path);
    const found = this.#platform?.has(backends) === true ? [backends] : [];
    if (this.#isMigrated(path) === true) found.push(migrationRecordPath(path));
    return found;
  }

  /** Removes the records from the node's result for a path. */
  removeFrom<Result extends Partial<IResponse>>(path: string, result: Result): Result {
    if (!tellsOfChildren(result)) return result;
    const { node, exists, children, access, count } = result;
    const names = children && this.#shown(path, children.names);
    const unlisted = (children?.names.length ?? 0) - (names?.length ?? 0);
    const hidden = Math.max(unlisted, this.below(path).length);
    if (hidden === 0) return result;
    return {
      ...result,
      node: lowered(node, hidden),
      exists: lowered(exists, hidden),
      children: lowered(children && { ...children, names }, hidden),
      access: lowered(access, hidden),
      count: count && { ...count, count: Math.max(0, count.count - hidden) },
    };
  }

  /** A list may come from a home whose zone this node does not hold. The name decides then. */
  #shown(path: string, names: readonly string[]): readonly string[] {
    if (!names.includes(migrationName) && !names.includes(backendsName)) return names;
    const isOwn = this.#isMigrated(path) === false;
    return names.filter((name) => name !== backendsName && (name !== migrationName || isOwn));
  }

  /** Whether the child with the record's name is a record; undefined if this node has none. */
  #isMigrated(path: string): boolean | undefined {
    try {
      const data = this.#platform?.dataOf?.(migrationRecordPath(path));
      return data && migrationStart.equals(data.subarray(0, migrationStart.length));
    } catch (cause) {
      if (!(cause instanceof UnreadableValueError)) throw cause;
      throw new Unanswerable(cause.message, { cause });
    }
  }
}

function tellsOfChildren({ node, exists, children, access, count }: Partial<IResponse>): boolean {
  const number = count?.count ?? (node ?? exists ?? access)?.stat?.numChildren ?? 0;
  return number > 0 || children !== undefined;
}

function lowered<Result extends { readonly stat?: IStat | undefined }>(
  result: Result | undefined,
  hidden: number,
): Result | undefined {
  if (result?.stat === undefined) return result;
  const numChildren = Math.max(0, result.stat.numChildren - hidden);
  return { ...result, stat: { ...result.stat, numChildren } };
}
