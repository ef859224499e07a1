import type { PeerTransport } from "../peers/peer.ts";
import { machineClock } from "../clock.ts";
import type { PeerLimits, PeerLinkOptions } from "../peers/peer-link.ts";
import { LinkedPeerTransport, PEER_LIMITS } from "../peers/peer-transport.ts";
import type { Neighbours } from "../peers/neighbours.ts";
import type { RenewedTls, Tls } from "./credentials/certificates.ts";
import { GrpcPeerConnector, PEER_CONNECTING, type PeerConnecting } from "./peer-connector.ts";

/**
 * Options for a peer transport: the sender, the peers' addresses, and callbacks for lost
 * connections.
 */
export interface PeerTransportOptions extends Pick<
  PeerLinkOptions,
  "identity" | "birthOf" | "platform" | "onPeerDown" | "onDismissed" | "onSuperseded" | "onFailure"
> {
  /** Address of a node as host:port, or undefined if unknown. Called for every attempt. */
  resolve(node: string): string | undefined;
  /** Called with the size of each frame sent to a peer. */
  readonly onSent?: ((peer: string, bytes: number) => void) | undefined;
  readonly limits?: Partial<PeerLimits & PeerConnecting>;
  readonly tls?: Tls | RenewedTls | undefined;
  /** The members in this process. Frames to them bypass the network. By default, there are none. */
  readonly neighbours?: Neighbours | undefined;
}

/**
 * Creates a gRPC transport to the other members of a group. It connects to each member when there
 * is data to send.
 */
export function createPeerTransport(options: PeerTransportOptions): PeerTransport {
  const limits = { ...PEER_LIMITS, ...PEER_CONNECTING, ...options.limits };
  return new LinkedPeerTransport({
    ...options,
    limits,
    connector: new GrpcPeerConnector(
      (node) => options.resolve(node),
      limits,
      options.tls,
      options.onSent,
      options.neighbours,
    ),
    clock: machineClock,
    random: Math.random,
  });
}
