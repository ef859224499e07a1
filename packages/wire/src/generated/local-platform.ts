/* oxlint-disable */
// Generated from protos/meridian/v1/local_platform.proto by packages/wire/generate.mjs. Do not edit.

import type { Reader } from "protobufjs/minimal.js";
import type { Writer } from "../writer.ts";
import { codec, readNested, readString } from "../codec.ts";
import type { Codec, Encodable, Method } from "../codec.ts";
import { readUint64 } from "../integers.ts";

/** Requests the state of the platform. */
export type IInspectRequest = Readonly<Record<never, never>>;
/** Codec of InspectRequest. */
export const InspectRequest: Codec<IInspectRequest> = codec(
  "InspectRequest",
  writeInspectRequest,
  readInspectRequest,
);

export function writeInspectRequest(_m: Encodable<IInspectRequest>, _w: Writer): void {}

export function readInspectRequest(r: Reader): IInspectRequest {
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {};
}

/** The state of the platform's processes and links. */
export interface IInspectResponse {
  /** The platform's processes. */
  readonly processes: readonly IPlatformProcess[];
  /** Directed links between regions. */
  readonly links: readonly IPlatformLink[];
}
/** Codec of InspectResponse. */
export const InspectResponse: Codec<IInspectResponse> = codec(
  "InspectResponse",
  writeInspectResponse,
  readInspectResponse,
);

export function writeInspectResponse(m: Encodable<IInspectResponse>, w: Writer): void {
  if (m.processes !== undefined)
    for (const item of m.processes) {
      const start = w.begin(10);
      writePlatformProcess(item, w);
      w.end(start);
    }
  if (m.links !== undefined)
    for (const item of m.links) {
      const start = w.begin(18);
      writePlatformLink(item, w);
      w.end(start);
    }
}

export function readInspectResponse(r: Reader): IInspectResponse {
  const processesValue: IPlatformProcess[] = [];
  const linksValue: IPlatformLink[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        processesValue.push(readNested(r, readPlatformProcess));
        break;
      case 18:
        linksValue.push(readNested(r, readPlatformLink));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { processes: processesValue, links: linksValue };
}

/** A process of the platform. */
export interface IPlatformProcess {
  /** Name of the site, point of presence or node that the process runs. */
  readonly name: string;
  /** Region of the process. */
  readonly region: string;
  /** Nodes that the process hosts. */
  readonly nodes: readonly string[];
  /** Process ID, or 0 if the process is not running. */
  readonly pid: number;
}
/** Codec of PlatformProcess. */
export const PlatformProcess: Codec<IPlatformProcess> = codec(
  "PlatformProcess",
  writePlatformProcess,
  readPlatformProcess,
);

export function writePlatformProcess(m: Encodable<IPlatformProcess>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(18, m.region);
  }
  if (m.nodes !== undefined)
    for (const item of m.nodes) {
      w.string(26, item);
    }
  if (m.pid !== undefined && m.pid !== 0) {
    w.uint32(32, m.pid);
  }
}

export function readPlatformProcess(r: Reader): IPlatformProcess {
  let nameValue = "";
  let regionValue = "";
  const nodesValue: string[] = [];
  let pidValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 18:
        regionValue = readString(r);
        break;
      case 26:
        nodesValue.push(readString(r));
        break;
      case 32:
        pidValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { name: nameValue, region: regionValue, nodes: nodesValue, pid: pidValue };
}

/** A directed link between two regions. */
export interface IPlatformLink {
  /** Source region. */
  readonly from: string;
  /** Destination region. */
  readonly to: string;
  /** One-way delay in milliseconds. */
  readonly delayMs: number;
  /** Whether the link is partitioned. */
  readonly cut: boolean;
  /** Bytes carried since the platform started. */
  readonly bytes: number;
}
/** Codec of PlatformLink. */
export const PlatformLink: Codec<IPlatformLink> = codec(
  "PlatformLink",
  writePlatformLink,
  readPlatformLink,
);

export function writePlatformLink(m: Encodable<IPlatformLink>, w: Writer): void {
  if (m.from !== undefined && m.from !== "") {
    w.string(10, m.from);
  }
  if (m.to !== undefined && m.to !== "") {
    w.string(18, m.to);
  }
  if (m.delayMs !== undefined && m.delayMs !== 0) {
    w.double(25, m.delayMs);
  }
  if (m.cut !== undefined && m.cut !== false) {
    w.bool(32, m.cut);
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    w.uint64(40, m.bytes);
  }
}

export function readPlatformLink(r: Reader): IPlatformLink {
  let fromValue = "";
  let toValue = "";
  let delayMsValue = 0;
  let cutValue = false;
  let bytesValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        fromValue = readString(r);
        break;
      case 18:
        toValue = readString(r);
        break;
      case 25:
        delayMsValue = r.double();
        break;
      case 32:
        cutValue = r.uint32() !== 0;
        break;
      case 40:
        bytesValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { from: fromValue, to: toValue, delayMs: delayMsValue, cut: cutValue, bytes: bytesValue };
}

/** Selects the processes to kill. */
export interface IKillRequest {
  /** Name of a region or a node. */
  readonly target: string;
}
/** Codec of KillRequest. */
export const KillRequest: Codec<IKillRequest> = codec(
  "KillRequest",
  writeKillRequest,
  readKillRequest,
);

export function writeKillRequest(m: Encodable<IKillRequest>, w: Writer): void {
  if (m.target !== undefined && m.target !== "") {
    w.string(10, m.target);
  }
}

