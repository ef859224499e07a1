import { globalCluster, isInGroup, zonesPath, ZoneTable } from "@meridian/zones";
import type { AccessRules } from "./access/access-rules.ts";
import { rulesInForce } from "./access/rules-in-force.ts";
import { unconfirmedPath } from "./access/unconfirmed-restore.ts";
import { Authorities } from "./authority/authorities.ts";
import { BackupRecords } from "./backups/backup-records.ts";
import { Absences } from "./zones/absences.ts";
import type { Position, Transaction } from "./change.ts";
import type { Founding } from "./command.ts";
import { Copies } from "./remote/copies.ts";
import { Lacks } from "./ranges/lacks.ts";
import { Draft } from "./nodes/draft.ts";
import { EventualZones } from "./zones/eventual-zones.ts";
import { failed } from "./failure.ts";
import { Journal, type JournalLimits } from "./zones/journal.ts";
import { Handovers } from "./history/handovers.ts";
import { History, type HistoryLimits } from "./history/history.ts";
import { NodeStore } from "./nodes/node-store.ts";
import type { PageArchive } from "./history/page-archive.ts";
import { storedBytesDefault, type ValuePlace, type ValueStore } from "./nodes/stored-value.ts";
import { StoreVersions, type VersionLimits } from "./versions/store-versions.ts";
import { ProvisionalWrites } from "./provisional/provisional-writes.ts";
import { WriteIdentities } from "./provisional/write-identities.ts";
import { ReapIndex } from "./nodes/reap-index.ts";
import { FormerHomes } from "./requests/former-homes.ts";
import { type RequestLimits, RequestTable } from "./requests/request-table.ts";
import type { Applied, Result } from "./result.ts";
import { SessionTable } from "./sessions/session-table.ts";
import { switchStores } from "./stores/store-move.ts";
import { Stores } from "./stores/stores.ts";
import { withLeases } from "./values/lease-records.ts";
import { refillQuotas, switchQuotas } from "./quotas/quota-switch.ts";
import { ZoneChanges } from "./zones/zone-changes.ts";
import { switchZones } from "./zones/zone-switch.ts";
import { Admissions } from "./zones/admissions.ts";
import { Exclusions } from "./zones/exclusions.ts";
import { type RegionEntry, stateIn } from "./zones/region-list.ts";
import { switchRegions } from "./zones/region-switch.ts";
import { withFence } from "./zones/fences.ts";
import { mayBeHere } from "./zones/eviction.ts";
import { Holding } from "./groups/holding.ts";
import { type LastWrite, noteLastWrites } from "./zones/last-writes.ts";

/** Limits for a tree. */
export type TreeLimits = HistoryLimits &
  JournalLimits &
  RequestLimits &
  VersionLimits &
  Pick<ValuePlace, "storedBytesMin">;

/** The default limits. */
const treeLimits: TreeLimits = {
  historyTransactionsMax: 200_000,
  historyBytesMax: 12 * 1024 * 1024,
  journalEntriesMax: 50_000,
  journalBytesMax: 32 * 1024 * 1024,
  requestBytesMax: 64 * 1024 * 1024,
  storedBytesMin: storedBytesDefault,
  versionBytesMax: 2 * 1024 * 1024 * 1024,
};
/**
 * Memory limit for a history that has an archive. The archive holds the rest, and reading from it
 * is only slightly slower.
 */
const archivedHistoryBytesMax = 4 * 1024 * 1024;

/** The origin of a transaction. */
export interface Source extends Omit<Transaction, "changes"> {
  /**
   * Whether to forward the transaction to followers even if it has no changes, because it completes
   * a snapshot. Defaults to false.
   */
  readonly isKept?: boolean;
}

const noTransactions: Applied["transactions"] = [];
const noSessions: Applied["endedSessions"] = [];
const done: Result = { kind: "done" };

