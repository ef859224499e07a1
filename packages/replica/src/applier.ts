import type { Entry, Raft } from "@meridian/consensus";
import { type Command, type Tree, writesZones } from "@meridian/tree";
import { decodeCommand, sleep } from "@meridian/serving";
import { invariant } from "@meridian/transport";
import type { ExpiryProposer } from "./session-expiry/expiry-proposer.ts";
import type { LeaderContact } from "./leader-contact/leader-contact.ts";
import { checkReadable } from "./membership/abilities-note.ts";
import { MoveChores } from "./move-chores.ts";
import { configurationCodec } from "./raft-options.ts";
import type { ReplicaListeners } from "./replica-listeners.ts";
import type { ReplicaOptions } from "./replica-options.ts";
import type { SnapshotExchange } from "./snapshots/snapshot-exchange.ts";
import { restoreTree } from "./snapshots/restore-tree.ts";
import { type AppliedLog, SnapshotTaker } from "./snapshots/snapshot-taker.ts";
import type { TracedEntries } from "./traced-entries.ts";
import type { WriteQueue } from "./forwarding/write-queue.ts";
import { TicketBook } from "./forwarding/ticket-book.ts";

/** The parts of a replica that an `Applier` depends on. */
interface ApplierParts {
  readonly replica: { readonly isLeader: boolean; wake(): void };
  readonly raft: Raft;
  readonly listeners: ReplicaListeners;
  readonly contact: LeaderContact;
  readonly queue: WriteQueue;
  readonly expiry: ExpiryProposer;
  readonly exchange: SnapshotExchange;
  readonly traced: TracedEntries | undefined;
  /** Adopts the configuration at an index. */
  readonly configure: (index: number) => void;
  /** Called at a pause, after which a command may stall the process. */
  readonly onPause: () => void;
  /** Called when the tree has caught up after the installation of a snapshot. */
  readonly onRestored: () => void;
  readonly onFailure: (error: unknown) => void;
}

/** Changes that take about 20 ms. After so many, or before a command with more, Raft has a turn. */
const stepChanges = 5_000;
/** Time for the messages that wait to be handed to the network. */
const pauseMs = 5;
/** The least time for which reads that are under way can still use compacted revisions. */
const compactedMs = 10_000;
/** A planned stop waits this long for its snapshot, a third of what the rendered files allow. */
const stopWait = { msMax: 10_000, pollMs: 20 };

/**
 * Keeps the tree of a member: applies committed entries, takes snapshots, and restores the leader's
 * snapshot. Only this class changes its public fields.
 */
export class Applier {
  readonly #options: ReplicaOptions;
  readonly #parts: ApplierParts;
  readonly #applied: AppliedLog;
  readonly #chores: MoveChores;
  readonly snapshots: SnapshotTaker;
  readonly tickets: TicketBook;
  tree: Tree;
  /** Size of the entries applied since startup. */
  appliedBytes = 0;
  /** Term of the newest applied entry. */
  appliedTerm = 0;
  restoring = false;
  #committed: Entry[] = [];
  /** Whether entries wait in `#committed` for the end of a pause, or for the turn after it. */
  #pause: "running" | "over" | undefined;
  /** The index of the command before which the last pause came. */
  #pausedIndex = 0;
  /** The moving zones that are yet to be counted before the zone table at an index. */
  #uncounted = { index: 0, prefixes: [] as string[] };
  /** The end of the entries that were in the log when the tree was last restored. */
  #replayIndex: number;
  #dropsAtMs = 0;
  #stopped = false;