export function readKillRequest(r: Reader): IKillRequest {
  let targetValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        targetValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { target: targetValue };
}

/** Selects the processes to restart. */
export interface IRestartRequest {
  /** Name of a region or a node. */
  readonly target: string;
}
/** Codec of RestartRequest. */
export const RestartRequest: Codec<IRestartRequest> = codec(
  "RestartRequest",
  writeRestartRequest,
  readRestartRequest,
);

export function writeRestartRequest(m: Encodable<IRestartRequest>, w: Writer): void {
  if (m.target !== undefined && m.target !== "") {
    w.string(10, m.target);
  }
}

export function readRestartRequest(r: Reader): IRestartRequest {
  let targetValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        targetValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { target: targetValue };
}

/** Requests a network partition. */
export interface IPartitionRequest {
  /** Region to partition. */
  readonly region: string;
  /** Region to partition `region` from. If empty, all other regions. */
  readonly from: string;
  /** Blocks only outbound traffic from `region`. */
  readonly oneWay: boolean;
}
/** Codec of PartitionRequest. */
export const PartitionRequest: Codec<IPartitionRequest> = codec(
  "PartitionRequest",
  writePartitionRequest,
  readPartitionRequest,
);

export function writePartitionRequest(m: Encodable<IPartitionRequest>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
  if (m.from !== undefined && m.from !== "") {
    w.string(18, m.from);
  }
  if (m.oneWay !== undefined && m.oneWay !== false) {
    w.bool(24, m.oneWay);
  }
}

export function readPartitionRequest(r: Reader): IPartitionRequest {
  let regionValue = "";
  let fromValue = "";
  let oneWayValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      case 18:
        fromValue = readString(r);
        break;
      case 24:
        oneWayValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { region: regionValue, from: fromValue, oneWay: oneWayValue };
}

/** Requests the removal of partitions and extra delays. */
export interface IHealRequest {
  /** Region to heal. If empty, all regions. */
  readonly region: string;
}
/** Codec of HealRequest. */
export const HealRequest: Codec<IHealRequest> = codec(
  "HealRequest",
  writeHealRequest,
  readHealRequest,
);

export function writeHealRequest(m: Encodable<IHealRequest>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
}

export function readHealRequest(r: Reader): IHealRequest {
  let regionValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { region: regionValue };
}

/** Requests an extra delay between regions. */
export interface IDelayRequest {
  /** Region at one end of the delayed links. */
  readonly region: string;
  /** Region at the other end. If empty, all other regions. */
  readonly to: string;
  /** Extra one-way delay in milliseconds. 0 removes it. */
  readonly delayMs: number;
}
/** Codec of DelayRequest. */
export const DelayRequest: Codec<IDelayRequest> = codec(
  "DelayRequest",
  writeDelayRequest,
  readDelayRequest,
);

export function writeDelayRequest(m: Encodable<IDelayRequest>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
  if (m.to !== undefined && m.to !== "") {
    w.string(18, m.to);
  }
  if (m.delayMs !== undefined && m.delayMs !== 0) {
    w.double(25, m.delayMs);
  }
}

export function readDelayRequest(r: Reader): IDelayRequest {
  let regionValue = "";
  let toValue = "";
  let delayMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      case 18:
        toValue = readString(r);
        break;
      case 25:
        delayMsValue = r.double();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { region: regionValue, to: toValue, delayMs: delayMsValue };
}

/** Controls the processes and the emulated WAN of a local platform started by `meridian dev`. */
export const LocalPlatformService: {
  /** Returns the state of the processes, and the active faults. */
  readonly inspect: Method<IInspectRequest, IInspectResponse>;
  /** Kills all processes of a region, or one node's process, with SIGKILL. */
  readonly kill: Method<IKillRequest, IInspectResponse>;
  /** Restarts killed processes. */
  readonly restart: Method<IRestartRequest, IInspectResponse>;
  /** Partitions a region from one other region, or from all. */
  readonly partition: Method<IPartitionRequest, IInspectResponse>;
  /** Removes the partitions and extra delays of one region, or of all. */
  readonly heal: Method<IHealRequest, IInspectResponse>;
  /** Adds delay between two regions, or between one and all others. */
  readonly delay: Method<IDelayRequest, IInspectResponse>;
} = {
  inspect: {
    path: "/meridian.v1.LocalPlatform/Inspect",
    request: InspectRequest,
    response: InspectResponse,
    requestStream: false,
    responseStream: false,
  },
  kill: {
    path: "/meridian.v1.LocalPlatform/Kill",
    request: KillRequest,
    response: InspectResponse,
    requestStream: false,
    responseStream: false,
  },
  restart: {
    path: "/meridian.v1.LocalPlatform/Restart",
    request: RestartRequest,
    response: InspectResponse,
    requestStream: false,
    responseStream: false,
  },
  partition: {
    path: "/meridian.v1.LocalPlatform/Partition",
    request: PartitionRequest,
    response: InspectResponse,
    requestStream: false,
    responseStream: false,
  },
  heal: {
    path: "/meridian.v1.LocalPlatform/Heal",
    request: HealRequest,
    response: InspectResponse,
    requestStream: false,
    responseStream: false,
  },
  delay: {
    path: "/meridian.v1.LocalPlatform/Delay",
    request: DelayRequest,
    response: InspectResponse,
    requestStream: false,
    responseStream: false,
  },
};
