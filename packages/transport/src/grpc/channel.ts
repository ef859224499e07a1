import grpc, { type ServiceError } from "@grpc/grpc-js";
import { MeridianError, parseDetour } from "@meridian/wire";
import type { ByteStream } from "../streams/byte-stream.ts";
import type { Channel } from "../channel.ts";
import type { ChannelConnector, UnaryOptions } from "../channel-connector.ts";
import { isLoopback } from "../address.ts";
import { RefusedConnector } from "../refused-connector.ts";
import { ConnectedChannel, givenUp, overdue } from "../connected-channel.ts";
import { DetourConnector } from "../detours/detour-connector.ts";
import { SERVER_LIMITS } from "../limits.ts";
import { dnsTroubleWith, noteReached } from "../names/name-resolver.ts";
import { CallResets } from "./call-resets.ts";
import { type ClientTls, newClient, type RenewedTls } from "./credentials/certificates.ts";
import { ClientBytes } from "./client-bytes.ts";
import { ClientLife } from "./client-life.ts";
import { clientOptions, FAR_WINDOW_BYTES, type Keepalive, WINDOW_BYTES } from "./client-options.ts";
import { whenConnected } from "./connecting.ts";
import { adminKey, nodeKey } from "./connection-gate.ts";
import { asIs } from "./definition.ts";
import { TIMER_MS_MAX } from "./long-lives.ts";
import { platformKey } from "./admission/platform-guard.ts";
import { errorOfStatus } from "./status.ts";

const { READY } = grpc.connectivityState;

/** Options for a channel's connection. */
export interface ChannelOptions extends Partial<Keepalive> {
  /**
   * Connection timeout, after which the calls waiting for the connection fail. Defaults to 5
   * seconds.
   */
  readonly connectMs?: number;
  readonly tls?: ClientTls | RenewedTls<ClientTls> | undefined;
  /**
   * Returns the caller's bearer token, and is called for each call and stream. Without `tls`, the
   * token is sent only to loopback addresses. By default, no token is sent.
   */
  readonly bearer?: (() => string) | undefined;
  /** Returns the caller's platform id, or "". Nodes of another platform reject its calls. */
  readonly platformId?: (() => string) | undefined;
  /** Whether the caller is a node. A server accepts nodes even when it has no room for clients. */
  readonly isNode?: boolean;
  /** Whether the caller counts as an admin if it has no identity. */
  readonly claimsAdmin?: boolean | undefined;
  /** Maximum message size in either direction. */
  readonly messageBytesMax?: number;
  /**
   * Whether the node may be in another region. Set this only if this process reads the node's
   * output without delay.
   */
  readonly isFar?: boolean;
}

/** Grace period for the server to end a call after its deadline, before the client resets it. */
const LATE_MS = 1000;

/** The default connection timeout. */
const CONNECT_MS = 5000;

/** Creates a channel to a node (host:port) or a `detourAddress`. It connects on first use. */
export function openChannel(address: string, options: ChannelOptions = {}): Channel {
  const { via, cluster } = parseDetour(address);
  const { keepaliveMs, keepaliveTimeoutMs, messageBytesMax } = { ...SERVER_LIMITS, ...options };
  // Accept up to twice the limit, so that a slightly oversized message gets Meridian's own error.
  const windowBytes = options.isFar === true ? FAR_WINDOW_BYTES : WINDOW_BYTES;
  const keepalive = { keepaliveMs, keepaliveTimeoutMs };
  const settings = clientOptions(2 * messageBytesMax, windowBytes);
  const { connectMs = CONNECT_MS, tls, bearer, platformId, isNode = false, claimsAdmin } = options;
  if (bearer !== undefined && tls === undefined && !isLoopback(via)) {
    const message = `refusing to send a bearer token to ${address} in plain text; use \`tls\``;
    const refused = new RefusedConnector(new MeridianError("UNAUTHENTICATED", message));
    return new ConnectedChannel(address, refused, messageBytesMax);
  }
  const connector = new GrpcConnector(
    () => newClient(via, tls, settings),
    {
      address: via,
      connectMs,
      messageBytesMax: 2 * messageBytesMax,
      bearer,
      platformId,
      isNode,
      claimsAdmin,
    },
    new ClientLife(keepalive, windowBytes),
  );
  const way = cluster === undefined ? connector : new DetourConnector(connector, cluster);
  const channel = new ConnectedChannel(address, way, messageBytesMax);
  const { topology } = channel;
  channel.topology = async (bounds) => {
    const answer = await topology(bounds);
    noteReached(address, answer.advertised);
    return answer;
  };
  return channel;
}

