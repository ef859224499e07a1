import { checkConsistency, type Directory } from "@meridian/routing";
import { type ClientTls, openChannel, renewedCertificates, Suspensions } from "@meridian/transport";
import { invalidArgument, MeridianError } from "@meridian/wire";
import { PositionMap } from "./causality/position.ts";
import { Marks } from "./causality/marks.ts";
import { decodeToken } from "./causality/token.ts";
import type { ClientContext } from "./client-context.ts";
import { ClientOperations } from "./client-operations.ts";
import { Meridian } from "./client.ts";
import { ChannelPool, type OpenChannel } from "./connection/channel.ts";
import { parseEndpoints } from "./connection/endpoints.ts";
import type { ConnectionLimits, PipelineContext } from "./connection/pipeline-context.ts";
import { Pipelines } from "./connection/pipelines.ts";
import { isCutOff } from "./connection/cut-off.ts";
import { LostRegions } from "./connection/lost-regions.ts";
import { SharedChannels } from "./connection/shared-channels.ts";
import { ZoneAnnouncements } from "./connection/zone-announcements.ts";
import { pemOf } from "./connection/pem-option.ts";
import { checkOptions } from "./option-check.ts";
import { optionNames } from "./option-names.ts";
import {
  type ClientCertificates,
  type ConnectOptions,
  DEFAULT_LIMITS,
  type SessionEvent,
  type SiblingOptions,
} from "./options.ts";
import { writingAtHome } from "./recipes/home-writes.ts";
import { RenewingClient } from "./recipes/renewing-client.ts";
import { checkRegion } from "./routing/region-name.ts";
import { Router } from "./routing/router.ts";
import { TopologySource } from "./routing/topology-source.ts";
import { endingWith, type Runtime, systemRuntime } from "./runtime.ts";
import { Scope } from "./scope.ts";

const connectDeadlineMs = 10_000;
const sessionTimeoutMsMax = 2 ** 31 - 1;
const defaultMs = 10_000;
const strictDefaultMs = 15_000;

/**
 * Connects to the platform. The client discovers all nodes and zones from the first endpoint that
 * responds. Streams and sessions are opened when they are first needed.
 * @throws {MeridianError} REGION_UNAVAILABLE when no endpoint responds; BAD_ARGUMENTS; the signal's
 * abort reason.
 */
export async function connect(options: ConnectOptions): Promise<Meridian> {
  checkOptions(options, optionNames.connect);
  checkOptions(options.limits, optionNames.limits);
  const { topology: given } = options;
  const endpoints = endpointsOf(options);
  if (endpoints.length === 0 && given === undefined) {
    throw new MeridianError("BAD_ARGUMENTS", "connect requires endpoints or a topology");
  }
  checkConsistency(options.consistency);
  options.signal?.throwIfAborted();
  const runtime = options.runtime ?? systemRuntime;
  const platformId = (): string => topology.platform;
  const open = options.openChannel ?? channelOpener(options, platformId);
  const pool = new ChannelPool(open, runtime, (cluster) => {
    return topology.directory.ways({ kind: "cluster", cluster }, "write");
  });
  const region = options.region ?? given?.regions?.[0];
  const topology: TopologySource = new TopologySource({ runtime, pool, endpoints, region });
  const seen = seenIn(options.token ?? "");
  try {
    const starting = topology.start(given, options.connectDeadlineMs ?? connectDeadlineMs);
    await endingWith(options.signal, starting);
    checkRegion(options.region, topology.directory.sites.all);
  } catch (error) {
    topology.close();
    pool.close();
    throw error;
  }
  const health = new LostRegions(pool.view);
  const suspensions = new Suspensions(runtime);
  const links = { runtime, suspensions, pool, topology };
  const limits = { ...DEFAULT_LIMITS, ...options.limits };
  const announcements = new ZoneAnnouncements(
    pipelineContextOf(links, limits, new PositionMap()),
    topology,
  );
  const sharedChannels = new SharedChannels({ pool, topology, announcements });
  return assemble(options, { ...links, health, sharedChannels }, seen);
}

/** What a client has seen. */
type Seen = Pick<ClientContext, "token" | "marks">;

function seenIn(text: string): Seen {
  const seen = { token: new PositionMap(), marks: new Marks() };
  seen.token.addAll(decodeToken(text));
  seen.marks.observe(text);
  return seen;
}

/** What every stream of a client and its siblings needs. */
interface Links {
  readonly runtime: Runtime;
  readonly suspensions: Suspensions;
  readonly pool: ChannelPool;
  readonly topology: TopologySource;
}

interface Parts extends Links {
  readonly health: LostRegions;
  readonly sharedChannels: SharedChannels;
}

function endpointsOf({ endpoints = [], openChannel: own, tls }: ConnectOptions): readonly string[] {
  // A caller that supplies its own channels also defines the address format.
  if (own !== undefined && typeof endpoints !== "string") return endpoints;
  return parseEndpoints(endpoints, tls !== undefined);
}