  constructor(options: ReplicaOptions, parts: ApplierParts) {
    this.#options = options;
    this.#parts = parts;
    const { raft, exchange, onFailure } = parts;
    this.tree = options.tree;
    this.#replayIndex = options.storage.log.lastIndex();
    this.tickets = new TicketBook(options, this.tree.appliedIndex);
    this.snapshots = new SnapshotTaker(options, () => this.tree, onFailure);
    this.#chores = new MoveChores(options.clock, () => this.tree);
    this.#applied = {
      configurationAt: (index) => raft.configurationAt(index),
      termAt: (index) => raft.termAt(index),
      catchingUp: () => exchange.catchingUp(),
    };
  }

  /** Applies committed entries, or keeps them until a pause is over or the snapshot restored. */
  apply(entries: readonly Entry[]): void {
    const { queue, replica } = this.#parts;
    if (this.restoring || this.#pause) this.#committed.push(...entries);
    else this.#applySome(entries);
    if (queue.resendLost(this.appliedTerm)) replica.wake();
  }

  /** Applies the entries that have waited for a pause, once that is over. */
  goOn(): void {
    if (this.#pause !== "over" || this.restoring) return;
    // A snapshot that has replaced them is about to be restored.
    if (this.#parts.raft.termAt(this.tree.appliedIndex + 1) === undefined) return;
    this.#pause = undefined;
    this.#parts.listeners.hasNews = true;
    this.apply(this.#committed.splice(0));
  }

  #applySome(entries: readonly Entry[]): void {
    const { replica, raft, listeners, contact, queue, expiry, traced } = this.#parts;
    let index = this.tree.appliedIndex;
    let bytes = 0;
    let changes = 0;
    const { holding, nodeCount } = this.tree;
    listeners.isUnusual ||= this.tree.cluster === "";
    for (const entry of entries) {
      invariant(entry.index === index + 1, "entries are applied in order, without gaps");
      const isRead = entry.kind === "command" && !this.#options.witness;
      const command = isRead ? decodeCommand(entry.data) : undefined;
      // No transaction reports the dropped nodes of a moved store.
      const work = Math.max(changes, nodeCount - this.tree.nodeCount);
      if (this.#mustPause(entry, command, work)) {
        this.#pauseBefore(entries.slice(entries.indexOf(entry)));
        break;
      }
      index = entry.index;
      bytes += entry.data.byteLength;
      this.appliedTerm = entry.term;
      if (entry.kind === "configuration") checkReadable(configurationCodec.decode(entry.data));
      if (command === undefined) {
        this.tree.skip(index);
        if (entry.kind !== "command") this.#parts.configure(index);
        continue;
      }
      const applied =
        traced?.apply(entry, replica.isLeader, this.tree, command) ??
        this.tree.apply(index, entry.term, command);
      for (const session of applied.endedSessions) contact.liveness.forget(session);
      for (const transaction of applied.transactions) changes += transaction.changes.length;
      listeners.applied(index, applied);
      this.tickets.applied(command, applied, entry.data.byteLength);
      queue.applied(command, applied, index);
    }
    invariant(index <= raft.commitIndex, "only committed entries are applied");
    raft.applied(index);
    if (this.tree.holding !== holding) this.#chores.begin();
    this.appliedBytes += bytes;
    this.tickets.reached(this.appliedTerm, index);
    expiry.applied(index);
    this.snapshots.consider(this.#applied, contact.safeIndex, bytes, changes);
  }

  #mustPause({ index, data }: Entry, command: Command | undefined, changes: number): boolean {
    // A replay is faster than the disk that takes its values, which would fill the memory.
    const { storage } = this.#options;
    if (storage.values.isBehind) return true;
    // It would also lose the history. New writes do not wait for that.
    if (index <= this.#replayIndex && storage.pages?.space.isBehind === true) return true;
    if (command === undefined) return false;
    const { tree } = this;
    const { operation } = command;
    if (writesZones(operation) && tree.nodeCount > stepChanges)
      return this.#countMoving(index) || index !== this.#pausedIndex;
    if (index === this.#pausedIndex) return false;
    // Each znode that a command names or implies takes at least two bytes of it.
    if (data.byteLength > 2 * stepChanges && tree.costs.znodesOf(operation) > stepChanges)
      return true;
    return changes > stepChanges || tree.values.mayDeleteMore(operation, stepChanges, true);
  }

  /**
   * The table that ends a move compares the zone's digest. A member whose chores have not counted
   * the zone yet would fall silent while the leader goes on.
   */
  #countMoving(index: number): boolean {
    const { holding, ranges } = this.tree;
    if (this.#uncounted.index !== index) {
      const prefixes = holding.zones.zones.flatMap((it) => (it.moving ? it.prefix : []));
      this.#uncounted = { index, prefixes };
    }
    const [prefix] = this.#uncounted.prefixes;
    if (prefix === undefined) return false;
    if (!ranges.prepareDigest(prefix, stepChanges)) this.#uncounted.prefixes.shift();
    return true;
  }

  /**
   * Suppose east leads, and a range delete takes three seconds. If east applied it at once, the
   * others would hear nothing and elect another leader. So east first tells them of the commit. All
   * are then busy at the same time, and a member does not count its own stall as silence.
   */
  #pauseBefore(entries: Entry[]): void {
    this.#committed = entries;
    this.#pause = "running";
    this.#pausedIndex = entries[0]?.index ?? 0;
    this.#parts.onPause();
    this.#options.clock.after(pauseMs, () => {
      if (this.#pause === undefined || this.#stopped) return;
      this.#pause = "over";
      this.#parts.replica.wake();
    });
  }

  /** Restores the tree from a snapshot that was installed from the leader. */
  async restore(): Promise<void> {
    const { storage, witness, log } = this.#options;
    const { raft, listeners, queue, exchange, onRestored, onFailure } = this.#parts;
    const mark = storage.log.snapshot();
    if (mark === undefined) return;
    this.restoring = true;
    this.tickets.skipped(mark.index);
    try {
      if (witness) this.tree.skip(mark.index);
      else this.tree = await restoreTree(storage, this.#options.clock, this.tree);
    } catch (error) {
      return onFailure(error);
    }
    this.restoring = false;
    if (this.#stopped) return;
    log.info({ index: mark.index, term: mark.term }, "snapshot installed");
    raft.applied(mark.index);
    this.#replayIndex = raft.lastIndex;
    storage.values.releaseFormer();
    this.snapshots.onInstalled();
    const committed = this.#committed.filter((entry) => entry.index > mark.index);
    this.#committed = [];
    this.#pause = undefined;
    exchange.restored();
    for (const listener of listeners.all) listener.onRestored?.();
    if (committed.length > 0) this.#applySome(committed);
    // Some pending writes may be included in the snapshot without this member seeing them applied,
    // so fail them and let the clients retry. Resending them all could fill the log and make this
    // member fall behind repeatedly.
    queue.expire(Infinity);
    onRestored();
  }

  /** Takes a snapshot if one is due. `isStalled` means that the disk takes no writes. */
  sweep(isStalled: boolean): void {
    const nowMs = this.#options.clock.nowMs();
    if (nowMs >= this.#dropsAtMs) {
      this.tree.versions.dropCompacted();
      this.#dropsAtMs = nowMs + compactedMs;
    }
    this.tickets.sweep();
    this.snapshots.leaderResidueIndex = this.#parts.contact.residueIndex;
    if (!this.restoring)
      this.snapshots.sweep(this.#applied, this.#parts.contact.safeIndex, isStalled);
  }

  /** Takes a snapshot before a planned stop. Returns undefined if the log is short enough. */
  shortenReplay(): Promise<void> | undefined {
    if (!this.restoring) this.snapshots.planStop();
    return this.snapshots.delaysStop ? this.#awaitSnapshot() : undefined;
  }

  async #awaitSnapshot(): Promise<void> {
    const { clock, log } = this.#options;
    const untilMs = clock.nowMs() + stopWait.msMax;
    log.info({}, "taking a snapshot before the stop");
    // oxlint-disable-next-line no-await-in-loop -- this polls
    while (this.snapshots.delaysStop && clock.nowMs() < untilMs)
      await sleep(clock, stopWait.pollMs);
    if (this.snapshots.delaysStop)
      log.warn({}, "stopping without a new snapshot: the next start replays the log");
  }

  stop(): void {
    this.#stopped = true;
    this.#chores.stop();
    this.snapshots.stop();
  }
}
