import protobuf from "protobufjs";
import { refusal } from "../protocol/status.ts";
import type { OpenCall } from "./open-calls.ts";

/** A smaller request has too few fields to matter. */
const countedBytesMin = 512;
/** Maximum number of fields. Two levels of full transactions have about 70,000. */
const fieldsMax = 125_000;
/** An empty message is two bytes on the wire, and an object in the heap. */
const fieldBytes = 64;

/** Gives up on a message with too many fields, before they are all in the heap. */
class CountingReader extends protobuf.BufferReader {
  fields = 0;

  override tag(): number {
    if ((this.fields += 1) > fieldsMax) throw refusal("requestTooLarge");
    return super.tag();
  }
}

/**
 * Decodes a request. With `charge`, its fields count for the rest of the call.
 * @throws {EtcdError} if the node refuses it. Other errors mean that it is malformed.
 */
export function decodeRequest(type: protobuf.Type, bytes: Uint8Array, charge?: OpenCall): object {
  if (bytes.byteLength < countedBytesMin) return type.decode(bytes);
  const reader = new CountingReader(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
  const request = type.decode(reader);
  charge?.keep(reader.fields * fieldBytes);
  return request;
}

/**
 * Does for JSON what `decodeRequest` does, before it is parsed.
 * @throws {EtcdError}
 */
export function countJson(text: string, charge?: OpenCall): void {
  if (text.length < countedBytesMin) return;
  let fields = 0;
  for (const mark of "{,") {
    for (let at = text.indexOf(mark); at >= 0; at = text.indexOf(mark, at + 1))
      if ((fields += 1) > fieldsMax) throw refusal("requestTooLarge");
  }
  charge?.keep(fields * fieldBytes);
}
