/* oxlint-disable */
// Generated from protos/meridian/v1/admin.proto by packages/wire/generate.mjs. Do not edit.

import type { Reader } from "protobufjs/minimal.js";
import type { Writer } from "../writer.ts";
import { EMPTY, codec, readMapEntry, readNested, readString } from "../codec.ts";
import type { Codec, Encodable, Method } from "../codec.ts";
import { readUint64 } from "../integers.ts";
import {
  AccessPolicy,
  AuditWritesRequest,
  ChangeAccessRequest,
  ForgetBackupRequest,
  ForgetBackupResponse,
  GetAccessRulesRequest,
  GetHomeRequest,
  Home,
  IssueTokenRequest,
  IssueTokenResponse,
  ListHomesRequest,
  ListHomesResponse,
  ListJournalRequest,
  ListJournalResponse,
  ListProvisionalWritesRequest,
  ListProvisionalWritesResponse,
  ListQuotasRequest,
  ListQuotasResponse,
  ListRevocationsRequest,
  ListTokensRequest,
  MoveHomeResponse,
  PlaceHomeRequest,
  ReinstateCertificateRequest,
  RemoveQuotaRequest,
  RemoveQuotaResponse,
  ReportBackupRequest,
  ReportBackupResponse,
  RestoreJournalEntryRequest,
  RestoreJournalEntryResponse,
  RevocationList,
  RevokeCertificateRequest,
  RevokeTokenRequest,
  SetQuotaRequest,
  SetQuotaResponse,
  TestAccessRequest,
  TestAccessResponse,
  TokenList,
  readBackupStatus,
  readUnconfirmedRegion,
  readZoneBackup,
  type IAccessPolicy,
  type IAuditWritesRequest,
  type IBackupStatus,
  type IChangeAccessRequest,
  type IForgetBackupRequest,
  type IForgetBackupResponse,
  type IGetAccessRulesRequest,
  type IGetHomeRequest,
  type IHome,
  type IIssueTokenRequest,
  type IIssueTokenResponse,
  type IListHomesRequest,
  type IListHomesResponse,
  type IListJournalRequest,
  type IListJournalResponse,
  type IListProvisionalWritesRequest,
  type IListProvisionalWritesResponse,
  type IListQuotasRequest,
  type IListQuotasResponse,
  type IListRevocationsRequest,
  type IListTokensRequest,
  type IMoveHomeResponse,
  type IPlaceHomeRequest,
  type IReinstateCertificateRequest,
  type IRemoveQuotaRequest,
  type IRemoveQuotaResponse,
  type IReportBackupRequest,
  type IReportBackupResponse,
  type IRestoreJournalEntryRequest,
  type IRestoreJournalEntryResponse,
  type IRevocationList,
  type IRevokeCertificateRequest,
  type IRevokeTokenRequest,
  type ISetQuotaRequest,
  type ISetQuotaResponse,
  type ITestAccessRequest,
  type ITestAccessResponse,
  type ITokenList,
  type IUnconfirmedRegion,
  type IZoneBackup,
  writeBackupStatus,
  writeUnconfirmedRegion,
  writeZoneBackup,
} from "./management.ts";
import {
  RegionChange,
  ZoneMove,
  readAccessList,
  readGroupVoter,
  readRegionMember,
  readStat,
  readWriteTicket,
  readZoneMisfit,
  type IAccessList,
  type IGroupVoter,
  type IRegionChange,
  type IRegionMember,
  type IStat,
  type IWriteTicket,
  type IZoneMisfit,
  type IZoneMove,
  writeAccessList,
  writeGroupVoter,
  writeRegionMember,
  writeStat,
  writeWriteTicket,
  writeZoneMisfit,
} from "./common.ts";

/** Requests the state of a node. */
export interface IStatusRequest {
  /** Whether to add `stores`. */
  readonly withStores: boolean;
}
/** Codec of StatusRequest. */
export const StatusRequest: Codec<IStatusRequest> = codec(
  "StatusRequest",
  writeStatusRequest,
  readStatusRequest,
);

export function writeStatusRequest(m: Encodable<IStatusRequest>, w: Writer): void {
  if (m.withStores !== undefined && m.withStores !== false) {
    w.bool(8, m.withStores);
  }
}

export function readStatusRequest(r: Reader): IStatusRequest {
  let withStoresValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        withStoresValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { withStores: withStoresValue };
}

/** State of a node. */
export interface IStatusResponse {
  /** Name of the node. */
  readonly node: string;
  /** Region of the node. */
  readonly region: string;
  /** Tier of the node. */
  readonly tier: number;
  /** Role of the node: global-voter, witness, regional-voter, regional-observer or edge. */
  readonly role: string;
  /** Site, for global voters and witnesses. */
  readonly group: string;
  /** Cluster that the node belongs to or follows. */
  readonly cluster: string;
  /** Incarnation of the cluster. */
  readonly incarnation: number;
  /**
   * State of the node: leader, candidate, follower, learner, removed, waiting (to be added to its
   * cluster) or edge.
   */
  readonly state: string;
  /** Raft term. */
  readonly term: number;
  /** Current leader, if known. */
  readonly leader: string;
  /** Highest committed log index. */
  readonly commitIndex: number;
  /** Highest applied log index. */
  readonly appliedIndex: number;
  /** First index that the log still holds. */
  readonly firstIndex: number;
  /** Last index of the log. */
  readonly lastIndex: number;
  /** Number of znodes in the tree. */
  readonly znodes: number;
  /** Number of open sessions in the cluster. */
  readonly sessions: number;
  /** Number of watches that this node serves. */
  readonly watches: number;
  /** Number of clients connected to this node. */
  readonly connections: number;
  /** Partition state of a regional node or an edge: CONNECTED, SUSPECT, ISOLATED or HEALING. */
  readonly partitionState: string;
  /** Mirrors of other clusters, with their staleness. */
  readonly mirrors: readonly IMirrorStatus[];
  /** Leader only: progress of the other members. */
  readonly members: readonly IMemberProgress[];
  /** Global leader only: whether the secondary region could take over without data loss. */
  readonly failoverReady: boolean;
  /** Time since the node started. */
  readonly uptimeMs: number;
  /** Resident memory of the process. */
  readonly memoryBytes: number;
  /** Version of Meridian. */
  readonly version: string;
  /**
   * Hexadecimal digest of the tree at `applied_index`. Empty on witnesses, and for a few seconds
   * after a member with a large tree starts.
   */
  readonly digest: string;
  /**
   * Why the member does not participate yet: too few voters have recorded it, or it has not been
   * added to the cluster. Otherwise empty.
   */
  readonly admission: string;
  /** Whether the member has lost part of its log. If so, it does not vote until it has caught up. */
  readonly recovering: boolean;
  /**
   * Number of streams and calls rejected since startup because they came from another cluster or
   * incarnation, or were addressed to another node.
   */
  readonly strangers: number;
  /** 99th percentile of the event loop delay over the last one to two minutes, in microseconds. */
  readonly loopDelayP99Us: number;
  /** Maximum event loop delay over the same period. */
  readonly loopDelayMaxUs: number;
  /**
   * Upper bound on the age of the node's data of its own cluster: at least 1, and 2^40 if the node
   * has not caught up since it started.
   */
  readonly ageMs: number;
  /** Regional members only: clusters that the region follows, but has no mirror of yet. */
  readonly unmirrored: readonly string[];
  /** How far the machine's clock is ahead of the time that the member trusts; negative if behind. */
  readonly clockAheadMs: number;
  /** The member's longest election timeout. */
  readonly electionMs: number;
  /**
   * How long an idle leader may be silent before the member suspects it; 0 if the member waits for
   * its election timeout.
   */
  readonly patienceMs: number;
  /** Features that stay disabled until the cluster's upgrade is finalized. */
  readonly lacking: readonly string[];
  /** Leader only: members that do not support the features in `lacking` yet. */
  readonly laggingMembers: readonly string[];
  /**
   * Regions that were unreachable for too long, and must resynchronize from another region when
   * they return.
   */
  readonly away: readonly string[];
  /** Whether the disk may still hold data that a residency rule now excludes from this region. */
  readonly residue: boolean;
  /**
   * While any zone has a residency: the folders with data that the member has set aside. No purge
   * reaches them.
   */
  readonly unpurged: readonly string[];
  /** Regional leader only: the backends that store part of the tree. */
  readonly backends: readonly IBackendStatus[];
  /** Edges with a memory limit only: the subtrees that the edge holds. */
  readonly parts: readonly string[];
  /** Minimum severity that the node logs. */
  readonly logLevel: string;
  /** Whether the node encrypts its data on disk. */
  readonly encrypted: boolean;
  /** Active alarms. */
  readonly alarms: readonly IAlarm[];
  /** Why the cluster refuses all writes, or writes that add data. Empty if it accepts writes. */
  readonly writeRefusal: string;
  /** Memory use of the tree, as a percentage of the limit at which writes that add data are refused. */
  readonly treeMemoryPercent: number;
  /** Identity of the platform; empty while it is unknown. */
  readonly platform: string;
  /** Number of times that the member has found damage in its files since startup. */
  readonly damagesFound: number;
  /** The site that holds leadership, or empty. No other site takes over by itself. */
  readonly heldBy: string;
  /** Members only: version of the zone table. */
  readonly zonesVersion: number;
  /** What has become of the strict reads that this node's mirrors were asked for. */
  readonly strictReads: IStrictReadCounts | undefined;
  /** Members with data only: the cluster's continuous backups. Absent if none has reported. */
  readonly backups: IBackupStatus | undefined;
  /** The stores that the caller may read, if they were asked for. Absent on edges and witnesses. */
  readonly stores: IStoreReports | undefined;
  /**
   * What the node's configuration leaves open: plain-text or plain-metrics beyond loopback,
   * any-certificate, revoked-certificates or regional-door.
   */
  readonly open: readonly string[];
}
/** Codec of StatusResponse. */
export const StatusResponse: Codec<IStatusResponse> = codec(
  "StatusResponse",
  writeStatusResponse,
  readStatusResponse,
);

export function writeStatusResponse(m: Encodable<IStatusResponse>, w: Writer): void {
  if (m.node !== undefined && m.node !== "") {
    w.string(10, m.node);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(18, m.region);
  }
  if (m.tier !== undefined && m.tier !== 0) {
    w.uint32(24, m.tier);
  }
  if (m.role !== undefined && m.role !== "") {
    w.string(34, m.role);
  }
  if (m.group !== undefined && m.group !== "") {
    w.string(42, m.group);
  }
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(50, m.cluster);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(56, m.incarnation);
  }
  if (m.state !== undefined && m.state !== "") {
    w.string(66, m.state);
  }
  if (m.term !== undefined && m.term !== 0) {
    w.uint64(72, m.term);
  }
  if (m.leader !== undefined && m.leader !== "") {
    w.string(82, m.leader);
  }
  if (m.commitIndex !== undefined && m.commitIndex !== 0) {
    w.uint64(88, m.commitIndex);
  }
  if (m.appliedIndex !== undefined && m.appliedIndex !== 0) {
    w.uint64(96, m.appliedIndex);
  }
  if (m.firstIndex !== undefined && m.firstIndex !== 0) {
    w.uint64(104, m.firstIndex);
  }
  if (m.lastIndex !== undefined && m.lastIndex !== 0) {
    w.uint64(112, m.lastIndex);
  }
  if (m.znodes !== undefined && m.znodes !== 0) {
    w.uint64(120, m.znodes);
  }
  if (m.sessions !== undefined && m.sessions !== 0) {
    w.uint64(128, m.sessions);
  }
  if (m.watches !== undefined && m.watches !== 0) {
    w.uint64(136, m.watches);
  }
  if (m.connections !== undefined && m.connections !== 0) {
    w.uint64(144, m.connections);
  }
  if (m.partitionState !== undefined && m.partitionState !== "") {
    w.string(154, m.partitionState);
  }
  if (m.mirrors !== undefined)
    for (const item of m.mirrors) {
      const start = w.begin(162);
      writeMirrorStatus(item, w);
      w.end(start);
    }
  if (m.members !== undefined)
    for (const item of m.members) {
      const start = w.begin(170);
      writeMemberProgress(item, w);
      w.end(start);
    }
  if (m.failoverReady !== undefined && m.failoverReady !== false) {
    w.bool(176, m.failoverReady);
  }
  if (m.uptimeMs !== undefined && m.uptimeMs !== 0) {
    w.uint64(184, m.uptimeMs);
  }
  if (m.memoryBytes !== undefined && m.memoryBytes !== 0) {
    w.uint64(192, m.memoryBytes);
  }
  if (m.version !== undefined && m.version !== "") {
    w.string(202, m.version);
  }
  if (m.digest !== undefined && m.digest !== "") {
    w.string(210, m.digest);
  }
  if (m.admission !== undefined && m.admission !== "") {
    w.string(218, m.admission);
  }
  if (m.recovering !== undefined && m.recovering !== false) {
    w.bool(224, m.recovering);
  }
  if (m.strangers !== undefined && m.strangers !== 0) {
    w.uint64(232, m.strangers);
  }
  if (m.loopDelayP99Us !== undefined && m.loopDelayP99Us !== 0) {
    w.uint64(240, m.loopDelayP99Us);
  }
  if (m.loopDelayMaxUs !== undefined && m.loopDelayMaxUs !== 0) {
    w.uint64(248, m.loopDelayMaxUs);
  }
  if (m.ageMs !== undefined && m.ageMs !== 0) {
    w.uint64(256, m.ageMs);
  }
  if (m.unmirrored !== undefined)
    for (const item of m.unmirrored) {
      w.string(266, item);
    }
  if (m.clockAheadMs !== undefined && m.clockAheadMs !== 0) {
    w.double(273, m.clockAheadMs);
  }
  if (m.electionMs !== undefined && m.electionMs !== 0) {
    w.uint64(280, m.electionMs);
  }
  if (m.patienceMs !== undefined && m.patienceMs !== 0) {
    w.uint64(288, m.patienceMs);
  }
  if (m.lacking !== undefined)
    for (const item of m.lacking) {
      w.string(482, item);
    }
  if (m.laggingMembers !== undefined)
    for (const item of m.laggingMembers) {
      w.string(490, item);
    }
  if (m.away !== undefined)
    for (const item of m.away) {
      w.string(362, item);
    }
  if (m.residue !== undefined && m.residue !== false) {
    w.bool(496, m.residue);
  }
  if (m.unpurged !== undefined)
    for (const item of m.unpurged) {
      w.string(994, item);
    }
  if (m.backends !== undefined)
    for (const item of m.backends) {
      const start = w.begin(506);
      writeBackendStatus(item, w);
      w.end(start);
    }
  if (m.parts !== undefined)
    for (const item of m.parts) {
      w.string(514, item);
    }
  if (m.logLevel !== undefined && m.logLevel !== "") {
    w.string(522, m.logLevel);
  }
  if (m.encrypted !== undefined && m.encrypted !== false) {
    w.bool(640, m.encrypted);
  }
  if (m.alarms !== undefined)
    for (const item of m.alarms) {
      const start = w.begin(650);
      writeAlarm(item, w);
      w.end(start);
    }
  if (m.writeRefusal !== undefined && m.writeRefusal !== "") {
    w.string(658, m.writeRefusal);
  }
  if (m.treeMemoryPercent !== undefined && m.treeMemoryPercent !== 0) {
    w.uint32(664, m.treeMemoryPercent);
  }
  if (m.platform !== undefined && m.platform !== "") {
    w.string(674, m.platform);
  }
  if (m.damagesFound !== undefined && m.damagesFound !== 0) {
    w.uint64(960, m.damagesFound);
  }
  if (m.heldBy !== undefined && m.heldBy !== "") {
    w.string(970, m.heldBy);
  }
  if (m.zonesVersion !== undefined && m.zonesVersion !== 0) {
    w.uint64(976, m.zonesVersion);
  }
  if (m.strictReads !== undefined) {
    const start = w.begin(986);
    writeStrictReadCounts(m.strictReads, w);
    w.end(start);
  }
  if (m.backups !== undefined) {
    const start = w.begin(1002);
    writeBackupStatus(m.backups, w);
    w.end(start);
  }
  if (m.stores !== undefined) {
    const start = w.begin(1042);
    writeStoreReports(m.stores, w);
    w.end(start);
  }
  if (m.open !== undefined)
    for (const item of m.open) {
      w.string(1122, item);
    }
}

export function readStatusResponse(r: Reader): IStatusResponse {
  let nodeValue = "";
  let regionValue = "";
  let tierValue = 0;
  let roleValue = "";
  let groupValue = "";
  let clusterValue = "";
  let incarnationValue = 0;
  let stateValue = "";
  let termValue = 0;
  let leaderValue = "";
  let commitIndexValue = 0;
  let appliedIndexValue = 0;
  let firstIndexValue = 0;
  let lastIndexValue = 0;
  let znodesValue = 0;
  let sessionsValue = 0;
  let watchesValue = 0;
  let connectionsValue = 0;
  let partitionStateValue = "";
  const mirrorsValue: IMirrorStatus[] = [];
  const membersValue: IMemberProgress[] = [];
  let failoverReadyValue = false;
  let uptimeMsValue = 0;
  let memoryBytesValue = 0;
  let versionValue = "";
  let digestValue = "";
  let admissionValue = "";
  let recoveringValue = false;
  let strangersValue = 0;
  let loopDelayP99UsValue = 0;
  let loopDelayMaxUsValue = 0;
  let ageMsValue = 0;
  const unmirroredValue: string[] = [];
  let clockAheadMsValue = 0;
  let electionMsValue = 0;
  let patienceMsValue = 0;
  const lackingValue: string[] = [];
  const laggingMembersValue: string[] = [];
  const awayValue: string[] = [];
  let residueValue = false;
  const unpurgedValue: string[] = [];
  const backendsValue: IBackendStatus[] = [];
  const partsValue: string[] = [];
  let logLevelValue = "";
  let encryptedValue = false;
  const alarmsValue: IAlarm[] = [];
  let writeRefusalValue = "";
  let treeMemoryPercentValue = 0;
  let platformValue = "";
  let damagesFoundValue = 0;
  let heldByValue = "";
  let zonesVersionValue = 0;
  let strictReadsValue: IStrictReadCounts | undefined;
  let backupsValue: IBackupStatus | undefined;
  let storesValue: IStoreReports | undefined;
  const openValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nodeValue = readString(r);
        break;
      case 18:
        regionValue = readString(r);
        break;
      case 24:
        tierValue = r.uint32();
        break;
      case 34:
        roleValue = readString(r);
        break;
      case 42:
        groupValue = readString(r);
        break;
      case 50:
        clusterValue = readString(r);
        break;
      case 56:
        incarnationValue = readUint64(r);
        break;
      case 66:
        stateValue = readString(r);
        break;
      case 72:
        termValue = readUint64(r);
        break;
      case 82:
        leaderValue = readString(r);
        break;
      case 88:
        commitIndexValue = readUint64(r);
        break;
      case 96:
        appliedIndexValue = readUint64(r);
        break;
      case 104:
        firstIndexValue = readUint64(r);
        break;
      case 112:
        lastIndexValue = readUint64(r);
        break;
      case 120:
        znodesValue = readUint64(r);
        break;
      case 128:
        sessionsValue = readUint64(r);
        break;
      case 136:
        watchesValue = readUint64(r);
        break;
      case 144:
        connectionsValue = readUint64(r);
        break;
      case 154:
        partitionStateValue = readString(r);
        break;
      case 162:
        mirrorsValue.push(readNested(r, readMirrorStatus));
        break;
      case 170:
        membersValue.push(readNested(r, readMemberProgress));
        break;
      case 176:
        failoverReadyValue = r.uint32() !== 0;
        break;
      case 184:
        uptimeMsValue = readUint64(r);
        break;
      case 192:
        memoryBytesValue = readUint64(r);
        break;
      case 202:
        versionValue = readString(r);
        break;
      case 210:
        digestValue = readString(r);
        break;
      case 218:
        admissionValue = readString(r);
        break;
      case 224:
        recoveringValue = r.uint32() !== 0;
        break;
      case 232:
        strangersValue = readUint64(r);
        break;
      case 240:
        loopDelayP99UsValue = readUint64(r);
        break;
      case 248:
        loopDelayMaxUsValue = readUint64(r);
        break;
      case 256:
        ageMsValue = readUint64(r);
        break;
      case 266:
        unmirroredValue.push(readString(r));
        break;
      case 273:
        clockAheadMsValue = r.double();
        break;
      case 280:
        electionMsValue = readUint64(r);
        break;
      case 288:
        patienceMsValue = readUint64(r);
        break;
      case 482:
        lackingValue.push(readString(r));
        break;
      case 490:
        laggingMembersValue.push(readString(r));
        break;
      case 362:
        awayValue.push(readString(r));
        break;
      case 496:
        residueValue = r.uint32() !== 0;
        break;
      case 994:
        unpurgedValue.push(readString(r));
        break;
      case 506:
        backendsValue.push(readNested(r, readBackendStatus));
        break;
      case 514:
        partsValue.push(readString(r));
        break;
      case 522:
        logLevelValue = readString(r);
        break;
      case 640:
        encryptedValue = r.uint32() !== 0;
        break;
      case 650:
        alarmsValue.push(readNested(r, readAlarm));
        break;
      case 658:
        writeRefusalValue = readString(r);
        break;
      case 664:
        treeMemoryPercentValue = r.uint32();
        break;
      case 674:
        platformValue = readString(r);
        break;
      case 960:
        damagesFoundValue = readUint64(r);
        break;
      case 970:
        heldByValue = readString(r);
        break;
      case 976:
        zonesVersionValue = readUint64(r);
        break;
      case 986:
        strictReadsValue = readNested(r, readStrictReadCounts);
        break;
      case 1002:
        backupsValue = readNested(r, readBackupStatus);
        break;
      case 1042:
        storesValue = readNested(r, readStoreReports);
        break;
      case 1122:
        openValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    node: nodeValue,
    region: regionValue,
    tier: tierValue,
    role: roleValue,
    group: groupValue,
    cluster: clusterValue,
    incarnation: incarnationValue,
    state: stateValue,
    term: termValue,
    leader: leaderValue,
    commitIndex: commitIndexValue,
    appliedIndex: appliedIndexValue,
    firstIndex: firstIndexValue,
    lastIndex: lastIndexValue,
    znodes: znodesValue,
    sessions: sessionsValue,
    watches: watchesValue,
    connections: connectionsValue,
    partitionState: partitionStateValue,
    mirrors: mirrorsValue,
    members: membersValue,
    failoverReady: failoverReadyValue,
    uptimeMs: uptimeMsValue,
    memoryBytes: memoryBytesValue,
    version: versionValue,
    digest: digestValue,
    admission: admissionValue,
    recovering: recoveringValue,
    strangers: strangersValue,
    loopDelayP99Us: loopDelayP99UsValue,
    loopDelayMaxUs: loopDelayMaxUsValue,
    ageMs: ageMsValue,
    unmirrored: unmirroredValue,
    clockAheadMs: clockAheadMsValue,
    electionMs: electionMsValue,
    patienceMs: patienceMsValue,
    lacking: lackingValue,
    laggingMembers: laggingMembersValue,
    away: awayValue,
    residue: residueValue,
    unpurged: unpurgedValue,
    backends: backendsValue,
    parts: partsValue,
    logLevel: logLevelValue,
    encrypted: encryptedValue,
    alarms: alarmsValue,
    writeRefusal: writeRefusalValue,
    treeMemoryPercent: treeMemoryPercentValue,
    platform: platformValue,
    damagesFound: damagesFoundValue,
    heldBy: heldByValue,
    zonesVersion: zonesVersionValue,
    strictReads: strictReadsValue,
    backups: backupsValue,
    stores: storesValue,
    open: openValue,
  };
}

/** A condition on a node that needs an operator's attention. */
export interface IAlarm {
  /**
   * Kind of alarm: disk-low, disk-full, disk-exhausted, disk-stalled, disk-slow, memory-low,
   * memory-full, memory-exhausted, connections-low, connections-full, files-damaged, data-differs,
   * data-rebuilt, dns-failing, door-failing, reader-slow, restore-unconfirmed, revisions-dropped,
   * site-slow, store-limited or value-lost.
   */
  readonly kind: string;
  /** One sentence that names the node, the cause and the remedy. */
  readonly text: string;
  /** Name of the store that a store-limited alarm is about, if any. */
  readonly store: string;
}
/** Codec of Alarm. */
export const Alarm: Codec<IAlarm> = codec("Alarm", writeAlarm, readAlarm);

export function writeAlarm(m: Encodable<IAlarm>, w: Writer): void {
  if (m.kind !== undefined && m.kind !== "") {
    w.string(10, m.kind);
  }
  if (m.text !== undefined && m.text !== "") {
    w.string(18, m.text);
  }
  if (m.store !== undefined && m.store !== "") {
    w.string(26, m.store);
  }
}

export function readAlarm(r: Reader): IAlarm {
  let kindValue = "";
  let textValue = "";
  let storeValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        kindValue = readString(r);
        break;
      case 18:
        textValue = readString(r);
        break;
      case 26:
        storeValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { kind: kindValue, text: textValue, store: storeValue };
}

/** Counts since startup, in zones with local strict reads. */
export interface IStrictReadCounts {
  /** Served at once. */
  readonly local: number;
  /** Served after a write had settled. */
  readonly waited: number;
  /** Left to the owner. */
  readonly forwarded: number;
}
/** Codec of StrictReadCounts. */
export const StrictReadCounts: Codec<IStrictReadCounts> = codec(
  "StrictReadCounts",
  writeStrictReadCounts,
  readStrictReadCounts,
);

export function writeStrictReadCounts(m: Encodable<IStrictReadCounts>, w: Writer): void {
  if (m.local !== undefined && m.local !== 0) {
    w.uint64(8, m.local);
  }
  if (m.waited !== undefined && m.waited !== 0) {
    w.uint64(16, m.waited);
  }
  if (m.forwarded !== undefined && m.forwarded !== 0) {
    w.uint64(24, m.forwarded);
  }
}

export function readStrictReadCounts(r: Reader): IStrictReadCounts {
  let localValue = 0;
  let waitedValue = 0;
  let forwardedValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        localValue = readUint64(r);
        break;
      case 16:
        waitedValue = readUint64(r);
        break;
      case 24:
        forwardedValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { local: localValue, waited: waitedValue, forwarded: forwardedValue };
}

/** State of one backend of a region. */
export interface IBackendStatus {
  /** Kind and address of the backend. */
  readonly name: string;
  /** Subtree that holds the backend's data. */
  readonly root: string;
  /** Connection state: connecting, comparing, connected or away. */
  readonly state: string;
  /** Why the backend is unavailable, if the state is away. Otherwise empty. */
  readonly reason: string;
  /** Number of znodes not yet written to the backend. */
  readonly waiting: number;
  /** Znodes that differ because one side cannot store them. At most a few hundred are listed. */
  readonly kept: readonly IKeptNode[];
  /**
   * The primary backend, which orders the writes under the root: a backend's name, or meridian. The
   * other backends are standbys.
   */
  readonly authority: string;
  /** Epoch of the primary backend, which increases with each change of primary backend. */
  readonly epoch: number;
  /** The next primary backend. Empty if no change is pending. */
  readonly successor: string;
  /** What the pending change is waiting for. */
  readonly obstacle: string;
  /** Whether an operator has suspended failover. */
  readonly held: boolean;
  /** Number of leases and sessions of the backend's native clients that own znodes. */
  readonly holders: number;
  /**
   * Number of values that native clients wrote while the backend was a standby, and that this
   * leader moved to the conflict journal.
   */
  readonly lost: number;
  /** Znodes whose keys in Consul have flags, which no other backend gets. At most a few hundred. */
  readonly flagged: readonly string[];
  /** Number of such znodes. */
  readonly flaggedCount: number;
  /** Whether the backend needs credentials, while its root admits every client without acceptOpen. */
  readonly open: boolean;
}
/** Codec of BackendStatus. */
export const BackendStatus: Codec<IBackendStatus> = codec(
  "BackendStatus",
  writeBackendStatus,
  readBackendStatus,
);

export function writeBackendStatus(m: Encodable<IBackendStatus>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.root !== undefined && m.root !== "") {
    w.string(18, m.root);
  }
  if (m.state !== undefined && m.state !== "") {
    w.string(26, m.state);
  }
  if (m.reason !== undefined && m.reason !== "") {
    w.string(34, m.reason);
  }
  if (m.waiting !== undefined && m.waiting !== 0) {
    w.uint64(40, m.waiting);
  }
  if (m.kept !== undefined)
    for (const item of m.kept) {
      const start = w.begin(50);
      writeKeptNode(item, w);
      w.end(start);
    }
  if (m.authority !== undefined && m.authority !== "") {
    w.string(58, m.authority);
  }
  if (m.epoch !== undefined && m.epoch !== 0) {
    w.uint64(64, m.epoch);
  }
  if (m.successor !== undefined && m.successor !== "") {
    w.string(74, m.successor);
  }
  if (m.obstacle !== undefined && m.obstacle !== "") {
    w.string(82, m.obstacle);
  }
  if (m.held !== undefined && m.held !== false) {
    w.bool(88, m.held);
  }
  if (m.holders !== undefined && m.holders !== 0) {
    w.uint64(96, m.holders);
  }
  if (m.lost !== undefined && m.lost !== 0) {
    w.uint64(104, m.lost);
  }
  if (m.flagged !== undefined)
    for (const item of m.flagged) {
      w.string(114, item);
    }
  if (m.flaggedCount !== undefined && m.flaggedCount !== 0) {
    w.uint64(120, m.flaggedCount);
  }
  if (m.open !== undefined && m.open !== false) {
    w.bool(128, m.open);
  }
}

export function readBackendStatus(r: Reader): IBackendStatus {
  let nameValue = "";
  let rootValue = "";
  let stateValue = "";
  let reasonValue = "";
  let waitingValue = 0;
  const keptValue: IKeptNode[] = [];
  let authorityValue = "";
  let epochValue = 0;
  let successorValue = "";
  let obstacleValue = "";
  let heldValue = false;
  let holdersValue = 0;
  let lostValue = 0;
  const flaggedValue: string[] = [];
  let flaggedCountValue = 0;
  let openValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 18:
        rootValue = readString(r);
        break;
      case 26:
        stateValue = readString(r);
        break;
      case 34:
        reasonValue = readString(r);
        break;
      case 40:
        waitingValue = readUint64(r);
        break;
      case 50:
        keptValue.push(readNested(r, readKeptNode));
        break;
      case 58:
        authorityValue = readString(r);
        break;
      case 64:
        epochValue = readUint64(r);
        break;
      case 74:
        successorValue = readString(r);
        break;
      case 82:
        obstacleValue = readString(r);
        break;
      case 88:
        heldValue = r.uint32() !== 0;
        break;
      case 96:
        holdersValue = readUint64(r);
        break;
      case 104:
        lostValue = readUint64(r);
        break;
      case 114:
        flaggedValue.push(readString(r));
        break;
      case 120:
        flaggedCountValue = readUint64(r);
        break;
      case 128:
        openValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    name: nameValue,
    root: rootValue,
    state: stateValue,
    reason: reasonValue,
    waiting: waitingValue,
    kept: keptValue,
    authority: authorityValue,
    epoch: epochValue,
    successor: successorValue,
    obstacle: obstacleValue,
    held: heldValue,
    holders: holdersValue,
    lost: lostValue,
    flagged: flaggedValue,
    flaggedCount: flaggedCountValue,
    open: openValue,
  };
}

/** Requests a change of primary backend, or a failover hold. */
export interface IChangeAuthorityRequest {
  /** Root path. May be empty if the region has only one root, or if `to` identifies it. */
  readonly root: string;
  /** The new primary backend: a backend's name, or meridian. If empty, it is unchanged. */
  readonly to: string;
  /** Change to the failover hold: hold or release. If empty, the hold is unchanged. */
  readonly hold: string;
}
/** Codec of ChangeAuthorityRequest. */
export const ChangeAuthorityRequest: Codec<IChangeAuthorityRequest> = codec(
  "ChangeAuthorityRequest",
  writeChangeAuthorityRequest,
  readChangeAuthorityRequest,
);

export function writeChangeAuthorityRequest(
  m: Encodable<IChangeAuthorityRequest>,
  w: Writer,
): void {
  if (m.root !== undefined && m.root !== "") {
    w.string(10, m.root);
  }
  if (m.to !== undefined && m.to !== "") {
    w.string(18, m.to);
  }
  if (m.hold !== undefined && m.hold !== "") {
    w.string(26, m.hold);
  }
}

export function readChangeAuthorityRequest(r: Reader): IChangeAuthorityRequest {
  let rootValue = "";
  let toValue = "";
  let holdValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        rootValue = readString(r);
        break;
      case 18:
        toValue = readString(r);
        break;
      case 26:
        holdValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { root: rootValue, to: toValue, hold: holdValue };
}

/** Confirms that the request is committed. */
export interface IChangeAuthorityResponse {
  /** Root path. */
  readonly root: string;
  /** Backends of the root. */
  readonly backends: readonly string[];
}
/** Codec of ChangeAuthorityResponse. */
export const ChangeAuthorityResponse: Codec<IChangeAuthorityResponse> = codec(
  "ChangeAuthorityResponse",
  writeChangeAuthorityResponse,
  readChangeAuthorityResponse,
);

export function writeChangeAuthorityResponse(
  m: Encodable<IChangeAuthorityResponse>,
  w: Writer,
): void {
  if (m.root !== undefined && m.root !== "") {
    w.string(10, m.root);
  }
  if (m.backends !== undefined)
    for (const item of m.backends) {
      w.string(18, item);
    }
}

export function readChangeAuthorityResponse(r: Reader): IChangeAuthorityResponse {
  let rootValue = "";
  const backendsValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        rootValue = readString(r);
        break;
      case 18:
        backendsValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { root: rootValue, backends: backendsValue };
}

/** Requests that a member stop depending on an encryption key. */
export interface IRetireKeyRequest {
  /** Id of the key. */
  readonly key: string;
}
/** Codec of RetireKeyRequest. */
export const RetireKeyRequest: Codec<IRetireKeyRequest> = codec(
  "RetireKeyRequest",
  writeRetireKeyRequest,
  readRetireKeyRequest,
);

export function writeRetireKeyRequest(m: Encodable<IRetireKeyRequest>, w: Writer): void {
  if (m.key !== undefined && m.key !== "") {
    w.string(10, m.key);
  }
}

export function readRetireKeyRequest(r: Reader): IRetireKeyRequest {
  let keyValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        keyValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { key: keyValue };
}

/** Reports whether a member depends on an encryption key. */
export interface IRetireKeyResponse {
  /**
   * The key's standing on the member: retired (its files were rewritten under the current key),
   * current (it still encrypts with this key) or absent (it runs without this key).
   */
  readonly standing: string;
  /** Id of the key that the member encrypts with. Empty if it does not encrypt. */
  readonly currentKey: string;
  /** Folders with data that the member has set aside. It neither reads nor rewrites them. */
  readonly setAside: readonly string[];
}
/** Codec of RetireKeyResponse. */
export const RetireKeyResponse: Codec<IRetireKeyResponse> = codec(
  "RetireKeyResponse",
  writeRetireKeyResponse,
  readRetireKeyResponse,
);

