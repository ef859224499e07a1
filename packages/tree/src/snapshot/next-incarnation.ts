import { type HybridTime, utf8Text } from "@meridian/merge";
import { comparePaths, isUncovered, mayHold, parseZones, ZoneTable } from "@meridian/zones";
import type { Jumps } from "../authority/jumps.ts";
import type { Founding } from "../command.ts";
import type { NodeRecord } from "../nodes/node-view.ts";
import { cversionAfter } from "../nodes/sequence-numbers.ts";
import { Znode } from "../nodes/znode.ts";
import { parseQuotas, quotasInForce } from "../quotas/quota-table.ts";
import type { FormerHome } from "../requests/former-homes.ts";
import { pathsOf, type RememberedRequest, withheld } from "../requests/request-table.ts";
import { jumpsPastStores } from "../stores/store-move.ts";
import type { SnapshotRecord } from "./snapshot.ts";
import { Holding } from "../groups/holding.ts";

/** The parameters with which a lost cluster restarts. */
export interface NextIncarnation {
  /** The quota table, as JSON. */
  readonly quotas: Uint8Array;
  /** The cluster with its regions and its current zone table. */
  readonly founding: Founding;
  /** The new incarnation, greater than every earlier one. */
  readonly incarnation: number;
  /** The first index. It exceeds every index used before, so that no index is ambiguous. */
  readonly index: number;
  readonly clock: HybridTime;
  /** The leaps of the doors' revisions so far, if they are known. */
  readonly jumps?: Jumps;
  /** Where writes may have been applied whose request ids the copy lacks. */
  readonly formerHomes?: readonly FormerHome[];
  /** How many sequence numbers each of this cluster's nodes skips. Defaults to none. */
  readonly sequenceGap?: number;
}

/**
 * Converts a snapshot of a mirror, such as an edge's, into the first snapshot of the cluster's next
 * incarnation. Nodes keep their data and their Stat, apart from the gap in `cversion`. The conflict
 * journal and request ids are kept. Sessions are dropped, along with their nodes. A region does not
 * receive data that it may not hold, even if the mirror has it. Other clusters are copied again.
 */
export function* nextIncarnation(
  copy: Iterable<SnapshotRecord>,
  { founding, quotas, sequenceGap = 0, ...header }: NextIncarnation,
): Generator<SnapshotRecord, undefined> {
  const table = parseZones(utf8Text(founding.zones));
  const zones = typeof table === "string" ? new ZoneTable([]) : table;
  const holding = new Holding(zones, founding);
  const roots = new Set(zones.roots(founding.regions));
  // The table may be newer than the jumps, and then names stores that have arrived since.
  const own = zones.zones.filter(({ home }) => home === founding.cluster);
  const jumps = jumpsPastStores(header.jumps ?? [], header.index, own);
  yield { kind: "header", founding, ...header, ...(jumps.length > 0 && { jumps }) };
  yield* quotaRecords(quotas, founding.regions);
  for (const given of withRoots(copy, roots)) {
    yield* besideNodes(given, holding);
    const record = lasting(given);
    if (record === undefined) continue;
    const { path } = record.change;
    const ownership = zones.ownership(path);
    const isHeld = holding.has(path) && (holding.isGroup || mayHold(ownership, founding.cluster));
    const isOwn = ownership.cluster === founding.cluster && !isUncovered(ownership);
    if (isHeld) yield isOwn ? skipping(record, sequenceGap) : record;
    else if (roots.has(path)) yield blankRecord(path);
  }
  return undefined;
}

/** A node without its session. A leased key stays as a container for the keys below it. */
function lasting(record: SnapshotRecord): NodeRecord | undefined {
  if (record.kind !== "node") return undefined;
  const { path, acl, stat } = record.change;
  if (stat.ephemeralOwner === 0) return record;
  if (stat.numChildren === 0) return undefined;
  const { change } = blankRecord(path);
  const { czxid, mzxid, pzxid, cversion, numChildren } = stat;
  const vacated = { ...change.stat, czxid, mzxid, pzxid, cversion, numChildren };
  return {
    ...record,
    change: { ...change, ...(acl && { acl }), mode: "container", stat: vacated },
  };
}

/** What the cluster keeps of a record that is no node. */
function besideNodes(record: SnapshotRecord, holding: Holding): readonly SnapshotRecord[] {
  if (record.kind === "request") return [requestRecord(record.request, holding)];
  return isKeptBesideNodes(record, holding) ? [record] : [];
}

/** A newer zone table may have given a write's zone to a cluster that lacks the write. */
function requestRecord(known: RememberedRequest, { cluster, zones }: Holding): SnapshotRecord {
  const isOwn = pathsOf(known).every((path) => {
    const ownership = zones.ownership(path);
    return ownership.cluster === undefined
      ? mayHold(ownership, cluster)
      : ownership.cluster === cluster;
  });
  const request = isOwn ? known : withheld(known, `the zone has left ${cluster}`);
  return { kind: "request", request };
}

/** Whether a record is a tombstone, a lost value or a provisional write that the cluster keeps. */
function isKeptBesideNodes(record: SnapshotRecord, { cluster, isGroup, zones }: Holding): boolean {
  if (isGroup) return false;
  if (record.kind === "loss") return mayHold(zones.ownership(record.loss.path), cluster);
  return record.kind === "tombstone" || record.kind === "provisional";
}

/**
 * Yields the records, adding a blank node for each missing root, such as the root of a withheld
 * zone.
 */
function* withRoots(
  records: Iterable<SnapshotRecord>,
  roots: ReadonlySet<string>,
): Generator<SnapshotRecord, undefined> {
  // The next root in tree order is the last element.
  const awaited = [...roots].sort((a, b) => comparePaths(b, a));
  for (const record of records) {
    for (let root = awaited.at(-1); root !== undefined; root = awaited.at(-1)) {
      if (record.kind !== "node" || comparePaths(root, record.change.path) > 0) break;
      awaited.pop();
      if (root !== record.change.path) yield blankRecord(root);
    }
    yield record;
  }
  yield* awaited.reverse().map(blankRecord);
  return undefined;
}

/**
 * Returns a node that skips sequence numbers. Even a childless node may have had children in the
 * lost history.
 */
function skipping(record: NodeRecord, gap: number): NodeRecord {
  const { change, nextSequence } = record;
  // A container that appears to have had children would be deleted immediately.
  if (gap === 0 || (change.mode === "container" && change.stat.cversion === 0)) return record;
  const stat = { ...change.stat, cversion: cversionAfter(change.stat.cversion, gap) };
  return { kind: "node", change: { ...change, stat }, nextSequence: nextSequence + gap };
}

/** Returns the quota records. Usage is counted as the nodes are restored. */
function quotaRecords(table: Uint8Array, regions: readonly string[]): readonly SnapshotRecord[] {
  const quotas = parseQuotas(utf8Text(table));
  if (typeof quotas === "string") return [];
  return quotasInForce(quotas, regions).map((quota) => ({
    kind: "quota",
    quota: { ...quota, countedTo: undefined },
  }));
}

/** The record of a node without data or history. */
export function blankRecord(path: string): NodeRecord {
  return { kind: "node", change: Znode.blank(path).change("created"), nextSequence: 0 };
}
