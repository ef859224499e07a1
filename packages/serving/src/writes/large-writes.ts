import type { UploadSlot, UploadSlots } from "@meridian/transport";
import type { Applied } from "@meridian/tree";
import type { IRequest } from "@meridian/wire";
import type { Clock } from "../clock.ts";
import type { OfferedWrite, WriteOutcome } from "./offered-write.ts";

/** Smaller writes are not counted: their number is limited elsewhere. */
export const largeBytesMin: number = 16 * 1024;
const nothing = new Uint8Array(0);
/** Data of large writes that a node takes from all its clients before it has answered them. */
const nodeBytesMax = 16 * 1024 * 1024;
/** Bounds of what one client may use of that: a disk is busy with it, and others do not wait. */
const shareBytesMax = 2 * 1024 * 1024;
const shareBytesMin = 1024 * 1024;
/** The same while others are being served. */
const sharedBytesMax = 256 * 1024;
/** Time between two signs of life to a client that is held. Clients ask after longer silence. */
const reassuredMs = 500;
/** Part of a session timeout that is kept for the writes of other clients. */
const queueMs = 4_000;
/** Small writes in the log may be those of a client with large ones for this long. */
const mixedMs = 1_000;

/** A client with large writes. */
export interface HeldClient {
  /** Reads nothing more from the client, or goes on. */
  holdInput(isHeld: boolean): void;
  /** Tells a client that is held that it was heard: its heartbeats wait as well. */
  reassure?(): void;
}

/** What the streams of a node have in common. */
interface Shared {
  readonly clock: Pick<Clock, "nowMs" | "defer">;
  readonly uploads: UploadSlots;
  /** Streams with large writes on their way, or whose clients are held. */
  readonly busy: Set<StreamWrites>;
  readonly held: Set<HeldClient>;
  /** When a client with large writes last asked for something small. */
  mixedAtMs: number;
}

/**
 * Large writes of a node's clients. Each client may have its share of them on the way. Then the
 * node reads nothing more from it until some are answered, so that the rest waits in the client
 * instead of the node's memory, and small writes of other clients pass.
 *
 * While the cluster serves other clients as well, the share is smaller, and a client that has used
 * it up waits for its turn among the node's `UploadSlots`.
 */
export class LargeWrites {
  /** Streams with large writes on their way, or that wait for their turn. */
  readonly busy: ReadonlySet<StreamWrites>;
  readonly #shared: Shared;
  #reassuredAtMs = -Infinity;

  constructor(clock: Pick<Clock, "nowMs" | "defer">, uploads: UploadSlots) {
    const busy = new Set<StreamWrites>();
    this.busy = busy;
    this.#shared = { clock, uploads, busy, held: new Set(), mixedAtMs: -Infinity };
  }