/** The connection settings of a connector, and the metadata of its calls. */
interface Connecting {
  readonly address: string;
  readonly connectMs: number;
  readonly messageBytesMax: number;
  readonly bearer?: (() => string) | undefined;
  readonly platformId?: (() => string) | undefined;
  readonly isNode?: boolean;
  readonly claimsAdmin?: boolean | undefined;
}

/** A unary call or a stream. */
type Call = Pick<grpc.ClientUnaryCall, "cancel">;

/**
 * Makes calls and streams with one grpc-js client at a time. It replaces the client when a
 * connection attempt hangs.
 */
export class GrpcConnector implements ChannelConnector {
  readonly #newClient: () => grpc.Client;
  readonly #connectMs: number;
  readonly #messageBytesMax: number;
  readonly #life: ClientLife;
  readonly #bearer: (() => string) | undefined;
  readonly #platformId: (() => string) | undefined;
  readonly #isNode: boolean;
  readonly #claimsAdmin: boolean;
  readonly #dnsTrouble: () => string;
  readonly #calls = new Set<Call>();
  readonly #resets = new CallResets();
  #client: grpc.Client;
  #connecting = false;
  #isOpen = true;

  /** `messageBytesMax` is the maximum message size accepted on a stream. */
  constructor(
    newClient: () => grpc.Client,
    {
      address,
      connectMs,
      messageBytesMax,
      bearer,
      platformId,
      isNode = false,
      claimsAdmin,
    }: Connecting,
    life: ClientLife,
  ) {
    this.#dnsTrouble = () => {
      const isConnected = this.#client.getChannel().getConnectivityState(false) === READY;
      return isConnected ? "" : dnsTroubleWith(address);
    };
    this.#bearer = bearer;
    this.#platformId = platformId;
    this.#isNode = isNode;
    this.#claimsAdmin = claimsAdmin === true;
    this.#life = life;
    this.#newClient = newClient;
    this.#connectMs = connectMs;
    this.#messageBytesMax = messageBytesMax;
    this.#client = newClient();
  }

  open(path: string): ByteStream {
    this.#connect();
    const call = this.#client.makeBidiStreamRequest<Buffer, Buffer>(
      path,
      asIs,
      asIs,
      this.#withCaller(new grpc.Metadata()),
    );
    this.#calls.add(call);
    this.#life.begun(call);
    call.once("status", () => this.#calls.delete(call));
    return new ClientBytes(call, this.#messageBytesMax, this.#dnsTrouble);
  }

  call(path: string, request: Buffer, options: UnaryOptions): Promise<Buffer> {
    const { deadlineMs, signal, once } = options;
    this.#connect();
    return new Promise((resolve, reject) => {
      // Reading the token may throw, so do it before starting the timer.
      const metadata = this.#withCaller(timeoutMetadata(deadlineMs));
      let mayRepeat = !once;
      const giveUp = (error: MeridianError): void => {
        mayRepeat = false;
        clearTimeout(timer);
        signal?.removeEventListener("abort", abort);
        reject(error);
      };
      const abort = (): void => {
        if (signal !== undefined) giveUp(givenUp(signal));
        this.#resets.cancel(call);
      };
      const done = (error: ServiceError | null, answer?: Buffer): void => {
        this.#calls.delete(call);
        this.#resets.ended(call);
        if (error !== null && mayRepeat && this.#isOpen && this.#resets.hasDisplaced(call)) {
          call = this.#send(path, request, metadata, done);
          return;
        }
        clearTimeout(timer);
        signal?.removeEventListener("abort", abort);
        if (error === null && answer !== undefined) resolve(answer);
        else reject(failure(error, this.#dnsTrouble()));
      };
      // This timer enforces the deadline. grpc-js would reset each call at its deadline, just when
      // the server, which also knows the deadline, is about to end it.
      const timer = afterAtMost(deadlineMs, () => {
        const causes = [`no response within ${deadlineMs} ms`, this.#dnsTrouble()];
        giveUp(overdue(causes.filter(Boolean).join(", and ")));
        setTimeout(() => this.#calls.has(call) && this.#resets.cancel(call), LATE_MS).unref();
      });
      let call = this.#send(path, request, metadata, done);
      signal?.addEventListener("abort", abort);
    });
  }

  close(): void {
    this.#isOpen = false;
    this.#drop();
  }

  #send(
    path: string,
    request: Buffer,
    metadata: grpc.Metadata,
    done: grpc.requestCallback<Buffer>,
  ): Call {
    const call = this.#client.makeUnaryRequest(path, asIs, asIs, request, metadata, done);
    this.#calls.add(call);
    this.#life.begun(call);
    return call;
  }

  #withCaller(metadata: grpc.Metadata): grpc.Metadata {
    const platform = this.#platformId?.() ?? "";
    if (platform !== "") metadata.set(platformKey, platform);
    if (this.#isNode) metadata.set(nodeKey, "1");
    if (this.#claimsAdmin) metadata.set(adminKey, "1");
    if (this.#bearer !== undefined) metadata.set("authorization", `Bearer ${this.#bearer()}`);
    return metadata;
  }

  /**
   * Starts connecting, unless the client is connected. If an address drops packets, an attempt
   * blocks all calls for minutes, and continues long after the address has recovered. The attempt
   * is therefore abandoned after `connectMs`, and the next use starts a new one.
   */
  #connect(): void {
    const client = this.#client;
    if (this.#connecting || client.getChannel().getConnectivityState(false) === READY) return;
    this.#connecting = true;
    whenConnected(client, this.#connectMs, (outcome) => {
      this.#connecting = false;
      if (outcome !== "timeout" || this.#client !== client) return;
      this.#drop();
      this.#client = this.#newClient();
    });
  }

  /**
   * Closes the client. Calls that are waiting for a connection fail as never sent; the rest are
   * cancelled.
   */
  #drop(): void {
    const open = [...this.#calls];
    this.#client.close();
    setImmediate(() => {
      for (const call of open) if (this.#calls.has(call)) call.cancel();
    });
  }
}

/** Starts a timer, unless the delay exceeds the 24.8-day maximum for timers. */
function afterAtMost(delayMs: number, callback: () => void): NodeJS.Timeout | undefined {
  return delayMs > TIMER_MS_MAX ? undefined : setTimeout(callback, delayMs);
}

/** Metadata that sends the caller's timeout to the server, as at most eight digits and a unit. */
function timeoutMetadata(deadlineMs: number): grpc.Metadata {
  const metadata = new grpc.Metadata();
  if (deadlineMs > TIMER_MS_MAX) return metadata;
  const inMs = Math.ceil(Math.max(0, deadlineMs));
  metadata.set("grpc-timeout", inMs < 1e8 ? `${inMs}m` : `${Math.ceil(inMs / 1_000)}S`);
  return metadata;
}

function failure(error: ServiceError | null, dnsTrouble: string): MeridianError {
  if (error === null) return new MeridianError("CORRUPT", "the server sent no response");
  return errorOfStatus(error, dnsTrouble);
}