export function writeRetireKeyResponse(m: Encodable<IRetireKeyResponse>, w: Writer): void {
  if (m.standing !== undefined && m.standing !== "") {
    w.string(10, m.standing);
  }
  if (m.currentKey !== undefined && m.currentKey !== "") {
    w.string(18, m.currentKey);
  }
  if (m.setAside !== undefined)
    for (const item of m.setAside) {
      w.string(26, item);
    }
}

export function readRetireKeyResponse(r: Reader): IRetireKeyResponse {
  let standingValue = "";
  let currentKeyValue = "";
  const setAsideValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        standingValue = readString(r);
        break;
      case 18:
        currentKeyValue = readString(r);
        break;
      case 26:
        setAsideValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { standing: standingValue, currentKey: currentKeyValue, setAside: setAsideValue };
}

/** Requests a lower bound for the revisions and zxids of the doors. */
export interface IRaiseRevisionsRequest {
  /** Last revision or zxid of the other system; at most 2^52. */
  readonly above: number;
}
/** Codec of RaiseRevisionsRequest. */
export const RaiseRevisionsRequest: Codec<IRaiseRevisionsRequest> = codec(
  "RaiseRevisionsRequest",
  writeRaiseRevisionsRequest,
  readRaiseRevisionsRequest,
);

export function writeRaiseRevisionsRequest(m: Encodable<IRaiseRevisionsRequest>, w: Writer): void {
  if (m.above !== undefined && m.above !== 0) {
    w.uint64(8, m.above);
  }
}

export function readRaiseRevisionsRequest(r: Reader): IRaiseRevisionsRequest {
  let aboveValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        aboveValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { above: aboveValue };
}

/** Confirms the lower bound. */
export interface IRaiseRevisionsResponse {
  /** Revision and zxid that the doors report for this request's log entry. */
  readonly revision: number;
}
/** Codec of RaiseRevisionsResponse. */
export const RaiseRevisionsResponse: Codec<IRaiseRevisionsResponse> = codec(
  "RaiseRevisionsResponse",
  writeRaiseRevisionsResponse,
  readRaiseRevisionsResponse,
);

export function writeRaiseRevisionsResponse(
  m: Encodable<IRaiseRevisionsResponse>,
  w: Writer,
): void {
  if (m.revision !== undefined && m.revision !== 0) {
    w.uint64(8, m.revision);
  }
}

export function readRaiseRevisionsResponse(r: Reader): IRaiseRevisionsResponse {
  let revisionValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        revisionValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { revision: revisionValue };
}

/** A znode that differs between a region and its backend. */
export interface IKeptNode {
  /** Path of the znode. */
  readonly path: string;
  /** Why the znode differs. */
  readonly reason: string;
}
/** Codec of KeptNode. */
export const KeptNode: Codec<IKeptNode> = codec("KeptNode", writeKeptNode, readKeptNode);

export function writeKeptNode(m: Encodable<IKeptNode>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.reason !== undefined && m.reason !== "") {
    w.string(18, m.reason);
  }
}

export function readKeptNode(r: Reader): IKeptNode {
  let pathValue = "";
  let reasonValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        reasonValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue, reason: reasonValue };
}

/** Progress of a mirror. */
export interface IMirrorStatus {
  /** The mirrored cluster. */
  readonly origin: string;
  /** Last mirrored index. */
  readonly index: number;
  /** Upper bound on the staleness. */
  readonly stalenessMs: number;
  /** Whether the change stream is connected. */
  readonly connected: boolean;
  /** Regional leader only: round-trip time to the node that sends the changes; 0 if not measured. */
  readonly roundTripMs: number;
  /** Bytes of changes that this node has received from the origin. */
  readonly receivedBytes: number;
  /** Incarnation of the origin that `index` belongs to. */
  readonly incarnation: number;
  /** Whether the node has received part of a resync of the origin, and awaits the rest. */
  readonly copying: boolean;
  /** Znodes of that resync that have arrived. */
  readonly copiedNodes: number;
  /** Whether reads of the mirrored data get STALE until the resync ends, instead of the old state. */
  readonly unreadable: boolean;
}
/** Codec of MirrorStatus. */
export const MirrorStatus: Codec<IMirrorStatus> = codec(
  "MirrorStatus",
  writeMirrorStatus,
  readMirrorStatus,
);

export function writeMirrorStatus(m: Encodable<IMirrorStatus>, w: Writer): void {
  if (m.origin !== undefined && m.origin !== "") {
    w.string(10, m.origin);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(16, m.index);
  }
  if (m.stalenessMs !== undefined && m.stalenessMs !== 0) {
    w.uint64(24, m.stalenessMs);
  }
  if (m.connected !== undefined && m.connected !== false) {
    w.bool(32, m.connected);
  }
  if (m.roundTripMs !== undefined && m.roundTripMs !== 0) {
    w.uint32(40, m.roundTripMs);
  }
  if (m.receivedBytes !== undefined && m.receivedBytes !== 0) {
    w.uint64(48, m.receivedBytes);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(56, m.incarnation);
  }
  if (m.copying !== undefined && m.copying !== false) {
    w.bool(160, m.copying);
  }
  if (m.copiedNodes !== undefined && m.copiedNodes !== 0) {
    w.uint64(168, m.copiedNodes);
  }
  if (m.unreadable !== undefined && m.unreadable !== false) {
    w.bool(176, m.unreadable);
  }
}

export function readMirrorStatus(r: Reader): IMirrorStatus {
  let originValue = "";
  let indexValue = 0;
  let stalenessMsValue = 0;
  let connectedValue = false;
  let roundTripMsValue = 0;
  let receivedBytesValue = 0;
  let incarnationValue = 0;
  let copyingValue = false;
  let copiedNodesValue = 0;
  let unreadableValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        originValue = readString(r);
        break;
      case 16:
        indexValue = readUint64(r);
        break;
      case 24:
        stalenessMsValue = readUint64(r);
        break;
      case 32:
        connectedValue = r.uint32() !== 0;
        break;
      case 40:
        roundTripMsValue = r.uint32();
        break;
      case 48:
        receivedBytesValue = readUint64(r);
        break;
      case 56:
        incarnationValue = readUint64(r);
        break;
      case 160:
        copyingValue = r.uint32() !== 0;
        break;
      case 168:
        copiedNodesValue = readUint64(r);
        break;
      case 176:
        unreadableValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    origin: originValue,
    index: indexValue,
    stalenessMs: stalenessMsValue,
    connected: connectedValue,
    roundTripMs: roundTripMsValue,
    receivedBytes: receivedBytesValue,
    incarnation: incarnationValue,
    copying: copyingValue,
    copiedNodes: copiedNodesValue,
    unreadable: unreadableValue,
  };
}

/** Replication progress of a member, as seen by the leader. */
export interface IMemberProgress {
  /** Name of the member. */
  readonly node: string;
  /** Highest index known to be durable on the member. */
  readonly matchIndex: number;
  /** Replication state: probe, replicate or snapshot. */
  readonly state: string;
  /** Whether the leader has heard from the member within an election timeout. */
  readonly active: boolean;
}
/** Codec of MemberProgress. */
export const MemberProgress: Codec<IMemberProgress> = codec(
  "MemberProgress",
  writeMemberProgress,
  readMemberProgress,
);

export function writeMemberProgress(m: Encodable<IMemberProgress>, w: Writer): void {
  if (m.node !== undefined && m.node !== "") {
    w.string(10, m.node);
  }
  if (m.matchIndex !== undefined && m.matchIndex !== 0) {
    w.uint64(16, m.matchIndex);
  }
  if (m.state !== undefined && m.state !== "") {
    w.string(26, m.state);
  }
  if (m.active !== undefined && m.active !== false) {
    w.bool(32, m.active);
  }
}

export function readMemberProgress(r: Reader): IMemberProgress {
  let nodeValue = "";
  let matchIndexValue = 0;
  let stateValue = "";
  let activeValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nodeValue = readString(r);
        break;
      case 16:
        matchIndexValue = readUint64(r);
        break;
      case 26:
        stateValue = readString(r);
        break;
      case 32:
        activeValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { node: nodeValue, matchIndex: matchIndexValue, state: stateValue, active: activeValue };
}

/** Requests the nodes and zones. */
export interface ITopologyRequest {
  /** Ignored. A node of the previous release omits the groups without it. */
  readonly withGroups: boolean;
}
/** Codec of TopologyRequest. */
export const TopologyRequest: Codec<ITopologyRequest> = codec(
  "TopologyRequest",
  writeTopologyRequest,
  readTopologyRequest,
);

export function writeTopologyRequest(m: Encodable<ITopologyRequest>, w: Writer): void {
  if (m.withGroups !== undefined && m.withGroups !== false) {
    w.bool(8, m.withGroups);
  }
}

export function readTopologyRequest(r: Reader): ITopologyRequest {
  let withGroupsValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        withGroupsValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { withGroups: withGroupsValue };
}

/** Nodes and zones of the platform. */
export interface ITopologyResponse {
  /** All nodes. */
  readonly nodes: readonly INodeAddress[];
  /** The zone table. */
  readonly zones: readonly IZone[];
  /** Version of the zone table, /meridian/zones. */
  readonly zonesVersion: number;
  /** The regions that have a regional cluster. */
  readonly regions: readonly string[];
  /**
   * Identity of the platform; empty while it is unknown. A node refuses calls whose
   * `meridian-platform` metadata names a different platform.
   */
  readonly platform: string;
  /** The regions through which each cluster may be reached. See the Detour service. */
  readonly detours: readonly IDetourRegions[];
  /** The address that the responding node advertises. */
  readonly advertised: string;
}
/** Codec of TopologyResponse. */
export const TopologyResponse: Codec<ITopologyResponse> = codec(
  "TopologyResponse",
  writeTopologyResponse,
  readTopologyResponse,
);

export function writeTopologyResponse(m: Encodable<ITopologyResponse>, w: Writer): void {
  if (m.nodes !== undefined)
    for (const item of m.nodes) {
      const start = w.begin(10);
      writeNodeAddress(item, w);
      w.end(start);
    }
  if (m.zones !== undefined)
    for (const item of m.zones) {
      const start = w.begin(18);
      writeZone(item, w);
      w.end(start);
    }
  if (m.zonesVersion !== undefined && m.zonesVersion !== 0) {
    w.uint32(24, m.zonesVersion);
  }
  if (m.regions !== undefined)
    for (const item of m.regions) {
      w.string(34, item);
    }
  if (m.platform !== undefined && m.platform !== "") {
    w.string(42, m.platform);
  }
  if (m.detours !== undefined)
    for (const item of m.detours) {
      const start = w.begin(50);
      writeDetourRegions(item, w);
      w.end(start);
    }
  if (m.advertised !== undefined && m.advertised !== "") {
    w.string(58, m.advertised);
  }
}

export function readTopologyResponse(r: Reader): ITopologyResponse {
  const nodesValue: INodeAddress[] = [];
  const zonesValue: IZone[] = [];
  let zonesVersionValue = 0;
  const regionsValue: string[] = [];
  let platformValue = "";
  const detoursValue: IDetourRegions[] = [];
  let advertisedValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nodesValue.push(readNested(r, readNodeAddress));
        break;
      case 18:
        zonesValue.push(readNested(r, readZone));
        break;
      case 24:
        zonesVersionValue = r.uint32();
        break;
      case 34:
        regionsValue.push(readString(r));
        break;
      case 42:
        platformValue = readString(r);
        break;
      case 50:
        detoursValue.push(readNested(r, readDetourRegions));
        break;
      case 58:
        advertisedValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    nodes: nodesValue,
    zones: zonesValue,
    zonesVersion: zonesVersionValue,
    regions: regionsValue,
    platform: platformValue,
    detours: detoursValue,
    advertised: advertisedValue,
  };
}

/** The regions that residency permits as detours to a cluster. */
export interface IDetourRegions {
  /** Name of the cluster. */
  readonly cluster: string;
  /** Names of the regions. */
  readonly regions: readonly string[];
}
/** Codec of DetourRegions. */
export const DetourRegions: Codec<IDetourRegions> = codec(
  "DetourRegions",
  writeDetourRegions,
  readDetourRegions,
);

export function writeDetourRegions(m: Encodable<IDetourRegions>, w: Writer): void {
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(10, m.cluster);
  }
  if (m.regions !== undefined)
    for (const item of m.regions) {
      w.string(18, item);
    }
}

export function readDetourRegions(r: Reader): IDetourRegions {
  let clusterValue = "";
  const regionsValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        clusterValue = readString(r);
        break;
      case 18:
        regionsValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { cluster: clusterValue, regions: regionsValue };
}

/** A node and its addresses. */
export interface INodeAddress {
  /** Name of the node. */
  readonly node: string;
  /** Region of the node. */
  readonly region: string;
  /** Tier of the node. */
  readonly tier: number;
  /** Role of the node. */
  readonly role: string;
  /** Site of the node. */
  readonly group: string;
  /** The node's default host:port. */
  readonly address: string;
  /** host:port for callers in specific regions, by region. */
  readonly addressFrom: Readonly<Record<string, string>>;
  /** Cluster that the node belongs to or follows. */
  readonly cluster: string;
}
/** Codec of NodeAddress. */
export const NodeAddress: Codec<INodeAddress> = codec(
  "NodeAddress",
  writeNodeAddress,
  readNodeAddress,
);

export function writeNodeAddress(m: Encodable<INodeAddress>, w: Writer): void {
  if (m.node !== undefined && m.node !== "") {
    w.string(10, m.node);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(18, m.region);
  }
  if (m.tier !== undefined && m.tier !== 0) {
    w.uint32(24, m.tier);
  }
  if (m.role !== undefined && m.role !== "") {
    w.string(34, m.role);
  }
  if (m.group !== undefined && m.group !== "") {
    w.string(42, m.group);
  }
  if (m.address !== undefined && m.address !== "") {
    w.string(50, m.address);
  }
  if (m.addressFrom !== undefined)
    for (const [key, value] of Object.entries(m.addressFrom)) {
      const start = w.begin(58);
      w.string(10, key);
      w.string(18, value ?? "");
      w.end(start);
    }
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(66, m.cluster);
  }
}

export function readNodeAddress(r: Reader): INodeAddress {
  let nodeValue = "";
  let regionValue = "";
  let tierValue = 0;
  let roleValue = "";
  let groupValue = "";
  let addressValue = "";
  const addressFromValue: Record<string, string> = Object.create(null);
  let clusterValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nodeValue = readString(r);
        break;
      case 18:
        regionValue = readString(r);
        break;
      case 24:
        tierValue = r.uint32();
        break;
      case 34:
        roleValue = readString(r);
        break;
      case 42:
        groupValue = readString(r);
        break;
      case 50:
        addressValue = readString(r);
        break;
      case 58:
        readNested(r, (r) => readMapEntry(r, addressFromValue));
        break;
      case 66:
        clusterValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    node: nodeValue,
    region: regionValue,
    tier: tierValue,
    role: roleValue,
    group: groupValue,
    address: addressValue,
    addressFrom: addressFromValue,
    cluster: clusterValue,
  };
}

/** A subtree with its consistency and replication policy. */
export interface IZone {
  /** Root of the zone. The longest matching prefix applies. May contain {region}. */
  readonly prefix: string;
  /** Consistency level: strict, regional or eventual. */
  readonly consistency: string;
  /**
   * The region that owns a regional zone, which may be {region}, or the group that owns a strict
   * one.
   */
  readonly home: string;
  /** Eventual zones: how concurrent writes are resolved. */
  readonly conflict: string;
  /** Regions whose mirrors serve reads: all, none, or a list. */
  readonly replicate: readonly string[];
  /** For the region-priority policy: the regions, highest priority first. */
  readonly priority: readonly string[];
  /**
   * How a region handles writes while partitioned from the owning cluster: refuse (the default) or
   * provisional.
   */
  readonly degraded: string;
  /** Regions that may store the data; all if empty. May contain {region}. */
  readonly residency: readonly string[];
  /** How callers outside `residency` are treated: routed (the default) or refused. */
  readonly outside: string;
  /**
   * Regional and eventual zones: number of other regions that must persist a write before it is
   * acknowledged, or all. None if empty.
   */
  readonly acks: string;
  /** What a write does while too few regions are reachable: wait (the default) or fail. */
  readonly acksShort: string;
  /** Edge replication policy: on-demand or none. If empty, edges replicate the whole zone. */
  readonly edge: string;
  /**
   * Who serves the strict reads of a strict zone: "owner", or "local" for the regions in
   * `replicate`. Empty means "owner".
   */
  readonly strictReads: string;
  /** Set while the zone is moving to another home. Writes wait during the move. */
  readonly moving: IZoneMoving | undefined;
  /** The move that brought the zone to its current home. */
  readonly moved: IZoneMoved | undefined;
  /**
   * Minimum offset added to indexes to form fencing tokens, inherited from earlier zones that
   * covered the same paths.
   */
  readonly fence: number;
  /** Clusters that keep a mirror because the zone is moving to them, or has moved away from them. */
  readonly copiedBy: readonly string[];
  /** The etcd stores in the zone that a former home serves: their clusters, by root. */
  readonly stores: Readonly<Record<string, string>>;
}
/** Codec of Zone. */
export const Zone: Codec<IZone> = codec("Zone", writeZone, readZone);

export function writeZone(m: Encodable<IZone>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.string(10, m.prefix);
  }
  if (m.consistency !== undefined && m.consistency !== "") {
    w.string(18, m.consistency);
  }
  if (m.home !== undefined && m.home !== "") {
    w.string(26, m.home);
  }
  if (m.conflict !== undefined && m.conflict !== "") {
    w.string(34, m.conflict);
  }
  if (m.replicate !== undefined)
    for (const item of m.replicate) {
      w.string(42, item);
    }
  if (m.priority !== undefined)
    for (const item of m.priority) {
      w.string(162, item);
    }
  if (m.degraded !== undefined && m.degraded !== "") {
    w.string(170, m.degraded);
  }
  if (m.residency !== undefined)
    for (const item of m.residency) {
      w.string(322, item);
    }
  if (m.outside !== undefined && m.outside !== "") {
    w.string(330, m.outside);
  }
  if (m.acks !== undefined && m.acks !== "") {
    w.string(482, m.acks);
  }
  if (m.acksShort !== undefined && m.acksShort !== "") {
    w.string(490, m.acksShort);
  }
  if (m.edge !== undefined && m.edge !== "") {
    w.string(498, m.edge);
  }
  if (m.strictReads !== undefined && m.strictReads !== "") {
    w.string(506, m.strictReads);
  }
  if (m.moving !== undefined) {
    const start = w.begin(642);
    writeZoneMoving(m.moving, w);
    w.end(start);
  }
  if (m.moved !== undefined) {
    const start = w.begin(650);
    writeZoneMoved(m.moved, w);
    w.end(start);
  }
  if (m.fence !== undefined && m.fence !== 0) {
    w.uint64(656, m.fence);
  }
  if (m.copiedBy !== undefined)
    for (const item of m.copiedBy) {
      w.string(666, item);
    }
  if (m.stores !== undefined)
    for (const [key, value] of Object.entries(m.stores)) {
      const start = w.begin(674);
      w.string(10, key);
      w.string(18, value ?? "");
      w.end(start);
    }
}

export function readZone(r: Reader): IZone {
  let prefixValue = "";
  let consistencyValue = "";
  let homeValue = "";
  let conflictValue = "";
  const replicateValue: string[] = [];
  const priorityValue: string[] = [];
  let degradedValue = "";
  const residencyValue: string[] = [];
  let outsideValue = "";
  let acksValue = "";
  let acksShortValue = "";
  let edgeValue = "";
  let strictReadsValue = "";
  let movingValue: IZoneMoving | undefined;
  let movedValue: IZoneMoved | undefined;
  let fenceValue = 0;
  const copiedByValue: string[] = [];
  const storesValue: Record<string, string> = Object.create(null);
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      case 18:
        consistencyValue = readString(r);
        break;
      case 26:
        homeValue = readString(r);
        break;
      case 34:
        conflictValue = readString(r);
        break;
      case 42:
        replicateValue.push(readString(r));
        break;
      case 162:
        priorityValue.push(readString(r));
        break;
      case 170:
        degradedValue = readString(r);
        break;
      case 322:
        residencyValue.push(readString(r));
        break;
      case 330:
        outsideValue = readString(r);
        break;
      case 482:
        acksValue = readString(r);
        break;
      case 490:
        acksShortValue = readString(r);
        break;
      case 498:
        edgeValue = readString(r);
        break;
      case 506:
        strictReadsValue = readString(r);
        break;
      case 642:
        movingValue = readNested(r, readZoneMoving);
        break;
      case 650:
        movedValue = readNested(r, readZoneMoved);
        break;
      case 656:
        fenceValue = readUint64(r);
        break;
      case 666:
        copiedByValue.push(readString(r));
        break;
      case 674:
        readNested(r, (r) => readMapEntry(r, storesValue));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    prefix: prefixValue,
    consistency: consistencyValue,
    home: homeValue,
    conflict: conflictValue,
    replicate: replicateValue,
    priority: priorityValue,
    degraded: degradedValue,
    residency: residencyValue,
    outside: outsideValue,
    acks: acksValue,
    acksShort: acksShortValue,
    edge: edgeValue,
    strictReads: strictReadsValue,
    moving: movingValue,
    moved: movedValue,
    fence: fenceValue,
    copiedBy: copiedByValue,
    stores: storesValue,
  };
}

/** A zone move in progress. */
export interface IZoneMoving {
  /** New home region. */
  readonly to: string;
  /** ID of this attempt. */
  readonly id: string;
}
/** Codec of ZoneMoving. */
export const ZoneMoving: Codec<IZoneMoving> = codec("ZoneMoving", writeZoneMoving, readZoneMoving);

export function writeZoneMoving(m: Encodable<IZoneMoving>, w: Writer): void {
  if (m.to !== undefined && m.to !== "") {
    w.string(10, m.to);
  }
  if (m.id !== undefined && m.id !== "") {
    w.string(18, m.id);
  }
}

export function readZoneMoving(r: Reader): IZoneMoving {
  let toValue = "";
  let idValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        toValue = readString(r);
        break;
      case 18:
        idValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { to: toValue, id: idValue };
}

/** A completed zone move. */
export interface IZoneMoved {
  /** Previous home region. */
  readonly from: string;
  /** Incarnation of the previous home's history. */
  readonly incarnation: number;
  /** Last index of the previous home's history that the new home had when it took over. */
  readonly index: number;
  /** Index that the new home's log had reached before its first write in the zone. */
  readonly since: number;
  /** Offset added to the new home's indexes to form fencing tokens. */
  readonly fence: number;
  /** Whether the previous home was lost. */
  readonly isLost: boolean;
}
/** Codec of ZoneMoved. */
export const ZoneMoved: Codec<IZoneMoved> = codec("ZoneMoved", writeZoneMoved, readZoneMoved);

export function writeZoneMoved(m: Encodable<IZoneMoved>, w: Writer): void {
  if (m.from !== undefined && m.from !== "") {
    w.string(10, m.from);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(16, m.incarnation);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(24, m.index);
  }
  if (m.since !== undefined && m.since !== 0) {
    w.uint64(32, m.since);
  }
  if (m.fence !== undefined && m.fence !== 0) {
    w.uint64(40, m.fence);
  }
  if (m.isLost !== undefined && m.isLost !== false) {
    w.bool(48, m.isLost);
  }
}

export function readZoneMoved(r: Reader): IZoneMoved {
  let fromValue = "";
  let incarnationValue = 0;
  let indexValue = 0;
  let sinceValue = 0;
  let fenceValue = 0;
  let isLostValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        fromValue = readString(r);
        break;
      case 16:
        incarnationValue = readUint64(r);
        break;
      case 24:
        indexValue = readUint64(r);
        break;
      case 32:
        sinceValue = readUint64(r);
        break;
      case 40:
        fenceValue = readUint64(r);
        break;
      case 48:
        isLostValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    from: fromValue,
    incarnation: incarnationValue,
    index: indexValue,
    since: sinceValue,
    fence: fenceValue,
    isLost: isLostValue,
  };
}

/** Requests zones. */
export interface IZonesRequest {
  /** Returns only the zone that contains this path. If empty, returns all zones. */
  readonly path: string;
}
/** Codec of ZonesRequest. */
export const ZonesRequest: Codec<IZonesRequest> = codec(
  "ZonesRequest",
  writeZonesRequest,
  readZonesRequest,
);

export function writeZonesRequest(m: Encodable<IZonesRequest>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
}

export function readZonesRequest(r: Reader): IZonesRequest {
  let pathValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { path: pathValue };
}

/** The requested zones. */
export interface IZonesResponse {
  /** The zones, in table order. Empty if no zone contains the path. */
  readonly zones: readonly IZone[];
  /**
   * Set if the node is cut off from the zone table's owner, and has answered from its mirror: an
   * upper bound on the mirror's age.
   */
  readonly mirrorAgeMs: number;
}
/** Codec of ZonesResponse. */
export const ZonesResponse: Codec<IZonesResponse> = codec(
  "ZonesResponse",
  writeZonesResponse,
  readZonesResponse,
);

export function writeZonesResponse(m: Encodable<IZonesResponse>, w: Writer): void {
  if (m.zones !== undefined)
    for (const item of m.zones) {
      const start = w.begin(10);
      writeZone(item, w);
      w.end(start);
    }
  if (m.mirrorAgeMs !== undefined && m.mirrorAgeMs !== 0) {
    w.uint64(16, m.mirrorAgeMs);
  }
}

export function readZonesResponse(r: Reader): IZonesResponse {
  const zonesValue: IZone[] = [];
  let mirrorAgeMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        zonesValue.push(readNested(r, readZone));
        break;
      case 16:
        mirrorAgeMsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { zones: zonesValue, mirrorAgeMs: mirrorAgeMsValue };
}

/** Creates or updates a zone. */
export interface IPutZoneRequest {
  /**
   * The zone's new settings. `prefix` selects the zone, and empty fields are left unchanged. To
   * reset `residency`, set it to all; to reset `acks`, set it to async.
   */
  readonly zone: IZone | undefined;
}
/** Codec of PutZoneRequest. */
export const PutZoneRequest: Codec<IPutZoneRequest> = codec(
  "PutZoneRequest",
  writePutZoneRequest,
  readPutZoneRequest,
);

export function writePutZoneRequest(m: Encodable<IPutZoneRequest>, w: Writer): void {
  if (m.zone !== undefined) {
    const start = w.begin(10);
    writeZone(m.zone, w);
    w.end(start);
  }
}

export function readPutZoneRequest(r: Reader): IPutZoneRequest {
  let zoneValue: IZone | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        zoneValue = readNested(r, readZone);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { zone: zoneValue };
}

/** Requests a preview of a zone change. */
export interface IPlanZoneRequest {
  /** The zone's new settings, as in `PutZoneRequest`. */
  readonly zone: IZone | undefined;
  /** Previews the deletion of the zone instead. */
  readonly remove: boolean;
}
/** Codec of PlanZoneRequest. */
export const PlanZoneRequest: Codec<IPlanZoneRequest> = codec(
  "PlanZoneRequest",
  writePlanZoneRequest,
  readPlanZoneRequest,
);

export function writePlanZoneRequest(m: Encodable<IPlanZoneRequest>, w: Writer): void {
  if (m.zone !== undefined) {
    const start = w.begin(10);
    writeZone(m.zone, w);
    w.end(start);
  }
  if (m.remove !== undefined && m.remove !== false) {
    w.bool(16, m.remove);
  }
}

export function readPlanZoneRequest(r: Reader): IPlanZoneRequest {
  let zoneValue: IZone | undefined;
  let removeValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        zoneValue = readNested(r, readZone);
        break;
      case 16:
        removeValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { zone: zoneValue, remove: removeValue };
}

/** Deletes a zone. */
export interface IRemoveZoneRequest {
  /** Prefix of the zone. */
  readonly prefix: string;
  /** Must be true to delete the zone `/`, after which paths outside the other zones refuse writes. */
  readonly confirmRoot: boolean;
}
/** Codec of RemoveZoneRequest. */
export const RemoveZoneRequest: Codec<IRemoveZoneRequest> = codec(
  "RemoveZoneRequest",
  writeRemoveZoneRequest,
  readRemoveZoneRequest,
);

export function writeRemoveZoneRequest(m: Encodable<IRemoveZoneRequest>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.string(10, m.prefix);
  }
  if (m.confirmRoot !== undefined && m.confirmRoot !== false) {
    w.bool(16, m.confirmRoot);
  }
}

export function readRemoveZoneRequest(r: Reader): IRemoveZoneRequest {
  let prefixValue = "";
  let confirmRootValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      case 16:
        confirmRootValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { prefix: prefixValue, confirmRoot: confirmRootValue };
}

/** Effects of a zone change. */
export interface IZonePlan {
  /** Zone that contained the prefix before the change. Its own prefix may be shorter. */
  readonly before: IZone | undefined;
  /** Zone after the change; absent if it is deleted. */
  readonly after: IZone | undefined;
  /** Number of znodes examined. */
  readonly nodes: number;
  /** Reasons why the change would be refused. Empty if it can be applied. */
  readonly misfits: readonly IZoneMisfit[];
  /** Other consequences of the change, one sentence each. */
  readonly effects: readonly string[];
  /** The paths whose owner, mirrors or kind of values would change. Set only by PlanZone. */
  readonly ranges: readonly IZoneRange[];
  /** After a `PutZone` that restricts the data further: the regions that may still serve it. */
  readonly unconfirmed: readonly IUnconfirmedRegion[];
}
/** Codec of ZonePlan. */
export const ZonePlan: Codec<IZonePlan> = codec("ZonePlan", writeZonePlan, readZonePlan);

export function writeZonePlan(m: Encodable<IZonePlan>, w: Writer): void {
  if (m.before !== undefined) {
    const start = w.begin(10);
    writeZone(m.before, w);
    w.end(start);
  }
  if (m.after !== undefined) {
    const start = w.begin(18);
    writeZone(m.after, w);
    w.end(start);
  }
  if (m.nodes !== undefined && m.nodes !== 0) {
    w.uint64(24, m.nodes);
  }
  if (m.misfits !== undefined)
    for (const item of m.misfits) {
      const start = w.begin(34);
      writeZoneMisfit(item, w);
      w.end(start);
    }
  if (m.effects !== undefined)
    for (const item of m.effects) {
      w.string(42, item);
    }
  if (m.ranges !== undefined)
    for (const item of m.ranges) {
      const start = w.begin(50);
      writeZoneRange(item, w);
      w.end(start);
    }
  if (m.unconfirmed !== undefined)
    for (const item of m.unconfirmed) {
      const start = w.begin(58);
      writeUnconfirmedRegion(item, w);
      w.end(start);
    }
}

export function readZonePlan(r: Reader): IZonePlan {
  let beforeValue: IZone | undefined;
  let afterValue: IZone | undefined;
  let nodesValue = 0;
  const misfitsValue: IZoneMisfit[] = [];
  const effectsValue: string[] = [];
  const rangesValue: IZoneRange[] = [];
  const unconfirmedValue: IUnconfirmedRegion[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        beforeValue = readNested(r, readZone);
        break;
      case 18:
        afterValue = readNested(r, readZone);
        break;
      case 24:
        nodesValue = readUint64(r);
        break;
      case 34:
        misfitsValue.push(readNested(r, readZoneMisfit));
        break;
      case 42:
        effectsValue.push(readString(r));
        break;
      case 50:
        rangesValue.push(readNested(r, readZoneRange));
        break;
      case 58:
        unconfirmedValue.push(readNested(r, readUnconfirmedRegion));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    before: beforeValue,
    after: afterValue,
    nodes: nodesValue,
    misfits: misfitsValue,
    effects: effectsValue,
    ranges: rangesValue,
    unconfirmed: unconfirmedValue,
  };
}

/** A subtree that a zone change concerns, without the zones below its root. */
export interface IZoneRange {
  /** Root of the subtree. */
  readonly path: string;
  /** Owner before the change; empty in an eventual zone. */
  readonly from: string;
  /** Owner after the change; empty in an eventual zone. */
  readonly to: string;
  /** Clusters that start to store the range. */
  readonly gaining: readonly string[];
  /** Clusters that stop storing the range. */
  readonly losing: readonly string[];
  /** The data in the range. Absent if no cluster has measured it. */
  readonly size: IZoneSize | undefined;
}
/** Codec of ZoneRange. */
export const ZoneRange: Codec<IZoneRange> = codec("ZoneRange", writeZoneRange, readZoneRange);

export function writeZoneRange(m: Encodable<IZoneRange>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.from !== undefined && m.from !== "") {
    w.string(18, m.from);
  }
  if (m.to !== undefined && m.to !== "") {
    w.string(26, m.to);
  }
  if (m.gaining !== undefined)
    for (const item of m.gaining) {
      w.string(34, item);
    }
  if (m.losing !== undefined)
    for (const item of m.losing) {
      w.string(42, item);
    }
  if (m.size !== undefined) {
    const start = w.begin(50);
    writeZoneSize(m.size, w);
    w.end(start);
  }
}

export function readZoneRange(r: Reader): IZoneRange {
  let pathValue = "";
  let fromValue = "";
  let toValue = "";
  const gainingValue: string[] = [];
  const losingValue: string[] = [];
  let sizeValue: IZoneSize | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        fromValue = readString(r);
        break;
      case 26:
        toValue = readString(r);
        break;
      case 34:
        gainingValue.push(readString(r));
        break;
      case 42:
        losingValue.push(readString(r));
        break;
      case 50:
        sizeValue = readNested(r, readZoneSize);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    from: fromValue,
    to: toValue,
    gaining: gainingValue,
    losing: losingValue,
    size: sizeValue,
  };
}

/** The amount of data in a range. */
export interface IZoneSize {
  /** Number of znodes. */
  readonly nodes: number;
  /** Sum of the sizes of their values. */
  readonly bytes: number;
}
/** Codec of ZoneSize. */
export const ZoneSize: Codec<IZoneSize> = codec("ZoneSize", writeZoneSize, readZoneSize);

export function writeZoneSize(m: Encodable<IZoneSize>, w: Writer): void {
  if (m.nodes !== undefined && m.nodes !== 0) {
    w.uint64(8, m.nodes);
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    w.uint64(16, m.bytes);
  }
}

export function readZoneSize(r: Reader): IZoneSize {
  let nodesValue = 0;
  let bytesValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        nodesValue = readUint64(r);
        break;
      case 16:
        bytesValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { nodes: nodesValue, bytes: bytesValue };
}

