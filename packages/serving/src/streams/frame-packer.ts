import { invariant } from "@meridian/transport";
import type { Encodable, IChildrenResult, IResponse, IServerFrame, IWelcome } from "@meridian/wire";
import type { LaterParts } from "../reads/respond.ts";
import { AddressedReport, type FrameItem, type PackedFrame, packFrame } from "./server-frame.ts";
import type { WatchReport } from "../watches/watch-report.ts";

/**
 * Frame size limit, well below the 4 MiB that transports accept, so one more response always fits.
 */
const frameBytesMax = 1024 * 1024;
/** An item of at least this size gets its own frame, which avoids copying its values. */
const largeBytesMin = 64 * 1024;

/**
 * Collects the responses and watch reports of a stream and packs them into frames of limited size.
 * Responses and reports are sent in the order in which they were created.
 */
export class FramePacker {
  /** Whether a count is among the items since the packer was last empty. */
  hasCount = false;
  #welcome: Encodable<IWelcome> | undefined;
  #items: FrameItem[] = [];
  /** Approximate size of each item in bytes. */
  #sizes: number[] = [];
  #bytes = 0;
  #reports = 0;
  #reportBytes = 0;
  #lastBytes = 0;
  /** The remaining parts of queued responses. Each part replaces the previous one in the queue. */
  #rests: Map<FrameItem, LaterParts> | undefined;

  /** Approximate size of all waiting items. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Number of waiting items. */
  get size(): number {
    return this.#items.length;
  }

  /** Like `bytes`, but without the reports, whose content is shared. */
  get responseBytes(): number {
    return this.#bytes - this.#lastBytes - this.#reportBytes;
  }

  /** Whether a multi-part response is queued. */
  get hasLongAnswer(): boolean {
    return this.#rests !== undefined;
  }

  /** Number of queued reports, excluding each watch's final report. */
  get reports(): number {
    return this.#reports;
  }

  /** Approximate size of the reports counted by `reports`. */
  get reportBytes(): number {
    return this.#reportBytes;
  }

  get isEmpty(): boolean {
    return this.#items.length === 0 && this.#welcome === undefined;
  }

  welcome(welcome: Encodable<IWelcome>): void {
    this.#welcome = welcome;
  }

  respond(response: Encodable<IResponse>, rest?: LaterParts): void {
    if (rest !== undefined) (this.#rests ??= new Map()).set(response, rest);
    this.hasCount ||= response.count !== undefined;
    this.#add(response, responseBytes(response));
  }

  /** Queues a report for a watch. See `AddressedReport` for `isLast`. */
  report(watch: number, report: WatchReport, isLast: boolean = false): void {
    this.#add(new AddressedReport(watch, report, isLast), report.bytes);
    if (isLast) return void (this.#lastBytes += report.bytes);
    this.#reports += 1;
    this.#reportBytes += report.bytes;
  }

  /**
   * Removes the oldest items as a frame: at least one item, and no more than about `roomBytes`.
   * Call this only while the packer is not empty.
   */
  take(roomBytes: number = Infinity): PackedFrame {
    invariant(!this.isEmpty, "a frame has at least one item");
    return this.#takeLarge() ?? this.#takeFrame(Math.min(roomBytes, frameBytesMax));
  }

  /** Removes the oldest item if it holds large values, and returns it as a frame. */
  #takeLarge(): Encodable<IServerFrame> | undefined {
    const first = this.#items[0];
    const bytes = this.#sizes[0] ?? 0;
    if (first === undefined || bytes < largeBytesMin || this.#welcome !== undefined)
      return undefined;
    if (!(first instanceof AddressedReport)) {
      if (first.node === undefined) return undefined;
      this.#remove(1, bytes);
      return { responses: [first] };
    }
    // For a report with many small events, it is cheaper to encode once for all of its watches.
    const { content } = first.report;
    if (bytes < largeBytesMin * (content.events?.length ?? 0)) return undefined;
    this.#remove(1, bytes);
    return { events: [{ ...content, watch: first.watch }] };
  }

  /**
   * Drops all reports except those that end a watch. Returns, for each watch, the first dropped
   * report that has events.
   */
  dropReports(): ReadonlyMap<number, WatchReport> {
    const lost = new Map<number, WatchReport>();
    const items = this.#items;
    const sizes = this.#sizes;
    this.#clearSaid();
    for (const [at, one] of items.entries()) {
      if (!(one instanceof AddressedReport)) this.#add(one, sizes[at] ?? 0);
      else if (one.report.isEnd) this.report(one.watch, one.report);
      else if (one.report.hasEvents && !lost.has(one.watch)) lost.set(one.watch, one.report);
    }
    return lost;
  }

  /** Drops all queued items. */
  clear(): void {
    this.#welcome = undefined;
    this.#rests = undefined;
    this.#clearSaid();
  }

  #add(one: FrameItem, bytes: number): void {
    this.#bytes += bytes;
    if (this.#items.length === 0) {
      // Most streams send one item at a time, and a one-element array literal uses a tenth of the
      // memory of an empty array that has grown.
      this.#items = [one];
      this.#sizes = [bytes];
      return;
    }
    this.#items.push(one);
    this.#sizes.push(bytes);
  }

  #takeFrame(bytesMax: number): PackedFrame {
    const welcome = this.#welcome;
    this.#welcome = undefined;
    if (this.#bytes <= bytesMax && this.#rests === undefined) {
      const items = this.#items;
      this.#clearSaid();
      return packFrame(welcome, items);
    }
    let end = 0;
    let bytes = 0;
    for (const one of this.#items) {
      const next = this.#sizes[end] ?? 0;
      if (bytes + next > bytesMax && end > 0) break;
      bytes += next;
      end += 1;
      if (this.#rests?.has(one) === true) break;
    }
    const items = this.#remove(end, bytes);
    this.#goOnAfter(items.at(-1));
    return packFrame(welcome, items);
  }

  /** If a response has another part, puts that part at the front of the queue. */
  #goOnAfter(last: FrameItem | undefined): void {
    const rests = this.#rests;
    const rest = last && rests?.get(last);
    if (rests === undefined || rest === undefined || last === undefined) return;
    invariant(!(last instanceof AddressedReport), "only answers have further parts");
    rests.delete(last);
    const next = { ...last, children: undefined, ...rest.next().value };
    if ((next.children ?? next.reads)?.more === true) rests.set(next, rest);
    else if (rests.size === 0) this.#rests = undefined;
    const bytes = responseBytes(next);
    this.#items.unshift(next);
    this.#sizes.unshift(bytes);
    this.#bytes += bytes;
  }

