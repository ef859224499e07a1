import protobuf from "protobufjs";
import { EtcdError, refusal, StatusCode } from "../protocol/status.ts";
import type { OpenCall } from "./open-calls.ts";

/** A smaller request has too few fields to matter. */
const countedBytesMin = 512;
/** Maximum number of fields. Two levels of full transactions have about 70,000. */
export const fieldsMax = 125_000;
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
 * @throws {EtcdError} if it is malformed, or the node refuses it.
 */
export function decodeRequest(type: protobuf.Type, bytes: Uint8Array, charge?: OpenCall): object {
  if (bytes.byteLength < countedBytesMin) return decode(type, bytes);
  const reader = new CountingReader(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
  const request = decode(type, reader);
  chargeFields(charge, bytes.byteLength, reader.fields);
  return request;
}

/** Makes the fields of a request count for the rest of its call. */
export function chargeFields(charge: OpenCall | undefined, bytes: number, fields: number): void {
  if (bytes >= countedBytesMin) charge?.keep(fields * fieldBytes);
}

/** The error for a request that is nested more deeply than any that etcd accepts. */
export function nestedTooDeeply(): EtcdError {
  const message = "meridian: the request is nested too deeply; transactions may nest 128 levels";
  return new EtcdError(StatusCode.INVALID_ARGUMENT, message, { meridianCode: "TOO_LARGE" });
}

function decode(type: protobuf.Type, from: Uint8Array | protobuf.Reader): object {
  try {
    return type.decode(from);
  } catch (cause) {
    if (cause instanceof EtcdError) throw cause;
    // protobufjs has no type or code for this error.
    if ((cause as Error).message === "max depth exceeded") throw nestedTooDeeply();
    const message = "grpc: error unmarshalling request: unexpected EOF";
    throw new EtcdError(StatusCode.INTERNAL, message, { cause });
  }
}
