import type { IPeerHello } from "@meridian/wire";
import type { PeerIdentity } from "../service.ts";

/** The data for a hello: a member's own identity, and its view of the peer. */
export interface Introduction {
  /**
   * This member's identity. It is reread for every attempt, because the incarnation may increase.
   */
  readonly identity: PeerIdentity;
  /** The birth id of this member or of a known peer. Every hello has both. */
  birthOf?(peer: string): string | undefined;
  /** Returns this member's platform id, if it is known. */
  platform?(): string | undefined;
}

/**
 * Builds a member's first message to a peer, which identifies the sender and the intended receiver.
 */
export function helloTo(
  to: string,
  sender: Introduction,
  incarnation: number = sender.identity.incarnation,
): IPeerHello {
  const { cluster, node: from, address = "" } = sender.identity;
  const birth = sender.birthOf?.(to) ?? "";
  const platform = sender.platform?.() ?? "";
  const fromBirth = sender.birthOf?.(from) ?? "";
  const named = { cluster, incarnation, from, to, address, birth, fromBirth };
  return { ...named, handsOn: true, unpacks: true, platform };
}
