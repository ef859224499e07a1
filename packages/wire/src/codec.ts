import { Buffer, isUtf8 } from "node:buffer";
import protobuf, { type Reader } from "protobufjs/minimal.js";
import type { Allocator } from "./byte-pool.ts";
import { WireError } from "./wire-error.ts";
import { Writer } from "./writer.ts";

/**
 * The input of `encode` for a message of type T. Missing fields take their default, at every depth.
 * Every decoded T is valid input.
 */
export type Encodable<T> = T extends string | number | boolean | Uint8Array | undefined
  ? T
  : T extends readonly (infer Item)[]
    ? readonly Encodable<Item>[]
    : { readonly [Key in keyof T]?: Encodable<T[Key]> | undefined };

/** Converts messages of one type to bytes and back. */
export interface Codec<T> {
  /** Name of the message in its proto file. */
  readonly name: string;
  /**
   * Encodes a message into a new buffer of the exact size. The caller owns the buffer.
   * @throws {WireError} BAD_INTEGER if a number does not fit its field.
   */
  encode(message: Encodable<T>): Buffer;
  /** Like `encode`, for a message that is kept: a small one is a slice of `pool`. */
  encodeIn(pool: Allocator, message: Encodable<T>): Buffer;
  /**
   * Encodes a message into several parts, in order, with the same bytes as `encode`. Large values
   * are referenced rather than copied, and must not change until all parts are sent. The first part
   * starts with `roomBytes` for the caller to fill.
   */
  encodeParts(message: Encodable<T>, roomBytes?: number): readonly Buffer[];
  /**
   * Decodes a message. Absent scalars and lists have their default values, and absent messages are
   * undefined. Unknown fields are dropped. Fields of type `bytes` are views into the input. Keeping
   * such a field retains the whole frame, so the caller should copy it if the frame is large.
   * @throws {WireError} MALFORMED or BAD_INTEGER; TOO_MANY_PARTS beyond `budget`.
   */
  decode(bytes: Uint8Array, budget?: PartsBudget): T;
}

/** Limits the nested messages of one `decode`. Two bytes on the wire can take 400 in the heap. */
interface PartsBudget {
  /** `decode` subtracts one for each nested message. */
  left: number;
}

/** A method of a service, with the parts that the transport needs. */
export interface Method<Request, Response> {
  /** The method path, as `/package.Service/Method`. */
  readonly path: string;
  readonly request: Codec<Request>;
  readonly response: Codec<Response>;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
}

/** The default value of `bytes` fields. */
export const EMPTY: Uint8Array = Buffer.alloc(0);

/** Creates a codec from the generated functions of a message. */
export function codec<T>(
  name: string,
  write: (message: Encodable<T>, writer: Writer) => void,
  read: (reader: Reader) => T,
): Codec<T> {
  return Object.freeze({
    name,
    encode: (message: Encodable<T>) => written(message, write).take(),
    encodeIn: (pool: Allocator, message: Encodable<T>) => written(message, write).take(pool),
    encodeParts: (message: Encodable<T>, roomBytes = 0) =>
      written(message, write).takeParts(roomBytes),
    decode: (bytes: Uint8Array, budget?: PartsBudget) => decode(name, bytes, read, budget),
  });
}

/**
 * Largest scratch buffer to keep. Encoding is synchronous and never nested, so one buffer serves
 * all calls.
 */
const SCRATCH_BYTES_MAX = 1 << 20;
let scratch: Writer | undefined;

function written<T>(
  message: Encodable<T>,
  write: (message: Encodable<T>, writer: Writer) => void,
): Writer {
  const writer = scratch ?? new Writer();
  // After an error the writer is in the middle of a message, and must not be reused.
  scratch = undefined;
  write(message, writer);
  if (writer.capacity <= SCRATCH_BYTES_MAX) scratch = writer;
  return writer;
}

/** The budget of the `decode` that is running. Decoding is synchronous and never nested. */
let partsBudget: PartsBudget | undefined;

function decode<T>(
  name: string,
  bytes: Uint8Array,
  read: (reader: Reader) => T,
  budget: PartsBudget | undefined,
): T {
  partsBudget = budget;
  const buffer = Buffer.isBuffer(bytes)
    ? bytes
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  try {
    return read(new protobuf.BufferReader(buffer));
  } catch (error) {
    if (error instanceof WireError) throw error;
    throw new WireError("MALFORMED", `not a ${name}`, { cause: error });
  }
}

/** Reads a nested message, which cannot extend beyond its own length. */
export function readNested<T>(reader: Reader, read: (reader: Reader) => T): T {
  const end = reader.size() + reader.pos;
  const outer = reader.len;
  if (end > outer) throw new WireError("MALFORMED", "a message is truncated");
  if (partsBudget !== undefined && (partsBudget.left -= 1) < 0)
    throw new WireError("TOO_MANY_PARTS", "the message has too many parts: send it in several");
  reader.len = end;
  const message = read(reader);
  if (reader.pos !== end)
    throw new WireError("MALFORMED", "a field extends past the end of its message");
  reader.len = outer;
  return message;
}

/**
 * Reads a string and rejects invalid UTF-8. Otherwise two names that differ only in invalid bytes
 * would become equal.
 */
export function readString(reader: Reader): string {
  const start = reader.pos;
  const text = reader.string();
  if (!text.includes("\uFFFD")) return text;
  reader.pos = start;
  if (!isUtf8(reader.bytes())) throw new WireError("MALFORMED", "a string is not UTF-8");
  return text;
}

/** Reads an entry of a map. Maps have no prototype, so any key is safe. */
export function readMapEntry(reader: Reader, to: Record<string, string>): void {
  let key = "";
  let value = "";
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    if (tag === 10) key = readString(reader);
    else if (tag === 18) value = readString(reader);
    else reader.skipType(tag & 7, 0, tag >>> 3);
  }
  to[key] = value;
}
