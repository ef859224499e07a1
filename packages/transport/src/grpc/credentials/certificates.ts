import { isIP } from "node:net";
import grpc, { type ChannelOptions, type ServerCredentials } from "@grpc/grpc-js";
import { parseAddress } from "../../address.ts";
import type { CertificatePolicy } from "../../identity/certificate-holder.ts";
import { keepAlive } from "../../ports/tcp-keepalive.ts";
import { connectWithLatest, wrapConnect } from "../internals.ts";
import { socketsEndOption, targetOf } from "../../names/name-resolver.ts";
import { preferTls } from "./preferred-tls.ts";
import { shunRevoked } from "./revoked-servers.ts";
import { secureContextOf } from "./secure-context.ts";
import { faultOfServerName } from "./server-name.ts";

/** The certificates of a server or client, in PEM format. */
export interface Tls {
  /** Root or intermediate CAs that sign the certificates of peers. Several may be concatenated. */
  readonly authority: Buffer;
  readonly certificate: Buffer;
  readonly key: Buffer;
}

/** A client's certificates. A client without its own certificate needs a token. */
export type ClientTls = Pick<Tls, "authority"> & Partial<Tls>;

/** Certificates that can be renewed while they are in use. */
export interface RenewedTls<T extends ClientTls = Tls> extends CertificatePolicy {
  readonly current: T;
  /**
   * Set while a platform migrates to TLS node by node. Plaintext callers are then served, and this
   * callback receives the address of each such connection. Nodes that do not accept TLS yet are
   * called in plaintext. If unset, all traffic is encrypted.
   */
  readonly onPlain?: ((from: string) => void) | undefined;
  /** Names a caller's certificate in DER as ZooKeeper does. Clients need no parser for that. */
  readonly zookeeperNameOf?: (certificate: Buffer) => string | undefined;
  /** Calls `listener` on each renewal. The returned function removes the listener. */
  onRenewal(listener: (renewed: T) => void): () => void;
}

/** The currently valid certificates. */
export function currentTls(tls: Tls | RenewedTls): Tls {
  return "current" in tls ? tls.current : tls;
}

/** Server name sent instead of an IP address, which TLS does not allow as a name (RFC 6066). */
const unnamedHost = "meridian";

/** How long an abandoned handshake may go on. A server logs an aborted one as a refusal. */
const handshakeGraceMs = 3_000;

/** Stands in for certificates that are read when a connection needs them. */
const trustingNobody: ClientTls = { authority: Buffer.alloc(0) };

/**
 * Creates a client for the node at `address`, using plaintext if `tls` is omitted. The node's
 * certificate must be valid for the host in the address.
 */
export function newClient(
  address: string,
  tls: ClientTls | RenewedTls<ClientTls> | undefined,
  options: ChannelOptions,
): grpc.Client {
  if (tls === undefined) return probingClient(address, grpc.credentials.createInsecure(), options);
  const host = parseAddress(address).host.replace(/^\[|\]$/g, "");
  const isNamed = isIP(host) === 0;
  const verify: grpc.VerifyOptions = {
    checkServerIdentity: (_, certificate) => faultOfServerName(host, certificate),
  };
  const settings = isNamed ? options : { ...options, "grpc.ssl_target_name_override": unnamedHost };
  const of = (pems: ClientTls): grpc.ChannelCredentials =>
    grpc.credentials.createFromSecureContext(secureContextOf(pems), verify);
  if (!("current" in tls)) return probingClient(address, of(tls), settings);
  const credentials = of(trustingNobody);
  connectWithLatest(credentials, () => of(tls.current));
  shunRevoked(credentials, tls);
  if (tls.onPlain !== undefined) preferTls(credentials);
  return probingClient(address, credentials, settings);
}

/**
 * Creates a client whose connections have TCP keepalive, and whose sockets end with it. grpc-js
 * would complete each attempt that was abandoned during a cut, just when the network returns. Until
 * then, the attempt would keep the process alive.
 */
function probingClient(
  address: string,
  credentials: grpc.ChannelCredentials,
  options: ChannelOptions,
): grpc.Client {
  const socketsEnd = new AbortController();
  let connectedCount = 0;
  wrapConnect(credentials, (secure, abandoned) => async (socket) => {
    connectedCount += 1;
    // The abort is an error of the socket. The layers above it have listeners of their own.
    socket.on("error", () => {}).once("close", () => (connectedCount -= 1));
    abandoned.throwIfAborted();
    let timer: NodeJS.Timeout | undefined;
    const end = (): void => {
      timer = setTimeout(() => socket.destroy(), handshakeGraceMs).unref();
    };
    abandoned.addEventListener("abort", end);
    try {
      return await secure(keepAlive(socket));
    } finally {
      clearTimeout(timer);
      abandoned.removeEventListener("abort", end);
    }
  });
  const ending = { ...options, [socketsEndOption]: socketsEnd.signal };
  const client = new grpc.Client(targetOf(address), credentials, ending);
  const close = client.close.bind(client);
  client.close = () => {
    close();
    if (connectedCount === 0) socketsEnd.abort();
    else setTimeout(() => socketsEnd.abort(), handshakeGraceMs).unref();
  };
  return client;
}

/**
 * Credentials for a listening server. With TLS, the server requests the caller's certificate, but
 * accepts connections without a valid one: `refuseUnproved` reports the problem to those callers.
 */
export function serverCredentials(tls: Tls | RenewedTls | undefined): ServerCredentials {
  if (tls === undefined) return grpc.ServerCredentials.createInsecure();
  const renewed = "current" in tls ? tls : { current: tls, onRenewal: () => () => undefined };
  const provider = new RenewingProvider(renewed);
  return grpc.experimental.createCertificateProviderServerCredentials(provider, provider, false);
}

type CaListener = Parameters<grpc.experimental.CertificateProvider["addCaCertificateListener"]>[0];
type IdentityListener = Parameters<
  grpc.experimental.CertificateProvider["addIdentityCertificateListener"]
>[0];

/** Passes renewed certificates to grpc-js, which uses them for subsequent handshakes. */
class RenewingProvider implements grpc.experimental.CertificateProvider {
  readonly #tls: RenewedTls<ClientTls>;
  readonly #ends = new Map<unknown, () => void>();

  constructor(tls: RenewedTls<ClientTls>) {
    this.#tls = tls;
  }

  addCaCertificateListener(listener: CaListener): void {
    this.#add(listener, ({ authority }) => listener({ caCertificate: authority }));
  }

  removeCaCertificateListener(listener: CaListener): void {
    this.#remove(listener);
  }

  addIdentityCertificateListener(listener: IdentityListener): void {
    this.#add(listener, ({ certificate, key }) => {
      const isThere = certificate !== undefined && key !== undefined;
      listener(isThere ? { certificate, privateKey: key } : null);
    });
  }

  removeIdentityCertificateListener(listener: IdentityListener): void {
    this.#remove(listener);
  }

  #add(key: unknown, tell: (tls: ClientTls) => void): void {
    this.#ends.set(key, this.#tls.onRenewal(tell));
    // grpc-js expects the initial certificates only after it has added the listener.
    queueMicrotask(() => {
      if (this.#ends.has(key)) tell(this.#tls.current);
    });
  }

  #remove(key: unknown): void {
    this.#ends.get(key)?.();
    this.#ends.delete(key);
  }
}
