import {
  formerBackendsPath,
  isMoveRecord,
  migrationRecordPath,
  nameOf,
  parentOf,
  UnreadableValueError,
} from "@meridian/tree";
import type { IResponse, IStat } from "@meridian/wire";
import type { PlatformView } from "../node/clusters.ts";
import { Unanswerable } from "./translation/plan.ts";

const migrationName = nameOf(migrationRecordPath("/"));
const backendsName = nameOf(formerBackendsPath("/"));

/**
 * The records that a migration keeps below its target. If the target is a queue or a group, its
 * clients would take them for a job or a member. So the door neither lists, counts nor reports
 * them. The tree deletes them with their parent.
 */
export class HiddenRecords {
  readonly #platform: Pick<PlatformView, "has" | "dataOf"> | undefined;

  constructor(platform: Pick<PlatformView, "has" | "dataOf"> | undefined) {
    this.#platform = platform;
  }

  /** Whether a path is that of a record. Without the znode, the name decides. */
  has(path: string): boolean {
    const name = nameOf(path);
    if (name !== migrationName) return name === backendsName;
    return this.#isMigrated(parentOf(path)) !== false;
  }

  /** Removes the records from a result for a path. `told` are those that its response names. */
  removeFrom<Result extends Partial<IResponse>>(
    path: string,
    result: Result,
    told: readonly string[] = [],
  ): Result {
    if (!tellsOfChildren(result)) return result;
    const { node, exists, children, access, count } = result;
    const names = children && this.#shown(path, children.names);
    const unlisted = (children?.names.length ?? 0) - (names?.length ?? 0);
    const named = told.filter((record) => parentOf(record) === path).length;
    const hidden = Math.max(unlisted, named, count?.records ?? 0, this.#countBelow(path));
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

  /** The number of records among a znode's children, as far as this node holds them. */
  #countBelow(path: string): number {
    const hasBackends = this.#platform?.has(formerBackendsPath(path)) === true;
    return Number(hasBackends) + Number(this.#isMigrated(path) === true);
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
      const record = migrationRecordPath(path);
      const data = this.#platform?.dataOf?.(record);
      return data && isMoveRecord({ path: record, data });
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