/** Requests the quotas. */
export type IQuotasRequest = Readonly<Record<never, never>>;
/** Codec of QuotasRequest. */
export const QuotasRequest: Codec<IQuotasRequest> = codec(
  "QuotasRequest",
  writeQuotasRequest,
  readQuotasRequest,
);

export function writeQuotasRequest(_m: Encodable<IQuotasRequest>, _w: Writer): void {}

export function readQuotasRequest(r: Reader): IQuotasRequest {
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {};
}

/** Quotas and their usage. */
export interface IQuotasResponse {
  /** The quotas, in the order of the table /meridian/quotas. */
  readonly quotas: readonly IQuotaUsage[];
  /**
   * Cluster that answered. The cluster that owns a quota's path enforces it, and has the most
   * current usage.
   */
  readonly cluster: string;
}
/** Codec of QuotasResponse. */
export const QuotasResponse: Codec<IQuotasResponse> = codec(
  "QuotasResponse",
  writeQuotasResponse,
  readQuotasResponse,
);

export function writeQuotasResponse(m: Encodable<IQuotasResponse>, w: Writer): void {
  if (m.quotas !== undefined)
    for (const item of m.quotas) {
      const start = w.begin(10);
      writeQuotaUsage(item, w);
      w.end(start);
    }
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(18, m.cluster);
  }
}

export function readQuotasResponse(r: Reader): IQuotasResponse {
  const quotasValue: IQuotaUsage[] = [];
  let clusterValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        quotasValue.push(readNested(r, readQuotaUsage));
        break;
      case 18:
        clusterValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { quotas: quotasValue, cluster: clusterValue };
}

/** A quota and its usage. */
export interface IQuotaUsage {
  /** Root of the subtree. */
  readonly path: string;
  /** Maximum number of znodes, including the root; 0 means unlimited. */
  readonly nodesMax: number;
  /** Maximum size of data and paths, in bytes; 0 means unlimited. */
  readonly bytesMax: number;
  /** Current number of znodes. */
  readonly nodes: number;
  /** Current size of data and paths, in bytes. */
  readonly bytes: number;
  /** Whether existing znodes are still being counted. The quota is not enforced until they are. */
  readonly counting: boolean;
  /** Cluster that owns the path. Empty if every region does. */
  readonly owner: string;
  /**
   * Whether the figures say nothing: this cluster does not store the path, or etcd's
   * authentication hides it from the caller.
   */
  readonly lacksData: boolean;
}
/** Codec of QuotaUsage. */
export const QuotaUsage: Codec<IQuotaUsage> = codec("QuotaUsage", writeQuotaUsage, readQuotaUsage);

export function writeQuotaUsage(m: Encodable<IQuotaUsage>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.nodesMax !== undefined && m.nodesMax !== 0) {
    w.uint64(16, m.nodesMax);
  }
  if (m.bytesMax !== undefined && m.bytesMax !== 0) {
    w.uint64(24, m.bytesMax);
  }
  if (m.nodes !== undefined && m.nodes !== 0) {
    w.uint64(32, m.nodes);
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    w.uint64(40, m.bytes);
  }
  if (m.counting !== undefined && m.counting !== false) {
    w.bool(48, m.counting);
  }
  if (m.owner !== undefined && m.owner !== "") {
    w.string(58, m.owner);
  }
  if (m.lacksData !== undefined && m.lacksData !== false) {
    w.bool(64, m.lacksData);
  }
}

export function readQuotaUsage(r: Reader): IQuotaUsage {
  let pathValue = "";
  let nodesMaxValue = 0;
  let bytesMaxValue = 0;
  let nodesValue = 0;
  let bytesValue = 0;
  let countingValue = false;
  let ownerValue = "";
  let lacksDataValue = false;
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
      case 32:
        nodesValue = readUint64(r);
        break;
      case 40:
        bytesValue = readUint64(r);
        break;
      case 48:
        countingValue = r.uint32() !== 0;
        break;
      case 58:
        ownerValue = readString(r);
        break;
      case 64:
        lacksDataValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    nodesMax: nodesMaxValue,
    bytesMax: bytesMaxValue,
    nodes: nodesValue,
    bytes: bytesValue,
    counting: countingValue,
    owner: ownerValue,
    lacksData: lacksDataValue,
  };
}

/** Requests a leadership transfer. Set either `node` or `region`. */
export interface ITransferLeadershipRequest {
  /** Target node. */
  readonly node: string;
  /** Target region. Its most up-to-date voter becomes leader. */
  readonly region: string;
}
/** Codec of TransferLeadershipRequest. */
export const TransferLeadershipRequest: Codec<ITransferLeadershipRequest> = codec(
  "TransferLeadershipRequest",
  writeTransferLeadershipRequest,
  readTransferLeadershipRequest,
);

export function writeTransferLeadershipRequest(
  m: Encodable<ITransferLeadershipRequest>,
  w: Writer,
): void {
  if (m.node !== undefined && m.node !== "") {
    w.string(10, m.node);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(18, m.region);
  }
}

export function readTransferLeadershipRequest(r: Reader): ITransferLeadershipRequest {
  let nodeValue = "";
  let regionValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nodeValue = readString(r);
        break;
      case 18:
        regionValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { node: nodeValue, region: regionValue };
}

/** The new leader. */
export interface ITransferLeadershipResponse {
  /** Name of the leader. */
  readonly leader: string;
  /** Region of the leader. */
  readonly region: string;
  /** Time during which no leader accepted writes. */
  readonly pauseMs: number;
}
/** Codec of TransferLeadershipResponse. */
export const TransferLeadershipResponse: Codec<ITransferLeadershipResponse> = codec(
  "TransferLeadershipResponse",
  writeTransferLeadershipResponse,
  readTransferLeadershipResponse,
);

export function writeTransferLeadershipResponse(
  m: Encodable<ITransferLeadershipResponse>,
  w: Writer,
): void {
  if (m.leader !== undefined && m.leader !== "") {
    w.string(10, m.leader);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(18, m.region);
  }
  if (m.pauseMs !== undefined && m.pauseMs !== 0) {
    w.uint32(24, m.pauseMs);
  }
}

export function readTransferLeadershipResponse(r: Reader): ITransferLeadershipResponse {
  let leaderValue = "";
  let regionValue = "";
  let pauseMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        leaderValue = readString(r);
        break;
      case 18:
        regionValue = readString(r);
        break;
      case 24:
        pauseMsValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { leader: leaderValue, region: regionValue, pauseMs: pauseMsValue };
}

/** Requests the members of a cluster. */
export interface IMembersRequest {
  /**
   * How long the member may hold the request while the two fields below still hold. It answers
   * as soon as its leader changes, and within 5 s in any case. Unless this is 0, the response lists
   * no members.
   */
  readonly waitMs: number;
  /** The term in the member's last response. */
  readonly term: number;
  /** Whether that response named a leader. */
  readonly hasLeader: boolean;
}
/** Codec of MembersRequest. */
export const MembersRequest: Codec<IMembersRequest> = codec(
  "MembersRequest",
  writeMembersRequest,
  readMembersRequest,
);

export function writeMembersRequest(m: Encodable<IMembersRequest>, w: Writer): void {
  if (m.waitMs !== undefined && m.waitMs !== 0) {
    w.uint32(8, m.waitMs);
  }
  if (m.term !== undefined && m.term !== 0) {
    w.uint64(16, m.term);
  }
  if (m.hasLeader !== undefined && m.hasLeader !== false) {
    w.bool(24, m.hasLeader);
  }
}

export function readMembersRequest(r: Reader): IMembersRequest {
  let waitMsValue = 0;
  let termValue = 0;
  let hasLeaderValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        waitMsValue = r.uint32();
        break;
      case 16:
        termValue = readUint64(r);
        break;
      case 24:
        hasLeaderValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { waitMs: waitMsValue, term: termValue, hasLeader: hasLeaderValue };
}

/** Members of a cluster. */
export interface IMembersResponse {
  /** Current membership. */
  readonly membership: IMembership | undefined;
}
/** Codec of MembersResponse. */
export const MembersResponse: Codec<IMembersResponse> = codec(
  "MembersResponse",
  writeMembersResponse,
  readMembersResponse,
);

export function writeMembersResponse(m: Encodable<IMembersResponse>, w: Writer): void {
  if (m.membership !== undefined) {
    const start = w.begin(10);
    writeMembership(m.membership, w);
    w.end(start);
  }
}

export function readMembersResponse(r: Reader): IMembersResponse {
  let membershipValue: IMembership | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        membershipValue = readNested(r, readMembership);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { membership: membershipValue };
}

/** Membership of a cluster, as seen by one node. */
export interface IMembership {
  /** Name of the cluster. */
  readonly cluster: string;
  /** Incarnation of the cluster. */
  readonly incarnation: number;
  /** Node that answered. */
  readonly toldBy: string;
  /** Current leader, if known. */
  readonly leader: string;
  /** Raft term. */
  readonly term: number;
  /** Site that the leadership is pinned to. Empty if there is no hold. */
  readonly heldBy: string;
  /** Whether a change is in progress: it is uncommitted, or the configuration is joint. */
  readonly changing: boolean;
  /** The members: voters first, ordered by site, and then learners. */
  readonly members: readonly IGroupMembership[];
  /** How long the member held the request; see `wait_ms`. */
  readonly heldMs: number;
  /** Without a leader: the time since the member last had one, or 0 if not since its start. */
  readonly leaderlessMs: number;
  /** In an isolated region: the age of its mirror of the global tier. Otherwise 0. */
  readonly isolatedMs: number;
  /** In an isolated region: the other regions whose changes still arrive. */
  readonly heardRegions: readonly string[];
  /** The voter's time to a quorum, while it has reason to measure that. Otherwise 0. */
  readonly quorumMs: number;
  /** For nodes that forward writes: a ticket without its number, if the member takes such tickets. */
  readonly ticket: IWriteTicket | undefined;
  /** Whether the member has a leader, but is catching up with it or serves no calls. */
  readonly lagging: boolean;
}
/** Codec of Membership. */
export const Membership: Codec<IMembership> = codec("Membership", writeMembership, readMembership);

export function writeMembership(m: Encodable<IMembership>, w: Writer): void {
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(10, m.cluster);
  }
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(16, m.incarnation);
  }
  if (m.toldBy !== undefined && m.toldBy !== "") {
    w.string(26, m.toldBy);
  }
  if (m.leader !== undefined && m.leader !== "") {
    w.string(34, m.leader);
  }
  if (m.term !== undefined && m.term !== 0) {
    w.uint64(40, m.term);
  }
  if (m.heldBy !== undefined && m.heldBy !== "") {
    w.string(50, m.heldBy);
  }
  if (m.changing !== undefined && m.changing !== false) {
    w.bool(56, m.changing);
  }
  if (m.members !== undefined)
    for (const item of m.members) {
      const start = w.begin(66);
      writeGroupMembership(item, w);
      w.end(start);
    }
  if (m.heldMs !== undefined && m.heldMs !== 0) {
    w.uint32(72, m.heldMs);
  }
  if (m.leaderlessMs !== undefined && m.leaderlessMs !== 0) {
    w.uint64(80, m.leaderlessMs);
  }
  if (m.isolatedMs !== undefined && m.isolatedMs !== 0) {
    w.uint64(88, m.isolatedMs);
  }
  if (m.heardRegions !== undefined)
    for (const item of m.heardRegions) {
      w.string(98, item);
    }
  if (m.quorumMs !== undefined && m.quorumMs !== 0) {
    w.uint32(104, m.quorumMs);
  }
  if (m.ticket !== undefined) {
    const start = w.begin(114);
    writeWriteTicket(m.ticket, w);
    w.end(start);
  }
  if (m.lagging !== undefined && m.lagging !== false) {
    w.bool(120, m.lagging);
  }
}

export function readMembership(r: Reader): IMembership {
  let clusterValue = "";
  let incarnationValue = 0;
  let toldByValue = "";
  let leaderValue = "";
  let termValue = 0;
  let heldByValue = "";
  let changingValue = false;
  const membersValue: IGroupMembership[] = [];
  let heldMsValue = 0;
  let leaderlessMsValue = 0;
  let isolatedMsValue = 0;
  const heardRegionsValue: string[] = [];
  let quorumMsValue = 0;
  let ticketValue: IWriteTicket | undefined;
  let laggingValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        clusterValue = readString(r);
        break;
      case 16:
        incarnationValue = readUint64(r);
        break;
      case 26:
        toldByValue = readString(r);
        break;
      case 34:
        leaderValue = readString(r);
        break;
      case 40:
        termValue = readUint64(r);
        break;
      case 50:
        heldByValue = readString(r);
        break;
      case 56:
        changingValue = r.uint32() !== 0;
        break;
      case 66:
        membersValue.push(readNested(r, readGroupMembership));
        break;
      case 72:
        heldMsValue = r.uint32();
        break;
      case 80:
        leaderlessMsValue = readUint64(r);
        break;
      case 88:
        isolatedMsValue = readUint64(r);
        break;
      case 98:
        heardRegionsValue.push(readString(r));
        break;
      case 104:
        quorumMsValue = r.uint32();
        break;
      case 114:
        ticketValue = readNested(r, readWriteTicket);
        break;
      case 120:
        laggingValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    cluster: clusterValue,
    incarnation: incarnationValue,
    toldBy: toldByValue,
    leader: leaderValue,
    term: termValue,
    heldBy: heldByValue,
    changing: changingValue,
    members: membersValue,
    heldMs: heldMsValue,
    leaderlessMs: leaderlessMsValue,
    isolatedMs: isolatedMsValue,
    heardRegions: heardRegionsValue,
    quorumMs: quorumMsValue,
    ticket: ticketValue,
    lagging: laggingValue,
  };
}

/** A member of a cluster. */
export interface IGroupMembership {
  /** Name of the member. */
  readonly node: string;
  /** Region of the member, if known. */
  readonly region: string;
  /** Role of the member: global-voter, witness, regional-voter or regional-observer. */
  readonly role: string;
  /** Site. For a global learner, the site that it will join. */
  readonly group: string;
  /** host:port of the member, if known. */
  readonly address: string;
  /** host:port for callers in specific regions, by region. */
  readonly addressFrom: Readonly<Record<string, string>>;
  /**
   * Standing of the member: voter, witness or learner. During a joint change, this is the standing
   * after the change.
   */
  readonly standing: string;
  /** Whether the member loses its vote in the current joint change. */
  readonly leaving: boolean;
  /** Leader only: highest index known to be durable on the member. */
  readonly matchIndex: number;
  /** Leader only: number of entries that the member lacks. */
  readonly behind: number;
  /** Leader only: the replication state, which is leader, probe, replicate or snapshot. */
  readonly state: string;
  /** Leader only: whether the member has responded within an election timeout. */
  readonly active: boolean;
}
/** Codec of GroupMembership. */
export const GroupMembership: Codec<IGroupMembership> = codec(
  "GroupMembership",
  writeGroupMembership,
  readGroupMembership,
);

export function writeGroupMembership(m: Encodable<IGroupMembership>, w: Writer): void {
  if (m.node !== undefined && m.node !== "") {
    w.string(10, m.node);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(18, m.region);
  }
  if (m.role !== undefined && m.role !== "") {
    w.string(26, m.role);
  }
  if (m.group !== undefined && m.group !== "") {
    w.string(34, m.group);
  }
  if (m.address !== undefined && m.address !== "") {
    w.string(42, m.address);
  }
  if (m.addressFrom !== undefined)
    for (const [key, value] of Object.entries(m.addressFrom)) {
      const start = w.begin(50);
      w.string(10, key);
      w.string(18, value ?? "");
      w.end(start);
    }
  if (m.standing !== undefined && m.standing !== "") {
    w.string(58, m.standing);
  }
  if (m.leaving !== undefined && m.leaving !== false) {
    w.bool(64, m.leaving);
  }
  if (m.matchIndex !== undefined && m.matchIndex !== 0) {
    w.uint64(72, m.matchIndex);
  }
  if (m.behind !== undefined && m.behind !== 0) {
    w.uint64(80, m.behind);
  }
  if (m.state !== undefined && m.state !== "") {
    w.string(90, m.state);
  }
  if (m.active !== undefined && m.active !== false) {
    w.bool(96, m.active);
  }
}

export function readGroupMembership(r: Reader): IGroupMembership {
  let nodeValue = "";
  let regionValue = "";
  let roleValue = "";
  let groupValue = "";
  let addressValue = "";
  const addressFromValue: Record<string, string> = Object.create(null);
  let standingValue = "";
  let leavingValue = false;
  let matchIndexValue = 0;
  let behindValue = 0;
  let stateValue = "";
  let activeValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nodeValue = readString(r);
        break;
      case 18:
        regionValue = readString(r);
        break;
      case 26:
        roleValue = readString(r);
        break;
      case 34:
        groupValue = readString(r);
        break;
      case 42:
        addressValue = readString(r);
        break;
      case 50:
        readNested(r, (r) => readMapEntry(r, addressFromValue));
        break;
      case 58:
        standingValue = readString(r);
        break;
      case 64:
        leavingValue = r.uint32() !== 0;
        break;
      case 72:
        matchIndexValue = readUint64(r);
        break;
      case 80:
        behindValue = readUint64(r);
        break;
      case 90:
        stateValue = readString(r);
        break;
      case 96:
        activeValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    node: nodeValue,
    region: regionValue,
    role: roleValue,
    group: groupValue,
    address: addressValue,
    addressFrom: addressFromValue,
    standing: standingValue,
    leaving: leavingValue,
    matchIndex: matchIndexValue,
    behind: behindValue,
    state: stateValue,
    active: activeValue,
  };
}

/** Requests a membership change. */
export interface IChangeMembersRequest {
  /**
   * Members to add as learners. Set `role` to witness for a future witness. `cluster` and `tier`
   * are optional.
   */
  readonly add: readonly INodeAddress[];
  /** Learners to promote to voters. */
  readonly promote: readonly IPromotion[];
  /** Voters to demote to learners. */
  readonly demote: readonly string[];
  /** Members to remove. Their names must not be reused. */
  readonly remove: readonly string[];
}
/** Codec of ChangeMembersRequest. */
export const ChangeMembersRequest: Codec<IChangeMembersRequest> = codec(
  "ChangeMembersRequest",
  writeChangeMembersRequest,
  readChangeMembersRequest,
);

export function writeChangeMembersRequest(m: Encodable<IChangeMembersRequest>, w: Writer): void {
  if (m.add !== undefined)
    for (const item of m.add) {
      const start = w.begin(10);
      writeNodeAddress(item, w);
      w.end(start);
    }
  if (m.promote !== undefined)
    for (const item of m.promote) {
      const start = w.begin(18);
      writePromotion(item, w);
      w.end(start);
    }
  if (m.demote !== undefined)
    for (const item of m.demote) {
      w.string(26, item);
    }
  if (m.remove !== undefined)
    for (const item of m.remove) {
      w.string(34, item);
    }
}

export function readChangeMembersRequest(r: Reader): IChangeMembersRequest {
  const addValue: INodeAddress[] = [];
  const promoteValue: IPromotion[] = [];
  const demoteValue: string[] = [];
  const removeValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        addValue.push(readNested(r, readNodeAddress));
        break;
      case 18:
        promoteValue.push(readNested(r, readPromotion));
        break;
      case 26:
        demoteValue.push(readString(r));
        break;
      case 34:
        removeValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { add: addValue, promote: promoteValue, demote: demoteValue, remove: removeValue };
}

/** Promotion of a learner to voter. */
export interface IPromotion {
  /** Name of the learner. */
  readonly node: string;
  /** Site. Defaults to the site that the learner was added for, or to the only site. */
  readonly group: string;
}
/** Codec of Promotion. */
export const Promotion: Codec<IPromotion> = codec("Promotion", writePromotion, readPromotion);

export function writePromotion(m: Encodable<IPromotion>, w: Writer): void {
  if (m.node !== undefined && m.node !== "") {
    w.string(10, m.node);
  }
  if (m.group !== undefined && m.group !== "") {
    w.string(18, m.group);
  }
}

export function readPromotion(r: Reader): IPromotion {
  let nodeValue = "";
  let groupValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nodeValue = readString(r);
        break;
      case 18:
        groupValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { node: nodeValue, group: groupValue };
}

/** Result of a membership change. */
export interface IChangeMembersResponse {
  /** Membership after the change. */
  readonly membership: IMembership | undefined;
  /** False if the membership already matched the request. */
  readonly changed: boolean;
  /** Log index at which the change took effect; 0 if nothing changed. */
  readonly index: number;
}
/** Codec of ChangeMembersResponse. */
export const ChangeMembersResponse: Codec<IChangeMembersResponse> = codec(
  "ChangeMembersResponse",
  writeChangeMembersResponse,
  readChangeMembersResponse,
);

export function writeChangeMembersResponse(m: Encodable<IChangeMembersResponse>, w: Writer): void {
  if (m.membership !== undefined) {
    const start = w.begin(10);
    writeMembership(m.membership, w);
    w.end(start);
  }
  if (m.changed !== undefined && m.changed !== false) {
    w.bool(16, m.changed);
  }
  if (m.index !== undefined && m.index !== 0) {
    w.uint64(24, m.index);
  }
}

export function readChangeMembersResponse(r: Reader): IChangeMembersResponse {
  let membershipValue: IMembership | undefined;
  let changedValue = false;
  let indexValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        membershipValue = readNested(r, readMembership);
        break;
      case 16:
        changedValue = r.uint32() !== 0;
        break;
      case 24:
        indexValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { membership: membershipValue, changed: changedValue, index: indexValue };
}

/** Requests a leadership hold, or its release. */
export interface IHoldLeadershipRequest {
  /** Site to pin the leadership to. If empty, releases the hold. */
  readonly group: string;
}
/** Codec of HoldLeadershipRequest. */
export const HoldLeadershipRequest: Codec<IHoldLeadershipRequest> = codec(
  "HoldLeadershipRequest",
  writeHoldLeadershipRequest,
  readHoldLeadershipRequest,
);

export function writeHoldLeadershipRequest(m: Encodable<IHoldLeadershipRequest>, w: Writer): void {
  if (m.group !== undefined && m.group !== "") {
    w.string(10, m.group);
  }
}

export function readHoldLeadershipRequest(r: Reader): IHoldLeadershipRequest {
  let groupValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        groupValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { group: groupValue };
}

/** Result of a hold or release. */
export interface IHoldLeadershipResponse {
  /** Membership after the change. */
  readonly membership: IMembership | undefined;
  /** False if the hold already matched the request. */
  readonly changed: boolean;
}
/** Codec of HoldLeadershipResponse. */
export const HoldLeadershipResponse: Codec<IHoldLeadershipResponse> = codec(
  "HoldLeadershipResponse",
  writeHoldLeadershipResponse,
  readHoldLeadershipResponse,
);

export function writeHoldLeadershipResponse(
  m: Encodable<IHoldLeadershipResponse>,
  w: Writer,
): void {
  if (m.membership !== undefined) {
    const start = w.begin(10);
    writeMembership(m.membership, w);
    w.end(start);
  }
  if (m.changed !== undefined && m.changed !== false) {
    w.bool(16, m.changed);
  }
}

export function readHoldLeadershipResponse(r: Reader): IHoldLeadershipResponse {
  let membershipValue: IMembership | undefined;
  let changedValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        membershipValue = readNested(r, readMembership);
        break;
      case 16:
        changedValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { membership: membershipValue, changed: changedValue };
}

/** Asks a voter to start an election. */
export type IStandForElectionRequest = Readonly<Record<never, never>>;
/** Codec of StandForElectionRequest. */
export const StandForElectionRequest: Codec<IStandForElectionRequest> = codec(
  "StandForElectionRequest",
  writeStandForElectionRequest,
  readStandForElectionRequest,
);

export function writeStandForElectionRequest(
  _m: Encodable<IStandForElectionRequest>,
  _w: Writer,
): void {}

export function readStandForElectionRequest(r: Reader): IStandForElectionRequest {
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {};
}

/** Result of the election. */
export interface IStandForElectionResponse {
  /** The new leader: the node that was called, unless another won first. */
  readonly leader: string;
  /** Raft term. */
  readonly term: number;
}
/** Codec of StandForElectionResponse. */
export const StandForElectionResponse: Codec<IStandForElectionResponse> = codec(
  "StandForElectionResponse",
  writeStandForElectionResponse,
  readStandForElectionResponse,
);

export function writeStandForElectionResponse(
  m: Encodable<IStandForElectionResponse>,
  w: Writer,
): void {
  if (m.leader !== undefined && m.leader !== "") {
    w.string(10, m.leader);
  }
  if (m.term !== undefined && m.term !== 0) {
    w.uint64(16, m.term);
  }
}

export function readStandForElectionResponse(r: Reader): IStandForElectionResponse {
  let leaderValue = "";
  let termValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        leaderValue = readString(r);
        break;
      case 16:
        termValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { leader: leaderValue, term: termValue };
}

/** Requests a forced promotion of one site. */
export interface IForcePromoteRequest {
  /** Region of the site. It must be the region of the node that is called. */
  readonly region: string;
  /** Must be true. Accepts the loss of acknowledged writes that this site lacks. */
  readonly acceptLoss: boolean;
}
/** Codec of ForcePromoteRequest. */
export const ForcePromoteRequest: Codec<IForcePromoteRequest> = codec(
  "ForcePromoteRequest",
  writeForcePromoteRequest,
  readForcePromoteRequest,
);

export function writeForcePromoteRequest(m: Encodable<IForcePromoteRequest>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
  if (m.acceptLoss !== undefined && m.acceptLoss !== false) {
    w.bool(16, m.acceptLoss);
  }
}

export function readForcePromoteRequest(r: Reader): IForcePromoteRequest {
  let regionValue = "";
  let acceptLossValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      case 16:
        acceptLossValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { region: regionValue, acceptLoss: acceptLossValue };
}

/** Result of a forced promotion. */
export interface IForcePromoteResponse {
  /** Number of the new incarnation. */
  readonly incarnation: number;
  /** Voters of the new incarnation. */
  readonly members: readonly string[];
}
/** Codec of ForcePromoteResponse. */
export const ForcePromoteResponse: Codec<IForcePromoteResponse> = codec(
  "ForcePromoteResponse",
  writeForcePromoteResponse,
  readForcePromoteResponse,
);

export function writeForcePromoteResponse(m: Encodable<IForcePromoteResponse>, w: Writer): void {
  if (m.incarnation !== undefined && m.incarnation !== 0) {
    w.uint64(8, m.incarnation);
  }
  if (m.members !== undefined)
    for (const item of m.members) {
      w.string(18, item);
    }
}

export function readForcePromoteResponse(r: Reader): IForcePromoteResponse {
  let incarnationValue = 0;
  const membersValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        incarnationValue = readUint64(r);
        break;
      case 18:
        membersValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { incarnation: incarnationValue, members: membersValue };
}

/** Finalizes the upgrade of a cluster. */
export type IFinalizeUpgradeRequest = Readonly<Record<never, never>>;
/** Codec of FinalizeUpgradeRequest. */
export const FinalizeUpgradeRequest: Codec<IFinalizeUpgradeRequest> = codec(
  "FinalizeUpgradeRequest",
  writeFinalizeUpgradeRequest,
  readFinalizeUpgradeRequest,
);

export function writeFinalizeUpgradeRequest(
  _m: Encodable<IFinalizeUpgradeRequest>,
  _w: Writer,
): void {}

export function readFinalizeUpgradeRequest(r: Reader): IFinalizeUpgradeRequest {
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {};
}

/** Result of finalizing an upgrade. */
export interface IFinalizeUpgradeResponse {
  /** False if the cluster was already using all formats of this release. */
  readonly changed: boolean;
}
/** Codec of FinalizeUpgradeResponse. */
export const FinalizeUpgradeResponse: Codec<IFinalizeUpgradeResponse> = codec(
  "FinalizeUpgradeResponse",
  writeFinalizeUpgradeResponse,
  readFinalizeUpgradeResponse,
);

export function writeFinalizeUpgradeResponse(
  m: Encodable<IFinalizeUpgradeResponse>,
  w: Writer,
): void {
  if (m.changed !== undefined && m.changed !== false) {
    w.bool(8, m.changed);
  }
}

export function readFinalizeUpgradeResponse(r: Reader): IFinalizeUpgradeResponse {
  let changedValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        changedValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { changed: changedValue };
}

/** Requests sessions. */
export interface ISessionsRequest {
  /** Returns only sessions whose ID is greater than this one, for paging. */
  readonly after: number;
  /** Maximum number of sessions. Defaults to 1,000, which is also the upper limit. */
  readonly limit: number;
}
/** Codec of SessionsRequest. */
export const SessionsRequest: Codec<ISessionsRequest> = codec(
  "SessionsRequest",
  writeSessionsRequest,
  readSessionsRequest,
);

export function writeSessionsRequest(m: Encodable<ISessionsRequest>, w: Writer): void {
  if (m.after !== undefined && m.after !== 0) {
    w.uint64(8, m.after);
  }
  if (m.limit !== undefined && m.limit !== 0) {
    w.uint32(16, m.limit);
  }
}

export function readSessionsRequest(r: Reader): ISessionsRequest {
  let afterValue = 0;
  let limitValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        afterValue = readUint64(r);
        break;
      case 16:
        limitValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { after: afterValue, limit: limitValue };
}

/** Sessions of a cluster. */
export interface ISessionsResponse {
  /** The sessions, in ascending order of ID. */
  readonly sessions: readonly ISessionStatus[];
  /** Whether more sessions follow. */
  readonly more: boolean;
  /** Log index at which the list was taken. */
  readonly appliedIndex: number;
  /** Whether the node is the leader. Only the leader knows how long sessions have been idle. */
  readonly leads: boolean;
}
/** Codec of SessionsResponse. */
export const SessionsResponse: Codec<ISessionsResponse> = codec(
  "SessionsResponse",
  writeSessionsResponse,
  readSessionsResponse,
);

export function writeSessionsResponse(m: Encodable<ISessionsResponse>, w: Writer): void {
  if (m.sessions !== undefined)
    for (const item of m.sessions) {
      const start = w.begin(10);
      writeSessionStatus(item, w);
      w.end(start);
    }
  if (m.more !== undefined && m.more !== false) {
    w.bool(16, m.more);
  }
  if (m.appliedIndex !== undefined && m.appliedIndex !== 0) {
    w.uint64(24, m.appliedIndex);
  }
  if (m.leads !== undefined && m.leads !== false) {
    w.bool(32, m.leads);
  }
}

export function readSessionsResponse(r: Reader): ISessionsResponse {
  const sessionsValue: ISessionStatus[] = [];
  let moreValue = false;
  let appliedIndexValue = 0;
  let leadsValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        sessionsValue.push(readNested(r, readSessionStatus));
        break;
      case 16:
        moreValue = r.uint32() !== 0;
        break;
      case 24:
        appliedIndexValue = readUint64(r);
        break;
      case 32:
        leadsValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    sessions: sessionsValue,
    more: moreValue,
    appliedIndex: appliedIndexValue,
    leads: leadsValue,
  };
}

/** State of a session. */
export interface ISessionStatus {
  /** ID of the session. */
  readonly sessionId: number;
  /** Time without a heartbeat after which the session expires. */
  readonly timeoutMs: number;
  /** Number of ephemeral znodes that the session owns. */
  readonly ephemerals: number;
  /** Sequence number of the session's last applied write. */
  readonly appliedSequence: number;
  /** Leader only: time since the last known activity. */
  readonly silentMs: number;
  /** The client's connection, if the client is connected to the responding node. */
  readonly connection: IClientConnection | undefined;
}
/** Codec of SessionStatus. */
export const SessionStatus: Codec<ISessionStatus> = codec(
  "SessionStatus",
  writeSessionStatus,
  readSessionStatus,
);

export function writeSessionStatus(m: Encodable<ISessionStatus>, w: Writer): void {
  if (m.sessionId !== undefined && m.sessionId !== 0) {
    w.uint64(8, m.sessionId);
  }
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    w.uint32(16, m.timeoutMs);
  }
  if (m.ephemerals !== undefined && m.ephemerals !== 0) {
    w.uint32(24, m.ephemerals);
  }
  if (m.appliedSequence !== undefined && m.appliedSequence !== 0) {
    w.uint64(32, m.appliedSequence);
  }
  if (m.silentMs !== undefined && m.silentMs !== 0) {
    w.uint64(40, m.silentMs);
  }
  if (m.connection !== undefined) {
    const start = w.begin(50);
    writeClientConnection(m.connection, w);
    w.end(start);
  }
}

export function readSessionStatus(r: Reader): ISessionStatus {
  let sessionIdValue = 0;
  let timeoutMsValue = 0;
  let ephemeralsValue = 0;
  let appliedSequenceValue = 0;
  let silentMsValue = 0;
  let connectionValue: IClientConnection | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sessionIdValue = readUint64(r);
        break;
      case 16:
        timeoutMsValue = r.uint32();
        break;
      case 24:
        ephemeralsValue = r.uint32();
        break;
      case 32:
        appliedSequenceValue = readUint64(r);
        break;
      case 40:
        silentMsValue = readUint64(r);
        break;
      case 50:
        connectionValue = readNested(r, readClientConnection);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    sessionId: sessionIdValue,
    timeoutMs: timeoutMsValue,
    ephemerals: ephemeralsValue,
    appliedSequence: appliedSequenceValue,
    silentMs: silentMsValue,
    connection: connectionValue,
  };
}

/** A client's connection. */
export interface IClientConnection {
  /** Region that the client reports. */
  readonly region: string;
  /** Remote host:port. */
  readonly address: string;
  /**
   * Number of watches on this connection. Clients may also have watches on connections without a
   * session.
   */
  readonly watches: number;
}
/** Codec of ClientConnection. */
export const ClientConnection: Codec<IClientConnection> = codec(
  "ClientConnection",
  writeClientConnection,
  readClientConnection,
);

export function writeClientConnection(m: Encodable<IClientConnection>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
  if (m.address !== undefined && m.address !== "") {
    w.string(18, m.address);
  }
  if (m.watches !== undefined && m.watches !== 0) {
    w.uint32(24, m.watches);
  }
}

export function readClientConnection(r: Reader): IClientConnection {
  let regionValue = "";
  let addressValue = "";
  let watchesValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      case 18:
        addressValue = readString(r);
        break;
      case 24:
        watchesValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { region: regionValue, address: addressValue, watches: watchesValue };
}

/** Ends a session. */
export interface IEndSessionRequest {
  /** ID of the session. */
  readonly sessionId: number;
}
/** Codec of EndSessionRequest. */
export const EndSessionRequest: Codec<IEndSessionRequest> = codec(
  "EndSessionRequest",
  writeEndSessionRequest,
  readEndSessionRequest,
);

export function writeEndSessionRequest(m: Encodable<IEndSessionRequest>, w: Writer): void {
  if (m.sessionId !== undefined && m.sessionId !== 0) {
    w.uint64(8, m.sessionId);
  }
}

