import { constants, type IncomingHttpHeaders, type ServerHttp2Session } from "node:http2";
import { AdminService, HealthService, PeerService } from "@meridian/wire";
import { seatOf } from "../ports/guarded-port.ts";
import { proofOf } from "./admission/proof.ts";
import { socketBelow } from "./internals.ts";

/** The metadata key with which a node marks its calls to other nodes. */
export const nodeKey = "meridian-node";

/** Metadata key by which a caller without an identity claims to be an admin. */
export const adminKey = "meridian-admin";

/** The methods that only members of a group call. */
export const peerPaths: ReadonlySet<string> = new Set(
  Object.values(PeerService).map(({ path }) => path),
);

const operatorPaths: ReadonlySet<string> = new Set(
  [...Object.values(AdminService), ...Object.values(HealthService)].map(({ path }) => path),
);

/** Whether a call is a node's. Without certificates that have roles, any caller may claim so. */
export function isCallOfNode(session: ServerHttp2Session, headers: IncomingHttpHeaders): boolean {
  if (!(nodeKey in headers) && !peerPaths.has(headers[":path"] ?? "")) return false;
  const { identity, fault } = proofOf(session);
  return fault === undefined && (identity?.role ?? "node") === "node";
}

/**
 * Tells the connection account whether a caller is a node, an operator or a client, judging by its
 * calls. Closes the connection of a client for which there is no room.
 */
export function gateConnection(session: ServerHttp2Session): void {
  const seat = seatOf(socketBelow(session.socket));
  if (seat === undefined) return;
  const onStream = (_stream: unknown, headers: IncomingHttpHeaders): void => {
    const { ":path": path = "" } = headers;
    const isNode = isCallOfNode(session, headers);
    // Clients also begin with an Admin call, for the topology, so it settles nothing.
    if (!isNode && operatorPaths.has(path)) return seat.asOperator();
    session.off("stream", onStream);
    if (isNode) seat.asMember();
    else if (!seat.asClient()) session.destroy(undefined, constants.NGHTTP2_ENHANCE_YOUR_CALM);
  };
  session.on("stream", onStream);
}
