import {
  ChangesService,
  CoordinationService,
  DetourService,
  type Method,
  PeerService,
} from "@meridian/wire";
import grpc, {
  type ServerCredentials,
  type ServerOptions,
  type ServiceDefinition,
  type UntypedServiceImplementation as Handlers,
} from "@grpc/grpc-js";
import { parseAddress } from "../address.ts";
import { admitAll } from "../flow.ts";
import { SERVER_LIMITS, type ServerLimits } from "../limits.ts";
import { ListenError } from "../listen-error.ts";
import type { Neighbours } from "../peers/neighbours.ts";
import { guardPort } from "../ports/guarded-port.ts";
import type { Services } from "../service.ts";
import type { TokenVerifier } from "../identity/token-verifier.ts";
import { Admission } from "./admission/admission.ts";
import type { OnRefusal } from "./admission/refusal.ts";
import { type RenewedTls, serverCredentials, type Tls } from "./credentials/certificates.ts";
import { adoptCall } from "./charges/call-charge.ts";
import { ClientCalls } from "./client-calls.ts";
import { WINDOW_BYTES } from "./client-options.ts";
import { gateConnection, peerPaths } from "./connection-gate.ts";
import { Health } from "./health.ts";
import { Connections, addSettings, http2Servers, type ServerCallInternals } from "./internals.ts";
import { decompressInTurn } from "./input/compressed-input.ts";
import { narrowWindowBytes } from "./input/stream-window.ts";
import { streamsAtFirst } from "./open-streams.ts";
import { ofOwnPlatform } from "./admission/platform-guard.ts";
import { ReleaseGuard } from "./admission/release-guard.ts";
import { addReflection, reflectionPaths } from "./reflection.ts";
import { servedServices } from "./services.ts";
import { SignsOfLife } from "./signs-of-life.ts";
import { type StreamKinds, UnfinishedInput } from "./input/unfinished-input.ts";

/** The services of a server, and its address. */
export interface ServeOptions extends Services {
  /** Address as host:port. Port 0 selects a free port. */
  readonly listen: string;
  readonly limits?: Partial<ServerLimits>;
  /**
   * The TLS certificates. Both sides must present one, and the identity in the caller's certificate
   * determines which methods it may call. If omitted, the server uses plaintext and any caller may
   * call any method.
   */
  readonly tls?: Tls | RenewedTls | undefined;
  /**
   * Returns the platform id, or "" while it is unknown. By default, callers from any platform are
   * accepted.
   */
  readonly platformId?: (() => string) | undefined;
  /** Verifies callers' tokens. If omitted, tokens are ignored. */
  readonly tokens?: TokenVerifier | undefined;
  /** Called for each rejected caller. By default, only the caller itself receives the error. */
  readonly onRefusal?: OnRefusal;
  /**
   * Receives handler errors that are not refusals. Their details are hidden from the caller. By
   * default, a warning is emitted.
   */
  readonly onFault?: (error: unknown) => void;
  /**
   * The members in this process, which reach this server's members without using the network. By
   * default, there are none.
   */
  readonly neighbours?: Neighbours | undefined;
  /** See `ReleaseGuard`. Without it, nodes of every release may call. */
  readonly namedOnly?: AbortSignal | undefined;
}

/** A node's server, bound and running. */
export interface Server {
  /** The bound address as host:port. */
  readonly address: string;
  readonly port: number;
  /** Sets the serving status that the health service reports. It is initially false. */
  setServing(serving: boolean): void;
  /** Stops accepting calls, gives open ones `graceMs` to finish, then closes them. Idempotent. */
  close(): Promise<void>;
}

/**
 * Serves all services of a node on one port, along with health checking and reflection.
 * @throws {ListenError} if the port is in use or access is denied.
 */
