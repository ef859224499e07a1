import type { NodeId } from "@meridian/consensus";
import {
  MeridianError,
  PeerService,
  type Encodable,
  type IMeetResponse,
  type IRefoundRequest,
  type IRefoundResponse,
  type Method,
} from "@meridian/wire";
import { EntryPacker } from "./entry-packer.ts";
import { helloTo } from "./hello.ts";
import { encodeEntries } from "./peer-codec.ts";
import type { OutgoingSnapshot, PeerFrame, PeerTransport } from "./peer.ts";
import { Pulse } from "./pulse.ts";
import { PeerLink, type PeerLimits, type PeerLinkOptions } from "./peer-link.ts";
import { BegunError, sendSnapshot } from "../snapshots/snapshot-sender.ts";

/** The default limits of a peer transport. */
export const PEER_LIMITS: PeerLimits = {
  bufferedBytesMax: 16 << 20,
  messageBytesMax: 3 << 20,
  backoffMsMin: 100,
  backoffMsMax: 1000,
  snapshotStallMs: 60_000,
};

/** Time allowed for a peer to respond to a call. */
const CALL_MS = 3_000;

/** A prefix of a snapshot, as a number of records. */
interface Beginning {
  readonly index: number;
  readonly term: number;
  readonly received: number;
}

/**
 * Manages the streams to the other members of a group, connecting to each when there is data to
 * send.
 */
export class LinkedPeerTransport implements PeerTransport {
  readonly #options: PeerLinkOptions;
  readonly #packer: EntryPacker;
  readonly #links = new Map<NodeId, PeerLink>();
  readonly #pulses = new Map<NodeId, Pulse>();
  /** The snapshot prefixes that peers hold from interrupted transfers. */
  readonly #begun = new Map<NodeId, Beginning>();
  readonly #closing = new AbortController();

  constructor(options: PeerLinkOptions) {
    this.#options = options;
    this.#packer = new EntryPacker(options.clock, encodeEntries);
  }

  send(to: NodeId, frame: PeerFrame): void {
    let link = this.#links.get(to);
    if (link === undefined) {
      if (this.#closing.signal.aborted) return;
      link = new PeerLink(to, this.#options, this.#packer);
      link.onLarge = (bytes) => this.#pulseTo(to).onLarge(bytes);
      this.#links.set(to, link);
    }
    const left = this.#pulseTo(to).relieve(frame, link.bufferedBytes);
    if (left !== undefined) link.send(left);
  }

  #pulseTo(to: NodeId): Pulse {
    const known = this.#pulses.get(to);
    if (known !== undefined) return known;
    const pulse = new Pulse(to, this.#options, this.#packer);
    this.#pulses.set(to, pulse);
    return pulse;
  }

  retry(to: NodeId): void {
    this.#links.get(to)?.retry();
  }

  async sendSnapshot(to: NodeId, snapshot: OutgoingSnapshot): Promise<boolean> {
    if (this.#closing.signal.aborted) return false;
    const { index, term } = snapshot.mark;
    const begun = this.#begun.get(to);
    const skipped = begun?.index === index && begun.term === term ? begun.received : 0;
    this.#begun.delete(to);
    try {
      await sendSnapshot(to, snapshot, this.#options, this.#closing.signal, skipped);
      return true;
    } catch (error) {
      if (error instanceof BegunError) {
        this.#begun.set(to, { index, term, received: error.received });
      }
      this.#options.onFailure?.(to, error as Error);
      snapshot.onFailure?.(error as Error);
      return false;
    }
  }

  meet(to: NodeId, birth: string): Promise<IMeetResponse> {
    const hello = helloTo(to, this.#options);
    return this.#call(to, PeerService.meet, { hello, birth });
  }

  refound(
    to: NodeId,
    incarnation: number,
    request: Encodable<Omit<IRefoundRequest, "hello">>,
  ): Promise<IRefoundResponse> {
    const hello = helloTo(to, this.#options, incarnation);
    return this.#call(to, PeerService.refound, { ...request, hello });
  }

  close(): void {
    this.#closing.abort();
    for (const link of this.#links.values()) link.close();
    for (const pulse of this.#pulses.values()) pulse.close();
    this.#links.clear();
    this.#pulses.clear();
  }

  async #call<Request, Response>(
    to: NodeId,
    { path, request, response }: Method<Request, Response>,
    message: Encodable<Request>,
  ): Promise<Response> {
    if (this.#closing.signal.aborted) throw new MeridianError("REGION_UNAVAILABLE", "closed");
    const bytes = request.encode(message);
    return response.decode(await this.#options.connector.call(to, path, bytes, CALL_MS));
  }
}