export function readEndSessionRequest(r: Reader): IEndSessionRequest {
  let sessionIdValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sessionIdValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { sessionId: sessionIdValue };
}

/** Result of ending a session. */
export interface IEndSessionResponse {
  /** False if the session did not exist. */
  readonly ended: boolean;
}
/** Codec of EndSessionResponse. */
export const EndSessionResponse: Codec<IEndSessionResponse> = codec(
  "EndSessionResponse",
  writeEndSessionResponse,
  readEndSessionResponse,
);

export function writeEndSessionResponse(m: Encodable<IEndSessionResponse>, w: Writer): void {
  if (m.ended !== undefined && m.ended !== false) {
    w.bool(8, m.ended);
  }
}

export function readEndSessionResponse(r: Reader): IEndSessionResponse {
  let endedValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        endedValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { ended: endedValue };
}

/** Requests the doors of a node. */
export interface IDoorsRequest {
  /** Whether to add `stores`. */
  readonly withStores: boolean;
}
/** Codec of DoorsRequest. */
export const DoorsRequest: Codec<IDoorsRequest> = codec(
  "DoorsRequest",
  writeDoorsRequest,
  readDoorsRequest,
);

export function writeDoorsRequest(m: Encodable<IDoorsRequest>, w: Writer): void {
  if (m.withStores !== undefined && m.withStores !== false) {
    w.bool(8, m.withStores);
  }
}

export function readDoorsRequest(r: Reader): IDoorsRequest {
  let withStoresValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        withStoresValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { withStores: withStoresValue };
}

/** Doors of a node. */
export interface IDoorsResponse {
  /** The open doors. */
  readonly doors: readonly IDoorStatus[];
  /** The doors of stores that the node could not open. */
  readonly closed: readonly IClosedDoor[];
  /** First port that the node allows for the doors of stores, or 0 if it allows none. */
  readonly firstPort: number;
  /** Last port that it allows. */
  readonly lastPort: number;
  /** What the stores, the other doors and the native port use of the node. */
  readonly uses: readonly IResourceUse[];
  /** Name of the node's platform, from its fleet file or its certificate. Empty if it has neither. */
  readonly platformName: string;
  /** A digest of `doors` and of each other setting that the node runs with, by key. */
  readonly settingDigests: Readonly<Record<string, string>>;
  /** Whether the node has no `tls`. */
  readonly lacksTls: boolean;
  /** Whether the node has no `doors.certificates`. */
  readonly lacksDoorCertificates: boolean;
  /** What the node knows of each store, if that was asked for. */
  readonly stores: IStoreReports | undefined;
}
/** Codec of DoorsResponse. */
export const DoorsResponse: Codec<IDoorsResponse> = codec(
  "DoorsResponse",
  writeDoorsResponse,
  readDoorsResponse,
);

export function writeDoorsResponse(m: Encodable<IDoorsResponse>, w: Writer): void {
  if (m.doors !== undefined)
    for (const item of m.doors) {
      const start = w.begin(10);
      writeDoorStatus(item, w);
      w.end(start);
    }
  if (m.closed !== undefined)
    for (const item of m.closed) {
      const start = w.begin(18);
      writeClosedDoor(item, w);
      w.end(start);
    }
  if (m.firstPort !== undefined && m.firstPort !== 0) {
    w.uint32(24, m.firstPort);
  }
  if (m.lastPort !== undefined && m.lastPort !== 0) {
    w.uint32(32, m.lastPort);
  }
  if (m.uses !== undefined)
    for (const item of m.uses) {
      const start = w.begin(42);
      writeResourceUse(item, w);
      w.end(start);
    }
  if (m.platformName !== undefined && m.platformName !== "") {
    w.string(82, m.platformName);
  }
  if (m.settingDigests !== undefined)
    for (const [key, value] of Object.entries(m.settingDigests)) {
      const start = w.begin(90);
      w.string(10, key);
      w.string(18, value ?? "");
      w.end(start);
    }
  if (m.lacksTls !== undefined && m.lacksTls !== false) {
    w.bool(96, m.lacksTls);
  }
  if (m.lacksDoorCertificates !== undefined && m.lacksDoorCertificates !== false) {
    w.bool(104, m.lacksDoorCertificates);
  }
  if (m.stores !== undefined) {
    const start = w.begin(162);
    writeStoreReports(m.stores, w);
    w.end(start);
  }
}

export function readDoorsResponse(r: Reader): IDoorsResponse {
  const doorsValue: IDoorStatus[] = [];
  const closedValue: IClosedDoor[] = [];
  let firstPortValue = 0;
  let lastPortValue = 0;
  const usesValue: IResourceUse[] = [];
  let platformNameValue = "";
  const settingDigestsValue: Record<string, string> = Object.create(null);
  let lacksTlsValue = false;
  let lacksDoorCertificatesValue = false;
  let storesValue: IStoreReports | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        doorsValue.push(readNested(r, readDoorStatus));
        break;
      case 18:
        closedValue.push(readNested(r, readClosedDoor));
        break;
      case 24:
        firstPortValue = r.uint32();
        break;
      case 32:
        lastPortValue = r.uint32();
        break;
      case 42:
        usesValue.push(readNested(r, readResourceUse));
        break;
      case 82:
        platformNameValue = readString(r);
        break;
      case 90:
        readNested(r, (r) => readMapEntry(r, settingDigestsValue));
        break;
      case 96:
        lacksTlsValue = r.uint32() !== 0;
        break;
      case 104:
        lacksDoorCertificatesValue = r.uint32() !== 0;
        break;
      case 162:
        storesValue = readNested(r, readStoreReports);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    doors: doorsValue,
    closed: closedValue,
    firstPort: firstPortValue,
    lastPort: lastPortValue,
    uses: usesValue,
    platformName: platformNameValue,
    settingDigests: settingDigestsValue,
    lacksTls: lacksTlsValue,
    lacksDoorCertificates: lacksDoorCertificatesValue,
    stores: storesValue,
  };
}

/** A listener for unmodified clients of another system. */
export interface IDoorStatus {
  /** System whose protocol the door speaks: zookeeper or etcd. */
  readonly system: string;
  /** host:port that the door listens on. */
  readonly address: string;
  /** Subtree that the door's clients see as the root. */
  readonly root: string;
  /** Connected clients. */
  readonly clients: readonly IDoorClient[];
  /** Name of the door's store, or empty for a door in the node's file. */
  readonly store: string;
  /** Whether the door requires a client certificate. */
  readonly hasTls: boolean;
  /** Version of the store's settings that the door has. */
  readonly version: number;
}
/** Codec of DoorStatus. */
export const DoorStatus: Codec<IDoorStatus> = codec("DoorStatus", writeDoorStatus, readDoorStatus);

export function writeDoorStatus(m: Encodable<IDoorStatus>, w: Writer): void {
  if (m.system !== undefined && m.system !== "") {
    w.string(10, m.system);
  }
  if (m.address !== undefined && m.address !== "") {
    w.string(18, m.address);
  }
  if (m.root !== undefined && m.root !== "") {
    w.string(26, m.root);
  }
  if (m.clients !== undefined)
    for (const item of m.clients) {
      const start = w.begin(34);
      writeDoorClient(item, w);
      w.end(start);
    }
  if (m.store !== undefined && m.store !== "") {
    w.string(42, m.store);
  }
  if (m.hasTls !== undefined && m.hasTls !== false) {
    w.bool(48, m.hasTls);
  }
  if (m.version !== undefined && m.version !== 0) {
    w.uint32(56, m.version);
  }
}

export function readDoorStatus(r: Reader): IDoorStatus {
  let systemValue = "";
  let addressValue = "";
  let rootValue = "";
  const clientsValue: IDoorClient[] = [];
  let storeValue = "";
  let hasTlsValue = false;
  let versionValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        systemValue = readString(r);
        break;
      case 18:
        addressValue = readString(r);
        break;
      case 26:
        rootValue = readString(r);
        break;
      case 34:
        clientsValue.push(readNested(r, readDoorClient));
        break;
      case 42:
        storeValue = readString(r);
        break;
      case 48:
        hasTlsValue = r.uint32() !== 0;
        break;
      case 56:
        versionValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    system: systemValue,
    address: addressValue,
    root: rootValue,
    clients: clientsValue,
    store: storeValue,
    hasTls: hasTlsValue,
    version: versionValue,
  };
}

/** A client of a door. */
export interface IDoorClient {
  /** Remote host:port. */
  readonly address: string;
  /** Program name that the client reports. Empty if its protocol has none. */
  readonly program: string;
  /** ID of the client's session, or 0 if it has none. */
  readonly sessionId: number;
  /** Time since the client connected, in milliseconds. */
  readonly connectedMs: number;
  /** Number of requests that the client has sent. */
  readonly requests: number;
  /** Number of watches on this connection. */
  readonly watches: number;
}
/** Codec of DoorClient. */
export const DoorClient: Codec<IDoorClient> = codec("DoorClient", writeDoorClient, readDoorClient);

export function writeDoorClient(m: Encodable<IDoorClient>, w: Writer): void {
  if (m.address !== undefined && m.address !== "") {
    w.string(10, m.address);
  }
  if (m.program !== undefined && m.program !== "") {
    w.string(18, m.program);
  }
  if (m.sessionId !== undefined && m.sessionId !== 0) {
    w.uint64(24, m.sessionId);
  }
  if (m.connectedMs !== undefined && m.connectedMs !== 0) {
    w.uint64(32, m.connectedMs);
  }
  if (m.requests !== undefined && m.requests !== 0) {
    w.uint64(40, m.requests);
  }
  if (m.watches !== undefined && m.watches !== 0) {
    w.uint32(48, m.watches);
  }
}

export function readDoorClient(r: Reader): IDoorClient {
  let addressValue = "";
  let programValue = "";
  let sessionIdValue = 0;
  let connectedMsValue = 0;
  let requestsValue = 0;
  let watchesValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        addressValue = readString(r);
        break;
      case 18:
        programValue = readString(r);
        break;
      case 24:
        sessionIdValue = readUint64(r);
        break;
      case 32:
        connectedMsValue = readUint64(r);
        break;
      case 40:
        requestsValue = readUint64(r);
        break;
      case 48:
        watchesValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    address: addressValue,
    program: programValue,
    sessionId: sessionIdValue,
    connectedMs: connectedMsValue,
    requests: requestsValue,
    watches: watchesValue,
  };
}

/** Requests events. */
export interface IEventsRequest {
  /** Returns only events that were active at or after this Unix time. */
  readonly sinceMs: number;
  /**
   * Returns only events that began or changed after this sequence number. Pass `last` from an
   * earlier response.
   */
  readonly after: number;
  /** Returns only this many of the newest events. Defaults to 1,000, which is also the upper limit. */
  readonly limit: number;
}
/** Codec of EventsRequest. */
export const EventsRequest: Codec<IEventsRequest> = codec(
  "EventsRequest",
  writeEventsRequest,
  readEventsRequest,
);

export function writeEventsRequest(m: Encodable<IEventsRequest>, w: Writer): void {
  if (m.sinceMs !== undefined && m.sinceMs !== 0) {
    w.uint64(8, m.sinceMs);
  }
  if (m.after !== undefined && m.after !== 0) {
    w.uint64(16, m.after);
  }
  if (m.limit !== undefined && m.limit !== 0) {
    w.uint32(24, m.limit);
  }
}

export function readEventsRequest(r: Reader): IEventsRequest {
  let sinceMsValue = 0;
  let afterValue = 0;
  let limitValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sinceMsValue = readUint64(r);
        break;
      case 16:
        afterValue = readUint64(r);
        break;
      case 24:
        limitValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { sinceMs: sinceMsValue, after: afterValue, limit: limitValue };
}

/** Events of a node. */
export interface IEventsResponse {
  /** The events, ordered by their last change. */
  readonly events: readonly IEvent[];
  /** Highest sequence number so far. */
  readonly last: number;
  /** Node that recorded the events. */
  readonly node: string;
  /** Cluster of that node. */
  readonly cluster: string;
}
/** Codec of EventsResponse. */
export const EventsResponse: Codec<IEventsResponse> = codec(
  "EventsResponse",
  writeEventsResponse,
  readEventsResponse,
);

export function writeEventsResponse(m: Encodable<IEventsResponse>, w: Writer): void {
  if (m.events !== undefined)
    for (const item of m.events) {
      const start = w.begin(10);
      writeEvent(item, w);
      w.end(start);
    }
  if (m.last !== undefined && m.last !== 0) {
    w.uint64(16, m.last);
  }
  if (m.node !== undefined && m.node !== "") {
    w.string(26, m.node);
  }
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(34, m.cluster);
  }
}

export function readEventsResponse(r: Reader): IEventsResponse {
  const eventsValue: IEvent[] = [];
  let lastValue = 0;
  let nodeValue = "";
  let clusterValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        eventsValue.push(readNested(r, readEvent));
        break;
      case 16:
        lastValue = readUint64(r);
        break;
      case 26:
        nodeValue = readString(r);
        break;
      case 34:
        clusterValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { events: eventsValue, last: lastValue, node: nodeValue, cluster: clusterValue };
}

/** An event that a node has recorded. */
export interface IEvent {
  /** Identifies the event across nodes. Overlapping reports with the same key are one event. */
  readonly key: string;
  /**
   * Kind of event: alarm, election, failover, membership, node, note, operator, partition, session,
   * store, violation or zones.
   */
  readonly kind: string;
  /** Severity: info, warning or bad. */
  readonly level: string;
  /** One-sentence description of the event. A node keeps its first 500 characters. */
  readonly text: string;
  /** Start time, in Unix milliseconds. */
  readonly fromMs: number;
  /** End time, in Unix milliseconds; 0 while the event is active. */
  readonly toMs: number;
  /** Cause, if known. */
  readonly cause: string;
  /** Affected region, if any. */
  readonly region: string;
  /** Sequence number of the event's last change on this node. */
  readonly sequence: number;
  /** Supporting data as JSON, of which a node keeps 8,192 characters. Empty for most events. */
  readonly evidence: string;
}
/** Codec of Event. */
export const Event: Codec<IEvent> = codec("Event", writeEvent, readEvent);

export function writeEvent(m: Encodable<IEvent>, w: Writer): void {
  if (m.key !== undefined && m.key !== "") {
    w.string(10, m.key);
  }
  if (m.kind !== undefined && m.kind !== "") {
    w.string(18, m.kind);
  }
  if (m.level !== undefined && m.level !== "") {
    w.string(26, m.level);
  }
  if (m.text !== undefined && m.text !== "") {
    w.string(34, m.text);
  }
  if (m.fromMs !== undefined && m.fromMs !== 0) {
    w.uint64(40, m.fromMs);
  }
  if (m.toMs !== undefined && m.toMs !== 0) {
    w.uint64(48, m.toMs);
  }
  if (m.cause !== undefined && m.cause !== "") {
    w.string(58, m.cause);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(66, m.region);
  }
  if (m.sequence !== undefined && m.sequence !== 0) {
    w.uint64(72, m.sequence);
  }
  if (m.evidence !== undefined && m.evidence !== "") {
    w.string(82, m.evidence);
  }
}

export function readEvent(r: Reader): IEvent {
  let keyValue = "";
  let kindValue = "";
  let levelValue = "";
  let textValue = "";
  let fromMsValue = 0;
  let toMsValue = 0;
  let causeValue = "";
  let regionValue = "";
  let sequenceValue = 0;
  let evidenceValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        keyValue = readString(r);
        break;
      case 18:
        kindValue = readString(r);
        break;
      case 26:
        levelValue = readString(r);
        break;
      case 34:
        textValue = readString(r);
        break;
      case 40:
        fromMsValue = readUint64(r);
        break;
      case 48:
        toMsValue = readUint64(r);
        break;
      case 58:
        causeValue = readString(r);
        break;
      case 66:
        regionValue = readString(r);
        break;
      case 72:
        sequenceValue = readUint64(r);
        break;
      case 82:
        evidenceValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    key: keyValue,
    kind: kindValue,
    level: levelValue,
    text: textValue,
    fromMs: fromMsValue,
    toMs: toMsValue,
    cause: causeValue,
    region: regionValue,
    sequence: sequenceValue,
    evidence: evidenceValue,
  };
}

/** Records an event. */
export interface INoteEventRequest {
  /**
   * The event. `kind` must be violation or note. `sequence` is ignored. The time defaults to now,
   * and the level to info.
   */
  readonly event: IEvent | undefined;
}
/** Codec of NoteEventRequest. */
export const NoteEventRequest: Codec<INoteEventRequest> = codec(
  "NoteEventRequest",
  writeNoteEventRequest,
  readNoteEventRequest,
);

export function writeNoteEventRequest(m: Encodable<INoteEventRequest>, w: Writer): void {
  if (m.event !== undefined) {
    const start = w.begin(10);
    writeEvent(m.event, w);
    w.end(start);
  }
}

export function readNoteEventRequest(r: Reader): INoteEventRequest {
  let eventValue: IEvent | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        eventValue = readNested(r, readEvent);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { event: eventValue };
}

/** Confirms that the event is recorded. */
export interface INoteEventResponse {
  /** Sequence number of the event. */
  readonly sequence: number;
}
/** Codec of NoteEventResponse. */
export const NoteEventResponse: Codec<INoteEventResponse> = codec(
  "NoteEventResponse",
  writeNoteEventResponse,
  readNoteEventResponse,
);

export function writeNoteEventResponse(m: Encodable<INoteEventResponse>, w: Writer): void {
  if (m.sequence !== undefined && m.sequence !== 0) {
    w.uint64(8, m.sequence);
  }
}

export function readNoteEventResponse(r: Reader): INoteEventResponse {
  let sequenceValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sequenceValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { sequence: sequenceValue };
}

/** Requests audit records. */
export interface IAuditRequest {
  /** Returns only records after this sequence number. 0 starts at the oldest retained record. */
  readonly after: number;
  /** Maximum number of records. Defaults to 5,000, which is also the upper limit. */
  readonly limit: number;
  /** Returns the newest records instead of the oldest. */
  readonly newest: boolean;
}
/** Codec of AuditRequest. */
export const AuditRequest: Codec<IAuditRequest> = codec(
  "AuditRequest",
  writeAuditRequest,
  readAuditRequest,
);

export function writeAuditRequest(m: Encodable<IAuditRequest>, w: Writer): void {
  if (m.after !== undefined && m.after !== 0) {
    w.uint64(8, m.after);
  }
  if (m.limit !== undefined && m.limit !== 0) {
    w.uint32(16, m.limit);
  }
  if (m.newest !== undefined && m.newest !== false) {
    w.bool(24, m.newest);
  }
}

export function readAuditRequest(r: Reader): IAuditRequest {
  let afterValue = 0;
  let limitValue = 0;
  let newestValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        afterValue = readUint64(r);
        break;
      case 16:
        limitValue = r.uint32();
        break;
      case 24:
        newestValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { after: afterValue, limit: limitValue, newest: newestValue };
}

/** Audit records of a node. */
export interface IAuditResponse {
  /**
   * One JSON object per record, exactly as stored. `before` is the SHA-256 of the previous record,
   * which exposes altered or removed records.
   */
  readonly records: readonly string[];
  /** Node that stores the records. */
  readonly node: string;
  /** Whether more records follow. */
  readonly more: boolean;
}
/** Codec of AuditResponse. */
export const AuditResponse: Codec<IAuditResponse> = codec(
  "AuditResponse",
  writeAuditResponse,
  readAuditResponse,
);

export function writeAuditResponse(m: Encodable<IAuditResponse>, w: Writer): void {
  if (m.records !== undefined)
    for (const item of m.records) {
      w.string(10, item);
    }
  if (m.node !== undefined && m.node !== "") {
    w.string(18, m.node);
  }
  if (m.more !== undefined && m.more !== false) {
    w.bool(24, m.more);
  }
}

export function readAuditResponse(r: Reader): IAuditResponse {
  const recordsValue: string[] = [];
  let nodeValue = "";
  let moreValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        recordsValue.push(readString(r));
        break;
      case 18:
        nodeValue = readString(r);
        break;
      case 24:
        moreValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { records: recordsValue, node: nodeValue, more: moreValue };
}

/** Requests a node's part of a bug report. */
export type IDiagnosticsRequest = Readonly<Record<never, never>>;
/** Codec of DiagnosticsRequest. */
export const DiagnosticsRequest: Codec<IDiagnosticsRequest> = codec(
  "DiagnosticsRequest",
  writeDiagnosticsRequest,
  readDiagnosticsRequest,
);

export function writeDiagnosticsRequest(_m: Encodable<IDiagnosticsRequest>, _w: Writer): void {}

export function readDiagnosticsRequest(r: Reader): IDiagnosticsRequest {
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {};
}

/** What a bug report needs of a node, beside the answers of the other methods. */
export interface IDiagnosticsResponse {
  /** The versions of Node.js and of the operating system, and the machine's size, as JSON. */
  readonly runtime: string;
  /** The configuration that the node started with, as JSON. Text that may be secret is left out. */
  readonly configuration: string;
  /** The metrics in Prometheus's text format, even if the node has no port for them. */
  readonly metrics: string;
}
/** Codec of DiagnosticsResponse. */
export const DiagnosticsResponse: Codec<IDiagnosticsResponse> = codec(
  "DiagnosticsResponse",
  writeDiagnosticsResponse,
  readDiagnosticsResponse,
);

export function writeDiagnosticsResponse(m: Encodable<IDiagnosticsResponse>, w: Writer): void {
  if (m.runtime !== undefined && m.runtime !== "") {
    w.string(10, m.runtime);
  }
  if (m.configuration !== undefined && m.configuration !== "") {
    w.string(18, m.configuration);
  }
  if (m.metrics !== undefined && m.metrics !== "") {
    w.string(26, m.metrics);
  }
}

export function readDiagnosticsResponse(r: Reader): IDiagnosticsResponse {
  let runtimeValue = "";
  let configurationValue = "";
  let metricsValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        runtimeValue = readString(r);
        break;
      case 18:
        configurationValue = readString(r);
        break;
      case 26:
        metricsValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { runtime: runtimeValue, configuration: configurationValue, metrics: metricsValue };
}

/** Changes a node's log level. */
export interface ISetLogLevelRequest {
  /** One of trace, debug, info, warn, error and silent. If empty, the configuration's `log.level`. */
  readonly level: string;
}
/** Codec of SetLogLevelRequest. */
export const SetLogLevelRequest: Codec<ISetLogLevelRequest> = codec(
  "SetLogLevelRequest",
  writeSetLogLevelRequest,
  readSetLogLevelRequest,
);

export function writeSetLogLevelRequest(m: Encodable<ISetLogLevelRequest>, w: Writer): void {
  if (m.level !== undefined && m.level !== "") {
    w.string(10, m.level);
  }
}

export function readSetLogLevelRequest(r: Reader): ISetLogLevelRequest {
  let levelValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        levelValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { level: levelValue };
}

/** Confirms a change of the log level. */
export interface ISetLogLevelResponse {
  /** The level in force. */
  readonly level: string;
  /** The level before the call. */
  readonly previous: string;
}
/** Codec of SetLogLevelResponse. */
export const SetLogLevelResponse: Codec<ISetLogLevelResponse> = codec(
  "SetLogLevelResponse",
  writeSetLogLevelResponse,
  readSetLogLevelResponse,
);

export function writeSetLogLevelResponse(m: Encodable<ISetLogLevelResponse>, w: Writer): void {
  if (m.level !== undefined && m.level !== "") {
    w.string(10, m.level);
  }
  if (m.previous !== undefined && m.previous !== "") {
    w.string(18, m.previous);
  }
}

export function readSetLogLevelResponse(r: Reader): ISetLogLevelResponse {
  let levelValue = "";
  let previousValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        levelValue = readString(r);
        break;
      case 18:
        previousValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { level: levelValue, previous: previousValue };
}

/** Requests usage data. */
export interface IUsageRequest {
  /** Includes the growth history. */
  readonly growth: boolean;
}
/** Codec of UsageRequest. */
export const UsageRequest: Codec<IUsageRequest> = codec(
  "UsageRequest",
  writeUsageRequest,
  readUsageRequest,
);

export function writeUsageRequest(m: Encodable<IUsageRequest>, w: Writer): void {
  if (m.growth !== undefined && m.growth !== false) {
    w.bool(8, m.growth);
  }
}

export function readUsageRequest(r: Reader): IUsageRequest {
  let growthValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        growthValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { growth: growthValue };
}

/** Usage of a node since it started. */
export interface IUsageResponse {
  /** Name of the node. */
  readonly node: string;
  /** Region of the node. */
  readonly region: string;
  /** Time since the node started. */
  readonly uptimeMs: number;
  /** Client operations, by kind. */
  readonly operations: readonly IOperationCount[];
  /** Bytes that the node has sent to members or received as changes across regions, by link. */
  readonly links: readonly ILinkUsage[];
  /**
   * Cluster members only, on request: hourly samples for the last week, and daily samples for the
   * last 400 days.
   */
  readonly growth: readonly IGrowthSample[];
  /** Memory limit of the process. Set only with `growth`. */
  readonly memoryMaxBytes: number;
  /** Errors, latency and disk space. */
  readonly vitals: INodeVitals | undefined;
  /** The bounds at which the member refuses writes that add data. Set only with `growth`. */
  readonly bounds: readonly IGrowthBound[];
}
/** Codec of UsageResponse. */
export const UsageResponse: Codec<IUsageResponse> = codec(
  "UsageResponse",
  writeUsageResponse,
  readUsageResponse,
);

export function writeUsageResponse(m: Encodable<IUsageResponse>, w: Writer): void {
  if (m.node !== undefined && m.node !== "") {
    w.string(10, m.node);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(18, m.region);
  }
  if (m.uptimeMs !== undefined && m.uptimeMs !== 0) {
    w.uint64(24, m.uptimeMs);
  }
  if (m.operations !== undefined)
    for (const item of m.operations) {
      const start = w.begin(34);
      writeOperationCount(item, w);
      w.end(start);
    }
  if (m.links !== undefined)
    for (const item of m.links) {
      const start = w.begin(42);
      writeLinkUsage(item, w);
      w.end(start);
    }
  if (m.growth !== undefined)
    for (const item of m.growth) {
      const start = w.begin(50);
      writeGrowthSample(item, w);
      w.end(start);
    }
  if (m.memoryMaxBytes !== undefined && m.memoryMaxBytes !== 0) {
    w.uint64(56, m.memoryMaxBytes);
  }
  if (m.vitals !== undefined) {
    const start = w.begin(66);
    writeNodeVitals(m.vitals, w);
    w.end(start);
  }
  if (m.bounds !== undefined)
    for (const item of m.bounds) {
      const start = w.begin(74);
      writeGrowthBound(item, w);
      w.end(start);
    }
}

export function readUsageResponse(r: Reader): IUsageResponse {
  let nodeValue = "";
  let regionValue = "";
  let uptimeMsValue = 0;
  const operationsValue: IOperationCount[] = [];
  const linksValue: ILinkUsage[] = [];
  const growthValue: IGrowthSample[] = [];
  let memoryMaxBytesValue = 0;
  let vitalsValue: INodeVitals | undefined;
  const boundsValue: IGrowthBound[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nodeValue = readString(r);
        break;
      case 18:
        regionValue = readString(r);
        break;
      case 24:
        uptimeMsValue = readUint64(r);
        break;
      case 34:
        operationsValue.push(readNested(r, readOperationCount));
        break;
      case 42:
        linksValue.push(readNested(r, readLinkUsage));
        break;
      case 50:
        growthValue.push(readNested(r, readGrowthSample));
        break;
      case 56:
        memoryMaxBytesValue = readUint64(r);
        break;
      case 66:
        vitalsValue = readNested(r, readNodeVitals);
        break;
      case 74:
        boundsValue.push(readNested(r, readGrowthBound));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    node: nodeValue,
    region: regionValue,
    uptimeMs: uptimeMsValue,
    operations: operationsValue,
    links: linksValue,
    growth: growthValue,
    memoryMaxBytes: memoryMaxBytesValue,
    vitals: vitalsValue,
    bounds: boundsValue,
  };
}

/**
 * A resource that the tree uses up. Writes that add data are refused once `used_bytes` reaches
 * `max_bytes`.
 */
export interface IGrowthBound {
  /** The resource: tree (its memory), heap or disk. */
  readonly resource: string;
  /** What the tree needs now. On a disk, that is the space for its next snapshot and for deletes. */
  readonly usedBytes: number;
  /** What the tree may use. On a disk, that is the space that is left. */
  readonly maxBytes: number;
  /** What one more znode of the present average adds to `used_bytes`, without its data. */
  readonly bytesPerZnode: number;
  /** What one more byte of data adds to `used_bytes`. */
  readonly bytesPerDataByte: number;
}
/** Codec of GrowthBound. */
export const GrowthBound: Codec<IGrowthBound> = codec(
  "GrowthBound",
  writeGrowthBound,
  readGrowthBound,
);

export function writeGrowthBound(m: Encodable<IGrowthBound>, w: Writer): void {
  if (m.resource !== undefined && m.resource !== "") {
    w.string(10, m.resource);
  }
  if (m.usedBytes !== undefined && m.usedBytes !== 0) {
    w.double(17, m.usedBytes);
  }
  if (m.maxBytes !== undefined && m.maxBytes !== 0) {
    w.double(25, m.maxBytes);
  }
  if (m.bytesPerZnode !== undefined && m.bytesPerZnode !== 0) {
    w.double(33, m.bytesPerZnode);
  }
  if (m.bytesPerDataByte !== undefined && m.bytesPerDataByte !== 0) {
    w.double(41, m.bytesPerDataByte);
  }
}

export function readGrowthBound(r: Reader): IGrowthBound {
  let resourceValue = "";
  let usedBytesValue = 0;
  let maxBytesValue = 0;
  let bytesPerZnodeValue = 0;
  let bytesPerDataByteValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        resourceValue = readString(r);
        break;
      case 17:
        usedBytesValue = r.double();
        break;
      case 25:
        maxBytesValue = r.double();
        break;
      case 33:
        bytesPerZnodeValue = r.double();
        break;
      case 41:
        bytesPerDataByteValue = r.double();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    resource: resourceValue,
    usedBytes: usedBytesValue,
    maxBytes: maxBytesValue,
    bytesPerZnode: bytesPerZnodeValue,
    bytesPerDataByte: bytesPerDataByteValue,
  };
}

/** The node metrics that the dashboard charts. Counters start at zero when the node starts. */
export interface INodeVitals {
  /** Operations that ended with an error, by error code. */
  readonly errors: readonly IErrorCount[];
  /**
   * Latency histogram, sampled from one in sixteen operations, in ascending order of bound. The
   * counts are not cumulative.
   */
  readonly latencies: readonly ILatencyBucket[];
  /** Free space of the data directory in bytes, or -1 if it is unknown or the node has none. */
  readonly diskFreeBytes: number;
}
/** Codec of NodeVitals. */
export const NodeVitals: Codec<INodeVitals> = codec("NodeVitals", writeNodeVitals, readNodeVitals);

export function writeNodeVitals(m: Encodable<INodeVitals>, w: Writer): void {
  if (m.errors !== undefined)
    for (const item of m.errors) {
      const start = w.begin(10);
      writeErrorCount(item, w);
      w.end(start);
    }
  if (m.latencies !== undefined)
    for (const item of m.latencies) {
      const start = w.begin(18);
      writeLatencyBucket(item, w);
      w.end(start);
    }
  if (m.diskFreeBytes !== undefined && m.diskFreeBytes !== 0) {
    w.double(25, m.diskFreeBytes);
  }
}

export function readNodeVitals(r: Reader): INodeVitals {
  const errorsValue: IErrorCount[] = [];
  const latenciesValue: ILatencyBucket[] = [];
  let diskFreeBytesValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        errorsValue.push(readNested(r, readErrorCount));
        break;
      case 18:
        latenciesValue.push(readNested(r, readLatencyBucket));
        break;
      case 25:
        diskFreeBytesValue = r.double();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { errors: errorsValue, latencies: latenciesValue, diskFreeBytes: diskFreeBytesValue };
}

/** Operations that ended with one error code. */
export interface IErrorCount {
  /** The code, such as NO_NODE. */
  readonly code: string;
  /** Number of operations. */
  readonly count: number;
}
/** Codec of ErrorCount. */
export const ErrorCount: Codec<IErrorCount> = codec("ErrorCount", writeErrorCount, readErrorCount);

export function writeErrorCount(m: Encodable<IErrorCount>, w: Writer): void {
  if (m.code !== undefined && m.code !== "") {
    w.string(10, m.code);
  }
  if (m.count !== undefined && m.count !== 0) {
    w.uint64(16, m.count);
  }
}

export function readErrorCount(r: Reader): IErrorCount {
  let codeValue = "";
  let countValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        codeValue = readString(r);
        break;
      case 16:
        countValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { code: codeValue, count: countValue };
}

/** One bucket of a latency histogram. */
export interface ILatencyBucket {
  /** Upper bound in microseconds; 0 for the last bucket, which has none. */
  readonly boundUs: number;
  /** Number of operations. */
  readonly count: number;
}
/** Codec of LatencyBucket. */
export const LatencyBucket: Codec<ILatencyBucket> = codec(
  "LatencyBucket",
  writeLatencyBucket,
  readLatencyBucket,
);

export function writeLatencyBucket(m: Encodable<ILatencyBucket>, w: Writer): void {
  if (m.boundUs !== undefined && m.boundUs !== 0) {
    w.uint32(8, m.boundUs);
  }
  if (m.count !== undefined && m.count !== 0) {
    w.uint64(16, m.count);
  }
}

export function readLatencyBucket(r: Reader): ILatencyBucket {
  let boundUsValue = 0;
  let countValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        boundUsValue = r.uint32();
        break;
      case 16:
        countValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { boundUs: boundUsValue, count: countValue };
}

/** A sample of a node's size and resource usage. */
export interface IGrowthSample {
  /** Unix time of the sample. */
  readonly atMs: number;
  /** Number of znodes in the tree. */
  readonly znodes: number;
  /** Total size of the znodes' data. */
  readonly dataBytes: number;
  /** Resident memory of the process. */
  readonly memoryBytes: number;
  /** Free space on the data volume. */
  readonly diskFreeBytes: number;
  /** Number of client operations since the process started. */
  readonly operations: number;
  /** CPU time since the process started. */
  readonly cpuMs: number;
  /** Time since the process started, in milliseconds. */
  readonly uptimeMs: number;
}
/** Codec of GrowthSample. */
export const GrowthSample: Codec<IGrowthSample> = codec(
  "GrowthSample",
  writeGrowthSample,
  readGrowthSample,
);

