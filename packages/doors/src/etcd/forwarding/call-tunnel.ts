import type { Clock, ClusterMember } from "@meridian/serving";
import type { Channel, FrameStream } from "@meridian/transport";
import {
  type Encodable,
  type IRelayedCaller,
  type IRelayedRequest,
  type IRelayedResponse,
  type IRelayFrame,
  type IRelayOpening,
  MeridianError,
} from "@meridian/wire";
import { EtcdError } from "../protocol/status.ts";
import type { HomeNumbers } from "./home-numbers.ts";
import { idsOfRuns } from "./id-runs.ts";

/** A connection with room for one more stream, until it is released. */
export interface Wire {
  readonly channel: Pick<Channel, "relay">;
  release(): void;
  /** Whether the connection may have been cut, so that new calls need another. */
  isStale?(): boolean;
}

/** Receives the responses to one forwarded call. */
export interface CallSink {
  onMessage(parts: readonly Buffer[]): void;
  /**
   * An `EtcdError` is the member's answer. A `MeridianError` is NOT_LEADER if the call had no
   * effect, and UNKNOWN if the tunnel was lost.
   */
  onEnd(error: EtcdError | MeridianError | undefined): void;
}

/** What the tunnels of a door share. */
export interface TunnelShare {
  /** The highest revision that any member has reported. */
  revision: number;
  readonly homes: HomeNumbers;
  /** Receives a response for the watches with these ids. */
  onShared(tunnel: CallTunnel, parts: readonly Buffer[], watches: Iterable<number>): void;
}

/** The other end of a tunnel: a member of `cluster`, or a mirror that stands in for one. */
type TunnelEnd = Pick<ClusterMember, "node" | "cluster"> & Partial<Pick<ClusterMember, "attend">>;

/** Timeout for a member to accept a tunnel. */
const acceptMs = 2_000;
/** Size beyond which the next request begins another frame. */
const frameBytesMax = 256 * 1024;

/** A door's stream to one member. It carries the calls of many clients, each with a number. */
export class CallTunnel {
  /** Resolves once the member has accepted the tunnel. Rejects with a `MeridianError`. */
  readonly accepted: Promise<void>;
  /** Whether the tunnel takes no further calls. */
  isOver = false;
  readonly #frames: FrameStream<Encodable<IRelayFrame>>;
  readonly #wire: Wire;
  readonly #cluster: string;
  readonly #share: TunnelShare;
  readonly #clock: Clock;
  readonly #calls = new Map<number, CallSink>();
  /** The first parts of long messages, by call. */
  readonly #parts = new Map<number, Buffer[]>();
  #unsent: Encodable<IRelayedRequest>[] = [];
  #unsentBytes = 0;
  #lastCall = 0;

  constructor(
    wire: Wire,
    member: TunnelEnd,
    opening: Encodable<IRelayOpening>,
    share: TunnelShare,
    clock: Clock,
  ) {
    this.#wire = wire;
    this.#cluster = member.cluster;
    this.#share = share;
    this.#clock = clock;
    let settle: (refusal?: Error) => void = () => undefined;
    this.accepted = new Promise((resolve, reject) => {
      settle = (refusal) => (watchdog?.stop(), refusal ? reject(refusal) : resolve());
    });
    const onSilent = (): void => {
      const message = `${member.node} did not accept the door's calls in time`;
      this.#frames.close(new MeridianError("NOT_LEADER", message));
    };
    const watchdog = member.attend?.({ limitMs: () => acceptMs, onSilent });
    watchdog?.expect();
    let isAccepted = false;
    this.#frames = wire.channel.relay({
      onFrame: (frame) => {
        watchdog?.heard();
        if (!isAccepted) settle();
        isAccepted = true;
        this.#take(frame);
      },
      onPart: () => watchdog?.heard(),
      onClose: (error) => {
        const lost = new MeridianError("UNKNOWN", `the stream to ${member.node} has ended`);
        this.isOver = true;
        wire.release();
        settle(error ?? lost);
        for (const call of this.#calls.keys()) this.#end(call, lost);
      },
    });
    this.#frames.send({ opening: { ...opening, hasCalls: true } });
  }

  /** Bytes that the network has not accepted yet. */
  get bufferedBytes(): number {
    return this.#frames.bufferedBytes + this.#unsentBytes;
  }

  /** Begins a call, and returns its number. A unary call passes its request along. */
  begin(caller: Encodable<IRelayedCaller>, sink: CallSink, message?: Uint8Array): number {
    const call = (this.#lastCall += 1);
    this.#calls.set(call, sink);
    this.send({ call, caller, message });
    return call;
  }

  /** Sends the next part of a call, together with all others of this turn. */
  send(request: Encodable<IRelayedRequest>): void {
    if (!this.#calls.has(request.call ?? 0)) return;
    if (this.#unsentBytes > frameBytesMax) this.#flush();
    if (this.#unsent.push(request) === 1) this.#clock.defer(() => this.#flush());
    this.#unsentBytes += (request.message?.byteLength ?? 0) + (request.caller?.token?.length ?? 0);
    this.#unsentBytes += 256;
  }

  /** Ends a call without telling its sink. */
  cancel(call: number): void {
    this.send({ call, isCancelled: true });
    this.#forget(call);
  }

  /** Takes no further calls if the connection is stale. Those under way go on. */
  retireIfStale(): void {
    if (!this.isOver && this.#wire.isStale?.() === true) this.#retire();
  }

  close(): void {
    this.isOver = true;
    this.#flush();
    this.#frames.close();
  }

  #flush(): void {
    const requests = this.#unsent;
    this.#unsent = [];
    this.#unsentBytes = 0;
    if (requests.length > 0) this.#frames.send({ requests, revision: this.#share.revision });
  }

  #take(frame: IRelayFrame): void {
    const { responses, revision, isLeaving } = frame;
    this.#share.homes.hear(this.#cluster, frame);
    this.#share.revision = Math.max(this.#share.revision, revision);
    for (const response of responses) this.#deliver(response);
    if (isLeaving) this.#retire();
  }

  #retire(): void {
    this.isOver = true;
    if (this.#calls.size === 0) this.close();
  }

  #deliver(response: IRelayedResponse): void {
    const { call, message, isEnd, watches } = response;
    if (response.hasMessage) {
      const parts = this.#parts.get(call) ?? [];
      parts.push(Buffer.from(message.buffer, message.byteOffset, message.byteLength));
      const isWanted = call === 0 || this.#calls.has(call);
      if (response.more) {
        if (isWanted) this.#parts.set(call, parts);
        return;
      }
      this.#parts.delete(call);
      if (call === 0) this.#share.onShared(this, parts, idsOfRuns(watches));
      else this.#calls.get(call)?.onMessage(parts);
    }
    if (isEnd) this.#end(call, errorOf(response));
  }

  #end(call: number, error: EtcdError | MeridianError | undefined): void {
    const sink = this.#calls.get(call);
    this.#forget(call);
    sink?.onEnd(error);
  }

  #forget(call: number): void {
    this.#calls.delete(call);
    this.#parts.delete(call);
    if (this.isOver && this.#calls.size === 0) this.close();
  }
}

function errorOf({
  code,
  error,
  isUndone,
}: IRelayedResponse): EtcdError | MeridianError | undefined {
  if (isUndone) return new MeridianError("NOT_LEADER", error);
  return code === 0 ? undefined : new EtcdError(code, error);
}
