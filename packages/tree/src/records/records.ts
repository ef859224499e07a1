import { utf8Text } from "@meridian/merge";
import {
  accessPath,
  faultOfAcks,
  globalCluster,
  groupsPath,
  isWithin,
  parseZones,
  quotasPath,
  tablesPath,
  validatePrefix,
  zonesPath,
  type ZoneTable,
} from "@meridian/zones";
import { refuseLockout } from "../access/access-check.ts";
import { parseAccess } from "../access/access-table.ts";
import { tokensPath } from "../access/issued-tokens.ts";
import { faultOfRevocations, revocationsPath } from "../access/revocations.ts";
import { unconfirmedPath } from "../access/unconfirmed-restore.ts";
import { faultOfStranded } from "../earlier/stranded-writes.ts";
import type { Failure } from "../failure.ts";
import { parseQuotas } from "../quotas/quota-table.ts";
import type { State } from "../state.ts";
import { parseStores, storesPath } from "../stores/store-table.ts";
import { absencesPath } from "../zones/absences.ts";
import { identityPath } from "../zones/identity.ts";
import { regionsPath } from "../zones/region-list.ts";

/** A znode below `/meridian` on which the servers act, together with the paths below it. */
export interface SystemRecord {
  readonly path: string;
  /** `founder` is the leader that creates the record, once. A `restore` starts a cluster. */
  readonly writer: "operators" | "servers" | "founder" | "restore";
  /** Whether an operator may delete it. */
  readonly isOptional?: boolean;
  /** Ends the message of a refusal. */
  readonly remedy: string;
  /** Describes why data is invalid. Logs are replayed through it, so it must not get stricter. */
  readonly faultOf?: (
    data: Uint8Array,
    identities: readonly string[],
    state: State,
  ) => Fault | undefined;
}

/** Why a write is invalid: the message of a `BAD_ARGUMENTS`, or a whole refusal. */
export type Fault = string | Failure;

/** The refusal for a fault. */
export function refusalFor(fault: Fault): Failure {
  return typeof fault === "string" ? { code: "BAD_ARGUMENTS", message: fault } : fault;
}

/** The records of the cluster that stores the zone table. Each group has only its markers. */
export const systemRecords: readonly SystemRecord[] = [
  { path: zonesPath, writer: "operators", remedy: "use `meridian zone`", faultOf: faultOfZones },
  {
    path: quotasPath,
    writer: "operators",
    isOptional: true,
    remedy: "use `meridian quota`",
    faultOf: faultOfQuotas,
  },
  {
    path: accessPath,
    writer: "operators",
    isOptional: true,
    remedy: "use `meridian access`",
    faultOf: faultOfAccess,
  },
  {
    path: storesPath,
    writer: "servers",
    remedy: "use `meridian store`",
    faultOf: faultOfStores,
  },
  {
    path: revocationsPath,
    writer: "operators",
    remedy: "use `meridian certs revoke` or `meridian certs reinstate`",
    faultOf: faultOfRevocations,
  },
  {
    path: tokensPath,
    writer: "servers",
    remedy: "use `meridian token issue` or `meridian token revoke`",
  },
  {
    path: unconfirmedPath,
    writer: "restore",
    isOptional: true,
    remedy: "`meridian access confirm` deletes it",
  },
  { path: regionsPath, writer: "servers", remedy: "use `meridian region` or `meridian group`" },
  {
    path: absencesPath,
    writer: "servers",
    remedy: "a region leaves this list once it has resynced",
  },
  markersOf(globalCluster),
  { path: identityPath, writer: "founder", remedy: "it identifies this platform" },
];

/** The record of how far a group has settled the provisional writes of each region. */
export function markersOf(group: string): SystemRecord {
  const path = `${group === globalCluster ? tablesPath : `${groupsPath}/${group}`}/provisional`;
  return { path, writer: "servers", remedy: "regions settle their provisional writes themselves" };
}

/** The record at or above a path, if there is one. */
export function recordAt(path: string): SystemRecord | undefined {
  return path.startsWith(tablesPath)
    ? recordsNear(path).find((it) => isWithin(path, it.path))
    : undefined;
}

/** The platform's records, with those of the group that a path names. */
export function recordsNear(path: string): readonly SystemRecord[] {
  if (!path.startsWith(`${groupsPath}/`)) return systemRecords;
  const [group = ""] = path.slice(groupsPath.length + 1).split("/", 1);
  return [...systemRecords, markersOf(group)];
}

/** Checks a new zone table. The table governs every node, so only a valid one is accepted. */
function faultOfZones(data: Uint8Array, _: unknown, state: State): string | undefined {
  const table = parseZones(utf8Text(data));
  if (typeof table === "string") return table;
  const fault = faultOfTable(state, table);
  if (fault !== undefined) return fault;
  const { epoch } = state.zones.placements;
  if (epoch === 0) return faultOfStranded(state, table);
  if (table.placements.epoch > epoch) return undefined;
  return "this write of the zone table has not been through a handover: use `meridian zone put`";
}

/** Checks a new quota table. Bytes that are not text must not be mistaken for an empty table. */
function faultOfQuotas(data: Uint8Array): string | undefined {
  const text = utf8Text(data);
  if (text === "" && data.byteLength > 0) return "the quota table must be JSON";
  const quotas = parseQuotas(text);
  return typeof quotas === "string" ? quotas : undefined;
}

function faultOfStores(data: Uint8Array): string | undefined {
  const stores = parseStores(utf8Text(data));
  return typeof stores === "string" ? stores : undefined;
}

/** Checks new access rules. They must be valid, and must not lock their writer out. */
function faultOfAccess(data: Uint8Array, identities: readonly string[]): Fault | undefined {
  const table = parseAccess(utf8Text(data));
  return typeof table === "string" ? table : refuseLockout(table, { session: 0, identities });
}

function faultOfTable(state: State, table: ZoneTable): string | undefined {
  if (table.isStructure(zonesPath)) {
    return `no zone would cover ${zonesPath}, so the table could never be changed again`;
  }
  const owner = table.ownership(zonesPath).cluster;
  if (owner !== state.cluster) {
    return `the zone table is stored in ${state.cluster} and cannot be moved to ${owner}`;
  }
  for (const root of table.roots(state.regions)) {
    const fault = validatePrefix(root);
    if (fault !== undefined) return fault;
  }
  return faultOfAcks(table.zones, state.regions);
}
