import { nullData } from "@meridian/merge";
import {
  errorCodeName,
  type INode,
  type IResponse,
  type ISibling,
  type IStat,
  MeridianError,
  type MeridianErrorCode,
} from "@meridian/wire";
import type { NodeStream } from "../connection/node-stream.ts";
import { type Receipt, receiptOf, type SettledState, type Stat } from "./receipt.ts";
import { textOf } from "./text.ts";

/** The result of a create or a set. */
export interface Written {
  /** The path of the znode. For a sequential znode, it includes the ten-digit sequence number. */
  readonly path: string;
  readonly stat: Stat;
  readonly receipt: Receipt;
  /**
   * The final outcome of the write. The promise resolves immediately with COMMITTED unless the
   * receipt is `provisional`, in which case it resolves once the region has reconnected to the
   * owner.
   */
  readonly settled: Promise<SettledState>;
}

/** The result of a delete or a sync. */
export interface Done {
  readonly receipt: Receipt;
  /** The final outcome of the write; see `Written.settled`. */
  readonly settled: Promise<SettledState>;
}

/** One of several values that regions wrote to a znode concurrently. */
export interface Sibling {
  readonly data: Uint8Array;
  /** The data as UTF-8 text. */
  readonly text: string;
  /** Region that wrote the value. */
  readonly region: string;
  /** Time of the write in milliseconds since 1970, or 0 if unknown. */
  readonly timeMs: number;
}

/** A znode as returned by a read. The data is a copy that the caller owns. */
export class NodeValue {
  readonly path: string;
  readonly data: Uint8Array;
  readonly stat: Stat;
  readonly receipt: Receipt;
  /**
   * All values that regions wrote concurrently, starting with `data`. Empty if there is only one
   * value or if the zone does not keep siblings.
   */
  readonly siblings: readonly Sibling[];

  constructor(
    path: string,
    data: Uint8Array,
    stat: Stat,
    receipt: Receipt,
    siblings: readonly Sibling[] = [],
  ) {
    this.siblings = siblings;
    this.path = path;
    this.data = data;
    this.stat = stat;
    this.receipt = receipt;
  }

  /**
   * The data as text, including any byte order mark.
   * @throws {MeridianError} UNSUPPORTED for data that is not UTF-8.
   */
  get text(): string {
    return textOf(this.path, this.data);
  }
}

/** The result of an existence check. */
export interface Existence {
  readonly exists: boolean;
  /** The znode's Stat, or undefined if the znode does not exist. */
  readonly stat: Stat | undefined;
  readonly receipt: Receipt;
}

/** A child of a znode. */
export interface Child {
  readonly name: string;
  /** The child's Stat, if stats or data were requested. */
  readonly stat: Stat | undefined;
  /** The child's data, if requested. It is empty if `withheld` is set. */
  readonly data: Uint8Array | undefined;
  /**
   * Why the requested data or Stat is missing: the error of reading this child, such as
   * PERMISSION_DENIED, RESIDENCY_DENIED or the outage of the zone that it begins.
   */
  readonly withheld?: MeridianErrorCode;
}

/** The children of a znode, sorted by name in UTF-16 code unit order. */
export interface ChildList {
  readonly names: readonly string[];
  /** The children in the order of `names`, with their Stat and data if requested. */
  readonly children: readonly Child[];
  /** The Stat of the parent. */
  readonly stat: Stat;
  /** Whether more children remain beyond the limit. */
  readonly more: boolean;
  /**
   * Whether the list may mix several states, because it took several requests and kept changing. It
   * still has every child that existed throughout. `stat` and `receipt` are those of its start.
   */
  readonly isMixed: boolean;
  readonly receipt: Receipt;
}

/** A recipe's list. It is a snapshot, unless it has `isMixed` as a `ChildList` may. */
export type Listed<T> = readonly T[] & { readonly isMixed?: true };

/** The result of one part of a multi. `stat` is undefined for checks and deletions. */
export interface MultiPart {
  readonly path: string;
  readonly stat: Stat | undefined;
}

/** The result of a multi. */
export interface MultiDone extends Done {
  /** The result of each operation, in request order. */
  readonly parts: readonly MultiPart[];
}

/**
 * The outcome of one part of a refused multi. One part is `failed`. Earlier parts were rolled back,
 * and later parts were not attempted.
 */
type MultiOutcomeName = "undone" | "failed" | "untried";

/**
 * Thrown when a multi is refused, in which case nothing was changed. `parts` holds the error code
 * of the part that failed, and "" for the others.
 */
export class MultiError extends MeridianError {
  /** The error code of the part that failed, and "" for each of the others. */
  readonly parts: readonly (MeridianErrorCode | "")[];

  constructor(error: MeridianError, parts: readonly (MeridianErrorCode | "")[]) {
    const { hint, retryAfterMs } = error;
    super(error.code, error.description, { cause: error, hint, retryAfterMs });
    this.parts = parts;
  }

