import { Consistency, type Encodable, type IResponse, type IWatch } from "@meridian/wire";
import type { MeridianCall } from "../pipeline/meridian-protocol.ts";
import { noAnswerMemory } from "../reads/answer-size.ts";
import { PacedReads } from "../reads/paced-reads.ts";
import { readEphemerals } from "../reads/read-access.ts";
import type { LaterParts, Respond } from "../reads/respond.ts";
import type { EarlyBarrier } from "../reads/open-read.ts";
import type { Refusal } from "../refusal.ts";
import type { FramePacker } from "../streams/frame-packer.ts";
import type { SessionWatches } from "../watches/session-watches.ts";
import { defaultDeadlineMs } from "../writes/writes.ts";
import { SessionMemory } from "./session-memory.ts";
import type { SessionOrder } from "./session-order.ts";
import type { StreamCharges } from "./stream-charges.ts";
import type { HostOf } from "./stream-host.ts";
import * as limits from "./stream-limits.ts";
import type { Reader } from "../access/visibility.ts";

type ReadsHost = Pick<HostOf<unknown>, "member" | "reads" | "scheduler">;

/** The stream on which reads and watches arrive. See `SessionStream`. */
export interface ReadsOwner extends Reader {
  readonly session: number;
  readonly store: string | undefined;
  readonly client: StreamCharges;
  readonly closed: boolean;
  readonly isDoor: boolean;
  settle(call: MeridianCall, response: Encodable<IResponse>, rest?: LaterParts): void;
  refuse(call: MeridianCall, refusal: Refusal): void;
  flush(): void;
  flushSoon(): void;
  farewell(refusal: Refusal): void;
  reset(): void;
}

/** The parts of a stream that its reads depend on. */
interface Parts {
  readonly order: SessionOrder;
  readonly packer: FramePacker;
  readonly watches: SessionWatches;
  readonly transport: { readonly bufferedBytes: number };
}

/**
 * Serves the reads of one session stream, and opens its watches. A read waits for the session's
 * earlier writes, for missed events, and for a client that is reading slowly.
 */
export class SessionReads {
  readonly #host: ReadsHost;
  readonly #stream: ReadsOwner;
  readonly #order: SessionOrder;
  readonly #packer: FramePacker;
  readonly #watches: SessionWatches;
  readonly #transport: Parts["transport"];
  /** Reads that are waiting for the client to consume earlier output. */
  readonly #paced = new PacedReads(() => this.#holdsReads);
  /**
   * Reads whose read index or position has been reached, and that are now waiting for the client.
   */
  readonly #ready = new PacedReads(() => this.#holdsReads);
  readonly #isGone = (): boolean => this.#stream.closed;
  readonly #outlet = { paced: this.#ready, memory: () => this.#openMemory(), isGone: this.#isGone };
  /** Undefined until the first large answer or replay. */
  #memory: SessionMemory | undefined;
  /** A door's requests behind a read that waits for memory, which must not see later writes. */
  behind: PacedReads | undefined;

  constructor(host: ReadsHost, stream: ReadsOwner, parts: Parts) {
    this.#host = host;
    this.#stream = stream;
    this.#order = parts.order;
    this.#packer = parts.packer;
    this.#watches = parts.watches;
    this.#transport = parts.transport;
  }

  /** The memory that large answers and replayed events hold. */
  get memoryBytes(): number {
    return this.#memory?.bytes ?? 0;
  }

  /** Serves a request that arrived at `nowMs`, at once or in its turn. */
  start(call: MeridianCall, nowMs: number): void {
    const deadlineAtMs = this.#host.reads.deadlineAtMs(call.request, defaultDeadlineMs, nowMs);
    if (this.#order.isSettled && !this.#paced.isHolding) this.read(call, deadlineAtMs);
    else this.#readLater(call, deadlineAtMs);
  }

  /** Notes that the client has read some output. Returns whether reads are waiting for that. */
  onDrain(): boolean {
    this.#memory?.onDrain(this.#packer.hasLongAnswer);
    return !this.#paced.isEmpty || !this.#ready.isEmpty;
  }

  /** Continues the reads that have waited for the client. */
  resume(): void {
    this.#ready.resume();
    this.#paced.resume();
    if (this.#paced.isEmpty) this.behind?.resume();
  }

  /** Drops the waiting reads, and releases their memory. */
  close(): void {
    this.#paced.clear();
    this.#ready.clear();
    this.behind?.clear();
    this.#memory?.release();
  }

  #readLater(call: MeridianCall, deadlineAtMs: number): void {
    const early = this.#host.reads.beginBarrier(call.request, deadlineAtMs);
    const read = (): void => this.read(call, deadlineAtMs, early);
    this.#order.afterWrites(() => {
      // Cancel a watch that is catching up right away; otherwise the cancel would wait for it.
      const { unwatch } = call.request;
      const isAtOnce = unwatch !== undefined && this.#watches.isLate(unwatch.watch);
      if (!isAtOnce && this.#paced.isHolding) this.#paced.add(read);
      else read();
    });
  }