/** Returns a function that opens gRPC channels, using the certificates and token if given. */
function channelOpener(
  { tls: certificates, bearerToken, claimsAdmin }: ConnectOptions,
  platformId: () => string,
): OpenChannel {
  const bearer = typeof bearerToken === "string" ? () => bearerToken : bearerToken;
  const caller = { bearer, platformId, claimsAdmin };
  if (certificates === undefined) return (address) => openChannel(address, caller);
  const tls =
    typeof certificates === "function"
      ? renewedCertificates(() => checked(certificates(), bearer !== undefined))
      : checked(certificates, bearer !== undefined);
  return (address) => openChannel(address, { tls, ...caller });
}

/** Converts certificates for the transport. With `hasToken`, no client certificate is required. */
function checked(certificates: ClientCertificates, hasToken: boolean): ClientTls {
  checkOptions(certificates, optionNames.certificates);
  const pem = (name: keyof ClientCertificates): Buffer => pemOf(name, certificates[name]);
  const { certificate, key } = certificates;
  const isAnonymous = certificate === undefined && key === undefined && hasToken;
  const own = isAnonymous ? {} : { certificate: pem("certificate"), key: pem("key") };
  return { authority: pem("authority"), ...own };
}

function assemble(options: ConnectOptions, shared: Parts, seen: Seen): Meridian {
  const parts = { ...shared, ...seen };
  const listeners = new Set<(event: SessionEvent) => void>();
  if (options.onSession !== undefined) listeners.add(options.onSession);
  const renewing = new RenewingClient(limitsOf(options).sessionTimeoutMs, (sessionTimeoutMs) => {
    const limits = { ...options.limits, sessionTimeoutMs };
    const own = contextOf({ ...options, limits }, parts, new Set());
    const operations = new ClientOperations(own);
    const assertOpen = (): void => own.scope.assertOpen();
    const context = { ...own, client: writingAtHome(operations), assertOpen };
    return { context, close: () => operations.close() };
  });
  const sibling = ({ token: own, ...rest }: SiblingOptions): Meridian => {
    checkConsistency(rest.consistency);
    checkOptions(rest.limits, optionNames.limits);
    const inherited = seenIn(own ?? client.token);
    return assemble({ ...options, onSession: undefined, ...rest }, shared, inherited);
  };
  const { sharedChannels } = shared;
  sharedChannels.enter();
  const context = contextOf(options, parts, listeners);
  const client: Meridian = new Meridian(context, { sharedChannels, renewing, sibling });
  return client;
}

function limitsOf(options: ConnectOptions): ConnectionLimits {
  const { sessionTimeoutMs = DEFAULT_LIMITS.sessionTimeoutMs } = options;
  if (!(sessionTimeoutMs >= 1 && sessionTimeoutMs <= sessionTimeoutMsMax)) {
    throw invalidArgument(
      `sessionTimeoutMs must be between 1 and ${sessionTimeoutMsMax}`,
      sessionTimeoutMs,
    );
  }
  return { ...DEFAULT_LIMITS, sessionTimeoutMs: Math.ceil(sessionTimeoutMs), ...options.limits };
}

/** The context of pipelines whose sessions and announcements nothing else listens to. */
function pipelineContextOf(
  { runtime, suspensions, pool, topology }: Links,
  limits: ConnectionLimits,
  token: PositionMap,
): PipelineContext {
  return {
    runtime,
    suspensions,
    pool,
    token,
    limits,
    region: topology.region,
    refreshTopology: () => topology.refresh(),
    onZones: (version, address) => void topology.reach(version, address),
    zonesVersion: () => topology.zonesVersion,
    isCutOff: () => isCutOff(pool, topology.directory, runtime.nowMs()),
    onSession: () => undefined,
  };
}

function contextOf(
  options: ConnectOptions,
  parts: Parts & Seen,
  listeners: Set<(event: SessionEvent) => void>,
): ClientContext {
  const { runtime, topology, health, token, marks } = parts;
  const { deadlineMs = defaultMs, strictDeadlineMs = options.deadlineMs ?? strictDefaultMs } =
    options;
  const refreshTopology = (): Promise<void> => topology.refresh();
  const limits = limitsOf(options);
  const plain = pipelineContextOf(parts, limits, token);
  const pipelineContext: PipelineContext = {
    ...plain,
    onZones: (version, address) => {
      plain.onZones(version, address);
      router.retryHeld();
    },
    onSession: (cluster, state, sessionId) => {
      for (const listener of listeners) {
        try {
          listener({ cluster, state, sessionId });
        } catch (error) {
          // An error in the caller's listener is rethrown asynchronously, so that it cannot disrupt
          // the client.
          runtime.defer(() => {
            throw error;
          });
        }
      }
    },
  };
  const directory = (): Directory => topology.directory;
  const listen = (listener: () => void): (() => void) => topology.listen(listener);
  const pipelines = new Pipelines(pipelineContext, directory, listen);
  const isDeadlineChosen = (options.deadlineMs ?? options.strictDeadlineMs) !== undefined;
  const times = { deadlineMs, strictDeadlineMs, isDeadlineChosen, hedgeMs: options.hedgeMs };
  const known = {
    health,
    token,
    marks,
    directory,
    refreshTopology,
    listen,
    reachZones: plain.onZones.bind(plain),
  };
  const scope = new Scope(runtime);
  const scoped = { scope, runtime: scope.runtime };
  const router = new Router({ runtime: scope.runtime, pipelines, limits, ...times, ...known });
  const { consistency, tracer } = options;
  return { ...parts, ...scoped, pipelines, router, listeners, deadlineMs, consistency, tracer };
}