/** The complete state of a cluster, shared by the functions that apply commands. */
export class State {
  readonly limits: TreeLimits;
  readonly nodes: NodeStore = new NodeStore();
  readonly sessions: SessionTable = new SessionTable((session) => this.#ephemeralsOf(session));
  readonly eventual: EventualZones = new EventualZones(this.nodes);
  readonly reaps: ReapIndex = new ReapIndex();
  readonly stores: Stores = new Stores(this);
  readonly history: History;
  readonly versions: StoreVersions;
  readonly handovers: Handovers = new Handovers(this);
  /** Writes accepted provisionally on behalf of unreachable clusters. */
  readonly provisional: ProvisionalWrites = new ProvisionalWrites();
  /** The writes to this cluster's provisional zones that regions may have copies of. */
  readonly identities: WriteIdentities = new WriteIdentities();
  /** Regions that were away for too long. */
  readonly absences: Absences = new Absences(this.nodes);
  /** Roots whose authority is, or once was, a backend. */
  readonly authorities: Authorities = new Authorities();
  /** The groups, and the regions that an operator has added or removed. */
  regionList: readonly RegionEntry[] = [];
  /** Values that lost to concurrent writes. */
  readonly journal: Journal;
  readonly requests: RequestTable;
  readonly formerHomes: FormerHomes = new FormerHomes();
  readonly backups: BackupRecords = new BackupRecords();
  /** See `noteLastWrites`. */
  lastWrites: readonly LastWrite[] = [];
  /**
   * Position up to which each other cluster has been replicated. Index 0 means that a new snapshot
   * is needed.
   */
  readonly cursors: Map<string, Position> = new Map();
  /** The snapshots of other clusters that have arrived in part. */
  readonly copies: Copies = new Copies(this);
  readonly lacks: Lacks = new Lacks(this, () => (this.copies.hasTorn = true));
  /**
   * For each other cluster, the index after which none of its changes was ignored here. Absent if
   * that is not known.
   */
  readonly completeAfter: Map<string, number> = new Map();
  /** The command that bootstrapped the cluster; undefined before bootstrap, and on edges. */
  founding: Founding | undefined;
  cluster = "";
  incarnation: number;
  appliedIndex = 0;
  /** Region of an edge, which may differ from that of the cluster it follows. */
  edgeRegion: string | undefined;
  /** At an edge: the regions with a cluster, by its configuration. */
  configuredRegions: readonly string[] = [];
  /**
   * Last index whose log entry may hold data that is not allowed in this region; 0 if there is
   * none.
   */
  residueIndex = 0;
  /**
   * Last index at which followers had to start over because data was evicted from this region; 0 if
   * never.
   */
  evictedIndex = 0;
  /** Records the log indexes at which regions became allowed to hold more data. */
  readonly admissions: Admissions = new Admissions();
  readonly exclusions: Exclusions = new Exclusions();
  /** The latest changes of the zone table, in words. */
  readonly zoneChanges: ZoneChanges = new ZoneChanges();
  /** The index at which the zone table last changed; undefined if that was before a snapshot. */
  zonesChangedAt: number | undefined;
  zones: ZoneTable = new ZoneTable([]);
  /** What this tree stores under `zones`. See `useZones`. */
  holding: Holding = new Holding(this.zones, { cluster: "" });
  /** The access rules. If undefined, access is unrestricted. */
  rules: AccessRules | undefined;
  /** Whether the tree has the record at `unconfirmedPath`. */
  isUnconfirmed = false;
  /** Nodes that the zone table requires. Clients cannot delete them. */
  fixed: ReadonlySet<string> = new Set();
  /** Paths of ephemeral nodes that must be deleted because their zone is moving to another home. */
  strays: Set<string> = new Set();
  /** See `DroppingState`. */
  leftovers: readonly string[] = [];
  dropsInSteps = false;
  /** See `Command.copiesCounters`; as of the command that is being applied. */
  copiesCounters = false;

  constructor(
    limits: Partial<TreeLimits>,
    incarnation: number,
    archive?: PageArchive,
    values?: ValueStore,
  ) {
    const historyBytesMax = archive === undefined ? undefined : archivedHistoryBytesMax;
    this.limits = { ...treeLimits, ...(historyBytesMax && { historyBytesMax }), ...limits };
    this.history = new History(this.limits, archive);
    this.nodes.valueStore = values;
    this.nodes.storedBytesMin = this.limits.storedBytesMin;
    this.versions = new StoreVersions(this, values ? Infinity : this.limits.historyBytesMax);
    this.journal = new Journal(this.limits);
    this.requests = new RequestTable(this.limits);
    this.incarnation = incarnation;
    this.nodes.versioned.heeds = (root) => this.edgeRegion === undefined && this.owns(root);
  }

  /** Puts a zone table into effect. The cluster's name and kind must be known. */
  useZones(zones: ZoneTable): void {
    const { cluster, founding } = this;
    this.zones = zones;
    this.nodes.isExact = zones.placements.epoch > 0;
    this.holding = new Holding(zones, founding ?? { cluster, isGroup: this.isGroup(cluster) });
  }

  /** Whether a cluster is a group, as the global tier is, and not a region. */
  isGroup(cluster: string): boolean {
    if (cluster === globalCluster || (cluster === this.cluster && this.holding.isGroup))
      return true;
    if (this.regionList.some((it) => it.region === cluster && it.voters !== undefined)) return true;
    const { usesGroups, zones } = this.zones;
    return usesGroups && zones.some((zone) => zone.home === cluster && isInGroup(zone));
  }

  /** Region that holds this tree. Empty for a group, which may span several regions. */
  get region(): string {
    return this.edgeRegion ?? (this.holding.isGroup ? "" : this.cluster);
  }

  /** The regions that have a cluster. An edge does not know this list. */
  get regions(): readonly string[] {
    const regions = this.founding?.regions ?? [];
    return this.regionList.length === 0 ? regions : regions.filter((name) => !this.isRemoved(name));
  }

  /** The regions for which `{region}` stands in an access rule. */
  get namedRegions(): readonly string[] {
    if (this.founding !== undefined) return this.regions;
    const listed = this.regionList.flatMap(({ region, voters }) => (voters ? [] : region));
    return [...new Set([...this.configuredRegions, ...listed])].filter((it) => !this.isRemoved(it));
  }

  /** Makes the templates in rules and quotas follow a change of the regions. */
  refillTemplates(): void {
    refillQuotas(this);
    if (this.rules === undefined || String(this.rules.regions) === String(this.namedRegions))
      return;
    this.readAccess();
    this.stores.review();
  }

  isRemoved(region: string): boolean {
    return stateIn(this.regionList, region) === "removed";
  }

  /** Whether this region is leaving the platform or has left it, and so accepts no writes. */
  get isClosed(): boolean {
    return (stateIn(this.regionList, this.cluster) ?? "added") !== "added";
  }

  /** Requests a new snapshot of a cluster, unless that cluster can no longer send one. */
  copyAnew(cluster: string): void {
    this.copies.abandon(cluster);
    const cursor = this.cursors.get(cluster);
    if (cursor === undefined || this.isRemoved(cluster)) return;
    this.cursors.set(cluster, { ...cursor, index: 0 });
  }

  /** Whether this tree is an edge's mirror. */
  get isAtEdge(): boolean {
    return this.edgeRegion !== undefined && this.edgeRegion !== "";
  }

  /**
   * Whether a path's zone allows its data in this region and, if this tree is on an edge, on edges.
   */
  mayKeep(path: string): boolean {
    const { zones, region, isAtEdge } = this;
    if (region === "" || !(zones.isRestricted || (isAtEdge && zones.sparesEdges))) return true;
    return mayBeHere(zones.ownership(path), this);
  }

  /** Whether at least one zone's data is not allowed in this region or group. */
  get isWithheld(): boolean {
    const { region } = this;
    if (!this.zones.isRestricted) return false;
    if (region === "") return this.zones.zones.some(({ prefix }) => this.holding.bars(prefix));
    return this.zones.zones.some(({ residency }) => residency?.includes(region) === false);
  }

  /** Whether only this cluster accepts writes to a path. */
  owns(path: string): boolean {
    return this.zones.ownership(path).cluster === this.cluster;
  }

  /** Whether this cluster is responsible for deleting expired nodes at a path. */
  tends(path: string): boolean {
    if (this.stores.hasClosed && this.stores.refuseWrite(path) !== undefined) return false;
    return this.owns(path) && !this.zones.isClosed(path);
  }

  draft(index: number, timeMs: number, undoable = false): Draft {
    return new Draft(this.nodes, index, timeMs, undoable);
  }

  /** Completes a command that originated in this cluster; see `finish`. */
  finishOwn(draft: Draft, result: Result = done): Applied {
    const { index, timeMs } = draft;
    const { cluster: origin, incarnation } = this;
    const fenced = this.zones.isFenced ? withFence(this, result) : result;
    return this.finish(draft, { index, origin, incarnation, timeMs }, index, fenced);
  }

  /** Reads the records that decide which callers are served. */
  readAccess(): void {
    this.rules = rulesInForce(this);
    this.isUnconfirmed = this.nodes.get(unconfirmedPath) !== undefined;
  }

  /** Turns the changes of a draft into a transaction and updates the state that depends on them. */
  // oxlint-disable-next-line complexity -- every write passes here, so each test saves it a call
  finish(draft: Draft, source: Source, historyIndex: number, result: Result = done): Applied {
    const { changes, index } = draft;
    for (const loss of draft.losses) this.journal.add(loss);
    const endsHistory = (draft.regionsChanged || draft.zonesChanged) && this.#switchTables(draft);
    if (this.zones.local.size + this.lastWrites.length > 0) noteLastWrites(this, changes);
    if (draft.storesChanged || draft.zonesChanged) this.stores.review();
    if (draft.accountsChanged || this.stores.isReopening) this.stores.reviewAccounts(source.timeMs);
    if (draft.quotasChanged) switchQuotas(this);
    if (draft.accessChanged) {
      this.readAccess();
      this.stores.review();
    }
    if (draft.absencesChanged) this.absences.read();
    if (changes.length === 0 && source.isKept !== true) return unchanged(index, result);
    const { origin, incarnation, timeMs } = source;
    const replaced = this.nodes.versioned.isEmpty ? undefined : this.#versionsOf(draft);
    const transaction =
      replaced === undefined
        ? { index: source.index, origin, incarnation, timeMs, changes }
        : { index: source.index, origin, incarnation, timeMs, changes, replaced };
    let isLarge = false;
    for (const change of changes) {
      this.reaps.note(change);
      isLarge ||= change.data.byteLength >= this.limits.storedBytesMin;
    }
    this.history.add(historyIndex, transaction, isLarge ? this.nodes.store(changes) : undefined);
    if (this.nodes.versioned.count > 0) this.versions.add(historyIndex, transaction);
    if (endsHistory) this.#beginAnew(source);
    return { result, index, transactions: [transaction], endedSessions: noSessions };
  }

  /** Advances a cursor. Cursors never move backwards. */
  advance(position: Position): void {
    this.handovers.onUpstream(position);
    const known = this.cursors.get(position.cluster);
    const isOlder =
      known !== undefined &&
      (known.incarnation > position.incarnation ||
        (known.incarnation === position.incarnation && known.index >= position.index));
    if (!isOlder) this.cursors.set(position.cluster, position);
  }

  /** Restarts the history at the current index. A member's stores keep their revisions. */
  resetHistory(): void {
    if (this.founding === undefined) this.versions.clear();
    const positions = this.#positions();
    this.history.reset(this.appliedIndex, positions);
    this.handovers.reset(positions);
    this.exclusions.reset(this.nodes.get(zonesPath)?.mzxid ?? 0, this.zones, this.cluster);
    for (const origin of this.copies.all.keys()) this.history.interrupt(origin);
  }

  #positions(): readonly Position[] {
    const { cluster, incarnation, appliedIndex: index } = this;
    return [{ cluster, incarnation, index }, ...this.cursors.values()];
  }