  /** Removes the oldest `count` items, whose sizes add up to `bytes`. */
  #remove(count: number, bytes: number): readonly FrameItem[] {
    const items = this.#items.splice(0, count);
    this.#sizes.splice(0, count);
    this.#bytes -= bytes;
    this.hasCount &&= this.#items.length > 0;
    for (const one of items) {
      if (!(one instanceof AddressedReport)) continue;
      if (one.isLast) this.#lastBytes -= one.report.bytes;
      else {
        this.#reports -= 1;
        this.#reportBytes -= one.report.bytes;
      }
    }
    invariant(this.#reports <= this.#items.length, "every counted report waits in the packer");
    invariant(this.#items.length > 0 || this.#bytes === 0, "an empty packer counts no bytes");
    return items;
  }

  #clearSaid(): void {
    this.#items = [];
    this.#sizes = [];
    this.#bytes = 0;
    this.#reports = 0;
    this.#reportBytes = 0;
    this.#lastBytes = 0;
    this.hasCount = false;
  }
}

/** Approximate size of a Stat, including its surrounding tags and lengths. */
const baseBytes = 160;

/** Approximate size of an encoded response. */
export function responseBytes({
  node,
  children,
  multi,
  reads,
  paths,
  access,
  error,
}: Encodable<IResponse>): number {
  let bytes = baseBytes + (error?.message?.length ?? 0);
  if (node !== undefined) bytes += nodeBytes(node);
  if (children !== undefined) bytes += childrenBytes(children);
  if (multi !== undefined) bytes += multiBytes(multi);
  for (const part of reads?.parts ?? []) bytes += responseBytes(part);
  return (paths ?? access) ? bytes + listBytes({ paths, access }) : bytes;
}

function multiBytes({ parts = [] }: NonNullable<Encodable<IResponse>["multi"]>): number {
  let bytes = 0;
  for (const part of parts) bytes += baseBytes + nodeBytes(part.node ?? {});
  return bytes;
}

function listBytes({ paths, access }: Encodable<IResponse>): number {
  const names = paths?.paths ?? access?.access?.entries?.map(({ id = "" }) => id);
  return childrenBytes({ names });
}

function childrenBytes({ children = [], names = [] }: Encodable<IChildrenResult>): number {
  let bytes = baseBytes;
  for (const name of names) bytes += 4 + name.length;
  for (const child of children) bytes += nodeBytes(child);
  return bytes;
}

function nodeBytes(node: NonNullable<Encodable<IResponse>["node"]>): number {
  const { path = "", data, stat } = node;
  return (stat === undefined ? 16 : baseBytes) + path.length + (data?.byteLength ?? 0);
}
