import { largeMessageBytes } from "@meridian/transport";
import type { Type } from "protobufjs";
import { EtcdError, StatusCode } from "../protocol/status.ts";
import { readMessage } from "./json-fields.ts";
import { JsonScanner } from "./json-values.ts";
import type { OpenCall } from "./open-calls.ts";
import { chargeFields } from "./request-fields.ts";

const form = { longs: String, enums: String, bytes: String, defaults: false };
/** Size of each piece of a large value. Base64 requires a multiple of three. */
const pieceBytes = 48 * 1024;
/**
 * Placeholder for a large value until it is written. It is not empty, because empty values are
 * omitted.
 */
const standIn = new Uint8Array(1);

/** Encodes a response as etcd's JSON gateway does, with 64-bit integers and bytes as strings. */
export function toJson(type: Type, value: object): string {
  return JSON.stringify(shown(type, value));
}

/**
 * Encodes the same JSON in pieces. Large values and lists of keys are converted only as their
 * pieces are consumed.
 */
export function toJsonPieces(type: Type, value: object): Generator<string, undefined> {
  return piecesOf(shown(type, withoutLarge(value) as object), value, type);
}

function shown(type: Type, value: object): object {
  return type.toObject(type.decode(type.encode(value).finish()), form);
}

function isLarge(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array && value.byteLength >= largeMessageBytes;
}

function withoutLarge(value: unknown): unknown {
  if (isLarge(value)) return standIn;
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map(withoutLarge);
  return Object.fromEntries(
    Object.entries(value).map(([name, one]) => [
      name,
      isKeys(name, one) ? [{}] : withoutLarge(one),
    ]),
  );
}

function isKeys(name: string, value: unknown): value is readonly { readonly value?: unknown }[] {
  return name.endsWith("kvs") && Array.isArray(value) && value.length > 0;
}

function* piecesOfKeys(
  type: Type,
  keys: readonly { readonly value?: unknown }[],
): Generator<string> {
  for (const [at, key] of keys.entries()) {
    yield at === 0 ? "[" : ",";
    if (isLarge(key.value)) yield* toJsonPieces(type, key);
    else yield toJson(type, key);
  }
  yield "]";
}

/** Serializes `json`, filling in the large values from the same positions in `source`. */
function* piecesOf(json: unknown, source: unknown, type: Type): Generator<string, undefined> {
  if (isLarge(source)) {
    const bytes = Buffer.from(source.buffer, source.byteOffset, source.byteLength);
    yield '"';
    for (let at = 0; at < bytes.byteLength; at += pieceBytes) {
      yield bytes.toString("base64", at, at + pieceBytes);
    }
    yield '"';
  } else if (typeof json === "object" && json !== null) {
    const isList = Array.isArray(json);
    yield isList ? "[" : "{";
    for (const [at, [name, member]] of Object.entries(json).entries()) {
      yield (at === 0 ? "" : ",") + (isList ? "" : `${JSON.stringify(name)}:`);
      const given = (source as Record<string, unknown> | undefined)?.[name];
      const inner = isList ? type : (type.fields[name]?.resolvedType as Type);
      yield* isKeys(name, given) ? piecesOfKeys(inner, given) : piecesOf(member, given, inner);
    }
    yield isList ? "]" : "}";
  } else yield JSON.stringify(json);
  return undefined;
}

/**
 * Parses a JSON request. Fields may use their proto names or camel case. Trailing text is ignored,
 * as in etcd. With `charge`, the fields count for the rest of the call.
 * @throws {EtcdError} with etcd's message if the request cannot be parsed.
 */
export function fromJson(type: Type, text: string, charge?: OpenCall): object {
  const scanner = new JsonScanner();
  const end = scanner.scan(text);
  chargeFields(charge, text.length, scanner.fields);
  return type.fromObject(readMessage(type, parse(end === -1 ? text : text.slice(0, end))));
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text, /[:,[]\s*-?\d{16}/.test(text) ? withWholeNumber : undefined);
  } catch (error) {
    throw new EtcdError(StatusCode.INVALID_ARGUMENT, textOf(error), { cause: error });
  }
}

/** Keeps the text of an integer that is too large for a JavaScript number, such as a lease id. */
function withWholeNumber(_name: string, value: unknown, context?: { source?: string }): unknown {
  return typeof value === "number" && /^-?\d{16,}$/.test(context?.source ?? "")
    ? context?.source
    : value;
}

/** etcd's error message for invalid JSON. */
function textOf(error: unknown): string {
  const message = error instanceof Error ? error.message : "";
  const [, character] = /Unexpected token '?(.)/.exec(message) ?? [];
  if (character === undefined) return "unexpected EOF";
  return `invalid character '${character}' looking for beginning of value`;
}
