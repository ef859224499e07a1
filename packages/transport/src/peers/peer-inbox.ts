import { type IPeerHello, PeerFrame as PeerFrameCodec } from "@meridian/wire";
import { peerFrameFromWire } from "./peer-codec.ts";
import type { PeerFrame } from "./peer.ts";
import type { Identity } from "../identity/identity.ts";
import type { PeerMember } from "../service.ts";
import { departed, memberFor } from "./foreign-peer.ts";

/** The open streams from peers to the members on one server. */
export class PeerInboxes {
  readonly #members: ReadonlyMap<string, PeerMember>;
  readonly #open = new Map<string, PeerInbox>();

  constructor(members: ReadonlyMap<string, PeerMember>) {
    this.#members = members;
  }

  /**
   * Adds a new stream. `cut` ends it when the same peer opens another. `attested` is the identity
   * in the peer's certificate.
   */
  add(cut: () => void, attested?: Identity): PeerInbox {
    return new PeerInbox(this.#members, this.#open, cut, attested);
  }
}

/**
 * Maximum frames accepted from a removed node. A departing leader needs no more than this to
 * transfer leadership.
 */
const lastWordsMax = 8;

/** One stream from a peer. */
export class PeerInbox {
  readonly cut: () => void;
  /** Number of frames received from the peer since it was removed. */
  #lastWords = 0;
  readonly #members: ReadonlyMap<string, PeerMember>;
  readonly #open: Map<string, PeerInbox>;
  readonly #attested: Identity | undefined;
  #sender: { readonly key: string; readonly from: string; readonly member: PeerMember } | undefined;

  constructor(
    members: ReadonlyMap<string, PeerMember>,
    open: Map<string, PeerInbox>,
    cut: () => void,
    attested: Identity | undefined,
  ) {
    this.#attested = attested;
    this.#members = members;
    this.#open = open;
    this.cut = cut;
  }

  /**
   * Handles an encoded frame. The first one names the sender and the intended member.
   * @throws {ForeignPeerError} if the first frame does not come from a peer.
   * @throws {WireError} if the frame cannot be decoded.
   * @throws {MeridianError} UNSUPPORTED if the frame is from a newer version; TOO_LARGE or CORRUPT
   * if its compressed entries are too long or corrupt.
   */
  receive(bytes: Buffer): void {
    const frame = PeerFrameCodec.decode(bytes);
    if (this.#sender === undefined) return this.greet(frame.hello);
    const counts = this.#sender.member.handler.counted?.get(this.#sender.from);
    if (counts !== undefined) counts.receivedBytes += bytes.byteLength;
    this.deliver(peerFrameFromWire(frame));
  }

  /**
   * Finds the member that a sender is addressing.
   * @throws {ForeignPeerError} if the sender is not a peer.
   */
  greet(hello: IPeerHello | undefined): void {
    const member = memberFor(hello, this.#members, this.#attested);
    const { cluster = "", from = "", address = "" } = hello ?? {};
    if (member.hasLeft?.(from) === true) throw departed(from);
    member.onHello?.(from, address);
    this.#sender = { key: `${cluster}/${from}`, from, member };
    // When a peer reconnects while its old connection still seems alive, only the new one may
    // deliver frames.
    const old = this.#open.get(this.#sender.key);
    this.#open.set(this.#sender.key, this);
    old?.cut();
  }

  /**
   * Delivers a frame to the member that `greet` has found.
   * @throws {ForeignPeerError} if the sender was removed some time ago.
   */
  deliver(frame: PeerFrame): void {
    if (this.#sender === undefined) return;
    const { member, from } = this.#sender;
    if (member.hasLeft?.(from) === true) this.#hearDeparted(from);
    member.handler.onFrame(from, frame);
  }

  /**
   * Counts a frame from a removed node. A node that keeps sending is unaware that it was removed.
   */
  #hearDeparted(from: string): void {
    this.#lastWords += 1;
    if (this.#lastWords > lastWordsMax) throw departed(from);
  }

  /** Records that the stream has ended. */
  close(): void {
    const key = this.#sender?.key ?? "";
    if (this.#open.get(key) === this) this.#open.delete(key);
  }
}
