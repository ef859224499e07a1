import { X509Certificate } from "node:crypto";
import { createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer, type TLSSocket } from "node:tls";
import { identityOfPem } from "../../identity/certificate-holder.ts";
import type { Identity } from "../../identity/identity.ts";
import { otherPlatform } from "../../identity/method-guard.ts";
import { provedBy } from "../../identity/proved-identities.ts";
import { SERVER_LIMITS } from "../../limits.ts";
import type { PortRules } from "../../ports/connection-account.ts";
import type { AdmissionControl } from "../../flow.ts";
import { guardPort } from "../../ports/guarded-port.ts";
import type { RenewedTls, Tls } from "../credentials/certificates.ts";
import { CertificateTerms } from "./certificate-terms.ts";
import { Explainer } from "./explainer.ts";
import type { OnRefusal } from "./refusal.ts";
import { TlsPort } from "./tls-port.ts";
import { judge } from "./verdict.ts";

/** The connection handlers of a server for a protocol other than Meridian's own. */
export interface SocketServerOptions {
  /**
   * The TLS certificates. Callers must present a certificate from the same authority. If undefined,
   * the server uses plaintext.
   */
  readonly tls: RenewedTls | undefined;
  /** Called with each accepted connection. */
  readonly onSocket: (socket: Socket) => void;
  readonly onRefusal: OnRefusal;
  /** Common names or identities of the certificates that may connect. By default, all may. */
  readonly allow?: readonly string[] | undefined;
  /** The identities of all callers, if they have no certificate that the platform trusts. */
  readonly actAs?: readonly string[] | undefined;
  /** Whether callers are not asked for a certificate. They then have the identities of `actAs`. */
  readonly noClientCerts?: boolean | undefined;
  /** Whether a certificate of the authority is refused if it has no identity. */
  readonly needsIdentity?: boolean | undefined;
  /** Whether plaintext connections are accepted beside TLS, unreported. They have no owner. */
  readonly takesPlain?: boolean | undefined;
  /** Whether callers may use HTTP/2 over TLS. Defaults to true. */
  readonly takesHttp2?: boolean;
  /** The port's share of the connection account. By default, it serves clients only. */
  readonly rules?: PortRules;
  /** Charges the connections. By default, they are free. */
  readonly admission?: AdmissionControl;
}

/** Who may connect to a port, and callbacks that report its callers. */
export interface PortSecurity extends Omit<
  SocketServerOptions,
  "onSocket" | "rules" | "admission"
> {
  /** A `DoorPort` calls this for each TCP connection, admitted or not, with its host:port. */
  readonly onConnection?: ((client: string, event: "opened" | "closed") => void) | undefined;
}

/** Creates a plaintext or TLS server for protocols other than Meridian's own. */
export function createSocketServer(options: SocketServerOptions): Server {
  const server = unguardedServer(options);
  guardPort(
    server,
    options.rules ?? { clientsMax: Infinity, takesGuests: false },
    options.admission,
  );
  return server;
}

/** Like `createSocketServer`, for connections that a guarded port has accepted. */
export function unguardedServer(options: SocketServerOptions): Server {
  const { tls, onSocket, onRefusal, allow, actAs, noClientCerts, takesHttp2 = true } = options;
  const admitUnproved = (socket: Socket): void => {
    owners.set(socket, { ...noSubject, names: [], identities: actAs ?? [] });
    onSocket(socket);
  };
  if (tls === undefined) return createServer({ noDelay: true }, actAs ? admitUnproved : onSocket);
  const explainer = new Explainer();
  const terms = new CertificateTerms(tls, onRefusal);
  const contextOf = ({ authority: ca, certificate: cert, key }: Tls) => ({ ca, cert, key });
  const settings = { requestCert: !noClientCerts, rejectUnauthorized: false, noDelay: true };
  const protocols = { ALPNProtocols: [...(takesHttp2 ? ["h2"] : []), "http/1.1"] };
  const server = createTlsServer({ ...contextOf(tls.current), ...settings, ...protocols });
  server.on("secureConnection", (socket) => {
    socket.on("error", () => socket.destroy());
    if (noClientCerts === true) return admitUnproved(socket);
    const { identity, fault: unproved = foreignFault(identity, tls) } = judge(socket, tls);
    const names = unproved === undefined ? [...commonNamesOf(socket), ...provedBy(identity)] : [];
    const fault = unproved ?? namelessFault(identity, options) ?? unlistedFault(names, allow);
    if (fault === undefined) {
      const identities = actAs ?? provedBy(identity);
      owners.set(socket, { ...subjectOf(socket, tls), names, identities });
      terms.add(socket, () => socket.destroy());
      return onSocket(socket);
    }
    onRefusal({ from: socket.remoteAddress ?? "", reason: fault });
    if (socket.alpnProtocol === "h2") explainer.explain(socket, fault);
    else if (socket.alpnProtocol === "http/1.1") socket.end(forbidden(fault)).resume();
    else socket.destroy();
  });
  const end = tls.onRenewal((renewed) => server.setSecureContext(contextOf(renewed)));
  server.once("close", () => {
    end();
    terms.close();
  });
  const report = allow === undefined ? tls.onPlain : undefined;
  const reported =
    report &&
    ((socket: Socket, from: string) => {
      report(from);
      onSocket(socket);
    });
  const onPlain = options.takesPlain === true ? onSocket : reported;
  new TlsPort(server, SERVER_LIMITS, { onRefusal, explainer, onPlain });
  return server;
}

