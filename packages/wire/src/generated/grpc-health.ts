/* oxlint-disable */
// Generated from packages/wire/grpc-health.proto by packages/wire/generate.mjs. Do not edit.

import type { Reader } from "protobufjs/minimal.js";
import type { Writer } from "../writer.ts";
import { codec, readNested, readString } from "../codec.ts";
import type { Codec, Encodable, Method } from "../codec.ts";

/** Whether a service serves. HealthCheckResponse.ServingStatus in the original. */
export const ServingStatus = {
  /** Not known. */
  UNKNOWN: 0,
  /** It serves. */
  SERVING: 1,
  /** It exists and does not serve now. */
  NOT_SERVING: 2,
  /** Watch only: there is no such service. */
  SERVICE_UNKNOWN: 3,
} as const;
/** A value of ServingStatus. Decoded fields may contain other values from newer senders. */
export type ServingStatus = (typeof ServingStatus)[keyof typeof ServingStatus];

/** Names a service. */
export interface IHealthCheckRequest {
  /** Full name of the service; empty: the node as a whole. */
  readonly service: string;
}
/** Codec of HealthCheckRequest. */
export const HealthCheckRequest: Codec<IHealthCheckRequest> = codec(
  "HealthCheckRequest",
  writeHealthCheckRequest,
  readHealthCheckRequest,
);

export function writeHealthCheckRequest(m: Encodable<IHealthCheckRequest>, w: Writer): void {
  if (m.service !== undefined && m.service !== "") {
    w.string(10, m.service);
  }
}

export function readHealthCheckRequest(r: Reader): IHealthCheckRequest {
  let serviceValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        serviceValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { service: serviceValue };
}

/** How a service is. */
export interface IHealthCheckResponse {
  /** How it is. */
  readonly status: number;
}
/** Codec of HealthCheckResponse. */
export const HealthCheckResponse: Codec<IHealthCheckResponse> = codec(
  "HealthCheckResponse",
  writeHealthCheckResponse,
  readHealthCheckResponse,
);

export function writeHealthCheckResponse(m: Encodable<IHealthCheckResponse>, w: Writer): void {
  if (m.status !== undefined && m.status !== 0) {
    w.uint32(8, m.status);
  }
}

export function readHealthCheckResponse(r: Reader): IHealthCheckResponse {
  let statusValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        statusValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { status: statusValue };
}

/** Asks for all services. */
export type IHealthListRequest = Readonly<Record<never, never>>;
/** Codec of HealthListRequest. */
export const HealthListRequest: Codec<IHealthListRequest> = codec(
  "HealthListRequest",
  writeHealthListRequest,
  readHealthListRequest,
);

export function writeHealthListRequest(_m: Encodable<IHealthListRequest>, _w: Writer): void {}

export function readHealthListRequest(r: Reader): IHealthListRequest {
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {};
}

/** How all services are. */
export interface IHealthListResponse {
  /** A map in the original, which has the same wire format. */
  readonly statuses: readonly IHealthListEntry[];
}
/** Codec of HealthListResponse. */
export const HealthListResponse: Codec<IHealthListResponse> = codec(
  "HealthListResponse",
  writeHealthListResponse,
  readHealthListResponse,
);

export function writeHealthListResponse(m: Encodable<IHealthListResponse>, w: Writer): void {
  if (m.statuses !== undefined)
    for (const item of m.statuses) {
      const start = w.begin(10);
      writeHealthListEntry(item, w);
      w.end(start);
    }
}

export function readHealthListResponse(r: Reader): IHealthListResponse {
  const statusesValue: IHealthListEntry[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        statusesValue.push(readNested(r, readHealthListEntry));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { statuses: statusesValue };
}

/** How one of all services is. */
export interface IHealthListEntry {
  /** Full name of the service; empty: the node as a whole. */
  readonly key: string;
  /** How it is. */
  readonly value: IHealthCheckResponse | undefined;
}
/** Codec of HealthListEntry. */
export const HealthListEntry: Codec<IHealthListEntry> = codec(
  "HealthListEntry",
  writeHealthListEntry,
  readHealthListEntry,
);

export function writeHealthListEntry(m: Encodable<IHealthListEntry>, w: Writer): void {
  if (m.key !== undefined && m.key !== "") {
    w.string(10, m.key);
  }
  if (m.value !== undefined) {
    const start = w.begin(18);
    writeHealthCheckResponse(m.value, w);
    w.end(start);
  }
}

export function readHealthListEntry(r: Reader): IHealthListEntry {
  let keyValue = "";
  let valueValue: IHealthCheckResponse | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        keyValue = readString(r);
        break;
      case 18:
        valueValue = readNested(r, readHealthCheckResponse);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { key: keyValue, value: valueValue };
}

/** The standard health service: load balancers and orchestrators ask it whether a node serves. */
export const HealthService: {
  /** How a service is now. NOT_FOUND for services that do not exist here. */
  readonly check: Method<IHealthCheckRequest, IHealthCheckResponse>;
  /** How every service is now. */
  readonly list: Method<IHealthListRequest, IHealthListResponse>;
  /** How a service is now, and again whenever that changes. */
  readonly watch: Method<IHealthCheckRequest, IHealthCheckResponse>;
} = {
  check: {
    path: "/grpc.health.v1.Health/Check",
    request: HealthCheckRequest,
    response: HealthCheckResponse,
    requestStream: false,
    responseStream: false,
  },
  list: {
    path: "/grpc.health.v1.Health/List",
    request: HealthListRequest,
    response: HealthListResponse,
    requestStream: false,
    responseStream: false,
  },
  watch: {
    path: "/grpc.health.v1.Health/Watch",
    request: HealthCheckRequest,
    response: HealthCheckResponse,
    requestStream: false,
    responseStream: true,
  },
};
