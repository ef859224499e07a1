/* oxlint-disable */
// Generated from packages/wire/grpc-reflection.proto by packages/wire/generate.mjs. Do not edit.

import type { Reader } from "protobufjs/minimal.js";
import type { Writer } from "../writer.ts";
import { EMPTY, codec, readNested, readString } from "../codec.ts";
import type { Codec, Encodable } from "../codec.ts";

/** ServerReflectionRequest. A request without any of the fields from 3 on asks for the list of services. */
export interface IReflectionRequest {
  /** The host that the client asks. */
  readonly host: string;
  /** Asks for a file by its name. */
  readonly fileByFilename: string;
  /** Asks for the file that declares a full name. */
  readonly fileContainingSymbol: string;
  /** Asks for the file that declares an extension; encoded. */
  readonly fileContainingExtension: Uint8Array;
  /** Asks for the extensions of a type. */
  readonly allExtensionNumbersOfType: string;
}
/** Codec of ReflectionRequest. */
export const ReflectionRequest: Codec<IReflectionRequest> = codec(
  "ReflectionRequest",
  writeReflectionRequest,
  readReflectionRequest,
);

export function writeReflectionRequest(m: Encodable<IReflectionRequest>, w: Writer): void {
  if (m.host !== undefined && m.host !== "") {
    w.string(10, m.host);
  }
  if (m.fileByFilename !== undefined && m.fileByFilename !== "") {
    w.string(26, m.fileByFilename);
  }
  if (m.fileContainingSymbol !== undefined && m.fileContainingSymbol !== "") {
    w.string(34, m.fileContainingSymbol);
  }
  if (m.fileContainingExtension !== undefined && m.fileContainingExtension.length > 0) {
    w.bytes(42, m.fileContainingExtension);
  }
  if (m.allExtensionNumbersOfType !== undefined && m.allExtensionNumbersOfType !== "") {
    w.string(50, m.allExtensionNumbersOfType);
  }
}

export function readReflectionRequest(r: Reader): IReflectionRequest {
  let hostValue = "";
  let fileByFilenameValue = "";
  let fileContainingSymbolValue = "";
  let fileContainingExtensionValue: Uint8Array = EMPTY;
  let allExtensionNumbersOfTypeValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        hostValue = readString(r);
        break;
      case 26:
        fileByFilenameValue = readString(r);
        break;
      case 34:
        fileContainingSymbolValue = readString(r);
        break;
      case 42:
        fileContainingExtensionValue = r.bytes();
        break;
      case 50:
        allExtensionNumbersOfTypeValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    host: hostValue,
    fileByFilename: fileByFilenameValue,
    fileContainingSymbol: fileContainingSymbolValue,
    fileContainingExtension: fileContainingExtensionValue,
    allExtensionNumbersOfType: allExtensionNumbersOfTypeValue,
  };
}

/** ServerReflectionResponse. It has one of the fields from 4 on. */
export interface IReflectionResponse {
  /** The host of the request. */
  readonly validHost: string;
  /** The request, encoded. */
  readonly originalRequest: Uint8Array;
  /** The file that was asked for, and its imports. */
  readonly files: IReflectionFiles | undefined;
  /** The services of the server. */
  readonly services: IReflectionServices | undefined;
  /** Why there is no answer. */
  readonly error: IReflectionError | undefined;
}
/** Codec of ReflectionResponse. */
export const ReflectionResponse: Codec<IReflectionResponse> = codec(
  "ReflectionResponse",
  writeReflectionResponse,
  readReflectionResponse,
);

export function writeReflectionResponse(m: Encodable<IReflectionResponse>, w: Writer): void {
  if (m.validHost !== undefined && m.validHost !== "") {
    w.string(10, m.validHost);
  }
  if (m.originalRequest !== undefined && m.originalRequest.length > 0) {
    w.bytes(18, m.originalRequest);
  }
  if (m.files !== undefined) {
    const start = w.begin(34);
    writeReflectionFiles(m.files, w);
    w.end(start);
  }
  if (m.services !== undefined) {
    const start = w.begin(50);
    writeReflectionServices(m.services, w);
    w.end(start);
  }
  if (m.error !== undefined) {
    const start = w.begin(58);
    writeReflectionError(m.error, w);
    w.end(start);
  }
}

