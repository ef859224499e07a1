import type { IRequest } from "@meridian/wire";
import type { Clock } from "../clock.ts";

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
/** Others are being served until they have asked for nothing for this long. */
const othersMs = 1_000;
/**
 * After a large write its client waits this many times as long as the write took, while others are
 * being served.
 */
const pauseFactor = 3;
/** A disk that stood still for a while is no reason to wait as long again. */
const pauseMsMax = 500;

/** A client with large writes. */
export interface HeldClient {
  /** Reads nothing more from the client, or goes on. */
  holdInput(isHeld: boolean): void;
  /** Tells a client that is held that it was heard: its heartbeats wait as well. */
  reassure?(): void;
}

/** What the streams of a node have in common. */
interface Shared {
  readonly clock: Pick<Clock, "nowMs" | "after">;
  /** Streams with large writes on their way, or whose clients are held. */
  readonly busy: Set<StreamWrites>;
  readonly held: Set<HeldClient>;
  /** When a client without large writes last asked for something. */
  othersAtMs: number;
}

/**
 * Large writes of a node's clients. Each client may have its share of them on the way. Then the
 * node reads nothing more from it until some are answered, so that the rest waits in the client
 * instead of the node's memory, and small writes of other clients pass.
 *
 * All that is written meanwhile waits behind a large write, on the way to the disks of a quorum. So
 * while a node serves other clients as well, it takes one at a time, and leaves them most of the
 * time between two.
 */
export class LargeWrites {
  /** Streams with large writes on their way, or that wait for their turn. */
  readonly busy: ReadonlySet<StreamWrites>;
  readonly #shared: Shared;
  #reassuredAtMs = -Infinity;

  constructor(clock: Pick<Clock, "nowMs" | "after">) {
    const busy = new Set<StreamWrites>();
    this.busy = busy;
    this.#shared = { clock, busy, held: new Set(), othersAtMs: -Infinity };
  }

  /** Begins to count those of a client. */
  of(client: HeldClient): StreamWrites {
    return new StreamWrites(this.#shared, client);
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
  /** When the first of those on their way came. */
  #sinceMs = 0;
  #cancelPause: (() => void) | undefined;

  /** `shared` is that of the node. */
  constructor(shared: Shared, client: HeldClient) {
    this.#shared = shared;
    this.#client = client;
  }

  /** The client asks for something else. Call it while large writes are on their way. */
  noteSmall(): void {
    if (this.#bytes === 0 && !this.#isHeld) this.#shared.othersAtMs = this.#shared.clock.nowMs();
  }

  /** A write has come. */
  begin(bytes: number): void {
    if (bytes < largeBytesMin) return;
    if (this.#bytes === 0) this.#sinceMs = this.#shared.clock.nowMs();
    this.#bytes += bytes;
    this.#shared.busy.add(this);
    if (!this.#isHeld && this.#bytes >= this.#share) this.#setHeld(true);
  }

  /** A write is answered. */
  end(bytes: number): void {
    if (bytes < largeBytesMin) return;
    this.#bytes -= bytes;
    if (!this.#isHeld) this.#rest();
    else if (this.#cancelPause !== undefined) return;
    else if (!this.#servesOthers) {
      if (this.#bytes <= this.#share / 2) this.#setHeld(false);
    } else if (this.#bytes === 0) this.#pause();
  }

  /** The stream has ended. */
  close(): void {
    this.#cancelPause?.();
    this.#shared.busy.delete(this);
    this.#shared.held.delete(this.#client);
  }

  /** Leaves time to others. Clients with large writes take turns in what remains. */
  #pause(): void {
    const { clock, held } = this.#shared;
    const tookMs = clock.nowMs() - this.#sinceMs;
    const pauseMs = Math.min(pauseMsMax, pauseFactor * tookMs * held.size);
    this.#cancelPause = clock.after(pauseMs, () => {
      this.#cancelPause = undefined;
      this.#setHeld(false);
    });
  }

  get #isHeld(): boolean {
    return this.#shared.held.has(this.#client);
  }

  get #servesOthers(): boolean {
    return this.#shared.clock.nowMs() - this.#shared.othersAtMs < othersMs;
  }

  get #share(): number {
    if (this.#servesOthers) return sharedBytesMax;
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
