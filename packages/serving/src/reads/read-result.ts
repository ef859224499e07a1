import { excerptOf } from "@meridian/merge";
import {
  batchesOf,
  isNullDataMark,
  nullData,
  type Stat,
  type Tree,
  UnreadableValueError,
  validatePath,
} from "@meridian/tree";
import type { Encodable, IMultiRead, IReadResult, IRequest, IResponse } from "@meridian/wire";
import { mayHide, type Reader, refuseHidden, shownData } from "../access/visibility.ts";
import { encodeStat } from "../codec/change-codec.ts";
import { encodeRefusal, type Refusal } from "../refusal.ts";
import { responseBytes } from "../streams/frame-packer.ts";
import { siblingsOf, stateOf } from "./concurrent-values.ts";
import { readAround } from "./read-access.ts";
import { type NameSource, noNode, readChildren, visibleNames } from "./read-children.ts";
import type { LaterParts } from "./respond.ts";

/** Maximum size of a multi read's results in one response, including the Stat of each part. */
const manyBytesMax = 3 * 1024 * 1024;
/** Maximum size of results that come in several responses. Pulsar takes packets of 10 MB. */
export const inPartsBytesMax: number = 16 * 1024 * 1024;
const responseBytesMax = 256 * 1024;
const partBytes = 160;

const tooLarge = (bytesMax: number): Refusal => ({
  code: "TOO_LARGE",
  message: `the results of a multi read exceed ${bytesMax} bytes: read fewer znodes at once`,
});

/** Rejects a multi read that would be too large regardless of its results. */
export function refuseMany({ parts }: IMultiRead): Refusal | undefined {
  return parts.length * partBytes > manyBytesMax ? tooLarge(manyBytesMax) : undefined;
}

/** Divides the answer to a multi read among responses, if its caller takes several. */
export function inParts(
  { multiRead }: IRequest,
  { reads }: Encodable<IResponse>,
): LaterParts | undefined {
  if (multiRead?.inParts !== true || reads?.parts === undefined) return undefined;
  const bounds = { countMax: Infinity, bytesMax: responseBytesMax, bytesOf: responseBytes };
  return batchesOf<Encodable<IReadResult>>(reads.parts, bounds)
    .map((parts, at, all) => ({ reads: { parts, more: at < all.length - 1 } }))
    .values();
}

/** Executes a read that `reader` is allowed to make. */
export function read(
  tree: Tree,
  reader: Reader,
  request: IRequest,
  source: NameSource = tree,
): Encodable<IResponse> {
  try {
    const response = readAny(tree, reader, request, source);
    return request.part === undefined ? response : narrowed(response, request.part.name);
  } catch (error) {
    if (!(error instanceof UnreadableValueError)) throw error;
    return { error: encodeRefusal({ code: "CORRUPT", message: error.message }) };
  }
}

/** Replaces the data of a Get by an excerpt. A state is merged with others, and so stays whole. */
function narrowed(response: Encodable<IResponse>, name: string): Encodable<IResponse> {
  const { node, state } = response;
  const data = state === undefined && node?.data !== undefined && excerptOf(node.data, name);
  return data ? { ...response, node: { ...node, data } } : response;
}

function readAny(
  tree: Tree,
  reader: Reader,
  request: IRequest,
  source: NameSource,
): Encodable<IResponse> {
  if (request.multiRead !== undefined) return readMany(tree, reader, request.multiRead, source);
  const read = request.get ?? request.exists;
  const pending = read === undefined ? undefined : tree.provisionalNode(read.path);
  if (pending !== undefined) return readProvisional(request, pending.node);
  if (request.get !== undefined) {
    const { path, withState } = request.get;
    return withState ? { ...readNode(tree, path), ...stateOf(tree, path) } : readNode(tree, path);
  }
  if (request.exists !== undefined) {
    const stat = tree.stat(request.exists.path);
    return { exists: stat === undefined ? {} : { stat: encodeStat(stat) } };
  }
  if (request.children !== undefined) return readList(tree, reader, request.children, source);
  const path = request.getAccess?.path ?? request.descendants?.path;
  return path === undefined ? {} : (readAround(tree, reader, request, path) ?? noNode(path));
}