export function writeGrowthSample(m: Encodable<IGrowthSample>, w: Writer): void {
  if (m.atMs !== undefined && m.atMs !== 0) {
    w.uint64(8, m.atMs);
  }
  if (m.znodes !== undefined && m.znodes !== 0) {
    w.uint64(16, m.znodes);
  }
  if (m.dataBytes !== undefined && m.dataBytes !== 0) {
    w.uint64(24, m.dataBytes);
  }
  if (m.memoryBytes !== undefined && m.memoryBytes !== 0) {
    w.uint64(32, m.memoryBytes);
  }
  if (m.diskFreeBytes !== undefined && m.diskFreeBytes !== 0) {
    w.uint64(40, m.diskFreeBytes);
  }
  if (m.operations !== undefined && m.operations !== 0) {
    w.uint64(48, m.operations);
  }
  if (m.cpuMs !== undefined && m.cpuMs !== 0) {
    w.uint64(56, m.cpuMs);
  }
  if (m.uptimeMs !== undefined && m.uptimeMs !== 0) {
    w.uint64(64, m.uptimeMs);
  }
}

export function readGrowthSample(r: Reader): IGrowthSample {
  let atMsValue = 0;
  let znodesValue = 0;
  let dataBytesValue = 0;
  let memoryBytesValue = 0;
  let diskFreeBytesValue = 0;
  let operationsValue = 0;
  let cpuMsValue = 0;
  let uptimeMsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        atMsValue = readUint64(r);
        break;
      case 16:
        znodesValue = readUint64(r);
        break;
      case 24:
        dataBytesValue = readUint64(r);
        break;
      case 32:
        memoryBytesValue = readUint64(r);
        break;
      case 40:
        diskFreeBytesValue = readUint64(r);
        break;
      case 48:
        operationsValue = readUint64(r);
        break;
      case 56:
        cpuMsValue = readUint64(r);
        break;
      case 64:
        uptimeMsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    atMs: atMsValue,
    znodes: znodesValue,
    dataBytes: dataBytesValue,
    memoryBytes: memoryBytesValue,
    diskFreeBytes: diskFreeBytesValue,
    operations: operationsValue,
    cpuMs: cpuMsValue,
    uptimeMs: uptimeMsValue,
  };
}

/** Operations of one kind. */
export interface IOperationCount {
  /** Kind of operation: get, exists, children, sync, watch, create, set, delete, multi or other. */
  readonly operation: string;
  /** Number of operations. */
  readonly count: number;
}
/** Codec of OperationCount. */
export const OperationCount: Codec<IOperationCount> = codec(
  "OperationCount",
  writeOperationCount,
  readOperationCount,
);

export function writeOperationCount(m: Encodable<IOperationCount>, w: Writer): void {
  if (m.operation !== undefined && m.operation !== "") {
    w.string(10, m.operation);
  }
  if (m.count !== undefined && m.count !== 0) {
    w.uint64(16, m.count);
  }
}

export function readOperationCount(r: Reader): IOperationCount {
  let operationValue = "";
  let countValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        operationValue = readString(r);
        break;
      case 16:
        countValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { operation: operationValue, count: countValue };
}

/** Traffic from one region to another. */
export interface ILinkUsage {
  /** Sending region. */
  readonly from: string;
  /** Receiving region. */
  readonly to: string;
  /** Payload size, without network overhead. */
  readonly bytes: number;
}
/** Codec of LinkUsage. */
export const LinkUsage: Codec<ILinkUsage> = codec("LinkUsage", writeLinkUsage, readLinkUsage);

export function writeLinkUsage(m: Encodable<ILinkUsage>, w: Writer): void {
  if (m.from !== undefined && m.from !== "") {
    w.string(10, m.from);
  }
  if (m.to !== undefined && m.to !== "") {
    w.string(18, m.to);
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    w.uint64(24, m.bytes);
  }
}

export function readLinkUsage(r: Reader): ILinkUsage {
  let fromValue = "";
  let toValue = "";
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
      case 24:
        bytesValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { from: fromValue, to: toValue, bytes: bytesValue };
}

/** Requests a zone move. */
export interface IMoveZoneRequest {
  /** Prefix of the zone. */
  readonly prefix: string;
  /**
   * New home region. Naming the current home cancels a move in progress. With `lost`, defaults to
   * the region with the best mirror.
   */
  readonly to: string;
  /** Declares the current home lost. Writes that exist only there are lost with it. */
  readonly lost: boolean;
  /** Reports what would happen, and changes nothing. */
  readonly dryRun: boolean;
  /** Returns as soon as the move has started. */
  readonly detach: boolean;
}
/** Codec of MoveZoneRequest. */
export const MoveZoneRequest: Codec<IMoveZoneRequest> = codec(
  "MoveZoneRequest",
  writeMoveZoneRequest,
  readMoveZoneRequest,
);

export function writeMoveZoneRequest(m: Encodable<IMoveZoneRequest>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.string(10, m.prefix);
  }
  if (m.to !== undefined && m.to !== "") {
    w.string(18, m.to);
  }
  if (m.lost !== undefined && m.lost !== false) {
    w.bool(24, m.lost);
  }
  if (m.dryRun !== undefined && m.dryRun !== false) {
    w.bool(32, m.dryRun);
  }
  if (m.detach !== undefined && m.detach !== false) {
    w.bool(40, m.detach);
  }
}

export function readMoveZoneRequest(r: Reader): IMoveZoneRequest {
  let prefixValue = "";
  let toValue = "";
  let lostValue = false;
  let dryRunValue = false;
  let detachValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      case 18:
        toValue = readString(r);
        break;
      case 24:
        lostValue = r.uint32() !== 0;
        break;
      case 32:
        dryRunValue = r.uint32() !== 0;
        break;
      case 40:
        detachValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    prefix: prefixValue,
    to: toValue,
    lost: lostValue,
    dryRun: dryRunValue,
    detach: detachValue,
  };
}

/** Adds a region to the platform. */
export interface IAddRegionRequest {
  /** Name of the region. */
  readonly region: string;
  /** Members of the region's cluster. */
  readonly members: readonly IRegionMember[];
}
/** Codec of AddRegionRequest. */
export const AddRegionRequest: Codec<IAddRegionRequest> = codec(
  "AddRegionRequest",
  writeAddRegionRequest,
  readAddRegionRequest,
);

export function writeAddRegionRequest(m: Encodable<IAddRegionRequest>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
  if (m.members !== undefined)
    for (const item of m.members) {
      const start = w.begin(18);
      writeRegionMember(item, w);
      w.end(start);
    }
}

export function readAddRegionRequest(r: Reader): IAddRegionRequest {
  let regionValue = "";
  const membersValue: IRegionMember[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      case 18:
        membersValue.push(readNested(r, readRegionMember));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { region: regionValue, members: membersValue };
}

/** Adds a group to the platform. */
export interface IAddGroupRequest {
  /** Name of the group. */
  readonly group: string;
  /** Voters and witnesses of the group. */
  readonly voters: readonly IGroupVoter[];
}
/** Codec of AddGroupRequest. */
export const AddGroupRequest: Codec<IAddGroupRequest> = codec(
  "AddGroupRequest",
  writeAddGroupRequest,
  readAddGroupRequest,
);

export function writeAddGroupRequest(m: Encodable<IAddGroupRequest>, w: Writer): void {
  if (m.group !== undefined && m.group !== "") {
    w.string(10, m.group);
  }
  if (m.voters !== undefined)
    for (const item of m.voters) {
      const start = w.begin(18);
      writeGroupVoter(item, w);
      w.end(start);
    }
}

export function readAddGroupRequest(r: Reader): IAddGroupRequest {
  let groupValue = "";
  const votersValue: IGroupVoter[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        groupValue = readString(r);
        break;
      case 18:
        votersValue.push(readNested(r, readGroupVoter));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { group: groupValue, voters: votersValue };
}

/** Removes a group from the platform. */
export interface IRemoveGroupRequest {
  /** Name of the group. */
  readonly group: string;
  /** Reports what prevents the removal, and changes nothing. */
  readonly dryRun: boolean;
  /** Proceeds even if the group still serves ZooKeeper or etcd clients of zones that have left it. */
  readonly force: boolean;
}
/** Codec of RemoveGroupRequest. */
export const RemoveGroupRequest: Codec<IRemoveGroupRequest> = codec(
  "RemoveGroupRequest",
  writeRemoveGroupRequest,
  readRemoveGroupRequest,
);

export function writeRemoveGroupRequest(m: Encodable<IRemoveGroupRequest>, w: Writer): void {
  if (m.group !== undefined && m.group !== "") {
    w.string(10, m.group);
  }
  if (m.dryRun !== undefined && m.dryRun !== false) {
    w.bool(16, m.dryRun);
  }
  if (m.force !== undefined && m.force !== false) {
    w.bool(24, m.force);
  }
}

export function readRemoveGroupRequest(r: Reader): IRemoveGroupRequest {
  let groupValue = "";
  let dryRunValue = false;
  let forceValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        groupValue = readString(r);
        break;
      case 16:
        dryRunValue = r.uint32() !== 0;
        break;
      case 24:
        forceValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { group: groupValue, dryRun: dryRunValue, force: forceValue };
}

/** Removes a region from the platform. */
export interface IRemoveRegionRequest {
  /** Name of the region. */
  readonly region: string;
  /** Reports what would happen and what prevents it, and changes nothing. */
  readonly dryRun: boolean;
  /**
   * Proceeds even if a region is unreachable. Writes that exist only in the removed region are
   * lost.
   */
  readonly force: boolean;
}
/** Codec of RemoveRegionRequest. */
export const RemoveRegionRequest: Codec<IRemoveRegionRequest> = codec(
  "RemoveRegionRequest",
  writeRemoveRegionRequest,
  readRemoveRegionRequest,
);

export function writeRemoveRegionRequest(m: Encodable<IRemoveRegionRequest>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
  if (m.dryRun !== undefined && m.dryRun !== false) {
    w.bool(16, m.dryRun);
  }
  if (m.force !== undefined && m.force !== false) {
    w.bool(24, m.force);
  }
}

export function readRemoveRegionRequest(r: Reader): IRemoveRegionRequest {
  let regionValue = "";
  let dryRunValue = false;
  let forceValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      case 16:
        dryRunValue = r.uint32() !== 0;
        break;
      case 24:
        forceValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { region: regionValue, dryRun: dryRunValue, force: forceValue };
}

/** The door of a store that a node could not open. The node keeps trying. */
export interface IClosedDoor {
  /** Name of the store. */
  readonly store: string;
  /** The cause, for an operator. */
  readonly reason: string;
  /** Version of the store's settings that the node could not follow. */
  readonly version: number;
}
/** Codec of ClosedDoor. */
export const ClosedDoor: Codec<IClosedDoor> = codec("ClosedDoor", writeClosedDoor, readClosedDoor);

export function writeClosedDoor(m: Encodable<IClosedDoor>, w: Writer): void {
  if (m.store !== undefined && m.store !== "") {
    w.string(10, m.store);
  }
  if (m.reason !== undefined && m.reason !== "") {
    w.string(18, m.reason);
  }
  if (m.version !== undefined && m.version !== 0) {
    w.uint32(24, m.version);
  }
}

export function readClosedDoor(r: Reader): IClosedDoor {
  let storeValue = "";
  let reasonValue = "";
  let versionValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        storeValue = readString(r);
        break;
      case 18:
        reasonValue = readString(r);
        break;
      case 24:
        versionValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { store: storeValue, reason: reasonValue, version: versionValue };
}

/** An etcd or a ZooKeeper on the platform. */
export interface IStore {
  /** Name of the store. */
  readonly name: string;
  /** Protocol of its doors: etcd or zookeeper. */
  readonly protocol: string;
  /** Subtree that its clients see. Defaults to /stores/NAME. */
  readonly root: string;
  /** Port of its doors. Defaults to the first free one that the nodes allow. */
  readonly port: number;
  /** Region or group that owns its zone. Defaults to the one that owns the root already. */
  readonly home: string;
  /** Limit on the size of its paths and data, or 0 for none. */
  readonly quotaBytes: number;
  /**
   * Common names or identities of the certificates that may connect. If empty, all may; see
   * `allow_all`.
   */
  readonly allow: readonly string[];
  /** Whether its doors have a certificate and a client CA of their own. */
  readonly ownTls: boolean;
  /** host:port of its open doors. Ignored in requests. */
  readonly endpoints: readonly string[];
  /**
   * Why nodes have not opened a door, and whether its home is silent. Each begins with the name of
   * the node or the home. Ignored in requests.
   */
  readonly faults: readonly string[];
  /** Its present figures. Absent if its home does not respond. */
  readonly facts: IStoreFacts | undefined;
  /** Whether its doors use TLS. Ignored in requests. */
  readonly hasTls: boolean;
  /** Tells it from earlier stores of its name. Ignored in requests. */
  readonly id: string;
  /** One of creating, serving, moving, restoring, deleting and removed. Ignored in requests. */
  readonly state: string;
  /** Where linearizable reads are served, as `strict_reads` of its zone. */
  readonly strictReads: string;
  /** Interval of the progress notifications of etcd's watches, or 0 for ten minutes. */
  readonly progressMs: number;
  /** Whether its TLS doors admit clients without a certificate. */
  readonly noClientCerts: boolean;
  /** Whether ZooKeeper's clients may log in with the users in the nodes' file NAME.sasl. */
  readonly sasl: boolean;
  /** SASL user that bypasses ZooKeeper's ACLs. */
  readonly superUser: string;
  /** Digest identity that bypasses ZooKeeper's ACLs, as USER:HASH. */
  readonly superDigest: string;
  /** Whether its root had data when it was created. Ignored in requests. */
  readonly hadData: boolean;
  /** Percentage of each resource of a node that its clients may hold, or 0 for no cap. */
  readonly percentMax: number;
  /** Connections that its clients may have at each node, or 0 for no cap. */
  readonly connectionsMax: number;
  /** Watches that its clients may have at each node, or 0 for no cap. */
  readonly watchesMax: number;
  /**
   * For each resource, the nodes at which it is at its limit, or else the node of which it uses
   * most. Ignored in requests.
   */
  readonly uses: readonly IResourceUse[];
  /**
   * When an etcd store drops its old revisions by itself. Absent if it does not. If a creation
   * leaves it out, the store keeps an hour; an empty message turns it off.
   */
  readonly autoCompaction: IAutoCompaction | undefined;
  /** Whether its doors use no TLS, even on nodes that have it. Any program may then connect. */
  readonly plainText: boolean;
  /** Whether the servers refuse to remove it, to restore over it, and to delete its subtrees. */
  readonly deletionProtection: boolean;
  /**
   * The regions and groups in whose regions no node allows its port. With such a home, every call
   * to the store crosses regions. Ignored in requests.
   */
  readonly homesWithoutDoor: readonly string[];
  /**
   * Whether it admits every certificate. On a platform with TLS, a new store needs this, `allow`,
   * `own_tls`, `no_client_certs` or `plain_text`.
   */
  readonly allowAll: boolean;
  /** Its figures and alarms. Absent for a store without doors. Ignored in requests. */
  readonly health: IStoreHealth | undefined;
}
/** Codec of Store. */
export const Store: Codec<IStore> = codec("Store", writeStore, readStore);

export function writeStore(m: Encodable<IStore>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.protocol !== undefined && m.protocol !== "") {
    w.string(18, m.protocol);
  }
  if (m.root !== undefined && m.root !== "") {
    w.string(26, m.root);
  }
  if (m.port !== undefined && m.port !== 0) {
    w.uint32(32, m.port);
  }
  if (m.home !== undefined && m.home !== "") {
    w.string(42, m.home);
  }
  if (m.quotaBytes !== undefined && m.quotaBytes !== 0) {
    w.uint64(48, m.quotaBytes);
  }
  if (m.allow !== undefined)
    for (const item of m.allow) {
      w.string(58, item);
    }
  if (m.ownTls !== undefined && m.ownTls !== false) {
    w.bool(64, m.ownTls);
  }
  if (m.endpoints !== undefined)
    for (const item of m.endpoints) {
      w.string(74, item);
    }
  if (m.faults !== undefined)
    for (const item of m.faults) {
      w.string(82, item);
    }
  if (m.facts !== undefined) {
    const start = w.begin(90);
    writeStoreFacts(m.facts, w);
    w.end(start);
  }
  if (m.hasTls !== undefined && m.hasTls !== false) {
    w.bool(96, m.hasTls);
  }
  if (m.id !== undefined && m.id !== "") {
    w.string(106, m.id);
  }
  if (m.state !== undefined && m.state !== "") {
    w.string(114, m.state);
  }
  if (m.strictReads !== undefined && m.strictReads !== "") {
    w.string(122, m.strictReads);
  }
  if (m.progressMs !== undefined && m.progressMs !== 0) {
    w.uint32(128, m.progressMs);
  }
  if (m.noClientCerts !== undefined && m.noClientCerts !== false) {
    w.bool(136, m.noClientCerts);
  }
  if (m.sasl !== undefined && m.sasl !== false) {
    w.bool(144, m.sasl);
  }
  if (m.superUser !== undefined && m.superUser !== "") {
    w.string(154, m.superUser);
  }
  if (m.superDigest !== undefined && m.superDigest !== "") {
    w.string(162, m.superDigest);
  }
  if (m.hadData !== undefined && m.hadData !== false) {
    w.bool(168, m.hadData);
  }
  if (m.percentMax !== undefined && m.percentMax !== 0) {
    w.uint32(176, m.percentMax);
  }
  if (m.connectionsMax !== undefined && m.connectionsMax !== 0) {
    w.uint32(184, m.connectionsMax);
  }
  if (m.watchesMax !== undefined && m.watchesMax !== 0) {
    w.uint32(192, m.watchesMax);
  }
  if (m.uses !== undefined)
    for (const item of m.uses) {
      const start = w.begin(202);
      writeResourceUse(item, w);
      w.end(start);
    }
  if (m.autoCompaction !== undefined) {
    const start = w.begin(210);
    writeAutoCompaction(m.autoCompaction, w);
    w.end(start);
  }
  if (m.plainText !== undefined && m.plainText !== false) {
    w.bool(216, m.plainText);
  }
  if (m.deletionProtection !== undefined && m.deletionProtection !== false) {
    w.bool(224, m.deletionProtection);
  }
  if (m.homesWithoutDoor !== undefined)
    for (const item of m.homesWithoutDoor) {
      w.string(234, item);
    }
  if (m.allowAll !== undefined && m.allowAll !== false) {
    w.bool(240, m.allowAll);
  }
  if (m.health !== undefined) {
    const start = w.begin(322);
    writeStoreHealth(m.health, w);
    w.end(start);
  }
}

export function readStore(r: Reader): IStore {
  let nameValue = "";
  let protocolValue = "";
  let rootValue = "";
  let portValue = 0;
  let homeValue = "";
  let quotaBytesValue = 0;
  const allowValue: string[] = [];
  let ownTlsValue = false;
  const endpointsValue: string[] = [];
  const faultsValue: string[] = [];
  let factsValue: IStoreFacts | undefined;
  let hasTlsValue = false;
  let idValue = "";
  let stateValue = "";
  let strictReadsValue = "";
  let progressMsValue = 0;
  let noClientCertsValue = false;
  let saslValue = false;
  let superUserValue = "";
  let superDigestValue = "";
  let hadDataValue = false;
  let percentMaxValue = 0;
  let connectionsMaxValue = 0;
  let watchesMaxValue = 0;
  const usesValue: IResourceUse[] = [];
  let autoCompactionValue: IAutoCompaction | undefined;
  let plainTextValue = false;
  let deletionProtectionValue = false;
  const homesWithoutDoorValue: string[] = [];
  let allowAllValue = false;
  let healthValue: IStoreHealth | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 18:
        protocolValue = readString(r);
        break;
      case 26:
        rootValue = readString(r);
        break;
      case 32:
        portValue = r.uint32();
        break;
      case 42:
        homeValue = readString(r);
        break;
      case 48:
        quotaBytesValue = readUint64(r);
        break;
      case 58:
        allowValue.push(readString(r));
        break;
      case 64:
        ownTlsValue = r.uint32() !== 0;
        break;
      case 74:
        endpointsValue.push(readString(r));
        break;
      case 82:
        faultsValue.push(readString(r));
        break;
      case 90:
        factsValue = readNested(r, readStoreFacts);
        break;
      case 96:
        hasTlsValue = r.uint32() !== 0;
        break;
      case 106:
        idValue = readString(r);
        break;
      case 114:
        stateValue = readString(r);
        break;
      case 122:
        strictReadsValue = readString(r);
        break;
      case 128:
        progressMsValue = r.uint32();
        break;
      case 136:
        noClientCertsValue = r.uint32() !== 0;
        break;
      case 144:
        saslValue = r.uint32() !== 0;
        break;
      case 154:
        superUserValue = readString(r);
        break;
      case 162:
        superDigestValue = readString(r);
        break;
      case 168:
        hadDataValue = r.uint32() !== 0;
        break;
      case 176:
        percentMaxValue = r.uint32();
        break;
      case 184:
        connectionsMaxValue = r.uint32();
        break;
      case 192:
        watchesMaxValue = r.uint32();
        break;
      case 202:
        usesValue.push(readNested(r, readResourceUse));
        break;
      case 210:
        autoCompactionValue = readNested(r, readAutoCompaction);
        break;
      case 216:
        plainTextValue = r.uint32() !== 0;
        break;
      case 224:
        deletionProtectionValue = r.uint32() !== 0;
        break;
      case 234:
        homesWithoutDoorValue.push(readString(r));
        break;
      case 240:
        allowAllValue = r.uint32() !== 0;
        break;
      case 322:
        healthValue = readNested(r, readStoreHealth);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    name: nameValue,
    protocol: protocolValue,
    root: rootValue,
    port: portValue,
    home: homeValue,
    quotaBytes: quotaBytesValue,
    allow: allowValue,
    ownTls: ownTlsValue,
    endpoints: endpointsValue,
    faults: faultsValue,
    facts: factsValue,
    hasTls: hasTlsValue,
    id: idValue,
    state: stateValue,
    strictReads: strictReadsValue,
    progressMs: progressMsValue,
    noClientCerts: noClientCertsValue,
    sasl: saslValue,
    superUser: superUserValue,
    superDigest: superDigestValue,
    hadData: hadDataValue,
    percentMax: percentMaxValue,
    connectionsMax: connectionsMaxValue,
    watchesMax: watchesMaxValue,
    uses: usesValue,
    autoCompaction: autoCompactionValue,
    plainText: plainTextValue,
    deletionProtection: deletionProtectionValue,
    homesWithoutDoor: homesWithoutDoorValue,
    allowAll: allowAllValue,
    health: healthValue,
  };
}

/** The old revisions that automatic compaction keeps. At most one field is set. */
export interface IAutoCompaction {
  /** Keeps the revisions of this time, as etcd's mode `periodic` does. At least 1000. */
  readonly retentionMs: number;
  /** Keeps this many revisions before the store's last write, as etcd's mode `revision` does. */
  readonly retentionRevisions: number;
}
/** Codec of AutoCompaction. */
export const AutoCompaction: Codec<IAutoCompaction> = codec(
  "AutoCompaction",
  writeAutoCompaction,
  readAutoCompaction,
);

export function writeAutoCompaction(m: Encodable<IAutoCompaction>, w: Writer): void {
  if (m.retentionMs !== undefined && m.retentionMs !== 0) {
    w.uint64(8, m.retentionMs);
  }
  if (m.retentionRevisions !== undefined && m.retentionRevisions !== 0) {
    w.uint64(16, m.retentionRevisions);
  }
}

export function readAutoCompaction(r: Reader): IAutoCompaction {
  let retentionMsValue = 0;
  let retentionRevisionsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        retentionMsValue = readUint64(r);
        break;
      case 16:
        retentionRevisionsValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { retentionMs: retentionMsValue, retentionRevisions: retentionRevisionsValue };
}

/** What one store uses of one resource of a node. */
export interface IResourceUse {
  /** Name of the node. */
  readonly node: string;
  /** Name of the store, the root of a door in a node's file, or `(native)` for the native port. */
  readonly store: string;
  /**
   * One of connections, sessions, streams, watches, waits, uploads, requests, writes, logins,
   * answers, output, data and time.
   */
  readonly resource: string;
  /** Number of items held. For time, the mean number of waiting requests. */
  readonly count: number;
  /** Fraction of the node's capacity that they take. */
  readonly share: number;
  /** Identity or host of the store's largest caller, or empty. */
  readonly caller: string;
  /** Refusals and revocations since the node started. */
  readonly refused: number;
  /** Whether the store has just been refused, or has stayed near its limit since. */
  readonly isAtLimit: boolean;
}
/** Codec of ResourceUse. */
export const ResourceUse: Codec<IResourceUse> = codec(
  "ResourceUse",
  writeResourceUse,
  readResourceUse,
);

export function writeResourceUse(m: Encodable<IResourceUse>, w: Writer): void {
  if (m.node !== undefined && m.node !== "") {
    w.string(10, m.node);
  }
  if (m.store !== undefined && m.store !== "") {
    w.string(18, m.store);
  }
  if (m.resource !== undefined && m.resource !== "") {
    w.string(26, m.resource);
  }
  if (m.count !== undefined && m.count !== 0) {
    w.uint64(32, m.count);
  }
  if (m.share !== undefined && m.share !== 0) {
    w.double(41, m.share);
  }
  if (m.caller !== undefined && m.caller !== "") {
    w.string(50, m.caller);
  }
  if (m.refused !== undefined && m.refused !== 0) {
    w.uint64(56, m.refused);
  }
  if (m.isAtLimit !== undefined && m.isAtLimit !== false) {
    w.bool(64, m.isAtLimit);
  }
}

export function readResourceUse(r: Reader): IResourceUse {
  let nodeValue = "";
  let storeValue = "";
  let resourceValue = "";
  let countValue = 0;
  let shareValue = 0;
  let callerValue = "";
  let refusedValue = 0;
  let isAtLimitValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nodeValue = readString(r);
        break;
      case 18:
        storeValue = readString(r);
        break;
      case 26:
        resourceValue = readString(r);
        break;
      case 32:
        countValue = readUint64(r);
        break;
      case 41:
        shareValue = r.double();
        break;
      case 50:
        callerValue = readString(r);
        break;
      case 56:
        refusedValue = readUint64(r);
        break;
      case 64:
        isAtLimitValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    node: nodeValue,
    store: storeValue,
    resource: resourceValue,
    count: countValue,
    share: shareValue,
    caller: callerValue,
    refused: refusedValue,
    isAtLimit: isAtLimitValue,
  };
}

/** Lists the stores. */
export interface IStoresRequest {
  /** Name of the only store to list, or empty for all. */
  readonly name: string;
  /** Whether to include removed stores whose data is kept. */
  readonly withRemoved: boolean;
}
/** Codec of StoresRequest. */
export const StoresRequest: Codec<IStoresRequest> = codec(
  "StoresRequest",
  writeStoresRequest,
  readStoresRequest,
);

export function writeStoresRequest(m: Encodable<IStoresRequest>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.withRemoved !== undefined && m.withRemoved !== false) {
    w.bool(16, m.withRemoved);
  }
}

export function readStoresRequest(r: Reader): IStoresRequest {
  let nameValue = "";
  let withRemovedValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 16:
        withRemovedValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { name: nameValue, withRemoved: withRemovedValue };
}

/** The stores of the platform. */
export interface IStoresResponse {
  /** The stores, by name. */
  readonly stores: readonly IStore[];
}
/** Codec of StoresResponse. */
export const StoresResponse: Codec<IStoresResponse> = codec(
  "StoresResponse",
  writeStoresResponse,
  readStoresResponse,
);

export function writeStoresResponse(m: Encodable<IStoresResponse>, w: Writer): void {
  if (m.stores !== undefined)
    for (const item of m.stores) {
      const start = w.begin(10);
      writeStore(item, w);
      w.end(start);
    }
}

export function readStoresResponse(r: Reader): IStoresResponse {
  const storesValue: IStore[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        storesValue.push(readNested(r, readStore));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { stores: storesValue };
}

/** The figures and the alarms of a store. A figure that is not known is absent. */
export interface IStoreHealth {
  /** Name of the store. */
  readonly name: string;
  /** Protocol of its doors: etcd or zookeeper. */
  readonly protocol: string;
  /** Region or group that owns its zone. */
  readonly home: string;
  /** The first that applies: bad or warning (it has such an alarm), unknown (see `unknowns`), good. */
  readonly verdict: string;
  /** What is wrong, most severe first. Each kind appears once. */
  readonly alarms: readonly IStoreAlarm[];
  /** Why figures are missing, a sentence for each cause. */
  readonly unknowns: readonly string[];
  /** Its size. Absent unless a member of its home responds and has a leader. */
  readonly data: IStoreData | undefined;
  /** What its clients do at all doors together. Absent unless all nodes have reported. */
  readonly traffic: IStoreTraffic | undefined;
  /** Its doors, by node. A node that has not reported may have one, and is listed. */
  readonly doors: readonly IStoreDoor[];
  /** When the first certificate of its doors expires, in Unix milliseconds; 0 if none is known. */
  readonly certificateEndMs: number;
  /** Whether it is set to use no TLS, even on nodes that have it. */
  readonly plainText: boolean;
  /** Whether its doors have TLS, but admit every client. */
  readonly isOpen: boolean;
}
/** Codec of StoreHealth. */
export const StoreHealth: Codec<IStoreHealth> = codec(
  "StoreHealth",
  writeStoreHealth,
  readStoreHealth,
);

export function writeStoreHealth(m: Encodable<IStoreHealth>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.protocol !== undefined && m.protocol !== "") {
    w.string(18, m.protocol);
  }
  if (m.home !== undefined && m.home !== "") {
    w.string(26, m.home);
  }
  if (m.verdict !== undefined && m.verdict !== "") {
    w.string(34, m.verdict);
  }
  if (m.alarms !== undefined)
    for (const item of m.alarms) {
      const start = w.begin(42);
      writeStoreAlarm(item, w);
      w.end(start);
    }
  if (m.unknowns !== undefined)
    for (const item of m.unknowns) {
      w.string(50, item);
    }
  if (m.data !== undefined) {
    const start = w.begin(58);
    writeStoreData(m.data, w);
    w.end(start);
  }
  if (m.traffic !== undefined) {
    const start = w.begin(66);
    writeStoreTraffic(m.traffic, w);
    w.end(start);
  }
  if (m.doors !== undefined)
    for (const item of m.doors) {
      const start = w.begin(74);
      writeStoreDoor(item, w);
      w.end(start);
    }
  if (m.certificateEndMs !== undefined && m.certificateEndMs !== 0) {
    w.uint64(80, m.certificateEndMs);
  }
  if (m.plainText !== undefined && m.plainText !== false) {
    w.bool(88, m.plainText);
  }
  if (m.isOpen !== undefined && m.isOpen !== false) {
    w.bool(96, m.isOpen);
  }
}

export function readStoreHealth(r: Reader): IStoreHealth {
  let nameValue = "";
  let protocolValue = "";
  let homeValue = "";
  let verdictValue = "";
  const alarmsValue: IStoreAlarm[] = [];
  const unknownsValue: string[] = [];
  let dataValue: IStoreData | undefined;
  let trafficValue: IStoreTraffic | undefined;
  const doorsValue: IStoreDoor[] = [];
  let certificateEndMsValue = 0;
  let plainTextValue = false;
  let isOpenValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 18:
        protocolValue = readString(r);
        break;
      case 26:
        homeValue = readString(r);
        break;
      case 34:
        verdictValue = readString(r);
        break;
      case 42:
        alarmsValue.push(readNested(r, readStoreAlarm));
        break;
      case 50:
        unknownsValue.push(readString(r));
        break;
      case 58:
        dataValue = readNested(r, readStoreData);
        break;
      case 66:
        trafficValue = readNested(r, readStoreTraffic);
        break;
      case 74:
        doorsValue.push(readNested(r, readStoreDoor));
        break;
      case 80:
        certificateEndMsValue = readUint64(r);
        break;
      case 88:
        plainTextValue = r.uint32() !== 0;
        break;
      case 96:
        isOpenValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    name: nameValue,
    protocol: protocolValue,
    home: homeValue,
    verdict: verdictValue,
    alarms: alarmsValue,
    unknowns: unknownsValue,
    data: dataValue,
    traffic: trafficValue,
    doors: doorsValue,
    certificateEndMs: certificateEndMsValue,
    plainText: plainTextValue,
    isOpen: isOpenValue,
  };
}

/** Something that is wrong with a store. */
export interface IStoreAlarm {
  /**
   * Kind of alarm: full, torn, backup, door-down, certificate-expiring, throttled, nearly-full or
   * uncompacted.
   */
  readonly kind: string;
  /** The level: bad if clients or data are affected, and otherwise warning. */
  readonly level: string;
  /** What is wrong, as a clause that names the store. */
  readonly cause: string;
  /** What to do about it. */
  readonly remedy: string;
}
/** Codec of StoreAlarm. */
export const StoreAlarm: Codec<IStoreAlarm> = codec("StoreAlarm", writeStoreAlarm, readStoreAlarm);

export function writeStoreAlarm(m: Encodable<IStoreAlarm>, w: Writer): void {
  if (m.kind !== undefined && m.kind !== "") {
    w.string(10, m.kind);
  }
  if (m.level !== undefined && m.level !== "") {
    w.string(18, m.level);
  }
  if (m.cause !== undefined && m.cause !== "") {
    w.string(26, m.cause);
  }
  if (m.remedy !== undefined && m.remedy !== "") {
    w.string(34, m.remedy);
  }
}

export function readStoreAlarm(r: Reader): IStoreAlarm {
  let kindValue = "";
  let levelValue = "";
  let causeValue = "";
  let remedyValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        kindValue = readString(r);
        break;
      case 18:
        levelValue = readString(r);
        break;
      case 26:
        causeValue = readString(r);
        break;
      case 34:
        remedyValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { kind: kindValue, level: levelValue, cause: causeValue, remedy: remedyValue };
}

/** The content of a store, as a member of its home has it. */
export interface IStoreData {
  /** Number of its znodes. */
  readonly nodes: number;
  /** Size of their paths and data. The quota limits this. */
  readonly bytes: number;
  /** Size of its old revisions on this member. The quota does not count them. */
  readonly historyBytes: number;
  /** Limit on `bytes`, or 0 for none. */
  readonly quotaBytes: number;
  /** The revision or zxid that its doors report. */
  readonly revision: number;
  /** Number of its sessions or leases. */
  readonly sessions: number;
  /** How far it can be restored. Absent if no continuous backup has reported to its home. */
  readonly backup: IZoneBackup | undefined;
  /** Limit on `nodes`, or 0 for none. */
  readonly quotaNodes: number;
  /** Whether it has ever been compacted at this home. */
  readonly wasCompacted: boolean;
  /** Time since its last compaction, or since the member started if that is shorter. */
  readonly uncompactedMs: number;
  /** Whether the servers compact it. */
  readonly isAutoCompacted: boolean;
  /** Whether the member has dropped revisions for lack of space since the last compaction. */
  readonly hasDroppedRevisions: boolean;
  /** Whether a restore lost its home halfway. */
  readonly isTorn: boolean;
  /** Whether the member has refused a write for its own quota, and still would. */
  readonly isRefusing: boolean;
  /** Why the member has no memory or disk space for it to grow, or empty. */
  readonly growthRefusal: string;
  /** The path of a quota above its root that has refused it a write, and still would. Or empty. */
  readonly refusingQuotaAbove: string;
}
/** Codec of StoreData. */
export const StoreData: Codec<IStoreData> = codec("StoreData", writeStoreData, readStoreData);

