import { Buffer } from "node:buffer";
import {
  type Encodable,
  type IResponse,
  type IServerFrame,
  type IWelcome,
  ServerFrame,
} from "@meridian/wire";
import type { WatchReport } from "../watches/watch-report.ts";

/** A report addressed to one watch. */
export class AddressedReport {
  /** Id of the request that opened the watch. */
  readonly watch: number;
  readonly report: WatchReport;
  /** Whether this is the watch's final report. Those are small, and no reason to end a watch. */
  readonly isLast: boolean;

  constructor(watch: number, report: WatchReport, isLast: boolean = false) {
    this.isLast = isLast;
    this.watch = watch;
    this.report = report;
  }
}

/** An item in a stream's output: a response or a watch report. */
export type FrameItem = Encodable<IResponse> | AddressedReport;

/**
 * Protobuf tags for field 3 of ServerFrame (a message) and fields 1 and 5 of WatchEvents (numbers).
 */
const eventsTag = 0x1a;
const watchTag = 0x08;
const laterResponsesTag = 0x28;

/** A frame that is ready to send: as a message, or encoded already. */
export type PackedFrame = Encodable<IServerFrame> | Buffer;

/**
 * Builds a frame, which is encoded if it has reports. A report is encoded once for all its watches
 * and copied into each frame: protobuf accepts the fields of a message in any order.
 */
export function packFrame(
  welcome: Encodable<IWelcome> | undefined,
  items: readonly FrameItem[],
): PackedFrame {
  const [first] = items;
  if (first instanceof AddressedReport && items.length === 1 && welcome === undefined) {
    return frameOf(first);
  }
  const responses: Encodable<IResponse>[] = [];
  for (const item of items) if (!(item instanceof AddressedReport)) responses.push(item);
  if (responses.length === items.length) return { welcome, responses };
  const parts: Uint8Array[] = [ServerFrame.encode({ welcome, responses })];
  let later = responses.length;
  for (const item of items) {
    if (item instanceof AddressedReport) addReport(parts, item, later);
    else later -= 1;
  }
  return Buffer.concat(parts);
}

/** Single-report frames by report, each with the watch id for which it was last built. */
const frames = new WeakMap<WatchReport, { readonly watch: number; readonly frame: Buffer }>();

/**
 * Builds a single-report frame. Watchers of the same path usually use the same watch id, so one
 * frame can serve thousands of them.
 */
function frameOf(item: AddressedReport): Buffer {
  const { watch, report } = item;
  const known = frames.get(report);
  if (known?.watch === watch) return known.frame;
  const parts: Uint8Array[] = [];
  addReport(parts, item, 0);
  const frame = Buffer.concat(parts);
  frames.set(report, { watch, frame });
  return frame;
}

function addReport(parts: Uint8Array[], { watch, report }: AddressedReport, later: number): void {
  const { body } = report;
  const own = [watchTag, ...varint(watch)];
  if (later > 0) own.push(laterResponsesTag, ...varint(later));
  const head = [eventsTag, ...varint(own.length + body.byteLength), ...own];
  parts.push(Uint8Array.from(head), body);
}

/** Encodes a protobuf varint: seven bits per byte, least significant first. */
function varint(value: number): readonly number[] {
  const bytes: number[] = [];
  let rest = value;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes.push((rest % 0x80) + 0x80);
  bytes.push(rest);
  return bytes;
}
