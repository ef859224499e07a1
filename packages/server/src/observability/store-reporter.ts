import { X509Certificate } from "node:crypto";

import type { StoreUse, StoreUses } from "@meridian/control";
import { judgedKinds, ownStoreHealth, type StoreHealth } from "@meridian/control/health";
import { visible } from "@meridian/input";
import type { MeasuredStore } from "@meridian/metrics";
import type { GroupMember } from "@meridian/replica";
import { type Pipeline, shownReports } from "@meridian/serving";
import type { RenewedTls, Services } from "@meridian/transport";
import { admitsAll, hasDoors, shownAt, type StoreRecord, storesPath } from "@meridian/tree";
import type { IStoreData, IStoreDoor, IStoreReport, IStoreReports } from "@meridian/wire";

import type { Doors } from "../listeners/doors.ts";
import type { StoreDoors } from "../listeners/store-doors.ts";
import type { DebugLog } from "./debug-log.ts";
import { StoreActivity, type Tally } from "./store-activity.ts";

type DoorEntry = NonNullable<ReturnType<StoreDoors["at"]>>;

/** The parts of a node that know about its stores. */
interface Sources {
  readonly member: GroupMember;
  readonly pipeline: Pipeline;
  readonly doors: Pick<Doors, "stores">;
  readonly uses: StoreUses;
  readonly tls: RenewedTls | undefined;
  readonly debugLog: Pick<DebugLog, "compaction">;
}

/** Gathers what a node knows of each store. It judges nothing: `@meridian/control/health` does. */
export class StoreReporter {
  readonly #sources: Sources;
  readonly #activity: StoreActivity;
  /** Each store's compacted revision, and since when this node has seen it; by store id. */
  readonly #compactions = new Map<
    string,
    { readonly revision: number; readonly sinceMs: number }
  >();

  constructor(member: GroupMember, sources: Omit<Sources, "member" | "pipeline">) {
    this.#sources = { ...sources, member, pipeline: member.sessions.pipeline };
    this.#activity = new StoreActivity(member.clock.nowMs());
  }

  /** Follows the counters and the compactions. Call this every second. */
  sample(): void {
    const { member, pipeline } = this.#sources;
    this.#activity.sample(member.clock.nowMs(), () => {
      const uses = this.#usesByRoot();
      const tallies = new Map<string, Tally>();
      for (const record of this.#records) {
        tallies.set(record.id, this.#tallyOf(record, uses.get(record.root)));
        pipeline.storeMeters.of(record.root).timeNext();
        this.#compactionOf(record);
      }
      for (const id of this.#compactions.keys()) if (!tallies.has(id)) this.#compactions.delete(id);
      return tallies;
    });
  }

  /** Orders the nodes' tables of stores by age. It is 0 without a table. */
  get tableVersion(): number {
    // The znode of a table that was just created has version 0.
    return (this.#sources.member.tree.stat(storesPath)?.version ?? -1) + 1;
  }

  /** The reports on the stores that a caller may read. */
  reportsFor(identities: readonly string[]): IStoreReports {
    const { tree } = this.#sources.member;
    const { tableVersion } = this;
    const { present } = tree.stores.authentication;
    const unclosedRoots = [...present].flatMap(([root, it]) => (it === "doors" ? root : []));
    return shownReports(tree, identities, { tableVersion, stores: this.#reports(), unclosedRoots });
  }

  /** The stores' health, as far as this node alone can judge it. */
  health(): readonly StoreHealth[] {
    return this.#reports().map((it) => ownStoreHealth(this.#sources.member.place.node, it));
  }

  /** The same with the counters, for the metrics. */
  measured(): readonly MeasuredStore[] {
    const { member, pipeline } = this.#sources;
    return this.#reports().map((report) => ({
      health: ownStoreHealth(member.place.node, report),
      kinds: judgedKinds(report),
      counts: pipeline.storeMeters.of(report.root).totals(),
    }));
  }

