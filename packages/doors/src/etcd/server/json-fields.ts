import protobuf, { type Field, type Type } from "protobufjs";
import { EtcdError, StatusCode } from "../protocol/status.ts";

type Members = Record<string, unknown>;

/**
 * Builds a message from parsed JSON, ignoring unknown fields. A value of the wrong type is rejected
 * with the same Go error message as in etcd's gateway.
 * @throws {EtcdError}
 */
export function readMessage(type: Type, value: unknown): Members {
  const members: Members = {};
  if (value === null) return members;
  if (typeof value !== "object" || Array.isArray(value)) throw unmarshalError(value, object);
  for (const [name, member] of Object.entries(value)) {
    const field = fieldOf(type, name);
    if (field === undefined || member === null) continue;
    if (!field.repeated) members[field.name] = readValue(field, member);
    else if (!Array.isArray(member)) throw unmarshalError(member, "[]json.RawMessage");
    else members[field.name] = member.map((one: unknown) => readValue(field, one));
  }
  return members;
}

const object = "map[string]json.RawMessage";
/** No name of a field and no integer is longer. An error quotes this much of a value. */
const wordLengthMax = 40;

function readValue(field: Field, value: unknown): unknown {
  const { resolvedType: type } = field.resolve();
  if (type instanceof protobuf.Enum) return readEnum(type, value);
  if (type !== null) return readMessage(type, value);
  switch (field.type) {
    case "bytes":
      return readBytes(value);
    case "string":
      return expect(value, "string", "string");
    case "bool":
      return expect(value, "boolean", "bool");
    default:
      return readInteger(value, field.type);
  }
}

function expect(value: unknown, kind: string, type: string): unknown {
  if (typeof value !== kind) throw unmarshalError(value, type);
  return value;
}

function readEnum(type: protobuf.Enum, value: unknown): unknown {
  if (typeof value === "number") return value;
  if (typeof value === "string" && Object.hasOwn(type.values, value)) return type.values[value];
  const [packageName, ...names] = type.fullName.slice(1).split(".");
  const name = `${packageName}.${names.join("_")}`;
  throw refused(`unknown value ${excerptOf(JSON.stringify(value))} for enum ${name}`);
}

/** Integers may be encoded as strings. */
function readInteger(value: unknown, type: string): unknown {
  if (typeof value !== "string" && typeof value !== "number") throw unmarshalError(value, type);
  const text = String(value);
  if (text === "") throw refused("unexpected end of JSON input");
  if (!/^-?\d/.test(text)) {
    throw refused(`invalid character '${text[0]}' looking for beginning of value`);
  }
  if (text.length <= wordLengthMax && /^-?\d+$/.test(text) && fits(BigInt(text), type)) return text;
  throw refused(`json: cannot unmarshal number ${excerptOf(text)} into Go value of type ${type}`);
}

function excerptOf(text: string): string {
  return text.length > wordLengthMax ? `${text.slice(0, wordLengthMax).toWellFormed()}...` : text;
}

function fits(value: bigint, type: string): boolean {
  const bits = type.endsWith("64") ? 64 : 32;
  const isUnsigned = type.startsWith("u");
  return value === (isUnsigned ? BigInt.asUintN(bits, value) : BigInt.asIntN(bits, value));
}

const alphabet = "A-Za-z0-9+/";
const padded = new RegExp(`^[${alphabet}]*={0,2}$`);

function readBytes(value: unknown): Buffer {
  if (typeof value !== "string") throw unmarshalError(value, "[]uint8");
  const text = value.replaceAll(/[\r\n]/g, "");
  if (text.length % 4 === 0 && padded.test(text)) return Buffer.from(text, "base64");
  const strange = text.search(new RegExp(`[^${alphabet}=]`, "u"));
  const rest = text.includes("=") ? text.length : text.length - (text.length % 4);
  throw refused(`illegal base64 data at input byte ${strange === -1 ? rest : strange}`);
}

function unmarshalError(value: unknown, type: string): EtcdError {
  const kinds = { boolean: "bool", number: "number", string: "string" };
  const kind = kinds[typeof value as keyof typeof kinds];
  const found = kind ?? (Array.isArray(value) ? "array" : "object");
  return refused(`json: cannot unmarshal ${found} into Go value of type ${type}`);
}

function refused(message: string): EtcdError {
  return new EtcdError(StatusCode.INVALID_ARGUMENT, message);
}

function fieldOf(type: Type, name: string): Field | undefined {
  if (Object.hasOwn(type.fields, name)) return type.fields[name];
  if (name.length > wordLengthMax) return undefined;
  const plain = name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  return Object.hasOwn(type.fields, plain) ? type.fields[plain] : undefined;
}