export async function serve(options: ServeOptions): Promise<Server> {
  // grpc-js's log is unstructured, and callers receive its failures as errors anyway.
  grpc.setLogVerbosity(grpc.logVerbosity.NONE);
  const limits = { ...SERVER_LIMITS, ...options.limits };
  const server = new grpc.Server(serverOptions(limits));
  addSettings(server, {
    initialWindowSize: narrowWindowBytes,
    maxHeaderListSize: limits.metadataBytesMax,
  });
  const { onFault = warn, onRefusal = () => undefined } = options;
  const serving = { messageBytesMax: limits.messageBytesMax, onFault, onRefusal };
  const calls = new ClientCalls(options.coordination?.admission ?? admitAll, limits);
  const services = servedServices(options, serving, calls);
  const health = new Health(services.map(({ name }) => name));
  const admission = new Admission(options.tls, options.tokens, onRefusal);
  const add = (definition: ServiceDefinition, handlers: Handlers, isForAll: boolean): void => {
    server.addService(definition, admission.guarded(definition, handlers, isForAll));
  };
  const healthService = health.served(serving);
  add(healthService.definition, healthService.handlers, true);
  const { platformId, namedOnly } = options;
  const releases = namedOnly && new ReleaseGuard(namedOnly, onRefusal);
  for (const { definition, handlers } of services) {
    const own = platformId ? ofOwnPlatform(definition, handlers, platformId) : handlers;
    add(definition, releases?.guarded(definition, own) ?? own, false);
  }
  addReflection(
    (definition, handlers) => add(definition, handlers, true),
    [...services, healthService].map(({ name }) => name),
  );
  const { host, port: wanted } = parseAddress(options.listen);
  const credentials = serverCredentials(options.tls);
  const port = await bindAll(server, options.listen, wanted, credentials).catch(
    (error: unknown) => {
      server.forceShutdown();
      throw error;
    },
  );
  admission.watch(server, limits);
  const unfinished = new UnfinishedInput(limits.unfinishedMs, streamKinds);
  const connections = new Connections(server, WINDOW_BYTES, (session) => {
    if (session.destroyed) return;
    admission.admit(session);
    gateConnection(session);
    const signs = new SignsOfLife(session, limits, WINDOW_BYTES).begin();
    const connection = calls.open(session);
    const unread = unfinished.watch(session, connection.flow, signs, calls.gate);
    // Each additional stream from a client with large requests would hold a window in memory.
    const mayGrow = (): boolean => unread.bytes < narrowWindowBytes;
    const { streamsPerConnectionMax: streamsMax } = limits;
    const forwarded = options.coordination?.forwardedCount;
    calls.watch(session, connection, unread, { streamsMax, mayGrow, forwarded });
  });
  const rules = { clientsMax: Infinity, takesGuests: true };
  for (const each of http2Servers(server)) guardPort(each, rules, options.coordination?.admission);
  const leave = options.peers && options.neighbours?.serve(`${host}:${port}`, options.peers);
  let closing: Promise<void> | undefined;
  return {
    address: `${host}:${port}`,
    port,
    setServing: (serving) => health.setServing(serving),
    close() {
      health.setServing(false);
      admission.close();
      leave?.();
      closing ??= shutDown(server, connections, limits.graceMs);
      return closing;
    },
  };
}

/** The paths of streaming methods, whose messages are delivered one at a time. */
const streamingPaths: ReadonlySet<string> = new Set(
  [CoordinationService, ChangesService, PeerService, DetourService]
    .flatMap((methods) => Object.values<Method<unknown, unknown>>(methods))
    .filter(({ requestStream }) => requestStream)
    .map(({ path }) => path)
    .concat(reflectionPaths),
);

const streamKinds: StreamKinds = {
  isStreaming: (path) => streamingPaths.has(path),
  isPeers: (path) => peerPaths.has(path),
};

function warn(error: unknown): void {
  process.emitWarning(error instanceof Error ? error : new Error(String(error)));
}

function serverOptions(limits: ServerLimits): ServerOptions {
  const adopt = (call: ServerCallInternals): void => {
    const charge = adoptCall(call);
    if (charge !== undefined && call.incomingEncoding !== "identity")
      decompressInTurn(call, charge, 2 * limits.messageBytesMax);
  };
  return {
    interceptors: [(_, call) => (adopt(call as unknown as ServerCallInternals), call as never)],
    // Accept up to twice the limit, so that most oversized messages get Meridian's own error. Peers
    // limit their messages when they create them, but may also exceed the limit slightly.
    "grpc.max_receive_message_length": 2 * limits.messageBytesMax,
    "grpc.max_send_message_length": -1,
    "grpc.max_concurrent_streams": Math.min(streamsAtFirst, limits.streamsPerConnectionMax),
    "grpc.enable_channelz": 0,
    "grpc-node.max_session_memory": limits.connectionMemoryMiB,
  };
}

/**
 * Binds every address that a host resolves to: `localhost` has one per address family, and `*`
 * means all addresses of the machine. A machine may lack IPv6.
 */
async function bindAll(
  server: grpc.Server,
  address: string,
  wanted: number,
  credentials: ServerCredentials,
): Promise<number> {
  const { host } = parseAddress(address);
  const bindTo = (place: string, port: number): Promise<number> =>
    bind(server, `${place}:${port}`, port, credentials);
  const unlessMissing = (error: unknown): undefined => {
    if (error instanceof ListenError && missingFamily.has(error.code)) return undefined;
    throw error;
  };
  if (host === "*") {
    return (await bindTo("[::]", wanted).catch(unlessMissing)) ?? bindTo("0.0.0.0", wanted);
  }
  if (host !== "localhost") return await bind(server, address, wanted, credentials);
  const port = await bindTo("127.0.0.1", wanted);
  await bindTo("[::1]", port).catch(unlessMissing);
  return port;
}

/** Error codes indicating that the system lacks an address or an address family. */
const missingFamily: ReadonlySet<string> = new Set(["EADDRNOTAVAIL", "EAFNOSUPPORT", "EINVAL"]);

function bind(
  server: grpc.Server,
  address: string,
  wanted: number,
  credentials: ServerCredentials,
): Promise<number> {
  return new Promise((resolve, reject) => {
    server.bindAsync(address, credentials, (error, port) => {
      if (error === null) return resolve(port);
      const code = /\bE[A-Z]{3,}\b/u.exec(error.message)?.[0] ?? "UNKNOWN";
      reject(new ListenError(code, address, wanted, { cause: error }));
    });
  });
}

function shutDown(server: grpc.Server, connections: Connections, graceMs: number): Promise<void> {
  return new Promise((resolve) => {
    const force = setTimeout(() => connections.cut(), graceMs);
    server.tryShutdown(() => {
      clearTimeout(force);
      resolve();
    });
  });
}