export function writeStoreData(m: Encodable<IStoreData>, w: Writer): void {
  if (m.nodes !== undefined && m.nodes !== 0) {
    w.uint64(8, m.nodes);
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    w.uint64(16, m.bytes);
  }
  if (m.historyBytes !== undefined && m.historyBytes !== 0) {
    w.uint64(24, m.historyBytes);
  }
  if (m.quotaBytes !== undefined && m.quotaBytes !== 0) {
    w.uint64(32, m.quotaBytes);
  }
  if (m.revision !== undefined && m.revision !== 0) {
    w.uint64(40, m.revision);
  }
  if (m.sessions !== undefined && m.sessions !== 0) {
    w.uint64(48, m.sessions);
  }
  if (m.backup !== undefined) {
    const start = w.begin(58);
    writeZoneBackup(m.backup, w);
    w.end(start);
  }
  if (m.quotaNodes !== undefined && m.quotaNodes !== 0) {
    w.uint64(64, m.quotaNodes);
  }
  if (m.wasCompacted !== undefined && m.wasCompacted !== false) {
    w.bool(72, m.wasCompacted);
  }
  if (m.uncompactedMs !== undefined && m.uncompactedMs !== 0) {
    w.uint64(80, m.uncompactedMs);
  }
  if (m.isAutoCompacted !== undefined && m.isAutoCompacted !== false) {
    w.bool(88, m.isAutoCompacted);
  }
  if (m.hasDroppedRevisions !== undefined && m.hasDroppedRevisions !== false) {
    w.bool(96, m.hasDroppedRevisions);
  }
  if (m.isTorn !== undefined && m.isTorn !== false) {
    w.bool(104, m.isTorn);
  }
  if (m.isRefusing !== undefined && m.isRefusing !== false) {
    w.bool(112, m.isRefusing);
  }
  if (m.growthRefusal !== undefined && m.growthRefusal !== "") {
    w.string(122, m.growthRefusal);
  }
  if (m.refusingQuotaAbove !== undefined && m.refusingQuotaAbove !== "") {
    w.string(130, m.refusingQuotaAbove);
  }
}

export function readStoreData(r: Reader): IStoreData {
  let nodesValue = 0;
  let bytesValue = 0;
  let historyBytesValue = 0;
  let quotaBytesValue = 0;
  let revisionValue = 0;
  let sessionsValue = 0;
  let backupValue: IZoneBackup | undefined;
  let quotaNodesValue = 0;
  let wasCompactedValue = false;
  let uncompactedMsValue = 0;
  let isAutoCompactedValue = false;
  let hasDroppedRevisionsValue = false;
  let isTornValue = false;
  let isRefusingValue = false;
  let growthRefusalValue = "";
  let refusingQuotaAboveValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        nodesValue = readUint64(r);
        break;
      case 16:
        bytesValue = readUint64(r);
        break;
      case 24:
        historyBytesValue = readUint64(r);
        break;
      case 32:
        quotaBytesValue = readUint64(r);
        break;
      case 40:
        revisionValue = readUint64(r);
        break;
      case 48:
        sessionsValue = readUint64(r);
        break;
      case 58:
        backupValue = readNested(r, readZoneBackup);
        break;
      case 64:
        quotaNodesValue = readUint64(r);
        break;
      case 72:
        wasCompactedValue = r.uint32() !== 0;
        break;
      case 80:
        uncompactedMsValue = readUint64(r);
        break;
      case 88:
        isAutoCompactedValue = r.uint32() !== 0;
        break;
      case 96:
        hasDroppedRevisionsValue = r.uint32() !== 0;
        break;
      case 104:
        isTornValue = r.uint32() !== 0;
        break;
      case 112:
        isRefusingValue = r.uint32() !== 0;
        break;
      case 122:
        growthRefusalValue = readString(r);
        break;
      case 130:
        refusingQuotaAboveValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    nodes: nodesValue,
    bytes: bytesValue,
    historyBytes: historyBytesValue,
    quotaBytes: quotaBytesValue,
    revision: revisionValue,
    sessions: sessionsValue,
    backup: backupValue,
    quotaNodes: quotaNodesValue,
    wasCompacted: wasCompactedValue,
    uncompactedMs: uncompactedMsValue,
    isAutoCompacted: isAutoCompactedValue,
    hasDroppedRevisions: hasDroppedRevisionsValue,
    isTorn: isTornValue,
    isRefusing: isRefusingValue,
    growthRefusal: growthRefusalValue,
    refusingQuotaAbove: refusingQuotaAboveValue,
  };
}

/** What the clients of a store do at its doors. Rates and latencies are those of the last minute. */
export interface IStoreTraffic {
  /** Requests that change nothing, per second. */
  readonly readsPerSecond: number;
  /** Requests that may change something, per second. */
  readonly writesPerSecond: number;
  /** Refusals for lack of space or of another resource, per second. */
  readonly refusalsPerSecond: number;
  /** Upper bound on the median duration of a request, in microseconds; 0 without requests. */
  readonly latencyP50Us: number;
  /** The same for the 99th percentile. */
  readonly latencyP99Us: number;
  /** Number of connected clients. */
  readonly connections: number;
  /** Number of their watches. */
  readonly watches: number;
}
/** Codec of StoreTraffic. */
export const StoreTraffic: Codec<IStoreTraffic> = codec(
  "StoreTraffic",
  writeStoreTraffic,
  readStoreTraffic,
);

export function writeStoreTraffic(m: Encodable<IStoreTraffic>, w: Writer): void {
  if (m.readsPerSecond !== undefined && m.readsPerSecond !== 0) {
    w.double(9, m.readsPerSecond);
  }
  if (m.writesPerSecond !== undefined && m.writesPerSecond !== 0) {
    w.double(17, m.writesPerSecond);
  }
  if (m.refusalsPerSecond !== undefined && m.refusalsPerSecond !== 0) {
    w.double(25, m.refusalsPerSecond);
  }
  if (m.latencyP50Us !== undefined && m.latencyP50Us !== 0) {
    w.uint32(32, m.latencyP50Us);
  }
  if (m.latencyP99Us !== undefined && m.latencyP99Us !== 0) {
    w.uint32(40, m.latencyP99Us);
  }
  if (m.connections !== undefined && m.connections !== 0) {
    w.uint64(48, m.connections);
  }
  if (m.watches !== undefined && m.watches !== 0) {
    w.uint64(56, m.watches);
  }
}

export function readStoreTraffic(r: Reader): IStoreTraffic {
  let readsPerSecondValue = 0;
  let writesPerSecondValue = 0;
  let refusalsPerSecondValue = 0;
  let latencyP50UsValue = 0;
  let latencyP99UsValue = 0;
  let connectionsValue = 0;
  let watchesValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 9:
        readsPerSecondValue = r.double();
        break;
      case 17:
        writesPerSecondValue = r.double();
        break;
      case 25:
        refusalsPerSecondValue = r.double();
        break;
      case 32:
        latencyP50UsValue = r.uint32();
        break;
      case 40:
        latencyP99UsValue = r.uint32();
        break;
      case 48:
        connectionsValue = readUint64(r);
        break;
      case 56:
        watchesValue = readUint64(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    readsPerSecond: readsPerSecondValue,
    writesPerSecond: writesPerSecondValue,
    refusalsPerSecond: refusalsPerSecondValue,
    latencyP50Us: latencyP50UsValue,
    latencyP99Us: latencyP99UsValue,
    connections: connectionsValue,
    watches: watchesValue,
  };
}

/** The door of a store on one node. */
export interface IStoreDoor {
  /** Name of the node. */
  readonly node: string;
  /** One of serving, down and unknown. */
  readonly state: string;
  /** host:port, if it listens. */
  readonly address: string;
  /** Why it does not serve with the store's settings, or is not known. */
  readonly reason: string;
}
/** Codec of StoreDoor. */
export const StoreDoor: Codec<IStoreDoor> = codec("StoreDoor", writeStoreDoor, readStoreDoor);

export function writeStoreDoor(m: Encodable<IStoreDoor>, w: Writer): void {
  if (m.node !== undefined && m.node !== "") {
    w.string(10, m.node);
  }
  if (m.state !== undefined && m.state !== "") {
    w.string(18, m.state);
  }
  if (m.address !== undefined && m.address !== "") {
    w.string(26, m.address);
  }
  if (m.reason !== undefined && m.reason !== "") {
    w.string(34, m.reason);
  }
}

export function readStoreDoor(r: Reader): IStoreDoor {
  let nodeValue = "";
  let stateValue = "";
  let addressValue = "";
  let reasonValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nodeValue = readString(r);
        break;
      case 18:
        stateValue = readString(r);
        break;
      case 26:
        addressValue = readString(r);
        break;
      case 34:
        reasonValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { node: nodeValue, state: stateValue, address: addressValue, reason: reasonValue };
}

/** What one node knows of the stores. A `StoreHealth` is computed from those of all nodes. */
export interface IStoreReports {
  /** Version of the node's table of stores. */
  readonly tableVersion: number;
  /** The stores that should have doors. */
  readonly stores: readonly IStoreReport[];
  /** The roots of etcd doors whose authentication does not close the other ports. Tenants get none. */
  readonly unclosedRoots: readonly string[];
}
/** Codec of StoreReports. */
export const StoreReports: Codec<IStoreReports> = codec(
  "StoreReports",
  writeStoreReports,
  readStoreReports,
);

export function writeStoreReports(m: Encodable<IStoreReports>, w: Writer): void {
  if (m.tableVersion !== undefined && m.tableVersion !== 0) {
    w.uint32(8, m.tableVersion);
  }
  if (m.stores !== undefined)
    for (const item of m.stores) {
      const start = w.begin(18);
      writeStoreReport(item, w);
      w.end(start);
    }
  if (m.unclosedRoots !== undefined)
    for (const item of m.unclosedRoots) {
      w.string(26, item);
    }
}

export function readStoreReports(r: Reader): IStoreReports {
  let tableVersionValue = 0;
  const storesValue: IStoreReport[] = [];
  const unclosedRootsValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        tableVersionValue = r.uint32();
        break;
      case 18:
        storesValue.push(readNested(r, readStoreReport));
        break;
      case 26:
        unclosedRootsValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    tableVersion: tableVersionValue,
    stores: storesValue,
    unclosedRoots: unclosedRootsValue,
  };
}

/** What one node knows of one store. */
export interface IStoreReport {
  /** Name of the store. */
  readonly name: string;
  /** Tells it from earlier stores of its name. */
  readonly id: string;
  /** Protocol of its doors: etcd or zookeeper. */
  readonly protocol: string;
  /** Subtree that its clients see. */
  readonly root: string;
  /** Region or group that owns its zone. */
  readonly home: string;
  /** Absent unless the node is a member of the home, and has a leader. */
  readonly data: IStoreData | undefined;
  /** Absent if the node does not allow the store's port. */
  readonly door: IStoreDoor | undefined;
  /** What its clients do at this node, without the latencies. */
  readonly traffic: IStoreTraffic | undefined;
  /** The timed requests of the last minute, by duration. Empty buckets are left out. */
  readonly latencies: readonly ILatencyBucket[];
  /** The resources for which it is at its limit on this node. */
  readonly limits: readonly IStoreLimit[];
  /** When the certificate of its door expires, in Unix milliseconds; 0 without TLS. */
  readonly certificateEndMs: number;
  /** Whether that certificate is the store's own, and not the node's. */
  readonly ownTls: boolean;
  /** The node's time, in Unix milliseconds. */
  readonly timeMs: number;
  /** Whether it is set to use no TLS, even on nodes that have it. */
  readonly plainText: boolean;
  /** Whether its doors have TLS, but admit every client. */
  readonly isOpen: boolean;
}
/** Codec of StoreReport. */
export const StoreReport: Codec<IStoreReport> = codec(
  "StoreReport",
  writeStoreReport,
  readStoreReport,
);

export function writeStoreReport(m: Encodable<IStoreReport>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.id !== undefined && m.id !== "") {
    w.string(18, m.id);
  }
  if (m.protocol !== undefined && m.protocol !== "") {
    w.string(26, m.protocol);
  }
  if (m.root !== undefined && m.root !== "") {
    w.string(34, m.root);
  }
  if (m.home !== undefined && m.home !== "") {
    w.string(42, m.home);
  }
  if (m.data !== undefined) {
    const start = w.begin(50);
    writeStoreData(m.data, w);
    w.end(start);
  }
  if (m.door !== undefined) {
    const start = w.begin(58);
    writeStoreDoor(m.door, w);
    w.end(start);
  }
  if (m.traffic !== undefined) {
    const start = w.begin(66);
    writeStoreTraffic(m.traffic, w);
    w.end(start);
  }
  if (m.latencies !== undefined)
    for (const item of m.latencies) {
      const start = w.begin(74);
      writeLatencyBucket(item, w);
      w.end(start);
    }
  if (m.limits !== undefined)
    for (const item of m.limits) {
      const start = w.begin(82);
      writeStoreLimit(item, w);
      w.end(start);
    }
  if (m.certificateEndMs !== undefined && m.certificateEndMs !== 0) {
    w.uint64(88, m.certificateEndMs);
  }
  if (m.ownTls !== undefined && m.ownTls !== false) {
    w.bool(96, m.ownTls);
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    w.uint64(104, m.timeMs);
  }
  if (m.plainText !== undefined && m.plainText !== false) {
    w.bool(112, m.plainText);
  }
  if (m.isOpen !== undefined && m.isOpen !== false) {
    w.bool(120, m.isOpen);
  }
}

export function readStoreReport(r: Reader): IStoreReport {
  let nameValue = "";
  let idValue = "";
  let protocolValue = "";
  let rootValue = "";
  let homeValue = "";
  let dataValue: IStoreData | undefined;
  let doorValue: IStoreDoor | undefined;
  let trafficValue: IStoreTraffic | undefined;
  const latenciesValue: ILatencyBucket[] = [];
  const limitsValue: IStoreLimit[] = [];
  let certificateEndMsValue = 0;
  let ownTlsValue = false;
  let timeMsValue = 0;
  let plainTextValue = false;
  let isOpenValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 18:
        idValue = readString(r);
        break;
      case 26:
        protocolValue = readString(r);
        break;
      case 34:
        rootValue = readString(r);
        break;
      case 42:
        homeValue = readString(r);
        break;
      case 50:
        dataValue = readNested(r, readStoreData);
        break;
      case 58:
        doorValue = readNested(r, readStoreDoor);
        break;
      case 66:
        trafficValue = readNested(r, readStoreTraffic);
        break;
      case 74:
        latenciesValue.push(readNested(r, readLatencyBucket));
        break;
      case 82:
        limitsValue.push(readNested(r, readStoreLimit));
        break;
      case 88:
        certificateEndMsValue = readUint64(r);
        break;
      case 96:
        ownTlsValue = r.uint32() !== 0;
        break;
      case 104:
        timeMsValue = readUint64(r);
        break;
      case 112:
        plainTextValue = r.uint32() !== 0;
        break;
      case 120:
        isOpenValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    name: nameValue,
    id: idValue,
    protocol: protocolValue,
    root: rootValue,
    home: homeValue,
    data: dataValue,
    door: doorValue,
    traffic: trafficValue,
    latencies: latenciesValue,
    limits: limitsValue,
    certificateEndMs: certificateEndMsValue,
    ownTls: ownTlsValue,
    timeMs: timeMsValue,
    plainText: plainTextValue,
    isOpen: isOpenValue,
  };
}

/** A resource of a node for which a store is at its limit. */
export interface IStoreLimit {
  /** As in `ResourceUse`. */
  readonly resource: string;
  /** Identity or host of the store's largest caller, or empty. */
  readonly caller: string;
  /** Whether the store has a cap on the resource. */
  readonly isCapped: boolean;
}
/** Codec of StoreLimit. */
export const StoreLimit: Codec<IStoreLimit> = codec("StoreLimit", writeStoreLimit, readStoreLimit);

export function writeStoreLimit(m: Encodable<IStoreLimit>, w: Writer): void {
  if (m.resource !== undefined && m.resource !== "") {
    w.string(10, m.resource);
  }
  if (m.caller !== undefined && m.caller !== "") {
    w.string(18, m.caller);
  }
  if (m.isCapped !== undefined && m.isCapped !== false) {
    w.bool(24, m.isCapped);
  }
}

export function readStoreLimit(r: Reader): IStoreLimit {
  let resourceValue = "";
  let callerValue = "";
  let isCappedValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        resourceValue = readString(r);
        break;
      case 18:
        callerValue = readString(r);
        break;
      case 24:
        isCappedValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { resource: resourceValue, caller: callerValue, isCapped: isCappedValue };
}

/** Creates a store. */
export interface ICreateStoreRequest {
  /** The store. It needs a name and a protocol. */
  readonly store: IStore | undefined;
}
/** Codec of CreateStoreRequest. */
export const CreateStoreRequest: Codec<ICreateStoreRequest> = codec(
  "CreateStoreRequest",
  writeCreateStoreRequest,
  readCreateStoreRequest,
);

export function writeCreateStoreRequest(m: Encodable<ICreateStoreRequest>, w: Writer): void {
  if (m.store !== undefined) {
    const start = w.begin(10);
    writeStore(m.store, w);
    w.end(start);
  }
}

export function readCreateStoreRequest(r: Reader): ICreateStoreRequest {
  let storeValue: IStore | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        storeValue = readNested(r, readStore);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { store: storeValue };
}

/** Removes a store. */
export interface IRemoveStoreRequest {
  /** Name of the store. */
  readonly name: string;
  /** Whether its data, zone and quota are deleted too. */
  readonly deleteData: boolean;
  /** If set, the call fails with BAD_VERSION unless the store of that name has this `id`. */
  readonly storeId: string;
}
/** Codec of RemoveStoreRequest. */
export const RemoveStoreRequest: Codec<IRemoveStoreRequest> = codec(
  "RemoveStoreRequest",
  writeRemoveStoreRequest,
  readRemoveStoreRequest,
);

export function writeRemoveStoreRequest(m: Encodable<IRemoveStoreRequest>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.deleteData !== undefined && m.deleteData !== false) {
    w.bool(16, m.deleteData);
  }
  if (m.storeId !== undefined && m.storeId !== "") {
    w.string(26, m.storeId);
  }
}

export function readRemoveStoreRequest(r: Reader): IRemoveStoreRequest {
  let nameValue = "";
  let deleteDataValue = false;
  let storeIdValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 16:
        deleteDataValue = r.uint32() !== 0;
        break;
      case 26:
        storeIdValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { name: nameValue, deleteData: deleteDataValue, storeId: storeIdValue };
}

/** Changes a store. */
export interface ISetStoreRequest {
  /** The store's name, and the new values. */
  readonly store: IStore | undefined;
  /** The fields to change, such as quota_bytes or quotaBytes. An empty value resets a field. */
  readonly fields: readonly string[];
}
/** Codec of SetStoreRequest. */
export const SetStoreRequest: Codec<ISetStoreRequest> = codec(
  "SetStoreRequest",
  writeSetStoreRequest,
  readSetStoreRequest,
);

export function writeSetStoreRequest(m: Encodable<ISetStoreRequest>, w: Writer): void {
  if (m.store !== undefined) {
    const start = w.begin(10);
    writeStore(m.store, w);
    w.end(start);
  }
  if (m.fields !== undefined)
    for (const item of m.fields) {
      w.string(18, item);
    }
}

export function readSetStoreRequest(r: Reader): ISetStoreRequest {
  let storeValue: IStore | undefined;
  const fieldsValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        storeValue = readNested(r, readStore);
        break;
      case 18:
        fieldsValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { store: storeValue, fields: fieldsValue };
}

/**
 * One step of a restore: `begin`, each `part` in order, then `commit` until the restore is done.
 * Every step may be repeated. Until the commit the store serves its old content, and a restore
 * whose caller is silent for 30 s is cancelled. After it, the servers finish alone.
 */
export interface IRestoreStoreRequest {
  /** Name of the store. */
  readonly name: string;
  /** Random text of up to 64 letters, digits and hyphens. It is the same in all steps of a restore. */
  readonly id: string;
  /** Begins, and cancels another restore of the store that has not been committed. */
  readonly begin: IRestoreBegin | undefined;
  /** Adds content, of at most 512 KiB unless it is a single znode. */
  readonly part: IStorePart | undefined;
  /** Replaces the store's content, and waits up to a second for that. */
  readonly commit: IRestoreCommit | undefined;
  /** Drops the content, unless it has been committed. */
  readonly cancel: IRestoreCancel | undefined;
  /** Runs the checks of a `begin` or a `part`, and changes nothing. */
  readonly check: IRestoreCheck | undefined;
  /**
   * Keeps the servers from choosing the `port` of a store that a backup does not bring back. It
   * also needs that store's `protocol` and `root`, and no other step.
   */
  readonly retire: IStore | undefined;
  /**
   * If set, the step fails with BAD_VERSION unless the store of that name has this `id`. Leave it
   * empty if the restore creates the store.
   */
  readonly storeId: string;
  /**
   * Lets a store with other clients take private content, and lets content end etcd's
   * authentication, add to its accounts, or widen an ACL. Set it in every step.
   */
  readonly acceptOpen: boolean;
}
/** Codec of RestoreStoreRequest. */
export const RestoreStoreRequest: Codec<IRestoreStoreRequest> = codec(
  "RestoreStoreRequest",
  writeRestoreStoreRequest,
  readRestoreStoreRequest,
);

export function writeRestoreStoreRequest(m: Encodable<IRestoreStoreRequest>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.id !== undefined && m.id !== "") {
    w.string(18, m.id);
  }
  if (m.begin !== undefined) {
    const start = w.begin(26);
    writeRestoreBegin(m.begin, w);
    w.end(start);
  }
  if (m.part !== undefined) {
    const start = w.begin(34);
    writeStorePart(m.part, w);
    w.end(start);
  }
  if (m.commit !== undefined) {
    const start = w.begin(42);
    writeRestoreCommit(m.commit, w);
    w.end(start);
  }
  if (m.cancel !== undefined) {
    const start = w.begin(50);
    writeRestoreCancel(m.cancel, w);
    w.end(start);
  }
  if (m.check !== undefined) {
    const start = w.begin(58);
    writeRestoreCheck(m.check, w);
    w.end(start);
  }
  if (m.retire !== undefined) {
    const start = w.begin(74);
    writeStore(m.retire, w);
    w.end(start);
  }
  if (m.storeId !== undefined && m.storeId !== "") {
    w.string(66, m.storeId);
  }
  if (m.acceptOpen !== undefined && m.acceptOpen !== false) {
    w.bool(80, m.acceptOpen);
  }
}

export function readRestoreStoreRequest(r: Reader): IRestoreStoreRequest {
  let stepIs = 0;
  let step: unknown;
  let nameValue = "";
  let idValue = "";
  let storeIdValue = "";
  let acceptOpenValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 18:
        idValue = readString(r);
        break;
      case 26:
        step = readNested(r, readRestoreBegin);
        stepIs = 3;
        break;
      case 34:
        step = readNested(r, readStorePart);
        stepIs = 4;
        break;
      case 42:
        step = readNested(r, readRestoreCommit);
        stepIs = 5;
        break;
      case 50:
        step = readNested(r, readRestoreCancel);
        stepIs = 6;
        break;
      case 58:
        step = readNested(r, readRestoreCheck);
        stepIs = 7;
        break;
      case 74:
        step = readNested(r, readStore);
        stepIs = 9;
        break;
      case 66:
        storeIdValue = readString(r);
        break;
      case 80:
        acceptOpenValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    name: nameValue,
    id: idValue,
    begin: stepIs === 3 ? (step as IRestoreBegin) : undefined,
    part: stepIs === 4 ? (step as IStorePart) : undefined,
    commit: stepIs === 5 ? (step as IRestoreCommit) : undefined,
    cancel: stepIs === 6 ? (step as IRestoreCancel) : undefined,
    check: stepIs === 7 ? (step as IRestoreCheck) : undefined,
    retire: stepIs === 9 ? (step as IStore) : undefined,
    storeId: storeIdValue,
    acceptOpen: acceptOpenValue,
  };
}

/** Describes the source of a restore. */
export interface IRestoreBegin {
  /** Protocol of the source: etcd or zookeeper. */
  readonly protocol: string;
  /** The highest revision or zxid that the source's clients may have seen. Later ones exceed it. */
  readonly revision: number;
  /**
   * Set to create the store. It is deleted again unless the restore is committed. If `source` is
   * private, so is the store, unless this has `allow`, `own_tls` or `allow_all`.
   */
  readonly create: IStore | undefined;
  /** How many margins to add to ZooKeeper's sequence counters, which the source may have advanced. */
  readonly sequenceGaps: number;
  /**
   * The store that the content comes from; empty for another system. Private content is refused by
   * a store that admits other clients, and restricted content by a root with a wider residency.
   * Required if another store is or was private, or a zone is kept from regions or edges.
   */
  readonly source: IStoreSource | undefined;
}
/** Codec of RestoreBegin. */
export const RestoreBegin: Codec<IRestoreBegin> = codec(
  "RestoreBegin",
  writeRestoreBegin,
  readRestoreBegin,
);

export function writeRestoreBegin(m: Encodable<IRestoreBegin>, w: Writer): void {
  if (m.protocol !== undefined && m.protocol !== "") {
    w.string(10, m.protocol);
  }
  if (m.revision !== undefined && m.revision !== 0) {
    w.uint64(16, m.revision);
  }
  if (m.create !== undefined) {
    const start = w.begin(26);
    writeStore(m.create, w);
    w.end(start);
  }
  if (m.sequenceGaps !== undefined && m.sequenceGaps !== 0) {
    w.uint32(32, m.sequenceGaps);
  }
  if (m.source !== undefined) {
    const start = w.begin(42);
    writeStoreSource(m.source, w);
    w.end(start);
  }
}

export function readRestoreBegin(r: Reader): IRestoreBegin {
  let protocolValue = "";
  let revisionValue = 0;
  let createValue: IStore | undefined;
  let sequenceGapsValue = 0;
  let sourceValue: IStoreSource | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        protocolValue = readString(r);
        break;
      case 16:
        revisionValue = readUint64(r);
        break;
      case 26:
        createValue = readNested(r, readStore);
        break;
      case 32:
        sequenceGapsValue = r.uint32();
        break;
      case 42:
        sourceValue = readNested(r, readStoreSource);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    protocol: protocolValue,
    revision: revisionValue,
    create: createValue,
    sequenceGaps: sequenceGapsValue,
    source: sourceValue,
  };
}

/** The store that some content comes from, as it was at that moment. */
export interface IStoreSource {
  /** Its `id`. */
  readonly id: string;
  /** Its name. */
  readonly name: string;
  /** Its root. */
  readonly root: string;
  /** The certificates that it allowed. */
  readonly allow: readonly string[];
  /** Whether it had a certificate and a client CA of its own. */
  readonly ownTls: boolean;
  /** Whether it admitted clients without a certificate. */
  readonly noClientCerts: boolean;
  /** The moment, in Unix milliseconds, or 0 if it is the present or not known. */
  readonly atMs: number;
  /** The regions that could hold its data. If empty, all could. */
  readonly residency: readonly string[];
  /**
   * Whether etcd's authentication is on in the content. If not, and the store has it now, the
   * content counts as private.
   */
  readonly hasAuthentication: boolean;
  /** Whether its residency refused callers in other regions. */
  readonly isClosed: boolean;
  /** Whether edges stored none of its data. */
  readonly isKeptFromEdges: boolean;
}
/** Codec of StoreSource. */
export const StoreSource: Codec<IStoreSource> = codec(
  "StoreSource",
  writeStoreSource,
  readStoreSource,
);

export function writeStoreSource(m: Encodable<IStoreSource>, w: Writer): void {
  if (m.id !== undefined && m.id !== "") {
    w.string(10, m.id);
  }
  if (m.name !== undefined && m.name !== "") {
    w.string(18, m.name);
  }
  if (m.root !== undefined && m.root !== "") {
    w.string(26, m.root);
  }
  if (m.allow !== undefined)
    for (const item of m.allow) {
      w.string(34, item);
    }
  if (m.ownTls !== undefined && m.ownTls !== false) {
    w.bool(40, m.ownTls);
  }
  if (m.noClientCerts !== undefined && m.noClientCerts !== false) {
    w.bool(48, m.noClientCerts);
  }
  if (m.atMs !== undefined && m.atMs !== 0) {
    w.uint64(56, m.atMs);
  }
  if (m.residency !== undefined)
    for (const item of m.residency) {
      w.string(66, item);
    }
  if (m.hasAuthentication !== undefined && m.hasAuthentication !== false) {
    w.bool(72, m.hasAuthentication);
  }
  if (m.isClosed !== undefined && m.isClosed !== false) {
    w.bool(80, m.isClosed);
  }
  if (m.isKeptFromEdges !== undefined && m.isKeptFromEdges !== false) {
    w.bool(88, m.isKeptFromEdges);
  }
}

export function readStoreSource(r: Reader): IStoreSource {
  let idValue = "";
  let nameValue = "";
  let rootValue = "";
  const allowValue: string[] = [];
  let ownTlsValue = false;
  let noClientCertsValue = false;
  let atMsValue = 0;
  const residencyValue: string[] = [];
  let hasAuthenticationValue = false;
  let isClosedValue = false;
  let isKeptFromEdgesValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        idValue = readString(r);
        break;
      case 18:
        nameValue = readString(r);
        break;
      case 26:
        rootValue = readString(r);
        break;
      case 34:
        allowValue.push(readString(r));
        break;
      case 40:
        ownTlsValue = r.uint32() !== 0;
        break;
      case 48:
        noClientCertsValue = r.uint32() !== 0;
        break;
      case 56:
        atMsValue = readUint64(r);
        break;
      case 66:
        residencyValue.push(readString(r));
        break;
      case 72:
        hasAuthenticationValue = r.uint32() !== 0;
        break;
      case 80:
        isClosedValue = r.uint32() !== 0;
        break;
      case 88:
        isKeptFromEdgesValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    id: idValue,
    name: nameValue,
    root: rootValue,
    allow: allowValue,
    ownTls: ownTlsValue,
    noClientCerts: noClientCertsValue,
    atMs: atMsValue,
    residency: residencyValue,
    hasAuthentication: hasAuthenticationValue,
    isClosed: isClosedValue,
    isKeptFromEdges: isKeptFromEdgesValue,
  };
}

/** Ends the content of a restore. */
export interface IRestoreCommit {
  /** Number of parts that were sent. */
  readonly parts: number;
}
/** Codec of RestoreCommit. */
export const RestoreCommit: Codec<IRestoreCommit> = codec(
  "RestoreCommit",
  writeRestoreCommit,
  readRestoreCommit,
);

export function writeRestoreCommit(m: Encodable<IRestoreCommit>, w: Writer): void {
  if (m.parts !== undefined && m.parts !== 0) {
    w.uint32(8, m.parts);
  }
}

export function readRestoreCommit(r: Reader): IRestoreCommit {
  let partsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        partsValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { parts: partsValue };
}

/** Gives a restore up. */
export type IRestoreCancel = Readonly<Record<never, never>>;
/** Codec of RestoreCancel. */
export const RestoreCancel: Codec<IRestoreCancel> = codec(
  "RestoreCancel",
  writeRestoreCancel,
  readRestoreCancel,
);

export function writeRestoreCancel(_m: Encodable<IRestoreCancel>, _w: Writer): void {}

export function readRestoreCancel(r: Reader): IRestoreCancel {
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {};
}

/** One step of a dry run. The servers keep nothing, so each response has what the next step needs. */
export interface IRestoreCheck {
  /** The first step. */
  readonly begin: IRestoreBegin | undefined;
  /** A later step. It must also have the leases of its znodes. */
  readonly part: IStorePart | undefined;
  /** With `part`: the progress in the last response. */
  readonly progress: ICheckProgress | undefined;
}
/** Codec of RestoreCheck. */
export const RestoreCheck: Codec<IRestoreCheck> = codec(
  "RestoreCheck",
  writeRestoreCheck,
  readRestoreCheck,
);

export function writeRestoreCheck(m: Encodable<IRestoreCheck>, w: Writer): void {
  if (m.begin !== undefined) {
    const start = w.begin(10);
    writeRestoreBegin(m.begin, w);
    w.end(start);
  }
  if (m.part !== undefined) {
    const start = w.begin(18);
    writeStorePart(m.part, w);
    w.end(start);
  }
  if (m.progress !== undefined) {
    const start = w.begin(26);
    writeCheckProgress(m.progress, w);
    w.end(start);
  }
}

export function readRestoreCheck(r: Reader): IRestoreCheck {
  let beginValue: IRestoreBegin | undefined;
  let partValue: IStorePart | undefined;
  let progressValue: ICheckProgress | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        beginValue = readNested(r, readRestoreBegin);
        break;
      case 18:
        partValue = readNested(r, readStorePart);
        break;
      case 26:
        progressValue = readNested(r, readCheckProgress);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { begin: beginValue, part: partValue, progress: progressValue };
}

/** The target of a dry run, and the content that has passed so far. */
export interface ICheckProgress {
  /** Root of the store. */
  readonly root: string;
  /** The cluster that would take the content. */
  readonly home: string;
  /** Protocol of the store. */
  readonly protocol: string;
  /** Quota of a store that would be created, or 0. */
  readonly quotaBytes: number;
  /** Size of the paths and data so far. */
  readonly bytes: number;
  /** Number of znodes so far. */
  readonly nodes: number;
  /** Full path of the last znode so far. */
  readonly lastPath: string;
}
/** Codec of CheckProgress. */
export const CheckProgress: Codec<ICheckProgress> = codec(
  "CheckProgress",
  writeCheckProgress,
  readCheckProgress,
);

export function writeCheckProgress(m: Encodable<ICheckProgress>, w: Writer): void {
  if (m.root !== undefined && m.root !== "") {
    w.string(10, m.root);
  }
  if (m.home !== undefined && m.home !== "") {
    w.string(18, m.home);
  }
  if (m.protocol !== undefined && m.protocol !== "") {
    w.string(26, m.protocol);
  }
  if (m.quotaBytes !== undefined && m.quotaBytes !== 0) {
    w.uint64(32, m.quotaBytes);
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    w.uint64(40, m.bytes);
  }
  if (m.nodes !== undefined && m.nodes !== 0) {
    w.uint64(48, m.nodes);
  }
  if (m.lastPath !== undefined && m.lastPath !== "") {
    w.string(58, m.lastPath);
  }
}

