import type { Message, NodeId, Raft, SoftState } from "@meridian/consensus";
import type { OutgoingSnapshot, PeerFrame, PeerHandler, PeerTransport } from "@meridian/transport";
import type { Applier } from "../applier.ts";
import type { WritePath } from "../forwarding/write-path.ts";
import { contactMsMin, type LeaderContact } from "../leader-contact/leader-contact.ts";
import type { LeaderWatch } from "../leadership/leader-watch.ts";
import type { CountedPeers } from "./counted-peers.ts";
import { isRoutine } from "./routine-frame.ts";
import type { PeerOutbox } from "./peer-outbox.ts";
import { lacksCommit } from "../recovery/outdated-log.ts";
import type { ReplicaListeners } from "../replica-listeners.ts";
import type { ReplicaOptions } from "../replica-options.ts";
import type { SnapshotAnswer, SnapshotExchange } from "../snapshots/snapshot-exchange.ts";
import type { TracedEntries } from "../traced-entries.ts";
import type { WriteQueue } from "../forwarding/write-queue.ts";
import type { Turns } from "../turns.ts";

/** See `Replica`. */
interface InputOwner {
  readonly node: NodeId;
  readonly soft: SoftState;
  readonly isLeader: boolean;
  readonly peers: PeerTransport;
  readonly counted: CountedPeers;
  readonly contact: LeaderContact;
  readonly traced: TracedEntries | undefined;
  platform(): string;
  hasLeft(node: NodeId): boolean;
}

/** The parts of a replica that take input from its peers. */
interface Parts {
  readonly storage: ReplicaOptions["storage"];
  readonly raft: Raft;
  readonly turns: Turns;
  readonly outbox: PeerOutbox;
  readonly watch: LeaderWatch | undefined;
  readonly queue: WriteQueue;
  readonly writes: WritePath;
  readonly applier: Applier;
  readonly exchange: SnapshotExchange;
  readonly listeners: ReplicaListeners;
  /** Reports to the leader, unless the last report is less than `againMs` old. */
  readonly keepContact: (againMs: number) => void;
}

/** Passes frames, snapshots and news of connections from the other members to a replica's parts. */
export class PeerInput implements PeerHandler {
  readonly counted: CountedPeers;
  /** Whether a peer has reported that this member was removed from the group. */
  isDismissed = false;
  /** Number of frames that have arrived. */
  frameCount = 0;
  readonly #replica: InputOwner;
  readonly #parts: Parts;

  constructor(replica: InputOwner, parts: Parts) {
    this.counted = replica.counted;
    this.#replica = replica;
    this.#parts = parts;
  }

  platform(): string {
    return this.#replica.platform();
  }

  onFrame(from: NodeId, frame: PeerFrame): void {
    const { turns, outbox, watch, keepContact, writes, applier, raft, queue } = this.#parts;
    if (turns.isIdle) return;
    this.frameCount += 1;
    outbox.receive(from, frame.messages, (message) => this.#step(message));
    if (turns.isIdle) return;
    watch?.onFrame(from, frame);
    if (frame.messages.some(({ type }) => type === "heartbeat")) keepContact(contactMsMin);
    if (frame.forwards.length + frame.forwardAnswers.length > 0) writes.onFrame(from, frame);
    if (frame.traces !== undefined)
      this.#replica.traced?.hear(frame.traces, applier.tree.appliedIndex);
    if (!isRoutine(frame)) return this.#onContact(from, frame);
    // A turn is deferred only to batch input, and a lone entry has nothing to wait for.
    const isAlone = raft.lastIndex - applier.tree.appliedIndex <= 1 && !queue.hasUnsent;
    turns.goOn(isAlone);
  }

  #onContact(from: NodeId, { liveness, livenessAnswer: answer }: PeerFrame): void {
    const { writes, turns } = this.#parts;
    const { contact, soft } = this.#replica;
    if (liveness !== undefined) contact.hear(from, liveness);
    if (answer) contact.take(answer, from === soft.leader, this.counted.get(from));
    if (answer?.boundTerm === soft.term) writes.bind(soft.term);
    turns.wake();
  }

  /** Handles a peer's report that this member was removed while it was offline. */
  onDismissed(): void {
    this.isDismissed = true;
    this.#parts.turns.wake();
  }

  birthOf(peer: NodeId): string | undefined {
    const { member, acquaintances } = this.#parts.storage;
    return peer === this.#replica.node ? member.birth : acquaintances.get(peer);
  }

  onSuperseded(peer: NodeId): void {
    for (const listener of this.#parts.listeners.all) listener.onSuperseded?.(peer);
  }

  onPeerDown(peer: NodeId, isGone: boolean): void {
    const { turns, watch, raft, outbox, writes } = this.#parts;
    if (turns.isIdle) return;
    if (isGone && watch) watch.onGone(peer);
    else if (isGone) raft.reportGone(peer);
    for (const lost of outbox.lose(peer)) raft.reportUnreachable(lost);
    writes.onPeerDown(peer, this.#replica.isLeader && !isGone && !this.#replica.hasLeft(peer));
    turns.wake();
  }

  /** Resumes messages to a peer immediately when it reconnects. */
  onPeerBack(peer: NodeId): void {
    const { turns, watch, raft } = this.#parts;
    this.#replica.peers.retry(peer);
    if (!turns.isIdle) watch?.connect(peer);
    raft.reportReachable(peer);
    turns.wake();
  }

  async onSnapshot(from: NodeId, snapshot: OutgoingSnapshot): Promise<SnapshotAnswer> {
    const { turns, exchange } = this.#parts;
    if (turns.isDormant) return { installed: false, reason: "not admitted yet" };
    return exchange.receive(from, snapshot);
  }

  /** Steps the core. A heartbeat that commits an entry which the log lacks reveals stale data. */
  #step(message: Message): void {
    const { turns, watch, raft, listeners } = this.#parts;
    if (turns.isDormant) return;
    if (message.type === "read-index") {
      watch?.onRead();
      return raft.step(message, this.#replica.contact.lease.nowMs());
    }
    if (message.type === "append") this.#replica.contact.firstCommit ??= message.commit;
    const isAhead = message.type === "heartbeat" && lacksCommit(raft, message);
    if (!isAhead || message.to !== this.#replica.node) return raft.step(message);
    const { term, recovering } = raft.status();
    if (recovering || message.term < term) return raft.step(message);
    turns.isDormant = true;
    for (const listener of listeners.all) listener.onStale?.(message.from);
  }
}
