/* oxlint-disable */
// Generated from protos/meridian/v1/management.proto by packages/wire/generate.mjs. Do not edit.

import type { Reader } from "protobufjs/minimal.js";
import type { Writer } from "../writer.ts";
import { codec, readNested, readString } from "../codec.ts";
import type { Codec, Encodable } from "../codec.ts";
import { readUint64 } from "../integers.ts";
import {
  readLostValue,
  readWriteReceipt,
  type ILostValue,
  type IWriteReceipt,
  writeLostValue,
  writeWriteReceipt,
} from "./coordination.ts";

/** Options of a method that reads and writes znodes with the caller's permissions. */
export interface IStepOptions {
  /** The caller's region. A region in the caller's certificate takes precedence for residency. */
  readonly region: string;
  /** Causal token of an earlier response. The method sees at least the state that it covers. */
  readonly token: string;
  /** Time allowed for each read or write. Defaults to 10 s. The call's deadline limits their sum. */
  readonly stepTimeoutMs: number;
}
/** Codec of StepOptions. */
export const StepOptions: Codec<IStepOptions> = codec(
  "StepOptions",
  writeStepOptions,
  readStepOptions,
);

export function writeStepOptions(m: Encodable<IStepOptions>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
  if (m.token !== undefined && m.token !== "") {
    w.string(18, m.token);
  }
  if (m.stepTimeoutMs !== undefined && m.stepTimeoutMs !== 0) {
    w.uint32(24, m.stepTimeoutMs);
  }
}

export function readStepOptions(r: Reader): IStepOptions {
  let regionValue = "";
  let tokenValue = "";
  let stepTimeoutMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      case 18:
        tokenValue = readString(r);
        break;
      case 24:
        stepTimeoutMsValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { region: regionValue, token: tokenValue, stepTimeoutMs: stepTimeoutMsValue };
}

/** Limits on a subtree. */
export interface IQuota {
  /** Root of the subtree. */
  readonly path: string;
  /** Maximum number of znodes, including the root; 0 means unlimited. */
  readonly nodesMax: number;
  /** Maximum size of data and paths, in bytes; 0 means unlimited. */
  readonly bytesMax: number;
}
/** Codec of Quota. */
export const Quota: Codec<IQuota> = codec("Quota", writeQuota, readQuota);

export function writeQuota(m: Encodable<IQuota>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.nodesMax !== undefined && m.nodesMax !== 0) {
    w.uint64(16, m.nodesMax);
  }
  if (m.bytesMax !== undefined && m.bytesMax !== 0) {
    w.uint64(24, m.bytesMax);
  }
}

export function readQuota(r: Reader): IQuota {
  let pathValue = "";
  let nodesMaxValue = 0;
  let bytesMaxValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 16:
        nodesMaxValue = readUint64(r);
        break;
      case 24:
        bytesMaxValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, nodesMax: nodesMaxValue, bytesMax: bytesMaxValue };
}

/** Requests the quotas of the platform. */
export type IListQuotasRequest = Readonly<Record<never, never>>;
/** Codec of ListQuotasRequest. */
export const ListQuotasRequest: Codec<IListQuotasRequest> = codec(
  "ListQuotasRequest",
  writeListQuotasRequest,
  readListQuotasRequest,
);

export function writeListQuotasRequest(_m: Encodable<IListQuotasRequest>, _w: Writer): void {}

export function readListQuotasRequest(r: Reader): IListQuotasRequest {
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {};
}

/** The quotas on the paths that the caller may read. */
export interface IListQuotasResponse {
  /** The quotas, in table order. */
  readonly quotas: readonly ICountedQuota[];
  /** Clusters in which no member responded. */
  readonly unreachable: readonly string[];
}
/** Codec of ListQuotasResponse. */
export const ListQuotasResponse: Codec<IListQuotasResponse> = codec(
  "ListQuotasResponse",
  writeListQuotasResponse,
  readListQuotasResponse,
);

export function writeListQuotasResponse(m: Encodable<IListQuotasResponse>, w: Writer): void {
  if (m.quotas !== undefined)
    for (const item of m.quotas) {
      const start = w.begin(10);
      writeCountedQuota(item, w);
      w.end(start);
    }
  if (m.unreachable !== undefined)
    for (const item of m.unreachable) {
      w.string(18, item);
    }
}

export function readListQuotasResponse(r: Reader): IListQuotasResponse {
  const quotasValue: ICountedQuota[] = [];
  const unreachableValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        quotasValue.push(readNested(r, readCountedQuota));
        break;
      case 18:
        unreachableValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { quotas: quotasValue, unreachable: unreachableValue };
}

/** A quota and its usage. */
export interface ICountedQuota {
  /** The quota. */
  readonly quota: IQuota | undefined;
  /** Current number of znodes. */
  readonly nodes: number;
  /** Current size of data and paths, in bytes. */
  readonly bytes: number;
  /** Whether existing znodes are still being counted. The quota is not enforced until they are. */
  readonly isCounting: boolean;
  /** Cluster that owns the path and enforces the quota. Empty if every region does. */
  readonly owner: string;
  /** Cluster that reported the usage. If it is not the owner, the figures come from its mirror. */
  readonly toldBy: string;
  /** Whether no cluster that stores the path has responded. The usage is then unknown, and 0. */
  readonly lacksData: boolean;
}
/** Codec of CountedQuota. */
export const CountedQuota: Codec<ICountedQuota> = codec(
  "CountedQuota",
  writeCountedQuota,
  readCountedQuota,
);

export function writeCountedQuota(m: Encodable<ICountedQuota>, w: Writer): void {
  if (m.quota !== undefined) {
    const start = w.begin(10);
    writeQuota(m.quota, w);
    w.end(start);
  }
  if (m.nodes !== undefined && m.nodes !== 0) {
    w.uint64(16, m.nodes);
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    w.uint64(24, m.bytes);
  }
  if (m.isCounting !== undefined && m.isCounting !== false) {
    w.bool(32, m.isCounting);
  }
  if (m.owner !== undefined && m.owner !== "") {
    w.string(42, m.owner);
  }
  if (m.toldBy !== undefined && m.toldBy !== "") {
    w.string(50, m.toldBy);
  }
  if (m.lacksData !== undefined && m.lacksData !== false) {
    w.bool(56, m.lacksData);
  }
}

export function readCountedQuota(r: Reader): ICountedQuota {
  let quotaValue: IQuota | undefined;
  let nodesValue = 0;
  let bytesValue = 0;
  let isCountingValue = false;
  let ownerValue = "";
  let toldByValue = "";
  let lacksDataValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        quotaValue = readNested(r, readQuota);
        break;
      case 16:
        nodesValue = readUint64(r);
        break;
      case 24:
        bytesValue = readUint64(r);
        break;
      case 32:
        isCountingValue = r.uint32() !== 0;
        break;
      case 42:
        ownerValue = readString(r);
        break;
      case 50:
        toldByValue = readString(r);
        break;
      case 56:
        lacksDataValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    quota: quotaValue,
    nodes: nodesValue,
    bytes: bytesValue,
    isCounting: isCountingValue,
    owner: ownerValue,
    toldBy: toldByValue,
    lacksData: lacksDataValue,
  };
}

/** Sets a quota. */
export interface ISetQuotaRequest {
  /**
   * The path and its new limits. A limit of 0 stays as it is. With `{region}` as a component of
   * the path, each region's subtree gets these limits.
   */
  readonly quota: IQuota | undefined;
  /** How long to wait until the quota is enforced. Defaults to 10 s. */
  readonly waitMs: number;
  /** Options. */
  readonly options: IStepOptions | undefined;
  /** Removes the limit on the number of znodes. */
  readonly liftNodes: boolean;
  /** Removes the limit on their size. */
  readonly liftBytes: boolean;
}
/** Codec of SetQuotaRequest. */
export const SetQuotaRequest: Codec<ISetQuotaRequest> = codec(
  "SetQuotaRequest",
  writeSetQuotaRequest,
  readSetQuotaRequest,
);

export function writeSetQuotaRequest(m: Encodable<ISetQuotaRequest>, w: Writer): void {
  if (m.quota !== undefined) {
    const start = w.begin(10);
    writeQuota(m.quota, w);
    w.end(start);
  }
  if (m.waitMs !== undefined && m.waitMs !== 0) {
    w.uint32(16, m.waitMs);
  }
  if (m.options !== undefined) {
    const start = w.begin(26);
    writeStepOptions(m.options, w);
    w.end(start);
  }
  if (m.liftNodes !== undefined && m.liftNodes !== false) {
    w.bool(32, m.liftNodes);
  }
  if (m.liftBytes !== undefined && m.liftBytes !== false) {
    w.bool(40, m.liftBytes);
  }
}

