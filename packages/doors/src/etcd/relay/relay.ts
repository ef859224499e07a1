import { setMaxListeners } from "node:events";
import { type Attempt, sleep } from "@meridian/serving";
import { type Encodable, type IRelayOpening, MeridianError } from "@meridian/wire";
import { admissionOf } from "../../store-admission.ts";
import type { ForwardingOptions } from "../forwarding/forwarding-service.ts";
import { errorOfRefusal, EtcdError, refusal, StatusCode } from "../protocol/status.ts";
import type { Connection, Protocols } from "../server/protocols.ts";
import { refusing } from "./refusing.ts";
import { RelayedBytes } from "./relayed-bytes.ts";

/** Options for a door that relays its connections. */
export interface RelayOptions extends ForwardingOptions {
  /** Called instead of `onFailure` whenever the global tier runs a release without the relay. */
  readonly onUnsupported?: () => void;
}

/** The memory of a relayed connection, with the buffers of its two pipes. */
const relayedBytes = 64 * 1024;
/** Timeout for a member to accept a connection. */
const acceptMs = 2_000;
/**
 * How long a connection that no member accepted receives errors before its client must reconnect.
 */
const refusedMs = 1_000;

/**
 * Relays the connections of a door's clients to a group, byte for byte, for as long as its members
 * may run a release that takes no forwarded calls. A connection closes when its member is lost.
 */
export class Relay {
  #options: RelayOptions;
  readonly #refusing: Protocols;
  /** The reason and time of the last failure to relay a connection to any member. */
  #failure: { readonly reason: Error; readonly atMs: number } | undefined;
  #hasRelayed = false;
  readonly #closed = new AbortController();

  constructor(options: RelayOptions) {
    const { pipeline } = options;
    this.#options = options;
    setMaxListeners(0, this.#closed.signal);
    const reason = (isPatient = false): Error => errorOf(this.#failure?.reason, isPatient);
    this.#refusing = refusing(reason, {
      clock: options.clock,
      admission: admissionOf(pipeline.admission, options.root),
    });
    void this.#announce([]);
  }

  adopt(connection: Connection): void {
    const { stream, isHttp2, client } = connection;
    const { pipeline, root } = this.#options;
    const flow = admissionOf(pipeline.admission, root).flow(client);
    const holding = flow.hold("sessions", () => stream.destroy());
    if (stream.destroyed || !holding.take(relayedBytes)) return void stream.destroy();
    stream.once("close", () => holding.release());
    void this.#open({ ...client, isHttp2 }).then((bytes) => {
      if (stream.destroyed) return void bytes?.destroy();
      if (bytes === undefined) {
        this.#refusing.adopt(connection);
        return void this.#options.clock.after(refusedMs, () => stream.destroy());
      }
      stream.once("close", () => bytes.destroy());
      bytes.once("close", () => {
        if (!stream.writableEnded) stream.destroy();
      });
      stream.pipe(bytes).pipe(stream);
    });
  }

  /** Gives the door another URL in the member list. */
  advertise(url: string): void {
    this.#options = { ...this.#options, url };
    void this.#announce([]);
  }

  /** Requests that the doors of removed members be deleted from the member list. */
  unregister(departed: readonly string[]): void {
    if (departed.length > 0) void this.#announce(departed);
  }

  close(): void {
    this.#closed.abort();
    this.#refusing.close();
  }

  /** Connects once to register the door. Clients discover doors from the member list. */
  async #announce(departed: readonly string[]): Promise<void> {
    while (!this.#closed.signal.aborted) {
      // oxlint-disable-next-line no-await-in-loop -- retries until it succeeds
      const bytes = await this.#open({ departed });
      if (bytes !== undefined) return void bytes.destroy();
      // oxlint-disable-next-line no-await-in-loop -- as above
      await sleep(this.#options.clock, refusedMs);
    }
  }

  async #open(client: Encodable<IRelayOpening>): Promise<RelayedBytes | undefined> {
    const { node, root, storeId, progressMs, url, clock, onFailure, onUnsupported } = this.#options;
    if (clock.nowMs() - (this.#failure?.atMs ?? -Infinity) < refusedMs) return undefined;
    const { node: name, region } = node.place;
    const opening = { ...client, root, storeId, progressMs, url, node: name, region };
    let reason: Error | undefined;
    const attempt: Attempt<RelayedBytes> = ({ address }, { signal }) =>
      this.#ask(address, opening, signal).catch((error: Error) => {
        reason = error;
        // Whatever the reason, another member may accept the connection.
        throw new MeridianError("NOT_LEADER", error.message);
      });
    try {
      const options = { deadlineAtMs: Infinity, isRepeatable: true, signal: this.#closed.signal };
      const bytes = await node.others.call(this.#options.group(), attempt, options);
      this.#failure = undefined;
      this.#hasRelayed = true;
      return bytes;
    } catch (error) {
      if (this.#closed.signal.aborted) return undefined;
      reason ??= error as Error;
      const isOlder = reason instanceof MeridianError && reason.code === "UNSUPPORTED";
      if (isOlder && !this.#hasRelayed) onUnsupported?.();
      else if (this.#failure === undefined) onFailure?.(reason);
      this.#failure = { reason, atMs: clock.nowMs() };
      return undefined;
    }
  }

  #ask(
    address: string,
    opening: Encodable<IRelayOpening>,
    signal: AbortSignal,
  ): Promise<RelayedBytes> {
    const connection = this.#options.connectionTo(address, "calls");
    return new Promise((resolve, reject) => {
      let bytes: RelayedBytes | undefined;
      const frames = connection.channel.relay({
        onFrame: (frame) => {
          if (bytes !== undefined) return bytes.receive(frame);
          stopTimer();
          bytes = new RelayedBytes(frames);
          resolve(bytes);
        },
        onClose: (error) => {
          connection.release();
          stopTimer();
          if (bytes === undefined) return reject(error ?? late(address));
          bytes.lose(error);
        },
      });
      const stopTimer = this.#options.clock.after(acceptMs, () => frames.close(late(address)));
      signal.addEventListener("abort", () => frames.close(late(address)));
      frames.send({ opening });
    });
  }
}

function late(address: string): MeridianError {
  return new MeridianError("DEADLINE", `${address} did not accept the connection`);
}

/**
 * The error sent to clients. Clients can handle a missing leader; other causes require operator
 * action. A patient stream must not get `no leader`, on which etcd's Go client abandons a watch.
 */
function errorOf(reason: Error | undefined, isPatient: boolean): Error {
  if (reason instanceof MeridianError && reason.code === "RESIDENCY_DENIED")
    return errorOfRefusal({ code: reason.code, message: reason.description, hint: reason.hint });
  if (!isPatient) return refusal("noLeader");
  return new EtcdError(StatusCode.UNAVAILABLE, "meridian: no voter accepts the stream: try again");
}
