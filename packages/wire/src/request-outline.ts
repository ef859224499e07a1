import { Buffer } from "node:buffer";
import protobuf from "protobufjs/minimal.js";
import { requestsField } from "./client-frame-portions.ts";
import {
  ClientFrame,
  type IClientFrame,
  type IRequest,
  Request,
} from "./generated/coordination.ts";
import { WireError } from "./wire-error.ts";

/** The wire type of messages, strings and bytes. */
const delimited = 2;
const outlines = new WeakSet<IRequest>();

/**
 * Decodes a frame whose one request has too many parts for the heap. That request keeps only its
 * numbers, and looks like an empty multi, so that the session can refuse it and go on.
 * Returns undefined if the frame has no request or several, or is unsound in another way too.
 */
export function clientFrameOutline(bytes: Buffer, partsMax: number): IClientFrame | undefined {
  try {
    return outlineOf(bytes, partsMax);
  } catch {
    // The caller reports the error that it already has.
    return undefined;
  }
}

function outlineOf(bytes: Buffer, partsMax: number): IClientFrame | undefined {
  const fields = fieldsOf(bytes);
  const [request, second] = fields.filter(({ number }) => number === requestsField);
  if (request === undefined || second !== undefined) return undefined;
  const numbers = fieldsOf(protobuf.Reader.create(request.value).bytes())
    .filter(({ type }) => type !== delimited)
    .map(({ whole }) => whole);
  const outline = { ...Request.decode(Buffer.concat(numbers)), multi: { operations: [] } };
  outlines.add(outline);
  const others = fields.filter((field) => field !== request).map(({ whole }) => whole);
  return { ...ClientFrame.decode(Buffer.concat(others), { left: partsMax }), requests: [outline] };
}

/** Whether a request is only what `clientFrameOutline` has left of it. */
export function isOutline(request: IRequest): boolean {
  return outlines.has(request);
}

/** One field of an encoded message. */
interface Field {
  readonly number: number;
  readonly type: number;
  /** Its bytes with the tag, and without. */
  readonly whole: Uint8Array;
  readonly value: Uint8Array;
}

/** No encoder repeats the fields of a frame or a request so often. */
const fieldsMax = 1_000;

function fieldsOf(bytes: Uint8Array): readonly Field[] {
  const reader = protobuf.Reader.create(bytes);
  const fields: Field[] = [];
  while (reader.pos < reader.len) {
    if (fields.length === fieldsMax) throw new WireError("TOO_MANY_PARTS", "too many fields");
    const start = reader.pos;
    const tag = reader.tag();
    const valueAt = reader.pos;
    const end = reader.skipType(tag & 7, 0, tag >>> 3).pos;
    const whole = bytes.subarray(start, end);
    fields.push({ number: tag >>> 3, type: tag & 7, whole, value: bytes.subarray(valueAt, end) });
  }
  return fields;
}
