import { X509Certificate } from "node:crypto";
import type { DetailedPeerCertificate, TLSSocket } from "node:tls";
import { certificateFault, type ShownCertificate } from "../../identity/certificate-fault.ts";
import { type Holder, holderOf, revokedFault } from "../../identity/certificate-holder.ts";
import type { RenewedTls } from "../credentials/certificates.ts";
import { authoritiesIn } from "../credentials/partial-chains.ts";
import type { OnRefusal } from "./refusal.ts";

/** How often connections are checked for expired certificates. */
const checkMs = 10_000;
/** Maximum length of a certificate chain. */
const chainMax = 10;

interface Term {
  /**
   * The peer's certificate, cached because an HTTP/2 session's socket throws once it is closing.
   */
  readonly certificate: DetailedPeerCertificate;
  readonly untilMs: number;
  readonly holder: Holder;
  readonly from: string;
  readonly end: () => void;
}

/**
 * Closes connections when their certificate expires, is revoked, or is no longer signed by a
 * trusted authority. Otherwise an open stream would outlive its certificate.
 */
export class CertificateTerms {
  readonly #tls: RenewedTls;
  readonly #onRefusal: OnRefusal;
  readonly #terms = new Map<TLSSocket, Term>();
  readonly #endRenewals: () => void;
  readonly #endRevocations: (() => void) | undefined;
  readonly #timer: NodeJS.Timeout;

  constructor(tls: RenewedTls, onRefusal: OnRefusal) {
    this.#tls = tls;
    this.#onRefusal = onRefusal;
    this.#endRevocations = tls.denyList?.onChange(() => this.#checkRevocations());
    let { authority } = tls.current;
    this.#endRenewals = tls.onRenewal((renewed) => {
      if (renewed.authority.equals(authority)) return;
      ({ authority } = renewed);
      this.#checkRoots(authoritiesIn(authority));
    });
    this.#timer = setInterval(() => this.#checkTimes(Date.now()), checkMs).unref();
  }

  /** Monitors an accepted connection. `end` is called at most once. */
  add(socket: TLSSocket, end: () => void): void {
    const certificate = socket.getPeerCertificate(true);
    const holder = holderOf(certificate, this.#tls);
    const { remoteAddress: from = "" } = socket;
    const untilMs = Date.parse(certificate.valid_to);
    this.#terms.set(socket, { certificate, untilMs, holder, from, end });
    socket.once("close", () => this.#terms.delete(socket));
  }

  close(): void {
    this.#endRenewals();
    this.#endRevocations?.();
    clearInterval(this.#timer);
  }

  #checkTimes(nowMs: number): void {
    for (const [socket, { certificate, untilMs }] of this.#terms) {
      if (untilMs <= nowMs) this.#end(socket, faultOf(certificate, "CERT_HAS_EXPIRED"));
    }
  }

  #checkRevocations(): void {
    for (const [socket, { holder }] of this.#terms) {
      const fault = revokedFault(holder, this.#tls);
      if (fault !== undefined) this.#end(socket, fault);
    }
  }

  #checkRoots(roots: readonly X509Certificate[]): void {
    for (const [socket, { certificate }] of this.#terms) {
      const chain = chainOf(certificate);
      const isTrusted = chain.some((each) => roots.some((root) => isSignedBy(each, root)));
      if (!isTrusted) this.#end(socket, faultOf(certificate, "UNABLE_TO_GET_ISSUER_CERT"));
    }
  }

  #end(socket: TLSSocket, reason: string): void {
    const term = this.#terms.get(socket);
    this.#terms.delete(socket);
    this.#onRefusal({ from: term?.from ?? "", reason });
    term?.end();
  }
}

function faultOf(certificate: DetailedPeerCertificate, code: string): string {
  return certificateFault(code, certificate as ShownCertificate);
}

function chainOf(leaf: DetailedPeerCertificate): readonly X509Certificate[] {
  const chain: X509Certificate[] = [];
  let next: DetailedPeerCertificate | undefined = leaf;
  while (next?.raw !== undefined && chain.length < chainMax) {
    chain.push(new X509Certificate(next.raw));
    next = next.issuerCertificate === next ? undefined : next.issuerCertificate;
  }
  return chain;
}

function isSignedBy(certificate: X509Certificate, root: X509Certificate): boolean {
  return certificate.checkIssued(root) && certificate.verify(root.publicKey);
}
