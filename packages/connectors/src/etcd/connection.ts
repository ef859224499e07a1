import { isIP } from "node:net";
import { checkServerIdentity, createSecureContext } from "node:tls";

import {
  type ChannelCredentials,
  Client,
  type ClientDuplexStream,
  credentials,
  Metadata,
  type ServiceError,
  status,
} from "@grpc/grpc-js";
import {
  bitsOf,
  type Int64,
  type KeyValue,
  loadMethods,
  numberOf,
  type Method,
  type RangeRequest,
  type RangeResponse,
  type TxnRequest,
  type TxnResponse,
  type WatchRequest,
  type WatchResponse,
} from "@meridian/doors/etcd-protocol";

import { addressOf, proofMsMax, type ServerPlace, type SourceTls } from "../source-place.ts";

const answerMsMax = 30_000;
const answerBytesMax = 64 << 20;
/** Keepalive interval. etcd closes connections that ping too often. */
const keepaliveMs = 10_000;
/** Maximum number of keys per range response. etcd has no limit in bytes. */
const pageMax = 500;
/** Errors that make etcd's own client authenticate again. */
const staleToken = /invalid auth token|revision of auth store is old/;
const noAuthentication = "authentication is not enabled";

/** The releases whose progress responses can overtake events: before 3.4.25 and 3.5.8. */
const earlyProgress = /^3\.(4\.(1?\d|2[0-4])|5\.[0-7])\b/;

/** One page of a range that is read at a single revision. */
export interface RangePage {
  readonly kvs: readonly KeyValue[];
  readonly revision: number;
}

/** A connection to an etcd server. */
export class EtcdConnection implements Disposable {
  /** Whether the server may answer a progress request before it has sent all events. */
  hasEarlyProgress = false;
  readonly #client: Client;
  readonly #methods = loadMethods();
  readonly #metadata = new Metadata();
  readonly #auth: string | undefined;
  readonly #hasCertificate: boolean;

