import type { NodeId, Raft, SnapshotMark } from "@meridian/consensus";
import {
  type PackedRecords,
  type SnapshotRecords,
  type Storage,
  StorageError,
} from "@meridian/storage";
import { Delays, type OutgoingSnapshot, type PeerTransport } from "@meridian/transport";
import type { Clock, Log } from "@meridian/serving";
import type { LeaderContact } from "../leader-contact/leader-contact.ts";
import { isWitness } from "../membership/member-note.ts";
import { SnapshotOffer } from "./snapshot-offer.ts";
import { noRecords } from "./snapshot-taker.ts";
import { receiveValues } from "./value-transfer.ts";

/** The dependencies of `SnapshotExchange`. */
export interface SnapshotExchangeOptions {
  readonly node: NodeId;
  readonly witness: boolean;
  readonly storage: Storage;
  readonly raft: Raft;
  readonly peers: () => PeerTransport;
  readonly contact?: Pick<LeaderContact, "comparison">;
  readonly clock: Clock;
  readonly log: Log;
  /** Runs a turn of the replica's loop immediately. */
  readonly turn: () => void;
  /** Schedules a turn of the replica's loop. */
  readonly wake: () => void;
  /** Called when the disk has failed. */
  readonly onFailure: (error: unknown) => void;
}

/** The result of sending a snapshot: installed, or the reason it was not. */
export interface SnapshotAnswer {
  readonly installed: boolean;
  readonly reason: string;
}

/** Bounds of the pause after a failed transfer. A member waits much longer for the rest of one. */
const retries = { minMs: 50, maxMs: 10_000, growth: 2 };

/**
 * Sends snapshots to members that are far behind, and installs snapshots received from the leader.
 */
export class SnapshotExchange {
  readonly #options: SnapshotExchangeOptions;
  /** The members to which a snapshot is in flight. */
  readonly #sending = new Set<NodeId>();
  readonly #offers = new Map<NodeId, SnapshotOffer>();
  /** For members whose last transfer has failed: the pauses, and what ends the present one. */
  readonly #failed = new Map<NodeId, { readonly delays: Delays; readonly cancel?: () => void }>();
  /** Whether a snapshot is being received from the leader. */
  #receiving = false;
  /** Index of the latest snapshot from the leader that the core has accepted. */
  #resetIndex = 0;
  #adopted: (installed: boolean) => void = () => {};
  #stopped = false;
  #stop: () => void = () => undefined;

  constructor(options: SnapshotExchangeOptions) {
    this.#options = options;
  }