export function readCheckProgress(r: Reader): ICheckProgress {
  let rootValue = "";
  let homeValue = "";
  let protocolValue = "";
  let quotaBytesValue = 0;
  let bytesValue = 0;
  let nodesValue = 0;
  let lastPathValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        rootValue = readString(r);
        break;
      case 18:
        homeValue = readString(r);
        break;
      case 26:
        protocolValue = readString(r);
        break;
      case 32:
        quotaBytesValue = readUint64(r);
        break;
      case 40:
        bytesValue = readUint64(r);
        break;
      case 48:
        nodesValue = readUint64(r);
        break;
      case 58:
        lastPathValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    root: rootValue,
    home: homeValue,
    protocol: protocolValue,
    quotaBytes: quotaBytesValue,
    bytes: bytesValue,
    nodes: nodesValue,
    lastPath: lastPathValue,
  };
}

/** Some of a store's content. All leases come before the first znode that has one. */
export interface IStorePart {
  /** Number of the part, from 1. */
  readonly number: number;
  /** Znodes in tree order: the root first, and each znode before its children and later siblings. */
  readonly nodes: readonly IStoreNode[];
  /** Leases of an etcd store. */
  readonly leases: readonly IStoreLease[];
}
/** Codec of StorePart. */
export const StorePart: Codec<IStorePart> = codec("StorePart", writeStorePart, readStorePart);

export function writeStorePart(m: Encodable<IStorePart>, w: Writer): void {
  if (m.number !== undefined && m.number !== 0) {
    w.uint32(8, m.number);
  }
  if (m.nodes !== undefined)
    for (const item of m.nodes) {
      const start = w.begin(18);
      writeStoreNode(item, w);
      w.end(start);
    }
  if (m.leases !== undefined)
    for (const item of m.leases) {
      const start = w.begin(26);
      writeStoreLease(item, w);
      w.end(start);
    }
}

export function readStorePart(r: Reader): IStorePart {
  let numberValue = 0;
  const nodesValue: IStoreNode[] = [];
  const leasesValue: IStoreLease[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        numberValue = r.uint32();
        break;
      case 18:
        nodesValue.push(readNested(r, readStoreNode));
        break;
      case 26:
        leasesValue.push(readNested(r, readStoreLease));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { number: numberValue, nodes: nodesValue, leases: leasesValue };
}

/** A znode of a store, or the znode of an etcd key or of a parent of keys. */
export interface IStoreNode {
  /** Path below the store's root, which is "/". Of etcd's records, only /%!accounts is content. */
  readonly path: string;
  /** The data. */
  readonly data: Uint8Array;
  /** Whether the data is ZooKeeper's null. */
  readonly isNull: boolean;
  /** Its lifetime. It is EPHEMERAL exactly if the znode has a lease. */
  readonly mode: number;
  /** Time to live of a TTL znode. */
  readonly ttlMs: number;
  /** Its access control list, unless access is unrestricted. */
  readonly access: IAccessList | undefined;
  /** Its times and versions, and its zxids as clients saw them. Other fields are ignored. */
  readonly stat: IStat | undefined;
  /** Number of its next sequential child. */
  readonly nextSequence: number;
  /** ID of its lease as a signed decimal number, or empty. */
  readonly lease: string;
}
/** Codec of StoreNode. */
export const StoreNode: Codec<IStoreNode> = codec("StoreNode", writeStoreNode, readStoreNode);

export function writeStoreNode(m: Encodable<IStoreNode>, w: Writer): void {
  if (m.path !== undefined && m.path !== "") {
    w.string(10, m.path);
  }
  if (m.data !== undefined && m.data.length > 0) {
    w.bytes(18, m.data);
  }
  if (m.isNull !== undefined && m.isNull !== false) {
    w.bool(24, m.isNull);
  }
  if (m.mode !== undefined && m.mode !== 0) {
    w.uint32(32, m.mode);
  }
  if (m.ttlMs !== undefined && m.ttlMs !== 0) {
    w.uint64(40, m.ttlMs);
  }
  if (m.access !== undefined) {
    const start = w.begin(50);
    writeAccessList(m.access, w);
    w.end(start);
  }
  if (m.stat !== undefined) {
    const start = w.begin(58);
    writeStat(m.stat, w);
    w.end(start);
  }
  if (m.nextSequence !== undefined && m.nextSequence !== 0) {
    w.uint64(64, m.nextSequence);
  }
  if (m.lease !== undefined && m.lease !== "") {
    w.string(74, m.lease);
  }
}

export function readStoreNode(r: Reader): IStoreNode {
  let pathValue = "";
  let dataValue: Uint8Array = EMPTY;
  let isNullValue = false;
  let modeValue = 0;
  let ttlMsValue = 0;
  let accessValue: IAccessList | undefined;
  let statValue: IStat | undefined;
  let nextSequenceValue = 0;
  let leaseValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        pathValue = readString(r);
        break;
      case 18:
        dataValue = r.bytes();
        break;
      case 24:
        isNullValue = r.uint32() !== 0;
        break;
      case 32:
        modeValue = r.uint32();
        break;
      case 40:
        ttlMsValue = readUint64(r);
        break;
      case 50:
        accessValue = readNested(r, readAccessList);
        break;
      case 58:
        statValue = readNested(r, readStat);
        break;
      case 64:
        nextSequenceValue = readUint64(r);
        break;
      case 74:
        leaseValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    path: pathValue,
    data: dataValue,
    isNull: isNullValue,
    mode: modeValue,
    ttlMs: ttlMsValue,
    access: accessValue,
    stat: statValue,
    nextSequence: nextSequenceValue,
    lease: leaseValue,
  };
}

/** A lease of an etcd store. Its time begins anew with the restore. */
export interface IStoreLease {
  /** ID as a signed decimal number. */
  readonly id: string;
  /** The time to live that it was granted. */
  readonly ttlSeconds: number;
}
/** Codec of StoreLease. */
export const StoreLease: Codec<IStoreLease> = codec("StoreLease", writeStoreLease, readStoreLease);

export function writeStoreLease(m: Encodable<IStoreLease>, w: Writer): void {
  if (m.id !== undefined && m.id !== "") {
    w.string(10, m.id);
  }
  if (m.ttlSeconds !== undefined && m.ttlSeconds !== 0) {
    w.uint32(16, m.ttlSeconds);
  }
}

export function readStoreLease(r: Reader): IStoreLease {
  let idValue = "";
  let ttlSecondsValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        idValue = readString(r);
        break;
      case 16:
        ttlSecondsValue = r.uint32();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { id: idValue, ttlSeconds: ttlSecondsValue };
}

/** How far a restore has come. */
export interface IRestoreStoreResponse {
  /** The store, once it serves the new content. */
  readonly store: IStore | undefined;
  /** After the commit, the number of znodes that are not in place yet. */
  readonly nodesLeft: number;
  /** After a check, what the next one needs. */
  readonly progress: ICheckProgress | undefined;
  /** After a `begin` or its check, whether the server has heeded its `source`. */
  readonly knowsSource: boolean;
}
/** Codec of RestoreStoreResponse. */
export const RestoreStoreResponse: Codec<IRestoreStoreResponse> = codec(
  "RestoreStoreResponse",
  writeRestoreStoreResponse,
  readRestoreStoreResponse,
);

export function writeRestoreStoreResponse(m: Encodable<IRestoreStoreResponse>, w: Writer): void {
  if (m.store !== undefined) {
    const start = w.begin(10);
    writeStore(m.store, w);
    w.end(start);
  }
  if (m.nodesLeft !== undefined && m.nodesLeft !== 0) {
    w.uint64(16, m.nodesLeft);
  }
  if (m.progress !== undefined) {
    const start = w.begin(26);
    writeCheckProgress(m.progress, w);
    w.end(start);
  }
  if (m.knowsSource !== undefined && m.knowsSource !== false) {
    w.bool(32, m.knowsSource);
  }
}

export function readRestoreStoreResponse(r: Reader): IRestoreStoreResponse {
  let storeValue: IStore | undefined;
  let nodesLeftValue = 0;
  let progressValue: ICheckProgress | undefined;
  let knowsSourceValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        storeValue = readNested(r, readStore);
        break;
      case 16:
        nodesLeftValue = readUint64(r);
        break;
      case 26:
        progressValue = readNested(r, readCheckProgress);
        break;
      case 32:
        knowsSourceValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    store: storeValue,
    nodesLeft: nodesLeftValue,
    progress: progressValue,
    knowsSource: knowsSourceValue,
  };
}

/** Work on a store, between nodes. */
export interface IStoreWorkRequest {
  /** For the cluster that has the table of stores. */
  readonly wish: IStoreWish | undefined;
  /** For the store's home. */
  readonly step: IStoreStep | undefined;
  /** Like `wish`, but only checks the request. */
  readonly checkWish: IStoreWish | undefined;
  /** A step of a dry run, for the store's home. */
  readonly checkStep: IRestoreStoreRequest | undefined;
}
/** Codec of StoreWorkRequest. */
export const StoreWorkRequest: Codec<IStoreWorkRequest> = codec(
  "StoreWorkRequest",
  writeStoreWorkRequest,
  readStoreWorkRequest,
);

export function writeStoreWorkRequest(m: Encodable<IStoreWorkRequest>, w: Writer): void {
  if (m.wish !== undefined) {
    const start = w.begin(10);
    writeStoreWish(m.wish, w);
    w.end(start);
  }
  if (m.step !== undefined) {
    const start = w.begin(18);
    writeStoreStep(m.step, w);
    w.end(start);
  }
  if (m.checkWish !== undefined) {
    const start = w.begin(26);
    writeStoreWish(m.checkWish, w);
    w.end(start);
  }
  if (m.checkStep !== undefined) {
    const start = w.begin(34);
    writeRestoreStoreRequest(m.checkStep, w);
    w.end(start);
  }
}

export function readStoreWorkRequest(r: Reader): IStoreWorkRequest {
  let workIs = 0;
  let work: unknown;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        work = readNested(r, readStoreWish);
        workIs = 1;
        break;
      case 18:
        work = readNested(r, readStoreStep);
        workIs = 2;
        break;
      case 26:
        work = readNested(r, readStoreWish);
        workIs = 3;
        break;
      case 34:
        work = readNested(r, readRestoreStoreRequest);
        workIs = 4;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    wish: workIs === 1 ? (work as IStoreWish) : undefined,
    step: workIs === 2 ? (work as IStoreStep) : undefined,
    checkWish: workIs === 3 ? (work as IStoreWish) : undefined,
    checkStep: workIs === 4 ? (work as IRestoreStoreRequest) : undefined,
  };
}

/** An operator's request, to be recorded in the table of stores. */
export interface IStoreWish {
  /** ID of the store. */
  readonly id: string;
  /** A new store. */
  readonly create: IStore | undefined;
  /** New settings. */
  readonly set: ISetStoreRequest | undefined;
  /** A removal. */
  readonly remove: IRemoveStoreRequest | undefined;
  /** Any step of a restore but a part. */
  readonly restore: IRestoreStoreRequest | undefined;
}
/** Codec of StoreWish. */
export const StoreWish: Codec<IStoreWish> = codec("StoreWish", writeStoreWish, readStoreWish);

export function writeStoreWish(m: Encodable<IStoreWish>, w: Writer): void {
  if (m.id !== undefined && m.id !== "") {
    w.string(10, m.id);
  }
  if (m.create !== undefined) {
    const start = w.begin(18);
    writeStore(m.create, w);
    w.end(start);
  }
  if (m.set !== undefined) {
    const start = w.begin(26);
    writeSetStoreRequest(m.set, w);
    w.end(start);
  }
  if (m.remove !== undefined) {
    const start = w.begin(34);
    writeRemoveStoreRequest(m.remove, w);
    w.end(start);
  }
  if (m.restore !== undefined) {
    const start = w.begin(42);
    writeRestoreStoreRequest(m.restore, w);
    w.end(start);
  }
}

export function readStoreWish(r: Reader): IStoreWish {
  let requestIs = 0;
  let request: unknown;
  let idValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        idValue = readString(r);
        break;
      case 18:
        request = readNested(r, readStore);
        requestIs = 2;
        break;
      case 26:
        request = readNested(r, readSetStoreRequest);
        requestIs = 3;
        break;
      case 34:
        request = readNested(r, readRemoveStoreRequest);
        requestIs = 4;
        break;
      case 42:
        request = readNested(r, readRestoreStoreRequest);
        requestIs = 5;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    id: idValue,
    create: requestIs === 2 ? (request as IStore) : undefined,
    set: requestIs === 3 ? (request as ISetStoreRequest) : undefined,
    remove: requestIs === 4 ? (request as IRemoveStoreRequest) : undefined,
    restore: requestIs === 5 ? (request as IRestoreStoreRequest) : undefined,
  };
}

/** A step on a store's content. */
export interface IStoreStep {
  /** Root of the store. */
  readonly root: string;
  /** One of check, prepare, fill and advance. */
  readonly action: string;
  /** ID of the store or of its next content, if the step is for one only. */
  readonly id: string;
  /** Version of the table of stores that the home must have. */
  readonly tableVersion: number;
  /** The content of a fill. */
  readonly part: IStorePart | undefined;
  /** Whether the content may end etcd's authentication, add to its accounts, or widen an ACL. */
  readonly acceptOpen: boolean;
  /** Whether a check precedes the deletion of the store's data. */
  readonly isDeletion: boolean;
}
/** Codec of StoreStep. */
export const StoreStep: Codec<IStoreStep> = codec("StoreStep", writeStoreStep, readStoreStep);

export function writeStoreStep(m: Encodable<IStoreStep>, w: Writer): void {
  if (m.root !== undefined && m.root !== "") {
    w.string(10, m.root);
  }
  if (m.action !== undefined && m.action !== "") {
    w.string(18, m.action);
  }
  if (m.id !== undefined && m.id !== "") {
    w.string(26, m.id);
  }
  if (m.tableVersion !== undefined && m.tableVersion !== 0) {
    w.uint32(32, m.tableVersion);
  }
  if (m.part !== undefined) {
    const start = w.begin(42);
    writeStorePart(m.part, w);
    w.end(start);
  }
  if (m.acceptOpen !== undefined && m.acceptOpen !== false) {
    w.bool(48, m.acceptOpen);
  }
  if (m.isDeletion !== undefined && m.isDeletion !== false) {
    w.bool(56, m.isDeletion);
  }
}

export function readStoreStep(r: Reader): IStoreStep {
  let rootValue = "";
  let actionValue = "";
  let idValue = "";
  let tableVersionValue = 0;
  let partValue: IStorePart | undefined;
  let acceptOpenValue = false;
  let isDeletionValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        rootValue = readString(r);
        break;
      case 18:
        actionValue = readString(r);
        break;
      case 26:
        idValue = readString(r);
        break;
      case 32:
        tableVersionValue = r.uint32();
        break;
      case 42:
        partValue = readNested(r, readStorePart);
        break;
      case 48:
        acceptOpenValue = r.uint32() !== 0;
        break;
      case 56:
        isDeletionValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    root: rootValue,
    action: actionValue,
    id: idValue,
    tableVersion: tableVersionValue,
    part: partValue,
    acceptOpen: acceptOpenValue,
    isDeletion: isDeletionValue,
  };
}

/** A store's content after a step. */
export interface IStoreWorkResponse {
  /** Whether the root of a new store is empty. */
  readonly isEmpty: boolean;
  /** Number of parts of its next content. */
  readonly parts: number;
  /** How far that content has come, or empty if the home has none. */
  readonly phase: string;
  /** Number of its znodes that are not in place. */
  readonly nodesLeft: number;
  /** After a step of a dry run, what the next one needs. */
  readonly progress: ICheckProgress | undefined;
}
/** Codec of StoreWorkResponse. */
export const StoreWorkResponse: Codec<IStoreWorkResponse> = codec(
  "StoreWorkResponse",
  writeStoreWorkResponse,
  readStoreWorkResponse,
);

export function writeStoreWorkResponse(m: Encodable<IStoreWorkResponse>, w: Writer): void {
  if (m.isEmpty !== undefined && m.isEmpty !== false) {
    w.bool(8, m.isEmpty);
  }
  if (m.parts !== undefined && m.parts !== 0) {
    w.uint32(16, m.parts);
  }
  if (m.phase !== undefined && m.phase !== "") {
    w.string(26, m.phase);
  }
  if (m.nodesLeft !== undefined && m.nodesLeft !== 0) {
    w.uint64(32, m.nodesLeft);
  }
  if (m.progress !== undefined) {
    const start = w.begin(42);
    writeCheckProgress(m.progress, w);
    w.end(start);
  }
}

export function readStoreWorkResponse(r: Reader): IStoreWorkResponse {
  let isEmptyValue = false;
  let partsValue = 0;
  let phaseValue = "";
  let nodesLeftValue = 0;
  let progressValue: ICheckProgress | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        isEmptyValue = r.uint32() !== 0;
        break;
      case 16:
        partsValue = r.uint32();
        break;
      case 26:
        phaseValue = readString(r);
        break;
      case 32:
        nodesLeftValue = readUint64(r);
        break;
      case 42:
        progressValue = readNested(r, readCheckProgress);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    isEmpty: isEmptyValue,
    parts: partsValue,
    phase: phaseValue,
    nodesLeft: nodesLeftValue,
    progress: progressValue,
  };
}

/** Asks for the figures of a store. */
export interface IStoreFactsRequest {
  /** Root of the store. */
  readonly root: string;
  /** Whether to list the ephemeral znodes. */
  readonly withPaths: boolean;
}
/** Codec of StoreFactsRequest. */
export const StoreFactsRequest: Codec<IStoreFactsRequest> = codec(
  "StoreFactsRequest",
  writeStoreFactsRequest,
  readStoreFactsRequest,
);

export function writeStoreFactsRequest(m: Encodable<IStoreFactsRequest>, w: Writer): void {
  if (m.root !== undefined && m.root !== "") {
    w.string(10, m.root);
  }
  if (m.withPaths !== undefined && m.withPaths !== false) {
    w.bool(16, m.withPaths);
  }
}

export function readStoreFactsRequest(r: Reader): IStoreFactsRequest {
  let rootValue = "";
  let withPathsValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        rootValue = readString(r);
        break;
      case 16:
        withPathsValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { root: rootValue, withPaths: withPathsValue };
}

/** The figures of a store. */
export interface IStoreFacts {
  /** Number of its znodes. */
  readonly nodes: number;
  /** Size of their paths and data. */
  readonly bytes: number;
  /** The revision or zxid that its doors report now. */
  readonly revision: number;
  /** Number of its sessions or leases. */
  readonly sessions: number;
  /** Number of its ephemeral znodes. */
  readonly ephemerals: number;
  /** The sessions that own ephemeral znodes, if they were asked for. */
  readonly owners: readonly IEphemeralOwner[];
  /** Whether calls wait, because its content is being replaced. */
  readonly isSwitching: boolean;
  /** Number of znodes that a restore has sent, and that are not in place yet. */
  readonly incomingNodes: number;
  /** Whether a restore lost its home halfway. Calls wait until the next restore. */
  readonly isTorn: boolean;
  /** How far it can be restored. Absent if no continuous backup has reported to its home. */
  readonly backup: IZoneBackup | undefined;
}
/** Codec of StoreFacts. */
export const StoreFacts: Codec<IStoreFacts> = codec("StoreFacts", writeStoreFacts, readStoreFacts);

export function writeStoreFacts(m: Encodable<IStoreFacts>, w: Writer): void {
  if (m.nodes !== undefined && m.nodes !== 0) {
    w.uint64(8, m.nodes);
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    w.uint64(16, m.bytes);
  }
  if (m.revision !== undefined && m.revision !== 0) {
    w.uint64(24, m.revision);
  }
  if (m.sessions !== undefined && m.sessions !== 0) {
    w.uint64(32, m.sessions);
  }
  if (m.ephemerals !== undefined && m.ephemerals !== 0) {
    w.uint64(40, m.ephemerals);
  }
  if (m.owners !== undefined)
    for (const item of m.owners) {
      const start = w.begin(50);
      writeEphemeralOwner(item, w);
      w.end(start);
    }
  if (m.isSwitching !== undefined && m.isSwitching !== false) {
    w.bool(56, m.isSwitching);
  }
  if (m.incomingNodes !== undefined && m.incomingNodes !== 0) {
    w.uint64(64, m.incomingNodes);
  }
  if (m.isTorn !== undefined && m.isTorn !== false) {
    w.bool(72, m.isTorn);
  }
  if (m.backup !== undefined) {
    const start = w.begin(82);
    writeZoneBackup(m.backup, w);
    w.end(start);
  }
}

export function readStoreFacts(r: Reader): IStoreFacts {
  let nodesValue = 0;
  let bytesValue = 0;
  let revisionValue = 0;
  let sessionsValue = 0;
  let ephemeralsValue = 0;
  const ownersValue: IEphemeralOwner[] = [];
  let isSwitchingValue = false;
  let incomingNodesValue = 0;
  let isTornValue = false;
  let backupValue: IZoneBackup | undefined;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        nodesValue = readUint64(r);
        break;
      case 16:
        bytesValue = readUint64(r);
        break;
      case 24:
        revisionValue = readUint64(r);
        break;
      case 32:
        sessionsValue = readUint64(r);
        break;
      case 40:
        ephemeralsValue = readUint64(r);
        break;
      case 50:
        ownersValue.push(readNested(r, readEphemeralOwner));
        break;
      case 56:
        isSwitchingValue = r.uint32() !== 0;
        break;
      case 64:
        incomingNodesValue = readUint64(r);
        break;
      case 72:
        isTornValue = r.uint32() !== 0;
        break;
      case 82:
        backupValue = readNested(r, readZoneBackup);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    nodes: nodesValue,
    bytes: bytesValue,
    revision: revisionValue,
    sessions: sessionsValue,
    ephemerals: ephemeralsValue,
    owners: ownersValue,
    isSwitching: isSwitchingValue,
    incomingNodes: incomingNodesValue,
    isTorn: isTornValue,
    backup: backupValue,
  };
}

/** A session and its ephemeral znodes in a store. */
export interface IEphemeralOwner {
  /** ID of the session. */
  readonly session: number;
  /** Paths of the znodes. */
  readonly paths: readonly string[];
}
/** Codec of EphemeralOwner. */
export const EphemeralOwner: Codec<IEphemeralOwner> = codec(
  "EphemeralOwner",
  writeEphemeralOwner,
  readEphemeralOwner,
);

export function writeEphemeralOwner(m: Encodable<IEphemeralOwner>, w: Writer): void {
  if (m.session !== undefined && m.session !== 0) {
    w.uint64(8, m.session);
  }
  if (m.paths !== undefined)
    for (const item of m.paths) {
      w.string(18, item);
    }
}

export function readEphemeralOwner(r: Reader): IEphemeralOwner {
  let sessionValue = 0;
  const pathsValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sessionValue = readUint64(r);
        break;
      case 18:
        pathsValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { session: sessionValue, paths: pathsValue };
}

/** Requests the state of the whole platform. */
export type IPlatformStatusRequest = Readonly<Record<never, never>>;
/** Codec of PlatformStatusRequest. */
export const PlatformStatusRequest: Codec<IPlatformStatusRequest> = codec(
  "PlatformStatusRequest",
  writePlatformStatusRequest,
  readPlatformStatusRequest,
);

export function writePlatformStatusRequest(
  _m: Encodable<IPlatformStatusRequest>,
  _w: Writer,
): void {}

export function readPlatformStatusRequest(r: Reader): IPlatformStatusRequest {
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {};
}

/** The platform as one node sees it. A verdict is good, bad or unknown. */
export interface IPlatformStatusResponse {
  /** The node that has asked the others. */
  readonly toldBy: string;
  /**
   * The worst verdict of the platform's parts. It can be bad although each finding is unknown: a
   * silent region has one finding, but its nodes are bad if their leaders have lost them too.
   */
  readonly verdict: string;
  /** What is wrong or not known, most severe first. Notices come last. */
  readonly findings: readonly IHealthFinding[];
  /** The nodes that could not be asked. */
  readonly unreachable: readonly string[];
  /** The clusters, the global tier first. */
  readonly clusters: readonly IClusterReport[];
  /** All members and edges. */
  readonly nodes: readonly INodeReport[];
  /** The lag of each cluster's mirrors. */
  readonly mirrors: readonly IMirrorLag[];
  /** The lag of each member behind its leader, where the leader has responded. */
  readonly members: readonly IMemberLag[];
  /** Whether each zone accepts writes. Empty if no node has supplied the zone table. */
  readonly zones: readonly IZoneReport[];
  /** The continuous backups of all clusters. Absent if none has reported. */
  readonly backups: IBackupStatus | undefined;
  /** The health of each store that the caller may read, by name. A witness lists none. */
  readonly stores: readonly IStoreHealth[];
}
/** Codec of PlatformStatusResponse. */
export const PlatformStatusResponse: Codec<IPlatformStatusResponse> = codec(
  "PlatformStatusResponse",
  writePlatformStatusResponse,
  readPlatformStatusResponse,
);

export function writePlatformStatusResponse(
  m: Encodable<IPlatformStatusResponse>,
  w: Writer,
): void {
  if (m.toldBy !== undefined && m.toldBy !== "") {
    w.string(10, m.toldBy);
  }
  if (m.verdict !== undefined && m.verdict !== "") {
    w.string(18, m.verdict);
  }
  if (m.findings !== undefined)
    for (const item of m.findings) {
      const start = w.begin(26);
      writeHealthFinding(item, w);
      w.end(start);
    }
  if (m.unreachable !== undefined)
    for (const item of m.unreachable) {
      w.string(34, item);
    }
  if (m.clusters !== undefined)
    for (const item of m.clusters) {
      const start = w.begin(42);
      writeClusterReport(item, w);
      w.end(start);
    }
  if (m.nodes !== undefined)
    for (const item of m.nodes) {
      const start = w.begin(50);
      writeNodeReport(item, w);
      w.end(start);
    }
  if (m.mirrors !== undefined)
    for (const item of m.mirrors) {
      const start = w.begin(58);
      writeMirrorLag(item, w);
      w.end(start);
    }
  if (m.members !== undefined)
    for (const item of m.members) {
      const start = w.begin(66);
      writeMemberLag(item, w);
      w.end(start);
    }
  if (m.zones !== undefined)
    for (const item of m.zones) {
      const start = w.begin(74);
      writeZoneReport(item, w);
      w.end(start);
    }
  if (m.backups !== undefined) {
    const start = w.begin(82);
    writeBackupStatus(m.backups, w);
    w.end(start);
  }
  if (m.stores !== undefined)
    for (const item of m.stores) {
      const start = w.begin(90);
      writeStoreHealth(item, w);
      w.end(start);
    }
}

export function readPlatformStatusResponse(r: Reader): IPlatformStatusResponse {
  let toldByValue = "";
  let verdictValue = "";
  const findingsValue: IHealthFinding[] = [];
  const unreachableValue: string[] = [];
  const clustersValue: IClusterReport[] = [];
  const nodesValue: INodeReport[] = [];
  const mirrorsValue: IMirrorLag[] = [];
  const membersValue: IMemberLag[] = [];
  const zonesValue: IZoneReport[] = [];
  let backupsValue: IBackupStatus | undefined;
  const storesValue: IStoreHealth[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        toldByValue = readString(r);
        break;
      case 18:
        verdictValue = readString(r);
        break;
      case 26:
        findingsValue.push(readNested(r, readHealthFinding));
        break;
      case 34:
        unreachableValue.push(readString(r));
        break;
      case 42:
        clustersValue.push(readNested(r, readClusterReport));
        break;
      case 50:
        nodesValue.push(readNested(r, readNodeReport));
        break;
      case 58:
        mirrorsValue.push(readNested(r, readMirrorLag));
        break;
      case 66:
        membersValue.push(readNested(r, readMemberLag));
        break;
      case 74:
        zonesValue.push(readNested(r, readZoneReport));
        break;
      case 82:
        backupsValue = readNested(r, readBackupStatus);
        break;
      case 90:
        storesValue.push(readNested(r, readStoreHealth));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    toldBy: toldByValue,
    verdict: verdictValue,
    findings: findingsValue,
    unreachable: unreachableValue,
    clusters: clustersValue,
    nodes: nodesValue,
    mirrors: mirrorsValue,
    members: membersValue,
    zones: zonesValue,
    backups: backupsValue,
    stores: storesValue,
  };
}

/** One thing that is wrong, or that could not be determined. */
export interface IHealthFinding {
  /** Kind of finding, such as node-silent, no-leader, cut-off or mirror-stale. */
  readonly kind: string;
  /** The verdict: bad or unknown. */
  readonly verdict: string;
  /** Whether it is only advice, which changes no verdict. */
  readonly isNotice: boolean;
  /** Name of the node, cluster or region, or the prefix of the zone. */
  readonly subject: string;
  /** One sentence that names the subject, the cause and the remedy. */
  readonly text: string;
}
/** Codec of HealthFinding. */
export const HealthFinding: Codec<IHealthFinding> = codec(
  "HealthFinding",
  writeHealthFinding,
  readHealthFinding,
);

export function writeHealthFinding(m: Encodable<IHealthFinding>, w: Writer): void {
  if (m.kind !== undefined && m.kind !== "") {
    w.string(10, m.kind);
  }
  if (m.verdict !== undefined && m.verdict !== "") {
    w.string(18, m.verdict);
  }
  if (m.isNotice !== undefined && m.isNotice !== false) {
    w.bool(24, m.isNotice);
  }
  if (m.subject !== undefined && m.subject !== "") {
    w.string(34, m.subject);
  }
  if (m.text !== undefined && m.text !== "") {
    w.string(42, m.text);
  }
}

export function readHealthFinding(r: Reader): IHealthFinding {
  let kindValue = "";
  let verdictValue = "";
  let isNoticeValue = false;
  let subjectValue = "";
  let textValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        kindValue = readString(r);
        break;
      case 18:
        verdictValue = readString(r);
        break;
      case 24:
        isNoticeValue = r.uint32() !== 0;
        break;
      case 34:
        subjectValue = readString(r);
        break;
      case 42:
        textValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    kind: kindValue,
    verdict: verdictValue,
    isNotice: isNoticeValue,
    subject: subjectValue,
    text: textValue,
  };
}

/** The health of a cluster. */
export interface IClusterReport {
  /** Name of the cluster. */
  readonly name: string;
  /** Whether it accepts writes. */
  readonly verdict: string;
  /** Why the verdict is not good. */
  readonly reason: string;
  /** One of writable, refusing, leaderless, down and unknown. */
  readonly state: string;
  /** The leader, if it has confirmed that it leads. */
  readonly leader: string;
  /** Groups only: whether it would survive the loss of its leader's region. */
  readonly failoverVerdict: string;
  /** Why that verdict is not good. */
  readonly failoverReason: string;
}
/** Codec of ClusterReport. */
export const ClusterReport: Codec<IClusterReport> = codec(
  "ClusterReport",
  writeClusterReport,
  readClusterReport,
);

export function writeClusterReport(m: Encodable<IClusterReport>, w: Writer): void {
  if (m.name !== undefined && m.name !== "") {
    w.string(10, m.name);
  }
  if (m.verdict !== undefined && m.verdict !== "") {
    w.string(18, m.verdict);
  }
  if (m.reason !== undefined && m.reason !== "") {
    w.string(26, m.reason);
  }
  if (m.state !== undefined && m.state !== "") {
    w.string(34, m.state);
  }
  if (m.leader !== undefined && m.leader !== "") {
    w.string(42, m.leader);
  }
  if (m.failoverVerdict !== undefined && m.failoverVerdict !== "") {
    w.string(50, m.failoverVerdict);
  }
  if (m.failoverReason !== undefined && m.failoverReason !== "") {
    w.string(58, m.failoverReason);
  }
}

export function readClusterReport(r: Reader): IClusterReport {
  let nameValue = "";
  let verdictValue = "";
  let reasonValue = "";
  let stateValue = "";
  let leaderValue = "";
  let failoverVerdictValue = "";
  let failoverReasonValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nameValue = readString(r);
        break;
      case 18:
        verdictValue = readString(r);
        break;
      case 26:
        reasonValue = readString(r);
        break;
      case 34:
        stateValue = readString(r);
        break;
      case 42:
        leaderValue = readString(r);
        break;
      case 50:
        failoverVerdictValue = readString(r);
        break;
      case 58:
        failoverReasonValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    name: nameValue,
    verdict: verdictValue,
    reason: reasonValue,
    state: stateValue,
    leader: leaderValue,
    failoverVerdict: failoverVerdictValue,
    failoverReason: failoverReasonValue,
  };
}

/** The health and the state of a node. */
export interface INodeReport {
  /** Name of the node. */
  readonly node: string;
  /** Region of the node. */
  readonly region: string;
  /** Role of the node. */
  readonly role: string;
  /** Cluster that the node belongs to or follows. */
  readonly cluster: string;
  /** The host:port at which it was asked. */
  readonly address: string;
  /** Whether it is current, and has no alarm. */
  readonly verdict: string;
  /** Why the verdict is not good. */
  readonly reason: string;
  /** One of up, down and silent. */
  readonly presence: string;
  /** Whether it has responded, and its /readyz would report it ready. */
  readonly isReady: boolean;
  /** Its own state. Absent if it did not respond. */
  readonly status: IStatusResponse | undefined;
  /** Why it did not respond. */
  readonly error: string;
}
/** Codec of NodeReport. */
export const NodeReport: Codec<INodeReport> = codec("NodeReport", writeNodeReport, readNodeReport);

export function writeNodeReport(m: Encodable<INodeReport>, w: Writer): void {
  if (m.node !== undefined && m.node !== "") {
    w.string(10, m.node);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(18, m.region);
  }
  if (m.role !== undefined && m.role !== "") {
    w.string(26, m.role);
  }
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(34, m.cluster);
  }
  if (m.address !== undefined && m.address !== "") {
    w.string(42, m.address);
  }
  if (m.verdict !== undefined && m.verdict !== "") {
    w.string(50, m.verdict);
  }
  if (m.reason !== undefined && m.reason !== "") {
    w.string(58, m.reason);
  }
  if (m.presence !== undefined && m.presence !== "") {
    w.string(66, m.presence);
  }
  if (m.isReady !== undefined && m.isReady !== false) {
    w.bool(72, m.isReady);
  }
  if (m.status !== undefined) {
    const start = w.begin(82);
    writeStatusResponse(m.status, w);
    w.end(start);
  }
  if (m.error !== undefined && m.error !== "") {
    w.string(90, m.error);
  }
}

