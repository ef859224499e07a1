import { createSecureContext, type SecureContext } from "node:tls";
import { hasPartialChain } from "./partial-chains.ts";

/** Certificates in PEM format. */
interface Pems {
  readonly authority: Buffer | undefined;
  readonly certificate?: Buffer;
  readonly key?: Buffer;
}

const contexts = new WeakMap<Pems, SecureContext>();

/**
 * The context that all connections with these certificates share. Parsing them costs more than a
 * handshake, and a node that did so for each attempt could spend all its time on absent peers.
 */
export function secureContextOf(pems: Pems): SecureContext {
  const known = contexts.get(pems);
  if (known !== undefined) return known;
  const { authority: ca, certificate: cert, key } = pems;
  if ((cert === undefined) !== (key === undefined)) {
    throw new Error("a certificate and its key must be given together");
  }
  const ciphers = process.env["GRPC_SSL_CIPHER_SUITES"];
  const trust = { ca, allowPartialTrustChain: ca !== undefined && hasPartialChain(ca) };
  const context = createSecureContext({ ...trust, cert, key, ciphers });
  contexts.set(pems, context);
  return context;
}