/** A subject may be empty, or have several common names. */
function commonNamesOf(socket: TLSSocket): readonly string[] {
  return [(socket.getPeerCertificate().subject as { CN?: string } | undefined)?.CN ?? []].flat();
}

function namelessFault(
  identity: Identity | undefined,
  { needsIdentity = false }: SocketServerOptions,
): string | undefined {
  if (identity !== undefined || !needsIdentity) return undefined;
  return (
    "the certificate contains no identity: issue one with `meridian certs issue`, " +
    "or set the node's `tls.identities` or `tls.allowAll`"
  );
}

/** Why a caller with these names may not connect; undefined if it may. */
export function unlistedFault(
  names: readonly string[],
  allow: PortSecurity["allow"],
): string | undefined {
  if (allow === undefined || names.some((name) => allow.includes(name))) return undefined;
  return "this store does not allow the certificate; see `meridian store show`";
}

/** The HTTP response to every request from a rejected caller. */
function forbidden(reason: string): string {
  const text = `${reason}\n`;
  const head = [
    "HTTP/1.1 403 Forbidden",
    "content-type: text/plain; charset=utf-8",
    `content-length: ${Buffer.byteLength(text)}`,
    "connection: close",
  ];
  return `${head.join("\r\n")}\r\n\r\n${text}`;
}

/**
 * Returns an error message if a caller belongs to another platform. One authority may serve several
 * platforms.
 */
function foreignFault(caller: Identity | undefined, tls: RenewedTls): string | undefined {
  const own = identityOfPem(tls.current.certificate, tls);
  if (own === undefined || caller === undefined) return undefined;
  return otherPlatform(caller, own);
}

/** The names that a certificate's subject gives its owner. */
interface Subject {
  /** The subject as OpenSSL spells it, last part first: `emailAddress=a@b,CN=ann,O=Shop`. */
  readonly subject: string;
  /** The subject as ZooKeeper spells it, if that is known. Each call parses the certificate. */
  readonly zookeeperName: () => string | undefined;
  /** The last common name, which is a user's name to etcd, or "". */
  readonly commonName: string;
}

const noSubject: Subject = { subject: "", zookeeperName: () => undefined, commonName: "" };

/** The owner of an accepted certificate. */
export interface SocketOwner extends Subject {
  /** The common names and identities by which `allow` can name the certificate. */
  readonly names: readonly string[];
  /** The identities authenticated by the certificate, as `scheme:id`. Empty if it contains none. */
  readonly identities: readonly string[];
}

/** Owners, cached per connection because parsing a certificate takes longer than a request. */
const owners = new WeakMap<Socket, SocketOwner>();

/** The owner of a connection's certificate, or undefined over plaintext without `actAs`. */
export function ownerOfSocket(socket: Socket): SocketOwner | undefined {
  return owners.get(socket);
}

function subjectOf(socket: TLSSocket, tls: RenewedTls): Subject {
  const { raw } = socket.getPeerCertificate();
  // A SPIFFE certificate may have an empty subject, which Node.js returns as undefined.
  const lines = (new X509Certificate(raw).subject as string | undefined) ?? "";
  return {
    subject: lines.split("\n").toReversed().join(","),
    zookeeperName: () => tls.zookeeperNameOf?.(raw),
    commonName: commonNamesOf(socket).at(-1) ?? "",
  };
}
