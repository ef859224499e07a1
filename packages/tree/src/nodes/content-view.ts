import { concurrentValues, type ReplicatedValue, type Version } from "@meridian/merge";
import type { AccessRules } from "../access/access-rules.ts";
import type { Authorities } from "../authority/authorities.ts";
import type { Jumps } from "../authority/jumps.ts";
import type { Command } from "../command.ts";
import type { Loss } from "../zones/journal.ts";
import { allNames, type ChildrenPage, type NamesPage, pageOfNames } from "./child-names.ts";
import { provisionalNode } from "../provisional/provisional-commands.ts";
import type { ProvisionalNode, ProvisionalWrites } from "../provisional/provisional-writes.ts";
import type { QuotaUsage } from "../quotas/quota-meter.ts";
import type { Session } from "../sessions/session-table.ts";
import type { State } from "../state.ts";
import type { AccessList } from "./access-list.ts";
import { isMoveRecord, recordsOf } from "../authority/move-records.ts";
import { countBelow, countBound, visitBelow } from "./subtree-walk.ts";
import type { Stat } from "./stat.ts";
import { damagedData } from "./data-checksum.ts";
import { readStored } from "./stored-value.ts";

/** The reads of what a tree contains: its nodes, their rules and quotas, and its sessions. */
export class ContentView {
  readonly #state: State;

  constructor(state: State) {
    this.#state = state;
  }

  get nodeCount(): number {
    return this.#state.nodes.size;
  }

  /** Total size of the data in all nodes, in bytes. */
  get dataBytes(): number {
    return this.#state.nodes.dataBytes;
  }

  /** Number of tombstones retained for eventual zones. */
  get tombstoneCount(): number {
    return this.#state.eventual.tombstoneCount;
  }

  /** Values that lost to concurrent writes, oldest first. */
  losses(): IterableIterator<Loss> {
    return this.#state.journal.entries();
  }

  /** Provisional writes that this region accepted for other clusters, with their outcomes. */
  get provisional(): Omit<ProvisionalWrites, "add" | "settle" | "hide"> {
    return this.#state.provisional;
  }

  /**
   * Returns a node with the pending provisional writes applied, or undefined if there are none.
   * `node` is undefined if the writes delete it.
   */
  provisionalNode(path: string): { readonly node: ProvisionalNode | undefined } | undefined {
    const state = this.#state;
    if (state.provisional.pendingCount === 0) return undefined;
    if (state.provisional.latest(path) === undefined) return undefined;
    return { node: provisionalNode(state, path) };
  }

  /**
   * Returns a node's concurrent values from different regions, with the visible one first. Returns
   * an empty list if the node does not exist or has only one value.
   */
  concurrentValues(path: string): readonly Version[] {
    const { nodes, zones } = this.#state;
    const merged = nodes.get(path)?.merged;
    return merged === undefined ? [] : concurrentValues(zones.ownership(path).zone, merged);
  }

  /**
   * Returns the replicated state of a node or tombstone in an eventual zone, as used in merges with
   * other regions. Returns undefined if the path was never written or its zone has a single owner.
   */
  replicatedValue(path: string): ReplicatedValue | undefined {
    const { zone } = this.#state.zones.ownership(path);
    return zone.consistency === "eventual" ? this.#state.eventual.stateOf(path, zone) : undefined;
  }

  get sessionCount(): number {
    return this.#state.sessions.size;
  }

  session(id: number): Session | undefined {
    return this.#state.sessions.get(id);
  }

  /** Whether a session's numbered write has been applied, so that a retry changes nothing. */
  hasAnswered({ session, sequence }: Pick<Command, "session" | "sequence">): boolean {
    const { sessions } = this.#state;
    return sessions.get(session) !== undefined && sessions.recall(session, sequence) !== undefined;
  }

  sessions(): IterableIterator<Session> {
    return this.#state.sessions.values();
  }

  /** Returns a node's data and Stat. The caller must not modify the data. */
  get(path: string): { readonly data: Uint8Array; readonly stat: Stat } | undefined {
    const node = this.#state.nodes.get(path);
    return node === undefined ? undefined : { data: node.data, stat: node.stat() };
  }

  /**
   * Like `get`, for a client: data that has changed in memory is not returned.
   * @throws {UnreadableValueError}
   */
  read(path: string): ReturnType<ContentView["get"]> {
    const { nodes } = this.#state;
    const node = nodes.get(path);
    if (node === undefined) return undefined;
    const data = nodes.digest.isIntact(node) ? node.data : readStored(damagedData(node));
    return { data, stat: node.stat() };
  }

  /** Number of nodes below a path, counted one by one; undefined if it does not exist. */
  countBelow(path: string): number | undefined {
    const node = this.#state.nodes.get(path);
    return node && countBelow(node);
  }

  /** The paths of the records of migrations and former backends among a znode's children. */
  recordsBelow(path: string): readonly string[] {
    return recordsOf(this.#state.nodes.get(path)).map((record) => record.path);
  }

  /** Like `countBelow`, with the number of such records among the descendants. */
  countWithRecords(path: string): { readonly count: number; readonly records: number } {
    const counts = { count: 0, records: 0 };
    const node = this.#state.nodes.get(path);
    if (node === undefined) return counts;
    visitBelow(node, (each) => {
      counts.count += 1;
      if (isMoveRecord(each)) counts.records += 1;
      return true;
    });
    return counts;
  }

  /** See `countBound`. */
  countBound(path: string): number | undefined {
    const node = this.#state.nodes.get(path);
    return node && countBound(node);
  }

  /** The access rules, or undefined if access is unrestricted. */
  get rules(): AccessRules | undefined {
    return this.#state.rules;
  }

  /** Whether only admins are served, until one confirms a restore. See `unconfirmedPath`. */
  get isUnconfirmed(): boolean {
    return this.#state.isUnconfirmed;
  }

  /**
   * Whether an existing node may have a restrictive access control list. False positives are
   * possible.
   */
  get isGuarded(): boolean {
    return this.#state.nodes.isGuarded;
  }

  /** Access control list of an existing node. If undefined, access is unrestricted. */
  accessOf(path: string): AccessList | undefined {
    return this.#state.nodes.get(path)?.acl;
  }

  stat(path: string): Stat | undefined {
    return this.#state.nodes.get(path)?.stat();
  }

  /** Returns one page of a node's child names, in code unit order. */
  children(path: string, page: ChildrenPage = {}): NamesPage | undefined {
    const node = this.#state.nodes.get(path);
    return node && pageOfNames(node, page, this.#state.nodes.leaves);
  }

  /** Returns a point-in-time list of a node's child names, readable while the tree changes. */
  childNames(path: string): Iterable<string> {
    return allNames(this.#state.nodes.get(path));
  }

  /** The quotas of this cluster with their usage, in table order. */
  quotas(): readonly QuotaUsage[] {
    return this.#state.nodes.quotas.usages();
  }

  /** The roots whose authority is, or once was, a backend, and the numberings of mirrors. */
  get authorities(): Pick<Authorities, "all" | "get" | "gaps" | "addGap" | "numberings"> {
    return this.#state.authorities;
  }

  /** The offsets that convert this log's indexes to the revisions and zxids that doors report. */
  get jumps(): Jumps {
    return this.#state.authorities.jumps;
  }

  /** See `SessionTable.hasHashedLeases`. */
  get hasHashedLeases(): boolean {
    return this.#state.sessions.hasHashedLeases;
  }

  /** Returns the sequence number for a node's next sequential child, or 0 for a missing node. */
  nextSequence(path: string): number {
    return this.#state.nodes.get(path)?.nextSequence ?? 0;
  }
}
