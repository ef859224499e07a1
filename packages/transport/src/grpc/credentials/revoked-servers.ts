import { TLSSocket } from "node:tls";
import type grpc from "@grpc/grpc-js";
import {
  type CertificatePolicy,
  holderOf,
  revokedFault,
} from "../../identity/certificate-holder.ts";
import { wrapConnect } from "../internals.ts";

/**
 * Makes credentials reject servers with a revoked certificate, and closes open connections to such
 * servers. Otherwise a leader would keep sending its log to a revoked member.
 */
export function shunRevoked(credentials: grpc.ChannelCredentials, policy: CertificatePolicy): void {
  const { denyList } = policy;
  if (denyList === undefined) return;
  wrapConnect(credentials, (secure) => async (plain) => {
    const connected = await secure(plain);
    const { socket } = connected;
    if (!(socket instanceof TLSSocket) || socket.destroyed) return connected;
    const holder = holderOf(socket.getPeerCertificate(), policy);
    const fault = revokedFault(holder, policy);
    if (fault !== undefined) {
      socket.destroy();
      throw new Error(fault);
    }
    const stop = denyList.onChange(() => {
      if (denyList.has(holder)) socket.destroy();
    });
    socket.once("close", stop);
    return connected;
  });
}
