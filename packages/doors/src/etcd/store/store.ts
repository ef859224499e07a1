import {
  chosenSessionOf,
  type Clock,
  type ClusterView,
  identifierOf,
  type Lease,
  leaseOf,
  mayHaveLeft,
  type Pipeline,
  sessionOf,
  type UnnumberedOutcome,
} from "@meridian/serving";
import {
  type Applied,
  directoryOf,
  type HistoryEntry,
  isWithin,
  type Key,
  keyAt,
  type KeyRange,
  leaseIdOf,
  type Operation,
  pathOf,
  type Refused,
  type Session,
  type Stat,
  type Tree,
  type Value,
  type ValueOperation,
} from "@meridian/tree";
import { eraOf } from "@meridian/wire";
import { bytesOf } from "../protocol/key-bytes.ts";
import { isHidden } from "../auth/rule-guard.ts";
import type { EtcdCall } from "../calls/meaning.ts";
import { bitsOf, type LongBits } from "../protocol/integers.ts";
import type { Header, KeyValue } from "../protocol/messages.ts";
import { EtcdError, errorOfRefusal, moved, refusal, StatusCode } from "../protocol/status.ts";
import { zoneRootsIn } from "../moved/foreign-zones.ts";
import { MovedKeys } from "../moved/moved-keys.ts";
import { hasLeft, ownIdentities, type Write, type WriteCall } from "./write.ts";
import { routedWrite } from "../moved/routed-write.ts";
import type { Caller } from "../server/call.ts";
import { audited } from "./audited-write.ts";
import { Conditions } from "./conditions.ts";
import type { KeyVersions } from "./key-changes.ts";
import { KeyWaits } from "./key-waits.ts";
import type { Steps } from "../server/turns.ts";
import { readInSteps } from "./read-pace.ts";
import { Revisions } from "./revisions.ts";
import { Space } from "./space.ts";

/** The door's dependencies other than the node. */
export interface StoreOptions {
  readonly node: ClusterView;
  readonly pipeline: Pipeline;
  /** The path under which clients' keys are stored. */
  readonly root: string;
  /** The id in the table of stores, unless the door is in a node's file. */
  readonly storeId?: string | undefined;
  readonly clock: Clock;
}

/** Request timeout. etcd clients usually time out after five seconds. */
const deadlineMs = 7_000;
/** Maximum number of writes that wait for a leader. Each holds a request of up to 2 MiB. */
const leaderlessWritesMax = 64;

/** The node's tree as etcd clients see it: keys with `Revisions` derived from the node's log. */
export class Store {
  /** See `StoreOptions.storeId`. */
  readonly id: string | undefined;
  readonly root: string;
  readonly node: ClusterView;
  readonly pipeline: Pipeline;
  /** Calls that are waiting for a change of the node's state. Each is polled in every turn. */
  readonly conditions: Conditions;
  readonly clock: Clock;
  /** Calls that are waiting for a change of keys. */
  readonly waits: KeyWaits = new KeyWaits(this);
  /** Keys that other clusters own. */
  readonly moved: MovedKeys;
  readonly revisions: Revisions;
  readonly space: Space = new Space(this);
  /** Number of writes that found no leader, or timed out. */
  failedWrites = 0;
  /** Whether the store's metrics have been read. */
  isScraped = false;
  /** Number of leaders that this member has seen since then. */
  leaderChanges = 0;
  #ledTerm = 0;
  readonly #cluster: string;
  #clusterId: LongBits;
  /** The platform id and the era from which `#clusterId` was derived. */
  #platform = "";
  #era = 0;
  /** The member ids of nodes, by name. */
  readonly #memberIds = new Map<string, LongBits>();
  #isRecorded = false;
  #tree: Tree;
  /** Number of writes that are waiting for a leader. */
  #leaderless = 0;