export function readSetQuotaRequest(r: Reader): ISetQuotaRequest {
  let quotaValue: IQuota | undefined;
  let waitMsValue = 0;
  let optionsValue: IStepOptions | undefined;
  let liftNodesValue = false;
  let liftBytesValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        quotaValue = readNested(r, readQuota);
        break;
      case 16:
        waitMsValue = r.uint32();
        break;
      case 26:
        optionsValue = readNested(r, readStepOptions);
        break;
      case 32:
        liftNodesValue = r.uint32() !== 0;
        break;
      case 40:
        liftBytesValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    quota: quotaValue,
    waitMs: waitMsValue,
    options: optionsValue,
    liftNodes: liftNodesValue,
    liftBytes: liftBytesValue,
  };
}

/** Result of setting a quota. */
export interface ISetQuotaResponse {
  /** All quotas after the change. */
  readonly quotas: readonly IQuota[];
  /** The quota that was replaced, if any. */
  readonly before: IQuota | undefined;
  /** Clusters that write the path, and have not confirmed in time that they enforce the quota. */
  readonly notEnforcedBy: readonly string[];
  /** Zones below the path that have another home, so that the quota does not cover them. */
  readonly uncovered: readonly string[];
}
/** Codec of SetQuotaResponse. */
export const SetQuotaResponse: Codec<ISetQuotaResponse> = codec(
  "SetQuotaResponse",
  writeSetQuotaResponse,
  readSetQuotaResponse,
);

export function writeSetQuotaResponse(m: Encodable<ISetQuotaResponse>, w: Writer): void {
  if (m.quotas !== undefined)
    for (const item of m.quotas) {
      const start = w.begin(10);
      writeQuota(item, w);
      w.end(start);
    }
  if (m.before !== undefined) {
    const start = w.begin(18);
    writeQuota(m.before, w);
    w.end(start);
  }
  if (m.notEnforcedBy !== undefined)
    for (const item of m.notEnforcedBy) {
      w.string(26, item);
    }
  if (m.uncovered !== undefined)
    for (const item of m.uncovered) {
      w.string(34, item);
    }
}

export function readSetQuotaResponse(r: Reader): ISetQuotaResponse {
  const quotasValue: IQuota[] = [];
  let beforeValue: IQuota | undefined;
  const notEnforcedByValue: string[] = [];
  const uncoveredValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        quotasValue.push(readNested(r, readQuota));
        break;
      case 18:
        beforeValue = readNested(r, readQuota);
        break;
      case 26:
        notEnforcedByValue.push(readString(r));
        break;
      case 34:
        uncoveredValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    quotas: quotasValue,
    before: beforeValue,
    notEnforcedBy: notEnforcedByValue,
    uncovered: uncoveredValue,
  };
}

/** Removes a quota. */
export interface IRemoveQuotaRequest {
  /** Root of the subtree. */
  readonly path: string;
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of RemoveQuotaRequest. */
export const RemoveQuotaRequest: Codec<IRemoveQuotaRequest> = codec(
  "RemoveQuotaRequest",
  writeRemoveQuotaRequest,
  readRemoveQuotaRequest,
);

export function writeRemoveQuotaRequest(m: Encodable<IRemoveQuotaRequest>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readRemoveQuotaRequest(r: Reader): IRemoveQuotaRequest {
  let pathValue = "";
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, options: optionsValue };
}

/** Result of removing a quota. */
export interface IRemoveQuotaResponse {
  /** The remaining quotas. */
  readonly quotas: readonly IQuota[];
}
/** Codec of RemoveQuotaResponse. */
export const RemoveQuotaResponse: Codec<IRemoveQuotaResponse> = codec(
  "RemoveQuotaResponse",
  writeRemoveQuotaResponse,
  readRemoveQuotaResponse,
);

export function writeRemoveQuotaResponse(m: Encodable<IRemoveQuotaResponse>, w: Writer): void {
  if (m.quotas !== undefined)
    for (const item of m.quotas) {
      const start = w.begin(10);
      writeQuota(item, w);
      w.end(start);
    }
}

export function readRemoveQuotaResponse(r: Reader): IRemoveQuotaResponse {
  const quotasValue: IQuota[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        quotasValue.push(readNested(r, readQuota));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { quotas: quotasValue };
}

/** Permits verbs on a subtree. */
export interface IAccessRule {
  /** Root of the subtree. One component may be `{region}`, which stands for each region. */
  readonly prefix: string;
  /** The verbs: read, list, watch, create, write, delete, lock or admin. */
  readonly verbs: readonly string[];
  /** Limits the rule to callers whose certificate names one of these regions, if any. */
  readonly regions: readonly string[];
}
/** Codec of AccessRule. */
export const AccessRule: Codec<IAccessRule> = codec("AccessRule", writeAccessRule, readAccessRule);

export function writeAccessRule(m: Encodable<IAccessRule>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.string(10, m.prefix);
  }
  if (m.verbs !== undefined)
    for (const item of m.verbs) {
      w.string(18, item);
    }
  if (m.regions !== undefined)
    for (const item of m.regions) {
      w.string(26, item);
    }
}

export function readAccessRule(r: Reader): IAccessRule {
  let prefixValue = "";
  const verbsValue: string[] = [];
  const regionsValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      case 18:
        verbsValue.push(readString(r));
        break;
      case 26:
        regionsValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { prefix: prefixValue, verbs: verbsValue, regions: regionsValue };
}

/** A named set of rules, and the identities that have it. */
export interface IAccessRole {
  /** Name of the role. */
  readonly name: string;
  /** Its rules. */
  readonly rules: readonly IAccessRule[];
  /** The identities that it is bound to. */
  readonly identities: readonly string[];
}
/** Codec of AccessRole. */
export const AccessRole: Codec<IAccessRole> = codec("AccessRole", writeAccessRole, readAccessRole);

export function writeAccessRole(m: Encodable<IAccessRole>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.rules !== undefined)
    for (const item of m.rules) {
      const start = w.begin(18);
      writeAccessRule(item, w);
      w.end(start);
    }
  if (m.identities !== undefined)
    for (const item of m.identities) {
      w.string(26, item);
    }
}

export function readAccessRole(r: Reader): IAccessRole {
  let nameValue = "";
  const rulesValue: IAccessRule[] = [];
  const identitiesValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 18:
        rulesValue.push(readNested(r, readAccessRule));
        break;
      case 26:
        identitiesValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { name: nameValue, rules: rulesValue, identities: identitiesValue };
}

/** A user group that the access rules define. */
export interface IAccessGroup {
  /** Name of the user group. */
  readonly name: string;
  /** Its members. */
  readonly identities: readonly string[];
}
/** Codec of AccessGroup. */
export const AccessGroup: Codec<IAccessGroup> = codec(
  "AccessGroup",
  writeAccessGroup,
  readAccessGroup,
);

export function writeAccessGroup(m: Encodable<IAccessGroup>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.identities !== undefined)
    for (const item of m.identities) {
      w.string(18, item);
    }
}

export function readAccessGroup(r: Reader): IAccessGroup {
  let nameValue = "";
  const identitiesValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 18:
        identitiesValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { name: nameValue, identities: identitiesValue };
}

/**
 * A region that has not confirmed in time that it knows of a withdrawal of access. The withdrawal
 * is stored, and takes effect there once its nodes are connected.
 */
export interface IUnconfirmedRegion {
  /** Name of the region. */
  readonly region: string;
  /** Its nodes that have not confirmed. */
  readonly nodes: readonly string[];
}
/** Codec of UnconfirmedRegion. */
export const UnconfirmedRegion: Codec<IUnconfirmedRegion> = codec(
  "UnconfirmedRegion",
  writeUnconfirmedRegion,
  readUnconfirmedRegion,
);

export function writeUnconfirmedRegion(m: Encodable<IUnconfirmedRegion>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
  if (m.nodes !== undefined)
    for (const item of m.nodes) {
      w.string(18, item);
    }
}

export function readUnconfirmedRegion(r: Reader): IUnconfirmedRegion {
  let regionValue = "";
  const nodesValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      case 18:
        nodesValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { region: regionValue, nodes: nodesValue };
}

/** The access rules of a platform. */
export interface IAccessPolicy {
  /** Whether the platform has no access rules, so that every caller has full access. */
  readonly isOpen: boolean;
  /** The roles. */
  readonly roles: readonly IAccessRole[];
  /** The user groups. */
  readonly groups: readonly IAccessGroup[];
  /** Subtrees in which permitted writes are audited. */
  readonly audited: readonly string[];
  /** How long a cut-off node keeps serving under its rules; 0 means without limit. */
  readonly graceMs: number;
  /** The whole table in the format of /meridian/access. Empty if the platform has no rules. */
  readonly json: string;
  /** After a revocation, or the first grant: the regions that may still go by the old rules. */
  readonly unconfirmed: readonly IUnconfirmedRegion[];
}
/** Codec of AccessPolicy. */
export const AccessPolicy: Codec<IAccessPolicy> = codec(
  "AccessPolicy",
  writeAccessPolicy,
  readAccessPolicy,
);