  /** Whether reads must wait, for missed events or for a client that is reading slowly. */
  get #holdsReads(): boolean {
    if (this.#watches.isCatchingUp || this.#packer.hasLongAnswer) return true;
    if (this.#memory?.isWaiting === true) return true;
    // A count takes long and its answer is small. A door sends one at a time.
    if (this.#packer.hasCount && !this.#stream.isDoor) return true;
    return this.#packer.bytes + this.#transport.bufferedBytes > limits.pacedBytesMin;
  }

  /** Serves a read, or opens or ends a watch, without regard to earlier requests. */
  read(call: MeridianCall, deadlineAtMs: number, early?: EarlyBarrier): void {
    const { watch, unwatch, ephemerals, after } = call.request;
    const { reads, member } = this.#host;
    if (unwatch !== undefined) {
      this.#watches.end(unwatch.watch);
      return this.#stream.settle(call, {});
    }
    if (ephemerals !== undefined) {
      return this.#stream.settle(call, readEphemerals(member.tree, this.#stream, ephemerals));
    }
    if (watch === undefined) {
      const respond: Respond = (response, rest) => this.#answerRead(call, response, rest);
      return reads.execute(call.request, call.caller, deadlineAtMs, respond, this.#outlet, early);
    }
    const refused = this.#watches.refuse(watch) ?? call.caller.account?.refuseWatch();
    if (refused !== undefined) return this.#stream.refuse(call, refused);
    const open = (refusal: Refusal | undefined): void => {
      if (this.#stream.closed) return;
      if (refusal !== undefined) this.#stream.refuse(call, refusal);
      // Another watch may have been opened while this one waited for a position.
      else if (this.#watches.isCatchingUp) this.#paced.add(() => this.#openWatch(call, watch));
      else this.#openWatch(call, watch);
    };
    reads.positions.reach(watch.path, after, deadlineAtMs, open, this.#isGone);
  }

  /** Responds to a read. Its watch starts from the state that the response reflects. */
  #answerRead(call: MeridianCall, response: Encodable<IResponse>, rest?: LaterParts): void {
    const { id, thenWatch } = call.request;
    if (thenWatch !== undefined && response.error === undefined && !this.#stream.closed) {
      const refusal = call.caller.account?.refuseWatch() ?? this.#watches.openNow(id, thenWatch);
      if (refusal !== undefined) return this.#stream.refuse(call, refusal);
    }
    this.#stream.settle(call, response, rest);
  }

  #openWatch(call: MeridianCall, watch: IWatch): void {
    const { member, reads } = this.#host;
    const { id, consistency } = call.request;
    const isStrict = consistency === Consistency.STRICT && !watch.isUnresumable;
    const refusal = this.#watches.open(id, watch, isStrict);
    if (refusal !== undefined) return this.#stream.refuse(call, refusal);
    this.#stream.settle(call, { index: member.tree.appliedIndex });
    if (this.#watches.isCatchingUp) this.catchUp();
    const { path, from } = watch;
    const isGone = (): boolean => !this.#watches.has(id);
    reads.positions.doubt(path, from, () => this.#watches.fork(id, path), isGone);
  }

  /** Queues the next missed events. Returns false if they wait for memory. */
  catchUp(): boolean {
    const step = (): void =>
      this.#watches.catchUp(this.#host.scheduler.windowBytes(this.#stream.store));
    return this.#openMemory().replay(step, (isNow) =>
      isNow ? this.#stream.flush() : this.#stream.flushSoon(),
    );
  }

  #openMemory(): SessionMemory {
    if (this.#memory !== undefined) return this.#memory;
    const isDoor = this.#stream.isDoor;
    const memory = new SessionMemory(this.#stream.client.flow, {
      unreadBytes: () => this.#packer.bytes + this.#transport.bufferedBytes,
      onTurn: (isGranted, answer) => {
        // A door would repeat the read out of order. ZooKeeper's clients reconnect instead.
        if (isDoor && !isGranted) this.#stream.farewell(noAnswerMemory);
        answer();
      },
      cut: () => this.#stream.reset(),
    });
    if (isDoor) this.behind = new PacedReads(() => memory.isWaiting);
    if (this.#stream.closed) memory.release();
    return (this.#memory = memory);
  }
}