  /** `cluster` is the one that clients take the store to be in. */
  constructor(options: StoreOptions, cluster: string = options.node.place.cluster) {
    const { node, pipeline, root } = options;
    this.clock = options.clock;
    this.conditions = new Conditions(options.clock);
    this.node = node;
    this.pipeline = pipeline;
    this.root = root;
    this.id = options.storeId;
    this.#cluster = cluster;
    this.#clusterId = bitsOf(identifierOf(`${cluster} ${root}`));
    this.moved = new MovedKeys(this);
    this.#tree = node.tree;
    this.#tree.values.keepVersions(root);
    this.revisions = new Revisions(this);
  }

  /** The current tree. It is replaced when a snapshot from the leader is installed. */
  get tree(): Tree {
    const { tree } = this.node;
    if (tree !== this.#tree) tree.values.keepVersions(this.root);
    this.#tree = tree;
    return tree;
  }

  get revision(): number {
    return this.revisions.current;
  }

  /** The Raft term of the cluster that clients take the store to be in. */
  protected get term(): number {
    return this.node.term;
  }

  /** Counts a new leader. Call this at the end of each turn. */
  noteLeader(): void {
    const { term } = this.node;
    if (term === this.#ledTerm || this.node.leader === undefined) return;
    this.#ledTerm = term;
    this.leaderChanges += 1;
  }

  /** The header of every response. */
  header(revision: number = this.revision): Header {
    const { term } = this;
    if (this.#platform !== this.node.platform || this.#era !== eraOf(term)) {
      this.#platform = this.node.platform;
      this.#era = eraOf(term);
      this.#clusterId = this.idsIn(this.#cluster, term).cluster_id;
    }
    return {
      cluster_id: this.#clusterId,
      member_id: this.memberIdOf(this.node.place.node),
      revision: this.revisions.inHeader(revision),
      raft_term: term,
    };
  }

  /**
   * The header of a watch's response. The next home resumes watches from the seal, so a store that
   * is leaving does not name its last write, which may be older.
   */
  watchHeader(revision: number): Header {
    const header = this.header(revision);
    if (this.node.tree.stores.passageOf(this.root) !== "leaving") return header;
    return { ...header, revision: this.revisions.shown(revision) };
  }

  /**
   * The ids in a header, if a cluster serves the store in a term. A cluster id names one history of
   * one log, in which neither the term nor the revision can fall. Clients such as Patroni remember
   * both for as long as the id stays, and shun a server with lower ones.
   */
  idsIn(cluster: string, term: number): Record<"cluster_id" | "member_id", LongBits> {
    const era = eraOf(term);
    const history = era === 0 ? cluster : `${cluster}@${era}`;
    const id = identifierOf(`${this.node.platform} ${history} ${this.root}`);
    return { cluster_id: bitsOf(id), member_id: this.memberIdOf(this.node.place.node) };
  }

  /** Whether the table of stores has the root. A member may learn this after its first call. */
  get isRecorded(): boolean {
    if (!this.#isRecorded && this.node.tree.stores.at(this.root) !== undefined) {
      this.#isRecorded = true;
      this.#memberIds.clear();
    }
    return this.#isRecorded;
  }

  /** A node's member id. It differs from one recorded store to the next, as between clusters. */
  memberIdOf(node: string): LongBits {
    const { isRecorded } = this;
    const known = this.#memberIds.get(node);
    if (known !== undefined) return known;
    const id = bitsOf(identifierOf(isRecorded ? `${this.root} member ${node}` : node));
    this.#memberIds.set(node, id);
    return id;
  }

  /** The revision that clients see for an entry of the history; undefined if it has none. */
  revisionOf({ index }: HistoryEntry): number | undefined {
    return this.revisions.shown(index);
  }

  pathOf(key: Key): string {
    return pathOf(this.root, key);
  }

  /** The key of a path; undefined if no key maps to it. */
  keyAt(path: string): Key | undefined {
    return isWithin(path, this.root) ? keyAt(this.root, path) : undefined;
  }

  /** Whether the store is removed or deleted. Its root may belong to a later one. */
  get isGone(): boolean {
    return this.node.tree.stores.refuseDoor(this.id) !== undefined;
  }

  /** Whether the store is gone, or has left this cluster. Its service then ends. */
  get hasLeft(): boolean {
    return this.tree.stores.hasLeft(this.root) || this.isGone;
  }

  /** Whether the store is moving, has left or has its content changed, so that calls must wait. */
  get isSealed(): boolean {
    const { stores } = this.tree;
    if (stores.hasClosed && stores.refuseWrite(this.root) !== undefined) return true;
    if (stores.isEndingLeases(this.root)) return true;
    return stores.passageOf(this.root) !== "settled" || this.isGone;
  }

  /** Waits until the store is no longer sealed. @throws {EtcdError} if it has moved. */
  settled(waitMs: number = deadlineMs): Promise<void> {
    if (this.hasLeft) return Promise.reject(moved());
    return this.conditions.untilOrTimeout(() => !this.isSealed, waitMs);
  }

  /** Looks up a lease of this store, and its session, in local state. */
  lease(id: bigint): { readonly session: Session; readonly lease: Lease } | undefined {
    return this.#leaseIn(sessionOf(id), id) ?? this.#leaseIn(chosenSessionOf(this.root, id), id);
  }

  /** A lease of an earlier release names no store, and belongs to the first that gives it a key. */
  #leaseIn(number: number, id: bigint): ReturnType<Store["lease"]> {
    const session = this.tree.session(number);
    const lease = session && leaseOf(session);
    if (session === undefined || lease?.id !== id) return undefined;
    if (session.store !== "") return session.store === this.root ? { session, lease } : undefined;
    const hasKeys = this.tree.values.ownsSome(session.id, (path) => isWithin(path, this.root));
    return hasKeys || !this.hasKeysOutside(session) ? { session, lease } : undefined;
  }

  /**
   * Whether ending a lease's session would delete keys of another store. In the mirror of a zone
   * that has never moved, the same id means a session of that zone's home.
   */
  hasKeysOutside({ id }: Session): boolean {
    const { values, cluster, holding } = this.tree;
    return values.ownsSome(id, (path) => {
      if (isWithin(path, this.root)) return false;
      return holding.zones.ownership(path).cluster === cluster || holding.zones.hasMovedAt(path);
    });
  }

  /** Converts a value to the form that clients receive. @throws {EtcdError} if its ACL hides it. */
  keyValue(key: Key, value: Value, isKeyOnly = false): KeyValue {
    const { stat, acl } = value;
    if (isHidden(acl)) throw refusal("permissionDenied");
    return {
      key: bytesOf(key),
      create_revision: this.createdOf(stat),
      mod_revision: this.modifiedOf(stat),
      version: stat.version + 1,
      value: isKeyOnly ? nothing : value.data,
      lease: stat.ephemeralOwner === 0 ? 0 : bitsOf(leaseIdOf(value)),
    };
  }

  /** The create revision that clients see for a key. */
  createdOf({ former, revisions, czxid }: Stat): number {
    return former?.czxid || this.shownOf(revisions?.created ?? czxid, czxid);
  }

  /** The mod revision that clients see for a key. */
  modifiedOf({ former, revisions, mzxid }: Stat): number {
    return former?.mzxid || this.shownOf(revisions?.modified ?? mzxid, mzxid);
  }

  /** The revision that clients see for a write, given its local index and its zxid. */
  protected shownOf(index: number, _zxid: number): number {
    return this.revisions.shown(index);
  }

  /**
   * A previous value as clients receive it; undefined if there was none.
   * @throws {EtcdError} if an ACL came to hide it between a write's check and its commit.
   */
  formerValue(key: Key, value: Value | undefined): KeyValue | undefined {
    if (!isHidden(value?.acl)) return value && this.keyValue(key, value);
    // `permission denied` would imply that nothing was written.
    const message = "meridian: the write was applied, but an ACL hides its prev_kv: omit prev_kv";
    throw new EtcdError(StatusCode.UNKNOWN, message, { meridianCode: "UNKNOWN" });
  }

  /** The previous values of the given changes. */
  *formerValues(changes: readonly KeyVersions[]): Steps<KeyValue[]> {
    const found: (KeyValue | undefined)[] = [];
    const read = ({ key, before }: KeyVersions) => void found.push(this.formerValue(key, before));
    yield* readInSteps(changes, ({ before }) => before, read);
    return found.filter((it) => it !== undefined);
  }

  /**
   * Waits until the node has applied all writes that preceded this call, and then for `next`.
   * See `ServingNode.barrier`.
   */
  catchUp(
    waitMs: number = deadlineMs,
    paths?: () => readonly string[],
    next?: () => Promise<void> | undefined,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const done = (passed: boolean): void => {
        const again = (): Promise<void> => this.catchUp(waitMs, paths, next);
        if (this.isSealed) resolve(this.settled(waitMs).then(again));
        else if (passed) resolve(next?.());
        else reject(refusal(this.node.leader === undefined ? "noLeader" : "timeout"));
      };
      this.node.barrier(this.clock.nowMs() + waitMs, done, paths);
    });
  }

  /** Like `catchUp`, but waits for a leader only if the caller's write would. */
  async catchUpToWrite(caller: Caller): Promise<void> {
    await this.#leader(caller, this.deadlineOf(caller));
    if (this.node.serving) return await this.catchUp();
    this.failedWrites += 1;
    throw refusal("noLeader");
  }

  /**
   * Time since the leader last saw activity on a session; undefined if the leader does not respond
   * in time.
   */
  silenceMs(session: number, waitMs: number = deadlineMs): Promise<number | undefined> {
    const deadlineAtMs = this.clock.nowMs() + waitMs;
    return new Promise((resolve) => this.node.askSilence(session, deadlineAtMs, resolve));
  }

  /** Waits until the node has applied all earlier writes to the given ranges. */
  catchUpWith(ranges: () => readonly KeyRange[]): Promise<void> {
    const paths = () => ranges().map((it) => directoryOf(this.root, it));
    // The keys' homes are known only after the barrier, because this node may have been lagging.
    return this.catchUp(deadlineMs, paths, () => {
      if (this.tree.holding.zones.isMoving) return this.#catchUpDuringMove(ranges());
      return this.moved.zones.isEmpty ? undefined : this.moved.catchUp(ranges());
    });
  }

  /** Waits for proof that no zone of the ranges has left, or for the table that says where to. */
  async #catchUpDuringMove(ranges: readonly KeyRange[]): Promise<void> {
    const { clock } = this;
    const sinceMs = clock.nowMs();
    const roots = zoneRootsIn(this, ranges);
    const isKnown = () => !roots.some((it) => mayHaveLeft(this.node, it, clock.nowMs() - sinceMs));
    await this.conditions.untilOrTimeout(isKnown, deadlineMs);
    await this.moved.catchUp(ranges);
  }

  /**
   * Writes values atomically at their home cluster. The result may be a refusal; BAD_VERSION means
   * that a precondition failed. The tree judges the write for `identities`, which are the caller's
   * or, without `call`, the node's.
   */
  write(
    operations: readonly ValueOperation[],
    call?: WriteCall,
    identities: readonly string[] = call?.caller.identities ?? ownIdentities,
  ): Promise<Applied> {
    return audited(this, this.#write(operations, call, identities), operations, call);
  }

  /** Like `write`, for a record of the door's own. Its call is audited, and not its paths. */
  writeRecord(operations: readonly ValueOperation[], call: WriteCall): Promise<Applied> {
    return this.#write(operations, call, ownIdentities);
  }

  #write(
    operations: readonly ValueOperation[],
    call: WriteCall | undefined,
    identities: readonly string[],
  ): Promise<Applied> {
    if (this.node.tree.stores.isEndingLeases(this.root))
      return this.settled().then(() => this.#write(operations, call, identities));
    return routedWrite(this, {
      operation: { kind: "values", operations, isForCaller: true, storeId: this.id },
      identities,
      call,
    });
  }

  /** The result of a call's write, if a lost member has made it; see `WriteTicket`. */
  resultOf(call: WriteCall): Promise<Applied> | undefined {
    return call.request.caller.ticket?.isApplied === true ? this.write([], call) : undefined;
  }

  /** Opens or closes the session of a lease. The result may be a refusal. */
  async submit(operation: Operation, call?: EtcdCall): Promise<Applied> {
    const identities = call?.caller.identities ?? ownIdentities;
    const applied = await audited(this, this.propose({ operation, identities, call }), [], call);
    if (applied.result.kind !== "failed" || !this.isSealed) return applied;
    await this.settled();
    return await this.submit(operation, call);
  }

  /** Submits a write to this cluster's log, once. */
  propose(write: Write): Promise<Applied> {
    // A write that is under way at its caller's deadline still has an outcome to clean up after.
    const untilMs = this.clock.nowMs() + deadlineMs;
    const led = this.#leader(write.call?.request.caller, untilMs);
    return led?.then(() => this.#enter(write, untilMs)) ?? this.#enter(write, untilMs);
  }

  /** The time by which a request that begins now must end. */
  deadlineOf(caller: Caller | undefined): number {
    const ownAtMs = this.clock.nowMs() + deadlineMs;
    return caller !== undefined && caller.deadlineAtMs < ownAtMs ? caller.deadlineAtMs : ownAtMs;
  }

  /** As in etcd, a client's write waits for a leader, unless the client requires one. */
  #leader(caller: Caller | undefined, untilMs: number): Promise<void> | undefined {
    const mayWait = !this.node.serving && this.#leaderless < leaderlessWritesMax;
    if (!mayWait || caller?.requiresLeader !== false) return undefined;
    this.#leaderless += 1;
    return this.conditions
      .until(() => this.node.serving || this.clock.nowMs() >= untilMs, caller.signal)
      .finally(() => (this.#leaderless -= 1));
  }

  #enter({ operation, identities, call }: Write, untilMs: number): Promise<Applied> {
    const { region } = this.node.place;
    const { ticket, isForwarded } = call?.request.caller ?? {};
    const traceparent = call?.traceparent;
    const client = call && { store: this.root, identities, address: call.request.caller.address };
    const isDropped = call && (() => hasLeft(call));
    const write = {
      operation,
      identities,
      region,
      traceparent,
      ticket,
      client,
      isForwarded,
      isDropped,
    };
    return new Promise((resolve, reject) => {
      this.pipeline.writes.propose(write, untilMs, (outcome) => {
        const applied = appliedOf(outcome, this.revision);
        if (!(applied instanceof Error)) return resolve(applied);
        if (applied.code === StatusCode.UNAVAILABLE) this.failedWrites += 1;
        reject(applied);
      });
    });
  }
}

const nothing = new Uint8Array(0);

/**
 * The tree's actual or predicted result for a write at this index, or the reason why it is unknown.
 */
function appliedOf(outcome: UnnumberedOutcome, index: number): Applied | EtcdError {
  const unchanged = (result: Refused): Applied => {
    return { result, index, transactions: [], endedSessions: [] };
  };
  switch (outcome.kind) {
    case "applied":
      return outcome.applied;
    case "failed":
      return unchanged(outcome);
    case "unavailable":
      return refusal("noLeader");
    case "short":
    case "unknown":
      return refusal("timeout");
    case "refused": {
      const { code, message, hint = "" } = outcome.refusal;
      if (code === "MOVED") return unchanged({ kind: "failed", code, message, hint, parts: [] });
      if (code === "UNSUPPORTED") return new EtcdError(StatusCode.UNIMPLEMENTED, message);
      return errorOfRefusal(outcome.refusal);
    }
  }
}

/**
 * Converts the tree's refusal of a write into an etcd error.
 * @throws {EtcdError} if it was refused.
 */
export function refuse({ result }: Applied): void {
  if (result.kind === "failed") throw errorOfRefusal(result);
}