  /**
   * Members that are catching up from a snapshot, each with the index after which it still needs
   * the log; see `Raft.catchingUp`.
   */
  catchingUp(): ReadonlyMap<NodeId, number> {
    const needed = this.#options.raft.catchingUp();
    if (this.#offers.size === 0) return needed;
    const offered = [...this.#offers].map(([to, { mark }]) => [to, mark.index] as const);
    return new Map([...needed, ...offered]);
  }

  /**
   * Sends the newest snapshot, or the rest of an interrupted one. `mark` describes the one that the
   * core requested. The core may ask again while a snapshot is in flight, for example when the
   * member reports the loss of its log. The member would refuse a second one, so the core gets the
   * result of the first.
   */
  async send(to: NodeId, mark: SnapshotMark, leaderTerm: number): Promise<void> {
    if (this.#sending.has(to) || this.#failed.get(to)?.cancel !== undefined) return;
    const { storage, raft, peers, log } = this.#options;
    // A newer snapshot may have been saved since the core asked, and the mark must match the
    // records.
    const newest = storage.log.snapshot() ?? mark;
    const offer = isWitness(raft.status().configuration, to) ? undefined : this.#offer(to, newest);
    const sent = offer?.mark ?? newest;
    this.#sending.add(to);
    let reason: string | undefined;
    const installed = await peers().sendSnapshot(to, {
      mark: sent,
      leaderTerm,
      records: offer ? this.#guarded(offer.records()) : noRecords(),
      isRepeatable: offer !== undefined,
      onFailure: ({ message }) => (reason = message),
    });
    this.#sending.delete(to);
    if (installed || this.#stopped || offer?.isResumable !== true) this.#withdraw(to);
    else offer.pause(() => this.#withdraw(to));
    if (this.#stopped) return;
    log.info({ to, index: sent.index, installed, reason }, "snapshot sent");
    if (!installed) return this.#reportLater(to);
    this.#failed.delete(to);
    this.#report(to, true);
  }

  /** The core asks again as soon as it learns of a failure, and a full disk would fail as fast. */
  #reportLater(to: NodeId): void {
    const { clock } = this.#options;
    const delays = this.#failed.get(to)?.delays ?? new Delays(retries);
    const cancel = clock.after(delays.nextMs(), () => {
      this.#failed.set(to, { delays });
      this.#report(to, false);
    });
    this.#failed.set(to, { delays, cancel });
  }

  #report(to: NodeId, installed: boolean): void {
    const { raft, wake } = this.#options;
    raft.reportSnapshot(to, installed);
    wake();
  }

  #offer(to: NodeId, newest: SnapshotMark): SnapshotOffer {
    const { storage, clock, contact } = this.#options;
    contact?.comparison?.onCopy();
    if (this.#offers.get(to)?.isResumable === false) this.#withdraw(to);
    const offer = this.#offers.get(to) ?? new SnapshotOffer(storage, clock, newest);
    this.#offers.set(to, offer);
    return offer;
  }

  #withdraw(to: NodeId): void {
    this.#offers.get(to)?.close();
    this.#offers.delete(to);
  }

  /** Receives a snapshot from the leader. Resolves when it is installed or rejected. */
  async receive(
    from: NodeId,
    { mark, leaderTerm: term, records }: OutgoingSnapshot,
  ): Promise<SnapshotAnswer> {
    if (this.#receiving) return { installed: false, reason: "another snapshot is being received" };
    if (this.#options.contact?.comparison?.isDisputed === true)
      return { installed: false, reason: "its data differs, and may be the right one" };
    this.#receiving = true;
    try {
      const { witness, node: to, raft, turn } = this.#options;
      if (!witness) await this.#stage(mark, this.#untilStopped(records));
      if (this.#stopped) return { installed: false, reason: "stopping" };
      // A snapshot with the same index may have been installed earlier and resent because the
      // response was lost. Only this attempt's outcome counts.
      this.#resetIndex = 0;
      raft.step({ type: "snapshot", from, to, term, mark });
      turn();
      // The core did not accept the snapshot, for example because its log already covers it.
      if (this.#resetIndex !== mark.index) return { installed: false, reason: "not needed" };
      const installed = await new Promise<boolean>((resolve) => (this.#adopted = resolve));
      return { installed, reason: installed ? "" : "stopping" };
    } finally {
      this.#receiving = false;
    }
  }

  /** Called when the core has accepted the snapshot at `index`. */
  taken(index: number): void {
    this.#resetIndex = index;
  }

  /** Called when the tree has been restored from the snapshot. */
  restored(): void {
    this.#adopted(true);
  }

  stop(): void {
    this.#stopped = true;
    for (const { cancel } of this.#failed.values()) cancel?.();
    for (const to of this.#offers.keys()) if (!this.#sending.has(to)) this.#withdraw(to);
    this.#stop();
    this.#adopted(false);
  }

  /**
   * Yields records until the member stops. An interrupted transfer may resume a minute later, and a
   * stopping member does not wait for it.
   */
  async *#untilStopped(
    records: SnapshotRecords,
  ): AsyncGenerator<readonly Uint8Array[] | PackedRecords> {
    const iterator = records[Symbol.asyncIterator]();
    try {
      for (;;) {
        // A promise that outlived its race would keep every batch in memory.
        const stopping = new Promise<undefined>((resolve) => {
          this.#stop = () => resolve(undefined);
        });
        const next = this.#stopped ? undefined : await Promise.race([iterator.next(), stopping]);
        if (next === undefined) throw new Error("the member is stopping");
        if (next.done === true) return;
        yield next.value;
      }
    } finally {
      // Do not await this, because it resolves only after any pending read completes.
      void iterator.return?.();
    }
  }

  /**
   * Stages a snapshot. A disk failure leaves the storage unusable, so the member must stop.
   * Otherwise it could never install a snapshot, and the leader would keep resending one.
   */
  async #stage(mark: SnapshotMark, records: SnapshotRecords): Promise<void> {
    const { storage, onFailure } = this.#options;
    try {
      const list = storage.values.list();
      await storage.stageSnapshot(mark, receiveValues(records, list), list);
    } catch (error) {
      if (!this.#stopped && error instanceof StorageError && error.code === "IO") onFailure(error);
      throw error;
    }
  }

  /**
   * Stops the member if its disk fails. Damage only fails this transfer: the storage notes it, the
   * member writes a new snapshot from memory, and the core asks again.
   */
  async *#guarded(
    batches: AsyncIterable<readonly Uint8Array[]>,
  ): AsyncGenerator<readonly Uint8Array[]> {
    const { onFailure } = this.#options;
    try {
      yield* batches;
    } catch (error) {
      if (!this.#stopped && error instanceof StorageError && error.code === "IO") onFailure(error);
      throw error;
    }
  }
}