  /** Activates a new region list or zone table. Returns whether the history ends. */
  #switchTables(draft: Draft): boolean {
    const { zones } = this;
    const positions = this.#positions();
    if (draft.regionsChanged) switchRegions(this, draft);
    const endsHistory = draft.zonesChanged && switchZones(this, draft);
    if (this.zones !== zones && this.founding !== undefined) switchStores(this, zones, draft);
    this.handovers.note(zones, positions);
    this.#reviewCopies(zones);
    if (draft.regionsChanged) this.refillTemplates();
    return endsHistory;
  }

  /**
   * Adjusts the copies to new tables. A copy counts only under the zone table that it began with,
   * and a torn zone stays torn when it moves to another home.
   */
  #reviewCopies(before: ZoneTable): void {
    const { copies, zones } = this;
    for (const root of zones === before ? [] : this.fixed) {
      const { cluster = this.cluster } = zones.ownership(root);
      const old = before.ownership(root).cluster ?? cluster;
      if (cluster === old || cluster === this.cluster) continue;
      if (copies.all.get(old)?.torn.includes("mirrored") === true) copies.tear(cluster);
    }
    for (const origin of copies.origins()) {
      if (this.isRemoved(origin)) copies.end(origin, this.appliedIndex);
      else if (zones !== before) copies.abandon(origin);
    }
  }

  #versionsOf(draft: Draft): Transaction["replaced"] {
    const sessionOf = (id: number) => draft.ended?.get(id) ?? this.sessions.get(id);
    return withLeases(draft, (path) => this.nodes.versioned.covers(path), sessionOf);
  }

  /** Restarts the history after a transaction, so that followers take a new snapshot. */
  #beginAnew({ origin: cluster, incarnation, index }: Source): void {
    this.evictedIndex = this.appliedIndex;
    this.resetHistory();
    if (index > 0) this.history.raise({ cluster, incarnation, index });
  }

  #ephemeralsOf(session: number): ReadonlySet<string> {
    const paths = new Set<string>();
    this.nodes.ownedBy(session).visit(undefined, ({ path }) => {
      if (this.owns(path)) paths.add(path);
      return true;
    });
    return paths;
  }
}

/** The effect of a command that changed nothing. */
export function unchanged(index: number, result: Result = done): Applied {
  return { result, index, transactions: noTransactions, endedSessions: noSessions };
}

/**
 * Returns the refusal for a command that reached the wrong cluster or arrived at the wrong time.
 */
export function refused(index: number, message: string): Applied {
  return unchanged(index, failed({ code: "BAD_ARGUMENTS", message }));
}