export function readNodeReport(r: Reader): INodeReport {
  let nodeValue = "";
  let regionValue = "";
  let roleValue = "";
  let clusterValue = "";
  let addressValue = "";
  let verdictValue = "";
  let reasonValue = "";
  let presenceValue = "";
  let isReadyValue = false;
  let statusValue: IStatusResponse | undefined;
  let errorValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        nodeValue = readString(r);
        break;
      case 18:
        regionValue = readString(r);
        break;
      case 26:
        roleValue = readString(r);
        break;
      case 34:
        clusterValue = readString(r);
        break;
      case 42:
        addressValue = readString(r);
        break;
      case 50:
        verdictValue = readString(r);
        break;
      case 58:
        reasonValue = readString(r);
        break;
      case 66:
        presenceValue = readString(r);
        break;
      case 72:
        isReadyValue = r.uint32() !== 0;
        break;
      case 82:
        statusValue = readNested(r, readStatusResponse);
        break;
      case 90:
        errorValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    node: nodeValue,
    region: regionValue,
    role: roleValue,
    cluster: clusterValue,
    address: addressValue,
    verdict: verdictValue,
    reason: reasonValue,
    presence: presenceValue,
    isReady: isReadyValue,
    status: statusValue,
    error: errorValue,
  };
}

/** How far a cluster's mirror of another lags. */
export interface IMirrorLag {
  /** The cluster that holds the mirror. */
  readonly region: string;
  /** The mirrored cluster. */
  readonly origin: string;
  /** Whether the mirror is at most 10 s old. */
  readonly verdict: string;
  /** Why the verdict is not good. */
  readonly reason: string;
  /** Upper bound on the mirror's age, or -1 if it is not known. */
  readonly ageMs: number;
  /** Number of entries that the mirror lacks, or -1 if it is not known. */
  readonly behind: number;
}
/** Codec of MirrorLag. */
export const MirrorLag: Codec<IMirrorLag> = codec("MirrorLag", writeMirrorLag, readMirrorLag);

export function writeMirrorLag(m: Encodable<IMirrorLag>, w: Writer): void {
  if (m.region !== undefined && m.region !== "") {
    w.string(10, m.region);
  }
  if (m.origin !== undefined && m.origin !== "") {
    w.string(18, m.origin);
  }
  if (m.verdict !== undefined && m.verdict !== "") {
    w.string(26, m.verdict);
  }
  if (m.reason !== undefined && m.reason !== "") {
    w.string(34, m.reason);
  }
  if (m.ageMs !== undefined && m.ageMs !== 0) {
    w.double(41, m.ageMs);
  }
  if (m.behind !== undefined && m.behind !== 0) {
    w.double(49, m.behind);
  }
}

export function readMirrorLag(r: Reader): IMirrorLag {
  let regionValue = "";
  let originValue = "";
  let verdictValue = "";
  let reasonValue = "";
  let ageMsValue = 0;
  let behindValue = 0;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        regionValue = readString(r);
        break;
      case 18:
        originValue = readString(r);
        break;
      case 26:
        verdictValue = readString(r);
        break;
      case 34:
        reasonValue = readString(r);
        break;
      case 41:
        ageMsValue = r.double();
        break;
      case 49:
        behindValue = r.double();
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    region: regionValue,
    origin: originValue,
    verdict: verdictValue,
    reason: reasonValue,
    ageMs: ageMsValue,
    behind: behindValue,
  };
}

/** How far a member lags behind its leader. */
export interface IMemberLag {
  /** Name of the cluster. */
  readonly cluster: string;
  /** Name of the member. */
  readonly node: string;
  /** Number of entries that it lacks. */
  readonly behind: number;
  /** Whether the leader has heard from it within an election timeout. */
  readonly active: boolean;
}
/** Codec of MemberLag. */
export const MemberLag: Codec<IMemberLag> = codec("MemberLag", writeMemberLag, readMemberLag);

export function writeMemberLag(m: Encodable<IMemberLag>, w: Writer): void {
  if (m.cluster !== undefined && m.cluster !== "") {
    w.string(10, m.cluster);
  }
  if (m.node !== undefined && m.node !== "") {
    w.string(18, m.node);
  }
  if (m.behind !== undefined && m.behind !== 0) {
    w.uint64(24, m.behind);
  }
  if (m.active !== undefined && m.active !== false) {
    w.bool(32, m.active);
  }
}

export function readMemberLag(r: Reader): IMemberLag {
  let clusterValue = "";
  let nodeValue = "";
  let behindValue = 0;
  let activeValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        clusterValue = readString(r);
        break;
      case 18:
        nodeValue = readString(r);
        break;
      case 24:
        behindValue = readUint64(r);
        break;
      case 32:
        activeValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { cluster: clusterValue, node: nodeValue, behind: behindValue, active: activeValue };
}

/** The health of a zone. */
export interface IZoneReport {
  /** Prefix of the zone. */
  readonly prefix: string;
  /** The cluster that orders its writes. Empty for an eventual zone. */
  readonly owner: string;
  /** Whether it accepts writes. */
  readonly verdict: string;
  /** Why the verdict is not good. */
  readonly reason: string;
  /** If its owner is lost, the command to run if the owner will not return. */
  readonly remedy: string;
}
/** Codec of ZoneReport. */
export const ZoneReport: Codec<IZoneReport> = codec("ZoneReport", writeZoneReport, readZoneReport);

export function writeZoneReport(m: Encodable<IZoneReport>, w: Writer): void {
  if (m.prefix !== undefined && m.prefix !== "") {
    w.string(10, m.prefix);
  }
  if (m.owner !== undefined && m.owner !== "") {
    w.string(18, m.owner);
  }
  if (m.verdict !== undefined && m.verdict !== "") {
    w.string(26, m.verdict);
  }
  if (m.reason !== undefined && m.reason !== "") {
    w.string(34, m.reason);
  }
  if (m.remedy !== undefined && m.remedy !== "") {
    w.string(42, m.remedy);
  }
}

export function readZoneReport(r: Reader): IZoneReport {
  let prefixValue = "";
  let ownerValue = "";
  let verdictValue = "";
  let reasonValue = "";
  let remedyValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        prefixValue = readString(r);
        break;
      case 18:
        ownerValue = readString(r);
        break;
      case 26:
        verdictValue = readString(r);
        break;
      case 34:
        reasonValue = readString(r);
        break;
      case 42:
        remedyValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    prefix: prefixValue,
    owner: ownerValue,
    verdict: verdictValue,
    reason: reasonValue,
    remedy: remedyValue,
  };
}

/** Requests the events of the whole platform. */
export interface IFollowEventsRequest {
  /** Omits events that ended before this Unix time. 0 starts with the oldest retained event. */
  readonly sinceMs: number;
  /** Streams only events of this kind, such as election. */
  readonly kind: string;
  /** Ends the stream after the past events. */
  readonly pastOnly: boolean;
}
/** Codec of FollowEventsRequest. */
export const FollowEventsRequest: Codec<IFollowEventsRequest> = codec(
  "FollowEventsRequest",
  writeFollowEventsRequest,
  readFollowEventsRequest,
);

export function writeFollowEventsRequest(m: Encodable<IFollowEventsRequest>, w: Writer): void {
  if (m.sinceMs !== undefined && m.sinceMs !== 0) {
    w.uint64(8, m.sinceMs);
  }
  if (m.kind !== undefined && m.kind !== "") {
    w.string(18, m.kind);
  }
  if (m.pastOnly !== undefined && m.pastOnly !== false) {
    w.bool(24, m.pastOnly);
  }
}

export function readFollowEventsRequest(r: Reader): IFollowEventsRequest {
  let sinceMsValue = 0;
  let kindValue = "";
  let pastOnlyValue = false;
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        sinceMsValue = readUint64(r);
        break;
      case 18:
        kindValue = readString(r);
        break;
      case 24:
        pastOnlyValue = r.uint32() !== 0;
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { sinceMs: sinceMsValue, kind: kindValue, pastOnly: pastOnlyValue };
}

/**
 * Events that have started or ended. A message also comes at the start of the stream, and whenever
 * `unreachable` changes.
 */
export interface IPlatformEvents {
  /** The events, oldest first. */
  readonly events: readonly IPlatformEvent[];
  /** The nodes that could not be asked. Their events follow when they respond. */
  readonly unreachable: readonly string[];
}
/** Codec of PlatformEvents. */
export const PlatformEvents: Codec<IPlatformEvents> = codec(
  "PlatformEvents",
  writePlatformEvents,
  readPlatformEvents,
);

export function writePlatformEvents(m: Encodable<IPlatformEvents>, w: Writer): void {
  if (m.events !== undefined)
    for (const item of m.events) {
      const start = w.begin(10);
      writePlatformEvent(item, w);
      w.end(start);
    }
  if (m.unreachable !== undefined)
    for (const item of m.unreachable) {
      w.string(18, item);
    }
}

export function readPlatformEvents(r: Reader): IPlatformEvents {
  const eventsValue: IPlatformEvent[] = [];
  const unreachableValue: string[] = [];
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        eventsValue.push(readNested(r, readPlatformEvent));
        break;
      case 18:
        unreachableValue.push(readString(r));
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return { events: eventsValue, unreachable: unreachableValue };
}

/** An event, merged from the reports of the nodes that observed it. */
export interface IPlatformEvent {
  /** Identifies the event. A later message with the same ID replaces an earlier one. */
  readonly id: string;
  /** Kind of event, as in `Event`. */
  readonly kind: string;
  /** Severity: info, warning or bad. */
  readonly level: string;
  /** One-sentence description of the event. */
  readonly text: string;
  /** Cause, if known. */
  readonly cause: string;
  /** Affected region, if any. */
  readonly region: string;
  /** Start time, in Unix milliseconds. */
  readonly fromMs: number;
  /** End time, in Unix milliseconds; 0 while the event is active. */
  readonly toMs: number;
  /** The nodes that reported it. */
  readonly seenBy: readonly string[];
  /** Supporting data as JSON. Empty for most events. */
  readonly evidence: string;
}
/** Codec of PlatformEvent. */
export const PlatformEvent: Codec<IPlatformEvent> = codec(
  "PlatformEvent",
  writePlatformEvent,
  readPlatformEvent,
);

export function writePlatformEvent(m: Encodable<IPlatformEvent>, w: Writer): void {
  if (m.id !== undefined && m.id !== "") {
    w.string(10, m.id);
  }
  if (m.kind !== undefined && m.kind !== "") {
    w.string(18, m.kind);
  }
  if (m.level !== undefined && m.level !== "") {
    w.string(26, m.level);
  }
  if (m.text !== undefined && m.text !== "") {
    w.string(34, m.text);
  }
  if (m.cause !== undefined && m.cause !== "") {
    w.string(42, m.cause);
  }
  if (m.region !== undefined && m.region !== "") {
    w.string(50, m.region);
  }
  if (m.fromMs !== undefined && m.fromMs !== 0) {
    w.uint64(56, m.fromMs);
  }
  if (m.toMs !== undefined && m.toMs !== 0) {
    w.uint64(64, m.toMs);
  }
  if (m.seenBy !== undefined)
    for (const item of m.seenBy) {
      w.string(74, item);
    }
  if (m.evidence !== undefined && m.evidence !== "") {
    w.string(82, m.evidence);
  }
}

export function readPlatformEvent(r: Reader): IPlatformEvent {
  let idValue = "";
  let kindValue = "";
  let levelValue = "";
  let textValue = "";
  let causeValue = "";
  let regionValue = "";
  let fromMsValue = 0;
  let toMsValue = 0;
  const seenByValue: string[] = [];
  let evidenceValue = "";
  while (r.pos < r.len) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        idValue = readString(r);
        break;
      case 18:
        kindValue = readString(r);
        break;
      case 26:
        levelValue = readString(r);
        break;
      case 34:
        textValue = readString(r);
        break;
      case 42:
        causeValue = readString(r);
        break;
      case 50:
        regionValue = readString(r);
        break;
      case 56:
        fromMsValue = readUint64(r);
        break;
      case 64:
        toMsValue = readUint64(r);
        break;
      case 74:
        seenByValue.push(readString(r));
        break;
      case 82:
        evidenceValue = readString(r);
        break;
      default:
        r.skipType(tag & 7, 0, tag >>> 3);
    }
  }
  return {
    id: idValue,
    kind: kindValue,
    level: levelValue,
    text: textValue,
    cause: causeValue,
    region: regionValue,
    fromMs: fromMsValue,
    toMs: toMsValue,
    seenBy: seenByValue,
    evidence: evidenceValue,
  };
}

/**
 * Inspects and operates a platform. Every node serves this API, and clients use it to discover
 * nodes.
 */
export const AdminService: {
  /** Returns the state of this node. */
  readonly status: Method<IStatusRequest, IStatusResponse>;
  /** Returns all nodes and zones known to this node. */
  readonly topology: Method<ITopologyRequest, ITopologyResponse>;
  /** Lists the quotas, with their usage in this node's tree. Served by cluster members. */
  readonly quotas: Method<IQuotasRequest, IQuotasResponse>;
  /** Lists all zones, or returns the zone that contains a path. */
  readonly zones: Method<IZonesRequest, IZonesResponse>;
  /** Previews a zone change without applying it. */
  readonly planZone: Method<IPlanZoneRequest, IZonePlan>;
  /**
   * Creates a zone, or updates the given settings. Fails if the platform or the existing data is
   * incompatible.
   */
  readonly putZone: Method<IPutZoneRequest, IZonePlan>;
  /** Deletes a zone. Its paths inherit the parent zone's policy. */
  readonly removeZone: Method<IRemoveZoneRequest, IZonePlan>;
  /**
   * Moves a zone to another region or group. The move continues if the caller disconnects;
   * `Zones` reports it as `moving` until it ends.
   */
  readonly moveZone: Method<IMoveZoneRequest, IZoneMove>;
  /**
   * Adds a running regional cluster to the platform. The other clusters start following it without
   * a restart.
   */
  readonly addRegion: Method<IAddRegionRequest, IRegionChange>;
  /** Removes a region permanently. Fails, with the reasons, while the platform still depends on it. */
  readonly removeRegion: Method<IRemoveRegionRequest, IRegionChange>;
  /** Adds a running group to the platform, so that strict zones can name it as their home. */
  readonly addGroup: Method<IAddGroupRequest, IRegionChange>;
  /** Removes a group permanently. Fails, with the reasons, while a zone depends on it. */
  readonly removeGroup: Method<IRemoveGroupRequest, IRegionChange>;
  /** Transfers the leadership of this node's cluster to another member. Call it on the leader. */
  readonly transferLeadership: Method<ITransferLeadershipRequest, ITransferLeadershipResponse>;
  /** Lists the sessions of this node's cluster. Served by members that store the tree. */
  readonly sessions: Method<ISessionsRequest, ISessionsResponse>;
  /**
   * Ends a session and deletes its ephemeral znodes. Served by members that store the tree; returns
   * once committed. Ending an unknown session succeeds.
   */
  readonly endSession: Method<IEndSessionRequest, IEndSessionResponse>;
  /** Lists the members of this node's cluster. The leader also reports their progress. */
  readonly members: Method<IMembersRequest, IMembersResponse>;
  /**
   * Applies several membership changes in one step. Call it on the leader. Returns once the change
   * is committed and no joint configuration remains. The call is idempotent.
   */
  readonly changeMembers: Method<IChangeMembersRequest, IChangeMembersResponse>;
  /**
   * Pins the leadership to one site, or releases the hold. Call it on the leader. Returns once
   * committed.
   */
  readonly holdLeadership: Method<IHoldLeadershipRequest, IHoldLeadershipResponse>;
  /**
   * Makes this voter campaign despite a leadership hold, for use when the site that holds
   * leadership is down. Returns once a leader is elected. Fails if this node cannot vote or still
   * hears from a leader.
   */
  readonly standForElection: Method<IStandForElectionRequest, IStandForElectionResponse>;
  /**
   * Starts a new incarnation of the cluster with only this node's site, after the other sites are
   * lost. Writes that exist only on those sites are lost. Call it on a voter of the site; a
   * majority of the site must agree.
   */
  readonly forcePromote: Method<IForcePromoteRequest, IForcePromoteResponse>;
  /**
   * Enables this release's storage formats in this node's cluster. Earlier releases cannot run on
   * its data afterwards. Call it on the leader. Fails until every member has shown that it can read
   * the new formats.
   */
  readonly finalizeUpgrade: Method<IFinalizeUpgradeRequest, IFinalizeUpgradeResponse>;
  /** Lists this node's ZooKeeper and etcd listeners, and their clients. */
  readonly doors: Method<IDoorsRequest, IDoorsResponse>;
  /** Lists the stores. `MoveZone` with its root moves a store. */
  readonly stores: Method<IStoresRequest, IStoresResponse>;
  /** Measures a store, at a member of the cluster that serves it. */
  readonly measureStore: Method<IStoreFactsRequest, IStoreFacts>;
  /** Creates a store with its zone and its quota, and waits for its doors. */
  readonly createStore: Method<ICreateStoreRequest, IStore>;
  /** Removes a store, which closes its doors. */
  readonly removeStore: Method<IRemoveStoreRequest, IStore>;
  /** Runs the checks of `RemoveStore`, returns the store that it would remove, and changes nothing. */
  readonly planStoreRemoval: Method<IRemoveStoreRequest, IStore>;
  /** Changes the settings of a store while it serves, and waits for its doors. */
  readonly setStore: Method<ISetStoreRequest, IStore>;
  /** Takes one step of replacing a store's content, or of creating a store with content. */
  readonly restoreStore: Method<IRestoreStoreRequest, IRestoreStoreResponse>;
  /** Passes work on a store from one node to another. Programs use the methods above. */
  readonly workOnStore: Method<IStoreWorkRequest, IStoreWorkResponse>;
  /**
   * Lists the events that this node recorded: elections, partitions, node failures, operator
   * actions and alarms. Events survive restarts.
   */
  readonly events: Method<IEventsRequest, IEventsResponse>;
  /** Records an event from an operator or a tool on this node. */
  readonly noteEvent: Method<INoteEventRequest, INoteEventResponse>;
  /** Returns this node's operation counts and cross-region traffic since it started. */
  readonly usage: Method<IUsageRequest, IUsageResponse>;
  /**
   * Switches a root's primary backend, or suspends failover. Call it on the region's leader.
   * Returns once the request is committed; `Status` reports the progress.
   */
  readonly changeAuthority: Method<IChangeAuthorityRequest, IChangeAuthorityResponse>;
  /**
   * Makes the doors of this node's cluster report revisions and zxids above those of another
   * system. Returns once committed.
   */
  readonly raiseRevisions: Method<IRaiseRevisionsRequest, IRaiseRevisionsResponse>;
  /**
   * Rewrites this member's files under its current encryption key, and reports whether it still
   * needs an older key. Returns once the files are durable.
   */
  readonly retireKey: Method<IRetireKeyRequest, IRetireKeyResponse>;
  /** Returns this node's audit records. */
  readonly audit: Method<IAuditRequest, IAuditResponse>;
  /** Returns this node's runtime, configuration and metrics, without secrets, for a bug report. */
  readonly diagnostics: Method<IDiagnosticsRequest, IDiagnosticsResponse>;
  /** Changes the minimum severity that this node logs, until it restarts. `Status` reports it. */
  readonly setLogLevel: Method<ISetLogLevelRequest, ISetLogLevelResponse>;
  /** Asks all nodes for their state, and judges the platform's health, lag and readiness. */
  readonly platformStatus: Method<IPlatformStatusRequest, IPlatformStatusResponse>;
  /** Streams the merged events of all nodes: first the past ones, then each as it starts or ends. */
  readonly followEvents: Method<IFollowEventsRequest, IPlatformEvents>;
  /** Lists the quotas, each with its usage at the cluster that enforces it. */
  readonly listQuotas: Method<IListQuotasRequest, IListQuotasResponse>;
  /** Sets the quota of a subtree, and waits until it is enforced. */
  readonly setQuota: Method<ISetQuotaRequest, ISetQuotaResponse>;
  /** Removes the quota of a subtree. */
  readonly removeQuota: Method<IRemoveQuotaRequest, IRemoveQuotaResponse>;
  /** Returns the access rules. */
  readonly getAccessRules: Method<IGetAccessRulesRequest, IAccessPolicy>;
  /** Grants a rule or a role to an identity. The first grant denies all that no rule permits. */
  readonly grantAccess: Method<IChangeAccessRequest, IAccessPolicy>;
  /** Revokes a rule or a role from an identity. */
  readonly revokeAccess: Method<IChangeAccessRequest, IAccessPolicy>;
  /** Tells whether a caller may use a verb on a path, and by which rule. */
  readonly testAccess: Method<ITestAccessRequest, ITestAccessResponse>;
  /** Replaces the list of subtrees whose writes are audited. The platform needs access rules. */
  readonly auditWrites: Method<IAuditWritesRequest, IAccessPolicy>;
  /** Lists the revoked certificates. */
  readonly listRevocations: Method<IListRevocationsRequest, IRevocationList>;
  /** Revokes an identity or one certificate. Requires the admin role. */
  readonly revokeCertificate: Method<IRevokeCertificateRequest, IRevocationList>;
  /** Undoes a revocation. Requires the admin role. */
  readonly reinstateCertificate: Method<IReinstateCertificateRequest, IRevocationList>;
  /** Issues a bearer token, which all nodes with the same `tokens.issuingKey` accept. */
  readonly issueToken: Method<IIssueTokenRequest, IIssueTokenResponse>;
  /** Lists the bearer tokens from `IssueToken`. */
  readonly listTokens: Method<IListTokensRequest, ITokenList>;
  /** Revokes a bearer token from `IssueToken`, and returns the remaining ones. */
  readonly revokeToken: Method<IRevokeTokenRequest, ITokenList>;
  /** Lists the entities of a directory with their home regions, from the nearest mirror. */
  readonly listHomes: Method<IListHomesRequest, IListHomesResponse>;
  /** Returns the home region of an entity. */
  readonly getHome: Method<IGetHomeRequest, IHome>;
  /** Creates an entity in its home region. */
  readonly createHome: Method<IPlaceHomeRequest, IHome>;
  /** Moves an entity with its data. If the call is interrupted, the next one finishes the move. */
  readonly moveHome: Method<IPlaceHomeRequest, IMoveHomeResponse>;
  /** Lists the values that lost a conflict, in all regions. */
  readonly listJournal: Method<IListJournalRequest, IListJournalResponse>;
  /** Writes a value that lost back to its znode. */
  readonly restoreJournalEntry: Method<IRestoreJournalEntryRequest, IRestoreJournalEntryResponse>;
  /** Lists the writes that regions accepted while they were cut off, with their outcomes. */
  readonly listProvisionalWrites: Method<
    IListProvisionalWritesRequest,
    IListProvisionalWritesResponse
  >;
  /**
   * Records in this node's cluster how far a continuous backup can be restored. The backup agent
   * calls it. Requires the admin role, and returns once committed.
   */
  readonly reportBackup: Method<IReportBackupRequest, IReportBackupResponse>;
  /**
   * Makes this node's cluster forget continuous backups. It deletes no file. Requires the admin
   * role, and returns once committed.
   */
  readonly forgetBackup: Method<IForgetBackupRequest, IForgetBackupResponse>;
} = {
  status: {
    path: "/meridian.v1.Admin/Status",
    request: StatusRequest,
    response: StatusResponse,
    requestStream: false,
    responseStream: false,
  },
  topology: {
    path: "/meridian.v1.Admin/Topology",
    request: TopologyRequest,
    response: TopologyResponse,
    requestStream: false,
    responseStream: false,
  },
  quotas: {
    path: "/meridian.v1.Admin/Quotas",
    request: QuotasRequest,
    response: QuotasResponse,
    requestStream: false,
    responseStream: false,
  },
  zones: {
    path: "/meridian.v1.Admin/Zones",
    request: ZonesRequest,
    response: ZonesResponse,
    requestStream: false,
    responseStream: false,
  },
  planZone: {
    path: "/meridian.v1.Admin/PlanZone",
    request: PlanZoneRequest,
    response: ZonePlan,
    requestStream: false,
    responseStream: false,
  },
  putZone: {
    path: "/meridian.v1.Admin/PutZone",
    request: PutZoneRequest,
    response: ZonePlan,
    requestStream: false,
    responseStream: false,
  },
  removeZone: {
    path: "/meridian.v1.Admin/RemoveZone",
    request: RemoveZoneRequest,
    response: ZonePlan,
    requestStream: false,
    responseStream: false,
  },
  moveZone: {
    path: "/meridian.v1.Admin/MoveZone",
    request: MoveZoneRequest,
    response: ZoneMove,
    requestStream: false,
    responseStream: false,
  },
  addRegion: {
    path: "/meridian.v1.Admin/AddRegion",
    request: AddRegionRequest,
    response: RegionChange,
    requestStream: false,
    responseStream: false,
  },
  removeRegion: {
    path: "/meridian.v1.Admin/RemoveRegion",
    request: RemoveRegionRequest,
    response: RegionChange,
    requestStream: false,
    responseStream: false,
  },
  addGroup: {
    path: "/meridian.v1.Admin/AddGroup",
    request: AddGroupRequest,
    response: RegionChange,
    requestStream: false,
    responseStream: false,
  },
  removeGroup: {
    path: "/meridian.v1.Admin/RemoveGroup",
    request: RemoveGroupRequest,
    response: RegionChange,
    requestStream: false,
    responseStream: false,
  },
  transferLeadership: {
    path: "/meridian.v1.Admin/TransferLeadership",
    request: TransferLeadershipRequest,
    response: TransferLeadershipResponse,
    requestStream: false,
    responseStream: false,
  },
  sessions: {
    path: "/meridian.v1.Admin/Sessions",
    request: SessionsRequest,
    response: SessionsResponse,
    requestStream: false,
    responseStream: false,
  },
  endSession: {
    path: "/meridian.v1.Admin/EndSession",
    request: EndSessionRequest,
    response: EndSessionResponse,
    requestStream: false,
    responseStream: false,
  },
  members: {
    path: "/meridian.v1.Admin/Members",
    request: MembersRequest,
    response: MembersResponse,
    requestStream: false,
    responseStream: false,
  },
  changeMembers: {
    path: "/meridian.v1.Admin/ChangeMembers",
    request: ChangeMembersRequest,
    response: ChangeMembersResponse,
    requestStream: false,
    responseStream: false,
  },
  holdLeadership: {
    path: "/meridian.v1.Admin/HoldLeadership",
    request: HoldLeadershipRequest,
    response: HoldLeadershipResponse,
    requestStream: false,
    responseStream: false,
  },
  standForElection: {
    path: "/meridian.v1.Admin/StandForElection",
    request: StandForElectionRequest,
    response: StandForElectionResponse,
    requestStream: false,
    responseStream: false,
  },
  forcePromote: {
    path: "/meridian.v1.Admin/ForcePromote",
    request: ForcePromoteRequest,
    response: ForcePromoteResponse,
    requestStream: false,
    responseStream: false,
  },
  finalizeUpgrade: {
    path: "/meridian.v1.Admin/FinalizeUpgrade",
    request: FinalizeUpgradeRequest,
    response: FinalizeUpgradeResponse,
    requestStream: false,
    responseStream: false,
  },
  doors: {
    path: "/meridian.v1.Admin/Doors",
    request: DoorsRequest,
    response: DoorsResponse,
    requestStream: false,
    responseStream: false,
  },
  stores: {
    path: "/meridian.v1.Admin/Stores",
    request: StoresRequest,
    response: StoresResponse,
    requestStream: false,
    responseStream: false,
  },
  measureStore: {
    path: "/meridian.v1.Admin/MeasureStore",
    request: StoreFactsRequest,
    response: StoreFacts,
    requestStream: false,
    responseStream: false,
  },
  createStore: {
    path: "/meridian.v1.Admin/CreateStore",
    request: CreateStoreRequest,
    response: Store,
    requestStream: false,
    responseStream: false,
  },
  removeStore: {
    path: "/meridian.v1.Admin/RemoveStore",
    request: RemoveStoreRequest,
    response: Store,
    requestStream: false,
    responseStream: false,
  },
  planStoreRemoval: {
    path: "/meridian.v1.Admin/PlanStoreRemoval",
    request: RemoveStoreRequest,
    response: Store,
    requestStream: false,
    responseStream: false,
  },
  setStore: {
    path: "/meridian.v1.Admin/SetStore",
    request: SetStoreRequest,
    response: Store,
    requestStream: false,
    responseStream: false,
  },
  restoreStore: {
    path: "/meridian.v1.Admin/RestoreStore",
    request: RestoreStoreRequest,
    response: RestoreStoreResponse,
    requestStream: false,
    responseStream: false,
  },
  workOnStore: {
    path: "/meridian.v1.Admin/WorkOnStore",
    request: StoreWorkRequest,
    response: StoreWorkResponse,
    requestStream: false,
    responseStream: false,
  },
  events: {
    path: "/meridian.v1.Admin/Events",
    request: EventsRequest,
    response: EventsResponse,
    requestStream: false,
    responseStream: false,
  },
  noteEvent: {
    path: "/meridian.v1.Admin/NoteEvent",
    request: NoteEventRequest,
    response: NoteEventResponse,
    requestStream: false,
    responseStream: false,
  },
  usage: {
    path: "/meridian.v1.Admin/Usage",
    request: UsageRequest,
    response: UsageResponse,
    requestStream: false,
    responseStream: false,
  },
  changeAuthority: {
    path: "/meridian.v1.Admin/ChangeAuthority",
    request: ChangeAuthorityRequest,
    response: ChangeAuthorityResponse,
    requestStream: false,
    responseStream: false,
  },
  raiseRevisions: {
    path: "/meridian.v1.Admin/RaiseRevisions",
    request: RaiseRevisionsRequest,
    response: RaiseRevisionsResponse,
    requestStream: false,
    responseStream: false,
  },
  retireKey: {
    path: "/meridian.v1.Admin/RetireKey",
    request: RetireKeyRequest,
    response: RetireKeyResponse,
    requestStream: false,
    responseStream: false,
  },
  audit: {
    path: "/meridian.v1.Admin/Audit",
    request: AuditRequest,
    response: AuditResponse,
    requestStream: false,
    responseStream: false,
  },
  diagnostics: {
    path: "/meridian.v1.Admin/Diagnostics",
    request: DiagnosticsRequest,
    response: DiagnosticsResponse,
    requestStream: false,
    responseStream: false,
  },
  setLogLevel: {
    path: "/meridian.v1.Admin/SetLogLevel",
    request: SetLogLevelRequest,
    response: SetLogLevelResponse,
    requestStream: false,
    responseStream: false,
  },
  platformStatus: {
    path: "/meridian.v1.Admin/PlatformStatus",
    request: PlatformStatusRequest,
    response: PlatformStatusResponse,
    requestStream: false,
    responseStream: false,
  },
  followEvents: {
    path: "/meridian.v1.Admin/FollowEvents",
    request: FollowEventsRequest,
    response: PlatformEvents,
    requestStream: false,
    responseStream: true,
  },
  listQuotas: {
    path: "/meridian.v1.Admin/ListQuotas",
    request: ListQuotasRequest,
    response: ListQuotasResponse,
    requestStream: false,
    responseStream: false,
  },
  setQuota: {
    path: "/meridian.v1.Admin/SetQuota",
    request: SetQuotaRequest,
    response: SetQuotaResponse,
    requestStream: false,
    responseStream: false,
  },
  removeQuota: {
    path: "/meridian.v1.Admin/RemoveQuota",
    request: RemoveQuotaRequest,
    response: RemoveQuotaResponse,
    requestStream: false,
    responseStream: false,
  },
  getAccessRules: {
    path: "/meridian.v1.Admin/GetAccessRules",
    request: GetAccessRulesRequest,
    response: AccessPolicy,
    requestStream: false,
    responseStream: false,
  },
  grantAccess: {
    path: "/meridian.v1.Admin/GrantAccess",
    request: ChangeAccessRequest,
    response: AccessPolicy,
    requestStream: false,
    responseStream: false,
  },
  revokeAccess: {
    path: "/meridian.v1.Admin/RevokeAccess",
    request: ChangeAccessRequest,
    response: AccessPolicy,
    requestStream: false,
    responseStream: false,
  },
  testAccess: {
    path: "/meridian.v1.Admin/TestAccess",
    request: TestAccessRequest,
    response: TestAccessResponse,
    requestStream: false,
    responseStream: false,
  },
  auditWrites: {
    path: "/meridian.v1.Admin/AuditWrites",
    request: AuditWritesRequest,
    response: AccessPolicy,
    requestStream: false,
    responseStream: false,
  },
  listRevocations: {
    path: "/meridian.v1.Admin/ListRevocations",
    request: ListRevocationsRequest,
    response: RevocationList,
    requestStream: false,
    responseStream: false,
  },
  revokeCertificate: {
    path: "/meridian.v1.Admin/RevokeCertificate",
    request: RevokeCertificateRequest,
    response: RevocationList,
    requestStream: false,
    responseStream: false,
  },
  reinstateCertificate: {
    path: "/meridian.v1.Admin/ReinstateCertificate",
    request: ReinstateCertificateRequest,
    response: RevocationList,
    requestStream: false,
    responseStream: false,
  },
  issueToken: {
    path: "/meridian.v1.Admin/IssueToken",
    request: IssueTokenRequest,
    response: IssueTokenResponse,
    requestStream: false,
    responseStream: false,
  },
  listTokens: {
    path: "/meridian.v1.Admin/ListTokens",
    request: ListTokensRequest,
    response: TokenList,
    requestStream: false,
    responseStream: false,
  },
  revokeToken: {
    path: "/meridian.v1.Admin/RevokeToken",
    request: RevokeTokenRequest,
    response: TokenList,
    requestStream: false,
    responseStream: false,
  },
  listHomes: {
    path: "/meridian.v1.Admin/ListHomes",
    request: ListHomesRequest,
    response: ListHomesResponse,
    requestStream: false,
    responseStream: false,
  },
  getHome: {
    path: "/meridian.v1.Admin/GetHome",
    request: GetHomeRequest,
    response: Home,
    requestStream: false,
    responseStream: false,
  },
  createHome: {
    path: "/meridian.v1.Admin/CreateHome",
    request: PlaceHomeRequest,
    response: Home,
    requestStream: false,
    responseStream: false,
  },
  moveHome: {
    path: "/meridian.v1.Admin/MoveHome",
    request: PlaceHomeRequest,
    response: MoveHomeResponse,
    requestStream: false,
    responseStream: false,
  },
  listJournal: {
    path: "/meridian.v1.Admin/ListJournal",
    request: ListJournalRequest,
    response: ListJournalResponse,
    requestStream: false,
    responseStream: false,
  },
  restoreJournalEntry: {
    path: "/meridian.v1.Admin/RestoreJournalEntry",
    request: RestoreJournalEntryRequest,
    response: RestoreJournalEntryResponse,
    requestStream: false,
    responseStream: false,
  },
  listProvisionalWrites: {
    path: "/meridian.v1.Admin/ListProvisionalWrites",
    request: ListProvisionalWritesRequest,
    response: ListProvisionalWritesResponse,
    requestStream: false,
    responseStream: false,
  },
  reportBackup: {
    path: "/meridian.v1.Admin/ReportBackup",
    request: ReportBackupRequest,
    response: ReportBackupResponse,
    requestStream: false,
    responseStream: false,
  },
  forgetBackup: {
    path: "/meridian.v1.Admin/ForgetBackup",
    request: ForgetBackupRequest,
    response: ForgetBackupResponse,
    requestStream: false,
    responseStream: false,
  },
};
