import {
  type AdmissionControl,
  admitAll,
  type Caller,
  type FrameHandler,
  type FrameStream,
} from "@meridian/transport";
import type { Encodable, IChangeFrame, IFollowFrame } from "@meridian/wire";
import type { CallAudit } from "../access/call-audit.ts";
import type { CallerAccounts } from "../callers/caller-accounts.ts";
import { type Clock, inStep } from "../clock.ts";
import { awaitAcknowledged } from "../reads/leader-view.ts";
import type { ServingNode } from "../serving-node.ts";
import { Consumer, type Feed } from "./change-consumer.ts";
import { ChangePacker } from "./change-packer.ts";
import { OutgoingCopies } from "./outgoing-copies.ts";
import { OversizedChanges } from "./oversized-changes.ts";
import { Popularity } from "./popularity.ts";
import type { Settlement } from "../settlement/settlement.ts";

/** Interval between bookmarks. Consumers treat a much longer silence as an error. */
const bookmarkPeriodMs = 200;
/**
 * Limits on the bytes in flight to one consumer. Credit is the amount that the consumer has
 * requested; the window is the amount that its connection accepts.
 */
const windowBytesMax = 1024 * 1024;
const windowBytesMin = 32 * 1024;
/** Maximum total bytes in flight to all slow consumers. */
const budgetBytes = 32 * 1024 * 1024;

/** Optional observers of change streams. */
export interface FeedWitnesses {
  /** Charges the streams of clients. By default, they are free. */
  readonly admission?: AdmissionControl | undefined;
  /** Records refusals. */
  readonly audit?: CallAudit | undefined;
  /** Tracks usage by caller. */
  readonly accounts?: CallerAccounts | undefined;
  /** Exchanges marks with clusters and edges, and delays the frames of other consumers. */
  readonly settlement?: Settlement | undefined;
}

/** The producing side of change streams, which feed mirrors, regions, edges and users. */
export class ChangeFeed implements Feed {
  readonly #member: ServingNode;
  readonly #clock: Clock;
  readonly #consumers = new Set<Consumer>();
  /** Consumers that have not yet read the data sent to them. */
  readonly #blocked = new Set<Consumer>();
  readonly #cancel: () => void;
  /** Encodes frames once for all consumers. */
  readonly packer: ChangePacker;
  /** The snapshots that consumers may resume. */
  readonly copies: OutgoingCopies;
  /** Transactions that are too large for a frame, and must be replaced by a snapshot. */
  readonly oversized: OversizedChanges = new OversizedChanges();
  /** Records refused streams; undefined if auditing is off. */
  readonly audit: CallAudit | undefined;

  /** Read counts reported by edges that have a partial copy of the tree. */
  readonly popularity: Popularity;
  /** Usage by caller; undefined when there are no per-caller limits. */
  readonly accounts: CallerAccounts | undefined;
  readonly settlement: Settlement | undefined;
  readonly admission: AdmissionControl;

  constructor(
    member: ServingNode,
    clock: Clock,
    { audit, accounts, settlement, admission = admitAll }: FeedWitnesses = {},
  ) {
    this.settlement = settlement;
    if (settlement) settlement.onSettled = () => this.#consumers.forEach((it) => it.tellSettled());
    this.accounts = accounts;
    this.admission = admission;
    this.audit = audit;
    this.#member = member;
    this.#clock = clock;
    this.packer = new ChangePacker(clock);
    this.copies = new OutgoingCopies(member, clock);
    this.popularity = new Popularity(clock);
    this.#cancel = inStep(clock, bookmarkPeriodMs, () => {
      for (const consumer of this.#consumers) consumer.wake(true);
      this.packer.forget();
      this.copies.sweep(false);
    });
  }

  /** Number of open streams. */
  get size(): number {
    return this.#consumers.size;
  }

  /** Accepts a consumer's stream. A backup from the leader has all acknowledged writes. */
  accept(
    stream: FrameStream<Encodable<IChangeFrame>>,
    caller: Partial<Caller> = {},
  ): FrameHandler<IFollowFrame> {
    const consumer = new Consumer(this, this.#member, this.#clock, stream, caller);
    this.#consumers.add(consumer);
    /** A backup's request while it waits, with the credit that has followed it. */
    let held: IFollowFrame | undefined;
    return {
      onFrame: (frame, byteLength) => {
        if (held !== undefined) {
          held = { ...held, creditBytes: held.creditBytes + frame.creditBytes };
          return;
        }
        const isBackup = frame.open?.takesInventory === true;
        const wait = isBackup ? awaitAcknowledged(this.#member, this.#clock) : undefined;
        if (wait === undefined) return consumer.onFrame(frame, byteLength);
        held = frame;
        const begin = (): void => {
          consumer.onFrame(held ?? frame, byteLength);
          held = undefined;
        };
        void wait.then(begin, () => consumer.cut());
      },
      onDrain: () => consumer.onDrain(),
      onClose: () => consumer.onClose(),
    };
  }

  /** Maximum bytes in flight to one consumer. */
  get windowBytes(): number {
    const share = budgetBytes / Math.max(1, this.#blocked.size);
    return Math.max(windowBytesMin, Math.min(windowBytesMax, share));
  }

  /** Records whether a consumer is blocked because it has unread data. */
  block(consumer: Consumer, isBlocked: boolean): void {
    if (isBlocked) this.#blocked.add(consumer);
    else this.#blocked.delete(consumer);
  }

  /** Removes a consumer whose stream has ended. */
  forget(consumer: Consumer): void {
    this.#consumers.delete(consumer);
    this.#blocked.delete(consumer);
  }

  /** Sends the entries that the node has just applied. */
  onTurnEnd(): void {
    for (const consumer of this.#consumers) consumer.wake(false);
  }

  /** Ends the streams of zones that the node has ceased to store. */
  onZones(): void {
    for (const consumer of this.#consumers) consumer.onZones();
  }

  /** Makes consumers reconnect with their positions after the tree was replaced. */
  onRestored(): void {
    for (const consumer of this.#consumers) consumer.cut();
    this.copies.sweep(true);
  }

  /** Ends all streams. */
  stop(): void {
    this.#cancel();
    this.onRestored();
  }
}