export function readReflectionResponse(r: Reader): IReflectionResponse {
  let validHostValue = "";
  let originalRequestValue: Uint8Array = EMPTY;
  let filesValue: IReflectionFiles | undefined;
  let servicesValue: IReflectionServices | undefined;
  let errorValue: IReflectionError | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        validHostValue = readString(r);
        break;
      case 18:
        originalRequestValue = r.bytes();
        break;
      case 34:
        filesValue = readNested(r, readReflectionFiles);
        break;
      case 50:
        servicesValue = readNested(r, readReflectionServices);
        break;
      case 58:
        errorValue = readNested(r, readReflectionError);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    validHost: validHostValue,
    originalRequest: originalRequestValue,
    files: filesValue,
    services: servicesValue,
    error: errorValue,
  };
}

/** FileDescriptorResponse. */
export interface IReflectionFiles {
  /** Each is an encoded FileDescriptorProto. */
  readonly descriptors: readonly Uint8Array[];
}
/** Codec of ReflectionFiles. */
export const ReflectionFiles: Codec<IReflectionFiles> = codec(
  "ReflectionFiles",
  writeReflectionFiles,
  readReflectionFiles,
);

export function writeReflectionFiles(m: Encodable<IReflectionFiles>, w: Writer): void {
  if (m.descriptors !== undefined)
    for (const item of m.descriptors) {
      w.bytes(10, item);
    }
}

export function readReflectionFiles(r: Reader): IReflectionFiles {
  const descriptorsValue: Uint8Array[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        descriptorsValue.push(r.bytes());
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { descriptors: descriptorsValue };
}

/** ListServiceResponse. */
export interface IReflectionServices {
  /** The services. */
  readonly services: readonly IReflectionName[];
}
/** Codec of ReflectionServices. */
export const ReflectionServices: Codec<IReflectionServices> = codec(
  "ReflectionServices",
  writeReflectionServices,
  readReflectionServices,
);

export function writeReflectionServices(m: Encodable<IReflectionServices>, w: Writer): void {
  if (m.services !== undefined)
    for (const item of m.services) {
      const start = w.begin(10);
      writeReflectionName(item, w);
      w.end(start);
    }
}

export function readReflectionServices(r: Reader): IReflectionServices {
  const servicesValue: IReflectionName[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        servicesValue.push(readNested(r, readReflectionName));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { services: servicesValue };
}

/** ServiceResponse. */
export interface IReflectionName {
  /** The full name. */
  readonly name: string;
}
/** Codec of ReflectionName. */
export const ReflectionName: Codec<IReflectionName> = codec(
  "ReflectionName",
  writeReflectionName,
  readReflectionName,
);

export function writeReflectionName(m: Encodable<IReflectionName>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
}

export function readReflectionName(r: Reader): IReflectionName {
  let nameValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { name: nameValue };
}

/** ErrorResponse. */
export interface IReflectionError {
  /** gRPC status code. */
  readonly code: number;
  /** Message for developers. */
  readonly message: string;
}
/** Codec of ReflectionError. */
export const ReflectionError: Codec<IReflectionError> = codec(
  "ReflectionError",
  writeReflectionError,
  readReflectionError,
);

export function writeReflectionError(m: Encodable<IReflectionError>, w: Writer): void {
  if (m.code !== undefined && m.code !== 0) {
    w.int32(8, m.code);
  }
  if (m.message !== undefined && m.message !== "") {
    w.string(18, m.message);
  }
}

export function readReflectionError(r: Reader): IReflectionError {
  let codeValue = 0;
  let messageValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        codeValue = r.int32();
        break;
      case 18:
        messageValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { code: codeValue, message: messageValue };
}
