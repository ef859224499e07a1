/* oxlint-disable */
// Generated from protos/meridian/v1/detour.proto by packages/wire/generate.mjs. Do not edit.

import type { Reader } from "protobufjs/minimal.js";
import type { Writer } from "../writer.ts";
import { EMPTY, codec, readNested, readString } from "../codec.ts";
import type { Codec, Encodable, Method } from "../codec.ts";

/** One message of the carried method. */
export interface IDetourFrame {
  /** Where the call goes. Set only in the caller's first frame. */
  readonly opening: IDetourOpening | undefined;
  /** The encoded message. */
  readonly message: Uint8Array;
}
/** Codec of DetourFrame. */
export const DetourFrame: Codec<IDetourFrame> = codec(
  "DetourFrame",
  writeDetourFrame,
  readDetourFrame,
);

export function writeDetourFrame(m: Encodable<IDetourFrame>, w: Writer): void {
  if (m.opening !== undefined) {
    const start = w.begin(10);
    writeDetourOpening(m.opening, w);
    w.end(start);
  }
  if (m.message !== undefined && m.message.length > 0) {
    w.bytes(18, m.message);
  }
}

export function readDetourFrame(r: Reader): IDetourFrame {
  let openingValue: IDetourOpening | undefined;
  let messageValue: Uint8Array = EMPTY;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        openingValue = readNested(r, readDetourOpening);
        break;
      case 18:
        messageValue = r.bytes();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { opening: openingValue, message: messageValue };
}

/** The destination of a detour. */
export interface IDetourOpening {
  /** The cluster that serves the call. */
  readonly cluster: string;
  /** The carried method, as `/package.Service/Method`. */
  readonly path: string;
  /** The original caller. Only nodes may set it, and such a call is not passed on again. */
  readonly caller: IDetourCaller | undefined;
}
/** Codec of DetourOpening. */
export const DetourOpening: Codec<IDetourOpening> = codec(
  "DetourOpening",
  writeDetourOpening,
  readDetourOpening,
);

export function writeDetourOpening(m: Encodable<IDetourOpening>, w: Writer): void {
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(10, m.cluster);
  }
  if (m.path !== undefined && m.path !== "") {
    w.string(18, m.path);
  }
  if (m.caller !== undefined) {
    const start = w.begin(26);
    writeDetourCaller(m.caller, w);
    w.end(start);
  }
}

export function readDetourOpening(r: Reader): IDetourOpening {
  let clusterValue = "";
  let pathValue = "";
  let callerValue: IDetourCaller | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        clusterValue = readString(r);
        break;
      case 18:
        pathValue = readString(r);
        break;
      case 26:
        callerValue = readNested(r, readDetourCaller);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { cluster: clusterValue, path: pathValue, caller: callerValue };
}

/** A caller, as the node that received its call has authenticated it. */
export interface IDetourCaller {
  /** The caller's host:port. */
  readonly address: string;
  /** The URI in the caller's certificate; empty without one. */
  readonly certified: string;
  /** The caller's identities, each as `scheme:id`. */
  readonly identities: readonly string[];
  /** Whether the caller's connection is encrypted. */
  readonly isEncrypted: boolean;
  /** The caller's `traceparent` header. */
  readonly traceparent: string;
}
/** Codec of DetourCaller. */
export const DetourCaller: Codec<IDetourCaller> = codec(
  "DetourCaller",
  writeDetourCaller,
  readDetourCaller,
);

export function writeDetourCaller(m: Encodable<IDetourCaller>, w: Writer): void {
  if (m.address !== undefined && m.address !== "") {
    w.string(10, m.address);
  }
  if (m.certified !== undefined && m.certified !== "") {
    w.string(18, m.certified);
  }
  if (m.identities !== undefined)
    for (const item of m.identities) {
      w.string(26, item);
    }
  if (m.isEncrypted !== undefined && m.isEncrypted !== false) {
    w.bool(32, m.isEncrypted);
  }
  if (m.traceparent !== undefined && m.traceparent !== "") {
    w.string(42, m.traceparent);
  }
}

export function readDetourCaller(r: Reader): IDetourCaller {
  let addressValue = "";
  let certifiedValue = "";
  const identitiesValue: string[] = [];
  let isEncryptedValue = false;
  let traceparentValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        addressValue = readString(r);
        break;
      case 18:
        certifiedValue = readString(r);
        break;
      case 26:
        identitiesValue.push(readString(r));
        break;
      case 32:
        isEncryptedValue = r.uint32() !== 0;
        break;
      case 42:
        traceparentValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    address: addressValue,
    certified: certifiedValue,
    identities: identitiesValue,
    isEncrypted: isEncryptedValue,
    traceparent: traceparentValue,
  };
}

/**
 * Carries a call or a stream to a cluster that the caller cannot reach, through a node that can. A
 * member of that cluster serves it with the caller's own rights and region. Nodes and the SDK use
 * it; the methods of Coordination and Recipes need no detour, because every node routes them.
 */
export const DetourService: {
  /** Carries a unary call. */
  readonly call: Method<IDetourFrame, IDetourFrame>;
  /** Carries a stream. The caller's first frame has only the opening. */
  readonly open: Method<IDetourFrame, IDetourFrame>;
} = {
  call: {
    path: "/meridian.v1.Detour/Call",
    request: DetourFrame,
    response: DetourFrame,
    requestStream: false,
    responseStream: false,
  },
  open: {
    path: "/meridian.v1.Detour/Open",
    request: DetourFrame,
    response: DetourFrame,
    requestStream: true,
    responseStream: true,
  },
};