export function writeAccessPolicy(m: Encodable<IAccessPolicy>, w: Writer): void {
  if (m.isOpen !== undefined && m.isOpen !== false) {
    w.bool(8, m.isOpen);
  }
  if (m.roles !== undefined)
    for (const item of m.roles) {
      const start = w.begin(18);
      writeAccessRole(item, w);
      w.end(start);
    }
  if (m.groups !== undefined)
    for (const item of m.groups) {
      const start = w.begin(26);
      writeAccessGroup(item, w);
      w.end(start);
    }
  if (m.audited !== undefined)
    for (const item of m.audited) {
      w.string(34, item);
    }
  if (m.graceMs !== undefined && m.graceMs !== 0) {
    w.uint64(40, m.graceMs);
  }
  if (m.json !== undefined && m.json !== "") {
    w.string(50, m.json);
  }
  if (m.unconfirmed !== undefined)
    for (const item of m.unconfirmed) {
      const start = w.begin(58);
      writeUnconfirmedRegion(item, w);
      w.end(start);
    }
}

export function readAccessPolicy(r: Reader): IAccessPolicy {
  let isOpenValue = false;
  const rolesValue: IAccessRole[] = [];
  const groupsValue: IAccessGroup[] = [];
  const auditedValue: string[] = [];
  let graceMsValue = 0;
  let jsonValue = "";
  const unconfirmedValue: IUnconfirmedRegion[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        isOpenValue = r.uint32() !== 0;
        break;
      case 18:
        rolesValue.push(readNested(r, readAccessRole));
        break;
      case 26:
        groupsValue.push(readNested(r, readAccessGroup));
        break;
      case 34:
        auditedValue.push(readString(r));
        break;
      case 40:
        graceMsValue = readUint64(r);
        break;
      case 50:
        jsonValue = readString(r);
        break;
      case 58:
        unconfirmedValue.push(readNested(r, readUnconfirmedRegion));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    isOpen: isOpenValue,
    roles: rolesValue,
    groups: groupsValue,
    audited: auditedValue,
    graceMs: graceMsValue,
    json: jsonValue,
    unconfirmed: unconfirmedValue,
  };
}

