import {
  type EdgeCopies,
  type Layout,
  type Ownership,
  type Zone,
  zonesPath,
  type ZoneTable,
} from "@meridian/zones";
import type { Absence } from "./absences.ts";
import { backupCoverage, type ZoneBackup } from "../backups/backup-coverage.ts";
import type { BackupRecord } from "../backups/backup-records.ts";
import type { Position } from "../change.ts";
import type { Command, Operation } from "../command.ts";
import type { Session } from "../sessions/session-table.ts";
import type { State } from "../state.ts";
import { storesPath } from "../stores/store-table.ts";
import { type Branches, branchesOf, departedSessions, movingSessions } from "./moving-sessions.ts";
import { type Misplaced, refuseMisplaced } from "./layout-check.ts";
import { type ZoneFit, zoneFit } from "./zone-fit.ts";
import type { RegionEntry } from "./region-list.ts";
import { fenceAt } from "./fences.ts";
import { standInFor } from "./withheld-writes.ts";
import type { Holding } from "../groups/holding.ts";
import { usersOf, type ZoneUsers } from "../groups/zone-users.ts";
import { ContentView } from "../nodes/content-view.ts";

/**
 * Adds the reads of where data belongs: the tree's cluster, the regions, the zones with their
 * owners and residency, and what is moving between clusters.
 */
export class PlacementView extends ContentView {
  readonly #state: State;

  constructor(state: State) {
    super(state);
    this.#state = state;
  }

  /** Name of the cluster, or "" before it is bootstrapped. */
  get cluster(): string {
    return this.#state.cluster;
  }

  /**
   * The cluster's incarnation, which a forced promotion increments. Indexes of different
   * incarnations are not comparable.
   */
  get incarnation(): number {
    return this.#state.incarnation;
  }

  /** Whether any zone is restricted to some regions. */
  get isRestricted(): boolean {
    return this.#state.zones.isRestricted;
  }

  /**
   * Last index whose log entry may hold data that is not allowed in this region, or 0. A snapshot
   * at or after this index holds no such data.
   */
  get residueIndex(): number {
    return this.#state.residueIndex;
  }

  /**
   * Last index at which the history was cut, for example when a residency rule evicted data from
   * this region, or 0. Followers and watchers must reconnect.
   */
  get evictedIndex(): number {
    return this.#state.evictedIndex;
  }

  /**
   * Whether a region that has followed this cluster up to `index` is missing data that it is now
   * allowed to hold. With `fetches`, it gets ranges by itself where the tables have epochs.
   */
  lacks(region: string, index: number, fetches: boolean = false): boolean {
    return this.#state.admissions.lacks(region, index, fetches);
  }

  /**
   * Whether a mirror in a region that has followed this cluster up to `index` would pass over
   * withheld writes before it gets their zone table. See `Exclusions`.
   */
  withholdsEarly(region: string, index: number): boolean {
    const { exclusions, zones, cluster } = this.#state;
    // The mirrors of other clusters wait for the table.
    return exclusions.concerns(region, index) && zones.ownership(zonesPath).cluster === cluster;
  }

  /** Whether some zone is not fully copied to edges. */
  get sparesEdges(): boolean {
    return this.#state.zones.sparesEdges;
  }

  /** Returns how edges copy a path and its subtree; see `ZoneTable.copiesAtEdges`. */
  copiesAtEdges(path: string): EdgeCopies {
    return this.#state.zones.copiesAtEdges(path);
  }

  /**
   * Whether an edge that has followed this cluster up to an index needs a new snapshot, because the
   * set of data that it may hold has grown or shrunk. With `drops`, the edge itself drops the data
   * that it may no longer hold.
   */
  lacksAtEdge(index: number, drops: boolean): boolean {
    return this.#state.admissions.lacksAtEdge(index, drops);
  }

  /** All regions that have a regional cluster. */
  get regions(): readonly string[] {
    const state = this.#state;
    if (state.founding !== undefined) return state.regions;
    return (this.children("/regions")?.names ?? []).filter((name) => !state.isRemoved(name));
  }

  /** The groups, and the added or removed regions. The array is replaced when the list changes. */
  get regionList(): readonly RegionEntry[] {
    return this.#state.regionList;
  }

  /** What this tree stores. The object is replaced when the zone table changes. */
  get holding(): Holding {
    return this.#state.holding;
  }