  get #records(): readonly StoreRecord[] {
    return this.#sources.member.tree.stores.records.filter(hasDoors);
  }

  /** Reads each of the node's tables once, so that the work is linear in the number of stores. */
  #reports(): IStoreReport[] {
    const { member, uses, tls } = this.#sources;
    const records = this.#records;
    if (records.length === 0) return [];
    const timeMs = Math.floor(member.clock.wallMs());
    const usesAt = this.#usesByRoot();
    const dataOf = this.#dataReader(timeMs);
    return records.map((record) => {
      const { id, name, protocol, root, plainText = false } = record;
      const home = member.tree.ownership(root).cluster ?? "";
      const own = usesAt.get(root) ?? [];
      const { rates, latencies } = this.#activity.of(
        id,
        this.#tallyOf(record, own),
        member.clock.nowMs(),
      );
      const { connections, watches, ...door } = this.#doorOf(record);
      const limited = own.filter(({ isAtLimit }) => isAtLimit);
      return {
        id,
        name,
        protocol,
        root,
        home,
        timeMs,
        plainText,
        isOpen: tls !== undefined && !plainText && admitsAll(record),
        latencies,
        ...door,
        data: home === member.place.cluster && member.vouches ? dataOf(record) : undefined,
        traffic: { ...rates, connections, watches, latencyP50Us: 0, latencyP99Us: 0 },
        limits: limited.map((use) => {
          return {
            resource: use.resource,
            caller: visible(use.caller),
            isCapped: uses.isCapped(use),
          };
        }),
      };
    });
  }

  #dataReader(timeMs: number): (record: StoreRecord) => IStoreData {
    const { member, pipeline } = this.#sources;
    const { tree } = member;
    const quotas = new Map(tree.quotas().map((quota) => [quota.path, quota]));
    const coverage = tree.backups.length === 0 ? [] : tree.backupCoverage(timeMs);
    const backups = new Map(coverage.map((zone) => [zone.prefix, zone]));
    return (record) => {
      const { root, state } = record;
      const quota = quotas.get(root);
      const { nodes, bytes } = quota?.isCounting === false ? quota : tree.stores.sizeOf(root);
      const { revision: compacted, sinceMs } = this.#compactionOf(record);
      const { refusingQuota = "" } = pipeline.storeMeters.of(root);
      return {
        nodes,
        bytes,
        historyBytes: tree.versions.bytesOf(root),
        quotaBytes: quota?.bytesMax ?? 0,
        quotaNodes: quota?.nodesMax ?? 0,
        revision: shownAt(tree.jumps, tree.appliedIndex),
        sessions: tree.stores.sessionCountOf(root),
        backup: backups.get(root),
        wasCompacted: compacted > 0,
        uncompactedMs: Math.floor(member.clock.nowMs() - sinceMs),
        isAutoCompacted: record.autoCompaction !== undefined,
        hasDroppedRevisions: tree.versions.limited.includes(root),
        isTorn: state === "serving" && tree.stores.switchingAt(root) !== undefined,
        isRefusing: refusingQuota === root,
        refusingQuotaAbove: refusingQuota === root ? "" : refusingQuota,
        growthRefusal: member.growthRefusal ?? pipeline.writes.refuseStoreGrowth(root) ?? "",
      };
    };
  }

  #doorOf(record: StoreRecord) {
    const { member, doors, tls } = this.#sources;
    const entry = doors.stores?.at(record);
    const { open, files } = entry ?? {};
    const clients = open?.door.clients() ?? [];
    const presented = open?.hasTls ? (files?.tls ?? tls) : undefined;
    return {
      door: entry && { node: member.place.node, ...stateOf(entry) },
      certificateEndMs: presented ? certificateEndMs(presented) : 0,
      ownTls: files?.tls !== undefined,
      connections: clients.length,
      watches: clients.reduce((sum, { watches = 0 }) => sum + watches, 0),
    };
  }

  #tallyOf({ root }: StoreRecord, uses: readonly StoreUse[] = []): Tally {
    const counts = this.#sources.pipeline.storeMeters.of(root).totals();
    // The meter has counted the refusals of data.
    const others = uses.reduce((sum, it) => sum + (it.resource === "data" ? 0 : it.refused), 0);
    return { ...counts, refusals: counts.spaceRefusals + others };
  }

  #compactionOf({ id, name, root }: StoreRecord) {
    const { tree, clock, place } = this.#sources.member;
    const revision = tree.versions.compactionOf(root) ?? 0;
    const known = this.#compactions.get(id);
    const seen = known?.revision === revision ? known : { revision, sinceMs: clock.nowMs() };
    this.#compactions.set(id, seen);
    if (
      known !== undefined &&
      revision > known.revision &&
      tree.ownership(root).cluster === place.cluster
    )
      this.#sources.debugLog.compaction(name, shownAt(tree.jumps, revision));
    return seen;
  }

  #usesByRoot(): ReadonlyMap<string, readonly StoreUse[]> {
    return Map.groupBy(this.#sources.uses.all(), ({ root }) => root);
  }
}

function stateOf({ open, fault }: DoorEntry): Omit<IStoreDoor, "node"> {
  const address = open?.plan.advertise ?? open?.door.address ?? "";
  if (fault) return { state: "down", address, reason: fault };
  if (open) return { state: "serving", address, reason: "" };
  return { state: "unknown", address, reason: "has not opened its door yet" };
}

/** Extends a node's services to report on its stores. */
export function withStoreReports(services: Services, reporter: StoreReporter): Services {
  const { admin } = services;
  if (admin === undefined) return services;
  const storeReports: typeof admin.storeReports = ({ identities = [] }) =>
    reporter.reportsFor(identities);
  return { ...services, admin: { ...admin, storeReports } };
}

/** Parsing a certificate takes longer than the rest of a store's report. */
const ends = new WeakMap<RenewedTls["current"], number>();

/** When a certificate expires, in Unix milliseconds. */
export function certificateEndMs({ current }: RenewedTls): number {
  const endMs = ends.get(current) ?? Date.parse(new X509Certificate(current.certificate).validTo);
  ends.set(current, endMs);
  return endMs;
}