  private constructor({ host, port, auth, tls }: ServerPlace) {
    this.#auth = auth;
    this.#hasCertificate = tls?.cert !== undefined;
    // This makes a member without a leader refuse calls and cancel watches, instead of hanging.
    this.#metadata.set("hasleader", "true");
    // SNI does not allow an IP address, even though the certificate may list one.
    const isNamed = isIP(host) === 0;
    this.#client = new Client(addressOf({ host, port }), credentialsFor(host, tls), {
      ...(tls !== undefined && !isNamed && { "grpc.ssl_target_name_override": "etcd" }),
      "grpc.enable_http_proxy": 0,
      "grpc.max_receive_message_length": answerBytesMax,
      "grpc.keepalive_time_ms": keepaliveMs,
      "grpc.keepalive_timeout_ms": keepaliveMs,
    });
  }

  /**
   * Connects, logs in with `USER:PASSWORD` if the server has authentication enabled, and verifies
   * with a linearizable read of `key` that the server has a quorum.
   * @throws {Error} if the server is unreachable, has no quorum or rejects the credentials.
   */
  static async open(place: ServerPlace, key: Uint8Array): Promise<EtcdConnection> {
    const connection = new EtcdConnection(place);
    try {
      await connection.#logIn(proofMsMax);
      const request: RangeRequest = { key, range_end: Buffer.alloc(0), count_only: true };
      await connection.#call("KV/Range", request, proofMsMax);
      connection.hasEarlyProgress = earlyProgress.test(await connection.#version());
      return connection;
    } catch (error) {
      connection[Symbol.dispose]();
      throw error;
    }
  }

  /**
   * Reads keys.
   * @throws {Error} if the server is unreachable or rejects the request.
   */
  range(request: RangeRequest): Promise<RangeResponse> {
    return this.#ask("KV/Range", request);
  }

  /**
   * Reads a range in pages, at a revision or, with 0, at the current one. The page size shrinks if
   * a response is too large.
   */
  async *pages(
    range: Pick<RangeRequest, "key" | "range_end">,
    at: number,
  ): AsyncGenerator<RangePage, undefined> {
    let { key } = range;
    let revision = at;
    let limit = pageMax;
    for (;;) {
      const answer = await this.range({ ...range, key, limit, revision }).catch(
        (error: unknown) => {
          if (limit === 1 || !isTooLarge(error)) throw error;
          limit = Math.ceil(limit / 2);
          return undefined;
        },
      );
      if (answer === undefined) continue;
      revision ||= numberOf(answer.header.revision);
      yield { kvs: answer.kvs, revision };
      const last = answer.kvs.at(-1);
      if (!answer.more || last === undefined) return undefined;
      key = Buffer.concat([last.key, Buffer.alloc(1)]);
    }
  }

  /** Reads one key. */
  async get(key: Uint8Array): Promise<{ readonly found?: KeyValue; readonly revision: number }> {
    const { kvs, header } = await this.range({ key, range_end: Buffer.alloc(0) });
    return { ...(kvs[0] && { found: kvs[0] }), revision: numberOf(header.revision) };
  }

  /** Discards the history before a revision. Returns etcd's reason if the user may not do so. */
  async compact(revision: number): Promise<string | undefined> {
    try {
      await this.#ask("KV/Compact", { revision });
    } catch (error) {
      const { message } = error as Error;
      if (message.includes("permission denied")) return message;
      if (!message.includes("has been compacted")) throw error;
    }
    return undefined;
  }

  /** Grants a lease, unless it already exists. */
  async grant(lease: bigint, TTL: number): Promise<void> {
    try {
      await this.#ask("Lease/LeaseGrant", { ID: bitsOf(lease), TTL });
    } catch (error) {
      if (!(error as Error).message.includes("lease already exists")) throw error;
    }
  }

  /** Renews a lease, using a single-request stream. Returns false if the lease has expired. */
  async keepAlive(lease: bigint): Promise<boolean> {
    const request = { ID: bitsOf(lease) };
    const { TTL } = await this.#ask<object, { TTL: Int64 }>("Lease/LeaseKeepAlive", request);
    return numberOf(TTL) > 0;
  }

  /** Returns the TTL with which a lease was granted, or 0 if it has expired. */
  async grantedMs(lease: bigint): Promise<number> {
    const request = { ID: bitsOf(lease) };
    const answer = await this.#ask<object, { grantedTTL: Int64 }>("Lease/LeaseTimeToLive", request);
    return 1_000 * numberOf(answer.grantedTTL);
  }

  /**
   * Runs a transaction.
   * @throws {Error} if the server is unreachable or rejects the request.
   */
  txn(request: TxnRequest): Promise<TxnResponse> {
    return this.#ask("KV/Txn", request);
  }

  /** Whether the server has authentication enabled. */
  async hasAuthentication(): Promise<boolean> {
    // `open` has read a key, which takes a token or a certificate's name if it is enabled.
    if (this.#auth !== undefined || !this.#hasCertificate)
      return this.#metadata.get("token").length > 0;
    try {
      // `AuthStatus` is for root only, and etcd 3.4 lacks it. No user has an empty name.
      await this.#call("Auth/Authenticate", {}, proofMsMax);
      return true;
    } catch (error) {
      const { message, cause } = error as Error & { readonly cause?: ServiceError };
      if (message.includes("authentication failed")) return true;
      if (message.includes(noAuthentication) || cause?.code === status.UNIMPLEMENTED) return false;
      throw error;
    }
  }

  /** The server's release, or "" if it does not tell. Those with early progress tell any user. */
  async #version(): Promise<string> {
    try {
      const name = "Maintenance/Status";
      return (await this.#call<object, { version: string }>(name, {}, proofMsMax)).version;
    } catch (error) {
      const { message, cause } = error as Error & { readonly cause?: ServiceError };
      if (cause?.code === status.UNIMPLEMENTED || message.includes("permission denied")) return "";
      throw error;
    }
  }

  async #logIn(withinMs: number): Promise<void> {
    if (this.#auth === undefined) return;
    const [name = "", ...password] = this.#auth.split(":");
    const request = { name, password: password.join(":") };
    this.#metadata.remove("token");
    try {
      const answer = await this.#call<object, { token: string }>(
        "Auth/Authenticate",
        request,
        withinMs,
      );
      this.#metadata.set("token", answer.token);
    } catch (error) {
      // With authentication disabled, no token is needed.
      if (!(error as Error).message.includes(noAuthentication)) throw error;
    }
  }

  /** Calls a method. A call rejected for a stale auth token had no effect, so it is retried. */
  async #ask<Asked extends object, Answered>(name: string, request: Asked): Promise<Answered> {
    try {
      return await this.#call(name, request, answerMsMax);
    } catch (error) {
      if (this.#auth === undefined || !staleToken.test((error as Error).message)) throw error;
      await this.#logIn(answerMsMax);
      return await this.#call(name, request, answerMsMax);
    }
  }

  #call<Asked extends object, Answered>(
    name: string,
    request: Asked,
    withinMs: number,
  ): Promise<Answered> {
    const { path, encode, decode } = this.#codec<Asked, Answered>(name);
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest(
        path,
        encode,
        decode,
        request,
        this.#metadata,
        { deadline: Date.now() + withinMs },
        (error: ServiceError | null, answer?: Answered) => {
          if (answer === undefined) reject(refusalOf(error));
          else resolve(answer);
        },
      );
    });
  }

  /** Opens a watch stream. It emits raw gRPC errors, which `refusalOf` converts. */
  watches(): ClientDuplexStream<WatchRequest, WatchResponse> {
    const { path, encode, decode } = this.#codec<WatchRequest, WatchResponse>("Watch/Watch");
    return this.#client.makeBidiStreamRequest(path, encode, decode, this.#metadata);
  }

  [Symbol.dispose](): void {
    this.#client.close();
  }

  #codec<Asked extends object, Answered>(name: string): Codec<Asked, Answered> {
    const path = `/etcdserverpb.${name}`;
    const { request, response } = this.#methods.get(path) as Method;
    return {
      path,
      encode: (value) => Buffer.from(request.encode(value).finish()),
      decode: (bytes) => response.decode(bytes) as unknown as Answered,
    };
  }
}