  /** Whether a cluster is a group, as the global tier is, and not a region. */
  isGroup(cluster: string): boolean {
    return this.#state.isGroup(cluster);
  }

  /** Finds what ties the zone of a path to this cluster. It visits every session. */
  usersOf(path: string): ZoneUsers {
    return usersOf(this.#state, path, this.#state.stores.at(path) !== undefined);
  }

  /** Whether a region or group was removed from the platform. */
  isRemoved(region: string): boolean {
    return this.#state.isRemoved(region);
  }

  /** Whether this region is leaving the platform or has left it, and so accepts no writes. */
  get isClosed(): boolean {
    return this.#state.isClosed;
  }

  /**
   * Returns a replacement for a command that refers to data that this log may not hold. Returns
   * undefined for any other command.
   */
  standInFor(command: Command): Command | undefined {
    return standInFor(this.#state.holding, command);
  }

  /** Whether any zone requires writes to be acknowledged by other regions. */
  get asksAcks(): boolean {
    return this.#state.zones.asksAcks;
  }

  /** Regions that are or were marked as away. */
  get absences(): readonly Absence[] {
    return this.#state.absences.list;
  }

  /** Whether a region's changes are ignored up to `index` in its log; see `Absence`. */
  excludes(region: string, index: number): boolean {
    return this.#state.absences.excludes(region, index);
  }

  /** The current zones. The array is replaced when the table changes. */
  get zonesInForce(): readonly Zone[] {
    return this.#state.zones.zones;
  }

  /** Judges this cluster's data against a proposed zone table. */
  zoneFit(table: ZoneTable): ZoneFit {
    return zoneFit(this.#state, table);
  }

  /** See `refuseMisplaced`. */
  refuseMisplaced(operation: Operation, layout: Layout | undefined): Misplaced | undefined {
    return layout && refuseMisplaced(this.#state, operation, layout);
  }

  /** The zone table and its version. */
  zones(): { readonly zones: readonly Zone[]; readonly version: number } {
    const { zones, nodes } = this.#state;
    return { zones: zones.zones, version: nodes.get(zonesPath)?.version ?? 0 };
  }

  /** The last reports of this cluster's continuous backups. */
  get backups(): readonly BackupRecord[] {
    return this.#state.backups.all;
  }

  /** How far each zone and store of this cluster can be restored; see `backupCoverage`. */
  backupCoverage(nowMs: number, root?: string): readonly ZoneBackup[] {
    const { cluster, regions, backups, zones, stores, nodes } = this.#state;
    const changes = [zonesPath, storesPath].map((path) => nodes.get(path)?.mtimeMs ?? 0);
    const tables = { zones, stores: stores.records, changedMs: Math.max(...changes) };
    return backupCoverage({ cluster, regions, records: backups.all, ...tables, nowMs, root });
  }

  /** Describes what a recent entry changed in the zone table; undefined if that is not known. */
  zoneChangeAt(index: number): string | undefined {
    return this.#state.zoneChanges.at(index);
  }

  /** Returns the cluster that accepts writes to a path, and the path's zone. */
  ownership(path: string): Ownership {
    return this.#state.zones.ownership(path);
  }

  /**
   * Position up to which each other cluster has been replicated. Index 0 means that the mirror's
   * age is unknown and it needs a new snapshot.
   */
  cursors(): ReadonlyMap<string, Position> {
    return this.#state.cursors;
  }

  /**
   * Returns the offset added to this cluster's indexes to form fencing tokens, if the path has
   * moved here.
   */
  fenceAt(path: string): number {
    return fenceAt(this.#state, path);
  }

  /**
   * Sessions whose ephemeral nodes are moving to other clusters with their zones, keyed by the new
   * home.
   */
  movingSessions(): ReadonlyMap<string, ReadonlySet<Session>> {
    return movingSessions(this.#state);
  }

  /**
   * Sessions of etcd and ZooKeeper clients whose ephemeral nodes have moved to other clusters,
   * keyed by the current home.
   */
  departedSessions(): ReadonlyMap<string, ReadonlySet<Session>> {
    return departedSessions(this.#state);
  }

  /** The other clusters in which a session owns ephemeral nodes, or soon will. */
  branchesOf(session: number, isUnrecorded: boolean = false): Branches {
    return branchesOf(this.#state, session, isUnrecorded);
  }
}