  /** Index of the part that failed; -1 if the multi was refused before any part was tried. */
  get failedAt(): number {
    return this.parts.findIndex((code) => code !== "");
  }

  /** The outcome of each part. */
  get outcomes(): readonly MultiOutcomeName[] {
    const { failedAt } = this;
    return this.parts.map((_, at) => {
      if (at === failedAt) return "failed";
      return at < failedAt ? "undone" : "untried";
    });
  }
}

/** The node that gave a response, as its stream knows it. */
export type Source = Pick<NodeStream, "welcome" | "servedBy">;

/** A response, and the stream that delivered it. */
export interface Answer {
  readonly response: IResponse;
  readonly stream: Source;
  /** The cluster that owns the path. */
  readonly owner: string;
  /** See `Receipt.aheadOfWatch`. */
  readonly isAheadOfWatch?: true;
}

/** Fetches the outcome of a provisional write. */
type Settling = (receiptId: string) => Promise<SettledState>;

/** A completed write. Its final outcome is fetched only on demand. */
export class FinishedWrite implements Done {
  readonly receipt: Receipt;
  readonly #receiptId: string;
  readonly #settling: Settling;

  constructor(answer: Answer, settling: Settling) {
    this.receipt = receipt(answer);
    this.#receiptId = answer.response.receiptId;
    this.#settling = settling;
  }

  get settled(): Promise<SettledState> {
    if (this.#receiptId === "") return Promise.resolve("COMMITTED");
    return this.#settling(this.#receiptId);
  }
}

class WrittenNode extends FinishedWrite implements Written {
  readonly path: string;
  readonly stat: Stat;

  constructor(answer: Answer, settling: Settling, node: INode) {
    super(answer, settling);
    this.path = node.path;
    this.stat = present(node.stat);
  }
}

/** Builds the receipt for a response. */
export function receipt({ response, stream, owner, isAheadOfWatch }: Answer): Receipt {
  if (stream.welcome === undefined || stream.servedBy === undefined) throw malformed("a welcome");
  const made = receiptOf(response, stream.welcome, stream.servedBy, owner);
  return isAheadOfWatch ? { ...made, aheadOfWatch: true } : made;
}

/** Builds the result of a create or a set. */
export function written(answer: Answer, settling: Settling): Written {
  const { node } = answer.response;
  if (node === undefined) throw malformed("the znode");
  return new WrittenNode(answer, settling, node);
}

/** Builds the result of `get`. */
export function nodeValue(answer: Answer): NodeValue {
  const { node } = answer.response;
  if (node === undefined) throw malformed("the znode");
  // Copy the data, so that a small value does not keep its large frame in memory.
  const data = node.isNull ? nullData : new Uint8Array(node.data);
  const siblings = node.siblings.map(siblingOf);
  return new NodeValue(node.path, data, present(node.stat), receipt(answer), siblings);
}

function siblingOf({ data, region, timeMs }: ISibling): Sibling {
  const own = new Uint8Array(data);
  return { data: own, text: new TextDecoder().decode(own), region, timeMs };
}

/** Builds the result of `exists`. */
export function existence(answer: Answer): Existence {
  const stat = answer.response.exists?.stat;
  return { exists: stat !== undefined, stat, receipt: receipt(answer) };
}

/** Builds one page of children. */
export function childPage(answer: Answer, withData: boolean): ChildList {
  const { children } = answer.response;
  if (children === undefined) throw malformed("the children");
  const list = children.children.map(({ path: name, stat, data, withheld }): Child => {
    const child = { name, stat, data: withData ? new Uint8Array(data) : undefined };
    return withheld ? { ...child, withheld: errorCodeName(withheld) } : child;
  });
  return {
    names: list.map(({ name }) => name),
    children: list,
    stat: present(children.stat),
    more: children.more,
    isMixed: false,
    receipt: receipt(answer),
  };
}

/** The result of a multi. */
export class FinishedMulti extends FinishedWrite implements MultiDone {
  readonly parts: readonly MultiPart[];

  /** `paths` holds each operation's path, for results that do not include one. */
  constructor(answer: Answer, settling: Settling, paths: readonly string[]) {
    super(answer, settling);
    const { multi } = answer.response;
    if (multi === undefined) throw malformed("the parts");
    this.parts = paths.map((path, place) => {
      const node = multi.parts[place]?.node;
      return { path: node?.path || path, stat: node?.stat };
    });
  }
}

/** Builds the error for a refused multi, with the error code of each part if known. */
export function multiError(error: MeridianError, response: IResponse | undefined): MeridianError {
  const parts = response?.multi?.parts;
  if (parts === undefined) return error;
  return new MultiError(
    error,
    parts.map(({ code }) => (code === 0 ? "" : errorCodeName(code))),
  );
}

function present(stat: IStat | undefined): IStat {
  if (stat === undefined) throw malformed("the stat");
  return stat;
}

function malformed(what: string): MeridianError {
  return new MeridianError("CORRUPT", `the response is missing ${what}`);
}
