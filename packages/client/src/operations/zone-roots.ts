import {
  ErrorCode,
  errorCodeNumber,
  type IChildren,
  type IChildrenResult,
  type INode,
  type IResponse,
  MeridianError,
} from "@meridian/wire";
import { joinPath } from "@meridian/zones";
import { existsDraft, getDraft } from "./draft.ts";
import type { DraftRequest } from "./request.ts";

/** Routes the read of a zone's root. Rejects with the read's error. */
type RootReader = (path: string, draft: () => DraftRequest) => Promise<IResponse>;

const atOnceMax = 16;
/** A page ends after the child with which it exceeds this size, as the servers' pages do. */
const pageBytesMax = 2 * 1024 * 1024;
const statBytes = 144;
/** Maximum time for which a lost cluster delays the list of a zone above its own. */
const rootMsMax = 2_000;

/** The time that the read of a root may take, of the time that its list has left. */
export function rootDeadlineMs(leftMs: number = Infinity): number {
  return Math.min(rootMsMax, leftMs / 2);
}

/** Whether a listed child begins another zone, and must be read by its own path. */
export function isPlaceholder({ withheld }: { readonly withheld?: number | undefined }): boolean {
  return withheld === ErrorCode.MOVED;
}

/**
 * Replaces the placeholders in a page of children. A root that cannot be read is marked with the
 * error. The page ends early if the roots' data makes it too large.
 */
export async function withZoneRoots(
  { path: parent, withData }: Pick<IChildren, "path" | "withData">,
  page: IChildrenResult,
  read: RootReader,
): Promise<IChildrenResult> {
  const readRoot = async (child: INode): Promise<INode> => {
    const path = joinPath(parent, child.path);
    const blank = { ...child, data: new Uint8Array(0), stat: undefined };
    try {
      const { node, exists } = await read(path, () => (withData ? getDraft : existsDraft)(path));
      const { stat } = node ?? exists ?? {};
      const withheld = stat === undefined ? ErrorCode.NO_NODE : ErrorCode.UNSPECIFIED;
      return { ...blank, data: node?.data ?? blank.data, stat, withheld };
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      return { ...blank, withheld: errorCodeNumber(error.code) };
    }
  };
  const unread = page.children.filter(isPlaceholder);
  const children: INode[] = [];
  let roots: INode[] = [];
  let bytes = 0;
  for (const listed of page.children) {
    if (bytes > pageBytesMax) return { ...page, children, more: true };
    if (listed === unread[0]) roots = await Promise.all(unread.splice(0, atOnceMax).map(readRoot));
    const child = (isPlaceholder(listed) && roots.shift()) || listed;
    children.push(child);
    bytes += statBytes + 3 * child.path.length + child.data.byteLength;
  }
  return { ...page, children };
}
