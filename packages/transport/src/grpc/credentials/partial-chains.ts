import { X509Certificate } from "node:crypto";
import type { Server } from "node:net";
import type { SecureContextOptions } from "node:tls";

/**
 * Whether a PEM file has a CA without its issuer. Go and Java trust such an intermediate CA. By
 * default OpenSSL wants its root too, which would admit the callers of all its sibling CAs.
 *
 * Other files keep the default. OpenSSL completes a process's own chain from the same file, and
 * with partial chains it stops at the first CA, which a peer that has only the root cannot verify.
 */
export function hasPartialChain(authority: Buffer): boolean {
  const all = authoritiesIn(authority);
  return all.some((each) => each.ca && !all.some((issuer) => each.checkIssued(issuer)));
}

/** The certificates that Node.js trusts in a PEM file: those before the first damaged one. */
export function authoritiesIn(authority: Buffer): readonly X509Certificate[] {
  const blocks = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g;
  const sound: X509Certificate[] = [];
  for (const pem of Buffer.from(authority).toString("latin1").match(blocks) ?? []) {
    try {
      sound.push(new X509Certificate(pem));
    } catch {
      break;
    }
  }
  return sound;
}

/** The fields in which a TLS server of Node.js keeps its certificates. */
interface TlsServer extends Server {
  readonly ca?: Buffer;
  readonly _sharedCreds: { readonly context: { setAllowPartialTrustChain(): void } };
  setSecureContext(options: SecureContextOptions): void;
}

/**
 * Makes a TLS server trust an intermediate CA without its root, also after renewals. A server drops
 * the option `allowPartialTrustChain`, so the flag is set on the context that it has built.
 */
export function trustPartialChains(server: Server): void {
  const secure = server as TlsServer;
  const allow = (): void => {
    const { ca, _sharedCreds: shared } = secure;
    if (ca !== undefined && hasPartialChain(ca)) shared.context.setAllowPartialTrustChain();
  };
  const renew = secure.setSecureContext.bind(secure);
  secure.setSecureContext = (options) => {
    renew(options);
    allow();
  };
  allow();
}