  /** Begins to count those of a client. */
  of(client: HeldClient): StreamWrites {
    return new StreamWrites(this.#shared, client);
  }

  /** A write of any protocol on its way into the log. After a large one, uploads pause. */
  paced(write: OfferedWrite): OfferedWrite {
    const { byteLength } = write.bytes;
    const end = byteLength < largeBytesMin ? undefined : this.#shared.uploads.noteWrite(byteLength);
    if (end === undefined) return write;
    const { done: answer } = write;
    const done = (outcome: WriteOutcome): void => {
      end();
      answer(outcome);
    };
    return { ...write, done };
  }

  /**
   * Notices small writes of clients at other members: these wait behind large ones, too. Call it
   * while large writes are on their way.
   */
  onApplied({ transactions }: Applied, cluster: string): void {
    const { clock, uploads, mixedAtMs } = this.#shared;
    if (clock.nowMs() - mixedAtMs < mixedMs) return;
    for (const { origin, changes } of transactions) {
      const bytes = changes.reduce((sum, { data }) => sum + data.byteLength, 0);
      if (origin === cluster && changes.length > 0 && bytes < largeBytesMin / 2) {
        uploads.noteOthers();
      }
    }
  }

  /** Whether any client is held. */
  get isHolding(): boolean {
    return this.#shared.held.size > 0;
  }

  /** Gives signs of life to the clients that are held. Call it often. */
  reassure(): void {
    const nowMs = this.#shared.clock.nowMs();
    if (nowMs - this.#reassuredAtMs < reassuredMs) return;
    this.#reassuredAtMs = nowMs;
    for (const client of this.#shared.held) client.reassure?.();
  }
}

/** The large writes of one stream. */
export class StreamWrites {
  readonly #shared: Shared;
  readonly #client: HeldClient;
  #bytes = 0;
  /** The turn that the client waits for while it is held. */
  #turn: UploadSlot | undefined;

  /** `shared` is that of the node. */
  constructor(shared: Shared, client: HeldClient) {
    this.#shared = shared;
    this.#client = client;
  }

  /** The client asks for something else. Call it while large writes are on their way. */
  noteSmall(): void {
    if (this.#bytes === 0 && !this.#isHeld) this.#shared.uploads.noteOthers();
    else this.#shared.mixedAtMs = this.#shared.clock.nowMs();
  }

  /** A write has come. */
  begin(bytes: number): void {
    if (bytes < largeBytesMin) return;
    this.#bytes += bytes;
    this.#shared.busy.add(this);
    if (!this.#isHeld && this.#bytes >= this.#share) this.#setHeld(true);
  }

  /** A write is answered. */
  end(bytes: number): void {
    if (bytes < largeBytesMin) return;
    this.#bytes -= bytes;
    if (!this.#isHeld) this.#rest();
    else if (this.#turn !== undefined) return;
    else if (!this.#shared.uploads.isShared) {
      if (this.#bytes <= this.#share / 2) this.#setHeld(false);
    } else if (this.#bytes === 0) this.#awaitTurn();
  }

  /** The stream has ended. */
  close(): void {
    this.#turn?.release();
    this.#turn = undefined;
    this.#shared.busy.delete(this);
    this.#shared.held.delete(this.#client);
  }

  #awaitTurn(): void {
    const { clock, uploads } = this.#shared;
    const goOn = (): void => {
      if (this.#turn !== turn) return;
      this.#turn = undefined;
      this.#setHeld(false);
      // Behind the writes that have arrived already, which start a pause for the next client.
      turn.release();
    };
    const turn = uploads.take({ begin: () => clock.defer(goOn) });
    this.#turn = turn;
  }

  get #isHeld(): boolean {
    return this.#shared.held.has(this.#client);
  }

  get #share(): number {
    if (this.#shared.uploads.isShared) return sharedBytesMax;
    const share = nodeBytesMax / Math.max(1, this.#shared.busy.size);
    return Math.min(shareBytesMax, Math.max(shareBytesMin, share));
  }

  #setHeld(isHeld: boolean): void {
    if (isHeld) this.#shared.held.add(this.#client);
    else {
      this.#shared.held.delete(this.#client);
      this.#rest();
    }
    this.#client.holdInput(isHeld);
  }

  #rest(): void {
    if (this.#bytes === 0) this.#shared.busy.delete(this);
  }
}

/**
 * How long a client with this session timeout may wait for its turn. It may have several large
 * writes on their way, and a long queue takes some seconds even at full speed.
 */
export function patienceMs(timeoutMs: number): number {
  return Math.max(reassuredMs, (timeoutMs - queueMs) / 3);
}

/** Data that a request writes. */
export function writtenBytes({ create, set, multi }: IRequest): number {
  let bytes = create?.data.byteLength ?? set?.data.byteLength ?? 0;
  for (const part of multi?.operations ?? []) {
    bytes += part.create?.data.byteLength ?? part.set?.data.byteLength ?? 0;
  }
  return bytes;
}

/** A request as it was, but for the data that it writes. */
export function withoutData(request: IRequest): IRequest {
  const { create, set, multi } = request;
  const operations = multi?.operations.map((part) => ({ ...part, ...emptied(part) }));
  return { ...request, ...emptied({ create, set }), multi: operations && { operations } };
}

function emptied<Part extends Pick<IRequest, "create" | "set">>({ create, set }: Part) {
  return {
    create: create && { ...create, data: nothing },
    set: set && { ...set, data: nothing },
  };
}