/** Reads a znode with its data and its concurrent values. */
function readNode(tree: Tree, path: string): Encodable<IResponse> {
  const found = tree.read(path);
  if (found === undefined) return noNode(path);
  const { data, stat } = found;
  const isMarked = data.byteLength === 0 && stat.version === 0 && hasNullMark(tree, path);
  const isNull = data === nullData || isMarked;
  const node = { path, data: shownData(path, data), isNull, stat: encodeStat(stat) };
  const siblings = stat.origin === undefined ? [] : siblingsOf(tree, path);
  return { node: siblings.length === 0 ? node : { ...node, siblings } };
}

function hasNullMark(tree: Tree, path: string): boolean {
  return tree.accessOf(path)?.some(isNullDataMark) === true;
}

/** Lists children. A znode that only a pending write has created has none yet. */
function readList(
  tree: Tree,
  reader: Reader,
  asked: NonNullable<IRequest["children"]>,
  source: NameSource,
): Encodable<IResponse> {
  const made = tree.provisionalNode(asked.path)?.node;
  if (made === undefined || tree.stat(asked.path) !== undefined)
    return readChildren(tree, reader, asked, source);
  return { children: { stat: encodeStat(made.stat) }, provisional: true };
}

/** Reads a znode with its pending provisional writes applied. */
function readProvisional(
  { get, exists }: IRequest,
  node: { readonly data: Uint8Array; readonly stat: Stat } | undefined,
): Encodable<IResponse> {
  const stat = node === undefined ? undefined : encodeStat(node.stat);
  if (get === undefined) return { exists: stat === undefined ? {} : { stat }, provisional: true };
  const { path } = get;
  if (node === undefined || exists !== undefined) return { ...noNode(path), provisional: true };
  return { node: { path, data: node.data, stat: encodeStat(node.stat) }, provisional: true };
}

function readMany(
  tree: Tree,
  reader: Reader,
  asked: IMultiRead,
  source: NameSource,
): Encodable<IResponse> {
  // Beyond one response, short names must not add up to more heap than a node has.
  const [bytesMax, nameBytes] = asked.inParts ? [inPartsBytesMax, 16] : [manyBytesMax, 4];
  const results: Encodable<IReadResult>[] = [];
  let bytes = 0;
  for (const { path, isChildren } of asked.parts) {
    const refusal = refusePart(tree, reader, path, isChildren);
    if (refusal !== undefined) results.push({ error: encodeRefusal({ ...refusal, message: "" }) });
    else if (isChildren) {
      // Hidden names count too, because they take time to process.
      const count = tree.stat(path)?.numChildren ?? 0;
      if ((bytes += nameBytes * count) > bytesMax) break;
      // A list is not divided, so it must fit one response.
      const listEnd = bytes + manyBytesMax - 4 * count;
      const names: string[] = [];
      for (const name of visibleNames(tree, reader, path, source)) {
        if ((bytes += Buffer.byteLength(name)) > listEnd)
          return { error: encodeRefusal(tooLarge(manyBytesMax)) };
        names.push(name);
      }
      results.push({ children: { names } });
    } else {
      const { data, isNull, stat } = readData(tree, path).node ?? {};
      results.push({ node: { data, isNull, stat } });
      bytes += data?.byteLength ?? 0;
    }
    if ((bytes += partBytes) > bytesMax) break;
  }
  return bytes > bytesMax
    ? { error: encodeRefusal(tooLarge(bytesMax)) }
    : { reads: { parts: results } };
}

function readData(tree: Tree, path: string): Encodable<IResponse> {
  const node = tree.provisionalNode(path)?.node;
  return node ? { node: { data: node.data, stat: encodeStat(node.stat) } } : readNode(tree, path);
}

function refusePart(
  tree: Tree,
  reader: Reader,
  path: string,
  isChildren: boolean,
): Pick<Refusal, "code"> | undefined {
  if (validatePath(path) !== undefined) return { code: "BAD_PATH" };
  const aspect = isChildren ? "children" : "data";
  const hidden = mayHide(tree) ? refuseHidden(tree, reader, aspect, { path }) : undefined;
  const pending = isChildren ? undefined : tree.provisionalNode(path);
  const isThere = pending === undefined ? tree.stat(path) : pending.node;
  return hidden ?? (isThere === undefined ? { code: "NO_NODE" } : undefined);
}
