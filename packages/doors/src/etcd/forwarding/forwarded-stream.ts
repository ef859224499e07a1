import type { ClusterMember } from "@meridian/serving";
import { largeAnswerBytes, type Watchdog } from "@meridian/transport";
import { type Encodable, type IRelayedCaller, MeridianError } from "@meridian/wire";
import { EtcdError, refusal, StatusCode } from "../protocol/status.ts";
import { Backlog, unsentBytesOf } from "../server/backlog.ts";
import { Encoded, keepOnly, lengthOf, memoryOf, type StreamCall } from "../server/call.ts";
import type { CallTunnel } from "./call-tunnel.ts";
import type { Delivery, OwnerTunnels } from "./owner-tunnels.ts";
import type { Resumption, StreamEnds } from "./resumption.ts";
import type { SharedMessage } from "./shared-message.ts";

/** Smaller amounts of credit are not worth a message. See `streamWindowBytes`. */
const creditBytesMin = 128 * 1024;
/** While more than this waits for the network, a stream is charged for what it adds. */
const congestedBytes = 1024 * 1024;

/** A client's stream, served by one member after another. */
export class ForwardedStream implements StreamEnds {
  readonly #call: StreamCall<never, unknown>;
  readonly #caller: Encodable<IRelayedCaller>;
  readonly #resumption: Resumption;
  readonly #over = new AbortController();
  #served: { readonly tunnel: CallTunnel; readonly call: number } | undefined;
  /** Watches the member, if the stream is urgent. */
  #watchdog: Watchdog | undefined;
  #hasEnded = false;
  #isBlocked = false;
  /** Bytes received for which the member has no credit yet. */
  #takenBytes = 0;
  /** Bytes received since the client stopped reading, and the shared messages beside them. */
  #unreadBytes = 0;
  readonly #unread = new Set<SharedMessage>();
  /** The requests since the tunnel was last seen to be free, and their size. */
  readonly #unsent: Backlog;
  #unsentBytes = 0;

  constructor(
    call: StreamCall<never, unknown>,
    caller: Encodable<IRelayedCaller>,
    resumption: Resumption,
  ) {
    this.#call = call;
    this.#caller = caller;
    this.#resumption = resumption;
    this.#unsent = new Backlog(call.caller.flow, "requests", () => this.#refuse());
  }

  /** Serves the stream until it ends, at the mirror for as long as that can. */
  async run(tunnels: OwnerTunnels, mirror: Delivery["mirror"]): Promise<void> {
    const call = this.#call;
    const resumption = this.#resumption;
    resumption.attach(this);
    call.listen({
      onMessage: (request) => {
        if (!this.#over.signal.aborted) resumption.onRequest(request);
      },
      onEnd: () => {
        this.#hasEnded = true;
        this.#served?.tunnel.send({ call: this.#served.call, isEnd: true });
      },
      onDrain: () => {
        this.#isBlocked = false;
        keepOnly(call.caller, []);
        this.#releaseUnread();
        this.received(0);
      },
      onClose: () => {
        this.#over.abort();
        this.#releaseUnread();
      },
    });
    const { requiresLeader } = call.caller;
    const kind = { lane: resumption.lane, isRepeatable: true, isStream: true, mirror };
    try {
      const delivery = { ...kind, requiresLeader, signal: this.#over.signal };
      await tunnels.run(delivery, (tunnel, signal, _, member) =>
        this.#serve(tunnel, signal, member),
      );
      call.end();
    } catch (error) {
      call.end(error as Error);
    }
    this.#over.abort();
    this.#unsent.release();
    resumption.close?.();
  }

  toMember(message: Uint8Array): void {
    if (this.#served === undefined) return;
    const { tunnel, call } = this.#served;
    if (this.#isCongested()) {
      const bytes = unsentBytesOf(0) + message.byteLength;
      if (!this.#unsent.add(bytes)) return this.#refuse();
      this.#unsentBytes += bytes;
    }
    tunnel.send({ call, message, hasMessage: true });
    this.#watchdog?.expect();
  }

  toClient(parts: readonly Buffer[]): void {
    if (!this.#call.send(new Encoded(parts))) this.#isBlocked = true;
  }

  received(bytes: number, shared?: SharedMessage): void {
    this.#takenBytes += bytes;
    if (this.#unsentBytes > 0) this.#isCongested();
    // A client that reads nothing would keep a whole window of the member's output here.
    const { caller } = this.#call;
    if (!this.#isBlocked) this.#unreadBytes = 0;
    else if (shared === undefined) this.#unreadBytes += bytes;
    else {
      this.#unread.add(shared);
      shared.keepFor(caller);
    }
    const isHolding = this.#unreadBytes >= largeAnswerBytes;
    if (isHolding && !memoryOf(caller).ask(this.#unreadBytes)) return caller.cut();
    if (this.#isBlocked || this.#takenBytes < creditBytesMin) return;
    this.#served?.tunnel.send({ call: this.#served.call, takenBytes: this.#takenBytes });
    this.#takenBytes = 0;
  }

  isOn(tunnel: object): boolean {
    return this.#served?.tunnel === tunnel;
  }

  end(error: Error): void {
    this.#call.end(error);
    this.#over.abort();
  }

  #releaseUnread(): void {
    for (const message of this.#unread) message.releaseFor(this.#call.caller);
    this.#unread.clear();
  }

  #refuse(): void {
    this.end(refusal("tooManyRequests"));
  }

  /** Ends the charge for earlier requests, unless the tunnel is congested. */
  #isCongested(): boolean {
    if ((this.#served?.tunnel.bufferedBytes ?? 0) > congestedBytes) return true;
    this.#unsent.remove(this.#unsentBytes);
    this.#unsentBytes = 0;
    return false;
  }

  #serve(
    tunnel: CallTunnel,
    signal: AbortSignal,
    member?: Pick<ClusterMember, "attend">,
  ): Promise<void> {
    const { urgency } = this.#resumption;
    const requests = this.#resumption.replay();
    if (requests === undefined) return Promise.reject(refusal("leaderChanged"));
    return new Promise((resolve, reject) => {
      const onEnd = (error: Error | undefined): void => {
        signal.removeEventListener("abort", cancel);
        watchdog?.stop();
        if (this.#served === served) this.#served = undefined;
        if (error === undefined) return resolve();
        const isPassing = error instanceof EtcdError && error.code === StatusCode.UNAVAILABLE;
        reject(isPassing ? new MeridianError("NOT_LEADER", error.message) : error);
      };
      const onMessage = (parts: readonly Buffer[]): void => {
        this.#resumption.onResponse(parts);
        watchdog?.heard(urgency?.isOwed);
        this.received(lengthOf(parts));
      };
      const served = { tunnel, call: tunnel.begin(this.#caller, { onMessage, onEnd }) };
      this.#served = served;
      this.#takenBytes = 0;
      const leave = (reason: Error): void => (tunnel.cancel(served.call), onEnd(reason));
      const cancel = (): void => leave(signal.reason as Error);
      const onSilent = (): void => leave(new MeridianError("NOT_LEADER", "no answer came in time"));
      const watchdog =
        urgency && member?.attend({ answerWithinMs: () => urgency.answerWithinMs, onSilent });
      this.#watchdog = watchdog;
      signal.addEventListener("abort", cancel);
      for (const request of requests) this.toMember(request);
      if (this.#hasEnded) tunnel.send({ call: served.call, isEnd: true });
    });
  }
}
