import type { ServerHttp2Session } from "node:http2";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import grpc, {
  type Server,
  type ServiceDefinition,
  type UntypedServiceImplementation as Handlers,
} from "@grpc/grpc-js";
import { type CertificatePolicy, identityOfPem } from "../../identity/certificate-holder.ts";
import type { Identity } from "../../identity/identity.ts";
import type { TokenVerifier } from "../../identity/token-verifier.ts";
import type { ServerLimits } from "../../limits.ts";
import { currentTls, type RenewedTls, type Tls } from "../credentials/certificates.ts";
import { guardedHandlers } from "../guarded-handlers.ts";
import { http2Servers } from "../internals.ts";
import { CertificateTerms } from "./certificate-terms.ts";
import { Explainer } from "./explainer.ts";
import { recordProof } from "./proof.ts";
import type { OnRefusal } from "./refusal.ts";
import { TokenGate } from "./token-gate.ts";
import { TlsPort } from "./tls-port.ts";
import { refuseUnproved } from "./unproved.ts";
import { hasValidCertificate } from "./verdict.ts";

/** Decides which callers a server accepts, and reports the reason to those it rejects. */
export class Admission {
  readonly #tls: Tls | RenewedTls | undefined;
  readonly #policy: CertificatePolicy;
  /**
   * The server's identity. If undefined, certificates provide only encryption, and any caller with
   * a certificate may call every method.
   */
  readonly #own: Identity | undefined;
  readonly #allowsPlain: boolean;
  readonly #onRefusal: OnRefusal;
  readonly #tokens: TokenGate | undefined;
  readonly #terms: CertificateTerms | undefined;

  constructor(
    tls: Tls | RenewedTls | undefined,
    tokens: TokenVerifier | undefined,
    onRefusal: OnRefusal,
  ) {
    this.#tokens = tokens === undefined ? undefined : new TokenGate(tokens);
    this.#tls = tls;
    const isRenewed = tls !== undefined && "current" in tls;
    this.#terms = isRenewed ? new CertificateTerms(tls, onRefusal) : undefined;
    this.#allowsPlain = isRenewed && tls.onPlain !== undefined;
    this.#policy = isRenewed ? tls : {};
    this.#own = tls && identityOfPem(currentTls(tls).certificate, this.#policy);
    this.#onRefusal = onRefusal;
  }

  /**
   * Wraps handlers with access checks. With `isForAll`, any valid certificate permits their
   * methods.
   */
  guarded(definition: ServiceDefinition, handlers: Handlers, isForAll: boolean): Handlers {
    if (this.#tls === undefined && this.#tokens === undefined) return handlers;
    const guard = {
      own: this.#own,
      allowsPlain: this.#allowsPlain,
      onRefusal: this.#onRefusal,
      tokens: this.#tokens,
    };
    return guardedHandlers(definition, handlers, guard, isForAll);
  }

  /** Monitors the TLS handshakes of a bound server. */
  watch(server: Server, limits: ServerLimits): void {
    if (this.#tls === undefined) return;
    const encrypted = [...http2Servers(server)];
    const { onPlain: report } = { onPlain: undefined, ...this.#tls };
    const onPlain = report && plainEntry(server, report);
    const events = { onRefusal: this.#onRefusal, explainer: new Explainer(), onPlain };
    for (const each of encrypted) new TlsPort(each, limits, events);
  }

  /** Stops monitoring certificates. */
  close(): void {
    this.#terms?.close();
  }

  /** Checks a new connection, and refuses its calls if necessary. */
  admit(session: ServerHttp2Session): void {
    const { socket } = session;
    if (socket instanceof TLSSocket) {
      recordProof(session, socket, this.#policy);
      if (hasValidCertificate(socket)) this.#terms?.add(socket, () => session.destroy());
      return refuseUnproved(session, this.#onRefusal, this.#tokens !== undefined);
    }
    const { remoteAddress: from = "" } = session.socket;
    session.once("error", ({ errno }: NodeJS.ErrnoException) => {
      if (errno === badPreface) this.#onRefusal({ from, reason: plainPortReason });
    });
  }
}

/** Injects plaintext connections into a server whose ports use TLS. */
function plainEntry(
  server: Server,
  report: (from: string) => void,
): (socket: Socket, from: string) => void {
  const injector = server.createConnectionInjector(grpc.ServerCredentials.createInsecure());
  return (socket, from) => {
    report(from);
    injector.injectConnection(socket);
  };
}

/** nghttp2's error code for a connection without the HTTP/2 preface. */
const badPreface = -903;

const plainPortReason =
  "the caller did not send plain-text HTTP/2 and may be using TLS: set `tls` in " +
  "this node's configuration, or remove the caller's certificates";
