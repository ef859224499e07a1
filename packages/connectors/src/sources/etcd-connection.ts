import { isIP } from "node:net";
import { checkServerIdentity } from "node:tls";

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
  loadMethods,
  type Method,
  type RangeRequest,
  type RangeResponse,
  type TxnRequest,
  type TxnResponse,
  type WatchRequest,
  type WatchResponse,
} from "@meridian/doors/etcd-protocol";

import type { SourcePlace, SourceTls } from "./source-place.ts";

const answerMsMax = 30_000;
const answerBytesMax = 64 << 20;
/** Keepalive interval. etcd closes connections that ping too often. */
const keepaliveMs = 10_000;

/** A connection to an etcd server. */
export class EtcdConnection implements Disposable {
  readonly #client: Client;
  readonly #methods = loadMethods();
  readonly #metadata = new Metadata();

  private constructor(host: string, port: number, tls: SourceTls | undefined) {
    const address = host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
    // SNI does not allow an IP address, although the certificate may list one.
    const isNamed = isIP(host) === 0;
    this.#client = new Client(address, credentialsFor(host, tls), {
      ...(tls !== undefined && !isNamed && { "grpc.ssl_target_name_override": "etcd" }),
      "grpc.max_receive_message_length": answerBytesMax,
      "grpc.keepalive_time_ms": keepaliveMs,
      "grpc.keepalive_timeout_ms": keepaliveMs,
    });
  }

  /**
   * Connects, and logs in with `USER:PASSWORD` if the server has authentication enabled.
   * @throws {Error} if the server is unreachable or rejects the credentials.
   */
  static async open({ host, port, auth, tls }: SourcePlace): Promise<EtcdConnection> {
    const connection = new EtcdConnection(host, port, tls);
    if (auth === undefined) return connection;
    try {
      await connection.#prove(auth);
      return connection;
    } catch (error) {
      connection[Symbol.dispose]();
      throw error;
    }
  }

  /** Reads keys. @throws {Error} when the server cannot be reached or refuses. */
  range(request: RangeRequest): Promise<RangeResponse> {
    return this.#ask("KV/Range", request);
  }

  /** Runs a transaction. @throws {Error} when the server cannot be reached or refuses. */
  txn(request: TxnRequest): Promise<TxnResponse> {
    return this.#ask("KV/Txn", request);
  }

  async #prove(auth: string): Promise<void> {
    const [name = "", ...password] = auth.split(":");
    const request = { name, password: password.join(":") };
    try {
      const { token } = await this.#ask<object, { token: string }>("Auth/Authenticate", request);
      this.#metadata.set("token", token);
    } catch (error) {
      // With authentication disabled, no token is needed.
      if (!(error as Error).message.includes("authentication is not enabled")) throw error;
    }
  }

  #ask<Asked extends object, Answered>(name: string, request: Asked): Promise<Answered> {
    const { path, encode, decode } = this.#codec<Asked, Answered>(name);
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest(
        path,
        encode,
        decode,
        request,
        this.#metadata,
        { deadline: Date.now() + answerMsMax },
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
  const { ca = null, key = null, cert = null } = tls;
  return credentials.createSsl(ca, key, cert, {
    checkServerIdentity: (_, certificate) => checkServerIdentity(host, certificate),
  });
}

interface Codec<Asked, Answered> {
  readonly path: string;
  readonly encode: (value: Asked) => Buffer;
  readonly decode: (bytes: Buffer) => Answered;
}

/** Converts a gRPC error to an error with a readable message. */
export function refusalOf(error: unknown): Error {
  const { code, details } = (error ?? {}) as Partial<ServiceError>;
  const isAway = code === status.UNAVAILABLE || code === status.DEADLINE_EXCEEDED;
  const reason = isAway ? "no etcd server answers there" : (details ?? "it gives no answer");
  return new Error(reason, { cause: error });
}
