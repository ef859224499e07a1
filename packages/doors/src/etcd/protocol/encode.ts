import { PartsWriter } from "@meridian/wire";
import protobuf from "protobufjs";

/**
 * Writes integers of 64 bits that fit into 32 without an object for each: nearly all revisions and
 * versions do, and an answer may hold thousands.
 */
class LeanWriter extends protobuf.BufferWriter {
  override int64(value: Parameters<protobuf.Writer["int64"]>[0]): protobuf.Writer {
    return isShort(value) ? this.uint32(value) : super.int64(value);
  }

  override uint64(value: Parameters<protobuf.Writer["uint64"]>[0]): protobuf.Writer {
    return isShort(value) ? this.uint32(value) : super.uint64(value);
  }
}

/** A message in bytes. */
export function encode(type: protobuf.Type, message: object): Uint8Array {
  return type.encode(message, new LeanWriter()).finish();
}

/** A message in parts, without a copy of its large values. */
export function encodeParts(type: protobuf.Type, message: object): readonly Buffer[] {
  const writer = new PartsWriter();
  type.encode(message, writer);
  return writer.parts();
}

function isShort(value: unknown): value is number {
  return typeof value === "number" && value >>> 0 === value;
}
