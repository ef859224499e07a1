import { type IQueueQuery, MeridianError, type MeridianErrorCode } from "@meridian/wire";
import { joinPath } from "@meridian/zones";
import type { Child, ChildList, Listed } from "./result.ts";

/** The options with which a recipe lists the contenders for a lock, or a queue's free items. */
export interface InQueue {
  readonly queue?: IQueueQuery;
  readonly onlyLeaves?: boolean;
}

/** The usual page size. The server may return fewer entries. */
const pageMax = 1_000;
/** The largest page that servers return. */
const largePageMax = 10_000;

/**
 * Joins the pages of a list into the state that its first page has shown. If the children change
 * meanwhile, it starts once more with the largest pages, and then marks the list as mixed.
 */
export async function joinPages(
  startAfter: string,
  limit: number,
  readPage: (after: string, limit: number) => Promise<ChildList>,
  size: number = pageMax,
): Promise<ChildList> {
  const first = await readPage(startAfter, Math.min(limit, size));
  if (!first.more) return first;
  const children = [...first.children];
  let more = true;
  let isMixed = false;
  for (
    let last = children.at(-1);
    more && last && children.length < limit;
    last = children.at(-1)
  ) {
    const page = await readPage(last.name, Math.min(limit - children.length, size));
    isMixed ||= !continues(first, page);
    if (isMixed && size < largePageMax)
      return await joinPages(startAfter, limit, readPage, largePageMax);
    children.push(...page.children);
    ({ more } = page);
  }
  return { ...first, names: children.map(({ name }) => name), children, more, isMixed };
}

/** Whether a later page is known to have been the same when the first was read. */
function continues(first: ChildList, { stat, children, receipt }: ChildList): boolean {
  const from = first.receipt.position;
  const to = receipt.position;
  if (from.cluster !== to.cluster || from.incarnation !== to.incarnation) return false;
  if (stat.pzxid !== first.stat.pzxid || stat.cversion !== first.stat.cversion) return false;
  // A node that came with its zone may have a higher zxid, from another log.
  const isBetween = (zxid: number): boolean => from.index < zxid && zxid <= to.index;
  return children.every(({ stat: own }) => {
    if (own === undefined || from.index === to.index) return true;
    // The zxids of another region's eventual write do not tell when it arrived.
    const isComparable = own.origin === "" || own.origin === to.cluster;
    return isComparable && !isBetween(own.mzxid) && !isBetween(own.pzxid);
  });
}

/**
 * The children in the list of `parent`, for a recipe that needs the data of each.
 * @throws {MeridianError} with the code of the first child that is withheld.
 */
export function readable(
  parent: string,
  { children }: Pick<ChildList, "children">,
): readonly Child[] {
  for (const { name, withheld } of children) {
    if (withheld !== undefined) throw unreadable(parent, name, withheld);
  }
  return children;
}

/** Marks entries that were derived from a mixed list. */
export function listed<T>(from: { readonly isMixed?: boolean }, entries: readonly T[]): Listed<T> {
  return from.isMixed === true ? Object.assign([...entries], { isMixed: true as const }) : entries;
}

/** The error of an operation that needs the data of a withheld child. */
export function unreadable(parent: string, name: string, code: MeridianErrorCode): MeridianError {
  const cause = `the result needs the data of ${joinPath(parent, name)}, which is withheld`;
  return new MeridianError(code, `${cause}: read that znode to see why`);
}
