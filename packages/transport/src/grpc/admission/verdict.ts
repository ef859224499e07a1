import type { TLSSocket } from "node:tls";
import { certificateFault, type ShownCertificate } from "../../identity/certificate-fault.ts";
import {
  type CertificatePolicy,
  holderOf,
  policyFault,
} from "../../identity/certificate-holder.ts";
import type { Identity } from "../../identity/identity.ts";

/** The result of a port's check of a caller's certificate. */
export interface Verdict {
  /** The caller's identity; undefined if the certificate is rejected or contains none. */
  readonly identity: Identity | undefined;
  /** Why the certificate was rejected, or undefined if it was accepted. */
  readonly fault: string | undefined;
}

/** Checks a caller's certificate after its handshake. Every port of a node uses this function. */
export function judge(socket: TLSSocket, policy: CertificatePolicy): Verdict {
  const certificate = socket.getPeerCertificate();
  if (!hasValidCertificate(socket)) {
    // Node.js returns a code here, although its types declare an error.
    const code = String(socket.authorizationError);
    const fault = certificateFault(code, certificate as ShownCertificate | null);
    return { identity: undefined, fault };
  }
  const holder = holderOf(certificate, policy);
  const fault = policyFault(holder, policy);
  return { identity: fault === undefined ? holder.identity : undefined, fault };
}

/** Node.js also calls a resumed TLS 1.3 session authorized if it began without a certificate. */
export function hasValidCertificate(socket: TLSSocket): boolean {
  return socket.authorized && (!socket.isSessionReused() || "raw" in socket.getPeerCertificate());
}