/** Requests the access rules. */
export interface IGetAccessRulesRequest {
  /** Limits `roles` to the rules that cover this path. If empty, returns all rules. */
  readonly path: string;
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of GetAccessRulesRequest. */
export const GetAccessRulesRequest: Codec<IGetAccessRulesRequest> = codec(
  "GetAccessRulesRequest",
  writeGetAccessRulesRequest,
  readGetAccessRulesRequest,
);

export function writeGetAccessRulesRequest(m: Encodable<IGetAccessRulesRequest>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readGetAccessRulesRequest(r: Reader): IGetAccessRulesRequest {
  let pathValue = "";
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, options: optionsValue };
}

/** Grants or revokes a rule or a role. */
export interface IChangeAccessRequest {
  /** The identity, such as user:ann, group:ops, anyone or meridian://PLATFORM/REGION/ROLE/NAME. */
  readonly identity: string;
  /** The role. Defaults to the identity's personal role. */
  readonly role: string;
  /**
   * The rule. Without it, the whole role is granted or revoked; without a role too, `RevokeAccess`
   * revokes all of the identity's access. A rule without verbs revokes all verbs at its prefix,
   * and one without regions revokes them for all regions.
   */
  readonly rule: IAccessRule | undefined;
  /**
   * Applies the change even if it leaves the caller unable to edit the rules, names a region without
   * nodes, or seems to have no effect.
   */
  readonly force: boolean;
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of ChangeAccessRequest. */
export const ChangeAccessRequest: Codec<IChangeAccessRequest> = codec(
  "ChangeAccessRequest",
  writeChangeAccessRequest,
  readChangeAccessRequest,
);

export function writeChangeAccessRequest(m: Encodable<IChangeAccessRequest>, w: Writer): void {
  if (m.identity !== undefined && m.identity !== "") {
    w.string(10, m.identity);
  }
  if (m.role !== undefined && m.role !== "") {
    w.string(18, m.role);
  }
  if (m.rule !== undefined) {
    const start = w.begin(26);
    writeAccessRule(m.rule, w);
    w.end(start);
  }
  if (m.force !== undefined && m.force !== false) {
    w.bool(32, m.force);
  }
  if (m.options !== undefined) {
    const start = w.begin(42);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readChangeAccessRequest(r: Reader): IChangeAccessRequest {
  let identityValue = "";
  let roleValue = "";
  let ruleValue: IAccessRule | undefined;
  let forceValue = false;
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        identityValue = readString(r);
        break;
      case 18:
        roleValue = readString(r);
        break;
      case 26:
        ruleValue = readNested(r, readAccessRule);
        break;
      case 32:
        forceValue = r.uint32() !== 0;
        break;
      case 42:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    identity: identityValue,
    role: roleValue,
    rule: ruleValue,
    force: forceValue,
    options: optionsValue,
  };
}

/** Chooses the writes to audit. */
export interface IAuditWritesRequest {
  /** Roots of the subtrees. If empty, no ordinary write is audited. */
  readonly paths: readonly string[];
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of AuditWritesRequest. */
export const AuditWritesRequest: Codec<IAuditWritesRequest> = codec(
  "AuditWritesRequest",
  writeAuditWritesRequest,
  readAuditWritesRequest,
);

export function writeAuditWritesRequest(m: Encodable<IAuditWritesRequest>, w: Writer): void {
  if (m.paths !== undefined)
    for (const item of m.paths) {
      w.string(10, item);
    }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readAuditWritesRequest(r: Reader): IAuditWritesRequest {
  const pathsValue: string[] = [];
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathsValue.push(readString(r));
        break;
      case 18:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { paths: pathsValue, options: optionsValue };
}

/** Asks whether a caller may do something. */
export interface ITestAccessRequest {
  /** All identities of that caller. */
  readonly identities: readonly string[];
  /** The verb. */
  readonly verb: string;
  /** The path. */
  readonly path: string;
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of TestAccessRequest. */
export const TestAccessRequest: Codec<ITestAccessRequest> = codec(
  "TestAccessRequest",
  writeTestAccessRequest,
  readTestAccessRequest,
);

export function writeTestAccessRequest(m: Encodable<ITestAccessRequest>, w: Writer): void {
  if (m.identities !== undefined)
    for (const item of m.identities) {
      w.string(10, item);
    }
  if (m.verb !== undefined && m.verb !== "") {
    w.string(18, m.verb);
  }
  if (m.path !== undefined && m.path !== "") {
    w.string(26, m.path);
  }
  if (m.options !== undefined) {
    const start = w.begin(34);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readTestAccessRequest(r: Reader): ITestAccessRequest {
  const identitiesValue: string[] = [];
  let verbValue = "";
  let pathValue = "";
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        identitiesValue.push(readString(r));
        break;
      case 18:
        verbValue = readString(r);
        break;
      case 26:
        pathValue = readString(r);
        break;
      case 34:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { identities: identitiesValue, verb: verbValue, path: pathValue, options: optionsValue };
}

/** The verdict of the access rules and of the stores. It does not consider a znode's own ACL. */
export interface ITestAccessResponse {
  /** Whether the action is permitted. */
  readonly permitted: boolean;
  /** The role that permits it, with only the matching rule and identity. */
  readonly by: IAccessRole | undefined;
  /** Why a store denies the action, whatever the rules say. Otherwise empty. */
  readonly denial: string;
  /** Whether the platform has no access rules. */
  readonly isOpen: boolean;
  /** Whether a denial may be missing, since the table of stores or etcd's users were unreadable. */
  readonly ignoresStores: boolean;
}
/** Codec of TestAccessResponse. */
export const TestAccessResponse: Codec<ITestAccessResponse> = codec(
  "TestAccessResponse",
  writeTestAccessResponse,
  readTestAccessResponse,
);

export function writeTestAccessResponse(m: Encodable<ITestAccessResponse>, w: Writer): void {
  if (m.permitted !== undefined && m.permitted !== false) {
    w.bool(8, m.permitted);
  }
  if (m.by !== undefined) {
    const start = w.begin(18);
    writeAccessRole(m.by, w);
    w.end(start);
  }
  if (m.denial !== undefined && m.denial !== "") {
    w.string(26, m.denial);
  }
  if (m.isOpen !== undefined && m.isOpen !== false) {
    w.bool(32, m.isOpen);
  }
  if (m.ignoresStores !== undefined && m.ignoresStores !== false) {
    w.bool(40, m.ignoresStores);
  }
}

export function readTestAccessResponse(r: Reader): ITestAccessResponse {
  let permittedValue = false;
  let byValue: IAccessRole | undefined;
  let denialValue = "";
  let isOpenValue = false;
  let ignoresStoresValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        permittedValue = r.uint32() !== 0;
        break;
      case 18:
        byValue = readNested(r, readAccessRole);
        break;
      case 26:
        denialValue = readString(r);
        break;
      case 32:
        isOpenValue = r.uint32() !== 0;
        break;
      case 40:
        ignoresStoresValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    permitted: permittedValue,
    by: byValue,
    denial: denialValue,
    isOpen: isOpenValue,
    ignoresStores: ignoresStoresValue,
  };
}

/** An entry of the list of revoked certificates. */
export interface IRevocation {
  /** An identity, meridian://PLATFORM/REGION/ROLE/NAME, or one certificate, serial:HEX. */
  readonly target: string;
  /** Time of the revocation, in Unix milliseconds. */
  readonly atMs: number;
  /** The operator's reason, if any. */
  readonly reason: string;
}
/** Codec of Revocation. */
export const Revocation: Codec<IRevocation> = codec("Revocation", writeRevocation, readRevocation);

export function writeRevocation(m: Encodable<IRevocation>, w: Writer): void {
  if (m.target !== undefined && m.target !== "") {
    w.string(10, m.target);
  }
  if (m.atMs !== undefined && m.atMs !== 0) {
    w.uint64(16, m.atMs);
  }
  if (m.reason !== undefined && m.reason !== "") {
    w.string(26, m.reason);
  }
}

export function readRevocation(r: Reader): IRevocation {
  let targetValue = "";
  let atMsValue = 0;
  let reasonValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        targetValue = readString(r);
        break;
      case 16:
        atMsValue = readUint64(r);
        break;
      case 26:
        reasonValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { target: targetValue, atMs: atMsValue, reason: reasonValue };
}

/** Requests the revoked certificates. */
export interface IListRevocationsRequest {
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of ListRevocationsRequest. */
export const ListRevocationsRequest: Codec<IListRevocationsRequest> = codec(
  "ListRevocationsRequest",
  writeListRevocationsRequest,
  readListRevocationsRequest,
);

export function writeListRevocationsRequest(
  m: Encodable<IListRevocationsRequest>,
  w: Writer,
): void {
  if (m.options !== undefined) {
    const start = w.begin(10);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readListRevocationsRequest(r: Reader): IListRevocationsRequest {
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { options: optionsValue };
}

/** The revoked certificates. */
export interface IRevocationList {
  /** All entries, oldest first. */
  readonly revocations: readonly IRevocation[];
  /** After revoking a serial number: the nodes that could not be asked whether they use it. */
  readonly unchecked: readonly string[];
  /** After a revocation: the regions that may still accept the certificate. */
  readonly unconfirmed: readonly IUnconfirmedRegion[];
}
/** Codec of RevocationList. */
export const RevocationList: Codec<IRevocationList> = codec(
  "RevocationList",
  writeRevocationList,
  readRevocationList,
);

export function writeRevocationList(m: Encodable<IRevocationList>, w: Writer): void {
  if (m.revocations !== undefined)
    for (const item of m.revocations) {
      const start = w.begin(10);
      writeRevocation(item, w);
      w.end(start);
    }
  if (m.unchecked !== undefined)
    for (const item of m.unchecked) {
      w.string(18, item);
    }
  if (m.unconfirmed !== undefined)
    for (const item of m.unconfirmed) {
      const start = w.begin(26);
      writeUnconfirmedRegion(item, w);
      w.end(start);
    }
}

export function readRevocationList(r: Reader): IRevocationList {
  const revocationsValue: IRevocation[] = [];
  const uncheckedValue: string[] = [];
  const unconfirmedValue: IUnconfirmedRegion[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        revocationsValue.push(readNested(r, readRevocation));
        break;
      case 18:
        uncheckedValue.push(readString(r));
        break;
      case 26:
        unconfirmedValue.push(readNested(r, readUnconfirmedRegion));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    revocations: revocationsValue,
    unchecked: uncheckedValue,
    unconfirmed: unconfirmedValue,
  };
}

/** Revokes certificates. */
export interface IRevokeCertificateRequest {
  /** An identity, for all its present and future certificates, or serial:HEX for one. */
  readonly target: string;
  /** A note of up to 200 characters. */
  readonly reason: string;
  /** Revokes even the caller's identity, that of another platform, or a certificate of a node. */
  readonly force: boolean;
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of RevokeCertificateRequest. */
export const RevokeCertificateRequest: Codec<IRevokeCertificateRequest> = codec(
  "RevokeCertificateRequest",
  writeRevokeCertificateRequest,
  readRevokeCertificateRequest,
);

export function writeRevokeCertificateRequest(
  m: Encodable<IRevokeCertificateRequest>,
  w: Writer,
): void {
  if (m.target !== undefined && m.target !== "") {
    w.string(10, m.target);
  }
  if (m.reason !== undefined && m.reason !== "") {
    w.string(18, m.reason);
  }
  if (m.force !== undefined && m.force !== false) {
    w.bool(24, m.force);
  }
  if (m.options !== undefined) {
    const start = w.begin(34);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readRevokeCertificateRequest(r: Reader): IRevokeCertificateRequest {
  let targetValue = "";
  let reasonValue = "";
  let forceValue = false;
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        targetValue = readString(r);
        break;
      case 18:
        reasonValue = readString(r);
        break;
      case 24:
        forceValue = r.uint32() !== 0;
        break;
      case 34:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { target: targetValue, reason: reasonValue, force: forceValue, options: optionsValue };
}

/** Undoes a revocation. */
export interface IReinstateCertificateRequest {
  /** The target of the revocation. */
  readonly target: string;
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of ReinstateCertificateRequest. */
export const ReinstateCertificateRequest: Codec<IReinstateCertificateRequest> = codec(
  "ReinstateCertificateRequest",
  writeReinstateCertificateRequest,
  readReinstateCertificateRequest,
);

export function writeReinstateCertificateRequest(
  m: Encodable<IReinstateCertificateRequest>,
  w: Writer,
): void {
  if (m.target !== undefined && m.target !== "") {
    w.string(10, m.target);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readReinstateCertificateRequest(r: Reader): IReinstateCertificateRequest {
  let targetValue = "";
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        targetValue = readString(r);
        break;
      case 18:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { target: targetValue, options: optionsValue };
}

/** A bearer token that the platform has issued, without its secret. */
export interface IIssuedToken {
  /** Name of the bearer token. Its holder is user:NAME in access rules. */
  readonly name: string;
  /** User groups of its holder, each group:GROUP in access rules. */
  readonly groups: readonly string[];
  /** Time of issue, in Unix milliseconds. */
  readonly createdMs: number;
  /** Time of expiry, in Unix milliseconds. */
  readonly expiresMs: number;
}
/** Codec of IssuedToken. */
export const IssuedToken: Codec<IIssuedToken> = codec(
  "IssuedToken",
  writeIssuedToken,
  readIssuedToken,
);

export function writeIssuedToken(m: Encodable<IIssuedToken>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.groups !== undefined)
    for (const item of m.groups) {
      w.string(18, item);
    }
  if (m.createdMs !== undefined && m.createdMs !== 0) {
    w.uint64(24, m.createdMs);
  }
  if (m.expiresMs !== undefined && m.expiresMs !== 0) {
    w.uint64(32, m.expiresMs);
  }
}

export function readIssuedToken(r: Reader): IIssuedToken {
  let nameValue = "";
  const groupsValue: string[] = [];
  let createdMsValue = 0;
  let expiresMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 18:
        groupsValue.push(readString(r));
        break;
      case 24:
        createdMsValue = readUint64(r);
        break;
      case 32:
        expiresMsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    name: nameValue,
    groups: groupsValue,
    createdMs: createdMsValue,
    expiresMs: expiresMsValue,
  };
}

/** Issues a bearer token. */
export interface IIssueTokenRequest {
  /** Name of the bearer token: up to 63 lower-case letters, digits, dots, dashes and underscores. */
  readonly name: string;
  /** User groups of its holder, at most 16. */
  readonly groups: readonly string[];
  /** Validity in days, at most 3,650. Defaults to 365. */
  readonly days: number;
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of IssueTokenRequest. */
export const IssueTokenRequest: Codec<IIssueTokenRequest> = codec(
  "IssueTokenRequest",
  writeIssueTokenRequest,
  readIssueTokenRequest,
);

export function writeIssueTokenRequest(m: Encodable<IIssueTokenRequest>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.groups !== undefined)
    for (const item of m.groups) {
      w.string(18, item);
    }
  if (m.days !== undefined && m.days !== 0) {
    w.uint32(24, m.days);
  }
  if (m.options !== undefined) {
    const start = w.begin(34);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readIssueTokenRequest(r: Reader): IIssueTokenRequest {
  let nameValue = "";
  const groupsValue: string[] = [];
  let daysValue = 0;
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 18:
        groupsValue.push(readString(r));
        break;
      case 24:
        daysValue = r.uint32();
        break;
      case 34:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { name: nameValue, groups: groupsValue, days: daysValue, options: optionsValue };
}

/** A new bearer token. */
export interface IIssueTokenResponse {
  /** What `ListTokens` reports of it. */
  readonly issued: IIssuedToken | undefined;
  /** The bearer token. It cannot be shown again. */
  readonly bearerToken: string;
}
/** Codec of IssueTokenResponse. */
export const IssueTokenResponse: Codec<IIssueTokenResponse> = codec(
  "IssueTokenResponse",
  writeIssueTokenResponse,
  readIssueTokenResponse,
);

export function writeIssueTokenResponse(m: Encodable<IIssueTokenResponse>, w: Writer): void {
  if (m.issued !== undefined) {
    const start = w.begin(10);
    writeIssuedToken(m.issued, w);
    w.end(start);
  }
  if (m.bearerToken !== undefined && m.bearerToken !== "") {
    w.string(18, m.bearerToken);
  }
}

export function readIssueTokenResponse(r: Reader): IIssueTokenResponse {
  let issuedValue: IIssuedToken | undefined;
  let bearerTokenValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        issuedValue = readNested(r, readIssuedToken);
        break;
      case 18:
        bearerTokenValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { issued: issuedValue, bearerToken: bearerTokenValue };
}

/** Requests the issued bearer tokens. */
export interface IListTokensRequest {
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of ListTokensRequest. */
export const ListTokensRequest: Codec<IListTokensRequest> = codec(
  "ListTokensRequest",
  writeListTokensRequest,
  readListTokensRequest,
);

export function writeListTokensRequest(m: Encodable<IListTokensRequest>, w: Writer): void {
  if (m.options !== undefined) {
    const start = w.begin(10);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readListTokensRequest(r: Reader): IListTokensRequest {
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { options: optionsValue };
}

/** The bearer tokens that the platform has issued. */
export interface ITokenList {
  /** All of them, oldest first. An expired one is listed until it is revoked. */
  readonly tokens: readonly IIssuedToken[];
  /** After a revocation: the regions that may still accept the bearer token. */
  readonly unconfirmed: readonly IUnconfirmedRegion[];
}
/** Codec of TokenList. */
export const TokenList: Codec<ITokenList> = codec("TokenList", writeTokenList, readTokenList);

export function writeTokenList(m: Encodable<ITokenList>, w: Writer): void {
  if (m.tokens !== undefined)
    for (const item of m.tokens) {
      const start = w.begin(10);
      writeIssuedToken(item, w);
      w.end(start);
    }
  if (m.unconfirmed !== undefined)
    for (const item of m.unconfirmed) {
      const start = w.begin(18);
      writeUnconfirmedRegion(item, w);
      w.end(start);
    }
}

export function readTokenList(r: Reader): ITokenList {
  const tokensValue: IIssuedToken[] = [];
  const unconfirmedValue: IUnconfirmedRegion[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        tokensValue.push(readNested(r, readIssuedToken));
        break;
      case 18:
        unconfirmedValue.push(readNested(r, readUnconfirmedRegion));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { tokens: tokensValue, unconfirmed: unconfirmedValue };
}

/** Revokes an issued bearer token. */
export interface IRevokeTokenRequest {
  /** Name of the bearer token. */
  readonly name: string;
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of RevokeTokenRequest. */
export const RevokeTokenRequest: Codec<IRevokeTokenRequest> = codec(
  "RevokeTokenRequest",
  writeRevokeTokenRequest,
  readRevokeTokenRequest,
);

export function writeRevokeTokenRequest(m: Encodable<IRevokeTokenRequest>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readRevokeTokenRequest(r: Reader): IRevokeTokenRequest {
  let nameValue = "";
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 18:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { name: nameValue, options: optionsValue };
}

/** An entity, such as a user, and the region that holds its data. */
export interface IHome {
  /** ID of the entity in its directory. */
  readonly id: string;
  /** Its home region. */
  readonly home: string;
  /** Destination of a move that is in progress or was abandoned. Otherwise empty. */
  readonly movingTo: string;
  /** Path of its data. It changes with each move. */
  readonly dataPath: string;
}
/** Codec of Home. */
export const Home: Codec<IHome> = codec("Home", writeHome, readHome);

export function writeHome(m: Encodable<IHome>, w: Writer): void {
  if (m.id !== undefined && m.id !== "") {
    w.string(10, m.id);
  }
  if (m.home !== undefined && m.home !== "") {
    w.string(18, m.home);
  }
  if (m.movingTo !== undefined && m.movingTo !== "") {
    w.string(26, m.movingTo);
  }
  if (m.dataPath !== undefined && m.dataPath !== "") {
    w.string(34, m.dataPath);
  }
}

export function readHome(r: Reader): IHome {
  let idValue = "";
  let homeValue = "";
  let movingToValue = "";
  let dataPathValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        idValue = readString(r);
        break;
      case 18:
        homeValue = readString(r);
        break;
      case 26:
        movingToValue = readString(r);
        break;
      case 34:
        dataPathValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { id: idValue, home: homeValue, movingTo: movingToValue, dataPath: dataPathValue };
}

/** Requests a page of a directory of homes. */
export interface IListHomesRequest {
  /** Path of the directory, such as /users. */
  readonly directory: string;
  /** Lists only the entities whose home is this region. */
  readonly home: string;
  /** Number of entities to scan. Defaults to 1,000, which is also the upper limit. */
  readonly limit: number;
  /** Scans only IDs that sort after this one. Pass `next` of the previous page. */
  readonly after: string;
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of ListHomesRequest. */
export const ListHomesRequest: Codec<IListHomesRequest> = codec(
  "ListHomesRequest",
  writeListHomesRequest,
  readListHomesRequest,
);

export function writeListHomesRequest(m: Encodable<IListHomesRequest>, w: Writer): void {
  if (m.directory !== undefined && m.directory !== "") {
    w.string(10, m.directory);
  }
  if (m.home !== undefined && m.home !== "") {
    w.string(18, m.home);
  }
  if (m.limit !== undefined && m.limit !== 0) {
    w.uint32(24, m.limit);
  }
  if (m.after !== undefined && m.after !== "") {
    w.string(34, m.after);
  }
  if (m.options !== undefined) {
    const start = w.begin(42);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readListHomesRequest(r: Reader): IListHomesRequest {
  let directoryValue = "";
  let homeValue = "";
  let limitValue = 0;
  let afterValue = "";
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        directoryValue = readString(r);
        break;
      case 18:
        homeValue = readString(r);
        break;
      case 24:
        limitValue = r.uint32();
        break;
      case 34:
        afterValue = readString(r);
        break;
      case 42:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    directory: directoryValue,
    home: homeValue,
    limit: limitValue,
    after: afterValue,
    options: optionsValue,
  };
}

/** A page of a directory of homes. */
export interface IListHomesResponse {
  /** The entities, by ID. With `home`, a page may be empty although more follow. */
  readonly homes: readonly IHome[];
  /** The `after` of the next page. Empty on the last page. */
  readonly next: string;
  /** Upper bound on the age of the mirror that was read; 0 if the directory's owner was. */
  readonly mirrorAgeMs: number;
  /** Whether the directory changed while the page was read, so that the page is no snapshot. */
  readonly isMixed: boolean;
}
/** Codec of ListHomesResponse. */
export const ListHomesResponse: Codec<IListHomesResponse> = codec(
  "ListHomesResponse",
  writeListHomesResponse,
  readListHomesResponse,
);

export function writeListHomesResponse(m: Encodable<IListHomesResponse>, w: Writer): void {
  if (m.homes !== undefined)
    for (const item of m.homes) {
      const start = w.begin(10);
      writeHome(item, w);
      w.end(start);
    }
  if (m.next !== undefined && m.next !== "") {
    w.string(18, m.next);
  }
  if (m.mirrorAgeMs !== undefined && m.mirrorAgeMs !== 0) {
    w.uint64(24, m.mirrorAgeMs);
  }
  if (m.isMixed !== undefined && m.isMixed !== false) {
    w.bool(32, m.isMixed);
  }
}

export function readListHomesResponse(r: Reader): IListHomesResponse {
  const homesValue: IHome[] = [];
  let nextValue = "";
  let mirrorAgeMsValue = 0;
  let isMixedValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        homesValue.push(readNested(r, readHome));
        break;
      case 18:
        nextValue = readString(r);
        break;
      case 24:
        mirrorAgeMsValue = readUint64(r);
        break;
      case 32:
        isMixedValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    homes: homesValue,
    next: nextValue,
    mirrorAgeMs: mirrorAgeMsValue,
    isMixed: isMixedValue,
  };
}

/** Names an entity. */
export interface IGetHomeRequest {
  /** Path of the directory, such as /users. */
  readonly directory: string;
  /** ID of the entity. */
  readonly id: string;
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of GetHomeRequest. */
export const GetHomeRequest: Codec<IGetHomeRequest> = codec(
  "GetHomeRequest",
  writeGetHomeRequest,
  readGetHomeRequest,
);

export function writeGetHomeRequest(m: Encodable<IGetHomeRequest>, w: Writer): void {
  if (m.directory !== undefined && m.directory !== "") {
    w.string(10, m.directory);
  }
  if (m.id !== undefined && m.id !== "") {
    w.string(18, m.id);
  }
  if (m.options !== undefined) {
    const start = w.begin(26);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readGetHomeRequest(r: Reader): IGetHomeRequest {
  let directoryValue = "";
  let idValue = "";
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        directoryValue = readString(r);
        break;
      case 18:
        idValue = readString(r);
        break;
      case 26:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { directory: directoryValue, id: idValue, options: optionsValue };
}

/** Names an entity and its new home. */
export interface IPlaceHomeRequest {
  /** Path of the directory, such as /users. */
  readonly directory: string;
  /** ID of the entity. */
  readonly id: string;
  /** The region. `CreateHome` defaults to the caller's, or the node's, if that has a cluster. */
  readonly home: string;
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of PlaceHomeRequest. */
export const PlaceHomeRequest: Codec<IPlaceHomeRequest> = codec(
  "PlaceHomeRequest",
  writePlaceHomeRequest,
  readPlaceHomeRequest,
);

export function writePlaceHomeRequest(m: Encodable<IPlaceHomeRequest>, w: Writer): void {
  if (m.directory !== undefined && m.directory !== "") {
    w.string(10, m.directory);
  }
  if (m.id !== undefined && m.id !== "") {
    w.string(18, m.id);
  }
  if (m.home !== undefined && m.home !== "") {
    w.string(26, m.home);
  }
  if (m.options !== undefined) {
    const start = w.begin(34);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readPlaceHomeRequest(r: Reader): IPlaceHomeRequest {
  let directoryValue = "";
  let idValue = "";
  let homeValue = "";
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        directoryValue = readString(r);
        break;
      case 18:
        idValue = readString(r);
        break;
      case 26:
        homeValue = readString(r);
        break;
      case 34:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { directory: directoryValue, id: idValue, home: homeValue, options: optionsValue };
}

/** Result of moving an entity. */
export interface IMoveHomeResponse {
  /** The entity after the move. */
  readonly home: IHome | undefined;
  /** Its home region before the call. */
  readonly from: string;
}
/** Codec of MoveHomeResponse. */
export const MoveHomeResponse: Codec<IMoveHomeResponse> = codec(
  "MoveHomeResponse",
  writeMoveHomeResponse,
  readMoveHomeResponse,
);

export function writeMoveHomeResponse(m: Encodable<IMoveHomeResponse>, w: Writer): void {
  if (m.home !== undefined) {
    const start = w.begin(10);
    writeHome(m.home, w);
    w.end(start);
  }
  if (m.from !== undefined && m.from !== "") {
    w.string(18, m.from);
  }
}

export function readMoveHomeResponse(r: Reader): IMoveHomeResponse {
  let homeValue: IHome | undefined;
  let fromValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        homeValue = readNested(r, readHome);
        break;
      case 18:
        fromValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { home: homeValue, from: fromValue };
}

/** Entries that a region has left out of a list. */
export interface IOmission {
  /** The region. */
  readonly region: string;
  /** The cause: "residency" keeps them out of the caller's region, or the oldest were "dropped". */
  readonly cause: string;
}
/** Codec of Omission. */
export const Omission: Codec<IOmission> = codec("Omission", writeOmission, readOmission);

export function writeOmission(m: Encodable<IOmission>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
  if (m.cause !== undefined && m.cause !== "") {
    w.string(18, m.cause);
  }
}

export function readOmission(r: Reader): IOmission {
  let regionValue = "";
  let causeValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      case 18:
        causeValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { region: regionValue, cause: causeValue };
}

/** Requests a page of the journal. */
export interface IListJournalRequest {
  /** Lists only values at or below this path. */
  readonly path: string;
  /** Lists only the entry with this ID. Fails with NO_NODE if no reachable region has it. */
  readonly id: string;
  /** Maximum number of entries. Defaults to 1,000, which is also the upper limit. */
  readonly limit: number;
  /** Pass `next` of the previous page. */
  readonly after: string;
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of ListJournalRequest. */
export const ListJournalRequest: Codec<IListJournalRequest> = codec(
  "ListJournalRequest",
  writeListJournalRequest,
  readListJournalRequest,
);

export function writeListJournalRequest(m: Encodable<IListJournalRequest>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.id !== undefined && m.id !== "") {
    w.string(18, m.id);
  }
  if (m.limit !== undefined && m.limit !== 0) {
    w.uint32(24, m.limit);
  }
  if (m.after !== undefined && m.after !== "") {
    w.string(34, m.after);
  }
  if (m.options !== undefined) {
    const start = w.begin(42);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readListJournalRequest(r: Reader): IListJournalRequest {
  let pathValue = "";
  let idValue = "";
  let limitValue = 0;
  let afterValue = "";
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        idValue = readString(r);
        break;
      case 24:
        limitValue = r.uint32();
        break;
      case 34:
        afterValue = readString(r);
        break;
      case 42:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    id: idValue,
    limit: limitValue,
    after: afterValue,
    options: optionsValue,
  };
}

/** A page of the journals of all regions. */
export interface IListJournalResponse {
  /**
   * The values that lost, newest first. An entry that several regions have recorded in different
   * orders can recur on a later page.
   */
  readonly entries: readonly ILostValue[];
  /** The `after` of the next page. Empty on the last page. */
  readonly next: string;
  /** Regions that did not respond. This page and the later ones lack their entries. */
  readonly unanswered: readonly string[];
  /** What the other regions have left out. */
  readonly omitted: readonly IOmission[];
}
/** Codec of ListJournalResponse. */
export const ListJournalResponse: Codec<IListJournalResponse> = codec(
  "ListJournalResponse",
  writeListJournalResponse,
  readListJournalResponse,
);

export function writeListJournalResponse(m: Encodable<IListJournalResponse>, w: Writer): void {
  if (m.entries !== undefined)
    for (const item of m.entries) {
      const start = w.begin(10);
      writeLostValue(item, w);
      w.end(start);
    }
  if (m.next !== undefined && m.next !== "") {
    w.string(18, m.next);
  }
  if (m.unanswered !== undefined)
    for (const item of m.unanswered) {
      w.string(26, item);
    }
  if (m.omitted !== undefined)
    for (const item of m.omitted) {
      const start = w.begin(34);
      writeOmission(item, w);
      w.end(start);
    }
}

export function readListJournalResponse(r: Reader): IListJournalResponse {
  const entriesValue: ILostValue[] = [];
  let nextValue = "";
  const unansweredValue: string[] = [];
  const omittedValue: IOmission[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        entriesValue.push(readNested(r, readLostValue));
        break;
      case 18:
        nextValue = readString(r);
        break;
      case 26:
        unansweredValue.push(readString(r));
        break;
      case 34:
        omittedValue.push(readNested(r, readOmission));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    entries: entriesValue,
    next: nextValue,
    unanswered: unansweredValue,
    omitted: omittedValue,
  };
}

/** Restores a value that lost. */
export interface IRestoreJournalEntryRequest {
  /** ID of the entry. */
  readonly id: string;
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of RestoreJournalEntryRequest. */
export const RestoreJournalEntryRequest: Codec<IRestoreJournalEntryRequest> = codec(
  "RestoreJournalEntryRequest",
  writeRestoreJournalEntryRequest,
  readRestoreJournalEntryRequest,
);

export function writeRestoreJournalEntryRequest(
  m: Encodable<IRestoreJournalEntryRequest>,
  w: Writer,
): void {
  if (m.id !== undefined && m.id !== "") {
    w.string(10, m.id);
  }
  if (m.options !== undefined) {
    const start = w.begin(18);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readRestoreJournalEntryRequest(r: Reader): IRestoreJournalEntryRequest {
  let idValue = "";
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        idValue = readString(r);
        break;
      case 18:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { id: idValue, options: optionsValue };
}

/** Result of a restore from the journal. */
export interface IRestoreJournalEntryResponse {
  /** The entry. It stays in the journal. */
  readonly entry: ILostValue | undefined;
  /** Causal token of the write. */
  readonly token: string;
  /** Whether the write is provisional, so that it may lose again. */
  readonly isProvisional: boolean;
}
/** Codec of RestoreJournalEntryResponse. */
export const RestoreJournalEntryResponse: Codec<IRestoreJournalEntryResponse> = codec(
  "RestoreJournalEntryResponse",
  writeRestoreJournalEntryResponse,
  readRestoreJournalEntryResponse,
);

export function writeRestoreJournalEntryResponse(
  m: Encodable<IRestoreJournalEntryResponse>,
  w: Writer,
): void {
  if (m.entry !== undefined) {
    const start = w.begin(10);
    writeLostValue(m.entry, w);
    w.end(start);
  }
  if (m.token !== undefined && m.token !== "") {
    w.string(18, m.token);
  }
  if (m.isProvisional !== undefined && m.isProvisional !== false) {
    w.bool(24, m.isProvisional);
  }
}

export function readRestoreJournalEntryResponse(r: Reader): IRestoreJournalEntryResponse {
  let entryValue: ILostValue | undefined;
  let tokenValue = "";
  let isProvisionalValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        entryValue = readNested(r, readLostValue);
        break;
      case 18:
        tokenValue = readString(r);
        break;
      case 24:
        isProvisionalValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { entry: entryValue, token: tokenValue, isProvisional: isProvisionalValue };
}

/** Requests a page of the provisional writes. */
export interface IListProvisionalWritesRequest {
  /** Lists only the write with this ID. Fails with NO_NODE if no reachable region has it. */
  readonly id: string;
  /** Maximum number of writes. Defaults to 1,000, which is also the upper limit. */
  readonly limit: number;
  /** Pass `next` of the previous page. */
  readonly after: string;
  /** Options. */
  readonly options: IStepOptions | undefined;
}
/** Codec of ListProvisionalWritesRequest. */
export const ListProvisionalWritesRequest: Codec<IListProvisionalWritesRequest> = codec(
  "ListProvisionalWritesRequest",
  writeListProvisionalWritesRequest,
  readListProvisionalWritesRequest,
);

export function writeListProvisionalWritesRequest(
  m: Encodable<IListProvisionalWritesRequest>,
  w: Writer,
): void {
  if (m.id !== undefined && m.id !== "") {
    w.string(10, m.id);
  }
  if (m.limit !== undefined && m.limit !== 0) {
    w.uint32(16, m.limit);
  }
  if (m.after !== undefined && m.after !== "") {
    w.string(26, m.after);
  }
  if (m.options !== undefined) {
    const start = w.begin(34);
    writeStepOptions(m.options, w);
    w.end(start);
  }
}

export function readListProvisionalWritesRequest(r: Reader): IListProvisionalWritesRequest {
  let idValue = "";
  let limitValue = 0;
  let afterValue = "";
  let optionsValue: IStepOptions | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        idValue = readString(r);
        break;
      case 16:
        limitValue = r.uint32();
        break;
      case 26:
        afterValue = readString(r);
        break;
      case 34:
        optionsValue = readNested(r, readStepOptions);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { id: idValue, limit: limitValue, after: afterValue, options: optionsValue };
}

/** A page of the provisional writes of all regions. */
export interface IListProvisionalWritesResponse {
  /** The writes, newest first. */
  readonly writes: readonly IWriteReceipt[];
  /** The `after` of the next page. Empty on the last page. */
  readonly next: string;
  /** Regions that did not respond. This page and the later ones lack their writes. */
  readonly unanswered: readonly string[];
  /** What the other regions have left out. */
  readonly omitted: readonly IOmission[];
}
/** Codec of ListProvisionalWritesResponse. */
export const ListProvisionalWritesResponse: Codec<IListProvisionalWritesResponse> = codec(
  "ListProvisionalWritesResponse",
  writeListProvisionalWritesResponse,
  readListProvisionalWritesResponse,
);

export function writeListProvisionalWritesResponse(
  m: Encodable<IListProvisionalWritesResponse>,
  w: Writer,
): void {
  if (m.writes !== undefined)
    for (const item of m.writes) {
      const start = w.begin(10);
      writeWriteReceipt(item, w);
      w.end(start);
    }
  if (m.next !== undefined && m.next !== "") {
    w.string(18, m.next);
  }
  if (m.unanswered !== undefined)
    for (const item of m.unanswered) {
      w.string(26, item);
    }
  if (m.omitted !== undefined)
    for (const item of m.omitted) {
      const start = w.begin(34);
      writeOmission(item, w);
      w.end(start);
    }
}

export function readListProvisionalWritesResponse(r: Reader): IListProvisionalWritesResponse {
  const writesValue: IWriteReceipt[] = [];
  let nextValue = "";
  const unansweredValue: string[] = [];
  const omittedValue: IOmission[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        writesValue.push(readNested(r, readWriteReceipt));
        break;
      case 18:
        nextValue = readString(r);
        break;
      case 26:
        unansweredValue.push(readString(r));
        break;
      case 34:
        omittedValue.push(readNested(r, readOmission));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    writes: writesValue,
    next: nextValue,
    unanswered: unansweredValue,
    omitted: omittedValue,
  };
}

/** What a continuous backup has of one cluster. */
export interface IBackupReport {
  /** The backup location, of at most 1,024 characters. It must not contain credentials. */
  readonly location: string;
  /** Root of the subtree that is backed up. With `location`, it identifies the backup. */
  readonly path: string;
  /**
   * Time until the agent's next report, from 1 s to 24 h. A restorable moment is too old after two
   * periods and 10 s.
   */
  readonly periodMs: number;
  /** Why the agent cannot save changes, such as a full location. Empty if it can. */
  readonly fault: string;
  /** The zones that the cluster writes, with templates filled in. */
  readonly zones: readonly ISavedZone[];
  /**
   * "on" if the backup's files are encrypted, "off" if they are plain text, or empty if the agent
   * does not tell.
   */
  readonly encryption: string;
}
/** Codec of BackupReport. */
export const BackupReport: Codec<IBackupReport> = codec(
  "BackupReport",
  writeBackupReport,
  readBackupReport,
);

export function writeBackupReport(m: Encodable<IBackupReport>, w: Writer): void {
  if (m.location !== undefined && m.location !== "") {
    w.string(10, m.location);
  }
  if (m.path !== undefined && m.path !== "") {
    w.string(18, m.path);
  }
  if (m.periodMs !== undefined && m.periodMs !== 0) {
    w.uint32(24, m.periodMs);
  }
  if (m.fault !== undefined && m.fault !== "") {
    w.string(34, m.fault);
  }
  if (m.zones !== undefined)
    for (const item of m.zones) {
      const start = w.begin(42);
      writeSavedZone(item, w);
      w.end(start);
    }
  if (m.encryption !== undefined && m.encryption !== "") {
    w.string(50, m.encryption);
  }
}

export function readBackupReport(r: Reader): IBackupReport {
  let locationValue = "";
  let pathValue = "";
  let periodMsValue = 0;
  let faultValue = "";
  const zonesValue: ISavedZone[] = [];
  let encryptionValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        locationValue = readString(r);
        break;
      case 18:
        pathValue = readString(r);
        break;
      case 24:
        periodMsValue = r.uint32();
        break;
      case 34:
        faultValue = readString(r);
        break;
      case 42:
        zonesValue.push(readNested(r, readSavedZone));
        break;
      case 50:
        encryptionValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    location: locationValue,
    path: pathValue,
    periodMs: periodMsValue,
    fault: faultValue,
    zones: zonesValue,
    encryption: encryptionValue,
  };
}

/** What a backup has of one zone. */
export interface ISavedZone {
  /** Prefix of the zone. */
  readonly prefix: string;
  /** The `id` of the store whose root it is, if any. */
  readonly storeId: string;
  /** The last moment to which durable files restore it, in Unix milliseconds; 0 if there is none. */
  readonly untilMs: number;
  /** Why the backup does not follow the zone. Empty if it does. */
  readonly lack: string;
}
/** Codec of SavedZone. */
export const SavedZone: Codec<ISavedZone> = codec("SavedZone", writeSavedZone, readSavedZone);

export function writeSavedZone(m: Encodable<ISavedZone>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.string(10, m.prefix);
  }
  if (m.storeId !== undefined && m.storeId !== "") {
    w.string(18, m.storeId);
  }
  if (m.untilMs !== undefined && m.untilMs !== 0) {
    w.uint64(24, m.untilMs);
  }
  if (m.lack !== undefined && m.lack !== "") {
    w.string(34, m.lack);
  }
}

export function readSavedZone(r: Reader): ISavedZone {
  let prefixValue = "";
  let storeIdValue = "";
  let untilMsValue = 0;
  let lackValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      case 18:
        storeIdValue = readString(r);
        break;
      case 24:
        untilMsValue = readUint64(r);
        break;
      case 34:
        lackValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { prefix: prefixValue, storeId: storeIdValue, untilMs: untilMsValue, lack: lackValue };
}

/** Replaces the last report of a backup. */
export interface IReportBackupRequest {
  /** The cluster that the report describes. It must be the node's own. */
  readonly cluster: string;
  /** The report. */
  readonly report: IBackupReport | undefined;
}
/** Codec of ReportBackupRequest. */
export const ReportBackupRequest: Codec<IReportBackupRequest> = codec(
  "ReportBackupRequest",
  writeReportBackupRequest,
  readReportBackupRequest,
);

export function writeReportBackupRequest(m: Encodable<IReportBackupRequest>, w: Writer): void {
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(10, m.cluster);
  }
  if (m.report !== undefined) {
    const start = w.begin(18);
    writeBackupReport(m.report, w);
    w.end(start);
  }
}

export function readReportBackupRequest(r: Reader): IReportBackupRequest {
  let clusterValue = "";
  let reportValue: IBackupReport | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        clusterValue = readString(r);
        break;
      case 18:
        reportValue = readNested(r, readBackupReport);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { cluster: clusterValue, report: reportValue };
}

/** The report is committed. */
export type IReportBackupResponse = Readonly<Record<never, never>>;
/** Codec of ReportBackupResponse. */
export const ReportBackupResponse: Codec<IReportBackupResponse> = codec(
  "ReportBackupResponse",
  writeReportBackupResponse,
  readReportBackupResponse,
);

export function writeReportBackupResponse(_m: Encodable<IReportBackupResponse>, _w: Writer): void {}

export function readReportBackupResponse(r: Reader): IReportBackupResponse {
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {};
}

/** Deletes reports of backups. */
export interface IForgetBackupRequest {
  /** The cluster that has the reports. It must be the node's own. */
  readonly cluster: string;
  /** The backup location. If empty, all reports are deleted. */
  readonly location: string;
}
/** Codec of ForgetBackupRequest. */
export const ForgetBackupRequest: Codec<IForgetBackupRequest> = codec(
  "ForgetBackupRequest",
  writeForgetBackupRequest,
  readForgetBackupRequest,
);

export function writeForgetBackupRequest(m: Encodable<IForgetBackupRequest>, w: Writer): void {
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(10, m.cluster);
  }
  if (m.location !== undefined && m.location !== "") {
    w.string(18, m.location);
  }
}

export function readForgetBackupRequest(r: Reader): IForgetBackupRequest {
  let clusterValue = "";
  let locationValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        clusterValue = readString(r);
        break;
      case 18:
        locationValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { cluster: clusterValue, location: locationValue };
}

/** The reports are deleted. */
export type IForgetBackupResponse = Readonly<Record<never, never>>;
/** Codec of ForgetBackupResponse. */
export const ForgetBackupResponse: Codec<IForgetBackupResponse> = codec(
  "ForgetBackupResponse",
  writeForgetBackupResponse,
  readForgetBackupResponse,
);

export function writeForgetBackupResponse(_m: Encodable<IForgetBackupResponse>, _w: Writer): void {}

export function readForgetBackupResponse(r: Reader): IForgetBackupResponse {
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {};
}

/** What a cluster knows of its continuous backups. */
export interface IBackupStatus {
  /** The backups that have reported. */
  readonly reports: readonly IReportedBackup[];
  /** The zones that the cluster writes. */
  readonly zones: readonly IZoneBackup[];
}
/** Codec of BackupStatus. */
export const BackupStatus: Codec<IBackupStatus> = codec(
  "BackupStatus",
  writeBackupStatus,
  readBackupStatus,
);

export function writeBackupStatus(m: Encodable<IBackupStatus>, w: Writer): void {
  if (m.reports !== undefined)
    for (const item of m.reports) {
      const start = w.begin(10);
      writeReportedBackup(item, w);
      w.end(start);
    }
  if (m.zones !== undefined)
    for (const item of m.zones) {
      const start = w.begin(18);
      writeZoneBackup(item, w);
      w.end(start);
    }
}

export function readBackupStatus(r: Reader): IBackupStatus {
  const reportsValue: IReportedBackup[] = [];
  const zonesValue: IZoneBackup[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        reportsValue.push(readNested(r, readReportedBackup));
        break;
      case 18:
        zonesValue.push(readNested(r, readZoneBackup));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { reports: reportsValue, zones: zonesValue };
}

/** A continuous backup that has reported to a cluster. */
export interface IReportedBackup {
  /** The cluster. */
  readonly cluster: string;
  /** The backup location. Hidden from tenants. */
  readonly location: string;
  /** Root of the subtree that is backed up. */
  readonly path: string;
  /** Time since the last report. */
  readonly silentMs: number;
  /** Age above which a restorable moment of this backup is too old. */
  readonly ageMsMax: number;
  /** Why the agent cannot save changes. Empty if it can. */
  readonly fault: string;
  /** See `BackupReport.encryption`. */
  readonly encryption: string;
}
/** Codec of ReportedBackup. */
export const ReportedBackup: Codec<IReportedBackup> = codec(
  "ReportedBackup",
  writeReportedBackup,
  readReportedBackup,
);

export function writeReportedBackup(m: Encodable<IReportedBackup>, w: Writer): void {
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(10, m.cluster);
  }
  if (m.location !== undefined && m.location !== "") {
    w.string(18, m.location);
  }
  if (m.path !== undefined && m.path !== "") {
    w.string(26, m.path);
  }
  if (m.silentMs !== undefined && m.silentMs !== 0) {
    w.uint64(32, m.silentMs);
  }
  if (m.ageMsMax !== undefined && m.ageMsMax !== 0) {
    w.uint64(40, m.ageMsMax);
  }
  if (m.fault !== undefined && m.fault !== "") {
    w.string(50, m.fault);
  }
  if (m.encryption !== undefined && m.encryption !== "") {
    w.string(58, m.encryption);
  }
}

export function readReportedBackup(r: Reader): IReportedBackup {
  let clusterValue = "";
  let locationValue = "";
  let pathValue = "";
  let silentMsValue = 0;
  let ageMsMaxValue = 0;
  let faultValue = "";
  let encryptionValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        clusterValue = readString(r);
        break;
      case 18:
        locationValue = readString(r);
        break;
      case 26:
        pathValue = readString(r);
        break;
      case 32:
        silentMsValue = readUint64(r);
        break;
      case 40:
        ageMsMaxValue = readUint64(r);
        break;
      case 50:
        faultValue = readString(r);
        break;
      case 58:
        encryptionValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    cluster: clusterValue,
    location: locationValue,
    path: pathValue,
    silentMs: silentMsValue,
    ageMsMax: ageMsMaxValue,
    fault: faultValue,
    encryption: encryptionValue,
  };
}

/** How far a zone or a store can be restored. */
export interface IZoneBackup {
  /** Prefix of the zone, or root of the store. */
  readonly prefix: string;
  /** The cluster that writes it. An eventual zone has an entry for each region. */
  readonly cluster: string;
  /** Name of the store, if it is one. Hidden from tenants. */
  readonly store: string;
  /**
   * One of "current", "pending" (it is too new here to be in a report), "old", "uncovered", and
   * "unknown" (its cluster does not respond).
   */
  readonly state: string;
  /** The last restorable moment, in Unix milliseconds; 0 if none is known. */
  readonly untilMs: number;
  /** Age of that moment, by the node's clock. */
  readonly ageMs: number;
  /** The backup location that has the moment. Hidden from tenants. */
  readonly location: string;
  /** Why it is not current, if that is known. Hidden from tenants. */
  readonly cause: string;
}
/** Codec of ZoneBackup. */
export const ZoneBackup: Codec<IZoneBackup> = codec("ZoneBackup", writeZoneBackup, readZoneBackup);

export function writeZoneBackup(m: Encodable<IZoneBackup>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.string(10, m.prefix);
  }
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(18, m.cluster);
  }
  if (m.store !== undefined && m.store !== "") {
    w.string(26, m.store);
  }
  if (m.state !== undefined && m.state !== "") {
    w.string(34, m.state);
  }
  if (m.untilMs !== undefined && m.untilMs !== 0) {
    w.uint64(40, m.untilMs);
  }
  if (m.ageMs !== undefined && m.ageMs !== 0) {
    w.uint64(48, m.ageMs);
  }
  if (m.location !== undefined && m.location !== "") {
    w.string(58, m.location);
  }
  if (m.cause !== undefined && m.cause !== "") {
    w.string(66, m.cause);
  }
}

export function readZoneBackup(r: Reader): IZoneBackup {
  let prefixValue = "";
  let clusterValue = "";
  let storeValue = "";
  let stateValue = "";
  let untilMsValue = 0;
  let ageMsValue = 0;
  let locationValue = "";
  let causeValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      case 18:
        clusterValue = readString(r);
        break;
      case 26:
        storeValue = readString(r);
        break;
      case 34:
        stateValue = readString(r);
        break;
      case 40:
        untilMsValue = readUint64(r);
        break;
      case 48:
        ageMsValue = readUint64(r);
        break;
      case 58:
        locationValue = readString(r);
        break;
      case 66:
        causeValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    prefix: prefixValue,
    cluster: clusterValue,
    store: storeValue,
    state: stateValue,
    untilMs: untilMsValue,
    ageMs: ageMsValue,
    location: locationValue,
    cause: causeValue,
  };
}