function credentialsFor(host: string, tls: SourceTls | undefined): ChannelCredentials {
  if (tls === undefined) return credentials.createInsecure();
  return credentials.createFromSecureContext(createSecureContext(tls), {
    checkServerIdentity: (_, certificate) => checkServerIdentity(host, certificate),
  });
}

interface Codec<Asked, Answered> {
  readonly path: string;
  readonly encode: (value: Asked) => Buffer;
  readonly decode: (bytes: Buffer) => Answered;
}

function isTooLarge(error: unknown): boolean {
  const { code, details = "" } = ((error as Error).cause ?? {}) as Partial<ServiceError>;
  return code === status.RESOURCE_EXHAUSTED && details.includes("larger than max");
}

/** Converts a gRPC error to an error with a readable message. */
export function refusalOf(error: unknown): Error {
  const { code, details = "the server is not responding" } = (error ?? {}) as Partial<ServiceError>;
  const isAway = code === status.UNAVAILABLE || code === status.DEADLINE_EXCEEDED;
  if (!isAway || details.startsWith("etcdserver: ")) return new Error(details, { cause: error });
  const [, tls] = /Last error: (?:Error[^:]*: )?(.*?certificate[^.]*)/.exec(details) ?? [];
  const reason =
    tls === undefined
      ? "no etcd server is reachable at this address"
      : `TLS handshake failed: ${tls}`;
  return new Error(reason, { cause: error });
}
