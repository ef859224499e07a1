import protobuf from "protobufjs";
import { PartsWriter } from "./parts-writer.ts";

/**
 * Writes 64-bit integers that fit in 32 bits without allocating an object for each. Nearly all
 * revisions and versions fit, and a response may hold thousands.
 */
class LeanWriter extends protobuf.BufferWriter {
  override int64(value: Parameters<protobuf.Writer["int64"]>[0]): protobuf.Writer {
    return isShort(value) ? this.uint32(value) : super.int64(value);
  }

  override uint64(value: Parameters<protobuf.Writer["uint64"]>[0]): protobuf.Writer {
    return isShort(value) ? this.uint32(value) : super.uint64(value);
  }
}

/** Encodes a message. */
export function encode(type: protobuf.Type, message: object): Uint8Array {
  return type.encode(message, new LeanWriter()).finish();
}

/** Encodes a message in parts, without copying its large values. */
export function encodeParts(type: protobuf.Type, message: object): readonly Buffer[] {
  const writer = new PartsWriter();
  type.encode(message, writer);
  return writer.parts();
}

/** Number of list items encoded in one step. */
const stepItems = 1_000;
/** Response fields that can be long, or that contain long fields. */
const longFields = /^(?:kvs|prev_kvs|responses|response_.*)$/;

/**
 * Encodes a message in parts, yielding after every thousand keys. Protobuf allows fields to appear
 * in any order, and a repeated field to be split.
 */
export function* encodeInSteps(
  type: protobuf.Type,
  message: object,
): Generator<void, readonly Buffer[], void> {
  const fields = Object.entries(message).filter(([, value]) => value !== undefined);
  const short = Object.fromEntries(fields.filter(([name]) => !longFields.test(name)));
  const parts = [encodeParts(type, short)];
  for (const [name, value] of fields.filter(([each]) => longFields.test(each))) {
    const { id, resolvedType } = type.fields[name] as protobuf.Field;
    const items = (Array.isArray(value) ? value : [value]) as object[];
    if (name.endsWith("kvs")) {
      for (let at = 0; at < items.length; at += stepItems) {
        parts.push(encodeParts(type, { [name]: items.slice(at, at + stepItems) }));
        if (items.length > 1) yield;
      }
      continue;
    }
    for (const item of items) {
      const inner = yield* encodeInSteps(resolvedType as protobuf.Type, item);
      const length = inner.reduce((sum, { byteLength }) => sum + byteLength, 0);
      const head = new protobuf.BufferWriter().uint32((id << 3) | 2).uint32(length);
      parts.push([head.finish() as Buffer], inner);
    }
  }
  return parts.flat();
}

function isShort(value: unknown): value is number {
  return typeof value === "number" && value >>> 0 === value;
}
