import type { Socket } from "node:net";
import { ownerOfSocket } from "@meridian/transport";

/** The client at the other end of a connection. */
export interface Client {
  /** The client's host:port. */
  readonly address: string;
  /**
   * The common name in the client's certificate, or "". Used as the user name if there is no token.
   */
  readonly certified: string;
  /** The identities authenticated by the client's certificate, as `scheme:id`. */
  readonly identities: readonly string[];
}

/** Describes the client of a connection that this node has accepted. */
export function clientOf(socket: Socket): Client {
  const { commonName = "", identities = [] } = ownerOfSocket(socket) ?? {};
  return {
    address: `${socket.remoteAddress ?? ""}:${socket.remotePort ?? 0}`,
    certified: commonName,
    identities,
  };
}
